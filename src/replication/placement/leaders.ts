import type { Placement } from './placement.ts';

/** A replica that an operator has excluded from leading. */
export interface RelievedReplica {
  readonly replica: string;
  /** The preferred replacement. If absent, the other replicas share its partitions. */
  readonly to?: string | undefined;
}

/** The cluster-wide state that determines each partition's leader, together with the placement. */
export interface Leadership {
  /** The number of changes to this state. The term is this number plus the epoch. */
  readonly elections: number;
  /** Replicas that a gateway has reported unavailable. */
  readonly away: readonly string[];
  readonly relieved: readonly RelievedReplica[];
}

export const initialLeadership: Leadership = { elections: 0, away: [], relieved: [] };

/**
 * Returns the leader of each partition: its home replica, or another primary if the home is unavailable or relieved.
 *
 * A partition stays with its home as long as the home can lead, whatever happens to other replicas. If all replicas
 * hold all partitions and no replacement is named, the loads of eligible replicas differ by at most one partition.
 *
 * With a preferred `region`, only its replicas lead a partition while any of them can.
 */
export function leadersOf(
  placement: Placement,
  { away, relieved }: Leadership,
  region?: ReadonlySet<string>,
): readonly string[] {
  const preferred = (ids: readonly string[]): readonly string[] => {
    const inRegion = ids.filter((id) => region?.has(id));
    return inRegion.length > 0 ? inRegion : ids;
  };
  const leaderCounts = new Map<string, number>();
  const countOf = (id: string): number => leaderCounts.get(id) ?? 0;
  const elect = (ids: readonly string[]): string => {
    const leastLoaded = ids.reduce((best, id) => (countOf(id) < countOf(best) ? id : best));
    leaderCounts.set(leastLoaded, countOf(leastLoaded) + 1);
    return leastLoaded;
  };
  const partitions = Array.from({ length: placement.partitions }, (_, partition) => {
    // During a move, these are the old primaries, which already have the data.
    const primaries = placement.preferenceList(partition).slice(0, placement.replicationFactor);
    const [old] = placement.regionLayouts?.(partition) ?? [];
    const listed = new Set(placement.preferenceList(partition).map(({ replica }) => replica));
    // While copies are being removed, `replicationFactor` is less than the number of old primaries.
    const ids =
      old?.flatMap(({ replicas }) => replicas.filter((id) => listed.has(id))) ??
      primaries.map(({ replica }) => replica);
    return { ids, home: elect(preferred(ids)) };
  });
  const reliefOf = (id: string) => relieved.find(({ replica }) => replica === id);
  return partitions.map(({ ids, home }) => {
    const available = ids.filter((id) => !away.includes(id));
    const unrelieved = available.filter((id) => !reliefOf(id));
    const eligible = preferred(unrelieved.length > 0 ? unrelieved : available);
    if (eligible.length === 0 || eligible.includes(home)) return home;
    const named = eligible.filter((id) => id === reliefOf(home)?.to);
    return elect(named.length > 0 ? named : eligible);
  });
}
