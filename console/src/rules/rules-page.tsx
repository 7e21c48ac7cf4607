import { RulesDocument } from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import { KeyspacePage, UnknownKeyspace } from '../keys/keyspace-page.tsx';
import type { PageProps } from '../shell/page-props.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { RulesEditor } from './rules-editor.tsx';

export function RulesPage({ caller, route }: PageProps) {
  const description = (
    <>
      A user can do only what a rule allows; other roles ignore rules. In a key pattern,{' '}
      <code>{'{name}'}</code> matches one segment and <code>**</code> the rest. A condition can use
      those names, <code>auth</code>, <code>key</code>, <code>value</code>, <code>newValue</code>,{' '}
      <code>now</code>, <code>exists()</code> and <code>get()</code>.
    </>
  );
  return (
    <KeyspacePage
      page="rules"
      class="rules-page"
      title="Access rules"
      description={description}
      selected={route.path[0]}
    >
      {(name) => <KeyspaceRules key={name} tenant={caller.tenant} keyspace={name} />}
    </KeyspacePage>
  );
}

function KeyspaceRules({
  tenant,
  keyspace,
}: {
  readonly tenant: string;
  readonly keyspace: string;
}) {
  const { data, error, refetch } = useQuery(RulesDocument, { keyspace });
  if (error) return <ErrorMessage error={error} onRetry={refetch} />;
  if (!data) return <div aria-busy="true" />;
  if (!data.keyspace) return <UnknownKeyspace />;
  return <RulesEditor tenant={tenant} keyspace={keyspace} loaded={data.keyspace.rules} />;
}
