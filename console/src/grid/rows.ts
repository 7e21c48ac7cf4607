import { memberAt, rootSource, textOf } from '../../../src/base/json/source.ts';
import type { StateFragment } from '../api/operations.generated.ts';
import { namesIn } from '../../../src/base/json/pointer.ts';
import type { Row } from '../data/paged-list.ts';

/** Counts the concurrent writes to one field that lost in a MERGE keyspace. The key view shows them. */
export function lostWrites({ siblings, inConflict }: StateFragment): number {
  return inConflict ? 0 : Math.max(0, new Set(siblings.map(({ json }) => json)).size - 1);
}

/** Returns the exact JSON text at a path, or undefined if it is missing. The empty path selects the whole value. */
export function valueAt(json: string | undefined, path: string): string | undefined {
  const found = json === undefined ? undefined : memberAt(rootSource(json), namesIn(path));
  return found && textOf(found);
}

/** Shows a saved state until a read returns it, so that the next edit does not start from the old one. */
export function withSaved(rows: readonly Row[], saved: Row | undefined): readonly Row[] {
  if (!saved?.current.exists) return rows;
  return rows.map((row) =>
    row.key === saved.key && row.current.revision < saved.current.revision ? saved : row,
  );
}

/** Keeps the row that is being edited at its position, even if it has moved or left the page. */
export function withPinned(rows: readonly Row[], pinned: Row, position: number): readonly Row[] {
  const latest = rows.find(({ key }) => key === pinned.key);
  return rows.filter((row) => row !== latest).toSpliced(position, 0, latest ?? pinned);
}
