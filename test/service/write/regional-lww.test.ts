import { describe, expect, test } from '@jest/globals';
import { decodeCell, digestOf, encodeCell } from '../../../src/replication/causality/cell-codec.ts';
import { createLwwCell, lastWriteWins } from '../../../src/replication/causality/convergence.ts';
import { withFinalRanks } from '../../../src/replication/causality/provisional.ts';
import { withIdempotencyRecord } from '../../../src/replication/coordinator/write/change.ts';
import { SeenKeys } from '../../../src/data/feed/dedup/seen-keys.ts';
import { me, rejectionOf } from '../../support/bench.ts';
import { at, local, twoRegions } from './two-regions.ts';

const lww = { conflicts: 'LAST_WRITE_WINS' };
const once = { idempotencyKey: 'once' };
const { join } = lastWriteWins;

const storedIn = async ({ bench, placed }, id) =>
  (await bench.replica(id).inner.read(placed.ref, { deadlineMs: Infinity })).cell;

describe('a write between two attempts in different regions', () => {
  test.each([
    ['eu', {}, once, 'b'],
    ['us', {}, once, 'b'],
    ['eu', { idempotencyKey: 'other' }, once, 'b'],
    ['us', { idempotencyKey: 'other' }, once, 'b'],
    ['eu', {}, { idempotencyKey: 'control: not a retry' }, 'a'],
  ])('in %s with %j, followed by %j, leaves %j', async (region, between, last, winner) => {
    const world = await twoRegions(lww);
    world.cut();
    await world.eu.put('a', once, { level: 'SESSION' });
    await world.bench.clock.advance(10);
    await world[region].put('b', between);
    await world.bench.clock.advance(10);
    const { session } = await world.us.put('a', last, { level: 'SESSION' });
    expect(await world.us.values()).toEqual(['a']);
    expect(await world.converge()).toEqual([winner]);
    expect(await world.us.values({ level: 'SESSION', session })).toEqual([winner]);
  });

  test('survives a retried deletion', async () => {
    const { bench, eu, us, cut, converge } = await twoRegions(lww);
    cut();
    await bench.run(eu.store.delete(me, { ...at, ...once }, local));
    await eu.put('b');
    await bench.clock.advance(10);
    await bench.run(us.store.delete(me, { ...at, ...once }, local));
    expect(await converge()).toEqual(['b']);
  });

  test('survives if it reaches its replicas after the retry', async () => {
    const { bench, eu, us, cut, converge } = await twoRegions(lww);
    cut();
    await eu.put('a', once);
    await bench.clock.advance(10);
    const replicas = bench.replicas.filter(({ region }) => region === 'us');
    for (const replica of replicas) {
      const keepNewest = replica.keepNewest.bind(replica);
      replica.keepNewest = (...args) => bench.clock.sleep(20).then(() => keepNewest(...args));
    }
    const late = us.store.put(me, { ...at, value: '"b"' }, local);
    await bench.clock.advance(10);
    await us.put('a', once);
    await bench.run(late);
    expect(await converge()).toEqual(['b']);
  });
});

test('a displaced version is dropped once every region has the write', async () => {
  const world = await twoRegions(lww);
  await world.eu.put('a');
  await world.eu.put('b', once);
  expect((await storedIn(world, 'eu-1')).siblings[0].rivals).toHaveLength(1);
  await world.bench.run(world.bench.clock.sleep(1_000));
  for (const id of ['eu-1', 'us-1'])
    expect(Object.keys((await storedIn(world, id)).siblings[0]).sort()).toEqual([
      'dot',
      'value',
      'writeId',
      'writtenAtUs',
    ]);
});

test('a key refuses keyed writes while it retains 4 MiB, and recovers after the cut', async () => {
  const { bench, eu, cut, reconnect } = await twoRegions({ ...lww, maxValueBytes: 1024 * 1024 });
  const put = (index) => eu.put('x'.repeat(900_000), { idempotencyKey: `write ${index}` });
  cut();
  for (let index = 0; index < 6; index += 1) await put(index);
  expect((await rejectionOf(put(6))).code).toBe('LIMIT_EXCEEDED');
  await reconnect();
  await rejectionOf(put(6));
  await bench.run(bench.clock.sleep(1_000));
  await put(6);
});

function write(name, actor, counter, isKeyed = true) {
  const version = { dot: { actor, counter }, writeId: `${name}-f`, writtenAtUs: counter };
  const cell = createLwwCell({
    ...version,
    value: `"${name}"`,
    ...(isKeyed && { isProvisional: true }),
  });
  const change = { retryable: isKeyed && { id: name, fingerprint: 'f' }, isRegional: true };
  return withIdempotencyRecord(cell, change, counter, [actor, counter]);
}

test('the merge is commutative, associative and idempotent, also through storage', () => {
  const [a, b, retry] = [write('a', 'eu', 1), write('b', 'us', 2, false), write('a', 'us', 4)];
  const others = [write('c', 'eu', 3), write('c', 'us', 6), write('d', 'eu', 5, false)];
  const finals = [a, retry, join(a, retry)].map((cell) => withFinalRanks(cell, ['a-f']));
  const cells = [a, b, retry, join(b, retry), ...others, ...finals];
  const stateOf = (cell) => digestOf(decodeCell(encodeCell(cell)));
  for (const x of cells)
    for (const y of cells) {
      expect(stateOf(join(x, y))).toBe(digestOf(join(y, x)));
      expect(stateOf(join(join(x, y), y))).toBe(stateOf(join(x, y)));
      for (const z of cells)
        expect(stateOf(join(join(x, y), z))).toBe(stateOf(join(x, join(y, z))));
    }
});

test('a subscriber gets the write that a retry had displaced, and nothing for a final rank', () => {
  const limits = { maxKeys: 10, maxChars: 10_000, oldBeforeUs: 0 };
  const seen = new SeenKeys({ ...limits, join, holders: () => ['r'], nowMs: () => 0 });
  const offer = ({ siblings, context }) =>
    seen
      .offer('r', 'k', { cell: { siblings, context } })
      .emissions?.map(({ cell }) => cell.siblings[0].value);
  const displaced = join(write('b', 'us', 2, false), write('a', 'us', 3));
  const met = join(displaced, write('a', 'eu', 1));
  expect([displaced, met, withFinalRanks(met, ['a-f'])].map(offer)).toEqual([
    ['"a"'],
    ['"b"'],
    undefined,
  ]);
});

describe('resolveWrite', () => {
  async function withUncertainWrite() {
    const world = await twoRegions(lww, { eu: 3, us: 1 });
    const replicas = world.bench.replicas.filter(({ region }) => region === 'eu');
    await world.eu.put('old', {}, { level: 'ALL' });
    world.cut();
    await world.bench.clock.advance(10);
    await world.us.put('local');
    await world.bench.clock.advance(10);
    for (const replica of replicas)
      replica.fate = (call) => (call === 'read' ? undefined : 'frozen');
    const { writeId } = (await rejectionOf(world.eu.put('a', once))).details;
    for (const replica of replicas) replica.all(undefined);
    await world.reconnect();
    return { ...world, writeId };
  }

  test('lets retries succeed after APPLIED, although an interrupted call left a fence', async () => {
    const { bench, eu, us, cut, reconnect, converge, writeId } = await withUncertainWrite();
    bench.replica('us-1').fate = (call) => (call === 'swap' ? 'refuse' : undefined);
    await rejectionOf(eu.resolve(writeId));
    bench.replica('us-1').all(undefined);
    expect((await rejectionOf(eu.put('a', once))).code).toBe('BAD_USER_INPUT');
    cut();
    await us.put('a', once);
    await reconnect();
    expect(await eu.resolve(writeId)).toBe('APPLIED');
    await eu.put('a', once);
    expect(await eu.resolve(writeId)).toBe('APPLIED');
    expect(await converge()).toEqual(['a']);
  });

  test('does not deny an acknowledged retry that lost on arrival, after its record is trimmed', async () => {
    const world = await withUncertainWrite();
    const { bench, eu, converge, writeId } = world;
    const ahead = (ms) => bench.createGateway('eu', { clock: bench.clock.ahead(ms) });
    const later = { ...at, value: '"later"' };
    await bench.run(ahead(11 * 60_000).store.put(me, later, { level: 'ALL' }));
    await eu.put('a', once);
    expect(await converge()).toEqual(['later']);
    const { repair, store } = ahead(30 * 60_000);
    await bench.clock.advance(3_000);
    await bench.run(repair.loop.round());
    expect((await storedIn(world, 'eu-1')).outcomes).toBeUndefined();
    expect(await bench.run(store.resolveWrite(me, { ...at, writeId }, {}))).toBe('SUPERSEDED');
  });

  test('never raises an old value above a write that only one region has', async () => {
    const { bench, eu, converge, writeId } = await withUncertainWrite();
    bench.replica('us-1').fate = (call) => (call === 'prepare' ? 'refuse' : undefined);
    expect(await eu.resolve(writeId)).toBe('NEVER');
    expect(await converge()).toEqual(['local']);
  });
});
