import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { finish } from '../../src/base/runtime/time-slices.ts';
import { matches, matchesBriefly, matchingSteps } from '../../src/data/queries/matches.ts';

const rowOf = (length) => ({ id: '1', values: { text: 'fix the build'.padEnd(length) } });
const contains = (value) => ({ kind: 'contains', path: ['text'], value });

test('many conditions pause on a long value, and not on a short one', () => {
  const filter = { kind: 'or', filters: Array.from({ length: 99 }, (_, n) => contains(`${n}`)) };
  const [short, long] = [rowOf(2_000), rowOf(200_000)];
  expect([short, long].map((row) => matchesBriefly(filter, row))).toEqual([false, undefined]);
  expect([short, long].map((row) => [...matchingSteps(filter, row)].length)).toEqual([0, 48]);
  expect(matchesBriefly(filter, long)).toBe(false);
});

test('pauses change no result', () => {
  const { anyFilter } = fc.letrec((tie) => ({
    anyFilter: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom('fix', 'bug').map(contains),
      fc.constant({ kind: 'related' }),
      fc.record({ kind: fc.constant('not'), filter: tie('anyFilter') }),
      fc.record({ kind: fc.constantFrom('and', 'or'), filters: fc.array(tie('anyFilter')) }),
    ),
  }));
  fc.assert(
    fc.property(anyFilter, (filter) => {
      const [row, expected] = [rowOf(262_144), matches(filter, rowOf(0), () => undefined)];
      expect(matchesBriefly(filter, row) ?? finish(matchingSteps(filter, row))).toBe(expected);
    }),
    { numRuns: 500 },
  );
});
