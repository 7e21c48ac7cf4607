import type { Change, ChangePosition } from '../../../replication/replica/change-source.ts';
import type { ResumePoint } from './feed-cursor.ts';

/** A change or gap that the hub dispatches to a subscription. */
export type FeedStep =
  | {
      readonly kind: 'change';
      readonly replica: string;
      readonly change: Change;
      readonly early: boolean;
    }
  | {
      readonly kind: 'gap';
      readonly replica: string;
      readonly reason: string;
      readonly position: ChangePosition;
    };

/**
 * A subscription's progress in one replica's log.
 *
 * In `waiting`, it has not joined the tail yet. In `catching`, it reads the log up to `target` and buffers live
 * changes. In `live`, it processes changes from the tail directly.
 */
export interface ReplicaProgress {
  state: 'waiting' | 'catching' | 'live';
  resumePoint: ResumePoint;
  target: ChangePosition | undefined;
  /** True if the buffer overflowed while catching up, so that another catch-up is needed. */
  overflowed: boolean;
  /** Whether the changes just before `resumePoint` have been loaded. */
  isWarmedUp: boolean;
}

/** The texts of `FeedGap.reason`. */
export const gapReasons: Readonly<Record<string, string>> = {
  trimmed: 'The change log no longer goes back that far.',
  incarnation: 'A replica was wiped, restored or moved, which reset its change log.',
  foreign: 'The cursor was issued by a cluster with different replicas.',
  region:
    'The cursor was issued at LOCAL_QUORUM in another region, which may hold different changes.',
  replaced: 'The keyspace was restored from a backup, or dropped and created again.',
  converted: 'The index now reads some values differently, which may change the result.',
  slow: 'The subscriber was too slow, so its queued events were dropped.',
  moved:
    'Data moved to other replicas. Changes that were not fully confirmed before the move are not delivered.',
  unread: 'A key changed, but too few replicas responded to read its current state.',
  unmerged: 'A read may have combined concurrent writes into a state that the feed cannot rebuild.',
  backlog: 'Too much changed in the keyspace for the live query to catch up.',
  expired: 'Entries of the live query may have expired.',
  repaired: 'A repair of the replicas may have changed some keys.',
  behind:
    'Older states may follow: a state that was already delivered may have been erased, or may exist only on a replica that is unavailable or no longer owns the key.',
};

export function initialProgress(resumePoint: ResumePoint): ReplicaProgress {
  return { state: 'waiting', resumePoint, target: undefined, overflowed: false, isWarmedUp: false };
}
