import type { Latencies } from '../placement/latency-record.ts';
import type { GuardedReplica } from '../replica/guarded-replica.ts';
import type { Clock } from '../runtime/clock.ts';

export interface MovePaceParts {
  readonly clock: Clock;
  /** The share of its time in which this gateway copies, while replicas answer as quickly as ever. */
  readonly share: number;
  readonly members: () => readonly GuardedReplica[];
}

/** So many times slower than before the move, and less is copied at a time; below the other mark more again. */
const slowTimes = 1.5;
const wellTimes = 1.25;
/** It need not be the mover that slows them down, and a move must come to its end. */
const leastPart = 1 / 4;
/** What is quicker than this is no hardship, however much quicker it was. */
const noticedMs = 2;
const judgeEveryMs = 1_000;
/** The time of a step with a few rows is spent waiting behind requests, and takes nothing from them. */
const rowsMin = 50;
const restMaxMs = 2_000;

/**
 * Which part of the share is used next: half as much as soon as replicas answer clearly later than they did, and a
 * little more each time that they do not. (Additive increase and multiplicative decrease, as TCP has it.)
 */
export function nextPart(part: number, times: number): number {
  if (times > slowTimes) return Math.max(leastPart, part / 2);
  return times < wellTimes ? Math.min(1, part + leastPart / 4) : part;
}

/** Leaves time to requests while data is moved: more of it when the replicas slow down. */
export class MovePace {
  readonly #parts: MovePaceParts;
  /** How quickly each replica answered before the change began. */
  readonly #usual = new Map<string, Latencies>();
  #part = leastPart;
  /** Since the last rest. */
  #rows = 0;
  #judgedMs = -Infinity;

  constructor(parts: MovePaceParts) {
    this.#parts = parts;
  }

  /** Takes down how quickly replicas answer: to be called when a change is first heard of. */
  begin(): void {
    // Gently: connections are opened now, and statements are planned.
    this.#part = leastPart;
    this.#usual.clear();
    const atMs = this.#parts.clock.monotonicMs();
    for (const { id, pace } of this.#parts.members().map(readsOf)) {
      const figures = pace.figures(atMs);
      if (figures) this.#usual.set(id, figures);
    }
  }

  /** To be waited for after so many ms of work on so many rows. */
  async rest(workedMs: number, rows = Infinity): Promise<void> {
    this.#rows += rows;
    if (this.#rows < rowsMin) return;
    this.#rows = 0;
    const { clock, share } = this.#parts;
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#judgedMs >= judgeEveryMs) {
      this.#judgedMs = nowMs;
      this.#part = nextPart(this.#part, this.#timesSlower(nowMs));
    }
    const restMs = workedMs * (1 / (share * this.#part) - 1);
    if (restMs > 0) await clock.sleep(Math.min(restMaxMs, restMs));
  }

  /** Of the replica that has slowed down most: in its latest answers, or in its slowest ones. */
  #timesSlower(atMs: number): number {
    const times = this.#parts.members().map((replica) => {
      const { id, pace } = readsOf(replica);
      const usual = this.#usual.get(id);
      if (!usual) return 1;
      return Math.max(
        (pace.latestMedian() ?? 0) / Math.max(noticedMs, usual.p50),
        (pace.figures(atMs)?.p99 ?? 0) / Math.max(noticedMs, usual.p99),
      );
    });
    return Math.max(1, ...times);
  }
}

function readsOf(replica: GuardedReplica) {
  return { id: replica.id, pace: replica.pace('read') };
}
