import { beforeEach, describe, expect, test } from '@jest/globals';
import { laterBy, nextBallot } from '../../src/causality/ballot.ts';
import { emptyCell, visible, type Cell } from '../../src/causality/cell.ts';
import { courtesyMs } from '../../src/paxos/acceptor.ts';
import { Proposal, type Proposed, type Step } from '../../src/paxos/proposal.ts';
import { consensusRules } from '../../src/paxos/proposer.ts';

// Transcripts: what three replicas answer, and what the proposal says to send next.
const nowMs = Date.UTC(2027, 0, 1);
const ballot = (ms: number, number = 1): number => nextBallot(0, { number, nowMs: nowMs + ms });

const operation = (decide: Proposed['operation']['decide'], alwaysAccepts = false): Proposed => ({
  operation: { decide },
  alwaysAccepts,
  settled: false,
  proposed: false,
});
const put = (value: string): Proposed =>
  operation(() => {
    const version = { writeId: `write ${value}`, writtenAtUs: 1, value };
    return { kind: 'write', answer: 'written', draft: { version } };
  });
const get = (alwaysAccepts = false): Proposed =>
  operation((state) => ({ kind: 'answer', answer: valuesOf(state) }), alwaysAccepts);
const valuesOf = (cell: Cell) => visible(cell).map(({ value }) => value);

const begin = (...group: Proposed[]) =>
  new Proposal(group, { rules: consensusRules, isAgreedOnly: true, above: 0 });
const acceptOf = (step: Step<Proposed> | undefined) => {
  if (step?.kind !== 'accept') throw new Error(`nothing to accept: ${step?.kind}`);
  return step;
};
/** What a majority holds after a put of this value. */
const chosen = (value: string, at: number): Cell =>
  acceptOf(begin(put(value)).promised(at, [emptyCell, emptyCell]).step).cell;

const none = { refusals: [], isNowhere: true };
const somewhere = { refusals: [], isNowhere: false };

describe('a write', () => {
  let write: Proposed;
  let proposal: Proposal<Proposed>;
  beforeEach(() => {
    write = put('2');
    proposal = begin(write);
  });

  test('is sent to be accepted once a majority has promised, and asks for the next ballot', () => {
    const held = chosen('1', ballot(0));
    const step = acceptOf(proposal.promised(ballot(1), [held, held]).step);
    expect(valuesOf(step.cell)).toEqual(['2']);
    expect(step.next).toBe(ballot(2));
    expect(write.proposed).toBe(true);
  });

  test('does not ask for the next ballot where another gateway has written, or replicas have refused', () => {
    const others = chosen('1', ballot(0, 2));
    expect(acceptOf(proposal.promised(ballot(1), [others, others]).step).next).toBeUndefined();
    expect(proposal.metRival).toBe(true);
    const again = begin(put('2'));
    again.notPromised([ballot(3)], 0);
    const own = chosen('1', ballot(0));
    expect(acceptOf(again.promised(ballot(4), [own, own]).step).next).toBeUndefined();
  });

  test('that certainly no replica accepted is as if it had never been sent', () => {
    const step = acceptOf(proposal.promised(ballot(1), [emptyCell, emptyCell]).step);
    proposal.notAccepted(step, { refusals: [ballot(7, 2)], isNowhere: true });
    expect(write.proposed).toBe(false);
    expect(proposal.isHalfAccepted).toBe(false);
    expect(proposal.above).toBe(ballot(7, 2));
  });

  test('that one replica accepted is confirmed under the next ballot, and not decided again', () => {
    const first = acceptOf(proposal.promised(ballot(1), [emptyCell, emptyCell]).step);
    proposal.notAccepted(first, somewhere);
    expect(proposal.isHalfAccepted).toBe(true);
    const second = acceptOf(proposal.promised(ballot(2), [first.cell, emptyCell]).step);
    expect(second.tried).toBe(first.tried);
    expect(valuesOf(second.cell)).toEqual(['2']);
    expect(second.ballot).toBe(ballot(2));
  });

  test('that a majority has never met is decided anew, on what another one has written since', () => {
    const first = acceptOf(proposal.promised(ballot(1), [emptyCell, emptyCell]).step);
    proposal.notAccepted(first, somewhere);
    const others = chosen('3', ballot(2, 2));
    const { lost, step } = proposal.promised(ballot(3), [others, others]);
    expect(lost).toEqual([]);
    expect(acceptOf(step).tried.ballot).toBe(ballot(3));
  });

  test('that was half accepted twice is not applied again when the first round turns up', () => {
    const first = acceptOf(proposal.promised(ballot(1), [emptyCell, emptyCell]).step);
    proposal.notAccepted(first, somewhere);
    const second = acceptOf(proposal.promised(ballot(2), [emptyCell, emptyCell]).step);
    proposal.notAccepted(second, somewhere);
    const third = acceptOf(proposal.promised(ballot(3), [first.cell, emptyCell]).step);
    expect(third.tried).toBe(first.tried);
  });

  test('is lost where the state does not tell any more what became of it', () => {
    const held = chosen('1', ballot(0));
    const first = acceptOf(proposal.promised(ballot(1), [held, held]).step);
    proposal.notAccepted(first, somewhere);
    // Twenty rounds of another gateway: more than a line of ballots remembers.
    let later = held;
    for (let round = 2; round < 22; round += 1) {
      const { step } = begin(put(`${round}`)).promised(ballot(round, 2), [later, later]);
      later = acceptOf(step).cell;
    }
    expect(proposal.promised(ballot(30), [later, later])).toEqual({
      lost: [write],
      step: undefined,
    });
  });
});

describe('a read', () => {
  test('is answered at once where a majority agrees', () => {
    const held = chosen('1', ballot(0));
    const { step } = begin(get()).promised(ballot(1), [held, held]);
    expect(step).toMatchObject({ kind: 'answer', tried: { plan: { answers: [['1']] } } });
  });

  test('has the value accepted first where the majority differs, or where it must be', () => {
    const held = chosen('1', ballot(0));
    for (const [read, cells] of [
      [get(), [held, emptyCell]],
      [get(true), [held, held]],
    ] as const) {
      const step = acceptOf(begin(read).promised(ballot(1), cells).step);
      expect([valuesOf(step.cell), read.proposed]).toEqual([['1'], false]);
    }
  });
});

describe('a promise that came with the last accept', () => {
  const kept = { ballot: ballot(1), cell: chosen('1', ballot(0)) };

  test('serves a write', () => {
    const step = acceptOf(begin(put('2')).onKept(kept));
    expect([valuesOf(step.cell), step.ballot, step.next]).toEqual([['2'], ballot(1), ballot(2)]);
  });

  test('serves no read, no round that must be accepted, and no key that takes ordinary writes', () => {
    expect(begin(get()).onKept(kept)).toBeUndefined();
    expect(begin(put('2'), get(true)).onKept(kept)).toBeUndefined();
    const mixed = { rules: consensusRules, isAgreedOnly: false, above: 0 };
    expect(new Proposal([put('2')], mixed).onKept(kept)).toBeUndefined();
  });
});

test('operations that wait together see each other, and those that are settled are left out', () => {
  const [first, second, late] = [put('1'), get(), { ...put('3'), settled: true }];
  const proposal = begin(first, second, late);
  expect(proposal.goOn()).toBe(true);
  const { tried } = acceptOf(proposal.promised(ballot(0), [emptyCell, emptyCell]).step);
  expect(tried.plan.answers).toEqual(['written', ['1']]);
  expect(begin(late).goOn()).toBe(false);
});

test('a promise that blocks for longer than its courtesy is passed', () => {
  const proposal = begin(put('1'));
  const high = ballot(60_000, 2);
  proposal.notPromised([high], 1_000);
  expect(proposal.above).toBe(high);
  proposal.notPromised([high], 1_001 + courtesyMs);
  expect(proposal.above).toBe(laterBy(high, courtesyMs));
  proposal.notAccepted(acceptOf(proposal.promised(ballot(70_000), [emptyCell]).step), none);
  expect(proposal.above).toBe(laterBy(high, courtesyMs));
});
