/**
 * Splits texts and searches into words. As with `foldCase`, the results are stored, so they must never change or depend
 * on the runtime's version of Unicode.
 */
import { foldAccents, parseTable } from './fold-case.ts';
import { wordCharacters } from './word-tables.generated.ts';

/** The words that a matching text must have. A search with no words and no prefix matches everything. */
export interface Search {
  /** Distinct whole words. */
  readonly words: readonly string[];
  /** The start of a word. Undefined if the search is empty, or ends in a finished character of a paired script. */
  readonly prefix: string | undefined;
}

/**
 * Returns the distinct folded words of a text: at most two for each character. A script without spaces gives each
 * character and each pair of neighbors. "O'Brien" gives "o", "brien" and "obrien".
 */
export function wordsOf(text: string): readonly string[] {
  return split(fold(text));
}

/** Returns the `wordsOf` a text that have this start. It is faster, because it splits only the parts that can have one. */
export function wordsStartingWith(text: string, start: string): readonly string[] {
  const folded = fold(text);
  // Any first characters will do, and a long search string could take quadratic time.
  // The text has whole syllables where a word has their letters.
  const parts = [start.slice(0, 8).replace(/[\u1100-\u11ff].*/, ''), "'"].flatMap((sought) =>
    partsWith(folded, sought),
  );
  return split([...new Set(parts)].join(' ')).filter((word) => word.startsWith(start));
}

/** Returns the parts between spaces that contain `sought`. */
function partsWith(text: string, sought: string): readonly string[] {
  const parts: string[] = [];
  for (let at = text.indexOf(sought); at >= 0 && at < text.length;) {
    const space = text.indexOf(' ', at);
    const end = space < 0 ? text.length : space;
    parts.push(text.slice(text.lastIndexOf(' ', at) + 1, end));
    at = text.indexOf(sought, end + 1);
  }
  return parts;
}

function split(folded: string): readonly string[] {
  const words = new Set<string>();
  for (const run of new Set(runsOf(folded))) {
    if (isPaired(run))
      for (const word of [...Array.from(run), ...pairsOf(run)]) words.add(spelled(word));
    else if (!run.includes("'")) words.add(run);
    else for (const word of [...run.split("'"), run.replaceAll("'", '')]) words.add(word);
  }
  words.delete('');
  return [...words];
}

export function parseSearch(text: string): Search {
  const runs = runsOf(fold(text))
    .flatMap((run) => run.split("'"))
    .filter((run) => run !== '');
  const words = runs.flatMap((run) => (isPaired(run) ? pairsOf(run).map(spelled) : [run]));
  const isFinished = isPaired(runs.at(-1) ?? '') && !openSyllable.test(words.at(-1) ?? '');
  const prefix = isFinished ? undefined : words.pop();
  return { words: [...new Set(words)], prefix };
}

/**
 * Returns what an index holds of a word or a prefix: its first 32 characters, which take at most 128 bytes. Longer words
 * can share an entry, so the filter must still check what the index finds.
 */
export function indexedPartOf(word: string): string {
  return word.length <= 32 ? word : Array.from(word.slice(0, 64)).slice(0, 32).join('');
}

/** Splits Korean syllables into their letters, so that a half-typed one is a prefix. */
function spelled(word: string): string {
  return word.replace(/[\u3131-\u3163\uac00-\ud7a3]+/g, (hangul) => hangul.normalize('NFKD'));
}

/** Matches a `spelled` word whose last syllable has no final consonant yet. */
const openSyllable = /[\u1100-\u1175]$/;

/** A single character stands for itself. */
function pairsOf(run: string): readonly string[] {
  const chars = Array.from(run);
  return chars.length === 1 ? chars : chars.slice(1).map((char, at) => `${chars[at]}${char}`);
}

/** The blocks of Thai, Lao, Myanmar, Khmer, Chinese and Japanese, and of Korean, which joins particles to its words. */
const pairedBlocks =
  /[\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff\u3000-\u9fff\uac00-\ud7ff\uf900-\ufaff\u{20000}-\u{3ffff}]/u;
const isPaired = (run: string): boolean => pairedBlocks.test(run);

/** Variation selectors, the soft hyphen, the Arabic tatweel and joiners change only how a word is drawn. */
const ignored = /[\ufe00-\ufe0f\u{e0100}-\u{e01ef}\u00ad\u0640\u2060\u200c\u200d]/gu;
/** Full-width ASCII and half-width kana. Unicode never changes the normal form of an assigned character. */
const otherWidths = /[\uff01-\uff9f]/g;
const apostrophes = /[\u2018\u2019\u02bb\u02bc]/g;

const kinds = { separator: 0, spaced: 1, paired: 2 } as const;
let loadedKinds: Uint8Array | undefined;

function loadKinds(): Uint8Array {
  const table = new Uint8Array(0x40000);
  for (const [first, [last = first]] of parseTable(wordCharacters))
    for (let code = first; code <= last && code < 0x20000; code++)
      table[code] = isPaired(String.fromCodePoint(code)) ? kinds.paired : kinds.spaced;
  table["'".charCodeAt(0)] = kinds.spaced;
  // These two planes are reserved for ideographs, so those of later versions are found too.
  return table.fill(kinds.paired, 0x20000);
}

function fold(text: string): string {
  const plain = text.replace(ignored, '').replace(otherWidths, (char) => char.normalize('NFKD'));
  return foldAccents(plain).replace(apostrophes, "'");
}

/** Returns the runs of characters of one kind, without the separators. */
function runsOf(folded: string): readonly string[] {
  const kindOf = (loadedKinds ??= loadKinds());
  const runs: string[] = [];
  let open: number = kinds.separator;
  for (let start = 0, at = 0; at <= folded.length;) {
    const code = folded.codePointAt(at) ?? 0;
    const kind = kindOf[code] ?? kinds.separator;
    if (kind !== open) {
      if (open !== kinds.separator) runs.push(folded.slice(start, at));
      open = kind;
      start = at;
    }
    at += code > 0xffff ? 2 : 1;
  }
  return runs;
}
