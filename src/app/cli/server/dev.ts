import type { Config } from '../../../base/config/config.ts';
import { configWarnings } from '../../../base/config/warnings.ts';
import {
  openDataDirectory,
  readClusterRecord,
  loadOrCreateSecret,
} from '../../local-cluster/data-directory.ts';
import { type EmbeddedCluster, embeddedProvider } from '../../local-cluster/embedded-cluster.ts';
import { viewFromRegion, type RegionView } from '../../local-cluster/regions.ts';
import {
  defaultReplicationFactor,
  maxLocalReplicas,
} from '../../local-cluster/replica-selection.ts';
import type { Log } from '../../../base/runtime/log.ts';
import { plural } from '../../../base/runtime/plural.ts';
import { type Flags, UsageError, integerFlag, stringFlag } from '../args.ts';
import type { CliContext } from '../context.ts';
import { migrateAll } from '../maintenance/migrate.ts';
import { readSchemaFile } from '../schema/push-client.ts';
import { watchSchema } from '../schema/watch-schema.ts';
import { prepareSeed, type Seed } from '../transfer/seed/seed.ts';
import { formatBanner } from './banner.ts';
import { type DevSettings, loadDevConfig } from './dev-config.ts';
import { type DevLayout, parseLayout } from './dev-layout.ts';
import { createDevLog } from './dev-log.ts';
import type { RunningGateway } from './gateway.ts';
import { ServerCode } from './server-code.ts';
import { resize } from './resize.ts';
import { type ShutdownSignal, listenForShutdown, drainWithTimeout } from './shutdown.ts';
import { withStoredPolicies } from './stored-keyspaces.ts';
import { startGateways, parseWorkerCount } from './worker-pool.ts';

const migrationTimeoutMs = 60_000;

interface DevOptions extends DevSettings, DevLayout {
  readonly directory: string;
  readonly selection: DevLayout['selection'];
  readonly workers: number;
  readonly schemaFile: string | undefined;
  readonly seedFile: string | undefined;
}

/** Starts the databases and then a gateway. They stop in reverse order, even after an error. */
export async function devCommand(flags: Flags, ctx: CliContext): Promise<number> {
  const options = parseDevOptions(flags, ctx);
  const configure = loadDevConfig(stringFlag(flags, 'config'), options, ctx.env);
  const { schemaFile, seedFile, directory } = options;
  // Mistakes are reported before the databases start, which can take a minute.
  const code = await ServerCode.open({ configured: configure().extensions, schemaFile }, ctx);
  if (schemaFile !== undefined) readSchemaFile(schemaFile);
  const seed = seedFile === undefined ? undefined : prepareSeed(seedFile, directory, ctx);
  const log = createDevLog(options.logLevel);
  const shutdown = listenForShutdown(log, ctx);
  ctx.printErr(formatStartMessage(options));
  const provider = embeddedProvider({ dataDirectory: options.directory, log, ...ctx });
  const cluster = await provider.start(options.selection.replicas);
  shutdown.onForce(() => cluster.abandon());
  let view: RegionView | undefined;
  try {
    await migrateAll(cluster.replicas, { log, timeoutMs: migrationTimeoutMs });
    const { region, roundTripMs } = options;
    view = await viewFromRegion(cluster.replicas, { region, roundTripMs, clock: ctx.clock });
    const config = configure({
      replicas: view.replicas,
      signingKeys: [loadOrCreateSecret(options.directory, 'signing-key', ctx.random)],
    });
    for (const warning of configWarnings(config, ctx.env)) log.warn(warning);
    return await runGateway({ config, log, shutdown, cluster, options, seed, code, ctx });
  } finally {
    await view?.close();
    await cluster.stop();
  }
}

function formatStartMessage({ directory, selection: { replicas } }: DevOptions): string {
  const replicaCount = plural(replicas.length, 'Postgres replica');
  return readClusterRecord(directory) === undefined
    ? `Creating ${replicaCount} in ${directory}. The first start can take up to a minute.\n`
    : `Starting ${replicaCount} in ${directory}.\n`;
}

interface DevRun {
  readonly config: Config;
  readonly log: Log;
  readonly shutdown: ShutdownSignal;
  readonly cluster: EmbeddedCluster;
  readonly options: DevOptions;
  readonly seed: Seed | undefined;
  readonly code: ServerCode | undefined;
  readonly ctx: CliContext;
}

async function runGateway(run: DevRun): Promise<number> {
  const { config, log, shutdown, cluster, options, seed, code, ctx } = run;
  let gateway: RunningGateway | undefined = await startOnPort(run, config.listen.port);
  const { url, port } = gateway;
  const stopGateway = async (): Promise<void> => {
    const running = gateway;
    gateway = undefined;
    if (running)
      await drainWithTimeout(running, { clock: ctx.clock, log, shutdown: config.shutdown });
  };
  let [resizing, reloading] = [Promise.resolve(), Promise.resolve()];
  let isStopping = false;
  const { schemaFile } = options;
  const address = { url, apiKey: undefined };
  // A failed seed ends the command, so that the gateway never runs with only part of the sample data.
  const { promise: failure, reject } = Promise.withResolvers<never>();
  let seeding: Promise<void> | undefined;
  const afterPush = async (): Promise<void> => {
    code?.compareWithSchema();
    await (seeding ??= seed?.(url, () => shutdown.isRequested()).catch(reject));
  };
  const watch =
    schemaFile === undefined ? undefined : watchSchema(schemaFile, address, ctx, afterPush);
  const restart = async (): Promise<void> => {
    await stopGateway();
    gateway = await startOnPort(run, port);
    watch?.retry();
  };
  try {
    // The banner comes after the first push and the seed, because scripts take it to mean that the API is ready.
    await Promise.race([failure, watch?.started, shutdown.exitCode]);
    if (!shutdown.isRequested()) {
      const { directory: dataDirectory, roundTripMs } = options;
      const { replicas } = cluster;
      const { color } = ctx;
      const actual = await withStoredPolicies(config, { url, clock: ctx.clock });
      ctx.print(formatBanner({ url, replicas, dataDirectory, roundTripMs, config: actual, color }));
      if (options.selection.initialMembers) resizing = moveData(run, url);
      if (code) reloading = code.watch(restart, () => isStopping).catch(reject);
    }
    return await Promise.race([failure, shutdown.exitCode]);
  } finally {
    watch?.stop();
    isStopping = true;
    await Promise.all([seeding, resizing, reloading]);
    await stopGateway();
  }
}

function startOnPort({ config, log, options, code, ctx }: DevRun, port: number) {
  const { workers: count, selection, directory, schemaFile } = options;
  const { initialMembers } = selection;
  const extensions = code?.extensions;
  const start = {
    config: { ...config, extensions: extensions?.source, listen: { ...config.listen, port } },
    ...{ log, extensions, initialMembers, hasSchemaFile: schemaFile !== undefined },
    replicaSource: initialMembers && { dataDirectory: directory },
  };
  return startGateways({ ...start, mode: 'dev' }, { count, ctx });
}

/** Moves the data to the requested number of replicas, then deletes the databases left unused. */
async function moveData(run: DevRun, url: string): Promise<void> {
  const { cluster, options, shutdown, ctx, log } = run;
  const { members, replicas } = options.selection;
  const { clock, print } = ctx;
  const replicaCount = plural(members.length, 'replica');
  const onStart = (): void =>
    print(
      `Moving the data to ${replicaCount} while serving requests. If interrupted, the move resumes at the next start.\n`,
    );
  try {
    const isStopping = (): boolean => shutdown.isRequested();
    const outcome = await resize({ url, clock, members, print, onStart, isStopping });
    if (outcome === 'rejected') cluster.cancelRemovals();
    if (outcome === 'rejected' || outcome === 'interrupted') return;
    await cluster.retainOnly(members);
    const retired = replicas.filter(({ id }) => !members.includes(id)).map(({ id }) => id);
    const removed = retired.length === 0 ? '' : ` Removed ${retired.join(', ')}.`;
    if (outcome === 'moved' || retired.length > 0)
      print(`Done. The data is on ${replicaCount}.${removed}\n`);
  } catch (error) {
    log.error({ err: error }, 'failed to move data; will retry at the next start');
  }
}

function parseDevOptions(flags: Flags, { env }: CliContext): DevOptions {
  const factor = integerFlag(flags, 'replication-factor', { min: 1, max: maxLocalReplicas });
  const layoutIn = parseLayout(flags);
  const port = integerFlag(flags, 'port', { min: 0, max: 65_535, env: ['PORT', env['PORT']] });
  const host = stringFlag(flags, 'host', env['HOST']) ?? '127.0.0.1';
  const logLevel = stringFlag(flags, 'log-level') ?? 'warn';
  if (!logLevels.includes(logLevel)) {
    throw new UsageError(`--log-level must be one of ${logLevels.join(', ')}; got "${logLevel}".`);
  }
  const schemaFile = stringFlag(flags, 'schema');
  const seedFile = stringFlag(flags, 'seed');
  if (seedFile !== undefined && schemaFile === undefined)
    throw new UsageError('--seed requires --schema, which declares the models of its records.');
  const dataDir = stringFlag(flags, 'data-dir', env['QUORATE_DATA_DIR']) ?? '.quorate';
  const directory = openDataDirectory(dataDir);
  const layout = layoutIn(directory);
  const { selection } = layout;
  const { members } = selection;
  if (factor !== undefined && factor > members.length) {
    throw new UsageError(
      `--replication-factor must be at most ${members.length}, the number of replicas; got ${factor}.`,
    );
  }
  const replicationFactor = factor ?? defaultReplicationFactor(selection);
  const workers = parseWorkerCount(flags);
  const listen = { port: port ?? 4000, host };
  return {
    directory,
    ...layout,
    replicationFactor,
    listen,
    logLevel,
    workers,
    schemaFile,
    seedFile,
  };
}

const logLevels = ['trace', 'debug', 'info', 'warn', 'error', 'silent'];
