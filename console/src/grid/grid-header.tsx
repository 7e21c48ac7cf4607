import { printFieldType } from '../../../src/data/models/field-types.ts';
import { UserText } from '../ui/user-text.tsx';
import { readOnlyReason, type Column } from './columns.ts';
import type { GridQuery } from './query/grid-query.ts';
import { planGrid, planQuery, type Scan } from './query/plan-query.ts';
import type { Source } from './source.ts';

interface SortHeaderProps {
  readonly source: Source;
  readonly query: GridQuery;
  readonly scan: Scan | undefined;
  readonly onQuery: (query: GridQuery) => void;
  /** Undefined for the key. */
  readonly column?: Column;
}

/** A column header that sorts by its column, and says if that needs an index that the keyspace lacks. */
export function SortHeader({ source, query, scan, onQuery, column }: SortHeaderProps) {
  const path = column?.indexPath;
  const label = <UserText>{column?.label ?? (source.model ? 'ID' : 'Key')}</UserText>;
  const type = column && describeType(column);
  if (column && !canSort(source, query, path))
    return (
      <th scope="col" tabIndex={-1}>
        {label} <small>{type}</small>
      </th>
    );
  const isSorted = scan !== undefined && scan.orderedBy === path;
  const direction = scan?.isDescending ? 'descending' : 'ascending';
  const next = { ...query, sort: path, isDescending: isSorted && !scan.isDescending };
  // If the filters themselves cannot run, a note would mark even the indexed columns.
  const note = scan && !source.model && indexNote(next, source);
  return (
    <th scope="col" class="sortable" aria-sort={isSorted ? direction : undefined}>
      <button type="button" tabIndex={-1} onClick={() => onQuery(next)}>
        <span class="label">{label}</span> <small>{[type, note].filter(Boolean).join(' · ')}</small>
      </button>
    </th>
  );
}

/** A model cannot be sorted by a list, unless an index does it. */
function canSort(source: Source, query: GridQuery, sort: string | undefined): boolean {
  if (sort === undefined) return false;
  if (!source.model || !sort.endsWith('/*')) return true;
  return planGrid(source, { ...query, sort }).obstacle === undefined;
}

function describeType(column: Column): string | undefined {
  const type = column.field && printFieldType(column.field);
  return readOnlyReason(column) ? `${type} · read-only` : type;
}

function indexNote(query: GridQuery, { indexes }: Source): string | undefined {
  const { obstacle } = planQuery({ ...query, prefix: '' }, indexes);
  return obstacle && { 'no-index': 'no index', building: 'indexing', invalid: '' }[obstacle.kind];
}
