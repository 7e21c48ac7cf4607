import { expect, test } from '@jest/globals';
import type { Operation } from '../history.ts';
import { checkRegionalQuorums, checkServedLocally, withoutSecondAttempts } from './regions.ts';
import { checkBoundedReads, checkBounds, checkExpiry } from './staleness.ts';

const ms = 1e6;
const base = { process: 1, key: 'k', level: 'QUORUM', status: 'ok' } as const;
const write: Operation = { ...base, op: 'write', value: 1, gateway: 'g1', start: 0, end: 10 * ms };
const read: Operation = { ...write, op: 'read', value: null, start: 110 * ms, end: 120 * ms };

test.each([
  ['LOCAL_QUORUM', 'LOCAL_QUORUM', 'eu', true],
  ['LOCAL_QUORUM', 'LOCAL_QUORUM', 'us', false],
  ['LOCAL_QUORUM', 'QUORUM', 'eu', false],
  ['LOCAL_QUORUM', 'EACH_QUORUM', 'us', true],
  ['QUORUM', 'LOCAL_QUORUM', 'eu', false],
  ['QUORUM', 'QUORUM', 'us', true],
  ['EACH_QUORUM', 'LOCAL_QUORUM', 'us', true],
  ['EACH_QUORUM', 'QUORUM', 'us', true],
  ['ONE', 'EACH_QUORUM', 'eu', false],
])('%s in eu must be seen at %s in %s: %s', (first, level, region, isPromised) => {
  const later = { ...read, level, region };
  const earlier = { ...write, level: first, region: 'eu' };
  expect(checkRegionalQuorums([earlier, later])).toHaveLength(isPromised ? 1 : 0);
  // The same holds for a value that an earlier read returned.
  const shown = [{ ...write, status: 'unknown' }, { ...earlier, op: 'read' }, later] as const;
  expect(checkRegionalQuorums(shown)).toHaveLength(isPromised ? 1 : 0);
});

test('only a write that was retried in another region may appear beside its replacement', () => {
  const check = (first: Operation) =>
    checkRegionalQuorums(
      withoutSecondAttempts([
        first,
        { ...write, value: 2, replaced: [1], start: 20 * ms, end: 30 * ms },
        { ...read, value: [1, 2] },
      ]),
    );
  expect(check({ ...write, retries: 1, changedRegion: true })).toEqual([]);
  expect(check({ ...write, retries: 1 })).not.toEqual([]);
});

test('a request in a region that is cut off must succeed within a round trip', () => {
  expect(checkServedLocally([{ ...read, tookMs: 10 }], 80)).toEqual([]);
  expect(checkServedLocally([{ ...read, tookMs: 80 }], 80)).toHaveLength(1);
  expect(checkServedLocally([{ ...read, status: 'fail', tookMs: 1 }], 80)).toHaveLength(1);
});

test("a bounded read may miss only another gateway's writes, and only within its reported staleness", () => {
  const check = (toldMs: number, gateway: string) =>
    checkBoundedReads([write, { ...read, gateway, staleness: { maxMs: 500, toldMs } }]);
  expect(check(101, 'g2')).toEqual([]);
  expect(check(99, 'g2')).toEqual([expect.stringMatching(/^STALE/)]);
  expect(check(101, 'g1')).toEqual([expect.stringMatching(/^OWN WRITE/)]);
});

test('a bounded read reports a staleness within its bound', () => {
  const reads = [0, 500, 501, undefined].map((toldMs) => ({
    ...read,
    staleness: { maxMs: 500, toldMs },
  }));
  expect(reads.map((item) => checkBounds([item]).length)).toEqual([0, 0, 1, 1]);
});

test('a value must not be returned after its lifetime', () => {
  expect(checkExpiry([write, { ...read, value: 1 }], 101)).toEqual([]);
  expect(checkExpiry([write, { ...read, value: 1 }], 99)).toHaveLength(1);
});
