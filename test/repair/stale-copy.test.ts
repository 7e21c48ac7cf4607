import { describe, expect, test } from '@jest/globals';
import { nextBallot } from '../../src/replication/causality/ballot.ts';
import {
  emptyCell,
  join,
  seenNothing,
  seenOf,
  write,
  type Cell,
  type Seen,
} from '../../src/replication/causality/cell.ts';
import {
  lastWriteWins,
  keepSiblings,
  createLwwCell,
} from '../../src/replication/causality/convergence.ts';
import { resolveStaleCopy } from '../../src/replication/repair/identity/stale-copy.ts';
import { consensusCell, intentFor } from '../support/intent-cells.ts';

const staleCopy = { replica: 'old', beforeMs: 1_000 };
const versionAt = (ms: number, actor = 'a') => ({
  dot: { actor, counter: ms * 1_000 },
  writeId: `${actor}${ms}`,
  writtenAtUs: ms * 1_000,
  value: `"${ms}"`,
});
const written = (cell: Cell, ms: number, seen: Seen = seenNothing, actor = 'a'): Cell =>
  write(cell, seen, versionAt(ms, actor));
const judge = (old: Cell, other: Cell, convergence = keepSiblings) =>
  resolveStaleCopy(
    new Map([
      ['old', old],
      ['other', other],
    ]),
    { staleCopy, convergence },
  );

describe('a version on a restored copy (trap 8: a restored replica)', () => {
  test('is purged if it is older than the grace period and no other replica has seen it', () => {
    expect(judge(written(emptyCell, 500), emptyCell)).toEqual({ kind: 'purge' });
  });

  test('is joined if it is younger than the grace period', () => {
    expect(judge(written(emptyCell, 1_500), emptyCell)).toBeUndefined();
  });

  test('is joined if another replica holds it or has replaced it', () => {
    const cell = written(emptyCell, 500);
    expect(judge(cell, cell)).toBeUndefined();
    expect(judge(cell, written(cell, 1_600, seenOf(cell)))).toBeUndefined();
  });

  test('does not reappear as a sibling of a key that was purged and rewritten', () => {
    const old = written(emptyCell, 500);
    const anew = written(emptyCell, 1_600, seenNothing, 'b');
    // Control: a plain join resurrects the deleted version as a sibling.
    expect(join(old, anew).siblings).toHaveLength(2);
    const suspicion = judge(old, anew);
    if (suspicion?.kind !== 'join') throw new Error('it is to be joined');
    const joined = suspicion.cells.reduce(join, emptyCell);
    expect(joined.siblings).toEqual(anew.siblings);
    expect(join(old, joined).siblings).toEqual(anew.siblings);
  });

  test('is decided by timestamp under LWW if another replica holds a version', () => {
    const old = createLwwCell(versionAt(500));
    expect(judge(old, createLwwCell(versionAt(400)), lastWriteWins)).toBeUndefined();
    expect(judge(old, emptyCell, lastWriteWins)).toEqual({ kind: 'purge' });
  });
});

describe('an intent on an old value, which only a restored copy holds', () => {
  const beforeMs = Date.UTC(2026, 0);
  const ballotAt = (offsetMs) => nextBallot(0, { number: 1, nowMs: beforeMs + offsetMs });
  const resolve = (offsetMs, other) => {
    const old = consensusCell(ballotAt(offsetMs), { intent: intentFor('t') });
    const options = { staleCopy: { replica: 'old', beforeMs }, convergence: keepSiblings };
    return resolveStaleCopy(new Map(Object.entries({ old, other })), options);
  };

  test.each([-1, 1])('does not remove the value from the others (%i ms)', (offsetMs) => {
    expect(resolve(offsetMs, consensusCell(ballotAt(-1_000)))).toBeUndefined();
  });

  test('is purged only if its ballot is old and the others have purged the key', () => {
    expect(resolve(-1, emptyCell)).toEqual({ kind: 'purge' });
    expect(resolve(1, emptyCell)).toBeUndefined();
  });
});
