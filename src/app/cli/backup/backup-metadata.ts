import type { AssembledStore } from '../../assembly/store.ts';
import type { Cut } from '../../../data/cuts/cut.ts';
import {
  decodeKeyspaceRecord,
  keyspaceOf,
} from '../../../data/metadata/keyspaces/keyspace-record.ts';
import type { Keyspace } from '../../../data/metadata/keyspaces/keyspace.ts';
import {
  bodyKey,
  bodyRecords,
  headRecords,
  unpackSchema,
} from '../../../data/schemas/pushes/schema-records.ts';
import { unfinishedKey } from '../../../data/schemas/pushes/unfinished-pushes.ts';
import type { RecordKind, Records } from '../../../data/metadata/system/system-records.ts';
import {
  apiKeyRecords,
  tenantRecords,
  type ApiKeyRecord,
  type TenantRecord,
} from '../../../security/tenancy/tenant-record.ts';
import { readPublished, type PublishedSchema } from './backup-schemas.ts';
import { readCells, scanCells } from './cell-scan.ts';

type Listed<R> = readonly { readonly key: string; readonly record: R }[];
type Kind<R extends object> = Pick<RecordKind<R>, 'name' | 'decode'>;

/** The system records that a backup contains. */
export interface BackupMetadata {
  readonly tenants: Listed<TenantRecord>;
  readonly apiKeys: Listed<ApiKeyRecord>;
  readonly keyspaces: readonly Keyspace[];
  readonly publishedOf: (tenant: string) => Promise<PublishedSchema>;
}

export async function readLiveMetadata(deployment: {
  readonly assembled: AssembledStore;
  readonly tenants: Records<TenantRecord>;
  readonly apiKeys: Records<ApiKeyRecord>;
}): Promise<BackupMetadata> {
  const { assembled } = deployment;
  return {
    tenants: await deployment.tenants.list(''),
    keyspaces: await assembled.directory.all(),
    apiKeys: await deployment.apiKeys.list(''),
    publishedOf: (tenant) => readPublished(assembled, tenant),
  };
}

const keyspaceRecords = { name: 'keyspaces', decode: decodeKeyspaceRecord };

/** The names of the system keyspaces that `readMetadataAt` reads. */
export const metadataKeyspaceNames = [
  tenantRecords,
  apiKeyRecords,
  keyspaceRecords,
  headRecords,
  bodyRecords,
].map(({ name }) => name);

export function systemKeyspace(
  { cluster }: Pick<AssembledStore, 'cluster'>,
  name: string,
): Keyspace {
  const keyspace = cluster.systemKeyspaces.find((candidate) => candidate.name === name);
  if (!keyspace) throw new Error(`the system keyspace "${name}" is not open`);
  return keyspace;
}

/** The results are valid only if the cut still covers `metadataKeyspaceNames` after they have been read. */
export async function readMetadataAt(cut: Cut, assembled: AssembledStore): Promise<BackupMetadata> {
  const sources = { replicas: cut.snapshots, clock: assembled.deps.clock };
  const read = async <R extends object>(kind: Kind<R>, keys?: string[]): Promise<Listed<R>> => {
    const view = cut.cluster.repairView(systemKeyspace(assembled, kind.name));
    const cells = keys ? readCells(view, keys, sources) : scanCells(view, sources);
    const listed: Listed<R>[number][] = [];
    for await (const { key, cell } of cells) {
      const record = kind.decode(cell);
      if (record) listed.push({ key, record });
    }
    return listed.sort((a, b) => (a.key < b.key ? -1 : 1));
  };
  const keyspaces = (await read(keyspaceRecords)).flatMap(({ key, record }) => {
    const slash = key.indexOf('/');
    return record.dropped ? [] : keyspaceOf(key.slice(0, slash), key.slice(slash + 1), record);
  });
  const byTenant = Map.groupBy(keyspaces, ({ tenant }) => tenant);
  const publishedOf = async (tenant: string): Promise<PublishedSchema> => {
    const [head] = await read(headRecords, [tenant]);
    const version = head?.record.version ?? 0;
    const [body] = version > 0 ? await read(bodyRecords, [bodyKey(tenant, version)]) : [];
    const unfinished = await read(bodyRecords, [unfinishedKey(tenant)]);
    return {
      schema: body ? unpackSchema(body.record) : null,
      keyspaces: byTenant.get(tenant) ?? [],
      isChanging: unfinished.length > 0,
    };
  };
  const [tenants, apiKeys] = [await read(tenantRecords), await read(apiKeyRecords)];
  return { tenants, apiKeys, keyspaces, publishedOf };
}
