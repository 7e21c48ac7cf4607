import type { Config } from '../../base/config/config.ts';
import type { OpenedTracing } from './open-telemetry.ts';
import { systemClock } from '../../base/runtime/clock.ts';
import { withTimeout } from '../../base/runtime/deadline.ts';
import type { Log } from '../../base/runtime/log.ts';
import { noTracing } from '../../base/runtime/tracing.ts';

const flushTimeoutMs = 2_000;

/** Starts tracing if it is configured. Otherwise the OpenTelemetry SDK is never loaded. */
export async function openTracing(
  settings: Config['tracing'],
  log: Log,
  { ownsProcess } = { ownsProcess: true },
): Promise<OpenedTracing> {
  const { url } = settings;
  if (url === undefined) return { tracing: noTracing, close: () => Promise.resolve() };
  const { openTelemetry, forwardSdkWarnings } = await import('./open-telemetry.ts');
  if (ownsProcess) forwardSdkWarnings(log);
  const opened = openTelemetry({ ...settings, url }, log);
  // An unreachable collector must not delay shutdown.
  return { ...opened, close: () => withTimeout(systemClock, opened.close(), flushTimeoutMs) };
}
