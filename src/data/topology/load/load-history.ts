import type { LoadSample } from './load-reports.ts';

/** Load samples by keyspace id. */
export type KeyspaceLoads = ReadonlyMap<string, readonly LoadSample[]>;

/** Longer than the lifetime of a load report, so that one report is not mistaken for sustained load. */
const lookbackMs = 60_000;

export class LoadHistory {
  #snapshots: readonly { readonly atMs: number; readonly loads: KeyspaceLoads }[] = [];

  /** Stores the current loads and returns those of a minute ago, or undefined during the first minute. */
  record(loads: KeyspaceLoads, nowMs: number): KeyspaceLoads | undefined {
    const last = this.#snapshots.findLastIndex(({ atMs }) => atMs <= nowMs - lookbackMs);
    this.#snapshots = [...this.#snapshots.slice(Math.max(0, last)), { atMs: nowMs, loads }];
    return last < 0 ? undefined : this.#snapshots[0]?.loads;
  }
}
