import { useState } from 'preact/hooks';
import { navigate } from '../shell/route.ts';
import { TextField } from '../ui/text-field.tsx';
import type { Column } from './columns.ts';
import { ModalForm } from './modal-form.tsx';
import { rowLink, type Source } from './source.ts';

/** Opens the history of a row that the grid need not show, such as a deleted one. */
export function HistoryButton({ source }: { readonly source: Source }) {
  // Undefined while the dialog is closed.
  const [key, setKey] = useState<string>();
  return (
    <>
      <button type="button" onClick={() => setKey('')}>
        History
      </button>
      {key !== undefined && (
        <ModalForm
          title="History of a row"
          submitLabel="Show history"
          onSubmit={() => navigate(rowLink(source.keyspace, key))}
          onClose={() => setKey(undefined)}
        >
          <TextField
            label={source.model ? 'ID' : 'Key'}
            required
            hint="You can restore an earlier version from there, even if the row was deleted."
            value={key}
            onChange={setKey}
          />
        </ModalForm>
      )}
    </>
  );
}

interface ColumnButtonProps {
  readonly columns: readonly Column[];
  readonly onChoose: (path: string) => void;
}

/** Fewer columns are quick to scroll through. */
const minColumns = 10;

export function ColumnButton({ columns, onChoose }: ColumnButtonProps) {
  // Undefined while the dialog is closed.
  const [path, setPath] = useState<string>();
  if (columns.length < minColumns) return null;
  const close = (): void => setPath(undefined);
  const choose = (chosen: string): void => {
    close();
    onChoose(chosen);
  };
  return (
    <>
      <button type="button" onClick={() => setPath(columns[0]?.path)}>
        Go to field
      </button>
      {path !== undefined && (
        <ModalForm
          title="Go to field"
          submitLabel="Go"
          onSubmit={() => choose(path)}
          onClose={close}
        >
          <label>
            Field
            <select value={path} onChange={({ currentTarget }) => setPath(currentTarget.value)}>
              {columns.map((column) => (
                <option key={column.path} value={column.path}>
                  {column.label}
                </option>
              ))}
            </select>
          </label>
        </ModalForm>
      )}
    </>
  );
}
