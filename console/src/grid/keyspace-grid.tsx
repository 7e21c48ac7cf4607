import { useMemo, useRef, useState } from 'preact/hooks';
import type { Caller } from '../api/models.ts';
import { isViewingAsUser } from '../api/user-session.ts';
import { versionsOf } from '../data/versions.ts';
import { hasRole, mayWrite } from '../shell/roles.ts';
import { linkTo, navigate } from '../shell/route.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { plural } from '../ui/format.ts';
import { Pager } from '../ui/pager.tsx';
import { LevelSelect } from '../write/level-select.tsx';
import { columnsOf, maxColumns, observe, type Observed } from './columns.ts';
import { useEditing } from './edit/use-editing.tsx';
import { GridTable } from './grid-table.tsx';
import { toSearch, type GridQuery } from './query/grid-query.ts';
import { PlanNotice } from './query/plan-notice.tsx';
import { planQuery, type Scan } from './query/plan-query.ts';
import { useRows } from './query/use-rows.ts';
import type { Row } from './rows.ts';
import { readLevelOf, writeLevelOf, type Source } from './source.ts';
import { Toolbar } from './toolbar.tsx';

interface KeyspaceGridProps {
  readonly caller: Caller;
  readonly source: Source;
  readonly query: GridQuery;
  readonly onIndexCreated: () => void;
}

type Loaded = ReturnType<typeof useRows>;

const noRows: readonly Row[] = [];

export function KeyspaceGrid({ caller, source, query, onIndexCreated }: KeyspaceGridProps) {
  const { keyspace } = source;
  const plan = planQuery(query, source.indexes);
  const { scan } = plan;
  const level = query.level ?? readLevelOf(keyspace);
  const found = useRows(keyspace.name, scan, level);
  const loaded = found.page?.nodes ?? noRows;
  const { known, addField, isTruncated } = useColumns(source, loaded);
  const editing = useEditing({ source, columns: known, loaded, onWritten: found.refetch });
  const { rows, columns, editorOf, panel } = editing;
  const canWrite = mayWrite(caller);
  const onQuery = (next: GridQuery, options?: { replace: boolean }): void =>
    navigate(linkTo(['data', keyspace.name], toSearch(next)), options);
  return (
    <>
      <Toolbar
        {...{ source, columns, query, onQuery }}
        onAddRow={canWrite ? editing.addRow : undefined}
        onAddField={canWrite ? addField : undefined}
      />
      <PlanNotice
        {...{ source, columns, plan, onIndexCreated }}
        canManage={hasRole(caller, 'ADMIN')}
      />
      {found.error && <ErrorMessage error={found.error} onRetry={found.refetch} />}
      <GridTable
        {...{ source, columns, rows, query, scan, onQuery, editorOf, panel }}
        isStale={rows.length > 0 && !found.isCurrent}
        actions={canWrite ? editing.actions : undefined}
        empty={<NoRows {...{ found, scan, canWrite }} />}
      />
      <div class="grid-footer">
        <p role="status">{editing.status}</p>
        <Pager
          cursors={found.cursors}
          next={found.isCurrent ? found.page?.next : undefined}
          onChange={found.setCursors}
        />
        <LevelSelect
          {...{ keyspace, level }}
          operation="range"
          onChange={(next) => onQuery({ ...query, level: next })}
        />
        {rows.length > 0 && (
          <Summary count={loaded.length} {...{ source, scan, canWrite, isTruncated }} />
        )}
      </div>
      {editing.dialog}
    </>
  );
}

function useColumns(source: Source, rows: readonly Row[]) {
  const [added, setAdded] = useState<readonly string[]>([]);
  const observed = useRef<Observed>(new Map());
  observed.current = useMemo(
    () =>
      observe(
        observed.current,
        rows.flatMap(({ current }) => versionsOf(current)),
      ),
    [rows],
  );
  return {
    known: columnsOf(source, observed.current, added),
    addField: (name: string) => setAdded([...added, name]),
    isTruncated: !source.model && observed.current.size > maxColumns,
  };
}

interface SummaryProps {
  readonly source: Source;
  readonly count: number;
  readonly scan: Scan | undefined;
  readonly canWrite: boolean;
  readonly isTruncated: boolean;
}

function Summary({ source, count, scan, canWrite, isTruncated }: SummaryProps) {
  const index = scan?.selection.index;
  return (
    <p class="muted grid-summary">
      {plural(count, 'row')} on this page.{' '}
      {index !== undefined && `Index ${index} omits rows that it cannot index. `}
      {isTruncated && `Only the first ${maxColumns} fields have a column. `}
      {canWrite &&
        `To edit a cell, double-click it or press Enter. Edits are written at ${writeLevelOf(source.keyspace)}.`}
    </p>
  );
}

interface NoRowsProps {
  readonly found: Loaded;
  readonly scan: Scan | undefined;
  readonly canWrite: boolean;
}

function NoRows({ found, scan, canWrite }: NoRowsProps) {
  const [title, text] = describeEmpty({ found, scan, canWrite });
  return (
    <div class="empty" role="status">
      {title && <h2>{title}</h2>}
      <p>{text}</p>
    </div>
  );
}

function describeEmpty({ found, scan, canWrite }: NoRowsProps): readonly [string, string] {
  if (!scan) return ['', 'Change the filters, or add the index that they need.'];
  if (found.error) return ['', 'The rows could not be loaded.'];
  if (!found.isCurrent) return ['', 'Loading rows…'];
  if (found.page?.next !== undefined)
    return [
      '',
      'The gateway reached its scan limit before it found a row. Continue on the next page.',
    ];
  if (found.cursors.length > 0) return ['', 'There are no more rows.'];
  if (isViewingAsUser())
    return ['No rows that this user can read', 'Rows appear here as soon as the rules allow it.'];
  if (Object.keys(scan.selection).length > 0)
    return ['No rows match', 'Strings are case-sensitive, and a string never equals a number.'];
  const live = 'New rows appear here as soon as they are written.';
  return ['No rows yet', canWrite ? `Choose “Add row” to enter the first one. ${live}` : live];
}
