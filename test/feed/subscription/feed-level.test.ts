import { expect, test } from '@jest/globals';
import { feedLevelOf } from '../../../src/data/feed/subscription/feed-level.ts';

const keyspace = { name: 'carts', minimumReadLevel: 'ONE' } as const;

test('the default level is the weakest that the keyspace and the caller allow', () => {
  expect(feedLevelOf(keyspace, {})).toBe('ONE');
  expect(feedLevelOf({ ...keyspace, minimumReadLevel: 'QUORUM' }, {})).toBe('QUORUM');
  expect(feedLevelOf(keyspace, { allowedLevels: ['SESSION', 'QUORUM', 'ALL'] })).toBe('QUORUM');
});

test('a disallowed level is rejected with the list of allowed levels', () => {
  const refused = { code: 'LEVEL_NOT_ALLOWED' };
  expect(() => feedLevelOf(keyspace, { allowedLevels: ['SESSION'] })).toThrow(
    expect.objectContaining(refused),
  );
  expect(() => feedLevelOf(keyspace, { consistency: 'ONE', allowedLevels: ['QUORUM'] })).toThrow(
    'Allowed levels: QUORUM.',
  );
});
