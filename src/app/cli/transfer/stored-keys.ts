import type { RawJson } from '../../../base/json/raw.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { newField, RejectedError } from '../client/graphql-client.ts';
import type { DataClient } from '../data/data-client.ts';
import { excerpt } from './row.ts';
import { retryTransient } from './transient-errors.ts';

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

/** Reads up to 500 keys, and retries transient errors. A batch whose response is too large is read in halves. */
export async function readStates(
  keys: readonly string[],
  target: ReadTarget,
  { clock, onRejected }: { readonly clock: Clock; readonly onRejected?: () => void },
): Promise<(key: string) => StoredState> {
  const read = (some: readonly string[]): Promise<readonly StoredKey[]> =>
    retryTransient(clock, () => readKeys(some, target), onRejected).catch(
      async (error: unknown) => {
        const isBadInput = error instanceof RejectedError && error.code === 'BAD_USER_INPUT';
        if (!isBadInput || some.length === 1) throw error;
        const half = Math.ceil(some.length / 2);
        return [...(await read(some.slice(0, half))), ...(await read(some.slice(half)))];
      },
    );
  const entries = keys.length === 0 ? [] : await read([...new Set(keys)]);
  const states = new Map(entries.map(({ key, current }) => [key, current]));
  return (key) => {
    const state = states.get(key);
    if (!state) throw new Error(`The gateway returned no entry for the key ${excerpt(key)}.`);
    return state;
  };
}

async function readKeys(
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
