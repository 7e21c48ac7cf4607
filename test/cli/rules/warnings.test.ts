import { expect, test } from '@jest/globals';
import { findLikelyMistakes } from '../../../src/app/cli/rules/warnings.ts';

test.each([
  ['u/{id}', "exists('members', id)", []],
  ['u/{id}', "exists('membres', id)", [/keyspace "membres", which does not exist/]],
  ['u/:id', undefined, [/write \{id\} to capture it/]],
  ['u/{id}', "exists('members', '{id}/' + auth.sub)", [/uses "\{id\}" as text/]],
])('%s when %s', (keys, when, expected) => {
  const warnings = findLikelyMistakes([{ keys, allow: ['READ'], when }], ['members']);
  expect(warnings).toEqual(expected.map((pattern) => expect.stringMatching(pattern)));
});
