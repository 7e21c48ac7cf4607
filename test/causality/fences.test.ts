import { expect, test } from '@jest/globals';
import { visibleVersions, type Cell, type Sibling } from '../../src/replication/causality/cell.ts';
import { settlementId, type Settlement } from '../../src/replication/causality/outcomes.ts';
import { planRound, type Operation } from '../../src/replication/paxos/proposer.ts';

/**
 * Write `w` replaced `v` on a partitioned replica. Elsewhere, `v` was renewed in preparation for fencing `w`. This cell
 * is the join of both.
 */
const renewed: Sibling = {
  dot: { actor: 'b', counter: 20 },
  earlier: [{ actor: 'b', counter: 1 }],
  writeId: 'v',
  writtenAtUs: 1,
  value: '"v"',
};
const doubtful: Sibling = {
  dot: { actor: 'a', counter: 10 },
  writeId: 'w',
  writtenAtUs: 10,
  value: '"w"',
  past: new Map([['b', 1]]),
};

function met(stage?: Settlement['stage']): Cell {
  const record = { fingerprint: '', applied: false, atUs: 20, settlement: { stage: stage! } };
  return {
    siblings: [doubtful, renewed],
    context: new Map([
      ['a', 10],
      ['b', 20],
    ]),
    ...(stage ? { outcomes: new Map([[settlementId('w'), record]]) } : {}),
  };
}

const visibleAfter = (cell: Cell): readonly string[] =>
  visibleVersions(cell).map(({ writeId }) => writeId);

test('a write hides the version it replaced, even under a renewed dot', () => {
  expect(visibleAfter(met())).toEqual(['w']);
  expect(visibleAfter(met('stands'))).toEqual(['w']);
});

// Without the `isBeingResolved` check, a client that sees only `w` replaces `v` unseen, although `w` may still be
// fenced.
test.each(['doubted', 'condemned'] as const)(
  'a %s write hides nothing, so readers also see the version it replaced',
  (stage) => {
    expect(visibleAfter(met(stage))).toEqual(['w', 'v']);
  },
);

test('a fenced write is hidden, and the version it replaced is visible', () => {
  expect(visibleAfter(met('fenced'))).toEqual(['v']);
});

// `withoutReplacedByChosen` must remove only the versions that the register replaces.
test('a round retains versions hidden by an ordinary write, which may still be fenced', () => {
  const operation: Operation<undefined> = {
    decide: () => ({ kind: 'answer', result: undefined }),
  };
  const cells = [met(), met()];
  const { next } = planRound([operation], { cells, ballot: 4_096, mustAccept: true });
  expect(next?.siblings.map(({ writeId }) => writeId)).toEqual(['w', 'v']);
});
