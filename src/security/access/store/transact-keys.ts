import { StoreError } from '../../../base/errors.ts';
import type { TransactArguments, TransactResult, WriteOrder } from '../../../data/service/store.ts';
import { mayChangeWithLookups } from '../../../data/service/transactions/participant.ts';
import {
  transactionKeys,
  type TransactionKey,
} from '../../../data/service/transactions/transaction-keys.ts';
import type { UserRequest } from '../user-request.ts';
import { authorizeWrite, scopeIdempotencyKey, type AuthorizedWrite } from './authorize-write.ts';
import { allInOrder, KeyspaceRequests, type UserCall } from './keyspace-requests.ts';
import { isTransactionRetry } from './transaction-retry.ts';
import { createReadGuard, requireReadable } from './write-guard.ts';
import { orderWrites, type OrderedWrite } from './write-order.ts';
import { expectationOf, intendedWrite, visibleEntry, withoutContent } from './write-keys.ts';

interface AuthorizedKey extends TransactionKey, AuthorizedWrite {
  /** Has the key's own lookups. Keys are prepared concurrently, and each guard must know whether its lookups changed. */
  readonly request: UserRequest;
  readonly order: WriteOrder | undefined;
}

interface UserTransaction extends UserCall {
  readonly requests: KeyspaceRequests;
  readonly named: readonly TransactionKey[];
  readonly args: TransactArguments;
}

type IsRetry = () => Promise<boolean>;

/**
 * Runs a transaction if the rules allow all of its checks and writes. A key that its name denies fails the request
 * before any key is locked. Where the stored value matters, a guard decides inside the key's prepare round.
 *
 * Lookups see the transaction's earlier writes. If that denies it, it runs again with lookups that see none of them, so
 * that a user can delete a board and then its tasks. One run never mixes the two, which would allow more than either.
 */
export async function transactKeys(
  userCall: UserCall,
  args: TransactArguments,
): Promise<TransactResult> {
  const named = transactionKeys(args);
  const requests = await KeyspaceRequests.start(userCall, named, { isWrite: true });
  const result = await runEitherWay({ ...userCall, requests, named, args });
  for (const [request, entries] of requests.withPrivateFields(result.entries))
    await userCall.responses.revealWritten(request, entries);
  return result;
}

async function runEitherWay(transaction: UserTransaction): Promise<TransactResult> {
  const { deps, requests, named, args } = transaction;
  const ordered = orderWrites(deps, requests, args.writes);
  if (!ordered) return run(transaction, []);
  const positionOf = ({ details }: StoreError): number =>
    named.findIndex(
      ({ keyspace, key }) => keyspace === details['keyspace'] && key === details['key'],
    );
  try {
    return await run(transaction, ordered);
  } catch (first) {
    if (!isRefusal(first) || ordered[positionOf(first)]?.order.followsEarlier === false)
      throw first;
    return run(transaction, []).catch((second: unknown) => {
      if (!isRefusal(second) || second.code === 'CONFLICT') throw second;
      // The run that got further names the write that the user has to change.
      throw first.code === 'CONFLICT' || positionOf(first) > positionOf(second) ? first : second;
    });
  }
}

function isRefusal(error: unknown): error is StoreError {
  return mayChangeWithLookups(error);
}

/** If `ordered` is empty, all lookups see the state before the transaction. */
async function run(
  transaction: UserTransaction,
  ordered: readonly OrderedWrite[],
): Promise<TransactResult> {
  const { deps, call, requests, args } = transaction;
  const idempotencyKey = scopeIdempotencyKey(call.caller, args);
  const keys = await authorizeKeys(transaction, ordered, idempotencyKey);
  const isReadable = keys.every((key) => key.isReadable);
  const result = await deps.store
    .write(requests.remaining(call), {
      kind: 'transact',
      ticket: args.ticket,
      ...withGuards(keys),
      idempotencyKey,
    })
    .catch((error: unknown) => {
      // The error does not say which write caused it.
      const written = keys.filter(({ write }) => write);
      throw error instanceof StoreError ? written.reduce(withoutContent, error) : error;
    });
  if (isReadable && keys.every(({ request }) => request.lookups.size === 0)) return result;
  const filtering = keys.map(async ({ request, key, write, order }, position) => {
    const entry = result.entries[position];
    if (entry?.key !== key || entry.keyspace.name !== request.keyspace.name)
      throw new Error('The entries of a transaction are not in the order of its keys.');
    // The last evaluation has not committed if a check failed, or if the response repeats an earlier outcome.
    order?.onEvaluation(Promise.resolve(entry.cell));
    const visible = await visibleEntry(request, entry);
    // A later write may have granted access, as a new board's first membership does.
    const mayBeGranted = write && result.applied && visible.live.length < entry.live.length;
    return mayBeGranted ? visibleEntry(request.fork(), entry) : visible;
  });
  const entries = await Promise.all(filtering);
  if (isReadable && entries.every((entry, at) => entry === result.entries[at])) return result;
  const { applied, failed, transactionId, writeId, receipt } = result;
  const filtered = await requests.afterFilter({ entries, receipt }, call);
  return { ...filtered, applied, failed, transactionId, writeId };
}

/** Throws the first denial in the order of the keys. */
function authorizeKeys(
  { requests, named, call }: UserTransaction,
  ordered: readonly OrderedWrite[],
  idempotencyKey: string | undefined,
): Promise<readonly AuthorizedKey[]> {
  // Expectations are converted whatever the verdict. A retry may get another one, and must keep its fingerprint.
  const keys = named.map(({ check, ...key }): TransactionKey => {
    if (!check) return key;
    return { ...key, check: { ...check, expect: expectationOf(requests.of(key.keyspace), check) } };
  });
  let retry: Promise<boolean> | undefined;
  const isRetry: IsRetry = () => (retry ??= isTransactionRetry(requests, keys, idempotencyKey));
  const authorizing = keys.map(async (key, position) => {
    const { order, earlier, mustBeReadable } = ordered[position] ?? {};
    const request = requests.of(key.keyspace).fork(earlier);
    const { overrides, isReadable } = await (key.write
      ? authorizeWrite(
          request,
          { ...intendedWrite(key.write, key.check !== undefined), isRetry },
          call,
        )
      : authorizeCheck(request, key.key, isRetry));
    const guard =
      overrides.guard && mustBeReadable
        ? requireReadable(overrides.guard, request.fork())
        : overrides.guard;
    return { ...key, overrides: { guard }, isReadable, request, order };
  });
  return allInOrder(authorizing);
}

const absentKeyAdvice =
  'A check requires READ, and a rule on "value" does not grant it for a key that does not exist.';

/**
 * A key that is only checked requires READ. A hidden key cannot pass as absent, because the check would be false.
 * Allowing the check only for keys that are really absent would reveal which ones exist.
 */
async function authorizeCheck(
  request: UserRequest,
  key: string,
  isRetry: IsRetry,
): Promise<AuthorizedWrite> {
  const verdict = await request.settle(
    () => request.decide({ operation: 'READ', key }),
    (result) => result === 'DENY',
  );
  if (verdict === 'ALLOW') return { overrides: {}, isReadable: true };
  const advice = verdict === 'DENY' ? undefined : absentKeyAdvice;
  const guard = createReadGuard(request, { action: 'read', key, advice });
  if (verdict === 'DENY' && !(await isRetry())) throw guard.denial();
  return { overrides: { guard }, isReadable: false };
}

function withGuards(keys: readonly AuthorizedKey[]): Pick<TransactArguments, 'checks' | 'writes'> {
  return {
    writes: keys.flatMap(({ write, order, overrides: { guard } }) =>
      write ? { ...write, guard, order } : [],
    ),
    checks: keys.flatMap(({ check, overrides: { guard } }) => (check ? { ...check, guard } : [])),
  };
}
