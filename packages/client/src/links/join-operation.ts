import { gql, type ApolloLink } from '@apollo/client';
import type { DocumentNode, OperationDefinitionNode } from 'graphql';

export const joinQuery: DocumentNode = gql`
  query JoinSession {
    __typename
  }
`;

/**
 * Creates a no-op query that makes the gateway merge several session tokens into one. It copies the context of
 * `template`, including its credentials.
 */
export function createJoinOperation(template: ApolloLink.Operation): ApolloLink.Operation {
  let context: ApolloLink.OperationContext = { ...template.getContext() };
  const getContext = (): Readonly<ApolloLink.OperationContext> => context;
  return {
    query: joinQuery,
    variables: {},
    operationName: 'JoinSession',
    operationType: (joinQuery.definitions[0] as OperationDefinitionNode).operation,
    extensions: {},
    client: template.client,
    getContext,
    setContext: (next) => {
      context = { ...context, ...(typeof next === 'function' ? next(context) : next) };
    },
  };
}
