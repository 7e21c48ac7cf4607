import type { PartitionerName } from '../../replication/placement/partitioner.ts';
import { compareKeys } from '../../replication/placement/key-order.ts';
import type { HeldKeyspace, Holdings } from './holdings.ts';

/** Where the data is, as shown to operators. A size is null if it could not be measured. */
export interface StorageView {
  readonly replicas: readonly {
    readonly id: string;
    readonly bytes: number;
    readonly shareBytes: number;
  }[];
  readonly isComplete: boolean;
  /** The number of tenants that match the search. */
  readonly tenantCount: number;
  readonly tenants: readonly TenantStorage[];
}

interface Stored {
  readonly name: string;
  readonly bytes: number | null;
  readonly replicas: readonly string[];
}

interface TenantStorage extends Stored {
  readonly keyspaces: readonly KeyspaceStorage[];
}

interface KeyspaceStorage extends Stored {
  readonly partitioner: PartitionerName;
  readonly ranges: number;
}

export interface StorageQuery {
  /** A part of a tenant's name. */
  readonly search: string;
  readonly first: number;
}

/** Lists the largest tenants that match, by their public names. */
export function storageView(
  { keyspaces, stored, shares, isComplete }: Holdings,
  { search, first }: StorageQuery,
): StorageView {
  const byTenant = Map.groupBy(keyspaces.values(), ({ keyspace }) => keyspace.tenant);
  const tenants = [...byTenant].flatMap(([tenant, held]): TenantStorage[] => {
    const name = tenant.replace(/@.*/, '');
    if (name.startsWith('$') || !name.includes(search)) return [];
    const own = held.map(keyspaceStorage).sort(largestFirst);
    const isKnown = own.every(({ bytes }) => bytes !== null);
    const total = own.reduce((sum, { bytes }) => sum + (bytes ?? 0), 0);
    const replicas = [...new Set(own.flatMap((keyspace) => keyspace.replicas))].sort(compareKeys);
    return [{ name, bytes: isKnown ? total : null, replicas, keyspaces: own }];
  });
  return {
    replicas: [...stored].map(([id, bytes]) => ({
      ...{ id, bytes: Math.round(bytes), shareBytes: Math.round(shares.get(id) ?? 0) },
    })),
    isComplete,
    tenantCount: tenants.length,
    // A tenant whose name is the search itself must not be crowded out by larger ones.
    tenants: tenants
      .sort((a, b) => Number(b.name === search) - Number(a.name === search) || largestFirst(a, b))
      .slice(0, first),
  };
}

function keyspaceStorage(held: HeldKeyspace): KeyspaceStorage {
  const { keyspace, ranges, holders, bytes, hasArcs } = held;
  return {
    name: keyspace.name,
    partitioner: ranges.length > 0 ? 'RANGE' : hasArcs ? 'CONSISTENT_HASH' : 'MODULO_HASH',
    ranges: ranges.length,
    bytes: bytes === undefined ? null : Math.round(bytes),
    replicas: [...holders.keys()].sort(compareKeys),
  };
}

function largestFirst(a: Stored, b: Stored): number {
  return (b.bytes ?? 0) - (a.bytes ?? 0) || compareKeys(a.name, b.name);
}
