import { beforeEach, describe, expect, test } from '@jest/globals';
import { advanceBallot, nextBallot } from '../../src/replication/causality/ballot.ts';
import { emptyCell, visibleVersions, type Cell } from '../../src/replication/causality/cell.ts';
import { promiseGraceMs } from '../../src/replication/paxos/acceptor.ts';
import {
  Proposal,
  type ProposedOperation,
  type Step,
} from '../../src/replication/paxos/proposal.ts';
import { consensusRules } from '../../src/replication/paxos/proposer.ts';

// Each test feeds replica responses to a proposal and checks its next step.
const nowMs = Date.UTC(2027, 0, 1);
const ballot = (ms: number, number = 1): number => nextBallot(0, { number, nowMs: nowMs + ms });

const operation = (
  decide: ProposedOperation['operation']['decide'],
  alwaysAccepts = false,
): ProposedOperation => ({
  operation: { decide },
  alwaysAccepts,
  settled: false,
  proposed: false,
});
const put = (value: string): ProposedOperation =>
  operation(() => {
    const version = { writeId: `write ${value}`, writtenAtUs: 1, value };
    return { kind: 'write', result: 'written', draft: { version } };
  });
const get = (alwaysAccepts = false): ProposedOperation =>
  operation((state) => ({ kind: 'answer', result: valuesOf(state) }), alwaysAccepts);
const valuesOf = (cell: Cell) => visibleVersions(cell).map(({ value }) => value);

const begin = (...group: ProposedOperation[]) =>
  new Proposal(group, { rules: consensusRules, isConsensusOnly: true, above: 0 });
const acceptOf = (step: Step<ProposedOperation> | undefined) => {
  if (step?.kind !== 'accept') throw new Error(`nothing to accept: ${step?.kind}`);
  return step;
};
/** Returns the cell that a majority holds after a put of this value. */
const chosen = (value: string, at: number): Cell =>
  acceptOf(begin(put(value)).onPromised(at, [emptyCell, emptyCell]).step).cell;

const none = { higherPromises: [], isUnapplied: true };
const somewhere = { higherPromises: [], isUnapplied: false };

describe('a write', () => {
  let write: ProposedOperation;
  let proposal: Proposal<ProposedOperation>;
  beforeEach(() => {
    write = put('2');
    proposal = begin(write);
  });

  test('is proposed once a majority has promised, and requests the next ballot', () => {
    const held = chosen('1', ballot(0));
    const step = acceptOf(proposal.onPromised(ballot(1), [held, held]).step);
    expect(valuesOf(step.cell)).toEqual(['2']);
    expect(step.next).toBe(ballot(2));
    expect(write.proposed).toBe(true);
  });

  test('does not request the next ballot after another gateway wrote or a replica rejected it', () => {
    const others = chosen('1', ballot(0, 2));
    expect(acceptOf(proposal.onPromised(ballot(1), [others, others]).step).next).toBeUndefined();
    expect(proposal.metRival).toBe(true);
    const again = begin(put('2'));
    again.onPrepareFailed([ballot(3)], 0);
    const own = chosen('1', ballot(0));
    expect(acceptOf(again.onPromised(ballot(4), [own, own]).step).next).toBeUndefined();
  });

  test('that certainly no replica accepted counts as never sent', () => {
    const step = acceptOf(proposal.onPromised(ballot(1), [emptyCell, emptyCell]).step);
    proposal.onAcceptFailed(step, { higherPromises: [ballot(7, 2)], isUnapplied: true });
    expect(write.proposed).toBe(false);
    expect(proposal.isHalfAccepted).toBe(false);
    expect(proposal.above).toBe(ballot(7, 2));
  });

  test('that one replica accepted is confirmed under the next ballot without being reevaluated', () => {
    const first = acceptOf(proposal.onPromised(ballot(1), [emptyCell, emptyCell]).step);
    proposal.onAcceptFailed(first, somewhere);
    expect(proposal.isHalfAccepted).toBe(true);
    const second = acceptOf(proposal.onPromised(ballot(2), [first.cell, emptyCell]).step);
    expect(second.planned).toBe(first.planned);
    expect(valuesOf(second.cell)).toEqual(['2']);
    expect(second.ballot).toBe(ballot(2));
  });

  test("that no majority saw is reevaluated against the other proposer's write", () => {
    const first = acceptOf(proposal.onPromised(ballot(1), [emptyCell, emptyCell]).step);
    proposal.onAcceptFailed(first, somewhere);
    const others = chosen('3', ballot(2, 2));
    const { lost, step } = proposal.onPromised(ballot(3), [others, others]);
    expect(lost).toEqual([]);
    expect(acceptOf(step).planned.ballot).toBe(ballot(3));
  });

  test('that was half accepted twice is not reapplied when the first round resurfaces', () => {
    const first = acceptOf(proposal.onPromised(ballot(1), [emptyCell, emptyCell]).step);
    proposal.onAcceptFailed(first, somewhere);
    const second = acceptOf(proposal.onPromised(ballot(2), [emptyCell, emptyCell]).step);
    proposal.onAcceptFailed(second, somewhere);
    const third = acceptOf(proposal.onPromised(ballot(3), [first.cell, emptyCell]).step);
    expect(third.planned).toBe(first.planned);
  });

  test('is reported as lost if the lineage no longer shows its fate', () => {
    const held = chosen('1', ballot(0));
    const first = acceptOf(proposal.onPromised(ballot(1), [held, held]).step);
    proposal.onAcceptFailed(first, somewhere);
    // Another gateway runs twenty rounds, more than a lineage retains.
    let later = held;
    for (let round = 2; round < 22; round += 1) {
      const { step } = begin(put(`${round}`)).onPromised(ballot(round, 2), [later, later]);
      later = acceptOf(step).cell;
    }
    expect(proposal.onPromised(ballot(30), [later, later])).toEqual({
      lost: [write],
      step: undefined,
    });
  });
});

describe('a read', () => {
  test('returns immediately if a majority agrees', () => {
    const held = chosen('1', ballot(0));
    const { step } = begin(get()).onPromised(ballot(1), [held, held]);
    expect(step).toMatchObject({ kind: 'answer', planned: { plan: { results: [['1']] } } });
  });

  test('runs an accept first if the majority disagrees or an accept is forced', () => {
    const held = chosen('1', ballot(0));
    for (const [read, cells] of [
      [get(), [held, emptyCell]],
      [get(true), [held, held]],
    ] as const) {
      const step = acceptOf(begin(read).onPromised(ballot(1), cells).step);
      expect([valuesOf(step.cell), read.proposed]).toEqual([['1'], false]);
    }
  });
});

describe('a piggybacked promise', () => {
  const kept = { ballot: ballot(1), cell: chosen('1', ballot(0)) };

  test('is used for a write', () => {
    const step = acceptOf(begin(put('2')).onCachedPromise(kept));
    expect([valuesOf(step.cell), step.ballot, step.next]).toEqual([['2'], ballot(1), ballot(2)]);
  });

  test('is not used for a read, a forced accept, or a key that allows ordinary writes', () => {
    expect(begin(get()).onCachedPromise(kept)).toBeUndefined();
    expect(begin(put('2'), get(true)).onCachedPromise(kept)).toBeUndefined();
    const mixed = { rules: consensusRules, isConsensusOnly: false, above: 0 };
    expect(new Proposal([put('2')], mixed).onCachedPromise(kept)).toBeUndefined();
  });
});

test('queued operations see each other, and settled ones are skipped', () => {
  const [first, second, late] = [put('1'), get(), { ...put('3'), settled: true }];
  const proposal = begin(first, second, late);
  expect(proposal.dropSettled()).toBe(true);
  const { planned } = acceptOf(proposal.onPromised(ballot(0), [emptyCell, emptyCell]).step);
  expect(planned.plan.results).toEqual(['written', ['1']]);
  expect(begin(late).dropSettled()).toBe(false);
});

test('a promise that blocks beyond its grace period is preempted', () => {
  const proposal = begin(put('1'));
  const high = ballot(60_000, 2);
  proposal.onPrepareFailed([high], 1_000);
  expect(proposal.above).toBe(high);
  proposal.onPrepareFailed([high], 1_001 + promiseGraceMs);
  expect(proposal.above).toBe(advanceBallot(high, promiseGraceMs));
  proposal.onAcceptFailed(acceptOf(proposal.onPromised(ballot(70_000), [emptyCell]).step), none);
  expect(proposal.above).toBe(advanceBallot(high, promiseGraceMs));
});
