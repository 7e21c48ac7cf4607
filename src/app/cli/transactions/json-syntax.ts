/** Finds the position and cause of a JSON syntax error. The messages of `JSON.parse` often have neither. */
import { truncate } from '../output/printable.ts';

export interface SyntaxProblem {
  readonly offset: number;
  readonly message: string;
}

const expectations = {
  value: 'a value',
  firstElement: 'a value or "]"',
  name: 'a member name in double quotes',
  firstName: 'a member name in double quotes, or "}"',
  colon: '":"',
  afterMember: '"," or "}"',
  afterElement: '"," or "]"',
  end: 'the end of the file',
} as const;

type State = keyof typeof expectations;

/** Matches a string, closed or not, a punctuation mark, or a run of anything else. */
const tokenPattern = /"[^"\\\n]*(?:\\.[^"\\\n]*)*"?|[{}[\]:,]|[^ \t\n"{}[\]:,]+/g;

const hints: readonly (readonly [RegExp, string])[] = [
  [/^(\/[/*]|#)/, 'JSON does not allow comments.'],
  [/^['‘’“”„]/, 'Strings need straight double quotes.'],
  [/^[\s\p{C}]/u, 'Remove the invisible character, such as a non-breaking space.'],
  [/^"/, 'A string must end on its line, with tabs and backslashes escaped.'],
];

/** Returns the line and column of an offset, as in `3:14`. */
export function locate(text: string, offset: number): string {
  const lines = text.slice(0, offset).split('\n');
  return `${lines.length}:${(lines.at(-1)?.length ?? 0) + 1}`;
}

/**
 * Returns the first syntax error in a text whose lines end with LF, or undefined if there is none. `endAdvice` is the
 * advice for text that follows the first value.
 */
export function findSyntaxProblem(text: string, endAdvice = ''): SyntaxProblem | undefined {
  /** For each open object or list, the state that follows one of its values. */
  const open: State[] = [];
  let state: State = 'value';
  let previous = '';
  for (const { 0: token, index: offset } of text.matchAll(tokenPattern)) {
    const next = advance(state, token, open);
    if (next === undefined) return { offset, message: describe(state, token, previous, endAdvice) };
    [state, previous] = [next, token];
  }
  if (state === 'end') return undefined;
  const message = `Expected ${expectations[state]}, but the file ends.`;
  return { offset: text.trimEnd().length, message };
}

function advance(state: State, token: string, open: State[]): State | undefined {
  const close = (): State => {
    open.pop();
    return open.at(-1) ?? 'end';
  };
  if (token === '}') return ['firstName', 'afterMember'].includes(state) ? close() : undefined;
  if (token === ']') return ['firstElement', 'afterElement'].includes(state) ? close() : undefined;
  if (state === 'value' || state === 'firstElement') return startValue(token, open);
  if (state === 'name' || state === 'firstName')
    return token.startsWith('"') && isScalar(token) ? 'colon' : undefined;
  const separators: Partial<Record<string, State>> = {
    'colon :': 'value',
    'afterMember ,': 'name',
    'afterElement ,': 'value',
  };
  return separators[`${state} ${token}`];
}

function startValue(token: string, open: State[]): State | undefined {
  if (token !== '{' && token !== '[') return isScalar(token) ? (open.at(-1) ?? 'end') : undefined;
  open.push(token === '{' ? 'afterMember' : 'afterElement');
  return token === '{' ? 'firstName' : 'firstElement';
}

function isScalar(token: string): boolean {
  try {
    JSON.parse(token);
    return true;
  } catch {
    return false;
  }
}

function describe(state: State, token: string, previous: string, endAdvice: string): string {
  if (previous === ',' && /^[}\]]$/.test(token)) return `Remove the comma before "${token}".`;
  const hint = isScalar(token) ? undefined : hints.find(([pattern]) => pattern.test(token))?.[1];
  const advice = hint ?? (state === 'end' ? endAdvice : '');
  return `Expected ${expectations[state]}; got ${truncate(token, 40)}. ${advice}`.trimEnd();
}
