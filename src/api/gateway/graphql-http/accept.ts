/** Supported response types. The first is the default for wildcard `Accept` headers. */
export const mediaTypes = [
  'application/json',
  'application/graphql-response+json',
  'text/event-stream',
] as const;

export type MediaType = (typeof mediaTypes)[number];

const commonAcceptHeaders: ReadonlyMap<string, MediaType> = new Map([
  ['*/*', 'application/json'],
  ['application/json', 'application/json'],
  ['application/graphql-response+json', 'application/graphql-response+json'],
  ['application/graphql-response+json,application/json;q=0.9', 'application/graphql-response+json'],
]);

export function negotiateMediaType(accept = '*/*'): MediaType | undefined {
  return commonAcceptHeaders.get(accept) ?? selectMediaType(accept, mediaTypes);
}

interface MediaRange {
  readonly type: string;
  readonly quality: number;
}

/**
 * Returns the best match in `offered` for an `Accept` header, or undefined if none is acceptable. Ties in quality go to
 * the more specific range, then to the one listed first.
 *
 * Source: RFC 9110, section 12.5.1.
 */
export function selectMediaType(
  accept: string,
  offered: readonly MediaType[],
): MediaType | undefined {
  const ranges = accept.toLowerCase().split(',').map(parseMediaRange);
  const ranked = offered
    .map((type) => ({ type, ...matchMediaRange(type, ranges) }))
    .filter(({ quality }) => quality > 0)
    .toSorted(
      (a, b) =>
        b.quality - a.quality || a.wildcardCount - b.wildcardCount || a.position - b.position,
    );
  return ranked[0]?.type;
}

function parseMediaRange(text: string): MediaRange {
  const [type = '', ...parameters] = text.split(';').map((part) => part.trim());
  const qValue = parameters.find((parameter) => parameter.startsWith('q='))?.slice(2);
  const quality = Number(qValue ?? 1);
  return { type, quality: Number.isNaN(quality) ? 1 : quality };
}

/** Finds the most specific range that covers `type`. The quality is 0 if there is none. */
function matchMediaRange(type: MediaType, ranges: readonly MediaRange[]) {
  const [family = ''] = type.split('/');
  const positions = [type, `${family}/*`, '*/*'].map((candidate) =>
    ranges.findIndex((range) => range.type === candidate),
  );
  const wildcardCount = positions.findIndex((position) => position >= 0);
  const position = positions[wildcardCount] ?? -1;
  return { quality: ranges[position]?.quality ?? 0, wildcardCount, position };
}
