import { expect, test } from '@jest/globals';
import { numberAt } from '../../packages/client/src/sync/json-pointer.ts';
import { withChanges } from '../../packages/client/src/sync/json.ts';

test.each([
  ['', 3, 4],
  ['', null, 1],
  ['/likes', { likes: 3, title: 'a' }, { likes: 4, title: 'a' }],
  ['/votes/yes', undefined, { votes: { yes: 1 } }],
  ['/a~1b/~0', { 'a/b': { '~': 1 } }, { 'a/b': { '~': 2 } }],
])('the number at "%s" is read and incremented as on the gateway', (path, document, after) => {
  expect(withChanges(document, [{ increment: { path } }])).toEqual(after);
  expect(numberAt(after, path)).toBe(numberAt(document, path) + 1);
});
