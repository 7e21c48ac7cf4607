import type { Cell, Sibling } from './cell.ts';
import type { Dot } from './dot.ts';
import type { Outcomes } from './outcomes.ts';
import { emptyVector, withDot } from './version-vector.ts';
import { parseRetryableId } from './write-id.ts';

/**
 * Provisional LWW versions (docs/internals/unknown-outcomes.md).
 *
 * A region cannot distinguish a new write from a retry that another region has acknowledged. A keyed write therefore
 * has a provisional rank, which drops to the stamp of its first attempt once that is known. Until the rank is final,
 * the cell keeps the versions that could still win. The best of these *candidates* is the cell's only sibling, and it
 * carries the others as `rivals`.
 *
 * A dot never moves back, so the context and the stored stamp only grow, as sessions and blind upserts require.
 */

/** Reports whether the cell needs more than its highest stamp to be merged. */
export function hasCandidates({ siblings: [version] }: Cell): boolean {
  return (version?.isProvisional ?? version?.countsAt ?? version?.rivals) !== undefined;
}

/** Returns the cell's versions, best first, without their `rivals`. */
export function candidatesOf({ siblings: [version] }: Cell): readonly Sibling[] {
  if (!version?.rivals) return version ? [version] : [];
  const { rivals, ...winner } = version;
  return [winner, ...rivals];
}

/** Reports whether two states differ at most in their candidates' ranks and rivals, which no reader sees. */
export function hasSameWinner(a: Cell, b: Cell): boolean {
  return (
    (hasCandidates(a) || hasCandidates(b)) && a.siblings[0]?.writeId === b.siblings[0]?.writeId
  );
}

export function rankOf({ countsAt, dot }: Sibling): Dot {
  return countsAt ?? dot;
}

export function compareStamps(a: Dot, b: Dot): number {
  if (a.counter !== b.counter) return a.counter - b.counter;
  return a.actor === b.actor ? 0 : a.actor < b.actor ? -1 : 1;
}

/**
 * Merges the candidates of two cells. `outcomes` are their merged records, which remember first attempts that are no
 * longer candidates. Returns `a` itself if `b` adds no version to it.
 */
export function joinCandidates(a: Cell, b: Cell, outcomes: Outcomes | undefined): Cell {
  const own = candidatesOf(a);
  const byWrite = new Map<string, Sibling>();
  for (const candidate of [...own, ...candidatesOf(b)]) {
    const other = byWrite.get(candidate.writeId);
    const ranked = atFirstAttempt(candidate, outcomes);
    byWrite.set(candidate.writeId, other ? joinAttempts(other, ranked) : ranked);
  }
  const kept = withoutBeaten([...byWrite.values()]);
  const isUnchanged = kept.length === own.length && kept.every((each, at) => each === own[at]);
  return isUnchanged ? a : cellOf(kept);
}

/**
 * Makes the ranks of these writes final. `cell` must include the replies of a majority in each region, given after the
 * writes were stamped: it then knows every attempt that was acknowledged before them.
 */
export function withFinalRanks(cell: Cell, writeIds: readonly string[]): Cell {
  const isDue = ({ isProvisional, writeId }: Sibling) =>
    isProvisional && writeIds.includes(writeId);
  const candidates = candidatesOf(cell);
  if (!candidates.some(isDue)) return cell;
  const finalized = candidates.map((each) =>
    isDue(each) ? withRank(each, rankOf(each), 'final') : each,
  );
  return { ...cell, ...cellOf(withoutBeaten(finalized)) };
}

/** Returns the version as an ordinary one with another stamp. */
export function restamped(version: Sibling, dot: Dot): Sibling {
  return withRank({ ...version, dot }, dot, 'final');
}

function withRank(version: Sibling, rank: Dot, status: 'provisional' | 'final'): Sibling {
  const { isProvisional: _, countsAt: __, rivals: ___, ...plain } = version;
  return {
    ...plain,
    ...(status === 'provisional' && { isProvisional: true }),
    ...(compareStamps(rank, version.dot) !== 0 && { countsAt: rank }),
  };
}

/** A disputed record mixes the attempts of different writes, so it moves neither. */
function atFirstAttempt(version: Sibling, outcomes: Outcomes | undefined): Sibling {
  if (!version.isProvisional) return version;
  const { id, fingerprint } = parseRetryableId(version.writeId);
  const record = outcomes?.get(id);
  const [attempt] = record?.minted ?? [];
  if (!attempt || record?.disputed || record?.fingerprint !== fingerprint) return version;
  const first = { actor: attempt[0], counter: attempt[1] };
  return compareStamps(first, rankOf(version)) < 0
    ? withRank(version, first, 'provisional')
    : version;
}

/** Merges two states of one write into its latest attempt, at the rank that prevails. */
function joinAttempts(a: Sibling, b: Sibling): Sibling {
  const latest = compareStamps(a.dot, b.dot) >= 0 ? a : b;
  const ranked = hasPrevailingRank(a, b) ? a : b;
  if (latest === ranked) return latest;
  return withRank(latest, rankOf(ranked), ranked.isProvisional ? 'provisional' : 'final');
}

/** A provisional rank only drops. A final one only rises, because it has already removed the versions below it. */
function hasPrevailingRank(a: Sibling, b: Sibling): boolean {
  if (a.isProvisional !== b.isProvisional) return !a.isProvisional;
  const order = compareStamps(rankOf(a), rankOf(b));
  return a.isProvisional ? order <= 0 : order >= 0;
}

/** The rank of every candidate that has lost permanently, so that the order of merges leaves no trace. */
const lowestRank: Dot = { actor: '', counter: 0 };

/** Drops the candidates stamped before a final rank, and sorts the others, best first. */
function withoutBeaten(candidates: readonly Sibling[]): readonly Sibling[] {
  const floor = candidates
    .filter(({ isProvisional }) => !isProvisional)
    .map(rankOf)
    .reduce((a, b) => (compareStamps(a, b) >= 0 ? a : b), lowestRank);
  const hasJustLost = (version: Sibling): boolean =>
    rankOf(version).counter > 0 && compareStamps(rankOf(version), floor) < 0;
  return candidates
    .filter(({ dot }) => compareStamps(dot, floor) >= 0)
    .map((version) => (hasJustLost(version) ? withRank(version, lowestRank, 'final') : version))
    .sort((a, b) => compareStamps(rankOf(b), rankOf(a)) || (a.writeId < b.writeId ? 1 : -1));
}

function cellOf(candidates: readonly Sibling[]): Cell {
  const [winner, ...rivals] = candidates;
  return {
    siblings: winner ? [rivals.length > 0 ? { ...winner, rivals } : winner] : [],
    context: candidates.reduce((context, { dot }) => withDot(context, dot), emptyVector),
  };
}
