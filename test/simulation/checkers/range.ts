import type { LevelName } from '../../../src/data/metadata/levels.ts';

/** One paginated scan of a range, as seen by a client. */
export interface Walk {
  readonly level: LevelName;
  readonly pageSize: number;
  readonly reverse: boolean;
  /** The keys of each page, in scan order. */
  readonly pages: readonly (readonly string[])[];
  /** Total value size of each page. */
  readonly bytes: readonly number[];
  /** False when a page failed and the client gave up. */
  readonly complete: boolean;
}

/** The keys that a scan must or may return. */
export interface RangeSets {
  /** Byte limit at which a page may end early. */
  readonly pageBytes: number;
  /** Maximum size of a value. */
  readonly valueBytes: number;
  /** Keys that are on all replicas before the scan and never change. */
  readonly stable: ReadonlySet<string>;
  /** Keys that are written and deleted during the scan. */
  readonly churning: ReadonlySet<string>;
}

/** Checks that scans return every stable key once and in order, with no foreign keys or short pages. */
export function checkRange(walks: readonly Walk[], sets: RangeSets): readonly string[] {
  return walks.flatMap((walk) => checkWalk(walk, sets));
}

function checkWalk(walk: Walk, sets: RangeSets): readonly string[] {
  const { stable, churning } = sets;
  const keys = walk.pages.flat();
  const name = `a walk at ${walk.level}, ${walk.pageSize} keys a page${walk.reverse ? ', backwards' : ''}`;
  const found: string[] = [];
  const seen = new Set<string>();
  for (const [at, key] of keys.entries()) {
    if (seen.has(key)) found.push(`${name}, shows ${key} twice`);
    seen.add(key);
    if (!stable.has(key) && !churning.has(key))
      found.push(`${name}, shows ${key}, which is not of this keyspace`);
    const before = keys[at - 1];
    const inOrder = before === undefined || (walk.reverse ? before > key : before < key);
    if (!inOrder) found.push(`${name}, shows ${key} after ${before}`);
  }
  // An abandoned scan must still return every stable key up to where it stopped.
  const last = keys.at(-1);
  const reached = (key: string): boolean =>
    walk.complete || (last !== undefined && (walk.reverse ? key >= last : key <= last));
  for (const key of stable) if (reached(key) && !seen.has(key)) found.push(`${name}, skips ${key}`);
  return [...found, ...checkSizes(walk, sets).map((problem) => `${name}, ${problem}`)];
}

/** Checks that each page ends at its entry limit or its byte limit. */
function checkSizes(
  { pages, bytes, pageSize }: Walk,
  { pageBytes, valueBytes }: RangeSets,
): readonly string[] {
  return pages.flatMap((page, index) => {
    const has = bytes[index] ?? 0;
    if (page.length > pageSize) return [`has a page of ${page.length} keys`];
    if (page.length > 1 && has > pageBytes) return [`has a page of ${has} bytes`];
    const isShort = page.length < pageSize && index < pages.length - 1;
    if (!isShort || has > pageBytes - valueBytes) return [];
    return [`has a page of ${page.length} keys and ${has} bytes that is not the last`];
  });
}
