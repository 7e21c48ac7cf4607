import { describe, expect, test } from '@jest/globals';
import { me, rejectionOf } from '../../support/bench.ts';
import { at, local, twoRegions } from './two-regions.ts';

const each = { level: 'EACH_QUORUM' };
const quorum = { level: 'QUORUM' };
const once = { idempotencyKey: 'once' };
const policies = ['SIBLINGS', 'MERGE', 'LAST_WRITE_WINS'];
const guard = { canWrite: () => true, canRead: () => true, canReplace: () => true };
const hints = { hints: { enabled: true } };

function stop({ bench, placed }, region, count) {
  const primaries = placed.targets.filter(({ replica }) => replica.region === region);
  for (const { replica } of primaries.slice(0, count)) bench.replica(replica.id).all('down');
}

describe.each(policies)('acknowledgments with %s', (conflicts) => {
  test('replicas in another region do not make up a regional majority', async () => {
    const world = await twoRegions({ conflicts });
    stop(world, 'eu', 2);
    expect((await rejectionOf(world.eu.put(1))).details.region).toBe('eu');
    expect((await rejectionOf(world.us.put(1, {}, each))).details.region).toBe('eu');
    await world.eu.put(1, once, quorum);
    await world.eu.put(1, { idempotencyKey: 'other' }, { level: 'ONE' });
  });

  test.each([
    [4, true],
    [3, false],
  ])(
    'a sloppy write counts only fallbacks of the same region (%i replicas)',
    async (size, works) => {
      const world = await twoRegions({ conflicts }, { eu: size, us: 5 }, hints);
      stop(world, 'eu', 2);
      const outcomeOf = (writing) =>
        writing.then(
          () => true,
          () => false,
        );
      expect(await outcomeOf(world.eu.put(1, { sloppy: true }))).toBe(works);
      expect(await outcomeOf(world.us.put(1, { sloppy: true }, each))).toBe(works);
    },
  );
});

describe('a region that is cut off', () => {
  test('keeps the hints for the other region', async () => {
    const { bench, eu, cut } = await twoRegions({}, { eu: 3, us: 5 }, hints);
    cut();
    await eu.put(1);
    await bench.clock.advance(2_100);
    const stored = ['eu-1', 'eu-2', 'eu-3'].flatMap((id) => bench.replica(id).calls('hint'));
    expect(stored).toHaveLength(3);
  });

  test('accepts local writes while calls to the other region fill their limit', async () => {
    const { eu, cut } = await twoRegions({}, undefined, {
      inFlightLimits: { calls: 8, chars: 1e6 },
    });
    cut();
    for (let index = 0; index < 20; index += 1) await eu.put(1, { key: `${index}`, ...once });
    expect((await rejectionOf(eu.put(1, {}, quorum))).code).toBe('OVERLOADED');
  });

  test('updates and deletes typed records, and finds none that it lacks', async () => {
    const { eu, cut } = await twoRegions({ conflicts: 'LAST_WRITE_WINS' });
    const record = (action) => ({ record: { action } });
    cut();
    expect((await rejectionOf(eu.put({}, record('update')))).code).toBe('NOT_FOUND');
    await eu.put({}, { record: { action: 'create', isKeyGenerated: true } });
    await eu.put({ a: 1 }, record('update'));
    // Another region could create the same ID.
    const error = await rejectionOf(eu.put({}, { ...record('create'), key: 'chosen' }));
    expect(error.outcome).toBe('NONE');
  });

  test('does not build a document on a consensus version that it cannot know to be chosen', async () => {
    const { bench, eu, cut, reconnect } = await twoRegions({ conflicts: 'MERGE' });
    await eu.put({ field: 1 }, {}, { level: 'LINEARIZABLE' });
    await bench.clock.advance(200);
    cut();
    expect((await rejectionOf(eu.edit('increment', 1))).outcome).toBe('NONE');
    await reconnect();
    await eu.edit('increment', 1);
    cut();
    await eu.edit('increment', 1);
    expect(await eu.values()).toEqual([{ field: 3 }]);
  });

  test('replicates a write to its own majority without waiting for the other', async () => {
    const { bench, eu, cut } = await twoRegions();
    cut();
    const { writeId } = await eu.put(1, {}, { level: 'ONE' });
    const replicate = (options) =>
      eu.store.awaitReplication(me, { ...at, writeId, ...options }, {});
    expect(await bench.timed(() => replicate(local))).toMatchObject({ crossings: 0 });
    await rejectionOf(bench.run(replicate(each)));
  });
});

describe('a write that is raised to consensus', () => {
  test.each([local, each])('at $level needs its regional majority', async (options) => {
    const world = await twoRegions();
    stop(world, 'eu', 2);
    await rejectionOf(world.eu.put(1, { guard }, options));
    await world.eu.put(1, { guard }, quorum);
  });

  test('is not acknowledged if its region fails to store it', async () => {
    const { bench, eu } = await twoRegions();
    await eu.put(0, { guard, key: 'other' });
    for (const id of ['eu-1', 'eu-2']) bench.replica(id).only('swap', 'down');
    expect((await rejectionOf(eu.put(1, { guard }))).code).toBe('WRITE_UNCERTAIN');
  });

  test('sees what its region wrote at LOCAL_QUORUM', async () => {
    const { bench, us, cut, reconnect, converge } = await twoRegions({}, { eu: 3, us: 1 });
    cut();
    await us.put('local');
    await reconnect();
    bench.replica('us-1').only('prepare', 'down');
    await us.put('raised', { guard, overwrite: true });
    expect(await converge()).toEqual(['raised']);
  });
});

describe.each(policies)('resolveWrite with %s', (conflicts) => {
  /** The first attempt times out in `eu`, whose replicas alone are a global majority. */
  async function withUncertainWrite() {
    const world = await twoRegions({ conflicts }, { eu: 3, us: 1 });
    const replicas = world.bench.replicas.filter(({ region }) => region === 'eu');
    await world.eu.put(0, { key: 'other' });
    world.cut();
    for (const replica of replicas)
      replica.fate = (call) => (call === 'read' ? undefined : 'frozen');
    const error = await rejectionOf(world.eu.put(1, once));
    expect(error.code).toBe('WRITE_UNCERTAIN');
    for (const replica of replicas) replica.all(undefined);
    await world.reconnect();
    return { ...world, writeId: error.details.writeId };
  }

  test('does not fence a retry that a cut-off region acknowledged', async () => {
    const { eu, us, cut, reconnect, converge, writeId } = await withUncertainWrite();
    cut();
    await us.put(1, once);
    expect((await rejectionOf(eu.resolve(writeId))).outcome).toBe('UNKNOWN');
    await reconnect();
    expect(await eu.resolve(writeId)).toBe('APPLIED');
    expect(await converge()).toEqual([1]);
  });

  test('answers NEVER once every region will refuse a retry', async () => {
    const { eu, us, cut, writeId } = await withUncertainWrite();
    expect(await eu.resolve(writeId)).toBe('NEVER');
    cut();
    expect((await rejectionOf(us.put(1, once))).code).toBe('BAD_USER_INPUT');
  });
});
