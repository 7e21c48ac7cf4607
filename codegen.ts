import type { CodegenConfig } from '@graphql-codegen/cli';

const store = '../service/store.ts';
const clusterStatus = '../service/cluster/cluster-status.ts';

/**
 * Generates resolver types from the schema, so that a missing or mistyped resolver does not compile.
 * `npm run check` fails if the generated files are out of date.
 */
const config: CodegenConfig = {
  schema: 'schema.graphql',
  generates: {
    'src/graphql/resolver-types.generated.ts': {
      plugins: ['typescript', 'typescript-resolvers'],
      config: {
        contextType: './request-context.ts#RequestContext',
        // `guardFields` passes this as the root value.
        rootValueType: `${store}#ConsistencyOptions`,
        // The descriptions are in schema.graphql; a copy would only double every diff.
        disableDescriptions: true,
        defaultScalarType: 'unknown',
        enumsAsTypes: true,
        immutableTypes: true,
        strictScalars: true,
        scalars: {
          JSON: '../json/raw.ts#RawJson',
          CausalContext: 'string',
          SessionToken: 'string',
          Cursor: 'string',
          DateTime: 'string',
        },
        // The source value that each type's resolvers receive.
        mappers: {
          Entry: `${store}#Entry as StoreEntry`,
          Revision: `${store}#Entry as StoreEntry`,
          Sibling: '../causality/cell.ts#Sibling as StoreSibling',
          Receipt: `${store}#ClientReceipt`,
          ReplicaOutcome: '../coordinator/receipt.ts#ReplicaOutcome as StoreReplicaOutcome',
          KeyCopy: `${store}#KeyCopy as StoreKeyCopy`,
          KeyHistory: '../feed/history/past-versions.ts#KeyHistory as FoundHistory',
          PastVersion: '../feed/history/past-versions.ts#PastVersion as FoundVersion',
          GetPayload: `${store}#EntryResult`,
          GetManyPayload: `${store}#GetManyResult`,
          EntryConnection: `${store}#RangeResult`,
          EntryEdge: './resolvers/views.ts#RangeEdge',
          PutPayload: `${store}#StoreWriteResult`,
          DeletePayload: `${store}#StoreWriteResult`,
          CompareAndSetPayload: `${store}#CompareAndSetResult`,
          TransactPayload: `${store}#TransactResult`,
          Snapshot: `${store}#SnapshotResult`,
          EntryChanged: './resolvers/views.ts#EntryChangedEvent',
          EntryLeft: './resolvers/views.ts#EntryLeftEvent',
          PutResult: `${store}#BatchItemResult`,
          Keyspace: '../service/keyspaces/keyspace.ts#Keyspace as StoreKeyspace',
          Index: './resolvers/views.ts#IndexView',
          IndexFailure: '../service/indexes/index-record.ts#IndexFailure as StoreIndexFailure',
          IndexViolation:
            '../service/indexes/index-record.ts#IndexViolation as StoreIndexViolation',
          AccessRule: '../rules/rule.ts#Rule',
          AccessCheck: '../rules/explain.ts#AccessExplanation',
          AccessRuleResult: '../rules/explain.ts#RuleExplanation',
          Cluster: `${clusterStatus}#ClusterStatus`,
          ClusterHealth: '../service/health/cluster-health.ts#ClusterHealth as StoreClusterHealth',
          HealthAdvice: '../service/health/cluster-health.ts#HealthAdvice as StoreHealthAdvice',
          ReplicaInfo: `${clusterStatus}#ReplicaView`,
          TopologyPlan: '../topology/administration.ts#TopologyPlan as PlannedTopology',
          ReplicaPlan: '../topology/plan-estimate.ts#ReplicaEstimate',
          LeaderInfo: './resolvers/views.ts#LeaderView',
          KeyRange: '../topology/range-view.ts#RangeView',
          TopologyChange: '../topology/change-view.ts#ChangeView',
          Caller: '../tenancy/principal.ts#Principal',
          Tenant: '../tenancy/tenant-directory.ts#Tenant as StoreTenant',
          IdentityProvider: '../tenancy/providers/provider-directory.ts#TenantProvider',
          PushedSchema: './resolvers/views.ts#PushedSchemaView',
          Usage: '../quotas/usage.ts#Usage as TenantUsage',
          ApiKey: '../tenancy/api-keys.ts#ApiKey as StoreApiKey',
          AuditRecord: '../audit/audit-record.ts#AuditRecord as StoredAuditRecord',
          AuditConnection: '../audit/audit-log.ts#AuditPage',
          CreatedApiKey: './resolvers/views.ts#CreatedKey',
        },
        useTypeImports: true,
      },
    },
    // Types for the console's operations.
    'console/src/api/operations.generated.ts': {
      documents: 'console/src/**/*.graphql',
      plugins: ['typescript-operations', 'typed-document-node'],
      config: {
        documentMode: 'string',
        enumsAsTypes: true,
        immutableTypes: true,
        useTypeImports: true,
        strictScalars: true,
        skipTypename: true,
        scalars: {
          // Verbatim JSON text; see console/src/api/exact-json.ts.
          JSON: 'string',
          CausalContext: 'string',
          SessionToken: 'string',
          Cursor: 'string',
          DateTime: 'string',
        },
      },
    },
  },
};

export default config;
