import type { DocumentNode } from 'graphql';
import type { Api, Selection } from '../../graphql/engine.ts';
import type { ResultStream } from '../../graphql/execution/result-stream.ts';
import { createQuorateContext } from '../../graphql/extensions/create-context.ts';
import { linkContexts, type HostContext } from '../../graphql/extensions/host-context.ts';
import {
  createRequestContext,
  type RequestOptions,
  type Services,
} from '../../graphql/request-context.ts';
import { currentSource, type Variables } from './edited-variables.ts';

/** An operation that runs through Yoga's hooks, over HTTP or WebSocket. */
export interface HostedOperation {
  readonly api: Api;
  /** The variables after all plugins have run. Set just before execution. */
  variables: Variables | undefined;
  /** The document for which the schema was selected. It saves parsing a text that is too long to be cached again. */
  parsed?: { readonly source: string; readonly document: DocumentNode };
  /** The tenant's schema, if the document needs it. */
  models?: Selection;
  /** True once a mutation has been executed, whatever plugins then do with its result. */
  hasMutated?: boolean;
  /** The engine's stream, if the operation is a subscription that has started. */
  stream?: ResultStream;
  /** Aborts the context's `signal` and ends the stream, which a plugin may have dropped. */
  readonly end: () => void;
}

const operationKey = Symbol('quorate.operation');

/** Adds Quorate's members to Yoga's context of one operation. */
export function hostOperation(
  context: object,
  { api, ...options }: RequestOptions & { readonly api: Api },
  { services, extensions }: { readonly services: Services; readonly extensions?: unknown },
): HostedOperation {
  const controller = extensions ? new AbortController() : undefined;
  const operation: HostedOperation = {
    api,
    variables: undefined,
    end() {
      controller?.abort();
      void operation.stream?.return().catch(() => undefined);
    },
  };
  const variablesSource = extensions
    ? () => currentSource(options.variablesSource(), operation.variables ?? {})
    : options.variablesSource;
  const request = createRequestContext(services, { ...options, variablesSource });
  Object.assign(context, { [operationKey]: operation });
  linkContexts(context as HostContext, request);
  // A host application may have passed its own `models`, a name that earlier releases left free.
  const own = 'models' in context && { models: context.models };
  if (controller) Object.assign(context, createQuorateContext(request, controller.signal), own);
  return operation;
}

export interface Params {
  readonly query?: string;
  readonly operationName?: string | null | undefined;
  readonly variables?: Variables | null | undefined;
  readonly extensions?: Variables | null | undefined;
}

export function hostedOperationOf(context: unknown): HostedOperation {
  const operation = findHostedOperation(context);
  if (!operation) throw new Error('operations must arrive through the handler or the WebSocket');
  return operation;
}

/** Returns undefined for a context that the host application passed to `getEnveloped` itself. */
export function findHostedOperation(context: unknown): HostedOperation | undefined {
  return (context as { [operationKey]?: HostedOperation } | undefined)?.[operationKey];
}

export function hasMutated(context: object): boolean {
  return (context as { [operationKey]?: HostedOperation })[operationKey]?.hasMutated === true;
}
