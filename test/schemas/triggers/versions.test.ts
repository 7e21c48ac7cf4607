import { expect, test } from '@jest/globals';
import { PI } from '../../../src/replication/causality/dot.ts';
import { versionOf } from '../../../src/data/schemas/triggers/versions.ts';

const copyAt = (actor, value) => ({
  dot: { actor, counter: 1 },
  writeId: 'w',
  writtenAtUs: 1,
  value,
});
const idOf = (...siblings) =>
  versionOf({ siblings, context: new Map(siblings.map(({ dot }) => [dot.actor, 1])) }, 0).id;

test('a write that is proposed again is the same state, but a new proposal', () => {
  const [first, second] = [1_000_000, 2_000_000].map((ballot) =>
    versionOf({ siblings: [copyAt(PI, '1')], context: new Map([[PI, ballot]]) }, 0),
  );
  expect(second.id).toBe(first.id);
  expect(second.proposal).not.toBe(first.proposal);
});

test('a second copy of a write is a new state only if it has another value', () => {
  const first = copyAt('b', '{"n":1}');
  expect(idOf(copyAt('a', '{"n":1}'), first)).toBe(idOf(first));
  expect(idOf(copyAt('a', '{"n":2}'), first)).not.toBe(idOf(first));
});
