import { expect, test } from '@jest/globals';
import { checkUniqueNames } from './unique-names.ts';

const write = (id, names, more = {}) =>
  ({ id, names, status: 'committed', start: 10 * id, end: 10 * id + 5, ...more }) as const;
const refusal = { status: 'aborted', violation: { key: 'b', existingKey: 'a', at: 50 } };

function anomalies(writes, users = {}) {
  return checkUniqueNames({ writes, rosters: [users] }).map((message) => message.split(':')[0]);
}

test('finds two keys with one name', () => {
  const writes = [write(1, { a: 'ada' }), write(2, { b: 'ada' })];
  const users = { a: { name: 'ada', write: 1 }, b: { name: 'ada', write: 2 } };
  expect(anomalies(writes, users)).toEqual(['lasting duplicate name']);
  expect(anomalies([writes[0], { ...writes[1], expiry: 'set' }], users)).toEqual([
    'duplicate name',
  ]);
  expect(anomalies(writes, { ...users, a: undefined })).toEqual([]);
});

test('finds a name that stays taken after its key has expired', () => {
  const violation = { ...refusal.violation, key: 'late' };
  const refused = write(2, { late: 'ada' }, { ...refusal, violation });
  expect(anomalies([write(1, { a: 'ada' }, { expiry: 'set' }), refused])).toEqual([
    'false violation',
  ]);
  expect(anomalies([write(1, { a: 'ada' }), refused])).toEqual([]);
});

test('finds the value of a refused write', () => {
  const writes = [write(1, { a: 'ada' }), write(2, { b: 'ada' }, refusal)];
  expect(anomalies(writes, { a: { name: 'ada', write: 1 } })).toEqual([]);
  expect(anomalies(writes, { b: { name: 'ada', write: 2 } })).toEqual(['aborted read']);
});

test('finds a refusal for a name that was released, or never taken', () => {
  const [taken, released] = [write(1, { a: 'ada' }), write(2, { a: undefined })];
  const refused = write(3, { b: 'ada' }, refusal);
  expect(anomalies([taken, released, refused])).toEqual(['false violation']);
  expect(anomalies([{ ...taken, status: 'aborted' }, refused])).toEqual(['false violation']);
  expect(anomalies([taken, { ...released, status: 'unknown', end: Infinity }, refused])).toEqual(
    [],
  );
});
