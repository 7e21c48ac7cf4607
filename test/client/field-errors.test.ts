import { CombinedGraphQLErrors } from '@apollo/client';
import { expect, test } from '@jest/globals';
import { fieldErrors } from '../../packages/client/src/react.ts';

const failure = (fields) =>
  new CombinedGraphQLErrors({ errors: [{ message: 'Refused.', extensions: { fields } }] });
const at = (...paths) => failure(paths.map((path) => ({ path, message: `about ${path}` })));

test.each([
  ['no error', undefined, {}],
  ['a network error', new TypeError('fetch failed'), {}],
  ['an error without fields', failure(undefined), {}],
  ['fields that have no messages', failure(['title', null]), {}],
  [
    'two fields',
    at('title', 'place.city'),
    { title: 'about title', 'place.city': 'about place.city' },
  ],
  [
    'elements of a list',
    at('tags[1]', 'tags[2]', 'ids[]'),
    { tags: 'about tags[1]', ids: 'about ids[]' },
  ],
  ['a field of an element', at('stops[1].zip'), { 'stops[1].zip': 'about stops[1].zip' }],
])('fieldErrors of %s', (_, error, expected) => expect(fieldErrors(error)).toEqual(expected));
