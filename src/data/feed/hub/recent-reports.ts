import { LRUCache } from 'lru-cache';
import type { Cell } from '../../../replication/causality/cell.ts';
import { hasCandidates } from '../../../replication/causality/provisional.ts';
import { includes } from '../../../replication/causality/version-vector.ts';
import { refName } from '../../../replication/replica/cell-ref.ts';
import type { Change, ChangedKey } from '../../../replication/replica/change-source.ts';
import { smallCacheBytes } from '../../../base/runtime/heap.ts';
import { withoutIntent } from '../../../replication/transactions/lock-changes.ts';
import { newestTimeUs } from '../dedup/newest.ts';

/** The last cell that each replica reported for one key, without its intent. */
export type Reports = ReadonlyMap<string, Cell>;

const noReports: Reports = new Map();
/** In UTF-16 code units. With the overhead per key, at most 16,000 keys are kept. */
const maxSize = smallCacheBytes();
const keyOverhead = 1_000;

/**
 * Remembers the latest reports of recently changed keys, once for all live queries. A query is not sent the changes
 * that do not match it, but it needs them when a concurrent or older change to the same key does.
 */
export class RecentReports {
  readonly #reports = new LRUCache<string, Reports>({
    maxSize,
    sizeCalculation: sizeOf,
    dispose: (reports, _name, reason) => {
      if (reason === 'set') return;
      for (const cell of reports.values())
        this.#horizonUs = Math.max(this.#horizonUs, newestTimeUs(cell));
    },
  });
  #horizonUs = 0;

  /** Reports of writes up to this time (µs since 1970) may have been discarded. */
  get horizonUs(): number {
    return this.#horizonUs;
  }

  get(changed: ChangedKey): Reports {
    return this.#reports.peek(refName(changed)) ?? noReports;
  }

  /** Returns the key's reports. Replicas that report the same state share one cell, so its terms are computed once. */
  add(replica: string, change: Change): Reports {
    const name = refName(change);
    const reports = new Map(this.#reports.peek(name));
    const known = reports.values().find((cell) => isSameState(cell, change.cell));
    this.#reports.set(name, reports.set(replica, known ?? withoutIntent(change.cell)));
    return reports;
  }

  clear(): void {
    this.#reports.clear();
  }
}

function isSameState(a: Cell, b: Cell): boolean {
  if (a.outcomes || b.outcomes || a.siblings.length !== b.siblings.length) return false;
  if (hasCandidates(a) || hasCandidates(b)) return false;
  return (
    includes(a.context, b.context) &&
    includes(b.context, a.context) &&
    a.siblings.every(({ writeId }, index) => writeId === b.siblings[index]?.writeId)
  );
}

/** The result never exceeds `maxSize`, because the cache would drop such an entry without raising the horizon. */
function sizeOf(reports: Reports): number {
  let size = keyOverhead;
  for (const { siblings } of new Set(reports.values()))
    for (const { value } of siblings) size += value?.length ?? 0;
  return Math.min(size, maxSize);
}
