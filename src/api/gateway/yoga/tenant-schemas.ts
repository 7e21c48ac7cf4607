import type { DocumentNode, GraphQLSchema } from 'graphql';
import type { Plugin } from 'graphql-yoga';
import type { AdmittedSource } from '../../graphql/documents/documents.ts';
import type { Engine, Selection } from '../../graphql/engine.ts';
import { requestContextOf, type HostContext } from '../../graphql/extensions/host-context.ts';
import { findHostedOperation, hostedOperationOf } from './hosted-operation.ts';

type GetEnveloped = (context?: never) => { readonly schema: unknown };

/**
 * Gives each operation its tenant's schema. Envelop has one current schema, and plugins keep state about it, so
 * `setSchema` would mix tenants. The schema is replaced in the result of `getEnveloped` instead.
 */
export function createTenantSchemas(engine: Engine) {
  let base = engine.schema;

  /** Call it before `getEnveloped`, which cannot wait. Returns a promise only if the schema record must be read. */
  function select(context: object, source: string): Promise<void> | undefined {
    const operation = hostedOperationOf(context);
    let document: DocumentNode;
    try {
      document = engine.parse(source as AdmittedSource);
    } catch {
      return undefined; // the parse step reports it, where plugins can see it
    }
    operation.parsed = { source, document };
    const { principal } = requestContextOf(context as HostContext);
    const keep = (models: Selection): void => {
      operation.models = models;
    };
    const selection = engine.selectSchema(document, principal, { api: operation.api, base });
    if (selection instanceof Promise) return selection.then(keep);
    keep(selection);
    return undefined;
  }

  const selectInTurn: typeof select = (context, source) =>
    engine
      .turnToParse(source as AdmittedSource, requestContextOf(context as HostContext).principal)
      ?.then(() => select(context, source)) ?? select(context, source);

  const wrap = (getEnveloped: GetEnveloped): GetEnveloped =>
    Object.assign((context?: never) => {
      const enveloped = getEnveloped(context);
      const operation = findHostedOperation(context);
      if (!operation?.models) return enveloped;
      operation.models = engine.rebase(operation.models, enveloped.schema as GraphQLSchema);
      return { ...enveloped, schema: operation.models.schema };
    }, getEnveloped);

  const plugin: Plugin = {
    onYogaInit: ({ yoga }) => void Object.assign(yoga, { getEnveloped: wrap(yoga.getEnveloped) }),
    onSchemaChange: ({ schema }) => void (base = schema as GraphQLSchema),
    // This hook also runs if a plugin has supplied the result, whose response must name the schema's version too.
    onParams: ({ params, context, setParamsHandler }) =>
      selectInTurn(context, params.query ?? '')?.catch((error: unknown) =>
        setParamsHandler(() => ({ errors: [engine.publicError(error)] })),
      ),
  };

  return { select, plugin };
}

export type TenantSchemas = ReturnType<typeof createTenantSchemas>;
