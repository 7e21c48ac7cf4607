import { expect, test } from '@jest/globals';
import { recentChanges } from '../../src/replication/replica/postgres/changes/recent-changes.ts';

/** Returns a truncated result: 100 of 300 changes to one key. */
function cut(statement: string, key: string): (string | number | boolean)[][] {
  const withXid = statement.endsWith('_keys') ? ['5'] : [];
  return Array.from({ length: 100 }, (_, nth) => [
    nth,
    't',
    'k',
    key,
    '[]',
    '{}',
    '',
    false,
    ...withXid,
    300,
  ]);
}

// Guard: `isOneKey` in `resolveGroup`. Without it, 1,000 queries for one hot key cause 1,999 log scans.
test('many queries for one hot key share a single log scan', async () => {
  const looks: string[] = [];
  const run = async ({ name }: { name: string }) => {
    looks.push(name);
    return cut(name, 'busy');
  };
  const range = { tenant: 't', storageName: 'k', key: 'busy', from: 'busy', to: 'busy\0' };
  const position = { incarnation: 'i', seen: '9:9:' };
  const asked = Array.from({ length: 1_000 }, () => ({ position, range, ageMs: 15_000 }));
  const told = await recentChanges(asked, run);
  expect(looks).toEqual(['quorate_changes_recent_keys']);
  for (const { changes, complete } of told) {
    expect(changes).toHaveLength(100);
    expect(complete).toBe(false);
  }
});

test('queries beyond the room of a call get an empty, incomplete result', async () => {
  const row = [1, 't', 'k', 'a', '[]'.padEnd(1_000), '{}', '', null, 1];
  const position = { incarnation: 'i', seen: '9:9:' };
  const query = () => ({
    position,
    range: { tenant: 't', storageName: 'k', from: '' },
    ageMs: 15_000,
  });
  const told = await recentChanges([query(), query(), query()], async () => [row], 2_000);
  expect(told.map(({ changes, complete }) => [changes.length, complete])).toEqual([
    [1, true],
    [1, true],
    [0, false],
  ]);
});
