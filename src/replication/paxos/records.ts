import { ballotTimeUs } from '../causality/ballot.ts';
import { registerOf, type Cell } from '../causality/cell.ts';
import {
  lineageRecordId,
  settlementId,
  type OutcomeRecord,
  type Outcomes,
  type Settlement,
} from '../causality/outcomes.ts';
import { isInLineage, lineageOf, reachesBack, truncateLineage } from './lineage.ts';

export interface SettlementStep {
  readonly writeId: string;
  readonly settlement: Settlement;
}

/**
 * Removes the records of proposals that lost. A join retains a record even if its proposal's value loses, and a retry
 * would then wrongly be reported as applied.
 *
 * A settlement record is removed only if its ballot certainly lost. While that is unknown, no round may contradict it
 * (see paxos/settlement).
 */
export function withoutLostOutcomes(state: Cell): Cell {
  if (!state.outcomes) return state;
  const lineage = lineageOf(state);
  const isValid = ({ ballot, settlement }: OutcomeRecord): boolean =>
    ballot === undefined ||
    isInLineage(lineage, ballot) ||
    (settlement !== undefined && !reachesBack(lineage, ballot));
  const valid = [...state.outcomes].filter(([, record]) => isValid(record));
  return valid.length === state.outcomes.size ? state : withOutcomes(state, new Map(valid));
}

/**
 * Rebinds the valid records of a proposed cell to `ballot`, so that they are chosen or lost with it. If the cell has no
 * consensus version, adds a record that holds the lineage. `initial` is the state that the round started from.
 */
export function bindOutcomesToBallot(cell: Cell, initial: Cell, ballot: number): Cell {
  if (!cell.outcomes && registerOf(cell)) return cell;
  const before = lineageOf(initial);
  const outcomes = new Map<string, OutcomeRecord>();
  for (const [id, record] of cell.outcomes ?? []) {
    const isValid = record.ballot === ballot || isInLineage(before, record.ballot ?? 0);
    outcomes.set(id, record.ballot === undefined || !isValid ? record : { ...record, ballot });
  }
  outcomes.delete(lineageRecordId);
  if (!registerOf(cell)) {
    const lineage = truncateLineage(before);
    const atUs = ballotTimeUs(ballot);
    outcomes.set(lineageRecordId, { fingerprint: '', applied: false, atUs, ballot, lineage });
  }
  return withOutcomes(cell, outcomes);
}

function withOutcomes({ siblings, context }: Cell, outcomes: Outcomes): Cell {
  return { siblings, context, ...(outcomes.size === 0 ? {} : { outcomes }) };
}

/** Records a settlement step. A fence gets no ballot, because it stays valid even if this ballot loses. */
export function withSettlement(
  state: Cell,
  { writeId, settlement }: SettlementStep,
  ballot: number,
): Cell {
  const atUs = ballotTimeUs(ballot);
  const bound = settlement.stage === 'fenced' ? {} : { ballot };
  const record = { fingerprint: '', applied: false, atUs, settlement, ...bound };
  const outcomes = new Map(state.outcomes).set(settlementId(writeId), record);
  return withOutcomes(state, outcomes);
}

/**
 * Returns the state as an operation and its client see it. A settlement step from this round or from the state's
 * lineage counts as chosen: it loses its ballot, and `condemned` becomes `fenced`. A step that retains its ballot may
 * or may not have been chosen.
 */
export function stateForOperation(state: Cell, ballot: number): Cell {
  if (!state.outcomes?.values().some(({ settlement }) => settlement)) return state;
  const lineage = lineageOf(state);
  const records = [...state.outcomes].map(([id, record]) => {
    const { ballot: recordBallot, settlement, ...rest } = record;
    const isChosen = recordBallot === ballot || isInLineage(lineage, recordBallot ?? 0);
    if (!settlement || !isChosen) return [id, record] as const;
    const stage = settlement.stage === 'condemned' ? 'fenced' : settlement.stage;
    return [id, { ...rest, settlement: { ...settlement, stage } }] as const;
  });
  return withOutcomes(state, new Map(records));
}
