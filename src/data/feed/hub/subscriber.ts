import type { Change, ChangePosition } from '../../../replication/replica/change-source.ts';
import type { Holders } from '../keyspaces/holders.ts';
import type { Selector } from '../selector.ts';

/** The hub's view of a subscription. It joins the tail of each of its replicas separately, at the end of a window. */
export interface Subscriber {
  readonly selector: Selector;
  /** Call `Hub.relocate` after they have changed. */
  readonly holders: Pick<Holders, 'replicas' | 'former' | 'of'>;
  /**
   * Called when the subscriber joins the replica's tail, and again after each `Hub.rejoin`. Every change after
   * `position` will be delivered.
   */
  onJoined(replica: string, position: ChangePosition): void;
  /** If `early` is true, the change is ahead of its log order and does not advance the position. */
  deliver(replica: string, change: Change, early: boolean): void;
  /**
   * Called after each window of a former holder's log, once every change from before the move has been dispatched. The
   * subscriber leaves that replica when it has handled them.
   */
  onFormerLogRead(replica: string): void;
  /** Called when the tail of one of its replicas has failed. */
  onTailLost(): void;
  /** Called when part of the replica's log is missing. Changes continue from `position`. */
  onGap(replica: string, reason: string, position: ChangePosition): void;
}
