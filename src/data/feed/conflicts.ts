import { LRUCache } from 'lru-cache';
import { isInConflict } from '../service/entry.ts';
import type { ChangeEvent } from './change-event.ts';

/** Beyond this limit the oldest keys are evicted, and the end of their conflicts is not reported. */
const maxTrackedKeys = 10_000;

/**
 * Filters a feed that starts with a snapshot down to keys that are in conflict or have just stopped being in conflict.
 * Bookmarks and gaps pass through.
 */
export function filterConflicts(
  changes: AsyncIterableIterator<ChangeEvent>,
): AsyncIterableIterator<ChangeEvent> {
  // Unlike `max`, `maxSize` does not allocate every slot for each subscription.
  const conflicted = new LRUCache<string, true>({
    maxSize: maxTrackedKeys,
    sizeCalculation: () => 1,
  });
  const shouldEmit = (event: ChangeEvent): boolean => {
    if (event.__typename !== 'EntryChanged') return true;
    const { entry } = event;
    if (!isInConflict(entry)) return conflicted.delete(entry.key);
    conflicted.set(entry.key, true);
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
