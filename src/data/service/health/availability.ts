import { satisfiesGroups } from '../../../replication/coordinator/region-quorum.ts';
import type { Side } from '../request/request-plan.ts';
import type {
  KeyAvailability,
  LevelAvailability,
  ReplicaCondition,
} from '../../metadata/cluster/cluster-health.ts';
import { levelNames, type Requirement } from './requirements.ts';

/** The replicas that must register a gateway's proposer number before it can run consensus. */
export interface PendingClaim {
  readonly replicas: readonly string[];
  readonly needed: number;
}

/** Returns the requirements that the replicas cannot meet. */
export function unmetRequirements(
  requirements: readonly Requirement[],
  replicas: readonly ReplicaCondition[],
  claim?: PendingClaim,
): ReadonlySet<Requirement> {
  const having = (test: (replica: ReplicaCondition) => boolean) => {
    const ids = new Set(replicas.filter(test).map(({ id }) => id));
    return (id: string): boolean => ids.has(id);
  };
  const counts = {
    read: having(votes),
    store: having(stores),
    mint: having(stores),
    consensus: having((replica) => votes(replica) && stores(replica)),
  };
  const mints = having((replica) => stores(replica) && !replica.cannotMint);
  const isUnconfigured = having(({ state }) => state === 'UNCONFIGURED');
  const canPropose = !claim || claim.replicas.filter(counts.consensus).length >= claim.needed;
  const isMet = ({ call, replicas: ids, need, groups }: Requirement): boolean => {
    if (ids.some(isUnconfigured) || (call === 'consensus' && !canPropose)) return false;
    if (call === 'mint' && !ids.some(mints)) return false;
    return ids.filter(counts[call]).length >= need && satisfiesGroups(groups, counts[call]);
  };
  return new Set(requirements.filter((requirement) => !isMet(requirement)));
}

function votes({ state }: ReplicaCondition): boolean {
  return state === 'UP' || state === 'SUSPECT';
}

/** A replica under repair acknowledges ordinary writes, although it does not vote. */
function stores(replica: ReplicaCondition): boolean {
  return (votes(replica) || replica.state === 'REPAIRING') && !replica.writeBlock;
}

/** Returns each level's availability, from the weakest level to the strongest. */
export function availabilityOf(
  requirements: readonly Requirement[],
  unmet: ReadonlySet<Requirement>,
): readonly LevelAvailability[] {
  const byLevel = Map.groupBy(requirements, ({ level }) => level);
  return levelNames.map((level) => {
    const of = (side: Side): KeyAvailability => {
      const all = byLevel.get(level)?.filter((requirement) => requirement.side === side) ?? [];
      if (all.length === 0) return 'NOT_ALLOWED';
      const failing = all.filter((requirement) => unmet.has(requirement)).length;
      if (failing === 0) return 'ALL_KEYS';
      return failing === all.length ? 'NO_KEYS' : 'SOME_KEYS';
    };
    return { level, reads: of('read'), writes: of('write') };
  });
}
