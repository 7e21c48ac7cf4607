import { isTombstone, visibleVersions, type Cell } from '../../../replication/causality/cell.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { Comparison } from '../../../replication/coordinator/read/comparison.ts';
import { policies } from '../../metadata/policies.ts';
import type { ResolvedLevel } from '../request/request-plan.ts';
import type { Entry } from '../store.ts';

type Returned = { readonly entry: Entry };

/**
 * Records whether a read was stale, once read repair has compared its replicas. It evaluates the entry that the client
 * gets, which a session may have made newer than the first responses.
 */
export function recordComparison(
  { clock, metrics }: Pick<Deps, 'clock' | 'metrics'>,
  options: Partial<ResolvedLevel> & Pick<ResolvedLevel, 'plan'>,
  returned: Returned | Promise<Returned>,
  comparison: Comparison,
): void {
  const { name: level, side, bound, plan } = options;
  // A bounded read does not show how its level behaves. A read that fills the cache is no request, and has no side.
  if (bound || !side) return;
  const startedAtMs = clock.nowMs() - (clock.monotonicMs() - plan.startMs);
  const record = async (): Promise<void> => {
    const [{ entry }, others] = await Promise.all([returned, comparison]);
    if (!others) return;
    const isStale = others.some((other) => lacksVersion(entry, other, startedAtMs));
    metrics.levels.addComparison(entry.keyspace, { level, isStale }, clock.monotonicMs());
  };
  // A read that fails has no result to evaluate, and its caller reports the error.
  record().catch(() => undefined);
}

/** Reports whether `other` has a version from before the read that would have changed the entry. */
function lacksVersion({ keyspace, cell, live }: Entry, other: Cell, startedAtMs: number): boolean {
  const returned = new Set(visibleVersions(cell).map(({ writeId }) => writeId));
  return visibleVersions(policies[keyspace.conflicts].join(cell, other)).some(
    (version) =>
      !returned.has(version.writeId) &&
      version.writtenAtUs < startedAtMs * 1_000 &&
      // "Not found" is the right result with or without a tombstone, which replicas purge at different times.
      (live.length > 0 || !isTombstone(version, startedAtMs)),
  );
}
