import { uncertainName } from '../../../replication/causality/write-id.ts';
import { combineReceipts } from '../../../replication/coordinator/receipt.ts';
import { phrase, StoreError } from '../../../base/errors.ts';
import { mapInSlices } from '../../../base/runtime/time-slices.ts';
import { inTurn } from '../records/validation-turns.ts';
import { withLevel } from '../request/request-plan.ts';
import type { Call, Entry, RequestArguments, TransactResult } from '../store.ts';
import { withClaims } from '../unique/unique-writes.ts';
import { afterCascades } from '../write/cascade-writes.ts';
import { writeVersion } from '../write/writer.ts';
import { untilGuardDecides } from './participant.ts';
import { readCommitted } from './prepare.ts';
import { runTransaction, type TransactionResult } from './run-transaction.ts';
import { newTransactionId, transactionIdFor } from './transaction-id.ts';
import { transactionKeys, type TransactionKey } from './transaction-keys.ts';
import { startTransactionScope, type TransactionScope } from './transaction-scope.ts';
import { fingerprintOf, prepareStep } from './transaction-step.ts';
import { withHold, type TransactDeps } from './with-hold.ts';
import { mapWithPauses, withPauses } from '../../../base/runtime/pauses.ts';
import { toEntry } from '../entry.ts';

export async function transact(
  deps: TransactDeps,
  call: Call,
  args: RequestArguments<'transact'>,
): Promise<TransactResult> {
  const keys = transactionKeys(args);
  const scope = await startTransactionScope(deps, call, { keys, path: 'write' });
  const { idempotencyKey, ticket } = args;
  const [first, second] = keys;
  const result = await withHold(deps, { scope, keys, ticket }, (held) =>
    first && !second
      ? runOnOneKey(held, scope, { ...first, idempotencyKey })
      : afterCascades(deps.coordinator, scope.resolved, (finishedDeletions) =>
          runOnSeveralKeys(held, scope, { keys, idempotencyKey, finishedDeletions }),
        ),
  ).catch((error: unknown) => {
    // `resolveWrite` needs the key that the write ID is signed for.
    if (!(error instanceof StoreError) || !('writeId' in error.details)) throw error;
    const details = { ...error.details, keyspace: first?.keyspace, key: first?.key };
    throw new StoreError(error.code, error.phrase, details);
  });
  const { clock } = deps.coordinator;
  const nowMs = clock.nowMs();
  const merging = mapWithPauses(clock, [...keys.entries()], ([position, { keyspace, key }]) => {
    const cell = result.keys[position]?.cell;
    return cell && toEntry(scope.of(keyspace).keyspace, key, { cell, nowMs });
  });
  const merged = merging instanceof Promise ? await merging : merging;
  return toResponse(deps, scope, { keys, result, merged });
}

type Retry = { readonly idempotencyKey: string | undefined };

async function runOnSeveralKeys(
  deps: TransactDeps,
  scope: TransactionScope,
  {
    keys,
    idempotencyKey,
    finishedDeletions,
  }: Retry & {
    readonly keys: readonly TransactionKey[];
    readonly finishedDeletions: readonly string[];
  },
): Promise<TransactionResult> {
  const { coordinator, intents } = deps;
  const prepared = mapInSlices(coordinator.clock, keys, (key) =>
    prepareStep(deps, scope.of(key.keyspace), { ...key, finishedDeletions }),
  );
  const steps = prepared instanceof Promise ? await prepared : prepared;
  const checks = steps.flatMap(({ write }) => write?.references ?? []);
  if (checks.length > 0) await Promise.all(checks.map((check) => check.load()));
  await intents.enable();
  const retry =
    idempotencyKey === undefined
      ? undefined
      : {
          id: transactionIdFor(scope.caller.tenant, idempotencyKey),
          fingerprint: fingerprintOf(keys, steps),
        };
  const { resolved, onWriteId } = scope;
  const request = {
    ...withClaims(coordinator.unique, steps),
    plan: resolved.plan,
    retry,
    onWriteId,
  };
  return runTransaction(intents, request).catch((error: unknown) => {
    throw withAdvice(error, coordinator.hybridClock.tick());
  });
}

function withAdvice(error: unknown, atUs: number): unknown {
  const writeId = error instanceof StoreError && error.details['writeId'];
  if (!(error instanceof StoreError) || typeof writeId !== 'string') return error;
  const message = phrase`${error.phrase} Retry it if it has an idempotencyKey, or call resolveWrite(keyspace, key, writeId) to determine the outcome.`;
  const details = { ...error.details, writeId: uncertainName(writeId, { atUs }) };
  return new StoreError(error.code, message, details);
}

/** A single key needs neither an intent nor a record: it is one conditional write, or one read. */
async function runOnOneKey(
  deps: TransactDeps,
  scope: TransactionScope,
  key: TransactionKey & Retry,
): Promise<TransactionResult> {
  const { coordinator, intents } = deps;
  const turn = inTurn(coordinator.clock, scope.keyspace, () => prepareStep(deps, scope, key));
  const step = turn instanceof Promise ? await turn : turn;
  const { write, expect } = step;
  const transaction =
    key.idempotencyKey === undefined
      ? newTransactionId(coordinator.random)
      : transactionIdFor(scope.caller.tenant, key.idempotencyKey);
  const check = async () => {
    const found = await readCommitted(intents, step.key, scope.resolved.plan);
    const deciding = withPauses(coordinator.clock, () => step.operation.decide(found.cell));
    const { result } = deciding instanceof Promise ? await deciding : deciding;
    return { ...found, ...result };
  };
  const { applied = true, ...state } = await (write
    ? writeVersion(coordinator, { ...write, expect, change: { ...write.change, transaction } })
    : untilGuardDecides(step.guard, check));
  const writeId = applied ? write?.change.writeId : undefined;
  return { applied, failed: applied ? [] : [0], keys: [state], transaction, writeId };
}

/** The response size is not metered, because a transaction must not fail once it has committed. */
function toResponse(
  { requests }: TransactDeps,
  scope: TransactionScope,
  {
    keys,
    result,
    merged,
  }: {
    keys: readonly TransactionKey[];
    result: TransactionResult;
    merged: readonly (Entry | undefined)[];
  },
): TransactResult {
  const { applied, failed, transaction, writeId = '' } = result;
  let { session } = scope;
  const entries = keys.flatMap(({ keyspace }, position) => {
    const [state, entry] = [result.keys[position], merged[position]];
    if (!state || !entry) return [];
    const own = scope.of(keyspace);
    // Space was reserved for every key, so one that was only checked is listed like a write.
    session = requests.afterWrite(own, session, { entry, writeId, receipt: state.receipt });
    return [entry];
  });
  const receipt = combineReceipts(result.keys.map((state) => state.receipt));
  return requests.finish(scope, session, {
    applied,
    failed: keys
      .filter((_, position) => failed.includes(position))
      .map(({ keyspace, key }) => ({ keyspace, key })),
    entries,
    transactionId: applied ? transaction : undefined,
    writeId: keys[0]?.write ? result.writeId : undefined,
    receipt: withLevel(scope.keyspace, scope.resolved, receipt),
  });
}
