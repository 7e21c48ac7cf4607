import { mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { replaceMarked } from '../../base/errors.ts';
import { migrateAll } from '../cli/maintenance/migrate.ts';
import { ConfigError } from '../../base/config/config.ts';
import type { ClusterSettings } from '../../base/config/dev-defaults.ts';
import { ClusterError } from '../local-cluster/cluster.ts';
import {
  loadOrCreateSecret,
  openDataDirectory,
  readClusterRecord,
} from '../local-cluster/data-directory.ts';
import { embeddedProvider } from '../local-cluster/embedded-cluster.ts';
import { type ReplicaSelection, selectReplicas } from '../local-cluster/replica-selection.ts';
import { startWatchdog } from '../local-cluster/watchdog.ts';
import { systemClock } from '../../base/runtime/clock.ts';
import type { Log } from '../../base/runtime/log.ts';
import { plural } from '../../base/runtime/plural.ts';
import { systemRandom } from '../../base/runtime/random.ts';
import type { EmbeddedOptions } from './options.ts';
import { inCode } from './settings.ts';

const migrationTimeoutMs = 60_000;

/** Chooses the replicas without starting or writing anything. */
export function planCluster({ replicas: count, directory }: EmbeddedOptions): ReplicaSelection {
  let record;
  try {
    record = directory === undefined ? undefined : readClusterRecord(resolve(directory));
  } catch (error) {
    throw withOptionNames(error);
  }
  const selection = selectReplicas(record, record ? undefined : count, undefined);
  const { length } = selection.members;
  if (count === undefined || count === length) return selection;
  throw new ConfigError([
    `${inCode}: embedded.replicas: is ${count}, but the cluster in ${String(directory)} has ${plural(length, 'replica')}. Omit it, or move the data first with "quorate dev --data-dir ${String(directory)} --replicas ${count}".`,
  ]);
}

/** Starts and migrates the databases. It passes the cleanup of each step to `defer`, so a failure can be undone too. */
export async function startCluster(
  { directory: kept }: EmbeddedOptions,
  selection: ReplicaSelection,
  { log, defer }: { readonly log: Log; readonly defer: (task: () => Promise<void>) => void },
): Promise<ClusterSettings> {
  try {
    const directory =
      kept === undefined ? createTemporaryDirectory(defer) : openDataDirectory(kept);
    const deps = { dataDirectory: directory, log, clock: systemClock, random: systemRandom };
    const cluster = await embeddedProvider(deps).start(selection.replicas);
    // Only now, because before this process held the lock, the databases in the directory could be another's.
    const watchdog =
      kept === undefined ? undefined : startWatchdog(directory, { isTemporary: false });
    defer(async () => {
      if (kept === undefined) cluster.abandon(); // The data is about to be deleted, so skip the checkpoint.
      await cluster.stop();
      watchdog?.cancel();
    });
    await migrateAll(cluster.replicas, { log, timeoutMs: migrationTimeoutMs });
    const signingKey = loadOrCreateSecret(directory, 'signing-key', systemRandom);
    return { replicas: cluster.replicas, signingKeys: [signingKey] };
  } catch (error) {
    throw withOptionNames(error);
  }
}

function createTemporaryDirectory(defer: (task: () => Promise<void>) => void): string {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-embedded-'));
  const watchdog = startWatchdog(directory, { isTemporary: true });
  defer(async () => {
    await rm(directory, { recursive: true, force: true });
    watchdog.cancel();
  });
  return directory;
}

/** The local cluster's advice names the options of `quorate dev`. */
function withOptionNames(error: unknown): unknown {
  if (!(error instanceof ClusterError)) return error;
  return new ClusterError(replaceMarked(error.phrase, 'name', () => 'embedded.directory'));
}
