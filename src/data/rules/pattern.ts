import { RuleError } from './rule-error.ts';

export type Segment = { readonly literal: string } | { readonly capture: string };

/** A parsed key pattern, such as `users/{user}/**`. */
export interface Pattern {
  readonly segments: readonly Segment[];
  /** Whether the pattern ends with `**`, which matches everything after the preceding slash. */
  readonly hasRest: boolean;
}

export type Captures = ReadonlyMap<string, string>;

const maxPatternBytes = 1_024;
const captureSyntax = /^\{([A-Za-z][A-Za-z0-9_]*)\}$/;

/** Throws `RuleError`. `isReserved` reports names that a condition could not use for a capture. */
export function parsePattern(text: string, isReserved: (name: string) => boolean): Pattern {
  checkText(text);
  const parts = text.split('/');
  const hasRest = parts.at(-1) === '**';
  const segments: Segment[] = [];
  let offset = 0;
  for (const part of hasRest ? parts.slice(0, -1) : parts) {
    const segment = parseSegment(part, offset);
    if ('capture' in segment) {
      const { capture } = segment;
      if (isReserved(capture))
        throw new RuleError(`"${capture}" is reserved.`, offset, 'Give the capture another name.');
      if (captureNames({ segments }).includes(capture))
        throw new RuleError(`The capture "${capture}" appears twice.`, offset);
    }
    segments.push(segment);
    offset += part.length + 1;
  }
  return { segments, hasRest };
}

function checkText(text: string): void {
  if (text === '') throw new RuleError('The pattern is empty.', 0, 'Use "**" to match every key.');
  if (!text.isWellFormed() || text.includes('\0'))
    throw new RuleError('The pattern must be well-formed Unicode without NUL.');
  const bytes = Buffer.byteLength(text);
  if (bytes > maxPatternBytes)
    throw new RuleError(`The pattern is too long: ${bytes} bytes (limit ${maxPatternBytes}).`);
}

function parseSegment(part: string, offset: number): Segment {
  const capture = captureSyntax.exec(part)?.[1];
  if (capture !== undefined) return { capture };
  if (part.includes('*'))
    throw new RuleError(
      'Use "{name}" to match one segment, or "**" as the last segment to match the rest.',
      offset + part.indexOf('*'),
    );
  if (/[{}]/.test(part))
    throw new RuleError(
      'A capture must fill a whole segment between slashes, and its name must be a letter followed by letters, digits or "_", as in "users/{user}".',
      offset + part.search(/[{}]/),
    );
  return { literal: part };
}

export function captureNames({ segments }: Pick<Pattern, 'segments'>): readonly string[] {
  return segments.flatMap((segment) => ('capture' in segment ? [segment.capture] : []));
}

/** Returns the captured segments, or undefined if the key does not match. A capture is never empty. */
export function matchPattern({ segments, hasRest }: Pattern, key: string): Captures | undefined {
  const captures = new Map<string, string>();
  let start = 0;
  for (const segment of segments) {
    if (start > key.length) return undefined;
    const slash = key.indexOf('/', start);
    const part = key.slice(start, slash < 0 ? undefined : slash);
    if ('literal' in segment ? part !== segment.literal : part === '') return undefined;
    if ('capture' in segment) captures.set(segment.capture, part);
    start += part.length + 1;
  }
  const hasMore = start <= key.length;
  return hasMore === hasRest ? captures : undefined;
}
