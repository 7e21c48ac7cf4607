import { plural } from '../../../base/runtime/plural.ts';
import type { CliContext } from '../context.ts';
import { formatDuration } from './table.ts';

const barWidth = 24;
const redrawIntervalMs = 200;

/** Moves the cursor to the start of the line and erases the line. */
export const clearLine = '\r\u001b[K';

/** `rows` is the number processed so far. `done` is the completed fraction from 0 to 1, if the total is known. */
export interface ProgressState {
  readonly rows?: number;
  readonly done?: number | undefined;
}

/** Returns a progress line that redraws itself on standard error. It is silent unless that is a terminal. */
export function createProgressLine({ streams, printErr, clock }: CliContext): {
  readonly show: (state: ProgressState) => void;
  readonly clear: () => void;
} {
  if (!streams?.isErrorTty) return { show: () => undefined, clear: () => undefined };
  const startMs = clock.monotonicMs();
  let lastDrawnMs = -Infinity;
  return {
    show(state) {
      const nowMs = clock.monotonicMs();
      if (nowMs - lastDrawnMs < redrawIntervalMs) return;
      lastDrawnMs = nowMs;
      printErr(`${clearLine}${formatProgress(state, nowMs - startMs)}`);
    },
    clear: () => printErr(clearLine),
  };
}

/** Formats progress as `████░░░░ 50%  12,000 rows  4,000/s  3 s left`. */
function formatProgress({ rows, done }: ProgressState, elapsedMs: number): string {
  const speed = Math.round(((rows ?? 0) * 1_000) / Math.max(1, elapsedMs));
  const parts = [
    done !== undefined && formatBar(done),
    rows !== undefined && `${formatQuantity(rows, 'row')}  ${formatCount(speed)}/s`,
    done !== undefined &&
      done > 0.01 &&
      `${formatDuration(Math.round(elapsedMs / done - elapsedMs))} left`,
  ];
  return parts.filter((part) => part !== false).join('  ');
}

/** Formats a fraction from 0 to 1 as `████░░░░ 50%`. */
export function formatBar(fraction: number): string {
  const filled = Math.round(barWidth * Math.min(1, fraction));
  return `${'█'.repeat(filled).padEnd(barWidth, '░')} ${Math.floor(100 * fraction)}%`;
}

export function formatCount(number: number): string {
  return number.toLocaleString('en-US');
}

/** Like `plural`, with thousands separators: `12,000 keys`. */
export function formatQuantity(count: number, noun: string): string {
  return plural(count, noun).replace(String(count), formatCount(count));
}
