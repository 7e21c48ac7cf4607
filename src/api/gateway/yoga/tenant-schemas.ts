import { print, type DocumentNode, type GraphQLSchema } from 'graphql';
import type { Plugin } from 'graphql-yoga';
import { memoize } from '../../../base/runtime/memoize.ts';
import { derive } from '../../graphql/derived/derive.ts';
import type { AdmittedSource } from '../../graphql/documents/documents.ts';
import type { Engine, Selection } from '../../graphql/engine.ts';
import { requestContextOf, type HostContext } from '../../graphql/extensions/host-context.ts';
import { findHostedOperation, hostedOperationOf, type Params } from './hosted-operation.ts';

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
    const { principal, preferences } = requestContextOf(context as HostContext);
    const keep = (models: Selection): void => {
      operation.models = models;
    };
    const selection = engine.selectSchema(document, principal, {
      api: operation.api,
      base,
      preferences,
    });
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
    onParams({ params, context, setParams, setParamsHandler }) {
      const finish = (): void => setParams(deriveParams(context, params));
      const fail = (error: unknown): void =>
        setParamsHandler(() => ({ errors: [engine.publicError(error)] }));
      const selecting = selectInTurn(context, params.query ?? '');
      if (!selecting) finish();
      return selecting?.then(finish, fail);
    },
  };

  return { select, plugin, base: () => base };
}

const textOf = memoize((document: DocumentNode) => print(document));

/** Call it after `select`. A derived document gets its own text, by which plugins cache parsing, validation and results. */
export function deriveParams<P extends Params>(context: object, params: P): P {
  const hosted = hostedOperationOf(context);
  const request = requestContextOf(context as HostContext);
  if (!hosted.parsed || !request.preferences.quorate) return params;
  const { document, variables } = derive({
    document: hosted.parsed.document,
    operationName: params.operationName ?? undefined,
    variables: params.variables ?? {},
    context: request,
    models: hosted.models,
  });
  if (document !== hosted.parsed.document) hosted.parsed = { source: textOf(document), document };
  return { ...params, query: hosted.parsed.source, variables };
}

export type TenantSchemas = ReturnType<typeof createTenantSchemas>;
