/** Leaves out the dotless i, and the letters that got a case after Unicode 16, which is a gateway's version. */
const foldable = /[^ı\ua7ce\ua7d2\ua7d4\u{16ea0}-\u{16eb8}]+/gu;

/** Returns one spelling for all strings that differ only in case or Unicode composition. */
export function foldCase(text: string): string {
  // Unicode's case folding has no final sigma, and turns Cherokee into uppercase.
  return text
    .normalize('NFD')
    .replace(foldable, (run) => run.toLowerCase().toUpperCase().toLowerCase())
    .replaceAll('ς', 'σ')
    .replace(/\p{Script=Cherokee}+/gu, (run) => run.toUpperCase())
    .normalize('NFC');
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
  return foldCase(text)
    .replace(/[^й]+/g, (run) => run.normalize('NFD').replace(accent, ''))
    .replace(/[æ-ŧ]/g, (letter) => plainLetters[letter] ?? letter)
    .normalize('NFC');
}
