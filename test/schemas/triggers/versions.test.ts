import { expect, test } from '@jest/globals';
import { versionOf } from '../../../src/data/schemas/triggers/versions.ts';

const copyAt = (actor, value) => ({
  dot: { actor, counter: 1 },
  writeId: 'w',
  writtenAtUs: 1,
  value,
});
const idOf = (...siblings) =>
  versionOf({ siblings, context: new Map(siblings.map(({ dot }) => [dot.actor, 1])) }, 0).id;

test('a second copy of a write is a new state only if it has another value', () => {
  const first = copyAt('b', '{"n":1}');
  expect(idOf(copyAt('a', '{"n":1}'), first)).toBe(idOf(first));
  expect(idOf(copyAt('a', '{"n":2}'), first)).not.toBe(idOf(first));
});
