import { expect, test } from '@jest/globals';
import { watch, withIndex } from '../live/support.ts';

test.each([{}, { index: null, equal: null }])(
  'bookmarks say whether enough replicas respond for the level: %j',
  (args) =>
    withIndex(
      async ({ world, here }) => {
        const levels = ['ONE', 'QUORUM', 'ALL'];
        const open = await Promise.all(
          levels.map((consistency) => watch(here, { ...args, consistency })),
        );
        const stalledAfter = async (replica, action) => {
          world.servers[replica][action]();
          await world.sleep(8_000);
          return levels.filter((_, at) => open[at].isStalled);
        };
        expect(await stalledAfter(0, 'crash')).toEqual(['ALL']);
        expect(await stalledAfter(1, 'crash')).toEqual(levels);
        const late = await watch(here, args);
        await world.sleep(10);
        expect(late.isStalled).toBe(true);
        expect(await stalledAfter(0, 'recover')).toEqual(['ALL']);
        expect(await stalledAfter(1, 'recover')).toEqual([]);
      },
      { settings: { bookmarkMs: 300_000 } },
    ),
);

test.each([
  [{ conflicts: 'MERGE' }, 'ONE', true],
  [{ conflicts: 'MERGE' }, 'QUORUM', false],
  [{ conflicts: 'LAST_WRITE_WINS' }, 'ONE', false],
  [{ replication: 'LEADER' }, 'ONE', false],
])('without two of five replicas, %j at %s is stalled: %s', (settings, consistency, isStalled) =>
  withIndex(
    async ({ world, here }) => {
      const open = await watch(here, { consistency });
      for (const server of world.servers.slice(3)) server.crash();
      await world.sleep(8_000);
      expect(open.isStalled).toBe(isStalled);
    },
    { replicas: 5, keyspace: { ...settings, replicationFactor: 5 } },
  ),
);
