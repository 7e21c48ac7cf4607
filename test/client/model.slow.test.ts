import { afterEach, expect, jest, test } from '@jest/globals';
import fc from 'fast-check';

import {
  useCounter,
  useEntry,
  useFind,
  useOutbox,
  useRange,
} from '../../packages/client/src/react.ts';
import { KeyState } from '../../packages/client/src/keys/key-state.ts';
import { KeyStore } from '../../packages/client/src/keys/key-store.ts';
import { KeyspaceRules } from '../../packages/client/src/keys/keyspace-rules.ts';
import { Transport } from '../../packages/client/src/sync/transport.ts';
import { RecordState } from '../../packages/client/src/sync/record-state.ts';
import { tokenOf } from './fake-network.ts';
import { createWorld, finish, pass } from './world.ts';

/**
 * Each user has four keys, and the model knows what each must hold once the system is idle:
 * - `siblings/own`: only this client writes it, so it holds only the last save.
 * - `leader/list`: everyone appends, so it holds each acknowledged element once.
 * - `merge/doc`: this client saves `mine` as part of the whole value while others increment `theirs`.
 * - `merge/count`: everyone increments, so it holds the sum.
 *
 * `found` lists `merge/doc` only while `mine` ends in 0, so it enters and leaves with every other save.
 */
const usePage = () => ({
  own: useEntry('siblings', 'own'),
  list: useEntry('leader', 'list'),
  doc: useEntry('merge', 'doc'),
  count: useCounter('merge', 'count'),
  range: useRange('merge'),
  found: useFind('merge', { index: 'byTurn', equal: ['0'] }),
  outbox: useOutbox(),
});

const localSteps = ['save', 'remove', 'append', 'appendByUpdater', 'editDoc', 'increment'];
const otherSteps = [
  'remoteAppend',
  'remoteDoc',
  'remoteIncrement',
  'slow',
  'lose',
  'slowFeed',
  'outage',
  'remount',
  'switchUser',
  'refreshToken',
];
const step = fc.record({
  kind: fc.constantFrom(...localSteps, ...localSteps, ...otherSteps, 'save', 'editDoc'),
  page: fc.nat(1),
  thenMs: fc.constantFrom(0, 0, 7, 30, 300, 2_500),
});

class Run {
  user = 'ann';
  serial = 0;
  switches = 0;
  switchedAt = 0;
  refused = 0;
  fates = [];
  saves = [];
  leaks = [];
  models = { ann: this.emptyModel(), bob: this.emptyModel() };

  constructor(world, isAsync, options) {
    this.world = world;
    this.client = world.connect({
      credential: isAsync ? async () => world.token : () => world.token,
      ...options,
    });
    world.network.fate = () => this.fates.shift();
    this.pages = [this.mount(), this.mount()];
  }

  emptyModel() {
    return { own: [], list: [], mine: [], theirs: 0, count: 0 };
  }

  /** Every value names its user. No render may mix users, or show a user who had left before the mount. */
  mount() {
    const mountedAs = this.user;

    const switches = this.switches;
    return this.world.show(this.client, () => {
      const page = usePage();
      const text = JSON.stringify([
        page.own.siblings,
        page.list.value,
        page.doc.value,
        page.range.entries,
        page.found.entries,
      ]);
      const users = ['ann', 'bob'].filter((user) => text.includes(`"${user}:`));
      const isSameUser = switches === this.switches;
      if (users.length > 1 || (isSameUser && users.some((user) => user !== mountedAs)))
        this.leaks.push(text);
      return page;
    });
  }

  /** Returns a new value of the signed-in user. */
  value() {
    return `${this.user}:${++this.serial}`;
  }

  /** A save may fail only for a conflict, or if it came from the screen of a user who had just left. */
  track(saving, onSaved, mayConflict = false) {
    const mayFail = mayConflict || Date.now() - this.switchedAt < 600;
    this.saves.push(
      saving.then((isSaved) => (isSaved ? onSaved() : (this.refused += mayFail ? 0 : 1))),
    );
  }

  async apply({ kind, page, thenMs }) {
    await this[kind](this.pages[page].now, this.models[this.user], page);
    await pass(thenMs);
  }

  save({ own }, model) {
    this.saveOwn(own, model, this.value());
  }

  remove({ own }, model) {
    this.saveOwn(own, model, undefined);
  }

  saveOwn(own, model, value) {
    const record = { value };
    model.own.push(record);
    // Without a read, the hook cannot know that an earlier version is this client's own.
    record.isBlind = own.loading || own.error !== undefined;

    this.track(
      value ? own.set(value) : own.remove(),
      () => (record.isSaved = true),
      !value && record.isBlind,
    );
  }

  append({ list }, model) {
    const element = this.value();
    this.track(list.set([...(list.value ?? []), element]), () => model.list.push(element), true);
  }

  appendByUpdater({ list }, model) {
    const element = this.value();
    this.track(
      list.set((old = []) => [...old, element]),
      () => model.list.push(element),
    );
  }

  editDoc({ doc }, model) {
    // Two values only, so that saves often undo each other.
    const record = { value: `${this.user}:${model.mine.length % 2}` };
    model.mine.push(record);
    const edit = { mine: record.value, turn: record.value.at(-1) };
    this.track(doc.set({ ...doc.value, ...edit }), () => (record.isSaved = true));
  }

  increment({ count }, model) {
    this.track(count.increment(), () => model.count++);
  }

  async remoteAppend(_page, model) {
    const element = this.value();
    const mutation = `mutation ($keyspace: String!, $key: String!, $value: JSON, $context: CausalContext!) {
      compareAndSet(keyspace: $keyspace, key: $key, value: $value, expect: { context: $context }) { applied } }`;
    const { value, context } = await this.world.stored('leader', 'list', this.user);
    const variables = {
      keyspace: 'leader',
      key: 'list',
      value: [...(value ?? []), element],
      context,
    };
    if ((await this.world.run(this.user, mutation, variables)).compareAndSet.applied)
      model.list.push(element);
  }

  async remoteDoc(_page, model) {
    await this.world.update('merge', 'doc', [{ increment: { path: '/theirs' } }], this.user);
    model.theirs++;
  }

  async remoteIncrement(_page, model) {
    await this.world.update('merge', 'count', [{ increment: { path: '' } }], this.user);
    model.count++;
  }

  slow() {
    this.fates.push({ responseMs: 1_500 }, { requestMs: 400 }, { responseMs: 700 });
  }

  lose() {
    this.fates.push({ isLost: true }, { isLost: true, responseMs: 200 }, { isLost: true });
  }

  slowFeed() {
    this.world.network.socketDelayMs = this.world.network.socketDelayMs === 5 ? 900 : 5;
  }

  outage() {
    if (this.world.network.isDown) this.world.network.isDown = false;
    else this.world.network.cut();
  }

  async remount() {
    for (const page of this.pages) page.close();
    await pass(0);
    this.pages = [this.mount(), this.mount()];
  }

  switchUser() {
    this.switches++;
    this.switchedAt = Date.now();
    this.user = this.user === 'ann' ? 'bob' : 'ann';
    this.refreshToken();
  }

  refreshToken() {
    this.world.token = tokenOf(this.user);
  }

  /** Heals the network, and checks each user while that user is signed in. */
  async check() {
    Object.assign(this.world.network, { isDown: false, socketDelayMs: 5 });
    this.fates = [];
    for (let turn = 0; turn < 2; turn++) {
      await pass(25_000);
      await this.checkShown();
      this.switchUser();
    }
    await finish(Promise.all(this.saves));
    expect({ leaks: this.leaks, refused: this.refused }).toEqual({ leaks: [], refused: 0 });
    for (const user of ['ann', 'bob']) await this.checkStored(user);
  }

  async storedOf(user) {
    const stored = (keyspace, key) => this.world.stored(keyspace, key, user);
    return {
      own: (await stored('siblings', 'own')).siblings.map(({ value }) => value),
      list: (await stored('leader', 'list')).value ?? undefined,
      doc: (await stored('merge', 'doc')).value ?? undefined,
      count: (await stored('merge', 'count')).value ?? 0,
    };
  }

  async checkShown() {
    const stored = await this.storedOf(this.user);
    const range = [stored.count || undefined, stored.doc].filter((value) => value !== undefined);
    const found = stored.doc?.turn === '0' ? [stored.doc] : [];
    for (const { now } of this.pages)
      expect({
        shown: {
          own: now.own.siblings.map(({ value }) => value),
          list: now.list.value,
          doc: now.doc.value,
          count: now.count.value,
        },
        range: now.range.entries.map(({ value }) => value),
        found: now.found.entries.map(({ value }) => value),
        waiting: now.outbox.waiting,
      }).toEqual({ shown: stored, range, found, waiting: 0 });
  }

  async checkStored(user) {
    const [stored, model] = [await this.storedOf(user), this.models[user]];
    const other = user === 'ann' ? 'bob' : 'ann';
    expect({ crossed: JSON.stringify(stored).includes(`"${other}:`) }).toEqual({ crossed: false });
    expect({ count: stored.count, theirs: stored.doc?.theirs ?? 0 }).toEqual({
      count: model.count,
      theirs: model.theirs,
    });
    const list = stored.list ?? [];
    expect({ lost: model.list.filter((one) => !list.includes(one)) }).toEqual({ lost: [] });
    expect({ repeated: list.length - new Set(list).size }).toEqual({ repeated: 0 });
    expect({ mine: stored.doc?.mine }).toEqual({
      mine: model.mine.findLast(({ isSaved }) => isSaved)?.value,
    });
    const saved = model.own.filter(({ isSaved }) => isSaved);
    const last = [saved.at(-1)?.value].filter((value) => value !== undefined);
    const mayHaveSiblings = saved.slice(1).some(({ isBlind }) => isBlind);
    expect({ own: stored.own }).toEqual({
      own: mayHaveSiblings ? expect.arrayContaining(last) : last,
    });
  }
}

async function play(steps, isAsync = false, options = {}) {
  const world = await createWorld(['siblings', 'leader', 'merge']);
  try {
    for (const user of ['ann', 'bob']) await world.createIndex('merge', 'byTurn', ['/turn'], user);
    const run = new Run(world, isAsync, options);
    for (const one of steps) await run.apply(one);
    await run.check();
  } finally {
    await world.close();
  }
}

afterEach(() => jest.restoreAllMocks());

test('at rest every hook shows what is stored, no acknowledged write is lost, and nothing crosses users', async () => {
  const steps = fc.array(step, { minLength: 1, maxLength: 40, size: 'max' });
  await fc.assert(fc.asyncProperty(steps, fc.boolean(), play), {
    numRuns: Number(process.env['QUORATE_CLIENT_RUNS'] ?? 15),
  });
}, 600_000);

/** Replaces a method with one that may call the original. */
function sabotage(owner, method, replacement) {
  const original = owner.prototype[method];
  jest.spyOn(owner.prototype, method).mockImplementation(function (...args) {
    return replacement.call(this, original.bind(this), ...args);
  });
}

/** Each control breaks one mechanism, and names steps on which the model must notice. */
const controls = {
  'the client does not notice another user': {
    steps: 'refreshToken+300 save+300 outage save+300 increment+300 switchUser+2500',
    failure: /"count"|"crossed"|"shown"/,
    options: { identity: () => 'always the same' },
  },
  'a late response replaces a newer state': {
    steps: 'slow slow slow+30 remount+30 remoteIncrement remoteDoc',
    failure: /"shown"/,
    apply() {
      // Every response passes for an event that has just arrived, and no revision is remembered.
      const asEvent = (evidence) => ({
        ...evidence,
        kind: 'event',
        startedAt: evidence.receivedAt,
      });
      sabotage(RecordState, 'accept', function (accept, value, revision, evidence) {
        this.revision = '';
        return accept(value, revision, asEvent(evidence));
      });
      sabotage(RecordState, 'remove', function (remove, revision, evidence, tombstone) {
        this.revision = '';
        return remove(revision, asEvent(evidence), tombstone);
      });
    },
  },
  'there is no read after the feed goes live': {
    steps: 'refreshToken+300 switchUser slowFeed remount+300 remoteIncrement',
    failure: /"shown"/,
    apply() {
      const read = new WeakSet();
      sabotage(KeyStore, 'read', function (original, keyspace, send) {
        if (!read.has(this)) setTimeout(() => (this.isDeaf = true), 100);
        read.add(this);
        return this.isDeaf ? new Promise(() => undefined) : original(keyspace, send);
      });
    },
  },
  "a save does not know the client's earlier ones": {
    steps: 'refreshToken+300 save+300 slow save+30 save',
    failure: /"own"/,
    apply: () =>
      sabotage(KeyState, 'seenFrom', (_seenFrom, { basis }) => ({
        basis,
        value: basis?.value,
        siblings: [],
      })),
  },
  'a LEADER keyspace gets plain puts': {
    steps: 'refreshToken+300 slowFeed remoteAppend append',
    failure: /"lost"/,
    apply() {
      sabotage(KeyspaceRules, 'of', async (of, place) => ({
        ...(await of(place)),
        level: undefined,
      }));
      sabotage(Transport, 'request', (request, query, variables, context) =>
        request(query, { ...variables, strictContext: undefined }, context),
      );
    },
  },
  'writes share an idempotency key': {
    steps: 'increment+300 increment+300',
    failure: /"count"/,
    apply: () =>
      sabotage(Transport, 'request', (request, query, variables, context) =>
        request(
          query,
          'by' in variables ? { ...variables, idempotencyKey: 'same' } : variables,
          context,
        ),
      ),
  },
};

test.each(Object.keys(controls))('control: the model fails when %s', async (name) => {
  const { steps, failure, apply, options } = controls[name];
  const parsed = steps.split(' ').map((text) => {
    const [kind, thenMs = 0] = text.split('+');
    return { kind, page: 0, thenMs: Number(thenMs) };
  });
  await play(parsed);
  apply?.();
  await expect(play(parsed, false, options)).rejects.toThrow(failure);
});
