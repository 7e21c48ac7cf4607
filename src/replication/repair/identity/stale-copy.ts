import { ballotTimeUs } from '../../causality/ballot.ts';
import { ballotOf, emptyCell, type Cell, type Sibling } from '../../causality/cell.ts';
import type { Convergence } from '../../causality/convergence.ts';
import { PI } from '../../causality/dot.ts';
import { covers } from '../../causality/version-vector.ts';

/**
 * A replica that may have been restored from an older copy. Versions that only it holds may have been deleted and
 * purged since.
 */
export interface StaleCopy {
  readonly replica: string;
  /**
   * Unix time in ms. An older version that no other primary has seen is presumed purged, because repair would otherwise
   * have spread it long ago.
   */
  readonly beforeMs: number;
}

/**
 * - `purge`: remove the stale replica's cell.
 * - `join`: join `cells`. The presumed purged versions remain in the context, so the join drops them. The
 *   stale replica's cell comes last.
 */
export type StaleCopyResolution =
  | { readonly kind: 'purge' }
  | { readonly kind: 'join'; readonly cells: readonly Cell[] };

/** Decides how to treat the stale replica's cell. Returns undefined if it can be joined as usual. */
export function resolveStaleCopy(
  cellsByReplica: ReadonlyMap<string, Cell>,
  options: { staleCopy: StaleCopy; convergence: Convergence },
): StaleCopyResolution | undefined {
  const { staleCopy, convergence } = options;
  const suspect = cellsByReplica.get(staleCopy.replica);
  if (!suspect || suspect.context.size === 0) return undefined;
  const others = [...cellsByReplica].flatMap(([replica, cell]) =>
    replica === staleCopy.replica ? [] : cell,
  );
  const othersJoined = others.reduce((state, cell) => convergence.join(state, cell), emptyCell);
  // Under LWW, an ordinary join picks the right winner whenever the others hold a version.
  if (convergence.stampOf(othersJoined) !== '') return undefined;
  // A purge removes a whole cell. Dropping the copy's versions would also remove those that they have replaced.
  if (othersJoined.siblings.some(({ dot }) => covers(suspect.context, dot))) return undefined;
  const retained = suspect.siblings.filter(
    (sibling) => !isPresumedPurged(sibling, othersJoined, staleCopy),
  );
  if (retained.length === suspect.siblings.length) return undefined;
  if (retained.length === 0 && othersJoined.context.size === 0) return { kind: 'purge' };
  return { kind: 'join', cells: [...others, { ...suspect, siblings: retained }] };
}

function isPresumedPurged(
  { dot, writtenAtUs }: Sibling,
  others: Cell,
  { beforeMs }: StaleCopy,
): boolean {
  if (covers(others.context, dot) || writtenAtUs / 1_000 >= beforeMs) return false;
  if (dot.actor !== PI) return true;
  // An intent or a re-tag gives an old write a new ballot, so the ballot dates the version. If the others still have an
  // earlier ballot, they have purged nothing, and dropping this version would remove theirs too.
  return ballotOf(others) === 0 && ballotTimeUs(dot.counter) / 1_000 < beforeMs;
}
