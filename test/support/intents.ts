import { seenNothing } from '../../src/replication/causality/cell.ts';
import { majorityPlanFor } from '../../src/data/service/transactions/chosen-cell.ts';
import { newTransactionId } from '../../src/data/service/transactions/transaction-id.ts';
import { createDocumentDraft } from '../../src/data/service/write/evaluate.ts';
import { finishIntent, prepareIntent } from '../../src/replication/transactions/operations.ts';
import { abort, commit } from '../../src/replication/transactions/record.ts';
import { transactionRules } from '../../src/replication/transactions/rules.ts';
import { finish as finishSteps } from '../../src/base/runtime/time-slices.ts';

/** Stand in for the value of a key that the transaction deletes, or only checks. */
export const deleted = Symbol('deleted');
export const checked = Symbol('checked');

const timeoutMs = 30_000;

/**
 * Prepares a transaction by hand, and returns its remaining steps. No gateway runs it, so it stays at each stage until
 * the test, a writer or the sweeper moves it on. `gateway` is an `AssembledStore`, and `values` maps keys to values.
 */
export async function prepare(gateway, keyspace, values, { expiresAtMs } = {}) {
  const { deps, cluster, intents } = gateway;
  const { clock, consensus, hybridClock, random } = deps;
  const times = () => ({
    startMs: clock.monotonicMs(),
    deadlineMs: clock.monotonicMs() + timeoutMs,
  });
  const id = newTransactionId(random);
  const attempt = { transaction: id, attemptUs: hybridClock.tick(), gateway: 'by-hand' };
  const intent = {
    ...attempt,
    startedUs: attempt.attemptUs,
    deadlineMs: clock.nowMs() + timeoutMs,
  };
  const onEachKey = (operationFor) =>
    Promise.all(
      Object.entries(values).map(([name, value]) => {
        const key = cluster.placeKey(keyspace, name);
        const plan = majorityPlanFor(key, times());
        return consensus.run(key, { plan, operation: operationFor(value) });
      }),
    );
  const prepared = await onEachKey((value) =>
    prepareIntent(
      operationOf(deps, keyspace, { value, expiresAtMs }),
      { intent },
      transactionRules,
    ),
  );
  if (prepared.some(({ result }) => result.kind === 'locked'))
    throw new Error('Another transaction holds one of the keys.');
  let verdict;
  const decide = async (change, decided) => {
    const modify = (record) => change(record, { attempt, nowMs: clock.nowMs() });
    await intents.records.change(id, { modify, times: times() });
    verdict = decided;
  };
  return {
    id,
    commit: () => decide(commit, 'committed'),
    abort: () => decide(abort, 'aborted'),
    /** Applies the intents after `commit`, and drops them otherwise. */
    finish: () => onEachKey(() => finishIntent(attempt, verdict ?? 'aborted')),
  };
}

/** Like `prepare`, but continues to `stage`: 'prepared', 'committed' or 'aborted'. The intents still stand. */
export async function hold(gateway, keyspace, stage, values) {
  const transaction = await prepare(gateway, keyspace, values);
  if (stage === 'committed') await transaction.commit();
  if (stage === 'aborted') await transaction.abort();
  return transaction;
}

function operationOf(deps, keyspace, { value, expiresAtMs }) {
  const result = { applied: true };
  if (value === checked) return { decide: () => ({ kind: 'answer', result }) };
  const content = {
    writeId: deps.random.uuid(),
    value: value === deleted ? null : JSON.stringify(value),
    ...(expiresAtMs && { expiresAtMs }),
  };
  const { name, maxValueBytes, conflicts } = keyspace;
  const merging = { edits: 'PUT', basis: undefined, maxValueBytes, keyspace: name };
  const change = { ...content, seen: seenNothing, maxSiblings: 1, merging };
  const draftOf = (state) =>
    conflicts === 'MERGE'
      ? finishSteps(
          createDocumentDraft(
            state,
            { change, isWhole: true },
            { nowMs: deps.clock.nowMs(), stamp: () => deps.hybridClock.tick() },
          ),
        )
      : { version: { ...content, writtenAtUs: deps.hybridClock.tick() } };
  return { decide: (state) => ({ kind: 'write', result, draft: draftOf(state) }) };
}
