/** An operation, and the value of its first field or its error code. A query is repeated until it matches. */
export type Step = readonly [operation: string, expected: unknown];

/** A feature that some release lacks. Each has its own tenant, whose keyspace `items` holds the key `a`. */
export interface Feature {
  readonly name: string;
  readonly tenant: string;
  /** The level of the first release that is safe with it. Stated here, so that the product's table is checked. */
  readonly level: number;
  /** Further settings of `items`, which the old release creates. */
  readonly keyspace?: string;
  /** The mutation that enables the feature. `TENANT` stands for the tenant's name. */
  readonly enable: string;
  /** Steps that show the feature working. */
  readonly proof: readonly Step[];
  /** True if a backup of the tenant contains the feature. */
  readonly isInBackup?: true;
}

const create = (input: string) => `createKeyspace(input: { name: "more", ${input} }) { name }`;
const update = (input: string) => `updateKeyspace(name: "items", input: { ${input} }) { name }`;
const updateTenant = (input: string) =>
  `updateTenant(name: "TENANT", input: { ${input} }) { name }`;
const put = (args: string, keyspace = 'items') =>
  `mutation { put(keyspace: "${keyspace}", ${args}) { __typename } }`;
const stored = { __typename: 'PutPayload' };
const get = (key: string, value: unknown, keyspace = 'items'): Step => [
  `{ get(keyspace: "${keyspace}", key: "${key}") { entry { current { value } } } }`,
  { entry: { current: { value } } },
];
const setting = (name: string, value: unknown, keyspace = 'items'): Step => [
  `{ keyspace(name: "${keyspace}") { ${name} } }`,
  { [name]: value },
];
const quota = (name: string, value: unknown): Step => [
  `{ tenant { quota { ${name} } } }`,
  { quota: { [name]: value } },
];
const indexIsReady: Step = [
  '{ keyspace(name: "items") { indexes { state } } }',
  { indexes: [{ state: 'READY' }] },
];
const moveEnds: Step = ['{ topologyChange { stage } }', null];
const rangesStartAt = (...keys: string[]): Step => [
  '{ cluster { ranges(keyspace: "items") { from } } }',
  { ranges: keys.map((from) => ({ from })) },
];
const rules = 'rules: [{ keys: "a", allow: [READ] }]';
const ranged = 'partitioner: RANGE, replicationFactor: 1';

/** Pushes a model, stores the record `a`, and then pushes the model with a new field that has a default. */
const addDefault = (directives: string) => `
  before: pushSchema(sdl: "type Note @model { id: ID! text: String }") { applied }
  put(keyspace: "Note", key: "a", value: { text: "a" }, overwrite: true) { __typename }
  after: pushSchema(sdl: ${JSON.stringify(`type Note @model ${directives} { id: ID! text: String rank: Int! @default(value: 1) }`)}) { applied }`;

/** Pushes a model whose records refer to each other, and expects a deletion to cascade. */
const cascade = (field: string) => ({
  enable: `pushSchema(sdl: ${JSON.stringify(`type Note @model @index(name: "byReplyTo", fields: ["replyTo"]) {
    id: ID! ${field} original: Note @belongsTo(field: "replyTo", onDelete: CASCADE)
  }`)}) { applied }`,
  proof: [
    [put('key: "a", value: {}', 'Note'), stored],
    [put('key: "b", value: { replyTo: "a" }', 'Note'), stored],
    [
      'mutation { delete(keyspace: "Note", key: "a") { __typename } }',
      { __typename: 'DeletePayload' },
    ],
    ['{ range(keyspace: "Note") { nodes { key } } }', { nodes: [] }],
  ] as const,
});

export const initialValue = { color: 'red' };
const keyIsKept = get('a', initialValue);

const definitions: readonly Omit<Feature, 'tenant'>[] = [
  {
    name: 'conflicts: MERGE',
    level: 1,
    enable: create('conflicts: MERGE'),
    proof: [
      [put('key: "a", value: { x: 1 }', 'more'), stored],
      [put('key: "a", value: { y: 2 }', 'more'), stored],
      get('a', { x: 1, y: 2 }, 'more'),
    ],
    isInBackup: true,
  },
  {
    name: 'replication: LEADER',
    level: 1,
    keyspace: 'minimumWriteLevel: LINEARIZABLE',
    enable: update('replication: LEADER'),
    proof: [setting('replication', 'LEADER'), [put('key: "a", value: 2'), stored], get('a', 2)],
  },
  {
    name: 'resolve',
    level: 1,
    enable: update('resolve: LARGEST'),
    proof: [[put('key: "b", value: 5'), stored], [put('key: "b", value: 1'), stored], get('b', 5)],
    isInBackup: true,
  },
  {
    name: 'a new replication factor',
    level: 1,
    enable: update('replicationFactor: 2'),
    proof: [moveEnds, setting('replicationFactor', 2), keyIsKept],
  },
  {
    name: 'splitting a range',
    level: 1,
    keyspace: ranged,
    enable: 'splitRange(keyspace: "items", at: "m") { from }',
    proof: [
      moveEnds,
      rangesStartAt('', 'm'),
      ['mutation { mergeRange(keyspace: "items", at: "m") { from } }', [{ from: '' }]],
      moveEnds,
      rangesStartAt(''),
      keyIsKept,
    ],
  },
  {
    name: 'moving a range',
    level: 1,
    keyspace: ranged,
    enable: 'moveRange(keyspace: "items", from: "", to: ["replica-2"]) { from }',
    proof: [moveEnds, keyIsKept],
  },
  {
    name: 'strictContext in a new keyspace',
    level: 2,
    enable: create('strictContext: true'),
    proof: [setting('strictContext', true, 'more')],
  },
  {
    name: 'strictContext',
    level: 2,
    enable: update('strictContext: true'),
    proof: [[put('key: "a", value: 2, consistency: LINEARIZABLE'), 'CONFLICT'], keyIsKept],
    isInBackup: true,
  },
  {
    name: 'access rules',
    level: 2,
    enable: update(rules),
    proof: [
      [
        '{ checkAccess(keyspace: "items", key: "a", operation: READ, claims: { sub: "ada" }) { allowed } }',
        { allowed: true },
      ],
    ],
    isInBackup: true,
  },
  {
    name: 'USER API keys',
    level: 2,
    enable: 'createApiKey(tenant: "TENANT", role: USER) { secret }',
    proof: [
      ['{ tenant { apiKeys { role } } }', { apiKeys: [{ role: 'OPERATOR' }, { role: 'USER' }] }],
    ],
    isInBackup: true,
  },
  {
    name: 'identity providers',
    level: 2,
    enable: updateTenant(`identityProviders: [{ issuer: "rollout", secret: "${'s'.repeat(40)}" }]`),
    proof: [
      [
        '{ tenant { identityProviders { issuer } } }',
        { identityProviders: [{ issuer: 'rollout' }] },
      ],
    ],
    isInBackup: true,
  },
  {
    name: 'per-user quotas',
    level: 2,
    enable: updateTenant('quota: { userRequestsPerSecond: 5 }'),
    proof: [quota('userRequestsPerSecond', 5)],
    isInBackup: true,
  },
  {
    name: 'indexes',
    level: 3,
    enable: 'createIndex(keyspace: "items", input: { name: "color", fields: ["/color"] }) { name }',
    proof: [
      indexIsReady,
      [
        '{ find(keyspace: "items", index: "color", equal: ["red"]) { nodes { key } } }',
        { nodes: [{ key: 'a' }] },
      ],
    ],
    isInBackup: true,
  },
  {
    name: 'the index quota',
    level: 3,
    enable: updateTenant('quota: { indexes: 3 }'),
    proof: [quota('indexes', 3)],
    isInBackup: true,
  },
  {
    name: 'transactions',
    level: 4,
    keyspace: 'minimumWriteLevel: LINEARIZABLE',
    enable: `transact(writes: [
      { put: { keyspace: "items", key: "a", value: 2 } }, { put: { keyspace: "items", key: "b", value: 3 } }
    ]) { applied }`,
    proof: [get('a', 2), get('b', 3)],
  },
  {
    name: 'unique indexes',
    level: 4,
    keyspace: 'minimumWriteLevel: LINEARIZABLE',
    enable:
      'createIndex(keyspace: "items", input: { name: "color", fields: ["/color"], unique: true }) { name }',
    proof: [indexIsReady, [put('key: "b", value: { color: "red" }'), 'UNIQUE_VIOLATION']],
    isInBackup: true,
  },
  {
    name: 'typed models',
    level: 5,
    enable: 'pushSchema(sdl: "type Note @model { id: ID! text: String! }") { applied }',
    proof: [[put('key: "a", value: { text: 1 }', 'Note'), 'BAD_USER_INPUT']],
    isInBackup: true,
  },
  {
    name: 'a default staleness bound',
    level: 6,
    enable: update('defaultMaxStalenessMs: 500'),
    proof: [setting('defaultMaxStalenessMs', 500), keyIsKept],
    isInBackup: true,
  },
  {
    name: 'LOCAL_QUORUM as a default level',
    level: 6,
    enable: update('defaultReadLevel: LOCAL_QUORUM'),
    proof: [setting('defaultReadLevel', 'LOCAL_QUORUM'), keyIsKept],
    isInBackup: true,
  },
  {
    name: 'EACH_QUORUM in allowedLevels',
    level: 6,
    enable: updateTenant('quota: { allowedLevels: [QUORUM, EACH_QUORUM] }'),
    proof: [quota('allowedLevels', ['QUORUM', 'EACH_QUORUM'])],
    isInBackup: true,
  },
  {
    name: 'API keys with names',
    level: 7,
    enable: 'createApiKey(tenant: "TENANT", role: READER, name: "reports") { secret }',
    proof: [
      ['{ tenant { apiKeys { name } } }', { apiKeys: [{ name: null }, { name: 'reports' }] }],
    ],
    isInBackup: true,
  },
  {
    name: 'required and refused claims',
    level: 8,
    enable: updateTenant(
      `identityProviders: [{ issuer: "rollout-claims", secret: "${'s'.repeat(40)}", refusedClaims: { sts: "pending" } }]`,
    ),
    proof: [
      [
        '{ tenant { identityProviders { refusedClaims } } }',
        { identityProviders: [{ refusedClaims: { sts: 'pending' } }] },
      ],
    ],
    isInBackup: true,
  },
  {
    name: 'conditions that earlier releases refuse',
    level: 8,
    enable: update(`rules: [{ keys: "a", allow: [READ], when: "has(get('items', key).color)" }]`),
    proof: [
      [
        '{ checkAccess(keyspace: "items", key: "a", operation: READ, claims: { sub: "ada" }) { allowed } }',
        { allowed: true },
      ],
    ],
    isInBackup: true,
  },
  {
    name: '@generated and @immutable',
    level: 9,
    enable:
      'pushSchema(sdl: "type Note @model { id: ID! @generated text: String! @immutable }") { applied }',
    proof: [
      [put('key: "a", value: { text: "a" }', 'Note'), stored],
      [put('key: "a", value: { text: "b" }, overwrite: true', 'Note'), 'BAD_USER_INPUT'],
    ],
    isInBackup: true,
  },
  {
    name: '@check',
    level: 9,
    enable:
      'pushSchema(sdl: "type Note @model { id: ID! text: String! @check(maxLength: 1) }") { applied }',
    proof: [[put('key: "a", value: { text: "ab" }', 'Note'), 'BAD_USER_INPUT']],
    isInBackup: true,
  },
  {
    name: '@caseInsensitive',
    level: 10,
    enable:
      'pushSchema(sdl: "type Note @model { id: ID! text: String! @unique @caseInsensitive }") { applied }',
    proof: [
      [put('key: "a", value: { text: "Ada" }', 'Note'), stored],
      [put('key: "b", value: { text: "ADA" }', 'Note'), 'UNIQUE_VIOLATION'],
    ],
    isInBackup: true,
  },
  {
    name: 'Decimal',
    level: 11,
    enable: 'pushSchema(sdl: "type Note @model { id: ID! amount: Decimal! @unique }") { applied }',
    proof: [
      [put('key: "a", value: { amount: "1.50" }', 'Note'), stored],
      [put('key: "b", value: { amount: "1.5" }', 'Note'), 'UNIQUE_VIOLATION'],
    ],
    isInBackup: true,
  },
  { name: 'onDelete', level: 11, ...cascade('replyTo: ID @immutable'), isInBackup: true },
  {
    name: 'a built-in name in a schema',
    level: 11,
    enable:
      'pushSchema(sdl: "type Note @model { id: ID! role: Role } enum Role { GUEST }") { applied }',
    proof: [['{ notes(where: { role: { eq: GUEST } }) { totalCount } }', { totalCount: 0 }]],
    isInBackup: true,
  },
  {
    name: '@renamed',
    level: 11,
    enable: `pushSchema(sdl: ${JSON.stringify('type Note @model { id: ID! body: String @renamed(from: "text") }')}) { applied }`,
    proof: [
      [put('key: "a", value: { text: "a" }', 'Note'), stored],
      ['{ note(id: "a") { body text } }', { body: 'a', text: 'a' }],
    ],
    isInBackup: true,
  },
  {
    name: 'a new default in an index',
    level: 11,
    enable: addDefault('@index(name: "byRank", fields: ["rank"])'),
    proof: [
      [
        '{ find(keyspace: "Note", index: "byRank", equal: [1]) { nodes { key } } }',
        { nodes: [{ key: 'a' }] },
      ],
    ],
    isInBackup: true,
  },
  {
    name: 'a new default in a rule',
    level: 11,
    enable: addDefault('@allow(to: [READ], when: "value.rank == 1")'),
    proof: [
      [
        '{ checkAccess(keyspace: "Note", key: "a", operation: READ, claims: { sub: "ada" }) { allowed } }',
        { allowed: true },
      ],
    ],
    isInBackup: true,
  },
  {
    name: '@check(maxItems:)',
    level: 12,
    enable:
      'pushSchema(sdl: "type Note @model { id: ID! tags: [ID!]! @check(maxItems: 1) }") { applied }',
    proof: [[put('key: "a", value: { tags: ["a", "b"] }', 'Note'), 'BAD_USER_INPUT']],
    isInBackup: true,
  },
  {
    name: '@generated(from:)',
    level: 12,
    enable:
      'pushSchema(sdl: "type Note @model { id: ID! @generated(from: \\"text\\") text: ID! @immutable }") { applied }',
    proof: [[put('key: "a", value: { text: "b" }', 'Note'), 'BAD_USER_INPUT']],
    isInBackup: true,
  },
  {
    name: '@allow on a field',
    level: 12,
    enable: `pushSchema(sdl: ${JSON.stringify('type Note @model @allow(to: [READ]) { id: ID! text: String @allow(to: [READ], when: "false") }')}) { applied }`,
    proof: [
      [put('key: "a", value: { text: "a" }', 'Note'), stored],
      get('a', { text: 'a' }, 'Note'),
    ],
    isInBackup: true,
  },
  {
    name: '@renamed on an enum value',
    level: 12,
    enable: `pushSchema(sdl: ${JSON.stringify('type Note @model { id: ID! state: State } enum State { OPEN @renamed(from: "TODO") }')}) { applied }`,
    proof: [
      [put('key: "a", value: { state: "TODO" }', 'Note'), stored],
      ['{ note(id: "a") { state } }', { state: 'OPEN' }],
    ],
    isInBackup: true,
  },
  {
    name: '@searchable',
    level: 12,
    enable: 'pushSchema(sdl: "type Note @model { id: ID! text: String @searchable }") { applied }',
    proof: [
      [put('key: "a", value: { text: "Fix the build" }', 'Note'), stored],
      ['{ notes(where: { text: { matches: "bui" } }) { totalCount } }', { totalCount: 1 }],
    ],
    isInBackup: true,
  },
  {
    name: '@caseInsensitive(ignoreAccents:)',
    level: 12,
    enable:
      'pushSchema(sdl: "type Note @model { id: ID! text: String! @unique @caseInsensitive(ignoreAccents: true) }") { applied }',
    proof: [
      [put('key: "a", value: { text: "Émile" }', 'Note'), stored],
      [put('key: "b", value: { text: "emile" }', 'Note'), 'UNIQUE_VIOLATION'],
    ],
    isInBackup: true,
  },
  {
    name: 'mustExist',
    level: 12,
    enable: `pushSchema(sdl: ${JSON.stringify('type Note @model { id: ID! replyTo: ID to: Note @belongsTo(field: "replyTo", mustExist: true) }')}) { applied }`,
    proof: [[put('key: "a", value: { replyTo: "b" }', 'Note'), 'BAD_USER_INPUT']],
    isInBackup: true,
  },
  { name: 'onDelete on a field that can change', level: 12, ...cascade('replyTo: ID') },
  {
    name: 'partitionBy',
    level: 12,
    enable: `pushSchema(sdl: ${JSON.stringify('type Note @model(partitionBy: "topic") { id: ID! topic: ID! @immutable }')}) { applied }`,
    proof: [
      [put('key: "3c2569b2-1", value: { topic: "a" }', 'Note'), stored],
      [put('key: "1", value: { topic: "a" }', 'Note'), 'BAD_USER_INPUT'],
    ],
    isInBackup: true,
  },
  {
    name: 'a new partitioner',
    level: 12,
    enable: `
      before: pushSchema(sdl: "type Note @model(partitioner: CONSISTENT_HASH) { id: ID! text: String }") { applied }
      put(keyspace: "Note", key: "a", value: {}, overwrite: true) { __typename }
      after: pushSchema(sdl: "type Note @model(partitioner: RANGE) { id: ID! text: String }") { applied }`,
    proof: [
      setting('partitioner', 'RANGE', 'Note'),
      moveEnds,
      ['{ notes { nodes { id } } }', { nodes: [{ id: 'a' }] }],
    ],
  },
];

/** Sorted by level. */
export const features: readonly Feature[] = definitions.map((definition, index) => ({
  ...definition,
  tenant: `feature-${index + 1}`,
}));
