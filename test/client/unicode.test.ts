import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { compileSearch } from '../../packages/client/src/models/schema/search.ts';
import * as client from '../../packages/client/src/sync/fold-case.ts';
import * as gateway from '../../src/replication/indexing/fold-case.ts';
import * as tables from '../../src/replication/indexing/fold-tables.generated.ts';
import { wordsOf } from '../../src/replication/indexing/words.ts';

const between = (first, last) =>
  Array.from({ length: last - first + 1 }, (_, at) => String.fromCodePoint(first + at));
/** Unassigned characters count, because a runtime may know them. */
const characters = [
  ...between(0, 0x1ffff),
  ...between(0x2f800, 0x2faff),
  ...between(0xe0000, 0xe01ff),
];
const hexOf = (some) => some.slice(0, 10).map((char) => char.codePointAt(0).toString(16));

test.each(['foldCase', 'foldAccents'])('%s agrees with a gateway on every character', (name) => {
  const differs = (text) => client[name](text) !== gateway[name](text);
  // The marks around a character reveal its combining class.
  expect(
    hexOf(characters.filter((char) => differs(char) || differs(`${char} A\u0345${char}\u0334`))),
  ).toEqual([]);
});

test.each(['foldCase', 'foldAccents'])('%s agrees with a gateway on sequences', (name) => {
  const pieces = Object.values(tables).map((table) =>
    [...gateway.parseTable(table)].flatMap(([code, parts]) => [
      String.fromCodePoint(code),
      String.fromCodePoint(...parts),
    ]),
  );
  const pools = [
    ...pieces,
    between(0x300, 0x345),
    [...'иЙΣİı\u0306가각\u1100\u1161\u11a7\u11a8\ud800'],
  ];
  const unit = fc.oneof(...pools.map((pool) => fc.constantFrom(...pool)));
  const agrees = (text) => client[name](text) === gateway[name](text);
  fc.assert(fc.property(fc.string({ unit }), agrees), { numRuns: 10_000 });
});

test('the same characters separate words as in a gateway', () => {
  const matches = compileSearch('00 11');
  const differs = (text) =>
    matches(text) !== ['00', '11'].every((word) => wordsOf(text).includes(word));
  expect(hexOf(characters.filter((char) => differs(`00${char}11`)))).toEqual([]);
});
