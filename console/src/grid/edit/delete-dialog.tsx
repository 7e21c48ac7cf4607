import type { Row } from '../../data/paged-list.ts';
import { versionsOf } from '../../data/versions.ts';
import { Value } from '../../keys/value.tsx';
import { UserText } from '../../ui/user-text.tsx';
import { RaceWarning } from '../../write/concurrent-writes.tsx';
import { guardOf } from '../../data/guard.ts';
import { ModalForm } from '../modal-form.tsx';
import { writeLevelOf, type Source } from '../source.ts';
import type { Saved } from './save-row.ts';
import { useRowWrite } from './use-row-write.ts';
import { RowFailure } from './write-notices.tsx';

interface DeleteDialogProps {
  readonly source: Source;
  readonly row: Row;
  readonly onSaved: (saved: Saved) => void;
  readonly onClose: () => void;
}

/** Deletes exactly the versions that it shows. If the row has changed, it shows the new ones and asks again. */
export function DeleteDialog({ source, row, onSaved, onClose }: DeleteDialogProps) {
  const write = useRowWrite(source, onSaved);
  const { rejection, lastEdit, isRunning } = write;
  const base = rejection?.current ?? lastEdit?.base ?? row.current;
  const action = rejection ? 'Delete anyway' : 'Delete row';
  return (
    <ModalForm
      title={
        <>
          Delete <UserText>{row.key}</UserText>?
        </>
      }
      submitLabel={base.exists ? action : 'Close'}
      isDangerous={base.exists}
      {...{ isRunning, onClose }}
      onSubmit={() => (base.exists ? write.run({ key: row.key, base, changes: null }) : onClose())}
    >
      {rejection && !rejection.isUncertain && (
        <p class="error-text" role="alert">
          {base.exists
            ? 'Nothing was deleted, because the row has changed. This is its current value.'
            : 'The row was already deleted, has expired or is no longer visible.'}
        </p>
      )}
      {versionsOf(base).map((json, position) => (
        <Value key={position} json={json} />
      ))}
      <RowFailure {...{ source, write }} />
      <RaceWarning guard={guardOf(source.keyspace.conflicts, writeLevelOf(source.keyspace))} />
    </ModalForm>
  );
}
