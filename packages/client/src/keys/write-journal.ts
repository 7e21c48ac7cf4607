import type { User } from '../identity/identity.ts';
import { Journal } from '../outbox/journal.ts';
import type { OutboxStorage } from '../outbox/outbox-storage.ts';
import { withEdit, type PendingWrite } from './pending-write.ts';

/** Copies the pending writes of one user's hooks to the persistent outbox. */
export class WriteJournal extends Journal<PendingWrite> {
  constructor(storage: OutboxStorage | undefined, user: User, report: (error: Error) => void) {
    super(storage, user, report, { version: 1, storedForm });
  }
}

/** An updater function is stored as its result, so it cannot be stored until the key is read. */
function storedForm(write: PendingWrite): PendingWrite | undefined {
  if (write.edit.kind !== 'updater') return write;
  const after = withEdit(write.seen, write.edit);
  const value =
    write.request?.variables['value'] ?? (after === write.seen ? undefined : after.value);
  return value === undefined ? undefined : { ...write, edit: { kind: 'set', value } };
}
