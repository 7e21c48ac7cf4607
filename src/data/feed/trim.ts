import type { ChangeSource } from '../../replication/replica/change-source.ts';
import type { Cancel, Clock } from '../../base/runtime/clock.ts';
import type { Log } from '../../base/runtime/log.ts';
import type { Random } from '../../base/runtime/random.ts';

export interface TrimOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly sources: () => readonly ChangeSource[];
  /** Default: 24. Resuming from an older cursor produces a gap. */
  readonly changeLogHours?: number | undefined;
  /** Default: five minutes. Each delay is jittered by ±50%, so that gateways do not trim in lockstep. */
  readonly everyMs?: number | undefined;
  readonly stepRows?: number | undefined;
}

/**
 * Periodically deletes old rows from every replica's change log. Several gateways may run this; only one trims a given
 * replica at a time.
 */
export function startTrimming(options: TrimOptions): { stop(): void } {
  const { clock, random, everyMs = 300_000 } = options;
  let cancel: Cancel;
  let stopped = false;
  const scheduleNext = (): void => {
    cancel = clock.after(everyMs * (0.5 + random.next()), () => {
      void trimOnce(options).finally(() => {
        if (!stopped) scheduleNext();
      });
    });
  };
  scheduleNext();
  return {
    stop() {
      stopped = true;
      cancel();
    },
  };
}

/**
 * Trims every replica once and returns the number of rows deleted. An unreachable replica is skipped until the next
 * round.
 */
export async function trimOnce(options: TrimOptions): Promise<number> {
  const { sources, log, changeLogHours: olderThanHours = 24, stepRows = 5000 } = options;
  const trims = sources().map(async (source) => {
    try {
      return await source.trim({ olderThanHours, stepRows });
    } catch (error) {
      log.warn(
        { replica: source.id, reason: error instanceof Error ? error.message : 'unknown error' },
        'failed to trim the change log',
      );
      return 0;
    }
  });
  return (await Promise.all(trims)).reduce((sum, deleted) => sum + deleted, 0);
}
