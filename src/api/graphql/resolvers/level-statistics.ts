import type { Keyspace } from '../../../data/metadata/keyspaces/keyspace.ts';
import { levels, type LevelName } from '../../../data/metadata/levels.ts';
import type { RequestContext } from '../request-context.ts';
import type { ConsistencyLevelStatistics } from '../resolver-types.generated.ts';

const operationOrder = ['CACHED_READ', 'BOUNDED_READ', 'READ', 'WRITE'];

export function levelStatisticsOf(
  keyspace: Keyspace,
  { metrics, clock }: Pick<RequestContext, 'metrics' | 'clock'>,
): readonly ConsistencyLevelStatistics[] {
  const rows = metrics.levels.summarize(keyspace, clock.monotonicMs()).map((row) => ({
    ...row,
    level: (row.level ?? null) as LevelName | null,
    staleShare: row.comparedReads === 0 ? null : row.staleReads / row.comparedReads,
  }));
  const strengthOf = (level: LevelName | null): number =>
    level ? levels[level].strength : Infinity;
  return rows.toSorted(
    (a, b) =>
      operationOrder.indexOf(a.operation) - operationOrder.indexOf(b.operation) ||
      strengthOf(a.level) - strengthOf(b.level),
  );
}
