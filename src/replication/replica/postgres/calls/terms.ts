import { compareKeys } from '../../../placement/key-order.ts';
import type { CellTerms } from '../../index-store.ts';

const separator = '\u0001';

/** Encodes the column `cells.terms`. The trigger that maintains the entries needs them in byte order. */
export function encodeTerms(terms: readonly string[]): string | null {
  return terms.length < 2 ? (terms[0] ?? null) : terms.toSorted(compareKeys).join(separator);
}

export function decodeTerms(text: string | null): readonly string[] {
  return text === null ? [] : text.split(separator).sort();
}

/** Returns the parameters for `termColumns`. */
export function termValues(
  calls: readonly { readonly terms?: CellTerms | undefined }[],
): readonly unknown[] {
  return [
    calls.map(({ terms }) => terms?.version ?? 0),
    calls.map(({ terms }) => encodeTerms(terms?.terms ?? [])),
  ];
}

export function charsOfTerms(terms: CellTerms | undefined): number {
  return terms ? terms.terms.reduce((sum, term) => sum + term.length, 0) : 0;
}
