import type { SkipReason } from '../../../replication/indexing/encoding.ts';
import type { IndexViolation } from '../../../data/metadata/indexes/index-record.ts';
import { printable } from '../output/printable.ts';
import { formatCount } from '../output/progress.ts';
import { alignRight, formatTable } from '../output/table.ts';
import type { IndexData, IndexDetails } from './index-client.ts';

export const skipReasons: Readonly<Record<SkipReason, string>> = {
  OBJECT: 'A field holds an object. Index its members instead.',
  LIST: 'A field without "*" holds a list, or a list contains another list.',
  NOT_A_LIST: 'A field with "*" holds something other than a list.',
  TOO_LONG: 'An earlier release did not index these long values. Every query reads the key.',
  TOO_MANY_ELEMENTS: 'A list is too long for an entry per element. Every query reads the key.',
  INVALID_STRING: 'An earlier release did not index a lone surrogate. Every query reads the key.',
};

/** Formats fields as the arguments of `index create`, quoted for a POSIX shell where necessary. */
export function formatFields(fields: readonly string[]): string {
  const quote = (field: string): string =>
    /^[\w./-]+$/.test(field) ? field : `'${field.replaceAll("'", "'\\''")}'`;
  return printable(fields.map(quote).join(' '));
}

/** Formats an index's fields for reading, with the options that a model gave them. */
export function describeFields(index: Omit<IndexData, 'name' | 'state'>): string {
  const describe = (path: string): string => {
    const notes = [
      index.caseInsensitiveFields?.includes(path) && 'ignores case',
      index.accentInsensitiveFields?.includes(path) && 'ignores accents',
      index.wordFields?.includes(path) && 'words',
      index.decimalFields?.includes(path) && 'decimal',
      index.defaults?.some(({ field }) => field === path) && 'has a default',
    ].filter(Boolean);
    return formatFields([path]) + (notes.length > 0 ? ` (${notes.join(', ')})` : '');
  };
  return index.fields.map(describe).join(' ');
}

export function indexLabel(keyspace: string, name: string): string {
  return printable(`"${name}" of keyspace "${keyspace}"`);
}

export function formatIndexes(keyspace: string, indexes: readonly IndexDetails[]): string {
  if (indexes.length === 0) return formatNoIndexes(keyspace);
  const rows = indexes.map(({ name, state, progress, unique, skipped, ...index }) => [
    printable(name),
    state,
    `${Math.floor(100 * progress)}%`,
    describeFields(index) + (unique ? ' (unique)' : ''),
    skipped.map(({ reason, keys }) => `${formatCount(keys)} ${reason}`).join(', ') || '0',
  ]);
  const table = formatTable(['INDEX', 'STATE', alignRight('BUILT'), 'FIELDS', 'SKIPPED'], rows);
  const example = indexes.find(({ skipped }) => skipped.length > 0);
  const hint = example ? `${formatSkippedHint(keyspace, example.name)}\n` : '';
  const failed = indexes.filter(({ state }) => state === 'FAILED');
  return table + hint + failed.map((index) => `${formatFailure(keyspace, index)}\n`).join('');
}

/** Lists the keys that made the build of an index fail, one per line. */
export function formatFailure(
  keyspace: string,
  { name, unique, failure }: Pick<IndexDetails, 'name' | 'unique' | 'failure'>,
  remedy = `run "quorate index drop ${keyspace} ${name}", and create it again`,
): string {
  const violations = (failure?.violations ?? []).map(formatViolation);
  return [
    unique
      ? `Unique index ${indexLabel(keyspace, name)} is not enforced, because existing keys violate it:`
      : `Index ${indexLabel(keyspace, name)} cannot be queried, because existing lists are too long for it:`,
    ...violations,
    ...(failure?.hasMore ? ['  There may be more.'] : []),
    printable(`Fix these keys, ${remedy}.`),
  ].join('\n');
}

export function formatViolation({ key, existingKey, reason }: IndexViolation): string {
  return reason
    ? `  "${printable(key)}" cannot be indexed. ${skipReasons[reason]}`
    : `  "${printable(key)}" has the same value as "${printable(existingKey ?? '')}".`;
}

export function formatNoIndexes(keyspace: string): string {
  return `Keyspace "${printable(keyspace)}" has no indexes.\n`;
}

export function formatSkippedHint(keyspace: string, name: string): string {
  return printable(`"quorate index skipped ${keyspace} ${name}" lists the skipped keys.`);
}
