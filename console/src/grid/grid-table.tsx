import type { ComponentChildren, Ref } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { expiryOfKey } from '../data/expiry.ts';
import type { Row } from '../data/paged-list.ts';
import type { Column } from './columns.ts';
import { SortHeader } from './grid-header.tsx';
import { GridRow, type RowActions } from './grid-row.tsx';
import type { GridQuery } from './query/grid-query.ts';
import type { Scan } from './query/plan-query.ts';
import type { Source } from './source.ts';
import { useGridFocus } from './use-grid-focus.ts';
import { SelectCell, type Selection } from './use-selection.tsx';

interface GridTableProps {
  readonly source: Source;
  readonly columns: readonly Column[];
  readonly rows: readonly Row[];
  /** Set while the rows are those of an earlier query, or could not be refreshed. */
  readonly isStale: boolean;
  readonly query: GridQuery;
  readonly scan: Scan | undefined;
  readonly onQuery: (query: GridQuery) => void;
  readonly actions: RowActions | undefined;
  /** Undefined if rows cannot be selected. */
  readonly selection: Selection | undefined;
  readonly editorOf: (row: Row, column: Column) => ComponentChildren;
  /** Receives the element for the messages of a cell's editor. */
  readonly panel: Ref<HTMLDivElement>;
  /** The column to move to. Each new object is a new request. */
  readonly target: { readonly path: string } | undefined;
  /** Shown below the header if there are no rows. */
  readonly empty: ComponentChildren;
}

/** With more columns, each shows less of its text, so that more of them fit. */
const maxWideColumns = 4;

export function GridTable(props: GridTableProps) {
  const { source, columns, rows, isStale, query, scan, onQuery, actions, selection, editorOf } =
    props;
  const container = useRef<HTMLDivElement>(null);
  const handlers = useGridFocus(container);
  const { keyspace } = source;
  useEffect(() => {
    const position = columns.findIndex(({ path }) => path === props.target?.path);
    // The first header is the key's.
    const header = position >= 0 && container.current?.querySelectorAll('th')[position + 1];
    if (!header) return;
    (header.querySelector('button') ?? header).focus({ preventScroll: true });
    header.scrollIntoView({ block: 'nearest', inline: 'start' });
  }, [props.target]);
  const showsExpiry = rows.some(({ current }) => expiryOfKey(current) !== null);
  const sorting = { source, query, scan, onQuery };
  return (
    <div ref={container} class="grid-frame">
      <div class={columns.length > maxWideColumns ? 'grid-scroll dense' : 'grid-scroll'}>
        <table
          role="grid"
          aria-label={`Rows of ${keyspace.name}`}
          aria-busy={isStale}
          {...handlers}
        >
          <thead>
            <tr>
              {selection && (
                <SelectCell
                  selection={selection}
                  keys={rows.map(({ key }) => key)}
                  label="Select all rows on this page"
                />
              )}
              <SortHeader {...sorting} />
              {columns.map((column) => (
                <SortHeader key={column.path} {...sorting} column={column} />
              ))}
              {['Updated', ...(showsExpiry ? ['Expires'] : [])].map((title) => (
                <th key={title} scope="col" class="meta" tabIndex={-1}>
                  {title}
                </th>
              ))}
              {actions &&
                ['Edit', 'Delete'].map((title) => (
                  <th key={title} scope="col" class="row-action" tabIndex={-1}>
                    <span class="visually-hidden">{title}</span>
                  </th>
                ))}
            </tr>
          </thead>
          <tbody>
            {rows.map((row) => (
              <GridRow
                key={row.key}
                {...{ keyspace, row, columns, showsExpiry, actions, selection, editorOf }}
              />
            ))}
          </tbody>
        </table>
      </div>
      {rows.length === 0 && props.empty}
      <div ref={props.panel} class="edit-panel" />
    </div>
  );
}
