import type { RawJson } from '../../graphql/execution/raw-json.ts';
import type { DataGateway } from '../data/data-gateway.ts';

/** A stored value and its expiry. */
export interface StoredVersion {
  readonly value: RawJson | null;
  readonly expiresAt?: string | null;
}

/** The state of a key. Its siblings have `expiresAt` only if it is in conflict. */
export interface StoredState extends StoredVersion {
  readonly inConflict: boolean;
  readonly context: string;
  readonly siblings: readonly StoredVersion[];
}

export interface StoredKey {
  readonly key: string;
  readonly current: StoredState;
}

/** The keyspace to read, and the level if it is not that of the command line. */
export interface ReadTarget {
  readonly gateway: DataGateway;
  readonly keyspace: string;
  readonly readLevel?: string | undefined;
}

/** Reads up to 500 keys. */
export async function readKeys(
  keys: readonly string[],
  target: ReadTarget,
): Promise<readonly StoredKey[]> {
  return withSiblingExpiries(await getMany(keys, target, 'value'), target);
}

/**
 * Reads the keys in conflict again, with the expiry of each sibling. Older gateways do not have that field, so it is
 * requested only where it is needed.
 */
export async function withSiblingExpiries(
  entries: readonly StoredKey[],
  target: ReadTarget,
): Promise<readonly StoredKey[]> {
  const keys = entries.filter(({ current }) => current.inConflict).map(({ key }) => key);
  if (keys.length === 0) return entries;
  const again = await getMany(keys, target, 'value expiresAt');
  const byKey = new Map(again.map((entry) => [entry.key, entry]));
  return entries.map((entry) => byKey.get(entry.key) ?? entry);
}

async function getMany(
  keys: readonly string[],
  { gateway, keyspace, readLevel }: ReadTarget,
  siblingFields: string,
): Promise<readonly StoredKey[]> {
  const query = `query ($keyspace: String!, $keys: [String!]!, $consistency: ConsistencyLevel, $session: SessionToken) {
    getMany(keyspace: $keyspace, keys: $keys, consistency: $consistency, session: $session) {
      entries { key current { value inConflict context expiresAt siblings { ${siblingFields} } } } } }`;
  const variables = {
    keyspace,
    keys,
    ...gateway.asked(),
    ...(readLevel && { consistency: readLevel }),
  };
  const response = await gateway.ask<{ getMany: { entries: readonly StoredKey[] } }>(
    query,
    variables,
  );
  return response.getMany.entries;
}
