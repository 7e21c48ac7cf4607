import { emptyCell, type Cell } from '../../causality/cell.ts';
import { compareKeys } from '../../placement/key-order.ts';
import { tokenOf } from '../../placement/token.ts';
import { refIn, type RepairKeyspace } from '../../repair/anti-entropy/repair-keyspace.ts';
import { fullRing } from '../../replica/buckets.ts';
import { ReplicaError, StaleTopologyError, type Replica } from '../../replica/replica.ts';
import type { Clock } from '../../runtime/clock.ts';
import { deadlineIn } from '../../runtime/deadline.ts';

export interface KeyedCell {
  readonly key: string;
  readonly cell: Cell;
}

const callTimeoutMs = 20_000;
const digestPageSize = 1_000;
const fillPageSize = 500;
/** Keys per read. Kept small, because a cell may hold several values of a megabyte each. */
const readBatchSize = 100;

/**
 * Yields every cell of a keyspace, including tombstones, joined across `replicas`. Each key reflects the moment it is
 * read. A replica that fails is removed from `replicas`.
 *
 * All replicas list keys in the same order, so the scan is a k-way merge that holds one page per replica in memory.
 */
export async function* scanCells(
  keyspace: RepairKeyspace,
  replicas: Set<Replica>,
  clock: Clock,
): AsyncGenerator<KeyedCell, void, void> {
  let keys: string[] = [];
  for await (const key of mergeKeys(keyspace, replicas, clock)) {
    keys.push(key);
    if (keys.length < readBatchSize) continue;
    yield* readCells(keyspace, keys, { replicas, clock });
    keys = [];
  }
  yield* readCells(keyspace, keys, { replicas, clock });
}

/** Removes a failed replica from the set. Rethrows any other error, which aborts the backup. */
function dropFailedReplica(replica: Replica, replicas: Set<Replica>, error: unknown): void {
  if (!(error instanceof ReplicaError) || error instanceof StaleTopologyError) throw error;
  replicas.delete(replica);
}

async function* mergeKeys(
  keyspace: RepairKeyspace,
  replicas: Set<Replica>,
  clock: Clock,
): AsyncGenerator<string, void, void> {
  const streams = [...replicas].map(async function* (replica) {
    try {
      yield* listKeys(keyspace, replica, clock);
    } catch (error) {
      dropFailedReplica(replica, replicas, error);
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
  replica: Replica,
  clock: Clock,
): AsyncGenerator<string, void, void> {
  const scope = { tenant, storageName, tokens: [fullRing], limit: digestPageSize };
  while ((await replica.fillTokens(fillPageSize, deadlineIn(clock, callTimeoutMs))) > 0);
  for (let after: string | undefined; ;) {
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

async function* readCells(
  keyspace: RepairKeyspace,
  keys: readonly string[],
  { replicas, clock }: { readonly replicas: Set<Replica>; readonly clock: Clock },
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
