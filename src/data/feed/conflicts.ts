import { LRUCache } from 'lru-cache';
import { tokenOf } from '../../replication/placement/token.ts';
import { mayContain, setBit } from '../../replication/replica/key-bloom-filter.ts';
import { isInConflict } from '../service/entry.ts';
import type { ChangeEvent } from './change-event.ts';

/** Beyond this limit the oldest keys move to a Bloom filter, which also lets some other keys' changes through. */
const maxTrackedKeys = 10_000;
const filterBytes = 65_536;

/**
 * Filters a feed that starts with a snapshot down to keys that are in conflict or have just stopped being in conflict.
 * Bookmarks and gaps pass through.
 */
export function filterConflicts(
  changes: AsyncIterableIterator<ChangeEvent>,
): AsyncIterableIterator<ChangeEvent> {
  let evicted: Uint8Array | undefined;
  // Unlike `max`, `maxSize` does not allocate every slot for each subscription.
  const conflicted = new LRUCache<string, true>({
    maxSize: maxTrackedKeys,
    sizeCalculation: () => 1,
    dispose(_, key, reason) {
      if (reason === 'evict') setBit((evicted ??= new Uint8Array(filterBytes)), tokenOf(key));
    },
  });
  const shouldEmit = (event: ChangeEvent): boolean => {
    if (event.__typename !== 'EntryChanged') return true;
    const { entry } = event;
    if (isInConflict(entry)) conflicted.set(entry.key, true);
    else if (!conflicted.delete(entry.key))
      return !!evicted && mayContain(evicted, tokenOf(entry.key));
    return true;
  };
  const conflicts: AsyncIterableIterator<ChangeEvent> = {
    [Symbol.asyncIterator]: () => conflicts,
    async next() {
      for (;;) {
        const result = await changes.next();
        if (result.done === true || shouldEmit(result.value)) return result;
      }
    },
    // Also releases the subscription while `next()` is pending.
    return: async () => (await changes.return?.()) ?? { done: true, value: undefined },
  };
  return conflicts;
}
