import { deletedAtMs } from '../../../replication/causality/deleted-at.ts';
import type { Cell } from '../../../replication/causality/cell.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { CellRef } from '../../../replication/replica/cell-ref.ts';
import type { SchemaLookup } from '../pushes/schema-directory.ts';
import { targetsOf } from './targets.ts';
import type { TriggerRecords, TriggerState } from './trigger-records.ts';

interface Deps {
  readonly clock: Clock;
  readonly records: TriggerRecords;
  readonly schemas: Pick<SchemaLookup, 'find'>;
}

/** A trigger that has not run for this long counts as removed, and keeps no tombstones. */
const maxAbsenceMs = 30 * 86_400_000;
/** A trigger's `sinceMs` only grows, so an older state keeps more. */
const stateMaxAgeMs = 2_000;

/** Returns a test of whether a trigger may still need a tombstone. Once the logs are trimmed, nothing else shows a deletion. */
export function createDeletionGuard({ clock, records, schemas }: Deps) {
  let cached: { readonly readMs: number; readonly state: Promise<TriggerState> } | undefined;
  return async ({ tenant, storageName }: CellRef, cell: Cell): Promise<boolean> => {
    const readMs = clock.monotonicMs();
    if (!cached || readMs - cached.readMs > stateMaxAgeMs)
      cached = { readMs, state: records.readState() };
    const [deletedMs = Infinity, oldestMs] = [deletedAtMs(cell), clock.nowMs() - maxAbsenceMs];
    const behind = Object.entries((await cached.state).triggers).flatMap(([name, { sinceMs }]) =>
      sinceMs >= oldestMs && sinceMs <= deletedMs ? name : [],
    );
    if (behind.length === 0) return false;
    const [keyspace = ''] = storageName.split('@');
    return targetsOf((await schemas.find(tenant))?.compiled, behind).has(keyspace);
  };
}
