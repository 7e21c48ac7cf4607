import { describe, expect, test } from '@jest/globals';
import {
  emptyCell,
  join,
  seenNothing,
  type Cell,
} from '../../../src/replication/causality/cell.ts';
import { lastWriteWins, createLwwCell } from '../../../src/replication/causality/convergence.ts';
import { SeenKeys } from '../../../src/data/feed/dedup/seen-keys.ts';
import { chain, valuesOf, written } from '../support.ts';

const options = {
  join,
  need: undefined,
  holders: () => ['A', 'B', 'C'],
  maxKeys: 100,
  maxChars: 1_000_000,
  oldBeforeUs: 0,
  nowMs: () => 0,
};
const [v1, v2, v3] = chain('a', ['v1', 'v2', 'v3'], 1000) as [Cell, Cell, Cell];
const other = written(emptyCell, { actor: 'b', at: 2000, value: 'w', seen: seenNothing });

/** Offers the reports in order. Returns `key=value(confirmations)` for each emission and `key?` for each lookup. */
function transcript(
  seen: SeenKeys,
  reports: readonly (readonly [replica: string, key: string, cell: Cell])[],
): string[] {
  return reports.flatMap(([replica, key, cell]) => {
    const offered = seen.offer(replica, key, { cell });
    if (offered.kind !== 'emit') return offered.kind === 'lookup' ? [`${key}?`] : [];
    return offered.emissions.map(
      (emission) => `${key}=${valuesOf(emission.cell)}(${emission.confirmedBy})`,
    );
  });
}

describe('SeenKeys', () => {
  test('emits one event for a write that three replicas report', () => {
    expect(
      transcript(new SeenKeys(options), [
        ['A', 'x', v1],
        ['B', 'x', v1],
        ['C', 'x', v1],
      ]),
    ).toEqual(['x=v1(1)']);
  });

  test('never moves a key backward when a replica lags', () => {
    const events = transcript(new SeenKeys(options), [
      ['A', 'x', v1],
      ['A', 'x', v2],
      ['B', 'x', v1],
      ['A', 'x', v3],
      ['B', 'x', v2],
    ]);
    expect(events).toEqual(['x=v1(1)', 'x=v2(1)', 'x=v3(1)']);
  });

  test('eventually emits concurrent versions from two replicas together', () => {
    const both = join(v1, other);
    const events = transcript(new SeenKeys(options), [
      ['A', 'x', v1],
      ['B', 'x', other],
      ['A', 'x', both],
      ['B', 'x', both],
    ]);
    expect(events).toEqual(['x=v1(1)', 'x=v1+w(1)']);
  });

  test('emits a state on the second report at QUORUM, and on the third at ALL', () => {
    const reports = [
      ['A', 'x', v1],
      ['A', 'x', v2],
      ['B', 'x', v2],
      ['C', 'x', v1],
      ['C', 'x', v2],
    ] as const;
    expect(transcript(new SeenKeys({ ...options, need: () => 2 }), reports)).toEqual([
      'x=v1(2)',
      'x=v2(2)',
    ]);
    expect(transcript(new SeenKeys({ ...options, need: () => 3 }), reports)).toEqual([
      'x=v1(3)',
      'x=v2(3)',
    ]);
  });

  test('does not count a report from a replica that does not own the key', () => {
    const events = transcript(new SeenKeys({ ...options, need: () => 2 }), [
      ['A', 'x', v1],
      ['D', 'x', v1],
      ['B', 'x', v1],
    ]);
    expect(events).toEqual(['x=v1(3)']);
  });

  test('never emits an older LWW version after a newer one', () => {
    const version = (at: number, value: string): Cell =>
      createLwwCell({
        dot: { actor: `g${at}`, counter: at },
        writeId: `${at}`,
        writtenAtUs: at,
        value: `"${value}"`,
      });
    const seen = new SeenKeys({ ...options, join: lastWriteWins.join });
    const events = transcript(seen, [
      ['A', 'x', version(1, 'old')],
      ['B', 'x', version(2, 'new')],
      ['B', 'x', version(1, 'old')],
      ['C', 'x', version(2, 'new')],
    ]);
    expect(events).toEqual(['x=old(1)', 'x=new(1)']);
  });

  test('looks up an uncached key only if it may have been emitted before', () => {
    const seen = new SeenKeys({ ...options, maxKeys: 1 });
    const later = written(emptyCell, { actor: 'a', at: 5000, value: 'later' });
    expect(
      transcript(seen, [
        ['A', 'x', v2],
        ['A', 'y', other],
        ['B', 'x', v1],
        ['B', 'z', later],
      ]),
    ).toEqual(['x=v2(1)', 'y=w(1)', 'x?', 'z=later(1)']);
  });

  test('looks up an evicted key even if the report is newer than the horizon', () => {
    // Without `EvictedKeys`, the later write would be emitted alone and hide its sibling.
    const seen = new SeenKeys({ ...options, maxKeys: 1 });
    const later = written(v1, { actor: 'b', at: 5_000, value: 'later' });
    expect(
      transcript(seen, [
        ['A', 'x', v2],
        ['A', 'y', other],
        ['B', 'x', later],
      ]),
    ).toEqual(['x=v2(1)', 'y=w(1)', 'x?']);
  });

  test('looks up writes that predate the subscription', () => {
    const seen = new SeenKeys({ ...options, oldBeforeUs: 1_500 });
    expect(
      transcript(seen, [
        ['A', 'x', v1],
        ['A', 'y', other],
      ]),
    ).toEqual(['x?', 'y=w(1)']);
  });

  test('counts warm-up reports as delivered and as confirmations', () => {
    const one = new SeenKeys(options);
    one.offer('A', 'x', { cell: v1, isWarmUp: true });
    expect(
      transcript(one, [
        ['B', 'x', v1],
        ['B', 'x', v2],
      ]),
    ).toEqual(['x=v2(1)']);
    const quorum = new SeenKeys({ ...options, need: () => 2 });
    quorum.offer('A', 'x', { cell: v1, isWarmUp: true });
    expect(transcript(quorum, [['B', 'x', v1]])).toEqual(['x=v1(2)']);
  });

  test.each([
    ['new', Infinity, ['x=v1(1)', 'x=v2(1)']],
    ['resumed', 1_500, ['x?']],
  ])('a %s subscription sends a state that one replica had at its start', (_, unsentUs, events) => {
    const seen = new SeenKeys({ ...options, unsentUs });
    seen.offer('A', 'x', { cell: v1, isWarmUp: true });
    expect(transcript(seen, [['B', 'x', v2]])).toEqual(events);
  });

  test('the states that a warm-up has left out may be unsent', () => {
    const seen = new SeenKeys({ ...options, unsentUs: Infinity });
    seen.raiseHorizon(1_500);
    seen.endWarmUp();
    expect(seen.unsentUs).toBe(1_500);
  });

  test('looks up a key whose warm-up states a smaller regional quorum may have delivered', () => {
    const groups = () => [{ region: 'eu', replicas: ['A', 'B', 'C'], need: 2 }];
    const seen = new SeenKeys({ ...options, need: () => 2, groups });
    for (const cell of [v1, v2]) seen.offer('A', 'x', { cell, isWarmUp: true });
    expect(transcript(seen, [['B', 'x', v3]])).toEqual(['x?']);
  });

  test.each([
    [true, ['x?']],
    [false, ['x=v1(2)', 'x=v2(2)']],
  ])('looks up unconfirmed warm-up states only if the key is moving: %s', (isMoving, events) => {
    const seen = new SeenKeys({ ...options, need: () => 2, isMoving: () => isMoving });
    for (const cell of [v1, v2]) seen.offer('A', 'x', { cell, isWarmUp: true });
    expect(transcript(seen, [['B', 'x', v3]])).toEqual(events);
  });

  test('looks up a new state whose newest write was delivered before resuming', () => {
    // Covers `isBehind`: a sibling delivered with that write may be older than the warm-up window.
    const seen = new SeenKeys(options);
    seen.raiseHorizon(1_200);
    const events = written(emptyCell, { actor: 'a', at: 3_000, value: 'told' });
    const old = written(emptyCell, { actor: 'b', at: 1_100, value: 'old' });
    seen.offer('A', 'x', { cell: events, isWarmUp: true });
    const lagging = options.join(events, old);
    const later = written(events, { actor: 'a', at: 5_000, value: 'later' });
    const transcribed = (reports: Parameters<typeof transcript>[1]) => transcript(seen, reports);
    expect(transcribed([['B', 'x', lagging]])).toEqual(['x?']);
    expect(transcribed([['B', 'x', later]])).toEqual(['x=later(1)']);
  });

  test('looks up a key that is known only from the warm-up if the report is not newer than the horizon', () => {
    const reports = [
      ['B', 'x', v2],
      ['B', 'x', v3],
    ] as const;
    const seen = new SeenKeys(options);
    seen.offer('A', 'x', { cell: v1, isWarmUp: true });
    seen.raiseHorizon(1001); // The write time of v2.
    expect(transcript(seen, reports)).toEqual(['x?', 'x=v3(1)']);
  });

  test('looks up a key that was evicted during the warm-up, instead of caching part of it', () => {
    const seen = new SeenKeys({ ...options, need: () => 2, maxKeys: 1 });
    for (const replica of ['A', 'B']) seen.offer(replica, 'x', { cell: v2, isWarmUp: true });
    seen.offer('A', 'y', {
      cell: written(emptyCell, { actor: 'b', at: 900, value: 'w' }),
      isWarmUp: true,
    });
    seen.offer('C', 'x', { cell: v1, isWarmUp: true });
    expect(
      transcript(seen, [
        ['B', 'x', v2],
        ['B', 'x', v3],
        ['C', 'x', v3],
      ]),
    ).toEqual(['x?', 'x?', 'x?']); // Every report needs a lookup until one completes.
    seen.recordRead('x', v2);
    expect(
      transcript(seen, [
        ['B', 'x', v3],
        ['C', 'x', v3],
      ]),
    ).toEqual(['x=v3(2)']);
  });

  test('treats writes before a gap as possibly delivered', () => {
    const seen = new SeenKeys(options);
    expect(transcript(seen, [['A', 'x', v1]])).toEqual(['x=v1(1)']);
    expect(seen.clear(1500)).toBe(1500);
    expect(
      transcript(seen, [
        ['B', 'x', v2],
        ['B', 'y', other],
      ]),
    ).toEqual(['x?', 'y=w(1)']);
  });

  test('stays within its key and character limits', () => {
    const seen = new SeenKeys({ ...options, maxKeys: 10, maxChars: 50 });
    for (let n = 0; n < 100; n++)
      seen.offer('A', `key${n}`, {
        cell: written(emptyCell, { actor: 'a', at: n + 1, value: 'x'.repeat(8) }),
      });
    expect(seen.size).toBeLessThanOrEqual(5);
  });

  test('evicts a key with too many unconfirmed states and looks it up later', () => {
    const seen = new SeenKeys({ ...options, need: () => 3 });
    const many = chain(
      'a',
      Array.from({ length: 201 }, (_, n) => `v${n}`),
    );
    for (const cell of many) seen.offer('A', 'x', { cell });
    expect(
      transcript(seen, [
        ['B', 'x', many[0]!],
        ['C', 'y', other],
      ]),
    ).toEqual(['x?']);
  });
});

test('a document is sent again, once, when two of its versions turn out to be one retried write', () => {
  const both = join(v1, other);
  const attempts = both.siblings.map(({ dot }) => [dot.actor, dot.counter]).sort();
  const recording = (edited) => ({
    ...both,
    outcomes: new Map([['retried', { fingerprint: 'f', applied: true, atUs: 2000, edited }]]),
  });
  const seen = new SeenKeys(options);
  const cells = [both, recording(attempts.slice(0, 1)), recording(attempts), recording(attempts)];
  expect(cells.map((cell) => seen.offer('A', 'k', { cell }).kind)).toEqual([
    'emit',
    'nothing',
    'emit',
    'nothing',
  ]);
});
