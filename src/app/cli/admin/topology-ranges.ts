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
        : formatRanges(cluster.ranges),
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
    const format = createFormatter('The range is on those replicas.');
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
  return { query, variables: { ...variables }, format: createFormatter(doneMessage), confirm };
}

function createFormatter(doneMessage: string): (data: { ranges: Ranges }) => string {
  return ({ ranges }) => {
    const isMoving = ranges.some(({ movingTo }) => movingTo.length > 0);
    const movingMessage = 'Data is moving. Run "quorate topology watch" to follow the progress.';
    return `${formatRanges(ranges)}\n${isMoving ? movingMessage : doneMessage}\n`;
  };
}

export function formatRanges(ranges: Ranges, maxRows = Infinity): string {
  const columns = [
    'KEYSPACE',
    'FROM',
    alignRight('SIZE'),
    alignRight('REQ/S'),
    'REPLICAS',
    'MOVING TO',
  ];
  const rows = ranges
    .slice(0, maxRows)
    .map(({ tenant, keyspace, from, bytes, requestsPerSecond, replicas, movingTo }) => [
      `${tenant}/${keyspace}`,
      formatKey(from),
      bytes === null ? '-' : formatBytes(bytes),
      requestsPerSecond === null ? '-' : formatCompact(requestsPerSecond),
      replicas.join(','),
      movingTo.length === 0 ? '-' : movingTo.join(','),
    ]);
  const omitted = ranges.length - rows.length;
  return `${formatTable(columns, rows)}${omitted > 0 ? `… and ${omitted} more\n` : ''}`;
}

/** Quotes and escapes a key, which may contain line breaks or terminal escape sequences. */
function formatKey(key: string): string {
  const escape = (char: string): string => `\\u{${char.codePointAt(0)?.toString(16) ?? ''}}`;
  return key === '' ? '(first)' : JSON.stringify(key).replace(/\p{C}/gu, escape);
}
