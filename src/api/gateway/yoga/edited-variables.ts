import { isDeepStrictEqual } from 'node:util';
import { badInput } from '../../../base/errors.ts';
import {
  memberSpans,
  nestingDepth,
  rootSource,
  type JsonSource,
} from '../../../base/json/source.ts';
import { maxNestingDepth } from '../../../base/json/nesting-limit.ts';
import { sameNumber } from '../../../base/json/number.ts';

export type Variables = Readonly<Record<string, unknown>>;

/** Returns the text of the variables: verbatim from the request, except for those that a plugin has changed. */
export function currentSource(sent: JsonSource | undefined, variables: Variables): JsonSource {
  const isObject = sent?.text[sent.span.start] === '{';
  const spans = isObject ? memberSpans(sent.text, sent.span) : undefined;
  let restoreDigits: ReturnType<typeof createDigitRestorer> | undefined;
  const members = Object.entries(variables).flatMap(([name, value]) => {
    if (value === undefined) return [];
    const span = spans?.get(name);
    const text =
      (sent && span && textIfUnchanged({ text: sent.text, span }, value)) ??
      JSON.stringify(value, (restoreDigits ??= createDigitRestorer(sent)));
    return `${JSON.stringify(name)}:${text}`;
  });
  return rootSource(`{${members.join(',')}}`);
}

function textIfUnchanged({ text, span }: JsonSource, value: unknown): string | undefined {
  const sent = text.slice(span.start, span.end);
  // The comparison would overflow the stack, and the engine rejects such a value anyway.
  if (nestingDepth(text, span) > 2 * maxNestingDepth) return sent;
  return isDeepStrictEqual(JSON.parse(sent), value) ? sent : undefined;
}

/** Plugins see doubles. Returns a replacer that prints each of them with the digits that the client sent. */
function createDigitRestorer(sent: JsonSource | undefined) {
  const { rawJSON } = JSON as unknown as { rawJSON: (text: string) => unknown };
  /** Null if different numbers have become the same double. */
  const digits = new Map<number, string | null>();
  const tokens = sent?.text.slice(sent.span.start, sent.span.end).matchAll(stringOrNumber) ?? [];
  for (const [token] of tokens) {
    if (token.startsWith('"')) continue;
    const earlier = digits.get(Number(token));
    const isAmbiguous = earlier === null || (earlier !== undefined && !sameNumber(earlier, token));
    digits.set(Number(token), isAmbiguous ? null : token);
  }
  return (_name: string, value: unknown): unknown => {
    const text = typeof value === 'number' ? digits.get(value) : undefined;
    if (text === undefined) return value;
    if (text !== null) return rawJSON(text);
    throw badInput(
      `A server plugin rewrites these variables and cannot distinguish their numbers near ${String(value)}. Send those numbers as strings.`,
      'variables',
    );
  };
}

const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
