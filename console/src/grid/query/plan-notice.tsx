import { request } from '../../api/client.ts';
import { CreateIndexDocument } from '../../api/operations.generated.ts';
import { useAction } from '../../api/use-action.ts';
import { LiveBuildProgress } from '../../data/list-notices.tsx';
import { ErrorMessage } from '../../ui/error-message.tsx';
import { UserText } from '../../ui/user-text.tsx';
import { indexLabel, type Column } from '../columns.ts';
import type { Source } from '../source.ts';
import { suggestName, type Plan } from './plan-query.ts';

interface PlanNoticeProps {
  readonly source: Source;
  readonly columns: readonly Column[];
  readonly plan: Plan;
  readonly canManage: boolean;
  readonly onIndexCreated: () => void;
}

/** Explains why a query does not run as it was given, and offers the index that it lacks. */
export function PlanNotice(props: PlanNoticeProps) {
  const { source, columns, plan } = props;
  const { obstacle, scan } = plan;
  if (!obstacle) return null;
  const effect = scan ? 'The sort order is not applied' : 'The filters cannot run';
  return (
    <div class="plan-notice caution">
      <p role="status">
        <b>{effect}.</b> {obstacle.kind === 'invalid' && obstacle.message}
        {obstacle.kind === 'building' && `Index ${obstacle.index} is still being built.`}
        {obstacle.kind === 'no-index' && (
          <>
            This needs an index on{' '}
            <UserText>
              {obstacle.fields.map((path) => indexLabel(columns, path)).join(', then ')}
            </UserText>
            .
          </>
        )}
      </p>
      {obstacle.kind === 'building' && (
        <LiveBuildProgress keyspace={source.keyspace.name} name={obstacle.index} />
      )}
      {obstacle.kind === 'no-index' && (
        <IndexOffer key={obstacle.fields.join()} {...props} fields={obstacle.fields} />
      )}
    </div>
  );
}

function IndexOffer(props: PlanNoticeProps & { readonly fields: readonly string[] }) {
  const { source, fields, canManage, onIndexCreated } = props;
  const name = suggestName(fields, source.indexes);
  const create = useAction('create the index', async () => {
    await request(CreateIndexDocument, { keyspace: source.keyspace.name, input: { name, fields } });
    onIndexCreated();
  });
  if (!canManage) return <p class="muted">An ADMIN can create one.</p>;
  return (
    <>
      <button type="button" aria-disabled={create.isRunning} onClick={() => void create.run()}>
        {create.isRunning ? 'Creating…' : `Create index ${name}`}
      </button>
      {create.error && <ErrorMessage error={create.error} />}
    </>
  );
}
