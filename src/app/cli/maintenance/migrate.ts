import { configWarnings } from '../../../base/config/warnings.ts';
import { markEmptyRows } from '../../../replication/replica/postgres/mark-empty-rows.ts';
import { migrate } from '../../../replication/replica/postgres/migrate.ts';
import { createLog, type Log } from '../../../base/runtime/log.ts';
import { type Flags, integerFlag } from '../args.ts';
import { loadConfig } from '../config-file.ts';
import type { CliContext } from '../context.ts';
import { openDatabases, resolveDatabases, type Databases } from '../databases.ts';
import { fenceOlderGateways } from '../../../data/metadata/keyspaces/older-gateways.ts';
import { configuredTenants } from '../../assembly/bootstrap.ts';

/** Runs `quorate migrate` on all replicas concurrently. One failure does not stop the others. */
export async function migrateCommand(flags: Flags, ctx: CliContext): Promise<number> {
  const config = flags['data-dir'] === undefined ? loadConfig(flags, ctx.env) : undefined;
  const databases = config
    ? { ...config, tenants: configuredTenants(config) }
    : resolveDatabases(flags, ctx);
  const finalizes = flags['finalize'] === true;
  const timeoutMs = integerFlag(flags, 'timeout-ms', { min: 1, max: 3_600_000 }) ?? 60_000;
  const log = createLog(config?.logLevel ?? 'warn');
  for (const warning of config ? configWarnings(config, {}) : []) log.warn(warning);
  const results = await Promise.allSettled(
    databases.replicas.map(async ({ id, url }) => {
      const applied = await migrate(url, { replica: id, log, timeoutMs });
      ctx.print(
        `${id}: ${applied.length === 0 ? 'up to date' : `applied ${applied.join(', ')}`}\n`,
      );
    }),
  );
  const problems = results.flatMap((result) =>
    result.status === 'rejected' ? (result.reason as Error).message : [],
  );
  if (problems.length > 0 && finalizes) problems.push('The upgrade was not finalized.');
  if (problems.length > 0) throw new Error(problems.join('\n'));
  if (finalizes) await finalizeUpgrade(databases, ctx, timeoutMs);
  return 0;
}

/** Gateways notice the lockout, and then convert the indexes that earlier releases have built. */
async function finalizeUpgrade(
  databases: Databases,
  ctx: CliContext,
  timeoutMs: number,
): Promise<void> {
  const { assembled } = await openDatabases(databases, ctx, timeoutMs);
  try {
    await fenceOlderGateways(
      assembled.deps,
      assembled.cluster,
      'finalize the upgrade',
      'decodings',
    );
    ctx.print(
      'Gateways of earlier releases are locked out. The others convert the indexes in the background.\n',
    );
    await Promise.all(databases.replicas.map(({ url }) => markEmptyRows(url, timeoutMs)));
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
