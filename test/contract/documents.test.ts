import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { encodeCell } from '../../src/replication/causality/cell-codec.ts';
import { emptyCell, join, type Cell } from '../../src/replication/causality/cell.ts';
import { keepSiblings } from '../../src/replication/causality/convergence.ts';
import { joinInto } from '../../src/replication/repair/join-into.ts';
import { MemoryReplica } from '../support/memory-replica/memory-replica.ts';
import type { CellRef, Replica } from '../../src/replication/replica/replica.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { play, valueOf, type Step } from '../merging/histories.ts';
import { startTestCluster } from '../support/cluster.ts';
import { openReplica } from '../support/store.ts';

const memory = async () => {
  const replica = new MemoryReplica({ id: 'r', incarnation: 'only-one', clock: systemClock });
  return { replica, close: () => replica.close() };
};
const postgres = async () => {
  const cluster = await startTestCluster({ replicas: 1, shared: true });
  const replica = openReplica(cluster.replicas[0]!);
  const close = async () => {
    await replica.close();
    await cluster.stop();
  };
  return { replica, close };
};

const inTime = () => ({ deadlineMs: systemClock.monotonicMs() + 20_000 });

/**
 * Covers every CRDT type: a set with removals, a counter with a concurrent reset, a retry and overwritten registers.
 */
const history = [
  { does: 'set', at: 0, member: 'x' },
  { does: 'add', at: 0, element: 'x' },
  { does: 'increment', at: 0, by: 2, retryOf: 0 },
  { does: 'increment', at: 0, by: 1, retryOf: 0 },
  { does: 'hear', at: 1, from: 0, old: 30 },
  { does: 'reset', at: 1 },
  { does: 'increment', at: 0, by: 0.1, retryOf: 0 },
  { does: 'set', at: 0, member: 'x' },
  { does: 'set', at: 1, member: 'x' },
  { does: 'remove', at: 1, element: 'x' },
] as unknown as readonly Step[];

describe.each([
  ['memory', memory],
  ['Postgres', postgres],
] as const)('MERGE documents in %s', (_name, start) => {
  let replica: Replica;
  let close: () => Promise<void>;
  beforeAll(async () => {
    ({ replica, close } = await start());
    await replica.ping(inTime());
  }, 60_000);
  afterAll(() => close?.());

  const holds = async (ref: CellRef, cell: Cell): Promise<void> => {
    const { cell: held } = await replica.read(ref, inTime());
    expect(encodeCell(held)).toEqual(encodeCell(cell));
    expect(valueOf(held)).toEqual(valueOf(cell));
  };

  test('round-trip unchanged, both separately and joined', async () => {
    const ref = (key: string): CellRef => ({ tenant: 'acme', storageName: 'lists', key });
    const { cells } = play(history);
    for (const [nth, cell] of cells.slice(0, 2).entries()) {
      await replica.swap(ref(`own ${nth}`), { expected: 0n, next: cell }, inTime());
      await holds(ref(`own ${nth}`), cell);
      const what = { ref: ref('joined'), cell, convergence: keepSiblings };
      await joinInto(replica, what, inTime());
    }
    const all = cells.reduce(join, emptyCell);
    expect(valueOf(all)).toEqual({ likes: 0.1, m: { x: expect.any(String) }, tags: [] });
    await holds(ref('joined'), all);
  });
});
