import { expect, test } from '@jest/globals';
import { rebase } from '../../packages/client/src/sync/json.ts';

test.each([
  ['different members', { a: 0, b: 0 }, { a: 1, b: 0 }, { a: 0, b: 1 }, { a: 1, b: 1 }],
  ['a removed member', { a: 0, b: 0 }, { b: 0 }, { a: 0, b: 1 }, { b: 1 }],
  ['a deletion beside a new member', { a: 0 }, undefined, { a: 0, b: 1 }, { b: 1 }],
  ['a reordered list beside an add', ['a', 'b'], ['b', 'a'], ['a', 'b', 'c'], ['b', 'a', 'c']],
  ['a duplicate that the other side added', ['a'], ['a', 'b'], ['a', 'a'], ['a', 'b', 'a']],
  ['an element that both removed', ['a', 'a', 'b'], ['a', 'b', 'c'], ['a'], ['a', 'c']],
])('rebase keeps both edits: %s', (_name, base, mine, theirs, merged) => {
  expect(rebase(base, mine, theirs)).toEqual(merged);
});
