import { expect, test } from '@jest/globals';
import { matches } from '../../../../src/data/queries/matches.ts';
import * as f from '../../../queries/filters.ts';
import { callOf, numbered, toQuery, withRunner } from './runner-support.ts';

// The cut falls within a surrogate pair, between two that fold together, or before the last code point.
test.each([
  ['surrogate pairs', 'x'.repeat(8_190) + '😀'.repeat(200)],
  ['accents', 'x'.repeat(8_190) + 'E\u0301'.repeat(200)],
  ['accents that fold to a short text', 'x'.repeat(7_900) + 'E\u0301'.repeat(200)],
  ['the last code point', 'x'.repeat(8_189) + '\u{10ffff}'.repeat(200)],
])('a long operand of %s uses its index, which gets only its start', (_name, long) =>
  withRunner(async ({ fill, walk, count, reads }) => {
    const [a, b, c] = ['a', 'b', 'c'].map((end) => long + end);
    const texts = [c, b, 'A', a, b, long.slice(0, 2_000)];
    const records = numbered(40, (n) => {
      const text = texts[n];
      return text ? { title: text, label: text, tags: [text, a] } : {};
    });
    await fill('Task', records);
    const conditionsOn = (name) => [
      f.eq(name, b),
      f.eq(name, a, 'A', c),
      ...[f.startsWith, f.lt, f.lte, f.gt, f.gte].map((operator) => operator(name, b)),
    ];
    const changes = { maxScannedRecords: 30 };
    for (const filter of [
      ...conditionsOn('title'),
      ...conditionsOn('label').map((one) => ({ ...one, ignoreCase: true })),
      f.and(f.gt('title', a), f.lt('title', c)),
      f.and(f.has('tags', a), f.eq('title', b, 'A')),
      f.and(f.has('tags', 'A'), f.lt('title', b)),
    ]) {
      const ids = records.flatMap(([id, values]) => (matches(filter, { id, values }) ? id : []));
      expect(ids).not.toEqual([]);
      expect(await count({ filter }, changes)).toBe(ids.length);
      expect((await walk({ filter }, 3)).flat()).toEqual(ids);
    }
    for (const { equal = [], from, to, prefix } of reads.flatMap((read) => read.queries ?? read))
      for (const text of [...equal, from, to, prefix])
        expect(text?.length ?? 0).toBeLessThan(8_300);
  }),
);

test('many parents do not each get a range for every long value', () =>
  withRunner(async ({ runner, reads }) => {
    const titles = f.eq('title', ...Array.from('abcde', (char) => char.repeat(9_000)));
    const queries = Array.from('0123456789', (tag) =>
      toQuery({ filter: f.and(f.has('tags', tag), titles) }),
    );
    await runner({ maxScannedRecords: 500 }).pages(queries, {}, callOf());
    expect(reads.flatMap((read) => read.queries).length).toBe(10);
  }));

test('parents that are read in parts share one allowance of ranges', () =>
  withRunner(async ({ runner, reads }) => {
    const own = runner({ maxScannedRecords: 500 });
    for (let part = 0; part < 40; part++) {
      const queries = Array.from('01234', (tag) =>
        toQuery({ filter: f.and(f.has('tags', part + tag), f.eq('title', ...'abcdefghij')) }),
      );
      await own.pages(queries, {}, callOf());
    }
    expect(reads.flatMap((read) => read.queries).length).toBeLessThanOrEqual(200 + 375);
  }));

test('a value that folds to the start of a longer one does not replace it', () =>
  withRunner(async ({ fill, count }) => {
    const labels = ['s'.repeat(9_000), `ß${'s'.repeat(8_191)}`];
    await fill(
      'Task',
      numbered(2, (n) => ({ label: labels[n] })),
    );
    expect(await count({ filter: { ...f.eq('label', ...labels), ignoreCase: true } })).toBe(2);
  }));
