import type { StateFragment } from '../../api/operations.generated.ts';
import { guardOf } from '../../data/guard.ts';
import { hasChanged, versionsOf } from '../../data/versions.ts';
import { WriteError } from '../../data/write-error.tsx';
import { KeyLink } from '../../keys/key-link.tsx';
import { UserText } from '../../ui/user-text.tsx';
import { RaceWarning } from '../../write/concurrent-writes.tsx';
import { JsonValue } from '../cell-value.tsx';
import type { Column } from '../columns.ts';
import { valueAt } from '../rows.ts';
import { writeLevelOf, type Source } from '../source.ts';
import { findClash, type Changes } from './changes.ts';
import type { RowDraft, RowEditProps } from './use-row-draft.ts';

interface DraftNoticesProps extends Pick<RowEditProps, 'source' | 'row'> {
  readonly draft: RowDraft;
}

/** Shows concurrent changes to a row, and why its last write did not succeed unless a clash or a field explains it. */
export function DraftNotices({ source, row, draft }: DraftNoticesProps) {
  const { keyspace } = source;
  const { inputs, changes, newest, editor } = draft;
  const { rejection, lastEdit } = editor;
  const isTooBusy =
    rejection &&
    lastEdit?.base &&
    lastEdit.changes &&
    !findClash(lastEdit.base, rejection.current, lastEdit.changes);
  return (
    <>
      {row && newest && (
        <RowChange
          source={source}
          name={row.key}
          columns={inputs.map(({ column }) => column)}
          base={row.current}
          newest={newest}
          changes={changes}
          onReplace={() => draft.save(newest)}
        />
      )}
      {!draft.isErrorAtField && (
        <WriteError
          keyspace={keyspace.name}
          editor={editor}
          rejected={
            isTooBusy
              ? 'The row is changing too quickly, so your edit was not saved. Try again.'
              : null
          }
        />
      )}
      <RaceWarning guard={guardOf(keyspace.conflicts, writeLevelOf(keyspace))} />
    </>
  );
}

interface RowChangeProps {
  readonly source: Source;
  readonly name: string;
  readonly columns: readonly Column[];
  readonly base: StateFragment;
  readonly newest: StateFragment;
  readonly changes: Changes;
  /** Saves the edit over `newest`. */
  readonly onReplace: () => void;
}

const clashMessages = {
  gone: 'This row was deleted, has expired or is no longer visible, so your edit cannot be saved.',
  conflict: 'This row now has conflicting versions. Resolve them before you edit it.',
  replaced: 'This row was replaced with another kind of value, so your edit cannot be saved.',
};

/** Reports changes that someone else made to the row during an edit. */
function RowChange(props: RowChangeProps) {
  const { source, name, columns, base, newest, changes, onReplace } = props;
  if (!hasChanged(base, newest)) return null;
  const clash = findClash(base, newest, changes);
  if (!clash)
    return (
      <p class="caution" role="status">
        This row changed while you were editing. Saving keeps those changes.
      </p>
    );
  if (clash.kind !== 'fields')
    return (
      <p class="error-text" role="alert">
        {clashMessages[clash.kind]} Open <KeyLink keyspace={source.keyspace.name} name={name} />.
      </p>
    );
  return (
    <div class="clash">
      <p class="error-text" role="alert">
        Someone else changed the same field while you were editing. Your edit is not saved.
      </p>
      {clash.paths.map((path) => (
        <p key={path}>
          Current value of{' '}
          <b>
            <UserText>{columns.find((column) => column.path === path)?.label ?? path}</UserText>
          </b>
          : <JsonValue json={valueAt(versionsOf(newest)[0], path)} />
        </p>
      ))}
      <button type="button" onClick={onReplace}>
        Replace with my edit
      </button>
    </div>
  );
}
