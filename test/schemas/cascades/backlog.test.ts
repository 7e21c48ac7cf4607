import { expect, test } from '@jest/globals';
import {
  isEmpty,
  isFull,
  withFindings,
  withProgress,
} from '../../../src/data/schemas/cascades/backlog.ts';

const finished = ({ tasks }) => ({ attempts: tasks.map((task) => ({ task })), processed: 0 });
const lastPage = ({ scan }) => ({
  attempts: [],
  processed: 0,
  scanned: { stamp: scan.stamp, deleted: [] },
});

test('an attempt does not finish a task that was added again meanwhile', () => {
  const read = withFindings(undefined, { deleted: ['a', 'b'] }, '1');
  const stored = withFindings(read, { deleted: ['a'] }, '2');
  expect(withProgress(stored, finished(read), '3').tasks).toEqual([
    { kind: 'DELETED', key: 'a', stamp: '2' },
  ]);
});

test('a scan replaces the parents that do not fit, and repeats if more overflow while it runs', () => {
  const deleted = Array.from({ length: 5_000 }, (_, at) => `parent ${at}`);
  const first = withFindings(
    withFindings(undefined, { deleted: ['first'] }, '0'),
    { deleted },
    '1',
  );
  expect(isFull(first)).toBe(false);
  expect(first.tasks).toMatchObject([{ key: 'first' }]);
  const second = withProgress(
    withFindings(first, { deleted }, '2'),
    { ...lastPage(first), ...finished(first) },
    '3',
  );
  expect(isEmpty(withProgress(second, lastPage(first), '4'))).toBe(false);
  expect(isEmpty(withProgress(second, lastPage(second), '4'))).toBe(true);
});
