import type { Config, ReplicaConfig } from '../../base/config/config.ts';
import type { ChangeSource } from '../../replication/replica/change-source.ts';
import { migrate } from '../../replication/replica/postgres/migrate.ts';
import { postgresGossipTable } from '../../replication/replica/postgres/postgres-gossip-table.ts';
import { postgresChangeSource } from '../../replication/replica/postgres/changes/change-source.ts';
import { PostgresReplica } from '../../replication/replica/postgres/postgres-replica.ts';
import type { Replica } from '../../replication/replica/replica.ts';
import type { GossipTable } from '../../replication/replica/gossip-table.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import type { Log } from '../../base/runtime/log.ts';
import type { Metrics } from '../../base/runtime/metrics.ts';
import type { TenantWeights } from './quotas.ts';

export interface ConnectionsOptions {
  readonly config: Pick<Config, 'timeouts' | 'pool' | 'region'>;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly weights: TenantWeights;
}

/** The clients of one database, except its data path, which the store owns and closes. */
interface AuxiliaryClients {
  readonly source: ChangeSource;
  readonly gossipTable: GossipTable;
}

const migrationTimeoutMs = 60_000;

/** The databases that this gateway is connected to. The set can change at run time. */
export class Connections {
  readonly #options: ConnectionsOptions;
  readonly #clients = new Map<string, AuxiliaryClients>();
  #gossipTables: readonly GossipTable[] = [];

  constructor(options: ConnectionsOptions) {
    this.#options = options;
  }

  get sources(): readonly ChangeSource[] {
    return [...this.#clients.values()].map(({ source }) => source);
  }

  /** Sorted by replica ID, so that every gateway uses the same order. */
  get gossipTables(): readonly GossipTable[] {
    return this.#gossipTables;
  }

  /** Opens the clients of a database and returns its data path. */
  open({ id, region, zone, url }: ReplicaConfig): Replica {
    const { config, clock, log, metrics, weights } = this.#options;
    const { connectMs, requestMs } = config.timeouts;
    const isRemote = config.region !== undefined && (region ?? config.region) !== config.region;
    const { remoteConnections } = config.pool;
    const replica = new PostgresReplica({
      ...{ id, region, zone, url, clock, log, metrics, connectMs },
      ...config.pool,
      ...(isRemote && {
        isRemote,
        readConnections: remoteConnections,
        writeConnections: remoteConnections,
      }),
      weightOf: (tenant) => weights.of(tenant),
      migrate: async () => {
        await migrate(url, { replica: id, log, timeoutMs: migrationTimeoutMs });
      },
    });
    const table = postgresGossipTable({
      id,
      url,
      clock,
      metrics,
      connectMs,
      shared: replica.shared,
    });
    this.#clients.set(id, {
      source: postgresChangeSource({ id, url, clock, connectMs, queryTimeoutMs: requestMs }),
      gossipTable: Object.assign(table, { region }),
    });
    this.#sortGossipTables();
    return replica;
  }

  async close(id: string): Promise<void> {
    const clients = this.#clients.get(id);
    this.#clients.delete(id);
    this.#sortGossipTables();
    await clients?.gossipTable.close();
  }

  async closeAll(): Promise<void> {
    await Promise.all([...this.#clients.keys()].map((id) => this.close(id)));
  }

  #sortGossipTables(): void {
    const sorted = [...this.#clients].toSorted(([a], [b]) => (a < b ? -1 : 1));
    this.#gossipTables = sorted.map(([, { gossipTable }]) => gossipTable);
  }
}
