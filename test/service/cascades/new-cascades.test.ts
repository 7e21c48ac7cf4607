import { describe, expect, test } from '@jest/globals';
import { failure } from '../../graphql/models/push/support.ts';
import { boards, withCascades } from './support.ts';

const one = { level: 'ONE' };

describe('after a push that adds onDelete, a gateway that had the old settings', () => {
  const unlinked = boards().replaceAll(/, onDelete: \w+/g, '');
  const records = { Board: { a: {}, b: {} }, Card: { card: { boardId: 'a' } } };
  const cached = (sdl, body) =>
    withCascades(sdl, async (site) => {
      for (const name of Object.keys(records)) await site.at(1).keyspace(name);
      await body(site);
    });

  test('moves by consensus as soon as the cascade applies', () =>
    cached(unlinked, async (site) => {
      await site.fill(records);
      const pushing = site.at().push(boards());
      while (!(await site.at().keyspace('Card')).cascadesSinceMs) await site.settle(100);
      const { receipt } = await site.move('Card', 'card', 'b', one, 1);
      expect(receipt.level).toBe('LINEARIZABLE');
      await pushing;
    }));

  test('does not acknowledge a move that it began before the push', () =>
    cached(unlinked, async (site) => {
      await site.fill(records);
      // Its first call to a replica waits until the cascade applies.
      const pushing = site.settle(200).then(() => site.at().push(boards()));
      for (const replica of site.at(1).assembled.cluster.members) {
        const swap = replica.swap.bind(replica);
        replica.swap = (ref, ...rest) =>
          ref.key === 'card' ? pushing.then(() => swap(ref, ...rest)) : swap(ref, ...rest);
      }
      const moving = site.move('Card', 'card', 'b', { ...one, timeoutMs: 30_000 }, 1);
      expect(await failure(moving)).toMatchObject({ code: 'WRITE_UNCERTAIN' });
    }));

  test('creates a parent again without the children of a new model', () =>
    cached('type Board @model { id: ID! name: String }', async (site) => {
      await site.at().push(boards());
      for (const loop of site.loops) loop.stop();
      await site.fill(records);
      await site.delete('Board', 'a');
      await site.at(1).put('Board', 'a', {});
      expect(await site.keys('Card')).toEqual([]);
    }));

  test('finishes the push and starts its cascades if the pushing gateway dies while it waits', () =>
    cached(unlinked, async (site) => {
      await site.fill(records);
      site.at(1).schemas.startFinishing();
      site
        .at()
        .push(boards())
        .catch(() => undefined);
      await site.settle(3_000);
      expect(await site.at(1).keyspace('Card')).not.toHaveProperty('cascadesSinceMs');
      await site.kill(0);
      await site.settle(30_000);
      await site.delete('Board', 'a');
      await site.settle();
      expect(await site.keys('Card')).toEqual([]);
    }));

  test('could be cut off with a replica, so the push needs them all', () =>
    cached(unlinked, async (site) => {
      site.world.servers[2].crash();
      const before = await site.at().state();
      const { message } = await failure(site.at().push(boards()));
      expect(message).toMatch(/model "Card" needs every replica.* move/);
      expect(await site.at().state()).toEqual(before);
    }));
});
