import type { KeyDigestPage, KeyRequest } from '../../replica/digest-source.ts';
import type { CallOptions, Replica } from '../../replica/replica.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import { refIn, type RepairKeyspace } from '../anti-entropy/repair-keyspace.ts';
import { joinInto } from '../join-into.ts';
import { callTimeoutMs, pageRows, walkRing, type Chunk, type WalkOptions } from './walk.ts';

const fillBatchSize = 500;
/** A chunk takes three round trips to each holder, however few rows it has. */
const maxConcurrent = 16;

/**
 * Clears the rows that members hold for partitions they no longer own. Returns the IDs of members that still hold some,
 * because a row changed meanwhile or a primary rejected it.
 *
 * Invariant: a row is cleared only after every primary of its key has merged its exact contents. The row records the
 * handover (see `actorOf`), so the replica can safely own the key again later.
 */
export async function handOver(
  keyspace: RepairKeyspace,
  members: readonly Replica[],
  options: WalkOptions,
): Promise<readonly string[]> {
  const fill = async (member: Replica): Promise<void> => {
    while ((await member.fillTokens(fillBatchSize, deadlineIn(options.clock, callTimeoutMs))) > 0);
  };
  await Promise.all(members.map(fill));
  const unfinished = new Set<string>();
  const visit = async (chunk: Chunk): Promise<void> => {
    const primaries = keyspace.primariesOf(chunk.partition);
    for (const holder of chunk.rows.keys()) {
      if (primaries.some(({ id }) => id === holder.id)) continue;
      const isClear = await clearChunk({ keyspace, holder, primaries }, chunk, options);
      if (!isClear) unfinished.add(holder.id);
    }
  };
  await walkRing(keyspace, members, visit, { ...options, maxConcurrent });
  return [...unfinished];
}

interface HandoverContext {
  readonly keyspace: RepairKeyspace;
  readonly holder: Replica;
  readonly primaries: readonly Replica[];
}

type Row = KeyDigestPage['keys'][number];

/** Returns true if the holder has no rows left in the chunk. */
async function clearChunk(
  context: HandoverContext,
  { slice: { tokens, ...scope } }: Chunk,
  { clock, throttle }: WalkOptions,
): Promise<boolean> {
  const { keyspace, holder, primaries } = context;
  let isClear = true;
  for (let after: string | undefined; ;) {
    const startMs = clock.monotonicMs();
    const options = deadlineIn(clock, callTimeoutMs);
    const request = { ...scope, tokens: [tokens], after, limit: pageRows };
    const { keys: rows, exhausted } = await holder.keyDigests(request, options);
    const listed = await Promise.all(
      primaries.map((primary) => fetchDigests(primary, { keyspace, request, rows }, options)),
    );
    const emptied = await Promise.all(
      rows.map((row) => {
        const differing = primaries.filter(
          (_, index) => listed[index]?.get(row.key) !== row.digest,
        );
        return handOverRow({ ...context, primaries: differing }, row, options);
      }),
    );
    isClear &&= emptied.every(Boolean);
    await throttle(clock.monotonicMs() - startMs, rows.length);
    if (exhausted) return isClear;
    after = rows.at(-1)?.key;
  }
}

/**
 * Returns a primary's digests for `rows`. Listing the same page is cheapest, but that page ends early if the primary
 * has more keys, so the rest are read by key.
 */
async function fetchDigests(
  primary: Replica,
  {
    keyspace,
    request,
    rows,
  }: { keyspace: RepairKeyspace; request: KeyRequest; rows: readonly Row[] },
  options: CallOptions,
): Promise<ReadonlyMap<string, bigint>> {
  const { keys, exhausted } = await primary.keyDigests(request, options);
  const digests = new Map(keys.map(({ key, digest }) => [key, digest]));
  const unlisted = rows
    .filter(({ key }) => !digests.has(key))
    .map(({ key }) => refIn(keyspace, key));
  if (exhausted || unlisted.length === 0) return digests;
  const fetched = await primary.readDigests(unlisted, options);
  unlisted.forEach(({ key }, index) => digests.set(key, fetched[index]?.digest ?? 0n));
  return digests;
}

/** Merges the row into `primaries` and then clears it. Returns true if both steps succeeded. */
async function handOverRow(
  { keyspace, holder, primaries }: HandoverContext,
  { key, digest }: Row,
  options: CallOptions,
): Promise<boolean> {
  const ref = refIn(keyspace, key);
  if (primaries.length > 0) {
    const { cell, digest: currentDigest } = await holder.read(ref, options);
    if (currentDigest !== digest) return false;
    const request = { ref, cell, convergence: keyspace.convergence };
    const joined = await Promise.all(
      primaries.map((primary) => joinInto(primary, request, options)),
    );
    const rejection = joined.find((outcome) => outcome.status === 'refused');
    if (rejection) {
      // The primary has promised a later ballot (rule A). If its proposer died, only a new round unblocks the row. The
      // next pass retries it.
      await keyspace.settle?.(key, rejection.promised).catch(() => undefined);
      return false;
    }
  }
  return holder.collect(ref, digest, { ...options, isHandedOver: true });
}
