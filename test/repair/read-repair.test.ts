import { describe, expect, test } from '@jest/globals';
import { digestOf } from '../../src/replication/causality/cell-codec.ts';
import { emptyCell, seenNothing, write, type Cell } from '../../src/replication/causality/cell.ts';
import { keepSiblings } from '../../src/replication/causality/convergence.ts';
import {
  converge,
  ReadRepair,
  type ReplicaCopy,
} from '../../src/replication/repair/read-repair.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { FaultyReplica } from '../support/faulty-replica.ts';
import { ManualClock } from '../support/manual-clock.ts';

const ref = { tenant: 't', storageName: 'k', key: 'key' };
const request = { ref, convergence: keepSiblings };
const cellOf = (actor: string): Cell =>
  write(emptyCell, seenNothing, {
    dot: { actor, counter: 1 },
    writeId: actor,
    writtenAtUs: 1,
    value: `"${actor}"`,
  });

async function world(...cells: Cell[]) {
  const clock = new ManualClock();
  const metrics = createMetrics();
  const replicas = cells.map((_, nth) => new FaultyReplica({ id: `replica-${nth + 1}`, clock }));
  const holdings: ReplicaCopy[] = [];
  for (const [nth, store] of replicas.entries()) {
    const next = cells[nth]!;
    if (next !== emptyCell)
      await store.inner.swap(ref, { expected: 0n, next }, { deadlineMs: clock.monotonicMs() + 1 });
    holdings.push({ store, stored: await store.inner.read(ref) });
  }
  return {
    clock,
    metrics,
    replicas,
    holdings,
    repair: new ReadRepair({ clock, log: silentLog, metrics }),
  };
}

describe('converge', () => {
  test('joins all copies and lists the outdated replicas', async () => {
    const { holdings } = await world(cellOf('a'), cellOf('b'), emptyCell);
    const { cell, behind } = converge(holdings, keepSiblings);
    expect(cell.siblings.map(({ value }) => value)).toEqual(['"a"', '"b"']);
    expect(behind.map(({ store }) => store.id)).toEqual(['replica-1', 'replica-2', 'replica-3']);
    const agreed = await world(cellOf('a'), cellOf('a'));
    expect(converge(agreed.holdings, keepSiblings).behind).toEqual([]);
  });
});

describe('background read repair', () => {
  test('brings every replica to the joined state', async () => {
    const { replicas, holdings, repair } = await world(cellOf('a'), cellOf('b'), emptyCell);
    repair.schedule(request, Promise.resolve(holdings));
    await repair.idle();
    const stored = await Promise.all(replicas.map((replica) => replica.inner.read(ref)));
    expect(new Set(stored.map(({ digest }) => digest)).size).toBe(1);
    expect(stored[0]!.cell.siblings).toHaveLength(2);
    expect(stored[0]!.digest).toBe(digestOf(stored[0]!.cell));
  });

  test('repairs the other replicas when one fails', async () => {
    const { replicas, holdings, repair } = await world(cellOf('a'), emptyCell, emptyCell);
    replicas[1]!.all('down');
    repair.schedule(request, Promise.resolve(holdings));
    repair.schedule(request, Promise.reject(new Error('nobody answered')));
    await repair.idle();
    expect((await replicas[2]!.inner.read(ref)).cell).toEqual(cellOf('a'));
  });

  // Guard: the batch shares one deadline. Otherwise the second key would be written from an old read, which may have
  // been deleted and purged since.
  test('shares one deadline among a batch of keys', async () => {
    const { clock, replicas, holdings: copies, repair } = await world(cellOf('a'), emptyCell);
    const [, behind] = replicas;
    behind!.fate = (call) => (call === 'swap' ? 'frozen' : undefined);
    const other = { ...request, ref: { ...ref, key: 'other' } };
    const found = [request, other].map((one) => ({ request: one, copies }));
    repair.scheduleMany(() => Promise.resolve(found));
    await clock.settled(repair.idle());
    expect(new Set(behind!.calls('swap').map(({ key }) => key))).toEqual(new Set([ref.key]));
  });

  test('is dropped and counted when too many are in flight', async () => {
    const { metrics, repair } = await world(emptyCell);
    let answer: (holdings: ReplicaCopy[]) => void = () => undefined;
    const waiting = new Promise<ReplicaCopy[]>((resolve) => (answer = resolve));
    for (let nth = 0; nth < 1_010; nth += 1) repair.schedule(request, waiting);
    const { values } = await metrics.repairs.get();
    expect(values.find(({ labels }) => labels.result === 'dropped')?.value).toBe(10);
    answer([]);
    await repair.idle();
  });
});
