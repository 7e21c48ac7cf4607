import { useEffect } from 'preact/hooks';
import type { Index } from '../api/models.ts';
import { SkippedCountsDocument, type SkippedCountsQuery } from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import { linkTo } from '../shell/route.ts';
import { ConfirmButton } from '../ui/confirm-button.tsx';
import { plural } from '../ui/format.ts';
import { Table, type Column } from '../ui/table.tsx';
import { UserText } from '../ui/user-text.tsx';
import { BuildProgress } from './build-progress.tsx';
import { fieldLabel } from './field-paths.ts';
import { skipReasons } from './skip-reasons.ts';
import { buildPollMs, idlePollMs, useProgress } from './use-indexes.ts';

type Counts = NonNullable<SkippedCountsQuery['keyspace']>['indexes'][number]['skipped'];

interface IndexTableProps {
  readonly keyspace: string;
  readonly indexes: readonly Index[];
  /** Undefined if the caller cannot manage indexes. */
  readonly onDrop: ((name: string) => void) | undefined;
}

/** Lists indexes. Progress and counts have their own requests, so that a slow replica cannot hide the list. */
export function IndexTable({ keyspace, indexes, onDrop }: IndexTableProps) {
  const isBuilding = indexes.some(({ state }) => state === 'BUILDING');
  const progress = useProgress(keyspace, isBuilding ? buildPollMs : idlePollMs);
  const skipped = useSkippedCounts(keyspace, indexes);
  const columns: readonly Column<Index>[] = [
    { title: 'Name', cell: (index) => <Name index={index} /> },
    { title: 'Fields', cell: (index) => <Fields index={index} /> },
    {
      title: 'State',
      cell: (index) => <State index={index} progress={progress.get(index.name)} />,
    },
    { title: 'Skipped', cell: ({ name }) => <Skipped counts={skipped.get(name)} /> },
    { title: 'Actions', cell: (index) => <Actions {...{ keyspace, index, onDrop }} /> },
  ];
  return <Table label="Indexes" columns={columns} rows={indexes} keyOf={({ name }) => name} />;
}

function useSkippedCounts(keyspace: string, indexes: readonly Index[]): Map<string, Counts> {
  const { data, error, refetch } = useQuery(SkippedCountsDocument, { keyspace }, idlePollMs);
  useEffect(refetch, [JSON.stringify(indexes)]);
  const counted = error ? undefined : data?.keyspace?.indexes;
  return new Map(counted?.map(({ name, skipped }) => [name, skipped]));
}

function Name({ index: { name, unique } }: { readonly index: Index }) {
  return (
    <span>
      <strong>{name}</strong>
      {unique && <span class="muted"> (unique)</span>}
    </span>
  );
}

function Fields({ index }: { readonly index: Index }) {
  const { fields, caseInsensitiveFields, accentInsensitiveFields, wordFields, decimalFields } =
    index;
  return (
    <ol class="mono">
      {fields.map((path) => (
        <li key={path}>
          <UserText>{fieldLabel(path)}</UserText>
          {caseInsensitiveFields.includes(path) && <span class="muted"> (ignores case)</span>}
          {accentInsensitiveFields.includes(path) && <span class="muted"> (ignores accents)</span>}
          {wordFields.includes(path) && <span class="muted"> (words)</span>}
          {decimalFields.includes(path) && <span class="muted"> (decimal)</span>}
        </li>
      ))}
    </ol>
  );
}

interface StateProps {
  readonly index: Index;
  readonly progress: number | undefined;
}

function State({ index: { name, state }, progress }: StateProps) {
  if (state === 'BUILDING') return <BuildProgress name={name} progress={progress} />;
  if (state === 'FAILED') return <span class="state bad">Failed</span>;
  return (
    <span class="build-progress">
      <span class="state good">Ready</span>
      {progress !== undefined && progress < 1 && (
        <BuildProgress name={name} progress={progress} label="Replicas catching up" />
      )}
    </span>
  );
}

function Skipped({ counts }: { readonly counts: Counts | undefined }) {
  if (!counts?.length) return <span class="muted">{counts ? 'None' : 'Unknown'}</span>;
  return (
    <ul>
      {counts.map(({ reason, keys }) => (
        <li key={reason}>
          {plural(keys, 'key')}: <span class="muted">{skipReasons[reason]}</span>
        </li>
      ))}
    </ul>
  );
}

function Actions({ keyspace, index, onDrop }: Omit<IndexTableProps, 'indexes'> & { index: Index }) {
  const { name, unique, state } = index;
  const allowsDuplicates = unique && state !== 'FAILED' ? ' Duplicate values will be allowed.' : '';
  return (
    <span class="actions">
      {state !== 'FAILED' && (
        <a href={linkTo(['keys', keyspace], { index: name })} aria-label={`Query ${name}`}>
          Query
        </a>
      )}
      {onDrop && (
        <>
          <a href={linkTo(['indexes', keyspace, name])} aria-label={`Inspect ${name}`}>
            Inspect
          </a>
          <ConfirmButton
            label="Drop"
            confirmLabel="Confirm drop"
            warning={`Queries and subscriptions that use this index will fail.${allowsDuplicates} No keys are deleted.`}
            onConfirm={() => onDrop(name)}
          />
        </>
      )}
    </span>
  );
}
