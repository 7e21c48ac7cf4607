import type { ConsistencyOptions } from '../../service/store.ts';
import type { FeedReadLevel } from './feed-level.ts';

/**
 * Returns the options of a read by the feed. The read finishes the committed transactions that it meets, so that every
 * state it returns is also in the logs (docs/internals/change-feed.md).
 */
export function readOptions(level: FeedReadLevel, timeoutMs?: number): ConsistencyOptions {
  return { level, timeoutMs, finishesIntents: true };
}
