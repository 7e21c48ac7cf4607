import type { StateFragment } from '../../api/operations.generated.ts';
import { hasChanged, versionsOf } from '../../data/versions.ts';
import { KeyLink } from '../../keys/key-link.tsx';
import { UserText } from '../../ui/user-text.tsx';
import { WriteFailure } from '../../data/write-error.tsx';
import { JsonValue } from '../cell-value.tsx';
import type { Column } from '../columns.ts';
import { valueAt } from '../rows.ts';
import type { Source } from '../source.ts';
import { findClash, type Changes } from './changes.ts';
import type { RowWrite } from './use-row-write.ts';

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
export function RowChange(props: RowChangeProps) {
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

interface RowFailureProps {
  readonly source: Source;
  readonly write: RowWrite;
  /** Set if the error is already shown at a field. */
  readonly isAtField?: boolean;
}

/** Shows why the last write did not succeed, unless a clash or a field explains it. */
export function RowFailure({ source, write, isAtField = false }: RowFailureProps) {
  const { error, rejection, lastEdit, reset } = write;
  if (!lastEdit) return null;
  const { key, base, changes } = lastEdit;
  if (rejection?.isUncertain)
    return (
      <p class="error-text" role="alert">
        The row has changed, so the write was not retried. Its first attempt may have been applied.
      </p>
    );
  if (rejection && base && changes && !findClash(base, rejection.current, changes))
    return (
      <p class="error-text" role="alert">
        The row is changing too quickly, so your edit was not saved. Try again.
      </p>
    );
  if (!error || isAtField) return null;
  const target = { keyspace: source.keyspace.name, key };
  return <WriteFailure error={error} write={target} onNever={reset} />;
}
