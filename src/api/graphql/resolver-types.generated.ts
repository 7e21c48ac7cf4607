import type { RawJson } from '../../base/json/raw.ts';
import type { GraphQLResolveInfo, GraphQLScalarType, GraphQLScalarTypeConfig } from 'graphql';
import type { Entry as StoreEntry, ClientReceipt, KeyCopy as StoreKeyCopy, EntryResult, GetManyResult, RangeResult, StoreWriteResult, CompareAndSetResult, TransactResult, SnapshotResult, BatchItemResult, Call } from '../../data/service/store.ts';
import type { Sibling as StoreSibling } from '../../replication/causality/cell.ts';
import type { ReplicaOutcome as StoreReplicaOutcome } from '../../replication/coordinator/receipt.ts';
import type { KeyHistory as FoundHistory, PastVersion as FoundVersion } from '../../data/feed/history/past-versions.ts';
import type { RangeEdge, EntryChangedEvent, EntryLeftEvent, IndexView, LeaderView, PushedSchemaView, CreatedKey } from './resolvers/views.ts';
import type { Keyspace as StoreKeyspace } from '../../data/metadata/keyspaces/keyspace.ts';
import type { IndexFailure as StoreIndexFailure, IndexViolation as StoreIndexViolation } from '../../data/metadata/indexes/index-record.ts';
import type { Rule } from '../../data/rules/rule.ts';
import type { AccessExplanation, RuleExplanation } from '../../data/rules/explain.ts';
import type { ClusterStatus, ReplicaView } from '../../data/metadata/cluster/cluster-status.ts';
import type { ClusterHealth as StoreClusterHealth, HealthAdvice as StoreHealthAdvice } from '../../data/metadata/cluster/cluster-health.ts';
import type { TopologyPlan as PlannedTopology } from '../../data/topology/administration.ts';
import type { ReplicaEstimate } from '../../data/topology/plan-estimate.ts';
import type { RangeView } from '../../data/topology/range-view.ts';
import type { ChangeView } from '../../data/topology/change-view.ts';
import type { Principal } from '../../security/tenancy/principal.ts';
import type { Tenant as StoreTenant } from '../../security/tenancy/tenant-directory.ts';
import type { TenantProvider } from '../../security/tenancy/providers/provider-directory.ts';
import type { Usage as TenantUsage } from '../../security/quotas/usage.ts';
import type { ApiKey as StoreApiKey } from '../../security/tenancy/api-keys.ts';
import type { AuditRecord as StoredAuditRecord } from '../../security/audit/audit-record.ts';
import type { AuditPage } from '../../security/audit/audit-log.ts';
import type { RequestContext } from './request-context.ts';
export type Maybe<T> = T | null;
export type InputMaybe<T> = Maybe<T>;
export type Omit<T, K extends keyof T> = Pick<T, Exclude<keyof T, K>>;
export type RequireFields<T, K extends keyof T> = Omit<T, K> & { [P in K]-?: NonNullable<T[P]> };
/** All built-in and custom scalars, mapped to their actual values */
export type Scalars = {
  ID: { input: string; output: string; }
  String: { input: string; output: string; }
  Boolean: { input: boolean; output: boolean; }
  Int: { input: number; output: number; }
  Float: { input: number; output: number; }
  CausalContext: { input: string; output: string; }
  Cursor: { input: string; output: string; }
  DateTime: { input: string; output: string; }
  JSON: { input: RawJson; output: RawJson; }
  SessionToken: { input: string; output: string; }
};

export type AccessCheck = {
  readonly __typename?: 'AccessCheck';
  readonly allowed: Scalars['Boolean']['output'];
  readonly rules: ReadonlyArray<AccessRuleResult>;
};

export type AccessLookup = {
  readonly __typename?: 'AccessLookup';
  readonly exists: Scalars['Boolean']['output'];
  readonly key: Scalars['String']['output'];
  readonly keyspace: Scalars['String']['output'];
};

export type AccessOperation =
  | 'CREATE'
  | 'DELETE'
  | 'READ'
  | 'UPDATE';

export type AccessRule = {
  readonly __typename?: 'AccessRule';
  readonly allow: ReadonlyArray<AccessOperation>;
  readonly keys: Scalars['String']['output'];
  readonly when?: Maybe<Scalars['String']['output']>;
};

export type AccessRuleInput = {
  readonly allow: ReadonlyArray<AccessOperation>;
  readonly keys: Scalars['String']['input'];
  readonly when?: InputMaybe<Scalars['String']['input']>;
};

export type AccessRuleResult = {
  readonly __typename?: 'AccessRuleResult';
  readonly allowed: Scalars['Boolean']['output'];
  readonly error?: Maybe<Scalars['String']['output']>;
  readonly index: Scalars['Int']['output'];
  readonly lookups: ReadonlyArray<AccessLookup>;
  readonly rule: AccessRule;
};

export type ActivitySample = {
  readonly __typename?: 'ActivitySample';
  readonly clientErrors: Scalars['Int']['output'];
  readonly latencyP50Ms?: Maybe<Scalars['Float']['output']>;
  readonly latencyP99Ms?: Maybe<Scalars['Float']['output']>;
  readonly requests: Scalars['Int']['output'];
  readonly serverErrors: Scalars['Int']['output'];
  readonly startedAt: Scalars['DateTime']['output'];
};

export type AmountAtPath = {
  readonly by?: Scalars['Float']['input'];
  readonly max?: InputMaybe<Scalars['Float']['input']>;
  readonly min?: InputMaybe<Scalars['Float']['input']>;
  readonly path: Scalars['String']['input'];
};

export type ApiKey = {
  readonly __typename?: 'ApiKey';
  readonly createdAt: Scalars['DateTime']['output'];
  readonly expired: Scalars['Boolean']['output'];
  readonly expiresAt?: Maybe<Scalars['DateTime']['output']>;
  readonly keyspaces?: Maybe<ReadonlyArray<Scalars['String']['output']>>;
  readonly name?: Maybe<Scalars['String']['output']>;
  readonly prefix: Scalars['String']['output'];
  readonly revokedAt?: Maybe<Scalars['DateTime']['output']>;
  readonly role: Role;
};

export type AuditArgument = {
  readonly __typename?: 'AuditArgument';
  readonly name: Scalars['String']['output'];
  readonly value: Scalars['String']['output'];
};

export type AuditConnection = {
  readonly __typename?: 'AuditConnection';
  readonly nodes: ReadonlyArray<AuditRecord>;
  readonly pageInfo: PageInfo;
};

export type AuditRecord = {
  readonly __typename?: 'AuditRecord';
  readonly action: Scalars['String']['output'];
  readonly actor: Scalars['String']['output'];
  readonly at: Scalars['DateTime']['output'];
  readonly count: Scalars['Int']['output'];
  readonly lastAt: Scalars['DateTime']['output'];
  readonly outcome: Scalars['String']['output'];
  readonly role?: Maybe<Role>;
  readonly target: ReadonlyArray<AuditArgument>;
  readonly tenant?: Maybe<Scalars['String']['output']>;
};

export type Caller = {
  readonly __typename?: 'Caller';
  readonly credential: Scalars['String']['output'];
  readonly expiresAt?: Maybe<Scalars['DateTime']['output']>;
  readonly keyspaces?: Maybe<ReadonlyArray<Scalars['String']['output']>>;
  readonly role: Role;
  readonly sub?: Maybe<Scalars['String']['output']>;
  readonly tenant: Scalars['String']['output'];
};

export type ChangeEvent = EntryChanged | EntryLeft | FeedBookmark | FeedGap;

export type ClaimRepair = {
  readonly __typename?: 'ClaimRepair';
  readonly endCursor?: Maybe<Scalars['Cursor']['output']>;
  readonly hasNextPage: Scalars['Boolean']['output'];
  readonly repairedKeys: ReadonlyArray<Scalars['String']['output']>;
};

export type Cluster = {
  readonly __typename?: 'Cluster';
  readonly activity: GatewayActivity;
  readonly clockSkewMs?: Maybe<Scalars['Float']['output']>;
  readonly epoch: Scalars['Int']['output'];
  readonly health: ClusterHealth;
  readonly leaders: Leaders;
  readonly partitions: Scalars['Int']['output'];
  readonly ranges: ReadonlyArray<KeyRange>;
  readonly replicas: ReadonlyArray<ReplicaInfo>;
  readonly storage: _ClusterStorage;
};


export type ClusterRangesArgs = {
  keyspace?: InputMaybe<Scalars['String']['input']>;
  tenant?: InputMaybe<Scalars['String']['input']>;
};


export type ClusterStorageArgs = {
  first?: InputMaybe<Scalars['Int']['input']>;
  search?: InputMaybe<Scalars['String']['input']>;
};

export type ClusterHealth = {
  readonly __typename?: 'ClusterHealth';
  readonly advice: ReadonlyArray<HealthAdvice>;
  readonly headline: Scalars['String']['output'];
  readonly lastMarkAgeMs?: Maybe<Scalars['Float']['output']>;
  readonly levels: ReadonlyArray<LevelAvailability>;
  readonly nextFailures: ReadonlyArray<NextFailure>;
  readonly status: HealthStatus;
  readonly summary: Scalars['String']['output'];
};

export type CompareAndSetPayload = {
  readonly __typename?: 'CompareAndSetPayload';
  readonly applied: Scalars['Boolean']['output'];
  readonly entry: Entry;
  readonly receipt: Receipt;
  readonly session: Scalars['SessionToken']['output'];
  readonly writeId?: Maybe<Scalars['ID']['output']>;
};

export type ConflictPolicy =
  | 'LAST_WRITE_WINS'
  | 'MERGE'
  | 'SIBLINGS';

export type ConsistencyLevel =
  | 'ALL'
  | 'CAUSAL'
  | 'EACH_QUORUM'
  | 'LINEARIZABLE'
  | 'LOCAL_QUORUM'
  | 'ONE'
  | 'QUORUM'
  | 'READ_YOUR_WRITES'
  | 'SESSION';

export type ConsistencyLevelOperation =
  | 'BOUNDED_READ'
  | 'CACHED_READ'
  | 'READ'
  | 'WRITE';

export type ConsistencyLevelStatistics = {
  readonly __typename?: 'ConsistencyLevelStatistics';
  readonly comparedReads: Scalars['Float']['output'];
  readonly latencyP50Ms: Scalars['Float']['output'];
  readonly latencyP99Ms: Scalars['Float']['output'];
  readonly level?: Maybe<ConsistencyLevel>;
  readonly operation: ConsistencyLevelOperation;
  readonly requests: Scalars['Float']['output'];
  readonly staleReads: Scalars['Float']['output'];
  readonly staleShare?: Maybe<Scalars['Float']['output']>;
};

export type CreateKeyspaceInput = {
  readonly conflicts?: InputMaybe<ConflictPolicy>;
  readonly defaultMaxStalenessMs?: InputMaybe<Scalars['Int']['input']>;
  readonly defaultReadLevel?: InputMaybe<ConsistencyLevel>;
  readonly defaultTtlSeconds?: InputMaybe<Scalars['Int']['input']>;
  readonly defaultWriteLevel?: InputMaybe<ConsistencyLevel>;
  readonly leaderRegion?: InputMaybe<Scalars['String']['input']>;
  readonly maxSiblings?: InputMaybe<Scalars['Int']['input']>;
  readonly maxValueBytes?: InputMaybe<Scalars['Int']['input']>;
  readonly minimumReadLevel?: InputMaybe<ConsistencyLevel>;
  readonly minimumWriteLevel?: InputMaybe<ConsistencyLevel>;
  readonly name: Scalars['String']['input'];
  readonly partitioner?: InputMaybe<Partitioner>;
  readonly regions?: InputMaybe<ReadonlyArray<RegionCopiesInput>>;
  readonly replication?: InputMaybe<Replication>;
  readonly replicationFactor?: InputMaybe<Scalars['Int']['input']>;
  readonly resolve?: InputMaybe<ResolveRule>;
  readonly rules?: InputMaybe<ReadonlyArray<AccessRuleInput>>;
  readonly splitKeys?: InputMaybe<ReadonlyArray<Scalars['String']['input']>>;
  readonly strictContext?: InputMaybe<Scalars['Boolean']['input']>;
};

export type CreateTenantInput = {
  readonly identityProviders?: InputMaybe<ReadonlyArray<IdentityProviderInput>>;
  readonly name: Scalars['String']['input'];
  readonly quota?: InputMaybe<QuotaInput>;
};

export type CreatedApiKey = {
  readonly __typename?: 'CreatedApiKey';
  readonly apiKey: ApiKey;
  readonly secret: Scalars['String']['output'];
};

export type CutOffLookup = {
  readonly __typename?: 'CutOffLookup';
  readonly fix: Scalars['String']['output'];
  readonly keyspace: Scalars['String']['output'];
  readonly model: Scalars['String']['output'];
  readonly summary: Scalars['String']['output'];
};

export type DeleteManyPayload = {
  readonly __typename?: 'DeleteManyPayload';
  readonly deleted: Scalars['Int']['output'];
  readonly failed: ReadonlyArray<PutResult>;
  readonly session: Scalars['SessionToken']['output'];
};

export type DeletePayload = {
  readonly __typename?: 'DeletePayload';
  readonly entry: Entry;
  readonly overwritten: Scalars['Int']['output'];
  readonly receipt: Receipt;
  readonly session: Scalars['SessionToken']['output'];
  readonly writeId: Scalars['ID']['output'];
};

export type DeleteRangePayload = {
  readonly __typename?: 'DeleteRangePayload';
  readonly deleted: Scalars['Int']['output'];
  readonly endCursor?: Maybe<Scalars['Cursor']['output']>;
  readonly failed: ReadonlyArray<PutResult>;
  readonly hasNextPage: Scalars['Boolean']['output'];
  readonly session: Scalars['SessionToken']['output'];
};

export type DocumentChange =
  { readonly add: ValueAtPath; readonly increment?: never; readonly remove?: never; readonly set?: never; readonly unset?: never; }
  |  { readonly add?: never; readonly increment: AmountAtPath; readonly remove?: never; readonly set?: never; readonly unset?: never; }
  |  { readonly add?: never; readonly increment?: never; readonly remove: ValueAtPath; readonly set?: never; readonly unset?: never; }
  |  { readonly add?: never; readonly increment?: never; readonly remove?: never; readonly set: ValueAtPath; readonly unset?: never; }
  |  { readonly add?: never; readonly increment?: never; readonly remove?: never; readonly set?: never; readonly unset: Path; };

export type Entry = Node & {
  readonly __typename?: 'Entry';
  readonly current: Revision;
  readonly id: Scalars['ID']['output'];
  readonly key: Scalars['String']['output'];
  readonly keyspace: Scalars['String']['output'];
};

export type EntryChanged = {
  readonly __typename?: 'EntryChanged';
  readonly confirmedBy: Scalars['Int']['output'];
  readonly cursor: Scalars['Cursor']['output'];
  readonly entry: Entry;
  readonly session: Scalars['SessionToken']['output'];
  readonly transactionId?: Maybe<Scalars['ID']['output']>;
};

export type EntryConnection = {
  readonly __typename?: 'EntryConnection';
  readonly edges: ReadonlyArray<EntryEdge>;
  readonly nodes: ReadonlyArray<Entry>;
  readonly pageInfo: PageInfo;
  readonly receipt: Receipt;
  readonly session: Scalars['SessionToken']['output'];
};

export type EntryEdge = {
  readonly __typename?: 'EntryEdge';
  readonly cursor: Scalars['Cursor']['output'];
  readonly node: Entry;
};

export type EntryLeft = {
  readonly __typename?: 'EntryLeft';
  readonly cursor: Scalars['Cursor']['output'];
  readonly key: Scalars['String']['output'];
  readonly transactionId?: Maybe<Scalars['ID']['output']>;
};

export type Expectation =
  { readonly absent: Scalars['Boolean']['input']; readonly context?: never; readonly value?: never; }
  |  { readonly absent?: never; readonly context: Scalars['CausalContext']['input']; readonly value?: never; }
  |  { readonly absent?: never; readonly context?: never; readonly value: Scalars['JSON']['input']; };

export type FeedBookmark = {
  readonly __typename?: 'FeedBookmark';
  readonly cursor: Scalars['Cursor']['output'];
  readonly isStalled: Scalars['Boolean']['output'];
};

export type FeedGap = {
  readonly __typename?: 'FeedGap';
  readonly cursor: Scalars['Cursor']['output'];
  readonly reason: Scalars['String']['output'];
};

export type GatewayActivity = {
  readonly __typename?: 'GatewayActivity';
  readonly intervalSeconds: Scalars['Int']['output'];
  readonly processes: Scalars['Int']['output'];
  readonly samples: ReadonlyArray<ActivitySample>;
};

export type GetManyPayload = {
  readonly __typename?: 'GetManyPayload';
  readonly entries: ReadonlyArray<Entry>;
  readonly receipt: Receipt;
  readonly session: Scalars['SessionToken']['output'];
};

export type GetPayload = {
  readonly __typename?: 'GetPayload';
  readonly entry: Entry;
  readonly receipt: Receipt;
  readonly session: Scalars['SessionToken']['output'];
};

export type HealthAdvice = {
  readonly __typename?: 'HealthAdvice';
  readonly command?: Maybe<Scalars['String']['output']>;
  readonly text: Scalars['String']['output'];
};

export type HealthStatus =
  | 'DEGRADED'
  | 'HEALTHY'
  | 'UNAVAILABLE';

export type IdentityProvider = {
  readonly __typename?: 'IdentityProvider';
  readonly audience?: Maybe<Scalars['String']['output']>;
  readonly hasSecret: Scalars['Boolean']['output'];
  readonly isConfigured: Scalars['Boolean']['output'];
  readonly issuer: Scalars['String']['output'];
  readonly jwksUrl?: Maybe<Scalars['String']['output']>;
  readonly keyCount: Scalars['Int']['output'];
  readonly refusedClaims?: Maybe<Scalars['JSON']['output']>;
  readonly requiredClaims?: Maybe<Scalars['JSON']['output']>;
};

export type IdentityProviderInput = {
  readonly audience?: InputMaybe<Scalars['String']['input']>;
  readonly issuer: Scalars['String']['input'];
  readonly jwksUrl?: InputMaybe<Scalars['String']['input']>;
  readonly keys?: InputMaybe<ReadonlyArray<Scalars['JSON']['input']>>;
  readonly refusedClaims?: InputMaybe<Scalars['JSON']['input']>;
  readonly requiredClaims?: InputMaybe<Scalars['JSON']['input']>;
  readonly secret?: InputMaybe<Scalars['String']['input']>;
};

export type Index = {
  readonly __typename?: 'Index';
  readonly accentInsensitiveFields: ReadonlyArray<Scalars['String']['output']>;
  readonly caseInsensitiveFields: ReadonlyArray<Scalars['String']['output']>;
  readonly decimalFields: ReadonlyArray<Scalars['String']['output']>;
  readonly defaults: Scalars['JSON']['output'];
  readonly failure?: Maybe<IndexFailure>;
  readonly fields: ReadonlyArray<Scalars['String']['output']>;
  readonly name: Scalars['String']['output'];
  readonly progress: Scalars['Float']['output'];
  readonly skipped: ReadonlyArray<SkippedCount>;
  readonly state: IndexState;
  readonly unique: Scalars['Boolean']['output'];
  readonly wordFields: ReadonlyArray<Scalars['String']['output']>;
};

export type IndexDifference = {
  readonly __typename?: 'IndexDifference';
  readonly key: Scalars['String']['output'];
  readonly problem: IndexProblem;
  readonly replica: Scalars['ID']['output'];
};

export type IndexFailure = {
  readonly __typename?: 'IndexFailure';
  readonly hasMore: Scalars['Boolean']['output'];
  readonly violations: ReadonlyArray<IndexViolation>;
};

export type IndexInput = {
  readonly fields: ReadonlyArray<Scalars['String']['input']>;
  readonly name: Scalars['String']['input'];
  readonly unique?: InputMaybe<Scalars['Boolean']['input']>;
};

export type IndexProblem =
  | 'EXTRA'
  | 'MISSING';

export type IndexState =
  | 'BUILDING'
  | 'FAILED'
  | 'READY';

export type IndexVerification = {
  readonly __typename?: 'IndexVerification';
  readonly checked: Scalars['Int']['output'];
  readonly differences: ReadonlyArray<IndexDifference>;
  readonly endCursor?: Maybe<Scalars['Cursor']['output']>;
  readonly hasNextPage: Scalars['Boolean']['output'];
  readonly uncheckedReplicas: ReadonlyArray<Scalars['ID']['output']>;
  readonly unclaimedKeys: ReadonlyArray<Scalars['String']['output']>;
  readonly violations: ReadonlyArray<IndexViolation>;
};

export type IndexViolation = {
  readonly __typename?: 'IndexViolation';
  readonly existingKey?: Maybe<Scalars['String']['output']>;
  readonly key: Scalars['String']['output'];
  readonly reason?: Maybe<SkipReason>;
};

export type ItemError = {
  readonly __typename?: 'ItemError';
  readonly code: Scalars['String']['output'];
  readonly fields?: Maybe<ReadonlyArray<ItemErrorField>>;
  readonly message: Scalars['String']['output'];
  readonly outcome: Outcome;
};

export type ItemErrorField = {
  readonly __typename?: 'ItemErrorField';
  readonly message: Scalars['String']['output'];
  readonly path: Scalars['String']['output'];
};

export type KeyAvailability =
  | 'ALL_KEYS'
  | 'NOT_ALLOWED'
  | 'NO_KEYS'
  | 'SOME_KEYS';

export type KeyCopy = {
  readonly __typename?: 'KeyCopy';
  readonly elapsedMs?: Maybe<Scalars['Float']['output']>;
  readonly incarnation: Scalars['String']['output'];
  readonly reason?: Maybe<Scalars['String']['output']>;
  readonly region?: Maybe<Scalars['String']['output']>;
  readonly replica: Scalars['String']['output'];
  readonly seen?: Maybe<ReadonlyArray<SeenEvents>>;
  readonly status: ReplicaStatus;
  readonly versions?: Maybe<ReadonlyArray<Sibling>>;
  readonly zone?: Maybe<Scalars['String']['output']>;
};

export type KeyHistory = {
  readonly __typename?: 'KeyHistory';
  readonly complete: Scalars['Boolean']['output'];
  readonly versions: ReadonlyArray<PastVersion>;
};

export type KeyInput = {
  readonly key: Scalars['String']['input'];
  readonly keyspace: Scalars['String']['input'];
};

export type KeyRange = {
  readonly __typename?: 'KeyRange';
  readonly bytes?: Maybe<Scalars['Float']['output']>;
  readonly from: Scalars['String']['output'];
  readonly keyspace: Scalars['String']['output'];
  readonly movingTo: ReadonlyArray<Scalars['ID']['output']>;
  readonly pinned: Scalars['Boolean']['output'];
  readonly replicas: ReadonlyArray<Scalars['ID']['output']>;
  readonly requestsPerSecond?: Maybe<Scalars['Float']['output']>;
  readonly tenant: Scalars['String']['output'];
};

export type KeyRef = {
  readonly __typename?: 'KeyRef';
  readonly key: Scalars['String']['output'];
  readonly keyspace: Scalars['String']['output'];
};

export type Keyspace = Node & {
  readonly __typename?: 'Keyspace';
  readonly configured: Scalars['Boolean']['output'];
  readonly conflicts: ConflictPolicy;
  readonly defaultMaxStalenessMs?: Maybe<Scalars['Int']['output']>;
  readonly defaultReadLevel: ConsistencyLevel;
  readonly defaultTtlSeconds?: Maybe<Scalars['Int']['output']>;
  readonly defaultWriteLevel: ConsistencyLevel;
  readonly id: Scalars['ID']['output'];
  readonly indexes: ReadonlyArray<Index>;
  readonly leaderRegion?: Maybe<Scalars['String']['output']>;
  readonly levelStatistics: ReadonlyArray<ConsistencyLevelStatistics>;
  readonly maxSiblings: Scalars['Int']['output'];
  readonly maxValueBytes: Scalars['Int']['output'];
  readonly minimumReadLevel: ConsistencyLevel;
  readonly minimumWriteLevel: ConsistencyLevel;
  readonly name: Scalars['String']['output'];
  readonly partitioner: Partitioner;
  readonly pastEntries: ReadonlyArray<_PastEntry>;
  readonly regions: ReadonlyArray<RegionCopies>;
  readonly replication: Replication;
  readonly replicationFactor: Scalars['Int']['output'];
  readonly resolve: ResolveRule;
  readonly rules: ReadonlyArray<AccessRule>;
  readonly storesModel: Scalars['Boolean']['output'];
  readonly strictContext: Scalars['Boolean']['output'];
  readonly targetPartitioner?: Maybe<Partitioner>;
  readonly targetRegions?: Maybe<ReadonlyArray<RegionCopies>>;
  readonly targetReplicationFactor?: Maybe<Scalars['Int']['output']>;
  readonly version: Scalars['String']['output'];
  readonly writesSince: _WritePage;
};


export type KeyspacePastEntriesArgs = {
  keys: ReadonlyArray<_PastKeyInput>;
};


export type KeyspaceWritesSinceArgs = {
  after?: InputMaybe<Scalars['Cursor']['input']>;
  keys?: InputMaybe<ReadonlyArray<Scalars['String']['input']>>;
  prefix?: InputMaybe<Scalars['String']['input']>;
  time: Scalars['DateTime']['input'];
};

export type LeaderInfo = {
  readonly __typename?: 'LeaderInfo';
  /** @deprecated Use `unavailable`. */
  readonly away: Scalars['Boolean']['output'];
  readonly id: Scalars['ID']['output'];
  readonly moved: Scalars['Boolean']['output'];
  readonly partitions: Scalars['Int']['output'];
  readonly unavailable: Scalars['Boolean']['output'];
};

export type Leaders = {
  readonly __typename?: 'Leaders';
  readonly replicas: ReadonlyArray<LeaderInfo>;
  readonly term: Scalars['Int']['output'];
};

export type LevelAvailability = {
  readonly __typename?: 'LevelAvailability';
  readonly level: ConsistencyLevel;
  readonly reads: KeyAvailability;
  readonly writes: KeyAvailability;
};

export type ModelCatalog = {
  readonly __typename?: 'ModelCatalog';
  readonly models: Scalars['JSON']['output'];
  readonly version: Scalars['Int']['output'];
};

export type Mutation = {
  readonly __typename?: 'Mutation';
  readonly awaitReplication: Receipt;
  readonly cancelTopology?: Maybe<TopologyChange>;
  readonly commitTopology: TopologyChange;
  readonly compareAndSet: CompareAndSetPayload;
  readonly createApiKey: CreatedApiKey;
  readonly createIndex: Index;
  readonly createKeyspace: Keyspace;
  readonly createTenant: Tenant;
  readonly createUserToken: UserToken;
  readonly delete: DeletePayload;
  readonly deleteMany: DeleteManyPayload;
  readonly deleteRange: DeleteRangePayload;
  readonly dropIndex: Scalars['Boolean']['output'];
  readonly dropKeyspace: Scalars['Boolean']['output'];
  readonly dropTenant: Scalars['Boolean']['output'];
  readonly find: EntryConnection;
  readonly get: GetPayload;
  readonly increment: PutPayload;
  readonly mergeRange: ReadonlyArray<KeyRange>;
  readonly moveLeaders: Leaders;
  readonly moveRange: ReadonlyArray<KeyRange>;
  readonly pauseTopology?: Maybe<TopologyChange>;
  readonly pushSchema: SchemaPushPayload;
  readonly put: PutPayload;
  readonly putMany: PutManyPayload;
  readonly range: EntryConnection;
  readonly repairClaims: ClaimRepair;
  readonly resolveWrite: WriteResolution;
  readonly resumeTopology?: Maybe<TopologyChange>;
  readonly returnLeaders: Leaders;
  readonly revokeApiKey: Scalars['Boolean']['output'];
  readonly splitRange: ReadonlyArray<KeyRange>;
  readonly transact: TransactPayload;
  readonly update: PutPayload;
  readonly updateKeyspace: Keyspace;
  readonly updateTenant: Tenant;
};


export type MutationAwaitReplicationArgs = {
  consistency: ConsistencyLevel;
  key: Scalars['String']['input'];
  keyspace: Scalars['String']['input'];
  timeoutMs?: InputMaybe<Scalars['Int']['input']>;
  writeId: Scalars['ID']['input'];
};


export type MutationCommitTopologyArgs = {
  plan: Scalars['ID']['input'];
};


export type MutationCompareAndSetArgs = {
  allowOrphans?: InputMaybe<Scalars['Boolean']['input']>;
  expect: Expectation;
  idempotencyKey?: InputMaybe<Scalars['String']['input']>;
  keepChildren?: InputMaybe<Scalars['Boolean']['input']>;
  keepExpiry?: InputMaybe<Scalars['Boolean']['input']>;
  key: Scalars['String']['input'];
  keyspace: Scalars['String']['input'];
  session?: InputMaybe<Scalars['SessionToken']['input']>;
  timeoutMs?: InputMaybe<Scalars['Int']['input']>;
  ttlSeconds?: InputMaybe<Scalars['Int']['input']>;
  value?: InputMaybe<Scalars['JSON']['input']>;
};


export type MutationCreateApiKeyArgs = {
  expiresAt?: InputMaybe<Scalars['DateTime']['input']>;
  keyspaces?: InputMaybe<ReadonlyArray<Scalars['String']['input']>>;
  name?: InputMaybe<Scalars['String']['input']>;
  role: Role;
  tenant: Scalars['String']['input'];
};


export type MutationCreateIndexArgs = {
  input: IndexInput;
  keyspace: Scalars['String']['input'];
};


export type MutationCreateKeyspaceArgs = {
  input: CreateKeyspaceInput;
};


export type MutationCreateTenantArgs = {
  input: CreateTenantInput;
};


export type MutationCreateUserTokenArgs = {
  claims?: InputMaybe<Scalars['JSON']['input']>;
  ttlSeconds?: InputMaybe<Scalars['Int']['input']>;
};


export type MutationDeleteArgs = {
  consistency?: InputMaybe<ConsistencyLevel>;
  context?: InputMaybe<Scalars['CausalContext']['input']>;
  idempotencyKey?: InputMaybe<Scalars['String']['input']>;
  key: Scalars['String']['input'];
  keyspace: Scalars['String']['input'];
  replicas?: InputMaybe<Scalars['Int']['input']>;
  session?: InputMaybe<Scalars['SessionToken']['input']>;
  sloppy?: InputMaybe<Scalars['Boolean']['input']>;
  strictContext?: InputMaybe<Scalars['Boolean']['input']>;
  timeoutMs?: InputMaybe<Scalars['Int']['input']>;
};


export type MutationDeleteManyArgs = {
  consistency?: InputMaybe<ConsistencyLevel>;
  keys: ReadonlyArray<Scalars['String']['input']>;
  keyspace: Scalars['String']['input'];
  replicas?: InputMaybe<Scalars['Int']['input']>;
  session?: InputMaybe<Scalars['SessionToken']['input']>;
  timeoutMs?: InputMaybe<Scalars['Int']['input']>;
};


export type MutationDeleteRangeArgs = {
  after?: InputMaybe<Scalars['Cursor']['input']>;
  consistency?: InputMaybe<ConsistencyLevel>;
  first?: InputMaybe<Scalars['Int']['input']>;
  from?: InputMaybe<Scalars['String']['input']>;
  keyspace: Scalars['String']['input'];
  prefix?: InputMaybe<Scalars['String']['input']>;
  replicas?: InputMaybe<Scalars['Int']['input']>;
  session?: InputMaybe<Scalars['SessionToken']['input']>;
  timeoutMs?: InputMaybe<Scalars['Int']['input']>;
  to?: InputMaybe<Scalars['String']['input']>;
};


export type MutationDropIndexArgs = {
  keyspace: Scalars['String']['input'];
  name: Scalars['String']['input'];
};


export type MutationDropKeyspaceArgs = {
  name: Scalars['String']['input'];
};


export type MutationDropTenantArgs = {
  name: Scalars['String']['input'];
};


export type MutationFindArgs = {
  after?: InputMaybe<Scalars['Cursor']['input']>;
  before?: InputMaybe<Scalars['Cursor']['input']>;
  consistency?: InputMaybe<ConsistencyLevel>;
  equal?: InputMaybe<ReadonlyArray<InputMaybe<Scalars['JSON']['input']>>>;
  first?: InputMaybe<Scalars['Int']['input']>;
  from?: InputMaybe<Scalars['JSON']['input']>;
  index: Scalars['String']['input'];
  keyPrefix?: InputMaybe<Scalars['String']['input']>;
  keyspace: Scalars['String']['input'];
  last?: InputMaybe<Scalars['Int']['input']>;
  maxStalenessMs?: InputMaybe<Scalars['Int']['input']>;
  prefix?: InputMaybe<Scalars['String']['input']>;
  replicas?: InputMaybe<Scalars['Int']['input']>;
  session?: InputMaybe<Scalars['SessionToken']['input']>;
  timeoutMs?: InputMaybe<Scalars['Int']['input']>;
  to?: InputMaybe<Scalars['JSON']['input']>;
};


export type MutationGetArgs = {
  consistency?: InputMaybe<ConsistencyLevel>;
  key: Scalars['String']['input'];
  keyspace: Scalars['String']['input'];
  maxStalenessMs?: InputMaybe<Scalars['Int']['input']>;
  replicas?: InputMaybe<Scalars['Int']['input']>;
  session?: InputMaybe<Scalars['SessionToken']['input']>;
  timeoutMs?: InputMaybe<Scalars['Int']['input']>;
};


export type MutationIncrementArgs = {
  by?: Scalars['Float']['input'];
  consistency?: InputMaybe<ConsistencyLevel>;
  idempotencyKey?: InputMaybe<Scalars['String']['input']>;
  keepExpiry?: InputMaybe<Scalars['Boolean']['input']>;
  key: Scalars['String']['input'];
  keyspace: Scalars['String']['input'];
  path?: Scalars['String']['input'];
  replicas?: InputMaybe<Scalars['Int']['input']>;
  session?: InputMaybe<Scalars['SessionToken']['input']>;
  sloppy?: InputMaybe<Scalars['Boolean']['input']>;
  timeoutMs?: InputMaybe<Scalars['Int']['input']>;
  ttlSeconds?: InputMaybe<Scalars['Int']['input']>;
};


export type MutationMergeRangeArgs = {
  at: Scalars['String']['input'];
  keyspace: Scalars['String']['input'];
  tenant?: InputMaybe<Scalars['String']['input']>;
};


export type MutationMoveLeadersArgs = {
  from: Scalars['ID']['input'];
  to?: InputMaybe<Scalars['ID']['input']>;
};


export type MutationMoveRangeArgs = {
  from: Scalars['String']['input'];
  keyspace: Scalars['String']['input'];
  tenant?: InputMaybe<Scalars['String']['input']>;
  to: ReadonlyArray<Scalars['ID']['input']>;
};


export type MutationPushSchemaArgs = {
  dryRun?: InputMaybe<Scalars['Boolean']['input']>;
  expectedVersion?: InputMaybe<Scalars['Int']['input']>;
  force?: InputMaybe<Scalars['Boolean']['input']>;
  fromVersion?: InputMaybe<Scalars['Int']['input']>;
  sdl: Scalars['String']['input'];
};


export type MutationPutArgs = {
  consistency?: InputMaybe<ConsistencyLevel>;
  context?: InputMaybe<Scalars['CausalContext']['input']>;
  idempotencyKey?: InputMaybe<Scalars['String']['input']>;
  keepExpiry?: InputMaybe<Scalars['Boolean']['input']>;
  key: Scalars['String']['input'];
  keyspace: Scalars['String']['input'];
  overwrite?: InputMaybe<Scalars['Boolean']['input']>;
  replicas?: InputMaybe<Scalars['Int']['input']>;
  session?: InputMaybe<Scalars['SessionToken']['input']>;
  sloppy?: InputMaybe<Scalars['Boolean']['input']>;
  strictContext?: InputMaybe<Scalars['Boolean']['input']>;
  timeoutMs?: InputMaybe<Scalars['Int']['input']>;
  ttlSeconds?: InputMaybe<Scalars['Int']['input']>;
  value: Scalars['JSON']['input'];
};


export type MutationPutManyArgs = {
  allowOrphans?: InputMaybe<Scalars['Boolean']['input']>;
  consistency?: InputMaybe<ConsistencyLevel>;
  items: ReadonlyArray<PutItem>;
  keyspace: Scalars['String']['input'];
  replicas?: InputMaybe<Scalars['Int']['input']>;
  session?: InputMaybe<Scalars['SessionToken']['input']>;
  timeoutMs?: InputMaybe<Scalars['Int']['input']>;
};


export type MutationRangeArgs = {
  after?: InputMaybe<Scalars['Cursor']['input']>;
  before?: InputMaybe<Scalars['Cursor']['input']>;
  consistency?: InputMaybe<ConsistencyLevel>;
  first?: InputMaybe<Scalars['Int']['input']>;
  from?: InputMaybe<Scalars['String']['input']>;
  keyspace: Scalars['String']['input'];
  last?: InputMaybe<Scalars['Int']['input']>;
  maxStalenessMs?: InputMaybe<Scalars['Int']['input']>;
  prefix?: InputMaybe<Scalars['String']['input']>;
  replicas?: InputMaybe<Scalars['Int']['input']>;
  session?: InputMaybe<Scalars['SessionToken']['input']>;
  timeoutMs?: InputMaybe<Scalars['Int']['input']>;
  to?: InputMaybe<Scalars['String']['input']>;
};


export type MutationRepairClaimsArgs = {
  after?: InputMaybe<Scalars['Cursor']['input']>;
  index: Scalars['String']['input'];
  keyspace: Scalars['String']['input'];
};


export type MutationResolveWriteArgs = {
  key: Scalars['String']['input'];
  keyspace: Scalars['String']['input'];
  timeoutMs?: InputMaybe<Scalars['Int']['input']>;
  writeId: Scalars['ID']['input'];
};


export type MutationReturnLeadersArgs = {
  to: Scalars['ID']['input'];
};


export type MutationRevokeApiKeyArgs = {
  prefix: Scalars['String']['input'];
};


export type MutationSplitRangeArgs = {
  at: Scalars['String']['input'];
  keyspace: Scalars['String']['input'];
  tenant?: InputMaybe<Scalars['String']['input']>;
};


export type MutationTransactArgs = {
  checks?: InputMaybe<ReadonlyArray<TransactionCheck>>;
  idempotencyKey?: InputMaybe<Scalars['String']['input']>;
  session?: InputMaybe<Scalars['SessionToken']['input']>;
  ticket?: InputMaybe<Scalars['String']['input']>;
  timeoutMs?: InputMaybe<Scalars['Int']['input']>;
  writes?: InputMaybe<ReadonlyArray<TransactionWrite>>;
};


export type MutationUpdateArgs = {
  changes: ReadonlyArray<DocumentChange>;
  consistency?: InputMaybe<ConsistencyLevel>;
  idempotencyKey?: InputMaybe<Scalars['String']['input']>;
  keepExpiry?: InputMaybe<Scalars['Boolean']['input']>;
  key: Scalars['String']['input'];
  keyspace: Scalars['String']['input'];
  replicas?: InputMaybe<Scalars['Int']['input']>;
  session?: InputMaybe<Scalars['SessionToken']['input']>;
  sloppy?: InputMaybe<Scalars['Boolean']['input']>;
  timeoutMs?: InputMaybe<Scalars['Int']['input']>;
  ttlSeconds?: InputMaybe<Scalars['Int']['input']>;
};


export type MutationUpdateKeyspaceArgs = {
  input: UpdateKeyspaceInput;
  name: Scalars['String']['input'];
};


export type MutationUpdateTenantArgs = {
  input: UpdateTenantInput;
  name: Scalars['String']['input'];
};

export type NextFailure = {
  readonly __typename?: 'NextFailure';
  readonly description: Scalars['String']['output'];
  readonly levels: ReadonlyArray<LevelAvailability>;
  readonly replicas: ReadonlyArray<Scalars['String']['output']>;
};

export type Node = {
  readonly id: Scalars['ID']['output'];
};

export type Outcome =
  | 'NONE'
  | 'UNKNOWN';

export type PageInfo = {
  readonly __typename?: 'PageInfo';
  readonly endCursor?: Maybe<Scalars['Cursor']['output']>;
  readonly hasNextPage: Scalars['Boolean']['output'];
  readonly hasPreviousPage: Scalars['Boolean']['output'];
  readonly startCursor?: Maybe<Scalars['Cursor']['output']>;
};

export type Partitioner =
  | 'CONSISTENT_HASH'
  | 'MODULO_HASH'
  | 'RANGE';

export type PastVersion = {
  readonly __typename?: 'PastVersion';
  readonly replacedAt?: Maybe<Scalars['DateTime']['output']>;
  readonly replicas: ReadonlyArray<Scalars['String']['output']>;
  readonly transactionId?: Maybe<Scalars['ID']['output']>;
  readonly version: Sibling;
};

export type Path = {
  readonly path: Scalars['String']['input'];
};

export type PushedSchema = {
  readonly __typename?: 'PushedSchema';
  readonly cutOffLookups: ReadonlyArray<CutOffLookup>;
  readonly history: ReadonlyArray<_SchemaPushVersion>;
  readonly preparing: ReadonlyArray<Scalars['String']['output']>;
  readonly sdl: Scalars['String']['output'];
  readonly upserts: ReadonlyArray<_UpsertPlan>;
  readonly version: Scalars['Int']['output'];
  readonly writes: ReadonlyArray<WritePlan>;
};


export type PushedSchemaHistoryArgs = {
  version?: InputMaybe<Scalars['Int']['input']>;
};

export type PutItem = {
  readonly context?: InputMaybe<Scalars['CausalContext']['input']>;
  readonly idempotencyKey?: InputMaybe<Scalars['String']['input']>;
  readonly keepExpiry?: InputMaybe<Scalars['Boolean']['input']>;
  readonly key: Scalars['String']['input'];
  readonly overwrite?: InputMaybe<Scalars['Boolean']['input']>;
  readonly ttlSeconds?: InputMaybe<Scalars['Int']['input']>;
  readonly value: Scalars['JSON']['input'];
};

export type PutManyPayload = {
  readonly __typename?: 'PutManyPayload';
  readonly results: ReadonlyArray<PutResult>;
  readonly session: Scalars['SessionToken']['output'];
};

export type PutPayload = {
  readonly __typename?: 'PutPayload';
  readonly entry: Entry;
  readonly overwritten: Scalars['Int']['output'];
  readonly receipt: Receipt;
  readonly session: Scalars['SessionToken']['output'];
  readonly writeId: Scalars['ID']['output'];
};

export type PutResult = {
  readonly __typename?: 'PutResult';
  readonly entry?: Maybe<Entry>;
  readonly error?: Maybe<ItemError>;
  readonly key: Scalars['String']['output'];
  readonly overwritten?: Maybe<Scalars['Int']['output']>;
  readonly receipt?: Maybe<Receipt>;
  readonly writeId?: Maybe<Scalars['ID']['output']>;
};

export type Query = {
  readonly __typename?: 'Query';
  readonly auditLog: AuditConnection;
  readonly caller: Caller;
  readonly checkAccess: AccessCheck;
  readonly cluster: Cluster;
  readonly conflicts: EntryConnection;
  readonly copies: ReadonlyArray<KeyCopy>;
  readonly find: EntryConnection;
  readonly get: GetPayload;
  readonly getMany: GetManyPayload;
  readonly history: KeyHistory;
  readonly keyspace?: Maybe<Keyspace>;
  readonly keyspaces: ReadonlyArray<Keyspace>;
  readonly models: ModelCatalog;
  readonly node?: Maybe<Node>;
  readonly pushedSchema?: Maybe<PushedSchema>;
  readonly range: EntryConnection;
  readonly skippedKeys: SkippedKeyPage;
  readonly snapshot: Snapshot;
  readonly tenant: Tenant;
  readonly tenants: ReadonlyArray<Tenant>;
  readonly topologyChange?: Maybe<TopologyChange>;
  readonly topologyPlan: TopologyPlan;
  readonly verifyIndex: IndexVerification;
};


export type QueryAuditLogArgs = {
  after?: InputMaybe<Scalars['Cursor']['input']>;
  first?: InputMaybe<Scalars['Int']['input']>;
  tenant?: InputMaybe<Scalars['String']['input']>;
};


export type QueryCheckAccessArgs = {
  claims?: InputMaybe<Scalars['JSON']['input']>;
  key: Scalars['String']['input'];
  keyspace: Scalars['String']['input'];
  newValue?: InputMaybe<Scalars['JSON']['input']>;
  operation: AccessOperation;
  rules?: InputMaybe<ReadonlyArray<AccessRuleInput>>;
};


export type QueryConflictsArgs = {
  after?: InputMaybe<Scalars['Cursor']['input']>;
  consistency?: InputMaybe<ConsistencyLevel>;
  first?: InputMaybe<Scalars['Int']['input']>;
  keyspace: Scalars['String']['input'];
  prefix?: InputMaybe<Scalars['String']['input']>;
  replicas?: InputMaybe<Scalars['Int']['input']>;
  session?: InputMaybe<Scalars['SessionToken']['input']>;
  timeoutMs?: InputMaybe<Scalars['Int']['input']>;
};


export type QueryCopiesArgs = {
  key: Scalars['String']['input'];
  keyspace: Scalars['String']['input'];
  timeoutMs?: InputMaybe<Scalars['Int']['input']>;
};


export type QueryFindArgs = {
  after?: InputMaybe<Scalars['Cursor']['input']>;
  before?: InputMaybe<Scalars['Cursor']['input']>;
  consistency?: InputMaybe<ConsistencyLevel>;
  equal?: InputMaybe<ReadonlyArray<InputMaybe<Scalars['JSON']['input']>>>;
  first?: InputMaybe<Scalars['Int']['input']>;
  from?: InputMaybe<Scalars['JSON']['input']>;
  index: Scalars['String']['input'];
  keyPrefix?: InputMaybe<Scalars['String']['input']>;
  keyspace: Scalars['String']['input'];
  last?: InputMaybe<Scalars['Int']['input']>;
  maxStalenessMs?: InputMaybe<Scalars['Int']['input']>;
  prefix?: InputMaybe<Scalars['String']['input']>;
  replicas?: InputMaybe<Scalars['Int']['input']>;
  session?: InputMaybe<Scalars['SessionToken']['input']>;
  timeoutMs?: InputMaybe<Scalars['Int']['input']>;
  to?: InputMaybe<Scalars['JSON']['input']>;
};


export type QueryGetArgs = {
  consistency?: InputMaybe<ConsistencyLevel>;
  key: Scalars['String']['input'];
  keyspace: Scalars['String']['input'];
  maxStalenessMs?: InputMaybe<Scalars['Int']['input']>;
  replicas?: InputMaybe<Scalars['Int']['input']>;
  session?: InputMaybe<Scalars['SessionToken']['input']>;
  timeoutMs?: InputMaybe<Scalars['Int']['input']>;
};


export type QueryGetManyArgs = {
  consistency?: InputMaybe<ConsistencyLevel>;
  keys: ReadonlyArray<Scalars['String']['input']>;
  keyspace: Scalars['String']['input'];
  maxStalenessMs?: InputMaybe<Scalars['Int']['input']>;
  replicas?: InputMaybe<Scalars['Int']['input']>;
  session?: InputMaybe<Scalars['SessionToken']['input']>;
  timeoutMs?: InputMaybe<Scalars['Int']['input']>;
};


export type QueryHistoryArgs = {
  key: Scalars['String']['input'];
  keyspace: Scalars['String']['input'];
  minutes?: Scalars['Int']['input'];
};


export type QueryKeyspaceArgs = {
  name: Scalars['String']['input'];
};


export type QueryNodeArgs = {
  id: Scalars['ID']['input'];
};


export type QueryRangeArgs = {
  after?: InputMaybe<Scalars['Cursor']['input']>;
  before?: InputMaybe<Scalars['Cursor']['input']>;
  consistency?: InputMaybe<ConsistencyLevel>;
  first?: InputMaybe<Scalars['Int']['input']>;
  from?: InputMaybe<Scalars['String']['input']>;
  keyspace: Scalars['String']['input'];
  last?: InputMaybe<Scalars['Int']['input']>;
  maxStalenessMs?: InputMaybe<Scalars['Int']['input']>;
  prefix?: InputMaybe<Scalars['String']['input']>;
  replicas?: InputMaybe<Scalars['Int']['input']>;
  session?: InputMaybe<Scalars['SessionToken']['input']>;
  timeoutMs?: InputMaybe<Scalars['Int']['input']>;
  to?: InputMaybe<Scalars['String']['input']>;
};


export type QuerySkippedKeysArgs = {
  after?: InputMaybe<Scalars['Cursor']['input']>;
  first?: InputMaybe<Scalars['Int']['input']>;
  index: Scalars['String']['input'];
  keyspace: Scalars['String']['input'];
  reason?: InputMaybe<SkipReason>;
};


export type QuerySnapshotArgs = {
  hold?: InputMaybe<Scalars['Boolean']['input']>;
  keys: ReadonlyArray<KeyInput>;
  session?: InputMaybe<Scalars['SessionToken']['input']>;
  ticket?: InputMaybe<Scalars['String']['input']>;
  timeoutMs?: InputMaybe<Scalars['Int']['input']>;
};


export type QueryTopologyPlanArgs = {
  acceptLoss?: InputMaybe<Scalars['Boolean']['input']>;
  add?: InputMaybe<ReadonlyArray<Scalars['ID']['input']>>;
  remove?: InputMaybe<ReadonlyArray<Scalars['ID']['input']>>;
  replace?: InputMaybe<ReadonlyArray<ReplacementInput>>;
};


export type QueryVerifyIndexArgs = {
  after?: InputMaybe<Scalars['Cursor']['input']>;
  index: Scalars['String']['input'];
  keyspace: Scalars['String']['input'];
};

export type Quota = {
  readonly __typename?: 'Quota';
  readonly allowedLevels: ReadonlyArray<ConsistencyLevel>;
  readonly concurrentRequests?: Maybe<Scalars['Int']['output']>;
  readonly costPerSecond?: Maybe<Scalars['Int']['output']>;
  readonly documentCost?: Maybe<Scalars['Int']['output']>;
  readonly documentDepth?: Maybe<Scalars['Int']['output']>;
  readonly documentTokens?: Maybe<Scalars['Int']['output']>;
  readonly indexes?: Maybe<Scalars['Int']['output']>;
  readonly keys?: Maybe<Scalars['Float']['output']>;
  readonly keyspaces?: Maybe<Scalars['Int']['output']>;
  readonly requestsPerSecond?: Maybe<Scalars['Int']['output']>;
  readonly sockets?: Maybe<Scalars['Int']['output']>;
  readonly storedBytes?: Maybe<Scalars['Float']['output']>;
  readonly subscriptions?: Maybe<Scalars['Int']['output']>;
  readonly userRequestsPerSecond?: Maybe<Scalars['Int']['output']>;
  readonly userSubscriptions?: Maybe<Scalars['Int']['output']>;
  readonly valueBytes?: Maybe<Scalars['Int']['output']>;
  readonly weight?: Maybe<Scalars['Int']['output']>;
};

export type QuotaInput = {
  readonly allowedLevels?: InputMaybe<ReadonlyArray<ConsistencyLevel>>;
  readonly concurrentRequests?: InputMaybe<Scalars['Int']['input']>;
  readonly costPerSecond?: InputMaybe<Scalars['Int']['input']>;
  readonly documentCost?: InputMaybe<Scalars['Int']['input']>;
  readonly documentDepth?: InputMaybe<Scalars['Int']['input']>;
  readonly documentTokens?: InputMaybe<Scalars['Int']['input']>;
  readonly indexes?: InputMaybe<Scalars['Int']['input']>;
  readonly keys?: InputMaybe<Scalars['Float']['input']>;
  readonly keyspaces?: InputMaybe<Scalars['Int']['input']>;
  readonly requestsPerSecond?: InputMaybe<Scalars['Int']['input']>;
  readonly sockets?: InputMaybe<Scalars['Int']['input']>;
  readonly storedBytes?: InputMaybe<Scalars['Float']['input']>;
  readonly subscriptions?: InputMaybe<Scalars['Int']['input']>;
  readonly userRequestsPerSecond?: InputMaybe<Scalars['Int']['input']>;
  readonly userSubscriptions?: InputMaybe<Scalars['Int']['input']>;
  readonly valueBytes?: InputMaybe<Scalars['Int']['input']>;
  readonly weight?: InputMaybe<Scalars['Int']['input']>;
};

export type Receipt = {
  readonly __typename?: 'Receipt';
  readonly answered: Scalars['Int']['output'];
  readonly elapsedMs: Scalars['Float']['output'];
  readonly epoch: Scalars['Int']['output'];
  readonly hinted: Scalars['Int']['output'];
  readonly leader?: Maybe<Scalars['ID']['output']>;
  readonly level?: Maybe<ConsistencyLevel>;
  readonly overlapping: Scalars['Boolean']['output'];
  readonly region?: Maybe<Scalars['String']['output']>;
  readonly repaired: Scalars['Int']['output'];
  readonly replicas: ReadonlyArray<ReplicaOutcome>;
  readonly replicationFactor: Scalars['Int']['output'];
  readonly required: Scalars['Int']['output'];
  readonly stale: Scalars['Int']['output'];
  readonly stalenessMs?: Maybe<Scalars['Float']['output']>;
  readonly term?: Maybe<Scalars['Int']['output']>;
  readonly validated: Scalars['Boolean']['output'];
};

export type RegionCopies = {
  readonly __typename?: 'RegionCopies';
  readonly copies: Scalars['Int']['output'];
  readonly region: Scalars['String']['output'];
};

export type RegionCopiesInput = {
  readonly copies: Scalars['Int']['input'];
  readonly region: Scalars['String']['input'];
};

export type ReplacementInput = {
  readonly new: Scalars['ID']['input'];
  readonly old: Scalars['ID']['input'];
};

export type ReplicaInfo = {
  readonly __typename?: 'ReplicaInfo';
  readonly arrivingPartitions: ReadonlyArray<Scalars['Int']['output']>;
  readonly clockSkewMs?: Maybe<Scalars['Float']['output']>;
  readonly heldPartitions: ReadonlyArray<Scalars['Int']['output']>;
  readonly id: Scalars['ID']['output'];
  readonly incarnation: Scalars['String']['output'];
  readonly isMember: Scalars['Boolean']['output'];
  readonly lagMs: Scalars['Float']['output'];
  readonly openHints: Scalars['Int']['output'];
  readonly ownedPartitions: Scalars['Int']['output'];
  readonly readLatencyMs?: Maybe<Scalars['Float']['output']>;
  readonly readLatencyP50Ms?: Maybe<Scalars['Float']['output']>;
  readonly readLatencyP99Ms?: Maybe<Scalars['Float']['output']>;
  readonly reason?: Maybe<Scalars['String']['output']>;
  readonly region?: Maybe<Scalars['String']['output']>;
  readonly slow: Scalars['Boolean']['output'];
  readonly state: ReplicaState;
  readonly strayKeys?: Maybe<Scalars['Float']['output']>;
  readonly warnings: ReadonlyArray<Scalars['String']['output']>;
  readonly zone?: Maybe<Scalars['String']['output']>;
};

export type ReplicaOutcome = {
  readonly __typename?: 'ReplicaOutcome';
  readonly elapsedMs?: Maybe<Scalars['Float']['output']>;
  readonly reason?: Maybe<Scalars['String']['output']>;
  readonly region?: Maybe<Scalars['String']['output']>;
  readonly replica: Scalars['String']['output'];
  readonly role: ReplicaRole;
  readonly status: ReplicaStatus;
  readonly zone?: Maybe<Scalars['String']['output']>;
};

export type ReplicaPlan = {
  readonly __typename?: 'ReplicaPlan';
  readonly bytesAfter: Scalars['Float']['output'];
  readonly bytesBefore: Scalars['Float']['output'];
  readonly id: Scalars['ID']['output'];
  readonly keysAfter: Scalars['Float']['output'];
  readonly keysBefore: Scalars['Float']['output'];
  readonly partitionsAfter: Scalars['Int']['output'];
  readonly partitionsBefore: Scalars['Int']['output'];
  readonly region?: Maybe<Scalars['String']['output']>;
  readonly zone?: Maybe<Scalars['String']['output']>;
};

export type ReplicaRole =
  | 'FALLBACK'
  | 'PRIMARY';

export type ReplicaState =
  | 'DOWN'
  | 'JOINING'
  | 'LEAVING'
  | 'REPAIRING'
  | 'SUSPECT'
  | 'UP';

export type ReplicaStatus =
  | 'DOWN'
  | 'HINTED'
  | 'NOT_ASKED'
  | 'OK'
  | 'PENDING'
  | 'REFUSED'
  | 'REPAIRED'
  | 'STALE'
  | 'TIMEOUT';

export type Replication =
  | 'LEADER'
  | 'LEADERLESS';

export type ResolveRule =
  | 'LARGEST'
  | 'NEWEST'
  | 'NONE'
  | 'SMALLEST'
  | 'UNION';

export type Revision = {
  readonly __typename?: 'Revision';
  readonly context: Scalars['CausalContext']['output'];
  readonly exists: Scalars['Boolean']['output'];
  readonly expiresAt?: Maybe<Scalars['DateTime']['output']>;
  readonly inConflict: Scalars['Boolean']['output'];
  readonly revision: Scalars['String']['output'];
  readonly siblings: ReadonlyArray<Sibling>;
  readonly updatedAt?: Maybe<Scalars['DateTime']['output']>;
  readonly value?: Maybe<Scalars['JSON']['output']>;
};

export type Role =
  | 'ADMIN'
  | 'OPERATOR'
  | 'READER'
  | 'USER'
  | 'WRITER';

export type SchemaPushChange = {
  readonly __typename?: 'SchemaPushChange';
  readonly breaking: Scalars['Boolean']['output'];
  readonly description: Scalars['String']['output'];
};

export type SchemaPushIndex = {
  readonly __typename?: 'SchemaPushIndex';
  readonly keyspace: Scalars['String']['output'];
  readonly name: Scalars['String']['output'];
};

export type SchemaPushPayload = {
  readonly __typename?: 'SchemaPushPayload';
  readonly applied: Scalars['Boolean']['output'];
  readonly building: ReadonlyArray<SchemaPushIndex>;
  readonly changes: ReadonlyArray<SchemaPushChange>;
  readonly cutOffLookups: ReadonlyArray<CutOffLookup>;
  readonly preparing: ReadonlyArray<Scalars['String']['output']>;
  readonly upserts: ReadonlyArray<_UpsertPlan>;
  readonly version: Scalars['Int']['output'];
  readonly warnings: ReadonlyArray<SchemaPushWarning>;
  readonly writes: ReadonlyArray<WritePlan>;
};

export type SchemaPushWarning = {
  readonly __typename?: 'SchemaPushWarning';
  readonly column: Scalars['Int']['output'];
  readonly hint: Scalars['String']['output'];
  readonly line: Scalars['Int']['output'];
  readonly message: Scalars['String']['output'];
};

export type SeenEvents = {
  readonly __typename?: 'SeenEvents';
  readonly actor: Scalars['String']['output'];
  readonly counter: Scalars['Float']['output'];
};

export type Sibling = {
  readonly __typename?: 'Sibling';
  readonly deleted: Scalars['Boolean']['output'];
  readonly dot: Scalars['String']['output'];
  readonly expiresAt?: Maybe<Scalars['DateTime']['output']>;
  readonly value?: Maybe<Scalars['JSON']['output']>;
  readonly writtenAt: Scalars['DateTime']['output'];
};

export type SkipReason =
  | 'INVALID_STRING'
  | 'LIST'
  | 'NOT_A_LIST'
  | 'OBJECT'
  | 'TOO_LONG'
  | 'TOO_MANY_ELEMENTS';

export type SkippedCount = {
  readonly __typename?: 'SkippedCount';
  readonly keys: Scalars['Float']['output'];
  readonly reason: SkipReason;
};

export type SkippedKey = {
  readonly __typename?: 'SkippedKey';
  readonly key: Scalars['String']['output'];
  readonly reason: SkipReason;
};

export type SkippedKeyPage = {
  readonly __typename?: 'SkippedKeyPage';
  readonly endCursor?: Maybe<Scalars['Cursor']['output']>;
  readonly hasNextPage: Scalars['Boolean']['output'];
  readonly nodes: ReadonlyArray<SkippedKey>;
};

export type Snapshot = {
  readonly __typename?: 'Snapshot';
  readonly entries: ReadonlyArray<Entry>;
  readonly receipt: Receipt;
  readonly session: Scalars['SessionToken']['output'];
  readonly ticket?: Maybe<Scalars['String']['output']>;
};

export type Subscription = {
  readonly __typename?: 'Subscription';
  readonly changes: ChangeEvent;
  readonly conflicts: ChangeEvent;
};


export type SubscriptionChangesArgs = {
  after?: InputMaybe<Scalars['Cursor']['input']>;
  consistency?: InputMaybe<ConsistencyLevel>;
  equal?: InputMaybe<ReadonlyArray<InputMaybe<Scalars['JSON']['input']>>>;
  from?: InputMaybe<Scalars['String']['input']>;
  fromValue?: InputMaybe<Scalars['JSON']['input']>;
  index?: InputMaybe<Scalars['String']['input']>;
  key?: InputMaybe<Scalars['String']['input']>;
  keyPrefix?: InputMaybe<Scalars['String']['input']>;
  keys?: InputMaybe<ReadonlyArray<Scalars['String']['input']>>;
  keyspace: Scalars['String']['input'];
  prefix?: InputMaybe<Scalars['String']['input']>;
  snapshot?: InputMaybe<Scalars['Boolean']['input']>;
  to?: InputMaybe<Scalars['String']['input']>;
  toValue?: InputMaybe<Scalars['JSON']['input']>;
};


export type SubscriptionConflictsArgs = {
  consistency?: InputMaybe<ConsistencyLevel>;
  keyspace: Scalars['String']['input'];
  prefix?: InputMaybe<Scalars['String']['input']>;
};

export type Tenant = Node & {
  readonly __typename?: 'Tenant';
  readonly apiKeys: ReadonlyArray<ApiKey>;
  readonly createdAt: Scalars['DateTime']['output'];
  readonly id: Scalars['ID']['output'];
  readonly identityProviders: ReadonlyArray<IdentityProvider>;
  readonly jobs: ReadonlyArray<_TenantJob>;
  readonly name: Scalars['String']['output'];
  readonly quota: Quota;
  readonly usage: Usage;
};

export type TopologyChange = {
  readonly __typename?: 'TopologyChange';
  readonly blockedReason?: Maybe<Scalars['String']['output']>;
  readonly bytesCopied?: Maybe<Scalars['Float']['output']>;
  readonly cancelled: Scalars['Boolean']['output'];
  readonly done?: Maybe<Scalars['Float']['output']>;
  readonly epoch: Scalars['Int']['output'];
  readonly gateway?: Maybe<Scalars['String']['output']>;
  readonly joining: ReadonlyArray<Scalars['ID']['output']>;
  readonly keysCopied?: Maybe<Scalars['Float']['output']>;
  readonly leaving: ReadonlyArray<Scalars['ID']['output']>;
  readonly lost: ReadonlyArray<Scalars['ID']['output']>;
  readonly members: ReadonlyArray<Scalars['ID']['output']>;
  readonly minutesLeft?: Maybe<Scalars['Float']['output']>;
  readonly notes: ReadonlyArray<Scalars['String']['output']>;
  readonly partitionsMoving: Scalars['Int']['output'];
  readonly paused: Scalars['Boolean']['output'];
  readonly plan: Scalars['ID']['output'];
  readonly queued: Scalars['Boolean']['output'];
  readonly reportedAt?: Maybe<Scalars['DateTime']['output']>;
  readonly stage: TopologyStage;
  /** @deprecated Use `reportedAt`. */
  readonly toldAt?: Maybe<Scalars['DateTime']['output']>;
  /** @deprecated Use `blockedReason`. */
  readonly waitsFor?: Maybe<Scalars['String']['output']>;
};

export type TopologyPlan = {
  readonly __typename?: 'TopologyPlan';
  readonly bytesMoving: Scalars['Float']['output'];
  readonly epoch: Scalars['Int']['output'];
  readonly expiresAt: Scalars['DateTime']['output'];
  readonly id: Scalars['ID']['output'];
  readonly keys: Scalars['Float']['output'];
  readonly keysMoving: Scalars['Float']['output'];
  readonly keysMovingIdeal: Scalars['Float']['output'];
  readonly lost: ReadonlyArray<Scalars['ID']['output']>;
  readonly maxMinutes: Scalars['Float']['output'];
  readonly minutes: Scalars['Float']['output'];
  /** @deprecated Use `maxMinutes`. */
  readonly minutesMost: Scalars['Float']['output'];
  readonly notes: ReadonlyArray<Scalars['String']['output']>;
  readonly replicas: ReadonlyArray<ReplicaPlan>;
};

export type TopologyStage =
  | 'CLEARING'
  | 'COPYING';

export type TransactPayload = {
  readonly __typename?: 'TransactPayload';
  readonly applied: Scalars['Boolean']['output'];
  readonly entries: ReadonlyArray<Entry>;
  readonly failed: ReadonlyArray<KeyRef>;
  readonly receipt: Receipt;
  readonly session: Scalars['SessionToken']['output'];
  readonly transactionId?: Maybe<Scalars['ID']['output']>;
  readonly writeId?: Maybe<Scalars['ID']['output']>;
};

export type TransactionCheck = {
  readonly expect: Expectation;
  readonly key: Scalars['String']['input'];
  readonly keyspace: Scalars['String']['input'];
};

export type TransactionPut = {
  readonly keepExpiry?: InputMaybe<Scalars['Boolean']['input']>;
  readonly key: Scalars['String']['input'];
  readonly keyspace: Scalars['String']['input'];
  readonly overwrite?: InputMaybe<Scalars['Boolean']['input']>;
  readonly ttlSeconds?: InputMaybe<Scalars['Int']['input']>;
  readonly value: Scalars['JSON']['input'];
};

export type TransactionUpdate = {
  readonly changes: ReadonlyArray<DocumentChange>;
  readonly keepExpiry?: InputMaybe<Scalars['Boolean']['input']>;
  readonly key: Scalars['String']['input'];
  readonly keyspace: Scalars['String']['input'];
  readonly ttlSeconds?: InputMaybe<Scalars['Int']['input']>;
};

export type TransactionWrite =
  { readonly delete: KeyInput; readonly put?: never; readonly update?: never; }
  |  { readonly delete?: never; readonly put: TransactionPut; readonly update?: never; }
  |  { readonly delete?: never; readonly put?: never; readonly update: TransactionUpdate; };

export type UpdateKeyspaceInput = {
  readonly defaultMaxStalenessMs?: InputMaybe<Scalars['Int']['input']>;
  readonly defaultReadLevel?: InputMaybe<ConsistencyLevel>;
  readonly defaultTtlSeconds?: InputMaybe<Scalars['Int']['input']>;
  readonly defaultWriteLevel?: InputMaybe<ConsistencyLevel>;
  readonly expectedRules?: InputMaybe<ReadonlyArray<AccessRuleInput>>;
  readonly expectedVersion?: InputMaybe<Scalars['String']['input']>;
  readonly leaderRegion?: InputMaybe<Scalars['String']['input']>;
  readonly maxSiblings?: InputMaybe<Scalars['Int']['input']>;
  readonly maxValueBytes?: InputMaybe<Scalars['Int']['input']>;
  readonly minimumReadLevel?: InputMaybe<ConsistencyLevel>;
  readonly minimumWriteLevel?: InputMaybe<ConsistencyLevel>;
  readonly regions?: InputMaybe<ReadonlyArray<RegionCopiesInput>>;
  readonly replication?: InputMaybe<Replication>;
  readonly replicationFactor?: InputMaybe<Scalars['Int']['input']>;
  readonly resolve?: InputMaybe<ResolveRule>;
  readonly rules?: InputMaybe<ReadonlyArray<AccessRuleInput>>;
  readonly strictContext?: InputMaybe<Scalars['Boolean']['input']>;
};

export type UpdateTenantInput = {
  readonly identityProviders?: InputMaybe<ReadonlyArray<IdentityProviderInput>>;
  readonly quota?: InputMaybe<QuotaInput>;
};

export type Usage = {
  readonly __typename?: 'Usage';
  readonly concurrentRequests: Scalars['Int']['output'];
  readonly costPerSecond: Scalars['Float']['output'];
  readonly countedAt?: Maybe<Scalars['DateTime']['output']>;
  readonly indexes: Scalars['Int']['output'];
  readonly keys: Scalars['Float']['output'];
  readonly keyspaces: Scalars['Int']['output'];
  readonly refused: Scalars['Float']['output'];
  readonly requests: Scalars['Float']['output'];
  readonly requestsPerSecond: Scalars['Float']['output'];
  readonly sockets: Scalars['Int']['output'];
  readonly storedBytes: Scalars['Float']['output'];
  readonly subscriptions: Scalars['Int']['output'];
};

export type UserToken = {
  readonly __typename?: 'UserToken';
  readonly expiresAt: Scalars['DateTime']['output'];
  readonly token: Scalars['String']['output'];
};

export type ValueAtPath = {
  readonly path: Scalars['String']['input'];
  readonly value: Scalars['JSON']['input'];
};

export type WritePlan = {
  readonly __typename?: 'WritePlan';
  readonly fix?: Maybe<Scalars['String']['output']>;
  readonly level: WritePlanLevel;
  readonly model: Scalars['String']['output'];
  readonly operation: AccessOperation;
  readonly summary: Scalars['String']['output'];
};

export type WritePlanLevel =
  | 'ANY_LEVEL'
  | 'MAJORITY'
  | 'MIXED';

export type WriteResolution =
  | 'APPLIED'
  | 'NEVER'
  | 'SUPERSEDED';

export type _ClusterStorage = {
  readonly __typename?: '_ClusterStorage';
  readonly isComplete: Scalars['Boolean']['output'];
  readonly replicas: ReadonlyArray<_ReplicaStorage>;
  readonly tenantCount: Scalars['Int']['output'];
  readonly tenants: ReadonlyArray<_TenantStorage>;
};

export type _KeyspaceStorage = {
  readonly __typename?: '_KeyspaceStorage';
  readonly bytes?: Maybe<Scalars['Float']['output']>;
  readonly name: Scalars['String']['output'];
  readonly partitioner: Partitioner;
  readonly ranges: Scalars['Int']['output'];
  readonly replicas: ReadonlyArray<Scalars['ID']['output']>;
};

export type _LogRowInput = {
  readonly replica: Scalars['String']['input'];
  readonly row: Scalars['Float']['input'];
};

export type _LoggedWrite = {
  readonly __typename?: '_LoggedWrite';
  readonly deleted: Scalars['Boolean']['output'];
  readonly key: Scalars['String']['output'];
  readonly replica: Scalars['String']['output'];
  readonly row?: Maybe<Scalars['Float']['output']>;
  readonly transactionId?: Maybe<Scalars['ID']['output']>;
  readonly writtenAtUs: Scalars['Float']['output'];
};

export type _PastEntry = {
  readonly __typename?: '_PastEntry';
  readonly key: Scalars['String']['output'];
  readonly versions?: Maybe<ReadonlyArray<Sibling>>;
};

export type _PastKeyInput = {
  readonly key: Scalars['String']['input'];
  readonly laterIntentsUs?: InputMaybe<ReadonlyArray<Scalars['Float']['input']>>;
  readonly rows: ReadonlyArray<_LogRowInput>;
  readonly timeUs?: InputMaybe<Scalars['Float']['input']>;
};

export type _ReplicaStorage = {
  readonly __typename?: '_ReplicaStorage';
  readonly bytes: Scalars['Float']['output'];
  readonly id: Scalars['ID']['output'];
  readonly shareBytes: Scalars['Float']['output'];
};

export type _SchemaPushVersion = {
  readonly __typename?: '_SchemaPushVersion';
  readonly author?: Maybe<Scalars['String']['output']>;
  readonly pushedAt?: Maybe<Scalars['DateTime']['output']>;
  readonly sdl: Scalars['String']['output'];
  readonly version: Scalars['Int']['output'];
};

export type _TenantJob = {
  readonly __typename?: '_TenantJob';
  readonly backlog?: Maybe<Scalars['Float']['output']>;
  readonly description: Scalars['String']['output'];
  readonly id: Scalars['String']['output'];
  readonly isBacklogExact?: Maybe<Scalars['Boolean']['output']>;
  readonly keyspaces: ReadonlyArray<Scalars['String']['output']>;
  readonly kind: _TenantJobKind;
  readonly obstacle?: Maybe<Scalars['String']['output']>;
  readonly processed?: Maybe<Scalars['Float']['output']>;
  readonly progress?: Maybe<Scalars['Float']['output']>;
};

export type _TenantJobKind =
  | 'CASCADE'
  | 'INDEX_BUILD'
  | 'SCHEMA_PUSH'
  | 'TRIGGER';

export type _TenantStorage = {
  readonly __typename?: '_TenantStorage';
  readonly bytes?: Maybe<Scalars['Float']['output']>;
  readonly keyspaces: ReadonlyArray<_KeyspaceStorage>;
  readonly name: Scalars['String']['output'];
  readonly replicas: ReadonlyArray<Scalars['ID']['output']>;
};

export type _UpsertPlan = {
  readonly __typename?: '_UpsertPlan';
  readonly fix?: Maybe<Scalars['String']['output']>;
  readonly level: WritePlanLevel;
  readonly model: Scalars['String']['output'];
  readonly summary: Scalars['String']['output'];
};

export type _WritePage = {
  readonly __typename?: '_WritePage';
  readonly endCursor?: Maybe<Scalars['Cursor']['output']>;
  readonly problem?: Maybe<Scalars['String']['output']>;
  readonly unreadReplicas: ReadonlyArray<Scalars['String']['output']>;
  readonly writes: ReadonlyArray<_LoggedWrite>;
};



export type ResolverTypeWrapper<T> = Promise<T> | T;


export type ResolverWithResolve<TResult, TParent, TContext, TArgs> = {
  resolve: ResolverFn<TResult, TParent, TContext, TArgs>;
};
export type Resolver<TResult, TParent = Record<PropertyKey, never>, TContext = Record<PropertyKey, never>, TArgs = Record<PropertyKey, never>> = ResolverFn<TResult, TParent, TContext, TArgs> | ResolverWithResolve<TResult, TParent, TContext, TArgs>;

export type ResolverFn<TResult, TParent, TContext, TArgs> = (
  parent: TParent,
  args: TArgs,
  context: TContext,
  info: GraphQLResolveInfo
) => Promise<TResult> | TResult;

export type SubscriptionSubscribeFn<TResult, TParent, TContext, TArgs> = (
  parent: TParent,
  args: TArgs,
  context: TContext,
  info: GraphQLResolveInfo
) => AsyncIterable<TResult> | Promise<AsyncIterable<TResult>>;

export type SubscriptionResolveFn<TResult, TParent, TContext, TArgs> = (
  parent: TParent,
  args: TArgs,
  context: TContext,
  info: GraphQLResolveInfo
) => TResult | Promise<TResult>;

export interface SubscriptionSubscriberObject<TResult, TKey extends string, TParent, TContext, TArgs> {
  subscribe: SubscriptionSubscribeFn<{ [key in TKey]: TResult }, TParent, TContext, TArgs>;
  resolve?: SubscriptionResolveFn<TResult, { [key in TKey]: TResult }, TContext, TArgs>;
}

export interface SubscriptionResolverObject<TResult, TParent, TContext, TArgs> {
  subscribe: SubscriptionSubscribeFn<any, TParent, TContext, TArgs>;
  resolve: SubscriptionResolveFn<TResult, any, TContext, TArgs>;
}

export type SubscriptionObject<TResult, TKey extends string, TParent, TContext, TArgs> =
  | SubscriptionSubscriberObject<TResult, TKey, TParent, TContext, TArgs>
  | SubscriptionResolverObject<TResult, TParent, TContext, TArgs>;

export type SubscriptionResolver<TResult, TKey extends string, TParent = Record<PropertyKey, never>, TContext = Record<PropertyKey, never>, TArgs = Record<PropertyKey, never>> =
  | ((...args: any[]) => SubscriptionObject<TResult, TKey, TParent, TContext, TArgs>)
  | SubscriptionObject<TResult, TKey, TParent, TContext, TArgs>;

export type TypeResolveFn<TTypes, TParent = Record<PropertyKey, never>, TContext = Record<PropertyKey, never>> = (
  parent: TParent,
  context: TContext,
  info: GraphQLResolveInfo
) => Maybe<TTypes> | Promise<Maybe<TTypes>>;

export type IsTypeOfResolverFn<T = Record<PropertyKey, never>, TContext = Record<PropertyKey, never>> = (obj: T, context: TContext, info: GraphQLResolveInfo) => boolean | Promise<boolean>;

export type NextResolverFn<T> = () => Promise<T>;

export type DirectiveResolverFn<TResult = Record<PropertyKey, never>, TParent = Record<PropertyKey, never>, TContext = Record<PropertyKey, never>, TArgs = Record<PropertyKey, never>> = (
  next: NextResolverFn<TResult>,
  parent: TParent,
  args: TArgs,
  context: TContext,
  info: GraphQLResolveInfo
) => TResult | Promise<TResult>;



/** Mapping of union types */
export type ResolversUnionTypes<_RefType extends Record<string, unknown>> = {
  ChangeEvent:
    | ( EntryChangedEvent )
    | ( EntryLeftEvent )
    | ( FeedBookmark )
    | ( FeedGap )
  ;
};

/** Mapping of interface types */
export type ResolversInterfaceTypes<_RefType extends Record<string, unknown>> = {
  Node:
    | ( StoreEntry )
    | ( StoreKeyspace )
    | ( StoreTenant )
  ;
};

/** Mapping between all available schema types and the resolvers types */
export type ResolversTypes = {
  AccessCheck: ResolverTypeWrapper<AccessExplanation>;
  AccessLookup: ResolverTypeWrapper<AccessLookup>;
  AccessOperation: AccessOperation;
  AccessRule: ResolverTypeWrapper<Rule>;
  AccessRuleInput: AccessRuleInput;
  AccessRuleResult: ResolverTypeWrapper<RuleExplanation>;
  ActivitySample: ResolverTypeWrapper<ActivitySample>;
  AmountAtPath: AmountAtPath;
  ApiKey: ResolverTypeWrapper<StoreApiKey>;
  AuditArgument: ResolverTypeWrapper<AuditArgument>;
  AuditConnection: ResolverTypeWrapper<AuditPage>;
  AuditRecord: ResolverTypeWrapper<StoredAuditRecord>;
  Boolean: ResolverTypeWrapper<Scalars['Boolean']['output']>;
  Caller: ResolverTypeWrapper<Principal>;
  CausalContext: ResolverTypeWrapper<Scalars['CausalContext']['output']>;
  ChangeEvent: ResolverTypeWrapper<ResolversUnionTypes<ResolversTypes>['ChangeEvent']>;
  ClaimRepair: ResolverTypeWrapper<ClaimRepair>;
  Cluster: ResolverTypeWrapper<ClusterStatus>;
  ClusterHealth: ResolverTypeWrapper<StoreClusterHealth>;
  CompareAndSetPayload: ResolverTypeWrapper<CompareAndSetResult>;
  ConflictPolicy: ConflictPolicy;
  ConsistencyLevel: ConsistencyLevel;
  ConsistencyLevelOperation: ConsistencyLevelOperation;
  ConsistencyLevelStatistics: ResolverTypeWrapper<ConsistencyLevelStatistics>;
  CreateKeyspaceInput: CreateKeyspaceInput;
  CreateTenantInput: CreateTenantInput;
  CreatedApiKey: ResolverTypeWrapper<CreatedKey>;
  Cursor: ResolverTypeWrapper<Scalars['Cursor']['output']>;
  CutOffLookup: ResolverTypeWrapper<CutOffLookup>;
  DateTime: ResolverTypeWrapper<Scalars['DateTime']['output']>;
  DeleteManyPayload: ResolverTypeWrapper<Omit<DeleteManyPayload, 'failed'> & { failed: ReadonlyArray<ResolversTypes['PutResult']> }>;
  DeletePayload: ResolverTypeWrapper<StoreWriteResult>;
  DeleteRangePayload: ResolverTypeWrapper<Omit<DeleteRangePayload, 'failed'> & { failed: ReadonlyArray<ResolversTypes['PutResult']> }>;
  DocumentChange: DocumentChange;
  Entry: ResolverTypeWrapper<StoreEntry>;
  EntryChanged: ResolverTypeWrapper<EntryChangedEvent>;
  EntryConnection: ResolverTypeWrapper<RangeResult>;
  EntryEdge: ResolverTypeWrapper<RangeEdge>;
  EntryLeft: ResolverTypeWrapper<EntryLeftEvent>;
  Expectation: Expectation;
  FeedBookmark: ResolverTypeWrapper<FeedBookmark>;
  FeedGap: ResolverTypeWrapper<FeedGap>;
  Float: ResolverTypeWrapper<Scalars['Float']['output']>;
  GatewayActivity: ResolverTypeWrapper<GatewayActivity>;
  GetManyPayload: ResolverTypeWrapper<GetManyResult>;
  GetPayload: ResolverTypeWrapper<EntryResult>;
  HealthAdvice: ResolverTypeWrapper<StoreHealthAdvice>;
  HealthStatus: HealthStatus;
  ID: ResolverTypeWrapper<Scalars['ID']['output']>;
  IdentityProvider: ResolverTypeWrapper<TenantProvider>;
  IdentityProviderInput: IdentityProviderInput;
  Index: ResolverTypeWrapper<IndexView>;
  IndexDifference: ResolverTypeWrapper<IndexDifference>;
  IndexFailure: ResolverTypeWrapper<StoreIndexFailure>;
  IndexInput: IndexInput;
  IndexProblem: IndexProblem;
  IndexState: IndexState;
  IndexVerification: ResolverTypeWrapper<Omit<IndexVerification, 'violations'> & { violations: ReadonlyArray<ResolversTypes['IndexViolation']> }>;
  IndexViolation: ResolverTypeWrapper<StoreIndexViolation>;
  Int: ResolverTypeWrapper<Scalars['Int']['output']>;
  ItemError: ResolverTypeWrapper<ItemError>;
  ItemErrorField: ResolverTypeWrapper<ItemErrorField>;
  JSON: ResolverTypeWrapper<Scalars['JSON']['output']>;
  KeyAvailability: KeyAvailability;
  KeyCopy: ResolverTypeWrapper<StoreKeyCopy>;
  KeyHistory: ResolverTypeWrapper<FoundHistory>;
  KeyInput: KeyInput;
  KeyRange: ResolverTypeWrapper<RangeView>;
  KeyRef: ResolverTypeWrapper<KeyRef>;
  Keyspace: ResolverTypeWrapper<StoreKeyspace>;
  LeaderInfo: ResolverTypeWrapper<LeaderView>;
  Leaders: ResolverTypeWrapper<Omit<Leaders, 'replicas'> & { replicas: ReadonlyArray<ResolversTypes['LeaderInfo']> }>;
  LevelAvailability: ResolverTypeWrapper<LevelAvailability>;
  ModelCatalog: ResolverTypeWrapper<ModelCatalog>;
  Mutation: ResolverTypeWrapper<Call>;
  NextFailure: ResolverTypeWrapper<NextFailure>;
  Node: ResolverTypeWrapper<ResolversInterfaceTypes<ResolversTypes>['Node']>;
  Outcome: Outcome;
  PageInfo: ResolverTypeWrapper<PageInfo>;
  Partitioner: Partitioner;
  PastVersion: ResolverTypeWrapper<FoundVersion>;
  Path: Path;
  PushedSchema: ResolverTypeWrapper<PushedSchemaView>;
  PutItem: PutItem;
  PutManyPayload: ResolverTypeWrapper<Omit<PutManyPayload, 'results'> & { results: ReadonlyArray<ResolversTypes['PutResult']> }>;
  PutPayload: ResolverTypeWrapper<StoreWriteResult>;
  PutResult: ResolverTypeWrapper<BatchItemResult>;
  Query: ResolverTypeWrapper<Call>;
  Quota: ResolverTypeWrapper<Quota>;
  QuotaInput: QuotaInput;
  Receipt: ResolverTypeWrapper<ClientReceipt>;
  RegionCopies: ResolverTypeWrapper<RegionCopies>;
  RegionCopiesInput: RegionCopiesInput;
  ReplacementInput: ReplacementInput;
  ReplicaInfo: ResolverTypeWrapper<ReplicaView>;
  ReplicaOutcome: ResolverTypeWrapper<StoreReplicaOutcome>;
  ReplicaPlan: ResolverTypeWrapper<ReplicaEstimate>;
  ReplicaRole: ReplicaRole;
  ReplicaState: ReplicaState;
  ReplicaStatus: ReplicaStatus;
  Replication: Replication;
  ResolveRule: ResolveRule;
  Revision: ResolverTypeWrapper<StoreEntry>;
  Role: Role;
  SchemaPushChange: ResolverTypeWrapper<SchemaPushChange>;
  SchemaPushIndex: ResolverTypeWrapper<SchemaPushIndex>;
  SchemaPushPayload: ResolverTypeWrapper<SchemaPushPayload>;
  SchemaPushWarning: ResolverTypeWrapper<SchemaPushWarning>;
  SeenEvents: ResolverTypeWrapper<SeenEvents>;
  SessionToken: ResolverTypeWrapper<Scalars['SessionToken']['output']>;
  Sibling: ResolverTypeWrapper<StoreSibling>;
  SkipReason: SkipReason;
  SkippedCount: ResolverTypeWrapper<SkippedCount>;
  SkippedKey: ResolverTypeWrapper<SkippedKey>;
  SkippedKeyPage: ResolverTypeWrapper<SkippedKeyPage>;
  Snapshot: ResolverTypeWrapper<SnapshotResult>;
  String: ResolverTypeWrapper<Scalars['String']['output']>;
  Subscription: ResolverTypeWrapper<Call>;
  Tenant: ResolverTypeWrapper<StoreTenant>;
  TopologyChange: ResolverTypeWrapper<ChangeView>;
  TopologyPlan: ResolverTypeWrapper<PlannedTopology>;
  TopologyStage: TopologyStage;
  TransactPayload: ResolverTypeWrapper<TransactResult>;
  TransactionCheck: TransactionCheck;
  TransactionPut: TransactionPut;
  TransactionUpdate: TransactionUpdate;
  TransactionWrite: TransactionWrite;
  UpdateKeyspaceInput: UpdateKeyspaceInput;
  UpdateTenantInput: UpdateTenantInput;
  Usage: ResolverTypeWrapper<TenantUsage>;
  UserToken: ResolverTypeWrapper<UserToken>;
  ValueAtPath: ValueAtPath;
  WritePlan: ResolverTypeWrapper<WritePlan>;
  WritePlanLevel: WritePlanLevel;
  WriteResolution: WriteResolution;
  _ClusterStorage: ResolverTypeWrapper<_ClusterStorage>;
  _KeyspaceStorage: ResolverTypeWrapper<_KeyspaceStorage>;
  _LogRowInput: _LogRowInput;
  _LoggedWrite: ResolverTypeWrapper<_LoggedWrite>;
  _PastEntry: ResolverTypeWrapper<Omit<_PastEntry, 'versions'> & { versions?: Maybe<ReadonlyArray<ResolversTypes['Sibling']>> }>;
  _PastKeyInput: _PastKeyInput;
  _ReplicaStorage: ResolverTypeWrapper<_ReplicaStorage>;
  _SchemaPushVersion: ResolverTypeWrapper<_SchemaPushVersion>;
  _TenantJob: ResolverTypeWrapper<_TenantJob>;
  _TenantJobKind: _TenantJobKind;
  _TenantStorage: ResolverTypeWrapper<_TenantStorage>;
  _UpsertPlan: ResolverTypeWrapper<_UpsertPlan>;
  _WritePage: ResolverTypeWrapper<_WritePage>;
};

/** Mapping between all available schema types and the resolvers parents */
export type ResolversParentTypes = {
  AccessCheck: AccessExplanation;
  AccessLookup: AccessLookup;
  AccessRule: Rule;
  AccessRuleInput: AccessRuleInput;
  AccessRuleResult: RuleExplanation;
  ActivitySample: ActivitySample;
  AmountAtPath: AmountAtPath;
  ApiKey: StoreApiKey;
  AuditArgument: AuditArgument;
  AuditConnection: AuditPage;
  AuditRecord: StoredAuditRecord;
  Boolean: Scalars['Boolean']['output'];
  Caller: Principal;
  CausalContext: Scalars['CausalContext']['output'];
  ChangeEvent: ResolversUnionTypes<ResolversParentTypes>['ChangeEvent'];
  ClaimRepair: ClaimRepair;
  Cluster: ClusterStatus;
  ClusterHealth: StoreClusterHealth;
  CompareAndSetPayload: CompareAndSetResult;
  ConsistencyLevelStatistics: ConsistencyLevelStatistics;
  CreateKeyspaceInput: CreateKeyspaceInput;
  CreateTenantInput: CreateTenantInput;
  CreatedApiKey: CreatedKey;
  Cursor: Scalars['Cursor']['output'];
  CutOffLookup: CutOffLookup;
  DateTime: Scalars['DateTime']['output'];
  DeleteManyPayload: Omit<DeleteManyPayload, 'failed'> & { failed: ReadonlyArray<ResolversParentTypes['PutResult']> };
  DeletePayload: StoreWriteResult;
  DeleteRangePayload: Omit<DeleteRangePayload, 'failed'> & { failed: ReadonlyArray<ResolversParentTypes['PutResult']> };
  DocumentChange: DocumentChange;
  Entry: StoreEntry;
  EntryChanged: EntryChangedEvent;
  EntryConnection: RangeResult;
  EntryEdge: RangeEdge;
  EntryLeft: EntryLeftEvent;
  Expectation: Expectation;
  FeedBookmark: FeedBookmark;
  FeedGap: FeedGap;
  Float: Scalars['Float']['output'];
  GatewayActivity: GatewayActivity;
  GetManyPayload: GetManyResult;
  GetPayload: EntryResult;
  HealthAdvice: StoreHealthAdvice;
  ID: Scalars['ID']['output'];
  IdentityProvider: TenantProvider;
  IdentityProviderInput: IdentityProviderInput;
  Index: IndexView;
  IndexDifference: IndexDifference;
  IndexFailure: StoreIndexFailure;
  IndexInput: IndexInput;
  IndexVerification: Omit<IndexVerification, 'violations'> & { violations: ReadonlyArray<ResolversParentTypes['IndexViolation']> };
  IndexViolation: StoreIndexViolation;
  Int: Scalars['Int']['output'];
  ItemError: ItemError;
  ItemErrorField: ItemErrorField;
  JSON: Scalars['JSON']['output'];
  KeyCopy: StoreKeyCopy;
  KeyHistory: FoundHistory;
  KeyInput: KeyInput;
  KeyRange: RangeView;
  KeyRef: KeyRef;
  Keyspace: StoreKeyspace;
  LeaderInfo: LeaderView;
  Leaders: Omit<Leaders, 'replicas'> & { replicas: ReadonlyArray<ResolversParentTypes['LeaderInfo']> };
  LevelAvailability: LevelAvailability;
  ModelCatalog: ModelCatalog;
  Mutation: Call;
  NextFailure: NextFailure;
  Node: ResolversInterfaceTypes<ResolversParentTypes>['Node'];
  PageInfo: PageInfo;
  PastVersion: FoundVersion;
  Path: Path;
  PushedSchema: PushedSchemaView;
  PutItem: PutItem;
  PutManyPayload: Omit<PutManyPayload, 'results'> & { results: ReadonlyArray<ResolversParentTypes['PutResult']> };
  PutPayload: StoreWriteResult;
  PutResult: BatchItemResult;
  Query: Call;
  Quota: Quota;
  QuotaInput: QuotaInput;
  Receipt: ClientReceipt;
  RegionCopies: RegionCopies;
  RegionCopiesInput: RegionCopiesInput;
  ReplacementInput: ReplacementInput;
  ReplicaInfo: ReplicaView;
  ReplicaOutcome: StoreReplicaOutcome;
  ReplicaPlan: ReplicaEstimate;
  Revision: StoreEntry;
  SchemaPushChange: SchemaPushChange;
  SchemaPushIndex: SchemaPushIndex;
  SchemaPushPayload: SchemaPushPayload;
  SchemaPushWarning: SchemaPushWarning;
  SeenEvents: SeenEvents;
  SessionToken: Scalars['SessionToken']['output'];
  Sibling: StoreSibling;
  SkippedCount: SkippedCount;
  SkippedKey: SkippedKey;
  SkippedKeyPage: SkippedKeyPage;
  Snapshot: SnapshotResult;
  String: Scalars['String']['output'];
  Subscription: Call;
  Tenant: StoreTenant;
  TopologyChange: ChangeView;
  TopologyPlan: PlannedTopology;
  TransactPayload: TransactResult;
  TransactionCheck: TransactionCheck;
  TransactionPut: TransactionPut;
  TransactionUpdate: TransactionUpdate;
  TransactionWrite: TransactionWrite;
  UpdateKeyspaceInput: UpdateKeyspaceInput;
  UpdateTenantInput: UpdateTenantInput;
  Usage: TenantUsage;
  UserToken: UserToken;
  ValueAtPath: ValueAtPath;
  WritePlan: WritePlan;
  _ClusterStorage: _ClusterStorage;
  _KeyspaceStorage: _KeyspaceStorage;
  _LogRowInput: _LogRowInput;
  _LoggedWrite: _LoggedWrite;
  _PastEntry: Omit<_PastEntry, 'versions'> & { versions?: Maybe<ReadonlyArray<ResolversParentTypes['Sibling']>> };
  _PastKeyInput: _PastKeyInput;
  _ReplicaStorage: _ReplicaStorage;
  _SchemaPushVersion: _SchemaPushVersion;
  _TenantJob: _TenantJob;
  _TenantStorage: _TenantStorage;
  _UpsertPlan: _UpsertPlan;
  _WritePage: _WritePage;
};

export type ConsistencyDirectiveArgs = {
  maxStalenessMs?: Maybe<Scalars['Int']['input']>;
  read?: Maybe<ConsistencyLevel>;
  session?: Maybe<Scalars['SessionToken']['input']>;
  timeoutMs?: Maybe<Scalars['Int']['input']>;
  write?: Maybe<ConsistencyLevel>;
};

export type ConsistencyDirectiveResolver<Result, Parent, ContextType = RequestContext, Args = ConsistencyDirectiveArgs> = DirectiveResolverFn<Result, Parent, ContextType, Args>;

export type AccessCheckResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['AccessCheck'] = ResolversParentTypes['AccessCheck']> = {
  allowed?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  rules?: Resolver<ReadonlyArray<ResolversTypes['AccessRuleResult']>, ParentType, ContextType>;
};

export type AccessLookupResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['AccessLookup'] = ResolversParentTypes['AccessLookup']> = {
  exists?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  key?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  keyspace?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
};

export type AccessRuleResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['AccessRule'] = ResolversParentTypes['AccessRule']> = {
  allow?: Resolver<ReadonlyArray<ResolversTypes['AccessOperation']>, ParentType, ContextType>;
  keys?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  when?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
};

export type AccessRuleResultResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['AccessRuleResult'] = ResolversParentTypes['AccessRuleResult']> = {
  allowed?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  error?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
  index?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  lookups?: Resolver<ReadonlyArray<ResolversTypes['AccessLookup']>, ParentType, ContextType>;
  rule?: Resolver<ResolversTypes['AccessRule'], ParentType, ContextType>;
};

export type ActivitySampleResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['ActivitySample'] = ResolversParentTypes['ActivitySample']> = {
  clientErrors?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  latencyP50Ms?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  latencyP99Ms?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  requests?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  serverErrors?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  startedAt?: Resolver<ResolversTypes['DateTime'], ParentType, ContextType>;
};

export type ApiKeyResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['ApiKey'] = ResolversParentTypes['ApiKey']> = {
  createdAt?: Resolver<ResolversTypes['DateTime'], ParentType, ContextType>;
  expired?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  expiresAt?: Resolver<Maybe<ResolversTypes['DateTime']>, ParentType, ContextType>;
  keyspaces?: Resolver<Maybe<ReadonlyArray<ResolversTypes['String']>>, ParentType, ContextType>;
  name?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
  prefix?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  revokedAt?: Resolver<Maybe<ResolversTypes['DateTime']>, ParentType, ContextType>;
  role?: Resolver<ResolversTypes['Role'], ParentType, ContextType>;
};

export type AuditArgumentResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['AuditArgument'] = ResolversParentTypes['AuditArgument']> = {
  name?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  value?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
};

export type AuditConnectionResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['AuditConnection'] = ResolversParentTypes['AuditConnection']> = {
  nodes?: Resolver<ReadonlyArray<ResolversTypes['AuditRecord']>, ParentType, ContextType>;
  pageInfo?: Resolver<ResolversTypes['PageInfo'], ParentType, ContextType>;
};

export type AuditRecordResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['AuditRecord'] = ResolversParentTypes['AuditRecord']> = {
  action?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  actor?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  at?: Resolver<ResolversTypes['DateTime'], ParentType, ContextType>;
  count?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  lastAt?: Resolver<ResolversTypes['DateTime'], ParentType, ContextType>;
  outcome?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  role?: Resolver<Maybe<ResolversTypes['Role']>, ParentType, ContextType>;
  target?: Resolver<ReadonlyArray<ResolversTypes['AuditArgument']>, ParentType, ContextType>;
  tenant?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
};

export type CallerResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['Caller'] = ResolversParentTypes['Caller']> = {
  credential?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  expiresAt?: Resolver<Maybe<ResolversTypes['DateTime']>, ParentType, ContextType>;
  keyspaces?: Resolver<Maybe<ReadonlyArray<ResolversTypes['String']>>, ParentType, ContextType>;
  role?: Resolver<ResolversTypes['Role'], ParentType, ContextType>;
  sub?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
  tenant?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
};

export interface CausalContextScalarConfig extends GraphQLScalarTypeConfig<ResolversTypes['CausalContext'], any> {
  name: 'CausalContext';
}

export type ChangeEventResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['ChangeEvent'] = ResolversParentTypes['ChangeEvent']> = {
  __resolveType: TypeResolveFn<'EntryChanged' | 'EntryLeft' | 'FeedBookmark' | 'FeedGap', ParentType, ContextType>;
};

export type ClaimRepairResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['ClaimRepair'] = ResolversParentTypes['ClaimRepair']> = {
  endCursor?: Resolver<Maybe<ResolversTypes['Cursor']>, ParentType, ContextType>;
  hasNextPage?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  repairedKeys?: Resolver<ReadonlyArray<ResolversTypes['String']>, ParentType, ContextType>;
};

export type ClusterResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['Cluster'] = ResolversParentTypes['Cluster']> = {
  activity?: Resolver<ResolversTypes['GatewayActivity'], ParentType, ContextType>;
  clockSkewMs?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  epoch?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  health?: Resolver<ResolversTypes['ClusterHealth'], ParentType, ContextType>;
  leaders?: Resolver<ResolversTypes['Leaders'], ParentType, ContextType>;
  partitions?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  ranges?: Resolver<ReadonlyArray<ResolversTypes['KeyRange']>, ParentType, ContextType, Partial<ClusterRangesArgs>>;
  replicas?: Resolver<ReadonlyArray<ResolversTypes['ReplicaInfo']>, ParentType, ContextType>;
  storage?: Resolver<ResolversTypes['_ClusterStorage'], ParentType, ContextType, RequireFields<ClusterStorageArgs, 'first'>>;
};

export type ClusterHealthResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['ClusterHealth'] = ResolversParentTypes['ClusterHealth']> = {
  advice?: Resolver<ReadonlyArray<ResolversTypes['HealthAdvice']>, ParentType, ContextType>;
  headline?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  lastMarkAgeMs?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  levels?: Resolver<ReadonlyArray<ResolversTypes['LevelAvailability']>, ParentType, ContextType>;
  nextFailures?: Resolver<ReadonlyArray<ResolversTypes['NextFailure']>, ParentType, ContextType>;
  status?: Resolver<ResolversTypes['HealthStatus'], ParentType, ContextType>;
  summary?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
};

export type CompareAndSetPayloadResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['CompareAndSetPayload'] = ResolversParentTypes['CompareAndSetPayload']> = {
  applied?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  entry?: Resolver<ResolversTypes['Entry'], ParentType, ContextType>;
  receipt?: Resolver<ResolversTypes['Receipt'], ParentType, ContextType>;
  session?: Resolver<ResolversTypes['SessionToken'], ParentType, ContextType>;
  writeId?: Resolver<Maybe<ResolversTypes['ID']>, ParentType, ContextType>;
};

export type ConsistencyLevelStatisticsResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['ConsistencyLevelStatistics'] = ResolversParentTypes['ConsistencyLevelStatistics']> = {
  comparedReads?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  latencyP50Ms?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  latencyP99Ms?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  level?: Resolver<Maybe<ResolversTypes['ConsistencyLevel']>, ParentType, ContextType>;
  operation?: Resolver<ResolversTypes['ConsistencyLevelOperation'], ParentType, ContextType>;
  requests?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  staleReads?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  staleShare?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
};

export type CreatedApiKeyResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['CreatedApiKey'] = ResolversParentTypes['CreatedApiKey']> = {
  apiKey?: Resolver<ResolversTypes['ApiKey'], ParentType, ContextType>;
  secret?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
};

export interface CursorScalarConfig extends GraphQLScalarTypeConfig<ResolversTypes['Cursor'], any> {
  name: 'Cursor';
}

export type CutOffLookupResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['CutOffLookup'] = ResolversParentTypes['CutOffLookup']> = {
  fix?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  keyspace?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  model?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  summary?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
};

export interface DateTimeScalarConfig extends GraphQLScalarTypeConfig<ResolversTypes['DateTime'], any> {
  name: 'DateTime';
}

export type DeleteManyPayloadResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['DeleteManyPayload'] = ResolversParentTypes['DeleteManyPayload']> = {
  deleted?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  failed?: Resolver<ReadonlyArray<ResolversTypes['PutResult']>, ParentType, ContextType>;
  session?: Resolver<ResolversTypes['SessionToken'], ParentType, ContextType>;
};

export type DeletePayloadResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['DeletePayload'] = ResolversParentTypes['DeletePayload']> = {
  entry?: Resolver<ResolversTypes['Entry'], ParentType, ContextType>;
  overwritten?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  receipt?: Resolver<ResolversTypes['Receipt'], ParentType, ContextType>;
  session?: Resolver<ResolversTypes['SessionToken'], ParentType, ContextType>;
  writeId?: Resolver<ResolversTypes['ID'], ParentType, ContextType>;
};

export type DeleteRangePayloadResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['DeleteRangePayload'] = ResolversParentTypes['DeleteRangePayload']> = {
  deleted?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  endCursor?: Resolver<Maybe<ResolversTypes['Cursor']>, ParentType, ContextType>;
  failed?: Resolver<ReadonlyArray<ResolversTypes['PutResult']>, ParentType, ContextType>;
  hasNextPage?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  session?: Resolver<ResolversTypes['SessionToken'], ParentType, ContextType>;
};

export type EntryResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['Entry'] = ResolversParentTypes['Entry']> = {
  current?: Resolver<ResolversTypes['Revision'], ParentType, ContextType>;
  id?: Resolver<ResolversTypes['ID'], ParentType, ContextType>;
  key?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  keyspace?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  __isTypeOf?: IsTypeOfResolverFn<ParentType, ContextType>;
};

export type EntryChangedResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['EntryChanged'] = ResolversParentTypes['EntryChanged']> = {
  confirmedBy?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  cursor?: Resolver<ResolversTypes['Cursor'], ParentType, ContextType>;
  entry?: Resolver<ResolversTypes['Entry'], ParentType, ContextType>;
  session?: Resolver<ResolversTypes['SessionToken'], ParentType, ContextType>;
  transactionId?: Resolver<Maybe<ResolversTypes['ID']>, ParentType, ContextType>;
  __isTypeOf?: IsTypeOfResolverFn<ParentType, ContextType>;
};

export type EntryConnectionResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['EntryConnection'] = ResolversParentTypes['EntryConnection']> = {
  edges?: Resolver<ReadonlyArray<ResolversTypes['EntryEdge']>, ParentType, ContextType>;
  nodes?: Resolver<ReadonlyArray<ResolversTypes['Entry']>, ParentType, ContextType>;
  pageInfo?: Resolver<ResolversTypes['PageInfo'], ParentType, ContextType>;
  receipt?: Resolver<ResolversTypes['Receipt'], ParentType, ContextType>;
  session?: Resolver<ResolversTypes['SessionToken'], ParentType, ContextType>;
};

export type EntryEdgeResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['EntryEdge'] = ResolversParentTypes['EntryEdge']> = {
  cursor?: Resolver<ResolversTypes['Cursor'], ParentType, ContextType>;
  node?: Resolver<ResolversTypes['Entry'], ParentType, ContextType>;
};

export type EntryLeftResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['EntryLeft'] = ResolversParentTypes['EntryLeft']> = {
  cursor?: Resolver<ResolversTypes['Cursor'], ParentType, ContextType>;
  key?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  transactionId?: Resolver<Maybe<ResolversTypes['ID']>, ParentType, ContextType>;
  __isTypeOf?: IsTypeOfResolverFn<ParentType, ContextType>;
};

export type FeedBookmarkResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['FeedBookmark'] = ResolversParentTypes['FeedBookmark']> = {
  cursor?: Resolver<ResolversTypes['Cursor'], ParentType, ContextType>;
  isStalled?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  __isTypeOf?: IsTypeOfResolverFn<ParentType, ContextType>;
};

export type FeedGapResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['FeedGap'] = ResolversParentTypes['FeedGap']> = {
  cursor?: Resolver<ResolversTypes['Cursor'], ParentType, ContextType>;
  reason?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  __isTypeOf?: IsTypeOfResolverFn<ParentType, ContextType>;
};

export type GatewayActivityResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['GatewayActivity'] = ResolversParentTypes['GatewayActivity']> = {
  intervalSeconds?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  processes?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  samples?: Resolver<ReadonlyArray<ResolversTypes['ActivitySample']>, ParentType, ContextType>;
};

export type GetManyPayloadResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['GetManyPayload'] = ResolversParentTypes['GetManyPayload']> = {
  entries?: Resolver<ReadonlyArray<ResolversTypes['Entry']>, ParentType, ContextType>;
  receipt?: Resolver<ResolversTypes['Receipt'], ParentType, ContextType>;
  session?: Resolver<ResolversTypes['SessionToken'], ParentType, ContextType>;
};

export type GetPayloadResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['GetPayload'] = ResolversParentTypes['GetPayload']> = {
  entry?: Resolver<ResolversTypes['Entry'], ParentType, ContextType>;
  receipt?: Resolver<ResolversTypes['Receipt'], ParentType, ContextType>;
  session?: Resolver<ResolversTypes['SessionToken'], ParentType, ContextType>;
};

export type HealthAdviceResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['HealthAdvice'] = ResolversParentTypes['HealthAdvice']> = {
  command?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
  text?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
};

export type IdentityProviderResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['IdentityProvider'] = ResolversParentTypes['IdentityProvider']> = {
  audience?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
  hasSecret?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  isConfigured?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  issuer?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  jwksUrl?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
  keyCount?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  refusedClaims?: Resolver<Maybe<ResolversTypes['JSON']>, ParentType, ContextType>;
  requiredClaims?: Resolver<Maybe<ResolversTypes['JSON']>, ParentType, ContextType>;
};

export type IndexResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['Index'] = ResolversParentTypes['Index']> = {
  accentInsensitiveFields?: Resolver<ReadonlyArray<ResolversTypes['String']>, ParentType, ContextType>;
  caseInsensitiveFields?: Resolver<ReadonlyArray<ResolversTypes['String']>, ParentType, ContextType>;
  decimalFields?: Resolver<ReadonlyArray<ResolversTypes['String']>, ParentType, ContextType>;
  defaults?: Resolver<ResolversTypes['JSON'], ParentType, ContextType>;
  failure?: Resolver<Maybe<ResolversTypes['IndexFailure']>, ParentType, ContextType>;
  fields?: Resolver<ReadonlyArray<ResolversTypes['String']>, ParentType, ContextType>;
  name?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  progress?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  skipped?: Resolver<ReadonlyArray<ResolversTypes['SkippedCount']>, ParentType, ContextType>;
  state?: Resolver<ResolversTypes['IndexState'], ParentType, ContextType>;
  unique?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  wordFields?: Resolver<ReadonlyArray<ResolversTypes['String']>, ParentType, ContextType>;
};

export type IndexDifferenceResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['IndexDifference'] = ResolversParentTypes['IndexDifference']> = {
  key?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  problem?: Resolver<ResolversTypes['IndexProblem'], ParentType, ContextType>;
  replica?: Resolver<ResolversTypes['ID'], ParentType, ContextType>;
};

export type IndexFailureResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['IndexFailure'] = ResolversParentTypes['IndexFailure']> = {
  hasMore?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  violations?: Resolver<ReadonlyArray<ResolversTypes['IndexViolation']>, ParentType, ContextType>;
};

export type IndexVerificationResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['IndexVerification'] = ResolversParentTypes['IndexVerification']> = {
  checked?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  differences?: Resolver<ReadonlyArray<ResolversTypes['IndexDifference']>, ParentType, ContextType>;
  endCursor?: Resolver<Maybe<ResolversTypes['Cursor']>, ParentType, ContextType>;
  hasNextPage?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  uncheckedReplicas?: Resolver<ReadonlyArray<ResolversTypes['ID']>, ParentType, ContextType>;
  unclaimedKeys?: Resolver<ReadonlyArray<ResolversTypes['String']>, ParentType, ContextType>;
  violations?: Resolver<ReadonlyArray<ResolversTypes['IndexViolation']>, ParentType, ContextType>;
};

export type IndexViolationResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['IndexViolation'] = ResolversParentTypes['IndexViolation']> = {
  existingKey?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
  key?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  reason?: Resolver<Maybe<ResolversTypes['SkipReason']>, ParentType, ContextType>;
};

export type ItemErrorResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['ItemError'] = ResolversParentTypes['ItemError']> = {
  code?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  fields?: Resolver<Maybe<ReadonlyArray<ResolversTypes['ItemErrorField']>>, ParentType, ContextType>;
  message?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  outcome?: Resolver<ResolversTypes['Outcome'], ParentType, ContextType>;
};

export type ItemErrorFieldResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['ItemErrorField'] = ResolversParentTypes['ItemErrorField']> = {
  message?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  path?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
};

export interface JsonScalarConfig extends GraphQLScalarTypeConfig<ResolversTypes['JSON'], any> {
  name: 'JSON';
}

export type KeyCopyResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['KeyCopy'] = ResolversParentTypes['KeyCopy']> = {
  elapsedMs?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  incarnation?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  reason?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
  region?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
  replica?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  seen?: Resolver<Maybe<ReadonlyArray<ResolversTypes['SeenEvents']>>, ParentType, ContextType>;
  status?: Resolver<ResolversTypes['ReplicaStatus'], ParentType, ContextType>;
  versions?: Resolver<Maybe<ReadonlyArray<ResolversTypes['Sibling']>>, ParentType, ContextType>;
  zone?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
};

export type KeyHistoryResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['KeyHistory'] = ResolversParentTypes['KeyHistory']> = {
  complete?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  versions?: Resolver<ReadonlyArray<ResolversTypes['PastVersion']>, ParentType, ContextType>;
};

export type KeyRangeResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['KeyRange'] = ResolversParentTypes['KeyRange']> = {
  bytes?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  from?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  keyspace?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  movingTo?: Resolver<ReadonlyArray<ResolversTypes['ID']>, ParentType, ContextType>;
  pinned?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  replicas?: Resolver<ReadonlyArray<ResolversTypes['ID']>, ParentType, ContextType>;
  requestsPerSecond?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  tenant?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
};

export type KeyRefResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['KeyRef'] = ResolversParentTypes['KeyRef']> = {
  key?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  keyspace?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
};

export type KeyspaceResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['Keyspace'] = ResolversParentTypes['Keyspace']> = {
  configured?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  conflicts?: Resolver<ResolversTypes['ConflictPolicy'], ParentType, ContextType>;
  defaultMaxStalenessMs?: Resolver<Maybe<ResolversTypes['Int']>, ParentType, ContextType>;
  defaultReadLevel?: Resolver<ResolversTypes['ConsistencyLevel'], ParentType, ContextType>;
  defaultTtlSeconds?: Resolver<Maybe<ResolversTypes['Int']>, ParentType, ContextType>;
  defaultWriteLevel?: Resolver<ResolversTypes['ConsistencyLevel'], ParentType, ContextType>;
  id?: Resolver<ResolversTypes['ID'], ParentType, ContextType>;
  indexes?: Resolver<ReadonlyArray<ResolversTypes['Index']>, ParentType, ContextType>;
  leaderRegion?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
  levelStatistics?: Resolver<ReadonlyArray<ResolversTypes['ConsistencyLevelStatistics']>, ParentType, ContextType>;
  maxSiblings?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  maxValueBytes?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  minimumReadLevel?: Resolver<ResolversTypes['ConsistencyLevel'], ParentType, ContextType>;
  minimumWriteLevel?: Resolver<ResolversTypes['ConsistencyLevel'], ParentType, ContextType>;
  name?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  partitioner?: Resolver<ResolversTypes['Partitioner'], ParentType, ContextType>;
  pastEntries?: Resolver<ReadonlyArray<ResolversTypes['_PastEntry']>, ParentType, ContextType, RequireFields<KeyspacePastEntriesArgs, 'keys'>>;
  regions?: Resolver<ReadonlyArray<ResolversTypes['RegionCopies']>, ParentType, ContextType>;
  replication?: Resolver<ResolversTypes['Replication'], ParentType, ContextType>;
  replicationFactor?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  resolve?: Resolver<ResolversTypes['ResolveRule'], ParentType, ContextType>;
  rules?: Resolver<ReadonlyArray<ResolversTypes['AccessRule']>, ParentType, ContextType>;
  storesModel?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  strictContext?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  targetPartitioner?: Resolver<Maybe<ResolversTypes['Partitioner']>, ParentType, ContextType>;
  targetRegions?: Resolver<Maybe<ReadonlyArray<ResolversTypes['RegionCopies']>>, ParentType, ContextType>;
  targetReplicationFactor?: Resolver<Maybe<ResolversTypes['Int']>, ParentType, ContextType>;
  version?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  writesSince?: Resolver<ResolversTypes['_WritePage'], ParentType, ContextType, RequireFields<KeyspaceWritesSinceArgs, 'time'>>;
  __isTypeOf?: IsTypeOfResolverFn<ParentType, ContextType>;
};

export type LeaderInfoResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['LeaderInfo'] = ResolversParentTypes['LeaderInfo']> = {
  away?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  id?: Resolver<ResolversTypes['ID'], ParentType, ContextType>;
  moved?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  partitions?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  unavailable?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
};

export type LeadersResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['Leaders'] = ResolversParentTypes['Leaders']> = {
  replicas?: Resolver<ReadonlyArray<ResolversTypes['LeaderInfo']>, ParentType, ContextType>;
  term?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
};

export type LevelAvailabilityResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['LevelAvailability'] = ResolversParentTypes['LevelAvailability']> = {
  level?: Resolver<ResolversTypes['ConsistencyLevel'], ParentType, ContextType>;
  reads?: Resolver<ResolversTypes['KeyAvailability'], ParentType, ContextType>;
  writes?: Resolver<ResolversTypes['KeyAvailability'], ParentType, ContextType>;
};

export type ModelCatalogResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['ModelCatalog'] = ResolversParentTypes['ModelCatalog']> = {
  models?: Resolver<ResolversTypes['JSON'], ParentType, ContextType>;
  version?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
};

export type MutationResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['Mutation'] = ResolversParentTypes['Mutation']> = {
  awaitReplication?: Resolver<ResolversTypes['Receipt'], ParentType, ContextType, RequireFields<MutationAwaitReplicationArgs, 'consistency' | 'key' | 'keyspace' | 'writeId'>>;
  cancelTopology?: Resolver<Maybe<ResolversTypes['TopologyChange']>, ParentType, ContextType>;
  commitTopology?: Resolver<ResolversTypes['TopologyChange'], ParentType, ContextType, RequireFields<MutationCommitTopologyArgs, 'plan'>>;
  compareAndSet?: Resolver<ResolversTypes['CompareAndSetPayload'], ParentType, ContextType, RequireFields<MutationCompareAndSetArgs, 'expect' | 'key' | 'keyspace'>>;
  createApiKey?: Resolver<ResolversTypes['CreatedApiKey'], ParentType, ContextType, RequireFields<MutationCreateApiKeyArgs, 'role' | 'tenant'>>;
  createIndex?: Resolver<ResolversTypes['Index'], ParentType, ContextType, RequireFields<MutationCreateIndexArgs, 'input' | 'keyspace'>>;
  createKeyspace?: Resolver<ResolversTypes['Keyspace'], ParentType, ContextType, RequireFields<MutationCreateKeyspaceArgs, 'input'>>;
  createTenant?: Resolver<ResolversTypes['Tenant'], ParentType, ContextType, RequireFields<MutationCreateTenantArgs, 'input'>>;
  createUserToken?: Resolver<ResolversTypes['UserToken'], ParentType, ContextType, Partial<MutationCreateUserTokenArgs>>;
  delete?: Resolver<ResolversTypes['DeletePayload'], ParentType, ContextType, RequireFields<MutationDeleteArgs, 'key' | 'keyspace' | 'sloppy'>>;
  deleteMany?: Resolver<ResolversTypes['DeleteManyPayload'], ParentType, ContextType, RequireFields<MutationDeleteManyArgs, 'keys' | 'keyspace'>>;
  deleteRange?: Resolver<ResolversTypes['DeleteRangePayload'], ParentType, ContextType, RequireFields<MutationDeleteRangeArgs, 'keyspace'>>;
  dropIndex?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType, RequireFields<MutationDropIndexArgs, 'keyspace' | 'name'>>;
  dropKeyspace?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType, RequireFields<MutationDropKeyspaceArgs, 'name'>>;
  dropTenant?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType, RequireFields<MutationDropTenantArgs, 'name'>>;
  find?: Resolver<ResolversTypes['EntryConnection'], ParentType, ContextType, RequireFields<MutationFindArgs, 'index' | 'keyspace'>>;
  get?: Resolver<ResolversTypes['GetPayload'], ParentType, ContextType, RequireFields<MutationGetArgs, 'key' | 'keyspace'>>;
  increment?: Resolver<ResolversTypes['PutPayload'], ParentType, ContextType, RequireFields<MutationIncrementArgs, 'by' | 'key' | 'keyspace' | 'path' | 'sloppy'>>;
  mergeRange?: Resolver<ReadonlyArray<ResolversTypes['KeyRange']>, ParentType, ContextType, RequireFields<MutationMergeRangeArgs, 'at' | 'keyspace'>>;
  moveLeaders?: Resolver<ResolversTypes['Leaders'], ParentType, ContextType, RequireFields<MutationMoveLeadersArgs, 'from'>>;
  moveRange?: Resolver<ReadonlyArray<ResolversTypes['KeyRange']>, ParentType, ContextType, RequireFields<MutationMoveRangeArgs, 'from' | 'keyspace' | 'to'>>;
  pauseTopology?: Resolver<Maybe<ResolversTypes['TopologyChange']>, ParentType, ContextType>;
  pushSchema?: Resolver<ResolversTypes['SchemaPushPayload'], ParentType, ContextType, RequireFields<MutationPushSchemaArgs, 'dryRun' | 'force' | 'sdl'>>;
  put?: Resolver<ResolversTypes['PutPayload'], ParentType, ContextType, RequireFields<MutationPutArgs, 'key' | 'keyspace' | 'sloppy' | 'value'>>;
  putMany?: Resolver<ResolversTypes['PutManyPayload'], ParentType, ContextType, RequireFields<MutationPutManyArgs, 'items' | 'keyspace'>>;
  range?: Resolver<ResolversTypes['EntryConnection'], ParentType, ContextType, RequireFields<MutationRangeArgs, 'keyspace'>>;
  repairClaims?: Resolver<ResolversTypes['ClaimRepair'], ParentType, ContextType, RequireFields<MutationRepairClaimsArgs, 'index' | 'keyspace'>>;
  resolveWrite?: Resolver<ResolversTypes['WriteResolution'], ParentType, ContextType, RequireFields<MutationResolveWriteArgs, 'key' | 'keyspace' | 'writeId'>>;
  resumeTopology?: Resolver<Maybe<ResolversTypes['TopologyChange']>, ParentType, ContextType>;
  returnLeaders?: Resolver<ResolversTypes['Leaders'], ParentType, ContextType, RequireFields<MutationReturnLeadersArgs, 'to'>>;
  revokeApiKey?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType, RequireFields<MutationRevokeApiKeyArgs, 'prefix'>>;
  splitRange?: Resolver<ReadonlyArray<ResolversTypes['KeyRange']>, ParentType, ContextType, RequireFields<MutationSplitRangeArgs, 'at' | 'keyspace'>>;
  transact?: Resolver<ResolversTypes['TransactPayload'], ParentType, ContextType, RequireFields<MutationTransactArgs, 'checks' | 'writes'>>;
  update?: Resolver<ResolversTypes['PutPayload'], ParentType, ContextType, RequireFields<MutationUpdateArgs, 'changes' | 'key' | 'keyspace' | 'sloppy'>>;
  updateKeyspace?: Resolver<ResolversTypes['Keyspace'], ParentType, ContextType, RequireFields<MutationUpdateKeyspaceArgs, 'input' | 'name'>>;
  updateTenant?: Resolver<ResolversTypes['Tenant'], ParentType, ContextType, RequireFields<MutationUpdateTenantArgs, 'input' | 'name'>>;
};

export type NextFailureResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['NextFailure'] = ResolversParentTypes['NextFailure']> = {
  description?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  levels?: Resolver<ReadonlyArray<ResolversTypes['LevelAvailability']>, ParentType, ContextType>;
  replicas?: Resolver<ReadonlyArray<ResolversTypes['String']>, ParentType, ContextType>;
};

export type NodeResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['Node'] = ResolversParentTypes['Node']> = {
  __resolveType: TypeResolveFn<'Entry' | 'Keyspace' | 'Tenant', ParentType, ContextType>;
};

export type PageInfoResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['PageInfo'] = ResolversParentTypes['PageInfo']> = {
  endCursor?: Resolver<Maybe<ResolversTypes['Cursor']>, ParentType, ContextType>;
  hasNextPage?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  hasPreviousPage?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  startCursor?: Resolver<Maybe<ResolversTypes['Cursor']>, ParentType, ContextType>;
};

export type PastVersionResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['PastVersion'] = ResolversParentTypes['PastVersion']> = {
  replacedAt?: Resolver<Maybe<ResolversTypes['DateTime']>, ParentType, ContextType>;
  replicas?: Resolver<ReadonlyArray<ResolversTypes['String']>, ParentType, ContextType>;
  transactionId?: Resolver<Maybe<ResolversTypes['ID']>, ParentType, ContextType>;
  version?: Resolver<ResolversTypes['Sibling'], ParentType, ContextType>;
};

export type PushedSchemaResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['PushedSchema'] = ResolversParentTypes['PushedSchema']> = {
  cutOffLookups?: Resolver<ReadonlyArray<ResolversTypes['CutOffLookup']>, ParentType, ContextType>;
  history?: Resolver<ReadonlyArray<ResolversTypes['_SchemaPushVersion']>, ParentType, ContextType, Partial<PushedSchemaHistoryArgs>>;
  preparing?: Resolver<ReadonlyArray<ResolversTypes['String']>, ParentType, ContextType>;
  sdl?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  upserts?: Resolver<ReadonlyArray<ResolversTypes['_UpsertPlan']>, ParentType, ContextType>;
  version?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  writes?: Resolver<ReadonlyArray<ResolversTypes['WritePlan']>, ParentType, ContextType>;
};

export type PutManyPayloadResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['PutManyPayload'] = ResolversParentTypes['PutManyPayload']> = {
  results?: Resolver<ReadonlyArray<ResolversTypes['PutResult']>, ParentType, ContextType>;
  session?: Resolver<ResolversTypes['SessionToken'], ParentType, ContextType>;
};

export type PutPayloadResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['PutPayload'] = ResolversParentTypes['PutPayload']> = {
  entry?: Resolver<ResolversTypes['Entry'], ParentType, ContextType>;
  overwritten?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  receipt?: Resolver<ResolversTypes['Receipt'], ParentType, ContextType>;
  session?: Resolver<ResolversTypes['SessionToken'], ParentType, ContextType>;
  writeId?: Resolver<ResolversTypes['ID'], ParentType, ContextType>;
};

export type PutResultResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['PutResult'] = ResolversParentTypes['PutResult']> = {
  entry?: Resolver<Maybe<ResolversTypes['Entry']>, ParentType, ContextType>;
  error?: Resolver<Maybe<ResolversTypes['ItemError']>, ParentType, ContextType>;
  key?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  overwritten?: Resolver<Maybe<ResolversTypes['Int']>, ParentType, ContextType>;
  receipt?: Resolver<Maybe<ResolversTypes['Receipt']>, ParentType, ContextType>;
  writeId?: Resolver<Maybe<ResolversTypes['ID']>, ParentType, ContextType>;
};

export type QueryResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['Query'] = ResolversParentTypes['Query']> = {
  auditLog?: Resolver<ResolversTypes['AuditConnection'], ParentType, ContextType, Partial<QueryAuditLogArgs>>;
  caller?: Resolver<ResolversTypes['Caller'], ParentType, ContextType>;
  checkAccess?: Resolver<ResolversTypes['AccessCheck'], ParentType, ContextType, RequireFields<QueryCheckAccessArgs, 'key' | 'keyspace' | 'operation'>>;
  cluster?: Resolver<ResolversTypes['Cluster'], ParentType, ContextType>;
  conflicts?: Resolver<ResolversTypes['EntryConnection'], ParentType, ContextType, RequireFields<QueryConflictsArgs, 'keyspace'>>;
  copies?: Resolver<ReadonlyArray<ResolversTypes['KeyCopy']>, ParentType, ContextType, RequireFields<QueryCopiesArgs, 'key' | 'keyspace'>>;
  find?: Resolver<ResolversTypes['EntryConnection'], ParentType, ContextType, RequireFields<QueryFindArgs, 'index' | 'keyspace'>>;
  get?: Resolver<ResolversTypes['GetPayload'], ParentType, ContextType, RequireFields<QueryGetArgs, 'key' | 'keyspace'>>;
  getMany?: Resolver<ResolversTypes['GetManyPayload'], ParentType, ContextType, RequireFields<QueryGetManyArgs, 'keys' | 'keyspace'>>;
  history?: Resolver<ResolversTypes['KeyHistory'], ParentType, ContextType, RequireFields<QueryHistoryArgs, 'key' | 'keyspace' | 'minutes'>>;
  keyspace?: Resolver<Maybe<ResolversTypes['Keyspace']>, ParentType, ContextType, RequireFields<QueryKeyspaceArgs, 'name'>>;
  keyspaces?: Resolver<ReadonlyArray<ResolversTypes['Keyspace']>, ParentType, ContextType>;
  models?: Resolver<ResolversTypes['ModelCatalog'], ParentType, ContextType>;
  node?: Resolver<Maybe<ResolversTypes['Node']>, ParentType, ContextType, RequireFields<QueryNodeArgs, 'id'>>;
  pushedSchema?: Resolver<Maybe<ResolversTypes['PushedSchema']>, ParentType, ContextType>;
  range?: Resolver<ResolversTypes['EntryConnection'], ParentType, ContextType, RequireFields<QueryRangeArgs, 'keyspace'>>;
  skippedKeys?: Resolver<ResolversTypes['SkippedKeyPage'], ParentType, ContextType, RequireFields<QuerySkippedKeysArgs, 'index' | 'keyspace'>>;
  snapshot?: Resolver<ResolversTypes['Snapshot'], ParentType, ContextType, RequireFields<QuerySnapshotArgs, 'keys'>>;
  tenant?: Resolver<ResolversTypes['Tenant'], ParentType, ContextType>;
  tenants?: Resolver<ReadonlyArray<ResolversTypes['Tenant']>, ParentType, ContextType>;
  topologyChange?: Resolver<Maybe<ResolversTypes['TopologyChange']>, ParentType, ContextType>;
  topologyPlan?: Resolver<ResolversTypes['TopologyPlan'], ParentType, ContextType, Partial<QueryTopologyPlanArgs>>;
  verifyIndex?: Resolver<ResolversTypes['IndexVerification'], ParentType, ContextType, RequireFields<QueryVerifyIndexArgs, 'index' | 'keyspace'>>;
};

export type QuotaResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['Quota'] = ResolversParentTypes['Quota']> = {
  allowedLevels?: Resolver<ReadonlyArray<ResolversTypes['ConsistencyLevel']>, ParentType, ContextType>;
  concurrentRequests?: Resolver<Maybe<ResolversTypes['Int']>, ParentType, ContextType>;
  costPerSecond?: Resolver<Maybe<ResolversTypes['Int']>, ParentType, ContextType>;
  documentCost?: Resolver<Maybe<ResolversTypes['Int']>, ParentType, ContextType>;
  documentDepth?: Resolver<Maybe<ResolversTypes['Int']>, ParentType, ContextType>;
  documentTokens?: Resolver<Maybe<ResolversTypes['Int']>, ParentType, ContextType>;
  indexes?: Resolver<Maybe<ResolversTypes['Int']>, ParentType, ContextType>;
  keys?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  keyspaces?: Resolver<Maybe<ResolversTypes['Int']>, ParentType, ContextType>;
  requestsPerSecond?: Resolver<Maybe<ResolversTypes['Int']>, ParentType, ContextType>;
  sockets?: Resolver<Maybe<ResolversTypes['Int']>, ParentType, ContextType>;
  storedBytes?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  subscriptions?: Resolver<Maybe<ResolversTypes['Int']>, ParentType, ContextType>;
  userRequestsPerSecond?: Resolver<Maybe<ResolversTypes['Int']>, ParentType, ContextType>;
  userSubscriptions?: Resolver<Maybe<ResolversTypes['Int']>, ParentType, ContextType>;
  valueBytes?: Resolver<Maybe<ResolversTypes['Int']>, ParentType, ContextType>;
  weight?: Resolver<Maybe<ResolversTypes['Int']>, ParentType, ContextType>;
};

export type ReceiptResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['Receipt'] = ResolversParentTypes['Receipt']> = {
  answered?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  elapsedMs?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  epoch?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  hinted?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  leader?: Resolver<Maybe<ResolversTypes['ID']>, ParentType, ContextType>;
  level?: Resolver<Maybe<ResolversTypes['ConsistencyLevel']>, ParentType, ContextType>;
  overlapping?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  region?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
  repaired?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  replicas?: Resolver<ReadonlyArray<ResolversTypes['ReplicaOutcome']>, ParentType, ContextType>;
  replicationFactor?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  required?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  stale?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  stalenessMs?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  term?: Resolver<Maybe<ResolversTypes['Int']>, ParentType, ContextType>;
  validated?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
};

export type RegionCopiesResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['RegionCopies'] = ResolversParentTypes['RegionCopies']> = {
  copies?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  region?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
};

export type ReplicaInfoResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['ReplicaInfo'] = ResolversParentTypes['ReplicaInfo']> = {
  arrivingPartitions?: Resolver<ReadonlyArray<ResolversTypes['Int']>, ParentType, ContextType>;
  clockSkewMs?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  heldPartitions?: Resolver<ReadonlyArray<ResolversTypes['Int']>, ParentType, ContextType>;
  id?: Resolver<ResolversTypes['ID'], ParentType, ContextType>;
  incarnation?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  isMember?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  lagMs?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  openHints?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  ownedPartitions?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  readLatencyMs?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  readLatencyP50Ms?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  readLatencyP99Ms?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  reason?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
  region?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
  slow?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  state?: Resolver<ResolversTypes['ReplicaState'], ParentType, ContextType>;
  strayKeys?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  warnings?: Resolver<ReadonlyArray<ResolversTypes['String']>, ParentType, ContextType>;
  zone?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
};

export type ReplicaOutcomeResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['ReplicaOutcome'] = ResolversParentTypes['ReplicaOutcome']> = {
  elapsedMs?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  reason?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
  region?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
  replica?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  role?: Resolver<ResolversTypes['ReplicaRole'], ParentType, ContextType>;
  status?: Resolver<ResolversTypes['ReplicaStatus'], ParentType, ContextType>;
  zone?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
};

export type ReplicaPlanResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['ReplicaPlan'] = ResolversParentTypes['ReplicaPlan']> = {
  bytesAfter?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  bytesBefore?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  id?: Resolver<ResolversTypes['ID'], ParentType, ContextType>;
  keysAfter?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  keysBefore?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  partitionsAfter?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  partitionsBefore?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  region?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
  zone?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
};

export type RevisionResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['Revision'] = ResolversParentTypes['Revision']> = {
  context?: Resolver<ResolversTypes['CausalContext'], ParentType, ContextType>;
  exists?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  expiresAt?: Resolver<Maybe<ResolversTypes['DateTime']>, ParentType, ContextType>;
  inConflict?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  revision?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  siblings?: Resolver<ReadonlyArray<ResolversTypes['Sibling']>, ParentType, ContextType>;
  updatedAt?: Resolver<Maybe<ResolversTypes['DateTime']>, ParentType, ContextType>;
  value?: Resolver<Maybe<ResolversTypes['JSON']>, ParentType, ContextType>;
};

export type SchemaPushChangeResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['SchemaPushChange'] = ResolversParentTypes['SchemaPushChange']> = {
  breaking?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  description?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
};

export type SchemaPushIndexResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['SchemaPushIndex'] = ResolversParentTypes['SchemaPushIndex']> = {
  keyspace?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  name?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
};

export type SchemaPushPayloadResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['SchemaPushPayload'] = ResolversParentTypes['SchemaPushPayload']> = {
  applied?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  building?: Resolver<ReadonlyArray<ResolversTypes['SchemaPushIndex']>, ParentType, ContextType>;
  changes?: Resolver<ReadonlyArray<ResolversTypes['SchemaPushChange']>, ParentType, ContextType>;
  cutOffLookups?: Resolver<ReadonlyArray<ResolversTypes['CutOffLookup']>, ParentType, ContextType>;
  preparing?: Resolver<ReadonlyArray<ResolversTypes['String']>, ParentType, ContextType>;
  upserts?: Resolver<ReadonlyArray<ResolversTypes['_UpsertPlan']>, ParentType, ContextType>;
  version?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  warnings?: Resolver<ReadonlyArray<ResolversTypes['SchemaPushWarning']>, ParentType, ContextType>;
  writes?: Resolver<ReadonlyArray<ResolversTypes['WritePlan']>, ParentType, ContextType>;
};

export type SchemaPushWarningResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['SchemaPushWarning'] = ResolversParentTypes['SchemaPushWarning']> = {
  column?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  hint?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  line?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  message?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
};

export type SeenEventsResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['SeenEvents'] = ResolversParentTypes['SeenEvents']> = {
  actor?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  counter?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
};

export interface SessionTokenScalarConfig extends GraphQLScalarTypeConfig<ResolversTypes['SessionToken'], any> {
  name: 'SessionToken';
}

export type SiblingResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['Sibling'] = ResolversParentTypes['Sibling']> = {
  deleted?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  dot?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  expiresAt?: Resolver<Maybe<ResolversTypes['DateTime']>, ParentType, ContextType>;
  value?: Resolver<Maybe<ResolversTypes['JSON']>, ParentType, ContextType>;
  writtenAt?: Resolver<ResolversTypes['DateTime'], ParentType, ContextType>;
};

export type SkippedCountResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['SkippedCount'] = ResolversParentTypes['SkippedCount']> = {
  keys?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  reason?: Resolver<ResolversTypes['SkipReason'], ParentType, ContextType>;
};

export type SkippedKeyResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['SkippedKey'] = ResolversParentTypes['SkippedKey']> = {
  key?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  reason?: Resolver<ResolversTypes['SkipReason'], ParentType, ContextType>;
};

export type SkippedKeyPageResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['SkippedKeyPage'] = ResolversParentTypes['SkippedKeyPage']> = {
  endCursor?: Resolver<Maybe<ResolversTypes['Cursor']>, ParentType, ContextType>;
  hasNextPage?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  nodes?: Resolver<ReadonlyArray<ResolversTypes['SkippedKey']>, ParentType, ContextType>;
};

export type SnapshotResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['Snapshot'] = ResolversParentTypes['Snapshot']> = {
  entries?: Resolver<ReadonlyArray<ResolversTypes['Entry']>, ParentType, ContextType>;
  receipt?: Resolver<ResolversTypes['Receipt'], ParentType, ContextType>;
  session?: Resolver<ResolversTypes['SessionToken'], ParentType, ContextType>;
  ticket?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
};

export type SubscriptionResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['Subscription'] = ResolversParentTypes['Subscription']> = {
  changes?: SubscriptionResolver<ResolversTypes['ChangeEvent'], "changes", ParentType, ContextType, RequireFields<SubscriptionChangesArgs, 'keyspace'>>;
  conflicts?: SubscriptionResolver<ResolversTypes['ChangeEvent'], "conflicts", ParentType, ContextType, RequireFields<SubscriptionConflictsArgs, 'keyspace'>>;
};

export type TenantResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['Tenant'] = ResolversParentTypes['Tenant']> = {
  apiKeys?: Resolver<ReadonlyArray<ResolversTypes['ApiKey']>, ParentType, ContextType>;
  createdAt?: Resolver<ResolversTypes['DateTime'], ParentType, ContextType>;
  id?: Resolver<ResolversTypes['ID'], ParentType, ContextType>;
  identityProviders?: Resolver<ReadonlyArray<ResolversTypes['IdentityProvider']>, ParentType, ContextType>;
  jobs?: Resolver<ReadonlyArray<ResolversTypes['_TenantJob']>, ParentType, ContextType>;
  name?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  quota?: Resolver<ResolversTypes['Quota'], ParentType, ContextType>;
  usage?: Resolver<ResolversTypes['Usage'], ParentType, ContextType>;
  __isTypeOf?: IsTypeOfResolverFn<ParentType, ContextType>;
};

export type TopologyChangeResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['TopologyChange'] = ResolversParentTypes['TopologyChange']> = {
  blockedReason?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
  bytesCopied?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  cancelled?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  done?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  epoch?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  gateway?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
  joining?: Resolver<ReadonlyArray<ResolversTypes['ID']>, ParentType, ContextType>;
  keysCopied?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  leaving?: Resolver<ReadonlyArray<ResolversTypes['ID']>, ParentType, ContextType>;
  lost?: Resolver<ReadonlyArray<ResolversTypes['ID']>, ParentType, ContextType>;
  members?: Resolver<ReadonlyArray<ResolversTypes['ID']>, ParentType, ContextType>;
  minutesLeft?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  notes?: Resolver<ReadonlyArray<ResolversTypes['String']>, ParentType, ContextType>;
  partitionsMoving?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  paused?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  plan?: Resolver<ResolversTypes['ID'], ParentType, ContextType>;
  queued?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  reportedAt?: Resolver<Maybe<ResolversTypes['DateTime']>, ParentType, ContextType>;
  stage?: Resolver<ResolversTypes['TopologyStage'], ParentType, ContextType>;
  toldAt?: Resolver<Maybe<ResolversTypes['DateTime']>, ParentType, ContextType>;
  waitsFor?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
};

export type TopologyPlanResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['TopologyPlan'] = ResolversParentTypes['TopologyPlan']> = {
  bytesMoving?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  epoch?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  expiresAt?: Resolver<ResolversTypes['DateTime'], ParentType, ContextType>;
  id?: Resolver<ResolversTypes['ID'], ParentType, ContextType>;
  keys?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  keysMoving?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  keysMovingIdeal?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  lost?: Resolver<ReadonlyArray<ResolversTypes['ID']>, ParentType, ContextType>;
  maxMinutes?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  minutes?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  minutesMost?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  notes?: Resolver<ReadonlyArray<ResolversTypes['String']>, ParentType, ContextType>;
  replicas?: Resolver<ReadonlyArray<ResolversTypes['ReplicaPlan']>, ParentType, ContextType>;
};

export type TransactPayloadResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['TransactPayload'] = ResolversParentTypes['TransactPayload']> = {
  applied?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  entries?: Resolver<ReadonlyArray<ResolversTypes['Entry']>, ParentType, ContextType>;
  failed?: Resolver<ReadonlyArray<ResolversTypes['KeyRef']>, ParentType, ContextType>;
  receipt?: Resolver<ResolversTypes['Receipt'], ParentType, ContextType>;
  session?: Resolver<ResolversTypes['SessionToken'], ParentType, ContextType>;
  transactionId?: Resolver<Maybe<ResolversTypes['ID']>, ParentType, ContextType>;
  writeId?: Resolver<Maybe<ResolversTypes['ID']>, ParentType, ContextType>;
};

export type UsageResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['Usage'] = ResolversParentTypes['Usage']> = {
  concurrentRequests?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  costPerSecond?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  countedAt?: Resolver<Maybe<ResolversTypes['DateTime']>, ParentType, ContextType>;
  indexes?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  keys?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  keyspaces?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  refused?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  requests?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  requestsPerSecond?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  sockets?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  storedBytes?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  subscriptions?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
};

export type UserTokenResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['UserToken'] = ResolversParentTypes['UserToken']> = {
  expiresAt?: Resolver<ResolversTypes['DateTime'], ParentType, ContextType>;
  token?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
};

export type WritePlanResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['WritePlan'] = ResolversParentTypes['WritePlan']> = {
  fix?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
  level?: Resolver<ResolversTypes['WritePlanLevel'], ParentType, ContextType>;
  model?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  operation?: Resolver<ResolversTypes['AccessOperation'], ParentType, ContextType>;
  summary?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
};

export type _ClusterStorageResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['_ClusterStorage'] = ResolversParentTypes['_ClusterStorage']> = {
  isComplete?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  replicas?: Resolver<ReadonlyArray<ResolversTypes['_ReplicaStorage']>, ParentType, ContextType>;
  tenantCount?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  tenants?: Resolver<ReadonlyArray<ResolversTypes['_TenantStorage']>, ParentType, ContextType>;
};

export type _KeyspaceStorageResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['_KeyspaceStorage'] = ResolversParentTypes['_KeyspaceStorage']> = {
  bytes?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  name?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  partitioner?: Resolver<ResolversTypes['Partitioner'], ParentType, ContextType>;
  ranges?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
  replicas?: Resolver<ReadonlyArray<ResolversTypes['ID']>, ParentType, ContextType>;
};

export type _LoggedWriteResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['_LoggedWrite'] = ResolversParentTypes['_LoggedWrite']> = {
  deleted?: Resolver<ResolversTypes['Boolean'], ParentType, ContextType>;
  key?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  replica?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  row?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  transactionId?: Resolver<Maybe<ResolversTypes['ID']>, ParentType, ContextType>;
  writtenAtUs?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
};

export type _PastEntryResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['_PastEntry'] = ResolversParentTypes['_PastEntry']> = {
  key?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  versions?: Resolver<Maybe<ReadonlyArray<ResolversTypes['Sibling']>>, ParentType, ContextType>;
};

export type _ReplicaStorageResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['_ReplicaStorage'] = ResolversParentTypes['_ReplicaStorage']> = {
  bytes?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
  id?: Resolver<ResolversTypes['ID'], ParentType, ContextType>;
  shareBytes?: Resolver<ResolversTypes['Float'], ParentType, ContextType>;
};

export type _SchemaPushVersionResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['_SchemaPushVersion'] = ResolversParentTypes['_SchemaPushVersion']> = {
  author?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
  pushedAt?: Resolver<Maybe<ResolversTypes['DateTime']>, ParentType, ContextType>;
  sdl?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  version?: Resolver<ResolversTypes['Int'], ParentType, ContextType>;
};

export type _TenantJobResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['_TenantJob'] = ResolversParentTypes['_TenantJob']> = {
  backlog?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  description?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  id?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  isBacklogExact?: Resolver<Maybe<ResolversTypes['Boolean']>, ParentType, ContextType>;
  keyspaces?: Resolver<ReadonlyArray<ResolversTypes['String']>, ParentType, ContextType>;
  kind?: Resolver<ResolversTypes['_TenantJobKind'], ParentType, ContextType>;
  obstacle?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
  processed?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  progress?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
};

export type _TenantStorageResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['_TenantStorage'] = ResolversParentTypes['_TenantStorage']> = {
  bytes?: Resolver<Maybe<ResolversTypes['Float']>, ParentType, ContextType>;
  keyspaces?: Resolver<ReadonlyArray<ResolversTypes['_KeyspaceStorage']>, ParentType, ContextType>;
  name?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  replicas?: Resolver<ReadonlyArray<ResolversTypes['ID']>, ParentType, ContextType>;
};

export type _UpsertPlanResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['_UpsertPlan'] = ResolversParentTypes['_UpsertPlan']> = {
  fix?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
  level?: Resolver<ResolversTypes['WritePlanLevel'], ParentType, ContextType>;
  model?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
  summary?: Resolver<ResolversTypes['String'], ParentType, ContextType>;
};

export type _WritePageResolvers<ContextType = RequestContext, ParentType extends ResolversParentTypes['_WritePage'] = ResolversParentTypes['_WritePage']> = {
  endCursor?: Resolver<Maybe<ResolversTypes['Cursor']>, ParentType, ContextType>;
  problem?: Resolver<Maybe<ResolversTypes['String']>, ParentType, ContextType>;
  unreadReplicas?: Resolver<ReadonlyArray<ResolversTypes['String']>, ParentType, ContextType>;
  writes?: Resolver<ReadonlyArray<ResolversTypes['_LoggedWrite']>, ParentType, ContextType>;
};

export type Resolvers<ContextType = RequestContext> = {
  AccessCheck?: AccessCheckResolvers<ContextType>;
  AccessLookup?: AccessLookupResolvers<ContextType>;
  AccessRule?: AccessRuleResolvers<ContextType>;
  AccessRuleResult?: AccessRuleResultResolvers<ContextType>;
  ActivitySample?: ActivitySampleResolvers<ContextType>;
  ApiKey?: ApiKeyResolvers<ContextType>;
  AuditArgument?: AuditArgumentResolvers<ContextType>;
  AuditConnection?: AuditConnectionResolvers<ContextType>;
  AuditRecord?: AuditRecordResolvers<ContextType>;
  Caller?: CallerResolvers<ContextType>;
  CausalContext?: GraphQLScalarType;
  ChangeEvent?: ChangeEventResolvers<ContextType>;
  ClaimRepair?: ClaimRepairResolvers<ContextType>;
  Cluster?: ClusterResolvers<ContextType>;
  ClusterHealth?: ClusterHealthResolvers<ContextType>;
  CompareAndSetPayload?: CompareAndSetPayloadResolvers<ContextType>;
  ConsistencyLevelStatistics?: ConsistencyLevelStatisticsResolvers<ContextType>;
  CreatedApiKey?: CreatedApiKeyResolvers<ContextType>;
  Cursor?: GraphQLScalarType;
  CutOffLookup?: CutOffLookupResolvers<ContextType>;
  DateTime?: GraphQLScalarType;
  DeleteManyPayload?: DeleteManyPayloadResolvers<ContextType>;
  DeletePayload?: DeletePayloadResolvers<ContextType>;
  DeleteRangePayload?: DeleteRangePayloadResolvers<ContextType>;
  Entry?: EntryResolvers<ContextType>;
  EntryChanged?: EntryChangedResolvers<ContextType>;
  EntryConnection?: EntryConnectionResolvers<ContextType>;
  EntryEdge?: EntryEdgeResolvers<ContextType>;
  EntryLeft?: EntryLeftResolvers<ContextType>;
  FeedBookmark?: FeedBookmarkResolvers<ContextType>;
  FeedGap?: FeedGapResolvers<ContextType>;
  GatewayActivity?: GatewayActivityResolvers<ContextType>;
  GetManyPayload?: GetManyPayloadResolvers<ContextType>;
  GetPayload?: GetPayloadResolvers<ContextType>;
  HealthAdvice?: HealthAdviceResolvers<ContextType>;
  IdentityProvider?: IdentityProviderResolvers<ContextType>;
  Index?: IndexResolvers<ContextType>;
  IndexDifference?: IndexDifferenceResolvers<ContextType>;
  IndexFailure?: IndexFailureResolvers<ContextType>;
  IndexVerification?: IndexVerificationResolvers<ContextType>;
  IndexViolation?: IndexViolationResolvers<ContextType>;
  ItemError?: ItemErrorResolvers<ContextType>;
  ItemErrorField?: ItemErrorFieldResolvers<ContextType>;
  JSON?: GraphQLScalarType;
  KeyCopy?: KeyCopyResolvers<ContextType>;
  KeyHistory?: KeyHistoryResolvers<ContextType>;
  KeyRange?: KeyRangeResolvers<ContextType>;
  KeyRef?: KeyRefResolvers<ContextType>;
  Keyspace?: KeyspaceResolvers<ContextType>;
  LeaderInfo?: LeaderInfoResolvers<ContextType>;
  Leaders?: LeadersResolvers<ContextType>;
  LevelAvailability?: LevelAvailabilityResolvers<ContextType>;
  ModelCatalog?: ModelCatalogResolvers<ContextType>;
  Mutation?: MutationResolvers<ContextType>;
  NextFailure?: NextFailureResolvers<ContextType>;
  Node?: NodeResolvers<ContextType>;
  PageInfo?: PageInfoResolvers<ContextType>;
  PastVersion?: PastVersionResolvers<ContextType>;
  PushedSchema?: PushedSchemaResolvers<ContextType>;
  PutManyPayload?: PutManyPayloadResolvers<ContextType>;
  PutPayload?: PutPayloadResolvers<ContextType>;
  PutResult?: PutResultResolvers<ContextType>;
  Query?: QueryResolvers<ContextType>;
  Quota?: QuotaResolvers<ContextType>;
  Receipt?: ReceiptResolvers<ContextType>;
  RegionCopies?: RegionCopiesResolvers<ContextType>;
  ReplicaInfo?: ReplicaInfoResolvers<ContextType>;
  ReplicaOutcome?: ReplicaOutcomeResolvers<ContextType>;
  ReplicaPlan?: ReplicaPlanResolvers<ContextType>;
  Revision?: RevisionResolvers<ContextType>;
  SchemaPushChange?: SchemaPushChangeResolvers<ContextType>;
  SchemaPushIndex?: SchemaPushIndexResolvers<ContextType>;
  SchemaPushPayload?: SchemaPushPayloadResolvers<ContextType>;
  SchemaPushWarning?: SchemaPushWarningResolvers<ContextType>;
  SeenEvents?: SeenEventsResolvers<ContextType>;
  SessionToken?: GraphQLScalarType;
  Sibling?: SiblingResolvers<ContextType>;
  SkippedCount?: SkippedCountResolvers<ContextType>;
  SkippedKey?: SkippedKeyResolvers<ContextType>;
  SkippedKeyPage?: SkippedKeyPageResolvers<ContextType>;
  Snapshot?: SnapshotResolvers<ContextType>;
  Subscription?: SubscriptionResolvers<ContextType>;
  Tenant?: TenantResolvers<ContextType>;
  TopologyChange?: TopologyChangeResolvers<ContextType>;
  TopologyPlan?: TopologyPlanResolvers<ContextType>;
  TransactPayload?: TransactPayloadResolvers<ContextType>;
  Usage?: UsageResolvers<ContextType>;
  UserToken?: UserTokenResolvers<ContextType>;
  WritePlan?: WritePlanResolvers<ContextType>;
  _ClusterStorage?: _ClusterStorageResolvers<ContextType>;
  _KeyspaceStorage?: _KeyspaceStorageResolvers<ContextType>;
  _LoggedWrite?: _LoggedWriteResolvers<ContextType>;
  _PastEntry?: _PastEntryResolvers<ContextType>;
  _ReplicaStorage?: _ReplicaStorageResolvers<ContextType>;
  _SchemaPushVersion?: _SchemaPushVersionResolvers<ContextType>;
  _TenantJob?: _TenantJobResolvers<ContextType>;
  _TenantStorage?: _TenantStorageResolvers<ContextType>;
  _UpsertPlan?: _UpsertPlanResolvers<ContextType>;
  _WritePage?: _WritePageResolvers<ContextType>;
};

export type DirectiveResolvers<ContextType = RequestContext> = {
  consistency?: ConsistencyDirectiveResolver<any, any, ContextType>;
};
