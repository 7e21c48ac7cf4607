/**
 * Unicode's canonical caseless matching (section 3.13 of the standard), from the tables of version 16.0. The runtime's
 * own functions follow its version of Unicode, so gateways would disagree on the terms of newer characters. The results
 * are stored, and must never change.
 */
import * as generated from './fold-tables.generated.ts';

/** For ASCII and the common Latin letters, folding is lowercasing in every version of Unicode. */
const needsTables = /[^\0-\x7f\u00c0-\u00de\u00e0-\u00ff]/;

/**
 * Returns one spelling for all strings that differ only in case or Unicode composition: the NFC of the full case folding
 * of their NFD. It takes linear time, and keeps lone surrogates.
 *
 * The result is composed, so "e" is not a prefix of "é". Unlike in lowercasing, a final sigma is not special, so "ΟΣ" is
 * a prefix of "ΟΣΑ".
 */
export function foldCase(text: string): string {
  return needsTables.test(text) ? foldByTables(text) : text.toLowerCase();
}

/**
 * The marks that writers often leave out: the accents of Latin, Greek and Cyrillic, and the points of Hebrew and Arabic.
 * Other marks make another letter, like Indic and Thai vowel signs, the voicing marks of kana and the stroke of "≠".
 */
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
  const { pattern, plain } = (accented ??= loadAccented());
  const folded = foldCase(text);
  const bare = folded.replace(pattern, (char) => plain.get(char) ?? '');
  // An accent may have stood between two characters that combine.
  return bare === folded ? folded : foldCase(bare);
}

let accented: { readonly pattern: RegExp; readonly plain: ReadonlyMap<string, string> } | undefined;

function loadAccented(): NonNullable<typeof accented> {
  const tables = (loaded ??= loadTables());
  const plain = new Map(Object.entries(plainLetters));
  for (const code of tables.decompositions.keys()) {
    const parts: number[] = [];
    decompose(code, parts, tables);
    const whole = String.fromCodePoint(...parts);
    const bare = whole.replace(accent, '');
    if (bare !== whole) plain.set(String.fromCodePoint(code), plainLetters[bare] ?? bare);
  }
  plain.delete('й');
  return { pattern: new RegExp(`[${[...plain.keys()].join('')}${accent.source}]`, 'gv'), plain };
}

/** Looks up one code unit at a time. A run of complex units is folded with the unit before it, which it may change. */
function foldByTables(text: string): string {
  scratch ??= Buffer.alloc(65_536);
  // No character grows more than threefold.
  const bytes = 6 * text.length <= scratch.length ? scratch : Buffer.allocUnsafe(6 * text.length);
  let runs: Map<string, string> | undefined;
  let end = 0;
  for (let at = 0; at < text.length;) {
    const unit = foldUnit(text.charCodeAt(at++));
    if (unit !== complex && unit !== expanding) {
      end = writeUnit(bytes, end, unit);
      continue;
    }
    const before = unit === complex && at > 1 ? 1 : 0;
    const start = at - 1 - before;
    while (at < text.length && foldUnit(text.charCodeAt(at)) === complex) at += 1;
    const run = text.slice(start, at);
    let folded = (runs ??= new Map<string, string>()).get(run);
    if (folded === undefined) runs.set(run, (folded = foldRun(run)));
    end -= 2 * before;
    for (let n = 0; n < folded.length; n++) end = writeUnit(bytes, end, folded.charCodeAt(n));
  }
  return bytes.toString('utf16le', 0, end);
}

let scratch: Buffer | undefined;

function writeUnit(bytes: Buffer, at: number, unit: number): number {
  bytes[at] = unit;
  bytes[at + 1] = unit >> 8;
  return at + 2;
}

/** These are surrogates, so none is the folding of a simple unit. */
const [unknown, complex, expanding] = [0xd800, 0xd801, 0xd802];
const foldedUnits = new Uint16Array(0x10000).fill(unknown).fill(complex, 0xd800, 0xe000);

/** Returns `complex` if the unit can combine or change places with an earlier one, and `expanding` if it folds to several. */
function foldUnit(unit: number): number {
  const known = foldedUnits[unit] ?? unknown;
  return known === unknown ? (foldedUnits[unit] = classify(unit)) : known;
}

function classify(unit: number): number {
  const tables = (loaded ??= loadTables());
  const parts: number[] = [];
  decompose(unit, parts, tables);
  const [first = unit] = parts;
  const isJamo = isIn(vowels, first) || isIn(trailing, first);
  if (isJamo || tables.classOf(first) !== 0 || tables.composites.has(first)) return complex;
  const folded = foldRun(String.fromCharCode(unit));
  return folded.length === 1 ? folded.charCodeAt(0) : expanding;
}

function foldRun(run: string): string {
  const tables = (loaded ??= loadTables());
  const decomposed: number[] = [];
  for (const char of run) decompose(char.codePointAt(0) ?? 0, decomposed, tables);
  const folded: number[] = [];
  for (const code of sortMarks(decomposed, tables)) {
    const folding = tables.foldings.get(code);
    if (folding) folded.push(...folding);
    else folded.push(code);
  }
  // A concatenation would keep 32 bytes for each character.
  return compose(folded, tables)
    .map((code) => String.fromCodePoint(code))
    .join('');
}

/** Appends the canonical decomposition. Hangul syllables have no case and would be composed again, so they stay. */
function decompose(code: number, output: number[], tables: Tables): void {
  const parts = tables.decompositions.get(code);
  if (parts) for (const part of parts) decompose(part, output, tables);
  else output.push(code);
}

/** Sorts each sequence of marks by class, in place. It uses buckets, because a sequence can have any length. */
function sortMarks(codes: number[], { classOf }: Tables): readonly number[] {
  for (let start = 0, end = 0; start < codes.length; start = ++end) {
    while (classOf(codes[end] ?? 0) !== 0) end += 1;
    if (end - start < 2) continue;
    const buckets = [...Map.groupBy(codes.slice(start, end), classOf)].sort(([a], [b]) => a - b);
    let at = start;
    for (const [, marks] of buckets) for (const mark of marks) codes[at++] = mark;
  }
  return codes;
}

/** Combines each character with the last starter (a character of class 0), unless one between them blocks it. */
function compose(codes: readonly number[], { classOf, composites }: Tables): readonly number[] {
  const output: number[] = [];
  let starterAt = -1;
  let lastClass = 0;
  for (const code of codes) {
    const ownClass = classOf(code);
    const starter = output[starterAt];
    const isBlocked = starterAt < output.length - 1 && lastClass >= ownClass;
    if (starter !== undefined && !isBlocked) {
      const composite = composites.get(code)?.get(starter) ?? composeHangul(starter, code);
      if (composite !== undefined) {
        output[starterAt] = composite;
        continue;
      }
    }
    if (ownClass === 0) starterAt = output.length;
    lastClass = ownClass;
    output.push(code);
  }
  return output;
}

/** The code points from which Hangul syllables are computed (section 3.12). Trailing consonant 0 stands for none. */
const leading = { first: 0x1100, count: 19 };
const vowels = { first: 0x1161, count: 21 };
const trailing = { first: 0x11a7, count: 28 };
const syllables = { first: 0xac00, count: leading.count * vowels.count * trailing.count };

function composeHangul(starter: number, code: number): number | undefined {
  if (isIn(leading, starter) && isIn(vowels, code)) {
    const pair = (starter - leading.first) * vowels.count + code - vowels.first;
    return syllables.first + pair * trailing.count;
  }
  const isOpen = isIn(syllables, starter) && (starter - syllables.first) % trailing.count === 0;
  const isTrailing = isIn(trailing, code) && code !== trailing.first;
  return isOpen && isTrailing ? starter + code - trailing.first : undefined;
}

function isIn({ first, count }: typeof leading, code: number): boolean {
  return code >= first && code < first + count;
}

interface Tables {
  readonly classOf: (code: number) => number;
  readonly decompositions: ReadonlyMap<number, readonly number[]>;
  /** By the second character of a pair, and then by the first. */
  readonly composites: ReadonlyMap<number, ReadonlyMap<number, number>>;
  readonly foldings: ReadonlyMap<number, readonly number[]>;
}

let loaded: Tables | undefined;

function loadTables(): Tables {
  const classes = new Uint8Array(0x20000);
  for (const [code, [value = 0]] of parseTable(generated.combiningClasses)) classes[code] = value;
  const pairs = parseTable(generated.composites);
  const composites = new Map<number, Map<number, number>>();
  for (const [code, [first = 0, second = 0]] of pairs)
    composites.set(second, (composites.get(second) ?? new Map<number, number>()).set(first, code));
  return {
    classOf: (code) => classes[code] ?? 0,
    decompositions: new Map([...pairs, ...parseTable(generated.excludedComposites)]),
    composites,
    foldings: parseTable(generated.foldings),
  };
}

export function parseTable(table: string): ReadonlyMap<number, readonly number[]> {
  const entries = table.trim().split(/\s/);
  return new Map(
    entries.map((entry) => {
      const [code = 0, ...values] = entry.split(',').map((hex) => parseInt(hex, 16));
      return [code, values];
    }),
  );
}
