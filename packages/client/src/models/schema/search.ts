/** Evaluates `matches` as a gateway does. */
import { foldAccents } from '../../sync/fold-case.ts';
import { wordCharacters } from '../../sync/unicode.ts';

/** The scripts that are searched by pairs of characters. */
const paired =
  /[\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff\u3000-\u9fff\uac00-\ud7ff\uf900-\ufaff\u{20000}-\u{3ffff}]+/u;
const pairedRuns = new RegExp(paired, 'gu');
const ignored = /[\ufe00-\ufe0f\u{e0100}-\u{e01ef}\u00ad\u0640\u2060\u200c\u200d]/gu;

/** Returns a test of whether a text has every word of the search. The last may be the start of a word. */
export function compileSearch(search: string): (text: string) => boolean {
  const runs = runsOf(search).flatMap((run) => run.match(/[^']+/g) ?? []);
  if (runs.length === 0) return () => true;
  const words = runs.flatMap((run) => (paired.test(run) ? pairsOf(run).map(spelled) : [run]));
  const isFinished = paired.test(runs.at(-1) ?? '') && !/[\u1100-\u1175]$/.test(words.at(-1) ?? '');
  const prefix = isFinished ? '' : (words.pop() ?? '');
  return (text) => {
    const own = runsOf(text).flatMap((run) =>
      paired.test(run)
        ? [...Array.from(run), ...pairsOf(run)].map(spelled)
        : [...run.split("'"), run.replaceAll("'", '')],
    );
    return words.every((word) => own.includes(word)) && own.some((word) => word.startsWith(prefix));
  };
}

/** Splits Korean syllables into their letters, so that a half-typed one is a prefix. */
function spelled(word: string): string {
  return word.replace(/[\u3131-\u3163\uac00-\ud7a3]+/g, (hangul) => hangul.normalize('NFKD'));
}

function pairsOf(run: string): readonly string[] {
  const chars = Array.from(run);
  return chars.length === 1 ? chars : chars.slice(1).map((char, at) => `${chars[at]}${char}`);
}

let wordRuns: RegExp | undefined;

function runsOf(text: string): readonly string[] {
  const plain = text
    .replace(ignored, '')
    .replace(/[\uff01-\uff9f]/g, (char) => char.normalize('NFKD'));
  const spaced = foldAccents(plain)
    .replace(/[\u2018\u2019\u02bb\u02bc]/g, "'")
    .replace(pairedRuns, ' $& ');
  wordRuns ??= new RegExp(`[${wordCharacters()}'\u{20000}-\u{3ffff}]+`, 'gu');
  return spaced.match(wordRuns) ?? [];
}
