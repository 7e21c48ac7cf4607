import { newField } from '../client/graphql-client.ts';
import type { CliContext } from '../context.ts';
import { entryFields, type EntryData, type ReceiptData } from '../data/data-client.ts';
import { flattenEntry, formatValue, keyLabel, printJson } from '../data/entry-format.ts';

/** The fields that the results of `transact` and `snapshot` share. */
export interface KeysResult {
  readonly entries: readonly EntryData[];
  readonly receipt: ReceiptData;
  readonly session: string;
}

export const keysResultFields = `entries { ${entryFields} }
  receipt { level replicationFactor required answered elapsedMs ${newField('region')} }
  session`;

export function printKeysJson(result: KeysResult, ctx: CliContext): void {
  printJson({ ...result, entries: result.entries.map(flattenEntry) }, ctx);
}

/** Formats one line per entry, with its key and value. */
export function formatEntries(entries: readonly EntryData[]): string {
  const width = Math.max(...entries.map((entry) => keyLabel(entry).length));
  return entries.map((entry) => `${keyLabel(entry).padEnd(width)}  ${stateOf(entry)}\n`).join('');
}

function stateOf({ current: { exists, inConflict, siblings, value } }: EntryData): string {
  if (inConflict) return `(${siblings.length} conflicting versions)`;
  return exists ? formatValue(value) : '(does not exist)';
}
