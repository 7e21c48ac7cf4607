import type { HintCount } from '../../replica/hint-store.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { Metrics } from '../../../base/runtime/metrics.ts';

interface HintTotals {
  readonly hints: number;
  readonly bytes: number;
}

interface TargetTotals extends HintTotals {
  /** Creation time of the oldest hint, on the gateway's monotonic clock. */
  readonly sinceMs: number;
}

/**
 * This gateway's estimate of the hints on each holder: the holder's last report plus the hints that this gateway has
 * stored since. An unreachable holder keeps its last reported counts.
 */
export class HintStats {
  readonly #clock: Clock;
  readonly #metrics: Metrics;
  readonly #holders = new Map<string, Map<string, TargetTotals>>();

  constructor(deps: { clock: Clock; metrics: Metrics }) {
    this.#clock = deps.clock;
    this.#metrics = deps.metrics;
  }

  update(holder: string, counts: readonly HintCount[]): void {
    const before = [...(this.#holders.get(holder)?.keys() ?? [])];
    const nowMs = this.#clock.monotonicMs();
    const entries = counts.map(({ target, hints, bytes, oldestMs }) => {
      return [target, { hints, bytes, sinceMs: nowMs - oldestMs }] as const;
    });
    this.#holders.set(holder, new Map(entries));
    for (const target of new Set([...before, ...counts.map((entry) => entry.target)])) {
      this.#metrics.openHints.set({ replica: target }, this.countFor(target));
    }
  }

  recordHint(holder: string, target: string, bytes: number): void {
    const targets = this.#holders.get(holder) ?? new Map<string, TargetTotals>();
    const empty = { hints: 0, bytes: 0, sinceMs: this.#clock.monotonicMs() };
    const { hints, bytes: sum, sinceMs } = targets.get(target) ?? empty;
    targets.set(target, { hints: hints + 1, bytes: sum + bytes, sinceMs });
    this.#holders.set(holder, targets);
  }

  totalsAt(holder: string): HintTotals {
    let [hints, bytes] = [0, 0];
    for (const entry of this.#holders.get(holder)?.values() ?? []) {
      hints += entry.hints;
      bytes += entry.bytes;
    }
    return { hints, bytes };
  }

  countFor(target: string): number {
    return [...this.#holders.values()].reduce(
      (sum, targets) => sum + (targets.get(target)?.hints ?? 0),
      0,
    );
  }

  /** `lagMs` is the age of the oldest hint for `target`, or 0 if there are none. */
  backlogFor(target: string, atMs: number): { openHints: number; lagMs: number } {
    const entries = [...this.#holders.values()].flatMap((targets) => targets.get(target) ?? []);
    const nonEmpty = entries.filter(({ hints }) => hints > 0);
    const lagMs = Math.max(0, ...nonEmpty.map(({ sinceMs }) => atMs - sinceMs));
    return { openHints: this.countFor(target), lagMs };
  }

  holdersByTarget(): ReadonlyMap<string, readonly string[]> {
    const targets = new Map<string, string[]>();
    for (const [holder, entries] of this.#holders) {
      for (const [target, { hints }] of entries) {
        if (hints > 0) targets.set(target, [...(targets.get(target) ?? []), holder]);
      }
    }
    return targets;
  }
}
