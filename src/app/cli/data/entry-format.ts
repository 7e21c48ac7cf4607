import { stringifyResult, type RawJson } from '../../../base/json/raw.ts';
import { plural } from '../../../base/runtime/plural.ts';
import type { Flags } from '../args.ts';
import type { CliContext } from '../context.ts';
import { printable, printableJson } from '../output/printable.ts';
import type { EntryData, KeyResult, ReceiptData, SiblingData } from './data-client.ts';

export function isHumanOutput(flags: Flags, { streams }: CliContext): boolean {
  return streams?.columns !== undefined && flags['json'] !== true;
}

/** Prints one line of JSON, with values exactly as stored. On a terminal, control characters are escaped. */
export function printJson(result: object, { print, streams }: CliContext): void {
  // A raw line break can occur only between tokens, so removing it changes no string or number.
  const line = stringifyResult(result).replace(/[\n\r][\t\n\r ]*/g, '');
  print(`${streams?.columns === undefined ? line : printable(line)}\n`);
}

export function flattenEntry({
  keyspace,
  key,
  current,
}: EntryData): Readonly<Record<string, unknown>> {
  return { keyspace, key, ...current };
}

export function flattenResult({ entry, ...rest }: KeyResult): Readonly<Record<string, unknown>> {
  return { ...flattenEntry(entry), ...rest };
}

export function formatEntry({ entry, receipt }: KeyResult, ctx: CliContext): string {
  const { exists, inConflict, siblings, value, updatedAt, expiresAt } = entry.current;
  const dim = dimStyle(ctx);
  const summary = formatReceipt(receipt);
  if (!exists) return `${keyLabel(entry)} does not exist. ${dim(summary)}\n`;
  if (!inConflict) {
    const times = [
      ...(updatedAt === null ? [] : [`written ${formatTime(updatedAt)}`]),
      ...(expiresAt === null ? [] : [`expires ${formatTime(expiresAt)}`]),
    ];
    return `${formatValue(value)}\n${dim([...times, summary].join(' · '))}\n`;
  }
  return `${keyLabel(entry)} has ${siblings.length} conflicting versions. ${dim(summary)}\n${formatVersions(siblings, ctx)}`;
}

export function formatVersions(siblings: readonly SiblingData[], ctx: CliContext): string {
  const dim = dimStyle(ctx);
  return siblings
    .map(({ value, deleted, writtenAt }, index) => {
      const text = deleted ? 'deleted' : formatValue(value);
      return `  ${index + 1}  ${text}  ${dim(`written ${formatTime(writtenAt)}`)}\n`;
    })
    .join('');
}

export function keyLabel({ keyspace, key }: Pick<EntryData, 'keyspace' | 'key'>): string {
  return `${keyspace}/${printable(key)}`;
}

export function formatValue(value: RawJson | null): string {
  return value === null ? 'null' : printableJson(value.text);
}

/** Formats a receipt as `QUORUM, 2 of 3 replicas, 4 ms` or `QUORUM via eu, from memory, at most 250 ms old, 1 ms`. */
export function formatReceipt(receipt: ReceiptData): string {
  const { level, answered, replicationFactor, elapsedMs, region, stalenessMs } = receipt;
  const title = [level, region && `via ${region}`].filter(Boolean).join(' ');
  const source =
    answered === 0 && typeof stalenessMs === 'number'
      ? `from memory, at most ${Math.ceil(stalenessMs)} ms old`
      : `${answered} of ${plural(replicationFactor, 'replica')}${formatMissing(receipt)}`;
  return `${title && `${title}, `}${source}, ${Math.max(1, Math.round(elapsedMs))} ms`;
}

const missingLabels: Readonly<Record<string, string>> = {
  DOWN: 'is down',
  TIMEOUT: 'timed out',
  HINTED: 'missed the write',
};

/** Names the primaries that could not take part, as in ` (replica-2 is down)`. */
function formatMissing({ replicas = [] }: ReceiptData): string {
  const notes = replicas.flatMap(({ replica, role, status }) => {
    const label = role === 'PRIMARY' ? missingLabels[status] : undefined;
    return label === undefined ? [] : [`${replica} ${label}`];
  });
  return notes.length === 0 ? '' : ` (${notes.join(', ')})`;
}

/** Formats a timestamp as `2026-01-31 12:00:00 UTC`. */
export function formatTime(iso: string): string {
  return `${iso.slice(0, 19).replace('T', ' ')} UTC`;
}

export function dimStyle({ color }: CliContext): (text: string) => string {
  return (text) => (color ? `\u001b[2m${text}\u001b[0m` : text);
}
