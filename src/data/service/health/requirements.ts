import { planForKey, type Plan } from '../../../replication/coordinator/plan.ts';
import {
  layoutIdOf,
  regionQuorumsOf,
  type RegionQuorums,
} from '../../../replication/coordinator/region-quorum.ts';
import type { Topology } from '../../../replication/placement/membership.ts';
import type { Placement } from '../../../replication/placement/placement.ts';
import { placementsOf, unlessRejected } from '../../metadata/cluster/placements.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { levels, type LevelName } from '../../metadata/levels.ts';
import { policies } from '../../metadata/policies.ts';
import { resolveLevel, type Side } from '../request/request-plan.ts';
import { hasRegionalMinimum } from '../write/route.ts';

/** The responses that one kind of request needs from the keys that share a set of replicas. */
export interface Requirement extends Pick<Plan, 'need' | 'groups'> {
  readonly level: LevelName;
  readonly side: Side;
  /** `mint` is an ordinary write that starts on one replica; `store` is a last-write-wins write. */
  readonly call: 'read' | 'mint' | 'store' | 'consensus';
  readonly replicas: readonly string[];
  /** Whether requests that name no level run at this one. */
  readonly isDefault: boolean;
}

interface ReplicaSet {
  readonly targets: readonly string[];
  readonly regions: RegionQuorums | undefined;
}

/** Without a placement, the gateway cannot serve the keyspace, so no requirement can be met. */
const noReplicas = new Map<string, ReplicaSet>([['', { targets: [], regions: undefined }]]);

/** Kept between checks, because each keyspace with ranges has its own placement. */
const servingPlacements = new WeakMap<Topology, (keyspace: Keyspace) => Placement>();

export const levelNames = Object.keys(levels) as readonly LevelName[];
export const sides: readonly Side[] = ['read', 'write'];

/**
 * Returns the requirements of every level that the keyspaces accept, from the same placements and plans that requests
 * use. `region` is the gateway's. Keyspaces with equal settings are evaluated once for each set of replicas.
 */
export function requirementsOf(
  keyspaces: readonly Keyspace[],
  { topology, region }: { readonly topology: Topology; readonly region?: string | undefined },
): readonly Requirement[] {
  const serving = servingPlacements.get(topology) ?? placementsOf(topology).serving;
  servingPlacements.set(topology, serving);
  const seen = new Map<Placement | undefined, Set<string>>();
  const seenSets = new Set<string>();
  return keyspaces.flatMap((keyspace) => {
    const placement = topology.epoch === 0 ? undefined : unlessRejected(() => serving(keyspace));
    const signatures = seen.get(placement) ?? new Set();
    const signature = signatureOf(keyspace);
    if (signatures.has(signature)) return [];
    seen.set(placement, signatures.add(signature));
    const all = placement ? replicaSetsOf(placement, region) : noReplicas;
    const sets = [...all].flatMap(([id, set]) => {
      const name = `${signature} ${placement?.replicationFactor} ${id}`;
      if (seenSets.has(name)) return [];
      seenSets.add(name);
      return set;
    });
    return sets.length === 0 ? [] : keyspaceRequirements(keyspace, placement, sets, region);
  });
}

function signatureOf(keyspace: Keyspace): string {
  const { replicationFactor, conflicts, minimumReadLevel, minimumWriteLevel } = keyspace;
  const defaults = [keyspace.defaultReadLevel, keyspace.defaultWriteLevel];
  return [replicationFactor, conflicts, minimumReadLevel, minimumWriteLevel, ...defaults].join();
}

function keyspaceRequirements(
  keyspace: Keyspace,
  placement: Placement | undefined,
  sets: readonly ReplicaSet[],
  region: string | undefined,
): readonly Requirement[] {
  const replicationFactor = Math.min(keyspace.replicationFactor, placement?.replicationFactor ?? 1);
  return sides.flatMap((side) =>
    levelNames.flatMap((level) => {
      const plan = planOf(keyspace, { level, side, region });
      if (!plan) return [];
      const byDefault = side === 'read' ? keyspace.defaultReadLevel : keyspace.defaultWriteLevel;
      const kind = { level, side, call: callOf(keyspace, level, side) };
      return sets.flatMap((set) => {
        const key = { ...set, replicationFactor, keyspace: keyspace.name };
        const adjusted = unlessRejected(() => planForKey(key, plan));
        if (!adjusted) return [];
        const quorum = { need: Math.max(1, adjusted.need), groups: adjusted.groups };
        return { ...kind, ...quorum, replicas: set.targets, isDefault: level === byDefault };
      });
    }),
  );
}

/** Returns undefined if the keyspace does not accept the level. */
function planOf(
  keyspace: Keyspace,
  { level, side, region }: { level: LevelName; side: Side; region: string | undefined },
): Plan | undefined {
  const context = { path: side, region, times: { startMs: 0, deadlineMs: 0 } };
  const plan = unlessRejected(() => resolveLevel(keyspace, { level }, context).plan);
  const isRegional = callOf(keyspace, level, side) === 'consensus' && hasRegionalMinimum(keyspace);
  return plan && isRegional ? { ...plan, scope: 'each' } : plan;
}

/** A LINEARIZABLE read is a quorum read, unless it meets an unfinished round. */
function callOf({ conflicts }: Keyspace, level: LevelName, side: Side): Requirement['call'] {
  if (side === 'read') return 'read';
  if (levels[level].route === 'consensus') return 'consensus';
  return policies[conflicts].mintsDots ? 'mint' : 'store';
}

function replicaSetsOf(
  placement: Placement,
  home: string | undefined,
): ReadonlyMap<string, ReplicaSet> {
  const sets = new Map<string, ReplicaSet>();
  for (let partition = 0; partition < placement.partitions; partition += 1) {
    const primaries = placement.preferenceList(partition).filter(({ role }) => role === 'primary');
    const targets = primaries.map(({ replica }) => replica).sort();
    const layouts = placement.regionLayouts?.(partition);
    const regions = layouts && regionQuorumsOf(layouts, home);
    sets.set(regions ? layoutIdOf(regions) : targets.join('\0'), { targets, regions });
  }
  return sets;
}
