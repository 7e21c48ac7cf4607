import type { ChangePosition } from '../../../replication/replica/change-source.ts';
import type { HolderChange } from '../keyspaces/holders.ts';
import type { FeedCursor, ResumePoint } from './feed-cursor.ts';
import { initialProgress, type ReplicaProgress, type FeedStep } from './replica-progress.ts';

export class ProgressTracker {
  readonly #progress = new Map<string, ReplicaProgress>();
  readonly #after: FeedCursor | undefined;
  readonly #startMs: number;
  #horizonUs: number;

  constructor(after: FeedCursor | undefined, startMs: number) {
    this.#after = after;
    this.#startMs = startMs;
    this.#horizonUs = after?.horizonUs ?? 0;
  }

  /** The creation time of the resumed cursor, or the start time of a new subscription. */
  get createdAtMs(): number {
    return this.#after?.createdAtMs ?? this.#startMs;
  }

  get(replica: string): ReplicaProgress {
    const existing = this.#progress.get(replica);
    if (existing) return existing;
    const point = this.#after?.points.get(replica) ?? { sinceMs: this.createdAtMs };
    return this.#store(replica, initialProgress(point));
  }

  /** Starts a new subscription at the tail's position, with nothing to catch up on. */
  startAt(replica: string, position: ChangePosition): ReplicaProgress {
    return this.#progress.get(replica) ?? this.#store(replica, initialProgress(position));
  }

  /**
   * Forgets the replicas that the subscription has left. If `nowMs` is set, it reads the added ones from that time,
   * because other gateways may be using them already.
   */
  relocate({ added, dropped }: HolderChange, nowMs: number | undefined): void {
    for (const replica of [...added, ...dropped]) this.#progress.delete(replica);
    if (nowMs === undefined) return;
    for (const replica of added)
      this.#store(replica, { ...initialProgress({ sinceMs: nowMs }), isWarmedUp: true });
  }

  skipToTails(nowMs: number): void {
    for (const progress of this.#progress.values())
      progress.resumePoint = progress.target ?? { sinceMs: nowMs };
  }

  advance(step: FeedStep): void {
    if (step.kind === 'gap') this.get(step.replica).resumePoint = step.position;
    else if (!step.early) this.get(step.replica).resumePoint = step.change.position;
  }

  /** See `FeedCursor.horizonUs`. */
  get horizonUs(): number {
    return this.#horizonUs;
  }

  raiseHorizon(timeUs: number): void {
    this.#horizonUs = Math.max(this.#horizonUs, timeUs);
  }

  replicasIn(state: ReplicaProgress['state']): readonly string[] {
    return [...this.#progress].flatMap(([replica, progress]) =>
      progress.state === state ? [replica] : [],
    );
  }

  /** Builds a cursor. For a live replica it prefers the position that `dispatched` returns, if any. */
  cursor(options: {
    replicas: readonly string[];
    nowMs: number;
    epoch: number;
    subscribedAtMs: number;
    unsentUs: number | undefined;
    dispatched: (replica: string) => ChangePosition | undefined;
  }): FeedCursor {
    const points = new Map<string, ResumePoint>();
    for (const replica of options.replicas) {
      const progress = this.#progress.get(replica);
      if (!progress) continue;
      const ahead = progress.state === 'live' ? options.dispatched(replica) : undefined;
      points.set(replica, ahead ?? progress.resumePoint);
    }
    const { nowMs: createdAtMs, epoch, subscribedAtMs, unsentUs } = options;
    return { createdAtMs, epoch, subscribedAtMs, horizonUs: this.#horizonUs, unsentUs, points };
  }

  #store(replica: string, progress: ReplicaProgress): ReplicaProgress {
    this.#progress.set(replica, progress);
    return progress;
  }
}
