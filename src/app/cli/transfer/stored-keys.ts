import type { RawJson } from '../../../base/json/raw.ts';
import { newField } from '../client/graphql-client.ts';
import type { DataClient } from '../data/data-client.ts';

export interface StoredVersion {
  readonly value: RawJson | null;
  readonly expiresAt?: string | null;
}

/** The state of a key. Older gateways do not report `expiresAt` for its siblings. */
export interface StoredState extends StoredVersion {
  readonly inConflict: boolean;
  readonly context: string;
  readonly siblings: readonly StoredVersion[];
}

export interface StoredKey {
  readonly key: string;
  readonly current: StoredState;
}

/** The keyspace to read. `readLevel` overrides `--level`. */
export interface ReadTarget {
  readonly client: DataClient;
  readonly keyspace: string;
  readonly readLevel?: string | undefined;
}

const query = `query ($keyspace: String!, $keys: [String!]!, $consistency: ConsistencyLevel, $session: SessionToken) {
  getMany(keyspace: $keyspace, keys: $keys, consistency: $consistency, session: $session) {
    entries { key current { value inConflict context expiresAt siblings { value ${newField('expiresAt')} } } } } }`;

/** Reads up to 500 keys. */
export async function readKeys(
  keys: readonly string[],
  { client, keyspace, readLevel }: ReadTarget,
): Promise<readonly StoredKey[]> {
  const variables = {
    keyspace,
    keys,
    ...client.commonVariables(),
    ...(readLevel && { consistency: readLevel }),
  };
  const response = await client.request<{ getMany: { entries: readonly StoredKey[] } }>(
    query,
    variables,
  );
  return response.getMany.entries;
}
