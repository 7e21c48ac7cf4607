import { pastOf, type Cell } from '../../../replication/causality/cell.ts';
import {
  covers,
  emptyVector,
  includes,
  intersect,
  merge,
  type VersionVector,
} from '../../../replication/causality/version-vector.ts';
import type { FeedMemory, Holding } from '../feed-memory.ts';
import { addsOnly, missedWrites } from './missed-writes.ts';
import { newestTimeUs } from './newest.ts';

export interface MergeHistoryOptions {
  readonly join: (a: Cell, b: Cell) => Cell;
  /** If true, a join is always one of its two states. */
  readonly isLww: boolean;
  readonly holders: (key: string) => readonly string[];
  /** The replicas may hold writes from before this time (µs since 1970) without reporting them. */
  readonly sinceUs: number;
  readonly memory?: FeedMemory | undefined;
}

interface KeyHistory {
  /** The states that some replica has not passed yet. Only such a replica can report a concurrent one. */
  readonly states: readonly Cell[];
  /** Each replica's last report. */
  readonly reports: ReadonlyMap<string, Cell>;
  /** The bounds of the contexts of the states for which the key had no room. */
  readonly dropped?: { readonly low: VersionVector; readonly high: VersionVector } | undefined;
  /** The writes that a gap has covered. */
  readonly reread?: VersionVector;
}

const noHistory: KeyHistory = { states: [], reports: new Map() };
const cellsOf = ({ states, reports }: KeyHistory): Cell[] => [...states, ...reports.values()];

/** States pile up while a replica is slow or down. Beyond these limits, the oldest are dropped. */
const [maxKeys, maxStatesPerKey] = [10_000, 32];

/**
 * Finds the states that a read may have returned although no replica reports them. A read joins the cells of several
 * replicas, and its write-back can be overtaken by a later write.
 */
export class MergeHistory {
  readonly #options: MergeHistoryOptions;
  readonly #holding: Holding | undefined;
  readonly #keys = new Map<string, KeyHistory>();
  /** The replicas that were behind a key that was dropped as a whole. */
  readonly #behind = new Set<string>();
  #sinceUs: number;
  #newestUs = 0;

  constructor(options: MergeHistoryOptions) {
    this.#options = options;
    this.#sinceUs = options.sinceUs;
    this.#holding = options.memory?.open(() => this.#dropAll(), { isCache: true });
  }

  /**
   * Returns the states that a report adds: itself, unless it is known, and its joins with concurrent states. Returns
   * undefined if some cannot be computed, which needs a gap but no `clear`. `latest` is the key's last emitted state.
   */
  add(
    replica: string,
    key: string,
    cell: Cell,
    latest: Cell | undefined,
  ): readonly Cell[] | undefined {
    const { join, isLww } = this.#options;
    if (this.#keys.size >= maxKeys) this.#dropAll();
    this.#newestUs = Math.max(this.#newestUs, newestTimeUs(cell));
    const history = this.#keys.get(key) ?? noHistory;
    let reread: VersionVector | undefined;
    const states = [...history.states];
    const record = (next: Cell): boolean =>
      !states.some((one) => this.#includes(one, next) && this.#includes(next, one)) &&
      states.push(next) > 0;
    if (record(cell) && !isLww) {
      if (this.#mayNeedDropped(replica, cell, latest) || mayCrossDropped(history, cell)) {
        this.clear(Math.max(this.#sinceUs, this.#newestUs + 1));
        return undefined;
      }
      // Starting over would make the writes in flight old too, so a busy key would cause one gap after another.
      if (this.#showsOldWrite(history, cell))
        reread = states.map(pastOf).reduce(merge, history.reread ?? emptyVector);
      for (const other of history.states)
        if (!this.#includes(cell, other) && !this.#includes(other, cell)) record(join(other, cell));
    }
    const reports = new Map(history.reports).set(replica, cell);
    this.#keep(key, { ...history, states, reports, ...(reread && { reread }) });
    return reread ? undefined : states.slice(history.states.length);
  }

  /** Starts over after a gap, because the client reads again. */
  clear(sinceUs: number): void {
    this.#dropAll();
    this.#behind.clear();
    this.#sinceUs = sinceUs;
  }

  close(): void {
    this.#holding?.close();
    this.#keys.clear();
  }

  /** Keeps the latest of the states that some replica has yet to pass. */
  #keep(key: string, next: KeyHistory): void {
    const holders = this.#options.holders(key);
    const states = next.states.filter((state) =>
      holders.some((id) => this.#isBehind(next, id, state)),
    );
    let { dropped } = next;
    for (const { context } of states.splice(0, Math.max(0, states.length - maxStatesPerKey))) {
      const { low, high } = dropped ?? { low: context, high: context };
      dropped = { low: intersect(low, context), high: merge(high, context) };
    }
    const kept = states.length > 0 ? { ...next, states, dropped } : noHistory;
    this.#holding?.add(cellsOf(kept));
    this.#holding?.remove(cellsOf(this.#keys.get(key) ?? noHistory));
    if (kept === noHistory) this.#keys.delete(key);
    else this.#keys.set(key, kept);
  }

  #mayNeedDropped(replica: string, report: Cell, latest: Cell | undefined): boolean {
    return this.#behind.has(replica) && latest !== undefined && !this.#includes(report, latest);
  }

  #isBehind({ reports }: KeyHistory, replica: string, state: Cell): boolean {
    const report = reports.get(replica);
    return !report || !this.#includes(report, state);
  }

  #dropAll(): void {
    for (const [key, history] of this.#keys) {
      for (const replica of this.#options.holders(key))
        if (history.states.some((state) => this.#isBehind(history, replica, state)))
          this.#behind.add(replica);
      this.#holding?.remove(cellsOf(history));
    }
    this.#keys.clear();
  }

  /** Returns whether the report or a state shows an unreported write from before `sinceUs`, concurrent with the other. */
  #showsOldWrite({ states, reread = emptyVector }: KeyHistory, report: Cell): boolean {
    const shows = (cell: Cell, by: Cell): boolean =>
      missedWrites(cell, by, this.#sinceUs).some(
        (dot) => !covers(reread, dot) && ![report, ...states].some((one) => addsOnly(one, dot, by)),
      );
    return states.some((cell) => shows(cell, report) || shows(report, cell));
  }

  #includes(a: Cell, b: Cell): boolean {
    const { isLww, join } = this.#options;
    return includes(a.context, b.context) || (isLww && join(a, b) === a);
  }
}

/** States whose contexts differ in one actor alone are ordered, so a slow replica does not count for a single writer. */
function mayCrossDropped({ dropped }: KeyHistory, { context }: Cell): boolean {
  if (!dropped || includes(context, dropped.high)) return false;
  const low = intersect(dropped.low, context);
  const differing = merge(dropped.high, context)
    .entries()
    .filter(([actor, counter]) => low.get(actor) !== counter);
  return differing.toArray().length > 1;
}
