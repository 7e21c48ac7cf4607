import { prefixBounds, type KeyBounds } from '../../../replication/placement/key-bounds.ts';
import { compareKeys } from '../../../replication/placement/key-order.ts';
import { detached } from '../../../base/runtime/detached.ts';
import { maxWatchMs } from './moment.ts';

/** The keys that a read can return: a list of them, or a range. */
export type ReadScope = readonly string[] | KeyBounds;

/** The prefixes of some partitions. Undefined stands for the whole keyspace. */
export type Partitions = ReadonlySet<string> | undefined;

/** Bounds the size of a poll. With more partitions in use, the whole keyspace is followed. */
const maxPartitions = 256;
/** The form of `partitionPrefix`. Any key that starts like this can be treated as part of a partition. */
const prefixPattern = /^[\da-f]{8}-/;

/** Returns the partitions that hold all keys of a read. */
export function partitionsOf(scope: ReadScope): Partitions {
  const prefixes = new Set<string>();
  for (const part of 'length' in scope ? scope : [scope]) {
    const prefix = typeof part === 'string' ? prefixPattern.exec(part)?.[0] : commonPrefix(part);
    if (prefix === undefined) return undefined;
    prefixes.add(prefix);
  }
  return prefixes;
}

function commonPrefix({ from = '', to }: KeyBounds): string | undefined {
  const prefix = prefixPattern.exec(from)?.[0];
  if (prefix === undefined || to === undefined) return undefined;
  return compareKeys(to, prefixBounds(prefix).to ?? '') <= 0 ? prefix : undefined;
}

export function includesAll(followed: Partitions, wanted: Partitions): boolean {
  return !followed || (wanted?.values().every((prefix) => followed.has(prefix)) ?? false);
}

/** The part of one keyspace that polls must report: whatever a read has asked for within `maxWatchMs`. */
export class FollowedPartitions {
  /** When each prefix was last asked for, in monotonic time. The oldest is first. */
  readonly #askedMs = new Map<string, number>();
  #wholeAskedMs = -Infinity;
  /** Polls in flight keep this set, so it is replaced instead of changed. */
  #current: Partitions;

  add(prefixes: Partitions, nowMs: number): void {
    const askedMs = this.#askedMs;
    this.#expire(nowMs);
    const added = [...(prefixes ?? [])].filter((prefix) => !askedMs.has(prefix)).length;
    if (!prefixes || askedMs.size + added > maxPartitions) {
      this.#wholeAskedMs = nowMs;
      return;
    }
    if (added > 0) this.#current = undefined;
    for (const prefix of prefixes) {
      askedMs.delete(prefix);
      askedMs.set(detached(prefix), nowMs);
    }
  }

  at(nowMs: number): Partitions {
    if (nowMs - this.#wholeAskedMs < maxWatchMs) return undefined;
    this.#expire(nowMs);
    return (this.#current ??= new Set(this.#askedMs.keys()));
  }

  #expire(nowMs: number): void {
    for (const [prefix, askedMs] of this.#askedMs) {
      if (nowMs - askedMs < maxWatchMs) return;
      this.#askedMs.delete(prefix);
      this.#current = undefined;
    }
  }
}
