/** Internal type. DO NOT USE DIRECTLY. */
type Exact<T extends { [key: string]: unknown }> = { [K in keyof T]: T[K] };
/** Internal type. DO NOT USE DIRECTLY. */
export type Incremental<T> = T | { [P in keyof T]?: P extends ' $fragmentName' | '__typename' ? T[P] : never };
import type { DocumentTypeDecoration } from '@graphql-typed-document-node/core';
/** An operation that an access rule can allow. */
export type AccessOperation =
  /** Writing a key that does not exist. */
  | 'CREATE'
  /** Deleting a key, or giving it a time to live. */
  | 'DELETE'
  /** Reading a key, listing it in a range, or receiving its changes. */
  | 'READ'
  /** Writing a key that exists. */
  | 'UPDATE';

/** A rule that gives the USER role access to some keys. Access needs one rule that allows it. */
export type AccessRuleInput = {
  /** The operations that the rule allows. */
  readonly allow: ReadonlyArray<AccessOperation>;
  /**
   * The key pattern, such as `users/{user}/**`. `{name}` matches one segment between slashes, and a
   * final `**` matches the rest.
   */
  readonly keys: string;
  /**
   * A CEL condition on `auth`, the pattern's captures, `key`, `value`, `newValue` and `now`. It can
   * look up other keys with `exists(keyspace, key)` and `get(keyspace, key)`. Default: the rule applies
   * to every USER, including visitors.
   */
  readonly when?: string | null | undefined;
};

/** How a keyspace handles concurrent writes to a key. */
export type ConflictPolicy =
  /** Keeps the version with the latest timestamp and discards the others (LWW). */
  | 'LAST_WRITE_WINS'
  /**
   * Treats values as CRDT documents and merges them, so `inConflict` is always false. Concurrent
   * changes to different parts are all kept, unless a LINEARIZABLE `put` or `delete` replaces the
   * document.
   */
  | 'MERGE'
  /**
   * Keeps all concurrent versions until a write with their context, or a LINEARIZABLE `put` or
   * `delete`, replaces them.
   */
  | 'SIBLINGS';

/** How many replicas a request waits for, and which guarantee it gets. */
export type ConsistencyLevel =
  /** Waits for every replica of the key. Fails while any of them is unavailable. */
  | 'ALL'
  /**
   * Causal consistency across keys and sessions: the reader of a version also sees everything its
   * writer had seen. Reads wait for a majority. Writes wait for one replica and store their
   * dependencies.
   */
  | 'CAUSAL'
  /**
   * Waits for a majority of the key's replicas in each region. LOCAL_QUORUM reads in every region see
   * such a write, and such a read sees the LOCAL_QUORUM writes of every region. The same as QUORUM in
   * a keyspace without regions.
   */
  | 'EACH_QUORUM'
  /**
   * Operations on a key take effect in a single order, as if it had one copy. A read takes one round
   * trip if a majority agrees; a write takes two. Not available for ranges, subscriptions or
   * LAST_WRITE_WINS keyspaces.
   */
  | 'LINEARIZABLE'
  /**
   * Waits for a majority of the key's replicas in the gateway's region, and for no other region. A
   * read sees every write that completed at LOCAL_QUORUM in this region, or at EACH_QUORUM or ALL
   * anywhere. The same as QUORUM in a keyspace without regions.
   */
  | 'LOCAL_QUORUM'
  /**
   * Waits for one replica. Eventually consistent: reads may be stale, but both sides of a network
   * partition stay available.
   */
  | 'ONE'
  /**
   * Waits for a majority. A read sees every QUORUM write that completed before it started, and never
   * returns an older version than an earlier QUORUM read.
   */
  | 'QUORUM'
  /**
   * Like ONE, but a read always reflects this session's writes. It queries more replicas if needed,
   * and fails with SESSION_UNSATISFIED if no reachable replica has them.
   */
  | 'READ_YOUR_WRITES'
  /**
   * Like ONE, but a read is never older than what this session has read or written, or than the
   * dependencies of the versions it has read.
   */
  | 'SESSION';

/** A kind of request in `Keyspace.levelStatistics`. */
export type ConsistencyLevelOperation =
  /** A read with a staleness bound that went to the replicas, usually to a quorum. */
  | 'BOUNDED_READ'
  /** A read that the gateway served from memory, within a staleness bound. */
  | 'CACHED_READ'
  /** A read without a staleness bound. */
  | 'READ'
  /** A write, delete or transaction. */
  | 'WRITE';

/** The input of `createKeyspace`. */
export type CreateKeyspaceInput = {
  /** How concurrent writes are handled. Cannot be changed later. Default: SIBLINGS. */
  readonly conflicts?: ConflictPolicy | null | undefined;
  /** The `maxStalenessMs` of reads that name no level, count or bound (up to 3600000). Default: none. */
  readonly defaultMaxStalenessMs?: number | null | undefined;
  /**
   * The level for reads that do not specify one. Raised to `minimumReadLevel` if that is stronger.
   * Default: QUORUM.
   */
  readonly defaultReadLevel?: ConsistencyLevel | null | undefined;
  /** The time to live for writes that do not specify one, in seconds (at least 1). Default: no expiry. */
  readonly defaultTtlSeconds?: number | null | undefined;
  /**
   * The level for writes that do not specify one. Raised to `minimumWriteLevel` if that is stronger.
   * Default: QUORUM.
   */
  readonly defaultWriteLevel?: ConsistencyLevel | null | undefined;
  /** The region whose replicas lead whenever they can. Requires `replication: LEADER`. Default: none. */
  readonly leaderRegion?: string | null | undefined;
  /**
   * The maximum number of live versions per key. A write that would exceed it fails with
   * TOO_MANY_SIBLINGS. Default: 100.
   */
  readonly maxSiblings?: number | null | undefined;
  /** The maximum size of a value, in bytes of JSON text. Default: 262144. */
  readonly maxValueBytes?: number | null | undefined;
  /** The weakest level allowed for reads. Default: ONE. */
  readonly minimumReadLevel?: ConsistencyLevel | null | undefined;
  /** The weakest level allowed for writes. Default: ONE. */
  readonly minimumWriteLevel?: ConsistencyLevel | null | undefined;
  /**
   * The name: 1 to 63 letters, digits, `.`, `-` or `_`, starting with a letter or digit. Must be
   * unique within the tenant.
   */
  readonly name: string;
  /** How keys are assigned to replicas. Cannot be changed later. Default: CONSISTENT_HASH. */
  readonly partitioner?: Partitioner | null | undefined;
  /**
   * The number of copies in each region; `replicationFactor` is their sum. Default, if the cluster has
   * regions and `replicationFactor` is omitted: the cluster's setting in every region, capped at the
   * region's number of replicas.
   */
  readonly regions?: ReadonlyArray<RegionCopiesInput> | null | undefined;
  /**
   * Whether a leader orders the writes of each partition. LEADER raises `minimumWriteLevel` to
   * LINEARIZABLE. Default: LEADERLESS.
   */
  readonly replication?: Replication | null | undefined;
  /**
   * N: the number of replicas that store each key, from 1 to the number of replicas. Default: the
   * cluster's setting (normally 3), capped at the number of replicas.
   */
  readonly replicationFactor?: number | null | undefined;
  /** How `value` is chosen for a key that is in conflict. Only for SIBLINGS keyspaces. Default: NONE. */
  readonly resolve?: ResolveRule | null | undefined;
  /** Up to 100 access rules for the USER role. Default: none, so a USER has no access. */
  readonly rules?: ReadonlyArray<AccessRuleInput> | null | undefined;
  /**
   * The initial range boundaries of a RANGE keyspace, in byte order. `splitRange` can add more later.
   * Default: none.
   */
  readonly splitKeys?: ReadonlyArray<string> | null | undefined;
  /**
   * Whether to check each LINEARIZABLE `put` and `delete` against its `context` (recommended). A write
   * that would replace an unseen version fails with CONFLICT; in a MERGE keyspace, it changes only
   * what differs from what the writer read. Default: false.
   */
  readonly strictContext?: boolean | null | undefined;
};

/** The precondition of `compareAndSet` or of a check in `transact`. Set exactly one field. */
export type Expectation =
  {   /** If true, the key must not exist. If false, it must exist. */
  readonly absent: boolean; readonly context?: never; readonly value?: never; }
  |  { readonly absent?: never;   /** The key must not have been written since the read that returned this context. */
  readonly context: string; readonly value?: never; }
  |  { readonly absent?: never; readonly context?: never;   /**
   * Every live version of the key must equal this value. Whitespace and key order are ignored, and
   * `10.0` equals `10`.
   */
  readonly value: string; };

/** The overall state of a cluster. */
export type HealthStatus =
  /** A member has a problem, background work is stuck or marks are overdue, but every keyspace serves its default levels. */
  | 'DEGRADED'
  /** Every member is working, and every level is available. */
  | 'HEALTHY'
  /** Requests at a keyspace's default level fail for at least some keys. */
  | 'UNAVAILABLE';

/** The definition of an index. */
export type IndexInput = {
  /**
   * 1 to 8 JSON Pointers, such as `/address/city`. One of them may have a `*` segment, as in
   * `/tags/*`, which indexes each element of a list. A missing field or an empty list counts as null.
   */
  readonly fields: ReadonlyArray<string>;
  /** 1 to 63 letters, digits, `.`, `_` or `-`, starting with a letter or digit. */
  readonly name: string;
  /**
   * Whether a write that would give two keys the same indexed values fails with UNIQUE_VIOLATION. The
   * keyspace must have `minimumWriteLevel: LINEARIZABLE`, which LEADER replication implies.
   */
  readonly unique?: boolean | null | undefined;
};

/** A way in which an index differs from the data. */
export type IndexProblem =
  /** The index has an entry that the value does not call for. */
  | 'EXTRA'
  /** The value calls for an entry that the index lacks. */
  | 'MISSING';

/** The state of an index. */
export type IndexState =
  /** Existing keys are still being indexed, so `find` may fail with INDEX_BUILDING. */
  | 'BUILDING'
  /**
   * The build found values that break a unique index, or lists that are too long in a keyspace that
   * users can write. The index is not enforced and cannot be queried. Fix the keys in `failure`, then
   * drop the index and create it again.
   */
  | 'FAILED'
  /** The index can be queried. */
  | 'READY';

/** The keys that have enough replicas for a request, among the keyspaces that accept its level. */
export type KeyAvailability =
  /** Every key. */
  | 'ALL_KEYS'
  /** No keyspace accepts the level at this gateway. */
  | 'NOT_ALLOWED'
  /** No key. */
  | 'NO_KEYS'
  /** Some keys, depending on their keyspace and partition. */
  | 'SOME_KEYS';

/** How keys are assigned to replicas. */
export type Partitioner =
  /** Consistent hashing. Adding a replica moves roughly its share of the keys. */
  | 'CONSISTENT_HASH'
  /** Hash modulo the number of replicas. Adding a replica moves almost all keys. */
  | 'MODULO_HASH'
  /** Contiguous key ranges in byte order, each with its own set of replicas. */
  | 'RANGE';

/** A tenant's limits, across all gateways. An omitted limit means unlimited. */
export type QuotaInput = {
  /** The consistency levels that the tenant can request. Default: all. */
  readonly allowedLevels?: ReadonlyArray<ConsistencyLevel> | null | undefined;
  /** The maximum number of requests in flight (at least 1). */
  readonly concurrentRequests?: number | null | undefined;
  /** The maximum total document cost per second (at least 1). */
  readonly costPerSecond?: number | null | undefined;
  /** The maximum cost of a document (at least 1). */
  readonly documentCost?: number | null | undefined;
  /** The maximum nesting depth of a document (at least 1). */
  readonly documentDepth?: number | null | undefined;
  /** The maximum number of tokens in a document (at least 1). */
  readonly documentTokens?: number | null | undefined;
  /** The maximum number of indexes in all keyspaces together. One keyspace can have at most 16. */
  readonly indexes?: number | null | undefined;
  /** The maximum number of keys. */
  readonly keys?: number | null | undefined;
  /** The maximum number of keyspaces. */
  readonly keyspaces?: number | null | undefined;
  /** The maximum number of requests per second (at least 1). */
  readonly requestsPerSecond?: number | null | undefined;
  /** The maximum number of open WebSocket connections. */
  readonly sockets?: number | null | undefined;
  /** The maximum size of stored keys, values and index entries, in bytes. */
  readonly storedBytes?: number | null | undefined;
  /** The maximum number of open subscriptions. */
  readonly subscriptions?: number | null | undefined;
  /**
   * The maximum number of requests per second of one signed-in USER at each gateway (at least 1).
   * Default: 100, or less if the tenant's quota is small.
   */
  readonly userRequestsPerSecond?: number | null | undefined;
  /**
   * The maximum number of open subscriptions of one signed-in USER at each gateway. Default: 100, or
   * less if the tenant's quota is small.
   */
  readonly userSubscriptions?: number | null | undefined;
  /** The maximum size of one value, in bytes. */
  readonly valueBytes?: number | null | undefined;
  /** The tenant's share of a busy replica relative to other tenants (1 to 100). Default: 1. */
  readonly weight?: number | null | undefined;
};

/** The number of copies of each key that one region should hold. */
export type RegionCopiesInput = {
  /** From 1 to the number of replicas in the region. */
  readonly copies: number;
  /** The name of a region that has replicas. */
  readonly region: string;
};

/** A replica and its replacement. */
export type ReplacementInput = {
  /** The database that replaces it, which must be empty. */
  readonly new: string | number;
  /** The replica to remove. */
  readonly old: string | number;
};

/** A replica's role in a request. */
export type ReplicaRole =
  /** A replica that stands in for an unavailable primary. */
  | 'FALLBACK'
  /** One of the N replicas that store the key. */
  | 'PRIMARY';

/** A replica's state, as seen by one gateway. */
export type ReplicaState =
  /** The replica is unreachable. */
  | 'DOWN'
  /** The replica is being added. */
  | 'JOINING'
  /** The replica is being removed. */
  | 'LEAVING'
  /** The replica is catching up and does not count toward read quorums. */
  | 'REPAIRING'
  /** The replica recently failed to respond. */
  | 'SUSPECT'
  /** The replica is responding. */
  | 'UP';

/** How a replica responded to a request. */
export type ReplicaStatus =
  /** The replica is unreachable: this call failed, or the gateway already knew and made none. */
  | 'DOWN'
  /**
   * For a primary: it missed the write, and another replica stores a hint for it. For a fallback: it
   * stores such a hint.
   */
  | 'HINTED'
  /**
   * The replica was not called, and is not known to be down. If it was passed over because it is
   * under repair or has just failed a call, `reason` says so.
   */
  | 'NOT_ASKED'
  /** The replica returned up-to-date data, or acknowledged the write. */
  | 'OK'
  /** The call was still in flight when the result was returned. */
  | 'PENDING'
  /** The replica is reachable but rejected the call. */
  | 'REFUSED'
  /** The replica was stale and has been repaired. */
  | 'REPAIRED'
  /** The replica returned stale data. */
  | 'STALE'
  /** The replica did not respond before the timeout. */
  | 'TIMEOUT';

/** How a keyspace replicates writes. */
export type Replication =
  /**
   * Each partition has a leader that orders its writes, and a majority must accept them. Every write
   * is LINEARIZABLE.
   */
  | 'LEADER'
  /** Any replica of a key can accept a write, at any level. */
  | 'LEADERLESS';

/** How a SIBLINGS keyspace chooses `value` for a key that is in conflict. */
export type ResolveRule =
  /**
   * Chooses the largest value. Numbers compare numerically and strings by character. Across types,
   * number < string < list < object.
   */
  | 'LARGEST'
  /** Chooses the most recently written value. */
  | 'NEWEST'
  /** Chooses no value: `value` is null. */
  | 'NONE'
  /** Chooses the smallest value, in the same order as LARGEST. */
  | 'SMALLEST'
  /**
   * Combines lists into their distinct elements, and objects into all their members, taking the newest
   * for each name. For other values, chooses the newest.
   */
  | 'UNION';

/** A credential's permissions. From READER on, each role includes the ones before it. */
export type Role =
  /**
   * Can also manage keyspaces, inspect a key's copies and history, list API keys and read the audit
   * log.
   */
  | 'ADMIN'
  /** Can also manage the cluster, tenants and API keys. */
  | 'OPERATOR'
  /** Can read and subscribe. */
  | 'READER'
  /**
   * An end user, or a visitor who has not signed in. Can read, write and subscribe only where a
   * keyspace's `rules` allow it. The other roles ignore rules.
   */
  | 'USER'
  /** Can also write and delete. */
  | 'WRITER';

/**
 * Why an index cannot hold the values of a key. The write succeeds, unless the index is unique.
 * Queries omit OBJECT, LIST and NOT_A_LIST. They find the other keys by reading each of them.
 */
export type SkipReason =
  /** A string has a lone surrogate. New writes do not cause this. */
  | 'INVALID_STRING'
  /** A field without `*` holds a list, or a list element is itself a list. */
  | 'LIST'
  /** A field with `*` holds something other than a list or null. */
  | 'NOT_A_LIST'
  /** A field holds an object. */
  | 'OBJECT'
  /** The values have over 1024 bytes, or an exponent over 4999. New writes do not cause this. */
  | 'TOO_LONG'
  /** A list has over 1000 elements, or over 100 if the values are long. */
  | 'TOO_MANY_ELEMENTS';

/** The stage of a topology change. */
export type TopologyStage =
  /** All data has been copied, and the old copies are being deleted. */
  | 'CLEARING'
  /**
   * Data is being copied to its new replicas. Near the end, moving keys are read and written on both
   * the old and the new replicas.
   */
  | 'COPYING';

/** The input of `updateKeyspace`. Settings that are omitted or null stay unchanged. */
export type UpdateKeyspaceInput = {
  /** The `maxStalenessMs` of reads that name no level, count or bound (up to 3600000). 0 removes it. */
  readonly defaultMaxStalenessMs?: number | null | undefined;
  /** The level for reads that do not specify one. */
  readonly defaultReadLevel?: ConsistencyLevel | null | undefined;
  /** The time to live for writes that do not specify one, in seconds. 0 removes it. */
  readonly defaultTtlSeconds?: number | null | undefined;
  /** The level for writes that do not specify one. */
  readonly defaultWriteLevel?: ConsistencyLevel | null | undefined;
  /** Fails the update with CONFLICT unless the keyspace has exactly these rules. Default: no check. */
  readonly expectedRules?: ReadonlyArray<AccessRuleInput> | null | undefined;
  /**
   * Fails the update with CONFLICT, and changes nothing, unless this is the keyspace's `version`. The
   * other settings are then applied before the copies start to change. Default: no check.
   */
  readonly expectedVersion?: string | null | undefined;
  /**
   * The region whose replicas lead whenever they can. Requires `replication: LEADER`. An empty string
   * removes the preference.
   */
  readonly leaderRegion?: string | null | undefined;
  /**
   * The maximum number of live versions per key. A write that would exceed it fails with
   * TOO_MANY_SIBLINGS.
   */
  readonly maxSiblings?: number | null | undefined;
  /** The maximum size of a value, in bytes of JSON text. */
  readonly maxValueBytes?: number | null | undefined;
  /** The weakest level allowed for reads. */
  readonly minimumReadLevel?: ConsistencyLevel | null | undefined;
  /** The weakest level allowed for writes. */
  readonly minimumWriteLevel?: ConsistencyLevel | null | undefined;
  /**
   * The number of copies in each region. Changes online, like `replicationFactor`. A region that is not
   * listed loses its copies. An empty list returns to a plain `replicationFactor`.
   */
  readonly regions?: ReadonlyArray<RegionCopiesInput> | null | undefined;
  /**
   * Whether a leader orders the writes of each partition. Changes online. LEADER requires
   * `minimumWriteLevel: LINEARIZABLE`.
   */
  readonly replication?: Replication | null | undefined;
  /**
   * N: the number of replicas that store each key. Copies are added or removed online, and the
   * keyspace reports a higher factor only once all copies exist. Fails with CONTENDED while another
   * such change is in progress.
   */
  readonly replicationFactor?: number | null | undefined;
  /** How `value` is chosen for a key that is in conflict. Only for SIBLINGS keyspaces. */
  readonly resolve?: ResolveRule | null | undefined;
  /**
   * Replaces all access rules, on every gateway within 2 seconds. An empty list removes them. If a rule
   * is invalid, nothing changes.
   */
  readonly rules?: ReadonlyArray<AccessRuleInput> | null | undefined;
  /**
   * Whether to check each LINEARIZABLE `put` and `delete` against its `context` (recommended). A write
   * that would replace an unseen version fails with CONFLICT; in a MERGE keyspace, it changes only
   * what differs from what the writer read.
   */
  readonly strictContext?: boolean | null | undefined;
};

/** The final outcome of a write whose outcome was UNKNOWN. */
export type WriteResolution =
  /**
   * The write was applied and is current. A majority of replicas now has it. A transaction of several
   * keys stays APPLIED after later writes.
   */
  | 'APPLIED'
  /**
   * The write is fenced and will never take effect, although a read at ONE may have returned it. A
   * retry with the same idempotency key is rejected.
   */
  | 'NEVER'
  /**
   * The write was applied, and has since been replaced or has expired. In a LAST_WRITE_WINS keyspace,
   * a later write won. In a MERGE keyspace, later changes followed it.
   */
  | 'SUPERSEDED';

/** A row of a change log, as `_LoggedWrite` names it. */
export type _LogRowInput = {
  /** The replica. */
  readonly replica: string;
  /** The number of the row. */
  readonly row: number;
};

/** A key for `Keyspace.pastEntries`. */
export type _PastKeyInput = {
  /** The key. */
  readonly key: string;
  /** The `writtenAtUs` of the key's intents that precede that time, but whose transactions locked other keys after it. */
  readonly laterIntentsUs?: ReadonlyArray<number> | null | undefined;
  /** For each replica that lists one, its first write after that time. Without a time, the write since which the key is deleted there. */
  readonly rows: ReadonlyArray<_LogRowInput>;
  /** The time of the value, in microseconds since 1970. Default: the key's last value, even if it is deleted. */
  readonly timeUs?: number | null | undefined;
};

export type AuditQueryVariables = Exact<{
  first: number;
  after?: string | null | undefined;
  tenant?: string | null | undefined;
}>;


export type AuditQuery = { readonly auditLog: { readonly nodes: ReadonlyArray<{ readonly at: string, readonly lastAt: string, readonly count: number, readonly tenant: string | null, readonly actor: string, readonly role: Role | null, readonly action: string, readonly outcome: string, readonly target: ReadonlyArray<{ readonly name: string, readonly value: string }> }>, readonly pageInfo: { readonly hasNextPage: boolean, readonly endCursor: string | null } } };

export type ClusterQueryVariables = Exact<{ [key: string]: never; }>;


export type ClusterQuery = { readonly cluster: { readonly epoch: number, readonly partitions: number, readonly clockSkewMs: number | null, readonly replicas: ReadonlyArray<{ readonly id: string, readonly region: string | null, readonly zone: string | null, readonly state: ReplicaState, readonly isMember: boolean, readonly ownedPartitions: number, readonly heldPartitions: ReadonlyArray<number>, readonly arrivingPartitions: ReadonlyArray<number>, readonly openHints: number, readonly lagMs: number, readonly reason: string | null, readonly slow: boolean, readonly readLatencyP50Ms: number | null, readonly readLatencyP99Ms: number | null, readonly clockSkewMs: number | null }> } };

export type MoveInProgressQueryVariables = Exact<{ [key: string]: never; }>;


export type MoveInProgressQuery = { readonly topologyChange: { readonly epoch: number, readonly stage: TopologyStage, readonly queued: boolean, readonly paused: boolean, readonly cancelled: boolean, readonly joining: ReadonlyArray<string>, readonly leaving: ReadonlyArray<string>, readonly lost: ReadonlyArray<string>, readonly partitionsMoving: number, readonly done: number | null, readonly keysCopied: number | null, readonly bytesCopied: number | null, readonly minutesLeft: number | null, readonly waitsFor: string | null, readonly notes: ReadonlyArray<string> } | null };

export type StorageQueryVariables = Exact<{
  search?: string | null | undefined;
  first?: number | null | undefined;
}>;


export type StorageQuery = { readonly cluster: { readonly storage: { readonly isComplete: boolean, readonly tenantCount: number, readonly replicas: ReadonlyArray<{ readonly id: string, readonly bytes: number, readonly shareBytes: number }>, readonly tenants: ReadonlyArray<{ readonly name: string, readonly bytes: number | null, readonly replicas: ReadonlyArray<string>, readonly keyspaces: ReadonlyArray<{ readonly name: string, readonly ranges: number, readonly bytes: number | null, readonly replicas: ReadonlyArray<string> }> }> } } };

export type RangesQueryVariables = Exact<{
  tenant: string;
  keyspace: string;
}>;


export type RangesQuery = { readonly cluster: { readonly ranges: ReadonlyArray<{ readonly tenant: string, readonly keyspace: string, readonly from: string, readonly replicas: ReadonlyArray<string>, readonly movingTo: ReadonlyArray<string>, readonly pinned: boolean, readonly bytes: number | null, readonly requestsPerSecond: number | null }> } };

export type RangeFragment = { readonly tenant: string, readonly keyspace: string, readonly from: string, readonly replicas: ReadonlyArray<string>, readonly movingTo: ReadonlyArray<string>, readonly pinned: boolean, readonly bytes: number | null, readonly requestsPerSecond: number | null };

export type MoveFragment = { readonly epoch: number, readonly stage: TopologyStage, readonly queued: boolean, readonly paused: boolean, readonly cancelled: boolean, readonly joining: ReadonlyArray<string>, readonly leaving: ReadonlyArray<string>, readonly lost: ReadonlyArray<string>, readonly partitionsMoving: number, readonly done: number | null, readonly keysCopied: number | null, readonly bytesCopied: number | null, readonly minutesLeft: number | null, readonly waitsFor: string | null, readonly notes: ReadonlyArray<string> };

export type PauseMoveMutationVariables = Exact<{ [key: string]: never; }>;


export type PauseMoveMutation = { readonly move: { readonly epoch: number, readonly stage: TopologyStage, readonly queued: boolean, readonly paused: boolean, readonly cancelled: boolean, readonly joining: ReadonlyArray<string>, readonly leaving: ReadonlyArray<string>, readonly lost: ReadonlyArray<string>, readonly partitionsMoving: number, readonly done: number | null, readonly keysCopied: number | null, readonly bytesCopied: number | null, readonly minutesLeft: number | null, readonly waitsFor: string | null, readonly notes: ReadonlyArray<string> } | null };

export type ResumeMoveMutationVariables = Exact<{ [key: string]: never; }>;


export type ResumeMoveMutation = { readonly move: { readonly epoch: number, readonly stage: TopologyStage, readonly queued: boolean, readonly paused: boolean, readonly cancelled: boolean, readonly joining: ReadonlyArray<string>, readonly leaving: ReadonlyArray<string>, readonly lost: ReadonlyArray<string>, readonly partitionsMoving: number, readonly done: number | null, readonly keysCopied: number | null, readonly bytesCopied: number | null, readonly minutesLeft: number | null, readonly waitsFor: string | null, readonly notes: ReadonlyArray<string> } | null };

export type CancelMoveMutationVariables = Exact<{ [key: string]: never; }>;


export type CancelMoveMutation = { readonly move: { readonly epoch: number, readonly stage: TopologyStage, readonly queued: boolean, readonly paused: boolean, readonly cancelled: boolean, readonly joining: ReadonlyArray<string>, readonly leaving: ReadonlyArray<string>, readonly lost: ReadonlyArray<string>, readonly partitionsMoving: number, readonly done: number | null, readonly keysCopied: number | null, readonly bytesCopied: number | null, readonly minutesLeft: number | null, readonly waitsFor: string | null, readonly notes: ReadonlyArray<string> } | null };

export type LeadersQueryVariables = Exact<{ [key: string]: never; }>;


export type LeadersQuery = { readonly cluster: { readonly leaders: { readonly replicas: ReadonlyArray<{ readonly id: string, readonly partitions: number, readonly moved: boolean }> } } };

export type HealthQueryVariables = Exact<{ [key: string]: never; }>;


export type HealthQuery = { readonly cluster: { readonly health: { readonly status: HealthStatus, readonly headline: string, readonly summary: string, readonly levels: ReadonlyArray<{ readonly level: ConsistencyLevel, readonly reads: KeyAvailability, readonly writes: KeyAvailability }>, readonly nextFailures: ReadonlyArray<{ readonly description: string }>, readonly advice: ReadonlyArray<{ readonly text: string, readonly command: string | null }> } } };

export type ActivityQueryVariables = Exact<{ [key: string]: never; }>;


export type ActivityQuery = { readonly cluster: { readonly activity: { readonly processes: number, readonly intervalSeconds: number, readonly samples: ReadonlyArray<{ readonly startedAt: string, readonly requests: number, readonly serverErrors: number, readonly clientErrors: number, readonly latencyP50Ms: number | null, readonly latencyP99Ms: number | null }> } } };

export type LiveConflictsSubscriptionVariables = Exact<{
  keyspace: string;
}>;


export type LiveConflictsSubscription = { readonly conflicts:
    | { readonly __typename: 'EntryChanged', readonly entry: { readonly key: string, readonly current: { readonly inConflict: boolean } } }
    | { readonly __typename: 'EntryLeft' }
    | { readonly __typename: 'FeedBookmark' }
    | { readonly __typename: 'FeedGap' }
   };

export type ConflictsPageQueryVariables = Exact<{
  keyspace: string;
  first: number;
  after?: string | null | undefined;
}>;


export type ConflictsPageQuery = { readonly conflicts: { readonly nodes: ReadonlyArray<{ readonly key: string }>, readonly pageInfo: { readonly hasNextPage: boolean, readonly endCursor: string | null } } };

export type ConnectModelsQueryVariables = Exact<{ [key: string]: never; }>;


export type ConnectModelsQuery = { readonly models: { readonly json: string } };

export type FindQueryVariables = Exact<{
  keyspace: string;
  index: string;
  equalJson?: ReadonlyArray<string | null | undefined> | string | null | undefined;
  fromJson?: string | null | undefined;
  toJson?: string | null | undefined;
  prefix?: string | null | undefined;
  first?: number | null | undefined;
  after?: string | null | undefined;
  last?: number | null | undefined;
  before?: string | null | undefined;
  consistency?: ConsistencyLevel | null | undefined;
}>;


export type FindQuery = { readonly find: { readonly receipt: { readonly level: ConsistencyLevel | null, readonly region: string | null, readonly stalenessMs: number | null, readonly replicationFactor: number, readonly required: number, readonly answered: number, readonly stale: number, readonly repaired: number, readonly hinted: number, readonly overlapping: boolean, readonly leader: string | null, readonly elapsedMs: number, readonly replicas: ReadonlyArray<{ readonly replica: string, readonly region: string | null, readonly zone: string | null, readonly role: ReplicaRole, readonly status: ReplicaStatus, readonly elapsedMs: number | null, readonly reason: string | null }> }, readonly nodes: ReadonlyArray<{ readonly key: string, readonly current: { readonly revision: string, readonly exists: boolean, readonly inConflict: boolean, readonly updatedAt: string | null, readonly expiresAt: string | null, readonly context: string, readonly siblings: ReadonlyArray<{ readonly dot: string, readonly writtenAt: string, readonly expiresAt: string | null, readonly json: string | null }> } }>, readonly pageInfo: { readonly hasNextPage: boolean, readonly hasPreviousPage: boolean, readonly startCursor: string | null, readonly endCursor: string | null } } };

export type RangeQueryVariables = Exact<{
  keyspace: string;
  prefix?: string | null | undefined;
  first?: number | null | undefined;
  after?: string | null | undefined;
  last?: number | null | undefined;
  before?: string | null | undefined;
  consistency?: ConsistencyLevel | null | undefined;
}>;


export type RangeQuery = { readonly range: { readonly nodes: ReadonlyArray<{ readonly key: string, readonly current: { readonly revision: string, readonly exists: boolean, readonly inConflict: boolean, readonly updatedAt: string | null, readonly expiresAt: string | null, readonly context: string, readonly siblings: ReadonlyArray<{ readonly dot: string, readonly writtenAt: string, readonly expiresAt: string | null, readonly json: string | null }> } }>, readonly pageInfo: { readonly hasNextPage: boolean, readonly hasPreviousPage: boolean, readonly startCursor: string | null, readonly endCursor: string | null } } };

export type RowsByKeyQueryVariables = Exact<{
  keyspace: string;
  keys: ReadonlyArray<string> | string;
  consistency?: ConsistencyLevel | null | undefined;
}>;


export type RowsByKeyQuery = { readonly getMany: { readonly entries: ReadonlyArray<{ readonly key: string, readonly current: { readonly revision: string, readonly exists: boolean, readonly inConflict: boolean, readonly updatedAt: string | null, readonly expiresAt: string | null, readonly context: string, readonly siblings: ReadonlyArray<{ readonly dot: string, readonly writtenAt: string, readonly expiresAt: string | null, readonly json: string | null }> } }> } };

export type KeyRangeQueryVariables = Exact<{
  keyspace: string;
  prefix?: string | null | undefined;
  first?: number | null | undefined;
  after?: string | null | undefined;
}>;


export type KeyRangeQuery = { readonly range: { readonly nodes: ReadonlyArray<{ readonly key: string, readonly current: { readonly revision: string, readonly inConflict: boolean, readonly updatedAt: string | null, readonly siblings: ReadonlyArray<{ readonly dot: string }> } }>, readonly pageInfo: { readonly hasNextPage: boolean, readonly hasPreviousPage: boolean, readonly startCursor: string | null, readonly endCursor: string | null } } };

export type RowsFragment = { readonly nodes: ReadonlyArray<{ readonly key: string, readonly current: { readonly revision: string, readonly exists: boolean, readonly inConflict: boolean, readonly updatedAt: string | null, readonly expiresAt: string | null, readonly context: string, readonly siblings: ReadonlyArray<{ readonly dot: string, readonly writtenAt: string, readonly expiresAt: string | null, readonly json: string | null }> } }>, readonly pageInfo: { readonly hasNextPage: boolean, readonly hasPreviousPage: boolean, readonly startCursor: string | null, readonly endCursor: string | null } };

export type CursorsFragment = { readonly hasNextPage: boolean, readonly hasPreviousPage: boolean, readonly startCursor: string | null, readonly endCursor: string | null };

export type ModelShapesQueryVariables = Exact<{ [key: string]: never; }>;


export type ModelShapesQuery = { readonly models: { readonly json: string } };

export type IndexesQueryVariables = Exact<{
  keyspace: string;
}>;


export type IndexesQuery = { readonly keyspace: { readonly indexes: ReadonlyArray<{ readonly name: string, readonly fields: ReadonlyArray<string>, readonly unique: boolean, readonly caseInsensitiveFields: ReadonlyArray<string>, readonly accentInsensitiveFields: ReadonlyArray<string>, readonly wordFields: ReadonlyArray<string>, readonly decimalFields: ReadonlyArray<string>, readonly state: IndexState }> } | null };

export type IndexDefinitionFragment = { readonly name: string, readonly fields: ReadonlyArray<string>, readonly unique: boolean, readonly caseInsensitiveFields: ReadonlyArray<string>, readonly accentInsensitiveFields: ReadonlyArray<string>, readonly wordFields: ReadonlyArray<string>, readonly decimalFields: ReadonlyArray<string>, readonly state: IndexState };

export type IndexFailuresQueryVariables = Exact<{
  keyspace: string;
}>;


export type IndexFailuresQuery = { readonly keyspace: { readonly indexes: ReadonlyArray<{ readonly name: string, readonly failure: { readonly hasMore: boolean, readonly violations: ReadonlyArray<{ readonly key: string, readonly existingKey: string | null, readonly reason: SkipReason | null }> } | null }> } | null };

export type IndexProgressQueryVariables = Exact<{
  keyspace: string;
}>;


export type IndexProgressQuery = { readonly keyspace: { readonly indexes: ReadonlyArray<{ readonly name: string, readonly progress: number }> } | null };

export type SkippedCountsQueryVariables = Exact<{
  keyspace: string;
}>;


export type SkippedCountsQuery = { readonly keyspace: { readonly indexes: ReadonlyArray<{ readonly name: string, readonly skipped: ReadonlyArray<{ readonly reason: SkipReason, readonly keys: number }> }> } | null };

export type SampleValuesQueryVariables = Exact<{
  keyspace: string;
}>;


export type SampleValuesQuery = { readonly range: { readonly nodes: ReadonlyArray<{ readonly current: { readonly siblings: ReadonlyArray<{ readonly json: string | null }> } }> } };

export type SkippedKeysQueryVariables = Exact<{
  keyspace: string;
  index: string;
  reason?: SkipReason | null | undefined;
  after?: string | null | undefined;
}>;


export type SkippedKeysQuery = { readonly skippedKeys: { readonly hasNextPage: boolean, readonly endCursor: string | null, readonly nodes: ReadonlyArray<{ readonly key: string, readonly reason: SkipReason }> } };

export type VerifyIndexQueryVariables = Exact<{
  keyspace: string;
  index: string;
  after?: string | null | undefined;
}>;


export type VerifyIndexQuery = { readonly verifyIndex: { readonly checked: number, readonly unclaimedKeys: ReadonlyArray<string>, readonly uncheckedReplicas: ReadonlyArray<string>, readonly hasNextPage: boolean, readonly endCursor: string | null, readonly differences: ReadonlyArray<{ readonly replica: string, readonly key: string, readonly problem: IndexProblem }>, readonly violations: ReadonlyArray<{ readonly key: string, readonly existingKey: string | null }> } };

export type CreateIndexMutationVariables = Exact<{
  keyspace: string;
  input: IndexInput;
}>;


export type CreateIndexMutation = { readonly createIndex: { readonly name: string } };

export type DropIndexMutationVariables = Exact<{
  keyspace: string;
  name: string;
}>;


export type DropIndexMutation = { readonly dropIndex: boolean };

export type JobsQueryVariables = Exact<{ [key: string]: never; }>;


export type JobsQuery = { readonly tenant: { readonly jobs: ReadonlyArray<{ readonly id: string, readonly keyspaces: ReadonlyArray<string>, readonly description: string, readonly progress: number | null, readonly processed: number | null, readonly backlog: number | null, readonly isBacklogExact: boolean | null, readonly obstacle: string | null }> } };

export type HistoryQueryVariables = Exact<{
  keyspace: string;
  key: string;
  minutes: number;
}>;


export type HistoryQuery = { readonly history: { readonly complete: boolean, readonly versions: ReadonlyArray<{ readonly replacedAt: string | null, readonly transactionId: string | null, readonly version: { readonly dot: string, readonly deleted: boolean, readonly writtenAt: string, readonly expiresAt: string | null, readonly json: string | null } }> } };

export type ListedKeyspaceFragment = { readonly name: string, readonly storesModel: boolean, readonly conflicts: ConflictPolicy, readonly partitioner: Partitioner, readonly replicationFactor: number, readonly defaultReadLevel: ConsistencyLevel, readonly defaultWriteLevel: ConsistencyLevel, readonly minimumReadLevel: ConsistencyLevel, readonly minimumWriteLevel: ConsistencyLevel, readonly maxValueBytes: number, readonly defaultTtlSeconds: number | null, readonly regions: ReadonlyArray<{ readonly region: string }> };

export type KeyspacesQueryVariables = Exact<{ [key: string]: never; }>;


export type KeyspacesQuery = { readonly keyspaces: ReadonlyArray<{ readonly name: string, readonly storesModel: boolean, readonly conflicts: ConflictPolicy, readonly partitioner: Partitioner, readonly replicationFactor: number, readonly defaultReadLevel: ConsistencyLevel, readonly defaultWriteLevel: ConsistencyLevel, readonly minimumReadLevel: ConsistencyLevel, readonly minimumWriteLevel: ConsistencyLevel, readonly maxValueBytes: number, readonly defaultTtlSeconds: number | null, readonly regions: ReadonlyArray<{ readonly region: string }> }> };

export type OneKeyspaceQueryVariables = Exact<{
  name: string;
}>;


export type OneKeyspaceQuery = { readonly keyspace: { readonly name: string, readonly storesModel: boolean, readonly conflicts: ConflictPolicy, readonly partitioner: Partitioner, readonly replicationFactor: number, readonly defaultReadLevel: ConsistencyLevel, readonly defaultWriteLevel: ConsistencyLevel, readonly minimumReadLevel: ConsistencyLevel, readonly minimumWriteLevel: ConsistencyLevel, readonly maxValueBytes: number, readonly defaultTtlSeconds: number | null, readonly regions: ReadonlyArray<{ readonly region: string }> } | null };

export type PolicyQueryVariables = Exact<{
  keyspace: string;
}>;


export type PolicyQuery = { readonly keyspace: { readonly conflicts: ConflictPolicy, readonly minimumReadLevel: ConsistencyLevel } | null };

export type ValuesQueryVariables = Exact<{
  keyspace: string;
  keys: ReadonlyArray<string> | string;
}>;


export type ValuesQuery = { readonly getMany: { readonly entries: ReadonlyArray<{ readonly key: string, readonly current: { readonly revision: string, readonly siblings: ReadonlyArray<{ readonly json: string | null }> } }> } };

export type KeyQueryVariables = Exact<{
  keyspace: string;
  key: string;
  consistency?: ConsistencyLevel | null | undefined;
}>;


export type KeyQuery = { readonly get: { readonly entry: { readonly current: { readonly revision: string, readonly exists: boolean, readonly inConflict: boolean, readonly updatedAt: string | null, readonly expiresAt: string | null, readonly context: string, readonly siblings: ReadonlyArray<{ readonly dot: string, readonly writtenAt: string, readonly expiresAt: string | null, readonly json: string | null }> } }, readonly receipt: { readonly level: ConsistencyLevel | null, readonly region: string | null, readonly stalenessMs: number | null, readonly replicationFactor: number, readonly required: number, readonly answered: number, readonly stale: number, readonly repaired: number, readonly hinted: number, readonly overlapping: boolean, readonly leader: string | null, readonly elapsedMs: number, readonly replicas: ReadonlyArray<{ readonly replica: string, readonly region: string | null, readonly zone: string | null, readonly role: ReplicaRole, readonly status: ReplicaStatus, readonly elapsedMs: number | null, readonly reason: string | null }> } } };

export type StateFragment = { readonly revision: string, readonly exists: boolean, readonly inConflict: boolean, readonly updatedAt: string | null, readonly expiresAt: string | null, readonly context: string, readonly siblings: ReadonlyArray<{ readonly dot: string, readonly writtenAt: string, readonly expiresAt: string | null, readonly json: string | null }> };

export type ReceiptFragment = { readonly level: ConsistencyLevel | null, readonly region: string | null, readonly stalenessMs: number | null, readonly replicationFactor: number, readonly required: number, readonly answered: number, readonly stale: number, readonly repaired: number, readonly hinted: number, readonly overlapping: boolean, readonly leader: string | null, readonly elapsedMs: number, readonly replicas: ReadonlyArray<{ readonly replica: string, readonly region: string | null, readonly zone: string | null, readonly role: ReplicaRole, readonly status: ReplicaStatus, readonly elapsedMs: number | null, readonly reason: string | null }> };

export type CopiesQueryVariables = Exact<{
  keyspace: string;
  key: string;
}>;


export type CopiesQuery = { readonly copies: ReadonlyArray<{ readonly replica: string, readonly region: string | null, readonly zone: string | null, readonly status: ReplicaStatus, readonly elapsedMs: number | null, readonly reason: string | null, readonly incarnation: string, readonly versions: ReadonlyArray<{ readonly dot: string, readonly deleted: boolean, readonly writtenAt: string }> | null, readonly seen: ReadonlyArray<{ readonly actor: string, readonly counter: number }> | null }> };

export type PutMutationVariables = Exact<{
  keyspace: string;
  key: string;
  json: string;
  context?: string | null | undefined;
  consistency: ConsistencyLevel;
  ttlSeconds?: number | null | undefined;
  keepExpiry?: boolean | null | undefined;
  idempotencyKey?: string | null | undefined;
}>;


export type PutMutation = { readonly put: { readonly entry: { readonly current: { readonly revision: string, readonly exists: boolean, readonly inConflict: boolean, readonly updatedAt: string | null, readonly expiresAt: string | null, readonly context: string, readonly siblings: ReadonlyArray<{ readonly dot: string, readonly writtenAt: string, readonly expiresAt: string | null, readonly json: string | null }> } }, readonly receipt: { readonly level: ConsistencyLevel | null, readonly region: string | null, readonly stalenessMs: number | null, readonly replicationFactor: number, readonly required: number, readonly answered: number, readonly stale: number, readonly repaired: number, readonly hinted: number, readonly overlapping: boolean, readonly leader: string | null, readonly elapsedMs: number, readonly replicas: ReadonlyArray<{ readonly replica: string, readonly region: string | null, readonly zone: string | null, readonly role: ReplicaRole, readonly status: ReplicaStatus, readonly elapsedMs: number | null, readonly reason: string | null }> } } };

export type CompareAndSetMutationVariables = Exact<{
  keyspace: string;
  key: string;
  json?: string | null | undefined;
  expect: Expectation;
  ttlSeconds?: number | null | undefined;
  keepExpiry?: boolean | null | undefined;
  idempotencyKey?: string | null | undefined;
}>;


export type CompareAndSetMutation = { readonly compareAndSet: { readonly applied: boolean, readonly entry: { readonly current: { readonly revision: string, readonly exists: boolean, readonly inConflict: boolean, readonly updatedAt: string | null, readonly expiresAt: string | null, readonly context: string, readonly siblings: ReadonlyArray<{ readonly dot: string, readonly writtenAt: string, readonly expiresAt: string | null, readonly json: string | null }> } }, readonly receipt: { readonly level: ConsistencyLevel | null, readonly region: string | null, readonly stalenessMs: number | null, readonly replicationFactor: number, readonly required: number, readonly answered: number, readonly stale: number, readonly repaired: number, readonly hinted: number, readonly overlapping: boolean, readonly leader: string | null, readonly elapsedMs: number, readonly replicas: ReadonlyArray<{ readonly replica: string, readonly region: string | null, readonly zone: string | null, readonly role: ReplicaRole, readonly status: ReplicaStatus, readonly elapsedMs: number | null, readonly reason: string | null }> } } };

export type DeleteMutationVariables = Exact<{
  keyspace: string;
  key: string;
  context?: string | null | undefined;
  consistency: ConsistencyLevel;
  idempotencyKey?: string | null | undefined;
}>;


export type DeleteMutation = { readonly delete: { readonly entry: { readonly current: { readonly revision: string, readonly exists: boolean, readonly inConflict: boolean, readonly updatedAt: string | null, readonly expiresAt: string | null, readonly context: string, readonly siblings: ReadonlyArray<{ readonly dot: string, readonly writtenAt: string, readonly expiresAt: string | null, readonly json: string | null }> } }, readonly receipt: { readonly level: ConsistencyLevel | null, readonly region: string | null, readonly stalenessMs: number | null, readonly replicationFactor: number, readonly required: number, readonly answered: number, readonly stale: number, readonly repaired: number, readonly hinted: number, readonly overlapping: boolean, readonly leader: string | null, readonly elapsedMs: number, readonly replicas: ReadonlyArray<{ readonly replica: string, readonly region: string | null, readonly zone: string | null, readonly role: ReplicaRole, readonly status: ReplicaStatus, readonly elapsedMs: number | null, readonly reason: string | null }> } } };

export type ChangesSubscriptionVariables = Exact<{
  keyspace: string;
  key?: string | null | undefined;
  prefix?: string | null | undefined;
  index?: string | null | undefined;
  equalJson?: ReadonlyArray<string | null | undefined> | string | null | undefined;
  fromJson?: string | null | undefined;
  toJson?: string | null | undefined;
}>;


export type ChangesSubscription = { readonly changes:
    | { readonly __typename: 'EntryChanged' }
    | { readonly __typename: 'EntryLeft' }
    | { readonly __typename: 'FeedBookmark' }
    | { readonly __typename: 'FeedGap', readonly reason: string }
   };

export type ResolveWriteMutationVariables = Exact<{
  keyspace: string;
  key: string;
  writeId: string | number;
}>;


export type ResolveWriteMutation = { readonly resolveWrite: WriteResolution };

export type KeyspaceSettingsFragment = { readonly name: string, readonly version: string, readonly storesModel: boolean, readonly configured: boolean, readonly conflicts: ConflictPolicy, readonly resolve: ResolveRule, readonly strictContext: boolean, readonly partitioner: Partitioner, readonly replication: Replication, readonly leaderRegion: string | null, readonly replicationFactor: number, readonly targetReplicationFactor: number | null, readonly defaultReadLevel: ConsistencyLevel, readonly defaultWriteLevel: ConsistencyLevel, readonly minimumReadLevel: ConsistencyLevel, readonly minimumWriteLevel: ConsistencyLevel, readonly maxValueBytes: number, readonly maxSiblings: number, readonly defaultTtlSeconds: number | null, readonly defaultMaxStalenessMs: number | null, readonly regions: ReadonlyArray<{ readonly region: string, readonly copies: number }>, readonly targetRegions: ReadonlyArray<{ readonly region: string, readonly copies: number }> | null };

export type KeyspaceNamesQueryVariables = Exact<{ [key: string]: never; }>;


export type KeyspaceNamesQuery = { readonly keyspaces: ReadonlyArray<{ readonly name: string }> };

export type KeyspaceListQueryVariables = Exact<{ [key: string]: never; }>;


export type KeyspaceListQuery = { readonly keyspaces: ReadonlyArray<{ readonly name: string, readonly storesModel: boolean, readonly configured: boolean, readonly conflicts: ConflictPolicy, readonly replicationFactor: number, readonly defaultReadLevel: ConsistencyLevel, readonly defaultWriteLevel: ConsistencyLevel }> };

export type KeyspaceDetailsQueryVariables = Exact<{
  name: string;
  withRules: boolean;
}>;


export type KeyspaceDetailsQuery = { readonly keyspace: { readonly name: string, readonly version: string, readonly storesModel: boolean, readonly configured: boolean, readonly conflicts: ConflictPolicy, readonly resolve: ResolveRule, readonly strictContext: boolean, readonly partitioner: Partitioner, readonly replication: Replication, readonly leaderRegion: string | null, readonly replicationFactor: number, readonly targetReplicationFactor: number | null, readonly defaultReadLevel: ConsistencyLevel, readonly defaultWriteLevel: ConsistencyLevel, readonly minimumReadLevel: ConsistencyLevel, readonly minimumWriteLevel: ConsistencyLevel, readonly maxValueBytes: number, readonly maxSiblings: number, readonly defaultTtlSeconds: number | null, readonly defaultMaxStalenessMs: number | null, readonly indexes: ReadonlyArray<{ readonly name: string }>, readonly rules?: ReadonlyArray<{ readonly keys: string }>, readonly regions: ReadonlyArray<{ readonly region: string, readonly copies: number }>, readonly targetRegions: ReadonlyArray<{ readonly region: string, readonly copies: number }> | null } | null };

export type LatestKeyspaceSettingsQueryVariables = Exact<{ [key: string]: never; }>;


export type LatestKeyspaceSettingsQuery = { readonly keyspaces: ReadonlyArray<{ readonly name: string, readonly version: string, readonly storesModel: boolean, readonly configured: boolean, readonly conflicts: ConflictPolicy, readonly resolve: ResolveRule, readonly strictContext: boolean, readonly partitioner: Partitioner, readonly replication: Replication, readonly leaderRegion: string | null, readonly replicationFactor: number, readonly targetReplicationFactor: number | null, readonly defaultReadLevel: ConsistencyLevel, readonly defaultWriteLevel: ConsistencyLevel, readonly minimumReadLevel: ConsistencyLevel, readonly minimumWriteLevel: ConsistencyLevel, readonly maxValueBytes: number, readonly maxSiblings: number, readonly defaultTtlSeconds: number | null, readonly defaultMaxStalenessMs: number | null, readonly regions: ReadonlyArray<{ readonly region: string, readonly copies: number }>, readonly targetRegions: ReadonlyArray<{ readonly region: string, readonly copies: number }> | null }> };

export type CreateKeyspaceMutationVariables = Exact<{
  input: CreateKeyspaceInput;
}>;


export type CreateKeyspaceMutation = { readonly createKeyspace: { readonly name: string } };

export type UpdateKeyspaceMutationVariables = Exact<{
  name: string;
  input: UpdateKeyspaceInput;
}>;


export type UpdateKeyspaceMutation = { readonly updateKeyspace: { readonly name: string } };

export type DropKeyspaceMutationVariables = Exact<{
  name: string;
}>;


export type DropKeyspaceMutation = { readonly dropKeyspace: boolean };

export type LevelStatisticsQueryVariables = Exact<{
  keyspace: string;
}>;


export type LevelStatisticsQuery = { readonly keyspace: { readonly name: string, readonly replicationFactor: number, readonly leaderRegion: string | null, readonly defaultReadLevel: ConsistencyLevel, readonly defaultWriteLevel: ConsistencyLevel, readonly regions: ReadonlyArray<{ readonly region: string, readonly copies: number }>, readonly targetRegions: ReadonlyArray<{ readonly region: string, readonly copies: number }> | null, readonly levelStatistics: ReadonlyArray<{ readonly operation: ConsistencyLevelOperation, readonly level: ConsistencyLevel | null, readonly requests: number, readonly latencyP50Ms: number, readonly latencyP99Ms: number, readonly comparedReads: number, readonly staleReads: number, readonly staleShare: number | null }> } | null };

export type LevelRowFragment = { readonly operation: ConsistencyLevelOperation, readonly level: ConsistencyLevel | null, readonly requests: number, readonly latencyP50Ms: number, readonly latencyP99Ms: number, readonly comparedReads: number, readonly staleReads: number, readonly staleShare: number | null };

export type ModelListQueryVariables = Exact<{ [key: string]: never; }>;


export type ModelListQuery = { readonly models: { readonly version: number, readonly json: string } };

export type PushedSchemaQueryVariables = Exact<{ [key: string]: never; }>;


export type PushedSchemaQuery = { readonly pushedSchema: { readonly version: number, readonly sdl: string } | null };

export type WritePlansQueryVariables = Exact<{ [key: string]: never; }>;


export type WritePlansQuery = { readonly pushedSchema: { readonly writes: ReadonlyArray<{ readonly model: string, readonly operation: AccessOperation, readonly summary: string, readonly fix: string | null }>, readonly upserts: ReadonlyArray<{ readonly model: string, readonly summary: string, readonly fix: string | null }>, readonly cutOffLookups: ReadonlyArray<{ readonly model: string, readonly summary: string, readonly fix: string }> } | null };

export type PushSchemaMutationVariables = Exact<{
  sdl: string;
  expectedVersion: number;
  dryRun: boolean;
  force: boolean;
  fromVersion?: number | null | undefined;
}>;


export type PushSchemaMutation = { readonly pushSchema: { readonly version: number, readonly preparing: ReadonlyArray<string>, readonly changes: ReadonlyArray<{ readonly description: string, readonly breaking: boolean }>, readonly warnings: ReadonlyArray<{ readonly message: string, readonly hint: string, readonly line: number, readonly column: number }>, readonly writes: ReadonlyArray<{ readonly model: string, readonly operation: AccessOperation, readonly summary: string, readonly fix: string | null }>, readonly upserts: ReadonlyArray<{ readonly model: string, readonly summary: string, readonly fix: string | null }>, readonly cutOffLookups: ReadonlyArray<{ readonly model: string, readonly summary: string, readonly fix: string }>, readonly building: ReadonlyArray<{ readonly keyspace: string, readonly name: string }> } };

export type SchemaHistoryQueryVariables = Exact<{ [key: string]: never; }>;


export type SchemaHistoryQuery = { readonly pushedSchema: { readonly history: ReadonlyArray<{ readonly version: number, readonly pushedAt: string | null, readonly author: string | null }> } | null };

export type SchemaVersionQueryVariables = Exact<{
  version: number;
}>;


export type SchemaVersionQuery = { readonly pushedSchema: { readonly history: ReadonlyArray<{ readonly sdl: string }> } | null };

export type ParentsQueryVariables = Exact<{
  keyspace: string;
  keys: ReadonlyArray<string> | string;
  consistency: ConsistencyLevel;
}>;


export type ParentsQuery = { readonly getMany: { readonly entries: ReadonlyArray<{ readonly key: string, readonly current: { readonly exists: boolean, readonly updatedAt: string | null } }> } };

export type RestoreParentMutationVariables = Exact<{
  keyspace: string;
  key: string;
  json?: string | null | undefined;
  expect: Expectation;
  ttlSeconds?: number | null | undefined;
  idempotencyKey?: string | null | undefined;
}>;


export type RestoreParentMutation = { readonly compareAndSet: { readonly applied: boolean, readonly entry: { readonly current: { readonly revision: string, readonly exists: boolean, readonly inConflict: boolean, readonly updatedAt: string | null, readonly expiresAt: string | null, readonly context: string, readonly siblings: ReadonlyArray<{ readonly dot: string, readonly writtenAt: string, readonly expiresAt: string | null, readonly json: string | null }> } }, readonly receipt: { readonly level: ConsistencyLevel | null, readonly region: string | null, readonly stalenessMs: number | null, readonly replicationFactor: number, readonly required: number, readonly answered: number, readonly stale: number, readonly repaired: number, readonly hinted: number, readonly overlapping: boolean, readonly leader: string | null, readonly elapsedMs: number, readonly replicas: ReadonlyArray<{ readonly replica: string, readonly region: string | null, readonly zone: string | null, readonly role: ReplicaRole, readonly status: ReplicaStatus, readonly elapsedMs: number | null, readonly reason: string | null }> } } };

export type WritesSinceQueryVariables = Exact<{
  keyspace: string;
  key: string;
  time: string;
  after?: string | null | undefined;
}>;


export type WritesSinceQuery = { readonly keyspace: { readonly writesSince: { readonly endCursor: string | null, readonly unreadReplicas: ReadonlyArray<string>, readonly problem: string | null, readonly writes: ReadonlyArray<{ readonly replica: string, readonly row: number | null, readonly writtenAtUs: number }> } } | null };

export type PastEntryQueryVariables = Exact<{
  keyspace: string;
  key: _PastKeyInput;
}>;


export type PastEntryQuery = { readonly keyspace: { readonly pastEntries: ReadonlyArray<{ readonly versions: ReadonlyArray<{ readonly expiresAt: string | null, readonly json: string | null }> | null }> } | null };

export type RulesQueryVariables = Exact<{
  keyspace: string;
}>;


export type RulesQuery = { readonly keyspace: { readonly rules: ReadonlyArray<{ readonly keys: string, readonly allow: ReadonlyArray<AccessOperation>, readonly when: string | null }> } | null };

export type RuleFragment = { readonly keys: string, readonly allow: ReadonlyArray<AccessOperation>, readonly when: string | null };

export type SaveRulesMutationVariables = Exact<{
  keyspace: string;
  input: UpdateKeyspaceInput;
}>;


export type SaveRulesMutation = { readonly updateKeyspace: { readonly rules: ReadonlyArray<{ readonly keys: string, readonly allow: ReadonlyArray<AccessOperation>, readonly when: string | null }> } };

export type CheckAccessQueryVariables = Exact<{
  keyspace: string;
  key: string;
  operation: AccessOperation;
  claimsJson?: string | null | undefined;
  json?: string | null | undefined;
  rules: ReadonlyArray<AccessRuleInput> | AccessRuleInput;
}>;


export type CheckAccessQuery = { readonly checkAccess: { readonly allowed: boolean, readonly rules: ReadonlyArray<{ readonly index: number, readonly allowed: boolean, readonly error: string | null, readonly rule: { readonly keys: string, readonly allow: ReadonlyArray<AccessOperation>, readonly when: string | null }, readonly lookups: ReadonlyArray<{ readonly keyspace: string, readonly key: string, readonly exists: boolean }> }> } };

export type CallerQueryVariables = Exact<{ [key: string]: never; }>;


export type CallerQuery = { readonly caller: { readonly tenant: string, readonly role: Role, readonly credential: string, readonly keyspaces: ReadonlyArray<string> | null, readonly expiresAt: string | null } };

export type TenantsQueryVariables = Exact<{ [key: string]: never; }>;


export type TenantsQuery = { readonly tenants: ReadonlyArray<{ readonly name: string, readonly createdAt: string, readonly quota: { readonly requestsPerSecond: number | null, readonly costPerSecond: number | null, readonly storedBytes: number | null, readonly keys: number | null, readonly keyspaces: number | null, readonly indexes: number | null, readonly valueBytes: number | null, readonly concurrentRequests: number | null, readonly sockets: number | null, readonly subscriptions: number | null, readonly userRequestsPerSecond: number | null, readonly userSubscriptions: number | null, readonly documentTokens: number | null, readonly documentDepth: number | null, readonly documentCost: number | null, readonly weight: number | null, readonly allowedLevels: ReadonlyArray<ConsistencyLevel> }, readonly usage: { readonly requestsPerSecond: number, readonly costPerSecond: number, readonly storedBytes: number, readonly keys: number, readonly keyspaces: number, readonly indexes: number, readonly concurrentRequests: number, readonly sockets: number, readonly subscriptions: number, readonly refused: number } }> };

export type OwnTenantQueryVariables = Exact<{ [key: string]: never; }>;


export type OwnTenantQuery = { readonly tenant: { readonly name: string, readonly createdAt: string, readonly quota: { readonly requestsPerSecond: number | null, readonly costPerSecond: number | null, readonly storedBytes: number | null, readonly keys: number | null, readonly keyspaces: number | null, readonly indexes: number | null, readonly valueBytes: number | null, readonly concurrentRequests: number | null, readonly sockets: number | null, readonly subscriptions: number | null, readonly userRequestsPerSecond: number | null, readonly userSubscriptions: number | null, readonly documentTokens: number | null, readonly documentDepth: number | null, readonly documentCost: number | null, readonly weight: number | null, readonly allowedLevels: ReadonlyArray<ConsistencyLevel> }, readonly usage: { readonly requestsPerSecond: number, readonly costPerSecond: number, readonly storedBytes: number, readonly keys: number, readonly keyspaces: number, readonly indexes: number, readonly concurrentRequests: number, readonly sockets: number, readonly subscriptions: number, readonly refused: number } } };

export type UseFragment = { readonly name: string, readonly createdAt: string, readonly quota: { readonly requestsPerSecond: number | null, readonly costPerSecond: number | null, readonly storedBytes: number | null, readonly keys: number | null, readonly keyspaces: number | null, readonly indexes: number | null, readonly valueBytes: number | null, readonly concurrentRequests: number | null, readonly sockets: number | null, readonly subscriptions: number | null, readonly userRequestsPerSecond: number | null, readonly userSubscriptions: number | null, readonly documentTokens: number | null, readonly documentDepth: number | null, readonly documentCost: number | null, readonly weight: number | null, readonly allowedLevels: ReadonlyArray<ConsistencyLevel> }, readonly usage: { readonly requestsPerSecond: number, readonly costPerSecond: number, readonly storedBytes: number, readonly keys: number, readonly keyspaces: number, readonly indexes: number, readonly concurrentRequests: number, readonly sockets: number, readonly subscriptions: number, readonly refused: number } };

export type OwnKeysQueryVariables = Exact<{ [key: string]: never; }>;


export type OwnKeysQuery = { readonly tenant: { readonly apiKeys: ReadonlyArray<{ readonly prefix: string, readonly name: string | null, readonly role: Role, readonly keyspaces: ReadonlyArray<string> | null, readonly createdAt: string, readonly expiresAt: string | null, readonly revokedAt: string | null }> } };

export type AllKeysQueryVariables = Exact<{ [key: string]: never; }>;


export type AllKeysQuery = { readonly tenants: ReadonlyArray<{ readonly name: string, readonly apiKeys: ReadonlyArray<{ readonly prefix: string, readonly name: string | null, readonly role: Role, readonly keyspaces: ReadonlyArray<string> | null, readonly createdAt: string, readonly expiresAt: string | null, readonly revokedAt: string | null }> }> };

export type ApiKeyFragment = { readonly prefix: string, readonly name: string | null, readonly role: Role, readonly keyspaces: ReadonlyArray<string> | null, readonly createdAt: string, readonly expiresAt: string | null, readonly revokedAt: string | null };

export type CreateTenantMutationVariables = Exact<{
  name: string;
}>;


export type CreateTenantMutation = { readonly createTenant: { readonly name: string } };

export type SetQuotaMutationVariables = Exact<{
  name: string;
  quota: QuotaInput;
}>;


export type SetQuotaMutation = { readonly updateTenant: { readonly name: string } };

export type CreateKeyMutationVariables = Exact<{
  tenant: string;
  name?: string | null | undefined;
  role: Role;
  keyspaces?: ReadonlyArray<string> | string | null | undefined;
  expiresAt?: string | null | undefined;
}>;


export type CreateKeyMutation = { readonly createApiKey: { readonly secret: string } };

export type RevokeKeyMutationVariables = Exact<{
  prefix: string;
}>;


export type RevokeKeyMutation = { readonly revokeApiKey: boolean };

export type OwnProvidersQueryVariables = Exact<{ [key: string]: never; }>;


export type OwnProvidersQuery = { readonly tenant: { readonly identityProviders: ReadonlyArray<{ readonly issuer: string, readonly audience: string | null, readonly jwksUrl: string | null, readonly keyCount: number, readonly hasSecret: boolean, readonly requiredClaims: string | null, readonly refusedClaims: string | null, readonly isConfigured: boolean }> } };

export type AllProvidersQueryVariables = Exact<{ [key: string]: never; }>;


export type AllProvidersQuery = { readonly tenants: ReadonlyArray<{ readonly name: string, readonly identityProviders: ReadonlyArray<{ readonly issuer: string, readonly audience: string | null, readonly jwksUrl: string | null, readonly keyCount: number, readonly hasSecret: boolean, readonly requiredClaims: string | null, readonly refusedClaims: string | null, readonly isConfigured: boolean }> }> };

export type ProviderFragment = { readonly issuer: string, readonly audience: string | null, readonly jwksUrl: string | null, readonly keyCount: number, readonly hasSecret: boolean, readonly requiredClaims: string | null, readonly refusedClaims: string | null, readonly isConfigured: boolean };

export type TopologyStateQueryVariables = Exact<{ [key: string]: never; }>;


export type TopologyStateQuery = { readonly cluster: { readonly epoch: number, readonly replicas: ReadonlyArray<{ readonly id: string, readonly region: string | null, readonly zone: string | null, readonly state: ReplicaState, readonly reason: string | null, readonly isMember: boolean, readonly ownedPartitions: number }> }, readonly topologyChange: { readonly epoch: number, readonly stage: TopologyStage, readonly queued: boolean, readonly paused: boolean, readonly cancelled: boolean, readonly joining: ReadonlyArray<string>, readonly leaving: ReadonlyArray<string>, readonly lost: ReadonlyArray<string>, readonly partitionsMoving: number, readonly done: number | null, readonly keysCopied: number | null, readonly bytesCopied: number | null, readonly minutesLeft: number | null, readonly waitsFor: string | null, readonly notes: ReadonlyArray<string> } | null };

export type TopologyReplicaFragment = { readonly id: string, readonly region: string | null, readonly zone: string | null, readonly state: ReplicaState, readonly reason: string | null, readonly isMember: boolean, readonly ownedPartitions: number };

export type PlanTopologyQueryVariables = Exact<{
  add: ReadonlyArray<string | number> | string | number;
  remove: ReadonlyArray<string | number> | string | number;
  replace: ReadonlyArray<ReplacementInput> | ReplacementInput;
  acceptLoss: boolean;
}>;


export type PlanTopologyQuery = { readonly topologyPlan: { readonly id: string, readonly epoch: number, readonly expiresAt: string, readonly keys: number, readonly keysMoving: number, readonly bytesMoving: number, readonly minutes: number, readonly maxMinutes: number, readonly lost: ReadonlyArray<string>, readonly notes: ReadonlyArray<string>, readonly replicas: ReadonlyArray<{ readonly id: string, readonly region: string | null, readonly zone: string | null, readonly partitionsBefore: number, readonly partitionsAfter: number, readonly keysBefore: number, readonly keysAfter: number, readonly bytesBefore: number, readonly bytesAfter: number }> } };

export type PlanFragment = { readonly id: string, readonly epoch: number, readonly expiresAt: string, readonly keys: number, readonly keysMoving: number, readonly bytesMoving: number, readonly minutes: number, readonly maxMinutes: number, readonly lost: ReadonlyArray<string>, readonly notes: ReadonlyArray<string>, readonly replicas: ReadonlyArray<{ readonly id: string, readonly region: string | null, readonly zone: string | null, readonly partitionsBefore: number, readonly partitionsAfter: number, readonly keysBefore: number, readonly keysAfter: number, readonly bytesBefore: number, readonly bytesAfter: number }> };

export type CommitPlanMutationVariables = Exact<{
  plan: string | number;
}>;


export type CommitPlanMutation = { readonly commitTopology: { readonly epoch: number, readonly stage: TopologyStage, readonly queued: boolean, readonly paused: boolean, readonly cancelled: boolean, readonly joining: ReadonlyArray<string>, readonly leaving: ReadonlyArray<string>, readonly lost: ReadonlyArray<string>, readonly partitionsMoving: number, readonly done: number | null, readonly keysCopied: number | null, readonly bytesCopied: number | null, readonly minutesLeft: number | null, readonly waitsFor: string | null, readonly notes: ReadonlyArray<string> } };

export type TopologyKeyspacesQueryVariables = Exact<{ [key: string]: never; }>;


export type TopologyKeyspacesQuery = { readonly keyspaces: ReadonlyArray<{ readonly name: string, readonly replicationFactor: number, readonly targetReplicationFactor: number | null, readonly regions: ReadonlyArray<{ readonly region: string, readonly copies: number }> }> };

export type KeyspaceCopiesFragment = { readonly name: string, readonly replicationFactor: number, readonly targetReplicationFactor: number | null, readonly regions: ReadonlyArray<{ readonly region: string, readonly copies: number }> };

export type SetCopiesMutationVariables = Exact<{
  name: string;
  input: UpdateKeyspaceInput;
}>;


export type SetCopiesMutation = { readonly updateKeyspace: { readonly name: string, readonly replicationFactor: number, readonly targetReplicationFactor: number | null, readonly regions: ReadonlyArray<{ readonly region: string, readonly copies: number }> } };

export type SplitRangeMutationVariables = Exact<{
  tenant: string;
  keyspace: string;
  at: string;
}>;


export type SplitRangeMutation = { readonly splitRange: ReadonlyArray<{ readonly from: string }> };

export type MergeRangeMutationVariables = Exact<{
  tenant: string;
  keyspace: string;
  at: string;
}>;


export type MergeRangeMutation = { readonly mergeRange: ReadonlyArray<{ readonly from: string }> };

export type MoveRangeMutationVariables = Exact<{
  tenant: string;
  keyspace: string;
  at: string;
  to: ReadonlyArray<string | number> | string | number;
}>;


export type MoveRangeMutation = { readonly moveRange: ReadonlyArray<{ readonly from: string }> };

export type TopologyLeadersQueryVariables = Exact<{ [key: string]: never; }>;


export type TopologyLeadersQuery = { readonly cluster: { readonly leaders: { readonly replicas: ReadonlyArray<{ readonly id: string, readonly partitions: number, readonly moved: boolean }> } } };

export type MoveLeadersMutationVariables = Exact<{
  replica: string | number;
}>;


export type MoveLeadersMutation = { readonly moveLeaders: { readonly term: number } };

export type ReturnLeadersMutationVariables = Exact<{
  replica: string | number;
}>;


export type ReturnLeadersMutation = { readonly returnLeaders: { readonly term: number } };

export type CreateUserTokenMutationVariables = Exact<{
  claimsJson: string;
}>;


export type CreateUserTokenMutation = { readonly createUserToken: { readonly token: string, readonly expiresAt: string } };

export class TypedDocumentString<TResult, TVariables>
  extends String
  implements DocumentTypeDecoration<TResult, TVariables>
{
  __apiType?: NonNullable<DocumentTypeDecoration<TResult, TVariables>['__apiType']>;
  private value: string;
  public __meta__?: Record<string, any> | undefined;

  constructor(value: string, __meta__?: Record<string, any> | undefined) {
    super(value);
    this.value = value;
    this.__meta__ = __meta__;
  }

  override toString(): string & DocumentTypeDecoration<TResult, TVariables> {
    return this.value;
  }
}
export const RangeFragmentDoc = new TypedDocumentString(`
    fragment Range on KeyRange {
  tenant
  keyspace
  from
  replicas
  movingTo
  pinned
  bytes
  requestsPerSecond
}
    `, {"fragmentName":"Range"}) as unknown as TypedDocumentString<RangeFragment, unknown>;
export const MoveFragmentDoc = new TypedDocumentString(`
    fragment Move on TopologyChange {
  epoch
  stage
  queued
  paused
  cancelled
  joining
  leaving
  lost
  partitionsMoving
  done
  keysCopied
  bytesCopied
  minutesLeft
  waitsFor
  notes
}
    `, {"fragmentName":"Move"}) as unknown as TypedDocumentString<MoveFragment, unknown>;
export const StateFragmentDoc = new TypedDocumentString(`
    fragment State on Revision {
  revision
  exists
  inConflict
  updatedAt
  expiresAt
  context
  siblings {
    dot
    writtenAt
    expiresAt
    json: value
  }
}
    `, {"fragmentName":"State"}) as unknown as TypedDocumentString<StateFragment, unknown>;
export const CursorsFragmentDoc = new TypedDocumentString(`
    fragment Cursors on PageInfo {
  hasNextPage
  hasPreviousPage
  startCursor
  endCursor
}
    `, {"fragmentName":"Cursors"}) as unknown as TypedDocumentString<CursorsFragment, unknown>;
export const RowsFragmentDoc = new TypedDocumentString(`
    fragment Rows on EntryConnection {
  nodes {
    key
    current {
      ...State
    }
  }
  pageInfo {
    ...Cursors
  }
}
    fragment Cursors on PageInfo {
  hasNextPage
  hasPreviousPage
  startCursor
  endCursor
}
fragment State on Revision {
  revision
  exists
  inConflict
  updatedAt
  expiresAt
  context
  siblings {
    dot
    writtenAt
    expiresAt
    json: value
  }
}`, {"fragmentName":"Rows"}) as unknown as TypedDocumentString<RowsFragment, unknown>;
export const IndexDefinitionFragmentDoc = new TypedDocumentString(`
    fragment IndexDefinition on Index {
  name
  fields
  unique
  caseInsensitiveFields
  accentInsensitiveFields
  wordFields
  decimalFields
  state
}
    `, {"fragmentName":"IndexDefinition"}) as unknown as TypedDocumentString<IndexDefinitionFragment, unknown>;
export const ListedKeyspaceFragmentDoc = new TypedDocumentString(`
    fragment ListedKeyspace on Keyspace {
  name
  storesModel
  conflicts
  partitioner
  replicationFactor
  regions {
    region
  }
  defaultReadLevel
  defaultWriteLevel
  minimumReadLevel
  minimumWriteLevel
  maxValueBytes
  defaultTtlSeconds
}
    `, {"fragmentName":"ListedKeyspace"}) as unknown as TypedDocumentString<ListedKeyspaceFragment, unknown>;
export const ReceiptFragmentDoc = new TypedDocumentString(`
    fragment Receipt on Receipt {
  level
  region
  stalenessMs
  replicationFactor
  required
  answered
  stale
  repaired
  hinted
  overlapping
  leader
  elapsedMs
  replicas {
    replica
    region
    zone
    role
    status
    elapsedMs
    reason
  }
}
    `, {"fragmentName":"Receipt"}) as unknown as TypedDocumentString<ReceiptFragment, unknown>;
export const KeyspaceSettingsFragmentDoc = new TypedDocumentString(`
    fragment KeyspaceSettings on Keyspace {
  name
  version
  storesModel
  configured
  conflicts
  resolve
  strictContext
  partitioner
  replication
  leaderRegion
  replicationFactor
  targetReplicationFactor
  regions {
    region
    copies
  }
  targetRegions {
    region
    copies
  }
  defaultReadLevel
  defaultWriteLevel
  minimumReadLevel
  minimumWriteLevel
  maxValueBytes
  maxSiblings
  defaultTtlSeconds
  defaultMaxStalenessMs
}
    `, {"fragmentName":"KeyspaceSettings"}) as unknown as TypedDocumentString<KeyspaceSettingsFragment, unknown>;
export const LevelRowFragmentDoc = new TypedDocumentString(`
    fragment LevelRow on ConsistencyLevelStatistics {
  operation
  level
  requests
  latencyP50Ms
  latencyP99Ms
  comparedReads
  staleReads
  staleShare
}
    `, {"fragmentName":"LevelRow"}) as unknown as TypedDocumentString<LevelRowFragment, unknown>;
export const RuleFragmentDoc = new TypedDocumentString(`
    fragment Rule on AccessRule {
  keys
  allow
  when
}
    `, {"fragmentName":"Rule"}) as unknown as TypedDocumentString<RuleFragment, unknown>;
export const UseFragmentDoc = new TypedDocumentString(`
    fragment Use on Tenant {
  name
  createdAt
  quota {
    requestsPerSecond
    costPerSecond
    storedBytes
    keys
    keyspaces
    indexes
    valueBytes
    concurrentRequests
    sockets
    subscriptions
    userRequestsPerSecond
    userSubscriptions
    documentTokens
    documentDepth
    documentCost
    weight
    allowedLevels
  }
  usage {
    requestsPerSecond
    costPerSecond
    storedBytes
    keys
    keyspaces
    indexes
    concurrentRequests
    sockets
    subscriptions
    refused
  }
}
    `, {"fragmentName":"Use"}) as unknown as TypedDocumentString<UseFragment, unknown>;
export const ApiKeyFragmentDoc = new TypedDocumentString(`
    fragment ApiKey on ApiKey {
  prefix
  name
  role
  keyspaces
  createdAt
  expiresAt
  revokedAt
}
    `, {"fragmentName":"ApiKey"}) as unknown as TypedDocumentString<ApiKeyFragment, unknown>;
export const ProviderFragmentDoc = new TypedDocumentString(`
    fragment Provider on IdentityProvider {
  issuer
  audience
  jwksUrl
  keyCount
  hasSecret
  requiredClaims
  refusedClaims
  isConfigured
}
    `, {"fragmentName":"Provider"}) as unknown as TypedDocumentString<ProviderFragment, unknown>;
export const TopologyReplicaFragmentDoc = new TypedDocumentString(`
    fragment TopologyReplica on ReplicaInfo {
  id
  region
  zone
  state
  reason
  isMember
  ownedPartitions
}
    `, {"fragmentName":"TopologyReplica"}) as unknown as TypedDocumentString<TopologyReplicaFragment, unknown>;
export const PlanFragmentDoc = new TypedDocumentString(`
    fragment Plan on TopologyPlan {
  id
  epoch
  expiresAt
  keys
  keysMoving
  bytesMoving
  minutes
  maxMinutes
  lost
  notes
  replicas {
    id
    region
    zone
    partitionsBefore
    partitionsAfter
    keysBefore
    keysAfter
    bytesBefore
    bytesAfter
  }
}
    `, {"fragmentName":"Plan"}) as unknown as TypedDocumentString<PlanFragment, unknown>;
export const KeyspaceCopiesFragmentDoc = new TypedDocumentString(`
    fragment KeyspaceCopies on Keyspace {
  name
  replicationFactor
  targetReplicationFactor
  regions {
    region
    copies
  }
}
    `, {"fragmentName":"KeyspaceCopies"}) as unknown as TypedDocumentString<KeyspaceCopiesFragment, unknown>;
export const AuditDocument = new TypedDocumentString(`
    query Audit($first: Int!, $after: Cursor, $tenant: String) {
  auditLog(first: $first, after: $after, tenant: $tenant) {
    nodes {
      at
      lastAt
      count
      tenant
      actor
      role
      action
      outcome
      target {
        name
        value
      }
    }
    pageInfo {
      hasNextPage
      endCursor
    }
  }
}
    `) as unknown as TypedDocumentString<AuditQuery, AuditQueryVariables>;
export const ClusterDocument = new TypedDocumentString(`
    query Cluster {
  cluster {
    epoch
    partitions
    clockSkewMs
    replicas {
      id
      region
      zone
      state
      isMember
      ownedPartitions
      heldPartitions
      arrivingPartitions
      openHints
      lagMs
      reason
      slow
      readLatencyP50Ms
      readLatencyP99Ms
      clockSkewMs
    }
  }
}
    `) as unknown as TypedDocumentString<ClusterQuery, ClusterQueryVariables>;
export const MoveInProgressDocument = new TypedDocumentString(`
    query MoveInProgress {
  topologyChange {
    ...Move
  }
}
    fragment Move on TopologyChange {
  epoch
  stage
  queued
  paused
  cancelled
  joining
  leaving
  lost
  partitionsMoving
  done
  keysCopied
  bytesCopied
  minutesLeft
  waitsFor
  notes
}`) as unknown as TypedDocumentString<MoveInProgressQuery, MoveInProgressQueryVariables>;
export const StorageDocument = new TypedDocumentString(`
    query Storage($search: String, $first: Int) {
  cluster {
    storage(search: $search, first: $first) {
      isComplete
      tenantCount
      replicas {
        id
        bytes
        shareBytes
      }
      tenants {
        name
        bytes
        replicas
        keyspaces {
          name
          ranges
          bytes
          replicas
        }
      }
    }
  }
}
    `) as unknown as TypedDocumentString<StorageQuery, StorageQueryVariables>;
export const RangesDocument = new TypedDocumentString(`
    query Ranges($tenant: String!, $keyspace: String!) {
  cluster {
    ranges(tenant: $tenant, keyspace: $keyspace) {
      ...Range
    }
  }
}
    fragment Range on KeyRange {
  tenant
  keyspace
  from
  replicas
  movingTo
  pinned
  bytes
  requestsPerSecond
}`) as unknown as TypedDocumentString<RangesQuery, RangesQueryVariables>;
export const PauseMoveDocument = new TypedDocumentString(`
    mutation PauseMove {
  move: pauseTopology {
    ...Move
  }
}
    fragment Move on TopologyChange {
  epoch
  stage
  queued
  paused
  cancelled
  joining
  leaving
  lost
  partitionsMoving
  done
  keysCopied
  bytesCopied
  minutesLeft
  waitsFor
  notes
}`) as unknown as TypedDocumentString<PauseMoveMutation, PauseMoveMutationVariables>;
export const ResumeMoveDocument = new TypedDocumentString(`
    mutation ResumeMove {
  move: resumeTopology {
    ...Move
  }
}
    fragment Move on TopologyChange {
  epoch
  stage
  queued
  paused
  cancelled
  joining
  leaving
  lost
  partitionsMoving
  done
  keysCopied
  bytesCopied
  minutesLeft
  waitsFor
  notes
}`) as unknown as TypedDocumentString<ResumeMoveMutation, ResumeMoveMutationVariables>;
export const CancelMoveDocument = new TypedDocumentString(`
    mutation CancelMove {
  move: cancelTopology {
    ...Move
  }
}
    fragment Move on TopologyChange {
  epoch
  stage
  queued
  paused
  cancelled
  joining
  leaving
  lost
  partitionsMoving
  done
  keysCopied
  bytesCopied
  minutesLeft
  waitsFor
  notes
}`) as unknown as TypedDocumentString<CancelMoveMutation, CancelMoveMutationVariables>;
export const LeadersDocument = new TypedDocumentString(`
    query Leaders {
  cluster {
    leaders {
      replicas {
        id
        partitions
        moved
      }
    }
  }
}
    `) as unknown as TypedDocumentString<LeadersQuery, LeadersQueryVariables>;
export const HealthDocument = new TypedDocumentString(`
    query Health {
  cluster {
    health {
      status
      headline
      summary
      levels {
        level
        reads
        writes
      }
      nextFailures {
        description
      }
      advice {
        text
        command
      }
    }
  }
}
    `) as unknown as TypedDocumentString<HealthQuery, HealthQueryVariables>;
export const ActivityDocument = new TypedDocumentString(`
    query Activity {
  cluster {
    activity {
      processes
      intervalSeconds
      samples {
        startedAt
        requests
        serverErrors
        clientErrors
        latencyP50Ms
        latencyP99Ms
      }
    }
  }
}
    `) as unknown as TypedDocumentString<ActivityQuery, ActivityQueryVariables>;
export const LiveConflictsDocument = new TypedDocumentString(`
    subscription LiveConflicts($keyspace: String!) {
  conflicts(keyspace: $keyspace) {
    __typename
    ... on EntryChanged {
      entry {
        key
        current {
          inConflict
        }
      }
    }
  }
}
    `) as unknown as TypedDocumentString<LiveConflictsSubscription, LiveConflictsSubscriptionVariables>;
export const ConflictsPageDocument = new TypedDocumentString(`
    query ConflictsPage($keyspace: String!, $first: Int!, $after: Cursor) {
  conflicts(keyspace: $keyspace, first: $first, after: $after) {
    nodes {
      key
    }
    pageInfo {
      hasNextPage
      endCursor
    }
  }
}
    `) as unknown as TypedDocumentString<ConflictsPageQuery, ConflictsPageQueryVariables>;
export const ConnectModelsDocument = new TypedDocumentString(`
    query ConnectModels {
  models {
    json: models
  }
}
    `) as unknown as TypedDocumentString<ConnectModelsQuery, ConnectModelsQueryVariables>;
export const FindDocument = new TypedDocumentString(`
    query Find($keyspace: String!, $index: String!, $equalJson: [JSON], $fromJson: JSON, $toJson: JSON, $prefix: String, $first: Int, $after: Cursor, $last: Int, $before: Cursor, $consistency: ConsistencyLevel) {
  find(
    keyspace: $keyspace
    index: $index
    equal: $equalJson
    from: $fromJson
    to: $toJson
    prefix: $prefix
    first: $first
    after: $after
    last: $last
    before: $before
    consistency: $consistency
  ) {
    ...Rows
    receipt {
      ...Receipt
    }
  }
}
    fragment Rows on EntryConnection {
  nodes {
    key
    current {
      ...State
    }
  }
  pageInfo {
    ...Cursors
  }
}
fragment Cursors on PageInfo {
  hasNextPage
  hasPreviousPage
  startCursor
  endCursor
}
fragment State on Revision {
  revision
  exists
  inConflict
  updatedAt
  expiresAt
  context
  siblings {
    dot
    writtenAt
    expiresAt
    json: value
  }
}
fragment Receipt on Receipt {
  level
  region
  stalenessMs
  replicationFactor
  required
  answered
  stale
  repaired
  hinted
  overlapping
  leader
  elapsedMs
  replicas {
    replica
    region
    zone
    role
    status
    elapsedMs
    reason
  }
}`) as unknown as TypedDocumentString<FindQuery, FindQueryVariables>;
export const RangeDocument = new TypedDocumentString(`
    query Range($keyspace: String!, $prefix: String, $first: Int, $after: Cursor, $last: Int, $before: Cursor, $consistency: ConsistencyLevel) {
  range(
    keyspace: $keyspace
    prefix: $prefix
    first: $first
    after: $after
    last: $last
    before: $before
    consistency: $consistency
  ) {
    ...Rows
  }
}
    fragment Rows on EntryConnection {
  nodes {
    key
    current {
      ...State
    }
  }
  pageInfo {
    ...Cursors
  }
}
fragment Cursors on PageInfo {
  hasNextPage
  hasPreviousPage
  startCursor
  endCursor
}
fragment State on Revision {
  revision
  exists
  inConflict
  updatedAt
  expiresAt
  context
  siblings {
    dot
    writtenAt
    expiresAt
    json: value
  }
}`) as unknown as TypedDocumentString<RangeQuery, RangeQueryVariables>;
export const RowsByKeyDocument = new TypedDocumentString(`
    query RowsByKey($keyspace: String!, $keys: [String!]!, $consistency: ConsistencyLevel) {
  getMany(keyspace: $keyspace, keys: $keys, consistency: $consistency) {
    entries {
      key
      current {
        ...State
      }
    }
  }
}
    fragment State on Revision {
  revision
  exists
  inConflict
  updatedAt
  expiresAt
  context
  siblings {
    dot
    writtenAt
    expiresAt
    json: value
  }
}`) as unknown as TypedDocumentString<RowsByKeyQuery, RowsByKeyQueryVariables>;
export const KeyRangeDocument = new TypedDocumentString(`
    query KeyRange($keyspace: String!, $prefix: String, $first: Int, $after: Cursor) {
  range(keyspace: $keyspace, prefix: $prefix, first: $first, after: $after) {
    nodes {
      key
      current {
        revision
        inConflict
        updatedAt
        siblings {
          dot
        }
      }
    }
    pageInfo {
      ...Cursors
    }
  }
}
    fragment Cursors on PageInfo {
  hasNextPage
  hasPreviousPage
  startCursor
  endCursor
}`) as unknown as TypedDocumentString<KeyRangeQuery, KeyRangeQueryVariables>;
export const ModelShapesDocument = new TypedDocumentString(`
    query ModelShapes {
  models {
    json: models
  }
}
    `) as unknown as TypedDocumentString<ModelShapesQuery, ModelShapesQueryVariables>;
export const IndexesDocument = new TypedDocumentString(`
    query Indexes($keyspace: String!) {
  keyspace(name: $keyspace) {
    indexes {
      ...IndexDefinition
    }
  }
}
    fragment IndexDefinition on Index {
  name
  fields
  unique
  caseInsensitiveFields
  accentInsensitiveFields
  wordFields
  decimalFields
  state
}`) as unknown as TypedDocumentString<IndexesQuery, IndexesQueryVariables>;
export const IndexFailuresDocument = new TypedDocumentString(`
    query IndexFailures($keyspace: String!) {
  keyspace(name: $keyspace) {
    indexes {
      name
      failure {
        violations {
          key
          existingKey
          reason
        }
        hasMore
      }
    }
  }
}
    `) as unknown as TypedDocumentString<IndexFailuresQuery, IndexFailuresQueryVariables>;
export const IndexProgressDocument = new TypedDocumentString(`
    query IndexProgress($keyspace: String!) {
  keyspace(name: $keyspace) {
    indexes {
      name
      progress
    }
  }
}
    `) as unknown as TypedDocumentString<IndexProgressQuery, IndexProgressQueryVariables>;
export const SkippedCountsDocument = new TypedDocumentString(`
    query SkippedCounts($keyspace: String!) {
  keyspace(name: $keyspace) {
    indexes {
      name
      skipped {
        reason
        keys
      }
    }
  }
}
    `) as unknown as TypedDocumentString<SkippedCountsQuery, SkippedCountsQueryVariables>;
export const SampleValuesDocument = new TypedDocumentString(`
    query SampleValues($keyspace: String!) {
  range(keyspace: $keyspace, first: 20) {
    nodes {
      current {
        siblings {
          json: value
        }
      }
    }
  }
}
    `) as unknown as TypedDocumentString<SampleValuesQuery, SampleValuesQueryVariables>;
export const SkippedKeysDocument = new TypedDocumentString(`
    query SkippedKeys($keyspace: String!, $index: String!, $reason: SkipReason, $after: Cursor) {
  skippedKeys(
    keyspace: $keyspace
    index: $index
    reason: $reason
    first: 50
    after: $after
  ) {
    nodes {
      key
      reason
    }
    hasNextPage
    endCursor
  }
}
    `) as unknown as TypedDocumentString<SkippedKeysQuery, SkippedKeysQueryVariables>;
export const VerifyIndexDocument = new TypedDocumentString(`
    query VerifyIndex($keyspace: String!, $index: String!, $after: Cursor) {
  verifyIndex(keyspace: $keyspace, index: $index, after: $after) {
    checked
    differences {
      replica
      key
      problem
    }
    violations {
      key
      existingKey
    }
    unclaimedKeys
    uncheckedReplicas
    hasNextPage
    endCursor
  }
}
    `) as unknown as TypedDocumentString<VerifyIndexQuery, VerifyIndexQueryVariables>;
export const CreateIndexDocument = new TypedDocumentString(`
    mutation CreateIndex($keyspace: String!, $input: IndexInput!) {
  createIndex(keyspace: $keyspace, input: $input) {
    name
  }
}
    `) as unknown as TypedDocumentString<CreateIndexMutation, CreateIndexMutationVariables>;
export const DropIndexDocument = new TypedDocumentString(`
    mutation DropIndex($keyspace: String!, $name: String!) {
  dropIndex(keyspace: $keyspace, name: $name)
}
    `) as unknown as TypedDocumentString<DropIndexMutation, DropIndexMutationVariables>;
export const JobsDocument = new TypedDocumentString(`
    query Jobs {
  tenant {
    jobs {
      id
      keyspaces
      description
      progress
      processed
      backlog
      isBacklogExact
      obstacle
    }
  }
}
    `) as unknown as TypedDocumentString<JobsQuery, JobsQueryVariables>;
export const HistoryDocument = new TypedDocumentString(`
    query History($keyspace: String!, $key: String!, $minutes: Int!) {
  history(keyspace: $keyspace, key: $key, minutes: $minutes) {
    complete
    versions {
      replacedAt
      transactionId
      version {
        dot
        deleted
        writtenAt
        expiresAt
        json: value
      }
    }
  }
}
    `) as unknown as TypedDocumentString<HistoryQuery, HistoryQueryVariables>;
export const KeyspacesDocument = new TypedDocumentString(`
    query Keyspaces {
  keyspaces {
    ...ListedKeyspace
  }
}
    fragment ListedKeyspace on Keyspace {
  name
  storesModel
  conflicts
  partitioner
  replicationFactor
  regions {
    region
  }
  defaultReadLevel
  defaultWriteLevel
  minimumReadLevel
  minimumWriteLevel
  maxValueBytes
  defaultTtlSeconds
}`) as unknown as TypedDocumentString<KeyspacesQuery, KeyspacesQueryVariables>;
export const OneKeyspaceDocument = new TypedDocumentString(`
    query OneKeyspace($name: String!) {
  keyspace(name: $name) {
    ...ListedKeyspace
  }
}
    fragment ListedKeyspace on Keyspace {
  name
  storesModel
  conflicts
  partitioner
  replicationFactor
  regions {
    region
  }
  defaultReadLevel
  defaultWriteLevel
  minimumReadLevel
  minimumWriteLevel
  maxValueBytes
  defaultTtlSeconds
}`) as unknown as TypedDocumentString<OneKeyspaceQuery, OneKeyspaceQueryVariables>;
export const PolicyDocument = new TypedDocumentString(`
    query Policy($keyspace: String!) {
  keyspace(name: $keyspace) {
    conflicts
    minimumReadLevel
  }
}
    `) as unknown as TypedDocumentString<PolicyQuery, PolicyQueryVariables>;
export const ValuesDocument = new TypedDocumentString(`
    query Values($keyspace: String!, $keys: [String!]!) {
  getMany(keyspace: $keyspace, keys: $keys) {
    entries {
      key
      current {
        revision
        siblings {
          json: value
        }
      }
    }
  }
}
    `) as unknown as TypedDocumentString<ValuesQuery, ValuesQueryVariables>;
export const KeyDocument = new TypedDocumentString(`
    query Key($keyspace: String!, $key: String!, $consistency: ConsistencyLevel) {
  get(keyspace: $keyspace, key: $key, consistency: $consistency) {
    entry {
      current {
        ...State
      }
    }
    receipt {
      ...Receipt
    }
  }
}
    fragment State on Revision {
  revision
  exists
  inConflict
  updatedAt
  expiresAt
  context
  siblings {
    dot
    writtenAt
    expiresAt
    json: value
  }
}
fragment Receipt on Receipt {
  level
  region
  stalenessMs
  replicationFactor
  required
  answered
  stale
  repaired
  hinted
  overlapping
  leader
  elapsedMs
  replicas {
    replica
    region
    zone
    role
    status
    elapsedMs
    reason
  }
}`) as unknown as TypedDocumentString<KeyQuery, KeyQueryVariables>;
export const CopiesDocument = new TypedDocumentString(`
    query Copies($keyspace: String!, $key: String!) {
  copies(keyspace: $keyspace, key: $key) {
    replica
    region
    zone
    status
    elapsedMs
    reason
    incarnation
    versions {
      dot
      deleted
      writtenAt
    }
    seen {
      actor
      counter
    }
  }
}
    `) as unknown as TypedDocumentString<CopiesQuery, CopiesQueryVariables>;
export const PutDocument = new TypedDocumentString(`
    mutation Put($keyspace: String!, $key: String!, $json: JSON!, $context: CausalContext, $consistency: ConsistencyLevel!, $ttlSeconds: Int, $keepExpiry: Boolean, $idempotencyKey: String) {
  put(
    keyspace: $keyspace
    key: $key
    value: $json
    context: $context
    consistency: $consistency
    ttlSeconds: $ttlSeconds
    keepExpiry: $keepExpiry
    idempotencyKey: $idempotencyKey
  ) {
    entry {
      current {
        ...State
      }
    }
    receipt {
      ...Receipt
    }
  }
}
    fragment State on Revision {
  revision
  exists
  inConflict
  updatedAt
  expiresAt
  context
  siblings {
    dot
    writtenAt
    expiresAt
    json: value
  }
}
fragment Receipt on Receipt {
  level
  region
  stalenessMs
  replicationFactor
  required
  answered
  stale
  repaired
  hinted
  overlapping
  leader
  elapsedMs
  replicas {
    replica
    region
    zone
    role
    status
    elapsedMs
    reason
  }
}`) as unknown as TypedDocumentString<PutMutation, PutMutationVariables>;
export const CompareAndSetDocument = new TypedDocumentString(`
    mutation CompareAndSet($keyspace: String!, $key: String!, $json: JSON, $expect: Expectation!, $ttlSeconds: Int, $keepExpiry: Boolean, $idempotencyKey: String) {
  compareAndSet(
    keyspace: $keyspace
    key: $key
    value: $json
    expect: $expect
    ttlSeconds: $ttlSeconds
    keepExpiry: $keepExpiry
    idempotencyKey: $idempotencyKey
  ) {
    applied
    entry {
      current {
        ...State
      }
    }
    receipt {
      ...Receipt
    }
  }
}
    fragment State on Revision {
  revision
  exists
  inConflict
  updatedAt
  expiresAt
  context
  siblings {
    dot
    writtenAt
    expiresAt
    json: value
  }
}
fragment Receipt on Receipt {
  level
  region
  stalenessMs
  replicationFactor
  required
  answered
  stale
  repaired
  hinted
  overlapping
  leader
  elapsedMs
  replicas {
    replica
    region
    zone
    role
    status
    elapsedMs
    reason
  }
}`) as unknown as TypedDocumentString<CompareAndSetMutation, CompareAndSetMutationVariables>;
export const DeleteDocument = new TypedDocumentString(`
    mutation Delete($keyspace: String!, $key: String!, $context: CausalContext, $consistency: ConsistencyLevel!, $idempotencyKey: String) {
  delete(
    keyspace: $keyspace
    key: $key
    context: $context
    consistency: $consistency
    idempotencyKey: $idempotencyKey
  ) {
    entry {
      current {
        ...State
      }
    }
    receipt {
      ...Receipt
    }
  }
}
    fragment State on Revision {
  revision
  exists
  inConflict
  updatedAt
  expiresAt
  context
  siblings {
    dot
    writtenAt
    expiresAt
    json: value
  }
}
fragment Receipt on Receipt {
  level
  region
  stalenessMs
  replicationFactor
  required
  answered
  stale
  repaired
  hinted
  overlapping
  leader
  elapsedMs
  replicas {
    replica
    region
    zone
    role
    status
    elapsedMs
    reason
  }
}`) as unknown as TypedDocumentString<DeleteMutation, DeleteMutationVariables>;
export const ChangesDocument = new TypedDocumentString(`
    subscription Changes($keyspace: String!, $key: String, $prefix: String, $index: String, $equalJson: [JSON], $fromJson: JSON, $toJson: JSON) {
  changes(
    keyspace: $keyspace
    key: $key
    prefix: $prefix
    index: $index
    equal: $equalJson
    fromValue: $fromJson
    toValue: $toJson
    consistency: QUORUM
  ) {
    __typename
    ... on FeedGap {
      reason
    }
  }
}
    `) as unknown as TypedDocumentString<ChangesSubscription, ChangesSubscriptionVariables>;
export const ResolveWriteDocument = new TypedDocumentString(`
    mutation ResolveWrite($keyspace: String!, $key: String!, $writeId: ID!) {
  resolveWrite(keyspace: $keyspace, key: $key, writeId: $writeId)
}
    `) as unknown as TypedDocumentString<ResolveWriteMutation, ResolveWriteMutationVariables>;
export const KeyspaceNamesDocument = new TypedDocumentString(`
    query KeyspaceNames {
  keyspaces {
    name
  }
}
    `) as unknown as TypedDocumentString<KeyspaceNamesQuery, KeyspaceNamesQueryVariables>;
export const KeyspaceListDocument = new TypedDocumentString(`
    query KeyspaceList {
  keyspaces {
    name
    storesModel
    configured
    conflicts
    replicationFactor
    defaultReadLevel
    defaultWriteLevel
  }
}
    `) as unknown as TypedDocumentString<KeyspaceListQuery, KeyspaceListQueryVariables>;
export const KeyspaceDetailsDocument = new TypedDocumentString(`
    query KeyspaceDetails($name: String!, $withRules: Boolean!) {
  keyspace(name: $name) {
    ...KeyspaceSettings
    indexes {
      name
    }
    rules @include(if: $withRules) {
      keys
    }
  }
}
    fragment KeyspaceSettings on Keyspace {
  name
  version
  storesModel
  configured
  conflicts
  resolve
  strictContext
  partitioner
  replication
  leaderRegion
  replicationFactor
  targetReplicationFactor
  regions {
    region
    copies
  }
  targetRegions {
    region
    copies
  }
  defaultReadLevel
  defaultWriteLevel
  minimumReadLevel
  minimumWriteLevel
  maxValueBytes
  maxSiblings
  defaultTtlSeconds
  defaultMaxStalenessMs
}`) as unknown as TypedDocumentString<KeyspaceDetailsQuery, KeyspaceDetailsQueryVariables>;
export const LatestKeyspaceSettingsDocument = new TypedDocumentString(`
    query LatestKeyspaceSettings {
  keyspaces {
    ...KeyspaceSettings
  }
}
    fragment KeyspaceSettings on Keyspace {
  name
  version
  storesModel
  configured
  conflicts
  resolve
  strictContext
  partitioner
  replication
  leaderRegion
  replicationFactor
  targetReplicationFactor
  regions {
    region
    copies
  }
  targetRegions {
    region
    copies
  }
  defaultReadLevel
  defaultWriteLevel
  minimumReadLevel
  minimumWriteLevel
  maxValueBytes
  maxSiblings
  defaultTtlSeconds
  defaultMaxStalenessMs
}`) as unknown as TypedDocumentString<LatestKeyspaceSettingsQuery, LatestKeyspaceSettingsQueryVariables>;
export const CreateKeyspaceDocument = new TypedDocumentString(`
    mutation CreateKeyspace($input: CreateKeyspaceInput!) {
  createKeyspace(input: $input) {
    name
  }
}
    `) as unknown as TypedDocumentString<CreateKeyspaceMutation, CreateKeyspaceMutationVariables>;
export const UpdateKeyspaceDocument = new TypedDocumentString(`
    mutation UpdateKeyspace($name: String!, $input: UpdateKeyspaceInput!) {
  updateKeyspace(name: $name, input: $input) {
    name
  }
}
    `) as unknown as TypedDocumentString<UpdateKeyspaceMutation, UpdateKeyspaceMutationVariables>;
export const DropKeyspaceDocument = new TypedDocumentString(`
    mutation DropKeyspace($name: String!) {
  dropKeyspace(name: $name)
}
    `) as unknown as TypedDocumentString<DropKeyspaceMutation, DropKeyspaceMutationVariables>;
export const LevelStatisticsDocument = new TypedDocumentString(`
    query LevelStatistics($keyspace: String!) {
  keyspace(name: $keyspace) {
    name
    replicationFactor
    regions {
      region
      copies
    }
    targetRegions {
      region
      copies
    }
    leaderRegion
    defaultReadLevel
    defaultWriteLevel
    levelStatistics {
      ...LevelRow
    }
  }
}
    fragment LevelRow on ConsistencyLevelStatistics {
  operation
  level
  requests
  latencyP50Ms
  latencyP99Ms
  comparedReads
  staleReads
  staleShare
}`) as unknown as TypedDocumentString<LevelStatisticsQuery, LevelStatisticsQueryVariables>;
export const ModelListDocument = new TypedDocumentString(`
    query ModelList {
  models {
    version
    json: models
  }
}
    `) as unknown as TypedDocumentString<ModelListQuery, ModelListQueryVariables>;
export const PushedSchemaDocument = new TypedDocumentString(`
    query PushedSchema {
  pushedSchema {
    version
    sdl
  }
}
    `) as unknown as TypedDocumentString<PushedSchemaQuery, PushedSchemaQueryVariables>;
export const WritePlansDocument = new TypedDocumentString(`
    query WritePlans {
  pushedSchema {
    writes {
      model
      operation
      summary
      fix
    }
    upserts {
      model
      summary
      fix
    }
    cutOffLookups {
      model
      summary
      fix
    }
  }
}
    `) as unknown as TypedDocumentString<WritePlansQuery, WritePlansQueryVariables>;
export const PushSchemaDocument = new TypedDocumentString(`
    mutation PushSchema($sdl: String!, $expectedVersion: Int!, $dryRun: Boolean!, $force: Boolean!, $fromVersion: Int) {
  pushSchema(
    sdl: $sdl
    expectedVersion: $expectedVersion
    dryRun: $dryRun
    force: $force
    fromVersion: $fromVersion
  ) {
    version
    changes {
      description
      breaking
    }
    warnings {
      message
      hint
      line
      column
    }
    writes {
      model
      operation
      summary
      fix
    }
    upserts {
      model
      summary
      fix
    }
    cutOffLookups {
      model
      summary
      fix
    }
    preparing
    building {
      keyspace
      name
    }
  }
}
    `) as unknown as TypedDocumentString<PushSchemaMutation, PushSchemaMutationVariables>;
export const SchemaHistoryDocument = new TypedDocumentString(`
    query SchemaHistory {
  pushedSchema {
    history {
      version
      pushedAt
      author
    }
  }
}
    `) as unknown as TypedDocumentString<SchemaHistoryQuery, SchemaHistoryQueryVariables>;
export const SchemaVersionDocument = new TypedDocumentString(`
    query SchemaVersion($version: Int!) {
  pushedSchema {
    history(version: $version) {
      sdl
    }
  }
}
    `) as unknown as TypedDocumentString<SchemaVersionQuery, SchemaVersionQueryVariables>;
export const ParentsDocument = new TypedDocumentString(`
    query Parents($keyspace: String!, $keys: [String!]!, $consistency: ConsistencyLevel!) {
  getMany(keyspace: $keyspace, keys: $keys, consistency: $consistency) {
    entries {
      key
      current {
        exists
        updatedAt
      }
    }
  }
}
    `) as unknown as TypedDocumentString<ParentsQuery, ParentsQueryVariables>;
export const RestoreParentDocument = new TypedDocumentString(`
    mutation RestoreParent($keyspace: String!, $key: String!, $json: JSON, $expect: Expectation!, $ttlSeconds: Int, $idempotencyKey: String) {
  compareAndSet(
    keyspace: $keyspace
    key: $key
    value: $json
    expect: $expect
    ttlSeconds: $ttlSeconds
    idempotencyKey: $idempotencyKey
    keepChildren: true
  ) {
    applied
    entry {
      current {
        ...State
      }
    }
    receipt {
      ...Receipt
    }
  }
}
    fragment State on Revision {
  revision
  exists
  inConflict
  updatedAt
  expiresAt
  context
  siblings {
    dot
    writtenAt
    expiresAt
    json: value
  }
}
fragment Receipt on Receipt {
  level
  region
  stalenessMs
  replicationFactor
  required
  answered
  stale
  repaired
  hinted
  overlapping
  leader
  elapsedMs
  replicas {
    replica
    region
    zone
    role
    status
    elapsedMs
    reason
  }
}`) as unknown as TypedDocumentString<RestoreParentMutation, RestoreParentMutationVariables>;
export const WritesSinceDocument = new TypedDocumentString(`
    query WritesSince($keyspace: String!, $key: String!, $time: DateTime!, $after: Cursor) {
  keyspace(name: $keyspace) {
    writesSince(time: $time, keys: [$key], after: $after) {
      writes {
        replica
        row
        writtenAtUs
      }
      endCursor
      unreadReplicas
      problem
    }
  }
}
    `) as unknown as TypedDocumentString<WritesSinceQuery, WritesSinceQueryVariables>;
export const PastEntryDocument = new TypedDocumentString(`
    query PastEntry($keyspace: String!, $key: _PastKeyInput!) {
  keyspace(name: $keyspace) {
    pastEntries(keys: [$key]) {
      versions {
        expiresAt
        json: value
      }
    }
  }
}
    `) as unknown as TypedDocumentString<PastEntryQuery, PastEntryQueryVariables>;
export const RulesDocument = new TypedDocumentString(`
    query Rules($keyspace: String!) {
  keyspace(name: $keyspace) {
    rules {
      ...Rule
    }
  }
}
    fragment Rule on AccessRule {
  keys
  allow
  when
}`) as unknown as TypedDocumentString<RulesQuery, RulesQueryVariables>;
export const SaveRulesDocument = new TypedDocumentString(`
    mutation SaveRules($keyspace: String!, $input: UpdateKeyspaceInput!) {
  updateKeyspace(name: $keyspace, input: $input) {
    rules {
      ...Rule
    }
  }
}
    fragment Rule on AccessRule {
  keys
  allow
  when
}`) as unknown as TypedDocumentString<SaveRulesMutation, SaveRulesMutationVariables>;
export const CheckAccessDocument = new TypedDocumentString(`
    query CheckAccess($keyspace: String!, $key: String!, $operation: AccessOperation!, $claimsJson: JSON, $json: JSON, $rules: [AccessRuleInput!]!) {
  checkAccess(
    keyspace: $keyspace
    key: $key
    operation: $operation
    claims: $claimsJson
    newValue: $json
    rules: $rules
  ) {
    allowed
    rules {
      index
      rule {
        ...Rule
      }
      allowed
      error
      lookups {
        keyspace
        key
        exists
      }
    }
  }
}
    fragment Rule on AccessRule {
  keys
  allow
  when
}`) as unknown as TypedDocumentString<CheckAccessQuery, CheckAccessQueryVariables>;
export const CallerDocument = new TypedDocumentString(`
    query Caller {
  caller {
    tenant
    role
    credential
    keyspaces
    expiresAt
  }
}
    `) as unknown as TypedDocumentString<CallerQuery, CallerQueryVariables>;
export const TenantsDocument = new TypedDocumentString(`
    query Tenants {
  tenants {
    ...Use
  }
}
    fragment Use on Tenant {
  name
  createdAt
  quota {
    requestsPerSecond
    costPerSecond
    storedBytes
    keys
    keyspaces
    indexes
    valueBytes
    concurrentRequests
    sockets
    subscriptions
    userRequestsPerSecond
    userSubscriptions
    documentTokens
    documentDepth
    documentCost
    weight
    allowedLevels
  }
  usage {
    requestsPerSecond
    costPerSecond
    storedBytes
    keys
    keyspaces
    indexes
    concurrentRequests
    sockets
    subscriptions
    refused
  }
}`) as unknown as TypedDocumentString<TenantsQuery, TenantsQueryVariables>;
export const OwnTenantDocument = new TypedDocumentString(`
    query OwnTenant {
  tenant {
    ...Use
  }
}
    fragment Use on Tenant {
  name
  createdAt
  quota {
    requestsPerSecond
    costPerSecond
    storedBytes
    keys
    keyspaces
    indexes
    valueBytes
    concurrentRequests
    sockets
    subscriptions
    userRequestsPerSecond
    userSubscriptions
    documentTokens
    documentDepth
    documentCost
    weight
    allowedLevels
  }
  usage {
    requestsPerSecond
    costPerSecond
    storedBytes
    keys
    keyspaces
    indexes
    concurrentRequests
    sockets
    subscriptions
    refused
  }
}`) as unknown as TypedDocumentString<OwnTenantQuery, OwnTenantQueryVariables>;
export const OwnKeysDocument = new TypedDocumentString(`
    query OwnKeys {
  tenant {
    apiKeys {
      ...ApiKey
    }
  }
}
    fragment ApiKey on ApiKey {
  prefix
  name
  role
  keyspaces
  createdAt
  expiresAt
  revokedAt
}`) as unknown as TypedDocumentString<OwnKeysQuery, OwnKeysQueryVariables>;
export const AllKeysDocument = new TypedDocumentString(`
    query AllKeys {
  tenants {
    name
    apiKeys {
      ...ApiKey
    }
  }
}
    fragment ApiKey on ApiKey {
  prefix
  name
  role
  keyspaces
  createdAt
  expiresAt
  revokedAt
}`) as unknown as TypedDocumentString<AllKeysQuery, AllKeysQueryVariables>;
export const CreateTenantDocument = new TypedDocumentString(`
    mutation CreateTenant($name: String!) {
  createTenant(input: {name: $name}) {
    name
  }
}
    `) as unknown as TypedDocumentString<CreateTenantMutation, CreateTenantMutationVariables>;
export const SetQuotaDocument = new TypedDocumentString(`
    mutation SetQuota($name: String!, $quota: QuotaInput!) {
  updateTenant(name: $name, input: {quota: $quota}) {
    name
  }
}
    `) as unknown as TypedDocumentString<SetQuotaMutation, SetQuotaMutationVariables>;
export const CreateKeyDocument = new TypedDocumentString(`
    mutation CreateKey($tenant: String!, $name: String, $role: Role!, $keyspaces: [String!], $expiresAt: DateTime) {
  createApiKey(
    tenant: $tenant
    name: $name
    role: $role
    keyspaces: $keyspaces
    expiresAt: $expiresAt
  ) {
    secret
  }
}
    `) as unknown as TypedDocumentString<CreateKeyMutation, CreateKeyMutationVariables>;
export const RevokeKeyDocument = new TypedDocumentString(`
    mutation RevokeKey($prefix: String!) {
  revokeApiKey(prefix: $prefix)
}
    `) as unknown as TypedDocumentString<RevokeKeyMutation, RevokeKeyMutationVariables>;
export const OwnProvidersDocument = new TypedDocumentString(`
    query OwnProviders {
  tenant {
    identityProviders {
      ...Provider
    }
  }
}
    fragment Provider on IdentityProvider {
  issuer
  audience
  jwksUrl
  keyCount
  hasSecret
  requiredClaims
  refusedClaims
  isConfigured
}`) as unknown as TypedDocumentString<OwnProvidersQuery, OwnProvidersQueryVariables>;
export const AllProvidersDocument = new TypedDocumentString(`
    query AllProviders {
  tenants {
    name
    identityProviders {
      ...Provider
    }
  }
}
    fragment Provider on IdentityProvider {
  issuer
  audience
  jwksUrl
  keyCount
  hasSecret
  requiredClaims
  refusedClaims
  isConfigured
}`) as unknown as TypedDocumentString<AllProvidersQuery, AllProvidersQueryVariables>;
export const TopologyStateDocument = new TypedDocumentString(`
    query TopologyState {
  cluster {
    epoch
    replicas {
      ...TopologyReplica
    }
  }
  topologyChange {
    ...Move
  }
}
    fragment Move on TopologyChange {
  epoch
  stage
  queued
  paused
  cancelled
  joining
  leaving
  lost
  partitionsMoving
  done
  keysCopied
  bytesCopied
  minutesLeft
  waitsFor
  notes
}
fragment TopologyReplica on ReplicaInfo {
  id
  region
  zone
  state
  reason
  isMember
  ownedPartitions
}`) as unknown as TypedDocumentString<TopologyStateQuery, TopologyStateQueryVariables>;
export const PlanTopologyDocument = new TypedDocumentString(`
    query PlanTopology($add: [ID!]!, $remove: [ID!]!, $replace: [ReplacementInput!]!, $acceptLoss: Boolean!) {
  topologyPlan(
    add: $add
    remove: $remove
    replace: $replace
    acceptLoss: $acceptLoss
  ) {
    ...Plan
  }
}
    fragment Plan on TopologyPlan {
  id
  epoch
  expiresAt
  keys
  keysMoving
  bytesMoving
  minutes
  maxMinutes
  lost
  notes
  replicas {
    id
    region
    zone
    partitionsBefore
    partitionsAfter
    keysBefore
    keysAfter
    bytesBefore
    bytesAfter
  }
}`) as unknown as TypedDocumentString<PlanTopologyQuery, PlanTopologyQueryVariables>;
export const CommitPlanDocument = new TypedDocumentString(`
    mutation CommitPlan($plan: ID!) {
  commitTopology(plan: $plan) {
    ...Move
  }
}
    fragment Move on TopologyChange {
  epoch
  stage
  queued
  paused
  cancelled
  joining
  leaving
  lost
  partitionsMoving
  done
  keysCopied
  bytesCopied
  minutesLeft
  waitsFor
  notes
}`) as unknown as TypedDocumentString<CommitPlanMutation, CommitPlanMutationVariables>;
export const TopologyKeyspacesDocument = new TypedDocumentString(`
    query TopologyKeyspaces {
  keyspaces {
    ...KeyspaceCopies
  }
}
    fragment KeyspaceCopies on Keyspace {
  name
  replicationFactor
  targetReplicationFactor
  regions {
    region
    copies
  }
}`) as unknown as TypedDocumentString<TopologyKeyspacesQuery, TopologyKeyspacesQueryVariables>;
export const SetCopiesDocument = new TypedDocumentString(`
    mutation SetCopies($name: String!, $input: UpdateKeyspaceInput!) {
  updateKeyspace(name: $name, input: $input) {
    ...KeyspaceCopies
  }
}
    fragment KeyspaceCopies on Keyspace {
  name
  replicationFactor
  targetReplicationFactor
  regions {
    region
    copies
  }
}`) as unknown as TypedDocumentString<SetCopiesMutation, SetCopiesMutationVariables>;
export const SplitRangeDocument = new TypedDocumentString(`
    mutation SplitRange($tenant: String!, $keyspace: String!, $at: String!) {
  splitRange(tenant: $tenant, keyspace: $keyspace, at: $at) {
    from
  }
}
    `) as unknown as TypedDocumentString<SplitRangeMutation, SplitRangeMutationVariables>;
export const MergeRangeDocument = new TypedDocumentString(`
    mutation MergeRange($tenant: String!, $keyspace: String!, $at: String!) {
  mergeRange(tenant: $tenant, keyspace: $keyspace, at: $at) {
    from
  }
}
    `) as unknown as TypedDocumentString<MergeRangeMutation, MergeRangeMutationVariables>;
export const MoveRangeDocument = new TypedDocumentString(`
    mutation MoveRange($tenant: String!, $keyspace: String!, $at: String!, $to: [ID!]!) {
  moveRange(tenant: $tenant, keyspace: $keyspace, from: $at, to: $to) {
    from
  }
}
    `) as unknown as TypedDocumentString<MoveRangeMutation, MoveRangeMutationVariables>;
export const TopologyLeadersDocument = new TypedDocumentString(`
    query TopologyLeaders {
  cluster {
    leaders {
      replicas {
        id
        partitions
        moved
      }
    }
  }
}
    `) as unknown as TypedDocumentString<TopologyLeadersQuery, TopologyLeadersQueryVariables>;
export const MoveLeadersDocument = new TypedDocumentString(`
    mutation MoveLeaders($replica: ID!) {
  moveLeaders(from: $replica) {
    term
  }
}
    `) as unknown as TypedDocumentString<MoveLeadersMutation, MoveLeadersMutationVariables>;
export const ReturnLeadersDocument = new TypedDocumentString(`
    mutation ReturnLeaders($replica: ID!) {
  returnLeaders(to: $replica) {
    term
  }
}
    `) as unknown as TypedDocumentString<ReturnLeadersMutation, ReturnLeadersMutationVariables>;
export const CreateUserTokenDocument = new TypedDocumentString(`
    mutation CreateUserToken($claimsJson: JSON!) {
  createUserToken(claims: $claimsJson) {
    token
    expiresAt
  }
}
    `) as unknown as TypedDocumentString<CreateUserTokenMutation, CreateUserTokenMutationVariables>;