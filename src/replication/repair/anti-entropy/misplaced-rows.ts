import type { BucketDigest, TokenRange } from '../../replica/buckets.ts';
import type { CallOptions, Replica } from '../../replica/replica.ts';
import type { Log } from '../../../base/runtime/log.ts';
import { refIn, partitionSlice, type RepairKeyspace } from './repair-keyspace.ts';
import { keysAtOnce } from '../../../base/runtime/heap.ts';
import { resolveStaleCopy, type StaleCopy } from '../identity/stale-copy.ts';
import { joinInto } from '../join-into.ts';
import { untilDelivered } from '../hints/hint-settings.ts';
import type { RepairTally } from './repair-summary.ts';

export interface MisplacedRowsDeps {
  readonly log: Log;
}

interface Segment {
  readonly keyspace: RepairKeyspace;
  readonly tokens: TokenRange;
  readonly tally: RepairTally;
  readonly options: () => CallOptions;
}

type Digests = ReadonlyMap<Replica, ReadonlyMap<number, BucketDigest>>;

const pageKeys = keysAtOnce(256);
/** Limit per replica, partition and segment. */
const maxKeys = 500;

/**
 * Finds rows stored outside their partition's primaries. They arise when a gateway mints a sloppy write at a fallback
 * and dies before storing the hint. This class adds the missing hint, and `hint-delivery` then joins the row into the
 * primaries and removes it.
 *
 * A row that cannot be hinted counts as a failure. That blocks tombstone purging, because the row may predate a
 * deletion.
 */
export class MisplacedRows {
  readonly #deps: MisplacedRowsDeps;

  constructor(deps: MisplacedRowsDeps) {
    this.#deps = deps;
  }

  async addHints(
    digests: Digests,
    context: Segment & {
      /** Makes it a failure that rows are left for a later pass. */
      readonly mustFindAll?: boolean;
    },
  ): Promise<void> {
    const { keyspace, tally } = context;
    for (const { holder, partition } of foreignPartitions(keyspace, digests))
      await this.#addHintsAt(holder, { ...context, partition }).catch((error: unknown) =>
        tally.fail(holder.id, error, 1),
      );
  }

  /**
   * Removes the versions that are presumed purged from a restored replica's misplaced rows, as repair does for its own
   * keys. A copy from before a move has such rows, and they are delivered once it votes again.
   */
  async dropPurged(digests: Digests, context: Segment & { staleCopy: StaleCopy }): Promise<void> {
    const { keyspace, tokens, tally, options, staleCopy } = context;
    for (const { holder, partition } of foreignPartitions(keyspace, digests)) {
      if (holder.id !== staleCopy.replica) continue;
      const { tokens: sliceTokens, ...scope } = partitionSlice(keyspace, partition, tokens);
      const request = { ...scope, tokens: [sliceTokens], limit: pageKeys };
      try {
        for (let after: string | undefined; ;) {
          const { keys, exhausted } = await holder.keyDigests({ ...request, after }, options());
          await Promise.all(keys.map(({ key }) => dropPurgedFrom(holder, key, context)));
          if (exhausted) break;
          after = keys.at(-1)?.key;
        }
      } catch (error) {
        tally.fail(holder.id, error, 1);
      }
    }
  }

  /** Stores the hints on `holder` itself, addressed to the partition's first primary. */
  async #addHintsAt(
    holder: Replica,
    args: {
      keyspace: RepairKeyspace;
      tokens: TokenRange;
      options: () => CallOptions;
      partition: number;
      mustFindAll?: boolean;
    },
  ): Promise<void> {
    const { keyspace, tokens, options, partition, mustFindAll } = args;
    const [primary] = keyspace.primariesOf(partition);
    const { tokens: sliceTokens, ...scope } = partitionSlice(keyspace, partition, tokens);
    const request = { ...scope, tokens: [sliceTokens], after: undefined, limit: maxKeys };
    const { keys, exhausted } = await holder.keyDigests(request, options());
    let hinted = 0;
    for (const { key } of keys) {
      const ref = refIn(keyspace, key);
      if (!primary || (await holder.hasHintFor(ref, options()))) continue;
      const { cell, digest } = await holder.read(ref, options());
      if (digest === 0n) continue;
      const stamp = keyspace.convergence.stampOf(cell);
      const hint = {
        target: primary.id,
        ref,
        cell,
        stamp,
        epoch: keyspace.epoch,
        ttlMs: untilDelivered,
      };
      await holder.putHint(hint, options());
      hinted += 1;
    }
    if (hinted > 0)
      this.#deps.log.info(
        { replica: holder.id, keyspace: keyspace.name, rows: hinted },
        'found misplaced rows; stored hints to move them to their primaries',
      );
    if (mustFindAll && !exhausted)
      throw new Error(
        `it holds at least ${maxKeys} rows that belong on other replicas; repeat the repair once its hints are delivered`,
      );
  }
}

/** Returns the partitions of which a replica holds rows although it is no primary. */
function foreignPartitions(keyspace: RepairKeyspace, digests: Digests) {
  if (keyspace.isKeptByOldReplicas) return [];
  return [...digests].flatMap(([holder, buckets]) =>
    [...buckets].flatMap(([partition, { count }]) =>
      count > 0 && !keyspace.primariesOf(partition).some(({ id }) => id === holder.id)
        ? [{ holder, partition }]
        : [],
    ),
  );
}

async function dropPurgedFrom(
  holder: Replica,
  key: string,
  { keyspace, tally, options, staleCopy }: Segment & { staleCopy: StaleCopy },
): Promise<void> {
  const { convergence } = keyspace;
  const ref = refIn(keyspace, key);
  const guess = await holder.read(ref, options());
  const cells = new Map([[holder.id, guess.cell]]);
  // Only an old version needs the primaries.
  if (!resolveStaleCopy(cells, { staleCopy, convergence })) return;
  const primaries = keyspace.primariesOf(keyspace.partitionOf(key));
  await Promise.all(
    primaries.map(async (one) => cells.set(one.id, (await one.read(ref, options())).cell)),
  );
  const resolution = resolveStaleCopy(cells, { staleCopy, convergence });
  if (!resolution) return;
  const cell = resolution.kind === 'join' ? resolution.cells.at(-1) : undefined;
  if (cell) await joinInto(holder, { ref, cell, convergence, guess }, options());
  else if (!(await holder.collect(ref, guess.digest, options())))
    throw new Error('a row that belongs on other replicas changed during its removal');
  tally.removed += 1;
}
