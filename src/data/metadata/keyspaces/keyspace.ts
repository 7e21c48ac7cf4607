import type { Index } from '../indexes/index-record.ts';
import type { LevelName } from '../levels.ts';
import type { RecordShape } from '../../models/model.ts';
import type { Rule } from '../../rules/rule.ts';
import type { PolicyName } from '../policies.ts';
import type { ResolveRule } from '../resolution.ts';
import type { PartitionerName } from '../../../replication/placement/partitioner.ts';
import type { RegionCopies } from '../../../replication/placement/regions.ts';

export interface Keyspace {
  readonly tenant: string;
  readonly name: string;
  /**
   * The name that rows are stored under: `name`, then `name@2` and so on after each drop, so old rows never reappear.
   */
  readonly storageName: string;
  /** Incremented when the settings change. Undefined for system keyspaces. */
  readonly version?: number;
  /** The partitioner that it was created with. `Cluster.partitionerOf` has the current one. */
  readonly partitioner: PartitionerName;
  /** The initial ranges of the RANGE partitioner, in byte order. */
  readonly splitKeys: readonly string[];
  /** Set if the tenant's name places the initial ranges. Earlier releases placed those of all tenants alike. */
  readonly hasHome?: true | undefined;
  readonly replicationFactor: number;
  /** The copies in each region, sorted by region. Their sum is `replicationFactor`, unless a move is lowering that. */
  readonly regions?: readonly RegionCopies[] | undefined;
  /** With LEADER, the region whose replicas lead whenever they can. */
  readonly leaderRegion?: string | undefined;
  /** With LEADER, one replica of each partition orders its writes, and all writes are LINEARIZABLE. */
  readonly replication: 'LEADERLESS' | 'LEADER';
  /** If true, a LINEARIZABLE put or delete never replaces a version that its context has not seen. */
  readonly strictContext: boolean;
  /** Caps the replication factor at the number of members. Set only for system keyspaces. */
  readonly allowsFewerReplicas?: true;
  /** Set only for the topology keyspace; see `RepairKeyspace.isKeptByOldReplicas`. */
  readonly isKeptByOldReplicas?: true;
  /** Set while a restore is in progress. Clients are rejected until it finishes. */
  readonly isBeingRestored?: true;
  /** When the rules were last replaced, in Unix milliseconds. Undefined if they never were, or if an older release has written the record since. */
  readonly rulesChangedAtMs?: number;
  readonly conflicts: PolicyName;
  /** The rule that picks the value of a key in conflict. Applies only to SIBLINGS. */
  readonly resolve: ResolveRule;
  readonly defaultReadLevel: LevelName;
  readonly defaultWriteLevel: LevelName;
  readonly minimumReadLevel: LevelName;
  readonly minimumWriteLevel: LevelName;
  readonly maxValueBytes: number;
  readonly maxSiblings: number;
  readonly defaultTtlSeconds?: number | undefined;
  /** The staleness bound of reads that specify neither a bound nor a level. */
  readonly defaultMaxStalenessMs?: number | undefined;
  /** The access rules for the USER role. Without any, a USER has no access. */
  readonly rules?: readonly Rule[] | undefined;
  /** Set if a pushed schema declares this keyspace as a model. Writes must then fit this shape. */
  readonly model?: RecordShape | undefined;
  /** The names of the indexes that the model declares. */
  readonly modelIndexes?: readonly string[] | undefined;
  /**
   * Set once every replica and gateway enforces the model's `@generated`. It lists the fields that are then known to be
   * equal in all versions of a record. A USER's write needs no consensus if a rule allows it by these fields alone.
   */
  readonly fixedFields?: readonly string[] | undefined;
  /** The time at which each of the model's cascades was pushed, in Unix ms. See `withCascadeStarts`. */
  readonly cascadesSinceMs?: Readonly<Record<string, number>> | undefined;
  /** The references whose cascades need only a majority, and possibly `asParent`. Read it with `isPrepared`. */
  readonly preparedCascades?: readonly string[] | undefined;
  /** Undefined if the keyspace has never had an index. */
  readonly indexes?: readonly Index[] | undefined;
  /** See `IndexCatalog.version`. */
  readonly indexVersion?: number | undefined;
}

export type KeyspaceSettings = Omit<
  Keyspace,
  | 'tenant'
  | 'name'
  | 'storageName'
  | 'version'
  | 'isBeingRestored'
  | 'rulesChangedAtMs'
  | 'indexes'
  | 'indexVersion'
>;
export type KeyspaceChanges = Partial<
  Omit<
    KeyspaceSettings,
    | 'partitioner'
    | 'splitKeys'
    | 'hasHome'
    | 'replicationFactor'
    | 'regions'
    | 'conflicts'
    | 'fixedFields'
  >
> & {
  /** If set, the change fails with CONFLICT unless these are the current rules. */
  readonly expectedRules?: readonly Rule[] | undefined;
  /** If set, the change fails with CONFLICT unless this is the keyspace's `publicVersion`. */
  readonly expectedVersion?: string | undefined;
};

export const keyspaceDefaults: KeyspaceSettings = {
  partitioner: 'CONSISTENT_HASH',
  splitKeys: [],
  replicationFactor: 3,
  replication: 'LEADERLESS',
  strictContext: false,
  conflicts: 'SIBLINGS',
  resolve: 'NONE',
  defaultReadLevel: 'QUORUM',
  defaultWriteLevel: 'QUORUM',
  minimumReadLevel: 'ONE',
  minimumWriteLevel: 'ONE',
  maxValueBytes: 262_144,
  maxSiblings: 100,
};

export function toSettings({
  tenant: _tenant,
  name: _name,
  storageName: _storageName,
  isBeingRestored: _isBeingRestored,
  rulesChangedAtMs: _rulesChangedAtMs,
  version: _version,
  indexes: _indexes,
  indexVersion: _indexVersion,
  ...settings
}: Keyspace): KeyspaceSettings {
  return settings;
}
