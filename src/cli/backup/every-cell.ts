import { emptyCell, type Cell } from '../../causality/cell.ts';
import { compareKeys } from '../../placement/key-order.ts';
import { majority } from '../../placement/quorum.ts';
import { tokenOf } from '../../placement/token.ts';
import { refIn, type RepairKeyspace } from '../../repair/anti-entropy/repair-keyspace.ts';
import { wholeRing } from '../../replica/buckets.ts';
import {
  ReplicaError,
  StaleTopology,
  type CallOptions,
  type Replica,
} from '../../replica/replica.ts';
import type { Clock } from '../../runtime/clock.ts';

export interface KeyedCell {
  readonly key: string;
  readonly cell: Cell;
}

/** How well the replicas that were read cover a keyspace. */
export interface Coverage {
  /** Replicas of the keyspace that could not be read. */
  readonly unavailable: readonly string[];
  readonly partitions: number;
  /** Partitions that may lack writes which a majority had acknowledged. */
  readonly incompletePartitions: number;
}

const callMs = 20_000;
const digestRows = 1_000;
const fillRows = 500;
/** Cells are read so many at a time: each may hold several values of a megabyte. */
const readRows = 100;

/**
 * Every cell of a keyspace, deletions included: what a majority of its replicas knows of it, joined. One key is as of
 * the moment at which it is read.
 *
 * All replicas tell their keys in the same order, so that they can be gone through side by side, and no more is held
 * than a page of each. `replicas`: those that respond. A replica that fails meanwhile is removed from the set.
 */
export async function* everyCell(
  keyspace: RepairKeyspace,
  replicas: Set<Replica>,
  clock: Clock,
): AsyncGenerator<KeyedCell, void, void> {
  let keys: string[] = [];
  for await (const key of keysOfAll(keyspace, replicas, clock)) {
    keys.push(key);
    if (keys.length < readRows) continue;
    yield* cellsOf(keyspace, keys, { replicas, clock });
    keys = [];
  }
  yield* cellsOf(keyspace, keys, { replicas, clock });
}

/** Checks for each partition whether the replicas that were read hold every write that a majority acknowledged. */
export function coverageOf(keyspace: RepairKeyspace, replicas: ReadonlySet<Replica>): Coverage {
  const { partitions } = keyspace;
  const read = new Set([...replicas].map(({ id }) => id));
  const unavailable = new Set<string>();
  let incompletePartitions = 0;
  for (let partition = 0; partition < partitions; partition += 1) {
    const primaries = keyspace.primariesOf(partition);
    const missing = primaries.filter(({ id }) => !read.has(id));
    for (const { id } of missing) unavailable.add(id);
    // A write is lost only if a whole majority is missing: with 2 copies, either one has it. A new copy that is
    // still being filled does not count towards that majority.
    const copies = primaries.length - keyspace.newcomersTo(partition).length;
    if (missing.length >= majority(copies)) incompletePartitions += 1;
  }
  return { unavailable: [...unavailable].sort(), partitions, incompletePartitions };
}

/** Removes a replica that failed from the set. Other errors end the backup. */
function giveUp(replica: Replica, replicas: Set<Replica>, error: unknown): void {
  if (!(error instanceof ReplicaError) || error instanceof StaleTopology) throw error;
  replicas.delete(replica);
}

async function* keysOfAll(
  keyspace: RepairKeyspace,
  replicas: Set<Replica>,
  clock: Clock,
): AsyncGenerator<string, void, void> {
  const streams = [...replicas].map(async function* (replica) {
    try {
      yield* keysOf(keyspace, replica, clock);
    } catch (error) {
      giveUp(replica, replicas, error);
    }
  });
  const heads = await Promise.all(streams.map((stream) => stream.next()));
  for (;;) {
    const keys = heads.flatMap(({ value }) => (typeof value === 'string' ? [value] : []));
    if (keys.length === 0) return;
    const first = keys.reduce((least, key) => (byToken(key, least) < 0 ? key : least));
    yield first;
    for (const [at, stream] of streams.entries())
      if (heads[at]?.value === first) heads[at] = await stream.next();
  }
}

async function* keysOf(
  { tenant, storageName }: RepairKeyspace,
  replica: Replica,
  clock: Clock,
): AsyncGenerator<string, void, void> {
  const scope = { tenant, storageName, tokens: [wholeRing], limit: digestRows };
  while ((await replica.fillTokens(fillRows, inTime(clock))) > 0);
  for (let after: string | undefined; ;) {
    const page = await replica.keyDigests({ ...scope, after }, inTime(clock));
    for (const { key } of page.keys) yield key;
    if (page.exhausted) return;
    after = page.keys.at(-1)?.key;
  }
}

/** The order in which replicas tell their keys. */
function byToken(a: string, b: string): number {
  return tokenOf(a) - tokenOf(b) || compareKeys(a, b);
}

async function* cellsOf(
  keyspace: RepairKeyspace,
  keys: readonly string[],
  { replicas, clock }: { readonly replicas: Set<Replica>; readonly clock: Clock },
): AsyncGenerator<KeyedCell, void, void> {
  const held = new Map(keys.map((key) => [key, emptyCell]));
  await Promise.all(
    [...replicas].map(async (replica) => {
      const own = keys.filter((key) =>
        keyspace.primariesOf(keyspace.partitionOf(key)).some(({ id }) => id === replica.id),
      );
      const refs = own.map((key) => refIn(keyspace, key));
      if (refs.length === 0) return;
      const stored = await replica.readMany(refs, inTime(clock)).catch((error: unknown) => {
        giveUp(replica, replicas, error);
        return [];
      });
      for (const [at, key] of own.entries()) {
        const known = held.get(key) ?? emptyCell;
        held.set(key, keyspace.convergence.join(known, stored[at]?.cell ?? emptyCell));
      }
    }),
  );
  for (const [key, cell] of held) if (cell.context.size > 0) yield { key, cell };
}

function inTime(clock: Clock): CallOptions {
  return { deadlineMs: clock.monotonicMs() + callMs };
}
