import { expect, test } from '@jest/globals';
import {
  fitToModel,
  messageWithCurrentNames,
  planRestore,
  revertCommand,
  toRestorable,
} from '../../console/src/restore/plan.ts';

const at = (second) => (second === null ? null : new Date(second * 1_000).toISOString());
const past = ([written, replaced, json = '1']) => ({
  replacedAt: at(replaced),
  version: { json, writtenAt: at(written), expiresAt: null },
});

test.each([
  [
    'a version that followed another',
    [
      [2, 3],
      [1, 2],
      [3, null],
    ],
    false,
  ],
  [
    'a version beside a later one',
    [
      [1, 3],
      [2, 3],
      [3, null],
    ],
    true,
  ],
  [
    'a version beside the current one',
    [
      [2, 3],
      [1, null],
    ],
    true,
  ],
  ['the current version', [[1, null]], undefined],
  [
    'a deletion',
    [
      [1, 2, null],
      [2, null],
    ],
    undefined,
  ],
])('concurrency is reported for %s', (_name, spans, expected) => {
  const all = spans.map(past);
  expect(toRestorable(all[0], all)?.wasConcurrent).toBe(expected);
});

test('a record loses removed fields, and gains the defaults that it must store', () => {
  const field = (name, defaultValue) => ({
    name,
    type: { kind: 'scalar', name: 'Int' },
    defaultValue,
  });
  const shape = {
    fields: [field('a'), field('b', '2'), field('c', '3')],
    objects: {},
    queriedDefaults: ['b'],
  };
  expect(fitToModel(shape, '{"a":9007199254740993,"gone":1}')).toBe('{"a":9007199254740993,"b":2}');
});

test.each([
  [{ stored: ['{"a":1,"b":2}'], json: '{"b":2,"c":3}' }, ['c', 'a']],
  [{ stored: ['1', '2'], json: '1' }, ['Version 1', 'Version 2']],
  [{ stored: [], json: '{}' }, ['Value']],
  [{ stored: ['1'], json: '1', expiresAt: 60 }, ['Expires']],
  [{ stored: ['1'], json: '1', storedExpiry: 60 }, ['Expires']],
  [{ stored: ['1'], json: '2', defaultTtlSeconds: 5 }, ['Value', 'Expires']],
  [
    { stored: ['1'], json: '1', storedExpiry: 61, expiresAt: 60 },
    'The key already has this value.',
  ],
  [{ stored: [], json: '1', expiresAt: 10 }, 'This version has expired, so it cannot be restored.'],
])('the plan for %j is %j', (given, expected) => {
  const { stored, json, expiresAt = null, storedExpiry = null, defaultTtlSeconds = null } = given;
  const siblings = stored.map((text) => ({ json: text, expiresAt: at(storedExpiry) }));
  const current = { exists: stored.length > 0, inConflict: stored.length > 1, siblings };
  const { obstacle, changes } = planRestore(
    { keyspace: { defaultTtlSeconds }, version: { expiresAt: at(expiresAt) }, json, current },
    10_000,
  );
  expect(obstacle ?? changes.map(({ label }) => label)).toEqual(expected);
});

test('the command names the last moment of the version, and quotes its key', () => {
  expect(revertCommand('Task', '-a $b', { replacedAt: at(2) })).toBe(
    "quorate restore --revert --to 1970-01-01T00:00:01.999Z --keyspace Task --key='-a $b'",
  );
});

const failing = (...paths) => ({
  field: paths[0],
  fields: paths.map((path) => ({ path, message: 'Too long.' })),
});

test.each([
  [failing('text', 'body'), 'Field "body": Too long. Field "title": Too long.'],
  [{ field: 'stops[2].text' }, 'Refused. The schema now calls that field "places[2].city".'],
  [failing('rank'), 'Refused.'],
  [{ field: 'rank.text' }, 'Refused.'],
  [{}, 'Refused.'],
])('an error with the details %j names fields as the schema does', (details, shown) => {
  const type = { kind: 'scalar', name: 'JSON' };
  const renamed = (name, current) => ({ name, apiNames: [current], type });
  const stops = { kind: 'list', item: { kind: 'object', name: 'Place' } };
  const shape = {
    fields: [
      renamed('text', 'body'),
      renamed('body', 'title'),
      { name: 'rank', type },
      { ...renamed('stops', 'places'), type: stops },
    ],
    objects: { Place: [renamed('text', 'city')] },
  };
  expect(messageWithCurrentNames(shape, { message: 'Refused.', details })).toBe(shown);
});
