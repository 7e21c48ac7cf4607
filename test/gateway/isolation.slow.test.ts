import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { buildSchema } from 'graphql';
import { entryId } from '../../src/api/graphql/resolvers/global-id.ts';
import { until } from '../support/socket.ts';
import { callOf, defaultCall, rootFields, schemaText, variantCalls } from './isolation/calls.ts';
import { findLeak } from './isolation/leaks.ts';
import { policies, samplesFor, transactionSamplesFor } from './isolation/policies.ts';
import { codesOf, finish, streamingTransports, transports } from './isolation/transports.ts';
import {
  bobsValue,
  keys,
  keyspaces,
  privateValue,
  protectedData,
  seed,
  seedTransactional,
  startWorld,
  transactionalKeyspaces,
  type World,
} from './isolation/world.ts';

let world: World;
beforeAll(async () => {
  world = await startWorld();
}, 120_000);
afterAll(() => world?.close());

const send = (name: string, call, transport?) => finish(world.open(name, call, transport));
const rotate = (list, index: number) => list[index % list.length];
/** A call that fails with one of these codes has not tested the policy. */
const inconclusive = /^(GRAPHQL_|INTERNAL_|UNAUTHENTICATED|LIMIT_EXCEEDED|OVERLOADED)/;

/** Runs a check on all keyspaces concurrently. It waits for all of them, so that none runs into the next test. */
async function inEveryKeyspace(check, selected = keyspaces): Promise<void> {
  const outcomes = await Promise.allSettled(selected.map(check));
  for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
}

function expectNoLeak(exchange, call): void {
  const problems = {
    leak: findLeak(exchange.text),
    code: codesOf(exchange).find((code) => inconclusive.test(code)),
    withoutResult: exchange.results.length === 0 ? exchange.text : undefined,
  };
  expect({ with: call.variables, ...problems }).toEqual({ with: call.variables });
}

/** Sends the default call over every transport. Each variant changes its transport from one keyspace to the next. */
function planCalls(path: string, samples, { over, index }) {
  const variants = policies.get(path).isForbidden ? [] : variantCalls(path, samples);
  return [
    ...over.map((transport) => ({ call: defaultCall(path, samples), transport, isDefault: true })),
    ...variants.map((call, nth) => ({ call, transport: rotate(over, nth + index) })),
  ];
}

describe('the test itself', () => {
  const withoutPolicy = (schema?) => rootFields(schema).filter((path) => !policies.has(path));

  test('has a policy for every root field, and notices a new one', () => {
    expect(withoutPolicy()).toEqual([]);
    const extended = buildSchema(`${schemaText} extend type Query { search: [Entry!] }`);
    expect(withoutPolicy(extended)).toEqual(['Query.search']);
    expect(() => variantCalls('Query.get', { keyspace: ['a'], key: ['b'] })).toThrow(/consistency/);
  });

  test('finds a key in a token within a token', () => {
    const wrap = (text: string) => `e.x${Buffer.from(`["${text}"]`).toString('base64url')}.mac`;
    expect(findLeak(wrap(wrap(wrap('docs/privateKey'))))).toContain('docs/privateKey');
    expect(findLeak(wrap(wrap(wrap('docs/publicKey'))))).toBeUndefined();
  });
});

const isSubscription = (path: string) => path.startsWith('Subscription.');
const isTransactional = (path: string) => policies.get(path)?.isTransactional === true;

describe('a second user neither sees nor changes the data of the first', () => {
  test.each(rootFields().filter((path) => !isSubscription(path) && !isTransactional(path)))(
    '%s',
    async (path) => {
      const { control, needs, isForbidden } = policies.get(path);
      const isAnswered = (exchange) =>
        isForbidden ? !codesOf(exchange).includes('FORBIDDEN') : codesOf(exchange).length === 0;
      // A forbidden field fails before it reaches a keyspace.
      const selected = isForbidden ? keyspaces.slice(0, 1) : keyspaces;
      await inEveryKeyspace(async ({ name: keyspace, conflicts }, index) => {
        const samples = samplesFor(keyspace, await seed(world, keyspace));
        const before = await protectedData(world, keyspace);
        const plan = planCalls(path, samples, { over: transports, index });
        const asVisitor = { ...plan[index % transports.length], name: 'visitor' };
        let seen = '';
        for (const { call, transport, name = 'bob' } of [...plan, asVisitor]) {
          const exchange = await send(name, call, transport);
          expectNoLeak(exchange, call);
          if (isForbidden || control === 'answers') expect(isAnswered(exchange)).toBe(false);
          seen += exchange.text;
        }
        expect(seen.includes('"__typename":"Tenant"')).toBe(false);
        expect(JSON.parse(await protectedData(world, keyspace))).toEqual(JSON.parse(before));
        if ((needs ?? conflicts) !== conflicts) return;
        // The calls must also work where Bob has access, or refusing everything would pass.
        if (!isForbidden && control !== 'answers') expect(seen.includes('"data":{"')).toBe(true);

        const privileged = isForbidden ? 'operator' : control === 'answers' ? 'mia' : 'writer';
        const exchange = await send(
          privileged,
          defaultCall(path, samples),
          rotate(transports, index),
        );
        const observed = {
          reveals: findLeak(exchange.text) !== undefined,
          changes: (await protectedData(world, keyspace)) !== before,
          answers: isAnswered(exchange),
          open: isAnswered(exchange),
        };
        expect({ keyspace, codes: codesOf(exchange), ...observed }).toMatchObject({
          [control]: true,
        });
      }, selected);
    },
  );

  test('a failed CAS leaves no trace on a key that the user can only read', async () => {
    await inEveryKeyspace(async ({ name: keyspace }) => {
      await seed(world, keyspace);
      const before = await protectedData(world, keyspace);
      const call = callOf('Mutation.compareAndSet', {
        ...{ keyspace, key: keys.post, expect: { absent: true }, value: bobsValue() },
        idempotencyKey: 'failing',
      });
      for (const name of ['bob', 'visitor']) expectNoLeak(await send(name, call), call);
      expect(await protectedData(world, keyspace)).toBe(before);
      await send('mia', call);
      expect(await protectedData(world, keyspace)).not.toBe(before);
    });
  });

  /** Makes Mia change, create and delete keys, and ends with a conflict that Bob can see. */
  async function makeChanges(keyspace: string): Promise<void> {
    const put = (name, key, value) => world.run(name, 'Mutation.put', { keyspace, key, value });
    const witness = world.open(
      'writer',
      callOf('Subscription.changes', { keyspace }),
      streamingTransports[0],
    );
    await until(() => witness.results.length > 0);
    await put('mia', keys.known, privateValue(3));
    await put('mia', keys.inbox, privateValue(3));
    await world.run('mia', 'Mutation.delete', { keyspace, key: 'docs/mia/z-privateKey' });
    for (const nth of [4, 5]) await put('writer', 'docs/mia/n-privateKey', privateValue(nth));
    await until(() =>
      ['z-privateKey', 'privateValue5'].every((word) => witness.text.includes(word)),
    );
    witness.close();
    for (const nth of [1, 2]) await put('writer', 'docs/bob/last', bobsValue(nth));
  }

  async function currentCursor(name: string, keyspace: string): Promise<string> {
    const stream = world.open(
      name,
      callOf('Subscription.changes', { keyspace }),
      streamingTransports[0],
    );
    await until(() => stream.results.length > 0);
    stream.close();
    return stream.results[0].data.changes.cursor;
  }

  /** Waits until every stream meets the condition. A failure shows the calls that did not, and what they received. */
  async function expectAll(steps, condition): Promise<void> {
    const late = () => steps.filter(({ stream }) => !condition(stream));
    await until(() => late().length === 0).catch(() => undefined);
    expect(late().map(({ call, stream }) => [call.variables, stream.text])).toEqual([]);
  }

  /**
   * Opens the streams a few at a time, and waits for the first result of each. Hundreds at once can take a busy machine
   * longer than the gateway's handshake timeout, or this test's.
   */
  async function openStreams(steps): Promise<void> {
    for (let start = 0; start < steps.length; start += 4) {
      const batch = steps.slice(start, start + 4);
      for (const step of batch) step.stream = world.open(step.name, step.call, step.transport);
      await expectAll(batch, ({ results }) => results.length > 0);
    }
  }

  test.each(rootFields().filter(isSubscription))(
    '%s',
    async (path) => {
      // One keyspace at a time: the gateway shares this process, and each write reaches some sixty streams.
      for (const [index, { name: keyspace, conflicts }] of keyspaces.entries()) {
        const [bobs, mias, writers] = await Promise.all(
          ['bob', 'mia', 'writer'].map((name) => currentCursor(name, keyspace)),
        );
        const samples = samplesFor(keyspace, await seed(world, keyspace));
        const applies = (policies.get(path).needs ?? conflicts) === conflicts;
        const coversAll = ({ call, isDefault }) => {
          const { snapshot, after, index: indexName } = call.variables;
          return (
            applies && (isDefault || snapshot || indexName || after === bobs || after === writers)
          );
        };
        const plan = (after) =>
          planCalls(path, { ...samples, after }, { over: streamingTransports, index });
        const by = (name: string, steps) => steps.map((step) => ({ ...step, name }));
        const asBob = by('bob', plan([bobs, mias, writers]));
        const asWriter = by('writer', plan([writers]).filter(coversAll));
        const all = [...asBob, ...asWriter];
        try {
          await openStreams(all);
          await makeChanges(keyspace);
          const live = all.filter((step) => coversAll(step) && codesOf(step.stream).length === 0);
          await expectAll(live, ({ text }) => text.includes('docs/bob/last'));
          await expectAll(asWriter, ({ text }) => text.includes('n-privateKey'));
        } finally {
          for (const { stream } of all) stream?.close();
        }
        for (const { call, stream } of asBob) expectNoLeak(stream, call);
        for (const { stream } of asBob.filter(({ isDefault }) => isDefault && applies))
          expect(stream.text).toContain('docs/bob/last');
        // No event may even name one of the keys that Bob has guessed.
        for (const { stream } of asBob)
          expect(stream.text).not.toMatch(/"key":"(docs\/mia|inbox)\/[^"]*"(,"current|}})/);
        for (const { stream } of asWriter) expect(findLeak(stream.text)).toBeDefined();
      }
    },
    180_000,
  );
});

/** Removes what differs between two identical requests, and the key. Opaque strings keep their length. */
function normalize({ text }, keyspace: string, key: string): string {
  return text
    .replaceAll(entryId(keyspace, key), 'ID')
    .replaceAll(key, 'KEY')
    .replaceAll(/\be\.[\w-]+\.[\w-]+/g, (token) => `${token.length} characters`)
    .replaceAll(/"(elapsedMs|answered|content-length)":"?[\d.]+/g, '"$1"');
}

describe('the whole response is the same', () => {
  const read = (path, args) => (keyspace, key) => callOf(path, { keyspace, ...args(key) });
  const levels = ['ONE', 'QUORUM', 'ALL', 'SESSION', 'CAUSAL', 'LINEARIZABLE'];
  const probes = {
    ...Object.fromEntries(
      levels.map((consistency) => [
        `get at ${consistency}`,
        read('Query.get', (key) => ({ key, consistency })),
      ]),
    ),
    'get in a mutation': read('Mutation.get', (key) => ({ key })),
    getMany: read('Query.getMany', (key) => ({ keys: [key], consistency: 'SESSION' })),
    node: (keyspace, key) => callOf('Query.node', { id: entryId(keyspace, key) }),
    range: read('Query.range', (prefix) => ({ prefix, consistency: 'SESSION' })),
    'range backward': read('Query.range', (prefix) => ({ prefix, last: 1 })),
    delete: read('Mutation.delete', (key) => ({ key })),
    deleteMany: read('Mutation.deleteMany', (key) => ({ keys: [key] })),
    deleteRange: read('Mutation.deleteRange', (prefix) => ({ prefix })),
    'compareAndSet that deletes': read('Mutation.compareAndSet', (key) => ({
      key,
      expect: { value: 1 },
    })),
  };

  const seedAll = () => inEveryKeyspace(({ name }) => seed(world, name));
  beforeAll(seedAll);

  test('for a hidden, deleted or absent key: a snapshot', async () => {
    await inEveryKeyspace(async ({ name: keyspace }, index) => {
      const snapshotOf = async (name: string, key: string) => {
        const call = callOf('Subscription.changes', {
          keyspace,
          key,
          snapshot: true,
          consistency: 'ALL',
        });
        const stream = world.open(name, call, rotate(streamingTransports, index));
        await until(() => /"(EntryChanged|errors)"/.test(JSON.stringify(stream.results)));
        stream.close();
        const events = stream.results.filter(
          ({ data }) => data?.changes?.__typename !== 'FeedBookmark',
        );
        // The cursor holds positions in the change logs, which advance with time.
        return normalize(
          { text: JSON.stringify(events[0]).replace(/"cursor":"[^"]+"/, '') },
          keyspace,
          key,
        );
      };
      const absent = await snapshotOf('bob', keys.absent);
      for (const key of [keys.known, keys.conflicted, keys.deleted])
        expect(await snapshotOf('bob', key)).toBe(absent);
      expect(await snapshotOf('writer', keys.known)).toContain('privateValue');
    });
  });

  test.each(Object.keys(probes))('for a hidden, deleted or absent key: %s', async (probe) => {
    if (/delete/.test(probe)) await seedAll();
    await inEveryKeyspace(async ({ name: keyspace }, index) => {
      const responseOf = async (name: string, key: string) => {
        const exchange = await send(name, probes[probe](keyspace, key), rotate(transports, index));
        return `${keyspace} ${normalize(exchange, keyspace, key)}`;
      };
      const absent = await responseOf('bob', keys.absent);
      for (const key of [keys.known, keys.conflicted, keys.deleted])
        expect(await responseOf('bob', key)).toBe(absent);
      const [forHidden, forAbsent] = [
        await send('writer', probes[probe](keyspace, keys.known)),
        await send('writer', probes[probe](keyspace, 'docs/mia/other')),
      ];
      const summary = ({ text }) => text.match(/"(exists|deleted|revision)":"?\w+/g);
      expect(summary(forHidden)).not.toEqual(summary(forAbsent));
    });
  });

  test('for a right and a wrong guess at an indexed value', async () => {
    await inEveryKeyspace(async ({ name: keyspace }, index) => {
      await seed(world, keyspace);
      const responseOf = async (name: string, args, guess: string) => {
        const call = callOf('Query.find', { keyspace, index: 'byText', equal: [guess], ...args });
        return (await send(name, call, rotate(transports, index))).results;
      };
      for (const args of [{ first: 0 }, { last: 1 }, { consistency: 'SESSION' }]) {
        const wrong = await responseOf('bob', args, 'other');
        expect(await responseOf('bob', args, privateValue().text)).toEqual(wrong);
      }
      const [{ data }] = await responseOf('writer', { first: 0 }, privateValue().text);
      expect(data.find.pageInfo.hasNextPage).toBe(true);
    });
  });

  /** Returns whether a caller can tell two calls apart by their responses. */
  async function canDistinguish(name: string, path: string, [first, second]): Promise<boolean> {
    const responses = [
      await send(name, callOf(path, first)),
      await send(name, callOf(path, second)),
    ];
    const [one, other] = responses.map(({ results: [{ data, errors }] }) =>
      JSON.stringify([errors?.[0].message, data?.compareAndSet?.applied]),
    );
    return one !== other;
  }

  test.each([keys.known, keys.inbox])(
    'for a right and a wrong guess at the value of %s',
    async (key) => {
      await inEveryKeyspace(async ({ name: keyspace }) => {
        await seed(world, keyspace);
        const guesses = [privateValue(9), privateValue()].map((value) => {
          return { keyspace, key, expect: { value }, value: bobsValue() };
        });
        expect(await canDistinguish('bob', 'Mutation.compareAndSet', guesses)).toBe(false);
        expect(await canDistinguish('writer', 'Mutation.compareAndSet', guesses)).toBe(true);
      });
    },
  );

  test('for an increment of text and of a number', async () => {
    const merging = keyspaces.filter(({ conflicts }) => conflicts === 'MERGE');
    await inEveryKeyspace(async ({ name: keyspace }) => {
      await seed(world, keyspace);
      const increments = ['/text', '/count'].map((path) => ({ keyspace, key: keys.known, path }));
      expect(await canDistinguish('bob', 'Mutation.increment', increments)).toBe(false);
      expect(await canDistinguish('writer', 'Mutation.increment', increments)).toBe(true);
      // Bob may update this key, so he learns that the edit failed, but not what is there.
      const blind = callOf('Mutation.increment', { keyspace, key: keys.inbox, path: '/text' });
      const messageFor = async (name) => (await send(name, blind)).results[0].errors[0].message;
      expect(await messageFor('bob')).not.toMatch(/string|text/);
      expect(await messageFor('writer')).toMatch(/string|text/);
    }, merging);
  });
});

describe('in a transaction or snapshot, a second user', () => {
  const inEach = (check) => inEveryKeyspace(check, transactionalKeyspaces);
  /** Leaves out revisions and dots, which change when a transaction locks a key that it may read. */
  const protectedValues = async (keyspace: string) =>
    JSON.parse(await protectedData(world, keyspace)).map(([key, , siblings]) => [
      key,
      siblings.map(({ value, writtenAt }) => [value, writtenAt]),
    ]);

  test.each(rootFields().filter(isTransactional))(
    'neither sees nor changes the data of the first: %s',
    async (path) => {
      await inEach(async ({ name: keyspace }, index) => {
        const samples = transactionSamplesFor(keyspace, await seedTransactional(world, keyspace));
        const before = await protectedValues(keyspace);
        const plan = planCalls(path, samples, { over: transports, index });
        const asVisitor = plan
          .filter((_step, nth) => nth % 6 === index)
          .map((step) => ({ ...step, name: 'visitor' }));
        let seen = '';
        for (const { call, transport, name = 'bob' } of [...plan, ...asVisitor]) {
          const exchange = await send(name, call, transport);
          expectNoLeak(exchange, call);
          seen += exchange.text;
        }
        expect(await protectedValues(keyspace)).toEqual(before);
        expect(seen).toContain(bobsValue().text);

        const isRead = policies.get(path).control === 'reveals';
        const control = isRead
          ? defaultCall(path, samples)
          : callOf(path, { writes: samples.writes[0] });
        const exchange = await send('writer', control, rotate(transports, index));
        if (isRead) expect(findLeak(exchange.text)).toBeDefined();
        else expect(await protectedValues(keyspace)).not.toEqual(before);
      });
    },
    180_000,
  );

  const probes = {
    snapshot: (target) => callOf('Query.snapshot', { keys: [target] }),
    'a check for absence': (target) =>
      callOf('Mutation.transact', { checks: [{ ...target, expect: { absent: true } }] }),
    'a right guess at the value': (target) =>
      callOf('Mutation.transact', { checks: [{ ...target, expect: { value: privateValue() } }] }),
  };

  test.each(Object.keys(probes))(
    'cannot tell a hidden, deleted or absent key apart: %s',
    async (probe) => {
      await inEach(async ({ name: keyspace }, index) => {
        await seedTransactional(world, keyspace);
        const responseOf = async (name: string, key: string) => {
          const call = probes[probe]({ keyspace, key });
          return normalize(await send(name, call, rotate(transports, index)), keyspace, key);
        };
        const absent = await responseOf('bob', keys.absent);
        for (const key of [keys.known, keys.deleted])
          expect(await responseOf('bob', key)).toBe(absent);
        expect(await responseOf('writer', keys.known)).toContain('privateValue');
      });
    },
  );
});

describe('opaque strings', () => {
  test('a session token does not reveal the keys that a public write depends on', async () => {
    await inEveryKeyspace(async ({ name: keyspace }) => {
      await seed(world, keyspace);
      const get = callOf('Query.get', { keyspace, key: keys.post, consistency: 'CAUSAL' });
      const changes = callOf('Subscription.changes', { keyspace, key: keys.post, snapshot: true });
      const receive = async (name: string, call, transport) => {
        const exchange = world.open(name, call, transport);
        await until(() => exchange.text.includes('hello'));
        if (call === changes) exchange.close();
        return (await finish(exchange)).text;
      };
      for (const [call, over] of [
        [get, transports],
        [changes, streamingTransports],
      ])
        for (const transport of over) {
          expect(findLeak(await receive('bob', call, transport))).toBeUndefined();
          expect(findLeak(await receive('writer', call, transport))).toContain('d-privateKey');
        }
    });
  });

  test('a scan that stops at a hidden key does not reveal it, and can be resumed', async () => {
    const keyspace = 'large';
    const query =
      'mutation($items: [PutItem!]!) { putMany(keyspace: "large", items: $items) { session } }';
    for (let batch = 0; batch < 21; batch++) {
      const items = Array.from({ length: 500 }, (_, nth) => {
        return { key: `docs/mia/privateKey-${batch}-${nth}`, value: { owner: 'mia' } };
      });
      expect(codesOf(await send('writer', { query, variables: { items } }))).toEqual([]);
    }
    for (const key of ['docs/a/first', 'docs/z/last'])
      await world.run('bob', 'Mutation.put', { keyspace, key, value: bobsValue() });
    for (const [index, [size, position, cursor]] of [
      ['first', 'after', 'endCursor'],
      ['last', 'before', 'startCursor'],
    ].entries()) {
      const call = callOf('Query.range', { keyspace, [size]: 2 });
      const exchange = await send('bob', call, rotate(transports, index));
      expectNoLeak(exchange, call);
      const { nodes, pageInfo } = exchange.results[0].data.range;
      const rest = await world.run('bob', 'Query.range', {
        ...call.variables,
        [position]: pageInfo[cursor],
      });
      expect([nodes.length, rest.nodes.length]).toEqual([1, 1]);
      const control = await world.run('writer', 'Query.range', call.variables);
      expect(findLeak(control.pageInfo[cursor])).toBeDefined();
    }
    const deletion = await world.run('bob', 'Mutation.deleteRange', {
      keyspace,
      first: 2,
      to: 'docs/z',
    });
    expect(deletion).toMatchObject({ deleted: 1, failed: [], endCursor: expect.any(String) });
    expect(findLeak(JSON.stringify(deletion))).toBeUndefined();
  }, 120_000);

  test("a user cannot use another's write ID, even for a key that both can write", async () => {
    const target = { keyspace: keyspaces[0].name, key: 'shared/note' };
    const { writeId } = await world.run('mia', 'Mutation.put', { ...target, value: 1 });
    for (const path of ['Mutation.resolveWrite', 'Mutation.awaitReplication']) {
      const call = callOf(path, {
        ...target,
        writeId,
        ...(path.endsWith('Replication') && { consistency: 'ALL' }),
      });
      for (const name of ['bob', 'visitor'])
        expect(codesOf(await send(name, call))).toHaveLength(1);
      expect(codesOf(await send('mia', call))).toEqual([]);
    }
  });

  test("one user's idempotency key says nothing about another's", async () => {
    const target = { keyspace: 'key-merge', key: 'shared/counter', idempotencyKey: 'click' };
    const increment = async (name: string, by: number) => {
      const exchange = await send(name, callOf('Mutation.increment', { ...target, by }));
      return codesOf(exchange)[0] ?? exchange.results[0].data.increment.entry.current.value;
    };
    expect([await increment('mia', 1), await increment('bob', 1)]).toEqual([1, 2]);
    expect(await increment('visitor', 5)).toBe(7);
    expect([await increment('mia', 1), await increment('mia', 5)]).toEqual([7, 'BAD_USER_INPUT']);
  });
});
