import { useLayoutEffect, useState } from 'preact/hooks';
import type { Row } from '../data/paged-list.ts';
import type { Source } from './source.ts';

export interface Selection {
  readonly keys: readonly string[];
  readonly set: (keys: readonly string[], isSelected: boolean) => void;
}

/** Holds the selected rows. A row that leaves the page leaves the selection, so no action reaches an unseen row. */
export function useSelection(
  { model }: Source,
  rows: readonly Row[],
  canWrite: boolean,
): Selection | undefined {
  const [selected, setSelected] = useState<readonly string[]>([]);
  const keys = rows.map(({ key }) => key).filter((key) => selected.includes(key));
  useLayoutEffect(() => {
    if (keys.length < selected.length) setSelected(keys);
  });
  if (!canWrite || !model?.writeNames) return undefined;
  return {
    keys,
    set: (changed, isSelected) =>
      setSelected((all) => [
        ...all.filter((key) => !changed.includes(key)),
        ...(isSelected ? changed : []),
      ]),
  };
}

interface SelectCellProps {
  readonly selection: Selection;
  readonly keys: readonly string[];
  readonly label: string;
}

export function SelectCell({ selection, keys, label }: SelectCellProps) {
  const { length: count } = keys.filter((key) => selection.keys.includes(key));
  return (
    <td class="select">
      <input
        type="checkbox"
        tabIndex={-1}
        aria-label={label}
        checked={count > 0 && count === keys.length}
        indeterminate={count > 0 && count < keys.length}
        onChange={({ currentTarget }) => selection.set(keys, currentTarget.checked)}
      />
    </td>
  );
}
