import type { Cell } from '../../../replication/causality/cell.ts';
import { StoreError } from '../../../base/errors.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { Log } from '../../../base/runtime/log.ts';
import type { BookmarkScheduler } from './bookmarks.ts';
import type { FeedCursor } from '../resume/feed-cursor.ts';
import type { ChangeEvent } from '../change-event.ts';
import type { FeedMemory } from '../feed-memory.ts';
import type { QueueItem } from './event-queue.ts';
import type { Hub } from '../hub/hub.ts';
import type { HolderChange, Holders } from '../keyspaces/holders.ts';
import type { SeenKeys } from '../dedup/seen-keys.ts';
import type { Selector } from '../selector.ts';

/** A report, and the state that the subscriber has after it. */
export interface Joining {
  readonly reported: Cell;
  readonly sent: Cell;
  /** A cursor that leads back to the report, if there is one. */
  readonly before: FeedCursor | undefined;
}

/** One subscription's part of `UnjoinedKeys`. */
export interface OwnJoins {
  /** Returns false if too many keys are waiting. */
  track(key: string, joining: Joining): boolean;
  /** Makes a resume from the cursor read the waiting keys, or start with a gap. The subscriber has no write after `newestUs`. */
  holdBack(cursor: FeedCursor, newestUs: number): FeedCursor;
}

/** A change of one key. */
export type Update =
  | {
      readonly kind: 'changed';
      readonly key: string;
      readonly cell: Cell;
      readonly confirmedBy: number;
      /** Marks an expiry event. The entry is shown as expired even if this gateway's clock is behind. */
      readonly expired?: true;
      /** The time at which the entry is shown, in ms since 1970. Default: when the client consumes the message. */
      readonly atMs?: number;
    }
  | {
      readonly kind: 'left';
      readonly key: string;
      /** See `skipped` in `ChangeEvent`. */
      readonly skipped?: Cell;
      readonly transaction?: string;
      readonly isUncertain?: true;
    };

/** A subscription's output, before it is converted to an API event. */
export type FeedMessage =
  | (Update & { readonly cursor: FeedCursor; readonly requestGap?: () => void })
  | { readonly kind: 'bookmark'; readonly cursor: FeedCursor; readonly isStalled?: boolean }
  | { readonly kind: 'gap'; readonly cursor: FeedCursor; readonly reason: string };

/** The options that say where and when a subscription reads. */
export interface CommonOptions {
  readonly hub: Hub;
  readonly holders: Pick<Holders, 'replicas' | 'former' | 'of' | 'release'>;
  readonly memory?: FeedMemory;
  readonly clock: Clock;
  readonly log: Log;
  readonly bookmarks: BookmarkScheduler;
  /** The cursor to resume from. Undefined starts at the current time. */
  readonly after: FeedCursor | undefined;
  readonly subscribedAtMs: number;
  readonly epoch: () => number;
  /** Whether any of the selected keys may have moved to other replicas since that epoch. */
  readonly hasMovedSince: (epoch: number) => boolean;
  /** True if the logs that the subscription reads have every change since its cursor, wherever the keys have moved. */
  readonly readsFormerLogs: boolean;
  /** Set if the subscriber has been following another generation of the keyspace, or another form of its index. */
  readonly replacement: Replacement | undefined;
  /** The key of `gapReasons` for a cursor that has none of the subscription's replicas. Default: `foreign`. */
  readonly foreignGap?: 'region' | undefined;
  /** Whether the directory no longer has this generation of the keyspace. */
  readonly isDropped: () => Promise<boolean>;
  /** Whether enough replicas respond to deliver every change at the subscription's level. */
  readonly reachesEnough: () => boolean;
}

export interface LookupResult {
  readonly cell: Cell;
  /** False if the client may have a later state. */
  readonly isComplete: boolean;
}

/** Returns the key of `gapReasons` for the gap with which a subscription must start, if any. */
export function openingGap(
  options: CommonOptions & { readonly selector: Selector },
): string | undefined {
  const { holders, after, replacement, hasMovedSince, foreignGap = 'foreign' } = options;
  if (replacement) return replacement;
  if (!after) return undefined;
  if ((after.staleAtMs ?? Infinity) <= options.clock.nowMs())
    return options.selector.selections ? 'expired' : 'repaired';
  if (!options.readsFormerLogs && hasMovedSince(after.epoch)) return 'moved';
  return holders.replicas.some((replica) => after.points.has(replica)) ? undefined : foreignGap;
}

export type Replacement = 'replaced' | 'converted';

/** The effect of a new topology on one subscription. */
export interface Relocation extends HolderChange {
  /** True if the logs of its replicas may lack changes, or reports that confirm them. */
  readonly needsGap: boolean;
}

/** `T` is the type of the API event. */
export interface SubscriptionOptions<T> extends CommonOptions {
  readonly selector: Selector;
  readonly seen: SeenKeys;
  /** See `ChangesArguments.reportsSkipped`. */
  readonly reportsSkipped?: boolean | 'once' | undefined;
  /** See `ChangesArguments.onLogged`. */
  readonly onLogged?: ((key: string, cell: Cell, hasEvent: boolean) => void) | undefined;
  /** True if access rules decide which events the subscriber gets. */
  readonly mayHideKeys: boolean;
  /** Set at ONE, if a retry can be minted twice. */
  readonly unjoined?: OwnJoins | undefined;
  readonly limits: SubscriptionLimits;
  /** Called when the client consumes the message. `seenMs` is when the message was queued, in monotonic time. */
  readonly toEvent: (message: FeedMessage, seenMs?: number) => T | Promise<T>;
  /** Reads a key's current state. `reported` is the state that a replica has logged. */
  readonly lookup: (key: string, reported: Cell) => Promise<LookupResult>;
  /** Yields the entries to send first, in pages. Undefined if no snapshot was requested. */
  readonly snapshot: (() => AsyncIterable<readonly SnapshotEntry[]>) | undefined;
}

export interface SubscriptionLimits {
  readonly queueEvents: number;
  readonly queueChars: number;
  /** How much of the log before the resume point the warm-up reads. */
  readonly warmUpWindowMs: number;
  /** How long a resumed subscription waits for the warm-up of all replicas before it continues without them. */
  readonly warmUpTimeoutMs: number;
  /** A live query sends a gap instead of reading more rows than this from one log. */
  readonly maxCatchUpRows: number;
  readonly retentionMs: number;
  /** The allowance for clock skew in comparisons between two clocks. */
  readonly skewMs: number;
}

export interface SnapshotEntry {
  readonly key: string;
  readonly cell: Cell;
  readonly confirmedBy: number;
}

const overhead = 100;

export function toQueueItem<T>(message: FeedMessage, create: QueueItem<T>['create']): QueueItem<T> {
  const cell =
    message.kind === 'changed' ? message.cell : message.kind === 'left' && message.skipped;
  return cell ? { create, size: cellSize(cell), cells: [cell] } : { create, size: overhead };
}

export function eventSize(event: ChangeEvent): number {
  return event.__typename === 'EntryChanged' ? cellSize({ siblings: event.entry.live }) : overhead;
}

/** Estimates a cell's memory use, in UTF-16 code units. */
export function cellSize({ siblings }: Pick<Cell, 'siblings'>): number {
  return siblings.reduce((sum, { value }) => sum + (value?.length ?? 0), overhead);
}

export function catchUpOverloaded(): StoreError {
  return new StoreError(
    'OVERLOADED',
    'Too many subscriptions are catching up on this gateway. Subscribe again with your last cursor as "after".',
    { retryAfterMs: 1_000 },
  );
}
