/** The operations on indexes. They are separate from the others, because older gateways reject them. */
import { gql, type TypedDocumentNode } from '@apollo/client';
import type { FieldOptions } from '../sync/index-order.ts';
import {
  entryFields,
  type FeedEvent,
  type KeyspaceSettings,
  type PageVariables,
  type RangePage,
} from './documents.ts';
import { createExtender } from './extended-document.ts';
import type { Conditions } from '../sync/index-order.ts';

/** The entries that an index query covers. */
export interface IndexSelection extends Conditions {
  readonly keyspace: string;
  readonly index: string;
  readonly keyPrefix?: string;
}

export interface FindResponse {
  readonly find: RangePage;
  /** Present if `withIndexes` is true. */
  readonly keyspace?: {
    readonly conflicts: KeyspaceSettings['conflicts'];
    readonly indexes: readonly { readonly name: string; readonly fields: readonly string[] }[];
  } | null;
}

export const findQuery: TypedDocumentNode<
  FindResponse,
  IndexSelection & PageVariables & { withIndexes: boolean }
> = gql`
  query QuorateFind(
    $keyspace: String!
    $index: String!
    $equal: [JSON]
    $from: JSON
    $to: JSON
    $prefix: String
    $first: Int
    $after: Cursor
    $last: Int
    $before: Cursor
    $consistency: ConsistencyLevel
    $withIndexes: Boolean!
  ) {
    find(
      keyspace: $keyspace
      index: $index
      equal: $equal
      from: $from
      to: $to
      prefix: $prefix
      first: $first
      after: $after
      last: $last
      before: $before
      consistency: $consistency
    ) {
      nodes {
        ...QuorateEntry
      }
      pageInfo {
        hasNextPage
        hasPreviousPage
        startCursor
        endCursor
      }
    }
    keyspace(name: $keyspace) @include(if: $withIndexes) {
      id
      conflicts
      indexes {
        name
        fields
      }
    }
  }
  ${entryFields}
`;

export interface IndexOptions {
  readonly keyspace: { readonly indexes: readonly ({ name: string } & FieldOptions)[] } | null;
}

/** It is not part of `findQuery`, which older gateways and existing lists of trusted documents must keep accepting. */
export const indexAccentsQuery: TypedDocumentNode<IndexOptions, { keyspace: string }> = gql`
  query QuorateIndexAccents($keyspace: String!) {
    keyspace(name: $keyspace) {
      id
      indexes {
        name
        caseInsensitiveFields
        accentInsensitiveFields
        decimalFields
        defaults
      }
    }
  }
`;

/** For gateways without `ignoreAccents`. */
export const indexOptionsQuery: TypedDocumentNode<IndexOptions, { keyspace: string }> = gql`
  query QuorateIndexOptions($keyspace: String!) {
    keyspace(name: $keyspace) {
      id
      indexes {
        name
        caseInsensitiveFields
        decimalFields
        defaults
      }
    }
  }
`;

/** For gateways without decimals and indexed defaults. */
export const indexCasesQuery: TypedDocumentNode<IndexOptions, { keyspace: string }> = gql`
  query QuorateIndexCases($keyspace: String!) {
    keyspace(name: $keyspace) {
      id
      indexes {
        name
        caseInsensitiveFields
      }
    }
  }
`;

/** Declares `after` and selects every cursor, so that it can resume unmodified as a trusted document. */
export const findSubscription: TypedDocumentNode<
  { changes: FeedEvent },
  IndexSelection & { after?: string }
> = gql`
  subscription QuorateFindFeed(
    $keyspace: String!
    $index: String!
    $equal: [JSON]
    $from: JSON
    $to: JSON
    $prefix: String
    $after: Cursor
  ) {
    changes(
      keyspace: $keyspace
      index: $index
      equal: $equal
      fromValue: $from
      toValue: $to
      prefix: $prefix
      after: $after
    ) {
      ... on EntryChanged {
        cursor
        entry {
          ...QuorateEntry
        }
      }
      ... on EntryLeft {
        cursor
        key
      }
      ... on FeedBookmark {
        cursor
      }
      ... on FeedGap {
        cursor
      }
    }
  }
  ${entryFields}
`;

const addKeyPrefix = createExtender(gql`
  query ($keyPrefix: String) {
    read(keyPrefix: $keyPrefix)
  }
`);

/** Adds `keyPrefix` to `findQuery` or `findSubscription` only if it is used, because older gateways reject it. */
export function withKeyPrefix<Data, Variables>(
  document: TypedDocumentNode<Data, Variables>,
  { keyPrefix }: IndexSelection,
): TypedDocumentNode<Data, Variables> {
  return keyPrefix === undefined ? document : addKeyPrefix(document);
}
