import { StoreError } from '../../../base/errors.ts';
import { withDeadline } from '../../../base/runtime/deadline.ts';
import { recordName } from '../../service/records/record-errors.ts';
import type { Entry } from '../../service/store.ts';
import type { Task } from './backlog.ts';
import { followParents } from './cascade-slice.ts';
import { linksOf } from '../../metadata/keyspaces/link.ts';
import type { CascadeDeps } from './reads.ts';

/**
 * Applies a parent's deletion to its remaining children, so that a new record with its ID inherits none. Throws
 * CONTENDED if that does not succeed by the deadline. The background job then continues the work.
 */
export async function finishCascades(
  deps: CascadeDeps,
  parent: Entry,
  deadlineMs: number,
): Promise<void> {
  const finishing = followAll(deps, parent, deadlineMs).catch((error: unknown) => {
    // The error is about a child. Its outcome and its key must not reach the caller.
    if (error instanceof StoreError) return false;
    throw error;
  });
  if (await withDeadline(deps.coordinator.clock, finishing, deadlineMs)) return;
  const ref = { keyspace: parent.keyspace.name, key: parent.key };
  const message = `${recordName(ref)} was deleted, and onDelete has not reached all its records yet. Retry later, or use another ID.`;
  throw new StoreError('CONTENDED', message, ref);
}

/** Returns false if the time ran out. */
async function followAll(
  deps: CascadeDeps,
  { keyspace, key }: Entry,
  deadlineMs: number,
): Promise<boolean> {
  for (const link of linksOf(await deps.directory.list(keyspace.tenant))) {
    if (link.parent.storageName !== keyspace.storageName) continue;
    for (let task: Task | undefined = { kind: 'DELETED', key, stamp: '' }; task;) {
      if (deps.coordinator.clock.monotonicMs() >= deadlineMs) return false;
      task = (await followParents(deps, link, [task])).attempts[0]?.next;
    }
  }
  return true;
}
