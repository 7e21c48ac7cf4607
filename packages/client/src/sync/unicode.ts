/** Unicode 16.0, which is a gateway's version. The runtime's functions would differ from it on newer characters. */
import * as generated from './unicode-tables.generated.ts';

/** Returns the NFD of a text, except that Hangul syllables stay whole. */
export function decompose(text: string): string {
  const { splitCharacters, markRuns, classOf } = tables();
  let [whole, split] = ['', text];
  while (split !== whole) [whole, split] = [split, splitCharacters(split)];
  return split.replace(markRuns, (marks) =>
    Array.from(marks)
      .sort((a, b) => classOf(a) - classOf(b))
      .join(''),
  );
}

/** Returns the NFC of a decomposed text. */
export function compose(text: string): string {
  // Every version of Unicode composes Hangul in the same way.
  return text
    .replace(tables().combiningRuns, composeRun)
    .replace(/[\u1100-\u11ff\uac00-\ud7a3]+/g, (hangul) => hangul.normalize('NFC'));
}

/** Applies the full case folding to a decomposed text. */
export function fold(text: string): string {
  return tables().fold(text);
}

/** Returns the letters, marks and numbers as the content of a character class. */
export function wordCharacters(): string {
  return rowsOf(generated.wordCharacters)
    .map((range) => range.join('-'))
    .join('');
}

/** Combines each character with the last starter (a character of class 0), unless one between them blocks it. */
function composeRun(run: string): string {
  const { classOf, composites } = tables();
  let [finished, starter, marks, lastClass] = ['', '', '', 0];
  for (const char of run) {
    const isBlocked = marks !== '' && lastClass >= classOf(char);
    const composite = !isBlocked && composites.get(starter + char);
    if (composite) starter = composite;
    else if (classOf(char) === 0)
      [finished, starter, marks] = [finished + starter + marks, char, ''];
    else [marks, lastClass] = [marks + char, classOf(char)];
  }
  return finished + starter + marks;
}

let loaded: ReturnType<typeof loadTables> | undefined;
const tables = () => (loaded ??= loadTables());

function loadTables() {
  const classes = mapOf(rowsOf(generated.combiningClasses));
  const pairs = rowsOf(generated.composites);
  // Every runtime knows these characters, so their table leaves out the decompositions.
  const others = rowsOf(generated.excludedComposites).map(([char = '']) => [
    char,
    char.normalize('NFD'),
  ]);
  const marks = [...classes.keys()].join('');
  return {
    classOf: (char: string) => classes.get(char)?.charCodeAt(0) ?? 0,
    markRuns: new RegExp(`[${marks}]{2,}`, 'gu'),
    combiningRuns: new RegExp(`[^][${marks}${pairs.map((row) => row.at(-1)).join('')}]+`, 'gu'),
    composites: new Map([...mapOf(pairs)].map(([char, pair]) => [pair, char])),
    splitCharacters: replacerOf(mapOf([...pairs, ...others])),
    fold: replacerOf(mapOf(rowsOf(generated.foldings))),
  };
}

function replacerOf(replacements: ReadonlyMap<string, string>): (text: string) => string {
  const pattern = new RegExp(`[${[...replacements.keys()].join('')}]`, 'gu');
  return (text) => text.replace(pattern, (char) => replacements.get(char) ?? char);
}

function mapOf(rows: readonly string[][]): ReadonlyMap<string, string> {
  return new Map(rows.map(([char = '', ...others]) => [char, others.join('')]));
}

/** Adds up a table's differences, and returns each number as the character with that code point. */
function rowsOf(table: string): string[][] {
  let row: number[] = [];
  return table
    .trim()
    .split(/\s/)
    .map((entry) => {
      row = entry.split(',').map((hex, column) => (row[column] ?? 0) + parseInt(hex, 16));
      return row.map((code) => String.fromCodePoint(code));
    });
}
