import { expect, test } from '@jest/globals';
import { digestOf } from '../../src/replication/causality/cell-codec.ts';
import {
  emptyCell,
  join,
  seenNothing,
  seenOf,
  visibleVersions,
  withOutcome,
} from '../../src/replication/causality/cell.ts';
import { deletedAtMs } from '../../src/replication/causality/deleted-at.ts';
import { settlementId } from '../../src/replication/causality/outcomes.ts';
import { compose } from '../../src/replication/coordinator/write/compose.ts';
import { HybridClock } from '../../src/base/runtime/hybrid-clock.ts';
import { ManualClock } from '../support/manual-clock.ts';
import { finish } from '../../src/base/runtime/time-slices.ts';

const clock = new ManualClock();
const hybridClock = new HybridClock(clock);
let writes = 0;

function minted(incarnation, cell, own) {
  clock.pass(1);
  const change = { writeId: `w${++writes}`, seen: seenNothing, maxSiblings: 9, ...own };
  return finish(compose({ cell }, [{ change }], { incarnation, clock, hybridClock })).cell;
}

const attempt = (at, fingerprint = 'f', value = '"sent"', cell = emptyCell) =>
  minted(at, cell, {
    value,
    writeId: `retryable-1-${fingerprint}`,
    retryable: { id: 'retryable-1', fingerprint },
  });
const replaced = (cell, value) => minted('d', cell, { value, seen: seenOf(cell) });
const values = (cell) => visibleVersions(cell).map(({ value }) => value);
const [first, second, third] = ['a', 'b', 'c'].map((at) => attempt(at));
const disputing = attempt('e', 'g', '"other"');
const next = replaced(second, '"next"');

test('attempts of one write read as one version', () => {
  expect(values([first, second, third].reduce(join))).toEqual(['"sent"']);
});

test.each([
  ['first', first, second],
  ['second', second, first],
])('replacing or deleting the %s also hides the other attempt', (_, seen, other) => {
  expect(values(join(replaced(seen, '"next"'), other))).toEqual(['"next"']);
  const deleted = join(other, replaced(seen, null));
  expect(values(deleted)).toEqual([null]);
  expect(deletedAtMs(deleted)).toBeDefined();
});

test('a writer that saw no attempt replaces none', () => {
  const beside = minted('d', second, { value: '"blind"' });
  expect(values(join(beside, first))).toEqual(['"blind"', '"sent"']);
});

test('a retry whose record expired replaces the first attempt, and survives when the record returns', () => {
  const { siblings, context } = first;
  const again = attempt('b', 'f', '"sent"', { siblings, context });
  expect(again.siblings).toHaveLength(1);
  const beside = minted('d', again, { value: '"blind"' });
  expect(values(join(beside, first))).toEqual(['"blind"', '"sent"']);
});

test.each(['doubted', 'fenced'])(
  'a %s write hides nothing, regardless of later writes',
  (stage) => {
    const cell = minted('d', join(next, first), { value: '"blind"' });
    const record = { atUs: clock.nowMs() * 1_000, settlement: { stage } };
    expect(values(cell)).not.toContain('"sent"');
    const settled = withOutcome(cell, settlementId(next.siblings[0].writeId), record);
    expect(values(settled)).toContain('"sent"');
  },
);

test('an attempt with different arguments is a different write', () => {
  expect(values(join(next, disputing))).toContain('"other"');
});

test('the order of joins does not change the digest', () => {
  const { fingerprint, applied, atUs } = first.outcomes.get('retryable-1');
  const plain = { fingerprint, applied, atUs };
  const ofEarlierVersion = { ...first, outcomes: new Map([['retryable-1', plain]]) };
  const cells = [ofEarlierVersion, second, third, disputing, next];
  const digests = orders(cells).map((order) => digestOf(order.reduce(join)));
  expect(new Set(digests).size).toBe(1);
});

function orders(items) {
  if (items.length < 2) return [items];
  return items.flatMap((one, at) => orders(items.toSpliced(at, 1)).map((rest) => [one, ...rest]));
}
