/** Turns the policies' actions into changes of the topology record. */
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { KeyRange } from '../../../replication/placement/key-range.ts';
import { ringPositions } from '../../../replication/placement/range-points.ts';
import { copiesOf } from '../copy-changes.ts';
import {
  maxRangeListBytes,
  mergeAt,
  moveTo,
  rangesIn,
  splitAt,
  withAllRanges,
} from '../range-edits.ts';
import { markAutomatic, type TopologyRecord } from '../record.ts';
import type { RangeAction } from './balancing-policy.ts';
import type { SizeMove } from './size-policy.ts';

/** The rest of the record's limit is reserved for operators and pushes. */
const maxAutomaticBytes = maxRangeListBytes / 2;

export type Edits = ReadonlyMap<Keyspace, readonly KeyRange[]>;

/** Returns how much automatic changes may add to the record. */
export function spareRecordBytes({ ranges }: Pick<TopologyRecord, 'ranges'>): number {
  return Math.max(0, maxAutomaticBytes - JSON.stringify(ranges ?? {}).length);
}

export function afterActions(
  record: TopologyRecord,
  keyspace: Keyspace,
  actions: readonly RangeAction[],
): readonly KeyRange[] {
  return actions.reduce(
    (ranges, action) => {
      if (action.act === 'split') return splitAt(ranges, action.at, true);
      if (action.act === 'merge') return mergeAt(ranges, action.at);
      const position = ringPositions(record.members, copiesOf(record, keyspace)).find(
        ({ primaries }) => primaries.join() === action.to.join(),
      );
      return position ? moveTo(ranges, action.from, position.point, 'balancer') : ranges;
    },
    rangesIn(record, keyspace),
  );
}

export function afterSizeMoves(
  before: readonly KeyRange[],
  moves: readonly SizeMove[],
): readonly KeyRange[] {
  // Split first, because a new range takes the point of the one that it is split from.
  const keys = [...new Set(moves.flatMap(({ splits }) => splits))];
  const split = keys.reduce((ranges, at) => splitAt(ranges, at, true), before);
  return moves.reduce((ranges, { from, point }) => moveTo(ranges, from, point, 'balancer'), split);
}

export function withAutomaticEdits(record: TopologyRecord, edits: Edits): TopologyRecord {
  return markAutomatic(withAllRanges(record, [...edits]));
}
