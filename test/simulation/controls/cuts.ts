import { preferenceListOf } from '../../../src/replication/placement/preference-list.ts';
import { bestPoint } from '../../../src/replication/placement/range-points.ts';
import { createRing, membersClockwise } from '../../../src/replication/placement/ring.ts';
import type { TopologyRecord } from '../../../src/data/topology/record.ts';
import type { Control } from './controls.ts';

/** Switches reads and writes to a range's new replicas before any data is copied. */
function skipCopy(record: TopologyRecord): TopologyRecord {
  return { ...record, change: record.change && { ...record.change, stage: 'NEW' } };
}

/**
 * Like `skipCopy`, but moves each range as far as possible. Random moves rarely replace a majority of one key's
 * replicas.
 */
function skipCopyAndMoveFar(record: TopologyRecord): TopologyRecord {
  const { change, members } = record;
  if (!change) return record;
  const ring = createRing(members);
  const farFrom = (point: number): number => {
    const old = preferenceListOf(membersClockwise(ring, point), 3).slice(0, 3);
    const isNew = (id: string): boolean => old.every(({ replica }) => replica !== id);
    return bestPoint(members, 3, (primaries) => primaries.filter(isNew).length)!;
  };
  const moved = Object.entries(record.ranges!).map(([id, ranges]) => [
    id,
    ranges.map((range) => ({ ...range, point: farFrom(range.point) })),
  ]);
  return skipCopy({ ...record, change: { ...change, ranges: Object.fromEntries(moved) } });
}

/** Controls for range splits, merges and moves. The base scenarios have their own. */
export const cuttingControls: readonly Control[] = [
  {
    name: 'requests go to the new place of a range before its data',
    scenario: 'quorum-cutting',
    defects: () => ({ operator: skipCopy }),
  },
  {
    name: 'requests go to the new place of a range before its data',
    scenario: 'linearizable-cutting',
    defects: () => ({ operator: skipCopyAndMoveFar }),
  },
];
