import { gql, type TypedDocumentNode } from '@apollo/client';

/** A consistency level. See `ConsistencyLevel` in the schema. */
export type Level =
  | 'ONE'
  | 'LOCAL_QUORUM'
  | 'QUORUM'
  | 'EACH_QUORUM'
  | 'ALL'
  | 'READ_YOUR_WRITES'
  | 'SESSION'
  | 'CAUSAL'
  | 'LINEARIZABLE';

/** One version of a key. Concurrent writes produce several versions, called siblings. */
export interface Version<Value = unknown> {
  readonly value: Value;
  /** The version's unique ID. */
  readonly dot: string;
  readonly writtenAt: string;
}

/** The state of one key, as returned in `Entry.current`. */
export interface EntryState<Value = unknown> {
  readonly revision: string;
  readonly exists: boolean;
  readonly value: Value | null;
  readonly inConflict: boolean;
  readonly siblings: readonly Version<Value>[];
  readonly context: string;
  readonly updatedAt: string | null;
  readonly expiresAt: string | null;
}

/** @deprecated Use `EntryState`. */
export type Shown<Value = unknown> = EntryState<Value>;

/** Describes how a gateway served a read. See `Receipt` in the schema. */
export interface ReadReceipt {
  readonly level: Level | null;
  /** The gateway's region. Null if it has none. */
  readonly region: string | null;
  /** The number of replicas that responded. 0 for a result from memory. */
  readonly answered: number;
  /** The result includes every write acknowledged at least this long before the request. Null if unknown. */
  readonly stalenessMs: number | null;
}

export interface EntryNode {
  readonly id: string;
  readonly key: string;
  readonly current: EntryState;
}

export interface EntryKey {
  readonly keyspace: string;
  readonly key: string;
}

/** The entry fields that every operation selects, so that any response can satisfy any query from the cache. */
export const entryFields: TypedDocumentNode<EntryNode> = gql`
  fragment QuorateEntry on Entry {
    id
    key
    current {
      revision
      exists
      value
      inConflict
      siblings {
        value
        dot
        writtenAt
      }
      context
      updatedAt
      expiresAt
    }
  }
`;

export const entryQuery: TypedDocumentNode<
  { get: { entry: EntryNode; receipt?: ReadReceipt } },
  EntryKey & { consistency?: Level }
> = gql`
  query QuorateEntry($keyspace: String!, $key: String!, $consistency: ConsistencyLevel) {
    get(keyspace: $keyspace, key: $key, consistency: $consistency) {
      entry {
        ...QuorateEntry
      }
    }
  }
  ${entryFields}
`;

export const entriesQuery: TypedDocumentNode<
  { getMany: { entries: readonly EntryNode[] } },
  { keyspace: string; keys: readonly string[]; consistency?: Level }
> = gql`
  query QuorateEntries($keyspace: String!, $keys: [String!]!, $consistency: ConsistencyLevel) {
    getMany(keyspace: $keyspace, keys: $keys, consistency: $consistency) {
      entries {
        ...QuorateEntry
      }
    }
  }
  ${entryFields}
`;

export interface KeyspaceSettings {
  readonly conflicts: 'SIBLINGS' | 'LAST_WRITE_WINS' | 'MERGE';
  /** Missing if the gateway runs the previous release. */
  readonly strictContext?: boolean;
  readonly defaultWriteLevel: Level;
}

export const keyspaceQuery: TypedDocumentNode<
  { keyspace: KeyspaceSettings | null },
  { keyspace: string }
> = gql`
  query QuorateKeyspace($keyspace: String!) {
    keyspace(name: $keyspace) {
      conflicts
      strictContext
      defaultWriteLevel
    }
  }
`;

/** Finds the default read level, which reveals a `quorate-consistency` header added by another link. */
export const levelQuery: TypedDocumentNode<
  { get: { receipt: { level: Level | null } } },
  EntryKey
> = gql`
  query QuorateLevel($keyspace: String!, $key: String!) {
    get(keyspace: $keyspace, key: $key) {
      receipt {
        level
      }
    }
  }
`;

export const readLevelQuery: TypedDocumentNode<
  { keyspace: { defaultReadLevel: Level } | null },
  { keyspace: string }
> = gql`
  query QuorateReadLevel($keyspace: String!) {
    keyspace(name: $keyspace) {
      defaultReadLevel
    }
  }
`;

/** An entry of a list. */
export interface RangeEntry<Value> {
  readonly key: string;
  /** The value. Undefined during an unresolved conflict. */
  readonly value: Value | undefined;
  readonly siblings: readonly Version<Value>[];
  readonly inConflict: boolean;
}

export interface PageVariables {
  readonly first?: number;
  readonly after?: string;
  readonly last?: number;
  readonly before?: string;
  readonly consistency?: Level;
}

export interface RangePage {
  readonly receipt?: ReadReceipt;
  readonly nodes: readonly EntryNode[];
  readonly pageInfo: {
    readonly hasNextPage: boolean;
    readonly hasPreviousPage: boolean;
    readonly startCursor: string | null;
    readonly endCursor: string | null;
  };
}

/** The keys that a read or a feed covers. */
export interface Selection {
  readonly keyspace: string;
  readonly key?: string;
  readonly prefix?: string;
  readonly from?: string;
  readonly to?: string;
}

export const rangeQuery: TypedDocumentNode<{ range: RangePage }, Selection & PageVariables> = gql`
  query QuorateRange(
    $keyspace: String!
    $prefix: String
    $from: String
    $to: String
    $first: Int
    $after: Cursor
    $last: Int
    $before: Cursor
    $consistency: ConsistencyLevel
  ) {
    range(
      keyspace: $keyspace
      prefix: $prefix
      from: $from
      to: $to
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
  }
  ${entryFields}
`;

export type FeedEvent =
  | { readonly __typename: 'EntryChanged'; readonly entry: EntryNode }
  | { readonly __typename: 'EntryLeft'; readonly key: string }
  | { readonly __typename: 'FeedBookmark' | 'FeedGap' };

/** Declares `after` and selects every cursor, so that it can resume unmodified as a trusted document. */
export const feedSubscription: TypedDocumentNode<
  { changes: FeedEvent },
  Selection & { after?: string }
> = gql`
  subscription QuorateFeed(
    $keyspace: String!
    $key: String
    $prefix: String
    $from: String
    $to: String
    $after: Cursor
  ) {
    changes(keyspace: $keyspace, key: $key, prefix: $prefix, from: $from, to: $to, after: $after) {
      ... on EntryChanged {
        cursor
        entry {
          ...QuorateEntry
        }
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
