import type { ComponentChildren } from 'preact';
import { useMemo, useRef } from 'preact/hooks';
import { gatewayNowMs } from '../api/client.ts';
import type { Keyspace } from '../api/models.ts';
import type { Row } from '../data/paged-list.ts';
import { versionsOf } from '../data/versions.ts';
import { formatDuration, plural } from '../ui/format.ts';
import { RelativeTime } from '../ui/relative-time.tsx';
import { UserText } from '../ui/user-text.tsx';
import { expiryOfKey } from '../data/expiry.ts';
import { CellValue } from './cell-value.tsx';
import { appliesTo, isTime, readOnlyReason, type Column } from './columns.ts';
import { lostWrites } from './rows.ts';
import { rowLink } from './source.ts';
import { SelectCell, type Selection } from './use-selection.tsx';

export interface RowActions {
  /** Opens the cell's editor, or says why the cell is read-only. */
  readonly editCell: (row: Row, column: Column) => void;
  readonly editRow: (row: Row) => void;
  readonly deleteRow: (row: Row) => void;
}

interface GridRowProps {
  readonly keyspace: Keyspace;
  readonly row: Row;
  readonly columns: readonly Column[];
  readonly showsExpiry: boolean;
  /** Undefined if the caller cannot write. */
  readonly actions: RowActions | undefined;
  readonly selection: Selection | undefined;
  /** Returns the editor of a cell, if it has one. */
  readonly editorOf: (row: Row, column: Column) => ComponentChildren;
}

export function GridRow(props: GridRowProps) {
  const { keyspace, row, showsExpiry, actions, selection } = props;
  const cells = useFieldCells(props);
  const { inConflict, siblings, updatedAt } = row.current;
  const lost = lostWrites(row.current);
  const link = rowLink(keyspace, row.key);
  return (
    <tr>
      {selection && (
        <SelectCell selection={selection} keys={[row.key]} label={`Select ${row.key}`} />
      )}
      <th scope="row">
        <a class="mono" href={link} tabIndex={-1} title={row.key}>
          <UserText>{row.key}</UserText>
        </a>
        {inConflict && <span class="state warn">{siblings.length} versions</span>}
        {lost > 0 && <span class="state off">{plural(lost, 'lost write')}</span>}
      </th>
      {cells}
      <td class="meta" tabIndex={-1}>
        {updatedAt !== null && <RelativeTime at={updatedAt} />}
      </td>
      {showsExpiry && (
        <td class="meta" tabIndex={-1}>
          <Expiry at={expiryOfKey(row.current)} />
        </td>
      )}
      {actions && (
        <>
          <td class="row-action">
            {inConflict ? (
              <a href={link} tabIndex={-1} aria-label={`Resolve ${row.key}`}>
                Resolve
              </a>
            ) : (
              <RowButton label="Edit" row={row} onClick={actions.editRow} />
            )}
          </td>
          <td class="row-action">
            <RowButton label="Delete" row={row} onClick={actions.deleteRow} />
          </td>
        </>
      )}
    </tr>
  );
}

/** A page can have thousands of cells. Preact skips a fragment that it has already rendered, so it is kept. */
function useFieldCells({ row, columns, actions, editorOf }: GridRowProps) {
  const latest = useRef({ row, actions });
  latest.current = { row, actions };
  const editors = columns.map((column) => editorOf(row, column));
  const onEdit = (column: Column): void =>
    latest.current.actions?.editCell(latest.current.row, column);
  const content = `${row.current.inConflict} ${versionsOf(row.current).join()}`;
  return useMemo(
    () => (
      <>
        {columns.map((column, at) => (
          <FieldCell
            key={column.path}
            {...{ row, column }}
            editor={editors[at]}
            onEdit={actions && onEdit}
          />
        ))}
      </>
    ),
    [content, columns, !actions, editors.find(Boolean)],
  );
}

interface RowButtonProps {
  readonly label: string;
  readonly row: Row;
  readonly onClick: (row: Row) => void;
}

function RowButton({ label, row, onClick }: RowButtonProps) {
  const name = `${label} ${row.key}`;
  return (
    <button
      type="button"
      class="quiet"
      tabIndex={-1}
      aria-label={name}
      onClick={() => onClick(row)}
    >
      {label}
    </button>
  );
}

interface FieldCellProps {
  readonly row: Row;
  /** Undefined if the caller cannot write. */
  readonly onEdit: ((column: Column) => void) | undefined;
  readonly column: Column;
  readonly editor: ComponentChildren;
}

function FieldCell({ row, column, editor, onEdit }: FieldCellProps) {
  const [json = '{}'] = versionsOf(row.current);
  const isEditable = !row.current.inConflict && !column.isNested && appliesTo(column, json);
  const reason = readOnlyReason(column);
  const edit = (event: Event): void => {
    if (editor || !isEditable || !onEdit) return;
    event.preventDefault();
    onEdit(column);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    // The Enter that closes an editor must not open it again.
    const isOwn = event.target === event.currentTarget;
    if (isOwn && (event.key === 'Enter' || event.key === 'F2')) edit(event);
  };
  return (
    <td
      class={editor ? 'editing' : undefined}
      tabIndex={-1}
      title={onEdit && reason}
      aria-readonly={!isEditable || !onEdit || reason !== undefined}
      onDblClick={edit}
      onKeyDown={onKeyDown}
    >
      <div class={isTime(column) ? 'cell time' : 'cell'} aria-hidden={!!editor}>
        <CellValue {...{ row, column }} />
      </div>
      {editor}
    </td>
  );
}

function Expiry({ at }: { readonly at: string | null }) {
  if (at === null) return <>never</>;
  const remainingMs = Date.parse(at) - gatewayNowMs();
  return (
    <time dateTime={at} title={new Date(at).toLocaleString()}>
      {remainingMs > 0 ? `in ${formatDuration(remainingMs)}` : 'expired'}
    </time>
  );
}
