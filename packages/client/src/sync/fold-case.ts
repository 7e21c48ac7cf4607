import { compose, decompose, fold } from './unicode.ts';

const isAscii = (text: string): boolean => !/[^\0-\x7f]/.test(text);

/** Returns one spelling for all strings that differ only in case or Unicode composition. */
export function foldCase(text: string): string {
  return isAscii(text) ? text.toLowerCase() : compose(fold(decompose(text)));
}

/** The accents of Latin, Greek and Cyrillic, and the points of Hebrew and Arabic. */
const accent =
  // eslint-disable-next-line no-misleading-character-class -- Each mark is matched alone.
  /[\u0300-\u0337\u0339-\u036f\u0591-\u05bd\u05bf\u05c1\u05c2\u05c4\u05c5\u05c7\u064b-\u065f\u0670\u1ab0-\u1aff\u1dc0-\u1dff\ufe20-\ufe2f]/g;

/** Letters that Unicode does not decompose, as they are typed on a keyboard that lacks them. */
const plainLetters: Readonly<Record<string, string>> = {
  æ: 'ae',
  ð: 'd',
  ø: 'o',
  þ: 'th',
  đ: 'd',
  ħ: 'h',
  ı: 'i',
  ŀ: 'l',
  ł: 'l',
  œ: 'oe',
  ŧ: 't',
};

/** Like `foldCase`, but also removes accents. "й" is a separate letter, and stays. */
export function foldAccents(text: string): string {
  if (isAscii(text)) return text.toLowerCase();
  const bare = foldCase(text)
    .replace(/[^й]+/g, (run) => decompose(run).replace(accent, ''))
    .replace(/[æ-ŧ]/g, (letter) => plainLetters[letter] ?? letter);
  return compose(decompose(bare));
}
