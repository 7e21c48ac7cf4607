import {
  agreesWith,
  estimateOffset,
  medianOffset,
  narrowBounds,
  skewToleranceMs,
  type OffsetBounds,
} from './clock-median.ts';
import type { Clock } from './clock.ts';

/** A database whose clock can be read. */
export interface TimeSource {
  readonly id: string;
  /** True if the source counts toward the median. Others are measured only to report their skew. */
  readonly votes: boolean;
  /** Resolves with the source's wall time in Unix ms, or rejects by the monotonic deadline. */
  read(deadlineMs: number): Promise<number>;
}

/** How far clocks are ahead of cluster time, in ms; negative if behind. */
export interface ClockSkews {
  /** Undefined until the clock is synchronized. */
  readonly gatewayMs: number | undefined;
  /** By replica id; only replicas with a recent reading. */
  readonly replicas: ReadonlyMap<string, number>;
}

interface Sample extends OffsetBounds {
  readonly atMs: number;
}

const readTimeoutMs = 1_000;
/** At startup a measurement can fail because its connection is still opening, or is busy. */
const maxAttempts = 5;
const sampleMaxAgeMs = 10_000;
/** After a backward correction of up to this size, the clock holds still instead of going back. */
const maxHoldMs = 1_000;
/** A change of this size between the local wall clock and the monotonic clock forces a measurement. */
const jumpMs = 100;

/**
 * Cluster time: the median of the databases' clocks. All gateways evaluate expiry and stamp writes by it, so they agree
 * even if their own clocks do not.
 *
 * It is kept as an offset from the monotonic clock. A step of the local wall clock therefore has no effect, and time
 * keeps running while databases are unreachable.
 */
export class ClusterClock {
  /** The local clock, with cluster time as its wall time. */
  readonly clock: Clock;
  readonly #local: Clock;
  readonly #sources: () => readonly TimeSource[];
  readonly #samples = new Map<string, Sample>();
  /** Cluster time minus monotonic time; undefined until the clock is synchronized. */
  #offsetMs: number | undefined;
  /** Local wall time minus monotonic time when the latest measurement started. */
  #localOffsetMs: number;
  #latestMs = -Infinity;
  /** False after startup or a jump of the local clock, until a measurement succeeds. */
  #isCurrent = false;
  /** Pending during the first measurement after a jump. */
  #afterJump: Promise<void> | undefined;
  #round: { readonly done: Promise<void>; readonly usable: PromiseWithResolvers<void> } | undefined;

  constructor(local: Clock, sources: () => readonly TimeSource[]) {
    this.#local = local;
    this.#sources = sources;
    this.#localOffsetMs = this.#readLocalOffset();
    this.clock = {
      nowMs: () => this.#nowMs(),
      resync: () => this.#resync(),
      monotonicMs: () => local.monotonicMs(),
      after: (delayMs, task) => local.after(delayMs, task),
      afterBackground: (delayMs, task) =>
        local.afterBackground?.(delayMs, task) ?? local.after(delayMs, task),
      sleep: (delayMs, until) => local.sleep(delayMs, until),
      endOfTick: (task) => local.endOfTick(task),
      inputDelayMs: () => local.inputDelayMs?.() ?? 0,
    };
  }

  /** Until this is true, `clock` shows the unchecked local time. */
  get isSynchronized(): boolean {
    return this.#offsetMs !== undefined;
  }

  get skews(): ClockSkews {
    const offsetMs = this.#offsetMs;
    if (offsetMs === undefined) return { gatewayMs: undefined, replicas: new Map() };
    const skewOf = (otherMs: number): number => Math.trunc(otherMs - offsetMs) || 0;
    const replicas = this.#sources().flatMap(({ id }) => {
      const sample = this.#recent(id);
      return sample ? [[id, skewOf(estimateOffset(sample, offsetMs))] as const] : [];
    });
    return { gatewayMs: skewOf(this.#readLocalOffset()), replicas: new Map(replicas) };
  }

  /** Reads all clocks, or joins the measurement in flight. Never rejects. */
  measure(): Promise<void> {
    return this.#startRound().done;
  }

  /** Measures until the clock is synchronized; rejects with the reason if it cannot be. */
  async synchronize(): Promise<void> {
    for (let attempt = 0; attempt < maxAttempts && !this.isSynchronized; attempt += 1)
      await this.#startRound().usable.promise;
    if (!this.isSynchronized) throw new Error(this.#describeSyncFailure());
  }

  #nowMs(): number {
    if (this.#offsetMs === undefined) return this.#local.nowMs();
    const nowMs = Math.floor(this.#local.monotonicMs() + this.#offsetMs);
    if (nowMs > this.#latestMs || nowMs < this.#latestMs - maxHoldMs) this.#latestMs = nowMs;
    return this.#latestMs;
  }

  /** A jump is either a step of the wall clock or a suspend, which stops the monotonic clock. */
  #resync(): Promise<void> | undefined {
    if (!this.isSynchronized) return undefined;
    if (this.#hasJumped()) this.#startRound();
    return this.#afterJump;
  }

  #hasJumped(): boolean {
    return Math.abs(this.#readLocalOffset() - this.#localOffsetMs) > jumpMs;
  }

  #readLocalOffset(): number {
    return this.#local.nowMs() - this.#local.monotonicMs();
  }

  #startRound() {
    const hasJumped = this.#hasJumped();
    if (this.#round && !hasJumped) return this.#round;
    this.#localOffsetMs = this.#readLocalOffset();
    const usable: PromiseWithResolvers<void> = Promise.withResolvers();
    if (hasJumped) this.#distrustUntil(usable.promise);
    const isLatest = (): boolean => this.#round?.usable === usable;
    const readings = this.#sources().map(async (source) => {
      const sample = await this.#sample(source);
      if (!isLatest()) return;
      this.#samples.set(source.id, sample);
      if (this.#adopt({ isFinal: false })) usable.resolve();
    });
    const done = Promise.allSettled(readings).then(() => {
      if (isLatest()) {
        this.#adopt({ isFinal: true });
        this.#round = undefined;
      }
      usable.resolve(this.#round?.usable.promise);
    });
    return (this.#round = { done, usable });
  }

  #distrustUntil(measured: Promise<void>): void {
    this.#samples.clear();
    this.#isCurrent = false;
    const pending = measured.then(() => {
      if (this.#afterJump === pending) this.#afterJump = undefined;
    });
    this.#afterJump = pending;
  }

  async #sample(source: TimeSource): Promise<Sample> {
    const deadlineMs = this.#local.monotonicMs() + readTimeoutMs;
    const read = async (): Promise<Sample> => {
      const sentMs = this.#local.monotonicMs();
      const remoteMs = await source.read(deadlineMs);
      const atMs = this.#local.monotonicMs();
      return { minMs: remoteMs - atMs, maxMs: remoteMs - sentMs, atMs };
    };
    const first = await read();
    const narrowed = combine(this.#samples.get(source.id), first);
    if (narrowed) return narrowed;
    // A first reading may include the time to connect, so a second one is more precise.
    const second = await read().catch(() => first);
    return combine(first, second) ?? second;
  }

  #recent(id: string): Sample | undefined {
    const sample = this.#samples.get(id);
    return sample && this.#local.monotonicMs() - sample.atMs <= sampleMaxAgeMs ? sample : undefined;
  }

  #votes(): { readonly samples: readonly Sample[]; readonly voters: number } {
    const voters = this.#sources().filter(({ votes }) => votes);
    return { samples: voters.flatMap(({ id }) => this.#recent(id) ?? []), voters: voters.length };
  }

  /**
   * Adopts the median if the readings can be trusted. While some are outstanding, that requires an agreeing majority,
   * which the rest cannot outvote. After that, two readings are enough. A single reading from a larger cluster can only
   * confirm the local clock: if they differ, either may be wrong.
   */
  #adopt({ isFinal }: { isFinal: boolean }): boolean {
    const { samples, voters } = this.#votes();
    const [first] = samples;
    if (!first) return false;
    const localMs = this.#readLocalOffset();
    const medianMs = medianOffset(samples, this.#offsetMs ?? localMs);
    const hasMajority =
      samples.filter((sample) => agreesWith(sample, medianMs)).length > voters / 2;
    const confirmsLocal =
      !this.#isCurrent && Math.abs(estimateOffset(first, localMs) - localMs) <= skewToleranceMs;
    const isEnough = samples.length > 1 || voters === 1 || confirmsLocal;
    if (!hasMajority && !(isFinal && isEnough)) return false;
    this.#offsetMs = medianMs;
    this.#isCurrent = true;
    return true;
  }

  #describeSyncFailure(): string {
    const [only] = this.#votes().samples;
    if (!only) return "the local clock is unchecked: no member replica's clock could be read";
    const localMs = this.#readLocalOffset();
    const skewMs = Math.round(Math.abs(estimateOffset(only, localMs) - localMs));
    return `the local clock differs from the only reachable replica's clock by ${skewMs} ms (limit ${skewToleranceMs} ms); correct the wrong clock, or bring back a second replica`;
  }
}

/** Returns undefined if there is no earlier sample or the new one contradicts it. */
function combine(previous: Sample | undefined, next: Sample): Sample | undefined {
  const bounds = previous && narrowBounds(previous, next, next.atMs - previous.atMs);
  return bounds && { ...bounds, atMs: next.atMs };
}
