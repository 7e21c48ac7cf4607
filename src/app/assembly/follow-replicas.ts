import type { ReplicaConfig } from '../../base/config/config.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import type { Log } from '../../base/runtime/log.ts';
import { repeat, type Loop } from '../../base/runtime/loop.ts';
import type { Connections } from './connections.ts';
import type { AssembledStore } from './store.ts';

/** Returns the configured `replicas`, or undefined if they are unchanged since the last call. */
export type ReadReplicas = () => readonly ReplicaConfig[] | undefined;

export interface ReplicaFollowerDeps {
  readonly clock: Clock;
  readonly log: Log;
  /** If undefined, the configuration is not watched. */
  readonly read: ReadReplicas | undefined;
  readonly connections: Connections;
  readonly assembled: AssembledStore;
  /** Called after a database is connected or disconnected. */
  readonly onChanged: () => void;
}

const pollIntervalMs = 2_000;

/**
 * Keeps the gateway's connections in sync with the replicas in its configuration. A removed replica stays connected
 * until it holds no data, because requests still need it.
 */
export class ReplicaFollower {
  readonly #deps: ReplicaFollowerDeps;
  #configured: readonly ReplicaConfig[];
  /** The configuration that each open connection was created with. */
  readonly #connected: Map<string, ReplicaConfig>;
  /** The last logged values, kept to avoid repeating a log line. */
  #lastRequiredIds = '';
  #lastMovedIds = '';
  #lastRelabeledIds = '';
  #lastError = '';
  #loop: Loop | undefined;

  constructor(deps: ReplicaFollowerDeps, configured: readonly ReplicaConfig[]) {
    this.#deps = deps;
    this.#configured = configured;
    this.#connected = new Map(configured.map((replica) => [replica.id, replica]));
  }

  /** Resolves after the first check, because a replacement worker starts from a configuration that may be stale. */
  async start(): Promise<void> {
    const { clock, log, read } = this.#deps;
    if (!read) return;
    await this.reconcile();
    const loopOptions = { clock, log, name: 'configuration', everyMs: pollIntervalMs };
    this.#loop = repeat(loopOptions, () => this.reconcile());
  }

  stop(): void {
    this.#loop?.stop();
  }

  async reconcile(): Promise<void> {
    const { assembled, log, onChanged } = this.#deps;
    this.#configured = this.#readConfig() ?? this.#configured;
    const { cluster } = assembled;
    const added = this.#configured.filter(({ id }) => !cluster.replica(id));
    for (const replica of added) {
      this.#connect(replica);
      log.info({ replica: replica.id }, 'replica added to the configuration; connecting');
    }
    if (added.length > 0) onChanged();
    // The topology is not loaded yet, so any replica might hold data.
    if (cluster.topology.epoch === 0) return;
    await this.#reconnectChanged();
    const unconfigured = cluster.replicas.filter(({ id }) =>
      this.#configured.every((replica) => replica.id !== id),
    );
    const required = unconfigured.filter((replica) => cluster.members.includes(replica));
    this.#warnStillRequired(required.map(({ id }) => id).join(', '));
    const removed = unconfigured.filter((replica) => !required.includes(replica));
    for (const { id } of removed) {
      await this.#disconnect(id);
      onChanged();
      log.info({ replica: id }, 'replica removed from the configuration; disconnected');
    }
  }

  /** Reconnects to replicas whose URL, region or zone changed, unless they hold data. */
  async #reconnectChanged(): Promise<void> {
    const { assembled, log, onChanged } = this.#deps;
    const members = new Set(assembled.cluster.members.map(({ id }) => id));
    const moved = this.#configured.filter(({ id, url }) => this.#connected.get(id)?.url !== url);
    this.#warnUrlChanged(moved.flatMap(({ id }) => (members.has(id) ? [id] : [])).join(', '));
    const rezoned = this.#configured.filter(
      ({ id, zone }) => this.#connected.get(id)?.zone !== zone,
    );
    const relabeled = this.#configured.filter(
      ({ id, region }) => this.#connected.get(id)?.region !== region,
    );
    this.#warnRegionChanged(
      relabeled.flatMap(({ id }) => (members.has(id) ? [id] : [])).join(', '),
    );
    for (const replica of new Set([...moved, ...rezoned, ...relabeled])) {
      if (members.has(replica.id)) continue;
      await this.#disconnect(replica.id);
      this.#connect(replica);
      onChanged();
      log.info(
        { replica: replica.id },
        'replica URL or zone changed in the configuration; reconnected',
      );
    }
  }

  #connect(replica: ReplicaConfig): void {
    const { assembled, connections } = this.#deps;
    assembled.addReplica(connections.open(replica));
    this.#connected.set(replica.id, replica);
  }

  async #disconnect(id: string): Promise<void> {
    const { assembled, connections } = this.#deps;
    await Promise.all([connections.close(id), assembled.removeReplica(id)]);
    this.#connected.delete(id);
  }

  /** Returns undefined for a half-written or invalid file, so the previous configuration stays in effect. */
  #readConfig(): readonly ReplicaConfig[] | undefined {
    try {
      const replicas = this.#deps.read?.();
      this.#lastError = '';
      return replicas;
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      if (reason !== this.#lastError)
        this.#deps.log.error(
          { reason },
          'cannot reload the configuration; keeping the previous one',
        );
      this.#lastError = reason;
      return undefined;
    }
  }

  #warnUrlChanged(ids: string): void {
    if (ids !== '' && ids !== this.#lastMovedIds)
      this.#deps.log.warn(
        { replicas: ids },
        'URL changed for a replica that holds data; restart the gateway to use the new URL',
      );
    this.#lastMovedIds = ids;
  }

  #warnRegionChanged(ids: string): void {
    if (ids !== '' && ids !== this.#lastRelabeledIds)
      this.#deps.log.warn(
        { replicas: ids },
        'region changed for a replica that holds data; restart the gateway to use the new region',
      );
    this.#lastRelabeledIds = ids;
  }

  #warnStillRequired(ids: string): void {
    if (ids !== '' && ids !== this.#lastRequiredIds)
      this.#deps.log.warn(
        { replicas: ids },
        'replica removed from the configuration still holds data; it stays in use until the data is moved (see "quorate topology plan --remove")',
      );
    this.#lastRequiredIds = ids;
  }
}
