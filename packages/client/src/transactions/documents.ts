import { gql, type TypedDocumentNode } from '@apollo/client';
import { entryFields, type EntryKey, type EntryNode, type EntryState } from '../keys/documents.ts';
import type { DocumentChange } from '../sync/json.ts';

/** The condition of a check. See `Expectation` in the schema. */
export type Expectation =
  | { readonly absent: boolean }
  | { readonly value: unknown }
  | { readonly context: string };

export interface TransactionCheck extends EntryKey {
  readonly expect: Expectation;
}

export interface ExpiryArguments {
  readonly ttlSeconds?: number;
  readonly keepExpiry?: boolean;
}

/** One write of `transact`. See `TransactionWrite` in the schema. */
export type TransactionWrite =
  | {
      readonly put: EntryKey &
        ExpiryArguments & { readonly value: unknown; readonly overwrite?: boolean };
    }
  | {
      readonly update: EntryKey & ExpiryArguments & { readonly changes: readonly DocumentChange[] };
    }
  | { readonly delete: EntryKey };

export interface TransactRequest {
  readonly checks?: readonly TransactionCheck[];
  readonly writes?: readonly TransactionWrite[];
  /**
   * Identifies the request within the tenant, so that repeating it within 10 minutes returns the first outcome.
   *
   * @default A random key.
   */
  readonly idempotencyKey?: string;
}

export interface SnapshotNode extends EntryKey {
  readonly current: Omit<EntryState, 'revision' | 'siblings'>;
}

export interface TransactPayload {
  readonly applied: boolean;
  readonly failed: readonly EntryKey[];
  readonly entries: readonly (EntryNode & EntryKey)[];
  readonly transactionId: string | null;
  readonly writeId: string | null;
}

const entries = `entries {
  keyspace
  key
  current { exists value inConflict context updatedAt expiresAt }
}`;

interface Entries {
  readonly entries: readonly SnapshotNode[];
}

export const getManyQuery: TypedDocumentNode<
  { getMany: Entries },
  { keyspace: string; keys: readonly string[] }
> = gql(`query QuorateRead($keyspace: String!, $keys: [String!]!) {
  getMany(keyspace: $keyspace, keys: $keys, consistency: LINEARIZABLE) { ${entries} }
}`);

export const snapshotQuery: TypedDocumentNode<
  { snapshot: Entries },
  { keys: readonly EntryKey[] }
> = gql(`query QuorateSnapshot($keys: [KeyInput!]!) { snapshot(keys: $keys) { ${entries} } }`);

/** Older gateways reject this document, and `heldTransactMutation`. */
export const holdQuery: TypedDocumentNode<
  { snapshot: Entries & { ticket: string | null } },
  { keys: readonly EntryKey[]; hold: boolean; ticket: string | undefined; timeoutMs?: number }
> = gql(`query QuorateHold($keys: [KeyInput!]!, $hold: Boolean!, $ticket: String, $timeoutMs: Int) {
  snapshot(keys: $keys, hold: $hold, ticket: $ticket, timeoutMs: $timeoutMs) { ticket ${entries} }
}`);

type TransactMutation = TypedDocumentNode<
  { transact: TransactPayload },
  TransactRequest & { ticket?: string }
>;

function transactWith(variable: string, argument: string): TransactMutation {
  const operation = `mutation QuorateTransact(
    $checks: [TransactionCheck!]!, $writes: [TransactionWrite!]!, $idempotencyKey: String! ${variable}
  ) {
    transact(checks: $checks, writes: $writes, idempotencyKey: $idempotencyKey ${argument}) {
      applied
      failed { keyspace key }
      entries { keyspace ...QuorateEntry }
      transactionId
      writeId
    }
  }`;
  return gql([operation, ''], entryFields);
}

export const transactMutation = transactWith('', '');
export const heldTransactMutation = transactWith('$ticket: String!', 'ticket: $ticket');

export const reachQuery: TypedDocumentNode<unknown, object> = gql`
  query QuorateReach {
    __typename
  }
`;

/** Returns a string that identifies a key among those of all keyspaces. */
export function idOf({ keyspace, key }: EntryKey): string {
  return JSON.stringify([keyspace, key]);
}

export function labelOf({ keyspace, key }: EntryKey): string {
  return `key ${JSON.stringify(key)} in keyspace "${keyspace}"`;
}
