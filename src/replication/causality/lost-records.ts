import type { Cell } from './cell.ts';
import { isIdempotencyRecord, noOutcomes, type OutcomeRecord, type Outcomes } from './outcomes.ts';
import { candidatesOf } from './provisional.ts';
import { recordIdOf } from './write-id.ts';

/**
 * Returns the idempotency records that an LWW cell gains without their versions, because those writes lost on arrival.
 * A replica logs them, since no logged version shows such a write (docs/internals/marks.md).
 */
export function lostRecords(before: Cell | undefined, after: Cell): Outcomes {
  if (!after.outcomes) return noOutcomes;
  const stored = candidatesOf(after).map(({ writeId }) => recordIdOf(writeId));
  const lost = new Map<string, OutcomeRecord>();
  for (const [id, record] of after.outcomes)
    if (!before?.outcomes?.has(id) && isIdempotencyRecord(record) && !stored.includes(id))
      lost.set(id, record);
  return lost;
}
