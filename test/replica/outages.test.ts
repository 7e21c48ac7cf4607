import { expect, test } from '@jest/globals';
import {
  nextOutageLogState,
  initialOutageLogState,
} from '../../src/replication/replica/guard/outages.ts';

/** Returns the time and change count of each log line, for a replica that changes state at these times. */
function linesOf(changesAtMs: readonly number[], untilMs: number): readonly [number, number][] {
  const lines: [number, number][] = [];
  let state = initialOutageLogState;
  for (let atMs = 0; atMs < untilMs; atMs += 250) {
    const isUnavailable = changesAtMs.filter((changeMs) => changeMs <= atMs).length % 2 === 1;
    const next = nextOutageLogState(state, { isUnavailable, atMs });
    state = next.state;
    if (next.line) lines.push([atMs, next.line.changes]);
  }
  return lines;
}

test('logs nothing for a healthy replica', () => {
  expect(linesOf([], 600_000)).toEqual([]);
});

test('logs each outage and recovery immediately', () => {
  expect(linesOf([0, 5_000, 200_000], 600_000)).toEqual([
    [0, 1],
    [5_000, 1],
    [200_000, 1],
  ]);
});

test('rate-limits the lines for a flapping replica and logs its final state', () => {
  const flaps = Array.from({ length: 601 }, (_, nth) => nth * 500); // Flaps for five minutes, then stays down.
  const lines = linesOf(flaps, 600_000);
  expect(lines.length).toBeLessThanOrEqual(6 * 6);
  expect(lines.length % 2).toBe(1); // The last line reports it as down.
  expect(lines.reduce((sum, [, changes]) => sum + changes, 0)).toBe(601);
});
