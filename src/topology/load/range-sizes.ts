import type { Cluster } from '../../consistency/cluster.ts';
import type { Keyspace } from '../../consistency/keyspaces/keyspace.ts';
import { compareKeys } from '../../placement/key-order.ts';
import { wholeRing } from '../../replica/buckets.ts';
import type { Clock } from '../../runtime/clock.ts';
import { holderOf, holdingOf, inGroups, weight } from '../holdings.ts';
import { separatorOf } from './judge-ranges.ts';

/** About how much a range has. */
export interface RangeSize {
  readonly keys: number;
  readonly bytes: number;
}
/** By the first key of each range of a keyspace. */
export type Sizes = ReadonlyMap<string, RangeSize>;

const callMs = 5_000;
/** So many keys tell where the middle is. */
const keysMax = 500;

interface Measured {
  readonly atMs: number;
  readonly sizes: Promise<Sizes>;
}

/** How large ranges are. Few rows are looked at, and what was found is remembered for a while. */
export class RangeSizes {
  readonly #parts: { readonly clock: Clock; readonly cluster: Cluster };
  readonly #known = new WeakMap<Keyspace, Measured>();

  constructor(parts: { clock: Clock; cluster: Cluster }) {
    this.#parts = parts;
  }

  /** At most so old. Errors: those of a replica that cannot be asked. */
  of(keyspace: Keyspace, ageMs: number): Promise<Sizes> {
    const nowMs = this.#parts.clock.monotonicMs();
    const known = this.#known.get(keyspace);
    if (known && nowMs - known.atMs <= ageMs) return known.sizes;
    const sizes = this.#measure(keyspace);
    this.#known.set(keyspace, { atMs: nowMs, sizes });
    sizes.catch(() => this.#known.delete(keyspace));
    return sizes;
  }

  /** What was found before says nothing of ranges that are cut in another way. */
  forget(keyspace: Keyspace): void {
    this.#known.delete(keyspace);
  }

  /** The key in the middle of a range, or one near it; undefined where there are too few. */
  async middleOf(
    keyspace: Keyspace,
    range: { readonly from: string; readonly to: string | undefined; readonly keys: number },
  ): Promise<string | undefined> {
    const { clock, cluster } = this.#parts;
    const { tenant, storageName } = keyspace;
    const view = cluster.repairView(keyspace);
    const holder = holderOf(cluster, view, range.from);
    const part = Math.max(1, Math.floor((2 * range.keys) / keysMax));
    const found = await holder?.keyDigests(
      {
        ...{ tenant, storageName, limit: keysMax },
        keys: { from: range.from, to: range.to },
        tokens: [{ from: 0, to: Math.ceil(wholeRing.to / part) }],
      },
      { deadlineMs: clock.monotonicMs() + callMs },
    );
    const keys = (found?.keys ?? []).map(({ key }) => key).sort(compareKeys);
    const middle = keys.length >> 1;
    const [before, key] = [keys[middle - 1], keys[middle]];
    return before === undefined || key === undefined ? undefined : separatorOf(before, key);
  }

  async #measure(keyspace: Keyspace): Promise<Sizes> {
    const view = this.#parts.cluster.repairView(keyspace);
    const { keys } = await holdingOf(this.#parts, keyspace);
    const measured = await inGroups(['', ...view.splitKeys], async (from) => {
      const count = Math.round(keys[view.partitionOf(from)] ?? 0);
      const bytes = count === 0 ? 0 : Math.round(count * (await weight(this.#parts, view, from)));
      return [from, { keys: count, bytes }] as const;
    });
    return new Map(measured);
  }
}
