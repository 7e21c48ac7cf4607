import type { CellRef } from '../replica/replica.ts';
import type { GuardedReplica } from '../replica/guard/guarded-replica.ts';
import type { Convergence } from '../causality/convergence.ts';
import { extraResponses } from '../placement/joint-placement.ts';
import { majority } from '../placement/quorum.ts';
import {
  groupsFor,
  regionalNeed,
  type GroupQuorum,
  type RegionQuorums,
  type RegionScope,
} from './region-quorum.ts';

export interface Target {
  readonly replica: GuardedReplica;
  readonly role: 'primary' | 'fallback';
  /** Set if the replica is in another region than this gateway. */
  readonly isRemote?: true | undefined;
}

/** This gateway's view of a partition's leader. */
export interface PartitionLeader {
  readonly leader: Target;
  readonly term: number;
  /** The order for single-replica reads: this gateway's zone first, and followers before the leader. */
  readonly nearestFirst: readonly Target[];
  /** The order for quorum reads. The leader comes first, because it receives every write first. */
  readonly leaderFirst: readonly Target[];
}

/** A key together with its replicas and keyspace settings. */
export interface PlacedKey {
  readonly ref: CellRef;
  /** The keyspace's name for messages. The storage name can have a generation suffix. */
  readonly keyspace: string;
  /** The N primaries in preference order. During a move, both the old and the new ones. */
  readonly targets: readonly Target[];
  /** N, from which quorum sizes are computed. */
  readonly replicationFactor: number;
  /** The other replicas in preference order. They can store hints. */
  readonly fallbacks: readonly Target[];
  /** Undefined if the keyspace has no regions. */
  readonly regions?: RegionQuorums | undefined;
  readonly convergence: Convergence;
  readonly epoch: number;
  /** True if the keyspace accepts no ordinary writes, as far as this gateway knows. */
  readonly isConsensusOnly: boolean;
  /** Incremented whenever the keyspace's settings change. */
  readonly settingsVersion?: number | undefined;
  /** Only with `replication: LEADER`. */
  readonly lead?: PartitionLeader | undefined;
  /** Refreshes the topology and returns the key's current placement. */
  relocate(): Promise<PlacedKey>;
}

/** Returns the targets whose responses count toward a quorum. Non-voters still receive writes. */
export function votersOf(targets: readonly Target[]): readonly Target[] {
  return targets.filter(({ replica }) => replica.votes);
}

/** A consistency level in numeric form. The coordinator never sees the level's name. */
export interface Plan {
  /** The number of responses or acknowledgments to wait for. */
  readonly need: number;
  /** Whether a read must ensure that `need` replicas hold its result before it returns. */
  readonly writeBack: boolean;
  /** Queries all replicas at once. Meant for rare reads that many requests wait on. */
  readonly queriesAll?: true | undefined;
  /** Whether hints on fallbacks count as acknowledgments. */
  readonly sloppy?: true | undefined;
  /** Monotonic time, like `deadlineMs`. */
  readonly startMs: number;
  readonly deadlineMs: number;
  /** The part of `need` that was added because the key is moving. See `planForKey`. */
  readonly extra?: number | undefined;
  /** The count that the client gave explicitly. `need` stays at least this, even if a move leaves fewer replicas. */
  readonly minNeed?: number | undefined;
  /** Requires regional majorities in addition to `need`. */
  readonly scope?: RegionScope | undefined;
  /**
   * Set if the request waits only for the gateway's region. Its `need` replicas are then not known to be a majority of
   * the key's replicas, whatever their number; see `reachesMajority`.
   */
  readonly staysLocal?: true | undefined;
  /** Conditions on one key in addition to `need`. Set by `planForKey`, and only if the key has regions. */
  readonly groups?: readonly GroupQuorum[] | undefined;
}

/**
 * Adjusts `need` to the key's current replicas. During a move, the responses must include a quorum of both the old and
 * the new replicas (`extraResponses`). `need` is capped at the number of targets, which may have shrunk since the plan
 * was made. Idempotent.
 */
export function planForKey(key: QuorumSource, plan: Plan): Plan {
  if (!plan.scope) return key.regions ? unscopedPlan(key, plan) : withExtraResponses(key, plan);
  if (!key.regions) {
    // Without regions, the key's replicas form one group.
    const adjusted = withExtraResponses(key, plan);
    const need = Math.max(adjusted.need, majorityOf(key));
    return { ...adjusted, need, groups: undefined, staysLocal: undefined };
  }
  const groups = groupsFor(key.keyspace, key.regions, plan.scope);
  if (!plan.staysLocal) return { ...withExtraResponses(key, plan), groups };
  return { ...plan, need: Math.max(...groups.map(({ need }) => need)), extra: 0, groups };
}

/** Only the number of targets matters, so a range can pass replica IDs. */
type QuorumSize = Pick<PlacedKey, 'replicationFactor'> & { readonly targets: readonly unknown[] };
type QuorumSource = QuorumSize & Pick<PlacedKey, 'keyspace' | 'regions'>;

/**
 * While a key with regions moves, a plan for one response needs one old and one new replica. Counting extra responses
 * instead would make it wait for other regions.
 */
function unscopedPlan(key: QuorumSource, plan: Plan): Plan {
  const isMoving = key.targets.length > key.replicationFactor;
  if (isMoving && plan.need - (plan.extra ?? 0) === 1 && !plan.sloppy)
    return { ...plan, need: 1, extra: 0, groups: key.regions?.anyOne };
  return withExtraResponses(key, plan.groups ? { ...plan, groups: undefined } : plan);
}

function withExtraResponses({ targets, replicationFactor }: QuorumSource, plan: Plan): Plan {
  const extra = extraResponses(targets.length, replicationFactor);
  const previousExtra = plan.extra ?? 0;
  if (extra === previousExtra && plan.need <= targets.length) return plan;
  const capped = Math.min(plan.need - previousExtra + extra, targets.length);
  return { ...plan, need: Math.max(capped, plan.minNeed ?? 0), extra };
}

/** Returns the number of responses that guarantees a majority; during a move, of both the old and the new replicas. */
export function majorityOf({ targets, replicationFactor }: QuorumSize): number {
  return majority(replicationFactor) + extraResponses(targets.length, replicationFactor);
}

/**
 * Returns the plan with `need` raised to at least a majority. Call it for every round, because the replicas can change:
 * a record stored on all members needs more responses once a member joins.
 */
export function majorityPlan(key: PlacedKey, plan: Plan): Plan {
  const adjusted = planForKey(key, acrossRegions(plan));
  if (adjusted.need >= majorityOf(key)) return adjusted;
  const extra = extraResponses(key.targets.length, key.replicationFactor);
  return { ...adjusted, need: majorityOf(key), extra };
}

/** Returns the plan with `need` raised to at least this many of all the key's replicas, in any region. */
export function writeBackPlan(plan: Plan, need: number): Plan {
  return { ...acrossRegions(plan), need: Math.max(plan.need, need), writeBack: true };
}

/** Lets the plan wait for other regions. Its regional conditions still apply. */
function acrossRegions(plan: Plan): Plan {
  return plan.staysLocal ? { ...plan, staysLocal: undefined } : plan;
}

/** Reports whether the plan waits for a majority of all the key's replicas. */
export function reachesMajority(plan: Plan, replicationFactor: number): boolean {
  return !plan.staysLocal && plan.need >= majority(replicationFactor);
}

/** Reports whether a response from this replica counts toward the plan, which must come from `planForKey`. */
export function countsFor(plan: Pick<Plan, 'staysLocal' | 'groups'>, { replica }: Target): boolean {
  if (!plan.staysLocal || !plan.groups) return true;
  return plan.groups.some(({ replicas }) => replicas.includes(replica.id));
}

/** Returns the targets that count toward the plan: the local ones if it stays local, and otherwise all. */
export function targetsFor(
  plan: Pick<Plan, 'staysLocal' | 'groups'>,
  targets: readonly Target[],
): readonly Target[] {
  return plan.staysLocal ? targets.filter((target) => countsFor(plan, target)) : targets;
}

/** Returns the number of responses that the plan waits for, including those for its regional majorities. */
export function requiredOf({ need, groups }: Pick<Plan, 'need' | 'groups'>): number {
  return groups ? Math.max(need, regionalNeed(groups)) : need;
}

/** Returns R or W for a receipt. It excludes the extra responses of a move. */
export function reportedNeed({ need, extra = 0, groups }: Plan): number {
  return requiredOf({ need: need - extra, groups });
}

/** Returns `Receipt.holders`: the number of the key's replicas, if it is moving. */
export function holdersOf(
  { targets, replicationFactor }: PlacedKey,
  plan: Plan,
): number | undefined {
  const isMoving = plan.groups ? targets.length > replicationFactor : plan.extra;
  return isMoving ? targets.length : undefined;
}

/**
 * Returns how many replicas must hold a deletion before scans may skip it. With regions, any set of that size includes
 * a majority of each region. Otherwise a local range could miss the deletion, and a later one return the old value.
 */
export function retirementQuorum(key: PlacedKey): number {
  if (!key.regions) return majorityOf(key);
  const spare = Math.min(...key.regions.each.map(({ replicas, need }) => replicas.length - need));
  return key.targets.length - spare;
}
