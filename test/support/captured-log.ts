import { pino } from 'pino';

/** A log whose lines, from level `info` up, are kept as objects. */
export function capturedLog() {
  const lines: Record<string, unknown>[] = [];
  const log = pino(
    { level: 'info', base: null, timestamp: false },
    { write: (line) => lines.push(JSON.parse(line) as Record<string, unknown>) },
  );
  return { log, lines };
}
