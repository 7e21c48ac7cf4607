import { IndexFailuresDocument, type IndexFailuresQuery } from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import { KeyLink } from '../keys/key-link.tsx';
import { ErrorMessage } from '../ui/error-message.tsx';
import { Table, type Column } from '../ui/table.tsx';
import { UserText } from '../ui/user-text.tsx';
import { skipReasons } from './skip-reasons.ts';

type Failure = NonNullable<IndexFailuresQuery['keyspace']>['indexes'][number]['failure'];
type Violation = NonNullable<Failure>['violations'][number];

interface BuildFailureProps {
  readonly keyspace: string;
  readonly index: string;
}

/** Lists the keys that kept an index from being built. */
export function BuildFailure({ keyspace, index }: BuildFailureProps) {
  const { data, error, refetch } = useQuery(IndexFailuresDocument, { keyspace });
  const failure = data?.keyspace?.indexes.find(({ name }) => name === index)?.failure;
  const columns: readonly Column<Violation>[] = [
    { title: 'Key', cell: ({ key }) => <KeyLink keyspace={keyspace} name={key} /> },
    { title: 'Problem', cell: (violation) => <Problem {...{ keyspace, violation }} /> },
  ];
  return (
    <section>
      <h2>
        Could not build <UserText>{index}</UserText>
      </h2>
      <p>
        The index is not enforced and cannot be queried. Change or delete these keys, then drop the
        index and create it again.
      </p>
      {error && <ErrorMessage error={error} onRetry={refetch} />}
      {failure && (
        <Table
          label={`Violations of ${index}`}
          columns={columns}
          rows={failure.violations}
          keyOf={(violation) => JSON.stringify(violation)}
        />
      )}
      {failure?.hasMore && <p class="muted">The build stopped here, so there may be more.</p>}
    </section>
  );
}

interface ProblemProps {
  readonly keyspace: string;
  readonly violation: Violation;
}

function Problem({ keyspace, violation: { existingKey, reason } }: ProblemProps) {
  if (existingKey === null) return <span>{reason && skipReasons[reason]}</span>;
  return (
    <span>
      Has the same values as <KeyLink keyspace={keyspace} name={existingKey} />
    </span>
  );
}
