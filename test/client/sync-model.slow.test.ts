/**
 * Runs the same random histories over both sources of the sync engine, and over `@generated` models. Once settled, every live query must equal the
 * same query sent fresh, and every accepted edit must be stored or reported.
 */
import { afterEach, describe, expect, jest, test } from '@jest/globals';
import fc from 'fast-check';
import { Bindings } from '../../packages/client/src/models/writes/pending-mutation.ts';
import { useEntry, useFind, useRange } from '../../packages/client/src/react.ts';
import { ListState } from '../../packages/client/src/sync/list-state.ts';
import { Queue } from '../../packages/client/src/sync/queue.ts';
import { FeedStart } from '../../packages/client/src/models/live/feed-start.ts';
import { Rereads } from '../../packages/client/src/sync/rereads.ts';
import { tokenOf } from './fake-network.ts';
import { createTypedWorld, generatedSdl, mutations, outboxOf } from './typed-world.ts';
import { createWorld, finish, pass } from './world.ts';

afterEach(() => jest.restoreAllMocks());

const users = ['ann', 'bob'];
const ids = [...'abcdefgh'];

const keys = {
  async createWorld() {
    const world = await createWorld(['merge']);
    for (const tenant of users) {
      await world.createIndex('merge', 'byDue', ['/projectId', '/due'], tenant);
      for (const [at, id] of [...'abcdef'].entries())
        await world.put('merge', id, { projectId: 'p', due: 10 * at + 10 }, { tenant });
    }
    return world;
  },
  write: (world, tenant, id, value) => world.put('merge', id, value, { tenant }),
  remove: (world, tenant, id) => world.delete('merge', id, tenant),
  votes: async (world, tenant) => (await world.stored('merge', 'tally', tenant)).value?.votes ?? 0,
  editor(world, client) {
    const row = (id) => [id, useEntry('merge', id, { subscribe: false })];
    const page = world.show(client, () => Object.fromEntries([...ids, 'tally'].map(row)));
    const changesTo = (value) =>
      Object.entries(value).map(([name, member]) => ({ set: { path: [name], value: member } }));
    return {
      close: page.close,
      write: (id, value) => page.now[id].update(changesTo(value)),
      remove: (id) => page.now[id].remove(),
      vote: () => page.now.tally.update({ increment: { path: '/votes' } }),
    };
  },
  view(world, client, { shape, size, isBackward }) {
    const options = { first: size, reverse: isBackward };
    const page = world.show(client, () =>
      shape === 'all'
        ? useRange('merge', options)
        : useFind('merge', { ...options, index: 'byDue', equal: ['p'] }),
    );
    const field =
      shape === 'all'
        ? 'range(keyspace: "merge"'
        : 'find(keyspace: "merge" index: "byDue" equal: ["p"]';
    let hasFailedToLoad = false;
    return {
      close: page.close,
      // The error of a failed `loadMore` stays until the list is read again.
      more: async () => (await page.now.loadMore()) || (hasFailedToLoad = true),
      // A hook's `first` is a page size, so it shows at least that many rows.
      async compare(tenant) {
        const shown = page.now.entries.map(({ key, value }) => [key, value]);
        const { list } = await world.run(
          tenant,
          `{ list: ${field}) { nodes { key current { value } } } }`,
        );
        const all = list.nodes.map(({ key, current }) => [key, current.value]);
        const fresh = (isBackward ? all.toReversed() : all).slice(0, Math.max(size, shown.length));
        const error = hasFailedToLoad ? undefined : page.now.error;
        expect({ shown, error }).toEqual({ shown: fresh });
        if (all.length > shown.length) expect({ shown: page.now.hasMore }).toEqual({ shown: true });
      },
    };
  },
};

const pageFields = `nodes { id due votes project { id } } pageInfo { hasNextPage hasPreviousPage startCursor endCursor }
  ... @include(if: $hasSummary) { totalCount aggregate { sum { due } max { id } } groups(by: [projectId]) { key { projectId } count } }`;
const paging =
  'first: $first, last: $last, after: $after, before: $before, where: $where, orderBy: $orderBy, offset: $offset';
const queryOf = (fields) =>
  `query ($first: Int, $last: Int, $after: Cursor, $before: Cursor, $where: TaskFilter, $orderBy: [TaskOrder!], $offset: Int,
    $hasSummary: Boolean = false) { ${fields} }`;
const typedQueries = {
  all: queryOf(`list: tasks(${paging}) { ${pageFields} }`),
  index: queryOf(`list: tasksByProject(projectId: "p", ${paging}) { ${pageFields} }`),
  nested: queryOf(`projects(first: 2) { nodes { id list: tasks(${paging}) { ${pageFields} }
    count: tasks(where: { due: { gte: 20 } }) @include(if: $hasSummary) { totalCount } } }`),
};
/** The last two depend on the names of projects, and on other tasks. */
const filters = [
  { due: { gte: 15, lt: 55 } },
  {
    or: [{ projectId: { ne: 'p' } }, { not: { id: { in: ['b', 'g'] } }, title: { isNull: true } }],
  },
  { or: [{ project: { name: { ne: 'odd' } } }, { due: { lt: 25 } }] },
  { project: { tasks: { none: { due: { gt: 62 } } } } },
];
const orders = [[{ due: 'DESC' }], [{ projectId: 'DESC' }, { due: 'ASC' }], [{ votes: 'DESC' }]];
const listOf = (data) => data?.list ?? data?.projects?.nodes[0].list;
const plain = (data) =>
  JSON.parse(
    JSON.stringify(data ?? null, (name, value) => (name === '__typename' ? undefined : value)),
  );
const ignore = () => undefined;

const models = {
  async createWorld(schema?) {
    const world = await createTypedWorld(users, 1, schema);
    for (const tenant of users) {
      await world.run(tenant, mutations.project, { id: 'q' });
      await world.run(tenant, mutations.create, { input: { id: 'tally', projectId: 'q', due: 0 } });
    }
    return world;
  },
  write: (world, tenant, id, input) =>
    world
      .run(tenant, mutations.update, { id, input })
      .catch(() => world.run(tenant, mutations.create, { input: { id, ...input } }))
      .catch(ignore),
  remove: (world, tenant, id) => world.run(tenant, mutations.remove, { id }).catch(ignore),
  rename: (world, tenant, { projectId: id, due }) =>
    world.run(tenant, mutations.rename, { id, name: due % 2 === 0 ? 'even' : 'odd' }),
  votes: async (world, tenant) =>
    (await world.run(tenant, '{ task(id: "tally") { votes } }')).task.votes,
  editor(world, client) {
    const send = async (text, variables) => (await world.mutate(client, text, variables)) === 'OK';
    return {
      close: ignore,
      write: (id, input) =>
        id > 'f'
          ? send(mutations.create, { input: { id, ...input } })
          : send(mutations.update, { id, input }),
      remove: (id) => send(mutations.remove, { id }),
      vote: () => send(mutations.update, { id: 'tally', input: { votes: { increment: 1 } } }),
    };
  },
  /** Cursors belong to one tenant, so only histories with one user have them. */
  async cursors(world, shape, { where, orderBy, offset } = {}) {
    const query = { where, orderBy, offset: offset && 0 };
    const read = async (first) =>
      listOf(
        await world.run('ann', typedQueries[shape === 'all' ? 'all' : 'index'], {
          ...query,
          first,
        }),
      ).pageInfo.endCursor;
    return { after: await read(1), before: await read(5) };
  },
  view(world, client, { shape, size, isBackward, bounds, query }) {
    const count = isBackward ? 'last' : 'first';
    const variables = { [count]: size, ...bounds, ...query };
    const text = typedQueries[shape];
    const page = world.query(client, text, variables);
    let isPaged = false;
    return {
      close: page.close,
      async more() {
        const { startCursor, endCursor } = listOf(page.now.data)?.pageInfo ?? {};
        const next = isBackward ? { before: startCursor } : { after: endCursor };
        if (shape === 'nested' || !(isBackward ? startCursor : endCursor)) return;
        isPaged = true;
        await page.now.fetchMore({ variables: next }).catch(ignore);
      },
      // Once a list has a second page, it keeps the rows that new ones would push out.
      async compare(tenant, mayBePaged) {
        const { data, error } = page.now;
        const rows = isPaged || mayBePaged ? Math.max(size, listOf(data)?.nodes.length ?? 0) : size;
        const fresh = await world.run(tenant, text, { ...variables, [count]: rows });
        const [shown, expected] = [plain(data), plain(fresh)];
        // Without a row of lookahead, a paged list may promise a page that turns out to be empty.
        if (rows > size || isPaged || mayBePaged)
          for (const one of [shown, expected]) delete listOf(one)?.pageInfo;
        expect({ shown, error }).toEqual({ shown: expected });
      },
    };
  },
};

/** Ann is a USER. Bob's token looks like a USER's but is not, so a gateway corrects the IDs that his client computes. */
const generated = {
  ...models,
  async createWorld() {
    const world = await models.createWorld(generatedSdl);
    world.network.restricted.add('ann');
    return Object.assign(world, { creations: [], refusals: [] });
  },
  /** The tasks g and h are the editor's own. It changes them under the IDs that they first had. */
  editor(world, client, currentUser) {
    const shared = models.editor(world, client);
    const own = new Map();
    const send = async (text, variables, context?) => {
      const outcome = await world.mutate(client, text, variables, { context });
      if (/^[A-Z_]{3,}$/.test(outcome)) world.refusals.push(outcome);
    };
    const create = (name, input) => {
      const creation = { user: currentUser(), title: `new ${world.creations.length}` };
      world.creations.push(creation);
      const onRecordId = (id) => {
        creation.id ??= id;
        if (!creation.isDeleted) own.set(name, creation);
      };
      return send(mutations.create, { input: { ...input, title: creation.title } }, { onRecordId });
    };
    return {
      ...shared,
      write(letter, input) {
        const name = `${currentUser()} ${letter}`;
        if (letter <= 'f') return shared.write(letter, input);
        return own.has(name)
          ? send(mutations.update, { id: own.get(name).id, input })
          : create(name, input);
      },
      remove(letter) {
        const name = `${currentUser()} ${letter}`;
        const creation = own.get(name);
        if (!own.delete(name)) return shared.remove(letter);
        creation.isDeleted = true;
        return send(mutations.remove, { id: creation.id });
      },
    };
  },
  async check(world, user) {
    const { tasks } = await world.run(user, '{ tasks(first: 100) { nodes { title } } }');
    const created = tasks.nodes.flatMap(({ title }) => title ?? []).toSorted();
    const kept = world.creations.filter((one) => one.user === user && !one.isDeleted);
    expect({ created, refusals: world.refusals }).toEqual({
      created: kept.map(({ title }) => title).toSorted(),
      refusals: [],
    });
  },
};

/** Writes only with upserts and batches, some of whose records fail for a while. */
const batches = {
  ...models,
  async createWorld() {
    const world = await models.createWorld();
    let written = 0;
    world.gateway.faults.of = () =>
      [false, 'NONE', false, false, 'UNKNOWN', false, false][written++ % 7];
    return world;
  },
  editor(world, client) {
    const send = async (text, variables) => (await world.mutate(client, text, variables)) === 'OK';
    const writes = [
      (id, input) => send(mutations.upsert, { id, input }),
      (id, input) => send(mutations.createMany, { inputs: [input, { id, ...input }] }),
      (id, input) => send(mutations.updateMany, { ids: [id, 'b'], input }),
      (id, input) =>
        send(
          'mutation ($id: ID!, $input: UpdateTaskInput!) { updateTasks(where: { id: { in: [$id, "c"] } }, input: $input) { count } }',
          { id, input },
        ),
    ];
    return {
      close: ignore,
      write: (id, input) => writes[input.due % writes.length](id, input),
      remove: (id) => send(mutations.removeMany, { ids: [id, 'h'] }),
      vote: () =>
        send(mutations.updateMany, { ids: ['g', 'tally'], input: { votes: { increment: 1 } } }),
    };
  },
};

const viewArbitrary = fc.record({
  size: fc.integer({ min: 1, max: 4 }),
  isBackward: fc.boolean(),
  cursors: fc.subarray(['after', 'before']),
  query: fc.oneof(
    { weight: 1, arbitrary: fc.constant({}) },
    {
      weight: 2,
      arbitrary: fc.record(
        {
          where: fc.constantFrom(...filters),
          orderBy: fc.constantFrom(...orders),
          offset: fc.nat(2),
          hasSummary: fc.constant(true),
        },
        { requiredKeys: [] },
      ),
    },
  ),
});
const stepArbitrary = fc.record({
  kind: fc.constantFrom(
    ...'mine mine theirs theirs theirs myDelete theirDelete rename vote vote more lag cut stall lose reload switchUser'.split(
      ' ',
    ),
  ),
  id: fc.constantFrom(...ids, 'g', 'g'),
  value: fc.record({ projectId: fc.constantFrom('p', 'p', 'q'), due: fc.nat(70) }),
  thenMs: fc.constantFrom(0, 7, 30, 300, 2_500),
});
const shapes = ['all', 'index', 'nested'];

/** One browser, in which two users take turns and the page is sometimes reloaded. */
class Run {
  user = 'ann';
  rows = new Map();
  /** For each user, the votes that were accepted, and how many of them were reported as failed. */
  votes = { ann: { accepted: 0, failed: 0 }, bob: { accepted: 0, failed: 0 } };
  lostResponses = 0;
  hasPaged = false;
  /** Whether the votes lack a majority. */
  isStalled = false;

  constructor(source, world, specs) {
    Object.assign(this, { source, world, specs });
    world.network.fate = ({ query, variables }) => ({
      code:
        this.isStalled &&
        /^mutation/.test(query) &&
        (variables.id ?? variables.ids?.[1]) === 'tally' &&
        'QUORUM_UNAVAILABLE',
      requestMs: Math.random() * 100,
      responseMs: Math.random() * 400,
      isLost: this.lostResponses > 0 && this.lostResponses-- > 0,
    });
    this.open();
  }

  open(snapshot?) {
    const { source, world } = this;
    const tab = (this.tab = { isClosed: false });
    this.client = world.connect({
      credential: () => (tab.isClosed ? undefined : world.token),
      outbox: outboxOf(this.rows, tab),
    });
    if (snapshot) this.client.restore(JSON.parse(snapshot));
    this.editor = source.editor(world, this.client, () => this.user);
    this.views = this.specs.map((spec) => source.view(world, this.client, spec));
  }

  mine = ({ id, value }) => void this.editor.write(id, value);
  myDelete = ({ id }) => void this.editor.remove(id);
  theirs = ({ id, value }) => this.source.write(this.world, this.user, id, value);
  theirDelete = ({ id }) => this.source.remove(this.world, this.user, id);
  rename = ({ value }) => this.source.rename?.(this.world, this.user, value);
  stall = () => void (this.isStalled = !this.isStalled);
  lose = () => void (this.lostResponses += 2);

  vote() {
    const { tab } = this;
    const votes = this.votes[this.user];
    votes.accepted++;
    // No one sees the errors of a closed tab, so its votes must arrive.
    void this.editor.vote().then((isSaved) => isSaved || tab.isClosed || votes.failed++);
  }

  more({ id }) {
    this.hasPaged = true;
    void this.views[ids.indexOf(id) % this.views.length].more();
  }

  lag() {
    const { network } = this.world;
    network.socketDelayMs = network.socketDelayMs === 5 ? 900 : 5;
  }

  cut() {
    const { network } = this.world;
    if (network.isDown) network.isDown = false;
    else network.cut();
  }

  /** Every other reload restores a persisted cache. */
  async reload({ value }) {
    await pass(0);
    const snapshot = value.due % 2 === 0 && JSON.stringify(this.client.extract());
    for (const page of [this.editor, ...this.views]) page.close();
    this.tab.isClosed = true;
    this.client.stop();
    this.open(snapshot);
  }

  async switchUser() {
    this.user = this.user === 'ann' ? 'bob' : 'ann';
    this.world.token = tokenOf(this.user);
    await pass(600);
  }

  async check(turns) {
    Object.assign(this.world.network, { isDown: false, socketDelayMs: 5 });
    Object.assign(this, { lostResponses: 0, isStalled: false });
    for (let turn = 0; turn < turns; turn++) {
      if (turn > 0) await this.switchUser();
      await pass(40_000);
      for (const view of this.views) await view.compare(this.user, this.hasPaged);
      await this.source.check?.(this.world, this.user);
      const { accepted, failed } = this.votes[this.user];
      const stored = await this.source.votes(this.world, this.user);
      expect({
        lost: Math.max(0, accepted - failed - stored),
        repeated: Math.max(0, stored - accepted),
      }).toEqual({ lost: 0, repeated: 0 });
    }
    expect({ unsent: this.rows.size }).toEqual({ unsent: 0 });
  }
}

async function play(source, views, steps, hasTwoUsers) {
  const world = await source.createWorld();
  try {
    const specs = [];
    for (const [at, { cursors, ...view }] of views.entries()) {
      const known = hasTwoUsers ? undefined : await source.cursors?.(world, shapes[at], view.query);
      // The cursors of one project's tasks are not valid for another's.
      const names = known && shapes[at] !== 'nested' ? cursors : [];
      const bounds = Object.fromEntries(names.map((name) => [name, known[name]]));
      specs.push({ shape: shapes[at], ...view, bounds });
    }
    const run = new Run(source, world, specs);
    for (const step of steps) {
      if (hasTwoUsers || step.kind !== 'switchUser') await run[step.kind](step);
      await pass(step.thenMs);
    }
    await finish(Promise.resolve());
    await run.check(hasTwoUsers ? 2 : 1);
  } finally {
    await world.close();
  }
}

/** Each control breaks one mechanism, and names steps on which the model must notice. */
const controls = {
  'a record that leaves an index stays in its lists': {
    steps: 'lag lag+9000 theirs:a:q:5+300',
    failure: /"shown"/,
    apply: () => jest.spyOn(ListState.prototype, 'depart').mockReturnValue(undefined),
  },
  'nothing is read after a feed goes live': {
    steps: 'lag+1000 theirs:a:p:99',
    failure: /"shown"/,
    apply() {
      jest.spyOn(FeedStart.prototype, 'accept').mockReturnValue(undefined);
      const { follow } = Rereads.prototype;
      jest.spyOn(Rereads.prototype, 'follow').mockImplementation(function (list) {
        if (!list.edge) follow.call(this, list);
      });
    },
  },
  'stored writes are not restored': {
    steps: 'lag lag+3000 cut vote+300 reload+1000',
    failure: /"lost"/,
    apply: () => jest.spyOn(Queue.prototype, 'restore').mockReturnValue(undefined),
  },
  'stored creations are not restored': {
    only: 'generated',
    steps: 'lag lag+3000 cut mine:g:p:1+300 reload+1000',
    failure: /"created"/,
    apply: () => jest.spyOn(Queue.prototype, 'restore').mockReturnValue(undefined),
  },
  'an ID is computed without an idempotency key': {
    only: 'generated',
    steps: 'lag lag+3000 mine:g:p:1+300 myDelete:g',
    failure: /BAD_USER_INPUT/,
    apply: () => jest.spyOn(Bindings.prototype, 'addKey').mockReturnValue(undefined),
  },
  'a record of a batch is not retried': {
    only: 'batches',
    steps: 'lag lag+3000 vote',
    failure: /"lost"/,
    apply() {
      const { transmit } = Queue.prototype;
      jest.spyOn(Queue.prototype, 'transmit').mockImplementation(function (...args) {
        return transmit.apply(this, args).catch(() => () => ({ data: { updateTasks: null } }));
      });
    },
  },
  'a count is not read again': {
    only: 'models',
    query: { hasSummary: true },
    steps: 'lag lag+5000 theirs:g:p:99',
    failure: /"totalCount"/,
    apply: () => jest.spyOn(ListState.prototype, 'outdate').mockReturnValue(undefined),
  },
  'an offset is not read again': {
    only: 'models',
    query: { offset: 2 },
    steps: 'lag lag+5000 theirs:g:p:1',
    failure: /"shown"/,
    apply: () => jest.spyOn(ListState.prototype, 'outdate').mockReturnValue(undefined),
  },
  'a filter ignores its relations': {
    only: 'models',
    query: { where: filters[2] },
    steps: 'lag lag+5000 rename:a:p:1',
    failure: /"shown"/,
    apply: () => jest.spyOn(ListState.prototype, 'admits').mockReturnValue(true),
  },
  'a list has no window': {
    only: 'models',
    steps: 'lag lag+3000 theirs:g:p:1',
    failure: /"shown"/,
    apply: () => jest.spyOn(ListState.prototype, 'isWindow', 'get').mockReturnValue(false),
  },
};

describe.each(Object.entries({ keys, models, generated, batches }))('%s', (name, source) => {
  test('once settled, live queries equal fresh ones, and accepted edits are stored or reported', async () => {
    const views = fc.tuple(viewArbitrary, viewArbitrary, viewArbitrary);
    const steps = fc.array(stepArbitrary, { minLength: 5, maxLength: 25, size: 'max' });
    const property = fc.asyncProperty(views, steps, fc.boolean(), (...args) =>
      play(source, ...args),
    );
    const numRuns = Number(process.env['QUORATE_CLIENT_RUNS'] ?? 10);
    await fc.assert(property, { numRuns, endOnFailure: true });
  }, 600_000);

  const own = Object.entries(controls).filter(([, { only }]) =>
    only ? only === name : name === 'keys' || name === 'models',
  );
  test.each(own)(
    'control: the model fails when %s',
    async (_, { steps, query, failure, apply }) => {
      const parsed = steps.split(' ').map((text) => {
        const [action, thenMs = 0] = text.split('+');
        const [kind, id, projectId, due = 1] = action.split(':');
        return { kind, id, value: { projectId, due: Number(due) }, thenMs: Number(thenMs) };
      });
      const views = [{ shape: 'index', size: 3, isBackward: false, cursors: [], query }];
      await play(source, views, parsed, false);
      apply();
      await expect(play(source, views, parsed, false)).rejects.toThrow(failure);
    },
  );
});
