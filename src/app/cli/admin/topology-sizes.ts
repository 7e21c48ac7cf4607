import type { StorageView } from '../../../data/topology/storage-view.ts';
import { stringFlag, type Flags } from '../args.ts';
import type { Action } from '../client/action.ts';
import { alignRight, formatTable } from '../output/table.ts';
import { formatBytes } from './topology-format.ts';

export function sizesAction(flags: Flags): Action<{ cluster: { storage: StorageView } }> {
  return {
    query: `query ($search: String) { cluster { storage(search: $search) {
      replicas { id bytes shareBytes } isComplete tenantCount
      tenants { name bytes replicas keyspaces { name partitioner ranges bytes replicas } } } } }`,
    variables: { search: stringFlag(flags, 'tenant') },
    format: ({ cluster }) => formatSizes(cluster.storage),
  };
}

function formatSizes({ replicas, tenants, tenantCount, isComplete }: StorageView): string {
  const replicaRows = replicas.map(({ id, bytes, shareBytes }) => [
    id,
    formatBytes(bytes),
    shareBytes === 0 ? '-' : `${Math.round((100 * bytes) / shareBytes)}%`,
  ]);
  const tenantRows = tenants.map(({ name, bytes, replicas: ids }) => [
    name,
    bytes === null ? '-' : formatBytes(bytes),
    ids.length === replicas.length ? 'all' : ids.join(','),
  ]);
  return [
    formatTable(['REPLICA', alignRight('SIZE'), alignRight('OF ITS SHARE')], replicaRows),
    '\n',
    formatTable(['TENANT', alignRight('SIZE'), 'REPLICAS'], tenantRows),
    tenantCount > tenants.length ? `… and ${tenantCount - tenants.length} more\n` : '',
    isComplete ? '' : '! Some keyspaces are left out, because their replicas did not respond.\n',
  ].join('');
}
