import { describe, expect, test } from '@jest/globals';
import { storedBytes } from '../../src/replication/causality/cell-codec.ts';
import { me, rejectionOf, statuses } from '../support/bench.ts';
import type { FaultyReplica } from '../support/faulty-replica.ts';
import { RangeWorld, statesOf, type Holding } from './range-world.ts';

const names = Array.from({ length: 20 }, (_, index) => `k${String(index).padStart(2, '0')}`);
const rotationMs = 10;

/** Creates ten keys that all replicas agree on, plus the test's own. */
async function worldOf(
  others: readonly (readonly Holding[])[] = [],
  pageBytes?: number,
): Promise<RangeWorld> {
  const world = await RangeWorld.of(3, {}, pageBytes);
  for (const [nth, held] of [...alike, ...others].entries())
    for (const [index, holding] of held.entries()) {
      const replica = world.bench.replicas[index]!;
      const { first, last } = states;
      if (holding !== 'nothing')
        await world.set(replica, names[nth]!, holding === 'first' ? first : last);
    }
  return world;
}

const alike = Array.from({ length: 10 }, () => ['last', 'last', 'last'] as const);
const states = statesOf('rewritten');

/** Advances to the given replica's slot for sending the full page. */
async function rotateTo(world: RangeWorld, index: number): Promise<FaultyReplica> {
  const { clock, gateway, replicas } = world.bench;
  const { targets } = gateway.cluster.placeRange(world.keyspace, {
    from: undefined,
    to: undefined,
  });
  const at = targets.findIndex(({ replica }) => replica.id === replicas[index]!.id);
  while (Math.floor(clock.monotonicMs() / rotationMs) % targets.length !== at)
    await clock.advance(1);
  for (const { seen } of replicas) seen.length = 0;
  return replicas[index]!;
}

const asked = ({ bench }: RangeWorld) =>
  bench.replicas.map(({ seen }) => seen.map(({ call }) => call));
const valueOf = (page: Awaited<ReturnType<RangeWorld['page']>>, key: string) =>
  page.edges.find(({ entry }) => entry.key === key)?.entry.live.map(({ value }) => value);

describe('a first page', () => {
  test.each([0, 1, 2])(
    'is sent in full by one rotating replica and as a digest by the others (%i)',
    async (index) => {
      const world = await worldOf();
      await rotateTo(world, index);
      const page = await world.page({ first: 10 });
      expect(asked(world)).toEqual([0, 1, 2].map((one) => [one === index ? 'scan' : 'sum']));
      expect(page.edges.map(({ entry }) => entry.key)).toEqual(names.slice(0, 10));
      expect(page.receipt).toMatchObject({ required: 2, answered: 3, stale: 0, repaired: 0 });
      expect(new Set(Object.values(statuses(page.receipt.replicas)))).toEqual(new Set(['OK']));
    },
  );

  // A digest alone must not count as a response.
  test('is never built from digests alone', async () => {
    const world = await worldOf();
    for (const replica of world.bench.replicas) replica.only('scan', 'frozen');
    const late = await rejectionOf(world.page({ first: 10 }));
    expect(late).toMatchObject({ code: 'READ_TIMEOUT', details: { required: 2, received: 0 } });
    const { perReplica } = late.details;
    expect(new Set(Object.values(statuses(perReplica)))).toEqual(new Set(['TIMEOUT']));
    const reasons = (perReplica as { reason?: string }[]).flatMap(({ reason }) => reason ?? []);
    expect(reasons).toContain('sent only the digest of its page');
  });

  // A digest counts only with a matching page. Otherwise a page at ALL would rest on one replica.
  test('at ALL is fetched from a replica whose digest differs, which is repaired before the response', async () => {
    const world = await worldOf([['last', 'first', 'nothing']]);
    await rotateTo(world, 1);
    const page = await world.page({ first: 20 }, 'ALL');
    expect(asked(world).map(([first]) => first)).toEqual(['sum', 'scan', 'sum']);
    expect(valueOf(page, 'k10')).toEqual(['"2"']);
    expect(page.receipt).toMatchObject({ answered: 3, stale: 2, repaired: 2 });
    for (const replica of world.bench.replicas)
      expect(world.bench.values(replica, world.keyspace, 'k10')).toEqual(['"2"']);
  });

  // The comparison must include `exhausted`, or a replica's further keys are missed.
  test('differs if it is the last page on only some replicas', async () => {
    const [nothing, last] = ['nothing', 'last'] as const;
    const own = storedBytes(states.last);
    const world = await worldOf(
      Array.from({ length: 10 }, () => [nothing, last, last]),
      own * 10,
    );
    await rotateTo(world, 0);
    const page = await world.page({ first: 20 });
    expect(page.edges.map(({ entry }) => entry.key)).toEqual(names);
  });

  test('is returned from the agreeing replicas, and the other is compared afterward', async () => {
    const world = await worldOf([
      ['last', 'last', 'first'],
      ['last', 'last', 'nothing'],
    ]);
    await rotateTo(world, 0);
    const page = await world.page({ first: 20 });
    expect(valueOf(page, 'k10')).toEqual(['"2"']);
    expect(page.receipt).toMatchObject({ answered: 2, stale: 0, repaired: 0 });
    expect(statuses(page.receipt.replicas)['replica-3']).toBe('PENDING');
    // Without `#compareLater`, range reads never repair a lagging replica.
    await world.bench.quiet();
    for (const key of ['k10', 'k11'])
      expect(world.bench.values(world.bench.replicas[2]!, world.keyspace, key)).toEqual(['"2"']);
  });

  test('is repaired afterward if only a digest replica has newer data', async () => {
    const world = await worldOf([['first', 'first', 'last']]);
    await rotateTo(world, 0);
    expect(valueOf(await world.page({ first: 20 }), 'k10')).toEqual(['"1"']);
    await world.bench.quiet();
    for (const replica of world.bench.replicas)
      expect(world.bench.values(replica, world.keyspace, 'k10')).toEqual(['"2"']);
  });
});

describe('a first page under load, with no read repair budget', () => {
  /** One replica sends the page, and only the next one sends a digest. */
  async function worldUnderLoad(): Promise<RangeWorld> {
    const world = await worldOf();
    await rotateTo(world, 0);
    world.bench.gateway.deps.repair.comparisonBudget.tryTake(1_000_000);
    return world;
  }

  test('is requested from only the required number of replicas', async () => {
    const world = await worldUnderLoad();
    const page = await world.page({ first: 10 });
    expect(page.edges.map(({ entry }) => entry.key)).toEqual(names.slice(0, 10));
    expect(asked(world).flat().toSorted()).toEqual(['scan', 'sum']);
    expect(page.receipt).toMatchObject({ required: 2, answered: 2, stale: 0 });
    expect(Object.values(statuses(page.receipt.replicas))).toContain('NOT_ASKED');
  });

  // Unless all replicas are queried once one is late, the range waits until its deadline.
  test.each([0, 1, 2])('is fetched from the others if replica %i is frozen', async (index) => {
    const world = await worldUnderLoad();
    const startMs = world.bench.clock.monotonicMs();
    world.bench.replicas[index]!.all('frozen');
    const page = await world.page({ first: 10 });
    expect(page.edges).toHaveLength(10);
    expect(page.receipt).toMatchObject({ answered: 2 });
    expect(world.bench.clock.monotonicMs() - startMs).toBeLessThan(500);
  });

  test.each([0, 1, 2])(
    'is fetched from the others immediately if replica %i is down',
    async (index) => {
      const world = await worldUnderLoad();
      const startMs = world.bench.clock.monotonicMs();
      world.bench.replicas[index]!.all('down');
      expect((await world.page({ first: 10 })).edges).toHaveLength(10);
      expect(world.bench.clock.monotonicMs()).toBe(startMs);
    },
  );
});

describe('a first page that deletions leave incomplete', () => {
  /** Creates a world in which the third replica differs on one key, and another key is deleted. */
  async function worldBehind(): Promise<RangeWorld> {
    const world = await worldOf(alike.slice(0, 4));
    const deleted = statesOf('deleted').last;
    for (const replica of world.bench.replicas) await world.set(replica, 'k05', deleted);
    await world.set(world.bench.replicas[2]!, 'k03', states.first);
    await rotateTo(world, 0);
    return world;
  }

  async function repairedAfter(world: RangeWorld): Promise<readonly (string | undefined)[]> {
    await world.bench.clock.advance(100);
    await world.bench.quiet();
    expect(world.bench.values(world.bench.replicas[2]!, world.keyspace, 'k03')).toEqual(['"2"']);
    const writes = world.bench.replicas.flatMap(({ seen }) =>
      seen.filter(({ call }) => call === 'swap' || call === 'keepNewest'),
    );
    return [...new Set(writes.map(({ key }) => key))];
  }

  // The first page must be refetched. Comparing a later page instead would repair every key.
  test("is compared with the differing replica's first page if its second is late", async () => {
    const world = await worldBehind();
    world.bench.replicas[2]!.only('scan', { afterMs: 30 });
    const page = await world.page({ first: 10 });
    expect(page.edges).toHaveLength(10);
    expect(page.receipt).toMatchObject({ answered: 2, stale: 0 });
    expect(statuses(page.receipt.replicas)['replica-3']).toBe('PENDING');
    expect(await repairedAfter(world)).toEqual(['k03']);
  });

  // Without `hasDigestOnly`, a later page would mark the replica OK despite its first digest.
  test('still records the difference if that replica sends its second page in time', async () => {
    const world = await worldBehind();
    world.bench.replicas[1]!.only('scan', { afterMs: 30 });
    const page = await world.page({ first: 10 });
    expect(page.edges).toHaveLength(10);
    expect(world.bench.replicas[2]!.calls('scan')).not.toEqual([]);
    expect(page.receipt).toMatchObject({ answered: 2, stale: 0 });
    expect(statuses(page.receipt.replicas)['replica-3']).toBe('PENDING');
    expect(await repairedAfter(world)).toEqual(['k03']);
  });
});

describe('the replica that sends the full page', () => {
  // Without the hedge, one frozen replica delays every third range until it is detected.
  test('is hedged after the usual delay', async () => {
    const world = await worldOf();
    (await rotateTo(world, 1)).all('frozen');
    const startMs = world.bench.clock.monotonicMs();
    const page = await world.page({ first: 10 });
    expect(page.edges).toHaveLength(10);
    expect(page.receipt).toMatchObject({ answered: 2, stale: 0 });
    expect(world.bench.clock.monotonicMs() - startMs).toBeLessThan(500);
  });

  // Without the cap at half of the timeout, the wait would use up the whole request.
  test('is awaited for at most half of the request timeout', async () => {
    const world = await worldOf();
    const { bench } = world;
    (await rotateTo(world, 1)).all('frozen');
    const args = { keyspace: 'r', first: 10 };
    const asked = bench.store.range(me, args, { level: 'QUORUM', timeoutMs: 40 });
    const page = await bench.run(asked);
    expect(page.edges).toHaveLength(10);
    expect(page.receipt).toMatchObject({ answered: 2, stale: 0 });
  });

  // If the budget applied, ranges would wait for a slow replica once other hedges had used it up.
  test('is hedged by a digest replica even if the budget is empty', async () => {
    const world = await worldOf();
    const { bench } = world;
    const sender = await rotateTo(world, 1);
    const { targets } = bench.gateway.cluster.placeRange(world.keyspace, {
      from: undefined,
      to: undefined,
    });
    const target = targets.find(({ replica }) => replica.id === sender.id)!;
    const startMs = bench.clock.monotonicMs();
    const hedge = bench.gateway.deps.hedging.forCall('read');
    while (hedge.allows(target, startMs));
    sender.only('scan', { afterMs: 1_000 });
    // The replica responds to other calls meanwhile, so it does not count as silent.
    const response = (): void => {
      const nowMs = bench.clock.monotonicMs();
      target.replica.statsFor('scan').recordStart(nowMs);
      target.replica.statsFor('scan').recordResponse(nowMs, 5);
    };
    for (let atMs = 5; atMs < 1_000; atMs += 5) bench.clock.after(atMs, response);
    expect((await world.page({ first: 10 })).edges).toHaveLength(10);
    expect(bench.clock.monotonicMs() - startMs).toBeLessThan(200);
  });

  // Digest latency must be tracked, or a replica that is slow at ranges is never skipped.
  test('is not one that is slow at digests', async () => {
    const world = await worldOf();
    const { clock, gateway, replicas } = world.bench;
    const all = { from: undefined, to: undefined };
    const { targets } = gateway.cluster.placeRange(world.keyspace, all);
    const slow = targets.find(({ replica }) => replica.id === replicas[1]!.id)!;
    slow.replica.statsFor('sum').recordStart(clock.monotonicMs());
    await clock.advance(2_000);
    await rotateTo(world, 1);
    await world.page({ first: 10 });
    expect(replicas[1]!.calls('scan')).toEqual([]);
    expect(replicas[1]!.calls('sum')).toHaveLength(1);
  });

  test('is replaced immediately if it fails', async () => {
    for (const fate of ['down', 'refuse', 'cut'] as const) {
      const world = await worldOf([['first', 'last', 'last']]);
      (await rotateTo(world, 0)).all(fate);
      const startMs = world.bench.clock.monotonicMs();
      const page = await world.page({ first: 20 });
      expect(valueOf(page, 'k10')).toEqual(['"2"']);
      expect(world.bench.clock.monotonicMs() - startMs).toBeLessThan(20);
      expect(
        asked(world)
          .flat()
          .filter((call) => call === 'scan'),
      ).toHaveLength(2);
    }
  });

  test('still counts if its page is late, as does a replica with a matching digest', async () => {
    const world = await worldOf();
    const [a, b, c] = world.bench.replicas;
    await rotateTo(world, 0);
    a!.only('scan', { afterMs: 100 });
    b!.only('scan', 'frozen');
    c!.only('sum', 'frozen');
    const page = await world.page({ first: 10 });
    expect(page.receipt).toMatchObject({ answered: 2, stale: 0 });
    const { 'replica-1': first, 'replica-2': second } = statuses(page.receipt.replicas);
    expect([first, second]).toEqual(['OK', 'OK']);
  });
});
