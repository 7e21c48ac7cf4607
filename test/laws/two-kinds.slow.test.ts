import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { digestOf, decodeCell, encodeCell } from '../../src/replication/causality/cell-codec.ts';
import {
  emptyCell,
  join,
  unreplacedVersions,
  type Cell,
} from '../../src/replication/causality/cell.ts';
import {
  mixedSteps,
  playMixed,
  type Breach,
  type MixedHistory,
  type Reached,
} from '../causality/mixed-histories.ts';

const text = (cell: Cell): string => JSON.stringify(encodeCell(cell));

const states = (count: number) =>
  fc
    .tuple(mixedSteps, fc.array(fc.nat(), { minLength: count, maxLength: count }))
    .map(([steps, picks]) => {
      const history = playMixed(steps);
      return picks.map((pick) => history.states[pick % history.states.length]!.cell);
    });

/** Returns the visible versions that are in the causal past of another visible version. */
function returned({ cell }: Reached, { pastOf }: MixedHistory): string[] {
  const ids = unreplacedVersions(cell).map(({ writeId }) => writeId);
  return ids.filter((id) => ids.some((other) => pastOf.get(other)?.has(id)));
}

/** Returns the durable versions that are neither visible nor replaced by a visible one. */
function lost({ cell, known }: Reached, { pastOf, chosen }: MixedHistory): string[] {
  const ids = unreplacedVersions(cell).map(({ writeId }) => writeId);
  const stored = [...known].filter((id) => id.startsWith('w') || chosen.has(id));
  return stored.filter((id) => !ids.some((one) => one === id || pastOf.get(one)?.has(id)));
}

/** Joins the final states of all replicas. */
function whole({ at }: MixedHistory): Reached {
  return at.reduce<Reached>(
    (all, one) => ({
      cell: join(all.cell, one.cell),
      known: new Set([...all.known, ...one.known]),
    }),
    { cell: emptyCell, known: new Set() },
  );
}

describe('ordinary writes mixed with consensus rounds on one key', () => {
  test('produce states whose join is associative, commutative and idempotent', () => {
    fc.assert(
      fc.property(states(3), ([a, b, c]) => {
        expect(text(join(a!, b!))).toBe(text(join(b!, a!)));
        expect(text(join(join(a!, b!), c!))).toBe(text(join(a!, join(b!, c!))));
        expect(text(join(join(a!, b!), b!))).toBe(text(join(a!, b!)));
      }),
      { numRuns: 2_000 },
    );
  });

  test('lose nothing: every stored version is visible or was seen by a visible one', () => {
    fc.assert(
      fc.property(mixedSteps, (steps) => {
        const history = playMixed(steps);
        expect(lost(whole(history), history)).toEqual([]);
        for (const state of history.at) {
          const ordinary = { ...history, chosen: new Set<string>() };
          expect(lost(state, ordinary)).toEqual([]);
        }
      }),
      { numRuns: 3_000 },
    );
  });

  test('never revive a replaced version, under any ballot', () => {
    fc.assert(
      fc.property(mixedSteps, (steps) => {
        const history = playMixed(steps);
        expect(returned(whole(history), history)).toEqual([]);
      }),
      { numRuns: 3_000 },
    );
  });

  test('round-trip through storage with the same digest', () => {
    fc.assert(
      fc.property(states(2), ([a, b]) => {
        expect(decodeCell(encodeCell(a!))).toEqual(a!.context.size === 0 ? emptyCell : a);
        if (digestOf(a!) === digestOf(b!)) expect(text(a!)).toBe(text(b!));
      }),
      { numRuns: 1_000 },
    );
  });
});

describe('control: the checkers', () => {
  const fails = (breach: Breach, find: (history: MixedHistory) => string[]): boolean =>
    fc.check(
      fc.property(mixedSteps, (steps) => find(playMixed(steps, breach)).length === 0),
      { numRuns: 20_000 },
    ).failed;

  test('catch a revived version if writers omit the versions they saw', () => {
    const forgets: Breach = (cell) => ({
      ...cell,
      siblings: cell.siblings.map(({ replaces: _, ...version }) => version),
    });
    expect(fails(forgets, (history) => returned(whole(history), history))).toBe(true);
  });

  test('catch a lost write if a proposal removes versions before it is chosen', () => {
    const hasty: Breach = (cell) => ({ ...cell, siblings: unreplacedVersions(cell) });
    expect(fails(hasty, (history) => lost(whole(history), history))).toBe(true);
  });
});
