import type { Clock } from '../../base/runtime/clock.ts';
import { OperationWindow } from './operation-window.ts';
import { RefusalPacer } from './refusal-pacer.ts';
import type { TenantQueue } from './tenant-queue.ts';

export interface WorkQueueOptions {
  readonly clock: Pick<Clock, 'monotonicMs' | 'after' | 'endOfTick'>;
  /** The queueing delay that running operations may cause. With 0, every operation starts immediately. */
  readonly targetDelayMs?: number;
  /** Returns how long calls wait for a connection to most replicas. */
  readonly replicaDelayMs?: (nowMs: number) => number;
}

export interface QueuedTenant {
  readonly quota: { readonly weight?: number | undefined };
  readonly queue: TenantQueue;
}

export interface QueuedOperation {
  readonly arrivedMs: number;
  readonly timeoutMs: number;
  readonly isAbandoned?: (() => boolean) | undefined;
}

/** How an operation's wait ended. Only after `started` must the caller call `finish`. */
export type Turn = 'started' | 'expired' | 'abandoned';

const defaultTargetDelayMs = 20;
/** With fewer operations than this, and within `freePlaces`, nothing waits and nothing is measured. */
const lightLoad = 32;
/** Neither a light load nor a tenant's reserve extends beyond this many places. It fits four of the largest operations. */
const freePlaces = 128;
const sampleIntervalMs = 10;
/** A longer gap between samples is a stall, which says nothing about how fast the queues move. */
const maxSampleMs = 200;
/** After this long at light load, the gateway forgets that it was congested. */
const calmMs = 1_000;
/** A tenant's first few operations ignore the window, up to a total for all tenants. A light tenant thus never waits. */
const reserve = { perTenant: 16, total: 64 } as const;
/** The parts of its timeout that an arrival may be expected to wait, and that it may wait. The rest is for running. */
const timeoutShare = { expected: 1 / 2, actual: 3 / 4 } as const;
/** A queue that is longer than a burst, or has just refused an arrival, allows only this wait, whatever the timeout. */
const flood = { length: 500, memoryMs: 250, waitMs: 1_000 } as const;
/**
 * An operation takes another place in the window for this many bytes of large values. Their size is unknown when it
 * starts, so it takes the average of its tenant's recent operations.
 */
const largeValues = { bytesPerPlace: 16_384, maxPlaces: 32, recentOperations: 64 } as const;

/**
 * Starts as many operations as the `OperationWindow` allows, and keeps the rest waiting in one queue per tenant. A
 * waiting operation costs no CPU and holds no locks, so those that run stay fast.
 *
 * Tenants that wait share the window by weight. An arrival is refused only by its own tenant's queue.
 */
export class WorkQueue {
  /** Runs a task that starts operations. The HTTP server replaces it, so that new connections come first. */
  schedule = (task: () => void): void => this.#options.clock.endOfTick(task);
  readonly refusals: RefusalPacer;
  readonly #options: WorkQueueOptions;
  readonly #window: OperationWindow;
  readonly #isEnabled: boolean;
  /** The queues that may have waiters, in the order of their turns. */
  #round: TenantQueue[] = [];
  #running = 0;
  /** The places in the window that the running operations take. */
  #places = 0;
  /** The running operations that are among their tenant's first `reserve.perTenant`. */
  #reserved = 0;
  #waiting = 0;
  #refused = 0;
  #isSampling = false;
  #isStartScheduled = false;
  /** Time that advances with each sample, and so skips the stalls of the process. */
  #sampledMs = 0;

  constructor(options: WorkQueueOptions) {
    const { targetDelayMs = defaultTargetDelayMs } = options;
    this.#options = options;
    this.refusals = new RefusalPacer(options.clock, () => this.#waiting > 0);
    this.#window = new OperationWindow(targetDelayMs);
    this.#isEnabled = targetDelayMs !== 0;
  }

  get waiting(): number {
    return this.#waiting;
  }
  get windowSize(): number {
    return this.#window.size;
  }
  get isCongested(): boolean {
    return this.#window.isCongested;
  }
  /** The number of arrivals refused, and of operations that expired while waiting. */
  get refused(): number {
    return this.#refused;
  }

  /** Returns true, and counts a refusal, if an arrival would wait too long for its timeout. */
  refuses({ queue }: QueuedTenant, timeoutMs: number): boolean {
    const maxMs = queue.length > flood.length ? flood.waitMs : Infinity;
    if (!this.#refusesOver(queue, Math.min(maxMs, timeoutMs * timeoutShare.expected))) return false;
    queue.refusedAtMs = this.#sampledMs;
    return true;
  }

  /** Like `refuses`, for a request that has not been read. It spares a flood the cost of parsing. */
  refusesUnread({ queue }: QueuedTenant): boolean {
    const nowMs = this.#sampledMs;
    if (nowMs - queue.refusedAtMs >= flood.memoryMs) return false;
    // After many have expired together, the queue is too young for `wouldWaitOver`.
    if (queue.length <= flood.length || queue.length <= queue.startsPerSecond(nowMs))
      return this.#refusesOver(queue, flood.waitMs);
    queue.refusedAtMs = nowMs;
    this.#refused += 1;
    return true;
  }

  /** Reports large values that one of the tenant's operations has brought, or is about to read. */
  addLargeValues({ queue }: QueuedTenant, bytes: number): void {
    const { bytesPerPlace, maxPlaces, recentOperations } = largeValues;
    const places = queue.places + bytes / bytesPerPlace / recentOperations;
    this.#setPlaces(queue, Math.min(places, maxPlaces));
  }

  /** Starts an operation if it need not wait. The caller must then call `finish`. */
  tryStart({ queue }: QueuedTenant): boolean {
    if (queue.length > 0) return false;
    const hasRoom = this.#waiting === 0 && this.#places < this.#limit();
    if (!hasRoom && !this.#hasReserve(queue)) return false;
    this.#countStart(queue);
    this.#sampleIfLoaded();
    return true;
  }

  /** Queues an operation for which `tryStart` returned false. */
  wait({ queue, quota }: QueuedTenant, operation: QueuedOperation): Promise<Turn> {
    const { clock } = this.#options;
    const { promise, resolve } = Promise.withResolvers<Turn>();
    const leave = (turn: Turn): void => {
      this.#waiting -= 1;
      resolve(turn);
    };
    const start = (): boolean => {
      cancelExpiry();
      const isWanted = operation.isAbandoned?.() !== true;
      leave(isWanted ? 'started' : 'abandoned');
      return isWanted;
    };
    const remove = queue.push({ start }, this.#sampledMs);
    const expiresMs = operation.arrivedMs + operation.timeoutMs * timeoutShare.actual;
    const cancelExpiry = clock.after(
      Math.max(1, Math.ceil(expiresMs - clock.monotonicMs())),
      () => {
        remove();
        this.#refused += 1;
        if (queue.length > flood.length) queue.refusedAtMs = this.#sampledMs;
        leave('expired');
      },
    );
    this.#waiting += 1;
    if (!queue.isListed) this.#round.push(queue);
    queue.isListed = true;
    queue.weight = quota.weight ?? 1;
    this.#sampleIfLoaded();
    return promise;
  }

  finish({ queue }: QueuedTenant): void {
    queue.running -= 1;
    this.#running -= 1;
    this.#places -= queue.places;
    this.#setPlaces(queue, queue.places - (queue.places - 1) / largeValues.recentOperations);
    if (queue.running < reserve.perTenant) this.#reserved -= 1;
    this.#scheduleStarts();
  }

  /** Counts an operation again, after it called `finish` to wait for another. It holds a turn, so it is not queued. */
  resume({ queue }: QueuedTenant): void {
    this.#countStart(queue);
  }

  /** Starting them now would let operations that need no I/O keep the event loop from turning. */
  #scheduleStarts(): void {
    if (this.#waiting === 0 || this.#isStartScheduled) return;
    this.#isStartScheduled = true;
    this.schedule(() => {
      this.#isStartScheduled = false;
      this.#startWaiting();
    });
  }

  #refusesOver(queue: TenantQueue, limitMs: number): boolean {
    if (!queue.wouldWaitOver(limitMs, this.#sampledMs)) return false;
    this.#refused += 1;
    return true;
  }

  /** Places are multiples of a power of two, so that their sum stays exact. */
  #setPlaces(queue: TenantQueue, places: number): void {
    const rounded = Math.floor(places * 1_024) / 1_024;
    this.#places += queue.running * (rounded - queue.places);
    queue.places = rounded;
  }

  #hasReserve({ running, places }: TenantQueue): boolean {
    return (
      running < reserve.perTenant && running * places < freePlaces && this.#reserved < reserve.total
    );
  }

  #limit(): number {
    return this.#isLoaded() ? this.#window.size : Infinity;
  }

  #isLoaded(): boolean {
    return (
      this.#isEnabled && (this.#running + this.#waiting >= lightLoad || this.#places >= freePlaces)
    );
  }

  #countStart(queue: TenantQueue): void {
    if (queue.running < reserve.perTenant) this.#reserved += 1;
    queue.countStart(this.#sampledMs);
    this.#running += 1;
    this.#places += queue.places;
  }

  /** Fills the window, and then the reserve. Each pass gives one turn to every tenant that runs less than its share. */
  #startWaiting(): void {
    while (this.#places < this.#limit() && this.#waiting > 0) {
      for (const queue of this.#round) queue.isListed = queue.length > 0;
      const round = this.#round.filter(({ isListed }) => isListed);
      // The shares add up to the limit, so some tenant is below its share.
      const sharePerWeight = this.#limit() / round.reduce((sum, { weight }) => sum + weight, 0);
      let served = 0;
      for (const queue of round) {
        if (this.#places >= this.#limit()) break;
        served += 1;
        if (queue.running * queue.places < queue.weight * sharePerWeight && queue.startNext())
          this.#countStart(queue);
      }
      this.#round = [...round.slice(served), ...round.slice(0, served)];
    }
    for (const queue of this.#round)
      while (queue.length > 0 && this.#hasReserve(queue))
        if (queue.startNext()) this.#countStart(queue);
  }

  #sampleIfLoaded(): void {
    if (this.#isSampling || !this.#isLoaded()) return;
    this.#isSampling = true;
    this.#sampleLater(0);
  }

  /** The lateness of the timer is the delay of the event loop. */
  #sampleLater(lightForMs: number): void {
    const { clock, replicaDelayMs } = this.#options;
    const setMs = clock.monotonicMs();
    clock.after(sampleIntervalMs, () => {
      const nowMs = clock.monotonicMs();
      const elapsedMs = nowMs - setMs;
      this.#sampledMs += Math.min(elapsedMs, maxSampleMs);
      this.#window.observe({
        elapsedMs,
        delayMs: Math.max(elapsedMs - sampleIntervalMs, replicaDelayMs?.(nowMs) ?? 0),
        running: this.#places,
        hasBacklog: this.#waiting > 0,
      });
      this.#scheduleStarts();
      if (this.#isLoaded()) this.#sampleLater(0);
      else if (lightForMs < calmMs) this.#sampleLater(lightForMs + elapsedMs);
      else {
        this.#isSampling = false;
        this.#window.reset();
      }
    });
  }
}
