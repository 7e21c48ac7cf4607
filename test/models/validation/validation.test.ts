import { describe, expect, test } from '@jest/globals';
import { checkEdits } from '../../../src/data/models/validation/check-edits.ts';
import { checkRecord } from '../../../src/data/models/validation/check-record.ts';
import { edit, shape } from './shape.ts';

function errorOf(check) {
  try {
    check();
  } catch (error) {
    return { code: error.code, field: error.details.field, message: error.message };
  }
}

const refusal = (field, text) => ({
  code: 'BAD_USER_INPUT',
  field,
  message: expect.stringContaining(text),
});

describe('checkRecord', () => {
  const check = (value) => errorOf(() => checkRecord(shape, JSON.stringify(value)));

  test.each([
    {},
    { due: null, address: null, extra: null },
    { status: 'DONE', due: '2026-01-31T12:00:00.000Z', votes: -(2 ** 31), score: 0.5 },
    { tags: ['a'], address: { city: 'Oslo' }, extra: { any: [1] }, constructor: true },
  ])('accepts %j', (members) => {
    expect(check({ title: 'a', ...members })).toBeUndefined();
  });

  test.each([
    [{ title: undefined }, 'title', 'field "title" is required'],
    [{ title: null }, 'title', 'must not be null'],
    [{ title: 1 }, 'title', 'must be a string; got 1'],
    [{ title: undefined, titel: 'a' }, 'titel', 'does not exist. The fields are title, owner'],
    [{ id: 'a' }, 'id', "is the record's key"],
    [{ status: 'open' }, 'status', 'one of OPEN, DONE; got "open"'],
    [{ due: '2026-01-31T12:00:00Z' }, 'due', 'with milliseconds'],
    [{ due: 'soon' }, 'due', 'got "soon"'],
    [{ votes: 2 ** 31 }, 'votes', 'to 2147483647; got 2147483648'],
    [{ votes: 1.5 }, 'votes', 'an integer'],
    [{ tags: 'a' }, 'tags', 'must be a list'],
    [{ tags: ['a', null] }, 'tags[1]', 'must not be null'],
    [{ address: {} }, 'address.city', 'is required'],
    [{ address: [] }, 'address', 'must be an object; got a list'],
  ])('refuses %j', (members, field, text) => {
    expect(check({ title: 'a', ...members })).toEqual(refusal(field, text));
  });

  test('refuses a value that is not an object, and a number that overflows', () => {
    expect(check(null)).toEqual(refusal('value', 'the value must be an object; got null'));
    const huge = errorOf(() => checkRecord(shape, '{"title":"a","score":1e999}'));
    expect(huge).toEqual(refusal('score', 'a finite number'));
  });
});

describe('checkEdits', () => {
  const check = (args) => errorOf(() => checkEdits(shape, [edit(...args)]));

  test.each([
    [['set', '', { title: 'a' }]],
    [['set', '/due', null]],
    [['set', '/style/color', 'red']],
    [['set', '/extra/a/b', 1]],
    [['unset', '/due']],
    [['unset', '/removedField']],
    [['add', '/tags', 'a']],
    [['remove', '/tags', 1]],
    [['increment', '/score', 0.5]],
  ])('accepts %j', (args) => {
    expect(check(args)).toBeUndefined();
  });

  test.each([
    [['set', '', {}], 'title', 'is required'],
    [['increment', '', 1], 'value', 'needs the path of a field'],
    [['set', '/title', null], 'title', 'must not be null'],
    [['unset', '/title'], 'title', 'cannot be removed'],
    [['set', '/nope', 1], 'nope', 'does not exist'],
    [['set', '/title/a', 1], 'title', 'has no members'],
    [['set', '/style/color', 1], 'style.color', 'must be a string'],
    [['set', '/address/zip', '1'], 'address', '"set" the whole object'],
    [['add', '/tags', 1], 'tags[]', 'must be a string'],
    [['add', '/title', 'a'], 'title', 'is not a list'],
    [['increment', '/title', 1], 'title', 'is not a number'],
    [['increment', '/votes', 0.5], 'votes', 'cannot be incremented by 0.5'],
  ])('refuses %j', (args, field, text) => {
    expect(check(args)).toEqual(refusal(field, text));
  });
});
