import { isDeepStrictEqual } from 'node:util';

/** The result of a live query, beside that of the same query sent fresh. */
export interface Comparison {
  readonly page: string;
  readonly shown: unknown;
  readonly fresh: unknown;
}

/** Returns a sentence for each page that differs from its fresh query. */
export function stalePages(comparisons: readonly Comparison[]): string[] {
  return comparisons
    .filter(({ shown, fresh }) => !isDeepStrictEqual(shown, fresh))
    .map(
      ({ page, shown, fresh }) =>
        `${page} shows ${brief(shown)}, but a fresh query returns ${brief(fresh)}`,
    );
}

export function brief(data: unknown): string {
  return JSON.stringify(data ?? null).replaceAll(/"__typename":"\w+",|,"__typename":"\w+"|"/g, '');
}

/** Knows when each user could first see each ID and title. These are words such as `task_12` and `title_13`. */
export class Secrets {
  readonly violations = new Set<string>();
  readonly #visibleFromMs = new Map<string, number>();

  /** Call it before the write that may reveal the word. */
  reveal(word: string, users: readonly string[], fromMs = 0): void {
    for (const key of users.map((user) => `${user} ${word}`))
      this.#visibleFromMs.set(key, Math.min(fromMs, this.#visibleFromMs.get(key) ?? Infinity));
  }

  isRevealed(word: string, user: string, atMs: number): boolean {
    return atMs >= (this.#visibleFromMs.get(`${user} ${word}`) ?? Infinity);
  }

  /** Searches the raw text of a message, so that errors and extensions count too. */
  inspect(user: string, text: string, atMs: number): void {
    for (const [word] of text.matchAll(/\b(title|task|message|note|offer)_\d+/g))
      if (!this.isRevealed(word, user, atMs))
        this.violations.add(`${user} receives the hidden ${word}`);
  }
}

export interface TimedCount {
  readonly atMs: number;
  readonly count: number;
}

/** Apollo renders a change in a later task. */
const renderMs = 5;

/**
 * Checks a count of records that only the page's own user writes. `edits` has the true count after each mutation, from
 * the moment of its call. The page must show that count throughout, whether or not the write has been sent.
 */
export function inexactCounts(
  edits: readonly TimedCount[],
  renders: readonly TimedCount[],
): string[] {
  const at = (counts: readonly TimedCount[], ms: number) =>
    counts.findLast(({ atMs }) => atMs <= ms)?.count;
  const afterEdits = edits.map(({ atMs }) => ({
    atMs: atMs + renderMs,
    count: at(renders, atMs + renderMs),
  }));
  return [...renders, ...afterEdits]
    .filter(
      ({ atMs, count }) =>
        ![undefined, at(edits, atMs), at(edits, atMs - renderMs)].includes(count),
    )
    .map(
      ({ atMs, count }) =>
        `a count of the user's own records is ${count} instead of ${at(edits, atMs)} at ${atMs.toFixed(0)} ms`,
    );
}
