import { expect, test } from '@jest/globals';
import { ballotTimeUs, advanceBallot } from '../../src/replication/causality/ballot.ts';
import { PI } from '../../src/replication/causality/dot.ts';
import { cachedPromiseTtlMs } from '../../src/replication/paxos/acceptor.ts';
import { verdictOf } from '../../src/replication/paxos/evidence.ts';

test('a write under a ballot that predates it is found to be superseded', () => {
  const [base, mine] = [advanceBallot(7, 1_000), advanceBallot(7, 2_000)];
  const after = advanceBallot(7, 40_000);
  // If the search ignored ballots from before the write started, the verdict would be NEVER.
  const sinceUs = ballotTimeUs(mine) + cachedPromiseTtlMs * 1_000;
  const trace = { seen: {}, line: [after, mine, base, 0] };
  const write = { writeId: 'w', sinceUs };
  const later = { dot: { actor: PI, counter: after }, writeId: 'later', lineage: [mine, base, 0] };
  const own = { dot: { actor: PI, counter: mine }, writeId: 'w', lineage: [base, 0] };
  const heard = (versions: readonly (typeof own)[]) =>
    verdictOf(write, trace, [{ incarnation: 'r1', complete: true, versions }]);
  expect(heard([later])).toEqual({ kind: 'missing', actors: [], ballots: [mine] });
  expect(heard([later, own])).toEqual({ kind: 'SUPERSEDED' });
  expect(heard([later, { ...own, writeId: 'other' }])).toEqual({ kind: 'NEVER' });
});
