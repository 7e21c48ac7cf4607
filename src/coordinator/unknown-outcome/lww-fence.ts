import type { Cell, Sibling } from '../../causality/cell.ts';
import { createLwwCell } from '../../causality/convergence.ts';
import {
  noOutcomes,
  settlementId,
  settlementOf,
  type OutcomeRecord,
  type Settlement,
} from '../../causality/outcomes.ts';

function isLater(a: Sibling['dot'], b: Sibling['dot']): boolean {
  return a.counter > b.counter || (a.counter === b.counter && a.actor > b.actor);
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
  const isAlreadyNewer = currentVersion !== undefined && isLater(currentVersion.dot, stamp);
  return {
    ...(isAlreadyNewer ? cell : createLwwCell({ ...(currentVersion ?? deletion), dot })),
    outcomes,
  };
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
