import { useMemo, useRef, useState } from 'preact/hooks';
import type { Caller } from '../api/models.ts';
import { EmptyList, ListError } from '../data/list-notices.tsx';
import type { Row } from '../data/paged-list.ts';
import { versionsOf } from '../data/versions.ts';
import { hasRole, mayWrite } from '../shell/roles.ts';
import { linkTo, navigate } from '../shell/route.ts';
import { plural } from '../ui/format.ts';
import { Pager } from '../ui/pager.tsx';
import { LevelSelect } from '../write/level-select.tsx';
import { columnsOf, maxColumns, observe, type Observed } from './columns.ts';
import { BatchActions } from './edit/batch-actions.tsx';
import { useEditing } from './edit/use-editing.tsx';
import { GridTable } from './grid-table.tsx';
import { toSearch, type GridQuery } from './query/grid-query.ts';
import { LimitNotice } from './query/limit-notice.tsx';
import { PlanNotice } from './query/plan-notice.tsx';
import type { Scan } from './query/plan-query.ts';
import { useGridRows } from './query/use-grid-rows.ts';
import { readLevelOf, writeLevelOf, type Source } from './source.ts';
import { Toolbar } from './toolbar.tsx';
import { useSelection } from './use-selection.tsx';

interface KeyspaceGridProps {
  readonly caller: Caller;
  readonly source: Source;
  readonly query: GridQuery;
  readonly onIndexCreated: () => void;
}

const noRows: readonly Row[] = [];

export function KeyspaceGrid({ caller, source, query, onIndexCreated }: KeyspaceGridProps) {
  const { keyspace } = source;
  const level = query.level ?? readLevelOf(keyspace);
  const { plan, list: found, total, sortError, retrySort } = useGridRows(source, query, level);
  const { scan } = plan;
  const loaded = found.page?.nodes ?? noRows;
  const { known, addField, isTruncated } = useColumns(source, loaded);
  const editing = useEditing({ source, columns: known, loaded, onWritten: found.refetch });
  const { rows, columns, editorOf, panel } = editing;
  const canWrite = mayWrite(caller);
  const selection = useSelection(source, rows, canWrite);
  const canManage = hasRole(caller, 'ADMIN');
  const [target, setTarget] = useState<{ readonly path: string }>();
  const onQuery = (next: GridQuery, options?: { replace: boolean }): void =>
    navigate(linkTo(['data', keyspace.name], toSearch(next)), options);
  return (
    <>
      <Toolbar
        {...{ source, columns, query, onQuery }}
        onAddRow={canWrite ? editing.addRow : undefined}
        onAddField={canWrite ? addField : undefined}
        onGoToColumn={(path) => setTarget({ path })}
        showsHistory={canManage}
      />
      <PlanNotice {...{ source, columns, plan, canManage, onIndexCreated }} />
      <LimitNotice
        effect="The sort order is not applied."
        error={sortError}
        canManage={canManage}
        onRetry={retrySort}
      />
      <LimitNotice
        effect="The rows are not counted."
        error={found.error ? undefined : total.error}
        canManage={canManage}
        onRetry={total.refetch}
      />
      <ListError list={found} />
      <GridTable
        {...{ source, columns, rows, query, scan, onQuery, editorOf, panel, selection, target }}
        isStale={rows.length > 0 && !found.isCurrent}
        actions={canWrite ? editing.actions : undefined}
        empty={
          <EmptyList list={found} noun="rows">
            {canWrite && <p>Choose “Add row” to enter one.</p>}
          </EmptyList>
        }
      />
      <div class="grid-footer">
        {selection && (
          <BatchActions {...{ source, columns, selection }} onWritten={found.refetch} />
        )}
        {plan.total && !total.error && (
          <p class="grid-total">{describeTotal(total.count, query)}</p>
        )}
        <p role="status">{editing.status}</p>
        <Pager {...found.paging} />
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

function describeTotal(count: number | undefined, { filters, prefix }: GridQuery): string {
  if (count === undefined) return 'Counting…';
  const kind = filters.length > 0 || prefix !== '' ? 'matching ' : '';
  return `${count.toLocaleString('en')} ${kind}${count === 1 ? 'row' : 'rows'}`;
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
  // Rows render their cells again only if the columns are new.
  const inputs = JSON.stringify([
    [...observed.current],
    source.indexes.map(({ fields }) => fields),
  ]);
  return {
    known: useMemo(() => columnsOf(source, observed.current, added), [source.model, inputs, added]),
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
