import { ballotOf, registerOf, type Cell } from '../causality/cell.ts';
import { lineageRecordId } from '../causality/outcomes.ts';
import { prepend } from '../../base/runtime/prepend.ts';

/**
 * The ballots that a state descends from, latest first (docs/internals/consensus.md). 0 marks the start of the history.
 * A ballot is negated if its round left no consensus version to look for.
 *
 * The lineage shows whether a proposal was chosen: every later quorum intersects the one that accepted it, so every
 * later state descends from it.
 */
export type Lineage = readonly number[];

/** The maximum number of ballots of each kind in a stored lineage. */
const maxLineage = { withVersion: 16, withoutVersion: 8 };

/**
 * Returns the state's ballot and its ancestors. They come from the register, or from the lineage record while the
 * register is empty.
 */
export function lineageOf(state: Cell): Lineage {
  const current = registerOf(state);
  if (current) return prepend(current.dot.counter, current.lineage);
  const record = state.outcomes?.get(lineageRecordId);
  const ballot = ballotOf(state);
  if (record?.ballot === ballot && record.lineage) return [-ballot, ...record.lineage];
  return [ballot];
}

export function isInLineage(lineage: Lineage, ballot: number): boolean {
  return lineage.includes(ballot) || lineage.includes(-ballot);
}

/** Reports whether the lineage extends past `ballot`. Only then does the ballot's absence prove that it lost. */
export function reachesBack(lineage: Lineage, ballot: number): boolean {
  return lineage.some((other) => Math.abs(other) < ballot);
}

/** Returns the lineage of a version that is proposed on top of `state` under `ballot`. */
export function lineageAfter(state: Cell, ballot: number): Lineage {
  const lineage = lineageOf(state);
  // All writes of one round share its ballot, and only the last is stored.
  return truncateLineage(lineage[0] === ballot ? lineage.slice(1) : lineage);
}

/**
 * Truncates a lineage for storage. The cut falls after a ballot that left a version, whose own lineage continues from
 * there. Few ballots without a version are needed, because every round rebinds valid records to its own ballot.
 *
 * Invariant: no ballot with a version is missing between two retained ballots.
 */
export function truncateLineage(lineage: Lineage): Lineage {
  if (lineage.every((ballot) => ballot >= 0)) return lineage.slice(0, maxLineage.withVersion);
  const remaining = { ...maxLineage };
  const truncated: number[] = [];
  for (const ballot of lineage) {
    if (remaining.withVersion === 0) break;
    if (ballot >= 0) remaining.withVersion -= 1;
    else if (remaining.withoutVersion === 0) continue;
    else remaining.withoutVersion -= 1;
    truncated.push(ballot);
  }
  return truncated;
}

/** A proposal that some replicas may have accepted but no quorum has confirmed. */
export interface HalfAccepted {
  readonly ballot: number;
  /** The ballot of the consensus version that the proposal was built on, or 0. */
  readonly base: number;
}

/** Returns the ballot of the state's consensus version, or 0 if it has none. */
export function baseOf(state: Cell): number {
  return registerOf(state)?.dot.counter ?? 0;
}

/**
 * Reports whether the register of `later` equals or descends from that of `earlier`. False if the earlier value lost to
 * a higher ballot before it was chosen.
 */
export function descendsFrom(later: Cell, earlier: Cell): boolean {
  const ballot = baseOf(earlier);
  return ballot === 0 || isInLineage(lineageOf(later), ballot);
}

/**
 * Determines the fate of a half-accepted proposal from the state of a quorum that has promised a higher ballot.
 *
 * - `applied`: the proposal is the current value or an ancestor of it. Confirming that value confirms the proposal.
 * - `fenced`: the state does not descend from the proposal, and a higher ballot excludes it permanently.
 * - `unknown`: the lineage is too short to decide.
 *
 * `ownBallots` are this proposer's later ballots, which are known not to have carried the proposal forward.
 */
export function fateOf(
  proposal: HalfAccepted,
  state: Cell,
  ownBallots: ReadonlySet<number>,
): 'applied' | 'fenced' | 'unknown' {
  const lineage = lineageOf(state);
  if (isInLineage(lineage, proposal.ballot)) return 'applied';
  const reached = ballotOf(state);
  if (reached < proposal.ballot || ownBallots.has(reached)) return 'fenced';
  return isInLineage(lineage, proposal.base) || reachesBack(lineage, proposal.ballot)
    ? 'fenced'
    : 'unknown';
}
