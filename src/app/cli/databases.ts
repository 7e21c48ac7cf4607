import { configuredTenants } from '../assembly/bootstrap.ts';
import { assembleStore, type AssembledStore } from '../assembly/store.ts';
import { openRecords } from '../assembly/tenancy.ts';
import { loadLocalReplicas } from '../local-cluster/data-directory.ts';
import { migrate } from '../../replication/replica/postgres/migrate.ts';
import { PostgresReplica } from '../../replication/replica/postgres/postgres-replica.ts';
import { createLog } from '../../base/runtime/log.ts';
import { createMetrics } from '../../base/runtime/metrics.ts';
import { MarkLog } from '../../data/cuts/mark-log.ts';
import { Marker } from '../../data/cuts/marker.ts';
import type { EntryLog } from '../../data/metadata/system/system-log.ts';
import type { Records } from '../../data/metadata/system/system-records.ts';
import type {
  ApiKeyRecord,
  IssuerRecord,
  TenantRecord,
} from '../../security/tenancy/tenant-record.ts';
import { stringFlag, type Flags } from './args.ts';
import { loadConfig } from './config-file.ts';
import type { CliContext } from './context.ts';

/** The databases that a command connects to directly, without a gateway. */
export interface Databases {
  readonly replicas: readonly {
    readonly id: string;
    readonly region?: string | undefined;
    readonly zone?: string | undefined;
    readonly url: string;
  }[];
  readonly partitions: number;
  readonly replicationFactor?: number | undefined;
  readonly auditDays?: number;
  readonly changeLogHours?: number;
  readonly markEverySeconds?: number;
  /** Tenants that gateways create at startup. */
  readonly tenants: ReadonlySet<string>;
}

export interface OpenDatabases {
  readonly assembled: AssembledStore;
  readonly audit: EntryLog;
  readonly marks: MarkLog;
  readonly marker: Marker;
  readonly tenants: Records<TenantRecord>;
  readonly apiKeys: Records<ApiKeyRecord>;
  readonly issuers: Records<IssuerRecord>;
}

const migrationTimeoutMs = 60_000;
/** These match the configuration's defaults. */
const auditDays = 30;
const changeLogHours = 24;
const cutOptions = { attempts: 3 };

/** Returns the databases of the configuration, or of the local cluster if there is no configuration. */
export function resolveDatabases(flags: Flags, { env }: CliContext): Databases {
  const dataDir = stringFlag(flags, 'data-dir');
  const config = stringFlag(
    flags,
    'config',
    dataDir === undefined ? env['QUORATE_CONFIG'] : undefined,
  );
  if (config !== undefined) {
    const loaded = loadConfig(flags, env);
    return { ...loaded, tenants: configuredTenants(loaded) };
  }
  const replicas = loadLocalReplicas(dataDir ?? env['QUORATE_DATA_DIR'] ?? '.quorate');
  return { replicas, partitions: 256, tenants: new Set(['demo']) };
}

/**
 * Opens a store for maintenance commands. It loads the keyspaces, topology and replica identities, but runs no
 * anti-entropy and never admits a replica automatically.
 */
export async function openDatabases(
  databases: Databases,
  { clock, random }: CliContext,
  timeoutMs: number,
): Promise<OpenDatabases> {
  const log = createLog('silent');
  const metrics = createMetrics();
  const { replicas, partitions, replicationFactor } = databases;
  const assembled = assembleStore({
    ...{ clock, random, log, metrics, partitions },
    replicas: replicas.map(
      ({ id, region, zone, url }) =>
        new PostgresReplica({
          ...{ id, region, zone, url, clock, log, metrics },
          connectMs: timeoutMs,
          readConnections: 2,
          writeConnections: 2,
          migrate: async () => {
            await migrate(url, { replica: id, log, timeoutMs: migrationTimeoutMs });
          },
        }),
    ),
    // A random key suffices, because no signed token leaves this process.
    signingKeys: [random.hex(32)],
    ...(replicationFactor === undefined ? {} : { replicationFactor }),
    timeouts: { requestMs: timeoutMs, mintMs: timeoutMs },
    repair: { antiEntropyEveryMs: 0 },
    identity: { admits: false },
    topology: { share: 1, isPassive: true, gateway: 'a command' },
  });
  await assembled.topology?.manager.learnFromAny(clock.monotonicMs() + timeoutMs);
  const { entries, tenantRecords, apiKeyRecords, issuerRecords } = openRecords(
    assembled,
    databases.auditDays ?? auditDays,
  );
  const marks = new MarkLog(entries, databases.changeLogHours ?? changeLogHours);
  const { deps: coordinator, cluster } = assembled;
  return {
    assembled,
    marks,
    marker: new Marker({ coordinator, cluster, marks, cutOptions }),
    audit: entries,
    tenants: tenantRecords,
    apiKeys: apiKeyRecords,
    issuers: issuerRecords,
  };
}
