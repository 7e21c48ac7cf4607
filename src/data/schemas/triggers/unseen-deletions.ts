import { deletedAtMs } from '../../../replication/causality/deleted-at.ts';
import type { Cell } from '../../../replication/causality/cell.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { CellRef } from '../../../replication/replica/cell-ref.ts';
import { keyOf } from '../follower/log-follower.ts';
import type { SchemaLookup } from '../pushes/schema-directory.ts';
import { targetsOf } from './targets.ts';
import { owedSinceMs } from './trigger-records.ts';
import type { Coverage, TriggerRecords, TriggerState } from './trigger-records.ts';

interface Deps {
  readonly clock: Clock;
  readonly records: TriggerRecords;
  readonly schemas: Pick<SchemaLookup, 'find'>;
}

/** A trigger that has not run for this long counts as removed, and keeps no tombstones. */
const maxAbsenceMs = 30 * 86_400_000;
/** A trigger's `sinceMs` only grows, so an older state keeps more. */
const stateMaxAgeMs = 2_000;

/** The stored records of one moment. A keyspace's coverage is read when it is first needed. */
interface Snapshot {
  readonly readMs: number;
  readonly state: Promise<TriggerState>;
  readonly coverages: Map<string, Promise<Coverage | undefined>>;
}

/** Returns a test of whether a trigger may still need a tombstone. Once the logs are trimmed, nothing else shows a deletion. */
export function createDeletionGuard({ clock, records, schemas }: Deps) {
  let cached: Snapshot | undefined;
  return async ({ tenant, storageName }: CellRef, cell: Cell): Promise<boolean> => {
    const readMs = clock.monotonicMs();
    if (!cached || readMs - cached.readMs > stateMaxAgeMs)
      cached = { readMs, state: records.readState(), coverages: new Map() };
    const { state, coverages } = cached;
    const { triggers } = await state;
    const names = Object.keys(triggers);
    if (names.length === 0) return false;
    const [deletedMs = Infinity, oldestMs] = [deletedAtMs(cell), clock.nowMs() - maxAbsenceMs];
    const isBehind = (sinceMs = -Infinity) => sinceMs >= oldestMs && sinceMs <= deletedMs;
    const [name = ''] = storageName.split('@');
    const behind = names.filter((trigger) => isBehind(triggers[trigger]?.sinceMs));
    const schema = behind.length > 0 ? await schemas.find(tenant) : undefined;
    if (targetsOf(schema?.compiled, behind).has(name)) return true;
    // The schema no longer links the keyspace to its trigger if the model was removed or has lost its old name.
    const key = keyOf({ tenant, name });
    if (!coverages.has(key)) coverages.set(key, records.coverages.read(key));
    return isBehind(owedSinceMs(await coverages.get(key), triggers));
  };
}
