/** Finds the changes that the logs did not show, by reading each member's own rows, including its tombstones. */
import { hash } from 'node:crypto';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import { keysAtOnce } from '../../../base/runtime/heap.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import { fullRing } from '../../../replication/replica/buckets.ts';
import type { Change } from '../../../replication/replica/change-source.ts';
import { ReplicaError, type Replica } from '../../../replication/replica/replica.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import { partOfTopology } from '../../metadata/cluster/placements.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { Coverage } from './trigger-records.ts';

export type ScanPosition = NonNullable<Coverage['scan']>;

interface ScanDeps {
  readonly coordinator: Pick<Deps, 'clock'>;
  readonly cluster: Cluster;
}

export interface ScanPage {
  readonly rows: readonly Pick<Change, 'key' | 'cell'>[];
  /** Undefined after the last page. It is the given object if no replica has responded. */
  readonly next: ScanPosition | undefined;
}

const pageKeys = keysAtOnce(200);
const timeoutMs = 5_000;

export function startOfScan({ topology }: Cluster, keyspace: Keyspace): ScanPosition {
  const layout = hash('sha1', JSON.stringify(partOfTopology(topology, keyspace)), 'base64');
  return { layout, after: {} };
}

/** Reads a page of the first member that has more and responds. The scan ends only when every member has. */
export async function scanPage(
  deps: ScanDeps,
  keyspace: Keyspace,
  position: ScanPosition,
): Promise<ScanPage> {
  const { members, unconfigured } = deps.cluster;
  const unfinished = members.filter(({ id }) => position.after[id] !== true);
  if (unfinished.length + unconfigured.length === 0) {
    // A move copies rows without logging them, possibly to a member that was scanned before.
    const start = startOfScan(deps.cluster, keyspace);
    return { rows: [], next: start.layout === position.layout ? undefined : start };
  }
  for (const replica of unfinished.filter(({ state }) => state !== 'DOWN')) {
    try {
      const { rows, last } = await readRows(deps, replica, keyspace, position);
      return { rows, next: { ...position, after: { ...position.after, [replica.id]: last } } };
    } catch (error) {
      if (!(error instanceof ReplicaError)) throw error;
    }
  }
  return { rows: [], next: position };
}

async function readRows(
  { coordinator }: ScanDeps,
  replica: Replica,
  { tenant, storageName }: Keyspace,
  position: ScanPosition,
) {
  const options = deadlineIn(coordinator.clock, timeoutMs);
  const after = position.after[replica.id] as string | undefined;
  const request = { tenant, storageName, tokens: [fullRing], after, limit: pageKeys };
  const { keys, exhausted } = await replica.keyDigests(request, options);
  const refs = keys.map(({ key }) => ({ tenant, storageName, key }));
  const cells = refs.length > 0 ? await replica.readMany(refs, options) : [];
  const rows = cells.map(({ cell }, at) => ({ key: keys[at]?.key ?? '', cell }));
  return { rows, last: (exhausted ? undefined : keys.at(-1)?.key) ?? (true as const) };
}
