import type { ComponentChildren } from 'preact';
import { useContext, useRef, useState } from 'preact/hooks';
import type { Row } from '../../data/paged-list.ts';
import { RoleContext } from '../../shell/role-context.ts';
import { hasRole } from '../../shell/roles.ts';
import { UserText } from '../../ui/user-text.tsx';
import { readOnlyReason, type Column } from '../columns.ts';
import type { RowActions } from '../grid-row.tsx';
import { withPinned, withSaved } from '../rows.ts';
import { rowLink, type Source } from '../source.ts';
import { CellEditor } from './cell-editor.tsx';
import { DeleteDialog } from './delete-dialog.tsx';
import { RowForm } from './row-form.tsx';
import type { Saved } from './save-row.ts';

type Edit =
  | { readonly kind: 'cell'; readonly row: Row; readonly column: Column; readonly position: number }
  | { readonly kind: 'form'; readonly row: Row | undefined }
  | { readonly kind: 'delete'; readonly row: Row };

interface EditingOptions {
  readonly source: Source;
  readonly columns: readonly Column[];
  readonly loaded: readonly Row[];
  readonly onWritten: () => void;
}

/** Holds the one edit in progress. It outlives changes to the rows, the query and the page. */
export function useEditing({ source, columns, loaded, onWritten }: EditingOptions) {
  const [edit, setEdit] = useState<Edit>();
  const [last, setLast] = useState<{ readonly saved: Saved; readonly edit: Edit }>();
  const [readOnlyColumn, setReadOnlyColumn] = useState<Column>();
  const isDirty = useRef(false);
  const panel = useRef<HTMLDivElement>(null);
  const { key = '', current } = last?.saved ?? {};
  const rows = withSaved(loaded, current && { key, current });
  const onClose = (): void => {
    isDirty.current = false;
    setEdit(undefined);
  };
  const start = (next: Edit): void => {
    if (isDirty.current) return document.querySelector<HTMLElement>('.cell-editor > *')?.focus();
    const isReadOnly = next.kind === 'cell' && readOnlyReason(next.column) !== undefined;
    setReadOnlyColumn(isReadOnly ? next.column : undefined);
    setEdit(isReadOnly ? undefined : next);
  };
  const onSaved = (saved: Saved): void => {
    if (edit) setLast({ saved, edit });
    onClose();
    onWritten();
  };
  const live = rows.find((row) => row.key === edit?.row?.key)?.current;
  const shared = { source, live, onSaved, onClose };
  const actions: RowActions = {
    editCell: (row, column) => start({ kind: 'cell', row, column, position: rows.indexOf(row) }),
    editRow: (row) => start({ kind: 'form', row }),
    deleteRow: (row) => start({ kind: 'delete', row }),
  };
  const editorOf = (row: Row, column: Column): ComponentChildren =>
    edit?.kind === 'cell' &&
    edit.row.key === row.key &&
    edit.column.path === column.path && (
      <CellEditor
        {...{ ...shared, column, row: edit.row, panel: panel.current }}
        onDirty={(value) => (isDirty.current = value)}
      />
    );
  const dialog =
    edit?.kind === 'delete' ? (
      <DeleteDialog {...shared} row={edit.row} />
    ) : (
      edit?.kind === 'form' && <RowForm {...{ ...shared, columns }} row={edit.row} />
    );
  return {
    ...withEditedCell(edit, rows, columns),
    addRow: () => start({ kind: 'form', row: undefined }),
    status: readOnlyColumn
      ? `Cannot edit ${readOnlyColumn.label}. ${readOnlyReason(readOnlyColumn)}`
      : last && !edit && <Outcome {...last} source={source} />,
    actions,
    editorOf,
    panel,
    dialog,
  };
}

/** Keeps the edited cell in the grid. A write can remove its row, and a dropped index or a schema push its column. */
function withEditedCell(edit: Edit | undefined, rows: readonly Row[], columns: readonly Column[]) {
  if (edit?.kind !== 'cell') return { rows, columns };
  const hasColumn = columns.some(({ path }) => path === edit.column.path);
  return {
    rows: withPinned(rows, edit.row, edit.position),
    columns: hasColumn ? columns : [...columns, edit.column],
  };
}

interface OutcomeProps {
  readonly source: Source;
  readonly saved: Saved;
  readonly edit: Edit;
}

function Outcome({ source, saved, edit }: OutcomeProps) {
  const isAdmin = hasRole({ role: useContext(RoleContext) }, 'ADMIN');
  const verb = edit.kind === 'delete' ? 'Deleted' : edit.row ? 'Saved' : 'Added';
  return (
    <>
      {verb} <UserText>{saved.key}</UserText>.
      {saved.isRebased && ' Someone else’s changes to the row were kept.'}
      {edit.kind !== 'delete' && saved.current?.exists === false && ' It is not visible here.'}
      {saved.current?.inConflict && ' A concurrent write left it with conflicting versions.'}
      {edit.kind === 'delete' && isAdmin && (
        <>
          {' '}
          <a href={rowLink(source.keyspace, saved.key)}>Restore it from its history</a>
        </>
      )}
    </>
  );
}
