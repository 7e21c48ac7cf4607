import { plural } from '../../../base/runtime/plural.ts';
import { integerFlag, type Flags } from '../args.ts';
import type { CliContext } from '../context.ts';
import { printable, truncate } from '../output/printable.ts';
import { parseBounds, type Bounds } from './bounds.ts';
import { createReadClient, entryFields, type DataClient, type EntryData } from './data-client.ts';
import {
  dimStyle,
  flattenEntry,
  isHumanOutput,
  printJson,
  formatTime,
  formatValue,
} from './entry-format.ts';

/** The most entries that fit in one query under the gateway's default cost limit. */
const maxPageSize = 500;

export const pageFields = `nodes { ${entryFields} } pageInfo { hasNextPage hasPreviousPage startCursor endCursor } session`;

const rangeQuery = `query ($keyspace: String!, $prefix: String, $from: String, $to: String, $first: Int, $after: Cursor, $last: Int, $before: Cursor, $consistency: ConsistencyLevel, $session: SessionToken) {
  range(keyspace: $keyspace, prefix: $prefix, from: $from, to: $to, first: $first, after: $after, last: $last, before: $before, consistency: $consistency, session: $session) { ${pageFields} } }`;

interface PageData {
  readonly nodes: readonly EntryData[];
  readonly pageInfo: {
    readonly hasNextPage: boolean;
    readonly hasPreviousPage: boolean;
    readonly startCursor: string | null;
    readonly endCursor: string | null;
  };
  readonly session: string;
}

/** A query that returns an `EntryConnection` in `field`. */
interface Listing {
  readonly query: string;
  readonly field: 'range' | 'find';
  readonly args: object;
}

interface Paging {
  readonly limit?: number | undefined;
  readonly isReverse?: boolean;
  readonly after?: string | undefined;
}

export interface Page {
  readonly entries: readonly EntryData[];
  /** The cursor from which the next page starts, or null if there is none. */
  readonly cursor: string | null;
}

/** Yields the entries of a range, fetching each page on demand. */
export function scanPages(
  client: DataClient,
  { keyspace, prefix, from, to, ...paging }: Paging & Bounds & { readonly keyspace: string },
): AsyncGenerator<Page, void, void> {
  const args = { keyspace, prefix, from, to };
  return paginate(client, { query: rangeQuery, field: 'range', args }, paging);
}

/** Yields pages on demand. A page can be short or empty although more follow. */
export async function* paginate(
  client: DataClient,
  { query, field, args }: Listing,
  { limit = Infinity, isReverse = false, after }: Paging,
): AsyncGenerator<Page, void, void> {
  let remaining = limit;
  let cursor: string | null | undefined = after;
  while (remaining > 0) {
    const count = Math.min(remaining, maxPageSize);
    const page = isReverse ? { last: count, before: cursor } : { first: count, after: cursor };
    const variables = { ...args, ...page, ...client.commonVariables() };
    const response: Record<Listing['field'], PageData> = await client.request(query, variables);
    const { nodes, pageInfo, session } = response[field];
    client.saveSession(session);
    remaining -= nodes.length;
    const next = isReverse ? pageInfo.startCursor : pageInfo.endCursor;
    yield { entries: isReverse ? nodes.toReversed() : nodes, cursor: next };
    cursor = next;
    if (!(isReverse ? pageInfo.hasPreviousPage : pageInfo.hasNextPage)) return;
  }
}

export async function rangeCommand(
  flags: Flags,
  ctx: CliContext,
  [keyspace = '']: readonly string[],
): Promise<number> {
  const scan = { keyspace, ...parsePaging(flags), ...parseBounds(flags) };
  await printPages(scanPages(createReadClient(flags, ctx), scan), flags, ctx);
  return 0;
}

export function parsePaging(flags: Flags): Paging {
  const limit = integerFlag(flags, 'limit', { min: 1, max: Number.MAX_SAFE_INTEGER });
  return { limit, isReverse: flags['reverse'] === true };
}

export async function printPages(
  pages: AsyncIterable<Page>,
  flags: Flags,
  ctx: CliContext,
): Promise<void> {
  const isHuman = isHumanOutput(flags, ctx);
  let count = 0;
  for await (const { entries } of pages) {
    count += entries.length;
    if (isHuman) ctx.print(formatPage(entries, ctx));
    else for (const entry of entries) printJson(flattenEntry(entry), ctx);
  }
  if (isHuman) ctx.print(`${plural(count, 'key')}\n`);
}

const maxKeyWidth = 48;

function formatPage(page: readonly EntryData[], ctx: CliContext): string {
  const keys = page.map(({ key }) => printable(key));
  const width = Math.min(maxKeyWidth, Math.max(0, ...keys.map((key) => key.length)));
  const valueWidth = (ctx.streams?.columns ?? 80) - width - 'yyyy-mm-dd hh:mm:ss UTC'.length - 4;
  const dim = dimStyle(ctx);
  return page
    .map(({ current: { value, inConflict, siblings, updatedAt } }, index) => {
      const text = inConflict ? `${siblings.length} versions` : formatValue(value);
      const cell = truncate(text, Math.max(12, valueWidth));
      const time = updatedAt === null ? '' : formatTime(updatedAt);
      return `${(keys[index] ?? '').padEnd(width)}  ${cell.padEnd(valueWidth)}  ${dim(time)}\n`;
    })
    .join('');
}
