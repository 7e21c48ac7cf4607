import { expect, test } from '@jest/globals';
import {
  inTurnsOf,
  mapWithPauses,
  resultOf,
  sameInEachAttempt,
  unlessLong,
  withPauses,
} from '../../src/base/runtime/pauses.ts';
import { sortInSteps } from '../../src/base/runtime/steps.ts';
import { finish } from '../../src/base/runtime/time-slices.ts';

const [short, long] = [10, 1_000_000];

/** Each step of a computation takes a whole slice. The log has its name for each step, and `|` for each turn. */
function setUp() {
  const log = [];
  let nowMs = 0;
  const clock = {
    monotonicMs: () => nowMs,
    endOfTick: (task) => setImmediate(() => (log.push('|'), task())),
  };
  const compute = (name, chars) =>
    resultOf({
      chars,
      inputs: [{ name }],
      *steps() {
        for (let step = 0; step < (chars === long ? 2 : 1); step += 1) {
          log.push(name);
          nowMs += 30;
          yield;
        }
        if (name === '!') throw new RangeError('failed');
        return name;
      },
    });
  return { clock, compute, turns: () => log.join('').split('|').filter(Boolean) };
}

test('long computations run once, one at a time and one step in each turn', async () => {
  const { clock, compute, turns } = setUp();
  const results = [
    withPauses(clock, () => compute('a', long) + compute('b', long) + compute('a', long)),
    withPauses(clock, () => compute('c', long)),
  ];
  expect(await Promise.all(results)).toEqual(['aba', 'c']);
  expect(turns()).toEqual([...'aabbcc']);
});

test('tenants take turns at long computations', async () => {
  const { clock, compute, turns } = setUp();
  const start = (tenant, name) =>
    inTurnsOf(tenant, () => withPauses(clock, () => compute(name, long)));
  await Promise.all([...[...'abcd'].map((name) => start('busy', name)), start('other', 'x')]);
  expect(turns()).toEqual([...'aabbxxccdd']);
});

test('short computations wait only once the slice is over', async () => {
  const { clock, compute, turns } = setUp();
  expect(withPauses(clock, () => compute('a', short))).toBe('a');
  expect(await mapWithPauses(clock, [...'bcd'], (name) => compute(name, short))).toEqual([
    ...'bcd',
  ]);
  expect(turns()).toEqual([...'abcd']);
});

test('the work can catch the error of a computation, and the next one runs', async () => {
  const { clock, compute } = setUp();
  const failing = withPauses(clock, () => compute('!', long));
  const next = withPauses(clock, () => compute('a', long));
  await expect(failing).rejects.toThrow(RangeError);
  expect(await next).toBe('a');
});

test('work that is no longer wanted after its wait computes nothing', async () => {
  const { clock, compute, turns } = setUp();
  let isWanted = true;
  const first = withPauses(clock, () => compute('a', long));
  const second = withPauses(clock, () => isWanted && compute('b', long));
  isWanted = false;
  expect(await Promise.all([first, second])).toEqual(['a', false]);
  expect(turns()).toEqual([...'aa']);
});

test('a computation that depends on the time runs once', async () => {
  const { clock, compute, turns } = setUp();
  const work = () => compute(String(sameInEachAttempt('now', clock.monotonicMs)), long);
  expect(await withPauses(clock, work)).toBe('0');
  expect(turns()).toEqual([...'00']);
});

test('a caller that cannot wait gets only short computations', () => {
  const { compute } = setUp();
  const results = [short, long].map((chars) => unlessLong(() => compute('a', chars)));
  expect(results).toEqual(['a', undefined]);
});

test('a sort in steps is stable', () => {
  const items = Array.from({ length: 10_001 }, (_, n) => n);
  const compare = (a, b) => ((a * 7_919) % 101) - ((b * 7_919) % 101);
  expect(finish(sortInSteps([...items], compare))).toEqual(items.toSorted(compare));
});
