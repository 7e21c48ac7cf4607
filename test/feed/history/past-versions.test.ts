import { expect, test } from '@jest/globals';
import { collectPastVersions } from '../../../src/data/feed/history/past-versions.ts';

/** Builds a cell from the actor and write time of each version. */
const state = (...names: readonly [actor: string, writtenAtUs: number][]) => ({
  siblings: names.map(([actor, writtenAtUs]) => ({
    dot: { actor, counter: writtenAtUs },
    writeId: `${actor}${writtenAtUs}`,
    writtenAtUs,
    value: String(writtenAtUs),
  })),
  context: new Map(names),
});

const brief = (logs: Parameters<typeof collectPastVersions>[0]) =>
  collectPastVersions(logs).map(({ version, replacedAtUs, replicas }) => [
    version.writtenAtUs,
    replacedAtUs,
    replicas.join(),
  ]);

test('a version is replaced at the write time of its successor, and siblings coexist', () => {
  const cells = [state(['a', 1]), state(['a', 1], ['b', 2]), state(['a', 5])];
  expect(brief([{ replica: 'r1', cells }])).toEqual([
    [5, undefined, 'r1'],
    [2, 5, 'r1'],
    [1, 5, 'r1'],
  ]);
});

test('the earliest replacement time wins when a log skips a version', () => {
  const whole = { replica: 'r1', cells: [state(['a', 1]), state(['a', 3]), state(['a', 7])] };
  const late = { replica: 'r2', cells: [state(['a', 1]), state(['a', 7])] };
  expect(brief([late, whole])).toEqual([
    [7, undefined, 'r1,r2'],
    [3, 7, 'r1'],
    [1, 3, 'r1,r2'],
  ]);
});

test('a key that was never written has no history', () => {
  expect(collectPastVersions([{ replica: 'r1', cells: [] }])).toEqual([]);
});
