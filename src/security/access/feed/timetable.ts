import { detached } from '../../../base/runtime/detached.ts';
import { newestTimeUs } from '../../../data/feed/dedup/newest.ts';
import {
  maxSteps,
  nextChange,
  stableUntil,
  type TimedChange,
} from '../../../data/rules/time-effects.ts';
import type { Entry } from '../../../data/service/store.ts';
import type { Planner } from '../scan-plan.ts';
import type { UserRequest } from '../user-request.ts';
import { fieldGroupsOf } from '../private-fields.ts';

/** The first change replaces the view, so later ones matter only if writes cancel all before them. */
const maxKeys = 32;
/** The time between two checks of the rows whose next change is not known. */
export const recheckMs = 10_000;
/** The client may read from a gateway whose clock is this far behind. */
const clockSkewMs = 1_000;

interface Forecast extends TimedChange {
  /** True if the entry has had another verdict while the client could read it. */
  readonly hasChanged: boolean;
}

/** The next times at which the rules reveal or hide a key of a view, without any write. Times are wall times. */
export class Timetable {
  readonly #request: UserRequest;
  readonly #hasRegularGaps: boolean;
  readonly #startMs: number;
  #changes = new Map<string, number>();
  /** Changes from this time on may be missing. */
  #endMs = Infinity;
  #wasDue = false;

  constructor(request: UserRequest, hasRegularGaps: boolean) {
    this.#hasRegularGaps = hasRegularGaps;
    this.#request = request;
    this.#startMs = request.nowMs - clockSkewMs;
  }

  get isDue(): boolean {
    return this.#wasDue || Math.min(...this.#changes.values()) <= this.#request.nowMs;
  }

  get hasEnded(): boolean {
    return this.#endMs <= this.#request.nowMs;
  }

  /** Returns the entry's first change after `sinceMs`. Call it inside `settle`. */
  forecast(entry: Entry, sinceMs: number): Forecast {
    const request = this.#request;
    const access = { operation: 'READ', key: entry.key, values: request.valuesOf(entry) } as const;
    const groups = fieldGroupsOf(request.keyspace);
    // The fields of a hidden record must cause no gap.
    const shown = groups.length > 0 && request.decide(access) === 'ALLOW' ? groups : [];
    const after = (nowMs: number) =>
      [request, ...shown]
        .map(({ rules }) => nextChange(rules, requesterAt(request, nowMs), access))
        .reduce((a, b) => (b.atMs < a.atMs || (b.atMs === a.atMs && b.isCertain) ? b : a));
    const writtenMs = newestTimeUs(entry.cell) / 1_000;
    const first = after(Math.min(sinceMs, Math.max(this.#startMs, writtenMs)));
    if (first.atMs > sinceMs) return { ...first, hasChanged: false };
    return { ...after(sinceMs), hasChanged: first.isCertain };
  }

  /** Replaces the key's next change. One that has already happened stays due. */
  set(key: string, change?: TimedChange): void {
    const { nowMs } = this.#request;
    this.#wasDue ||= (this.#changes.get(key) ?? Infinity) <= nowMs;
    this.#changes.delete(key);
    if (!change || change.atMs >= this.#endMs) return;
    // Between the end of the search and the next check, the verdict could change and change back.
    const needsGap = !this.#hasRegularGaps && change.atMs < nowMs + recheckMs;
    if (change.isCertain || needsGap) this.#changes.set(detached(key), change.atMs);
    else this.#endMs = Math.min(this.#endMs, Math.max(change.atMs, nowMs + recheckMs));
    if (this.#changes.size < 2 * maxKeys) return;
    const sorted = [...this.#changes].sort(([, a], [, b]) => a - b);
    this.#changes = new Map(sorted.slice(0, maxKeys));
    this.#endMs = Math.min(this.#endMs, sorted[maxKeys]?.[1] ?? Infinity);
  }
}

/** Returns true only if a test of the user's plan passes at every moment from one wall time to another. */
export function holdsThroughout(
  request: UserRequest,
  [fromMs, toMs]: readonly [number, number],
  test: (planner: Planner) => boolean,
): boolean {
  let atMs = Math.floor(fromMs);
  for (let step = 0; step < maxSteps && atMs <= toMs; step++) {
    const planner = { ...requesterAt(request, atMs), uses: [] };
    if (!test(planner)) return false;
    atMs = stableUntil(planner.uses, { ...planner, lookup: planner.peek }, Math.floor(toMs) + 1);
  }
  return atMs > toMs;
}

function requesterAt({ claims, recordType, lookups }: UserRequest, nowMs: number) {
  const [lookup, peek] = [lookups.get.bind(lookups), lookups.peek.bind(lookups)];
  return { claims, recordType, nowMs, lookup, peek };
}
