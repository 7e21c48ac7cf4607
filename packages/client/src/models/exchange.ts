import { Observable, type ApolloLink } from '@apollo/client';
import { CombinedGraphQLErrors } from '@apollo/client/errors';
import type { FormattedExecutionResult } from 'graphql';
import { firstOf, type Transport } from '../sync/transport.ts';
import type { Response } from './data/response-reader.ts';
import type { Request } from './documents/selections.ts';

/** The part of an operation's context that receives the version of the schema that served it. */
export interface SchemaVersionContext {
  readonly quorateOnSchemaVersion?: (version: number) => void;
}

/** Sends a query or a mutation, and resolves to its response even if that has errors. */
export function exchange(
  transport: Transport,
  { query, variables, extension }: Request,
  context: object,
): Promise<Response> {
  const results = transport.observe(query, variables, { quorateExtension: extension, ...context });
  return firstOf(results) as Promise<Response>;
}

/** Returns whether a gateway refused a document before running it, as when a push has removed one of its fields. */
export function isDocumentRefused({ errors = [] }: Response): boolean {
  return errors.some(
    ({ extensions }) =>
      extensions?.['code'] === 'GRAPHQL_VALIDATION_FAILED' ||
      (extensions?.['code'] === 'FORBIDDEN' && extensions['field'] === 'query'),
  );
}

export function errorsOf(response: Response): Error {
  return new CombinedGraphQLErrors({ errors: [], ...response } as FormattedExecutionResult);
}

/** Subscribes to the observable that `start` returns, once it is available. */
export function deferred<T>(start: () => Observable<T> | Promise<Observable<T>>): Observable<T> {
  return new Observable<T>((observer) => {
    const source = start();
    if (!(source instanceof Promise)) return source.subscribe(observer);
    source.then(
      (ready) => observer.closed || ready.subscribe(observer),
      (error: unknown) => observer.error(error),
    );
    return undefined;
  });
}

type Result = ApolloLink.Result;
export type Step = Observable<Result> | Promise<Observable<Result>>;

export function just(result: Result): Observable<Result> {
  return new Observable((observer) => {
    observer.next(result);
    observer.complete();
  });
}

/** Replaces each result with those of `step`, synchronously unless `step` returns a promise. */
export function concatResults(source: Observable<Result>, step: (result: Result) => Step) {
  return new Observable<Result>((observer) => {
    let open = 1;
    const error = (thrown: unknown): void => observer.error(thrown);
    const complete = (): void => {
      if (--open === 0) observer.complete();
    };
    const next = (result: Result): void => {
      open++;
      const results = deferred(() => step(result));
      observer.add(results.subscribe({ next: (one) => observer.next(one), error, complete }));
    };
    return source.subscribe({ next, error, complete });
  });
}
