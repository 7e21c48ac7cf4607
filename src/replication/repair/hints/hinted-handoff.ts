import type { CellRef } from '../../replica/cell-ref.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { keysAtOnce } from '../../../base/runtime/heap.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { Log } from '../../../base/runtime/log.ts';
import { repeat, type Loop } from '../../../base/runtime/loop.ts';
import type { Metrics } from '../../../base/runtime/metrics.ts';
import { AbandonedPromises } from '../abandoned-promises.ts';
import { deliverHints, type HandoffReplica, type KeyLocation } from './hint-delivery.ts';
import type { HintStats } from './hint-stats.ts';
import type { HintSettings } from './hint-settings.ts';

export interface HandoffDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly settings: HintSettings;
  readonly stats: HintStats;
  /** See `ScanDuty`. */
  readonly duty: { readonly isOnDuty: boolean };
  readonly replicas: readonly HandoffReplica[];
  /** Reports whether the replica holds data in the current topology. */
  readonly holdsData: (replica: string) => boolean;
  /** Resolves to undefined if the keyspace was dropped. Rejects if that cannot be determined. */
  readonly locate: (ref: CellRef) => Promise<KeyLocation | undefined>;
  /** The gateway ID recorded in claims. */
  readonly owner: string;
}

const tickMs = 200;
const callTimeoutMs = 2_000;
const maxBatchSize = keysAtOnce(100);
/** While all replicas are up and no hint is known, polls are this many times further apart. */
const quietPolls = { onDuty: 3, offDuty: 30 };
const expireIntervalMs = 30_000;
const maxExpiredPerCall = 1_000;

/**
 * Delivers stored hints to replicas that have recovered.
 *
 * Every gateway that knows of hints runs this. They share the work by claiming hints, which other gateways skip until
 * the claim expires. Each gateway is limited to `replayPerSecond`, so the backlog does not overload a recovering
 * replica.
 */
export class HintedHandoff {
  readonly #deps: HandoffDeps;
  readonly #draining = new Map<string, Promise<void>>();
  #up = new Set<string>();
  #loop: Loop | undefined;
  #stopped = false;
  #polledMs = -Infinity;
  #nextExpiryMs = 0;
  /** Earliest start of the next batch under the rate limit. */
  #nextBatchMs = 0;
  readonly #abandonedPromises: AbandonedPromises;

  constructor(deps: HandoffDeps) {
    this.#deps = deps;
    this.#abandonedPromises = new AbandonedPromises(deps);
  }

  start(): void {
    const { clock, log } = this.#deps;
    this.#loop = repeat({ clock, log, name: 'hinted handoff', everyMs: tickMs }, () =>
      this.#tick(),
    );
  }

  get hasWork(): boolean {
    return this.#deps.stats.holdersByTarget().size > 0;
  }

  /** Stops claiming hints and resolves when the claimed ones have been delivered or have failed. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#loop?.stop();
    await Promise.all(this.#draining.values());
  }

  async #tick(): Promise<void> {
    const { clock, replicas, settings, duty } = this.#deps;
    const up = new Set(replicas.filter(acceptsHints).map(({ id }) => id));
    const hasRecovered = [...up].some((id) => !this.#up.has(id));
    this.#up = up;
    const nowMs = clock.monotonicMs();
    const isQuiet = up.size === replicas.length && !this.hasWork;
    const intervals = isQuiet ? quietPolls[duty.isOnDuty ? 'onDuty' : 'offDuty'] : 1;
    if (!hasRecovered && nowMs < this.#polledMs + intervals * settings.pollIntervalMs) return;
    this.#polledMs = nowMs;
    await this.poll();
  }

  /** Fetches the hint counts from every holder and starts delivering to available targets. */
  async poll(): Promise<void> {
    const { clock, stats, replicas } = this.#deps;
    const options = deadlineIn(clock, callTimeoutMs);
    const holders = replicas.filter(({ state }) => state !== 'DOWN');
    await Promise.all(
      holders.map(async (holder) => {
        const counts = await holder.countHints(options).catch(() => undefined);
        if (counts) stats.update(holder.id, counts);
      }),
    );
    await this.#expire(holders);
    for (const [target, holderIds] of stats.holdersByTarget()) this.#startDrain(target, holderIds);
  }

  #startDrain(target: string, holderIds: readonly string[]): void {
    if (this.#stopped || this.#draining.has(target) || !this.#canDeliverTo(target)) return;
    const holders = this.#deps.replicas.filter(({ id }) => holderIds.includes(id));
    const drain = this.#drain(target, holders)
      .catch((error: unknown) =>
        this.#deps.log.debug({ error, target }, 'hint delivery failed; will retry'),
      )
      .finally(() => this.#draining.delete(target));
    this.#draining.set(target, drain);
  }

  /** A target that no longer holds data need not be up, because its hints go to the new owners. */
  #canDeliverTo(target: string): boolean {
    const { holdsData, replicas } = this.#deps;
    const replica = replicas.find(({ id }) => id === target);
    return replica === undefined || !holdsData(target) || acceptsHints(replica);
  }

  async #drain(target: string, holders: readonly HandoffReplica[]): Promise<void> {
    for (const holder of holders) {
      for (
        let more = mayDeliverFrom(holder);
        more && !this.#stopped && this.#canDeliverTo(target);
      ) {
        more = await this.#drainBatch(holder, target);
      }
    }
  }

  /** Returns false if no hints remain or delivery failed. */
  async #drainBatch(holder: HandoffReplica, target: string): Promise<boolean> {
    const { clock, metrics, settings, owner, locate } = this.#deps;
    await this.#throttle();
    if (this.#stopped) return false;
    const startMs = clock.monotonicMs();
    const limit = Math.min(maxBatchSize, settings.replayPerSecond);
    const hints = await holder.claimHints(
      { target, limit, claimMs: settings.claimMs, owner },
      { deadlineMs: startMs + Math.min(callTimeoutMs, settings.claimMs) },
    );
    this.#nextBatchMs = clock.monotonicMs() + (hints.length * 1_000) / settings.replayPerSecond;
    if (hints.length === 0) return false;
    // Delivery must finish before the claim expires; after that, the hint may no longer block tombstone purging.
    const deadlineMs = startMs + settings.claimMs;
    const { completed, hasFailed } = await deliverHints(
      { metrics, locate, abandonedPromises: this.#abandonedPromises },
      { holder, target, hints, deadlineMs },
    );
    await holder.removeHints({ hints: completed, owner }, deadlineIn(clock, callTimeoutMs));
    return hints.length === limit && !hasFailed;
  }

  async #throttle(): Promise<void> {
    const { clock } = this.#deps;
    for (;;) {
      const waitMs = this.#nextBatchMs - clock.monotonicMs();
      if (waitMs <= 0 || this.#stopped) break;
      await clock.sleep(waitMs);
    }
    // Hold off concurrent drains until this batch's size is known.
    this.#nextBatchMs = clock.monotonicMs() + 1;
  }

  async #expire(holders: readonly HandoffReplica[]): Promise<void> {
    const { clock, metrics } = this.#deps;
    const nowMs = clock.monotonicMs();
    if (nowMs < this.#nextExpiryMs || !this.hasWork) return;
    this.#nextExpiryMs = nowMs + expireIntervalMs;
    const options = { deadlineMs: nowMs + callTimeoutMs };
    const expired = await Promise.all(
      holders.map((holder) => holder.expireHints(maxExpiredPerCall, options).catch(() => 0)),
    );
    metrics.hints.inc(
      { result: 'expired' },
      expired.reduce((sum, count) => sum + count, 0),
    );
  }
}

/** A replica under repair may be an old copy, whose hints would bring back purged values. See `dropOldHints`. */
function mayDeliverFrom({ state }: HandoffReplica): boolean {
  return state !== 'DOWN' && state !== 'REPAIRING';
}

/** A replica under repair accepts writes, so it also accepts hints. */
function acceptsHints({ state }: HandoffReplica): boolean {
  return state === 'UP' || state === 'REPAIRING';
}
