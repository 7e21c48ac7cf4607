import { UserText } from '../../ui/user-text.tsx';
import { indexLabel, type Column } from '../columns.ts';
import type { Filter, GridQuery, Operator } from './grid-query.ts';

const operatorLabels: Readonly<Record<Operator, string>> = {
  eq: 'equals',
  from: 'is at least',
  to: 'is less than',
  starts: 'starts with',
};

interface QueryChipsProps {
  readonly columns: readonly Column[];
  readonly query: GridQuery;
  readonly onQuery: (query: GridQuery) => void;
}

/** Lists the filters and the sort order, each with a button that removes it. */
export function QueryChips({ columns, query, onQuery }: QueryChipsProps) {
  const { filters, sort, isDescending } = query;
  const chips = filters.map((filter): [string, GridQuery] => [
    describe(filter, indexLabel(columns, filter.path)),
    { ...query, filters: filters.filter((other) => other !== filter) },
  ]);
  if (sort !== undefined)
    chips.push([
      `Sort by ${indexLabel(columns, sort)}${isDescending ? ', descending' : ''}`,
      { ...query, sort: undefined, isDescending: false },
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

function describe({ path, operator, text }: Filter, label: string): string {
  if (operator === 'eq' && text === 'null') return `${label} is null or missing`;
  if (!path.endsWith('/*')) return `${label} ${operatorLabels[operator]} ${text}`;
  return operator === 'eq'
    ? `${label} contains ${text}`
    : `An item of ${label} ${operatorLabels[operator]} ${text}`;
}
