/** Samples, oldest first. Null marks a gap. */
export type Values = readonly (number | null)[];

/** Returns the smallest of 1, 2, 4, 6 or 8 times a power of ten that is at least `value`. Its half is a round number too. */
export function axisMax(value: number): number {
  if (value <= 0) return 1;
  const power = 10 ** Math.floor(Math.log10(value));
  const step = [1, 2, 4, 6, 8].find((factor) => factor * power >= value) ?? 10;
  return Number((step * power).toPrecision(1));
}

/**
 * Returns SVG path data in a box of 100 by 100, with `max` at the top. The line breaks at gaps. Each part starts with a
 * segment of zero length, so that a round line cap draws a lone sample as a dot.
 */
export function linePath(values: Values, max: number): string {
  const commands = values.flatMap((value, index) => {
    if (value === null) return [];
    const x = (100 * index) / Math.max(1, values.length - 1);
    const point = `${x.toFixed(1)} ${(100 - (100 * value) / max).toFixed(1)}`;
    return (values[index - 1] ?? null) === null ? `M${point}h0` : `L${point}`;
  });
  return commands.join('');
}

/** Returns the path data of only the samples that have no neighbor to form a line with. */
export function dotPath(values: Values, max: number): string {
  const isGap = (index: number): boolean => (values[index] ?? null) === null;
  const lone = values.map((value, index) => (isGap(index - 1) && isGap(index + 1) ? value : null));
  return linePath(lone, max);
}

/** Drops the samples before the first request, but keeps a multiple of `step`. Keeps all if there is no request. */
export function trimIdleStart<Sample extends { readonly requests: number }>(
  samples: readonly Sample[],
  step: number,
): readonly Sample[] {
  const first = samples.findIndex(({ requests }) => requests > 0);
  return first < 0 ? samples : samples.slice(-Math.ceil((samples.length - first) / step) * step);
}

export function peakOf(values: Values): number {
  return Math.max(0, ...values.map((value) => value ?? 0));
}
