import type { Flags } from '../args.ts';
import type { CliContext } from '../context.ts';
import { parseConditions } from './conditions.ts';
import { createReadClient } from './data-client.ts';
import { pageFields, paginate, parsePaging, printPages } from './range.ts';

/** Declares `keyPrefix` only if it is used, because older gateways lack it. */
const queryOf = (
  hasKeyPrefix: boolean,
): string => `query (${hasKeyPrefix ? '$keyPrefix: String, ' : ''}$keyspace: String!, $index: String!, $equal: [JSON], $prefix: String, $from: JSON, $to: JSON, $first: Int, $after: Cursor, $last: Int, $before: Cursor, $consistency: ConsistencyLevel, $session: SessionToken) {
  find(${hasKeyPrefix ? 'keyPrefix: $keyPrefix, ' : ''}keyspace: $keyspace, index: $index, equal: $equal, prefix: $prefix, from: $from, to: $to, first: $first, after: $after, last: $last, before: $before, consistency: $consistency, session: $session) { ${pageFields} } }`;

export async function findCommand(
  flags: Flags,
  ctx: CliContext,
  [keyspace, index]: readonly string[],
): Promise<number> {
  const args = { keyspace, index, ...parseConditions(flags) };
  const query = queryOf(args.keyPrefix !== undefined);
  const paging = parsePaging(flags);
  const client = createReadClient(flags, ctx);
  await printPages(paginate(client, { query, field: 'find', args }, paging), flags, ctx);
  return 0;
}
