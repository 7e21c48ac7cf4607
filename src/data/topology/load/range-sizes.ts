import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { compareKeys } from '../../../replication/placement/key-order.ts';
import { fullRing } from '../../../replication/replica/buckets.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import {
  holderOf,
  estimateKeyspaceSize,
  mapLimited,
  estimateBytesPerKey,
} from '../keyspace-sizes.ts';
import { shortestSeparator } from './balancing-policy.ts';

export interface RangeSize {
  readonly keys: number;
  readonly bytes: number;
}
/** Sizes by range start key. */
export type SizesByRange = ReadonlyMap<string, RangeSize>;

const callTimeoutMs = 5_000;
const maxSampledKeys = 500;

interface CachedSizes {
  readonly atMs: number;
  readonly sizes: Promise<SizesByRange>;
}

/** Estimates range sizes by sampling, and caches the results. */
export class RangeSizes {
  readonly #deps: { readonly clock: Clock; readonly cluster: Cluster };
  readonly #cache = new WeakMap<Keyspace, CachedSizes>();

  constructor(deps: { clock: Clock; cluster: Cluster }) {
    this.#deps = deps;
  }

  /** Returns sizes measured at most `maxAgeMs` ago. Rejects if a replica does not respond. */
  of(keyspace: Keyspace, maxAgeMs: number): Promise<SizesByRange> {
    const nowMs = this.#deps.clock.monotonicMs();
    const cached = this.#cache.get(keyspace);
    if (cached && nowMs - cached.atMs <= maxAgeMs) return cached.sizes;
    const sizes = this.#measure(keyspace);
    this.#cache.set(keyspace, { atMs: nowMs, sizes });
    sizes.catch(() => this.#cache.delete(keyspace));
    return sizes;
  }

  /** Call it after a range change. */
  invalidate(keyspace: Keyspace): void {
    this.#cache.delete(keyspace);
  }

  /** Returns a key near the middle of a range, or undefined if it has too few keys. */
  async findMiddleKey(
    keyspace: Keyspace,
    range: { readonly from: string; readonly to: string | undefined; readonly keys: number },
  ): Promise<string | undefined> {
    const { clock, cluster } = this.#deps;
    const { tenant, storageName } = keyspace;
    const view = cluster.repairView(keyspace);
    const holder = holderOf(cluster, view, range.from);
    const divisor = Math.max(1, Math.floor((2 * range.keys) / maxSampledKeys));
    const page = await holder?.keyDigests(
      {
        ...{ tenant, storageName, limit: maxSampledKeys },
        keys: { from: range.from, to: range.to },
        tokens: [{ from: 0, to: Math.ceil(fullRing.to / divisor) }],
      },
      deadlineIn(clock, callTimeoutMs),
    );
    const keys = (page?.keys ?? []).map(({ key }) => key).sort(compareKeys);
    const middle = keys.length >> 1;
    const [before, key] = [keys[middle - 1], keys[middle]];
    return before === undefined || key === undefined ? undefined : shortestSeparator(before, key);
  }

  async #measure(keyspace: Keyspace): Promise<SizesByRange> {
    const view = this.#deps.cluster.repairView(keyspace);
    const { keys } = await estimateKeyspaceSize(this.#deps, keyspace);
    const measured = await mapLimited(['', ...view.splitKeys], async (from) => {
      const count = Math.round(keys[view.partitionOf(from)] ?? 0);
      const bytes =
        count === 0 ? 0 : Math.round(count * (await estimateBytesPerKey(this.#deps, view, from)));
      return [from, { keys: count, bytes }] as const;
    });
    return new Map(measured);
  }
}
