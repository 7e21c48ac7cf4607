import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { foldCase } from '../../src/replication/indexing/fold-case.ts';
import * as tables from '../../src/replication/indexing/fold-tables.generated.ts';
import { positionIn, select } from '../../src/replication/indexing/selection.ts';
import { uniqueTermsOf } from '../../src/replication/indexing/terms.ts';
import { compareKeys } from '../../src/replication/placement/key-order.ts';

const vectors = JSON.parse(
  readFileSync(new URL('../fixtures/fold-case.json', import.meta.url), 'utf8'),
);

/** The same function by other means. It agrees on the characters that both the tables and this runtime have. */
function foldByRuntime(text: string): string {
  return text
    .normalize('NFD')
    .replace(/[^ı]+/g, (part) => part.toLowerCase().toUpperCase().toLowerCase())
    .replaceAll('ς', 'σ')
    .replace(/\p{Script=Cherokee}/gu, (letter) => letter.toUpperCase())
    .normalize('NFC');
}

const entriesOf = (table: string) =>
  table
    .trim()
    .split(/\s/)
    .map((entry) => String.fromCodePoint(...entry.split(',').map((hex) => parseInt(hex, 16))));
const isAssigned = (text: string) => !/\p{Unassigned}/u.test(text);
const mappings = [tables.composites, tables.excludedComposites, tables.foldings]
  .flatMap(entriesOf)
  .filter(isAssigned);
const marks = entriesOf(tables.combiningClasses)
  .map((entry) => String.fromCodePoint(entry.codePointAt(0)))
  .filter(isAssigned);
const oneOf = (items: Iterable<string>) => {
  const list = [...items];
  return fc.nat(list.length - 1).map((at) => list[at]);
};
const textOf = (...units) => fc.string({ unit: fc.oneof(...units), maxLength: 8 });
const anyText = textOf(
  oneOf(mappings),
  oneOf(marks),
  oneOf('aAeEiIıİsSßẞσςΣαᾳ <\u0301\u0307\u0323\u0338\u0345\ud800'),
  oneOf('\u1100\u1112\u1113\u1161\u1175\u1176\u11a7\u11a8\u11c2\u11c3가각힣'),
);

test.each(vectors)('folds $name', ({ text, folded }) => {
  expect(foldCase(text)).toBe(folded);
});

test('the mappings never change, because stored terms and claims depend on them', () => {
  const digest = createHash('sha256').update(
    JSON.stringify({ ...tables }, Object.keys(tables).sort()),
  );
  // No character beyond the first three planes has a mapping.
  for (let first = 0; first < 0x30000; first += 0x1000) {
    const block = Array.from({ length: 0x1000 }, (_, at) => String.fromCodePoint(first + at));
    digest.update(foldCase(block.join(' ')), 'utf16le');
  }
  expect(digest.digest('hex')).toBe(
    '8e5d60b104b88f1a04045c846afbf68363567e52f58af015a966b678bbbd18a4',
  );
});

test('every mapping agrees with the runtime', () => {
  expect(mappings.filter((text) => foldCase(text) !== foldByRuntime(text))).toEqual([]);
});

test('any text folds as the runtime says, in any normal form, and only once', () => {
  fc.assert(
    fc.property(anyText, (text) => {
      const folded = foldByRuntime(text);
      const spellings = [text, text.normalize('NFC'), text.normalize('NFD'), folded];
      expect(spellings.map(foldCase)).toEqual(spellings.map(() => folded));
    }),
    { numRuns: 3_000 },
  );
});

test('a prefix that ends between two letters stays a prefix', () => {
  fc.assert(
    fc.property(anyText, oneOf('aSßΣςÉЖ가 '), anyText, (prefix, letter, rest) =>
      foldCase(prefix + letter + rest).startsWith(foldCase(prefix)),
    ),
    { numRuns: 1_000 },
  );
});

test('a very long sequence of unsorted marks is folded', () => {
  const count = 200_000;
  const folded = foldCase(`Q${'\u0301\u0323'.repeat(count)}`);
  expect(folded === `q${'\u0323'.repeat(count)}${'\u0301'.repeat(count)}`).toBe(true);
});

test('an index folds only its case-insensitive fields, in terms and in conditions', () => {
  const word = textOf(oneOf('aAbßSéÉ\u0301')).map((text) => text.slice(0, 2));
  // More than 100 elements take another path through the terms.
  const list = fc.oneof(
    fc.array(word, { minLength: 1, maxLength: 3 }),
    word.map((one) => Array(101).fill(one)),
  );
  const index = {
    id: 'i',
    name: 'n',
    fields: ['/exact', '/tags/*'],
    caseInsensitiveFields: ['/tags/*'],
  };
  fc.assert(
    fc.property(list, word, oneOf('aA'), (tags, argument, exact) => {
      const value = JSON.stringify({ exact, tags });
      const isSelected = (conditions) =>
        positionIn(select(index, { equal: ['"a"'], ...conditions }), 'k', [value]) !== undefined;
      const has = (accepts) =>
        exact === 'a' && tags.some((tag) => accepts(foldCase(tag), foldCase(argument)));
      const text = JSON.stringify(argument);
      expect(isSelected({ equal: ['"a"', text] })).toBe(has((a, b) => a === b));
      expect(isSelected({ prefix: argument })).toBe(has((a, b) => a.startsWith(b)));
      expect(isSelected({ from: text })).toBe(has((a, b) => compareKeys(a, b) >= 0));
      expect(isSelected({ to: text })).toBe(has((a, b) => compareKeys(a, b) < 0));
      expect(uniqueTermsOf(index, { exact, tags })).toEqual(
        uniqueTermsOf(index, { exact, tags: tags.map(foldCase) }),
      );
    }),
    { numRuns: 500 },
  );
});
