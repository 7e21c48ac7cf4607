import { afterEach, describe, expect, test } from '@jest/globals';
import { segmentLimits } from '../../../src/data/service/count/count-parts.ts';
import { admin, clientOf, user, withModels } from '../../graphql/models/support.ts';
import { withOverrides } from '../../simulation/controls/stores.ts';
import { Moves } from '../../simulation/world/moves.ts';
import { runSeed } from '../../support/seed.ts';
import { long, withTasks, writeRandomly } from './workload.ts';

const usualLimits = { ...segmentLimits };
const useShortSegments = () => Object.assign(segmentLimits, { firstKeys: 2, keys: 6, entries: 20 });
afterEach(() => void Object.assign(segmentLimits, usualLimits));

const groups = (by) =>
  `totalCount groups(by: ${by}, first: 20, orderBy: { count: DESC }) { key { ${by} } count }`;
const ada = 'owner: { eq: "ada" }';
const cases = [
  ['', 'totalCount'],
  ['', 'totalCount(upTo: 7)'],
  [
    'or: [{ id: { gte: "k3" } }, { id: { gte: "k2", lt: "k35" } }, { id: { lt: "k1" } }]',
    'totalCount',
  ],
  ['status: { in: ["todo", "doing"] }', groups('status')],
  [`status: { eq: "${long}a" }`, 'totalCount'],
  [
    'or: [{ tags: { has: "a" } }, { tags: { has: "b" } }, { status: { eq: "todo" } }]',
    'totalCount',
  ],
  ['tags: { has: "a" }', groups('rank')],
  ['tags: { has: "a" }', groups('tags')],
  ['title: { matches: "fi" }', 'totalCount'],
  ['', groups('status'), user('ada')],
  ['label: { eq: "red" }', 'totalCount'],
  ...['tags', 'votes', 'label', 'title'].map((by) => ['', groups(by)]),
  ...['totalCount', 'totalCount(upTo: 3)', groups('status')].flatMap((fields) => [
    [ada, fields],
    [ada, fields, user('ada')],
  ]),
  ['owner: { in: ["ada", "bob"] }', 'totalCount', user('ada')],
];

/** Returns a client whose store counts nothing, so that its queries read every row. */
function rowByRow({ schema, services, store }) {
  const scan = async (call, request) =>
    request.kind === 'count' ? undefined : store.scan(call, request);
  return clientOf(schema, { ...services, store: { ...store, scan } });
}

/** Runs `work` while the gateways cannot reach the server. */
async function without(world, server, work) {
  server.crash();
  const result = await work();
  server.recover();
  await world.sleep(6_000);
  return result;
}

/** Stores a record on every replica that does not own its key. */
async function leaveRowsBehind({ world, put }) {
  const { keyspace, cell } = (await put('Task', 'original', { owner: 'ada' })).entry;
  const { ref, fallbacks } = world.place(keyspace, 'k2-left');
  const deadlineMs = world.gateways[0].assembled.deps.clock.monotonicMs() + 5_000;
  for (const { replica } of fallbacks)
    await replica.swap(ref, { expected: 0n, next: cell }, { deadlineMs });
}

async function compareWithRows({ level = 'QUORUM', ...options }) {
  const differences = [];
  await withTasks({ seed: runSeed, ...options }, async (context) => {
    const { world, run } = context;
    const random = world.randomFor('writes');
    const anyServer = () => world.servers[Math.floor(random.next() * world.servers.length)];
    const levels = level === 'QUORUM' ? undefined : [level];
    await writeRandomly(world, random, { writes: 80, levels });
    await leaveRowsBehind(context);
    for (const [where, fields, as] of cases) {
      await without(world, anyServer(), () => writeRandomly(world, random, { writes: 8, levels }));
      const query = `{ tasks(where: { ${where} }, consistency: ${level}) { ${fields} } }`;
      const hung = random.next() < 0.3 ? anyServer() : undefined;
      hung?.freeze();
      const counted = await run(query, { as });
      hung?.recover();
      const read = await rowByRow(context).run(query, { as });
      expect([counted.errors, read.errors]).toEqual([undefined, undefined]);
      if (counted.text !== read.text) differences.push([query, counted.text, read.text]);
    }
  });
  return differences;
}

/** Returns a `link` that passes each count through `intercept`. */
const onCounts = (intercept) => (inner) =>
  withOverrides(inner, {
    countRows: (request, options) => intercept(() => inner.countRows(request, options), request),
  });

describe('with diverged replicas, a count equals a read of its rows', () => {
  const regions = { replicas: [...'aaabbb'], gateways: ['a', 'a'], crossingMs: 20 };
  test.each([
    ['merged documents', {}],
    ['siblings', { model: 'conflicts: SIBLINGS' }],
    ['last write wins', { model: 'conflicts: LAST_WRITE_WINS' }],
    ['twelve replicas', { replicas: 12 }],
    ['modulo hashing', { replicas: 5, settings: { partitioner: 'MODULO_HASH' } }],
    [
      'ordered keys',
      { replicas: 12, settings: { partitioner: 'RANGE', splitKeys: ['k15', 'k2', 'k3'] } },
    ],
    [
      'regions',
      {
        replicas: 6,
        regions,
        level: 'LOCAL_QUORUM',
        settings: { regions: [...'ab'].map((region) => ({ region, copies: 3 })) },
      },
    ],
  ])('%s', async (_, options) => {
    useShortSegments();
    expect(await compareWithRows(options)).toEqual([]);
  });

  test('control: not if all digests are equal', async () => {
    const link = onCounts(async (send) => {
      const reply = await send();
      return { ...reply, tallies: reply.tallies.map((tally) => ({ ...tally, digest: '' })) };
    });
    expect(await compareWithRows({ link })).not.toEqual([]);
  });
});

async function fill(store, count, recordOf, more) {
  const items = Array.from({ length: count }, (_, n) => ({
    key: `k${n}`,
    value: JSON.stringify(recordOf(n)),
    ...more,
  }));
  while (items.length > 0)
    await store.putMany(admin, { keyspace: 'Task', items: items.splice(0, 500) }, {});
}

const totalOf = ({ data, errors }) => errors ?? data.tasks.totalCount;

test.each([3, 12])('a record that keeps moving is counted once, on %i replicas', (replicas) =>
  withTasks({ replicas, seed: runSeed }, async ({ world, store, put, run }) => {
    useShortSegments();
    const random = world.randomFor('moves');
    const recordOf = (n) => ({
      owner: n < 15 ? 'ada' : 'bob',
      status: random.next() < 0.5 ? 'todo' : 'doing',
      rank: random.next(),
    });
    await fill(store, 40, recordOf);
    const state = { isOver: false };
    const movers = [0, 1, 2, 3].map(async (first) => {
      for (let n = first; !state.isOver; n = (n + 12) % 40) await put('Task', `k${n}`, recordOf(n));
    });
    for (let round = 0; round < 5; round += 1)
      for (const [where, total] of [
        ['status: { in: ["todo", "doing"] }', 40],
        [ada, 15],
        ['owner: { eq: "bob" }', 25],
      ])
        expect(totalOf(await run(`{ tasks(where: { ${where} }) { totalCount } }`))).toBe(total);
    state.isOver = true;
    await Promise.all(movers);
  }),
);

test.each([3, 5])(
  'neither a TTL nor an empty replica among %i makes a count read its rows',
  (replicas) => {
    const seen = { calls: 0, keys: 0, counted: 0 };
    const link = onCounts(async (send, { listedBuckets }) => {
      const reply = await send();
      seen.calls += 1;
      seen.keys += reply.others.length + (listedBuckets ? reply.tallies.length : 0);
      for (const { count } of reply.tallies) seen.counted += count;
      return reply;
    });
    return withTasks({ replicas, link }, async ({ world, store, run }) => {
      const [first] = world.gateways[0].assembled.cluster.placeScan(world.keyspaces.at(-1)).targets;
      const behind = world.servers.find(({ id }) => id === first.replica.id);
      await without(world, behind, () =>
        fill(store, 2_400, (rank) => ({ owner: 'ada', rank }), { ttlSeconds: 100 }),
      );
      expect(totalOf(await run('{ tasks { totalCount } }'))).toBe(2_400);
      expect(seen.keys).toBe(0);
      expect(seen.calls).toBeLessThanOrEqual(3 * replicas);
      for (const where of ['', ada]) {
        seen.counted = 0;
        await without(world, behind, async () =>
          expect(
            totalOf(await run(`{ tasks(where: { ${where} }) { totalCount(upTo: 10) } }`)),
          ).toBe(10),
        );
        expect(seen.counted).toBeLessThan(600);
      }
    });
  },
);

test('only a count without timeoutMs gets more time as it advances', () => {
  const link = (inner, { world }) => onCounts((send) => world.sleep(400).then(send))(inner);
  // These replicas pretend to have 100 full segments.
  const full = onCounts(async (send, { from = '' }) => ({
    ...(await send()),
    tallies: [{ key: `${from}a`, digest: 'same', count: 1 }],
    stoppedAt: from.length < 198 ? `${from}a` : undefined,
  }));
  return withTasks(
    { requestMs: 2_000, link: (...args) => full(link(...args)) },
    async ({ run }) => {
      expect((await run('{ tasks(timeoutMs: 5000) { totalCount } }')).code).toBe('READ_TIMEOUT');
      expect(totalOf(await run('{ tasks { totalCount } }'))).toBe(100);
    },
  );
});

test.each([{}, { partitioner: 'MODULO_HASH' }, { partitioner: 'RANGE', splitKeys: ['k2', 'k3'] }])(
  'a count stays exact while its keys move to new replicas: %j',
  (settings) =>
    withTasks(
      { replicas: 7, initialMembers: 3, settings },
      async ({ world, store, put, there }) => {
        useShortSegments();
        await fill(store, 30, () => ({ owner: 'ada' }));
        await new Moves(world).grow(7);
        const { manager } = world.gateways[0].assembled.topology;
        const stages = new Set();
        for (let n = 0; manager.current.change; n = (n + 1) % 30) {
          stages.add(manager.current.change.stage);
          // A former owner keeps the row as it was.
          await put('Task', `k${n}`, { owner: 'bob' });
          expect(totalOf(await there.run(`{ tasks(where: { ${ada} }) { totalCount } }`))).toBe(29);
          await put('Task', `k${n}`, { owner: 'ada' });
          await world.sleep(50);
        }
        expect(stages).toContain('NEW');
      },
    ),
);

test('a cached count ends with an expiry, or a write that concerns it', () =>
  withTasks({ retireEveryMs: 0 }, async ({ world, put, run, there }) => {
    world.network.delay = () => 1;
    const warm = async () => {
      const ask = async () =>
        (await run(`{ tasks(where: { ${ada} }) { totalCount receipt { validated } } }`)).data.tasks;
      const replies = [await ask(), await ask(), await ask(), await ask(), await ask()];
      return [replies[0].totalCount, replies[4].receipt.validated];
    };
    await put('Task', 'a', { owner: 'ada' });
    await put('Task', 'b', { owner: 'ada' }, { ttlSeconds: 1 });
    expect(await warm()).toEqual([2, true]);
    await there.run('mutation { createTask(input: { id: "c", owner: "bob" }) { id } }');
    const { data } = await run(`{ tasks(where: { ${ada} }) { totalCount receipt { validated } } }`);
    expect(data.tasks.receipt.validated).toBe(true);
    for (const [owner, count] of Object.entries({ ada: 3, bob: 2 })) {
      await there.run(`mutation { updateTask(id: "c", input: { owner: "${owner}" }) { id } }`);
      expect(await warm()).toEqual([count, true]);
    }
    await there.run('mutation { deleteTask(id: "a") { id } }');
    expect(await warm()).toEqual([1, true]);
    await world.sleep(1_000);
    expect(await warm()).toEqual([0, true]);
  }));

test.each([0, 1, 2])('a session counts its own writes, which only replica %i has', (holder) =>
  withTasks({}, async ({ world, store, put, run }) => {
    for (const key of 'ab') await put('Task', key, { owner: 'ada' });
    await world.sleep(100);
    const [one, other] = world.servers.filter((_, at) => at !== holder);
    let session;
    await without(world, one, async () => {
      other.crash();
      for (const [key, owner] of Object.entries({ a: 'bob', b: 'ada', c: 'ada', d: 'ada' })) {
        const write = { keyspace: 'Task', key, value: JSON.stringify({ owner }), overwrite: true };
        ({ session } = await store.put(admin, write, { level: 'ONE', session }));
      }
      other.recover();
    });
    const query = `{ tasks(where: { ${ada} }, consistency: READ_YOUR_WRITES) { totalCount } }`;
    expect(totalOf(await run(query, { preferences: { session } }))).toBe(3);
  }),
);

test("a USER's count does not show a hidden record that a stale replica lists", async () => {
  const replies = [];
  for (const hasHidden of [false, true])
    await withTasks({}, async ({ world, put, run }) => {
      await put('Task', 'a', { owner: 'ada' });
      for (const server of hasHidden ? world.servers : []) {
        await put('Task', server.id, { owner: 'ada' });
        await world.sleep(100);
        await without(world, server, () => put('Task', server.id, { owner: 'bob' }));
      }
      const query = `{ tasks(where: { ${ada} }) { totalCount receipt { answered stale repaired elapsedMs validated } } }`;
      replies.push((await run(query, { as: user('ada') })).data.tasks);
    });
  expect(replies[1]).toEqual({ ...replies[0], totalCount: 1 });
});

test('each upTo limits its own field, and a filtered count stops at the highest', () =>
  withTasks({}, async ({ store, run, reads }) => {
    await fill(store, 300, () => ({ rank: 1 }));
    const ask = (fields) =>
      run(`{ tasks(where: { rank: { eq: 1 } }) { ${fields} } }`, { compiled: true });
    expect((await ask('a: totalCount(upTo: 2) b: totalCount(upTo: 5)')).data.tasks).toEqual({
      a: 2,
      b: 5,
    });
    expect(reads.map(({ first }) => first)).toEqual([5]);
    expect((await ask('a: totalCount(upTo: 2) b: totalCount(upTo: null)')).data.tasks).toEqual({
      a: 2,
      b: 300,
    });
    expect((await ask('a: totalCount(upTo: 2) aggregate { sum { rank } }')).data.tasks).toEqual({
      a: 2,
      aggregate: { sum: { rank: 300 } },
    });
    for (const upTo of [0, -1])
      expect((await ask(`totalCount(upTo: ${upTo})`)).code).toBe('BAD_USER_INPUT');
  }));

test("a user's long counts take turns, and their rules have as much time as they do", async () => {
  const calls = { running: 0, most: 0 };
  const link = (inner, { world }) =>
    onCounts(async (send, { from }) => {
      const isLater = Number(from.startsWith('k'));
      calls.most = Math.max(calls.most, (calls.running += isLater));
      await world.sleep(20);
      return send().finally(() => (calls.running -= isLater));
    })(inner);
  const sdl = `type Member @model { id: ID! n: Int }
    type Task @model @allow(to: [READ], when: "exists('Member', auth.sub)") { id: ID! n: Int }`;
  useShortSegments();
  const body = async ({ world, store, put, run }) => {
    world.network.delay = () => 1;
    await put('Member', 'ada', {});
    await fill(store, 200, () => ({}));
    const fields = Array.from(
      { length: 12 },
      (_, n) => `c${n}: tasks(where: { id: { gt: "a", lt: "z${n}" } }) { totalCount }`,
    );
    const { data, errors } = await run(`{ ${fields.join(' ')} }`, { as: user('ada') });
    expect(errors ?? Object.values(data)).toEqual(fields.map(() => ({ totalCount: 200 })));
  };
  await withModels(sdl, body, { cluster: { link } });
  expect(calls.most).toBe(8);
});

test('a count omits a hidden record whose misplaced object the index lists under null', () =>
  withModels(
    `type Task @model @index(name: "byState", fields: ["team", "removed"]) @allow(to: [READ], when: "value.removed == null") {
      id: ID! team: ID removed: String
    }`,
    async ({ world, compiled, put, run }) => {
      const { directory, indexBuilder } = world.gateways[0].assembled;
      await put('Task', 'shown', { team: 't', removed: null });
      await put('Task', 'hidden', { team: 't', removed: {} });
      await directory.changeForPush('t', 'Task', (record) => ({
        ...record,
        version: record.version + 1,
        settings: {
          ...record.settings,
          model: compiled.models[0].shape,
          modelIndexes: ['byState'],
        },
      }));
      await indexBuilder.sweep();
      await world.sleep(5_000);
      const query =
        '{ tasks(where: { team: { eq: "t" }, removed: { isNull: true } }) { totalCount } }';
      expect([totalOf(await run(query)), totalOf(await run(query, { as: user('ada') }))]).toEqual([
        2, 1,
      ]);
    },
    { validatesWrites: false },
  ));
