import { configWarnings } from '../../../base/config/warnings.ts';
import { migrate } from '../../../replication/replica/postgres/migrate.ts';
import { createLog, type Log } from '../../../base/runtime/log.ts';
import { type Flags, integerFlag } from '../args.ts';
import { loadConfig } from '../config-file.ts';
import type { CliContext } from '../context.ts';
import { openDatabases, resolveDatabases } from '../databases.ts';
import { fenceOlderGateways } from '../../../data/metadata/keyspaces/older-gateways.ts';

/** Runs `quorate migrate` on all replicas concurrently. One failure does not stop the others. */
export async function migrateCommand(flags: Flags, ctx: CliContext): Promise<number> {
  const config = loadConfig(flags, ctx.env);
  const timeoutMs = integerFlag(flags, 'timeout-ms', { min: 1, max: 3_600_000 }) ?? 60_000;
  const log = createLog(config.logLevel);
  for (const warning of configWarnings(config, {})) log.warn(warning);
  const results = await Promise.allSettled(
    config.replicas.map(async ({ id, url }) => {
      const applied = await migrate(url, { replica: id, log, timeoutMs });
      ctx.print(
        `${id}: ${applied.length === 0 ? 'up to date' : `applied ${applied.join(', ')}`}\n`,
      );
    }),
  );
  const failures = results.filter((result) => result.status === 'rejected');
  if (failures.length > 0)
    throw new Error(failures.map(({ reason }) => (reason as Error).message).join('\n'));
  if (flags['finalize'] === true) await finalizeUpgrade(flags, ctx, timeoutMs);
  return 0;
}

/** Gateways notice the lockout, and then convert the indexes that earlier releases have built. */
async function finalizeUpgrade(flags: Flags, ctx: CliContext, timeoutMs: number): Promise<void> {
  const { assembled } = await openDatabases(resolveDatabases(flags, ctx), ctx, timeoutMs);
  try {
    await fenceOlderGateways(
      assembled.deps,
      assembled.cluster,
      'finalize the upgrade',
      'decodings',
    );
    ctx.print('Gateways of earlier releases are locked out.\n');
  } finally {
    await assembled.close();
  }
}

/** Waits for every migration to finish before throwing the first error. */
export async function migrateAll(
  replicas: readonly { readonly id: string; readonly url: string }[],
  options: { log: Log; timeoutMs: number },
): Promise<void> {
  const results = await Promise.allSettled(
    replicas.map(({ id, url }) => migrate(url, { replica: id, ...options })),
  );
  const failure = results.find((result) => result.status === 'rejected');
  if (failure !== undefined) throw failure.reason;
}
