import { carriesWrite, pastOf, visibleVersions, type Cell } from '../causality/cell.ts';
import {
  maxFences,
  countFences,
  settlementOf,
  type Settlement,
  type SettlementTrace,
} from '../causality/outcomes.ts';
import { isInLineage, lineageOf, reachesBack } from './lineage.ts';
import type { Operation } from './proposer.ts';

/**
 * Resolves a write with an unknown outcome in up to three consensus rounds on its key
 * (docs/internals/unknown-outcomes.md). `evaluateWrite` either finds the write or marks it `doubted`; `condemn` and
 * `fence` follow.
 *
 * One round is not enough, because ordinary writes and reads bypass consensus:
 *
 * - A read can write the version back to a majority and return it while a round that missed it is in flight. The
 *   majority that stores the doubt intersects the majority that stores the version. The shared replica reveals either
 *   the version to the resolver, which starts over, or the doubt to the reader, which resolves it before returning.
 * - No later ballot can revoke a fence once any replica has it. It is therefore written only after a majority has
 *   accepted `condemned`, a stage that can still lose with its ballot.
 */
export type Evaluation =
  | { readonly kind: 'applied'; readonly clearsUncertainty: boolean }
  /** The write was applied, and then replaced by a write that had seen it. */
  | { readonly kind: 'superseded' }
  | { readonly kind: 'doubted' }
  | { readonly kind: 'fenced'; readonly settlement: Settlement }
  /** The write was condemned in a round that may or may not have been chosen. */
  | { readonly kind: 'unsure' }
  /** The key has reached `maxFences`. */
  | { readonly kind: 'full' };

/** Creates the operation that looks for the write, and marks it `doubted` if it is absent. */
export function evaluateWrite(writeId: string): Operation<Evaluation> {
  const decide = (state: Cell): Evaluation => {
    const record = settlementOf(state, writeId);
    const settlement = record?.settlement;
    if (settlement?.stage === 'fenced') return { kind: 'fenced', settlement };
    if (settlement?.stage === 'condemned') return { kind: 'unsure' };
    const isPresent = visibleVersions(state).some((sibling) => sibling.writeId === writeId);
    if (isPresent) return { kind: 'applied', clearsUncertainty: record !== undefined };
    // The write is stored but hidden, or was replaced within its own round.
    if (state.siblings.some((version) => carriesWrite(version, writeId)))
      return { kind: 'superseded' };
    const isFull = !settlement && countFences(state.outcomes) >= maxFences;
    return isFull ? { kind: 'full' } : { kind: 'doubted' };
  };
  return {
    decide: (state) => ({ kind: 'answer', result: decide(state) }),
    settlementFor: (result) => {
      if (result.kind === 'doubted') return { writeId, settlement: { stage: 'doubted' } };
      const isCleared = result.kind === 'applied' && result.clearsUncertainty;
      return isCleared ? { writeId, settlement: { stage: 'stands' } } : undefined;
    },
  };
}

/** `again` means that the state has changed and the write must be evaluated again. */
export type CondemnResult =
  | { readonly kind: 'condemned'; readonly trace: SettlementTrace }
  | { readonly kind: 'fenced'; readonly settlement: Settlement }
  | { readonly kind: 'again' };

/** Creates the operation that condemns a write that is doubted and still absent. */
export function condemn(writeId: string): Operation<CondemnResult> {
  return {
    decide(state) {
      const record = settlementOf(state, writeId);
      const settlement = record?.settlement;
      if (settlement?.stage === 'fenced')
        return { kind: 'answer', result: { kind: 'fenced', settlement } };
      const isPresent = visibleVersions(state).some((sibling) => sibling.writeId === writeId);
      const isDoubted = settlement?.stage === 'doubted' && record?.ballot === undefined;
      const result: CondemnResult =
        isPresent || !isDoubted ? { kind: 'again' } : { kind: 'condemned', trace: traceOf(state) };
      return { kind: 'answer', result };
    },
    settlementFor: (result) =>
      result.kind === 'condemned'
        ? { writeId, settlement: { stage: 'condemned', trace: result.trace } }
        : undefined,
  };
}

/**
 * Creates the operation that fences a condemned write and records its verdict, if known. The result is undefined if the
 * write is not condemned.
 *
 * Run it only after a majority has accepted the condemnation. The fence is then safe even on a minority, because every
 * later round would write it too.
 */
export function fence(
  writeId: string,
  verdict: Settlement['verdict'],
): Operation<Settlement | undefined> {
  const verdictField = verdict === undefined ? {} : { verdict };
  return {
    decide(state) {
      const settlement = settlementOf(state, writeId)?.settlement;
      const result =
        settlement?.stage === 'fenced' ? { ...settlement, ...verdictField } : undefined;
      return { kind: 'answer', result };
    },
    settlementFor: (settlement) => (settlement ? { writeId, settlement } : undefined),
  };
}

function traceOf(state: Cell): SettlementTrace {
  return { seen: Object.fromEntries(pastOf(state)), line: lineageOf(state) };
}

/**
 * Returns the IDs of stored versions that may still be fenced. A `writeBack` read must resolve them before it returns.
 * Doubts from rounds that lost are ignored.
 */
export function uncertainWriteIds(cell: Cell): readonly string[] {
  if (!cell.outcomes) return [];
  const lineage = lineageOf(cell);
  return cell.siblings.flatMap(({ writeId }) => {
    const { settlement, ballot = 0 } = settlementOf(cell, writeId) ?? {};
    if (settlement?.stage !== 'doubted' && settlement?.stage !== 'condemned') return [];
    return isInLineage(lineage, ballot) || !reachesBack(lineage, ballot) ? [writeId] : [];
  });
}
