import { expect, test } from '@jest/globals';
import { KeyWrites, Moment } from '../../../src/app/cli/backup/revert/key-writes.ts';

/** Each write is its time, after "-" if it deletes the key. Its row is its position in the replica's log. */
function summaryOf(logs: Record<string, string>): KeyWrites {
  const summary = new KeyWrites('k', new Moment(0), 2);
  for (const [replica, log] of Object.entries(logs))
    for (const [row, write] of log.split(' ').map(Number).entries())
      summary.add({ replica, row, writtenAtUs: Math.abs(write), deleted: write < 0 });
  return summary;
}

const rowsOf = ({ rows }) =>
  rows
    .map(({ replica, row }) => replica + row)
    .sort()
    .join(' ');

test('a replica that has missed the last deletion contributes its current cell, and not an earlier deletion', () => {
  expect(rowsOf(summaryOf({ a: '-1 2', b: '-1 2 -3', c: '-1 -3' }).last())).toBe('b2 c0');
});

test('the value before a write comes from the first row of each replica that is at least as new', () => {
  const steps = [...summaryOf({ a: '1 2 3 3', b: '1 3', c: '2' }).steps()];
  expect(steps.map((step) => [step.timeUs, rowsOf(step)])).toEqual([
    [2, 'a2 b1'],
    [1, 'a1 b1 c0'],
  ]);
});

test('an unfinished intent counts as later if its transaction locked another key after the moment', () => {
  const moment = new Moment(100);
  const intent = { replica: 'r1', row: null, deleted: false, transactionId: 't' };
  const writes = [
    { ...intent, key: 'a', writtenAtUs: 90 },
    { ...intent, key: 'b', writtenAtUs: 110 },
  ];
  for (const write of writes) moment.noteEarlier('bank', write);
  for (const write of writes) moment.noteLater('bank', write);
  const asked = writes
    .filter((write) => moment.isBefore(write))
    .map((write) => {
      const summary = new KeyWrites(write.key, moment, Infinity);
      summary.add(write);
      return summary.atMoment();
    });
  expect(asked).toEqual([
    { key: 'a', timeUs: 100, rows: [], laterIntentsUs: [90] },
    { key: 'b', timeUs: 100, rows: [] },
  ]);
});
