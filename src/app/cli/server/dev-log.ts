import { createLog, type Log } from '../../../base/runtime/log.ts';
import { printable } from '../output/printable.ts';

interface LogEntry {
  readonly level: number;
  readonly time: number;
  readonly msg?: string;
  readonly err?: { readonly stack?: string } | string;
}

const errorLevel = 50;

/** At the default level, the few entries are meant for the developer, and are plain text. Other levels write JSON. */
export function createDevLog(level: string): Log {
  if (level !== 'warn') return createLog(level);
  return createLog(level, { write: (line) => void process.stderr.write(formatEntry(line)) });
}

export function formatEntry(line: string): string {
  const { level, time: _time, msg = '', err, ...fields } = JSON.parse(line) as LogEntry;
  const details = Object.entries(fields).map(
    ([name, value]) => `${name}: ${typeof value === 'string' ? value : JSON.stringify(value)}`,
  );
  const label = level >= errorLevel ? 'Error' : 'Warning';
  const cause = typeof err === 'string' ? err : (err?.stack ?? JSON.stringify(err));
  return [
    `${label}: ${msg}${details.length > 0 ? ` (${details.join(', ')})` : ''}`,
    ...(err === undefined ? [] : cause.split('\n').map((text) => `  ${text}`)),
  ]
    .map((text) => `${printable(text)}\n`)
    .join('');
}
