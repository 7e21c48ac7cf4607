/** The root fields of Quorate's own schema. Any other root field is custom: it comes from a server extension. */

/** Fields of `Mutation` that write nothing. */
export const readOnlyMutations: readonly string[] = [
  'get',
  'range',
  'find',
  'awaitReplication',
  '__typename',
];

/** Writes that the gateway deduplicates by their `idempotencyKey` argument. */
export const keyedMutations: readonly string[] = [
  'put',
  'update',
  'increment',
  'delete',
  'compareAndSet',
  'transact',
];

export const builtInMutations: readonly string[] = [
  ...readOnlyMutations,
  ...keyedMutations,
  'putMany',
  'deleteMany',
  'deleteRange',
  'resolveWrite',
  'createKeyspace',
  'updateKeyspace',
  'dropKeyspace',
  'pushSchema',
  'createIndex',
  'repairClaims',
  'dropIndex',
  'createUserToken',
  'createTenant',
  'updateTenant',
  'dropTenant',
  'createApiKey',
  'revokeApiKey',
  'commitTopology',
  'moveLeaders',
  'returnLeaders',
  'pauseTopology',
  'resumeTopology',
  'cancelTopology',
  'splitRange',
  'mergeRange',
  'moveRange',
];

export const builtInSubscriptions: readonly string[] = ['changes', 'conflicts'];
