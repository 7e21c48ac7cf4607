import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { finish } from '../../src/base/runtime/time-slices.ts';
import { AttemptLinker } from '../../src/replication/causality/attempt-linker.ts';
import { decodeCell, encodeCell } from '../../src/replication/causality/cell-codec.ts';
import { emptyCell, join, seenNothing } from '../../src/replication/causality/cell.ts';
import { maxOutcomes } from '../../src/replication/causality/record-retention.ts';
import { compose } from '../../src/replication/coordinator/write/compose.ts';
import { documentFingerprints } from '../../src/replication/merging/merged-cell.ts';
import { valueOf } from './histories.ts';
import { edit } from './world.ts';

const minuteUs = 60_000_000;

function mint(cell, replica, nowUs, { edits, basis, ...rest }) {
  const merging = { edits, basis, maxValueBytes: 1e6, keyspace: 'k' };
  const change = { writeId: `w${nowUs}`, value: null, seen: seenNothing, merging, ...rest };
  const clocks = { clock: { nowMs: () => 0 }, hybridClock: { tick: () => nowUs } };
  const next = finish(compose({ cell }, [{ change }], { incarnation: `r${replica}`, ...clocks }));
  for (const [, error] of next.rejected) throw error;
  return decodeCell(encodeCell(next.cell));
}

const increment = (amount, isRegional = false) => ({
  edits: [edit('increment', '/likes', amount)],
  writeId: `retryable-k-${amount}`,
  retryable: { id: 'retryable-k', fingerprint: `${amount}` },
  isRegional,
});
const withoutRecords = ({ siblings, context }) => ({ siblings, context });

test('each use of an expired idempotency key counts once, wherever its attempts are minted', () => {
  const use = fc.record({
    amount: fc.constantFrom(1, 1, 100),
    isRegional: fc.boolean(),
    attempts: fc.shuffledSubarray([0, 1, 2], { minLength: 1 }),
    /** These replicas first make another write, which folds their increments. */
    folding: fc.subarray([0, 1, 2]),
    resets: fc.option(fc.nat(2), { freq: 2 }),
  });
  const property = (uses) => {
    let [all, sum, nowUs] = [emptyCell, 0, 0];
    for (const { amount, isRegional, attempts, folding, resets } of uses) {
      nowUs += 16 * minuteUs;
      const cells = Array(4).fill(withoutRecords(all));
      const write = (at, change) => (cells[at] = mint(cells[at], at, ++nowUs, change));
      for (const at of folding) write(at, { edits: [edit('set', '/title')] });
      if (resets === 0) write(3, { edits: [edit('set', '/likes', 0)] });
      for (const at of attempts) write(at, increment(amount, isRegional));
      all = cells.reduce(join);
      sum = (resets === 0 ? 0 : sum) + amount;
      expect(valueOf(all).likes).toBe(sum);
    }
  };
  fc.assert(fc.property(fc.array(use, { maxLength: 6 }), property), { numRuns: 300 });
});

const first = withoutRecords(mint(emptyCell, 0, 1, increment(1)));

test('a put that read the first use keeps the second', () => {
  const both = withoutRecords(mint(first, 1, 16 * minuteUs, increment(1)));
  const basis = { seen: first.context, ...documentFingerprints(first) };
  const put = { edits: 'PUT', value: '{"likes":100}', basis };
  expect(valueOf(mint(both, 2, 32 * minuteUs, put)).likes).toBe(101);
});

test('a use with another amount counts beside a first attempt that it missed', () => {
  expect(valueOf(join(first, mint(emptyCell, 1, 2, increment(100)))).likes).toBe(101);
});

test.each([
  ['a retry if its record has only not arrived', 0, 1],
  ['a new write if later records have evicted its own', maxOutcomes, 2],
])('an early repetition is %s', (_, length, likes) => {
  const record = { fingerprint: '', applied: true, atUs: 2 };
  const outcomes = new Map(Array.from({ length }, (_, n) => [`retryable-${n}`, record]));
  expect(valueOf(mint({ ...first, outcomes }, 1, minuteUs, increment(1))).likes).toBe(likes);
});

const setTitle = { edits: [edit('set', '/title')] };
const firstUse = () => mint(emptyCell, 0, 1, increment(1));

test('a reused key counts although another replica has missed the trim', () => {
  const again = mint(withoutRecords(firstUse()), 1, 20 * minuteUs, increment(1));
  const other = mint(firstUse(), 2, 20 * minuteUs + 1, setTitle);
  expect(valueOf(join(again, other))).toMatchObject({ likes: 2 });
});

test('a retry counts once on a busy key that cannot have evicted its record', () => {
  const older = { fingerprint: '', applied: true, atUs: 0 };
  const outcomes = new Map(
    Array.from({ length: maxOutcomes }, (_, n) => [`retryable-${n}`, older]),
  );
  const retried = mint({ ...firstUse(), outcomes }, 1, minuteUs, increment(1));
  expect(valueOf(retried)).toEqual({ likes: 1 });
});

test('a reader of the logs does not link two uses of a key that was purged in between', () => {
  const linker = new AttemptLinker();
  linker.link(withoutRecords(firstUse()), { merges: true });
  const again = withoutRecords(mint(emptyCell, 1, 3_000 * minuteUs, increment(1)));
  expect(linker.link(again, { merges: true })).toBe(again);
});
