import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { RequestError } from '../../console/src/api/client.ts';
import { suggestPaths, toPath } from '../../console/src/indexes/field-paths.ts';
import { refusedInput } from '../../console/src/indexes/index-error.ts';
import { addPage, notVerified } from '../../console/src/indexes/verification.ts';
import { checkIndex } from '../../src/replication/indexing/definition.ts';

describe('suggested paths', () => {
  test('are the scalar fields of the sample, most frequent first', () => {
    const sample = ['{"a/b": 1, "tags": [{"id": 1}, {"id": 2}], "n": null}', '{"n": 2}', '"text"'];
    expect(suggestPaths(sample)).toEqual(['/n', '/a~1b', '/tags/*/id', '""']);
  });

  test('are all accepted by the gateway', () => {
    const stringUnit = fc.constantFrom(...'*~/a');
    fc.assert(
      fc.property(fc.json({ stringUnit }), (json) => {
        for (const path of suggestPaths([json]))
          expect(() => checkIndex({ name: 'a', fields: [toPath(path)] })).not.toThrow();
      }),
    );
  });

  test('are limited for wide and deep values', () => {
    const wide = Object.fromEntries(Array.from({ length: 5_000 }, (_, n) => [`m${n}`, n]));
    expect(suggestPaths([JSON.stringify(wide)])).toHaveLength(200);
    expect(suggestPaths([`${'{"a":'.repeat(400)}1${'}'.repeat(400)}`])).toEqual([]);
  });
});

function refusalOf(name, fields) {
  try {
    return checkIndex({ name, fields });
  } catch ({ code, message, details }) {
    return new RequestError(code, message, details);
  }
}

test.each([
  ['by owner', ['/a'], 'name'],
  ['a', ['owner', '/b'], 0],
  ['a', ['/a', '/b', '/a'], 2],
  ['a', ['/a/*', '/b/*', '/c'], 1],
  ['a', ['/a', `/${'x'.repeat(300)}`], 1],
  ['a', [], undefined],
])('a refusal is shown at the input that caused it (case %#)', (name, fields, input) => {
  expect(refusedInput(refusalOf(name, fields), fields)).toBe(input);
});

test('a verification adds up its pages, and lists a limited number of differences', () => {
  const differences = Array.from({ length: 70 }, (_, n) => ({ key: `k${n}` }));
  const unique = { violations: [{ key: 'a', existingKey: 'b' }], unclaimedKeys: ['c'] };
  const page = { checked: 500, differences, ...unique, uncheckedReplicas: ['r2'] };
  const first = addPage(notVerified, { ...page, hasNextPage: true, endCursor: 'next' });
  expect(first).toMatchObject({ after: 'next', isComplete: false });
  const last = { ...page, uncheckedReplicas: ['r3', 'r2'], hasNextPage: false, endCursor: null };
  expect(addPage(first, last)).toMatchObject({
    checked: 1_000,
    differenceCount: 144,
    differences: { length: 100 },
    uncheckedReplicas: ['r2', 'r3'],
    isComplete: true,
  });
});
