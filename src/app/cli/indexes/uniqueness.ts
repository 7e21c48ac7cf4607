import type { IndexViolation } from '../../../data/metadata/indexes/index-record.ts';
import type { SendQuery } from '../client/action.ts';
import { RejectedError } from '../client/graphql-client.ts';
import { printable } from '../output/printable.ts';
import { formatCount, formatQuantity } from '../output/progress.ts';
import { formatViolation } from './format.ts';

/** What `index verify` found out about a unique index. The lists are truncated, and the counts are not. */
export interface Uniqueness {
  /** False if the index is not ready, or a gateway is too old for the check. */
  readonly isChecked: boolean;
  readonly violationCount: number;
  readonly violations: readonly IndexViolation[];
  readonly unclaimedCount: number;
  readonly unclaimedKeys: readonly string[];
  readonly repairedCount: number;
}

const maxListed = 20;

const repairQuery = `mutation ($keyspace: String!, $index: String!, $after: Cursor) {
  repairClaims(keyspace: $keyspace, index: $index, after: $after) { repairedKeys hasNextPage endCursor } }`;

interface RepairedPage {
  readonly repairedKeys: readonly string[];
  readonly hasNextPage: boolean;
  readonly endCursor: string | null;
}

/** Returns the number of keys whose claims were repaired. A page can safely be sent again. */
export async function repairClaims(
  send: SendQuery,
  args: { readonly keyspace: string; readonly index: string },
): Promise<number> {
  let count = 0;
  let page: RepairedPage | undefined;
  do {
    const variables = { ...args, after: page?.endCursor };
    const sending = send<{ repairClaims: RepairedPage }>(repairQuery, variables);
    page = (await sending.catch(explainOlderGateway)).repairClaims;
    count += page.repairedKeys.length;
  } while (page.hasNextPage);
  return count;
}

function explainOlderGateway(error: unknown): never {
  if (!(error instanceof RejectedError) || error.code !== 'GRAPHQL_VALIDATION_FAILED') throw error;
  const message = 'The gateway is too old to repair claims. Upgrade it, or omit --repair.';
  throw new Error(message, { cause: error });
}

export function formatUniqueness(target: string, found: Uniqueness): string {
  const { violations, violationCount, unclaimedKeys, unclaimedCount, repairedCount } = found;
  const command = `"quorate index verify ${printable(target)} --repair"`;
  const lines: string[] = [];
  if (repairedCount > 0)
    lines.push(`Repaired the claims of ${formatQuantity(repairedCount, 'key')}.`);
  if (violationCount > 0)
    lines.push(
      `Uniqueness is violated by ${formatQuantity(violationCount, 'key')}:`,
      ...truncated(violations.map(formatViolation), violationCount),
      `Change or delete these keys, and then run ${command}.`,
    );
  if (unclaimedCount > 0)
    lines.push(
      `Claims are missing for ${formatQuantity(unclaimedCount, 'key')}, so other keys could take the same values:`,
      ...truncated(
        unclaimedKeys.map((key) => `  "${printable(key)}"`),
        unclaimedCount,
      ),
      `Run ${command}.`,
    );
  if (!found.isChecked)
    lines.push('Uniqueness was not checked: the index is not READY, or the gateway is too old.');
  return lines.map((line) => `${line}\n`).join('');
}

function truncated(lines: readonly string[], count: number): readonly string[] {
  if (count <= maxListed) return lines;
  return [...lines.slice(0, maxListed), `  … and ${formatCount(count - maxListed)} more`];
}
