import type { Model } from '../../../src/data/models/model.ts';
import {
  ModelListDocument,
  PushedSchemaDocument,
  WritePlansDocument,
} from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import { JobsPanel } from '../jobs/jobs-panel.tsx';
import type { PageProps } from '../shell/page-props.ts';
import { hasRole } from '../shell/roles.ts';
import { linkTo } from '../shell/route.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { noSchema } from './push-schema.ts';
import { SchemaEditor } from './schema-editor.tsx';
import { printType } from './schema-text.ts';
import { WritePlans } from './write-plans.tsx';
import { withoutAliases } from '../../../src/data/models/aliases.ts';

type ListedModel = Omit<Model, 'rules'> & { readonly declaredAs?: string };

const pollIntervalMs = 5_000;

export function ModelsPage({ caller }: PageProps) {
  const isAdmin = hasRole(caller, 'ADMIN');
  const list = useQuery(ModelListDocument, {}, pollIntervalMs);
  const schema = useQuery(PushedSchemaDocument, isAdmin ? {} : undefined);
  const plans = useQuery(WritePlansDocument, isAdmin ? {} : undefined, pollIntervalMs);
  const writes = plans.data?.pushedSchema;
  const models =
    list.data && withoutAliases(JSON.parse(list.data.models.json) as readonly ListedModel[]);
  const failed = [list, schema, plans].find(({ error }) => error);
  return (
    <div class="models" aria-busy={!failed && (!models || (isAdmin && !schema.data))}>
      <div class="headline">
        <h1>Models</h1>
        <p class="muted">Declare types in GraphQL to get validated records and a typed API.</p>
      </div>
      {failed?.error && <ErrorMessage error={failed.error} onRetry={failed.refetch} />}
      {schema.data && (
        <SchemaEditor
          tenant={caller.tenant}
          loaded={schema.data.pushedSchema ?? noSchema}
          onPushed={() => [list, plans].forEach(({ refetch }) => refetch())}
        />
      )}
      <JobsPanel isAdmin={isAdmin} />
      {models && <ModelList models={models} isAdmin={isAdmin} />}
      {writes && writes.writes.length > 0 && (
        <section class="panel" aria-labelledby="write-plans">
          <h2 id="write-plans">Writes</h2>
          <p class="muted">
            A write that needs a majority waits for other regions, and fails in one that is cut off.
          </p>
          <WritePlans label="Levels of writes" plans={writes} />
        </section>
      )}
    </div>
  );
}

interface ModelListProps {
  readonly models: readonly ListedModel[];
  readonly isAdmin: boolean;
}

function ModelList({ models, isAdmin }: ModelListProps) {
  if (models.length === 0)
    return (
      <section class="headline">
        <h2>No models yet</h2>
        <p class="muted">
          {isAdmin
            ? 'Write a schema above, preview it, and push it.'
            : 'Pushing a schema requires the ADMIN role.'}
        </p>
      </section>
    );
  return (
    <section class="models" aria-labelledby="pushed-models">
      <h2 id="pushed-models">Pushed models</h2>
      <ul class="model-cards">
        {models.map((model) => (
          <ModelCard key={model.name} {...model} />
        ))}
      </ul>
    </section>
  );
}

function ModelCard({ name, declaredAs, shape, relations, indexes }: ListedModel) {
  const rows = [
    ['id', 'ID!'],
    ...shape.fields.map((field) => [field.name, printType(field.type, field.isRequired)]),
    ...relations.map((relation) => [
      relation.name,
      `${relation.kind === 'hasMany' ? 'has many' : 'belongs to'} ${relation.model}`,
    ]),
  ];
  return (
    <li class="panel">
      <h3>{declaredAs ?? name}</h3>
      <dl class="mono">
        {rows.map(([field, type]) => (
          <div key={field}>
            <dt>{field}</dt>
            <dd>{type}</dd>
          </div>
        ))}
      </dl>
      <p class="links">
        <a href={linkTo(['data', name])} aria-label={`Data of ${name}`}>
          Data
        </a>
        <a href={linkTo(['indexes', name])} aria-label={`Indexes (${indexes.length}) of ${name}`}>
          Indexes ({indexes.length})
        </a>
        <a href={linkTo(['keyspaces', name])} aria-label={`Keyspace of ${name}`}>
          Keyspace
        </a>
      </p>
    </li>
  );
}
