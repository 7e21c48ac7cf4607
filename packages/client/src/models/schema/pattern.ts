/**
 * Matches the common part of the RE2 syntax of `@check`. A `RegExp` would give some of it another meaning, and its
 * backtracking could freeze the page.
 */

/** Takes the positions at which a part of the pattern may start, and returns those at which it then ends. */
type Matcher = (starts: readonly number[]) => readonly number[];

const escape = String.raw`\\[!-/:-@[-\x60{-~dDwWsnrt]`;
const token = new RegExp(
  String.raw`\((?:\?:|(?!\?))|(?:[*+?]|\{(?!0\d)\d+(?:,(?!0\d)\d*)?\})\??|\[(?!\^?\])(?:${escape}|[^\\[\]])+\]|${escape}|\\S|[^\\[({]`,
  'guy',
);
const spaces = String.raw`\t\n\f\r `;
const classes: Readonly<Record<string, string>> = {
  '.': '[^\\n]',
  '\\s': `[${spaces}]`,
  '\\S': `[^${spaces}]`,
};
const repetitions: Readonly<Record<string, string>> = { '*': '0,', '+': '1,', '?': '0,1' };
const maxSteps = 500_000;

/** Returns whether a valid pattern matches anywhere in the text, or undefined if only a gateway can decide. */
export function matchesPattern(pattern: string, text: string): boolean | undefined {
  const tokens: string[] = pattern.match(token) ?? [];
  // In a class, the expansion of `\s` would form a range with a hyphen after it.
  if (tokens.join('') !== pattern || /\\s-(?!\])/.test(pattern)) return undefined;
  const chars = Array.from(text);
  try {
    return compile(tokens, chars)([...chars.keys(), chars.length]).length > 0;
  } catch {
    // Matching took too many steps, or JavaScript refuses one of the classes.
    return undefined;
  }
}

function compile(tokens: string[], chars: readonly string[]): Matcher {
  let steps = 0;
  const atom = (source: string): Matcher => {
    if (source.startsWith('(')) return group();
    if (source === '^') return (starts) => starts.filter((at) => at === 0);
    if (source === '$') return (starts) => starts.filter((at) => at === chars.length);
    const accepts = charTestOf(source);
    return (starts) => starts.flatMap((at) => (chars[at] && accepts(chars[at]) ? at + 1 : []));
  };
  const advance = (starts: readonly number[], matcher: Matcher) => {
    steps += starts.length + 1;
    if (steps > maxSteps) throw new RangeError('Too many steps.');
    return matcher(starts);
  };
  const group = (): Matcher => {
    let parts: Matcher[] = [];
    const alternatives = [parts];
    for (let next = tokens.shift(); next && next !== ')'; next = tokens.shift()) {
      const last = /^[*+?{]/.test(next) && parts.pop();
      if (last) parts.push(repeat((starts) => advance(starts, last), next));
      else if (next === '|') alternatives.push((parts = []));
      else parts.push(atom(next));
    }
    return (starts) => [...new Set(alternatives.flatMap((all) => all.reduce(advance, starts)))];
  };
  return group();
}

function repeat(matcher: Matcher, quantifier: string): Matcher {
  const counts = repetitions[quantifier.charAt(0)] ?? quantifier.replace(/[{}?]/g, '');
  const [min = 0, max = min] = counts.split(',').map((count) => (count ? Number(count) : Infinity));
  return (starts) => {
    let latest = starts;
    for (let count = 0; count < min; count++) latest = matcher(latest);
    const ends = new Set(latest);
    for (let count = min; count < max && latest.length > 0; count++) {
      latest = matcher(latest).filter((at) => !ends.has(at));
      for (const at of latest) ends.add(at);
    }
    return [...ends];
  };
}

function charTestOf(source: string): (char: string) => boolean {
  if (!/^[.[\\]/.test(source)) return (char) => char === source;
  const translate = (escaped: string, char: string): string => {
    if (char === 's') return spaces;
    return /[a-z]/i.test(char) ? escaped : `\\x${char.charCodeAt(0).toString(16)}`;
  };
  const expression = new RegExp(classes[source] ?? source.replace(/\\(.)/g, translate), 'u');
  return (char) => expression.test(char);
}
