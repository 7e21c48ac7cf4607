import { describe, expect, test } from '@jest/globals';
import { AntiEntropy } from '../simulation/world/anti-entropy.ts';
import { ada, admin, follow, withAccess } from './support.ts';

const rules = [{ keys: '**', allow: ['READ'], when: 'value.owner == auth.sub' }];

/** Ada's subscription has evicted a key. With one replica down, another then reports that key late. */
const afterLateReport = (args, owner, body) =>
  withAccess(
    async ({ world, here }) => {
      const [from, down, late] = world.servers;
      const put = async (key, name) => {
        await here.put(admin, key, { owner: name, list: 1 }, { overwrite: true });
        await world.sleep(8_000);
      };
      await here.index('byList', ['/list']);
      await world.sleep(3_000);
      const take = await follow(here, ada, args);
      late.crash();
      await put('x', owner);
      late.recover();
      await world.sleep(70_000);
      await put('other', 'bob');
      down.crash();
      take();
      const keyspace = await here.store.keyspace(admin, 'app');
      await new AntiEntropy(world).copy(keyspace, 'x', { from: from.id, to: late.id });
      await world.sleep(8_000);
      await body({ take, put });
    },
    { rules },
    {},
    { withoutHints: true, feed: () => ({ settings: { maxKeys: 1 } }) },
  );

describe.each([{}, { consistency: 'QUORUM' }, { index: 'byList', equal: ['1'] }])('%j', (args) => {
  test('a gap precedes a visible state that may be older', () =>
    afterLateReport(args, 'ada', ({ take }) => {
      expect(take().slice(0, 2)).toEqual(['gap', '+x']);
      expect(take.reasons[0]).toMatch(/^Older states/);
    }));

  test('a hidden key causes no gap until it becomes visible', () =>
    afterLateReport(args, 'bob', async ({ take, put }) => {
      await put('x', 'eve');
      await put('own', 'ada');
      expect(take()).toEqual(['+own']);
      await put('x', 'ada');
      expect(take().slice(0, 2)).toEqual(['gap', '+x']);
    }));
});
