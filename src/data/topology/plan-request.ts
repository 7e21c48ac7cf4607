import type { ErrorCode } from '../../base/errors.ts';
import type { RegionCopies } from '../../replication/placement/regions.ts';
import type { RegisteredGateway } from './gateway-registry.ts';
import type { TopologyRecord } from './record.ts';

/** A requested membership change. Replicas are identified by their ids in the configuration. */
export interface TopologyRequest {
  readonly add: readonly string[];
  readonly remove: readonly string[];
  readonly replace: readonly Replacement[];
  /** Treats departing replicas that are not UP as permanently lost, abandoning data that only they hold. */
  readonly acceptLoss: boolean;
}

/** The new replica takes the old one's seat on the ring, so no other data moves. */
export interface Replacement {
  readonly old: string;
  readonly new: string;
}

/** A configured replica, as seen by this gateway. */
export interface Candidate {
  readonly id: string;
  readonly region?: string | undefined;
  readonly zone?: string | undefined;
  readonly state: string;
  /** The reason it is not UP. */
  readonly reason?: string | undefined;
  /** Keys that a joining replica already holds; 0 for other replicas. */
  readonly leftoverKeys: number;
}

export interface SizedKeyspace {
  readonly tenant: string;
  readonly name: string;
  readonly storageName: string;
  readonly replicationFactor: number;
  readonly regions?: readonly RegionCopies[] | undefined;
  readonly allowsFewerReplicas?: true | undefined;
}

export interface PlanRejection {
  readonly code: ErrorCode;
  readonly message: string;
}

export interface ClusterState {
  readonly record: TopologyRecord;
  readonly candidates: readonly Candidate[];
  readonly keyspaces: readonly SizedKeyspace[];
  readonly gateways: readonly RegisteredGateway[];
}
