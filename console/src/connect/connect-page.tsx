import type { Keyspace } from '../api/models.ts';
import { ConnectModelsDocument, KeyspacesDocument } from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import { KeyspaceSelect } from '../keys/keyspace-select.tsx';
import { modelsFirst } from '../keyspaces/match-names.ts';
import type { PageProps } from '../shell/page-props.ts';
import { linkTo, navigate } from '../shell/route.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { ConnectGuide } from './connect-guide.tsx';
import { Copyable } from './copyable.tsx';
import type { Model } from './snippets.ts';
import type { CompiledSchema } from '../../../src/data/models/model.ts';
import { withoutAliases } from '../../../src/data/models/aliases.ts';

const noVariables = {};
/** Notices a keyspace that the user creates in a terminal while following the steps. */
const pollIntervalMs = 5_000;

export function ConnectPage(props: PageProps) {
  const list = useQuery(KeyspacesDocument, noVariables, pollIntervalMs);
  const catalog = useQuery(ConnectModelsDocument, noVariables, pollIntervalMs);
  const { error, refetch } = list.error ? list : catalog;
  const data = list.data &&
    catalog.data && {
      keyspaces: modelsFirst(list.data.keyspaces),
      models: withoutAliases(JSON.parse(catalog.data.models.json) as CompiledSchema['models']),
    };
  return (
    <div class="connect" aria-busy={!data && !error}>
      <div class="headline">
        <h1>Connect</h1>
        <p class="muted">Use tenant {props.caller.tenant} from a terminal or an application.</p>
      </div>
      <section class="connect-section">
        <h2>GraphQL endpoint</h2>
        <p>This URL serves queries, mutations and subscriptions, over HTTP and WebSocket.</p>
        <Copyable label="the endpoint" text={`${location.origin}/graphql`} />
        <p>This one serves only your models and extensions. Use it for a typed application.</p>
        <Copyable label="the application's URL" text={`${location.origin}/app/graphql`} />
      </section>
      {error && <ErrorMessage error={error} onRetry={refetch} />}
      {data && <FirstRequest {...props} {...data} />}
    </div>
  );
}

interface FirstRequestProps extends PageProps {
  readonly keyspaces: readonly Keyspace[];
  readonly models: readonly Model[];
}

function FirstRequest({ caller, route, keyspaces, models }: FirstRequestProps) {
  const names = keyspaces.map(({ name }) => name);
  const preferred = [route.path[0], models[0]?.name, names[0]];
  const keyspace = preferred.find((name) => name !== undefined && names.includes(name));
  return (
    <section class="connect-section">
      <h2>Your first request</h2>
      <ConnectGuide
        caller={caller}
        tenant={caller.tenant}
        keyspace={keyspace}
        model={models.find(({ name }) => name === keyspace)}
        picker={
          <div class="connect-picker">
            <KeyspaceSelect
              keyspaces={keyspaces}
              name={keyspace ?? ''}
              onChange={(name) => navigate(linkTo(['connect', name]), { replace: true })}
            />
          </div>
        }
      />
    </section>
  );
}
