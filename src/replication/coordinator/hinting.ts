import type { Cell } from '../causality/cell.ts';
import type { HintWriter, MissedWrite } from '../repair/hints/hint-writer.ts';
import { ListFenceError, ReplicaError, StaleTopologyError } from '../replica/replica.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { withTimeout } from '../../base/runtime/deadline.ts';
import { sortByHealth } from './health-order.ts';
import type { PlacedKey, Target } from './plan.ts';
import type { GroupQuorum } from './region-quorum.ts';
import { createAttempt, type Attempt } from './attempt.ts';

export interface HintingDeps {
  readonly clock: Clock;
  readonly hints: HintWriter;
}

export interface HintingRequest {
  readonly cell: Cell;
  /** For a sloppy write, the deadline until which hints count as acknowledgments. */
  readonly countsUntilMs?: number | undefined;
  /** The write's regional conditions. A fallback then substitutes only for a primary in its own region. */
  readonly groups?: readonly GroupQuorum[] | undefined;
  /** The replica that minted the cell. It is preferred as a hint holder. */
  readonly mintedAt?: Target | undefined;
  /**
   * If true, hints wait until a replica confirms the write, so that a hint is never its only copy. The build of a unique
   * index depends on this.
   */
  readonly needsConfirmation?: true;
}

/**
 * Stores a hint for each primary that misses a write, including after the response was sent.
 *
 * Hints are deferred until some replica may have the write. Otherwise a hint could later apply a request that was
 * reported as not written.
 *
 * For a sloppy write, a hint counts as an acknowledgment only on a fallback, and each fallback counts once. The write
 * then survives as many failures as it would on primaries.
 */
export class Hinting {
  readonly #deps: HintingDeps;
  readonly #key: PlacedKey;
  readonly #request: HintingRequest;
  /** Fallbacks that hold no hint for this write yet. */
  readonly #unusedFallbacks: Target[];
  #deferred: Attempt<unknown>[] | undefined = [];
  /** Hints that were stored while their target's call was still in flight. */
  #earlyHints: Map<Target, ReturnType<HintWriter['store']>> | undefined;
  /** The calls to fallbacks, for the receipt. */
  readonly fallbackAttempts: Attempt<unknown>[] = [];

  constructor(deps: HintingDeps, key: PlacedKey, request: HintingRequest) {
    this.#deps = deps;
    this.#key = key;
    this.#request = request;
    const { mintedAt } = request;
    const others = sortByHealth(key.fallbacks).filter((target) => target !== mintedAt);
    this.#unusedFallbacks = mintedAt?.role === 'fallback' ? [mintedAt, ...others] : [...others];
  }

  readonly onMissed = (attempt: Attempt<unknown>): Promise<boolean> | undefined => {
    if (!this.#deps.hints.isEnabled) return undefined;
    // A primary that rejects the epoch is not unavailable, and that epoch's fallbacks may have left the cluster.
    // Nor may a hint carry a list past the primary that has refused it.
    const { error } = attempt;
    const isUnavailable = !(error instanceof StaleTopologyError || error instanceof ListFenceError);
    if (isUnavailable && this.#canSubstitute(attempt.target)) return this.#storeAtFallback(attempt);
    this.#hint(attempt);
    return undefined;
  };

  /** A primary outside the write's groups is not waited for, so it must not use up a fallback. */
  #canSubstitute({ replica }: Target): boolean {
    const { countsUntilMs, groups } = this.#request;
    if (countsUntilMs === undefined) return false;
    return groups?.some(({ replicas }) => replicas.includes(replica.id)) ?? true;
  }

  #takeFallback({ replica }: Target): Target | undefined {
    const region = this.#request.groups?.find(
      (group) => group.region !== undefined && group.replicas.includes(replica.id),
    )?.region;
    const index = this.#unusedFallbacks.findIndex(
      (fallback) => region === undefined || fallback.replica.region === region,
    );
    return index < 0 ? undefined : this.#unusedFallbacks.splice(index, 1)[0];
  }

  markMaybeApplied(): void {
    const deferred = this.#deferred ?? [];
    this.#deferred = undefined;
    for (const attempt of deferred) this.#hint(attempt);
  }

  watch<T>(call: Promise<T>, wasApplied: (reply: T) => boolean): Promise<T> {
    return this.#deferred ? this.#observe(call, wasApplied) : call;
  }

  async #observe<T>(call: Promise<T>, wasApplied: (reply: T) => boolean): Promise<T> {
    try {
      const reply = await call;
      if (wasApplied(reply)) this.markMaybeApplied();
      return reply;
    } catch (error) {
      const maybeApplied = !(error instanceof ReplicaError) || error.maybeApplied;
      if (maybeApplied && !this.#request.needsConfirmation) this.markMaybeApplied();
      throw error;
    }
  }

  /** Stores a hint if the call takes longer than `silentMs`, and continues to wait for it. */
  async hintIfSilent<T>(target: Target, call: Promise<T>, silentMs: number): Promise<T> {
    if (!this.#deps.hints.isEnabled || this.#request.countsUntilMs !== undefined) return call;
    const storeHint = (): void =>
      void (this.#earlyHints ??= new Map()).set(target, this.#storeHint(target));
    return call.finally(this.#deps.clock.after(silentMs, storeHint));
  }

  /** For a sloppy write, times the call out early enough for a fallback to take over. */
  withSloppyTimeout<T extends object>(call: Promise<T>, timeoutMs: number): Promise<T> {
    if (this.#request.countsUntilMs === undefined) return call;
    const { clock } = this.#deps;
    const leftMs = Math.max(0, this.#request.countsUntilMs - clock.monotonicMs());
    return withTimeout(clock, call, Math.min(timeoutMs, leftMs / 2)).then((reply) => {
      if (reply === undefined) throw new ReplicaError('TIMEOUT', 'timed out', true);
      return reply;
    });
  }

  /** Stores a hint on any available replica, or defers it until the write may have been applied. */
  #hint(attempt: Attempt<unknown>): void {
    if (this.#deferred) return void this.#deferred.push(attempt);
    const { target } = attempt;
    const stored = this.#earlyHints?.get(target) ?? this.#storeHint(target);
    this.#deps.hints.track(stored.then((holder) => holder && markHinted(attempt)));
  }

  #storeHint(target: Target): ReturnType<HintWriter['store']> {
    const { hints } = this.#deps;
    const stored = hints.store(this.#missedWrite(target), this.#holders(target));
    hints.track(stored);
    return stored;
  }

  /**
   * Returns candidate holders: fallbacks, which add a copy, then the minting replica, then the other primaries. Other
   * regions come last, because the target's whole region may be unreachable.
   */
  #holders(target: Target): readonly Target['replica'][] {
    const { mintedAt } = this.#request;
    const primaries = sortByHealth(this.#key.targets).filter((other) => other !== mintedAt);
    const all = [...sortByHealth(this.#key.fallbacks), ...(mintedAt ? [mintedAt] : [])];
    return [...new Set([...all, ...primaries])]
      .filter((other) => other !== target && other.replica.state !== 'DOWN')
      .sort((a, b) => Number(a.isRemote ?? false) - Number(b.isRemote ?? false))
      .map(({ replica }) => replica);
  }

  /** Stores the hint on an unused fallback. Returns true if it counts as an acknowledgment. */
  async #storeAtFallback(attempt: Attempt<unknown>): Promise<boolean> {
    const { clock, hints } = this.#deps;
    const missed = { ...this.#missedWrite(attempt.target), counts: true } as const;
    for (
      let fallback = this.#takeFallback(attempt.target);
      fallback;
      fallback = this.#takeFallback(attempt.target)
    ) {
      const startedMs = clock.monotonicMs();
      const fallbackAttempt: Attempt<unknown> = {
        ...createAttempt(fallback),
        status: 'PENDING',
        startedMs,
      };
      this.fallbackAttempts.push(fallbackAttempt);
      try {
        const stored = hints.storeAt(fallback.replica, missed, this.#request.countsUntilMs);
        hints.track(stored);
        await stored;
        markHinted(fallbackAttempt);
        markHinted(attempt);
        this.markMaybeApplied();
        return true;
      } catch (error) {
        const reason = error instanceof Error ? error.message : String(error);
        const replicaError =
          error instanceof ReplicaError ? error : new ReplicaError('REFUSED', reason, false);
        Object.assign(fallbackAttempt, { status: replicaError.fault, error: replicaError });
        if (replicaError.maybeApplied) this.markMaybeApplied();
        // The fallback that minted the write has a row that only a hint can hand over, so retry there.
        if (fallback === this.#request.mintedAt) {
          hints.track(hints.store(missed, [fallback.replica, fallback.replica]));
        }
      } finally {
        fallbackAttempt.elapsedMs = clock.monotonicMs() - startedMs;
      }
    }
    this.#hint(attempt);
    return false;
  }

  #missedWrite({ replica }: Target): MissedWrite {
    const { ref, convergence, epoch } = this.#key;
    return { target: replica.id, ref, convergence, epoch, cell: this.#request.cell };
  }
}

/** A call that succeeded after all retains its OK status. */
function markHinted(attempt: Attempt<unknown>): void {
  if (attempt.status !== 'OK') attempt.status = 'HINTED';
}
