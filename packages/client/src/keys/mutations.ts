import { gql, type TypedDocumentNode } from '@apollo/client';
import { entryFields, type EntryNode, type Level } from './documents.ts';
import { olderDocument, usesNewArguments } from './older-gateway.ts';

export type MutationName = 'put' | 'delete' | 'update' | 'increment' | 'compareAndSet';

/** The response to any write. Only `compareAndSet` has `applied`; only `put` and `delete` have `receipt`. */
export interface WriteResponse {
  readonly written: {
    readonly entry: EntryNode;
    readonly applied?: boolean;
    readonly receipt?: { readonly level: Level | null };
  };
}

/** A mutation and its arguments, which stay identical across retries. */
export interface WriteRequest {
  readonly mutation: MutationName;
  readonly variables: Readonly<Record<string, unknown>>;
}

export const mutations: Record<
  MutationName,
  TypedDocumentNode<WriteResponse, WriteRequest['variables']>
> = {
  put: gql`
    mutation QuoratePut(
      $keyspace: String!
      $key: String!
      $value: JSON!
      $context: CausalContext
      $overwrite: Boolean
      $strictContext: Boolean
      $ttlSeconds: Int
      $keepExpiry: Boolean
      $consistency: ConsistencyLevel
      $idempotencyKey: String!
    ) {
      written: put(
        keyspace: $keyspace
        key: $key
        value: $value
        context: $context
        overwrite: $overwrite
        strictContext: $strictContext
        ttlSeconds: $ttlSeconds
        keepExpiry: $keepExpiry
        consistency: $consistency
        idempotencyKey: $idempotencyKey
      ) {
        entry {
          ...QuorateEntry
        }
        receipt {
          level
        }
      }
    }
    ${entryFields}
  `,
  delete: gql`
    mutation QuorateDelete(
      $keyspace: String!
      $key: String!
      $context: CausalContext
      $strictContext: Boolean
      $consistency: ConsistencyLevel
      $idempotencyKey: String!
    ) {
      written: delete(
        keyspace: $keyspace
        key: $key
        context: $context
        strictContext: $strictContext
        consistency: $consistency
        idempotencyKey: $idempotencyKey
      ) {
        entry {
          ...QuorateEntry
        }
        receipt {
          level
        }
      }
    }
    ${entryFields}
  `,
  update: gql`
    mutation QuorateUpdate(
      $keyspace: String!
      $key: String!
      $changes: [DocumentChange!]!
      $ttlSeconds: Int
      $keepExpiry: Boolean
      $consistency: ConsistencyLevel
      $idempotencyKey: String!
    ) {
      written: update(
        keyspace: $keyspace
        key: $key
        changes: $changes
        ttlSeconds: $ttlSeconds
        keepExpiry: $keepExpiry
        consistency: $consistency
        idempotencyKey: $idempotencyKey
      ) {
        entry {
          ...QuorateEntry
        }
      }
    }
    ${entryFields}
  `,
  increment: gql`
    mutation QuorateIncrement(
      $keyspace: String!
      $key: String!
      $path: String!
      $by: Float!
      $ttlSeconds: Int
      $keepExpiry: Boolean
      $consistency: ConsistencyLevel
      $idempotencyKey: String!
    ) {
      written: increment(
        keyspace: $keyspace
        key: $key
        path: $path
        by: $by
        ttlSeconds: $ttlSeconds
        keepExpiry: $keepExpiry
        consistency: $consistency
        idempotencyKey: $idempotencyKey
      ) {
        entry {
          ...QuorateEntry
        }
      }
    }
    ${entryFields}
  `,
  compareAndSet: gql`
    mutation QuorateCompareAndSet(
      $keyspace: String!
      $key: String!
      $expect: Expectation!
      $value: JSON
      $ttlSeconds: Int
      $keepExpiry: Boolean
      $idempotencyKey: String!
    ) {
      written: compareAndSet(
        keyspace: $keyspace
        key: $key
        expect: $expect
        value: $value
        ttlSeconds: $ttlSeconds
        keepExpiry: $keepExpiry
        idempotencyKey: $idempotencyKey
      ) {
        applied
        entry {
          ...QuorateEntry
        }
      }
    }
    ${entryFields}
  `,
};

/**
 * Returns the document for a request. Unless the request needs a new argument, the document is also valid on the
 * previous release.
 */
export function documentOf({
  mutation,
  variables,
}: WriteRequest): (typeof mutations)[MutationName] {
  return usesNewArguments(variables) ? mutations[mutation] : olderDocument(mutations[mutation]);
}
