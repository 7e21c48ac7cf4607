import type { Convergence } from '../../causality/convergence.ts';
import type { KeyBounds } from '../../placement/key-bounds.ts';
import type { Placement } from '../../placement/placement.ts';
import type { DistinctScan, Replica } from '../../replica/replica.ts';
import type { PlacedKey, Target } from '../plan.ts';
import type { RegionQuorums } from '../region-quorum.ts';

export type Scanner = Pick<Replica, 'scan' | 'pageDigest'>;

/** A key range of one keyspace, together with its replicas. */
export interface PlacedRange extends KeyBounds {
  readonly tenant: string;
  /** The keyspace's name, for messages. */
  readonly keyspace: string;
  readonly storageName: string;
  /** The ID of the index to scan instead of the keys. The bounds are then positions. */
  readonly index?: string;
  readonly distinct?: DistinctScan | undefined;
  /** Wraps the scans of each replica. */
  readonly scannerOf?: (replica: Replica) => Scanner;
  readonly convergence: Convergence;
  readonly epoch: number;
  readonly replicationFactor: number;
  /** Every replica that owns part of the range. */
  readonly targets: readonly Target[];
  /** The distinct sets of primaries in the range, as replica IDs. */
  readonly groups: readonly (readonly string[])[];
  /** The fraction of the range's partitions that each replica holds, by ID. */
  readonly shares: ReadonlyMap<string, number>;
  /** The first keys of the keyspace's ranges, except for the first. Undefined if keys are hashed. */
  readonly splitKeys?: readonly string[] | undefined;
  /** The distinct regional quorums in the range. Empty or absent if the keyspace has no regions. */
  readonly regions?: readonly RegionQuorums[] | undefined;
  /** Lost replicas that `regions` still lists, but that the move in progress no longer counts. */
  readonly abandoned?: readonly string[] | undefined;
  readonly placement: Placement;
  readonly primariesOf: (key: string) => readonly string[];
  /** Places one key under the same topology as the range. */
  readonly placeKey: (key: string) => PlacedKey;
  relocate(): Promise<PlacedRange>;
}
