/** Asks a gateway what the change logs say about a keyspace. */
import type { Clock } from '../../../../base/runtime/clock.ts';
import type {
  LoggedWrite,
  PastKey,
  WritePage,
} from '../../../../data/feed/history/undo-contract.ts';
import { RejectedError } from '../../client/graphql-client.ts';
import { toVersions, type Version } from '../../transfer/import/versions.ts';
import type { StoredVersion } from '../../transfer/stored-keys.ts';
import { retryTransient } from '../../transfer/transient-errors.ts';
import type { Caller } from './source.ts';
import type { Target } from './targets.ts';

export interface WriteSelection {
  readonly time: string;
  readonly prefix?: string | undefined;
  readonly keys?: readonly string[] | undefined;
}

const writesQuery = `query ($name: String!, $time: DateTime!, $prefix: String, $keys: [String!], $after: Cursor) {
  keyspace(name: $name) { result: writesSince(time: $time, prefix: $prefix, keys: $keys, after: $after) {
    writes { key replica row writtenAtUs deleted transactionId } endCursor unreadReplicas problem } } }`;
const pastQuery = `query ($name: String!, $keys: [_PastKeyInput!]!) {
  keyspace(name: $name) { result: pastEntries(keys: $keys) { versions { value expiresAt } } } }`;

/** The logs cannot show which keys were written since a time. */
export class UnknownWritesError extends Error {}

export function canReadLogs({ role }: Caller): boolean {
  return role === 'ADMIN' || role === 'OPERATOR';
}

/** Passes on each logged write, and returns the replicas whose logs do not count. Throws if writes may be missing. */
export async function scanWrites(
  target: Target,
  selection: WriteSelection,
  { clock, onWrite }: { readonly clock: Clock; readonly onWrite: (write: LoggedWrite) => void },
): Promise<readonly string[]> {
  for (let after: string | null = null; ;) {
    const page: WritePage = await ask(target, clock, writesQuery, { ...selection, after });
    if (page.problem !== null)
      throw new UnknownWritesError(
        `Nothing was changed: the writes to "${target.keyspace}" since ${selection.time} are not known. ${page.problem} If replicas are down, start them and try again. Otherwise choose a later time, or revert to a backup.`,
      );
    page.writes.forEach(onWrite);
    after = page.endCursor;
    if (after === null) return page.unreadReplicas;
  }
}

/** Returns the earlier versions of each key, or undefined if they are unknown. A batch that is too large is halved. */
export async function readPast(
  target: Target,
  keys: readonly PastKey[],
  clock: Clock,
): Promise<readonly (readonly Version[] | undefined)[]> {
  type Entries = readonly { readonly versions: readonly StoredVersion[] | null }[];
  try {
    const entries = await ask<Entries>(target, clock, pastQuery, { keys });
    return entries.map(({ versions }) => (versions ? toVersions(versions) : undefined));
  } catch (error) {
    const code = error instanceof RejectedError ? error.code : undefined;
    if (keys.length === 1 || !sizeCodes.has(code)) throw error;
    const half = Math.ceil(keys.length / 2);
    const first = await readPast(target, keys.slice(0, half), clock);
    return [...first, ...(await readPast(target, keys.slice(half), clock))];
  }
}

const sizeCodes = new Set<string | undefined>(['BAD_USER_INPUT', 'LIMIT_EXCEEDED']);

async function ask<T>(
  { client, keyspace: name }: Target,
  clock: Clock,
  query: string,
  variables: object,
): Promise<T> {
  const { keyspace } = await retryTransient(clock, () =>
    client.request<{ keyspace: { result: T } | null }>(query, { name, ...variables }),
  ).catch((error: unknown) => {
    if (!(error instanceof RejectedError) || error.code !== 'GRAPHQL_VALIDATION_FAILED')
      throw error;
    throw new UnknownWritesError(
      'The gateway is too old for --to. Upgrade it, or revert to a backup.',
    );
  });
  if (!keyspace) throw new Error(`Keyspace "${name}" was dropped during the revert.`);
  return keyspace.result;
}
