import type { Keyspace } from '../metadata/keyspaces/keyspace.ts';
import { createTopology, type Topology } from '../../replication/placement/membership.ts';
import { createPlacement, type Placement } from '../../replication/placement/preference-list.ts';
import { keyspaceId, pinsOf, rangesIn } from './range-edits.ts';

/** A range, as shown to operators. */
export interface RangeView {
  /** The tenant's storage name. */
  readonly tenant: string;
  readonly keyspace: string;
  /** The start key; '' for the first range. */
  readonly from: string;
  /** The current replicas. During a move, these are the old ones. */
  readonly replicas: readonly string[];
  /** The replicas after the move; empty if the range is not moving. */
  readonly movingTo: readonly string[];
  /** Set if an operator chose its replicas. */
  readonly pinned: boolean;
  /** Estimated size of keys and values, for one copy; undefined if not measured. */
  readonly bytes?: number | undefined;
  /** Request rate across all gateways; undefined if not measured. */
  readonly requestsPerSecond?: number | undefined;
}

/** Returns the ranges of a RANGE keyspace in key order. */
export function rangeViews(topology: Topology, keyspace: Keyspace): readonly RangeView[] {
  const rules = { ...keyspace, id: keyspaceId(keyspace) };
  const { move, ...base } = topology;
  const isMoving = move !== undefined && move.stage !== 'NEW';
  const current = createPlacement(topology, rules);
  const old = isMoving ? createPlacement(createTopology(base), rules) : current;
  const next = isMoving ? createPlacement(createTopology({ ...base, ...move }), rules) : current;
  const ranges = rangesIn(move ?? topology, keyspace);
  const pinned = new Set(ranges.filter(pinsOf(keyspace, ranges)).map(({ from }) => from));
  return ['', ...(current.splitKeys ?? [])].map((from) => {
    const [replicas, newReplicas] = [old, next].map((placement) => primariesOf(placement, from));
    const isSame =
      newReplicas?.every((id) => replicas?.includes(id)) && newReplicas.length === replicas?.length;
    return {
      ...{ tenant: keyspace.tenant, keyspace: keyspace.name, from, pinned: pinned.has(from) },
      replicas: replicas ?? [],
      movingTo: isSame ? [] : (newReplicas ?? []),
    };
  });
}

export function primariesOf(placement: Placement, key: string): readonly string[] {
  return placement
    .preferenceList(placement.partitionOf(key))
    .flatMap(({ replica, role }) => (role === 'primary' ? [replica] : []));
}
