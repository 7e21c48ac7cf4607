import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { RepairKeyspace } from '../anti-entropy/repair-keyspace.ts';
import { callTimeoutMs, pageRows, walkRing, type Chunk, type WalkOptions } from './walk.ts';

export interface CopyOptions extends WalkOptions {
  /** Called after each page with the keys and bytes copied, summed over the targets. */
  readonly onCopied: (keys: number, bytes: number) => void;
}

const pageBytes = 262_144;
const maxConcurrent = 4;

/**
 * Bulk-copies raw rows to the replicas that a keyspace's partitions are moving to.
 *
 * The copy is fast but incomplete, because it reads one source while writes continue. The anti-entropy pass that
 * follows fills the gaps.
 */
export async function copyRows(keyspace: RepairKeyspace, options: CopyOptions): Promise<void> {
  const all = Array.from({ length: keyspace.partitions }, (_, partition) => partition);
  if (all.every((partition) => keyspace.joiningReplicasOf(partition).length === 0)) return;
  const replicas = new Set(all.flatMap((partition) => keyspace.primariesOf(partition)));
  const visit = (chunk: Chunk): Promise<void> => copyChunk(keyspace, chunk, options);
  await walkRing(keyspace, [...replicas], visit, { ...options, maxConcurrent });
}

async function copyChunk(
  keyspace: RepairKeyspace,
  { partition, slice, rows }: Chunk,
  { clock, throttle, onCopied }: CopyOptions,
): Promise<void> {
  // A lost member is not among the primaries, and must not be filled.
  const primaries = keyspace.primariesOf(partition);
  const joining = keyspace
    .joiningReplicasOf(partition)
    .filter((replica) => primaries.includes(replica));
  const sources = primaries.filter((replica) => !joining.includes(replica));
  const source = sources.find(({ region }) => region === joining[0]?.region) ?? sources[0];
  if (!source) return;
  // Skip replicas that an earlier attempt already filled.
  const incomplete = joining.filter(
    (replica) => (rows.get(replica) ?? 0) < (rows.get(source) ?? 0),
  );
  if (incomplete.length === 0) return;
  for (let after: string | undefined; ;) {
    const startMs = clock.monotonicMs();
    const options = deadlineIn(clock, callTimeoutMs);
    const request = { ...slice, after, limit: pageRows, bytes: pageBytes };
    const page = await source.copyOut(request, options);
    if (page.count === 0) return;
    const inserted = await Promise.all(
      incomplete.map((replica) => replica.copyIn(page, { ...options, epoch: keyspace.epoch })),
    );
    onCopied(
      inserted.reduce((sum, count) => sum + count),
      page.bytes * incomplete.length,
    );
    // Throttle by bytes too: a few large rows cost as much as many small ones.
    const cost = Math.max(page.count, (pageRows * page.bytes) / pageBytes);
    await throttle(clock.monotonicMs() - startMs, cost);
    if (page.exhausted) return;
    after = page.last;
  }
}
