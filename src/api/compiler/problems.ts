import type { ASTNode } from 'graphql';
import { editDistance } from '../../base/config/suggest.ts';
import type { SchemaProblem } from '../../data/models/model.ts';
import { schemaLimits } from './limits.ts';

/** A syntax node, or an offset in the source. */
export type Position = ASTNode | number;

/** Stops the compiler, which bounds the time that it spends on suggestions. */
export class TooManyProblems extends Error {}

/** Collects the problems of one schema file. */
export class Problems {
  readonly #source: string;
  readonly #found: { offset: number; message: string; hint: string }[] = [];

  constructor(source: string) {
    this.#source = source;
  }

  get count(): number {
    return this.#found.length;
  }

  /** Throws `TooManyProblems` at the limit. */
  add(at: Position, message: string, hint: string): void {
    if (this.count === schemaLimits.problems) {
      this.#found.push({
        offset: this.#source.length,
        message: `The schema has more than ${schemaLimits.problems} problems.`,
        hint: 'Fix the problems above to see the rest.',
      });
      throw new TooManyProblems();
    }
    const offset = typeof at === 'number' ? at : (at.loc?.start ?? 0);
    this.#found.push({ offset, message: shorten(message), hint: shorten(hint) });
  }

  /** Returns the problems in the order of the file. */
  list(): SchemaProblem[] {
    const lineStarts = [0];
    for (const { index, 0: text } of this.#source.matchAll(/\r\n?|\n/g))
      lineStarts.push(index + text.length);
    let line = 1;
    return this.#found
      .toSorted((a, b) => a.offset - b.offset)
      .map(({ offset, message, hint }) => {
        while ((lineStarts[line] ?? Infinity) <= offset) line++;
        return { message, hint, line, column: offset - (lineStarts[line - 1] ?? 0) + 1 };
      });
  }
}

/** Messages quote the file, in which a name or a string can have any length. */
function shorten(text: string): string {
  return text.length > 500 ? `${text.slice(0, 300)}…${text.slice(-150)}`.toWellFormed() : text;
}

const maxListed = 12;

/** Returns a hint that names the closest candidate. If none is close, it returns `fallback` or lists them. */
export function suggest(name: string, candidates: Iterable<string>, fallback?: string): string {
  const all = [...candidates];
  const match = closest(name, all);
  if (match !== undefined) return `Did you mean "${match}"?`;
  if (fallback !== undefined) return fallback;
  if (all.length === 0) return 'Remove it.';
  const more = all.length > maxListed ? `, or ${all.length - maxListed} more` : '';
  return `Use one of: ${all.slice(0, maxListed).join(', ')}${more}.`;
}

/** A comparison takes time proportional to the square of the name's length. */
const maxSteps = 40_000;

export function closest(name: string, candidates: readonly string[]): string | undefined {
  if (name.length > schemaLimits.nameLength) return undefined;
  const maxEdits = name.length < 4 ? 1 : 2;
  const [best] = candidates
    .filter((candidate) => Math.abs(candidate.length - name.length) <= maxEdits)
    .slice(0, maxSteps / Math.max(name.length, 10) ** 2)
    .map((text) => ({ text, edits: editDistance(text.toLowerCase(), name.toLowerCase()) }))
    .filter(({ edits }) => edits <= maxEdits)
    .sort((a, b) => a.edits - b.edits);
  return best?.text;
}
