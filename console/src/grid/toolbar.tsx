import { useRef, useState } from 'preact/hooks';
import { PrefixInput } from '../data/query-form.tsx';
import { TextField } from '../ui/text-field.tsx';
import type { Column } from './columns.ts';
import { ColumnButton, HistoryButton } from './jump-buttons.tsx';
import { ModalForm } from './modal-form.tsx';
import { FilterDialog } from './query/filter-dialog.tsx';
import type { GridQuery } from './query/grid-query.ts';
import { ModelFilterDialog, ModelSortDialog } from './query/model-dialogs.tsx';
import { modelFields } from './query/model-fields.ts';
import { QueryChips } from './query/query-chips.tsx';
import type { Source } from './source.ts';

interface ToolbarProps {
  readonly source: Source;
  readonly columns: readonly Column[];
  readonly query: GridQuery;
  readonly onQuery: (query: GridQuery, options?: { replace: boolean }) => void;
  /** Both are undefined if the caller cannot write. */
  readonly onAddRow: (() => void) | undefined;
  readonly onAddField: ((name: string) => void) | undefined;
  readonly onGoToColumn: (path: string) => void;
  readonly showsHistory: boolean;
}

export function Toolbar(props: ToolbarProps) {
  const { source, columns, query, onQuery, onAddRow, onAddField, onGoToColumn, showsHistory } =
    props;
  const [dialog, setDialog] = useState<'filter' | 'sort' | 'field'>();
  const filterButton = useRef<HTMLButtonElement>(null);
  const onClose = (): void => setDialog(undefined);
  const fields = source.model && modelFields(source.model.shape);
  const canFilter =
    fields !== undefined || columns.some(({ indexPath }) => indexPath !== undefined);
  const removeChip = (next: GridQuery): void => {
    filterButton.current?.focus();
    onQuery(next);
  };
  return (
    <>
      <div class="grid-toolbar">
        <PrefixInput
          label={source.model ? 'ID prefix' : 'Key prefix'}
          value={query.prefix}
          onChange={(prefix) => onQuery({ ...query, prefix }, { replace: true })}
        />
        <button
          ref={filterButton}
          type="button"
          disabled={!canFilter}
          onClick={() => setDialog('filter')}
        >
          Add filter
        </button>
        {fields?.some(({ names, isSortable }) => isSortable && names.length > 1) && (
          <button type="button" onClick={() => setDialog('sort')}>
            Sort
          </button>
        )}
        <ColumnButton columns={columns} onChoose={onGoToColumn} />
        <span class="actions">
          {showsHistory && <HistoryButton source={source} />}
          {onAddField && !source.model && columns.length > 0 && (
            <button type="button" onClick={() => setDialog('field')}>
              Add field
            </button>
          )}
          {onAddRow && (
            <button type="button" class="primary" onClick={onAddRow}>
              Add row
            </button>
          )}
        </span>
      </div>
      <QueryChips {...{ columns, query }} onQuery={removeChip} />
      {(dialog === 'filter' || dialog === 'sort') && (
        <QueryDialog kind={dialog} {...{ source, columns, query, onQuery, onClose }} />
      )}
      {dialog === 'field' && onAddField && <FieldDialog onAdd={onAddField} onClose={onClose} />}
    </>
  );
}

interface QueryDialogProps extends Pick<ToolbarProps, 'source' | 'columns' | 'query' | 'onQuery'> {
  readonly kind: 'filter' | 'sort';
  readonly onClose: () => void;
}

function QueryDialog({ kind, source, columns, ...props }: QueryDialogProps) {
  if (!source.model) return <FilterDialog {...props} source={source} columns={columns} />;
  const Dialog = kind === 'sort' ? ModelSortDialog : ModelFilterDialog;
  return <Dialog {...props} fields={modelFields(source.model.shape)} />;
}

interface FieldDialogProps {
  readonly onAdd: (name: string) => void;
  readonly onClose: () => void;
}

function FieldDialog({ onAdd, onClose }: FieldDialogProps) {
  const [name, setName] = useState('');
  const add = (): void => {
    onAdd(name);
    onClose();
  };
  return (
    <ModalForm title="Add field" submitLabel="Add column" onSubmit={add} onClose={onClose}>
      <TextField
        label="Field name"
        required
        hint="This adds a column to the grid. A row gets the field when you enter a value in its cell."
        value={name}
        onChange={setName}
      />
    </ModalForm>
  );
}
