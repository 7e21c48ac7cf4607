import type { UnlistedQuorum } from '../../../replication/causality/cell.ts';
import {
  reachesMajority,
  writeBackPlan,
  type Plan,
} from '../../../replication/coordinator/plan.ts';
import { majority } from '../../../replication/placement/quorum.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { Level } from '../../metadata/levels.ts';
import { localQuorumSize } from '../request/overlap.ts';
import { quorumOf, severalRegions, type Session } from './session.ts';

/**
 * Chooses the quorums that hold a session's unlisted keys, and the plans that read them.
 *
 * A region's name stands for LOCAL_QUORUM in that region, so in a keyspace without regions it means a plain majority.
 * Plans name scopes rather than replicas, which keeps them valid if a request is retried on a newer topology.
 */
export class SessionQuorums {
  readonly #cluster: Pick<Cluster, 'region' | 'placeKey'>;

  constructor(cluster: Pick<Cluster, 'region' | 'placeKey'>) {
    this.#cluster = cluster;
  }

  /** Returns the quorum that this gateway prefers for unlisted keys: its region's, if that has one. */
  nearest(keyspace: Keyspace): UnlistedQuorum {
    const { region } = this.#cluster;
    if (region === undefined) return true;
    const { regions } = this.#cluster.placeKey(keyspace, '');
    return regions && !regions.local ? true : region;
  }

  /** Returns whether the gateway's region has its own quorum of the keyspace. */
  hasLocalCopies(keyspace: Keyspace): boolean {
    if (this.#cluster.region === undefined) return false;
    const { regions } = this.#cluster.placeKey(keyspace, '');
    return regions?.local?.every(({ region }) => region !== undefined) ?? false;
  }

  /** Returns whether a request with this plan must not wait for another region. */
  isLocal(keyspace: Keyspace, plan: Plan): boolean {
    return waitsLocally(plan) && this.hasLocalCopies(keyspace);
  }

  /** Raises a plan so that it overlaps with `quorum`. It never weakens the plan. */
  raise(keyspace: Keyspace, plan: Plan, quorum: UnlistedQuorum): Plan {
    const raised = writeBackPlan(plan, majority(keyspace.replicationFactor));
    if (quorum === true) return raised;
    if (plan.scope === 'each' || quorum !== this.nearest(keyspace))
      return { ...raised, scope: 'each' };
    if (!waitsLocally(plan)) return { ...raised, scope: 'local' };
    const need = localQuorumSize(keyspace, quorum) ?? raised.need;
    return { ...raised, need, scope: 'local', staysLocal: true };
  }

  /** Raises the plan of a request whose keys will be unlisted. */
  forUnlistedKeys(keyspace: Keyspace, plan: Plan): Plan {
    // Adding a regional condition would make QUORUM fail whenever the local replicas are down.
    const isGlobal = !waitsLocally(plan) && this.hasLocalCopies(keyspace);
    return this.raise(keyspace, plan, isGlobal ? true : this.nearest(keyspace));
  }

  /** Raises a session-level read whose keys will be unlisted, so that it also sees the session's unlisted keys. */
  forUnlistedRead(keyspace: Keyspace, plan: Plan, session: Session): Plan {
    return this.raise(keyspace, plan, quorumOf(session) ?? this.nearest(keyspace));
  }

  /** Returns whether a plan's replicas include `quorum`. */
  includes(keyspace: Keyspace, plan: Plan, quorum: UnlistedQuorum): boolean {
    const { replicationFactor } = keyspace;
    if (quorum === true) return this.#isGlobal(keyspace, plan);
    if (plan.scope === 'each' || (!plan.staysLocal && plan.need >= replicationFactor)) return true;
    if (quorum === severalRegions) return false;
    return plan.scope === 'local' && quorum === this.#cluster.region;
  }

  /**
   * Returns the quorum that holds the keys of a request with this plan, or undefined if there is none. It prefers the
   * one that the session already relies on, so that a visit to another region need not change the token.
   */
  reachedBy(keyspace: Keyspace, plan: Plan, session: Session): UnlistedQuorum | undefined {
    const known = quorumOf(session);
    if (known !== undefined && this.includes(keyspace, plan, known)) return known;
    const nearest = this.nearest(keyspace);
    if (this.includes(keyspace, plan, nearest)) return nearest;
    return this.#isGlobal(keyspace, plan) || undefined;
  }

  #isGlobal(keyspace: Keyspace, plan: Plan): boolean {
    if (plan.staysLocal) return this.#cluster.placeKey(keyspace, '').regions === undefined;
    return reachesMajority(plan, keyspace.replicationFactor);
  }
}

/** Reads from one replica outside the session levels make no promise to later reads. */
export function isUntracked(level: Level, plan: Plan): boolean {
  return level.floor === 'none' && plan.need === 1 && !level.scope;
}

function waitsLocally({ need, scope, staysLocal }: Plan): boolean {
  return staysLocal === true || (need === 1 && scope === undefined);
}
