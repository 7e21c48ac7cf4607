import { rmSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '../../base/runtime/clock.ts';
import type { Log } from '../../base/runtime/log.ts';
import type { Random } from '../../base/runtime/random.ts';
import {
  ClusterError,
  type LocalCluster,
  type LocalReplica,
  type ReplicaProvider,
  type ReplicaSpec,
} from './cluster.ts';
import {
  type StoredReplica,
  withDirectoryErrors,
  openDataDirectory,
  readClusterRecord,
  assertSamePlacement,
  loadOrCreateSecret,
  toLocalReplica,
  writeClusterRecord,
} from './data-directory.ts';
import { explainFileError } from './explain.ts';
import { findFreePorts } from './free-port.ts';
import { lockDirectory } from './lock.ts';
import { type PostgresBinaries, findBinaries } from './postgres-binaries.ts';
import { PortInUseError, Postmaster } from './postmaster.ts';
import { type FillDirectory, copyDirectory, ensureDirectory } from './replica-directory.ts';
import { type UnprivilegedUser, ownerOf, findUnprivilegedUser } from './unprivileged-user.ts';

export interface EmbeddedOptions {
  /** Each replica is stored in `<dataDirectory>/<id>/` and logs to `<dataDirectory>/<id>.log`. */
  readonly dataDirectory: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** Overrides for `localSettings`. Tests use this to turn off fsync. */
  readonly settings?: Readonly<Record<string, string>>;
  /** Replaces `initdb` for new data directories. Tests copy a template instead. */
  readonly fill?: FillDirectory;
}

/**
 * Postgres settings for a developer's machine: durable, small and loopback only.
 *
 * Some defaults are kept on purpose. `commit_delay` stays 0 because the gateway already batches commits and a lone
 * write must not wait. `wal_buffers` (1 MB here) holds many batches. The data path does not depend on planner costs.
 */
const localSettings: Readonly<Record<string, string>> = {
  listen_addresses: '127.0.0.1',
  unix_socket_directories: '', // The socket path would be too long in a deep directory.
  // An acknowledgement must always mean that the write is durable.
  fsync: 'on',
  synchronous_commit: 'on',
  full_page_writes: 'on',
  max_connections: '100', // Each gateway uses about 11.
  shared_buffers: '32MB', // Three replicas share one laptop; the OS cache holds the rest.
  // A quarter of the default, because three replicas share one disk.
  max_wal_size: '256MB',
  min_wal_size: '32MB',
  jit: 'off', // Compiling costs more than any of our statements.
  max_parallel_workers_per_gather: '0', // The other replicas need the other cores.
  autovacuum_vacuum_cost_limit: '50', // A quarter of the default: all replicas tend to vacuum at once.
  log_checkpoints: 'off',
  log_line_prefix: '%m [%p] ',
};

export interface EmbeddedProvider extends ReplicaProvider {
  start(specs: readonly ReplicaSpec[]): Promise<EmbeddedCluster>;
}

/** Returns a provider that runs the Postgres binaries installed from npm. */
export function embeddedProvider(options: EmbeddedOptions): EmbeddedProvider {
  return { start: (specs) => startEmbedded(options, specs) };
}

async function startEmbedded(
  options: EmbeddedOptions,
  specs: readonly ReplicaSpec[],
): Promise<EmbeddedCluster> {
  const directory = openDataDirectory(options.dataDirectory);
  const lock = withDirectoryErrors(directory, () => lockDirectory(directory));
  const members: Member[] = [];
  try {
    const record = readClusterRecord(directory);
    if (record !== undefined) assertSamePlacement(directory, record, specs);
    const password = loadOrCreateSecret(directory, 'password', options.random);
    const user = findUnprivilegedUser();
    const binaries = findBinaries(user);
    for (const spec of specs) {
      const stored = record?.replicas.find(({ id }) => id === spec.id);
      const isNew = stored ? stored.isNew : record && (true as const);
      const state = { ...spec, isNew, port: stored?.port };
      members.push(createMember(options, { ...state, directory, password, user, binaries }));
    }
    await awaitAll(members.map((member) => member.prepareDirectory()));
    await startAll(members, options.log);
    saveMembers(directory, members);
    return new EmbeddedCluster(members, { directory, password, release: () => lock.release() });
  } catch (error) {
    await Promise.all(members.map(({ postmaster }) => postmaster.stop()));
    lock.release();
    throw explainFileError(error, directory);
  }
}

function saveMembers(directory: string, members: readonly Member[]): void {
  const replicas = members.map(
    ({ id, region, zone, port, isNew, isLeaving }) =>
      ({ id, region, zone, port, isNew, isLeaving }) as StoredReplica,
  );
  writeClusterRecord(directory, { replicas });
}

interface Member extends ReplicaSpec {
  readonly isNew: true | undefined;
  readonly isLeaving: true | undefined;
  readonly directory: string;
  readonly postmaster: Postmaster;
  port: number | undefined;
  /** Creates the data directory and stops any Postgres that a previous run left in it. */
  prepareDirectory(): Promise<void>;
}

interface MemberOptions extends ReplicaSpec {
  readonly isNew: true | undefined;
  readonly port: number | undefined;
  readonly directory: string;
  readonly password: string;
  readonly user: UnprivilegedUser | undefined;
  readonly binaries: PostgresBinaries;
}

function createMember(
  { clock, log, settings, fill }: EmbeddedOptions,
  member: MemberOptions,
): Member {
  const { id, region, zone, port, isNew, isLeaving, password, user: preferred, binaries } = member;
  const directory = join(member.directory, id);
  const logFile = join(member.directory, `${id}.log`);
  const onLost = (exitReason: string): void =>
    log.warn(
      { replica: id, how: exitReason },
      `Postgres for ${id} exited; restart Quorate to bring it back`,
    );
  const common = { id, directory, logFile, clock, onLost, program: binaries.postgres };
  // Saves three processes per replica. Versions before 18 reject the setting.
  const withoutIoWorkers = binaries.major >= 18 ? { io_method: 'sync' } : {};
  const merged = { ...localSettings, ...withoutIoWorkers, cluster_name: id, ...settings };
  const user = withDirectoryErrors(member.directory, () => ownerOf(directory)) ?? preferred;
  const postmaster = new Postmaster({ ...common, user, settings: merged });
  const prepareDirectory = async (): Promise<void> => {
    await ensureDirectory({ id, directory, logFile, password, binaries, user }, fill);
    if (await postmaster.replaceOrphan())
      log.info({ replica: id }, 'stopped an orphaned Postgres from a previous run');
  };
  return { id, region, zone, isNew, isLeaving, directory, postmaster, port, prepareDirectory };
}

/** Starts every member. If another process takes a port first, that member retries on a new one. */
async function startAll(members: readonly Member[], log: Log): Promise<void> {
  let pending = members;
  for (let attempt = 0; pending.length > 0; attempt += 1) {
    const ports = await findFreePorts(pending.map(({ port }) => port));
    const taken: Member[] = [];
    await awaitAll(
      pending.map(async (member, index) => {
        const port = ports[index] ?? 0;
        if (member.port !== undefined && member.port !== port) {
          log.warn({ replica: member.id }, `port ${member.port} is in use; using ${port} instead`);
        }
        member.port = port;
        try {
          await member.postmaster.start(port);
        } catch (error) {
          if (!(error instanceof PortInUseError) || attempt >= 2) throw error;
          taken.push(member);
        }
      }),
    );
    pending = taken;
  }
}

/** Like `Promise.all`, but waits for every promise, so nothing is still starting when it throws. */
async function awaitAll(work: readonly Promise<void>[]): Promise<void> {
  const results = await Promise.allSettled(work);
  const failure = results.find((result) => result.status === 'rejected');
  if (failure !== undefined) throw failure.reason;
}

/** A cluster of embedded databases. It holds the lock on its data directory until it is stopped. */
export class EmbeddedCluster implements LocalCluster {
  readonly replicas: readonly LocalReplica[];
  #members: readonly Member[];
  readonly #directory: string;
  readonly #release: () => void;

  constructor(
    members: readonly Member[],
    options: { directory: string; password: string; release: () => void },
  ) {
    this.#members = members;
    this.#directory = options.directory;
    this.#release = options.release;
    this.replicas = members.map((member) => toLocalReplica(member, options.password));
  }

  async kill(id: string): Promise<void> {
    await this.#member(id).postmaster.kill();
  }

  async freeze(id: string): Promise<void> {
    this.#member(id).postmaster.freeze();
  }

  async thaw(id: string): Promise<void> {
    this.#member(id).postmaster.thaw();
  }

  async restart(id: string): Promise<void> {
    const { postmaster, port } = this.#member(id);
    await postmaster.stop();
    await postmaster.start(port ?? 0);
  }

  /** Replaces the replica's data with an empty database. */
  async wipe(id: string): Promise<void> {
    const member = this.#member(id);
    await member.postmaster.kill();
    rmSync(member.directory, { recursive: true, force: true });
    await member.prepareDirectory();
    await member.postmaster.start(member.port ?? 0);
  }

  /** Copies the data directory while the database is stopped, and returns the path of the copy. */
  async copyDisk(id: string): Promise<string> {
    const { postmaster, directory, port } = this.#member(id);
    const copy = `${directory}.copy`;
    await postmaster.stop();
    rmSync(copy, { recursive: true, force: true });
    await copyDirectory(directory, copy);
    await postmaster.start(port ?? 0);
    return copy;
  }

  /** Replaces the replica's data with a copy, like restoring a backup. */
  async restoreDisk(id: string, copy: string): Promise<void> {
    const { postmaster, directory, port } = this.#member(id);
    await postmaster.stop();
    rmSync(directory, { recursive: true, force: true });
    await copyDirectory(copy, directory);
    await postmaster.start(port ?? 0);
  }

  cancelRemovals(): void {
    this.#members = this.#members.map((member) => ({ ...member, isLeaving: undefined }));
    saveMembers(this.#directory, this.#members);
  }

  /**
   * Stops and deletes every replica not in `ids`. Call it once the data has moved.
   *
   * If it is interrupted, the deleted replicas stay in `cluster.json` and the next start recreates them empty.
   */
  async retainOnly(ids: readonly string[]): Promise<void> {
    const staying = this.#members.filter(({ id }) => ids.includes(id));
    const leaving = this.#members.filter((member) => !staying.includes(member));
    this.#members = staying.map((member) => ({
      ...member,
      isNew: undefined,
      isLeaving: undefined,
    }));
    await Promise.all(leaving.map(({ postmaster }) => postmaster.stop()));
    for (const { directory } of leaving) {
      const unfinished = `${directory}.unfinished`;
      await rm(unfinished, { recursive: true, force: true });
      await rename(directory, unfinished);
      await rm(unfinished, { recursive: true, force: true });
      await rm(`${directory}.log`, { force: true });
    }
    saveMembers(this.#directory, this.#members);
  }

  async stop(): Promise<void> {
    await Promise.all(this.#members.map(({ postmaster }) => postmaster.stop()));
    this.#release();
  }

  /** Signals an immediate shutdown without waiting. The next start recovers committed data. */
  abandon(): void {
    for (const { postmaster } of this.#members) postmaster.abandon();
    this.#release();
  }

  #member(id: string): Member {
    const found = this.#members.find((member) => member.id === id);
    if (found === undefined) throw new ClusterError(`Unknown replica "${id}".`);
    return found;
  }
}
