import type { SkipReason } from '../../../replication/indexing/encoding.ts';
import { UsageError, integerFlag, stringFlag, type Flags } from '../args.ts';
import type { CliContext } from '../context.ts';
import { printJson } from '../data/entry-format.ts';
import { printable } from '../output/printable.ts';
import { formatQuantity } from '../output/progress.ts';
import { skipReasons } from './format.ts';
import { createReader } from './index-client.ts';

const maxPageSize = 500;

const query = `query ($keyspace: String!, $index: String!, $reason: SkipReason, $first: Int, $after: Cursor) {
  skippedKeys(keyspace: $keyspace, index: $index, reason: $reason, first: $first, after: $after) { nodes { key reason } hasNextPage endCursor } }`;

interface SkippedPage {
  readonly nodes: readonly { readonly key: string; readonly reason: SkipReason }[];
  readonly hasNextPage: boolean;
  readonly endCursor: string | null;
}

/** Prints the keys as they arrive. The gateway orders them by reason, so each reason needs one heading. */
export async function listSkipped(
  flags: Flags,
  ctx: CliContext,
  [keyspace, index]: readonly string[],
): Promise<number> {
  const limit = integerFlag(flags, 'limit', { min: 1, max: Number.MAX_SAFE_INTEGER }) ?? Infinity;
  const args = { keyspace, index, reason: parseReason(flags) };
  const read = createReader(flags, ctx);
  const isJson = flags['json'] === true;
  let page: SkippedPage = { nodes: [], hasNextPage: true, endCursor: null };
  let heading: SkipReason | undefined;
  let count = 0;
  while (page.hasNextPage && count < limit) {
    const first = Math.min(limit - count, maxPageSize);
    const variables = { ...args, first, after: page.endCursor };
    page = (await read<{ skippedKeys: SkippedPage }>(query, variables)).skippedKeys;
    count += page.nodes.length;
    for (const { key, reason } of page.nodes) {
      if (isJson) printJson({ key, reason }, ctx);
      else ctx.print(`${reason === heading ? '' : formatHeading(reason)}  ${printable(key)}\n`);
      heading = reason;
    }
  }
  if (!isJson) ctx.print(`${formatQuantity(count, 'key')}\n`);
  return 0;
}

function formatHeading(reason: SkipReason): string {
  return `${reason}: ${skipReasons[reason]}\n`;
}

function parseReason(flags: Flags): string | undefined {
  const text = stringFlag(flags, 'reason');
  const reason = text?.toUpperCase().replaceAll('-', '_');
  if (reason === undefined || Object.hasOwn(skipReasons, reason)) return reason;
  const expected = Object.keys(skipReasons).join(', ');
  throw new UsageError(`--reason must be one of ${expected}; got "${text}".`);
}
