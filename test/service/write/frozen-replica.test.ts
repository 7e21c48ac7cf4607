import { describe, expect, test } from '@jest/globals';
import { me, mintMs, threeHolders } from '../../support/bench.ts';
import { RegionBench } from '../../support/region-bench.ts';

const at = { keyspace: 'carts', key: 'k' };
const timeoutMs = 30_000;
const edit = (kind) => ({ kind: 'update', changes: [{ kind, path: '/n', value: '1' }] });
const put = { kind: 'put', value: '{"n":1}' };

async function open(conflicts = 'MERGE') {
  const { bench, holders } = await threeHolders(at.key, { conflicts });
  const send = (write, level = 'QUORUM') =>
    bench.store.write({ caller: me, options: { level, timeoutMs } }, { ...at, ...write });
  const timed = async (writing) => {
    const startMs = bench.clock.monotonicMs();
    const { code = 'OK' } = await bench.run(writing.catch((error) => error));
    return { code, ms: bench.clock.monotonicMs() - startMs };
  };
  const thawAndRead = async () => {
    for (const replica of holders) replica.thaw();
    await bench.quiet();
    const { entry } = await bench.run(bench.store.get(me, at, { level: 'ALL' }));
    return entry.live.map(({ value }) => value);
  };
  await bench.clock.advance(100);
  return { bench, holders, send, timed, thawAndRead };
}

/** The replica freezes at its first such call: before it with `frozen`, and after running it with `lost-reply`. */
function freezeAt(replica, name, fate) {
  replica.fate = (call) => {
    if (call !== name) return undefined;
    replica.all('frozen');
    return fate;
  };
}

describe.each([
  ['read', 'frozen'],
  ['swap', 'frozen'],
  ['swap', 'lost-reply'],
])('when the first replica freezes at a %s (%s)', (call, fate) => {
  describe.each([
    ['a put', 'SIBLINGS', put],
    ['a put of a document', 'MERGE', put],
    ['a set', 'MERGE', edit('set')],
    ['an increment', 'MERGE', edit('increment')],
  ])('%s', (_, conflicts, write) => {
    test.each([1, 2])('with an idempotency key counts once (%i writes)', async (writes) => {
      const { holders, send, timed, thawAndRead } = await open(conflicts);
      freezeAt(holders[0], call, fate);
      const { code, ms } = await timed(send({ ...write, idempotencyKey: 'once' }));
      expect(code).toBe('OK');
      expect(ms).toBeLessThan(2 * mintMs);
      if (writes === 2) await timed(send({ kind: 'put', value: '{"n":2}', overwrite: true }));
      expect(await thawAndRead()).toEqual([`{"n":${writes}}`]);
    });

    test('without one ends early, and is never minted twice', async () => {
      const { holders, send, timed, thawAndRead } = await open(conflicts);
      freezeAt(holders[0], call, fate);
      const { code, ms } = await timed(send(write));
      expect(code).toBe(call === 'read' ? 'OK' : 'WRITE_UNCERTAIN');
      expect(ms).toBeLessThanOrEqual(call === 'read' ? mintMs : 5_100);
      const isLost = call === 'swap' && fate === 'frozen';
      expect(await thawAndRead()).toEqual(isLost ? [] : ['{"n":1}']);
    });
  });
});

test('a write that fails after it left a frozen replica has an unknown outcome', async () => {
  const { holders, send, timed, thawAndRead } = await open();
  freezeAt(holders[0], 'swap', 'lost-reply');
  for (const other of holders.slice(1)) other.only('swap', 'refuse');
  expect((await timed(send({ ...put, idempotencyKey: 'once' }))).code).toBe('WRITE_UNCERTAIN');
  expect(await thawAndRead()).toEqual([put.value]);
});

test.each([
  ['a short stall', 'QUORUM', 1, 2_000],
  ['a replica that its level needs', 'ALL', 1, 8_000],
  ['a stall of all replicas', 'QUORUM', 3, 8_000],
])('a write without an idempotency key waits for %s', async (_, level, count, stallMs) => {
  const { bench, holders, send, timed } = await open();
  await timed(send(put));
  const endMs = bench.clock.monotonicMs() + stallMs;
  for (const replica of holders.slice(0, count))
    replica.fate = () => ({ afterMs: Math.max(0, endMs - bench.clock.monotonicMs()) });
  expect((await timed(send(edit('increment'), level))).code).toBe('OK');
});

test('a write leaves a replica that freezes while its indexes are loaded', async () => {
  const { bench, holders, timed } = await open();
  await bench.run(bench.store.createIndex(me, 'carts', { name: 'n', fields: ['/n'] }));
  await bench.run(bench.gateway.indexBuilder.build(await bench.store.keyspace(me, 'carts')));
  const { store } = bench.addGateway();
  freezeAt(holders[0], 'readIndexes', 'frozen');
  const { code, ms } = await timed(store.put(me, { ...at, ...put }, { timeoutMs }));
  expect(code).toBe('OK');
  expect(ms).toBeLessThan(2 * mintMs);
});

function stallWrites({ clock }, replicas, stallMs) {
  const endMs = clock.monotonicMs() + stallMs;
  for (const replica of replicas)
    replica.fate = (call) =>
      ['swap', 'prepare'].includes(call)
        ? { afterMs: Math.max(0, endMs - clock.monotonicMs()) }
        : undefined;
}

test.each([undefined, 'once'])(
  'a write with the idempotency key %s outlasts a stall of all writes',
  async (idempotencyKey) => {
    const { bench, holders, send, timed, thawAndRead } = await open();
    await timed(send(put));
    stallWrites(bench, holders, 8_000);
    expect((await timed(send({ ...edit('increment'), idempotencyKey }))).code).toBe('OK');
    expect(await thawAndRead()).toEqual(['{"n":2}']);
  },
);

describe.each([
  ['a put', 'SIBLINGS', put],
  ['an increment', 'MERGE', edit('increment')],
])(
  'if a stall has marked the other replicas DOWN when the first responds, %s',
  (_, conflicts, write) => {
    test.each([
      ['waits for them', 'QUORUM', 4_000, 'OK'],
      ['waits for all that it needs', 'ALL', 4_000, 'OK'],
      ['keeps its timeout', 'QUORUM', 60_000, 'WRITE_UNCERTAIN'],
    ])('%s', async (_, level, stallMs, expected) => {
      const { bench, holders, send, timed, thawAndRead } = await open(conflicts);
      const [first, ...others] = holders;
      stallWrites(bench, [first], 3_000);
      const writing = send(write, level);
      await bench.clock.advance(100);
      for (const other of others) other.all('frozen');
      bench.clock.after(stallMs, () => others.forEach((other) => other.thaw()));
      for (let read = 0; read < 3; read += 1)
        await timed(bench.store.get(me, at, { level: 'ALL', timeoutMs: 600 }));
      const { code, ms } = await timed(writing);
      expect(code).toBe(expected);
      expect(ms).toBeLessThan(Math.min(stallMs, timeoutMs));
      await bench.clock.advance(stallMs);
      expect(await thawAndRead()).toEqual(['{"n":1}']);
    });
  },
);

test.each([
  ['outlasts a stall that marks all replicas DOWN', 'frozen', 3_000, 'OK', 4_100],
  ['keeps its timeout in a longer stall', 'frozen', 60_000, 'QUORUM_UNAVAILABLE', timeoutMs],
  ['fails immediately if they refuse connections', 'down', 3_000, 'QUORUM_UNAVAILABLE', 0],
])('a write that is still probing the replicas %s', async (_, fault, stallMs, expected, maxMs) => {
  const { bench, holders, send, timed } = await open();
  for (const replica of holders) replica.all(fault);
  // The probe ends before the stall does.
  for (const replica of holders) {
    const read = replica.read.bind(replica);
    replica.read = (ref, { deadlineMs }) =>
      read(ref, { deadlineMs: Math.min(deadlineMs, bench.clock.monotonicMs() + 1_000) });
  }
  bench.clock.after(stallMs, () => holders.forEach((replica) => replica.thaw()));
  const writing = send(put);
  for (let read = 0; read < 3; read += 1)
    bench.store.get(me, at, { level: 'ALL', timeoutMs: 600 }).catch(() => undefined);
  const { code, ms } = await timed(writing);
  expect(code).toBe(expected);
  expect(ms).toBeLessThanOrEqual(maxMs);
});

test('a write at EACH_QUORUM waits for a region whose majority a stall has marked DOWN', async () => {
  const bench = new RegionBench();
  await bench.keyspace(at.keyspace);
  const store = bench.store('eu');
  stallWrites(bench, bench.replicas.slice(0, 3), 3_000);
  const writing = store.put(me, { ...at, ...put }, { level: 'EACH_QUORUM', timeoutMs });
  await bench.clock.advance(100);
  const stalled = ['us-1', 'us-2'].map((id) => bench.replica(id));
  for (const replica of stalled) replica.all('frozen');
  for (let read = 0; read < 3; read += 1)
    await bench.run(store.get(me, at, { level: 'ALL', timeoutMs: 600 }).catch(() => undefined));
  await bench.clock.advance(2_000);
  for (const replica of stalled) replica.thaw();
  await expect(bench.run(writing)).resolves.toMatchObject({ receipt: { level: 'EACH_QUORUM' } });
});

test('a write that no other replica can take over returns to the stalled one', async () => {
  const { bench, holders, send, timed, thawAndRead } = await open();
  await timed(send(put));
  stallWrites(bench, holders.slice(0, 1), 1_500);
  for (const other of holders.slice(1)) {
    other.only('swap', 'refuse');
    bench.clock.after(1_400, () => other.all(undefined));
  }
  expect((await timed(send({ ...edit('increment'), idempotencyKey: 'once' }))).code).toBe('OK');
  expect(await thawAndRead()).toEqual(['{"n":2}']);
});

test.each([760, 780, 800])(
  'a write that checks for a freeze keeps its timeout of %i ms',
  async (limitMs) => {
    const { bench, holders, timed } = await open();
    freezeAt(holders[0], 'swap', 'frozen');
    const { ms } = await timed(
      bench.store.put(me, { ...at, ...put, idempotencyKey: 'once' }, { timeoutMs: limitMs }),
    );
    expect(ms).toBeLessThanOrEqual(limitMs);
  },
);
