import { RulesDocument } from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import { KeyspacePage, UnknownKeyspace } from '../keys/keyspace-page.tsx';
import type { PageProps } from '../shell/page-props.ts';
import { linkTo } from '../shell/route.ts';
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
      {({ name, storesModel }) => (
        <>
          {storesModel && <DeclaredInSchema />}
          <KeyspaceRules
            key={name}
            tenant={caller.tenant}
            keyspace={name}
            isSavable={!storesModel}
          />
        </>
      )}
    </KeyspacePage>
  );
}

function DeclaredInSchema() {
  return (
    <p class="caution">
      This keyspace stores a model, so you can test rules here but not save them. Edit its{' '}
      <code>@allow</code> directives on the <a href={linkTo(['models'])}>Models page</a>.
    </p>
  );
}

function KeyspaceRules({
  tenant,
  keyspace,
  isSavable,
}: {
  readonly tenant: string;
  readonly keyspace: string;
  readonly isSavable: boolean;
}) {
  const { data, error, refetch } = useQuery(RulesDocument, { keyspace });
  if (error) return <ErrorMessage error={error} onRetry={refetch} />;
  if (!data) return <div aria-busy="true" />;
  if (!data.keyspace) return <UnknownKeyspace />;
  return <RulesEditor {...{ tenant, keyspace, isSavable }} loaded={data.keyspace.rules} />;
}
