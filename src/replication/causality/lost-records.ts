import type { Cell } from './cell.ts';
import { isIdempotencyRecord, noOutcomes, type OutcomeRecord, type Outcomes } from './outcomes.ts';
import { recordIdOf } from './write-id.ts';

/**
 * Returns the idempotency records that a cell gains without their versions, because those writes lost on arrival or had
 * already been replaced. A replica logs them, since no version in its log shows such a write (docs/internals/marks.md).
 * A consensus write needs none, because a majority logs it.
 */
export function lostRecords(before: Cell | undefined, after: Cell): Outcomes {
  if (!after.outcomes) return noOutcomes;
  const lost = new Map<string, OutcomeRecord>();
  for (const [id, record] of after.outcomes)
    if (record.ballot === undefined && !before?.outcomes?.has(id) && isIdempotencyRecord(record))
      lost.set(id, record);
  if (lost.size === 0) return noOutcomes;
  for (const version of after.siblings)
    for (const { writeId, overtook = [] } of [version, ...(version.rivals ?? [])])
      for (const id of [writeId, ...overtook]) lost.delete(recordIdOf(id));
  return lost;
}
