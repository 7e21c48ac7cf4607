import { wholeRing } from '../../replica/buckets.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Clock } from '../../runtime/clock.ts';
import { bucketsOf, territoryOf, type RepairKeyspace } from '../anti-entropy/repair-keyspace.ts';

export interface CopyOptions {
  readonly clock: Clock;
  /** Waited for after each page, with how long that has taken: the time is left to requests. */
  readonly rest: (workedMs: number, rows: number) => Promise<void>;
  /** After each page: how much of it was new there. */
  readonly onCopied: (keys: number, bytes: number) => void;
}

const callMs = 20_000;
const pageRows = 1_000;
const pageBytes = 1_048_576;
/** So many partitions at a time: one alone would wait for its round trips. */
const atOnce = 4;

/**
 * Fills the replicas that a keyspace's partitions are being moved to, with rows as they are stored. Quick, and not
 * the whole truth: what only others hold, or what changes meanwhile, is joined by the comparison that follows.
 */
export async function copyRows(keyspace: RepairKeyspace, options: CopyOptions): Promise<void> {
  const all = Array.from({ length: keyspace.partitions }, (_, partition) => partition);
  const filled = new Map<Replica, Promise<ReadonlySet<number>>>();
  const left = all.flatMap((partition) => {
    const newcomers = keyspace.newcomersTo(partition);
    const [source] = keyspace.primariesOf(partition).filter((one) => !newcomers.includes(one));
    if (!source || newcomers.length === 0) return [];
    if (!filled.has(source)) {
      const found = partitionsIn(keyspace, source, options.clock);
      // Where another replica fails first, nothing waits for this one any more.
      found.catch(() => undefined);
      filled.set(source, found);
    }
    return [{ partition, source, newcomers }];
  });
  const work = async (): Promise<void> => {
    for (let next = left.shift(); next; next = left.shift())
      if ((await filled.get(next.source))?.has(next.partition))
        await copyPartition(keyspace, next, options);
  };
  await Promise.all(Array.from({ length: atOnce }, work));
}

/** In which partitions it holds anything: one question for all, since most keyspaces are small. */
async function partitionsIn(
  keyspace: RepairKeyspace,
  source: Replica,
  clock: Clock,
): Promise<ReadonlySet<number>> {
  const buckets = await source.bucketDigests(bucketsOf(keyspace, wholeRing), {
    deadlineMs: clock.monotonicMs() + callMs,
  });
  return new Set(buckets.keys());
}

async function copyPartition(
  keyspace: RepairKeyspace,
  what: { partition: number; source: Replica; newcomers: readonly Replica[] },
  { clock, rest, onCopied }: CopyOptions,
): Promise<void> {
  const { partition, source, newcomers } = what;
  const territory = territoryOf(keyspace, partition, wholeRing);
  const { epoch } = keyspace;
  for (let after: string | undefined; ;) {
    const startMs = clock.monotonicMs();
    const deadlineMs = startMs + callMs;
    const request = { ...territory, after, limit: pageRows, bytes: pageBytes };
    const rows = await source.copyOut(request, { deadlineMs });
    if (rows.count === 0) return;
    const taken = await Promise.all(
      newcomers.map((newcomer) => newcomer.copyIn(rows, { deadlineMs, epoch })),
    );
    onCopied(Math.max(...taken), rows.bytes);
    // A few large rows weigh as much as many small ones.
    await rest(
      clock.monotonicMs() - startMs,
      Math.max(rows.count, (pageRows * rows.bytes) / pageBytes),
    );
    if (rows.exhausted) return;
    after = rows.last;
  }
}
