/** The directives of a schema file. `directives.graphql` has the same ones with descriptions, for editors. */
export const directiveDefinitions = `
directive @model(
  plural: String
  conflicts: ConflictPolicy
  resolve: ResolveRule
  partitioner: Partitioner
  partitionBy: String
  replicationFactor: Int
  regions: [RegionCopiesInput!]
  leaderRegion: String
  replication: Replication
  strictContext: Boolean
  defaultReadLevel: ConsistencyLevel
  defaultWriteLevel: ConsistencyLevel
  minimumReadLevel: ConsistencyLevel
  minimumWriteLevel: ConsistencyLevel
  maxValueBytes: Int
  maxSiblings: Int
  defaultTtlSeconds: Int
  defaultMaxStalenessMs: Int
) on OBJECT
directive @index(name: String!, fields: [String!]!, unique: Boolean) repeatable on OBJECT
directive @allow(to: [AccessOperation!]!, when: String) repeatable on OBJECT | FIELD_DEFINITION
directive @condition(name: String!, is: String!) repeatable on SCHEMA
directive @default(value: JSON!) on FIELD_DEFINITION
directive @counter(min: Float, max: Float) on FIELD_DEFINITION
directive @check(min: JSON, max: JSON, minLength: Int, maxLength: Int, pattern: String, minItems: Int, maxItems: Int, message: String) on FIELD_DEFINITION
directive @generated(from: [String!]) on FIELD_DEFINITION
directive @immutable on FIELD_DEFINITION
directive @createdBy on FIELD_DEFINITION
directive @createdAt on FIELD_DEFINITION
directive @updatedAt on FIELD_DEFINITION
directive @set on FIELD_DEFINITION
directive @unique on FIELD_DEFINITION
directive @caseInsensitive(ignoreAccents: Boolean) on FIELD_DEFINITION
directive @searchable on FIELD_DEFINITION
directive @renamed(from: [String!]!) on OBJECT | FIELD_DEFINITION | ENUM_VALUE
directive @hasMany(index: String!) on FIELD_DEFINITION
directive @belongsTo(field: String!, onDelete: OnDelete, mustExist: Boolean) on FIELD_DEFINITION

scalar DateTime
scalar Date
scalar Decimal
scalar BigInt
scalar JSON
input RegionCopiesInput { region: String! copies: Int! }
enum AccessOperation { READ CREATE UPDATE DELETE }
enum ConflictPolicy { SIBLINGS LAST_WRITE_WINS MERGE }
enum ConsistencyLevel { ONE QUORUM LOCAL_QUORUM EACH_QUORUM ALL READ_YOUR_WRITES SESSION CAUSAL LINEARIZABLE }
enum OnDelete { CASCADE SET_NULL }
enum Partitioner { CONSISTENT_HASH MODULO_HASH RANGE }
enum Replication { LEADERLESS LEADER }
enum ResolveRule { NONE NEWEST LARGEST SMALLEST UNION }
`;
