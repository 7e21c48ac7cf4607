import type { SkipReason } from '../../../replication/indexing/encoding.ts';
import type { IndexFailure } from '../../../data/metadata/indexes/index-record.ts';
import type { Flags } from '../args.ts';
import { getGatewayAddress, type SendQuery } from '../client/action.ts';
import { newField, queryGateway } from '../client/graphql-client.ts';
import { withRetries } from '../client/retry.ts';
import type { CliContext } from '../context.ts';

export interface IndexData {
  readonly name: string;
  readonly fields: readonly string[];
  /** Undefined if the gateway predates unique indexes. */
  readonly unique?: boolean | undefined;
  /** Undefined if the gateway predates `@caseInsensitive`. */
  readonly caseInsensitiveFields?: readonly string[] | undefined;
  /** These four are undefined if the gateway predates them. */
  readonly accentInsensitiveFields?: readonly string[] | undefined;
  readonly wordFields?: readonly string[] | undefined;
  readonly decimalFields?: readonly string[] | undefined;
  readonly defaults?: readonly { readonly field: string }[] | undefined;
  readonly state: 'BUILDING' | 'READY' | 'FAILED';
}

export interface IndexDetails extends IndexData {
  readonly progress: number;
  /** See `readFailure`. */
  readonly failure?: IndexFailure | undefined;
  readonly skipped: readonly { readonly reason: SkipReason; readonly keys: number }[];
}

const newFields = [
  'unique',
  'caseInsensitiveFields',
  'accentInsensitiveFields',
  'wordFields',
  'decimalFields',
  'defaults',
];

export const summaryFields = `name fields state ${newFields.map((name) => newField(name)).join(' ')}`;
export const detailFields = `${summaryFields} progress skipped { reason keys }`;

/** Returns a function that runs a query and retries transient failures. */
export function createReader(flags: Flags, ctx: CliContext): SendQuery {
  const address = getGatewayAddress(flags, ctx);
  return (query, variables = {}) =>
    withRetries(() => queryGateway(address, query, variables), { ...address, random: ctx.random });
}

/**
 * Returns the keyspace's current indexes, or undefined if it does not exist. It searches `keyspaces`, which is read
 * from a majority, because `keyspace(name:)` may be cached.
 */
export async function readLatest(
  sendQuery: SendQuery,
  keyspace: string,
): Promise<readonly IndexData[] | undefined> {
  const { keyspaces } = await sendQuery<{
    keyspaces: readonly { name: string; indexes: readonly IndexData[] }[];
  }>(`{ keyspaces { name indexes { ${summaryFields} } } }`);
  return keyspaces.find(({ name }) => name === keyspace)?.indexes;
}

/** Reads why the build of an index has failed. It is a separate query, because older gateways lack the field. */
export async function readFailure(
  sendQuery: SendQuery,
  keyspace: string,
  index: string,
): Promise<IndexFailure | undefined> {
  type Indexes = readonly { name: string; failure: IndexFailure | null }[];
  const { keyspaces } = await sendQuery<{
    keyspaces: readonly { name: string; indexes: Indexes }[];
  }>(
    '{ keyspaces { name indexes { name failure { violations { key existingKey reason } hasMore } } } }',
  );
  const indexes = keyspaces.find(({ name }) => name === keyspace)?.indexes;
  return indexes?.find(({ name }) => name === index)?.failure ?? undefined;
}

export async function requireLatest(
  sendQuery: SendQuery,
  keyspace: string,
): Promise<readonly IndexData[]> {
  const indexes = await readLatest(sendQuery, keyspace);
  if (indexes) return indexes;
  throw new Error(`Keyspace "${keyspace}" not found. "quorate keyspace list" lists the keyspaces.`);
}

/** Reads `fields` of one keyspace's indexes. The list can be a few seconds old if another gateway changed it. */
export async function readCached<T extends IndexData>(
  sendQuery: SendQuery,
  keyspace: string,
  fields: string,
): Promise<readonly T[]> {
  const data = await sendQuery<{ keyspace: { indexes: readonly T[] } | null }>(
    `query ($keyspace: String!) { keyspace(name: $keyspace) { indexes { ${fields} } } }`,
    { keyspace },
  );
  return data.keyspace?.indexes ?? [];
}
