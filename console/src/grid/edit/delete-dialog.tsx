import type { Row } from '../../data/paged-list.ts';
import { versionsOf } from '../../data/versions.ts';
import { WriteError } from '../../data/write-error.tsx';
import { Value } from '../../keys/value.tsx';
import { UserText } from '../../ui/user-text.tsx';
import { RaceWarning } from '../../write/concurrent-writes.tsx';
import { guardOf } from '../../data/guard.ts';
import { ModalForm } from '../modal-form.tsx';
import { writeLevelOf, type Source } from '../source.ts';
import { useRowEditor, type Saved } from './save-row.ts';

interface DeleteDialogProps {
  readonly source: Source;
  readonly row: Row;
  readonly onSaved: (saved: Saved) => void;
  readonly onClose: () => void;
}

/** Deletes exactly the versions that it shows. If the row has changed, it shows the new ones and asks again. */
export function DeleteDialog({ source, row, onSaved, onClose }: DeleteDialogProps) {
  const editor = useRowEditor(source, onSaved);
  const { rejection, lastEdit, isRunning } = editor;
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
      onSubmit={() => (base.exists ? editor.run({ key: row.key, base, changes: null }) : onClose())}
    >
      <WriteError
        keyspace={source.keyspace.name}
        editor={editor}
        rejected={
          base.exists
            ? 'Nothing was deleted, because the row has changed. This is its current value.'
            : 'The row was already deleted, has expired or is no longer visible.'
        }
      />
      {versionsOf(base).map((json, position) => (
        <Value key={position} json={json} />
      ))}
      <RaceWarning guard={guardOf(source.keyspace.conflicts, writeLevelOf(source.keyspace))} />
    </ModalForm>
  );
}
