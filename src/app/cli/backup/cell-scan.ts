import { emptyCell, type Cell } from '../../../replication/causality/cell.ts';
import { compareKeys } from '../../../replication/placement/key-order.ts';
import { tokenOf } from '../../../replication/placement/token.ts';
import {
  refIn,
  type RepairKeyspace,
} from '../../../replication/repair/anti-entropy/repair-keyspace.ts';
import type { CellSource } from '../../../replication/replica/barrier.ts';
import { fullRing } from '../../../replication/replica/buckets.ts';
import {
  ReplicaError,
  StaleTopologyError,
  type Replica,
} from '../../../replication/replica/replica.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';

export interface KeyedCell {
  readonly key: string;
  readonly cell: Cell;
}

export interface ScanSources {
  /** Snapshots or live replicas. One that fails is removed. */
  readonly replicas: Set<CellSource>;
  readonly clock: Clock;
  /** The key after which a scan resumes. */
  readonly after?: string | undefined;
}

export const callTimeoutMs = 20_000;
const digestPageSize = 1_000;
const fillPageSize = 500;
/** Keys per read. Kept small, because a cell may hold several values of a megabyte each. */
const readBatchSize = 100;

/**
 * Yields every cell of a keyspace, including tombstones, joined across the sources. Call `fillTokens` first.
 *
 * All replicas list keys in the same order, so the scan is a k-way merge that holds one page per replica in memory.
 */
export async function* scanCells(
  keyspace: RepairKeyspace,
  sources: ScanSources,
): AsyncGenerator<KeyedCell, void, void> {
  let keys: string[] = [];
  for await (const key of mergeKeys(keyspace, sources)) {
    keys.push(key);
    if (keys.length < readBatchSize) continue;
    yield* readCells(keyspace, keys, sources);
    keys = [];
  }
  yield* readCells(keyspace, keys, sources);
}

/** Gives a token to the rows of the earliest releases, which a scan would miss. A replica that fails is removed. */
export async function fillTokens(replicas: Set<Replica>, clock: Clock): Promise<void> {
  const fill = async (replica: Replica): Promise<void> => {
    try {
      while ((await replica.fillTokens(fillPageSize, deadlineIn(clock, callTimeoutMs))) > 0);
    } catch (error) {
      dropFailedReplica(replica, replicas, error);
    }
  };
  await Promise.all([...replicas].map(fill));
}

/** Removes a failed replica from the set. Rethrows any other error, which aborts the backup. */
export function dropFailedReplica<Source>(
  replica: Source,
  replicas: Set<Source>,
  error: unknown,
): void {
  if (!(error instanceof ReplicaError) || error instanceof StaleTopologyError) throw error;
  replicas.delete(replica);
}

async function* mergeKeys(
  keyspace: RepairKeyspace,
  sources: ScanSources,
): AsyncGenerator<string, void, void> {
  const streams = [...sources.replicas].map(async function* (replica) {
    try {
      yield* listKeys(keyspace, replica, sources);
    } catch (error) {
      dropFailedReplica(replica, sources.replicas, error);
    }
  });
  const heads = await Promise.all(streams.map((stream) => stream.next()));
  for (;;) {
    const keys = heads.flatMap(({ value }) => (typeof value === 'string' ? [value] : []));
    if (keys.length === 0) return;
    const first = keys.reduce((smallest, key) =>
      compareByToken(key, smallest) < 0 ? key : smallest,
    );
    yield first;
    for (const [index, stream] of streams.entries())
      if (heads[index]?.value === first) heads[index] = await stream.next();
  }
}

async function* listKeys(
  { tenant, storageName }: RepairKeyspace,
  replica: CellSource,
  { clock, after: start }: ScanSources,
): AsyncGenerator<string, void, void> {
  const scope = { tenant, storageName, tokens: [fullRing], limit: digestPageSize };
  for (let after = start; ;) {
    const page = await replica.keyDigests({ ...scope, after }, deadlineIn(clock, callTimeoutMs));
    for (const { key } of page.keys) yield key;
    if (page.exhausted) return;
    after = page.keys.at(-1)?.key;
  }
}

/** Compares keys in the order in which replicas list them. */
function compareByToken(a: string, b: string): number {
  return tokenOf(a) - tokenOf(b) || compareKeys(a, b);
}

/** Yields the joined cells of those keys that exist. */
export async function* readCells(
  keyspace: RepairKeyspace,
  keys: readonly string[],
  { replicas, clock }: ScanSources,
): AsyncGenerator<KeyedCell, void, void> {
  const joined = new Map(keys.map((key) => [key, emptyCell]));
  await Promise.all(
    [...replicas].map(async (replica) => {
      const ownedKeys = keys.filter((key) =>
        keyspace.primariesOf(keyspace.partitionOf(key)).some(({ id }) => id === replica.id),
      );
      const refs = ownedKeys.map((key) => refIn(keyspace, key));
      if (refs.length === 0) return;
      const stored = await replica
        .readMany(refs, deadlineIn(clock, callTimeoutMs))
        .catch((error: unknown) => {
          dropFailedReplica(replica, replicas, error);
          return [];
        });
      for (const [index, key] of ownedKeys.entries()) {
        const previous = joined.get(key) ?? emptyCell;
        joined.set(key, keyspace.convergence.join(previous, stored[index]?.cell ?? emptyCell));
      }
    }),
  );
  for (const [key, cell] of joined) if (cell.context.size > 0) yield { key, cell };
}
