/** Fetches the versions that a write's context names, for the writes that depend on their contents. */
import {
  emptyCell,
  join,
  ordinaryPart,
  pastOf,
  seenNothing,
  type Cell,
  type Seen,
} from '../../../replication/causality/cell.ts';
import { PI } from '../../../replication/causality/dot.ts';
import { includes, withoutActor } from '../../../replication/causality/version-vector.ts';
import { cellsOf, outcomeOf } from '../../../replication/coordinator/attempt.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { PlacedKey, Plan } from '../../../replication/coordinator/plan.ts';
import { callAll } from '../../../replication/coordinator/unknown-outcome/resolve.ts';
import { wasAlwaysAbsent } from '../../../replication/coordinator/write/empty-deletions.ts';
import { CONSENSUS_ACTOR } from '../../../replication/merging/stored-document.ts';
import { cannot, StoreError } from '../../../base/errors.ts';
import type { PreparedWrite } from './prepared-write.ts';

/**
 * Returns the ordinary writes that a MERGE writer has seen but `cell`, a majority's state, lacks. A write applies only
 * its differences from them, so without them it would neither store what it kept nor remove what it omitted.
 *
 * Throws QUORUM_UNAVAILABLE if a replica that did not respond may hold them.
 */
export async function findContext(
  deps: Deps,
  key: PlacedKey,
  { seen, cell, plan }: { seen: Seen; cell: Cell; plan: Plan },
): Promise<Cell> {
  // A consensus version that a majority lacks was not chosen.
  const wanted = withoutActor(withoutActor(seen.context, PI), CONSENSUS_ACTOR);
  const isCovered = (found: Cell): boolean => includes(pastOf(join(cell, found)), wanted);
  return ordinaryPart(await readUntil(deps, key, plan, isCovered));
}

/** Returns a state that shows whether the deletion of a parent replaces a record. Throws like `findContext`. */
export async function findParentState(
  deps: Deps,
  { key, plan, change }: PreparedWrite,
  known = emptyCell,
): Promise<Cell> {
  // A document's write finds its context by itself.
  if (change.merging) return known;
  const isDecided = (cell: Cell): boolean =>
    includes(pastOf(cell), change.seen.context) || !wasAlwaysAbsent(cell, seenNothing);
  return join(known, await readUntil(deps, key, plan, (found) => isDecided(join(known, found))));
}

async function readUntil(
  deps: Deps,
  key: PlacedKey,
  plan: Plan,
  isEnough: (found: Cell) => boolean,
): Promise<Cell> {
  if (isEnough(emptyCell)) return emptyCell;
  const round = await callAll(deps, key.targets, {
    deadlineMs: plan.deadlineMs,
    call: ({ replica }) => replica.read(key.ref, plan),
    enough: (replies) => isEnough(replies.map(({ cell }) => cell).reduce(join, emptyCell)),
  });
  const cells = cellsOf(round.replies);
  const found = cells.reduce(join, emptyCell);
  if (isEnough(found) || cells.length === key.targets.length) return found;
  throw new StoreError(
    'QUORUM_UNAVAILABLE',
    cannot(
      'write to',
      key.keyspace,
      'no reachable replica has the version that the context was read from. Retry later, or read the key again and use the new context.',
    ),
    {
      required: key.targets.length,
      alive: cells.length,
      perReplica: round.attempts.map((attempt) => outcomeOf(attempt)),
    },
  );
}
