/**
 * In streaming server rendering, Apollo's own links come before ours. On the server they copy each result into the
 * page, and in the browser they return that copy without calling the next link.
 */
import { ApolloClient, ApolloLink } from '@apollo/client';
import { andThen, type Identity } from './identity/identity.ts';
import { operationTypeOf, usesCache } from './links/operation.ts';
import { concatResults, deferred, just } from './models/exchange.ts';
import type { ModelLink } from './models/model-link.ts';

export interface StreamingDeps {
  /** All of Quorate's links. */
  readonly link: ApolloLink;
  readonly identity: Identity;
  readonly modelLink: ModelLink | undefined;
}

/** Shows a streamed result only to the user for whom it was read. If it cannot be shown, the client sends the query. */
export function acceptStreamedResults(
  client: ApolloClient,
  { link, identity, modelLink }: StreamingDeps,
): void {
  const sent = new WeakSet<ApolloLink.Operation>();
  const label = forQueries((operation, forward) => {
    sent.add(operation);
    return concatResults(forward(operation), (result) => {
      // The models and the session token are of no use in a page.
      const { quorate: _models, session: _session, ...others } = result.extensions ?? {};
      return just({ ...result, extensions: { ...others, quorateUser: identity.user.name } });
    });
  });
  const accept = (operation: ApolloLink.Operation, result: ApolloLink.Result): boolean => {
    const { name } = identity.user;
    if (name === undefined || result.extensions?.['quorateUser'] !== name) return false;
    if (!result.data || result.errors?.length) return false;
    return modelLink?.showStreamed(operation, result.data) ?? true;
  };
  const check = forQueries((operation, forward) =>
    concatResults(forward(operation), (result) => {
      if (sent.has(operation)) return just(result);
      const decision = deferred(() =>
        accept(operation, result) ? just(result) : link.request(operation, forward),
      );
      return andThen(identity.tryCheck(), () => decision);
    }),
  );
  client.setLink(label.concat(link));
  // The subclass's method would put its links first again.
  ApolloClient.prototype.setLink.call(client, check.concat(client.link));
}

function forQueries(handler: ApolloLink.RequestHandler): ApolloLink {
  return new ApolloLink((operation, forward) =>
    operationTypeOf(operation) === 'query' && usesCache(operation)
      ? handler(operation, forward)
      : forward(operation),
  );
}
