import type { BucketDigest, TokenRange } from '../../replica/buckets.ts';
import type { CallOptions, Replica } from '../../replica/replica.ts';
import type { Log } from '../../../base/runtime/log.ts';
import { refIn, partitionSlice, type RepairKeyspace } from './repair-keyspace.ts';
import { untilDelivered } from '../hints/hint-settings.ts';
import type { RepairTally } from './repair-summary.ts';

export interface MisplacedRowsDeps {
  readonly log: Log;
}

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
    digests: ReadonlyMap<Replica, ReadonlyMap<number, BucketDigest>>,
    context: {
      readonly keyspace: RepairKeyspace;
      readonly tokens: TokenRange;
      readonly tally: RepairTally;
      readonly options: () => CallOptions;
      /** Makes it a failure that rows are left for a later pass. */
      readonly mustFindAll?: boolean;
    },
  ): Promise<void> {
    const { keyspace, tally } = context;
    if (keyspace.isKeptByOldReplicas) return;
    for (const [replica, buckets] of digests) {
      const foreign = [...buckets].filter(
        ([partition, { count }]) =>
          count > 0 && !keyspace.primariesOf(partition).some(({ id }) => id === replica.id),
      );
      for (const [partition] of foreign) {
        const args = { ...context, partition };
        await this.#addHintsAt(replica, args).catch((error: unknown) =>
          tally.fail(replica.id, error, 1),
        );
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
