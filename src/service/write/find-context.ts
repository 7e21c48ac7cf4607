import {
  emptyCell,
  join,
  ordinaryPart,
  pastOf,
  type Cell,
  type Seen,
} from '../../causality/cell.ts';
import { PI } from '../../causality/dot.ts';
import { includes, withoutActor } from '../../causality/version-vector.ts';
import { cellsOf, outcomeOf } from '../../coordinator/attempt.ts';
import type { Deps } from '../../coordinator/deps.ts';
import type { PlacedKey, Plan } from '../../coordinator/plan.ts';
import { callAll } from '../../coordinator/unknown-outcome/resolve.ts';
import { StoreError } from '../../errors.ts';
import { CONSENSUS_ACTOR } from '../../merging/stored-document.ts';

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
  const isCovered = (cells: readonly Cell[]): boolean =>
    includes(pastOf(cells.reduce(join, cell)), wanted);
  if (isCovered([])) return emptyCell;
  const round = await callAll(deps, key.targets, {
    deadlineMs: plan.deadlineMs,
    call: ({ replica }) => replica.read(key.ref, plan),
    enough: (replies) => isCovered(replies.map((reply) => reply.cell)),
  });
  const cells = cellsOf(round.replies);
  if (isCovered(cells) || cells.length === key.targets.length)
    return ordinaryPart(cells.reduce(join, emptyCell));
  throw new StoreError(
    'QUORUM_UNAVAILABLE',
    `Cannot write to keyspace "${key.keyspace}": no reachable replica has the version that the context was read from. Retry later, or read the key again and use the new context.`,
    {
      required: key.targets.length,
      alive: cells.length,
      perReplica: round.attempts.map((attempt) => outcomeOf(attempt)),
    },
  );
}
