/** The patterns of `@check`. A tenant writes them and its users choose the input, so they must not backtrack. */
import { createRequire } from 'node:module';
import { LRUCache } from 'lru-cache';
import type * as Re2 from 're2js';

export const patternLimits = {
  length: 500,
  /** Instructions of the compiled program. A repetition such as `{100}` multiplies them. */
  size: 1_000,
  /** The characters in the ranges of a pattern that ignores case. Compiling looks up the case of each one. */
  foldedChars: 500_000,
  /** Per write. Each character of a value, and its end, costs as many steps as the pattern has instructions. */
  steps: 2_000_000,
} as const;

export interface Pattern {
  readonly size: number;
  /** Returns whether the pattern matches anywhere in the text. */
  readonly test: (text: string) => boolean;
}

export type PatternResult =
  | { readonly pattern: Pattern }
  | { readonly syntaxError: string }
  | { readonly excessiveSize: number };

/** The memory for the states that one pattern caches. Beyond it, matching is slower but still linear. */
const maxStateBytes = 131_072;

const cache = new LRUCache<string, PatternResult>({ max: 500, memoMethod: compile });

/** Compiles a pattern in RE2 syntax, or returns it from a cache. */
export function compilePattern(source: string): PatternResult {
  return cache.memo(source);
}

export function isCompiled(source: string): boolean {
  return cache.has(source);
}

const patternChar = String.raw`\\x\{[\da-fA-F]+\}|\\x[\da-fA-F]{2}|\\?[^]`;
const charOrRange = new RegExp(`(${patternChar})(?:-(${patternChar}))?`, 'gu');
/** No later code point has a case. */
const lastCased = 0x1e943;

/** Estimates `patternLimits.foldedChars` without compiling. Any hyphen counts as a range. */
export function countFoldedChars(source: string): number {
  if (!/\(\?[a-zA-Z]*i/.test(source)) return 0;
  const codeOf = (char: string): number =>
    /^\\x./.test(char)
      ? Number.parseInt(char.replace(/[\\x{}]/g, ''), 16)
      : (char.replace(/^\\(?=[^])/, '').codePointAt(0) ?? 0);
  let count = 0;
  for (const [, low = '', high] of source.matchAll(charOrRange))
    if (high) count += Math.max(0, Math.min(codeOf(high), lastCased) - codeOf(low));
  return count;
}

function compile(source: string): PatternResult {
  // Loaded on first use, because most processes never see a pattern. Validation cannot wait for an `import`.
  const { RE2JS, RE2JSException, RE2Set } = createRequire(import.meta.url)('re2js') as typeof Re2;
  try {
    const size = RE2JS.compile(source).programSize();
    if (size > patternLimits.size) return { excessiveSize: size };
    // Only a set takes a memory limit. A single expression can grow to 8 MiB.
    const set = new RE2Set(RE2Set.UNANCHORED, 0, maxStateBytes);
    set.add(source);
    set.compile();
    return { pattern: { size, test: (text) => set.match(text).length > 0 } };
  } catch (error) {
    if (!(error instanceof RE2JSException)) throw error;
    return { syntaxError: error.message.replace('error parsing regexp: ', '') };
  }
}
