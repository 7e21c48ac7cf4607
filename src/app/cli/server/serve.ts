import type { Config } from '../../../base/config/config.ts';
import { configWarnings } from '../../../base/config/warnings.ts';
import { createLog } from '../../../base/runtime/log.ts';
import { plural } from '../../../base/runtime/plural.ts';
import type { Flags } from '../args.ts';
import { loadConfig } from '../config-file.ts';
import type { CliContext } from '../context.ts';
import type { RunningGateway } from './gateway.ts';
import { listenForShutdown, drainWithTimeout } from './shutdown.ts';
import { startGateways, parseWorkerCount } from './worker-pool.ts';

export async function serveCommand(flags: Flags, ctx: CliContext): Promise<number> {
  const config = loadConfig(flags, ctx.env);
  const count = parseWorkerCount(flags);
  const log = createLog(config.logLevel);
  for (const warning of configWarnings(config, ctx.env)) log.warn(warning);
  const shutdown = listenForShutdown(log, ctx);
  const gateway = await startGateways(
    { config, log, mode: 'serve', replicaSource: { flags } },
    { count, ctx },
  );
  if (!shutdown.isRequested())
    ctx.print(
      `Quorate is ready at ${gateway.url}\n${formatUnavailable(gateway.unavailable, config)}`,
    );
  const code = await shutdown.exitCode;
  await drainWithTimeout(gateway, { clock: ctx.clock, log, shutdown: config.shutdown });
  return code;
}

/** Formats a warning about unavailable replicas, because a gateway starts even without them. */
function formatUnavailable(
  unavailable: RunningGateway['unavailable'],
  { replicas }: Pick<Config, 'replicas'>,
): string {
  if (unavailable.length === 0) return '';
  const total = replicas.length;
  const reasons = unavailable.map(({ replica, reason }) => `  ${replica}: ${reason}\n`);
  const available = total - unavailable.length;
  return `Warning: ${available} of ${plural(total, 'replica')} available. The log reports when these recover:\n${reasons.join('')}`;
}
