import { sameNumber, normalizeNumber } from './number.ts';

/**
 * Returns whether two JSON texts are equal. Whitespace and member order are ignored, and numbers are compared by exact
 * value.
 */
export function sameJson(a: string, b: string): boolean {
  if (a === b) return true;
  // Fast path: most comparisons are between two different scalars, which need no parsing.
  if (plainScalar.test(a) && plainScalar.test(b)) return sameNumber(a, b);
  return canonicalize(a) === canonicalize(b);
}

/** Matches a number, a literal, or a string without escapes. Of these, only a number has more than one spelling. */
const plainScalar = /^(?:[^\s"[{][^\s]*|"[^"\\]*")$/;

function canonicalize(text: string): string {
  const parsed: unknown = JSON.parse(text, (_key, value: unknown, context?: { source?: string }) =>
    typeof value === 'number' ? new NumberText(context?.source ?? String(value)) : value,
  );
  return render(parsed);
}

/** A number's source text, kept to avoid rounding. */
class NumberText {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

function render(value: unknown): string {
  if (value instanceof NumberText) return normalizeNumber(value.text) ?? value.text;
  if (Array.isArray(value)) return `[${value.map(render).join(',')}]`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const members = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${members.map(([name, member]) => `${JSON.stringify(name)}:${render(member)}`).join(',')}}`;
}
