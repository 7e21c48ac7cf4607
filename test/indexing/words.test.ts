import { createHash } from 'node:crypto';
import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { compileSearch } from '../../packages/client/src/models/schema/search.ts';
import { foldAccents as foldInClient } from '../../packages/client/src/sync/fold-case.ts';
import { matches } from '../../src/data/queries/matches.ts';
import { foldAccents, foldCase } from '../../src/replication/indexing/fold-case.ts';
import { wordsOf, wordsStartingWith } from '../../src/replication/indexing/words.ts';

const finds = (value, text) =>
  matches(
    { kind: 'matches', path: ['text'], value },
    { id: '1', values: { text } },
    () => undefined,
  );
const long = 'x'.repeat(300);
const blockAt = (first, length) =>
  Array.from({ length }, (_, at) => String.fromCodePoint(first + at));

test.each([
  ['Fix the build', ['fix bui', 'BUILD, fix', 'bui ', '', '?!'], ['fi build', 'uild', 'fixes']],
  ['e-mail ada@example.com snake_case v1.2', ['mail', 'example.c', 'case', 'v1 2'], ['email']],
  ['Émile Søren Łódź Đặng cœur Straße', ['emile soren lodz dang coeur strasse', 'ÈM'], []],
  ['İstanbul ılık ΟΔΌΣ', ['istanbul ILIK οδος'], []],
  ['Мой ёж', ['мой еж'], ['мои']],
  ['O’Brien’s l’été', ["o'brien ete", 'obrien', 'brien', "l'"], ['rien']],
  ['我喜欢猫。iPhone手机', ['猫', '喜', '喜欢猫', '猫 iph', 'iphone手'], ['欢喜', '我猫', '猫手']],
  ['ガラスのＰＣ𠮷田', ['ガラス', 'ｶﾞﾗｽ', 'pc', '𠮷'], ['カラス']],
  ['서울의 날씨', ['서울 날씨'], ['울서']],
  [
    '대한민국 만세',
    ['ㅎ', '하', '한', '한ㅁ', '한미', '민국 마'],
    ['ㅂ', '허', '할', '한ㄱ', '하 만세'],
  ],
  ['ฉันกินข้าว', ['ข้าว', 'กิน'], ['ขาว', 'กัน']],
  ['काम हिन्दी', ['काम हि'], ['कम', 'दी']],
  ['שָׁלוֹם مُحَمَّـد', ['שלום محمد'], []],
  ['co\u00adoperate ❤\ufe0flove a\ud800b', ['cooperate love b'], ['operate']],
  [`${long}a end`, [long, `${long}a end`], [`${long}b`, `${long} end`]],
])('a gateway and the client search text %#', (text, found, missed) => {
  const searches = [...found, ...missed];
  expect(searches.filter((search) => finds(search, text))).toEqual(found);
  expect(searches.filter((search) => compileSearch(search)(text))).toEqual(found);
});

test('accents and words never change, because stored terms and claims depend on them', () => {
  const digest = createHash('sha256');
  for (let first = 0; first < 0x21000; first += 0x1000) {
    const text = blockAt(first, 0x1000).join('x ');
    digest.update(`${foldAccents(text)} ${wordsOf(text)}`, 'utf16le');
  }
  expect(digest.digest('hex')).toBe(
    '5d03d540ef5fe4275e2150f8c3b0841bd50bb77cad79b7734475fd9a612eb7ca',
  );
});

test('the client removes the same accents', () => {
  const characters = blockAt(0, 0x3100);
  expect(characters.filter((one) => foldInClient(one) !== foldAccents(one))).toEqual([]);
});

test('any text folds once, finds itself, and is searched alike by the client', () => {
  const unit = fc.constantFrom(
    ...Array.from("aAéǾßиЙᾳ1 '’-猫𠮷。カｶﾞ가각ㄱก้क\u093c\u0301\u0306\u034f\u3099\u11a8\u00ad"),
  );
  const textOf = (maxLength) => fc.string({ unit, maxLength });
  fc.assert(
    fc.property(textOf(10), textOf(3), (text, search) => {
      const folded = foldAccents(text);
      const others = [folded, foldCase(text), text.normalize('NFD')].map(foldAccents);
      expect([...others, foldInClient(text)]).toEqual(Array(4).fill(folded));
      expect(finds(text, text)).toBe(true);
      expect(compileSearch(search)(text)).toBe(finds(search, text));
    }),
    { numRuns: 2_000 },
  );
});

test('the shortcut for one start finds the same words as splitting the whole text', () => {
  const unit = fc.constantFrom(..."aabÉß'’  -\n\u00ad\u0301東京한ㅎ𠀀𐐀Ａ", 'abababab');
  const property = fc.property(fc.string({ unit, maxLength: 30 }), fc.nat(12), (text, length) => {
    const words = wordsOf(text);
    for (const start of ['b', ...words.map((word) => word.slice(0, length))])
      expect(new Set(wordsStartingWith(text, start))).toEqual(
        new Set(words.filter((word) => word.startsWith(start))),
      );
  });
  fc.assert(property, { numRuns: 500 });
});
