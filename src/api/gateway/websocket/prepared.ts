import type { DocumentNode, ExecutionResult, GraphQLError } from 'graphql';
import type { SubscribePayload } from 'graphql-ws';
import type { AdmittedSource } from '../../graphql/documents/documents.ts';
import type { Api } from '../../graphql/engine.ts';
import type { RequestOptions } from '../../graphql/request-context.ts';

export interface Message {
  readonly source: AdmittedSource;
  readonly payload: SubscribePayload;
  readonly options: RequestOptions;
  readonly api: Api;
}

/** A valid operation. Its methods never reject. */
export interface PreparedOperation {
  readonly document: DocumentNode;
  execute(): Promise<ExecutionResult>;
  subscribe(): Promise<ExecutionResult | AsyncIterable<ExecutionResult>>;
}

export type Prepared = PreparedOperation | { readonly errors: readonly GraphQLError[] };
