import { expect, test } from '@jest/globals';
import { checkDecisions, checkReads, checkWrites } from './checkers.ts';
import type { Note, UserRequest } from './history.ts';

const ref = { keyspace: 'notes', key: 'users/ada/1' };
const note = (id: number, writer = 'ada'): Note => ({ id, owner: 'ada', writer });
const holding = (...notes: Note[]) => [{ ...ref, notes }];

function request(fields: Partial<UserRequest>): UserRequest {
  return {
    ...{ user: 'ada', kind: 'get', subject: 'x', expected: 'allow', isForeign: false },
    ...{ changes: [], status: 'ok', shown: [], ...fields },
  };
}
const put = (id: number, status: UserRequest['status'] = 'ok') =>
  request({ kind: 'put', changes: [{ ...ref, note: note(id) }], status });
const get = (...notes: Note[]) => request({ read: ref, shown: holding(...notes) });

test("another user's value or key in a response is a violation", () => {
  expect(checkReads([get(note(1))])).toEqual([]);
  for (const shown of [holding(note(1)), holding()])
    expect(checkReads([request({ user: 'adam', kind: 'subscription', shown })])).toEqual([
      "adam's subscription of x revealed notes/users/ada/1",
    ]);
});

test('a wrong decision in either direction is a violation, and a timeout is not', () => {
  const check = (expected: UserRequest['expected'], status: UserRequest['status']) =>
    checkDecisions([request({ expected, status })]);
  expect(check('allow', 'denied')).toEqual([expect.stringContaining('was denied')]);
  expect(check('deny', 'ok')).toEqual([expect.stringContaining('succeeded')]);
  expect([...check('allow', 'fail'), ...check('deny', 'unknown')]).toEqual([]);
});

test('a forbidden put that took effect is a violation', () => {
  expect(checkWrites([put(1)], holding(note(1)))).toEqual([]);
  expect(checkWrites([put(1)], holding(note(1), note(2, 'eve')))).toEqual([
    'notes/users/ada/1 holds the forbidden write 2 by eve',
  ]);
});

test('only the owner can explain a missing value, even with an unknown outcome', () => {
  const remove = { kind: 'delete', changes: [{ ...ref, note: null }], status: 'unknown' } as const;
  const byEve = request({ ...remove, user: 'eve', expected: 'deny', isForeign: true });
  expect(checkWrites([put(1), request(remove), get()], [])).toEqual([]);
  expect(checkWrites([put(1), put(2, 'unknown')], holding(note(2)))).toEqual([]);
  expect(checkWrites([put(1), byEve, get()], [])).toEqual([
    "ada's get of x misses write 1 of notes/users/ada/1",
    'the final state misses write 1 of notes/users/ada/1',
  ]);
});
