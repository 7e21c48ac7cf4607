import { expect, test } from '@jest/globals';
import { decodeCell, encodeCell } from '../../src/replication/causality/cell-codec.ts';
import {
  emptyCell,
  hasOvertaken,
  intentOf,
  registerOf,
  seenOf,
  visibleVersions,
} from '../../src/replication/causality/cell.ts';
import { deletedAtMs } from '../../src/replication/causality/deleted-at.ts';
import { planRound } from '../../src/replication/paxos/proposer.ts';
import { committedView } from '../../src/replication/transactions/committed-view.ts';
import { finishIntent, prepareIntent } from '../../src/replication/transactions/operations.ts';
import { isOlder, patienceMs } from '../../src/replication/transactions/patience.ts';
import { transactionRules } from '../../src/replication/transactions/rules.ts';

const intent = { transaction: 't1', attemptUs: 5e6, gateway: 'a', startedUs: 5e6, deadlineMs: 7e3 };
const write = (value) => ({
  decide: () => ({
    kind: 'write',
    result: { applied: true },
    draft: { version: { writeId: `w${value}`, writtenAtUs: 1, value } },
  }),
});
const prepare = (value, lock = intent) =>
  prepareIntent(write(value), { intent: lock }, transactionRules);
const valuesOf = (cell) => visibleVersions(cell).map(({ value }) => value);

/** Runs each group of operations as one round, and stores the cell after each. */
function run(...rounds) {
  let [cell, plan] = [emptyCell, undefined];
  for (const [index, operations] of rounds.entries()) {
    plan = planRound(operations, { cells: [cell], ballot: (index + 1) * 1e6, mustAccept: false });
    cell = decodeCell(encodeCell(plan.next ?? cell));
  }
  return { cell, ...plan };
}

test('an intent leaves the value as it is, and its view shows the new one', () => {
  const value = '"\\"value\\":,\\u0000 é 😀"';
  const { cell } = run([write('1')], [prepare(value)]);
  expect([valuesOf(cell), valuesOf(committedView(cell))]).toEqual([['1'], [value]]);
});

test('an absent key stays absent, and can be purged only once its intent is gone', () => {
  const locked = run([prepare('1')]).cell;
  const unlocked = run([prepare('1')], [finishIntent(intent, 'aborted')]).cell;
  expect([valuesOf(locked), valuesOf(unlocked)]).toEqual([[], []]);
  expect([deletedAtMs(locked), deletedAtMs(unlocked)]).toEqual([undefined, expect.any(Number)]);
});

test('an attempt can neither take nor finish the intent of another', () => {
  const other = { ...intent, attemptUs: 6e6 };
  const { cell, results } = run(
    [prepare('1')],
    [prepare('2', other), finishIntent(other, 'aborted')],
  );
  expect(results).toMatchObject([{ kind: 'locked' }, false]);
  expect(intentOf(cell)).toMatchObject(intent);
});

test('a context from the round that drops an intent does not cover a later write of that round', () => {
  const { cell, after } = run(
    [write('1')],
    [prepare('2')],
    [finishIntent(intent, 'aborted'), write('3')],
  );
  expect(hasOvertaken(registerOf(cell), seenOf(after[0]))).toBe(true);
  expect(registerOf(cell).replaces).toEqual(['w1']);
});

test('an older writer waits briefly, and a younger one for at most a second', () => {
  const waits = (startedUs, nowMs) => patienceMs({ startedUs }, intent, nowMs);
  expect([waits(4e6, 5_000), waits(6e6, 5_200), waits(6e6, 0)]).toEqual([25, 800, 1_000]);
  const twin = { ...intent, transaction: 't2' };
  expect([isOlder(intent, twin), isOlder(twin, intent)]).toEqual([true, false]);
});
