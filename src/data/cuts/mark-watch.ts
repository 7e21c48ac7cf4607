import type { Deps } from '../../replication/coordinator/deps.ts';
import { repeat, type Loop } from '../../base/runtime/loop.ts';
import type { MarkCondition } from '../metadata/cluster/cluster-health.ts';
import type { MarkLog } from './mark-log.ts';

export interface MarkWatchDeps extends Pick<Deps, 'clock' | 'log' | 'metrics'> {
  readonly marks: Pick<MarkLog, 'latest'>;
  /** The interval between periodic marks. */
  readonly everyMs: number;
}

const pollMs = 15_000;
/** Another gateway takes over within three intervals, and this one learns of its mark at the next poll. */
const overdueMs = (everyMs: number): number => 3 * everyMs + 2 * pollMs;

/** Tracks the age of the last mark, whichever gateway or command took it. */
export class MarkWatch {
  readonly #deps: MarkWatchDeps;
  readonly #startMs: number;
  #lastMs: number | undefined;

  constructor(deps: MarkWatchDeps) {
    this.#deps = deps;
    this.#startMs = deps.clock.nowMs();
  }

  /** Without a known mark, the time until marks are overdue counts from the gateway's start. */
  get condition(): MarkCondition {
    const { clock, everyMs } = this.#deps;
    const waitedMs = Math.max(0, clock.nowMs() - (this.#lastMs ?? this.#startMs));
    const isOverdue = waitedMs > overdueMs(everyMs);
    return { ageMs: this.#lastMs === undefined ? undefined : waitedMs, isOverdue };
  }

  /** Reads the last mark, and updates the metrics even if that fails. Throws like `MarkLog.latest`. */
  async refresh(): Promise<void> {
    const { marks, metrics } = this.#deps;
    try {
      this.#lastMs = (await marks.latest())?.atMs ?? this.#lastMs;
    } finally {
      const { ageMs, isOverdue } = this.condition;
      if (ageMs !== undefined) metrics.lastMarkAge.set(ageMs / 1_000);
      metrics.marksOverdue.set(Number(isOverdue));
    }
  }

  start(): Loop {
    const { clock, log, everyMs } = this.#deps;
    const options = { clock, log, name: 'last mark', everyMs: Math.min(everyMs, pollMs) };
    return repeat({ ...options, isSteady: true }, () => this.refresh());
  }
}
