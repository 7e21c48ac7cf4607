import { FootprintLimitError } from '../../data/service/footprint.ts';
import { emptyCell } from '../../replication/causality/cell.ts';
import { StoreError, withoutStack } from '../../base/errors.ts';
import type { Keyspace } from '../../data/metadata/keyspaces/keyspace.ts';
import type { ClientReceipt, Entry } from '../../data/service/store.ts';

/** Returns the entry of a key that was never written. A user sees this for every key that a rule on values hides. */
export function absentEntry({ keyspace, key }: Pick<Entry, 'keyspace' | 'key'>): Entry {
  return { keyspace, key, cell: emptyCell, live: [] };
}

/** Removes the rules, and the names of keys: where ranges split, and which keys failed the build of a unique index. */
export function redactKeyspace(keyspace: Keyspace): Keyspace {
  const indexes = keyspace.indexes?.map((index) =>
    index.failure ? { ...index, failure: { violations: [], hasMore: false } } : index,
  );
  const model = keyspace.model?.fieldRules && { ...keyspace.model, fieldRules: [] };
  return {
    ...keyspace,
    ...(model && { model }),
    rules: undefined,
    splitKeys: [],
    ...(indexes && { indexes }),
  };
}

/** Removes the names of replicas, and whether the result came from memory, which would show other users' activity. */
export function redactReceipt(receipt: ClientReceipt): ClientReceipt {
  return { ...receipt, replicas: [], leader: undefined, validated: undefined };
}

/** For a read that may have filtered out keys. A stale copy would show that a hidden key exists. */
export function withoutRepairCounts(receipt: ClientReceipt): ClientReceipt {
  return { ...receipt, stale: 0, repaired: 0 };
}

/** For a filtered scan or transaction. The time and the number of responses would depend on hidden keys. */
export function withoutReplicaActivity(receipt: ClientReceipt): ClientReceipt {
  return { ...withoutRepairCounts(receipt), answered: receipt.required, elapsedMs: 0 };
}

/** The error details that a user may see. They describe the request, and name no replica and no other key. */
const publicDetails = new Set([
  ...[
    'field',
    'fields',
    'keyspace',
    'key',
    'index',
    'operation',
    'value',
    'prefix',
    'limit',
    'quota',
    'asked',
    'allowed',
  ],
  ...['required', 'alive', 'received', 'acknowledged', 'unseen', 'region'],
  ...['outcome', 'retryable', 'retryAfterMs', 'advice'],
]);

/**
 * `issueWriteId` converts the ID of a write whose outcome is unknown. `existingKey` is the other key of a
 * UNIQUE_VIOLATION, if the user may read it. Errors of other classes are masked by the GraphQL layer.
 */
export function redactError(
  error: unknown,
  issueWriteId: (writeId: string) => string,
  existingKey?: string,
): unknown {
  if (!(error instanceof StoreError) || error instanceof FootprintLimitError) return error;
  const { code, details } = error;
  const kept = Object.entries(details).filter(([name]) => publicDetails.has(name));
  const { writeId } = details;
  if (typeof writeId === 'string') kept.push(['writeId', issueWriteId(writeId)]);
  if (existingKey !== undefined) kept.push(['existingKey', existingKey]);
  const message = publicMessage(code, details['advice']) ?? error.phrase;
  return withoutStack(() => new StoreError(code, message, Object.fromEntries(kept)));
}

/** Replacements for the messages that can name a replica or give the size of hidden versions. */
const publicMessages: Readonly<Record<string, string>> = {
  QUORUM_UNAVAILABLE: 'Not enough replicas are reachable. Retry later.',
  WRITE_UNCERTAIN:
    'The write may or may not have been applied. Retry it if it has an idempotencyKey; otherwise call resolveWrite(keyspace, key, writeId) to determine the outcome.',
  TOO_MANY_SIBLINGS:
    'The key has too many concurrent versions. Read the key, merge its siblings, and put the result with the returned context.',
};

/** Returns undefined if a user may see the error's own message. */
function publicMessage(code: string, advice: unknown): string | undefined {
  const replacement = publicMessages[code];
  return replacement && typeof advice === 'string' ? `${replacement} ${advice}` : replacement;
}
