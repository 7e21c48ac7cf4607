import type { Cell, Sibling } from '../../causality/cell.ts';
import { createLwwCell, lastWriteWins } from '../../causality/convergence.ts';
import {
  noOutcomes,
  settlementId,
  settlementOf,
  type OutcomeRecord,
  type Settlement,
} from '../../causality/outcomes.ts';
import { candidatesOf, compareStamps, rankOf, restamped } from '../../causality/provisional.ts';

/** Reports whether the cell has a version that beats `stamp` permanently. */
export function outranks(cell: Cell, stamp: Sibling['dot']): boolean {
  return candidatesOf(cell).some(
    (version) => !version.isProvisional && compareStamps(rankOf(version), stamp) > 0,
  );
}

/**
 * Returns the cell with a fence record and a stamp above `stamp`. Unless the current version is already later, it is
 * restamped directly after `stamp`: `~` sorts after every character of a gateway ID.
 */
export function withFence(
  cell: Cell,
  { writeId, fence }: { writeId: string; fence: Settlement },
  stamp: Sibling['dot'],
): Cell {
  const dot = { actor: `${stamp.actor}~`, counter: stamp.counter };
  const [currentVersion] = cell.siblings;
  const deletion = { writeId: `fence of ${writeId}`, writtenAtUs: stamp.counter, value: null };
  const record: OutcomeRecord = {
    fingerprint: '',
    applied: false,
    atUs: stamp.counter,
    settlement: fence,
  };
  const outcomes = new Map(cell.outcomes ?? noOutcomes).set(settlementId(writeId), record);
  if (outranks(cell, stamp)) return { ...cell, outcomes };
  const rewritten = createLwwCell(restamped(currentVersion ?? { ...deletion, dot }, dot));
  return { ...lastWriteWins.join(rewritten, cell), outcomes };
}

/** Returns the cell with a record that overrides any unfinished fence of its current version. */
export function withFenceLifted(cell: Cell, { writeId, dot }: Sibling): Cell {
  const atUs = settlementOf(cell, writeId)?.atUs ?? dot.counter;
  const settlement: Settlement = { stage: 'fenced', verdict: 'SUPERSEDED', hidesNothing: true };
  const record: OutcomeRecord = { fingerprint: '', applied: false, atUs, settlement };
  return { ...cell, outcomes: new Map(cell.outcomes).set(settlementId(writeId), record) };
}

export function withVerdict(
  cell: Cell,
  writeId: string,
  verdict: NonNullable<Settlement['verdict']>,
): Cell {
  const record = settlementOf(cell, writeId);
  if (!record) return cell;
  const hidesNothing = verdict === 'SUPERSEDED' ? record.settlement?.hidesNothing : undefined;
  const settlement: Settlement = {
    stage: 'fenced',
    verdict,
    ...(hidesNothing && { hidesNothing }),
  };
  const resolved = { ...record, settlement };
  return { ...cell, outcomes: new Map(cell.outcomes).set(settlementId(writeId), resolved) };
}
