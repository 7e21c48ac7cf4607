import { describe, expect, test } from '@jest/globals';
import type { Keyspace } from '../../../src/data/metadata/keyspaces/keyspace.ts';
import { Bench, me } from '../../support/bench.ts';
import { statesOf } from '../../coordinator/range-world.ts';
import { keyspaceCacheMs } from '../../../src/data/metadata/keyspaces/directory.ts';

const dayMs = 24 * 3_600_000;
const args = { keyspace: 'carts', key: 'k', value: '1' };

/** Counts the replicas that have a row of the keyspace. */
function rows(bench: Bench, { storageName }: Keyspace): number {
  const isOf = (name: string): boolean => name.startsWith(`acme\0${storageName}\0`);
  return bench.replicas.filter(({ inner }) => [...inner.snapshot().keys()].some(isOf)).length;
}

/** Returns the dropped generations that the directory record still lists. */
async function left(bench: Bench): Promise<string[]> {
  const [replica] = bench.replicas;
  const cell = replica?.inner.snapshot().get('$system\0keyspaces\0acme/carts')?.cell;
  return (cell?.siblings ?? []).map(({ value }) => {
    const { left } = JSON.parse(value ?? '{}') as { left: { generation: number }[] };
    return left.map(({ generation }) => generation).join();
  });
}

/** Creates a keyspace with a row on every replica, then drops it. */
async function dropped(bench: Bench): Promise<Keyspace> {
  const keyspace = await bench.keyspace('carts');
  await bench.run(bench.store.put(me, args, { level: 'ALL' }));
  expect(rows(bench, keyspace)).toBe(3);
  await bench.run(bench.store.dropKeyspace(me, 'carts'));
  return keyspace;
}

const sweep = (bench: Bench): Promise<void> => bench.run(bench.gateway.directory.dropped.sweep());

describe('the rows of a dropped keyspace', () => {
  test('are deleted by the next sweep if another gateway wrote them after the drop', async () => {
    const bench = new Bench();
    const late = bench.addGateway().store;
    await bench.keyspace('carts');
    await bench.run(late.put(me, args, { level: 'ALL' }));
    const keyspace = (await bench.run(late.keyspace(me, 'carts')))!;
    await bench.run(bench.store.dropKeyspace(me, 'carts'));
    await bench.run(bench.gateway.directory.idle());
    expect(rows(bench, keyspace)).toBe(0);
    await bench.run(late.put(me, args, { level: 'ALL' }));
    await bench.clock.advance(10_000);
    expect(rows(bench, keyspace)).toBe(3);
    await sweep(bench);
    expect(rows(bench, keyspace)).toBe(0);
  });

  test('stay until no gateway reads them through its cache', async () => {
    const bench = new Bench();
    const keyspace = await dropped(bench);
    await bench.clock.advance(keyspaceCacheMs);
    expect(rows(bench, keyspace)).toBe(3);
    await bench.clock.advance(2_000);
    expect(rows(bench, keyspace)).toBe(0);
  });

  test('are deleted automatically from a replica that was down', async () => {
    const bench = new Bench();
    const keyspace = await bench.keyspace('carts');
    await bench.run(bench.store.put(me, args, { level: 'ALL' }));
    bench.replicas[2]!.all('down');
    await bench.run(bench.store.dropKeyspace(me, 'carts'));
    await bench.clock.advance(310_000);
    expect(rows(bench, keyspace)).toBe(1);
    bench.replicas[2]!.all(undefined);
    await bench.clock.advance(310_000);
    expect(rows(bench, keyspace)).toBe(0);
  });

  test('are swept until a sweep succeeds on every replica a day after the drop', async () => {
    const bench = new Bench();
    const keyspace = await dropped(bench);
    expect(await left(bench)).toEqual(['1']);
    bench.replicas[2]!.all('down');
    bench.clock.skewMs += dayMs;
    await sweep(bench);
    expect(await left(bench)).toEqual(['1']);
    bench.replicas[2]!.all(undefined);
    await bench.clock.advance(1_000);
    await sweep(bench);
    expect(await left(bench)).toEqual(['']);
    expect(rows(bench, keyspace)).toBe(0);
  });

  test('are deleted however often the name is reused', async () => {
    // If `addDroppedGeneration` discarded the oldest entries instead of merging them, an unavailable replica would keep
    // their rows forever.
    const bench = new Bench();
    const oldest: Keyspace[] = [];
    bench.replicas[2]!.all('down');
    for (let time = 1; time <= 103; time += 1) {
      oldest.push(await bench.keyspace('carts'));
      if (time <= 4) await bench.run(bench.store.put(me, args, { level: 'QUORUM' }));
      await bench.run(bench.store.dropKeyspace(me, 'carts'));
      if (time <= 4) {
        const { tenant, storageName } = oldest.at(-1)!;
        const ref = { tenant, storageName, key: 'k' };
        const request = { expected: 0n, next: statesOf('live').last };
        await bench.replicas[2]!.inner.swap(ref, request, { deadlineMs: Infinity });
      }
    }
    await bench.run(bench.gateway.directory.idle());
    expect(oldest.map((one) => rows(bench, one)).slice(0, 5)).toEqual([1, 1, 1, 1, 0]);
    expect((await left(bench))[0]?.split(',')).toHaveLength(100);
    bench.replicas[2]!.all(undefined);
    bench.clock.skewMs += dayMs;
    await bench.clock.advance(1_000);
    await sweep(bench);
    expect(oldest.map((one) => rows(bench, one)).slice(0, 4)).toEqual([0, 0, 0, 0]);
    expect(await left(bench)).toEqual(['']);
  });

  test('are deleted without affecting a new keyspace with the same name', async () => {
    const bench = new Bench();
    const before = await dropped(bench);
    const after = await bench.keyspace('carts');
    await bench.run(bench.store.put(me, args, { level: 'ALL' }));
    await sweep(bench);
    expect(rows(bench, before)).toBe(0);
    expect(rows(bench, after)).toBe(3);
    expect(await left(bench)).toEqual(['1']);
  });
});
