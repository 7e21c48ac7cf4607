import { LRUCache } from 'lru-cache';
import type { Counter, Histogram } from './instruments.ts';
import { RecentActivity, type ActivitySummary } from './recent-activity.ts';

export type LevelOperation = 'READ' | 'CACHED_READ' | 'BOUNDED_READ' | 'WRITE';

/** A keyspace that is dropped and created again has another `storageName`, so its statistics restart. */
interface KeyspaceRef {
  readonly tenant: string;
  readonly storageName: string;
}

export interface RequestKind {
  readonly operation: LevelOperation;
  /** Undefined for requests that gave a number of replicas. */
  readonly level: string | undefined;
}

interface Row extends RequestKind {
  readonly activity: RecentActivity;
  readonly labels: Readonly<Record<'operation' | 'level', string>>;
}

/** These have no keyspace label, because `/metrics` is public by default. */
interface LevelInstruments {
  readonly seconds: Histogram<'operation' | 'level'>;
  readonly comparisons: Counter<'level' | 'result'>;
}

/** About 20 MB when full. The rows of the least recently used keyspaces are dropped first. */
export const maxLevelRows = 4_000;

/** This process's recent latency and stale reads, by keyspace, operation and level. Times are monotonic. */
export class LevelStatistics {
  readonly #instruments: LevelInstruments;
  readonly #rows = new LRUCache<string, readonly Row[]>({
    maxSize: maxLevelRows,
    sizeCalculation: (rows) => rows.length,
  });
  #totalUs = 0;

  constructor(instruments: LevelInstruments) {
    this.#instruments = instruments;
  }

  /** The sum of the latencies of all requests so far. */
  get totalUs(): number {
    return this.#totalUs;
  }

  addRequest(keyspace: KeyspaceRef, kind: RequestKind, startMs: number, nowMs: number): void {
    const { activity, labels } = this.#row(keyspace, kind);
    this.#totalUs += Math.round((nowMs - startMs) * 1_000);
    activity.addRequest(nowMs - startMs, nowMs);
    this.#instruments.seconds.observe(labels, (nowMs - startMs) / 1_000);
  }

  addComparison(
    keyspace: KeyspaceRef,
    { level, isStale }: Pick<RequestKind, 'level'> & { readonly isStale: boolean },
    nowMs: number,
  ): void {
    const { activity, labels } = this.#row(keyspace, { operation: 'READ', level });
    activity.addComparison(isStale, nowMs);
    const result = isStale ? 'stale' : 'current';
    this.#instruments.comparisons.inc({ level: labels.level, result });
  }

  /** Returns one summary for each kind of request that the keyspace has served recently. */
  summarize(keyspace: KeyspaceRef, nowMs: number): readonly (RequestKind & ActivitySummary)[] {
    return (this.#rows.peek(nameOf(keyspace)) ?? []).flatMap(({ operation, level, activity }) => {
      const summary = activity.summarize(nowMs);
      return summary ? [{ operation, level, ...summary }] : [];
    });
  }

  #row(keyspace: KeyspaceRef, { operation, level }: RequestKind): Row {
    const name = nameOf(keyspace);
    const rows = this.#rows.get(name) ?? [];
    for (const row of rows) if (row.level === level && row.operation === operation) return row;
    const labels = { operation: operation.toLowerCase(), level: level ?? 'replicas' };
    const row = { operation, level, labels, activity: new RecentActivity() };
    this.#rows.set(name, [...rows, row]);
    return row;
  }
}

/** Unambiguous, because neither name can contain a slash. */
function nameOf({ tenant, storageName }: KeyspaceRef): string {
  return `${tenant}/${storageName}`;
}
