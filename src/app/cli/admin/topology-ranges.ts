import { compareKeys } from '../../../replication/placement/key-order.ts';
import { plural } from '../../../base/runtime/plural.ts';
import { UsageError, listFlag, stringFlag, type Flags } from '../args.ts';
import type { Action } from '../client/action.ts';
import { alignRight, formatTable } from '../output/table.ts';
import { confirmRanges, type RangeRef } from './topology-confirmations.ts';
import { formatCompact, formatBytes, type RangeData } from './topology-format.ts';

export const rangeFields = 'tenant keyspace from replicas movingTo bytes requestsPerSecond';

type Ranges = readonly RangeData[];

export const rangeActions = {
  ranges: (flags: Flags, keyspace?: string): Action<{ cluster: { ranges: Ranges } }> => ({
    query: `query ($keyspace: String, $tenant: String) {
      cluster { ranges(keyspace: $keyspace, tenant: $tenant) { ${rangeFields} } } }`,
    variables: { keyspace, tenant: stringFlag(flags, 'tenant') },
    format: ({ cluster }) =>
      cluster.ranges.length === 0
        ? 'No keyspace uses the RANGE partitioner.\n'
        : formatRanges(cluster.ranges, { isDetailed: keyspace !== undefined }),
  }),
  split: (flags: Flags, keyspace?: string, key?: string) =>
    boundaryAction(
      'splitRange',
      parseRangeRef(flags, { verb: 'split', keyspace, key }),
      'Split the range. No data needs to move.',
    ),
  merge: (flags: Flags, keyspace?: string, key?: string) =>
    boundaryAction(
      'mergeRange',
      parseRangeRef(flags, { verb: 'merge', keyspace, key }),
      'Merged the ranges.',
    ),
  move: (flags: Flags, keyspace?: string, key?: string) => {
    const to = listFlag(flags, 'to');
    if (to.length === 0)
      throw new UsageError(
        '"topology move" requires --to with a comma-separated list of replicas.',
      );
    const { at: from, ...variables } = parseRangeRef(flags, { verb: 'move', keyspace, key });
    const query = `mutation ($keyspace: String!, $from: String!, $to: [ID!]!, $tenant: String) {
      ranges: moveRange(keyspace: $keyspace, from: $from, to: $to, tenant: $tenant) { ${rangeFields} } }`;
    const confirm = confirmRanges('moveRange', { ...variables, at: from, to }, rangeFields);
    const format = createFormatter('The range is on those replicas.', from);
    return { query, variables: { ...variables, from, to }, format, confirm };
  },
} as const;

/** Reads the key from the argument or from `--key`, which is needed if it starts with "-". */
function parseRangeRef(
  flags: Flags,
  args: { verb: string; keyspace: string | undefined; key: string | undefined },
): RangeRef {
  const { verb, keyspace, key: keyArg } = args;
  const key = keyArg ?? stringFlag(flags, 'key');
  if (keyspace === undefined || key === undefined)
    throw new UsageError(`"topology ${verb}" requires KEYSPACE and KEY, the first key of a range.`);
  return { keyspace, at: key, tenant: stringFlag(flags, 'tenant') };
}

function boundaryAction(
  field: 'splitRange' | 'mergeRange',
  variables: RangeRef,
  doneMessage: string,
): Action<{ ranges: Ranges }> {
  const query = `mutation ($keyspace: String!, $at: String!, $tenant: String) {
    ranges: ${field}(keyspace: $keyspace, at: $at, tenant: $tenant) { ${rangeFields} } }`;
  const confirm = confirmRanges(field, variables, rangeFields);
  const format = createFormatter(doneMessage, variables.at);
  return { query, variables: { ...variables }, format, confirm };
}

function createFormatter(doneMessage: string, key: string): (data: { ranges: Ranges }) => string {
  return ({ ranges }) => {
    const isMoving = ranges.some(({ movingTo }) => movingTo.length > 0);
    const movingMessage = 'Data is moving. Run "quorate topology watch" to follow the progress.';
    return `${formatRanges(ranges, { key })}\n${isMoving ? movingMessage : doneMessage}\n`;
  };
}

/** A keyspace with more ranges gets one row for all of them. A model with `partitionBy` starts with 256. */
const maxRangesListed = 32;
const maxStandouts = 5;
const maxReplicasListed = 6;

interface RangeListOptions {
  readonly maxRows?: number;
  /** Follows a summary with the largest, the busiest and the moving ranges. */
  readonly isDetailed?: boolean;
  /** Follows a summary with the range of this key. */
  readonly key?: string;
}

export function formatRanges(ranges: Ranges, options: RangeListOptions = {}): string {
  const columns = [
    'KEYSPACE',
    'FROM',
    alignRight('SIZE'),
    alignRight('REQ/S'),
    'REPLICAS',
    'MOVING TO',
  ];
  const keyspaces = [...Map.groupBy(ranges, ({ tenant, keyspace }) => `${tenant}/${keyspace}`)];
  const all = keyspaces.flatMap(([name, own]) => {
    const rowOf = (range: RangeData) => [name, formatKey(range.from), ...totalsOf([range])];
    if (own.length <= maxRangesListed) return own.map(rowOf);
    const summary = [name, `(${own.length} ranges)`, ...totalsOf(own)];
    return [summary, ...selectRanges(own, options).map(rowOf)];
  });
  const rows = all.slice(0, options.maxRows);
  const hint = options.isDetailed
    ? 'Only the largest, the busiest and some moving ranges are listed. Add --json for all.'
    : 'Run "quorate topology ranges KEYSPACE" for its largest and busiest ranges, or add --json for all.';
  return [
    formatTable(columns, rows),
    all.length > rows.length ? `… and ${all.length - rows.length} more\n` : '',
    keyspaces.some(([, own]) => own.length > maxRangesListed) ? `${hint}\n` : '',
  ].join('');
}

/** Returns the ranges to list under a summary, in key order. */
function selectRanges(ranges: Ranges, { isDetailed, key }: RangeListOptions): Ranges {
  if (key !== undefined) return ranges.filter(({ from }) => compareKeys(from, key) <= 0).slice(-1);
  if (!isDetailed) return [];
  const top = (valueOf: (range: RangeData) => number): Ranges =>
    ranges
      .filter((range) => valueOf(range) > 0)
      .sort((a, b) => valueOf(b) - valueOf(a))
      .slice(0, maxStandouts);
  const standouts = new Set([
    ...top(({ bytes }) => bytes ?? 0),
    ...top(({ requestsPerSecond }) => requestsPerSecond ?? 0),
    ...top(({ movingTo }) => movingTo.length),
  ]);
  return ranges.filter((range) => standouts.has(range));
}

/** Returns the cells from SIZE on. A sum is unknown if any part is. */
function totalsOf(ranges: Ranges): readonly string[] {
  const sum = (field: 'bytes' | 'requestsPerSecond', format: (total: number) => string): string =>
    ranges.some((range) => range[field] === null)
      ? '-'
      : format(ranges.reduce((total, range) => total + (range[field] ?? 0), 0));
  const list = (field: 'replicas' | 'movingTo'): string => {
    const ids = [...new Set(ranges.flatMap((range) => range[field]))];
    if (ranges.length === 1) return ids.join(',') || '-';
    return ids.length > maxReplicasListed
      ? plural(ids.length, 'replica')
      : ids.sort().join(',') || '-';
  };
  const sums = [sum('bytes', formatBytes), sum('requestsPerSecond', formatCompact)];
  return [...sums, list('replicas'), list('movingTo')];
}

/** Quotes and escapes a key, which may contain line breaks or terminal escape sequences. */
function formatKey(key: string): string {
  const escape = (char: string): string => `\\u{${char.codePointAt(0)?.toString(16) ?? ''}}`;
  return key === '' ? '(first)' : JSON.stringify(key).replace(/\p{C}/gu, escape);
}
