import type { RowCounts, Tally } from '../../replica/row-counter.ts';
import { satisfiesGroups, type GroupQuorum } from '../region-quorum.ts';

/** A unit is what one tally covers: a bucket or a key. */
export interface Comparison<Unit> {
  /** One tally for each unit on which a quorum agrees. */
  readonly agreed: Tally[];
  /** The keys of those units that are in no tally. */
  readonly others: Set<string>;
  /** The remaining units, each with its highest count. */
  readonly disputed: Map<Unit, number>;
  /** The replicas that differ from a quorum. They may be behind it or ahead of it. */
  readonly outvoted: Set<string>;
}

interface Copies {
  /** Any key of the unit. All have the same primaries. */
  readonly key: string;
  readonly tallies: Map<string, Tally>;
  readonly others: [replica: string, key: string][];
}

/**
 * Compares the replicas' responses for the same keys. A quorum with equal digests holds the same plain rows, so a read
 * of each would return just that row. Rows on a replica that is not their primary are ignored.
 */
export function compareCounts<Unit>(
  replies: ReadonlyMap<string, RowCounts>,
  unitOf: (key: string) => Unit,
  conditionsOf: (key: string) => readonly GroupQuorum[],
): Comparison<Unit> {
  const units = new Map<Unit, Copies>();
  const copiesOf = (key: string): Copies => {
    const unit = unitOf(key);
    const copies: Copies = units.get(unit) ?? { key, tallies: new Map(), others: [] };
    units.set(unit, copies);
    return copies;
  };
  for (const [replica, { tallies, others }] of replies) {
    for (const tally of tallies) copiesOf(tally.key).tallies.set(replica, tally);
    for (const key of others) copiesOf(key).others.push([replica, key]);
  }
  const result: Comparison<Unit> = {
    agreed: [],
    others: new Set(),
    disputed: new Map(),
    outvoted: new Set(),
  };
  for (const [unit, { key, tallies, others }] of units) {
    const conditions = conditionsOf(key);
    const primaries = [...replies.keys()].filter((id) =>
      conditions.some(({ replicas }) => replicas.includes(id)),
    );
    const quorum = Map.groupBy(primaries, (id) => tallies.get(id)?.digest ?? '')
      .values()
      .find((equal) => satisfiesGroups(conditions, (id) => equal.includes(id)));
    if (!quorum) {
      result.disputed.set(unit, Math.max(...primaries.map((id) => tallies.get(id)?.count ?? 0)));
      continue;
    }
    const tally = tallies.get(quorum[0] ?? '');
    if (tally) result.agreed.push(tally);
    for (const [replica, other] of others) if (quorum.includes(replica)) result.others.add(other);
    for (const id of primaries) if (!quorum.includes(id)) result.outvoted.add(id);
  }
  return result;
}
