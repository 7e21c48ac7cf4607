/** Finds the earlier writes of one state that a concurrent state lacks. A read may have joined the two. */
import { ballotTimeUs } from '../../../replication/causality/ballot.ts';
import type { Cell, Sibling } from '../../../replication/causality/cell.ts';
import { compareDots, PI, type Dot } from '../../../replication/causality/dot.ts';
import { covers, type VersionVector } from '../../../replication/causality/version-vector.ts';
import { ownDotOf, seenBy } from '../../../replication/merging/stored-document.ts';
import { newestTimeUs } from './newest.ts';

/** Returns the writes from before `sinceUs` that `cell` has or has replaced, and that `by` lacks although it is newer. */
export function missedWrites(cell: Cell, by: Cell, sinceUs: number): Dot[] {
  const beforeUs = Math.min(sinceUs, newestTimeUs(by));
  const replaced = cell.siblings.flatMap((version) => replacedBy(version, by));
  return [...dotsIn(cell.context), ...replaced].filter(
    (dot) => timeUsOf(dot) < beforeUs && !hasWrite(by, dot),
  );
}

/** Returns whether a join with `base` adds just this write and those that it has seen. */
export function addsOnly({ siblings }: Cell, dot: Dot, base: Cell): boolean {
  const dotsOf = (version: Sibling) => [version.dot, ownDotOf(version)];
  const write = siblings.find((one) => dotsOf(one).some((own) => compareDots(own, dot) === 0));
  if (!write) return false;
  const seen = seenBy(write);
  return siblings.every((one) =>
    dotsOf(one).some((own) => covers(seen, own) || hasWrite(base, own)),
  );
}

/** Returns each actor's last stored write before the version. `past` hides that of its own actor after a batch or a round. */
function replacedBy(version: Sibling, by: Cell): Dot[] {
  const { past, lineage, overtook = [], overtookAt = [] } = version;
  const dots = dotsIn(past).map(({ actor, counter }) => ({
    actor,
    counter: (overtookAt.includes(counter) ? overtookAt[overtook.length] : undefined) ?? counter,
  }));
  const ballot = lineage?.find((one) => one > 0);
  // Rounds are ordered among themselves.
  const isConcurrent = ({ dot }: Sibling) => dot.actor !== PI && !(past && covers(past, dot));
  return ballot && by.siblings.some(isConcurrent)
    ? [...dots, { actor: PI, counter: ballot }]
    : dots;
}

/** A context lacks the writes that only a consensus version has made or replaced. */
function hasWrite({ context, siblings }: Cell, dot: Dot): boolean {
  if (dot.counter === 0 || covers(context, dot)) return true;
  return siblings.some(({ past }) => past && covers(past, dot));
}

/** Leaves out the ballot, which also advances without a write. */
function dotsIn(vector: VersionVector | undefined): Dot[] {
  return [...(vector ?? [])].flatMap(([actor, counter]) =>
    actor === PI ? [] : { actor, counter },
  );
}

const timeUsOf = ({ actor, counter }: Dot) => (actor === PI ? ballotTimeUs(counter) : counter);
