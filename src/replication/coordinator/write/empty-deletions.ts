/** Tells the deletion of a value from that of a key that never had one. See docs/internals/cascades.md. */
import {
  pastOf,
  visibleVersions,
  type Cell,
  type Seen,
  type Sibling,
} from '../../causality/cell.ts';
import { PI } from '../../causality/dot.ts';
import { includes } from '../../causality/version-vector.ts';
import { CONSENSUS_ACTOR } from '../../merging/stored-document.ts';

/** False for a value, and for a tombstone that has replaced none, not even through earlier tombstones. */
export function deletesValue(version: Sibling): boolean {
  const { value, deletesNothing, past, replaces = [], overtook = [] } = version;
  if (value !== null || deletesNothing) return false;
  // A transaction replaces the placeholder of its lock, and a document's round lists its own dot.
  const hasReplacedWrite = [...replaces, ...overtook].some((id) => !id.startsWith('placeholder-'));
  const actors = [...(past?.keys() ?? [])];
  return hasReplacedWrite || actors.some((actor) => actor !== PI && actor !== CONSENSUS_ACTOR);
}

/** Returns true if neither `cell` nor a writer who has `seen` the key knows of any value that it has had. */
export function wasAlwaysAbsent(cell: Cell, seen: Seen): boolean {
  return (
    includes(pastOf(cell), seen.context) &&
    visibleVersions(cell).every((version) => version.value === null && !deletesValue(version))
  );
}
