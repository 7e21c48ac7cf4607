import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { emptyCell, join, type Cell } from '../../src/replication/causality/cell.ts';
import {
  joinDocuments as joinInSteps,
  type MergingDocument,
} from '../../src/replication/merging/document.ts';
import { canonicalText } from '../../src/base/json/tree.ts';
import { documentOf, versionsOf } from '../../src/replication/merging/merged-cell.ts';
import { expectedAfter, operation } from './plain-json.ts';
import { diverge, textIn, write, type Step } from './writes.ts';
import { finish } from '../../src/base/runtime/time-slices.ts';

const replica = fc.nat(2);
const steps = fc.array(fc.record({ operation, replica }), { maxLength: 16, size: 'max' });
const concurrentSteps = fc.array(fc.record({ operation, replica, syncFrom: fc.nat(5) }), {
  maxLength: 14,
  size: 'max',
});

/** Describes the first step after which the document differs from the model. `damage` alters each stored cell. */
function firstDifference(start: Cell, all: readonly Step[], damage = (cell: Cell) => cell) {
  let cell = start;
  for (const [index, step] of all.entries()) {
    const before = textIn(cell);
    const expected = expectedAfter(step.operation, before);
    const next = write(cell, step, 20 + index);
    if (next !== 'refused') cell = damage(next);
    const actual = next === 'refused' ? next : textIn(cell);
    if (actual !== expected) return { index, before, expected, actual };
  }
  return undefined;
}

describe('a single writer reads the same text as it would from a plain JSON value', () => {
  test('starting from no document', () => {
    fc.assert(
      fc.property(steps, (all) => {
        expect(firstDifference(emptyCell, all)).toBeUndefined();
      }),
      { numRuns: 300 },
    );
  });

  test('starting from any state that concurrent writers left', () => {
    fc.assert(
      fc.property(concurrentSteps, steps, (earlier, all) => {
        expect(firstDifference(diverge(earlier).reduce(join), all)).toBeUndefined();
      }),
      { numRuns: 200 },
    );
  });
});

test('the join of any documents is associative, commutative and idempotent', () => {
  const joinDocuments = (a, b) => finish(joinInSteps(a, b));
  const partsOf = ({ parts }: MergingDocument) =>
    parts.map((part) => canonicalText(JSON.stringify(part))).sort();
  fc.assert(
    fc.property(concurrentSteps, (all) => {
      const [a, b, c] = diverge(all);
      const text = textIn(join(join(a, b), c));
      expect(textIn(join(a, join(c, b)))).toBe(text);
      expect(textIn(join(join(c, b), join(a, b)))).toBe(text);
      const [x, y, z] = [a, b, c].map((cell) => finish(documentOf(versionsOf(cell))));
      const joined = joinDocuments(joinDocuments(x!, y!), z!);
      expect(partsOf(joinDocuments(x!, joinDocuments(z!, y!)))).toEqual(partsOf(joined));
      expect(partsOf(joinDocuments(joined, y!))).toEqual(partsOf(joined));
    }),
    { numRuns: 150 },
  );
});

describe('control: the comparison fails if storage loses', () => {
  type Version = Cell['siblings'][number];
  const withParts = (change: (part: object) => object[]) => (version: Version) =>
    version.parts?.more
      ? {
          ...version,
          parts: { ...version.parts, more: (version.parts.more as object[]).flatMap(change) },
        }
      : version;
  test.each<[string, (version: Version) => Version]>([
    [
      'the order of a saved list',
      withParts((part) => ('kind' in part && part.kind === 'order' ? [] : [part])),
    ],
    [
      'the rank of added elements',
      withParts((part) => ['of' in part ? part : { ...part, rank: undefined }]),
    ],
    ['the order of members', (one) => ({ ...one, value: one.value && canonicalText(one.value) })],
  ])('%s', (_name, damage) => {
    const damaged = (cell: Cell): Cell => ({ ...cell, siblings: cell.siblings.map(damage) });
    const property = fc.property(steps, (all) => !firstDifference(emptyCell, all, damaged));
    const result = fc.check(property, { numRuns: 300, seed: 1, endOnFailure: true });
    expect(firstDifference(emptyCell, result.counterexample![0], damaged)).toBeDefined();
  });
});
