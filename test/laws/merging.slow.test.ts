import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { join, type Cell } from '../../src/replication/causality/cell.ts';
import { decodeCell, encodeCell } from '../../src/replication/causality/cell-codec.ts';
import {
  joinDocuments as joinInSteps,
  type MergingDocument,
} from '../../src/replication/merging/document.ts';
import { canonicalText } from '../../src/base/json/tree.ts';
import { documentOf, versionsOf } from '../../src/replication/merging/merged-cell.ts';
import { play, steps, valueOf, type Played, type Step } from '../merging/histories.ts';
import { finish } from '../../src/base/runtime/time-slices.ts';

const shown = (cell: Cell): string => JSON.stringify(valueOf(cell));
const joinDocuments = (a, b) => finish(joinInSteps(a, b));
const documentIn = (cell) => finish(documentOf(versionsOf(cell)));

const partsOf = ({ parts, seen }: MergingDocument): string =>
  JSON.stringify([
    parts.map((part) => canonicalText(JSON.stringify(part))).sort(),
    [...seen].sort(),
  ]);

/** Lists the differences between the merged document and the writes that should survive. */
function wrong({ cells, standing }: Played): string[] {
  const { likes = 0, tags = [], m = {} } = valueOf(cells.reduce(join)) ?? {};
  const at = (name: string) => standing.filter(({ place }) => place === name);
  const counted = new Map(at('likes').map(({ id, value }, index) => [id ?? index, Number(value)]));
  const sum = Math.round([...counted.values()].reduce((all, by) => all + by, 0) * 10) / 10;
  const added = [...new Set(at('tag').map(({ value }) => value))].sort();
  const found = likes === sum ? [] : [`likes ${likes}, and not ${sum}`];
  if (String(tags.toSorted()) !== String(added)) found.push(`tags ${tags}, and not ${added}`);
  for (const member of ['x', 'y']) {
    const values = at(member).map(({ value }) => value);
    const isRight = values.length === 0 ? !(member in m) : values.includes(m[member]!);
    if (!isRight) found.push(`${member} is ${m[member]}, and not one of ${values}`);
  }
  return found;
}

describe('MERGE documents, over all reachable states', () => {
  test('lose no unseen write, count every increment once, and revive nothing', () => {
    fc.assert(
      fc.property(steps, (history) => {
        expect(wrong(play(history))).toEqual([]);
      }),
      { numRuns: 1_500 },
    );
  });

  test('read the same after any order, grouping or repetition of joins', () => {
    fc.assert(
      fc.property(steps, (history) => {
        const [a, b, c] = play(history).cells as [Cell, Cell, Cell];
        const all = shown(join(join(a, b), c));
        expect(shown(join(a, join(b, c)))).toBe(all);
        expect(shown(join(join(c, b), join(a, b)))).toBe(all);
        const [x, y, z] = [a, b, c].map((cell) => documentIn(cell));
        const once = joinDocuments(joinDocuments(x!, y!), z!);
        expect(partsOf(joinDocuments(x!, joinDocuments(z!, y!)))).toBe(partsOf(once));
        expect(partsOf(joinDocuments(once, y!))).toBe(partsOf(once));
      }),
      { numRuns: 400 },
    );
  });

  test('round-trip through storage', () => {
    fc.assert(
      fc.property(steps, (history) => {
        const cell = play(history).cells.reduce(join);
        const stored = decodeCell(encodeCell(cell));
        expect(partsOf(documentIn(stored))).toBe(partsOf(documentIn(cell)));
      }),
      { numRuns: 200 },
    );
  });
});

describe('control: the checker fails', () => {
  /** Creates a defect that drops all parts of one kind. */
  const without =
    (kind: string) =>
    (cell: Cell): Cell => ({
      ...cell,
      siblings: cell.siblings.map((one) => {
        const more = one.parts?.more?.filter((part) => (part as { kind: string }).kind !== kind);
        return one.parts && more ? { ...one, parts: { ...one.parts, more } } : one;
      }),
    });
  const fails = (kind: string): boolean =>
    fc.check(
      fc.property(
        steps,
        (history: readonly Step[]) => wrong(play(history, without(kind))).length === 0,
      ),
      { numRuns: 1_500, seed: 1 },
    ).failed;

  test('if a reset drops totals without recording what it observed', () => {
    expect(fails('taken')).toBe(true);
  });

  test('if list elements have no identity', () => {
    expect(fails('element')).toBe(true);
  });
});
