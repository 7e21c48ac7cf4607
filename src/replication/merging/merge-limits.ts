/** Keeps each version of a document so small that the concurrent versions of all its replicas can be merged. */
import type { Sibling } from '../causality/cell.ts';
import { badInput, cannot } from '../../base/errors.ts';
import { baselineHeapBytes, heapLimitBytes } from '../../base/runtime/heap.ts';
import { documentChars } from './merged-cell.ts';

type Version = Pick<Sibling, 'value' | 'parts'>;

/** A cell is decoded in one step, which takes up to 450 ms for this many. */
const maxPartsPerCell = 600_000;
/** A merge holds up to 40 bytes per character. Even the smallest heap can merge three values of 1 MiB. */
const maxCharsPerCell = Math.max(
  4_600_000,
  Math.floor((heapLimitBytes() - baselineHeapBytes) / 40),
);

const partsOf = ({ parts }: Version): number => parts?.more?.length ?? 0;
const charsOf = (version: Version): number => documentChars({ siblings: [version] });

/** Throws BAD_USER_INPUT if a version grows beyond its share of a merge. One that is over it may keep its size. */
export function checkMergeable(
  next: Version,
  previous: readonly Version[],
  { keyspace, copies = 3 }: { readonly keyspace: string; readonly copies?: number },
  maxChars = maxCharsPerCell,
): void {
  if (next.value === null) return;
  const check = (
    sizeOf: typeof partsOf,
    maxPerCell: number,
    problem: (limit: number) => string,
  ) => {
    const limit = Math.floor(maxPerCell / Math.max(3, copies));
    if (sizeOf(next) <= Math.max(limit, ...previous.map(sizeOf))) return;
    throw badInput(cannot('write to', keyspace, problem(limit)), 'value', { limit });
  };
  check(
    partsOf,
    maxPartsPerCell,
    (limit) =>
      `the document would track too many conflicting values, increments and set changes (limit ${limit}). Use "set" to replace the objects or lists that have them, or delete the key.`,
  );
  check(
    charsOf,
    maxChars,
    (limit) =>
      `the gateway's heap is too small to merge a version of this size from each replica (limit ${limit} characters). Split the document, or give the gateway a larger heap.`,
  );
}
