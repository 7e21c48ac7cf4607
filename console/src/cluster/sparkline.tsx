import { linePath, peakOf } from './plot.ts';

/** Fewer samples than this show no trend. */
const minSamples = 5;

/**
 * Draws a small trend line of the samples since the last gap, or nothing if there are too few. It is hidden from screen
 * readers because the current value appears next to it.
 */
export function Sparkline({ values }: { readonly values: readonly (number | undefined)[] }) {
  const recent = values.slice(values.lastIndexOf(undefined) + 1).map((value) => value ?? null);
  // A constant median means that the replica has served no new reads.
  if (recent.length < minSamples || new Set(recent).size === 1) return null;
  return (
    <svg class="sparkline" viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
      <path d={linePath(recent, Math.max(1, peakOf(recent)))} />
    </svg>
  );
}
