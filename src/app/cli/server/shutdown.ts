import { constants } from 'node:os';
import type { Config } from '../../../base/config/config.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { withTimeout } from '../../../base/runtime/deadline.ts';
import type { Log } from '../../../base/runtime/log.ts';
import type { CliContext } from '../context.ts';

/** npm and service managers often signal twice, so a SIGTERM or SIGHUP this soon after the first is ignored. */
const duplicateSignalMs = 1_000;

export interface ShutdownSignal {
  /** Resolves with the exit code on the first SIGINT, SIGTERM, SIGHUP or uncaught exception. */
  readonly exitCode: Promise<number>;
  isRequested(): boolean;
  /** Registers a synchronous task to run before a second signal forces the process to exit. */
  onForce(task: () => void): void;
}

/**
 * Installs the handlers that shut the process down.
 *
 * An unhandled rejection affects one request, so it is only logged: no request may stop the process. An uncaught
 * exception may have corrupted any state, so the gateway drains and exits with code 1 for its supervisor to restart it.
 */
export function listenForShutdown(log: Log, { clock, env }: CliContext): ShutdownSignal {
  let isRequested = false;
  const tasks: (() => void)[] = [];
  let requestedMs = Infinity;
  const exitCode = new Promise<number>((resolve) => {
    const requestShutdown = (code: number): void => {
      requestedMs = Math.min(requestedMs, clock.monotonicMs());
      isRequested = true;
      resolve(code);
    };
    for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
      process.on(name, () => {
        if (!isRequested) return requestShutdown(0);
        const isRepeated = clock.monotonicMs() - requestedMs < duplicateSignalMs;
        if (name !== 'SIGINT' && isRepeated) return;
        for (const task of tasks) task();
        process.exit(128 + constants.signals[name]);
      });
    }
    if (env['npm_lifecycle_event'] !== undefined) onParentExit(clock, () => requestShutdown(0));
    process.on('uncaughtException', (error) => {
      log.fatal({ err: error }, 'uncaught exception; shutting down');
      requestShutdown(1);
    });
    process.on('unhandledRejection', (reason) => {
      log.error({ err: reason }, 'unhandled promise rejection');
    });
  });
  // A closed pipe (`quorate dev | head`) must not stop the databases.
  process.stdout.on('error', () => undefined);
  return { exitCode, isRequested: () => isRequested, onForce: (task) => void tasks.push(task) };
}

/**
 * Calls `callback` when the parent process exits. `npm start` runs the program under a shell, and a SIGTERM to npm
 * kills only that shell, which would leave the gateway and databases running.
 */
function onParentExit(clock: Clock, callback: () => void): void {
  const parent = process.ppid;
  const poll = (): void => {
    if (process.ppid === parent) clock.after(250, poll);
    else callback();
  };
  poll();
}

export async function drainWithTimeout(
  gateway: { drain(): Promise<void> },
  { clock, log, shutdown }: { clock: Clock; log: Log; shutdown: Config['shutdown'] },
): Promise<void> {
  const drainMs = shutdown.notReadyMs + shutdown.withinMs;
  const drained = gateway
    .drain()
    .catch((error: unknown) => log.error({ err: error }, 'failed to drain the gateway'))
    .then(() => true);
  if (!(await withTimeout(clock, drained, drainMs)))
    log.warn(`shutdown timed out after ${drainMs / 1000} s; abandoning work in flight`);
}
