import { UserText } from '../../ui/user-text.tsx';
import { indexLabel, type Column } from '../columns.ts';
import { describeFilter } from './filter-labels.ts';
import { unsorted, type GridQuery } from './grid-query.ts';

interface QueryChipsProps {
  readonly columns: readonly Column[];
  readonly query: GridQuery;
  readonly onQuery: (query: GridQuery) => void;
}

/** Lists the filters and the sort order, each with a button that removes it. */
export function QueryChips({ columns, query, onQuery }: QueryChipsProps) {
  const { filters, sort, isDescending } = query;
  const chips = filters.map((filter): [string, GridQuery] => [
    describeFilter(filter, columns),
    { ...query, filters: filters.filter((other) => other !== filter) },
  ]);
  if (sort !== undefined)
    chips.push([
      `Sort by ${indexLabel(columns, sort)}${isDescending ? ', descending' : ''}`,
      unsorted(query),
    ]);
  if (chips.length === 0) return null;
  return (
    <ul class="chips" aria-label="Filters and sort order">
      {chips.map(([text, without]) => (
        <li key={text}>
          <UserText>{text}</UserText>
          <button
            type="button"
            class="quiet"
            aria-label={`Remove: ${text}`}
            onClick={() => onQuery(without)}
          >
            ×
          </button>
        </li>
      ))}
    </ul>
  );
}
