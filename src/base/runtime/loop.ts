import type { Cancel, Clock } from './clock.ts';
import type { Log } from './log.ts';

export interface Loop {
  stop(): void;
}

export interface LoopOptions {
  readonly clock: Clock;
  readonly log: Log;
  readonly name: string;
  readonly everyMs: number;
  /** Keeps the interval while the gateway is idle. */
  readonly isSteady?: true;
}

/** Minimum time between log lines for the same error. */
const logIntervalMs = 60_000;

/**
 * Runs `task` repeatedly, `everyMs` after the previous run ends. Failures are logged and do not stop the loop. An idle
 * gateway runs it less often; see `IdleScheduler`.
 */
export function repeat(
  { clock, log, name, everyMs, isSteady }: LoopOptions,
  task: () => Promise<void>,
): Loop {
  let stopped = false;
  let cancel: Cancel = () => undefined;
  let lastLogged: { readonly reason: string; readonly atMs: number } | undefined;
  const logFailure = (error: unknown): void => {
    const [reason, atMs] = [String(error), clock.monotonicMs()];
    if (lastLogged?.reason === reason && atMs - lastLogged.atMs < logIntervalMs) return;
    lastLogged = { reason, atMs };
    log.warn({ error, loop: name }, 'background task failed; retrying');
  };
  const schedule = (): void => {
    if (stopped) return;
    const next = (): void => void run();
    const background = isSteady ? undefined : clock.afterBackground?.(everyMs, next);
    cancel = background ?? clock.after(everyMs, next);
  };
  const run = async (): Promise<void> => {
    try {
      await task();
      if (lastLogged) log.info({ loop: name }, 'background task recovered');
      lastLogged = undefined;
    } catch (error) {
      logFailure(error);
    }
    schedule();
  };
  schedule();
  return {
    stop() {
      stopped = true;
      cancel();
    },
  };
}
