import type { IdentityStore } from './identity.ts';

/**
 * The gateway level that each feature needs. A gateway of a lower level would misread or drop the feature's data, so
 * the first use of a feature locks those gateways out (see `fenceOlderGateways`).
 *
 * To add a feature, give it a level above those of all released versions. Levels are stored, so they never change.
 */
export const featureLevels = {
  /** `conflicts: MERGE`, `replication: LEADER` and `resolve`. */
  keyspaceModes: 1,
  /** Changes of members, copies and ranges. An older gateway places keys by its configuration. */
  topologyChanges: 1,
  /** Restores. An older gateway would let clients write to a keyspace that is being filled, and so hide restored data. */
  restores: 1,
  /** The keyspace setting `strictContext`. Some gateways of level 1 lack it. */
  strictContext: 2,
  /** Access rules, USER API keys, identity providers and per-user quotas. */
  users: 2,
  /** Secondary indexes. */
  indexes: 3,
  /** Transactions and unique indexes. */
  transactions: 4,
  /** Pushed schemas. An older gateway would drop a model from its keyspace, and not validate its writes. */
  models: 5,
  /** Regions, the levels that count them, and default staleness bounds. An older gateway would misplace keys. */
  regions: 6,
  /** Names of API keys. An older gateway would drop the name when it revokes the key, and leave it out of backups. */
  apiKeyNames: 7,
  // Features of the same release share a level.
  /** Required and refused claims of identity providers. An older gateway would accept the tokens that they reject. */
  claimRestrictions: 8,
  /** Conditions such as `has(get(…).open)`. An older gateway could not compile them, and would fail every USER's request. */
  conditions: 8,
  /** `@generated`, `@immutable`, `@check` and the other directives that restrict writes. An older gateway would ignore them. */
  writeDirectives: 9,
  /** `@caseInsensitive`. An older gateway would index and claim the stored spelling. */
  caseFolding: 10,
  /** Everything in `usesModelEvolution`, such as decimals and defaults in indexes. An older gateway would compute other terms. */
  modelEvolution: 11,
  /**
   * Everything in `usesModelSafeguards`, such as `partitionBy`, `@searchable` and limits on a list's length. An older
   * gateway would ignore them.
   */
  modelSafeguards: 12,
  /** Keyspaces with a home, and changes of partitioner. An older gateway would misplace keys. */
  homes: 12,
  /** The `decodings` of a model's indexes. An older gateway would compute other terms. */
  decodings: 12,
  /** Triggers. An older gateway would purge a deletion that no handler has seen. */
  triggers: 12,
} as const;

export type Feature = keyof typeof featureLevels;

/** The level of this version. */
export const gatewayLevel = Math.max(...Object.values(featureLevels));

/** Returns the lowest gateway level that a replica accepted when its identity was last read. */
export function minLevelOf({ latest }: Pick<IdentityStore, 'latest'>): number {
  return latest?.minGatewayLevel ?? 0;
}
