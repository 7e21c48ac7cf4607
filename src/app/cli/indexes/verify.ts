import type { IndexDifference } from '../../../data/service/indexes/index-api.ts';
import type { IndexViolation } from '../../../data/metadata/indexes/index-record.ts';
import type { Flags } from '../args.ts';
import type { SendQuery } from '../client/action.ts';
import { newField } from '../client/graphql-client.ts';
import type { CliContext } from '../context.ts';
import { exitCodes } from '../exit-codes.ts';
import { printable } from '../output/printable.ts';
import { createProgressLine, formatCount, formatQuantity } from '../output/progress.ts';
import { formatTable } from '../output/table.ts';
import { formatFields, formatNoIndexes, indexLabel } from './format.ts';
import { createReader, requireLatest, type IndexData } from './index-client.ts';
import { formatUniqueness, repairClaims, type Uniqueness } from './uniqueness.ts';

/** A badly damaged index has a difference for every key, so only the first ones are kept. All are counted. */
const maxDifferences = { json: 1_000, text: 20 };

const query = `query ($keyspace: String!, $index: String!, $after: Cursor) {
  verifyIndex(keyspace: $keyspace, index: $index, after: $after) { checked differences { replica key problem } uncheckedReplicas hasNextPage endCursor
  ${newField('violations', 'key existingKey reason')} ${newField('unclaimedKeys')} } }`;

interface Findings {
  readonly checked: number;
  readonly differences: readonly IndexDifference[];
  readonly uncheckedReplicas: readonly string[];
}

interface VerifiedPage extends Findings {
  readonly hasNextPage: boolean;
  readonly endCursor: string | null;
  /** These two are undefined if the gateway does not check uniqueness. */
  readonly violations?: readonly IndexViolation[];
  readonly unclaimedKeys?: readonly string[];
}

interface Report extends Findings {
  readonly name: string;
  readonly differenceCount: number;
  /** Absent unless the index is unique. */
  readonly uniqueness?: Uniqueness;
}

export async function verifyIndexes(
  flags: Flags,
  ctx: CliContext,
  [keyspace = '', ...names]: readonly string[],
): Promise<number> {
  const read = createReader(flags, ctx);
  const isJson = flags['json'] === true;
  const indexes = selectIndexes(keyspace, await requireLatest(read, keyspace), names);
  const reports: Report[] = [];
  for (const index of indexes) {
    const args = { keyspace, index: index.name };
    const hasClaims = index.unique === true && index.state === 'READY';
    const repairedCount = hasClaims && flags['repair'] ? await repairClaims(read, args) : 0;
    const { uniqueness: found, ...entries } = await verifyIndex(read, args, ctx);
    const uniqueness = { ...found, isChecked: hasClaims && found.isChecked, repairedCount };
    const report = index.unique ? { ...entries, uniqueness } : entries;
    reports.push(report);
    if (!isJson) ctx.print(formatReport(keyspace, index, report));
  }
  const code = exitCodeOf(reports);
  const result = { ok: code === exitCodes.ok, indexes: reports };
  if (isJson) ctx.print(`${JSON.stringify(result, undefined, 2)}\n`);
  else if (indexes.length === 0) ctx.print(formatNoIndexes(keyspace));
  return code;
}

/** Rejects an unknown name before any index is checked, which can take minutes. */
function selectIndexes(
  keyspace: string,
  indexes: readonly IndexData[],
  names: readonly string[],
): readonly IndexData[] {
  const unknown = names.find((name) => !indexes.some((index) => index.name === name));
  if (unknown !== undefined)
    throw new Error(
      `Index ${indexLabel(keyspace, unknown)} not found. "quorate index list ${keyspace}" lists the indexes.`,
    );
  // The replicas have no entries for an index whose build failed.
  return indexes.filter(({ name, state }) =>
    names.length === 0 ? state !== 'FAILED' : names.includes(name),
  );
}

async function verifyIndex(
  read: SendQuery,
  args: { readonly keyspace: string; readonly index: string },
  ctx: CliContext,
): Promise<Required<Report>> {
  const progress = createProgressLine(ctx);
  const differences: IndexDifference[] = [];
  const unchecked = new Set<string>();
  let [checked, differenceCount] = [0, 0];
  let uniqueness = nothingFound;
  let page: VerifiedPage | undefined;
  try {
    do {
      const variables = { ...args, after: page?.endCursor };
      page = (await read<{ verifyIndex: VerifiedPage }>(query, variables)).verifyIndex;
      checked += page.checked;
      differenceCount += page.differences.length;
      differences.push(...page.differences.slice(0, maxDifferences.json - differences.length));
      for (const replica of page.uncheckedReplicas) unchecked.add(replica);
      uniqueness = addUniqueness(uniqueness, page);
      progress.show({ rows: checked });
    } while (page.hasNextPage);
  } finally {
    progress.clear();
  }
  const uncheckedReplicas = [...unchecked].toSorted();
  return { name: args.index, checked, differenceCount, differences, uncheckedReplicas, uniqueness };
}

const nothingFound: Uniqueness = {
  ...{ isChecked: true, repairedCount: 0 },
  ...{ violationCount: 0, violations: [], unclaimedCount: 0, unclaimedKeys: [] },
};

function addUniqueness(total: Uniqueness, page: VerifiedPage): Uniqueness {
  const { violations, unclaimedKeys } = page;
  if (!violations || !unclaimedKeys) return { ...total, isChecked: false };
  return {
    ...total,
    violationCount: total.violationCount + violations.length,
    violations: [...total.violations, ...violations].slice(0, maxDifferences.json),
    unclaimedCount: total.unclaimedCount + unclaimedKeys.length,
    unclaimedKeys: [...total.unclaimedKeys, ...unclaimedKeys].slice(0, maxDifferences.json),
  };
}

function problemCount({ differenceCount, uniqueness = nothingFound }: Report): number {
  return differenceCount + uniqueness.violationCount + uniqueness.unclaimedCount;
}

function exitCodeOf(reports: readonly Report[]): number {
  if (reports.some((report) => problemCount(report) > 0)) return exitCodes.noMatch;
  const isIncomplete = reports.some(({ uncheckedReplicas }) => uncheckedReplicas.length > 0);
  return isIncomplete ? exitCodes.incomplete : exitCodes.ok;
}

function formatReport(keyspace: string, index: IndexData, report: Report): string {
  const { checked, differenceCount, uncheckedReplicas, uniqueness } = report;
  const problems = problemCount(report);
  const found = problems === 0 ? 'no differences' : formatQuantity(problems, 'difference');
  return [
    `Index ${indexLabel(keyspace, index.name)}: ${found} in ${formatQuantity(checked, 'row')}.\n`,
    uncheckedReplicas.length === 0
      ? ''
      : `Not checked, because unreachable or still building the index: ${printable(uncheckedReplicas.join(', '))}. Run the command again later.\n`,
    differenceCount === 0 ? '' : formatDifferences(report) + formatRemedy(keyspace, index),
    uniqueness ? formatUniqueness(`${keyspace} ${index.name}`, uniqueness) : '',
  ].join('');
}

function formatDifferences({ differences, differenceCount }: Report): string {
  const rows = differences
    .slice(0, maxDifferences.text)
    .map(({ replica, problem, key }) => [printable(replica), problem, printable(key)]);
  const omitted = differenceCount - rows.length;
  const more = omitted === 0 ? '' : `… and ${formatCount(omitted)} more\n`;
  return formatTable(['REPLICA', 'ENTRY', 'KEY'], rows) + more;
}

function formatRemedy(keyspace: string, index: IndexData): string {
  const {
    name,
    fields,
    unique,
    caseInsensitiveFields = [],
    decimalFields = [],
    defaults = [],
  } = index;
  if (index.wordFields?.length)
    return 'To rebuild the index, push the schema without its @searchable, and then with it again.\n\n';
  // "index create" would make an index that compares the stored spelling.
  if (caseInsensitiveFields.length > 0)
    return 'To rebuild the index, push the schema without its @caseInsensitive, and then with it again. Queries that use it fail until it is ready.\n\n';
  if (decimalFields.length + defaults.length > 0)
    return 'To rebuild the index, push the schema without it, and then with it again. Queries that use it fail until it is ready.\n\n';
  const target = printable(`${keyspace} ${name}`);
  return `To rebuild the index, drop it and create it again. Queries that use it fail until it is ready.

  quorate index drop ${target}
  quorate index create ${target} ${formatFields(fields)}${unique ? ' --unique' : ''}

`;
}
