import type { CodegenConfig } from '@graphql-codegen/cli';

const store = '../../data/service/store.ts';
const clusterStatus = '../../data/metadata/cluster/cluster-status.ts';

/**
 * Generates resolver types from the schema, so that a missing or mistyped resolver does not compile.
 * `npm run check` fails if the generated files are out of date.
 */
const config: CodegenConfig = {
  schema: 'schema.graphql',
  generates: {
    'src/api/graphql/resolver-types.generated.ts': {
      plugins: ['typescript', 'typescript-resolvers'],
      config: {
        contextType: './request-context.ts#RequestContext',
        // `guardFields` passes this as the root value.
        rootValueType: `${store}#Call`,
        // The descriptions are in schema.graphql; a copy would only double every diff.
        disableDescriptions: true,
        defaultScalarType: 'unknown',
        enumsAsTypes: true,
        immutableTypes: true,
        strictScalars: true,
        scalars: {
          JSON: '../../base/json/raw.ts#RawJson',
          CausalContext: 'string',
          SessionToken: 'string',
          Cursor: 'string',
          DateTime: 'string',
        },
        // The source value that each type's resolvers receive.
        mappers: {
          Entry: `${store}#Entry as StoreEntry`,
          Revision: `${store}#Entry as StoreEntry`,
          Sibling: '../../replication/causality/cell.ts#Sibling as StoreSibling',
          Receipt: `${store}#ClientReceipt`,
          ReplicaOutcome:
            '../../replication/coordinator/receipt.ts#ReplicaOutcome as StoreReplicaOutcome',
          KeyCopy: `${store}#KeyCopy as StoreKeyCopy`,
          KeyHistory: '../../data/feed/history/past-versions.ts#KeyHistory as FoundHistory',
          PastVersion: '../../data/feed/history/past-versions.ts#PastVersion as FoundVersion',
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
          Keyspace: '../../data/metadata/keyspaces/keyspace.ts#Keyspace as StoreKeyspace',
          Index: './resolvers/views.ts#IndexView',
          IndexFailure:
            '../../data/metadata/indexes/index-record.ts#IndexFailure as StoreIndexFailure',
          IndexViolation:
            '../../data/metadata/indexes/index-record.ts#IndexViolation as StoreIndexViolation',
          AccessRule: '../../data/rules/rule.ts#Rule',
          AccessCheck: '../../data/rules/explain.ts#AccessExplanation',
          AccessRuleResult: '../../data/rules/explain.ts#RuleExplanation',
          Cluster: `${clusterStatus}#ClusterStatus`,
          ClusterHealth:
            '../../data/metadata/cluster/cluster-health.ts#ClusterHealth as StoreClusterHealth',
          HealthAdvice:
            '../../data/metadata/cluster/cluster-health.ts#HealthAdvice as StoreHealthAdvice',
          ReplicaInfo: `${clusterStatus}#ReplicaView`,
          TopologyPlan: '../../data/topology/administration.ts#TopologyPlan as PlannedTopology',
          ReplicaPlan: '../../data/topology/plan-estimate.ts#ReplicaEstimate',
          LeaderInfo: './resolvers/views.ts#LeaderView',
          KeyRange: '../../data/topology/range-view.ts#RangeView',
          TopologyChange: '../../data/topology/change-view.ts#ChangeView',
          Caller: '../../security/tenancy/principal.ts#Principal',
          Tenant: '../../security/tenancy/tenant-directory.ts#Tenant as StoreTenant',
          IdentityProvider: '../../security/tenancy/providers/provider-directory.ts#TenantProvider',
          PushedSchema: './resolvers/views.ts#PushedSchemaView',
          Usage: '../../security/quotas/usage.ts#Usage as TenantUsage',
          ApiKey: '../../security/tenancy/api-keys.ts#ApiKey as StoreApiKey',
          AuditRecord: '../../security/audit/audit-record.ts#AuditRecord as StoredAuditRecord',
          AuditConnection: '../../security/audit/audit-log.ts#AuditPage',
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
