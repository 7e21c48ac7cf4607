import { afterEach, expect, jest, test } from '@jest/globals';
import { Causes } from '../../../src/data/schemas/triggers/causes.ts';
import { doNothing, hang, many, minuteMs, posts, withTriggers } from './support.ts';

afterEach(() => jest.restoreAllMocks());

test('a large backlog is stored in pages, which survive a takeover and are then removed', () => {
  const count = 1_700;
  const handled = [];
  return withTriggers({ Post: hang }, async (site) => {
    const pages = async () => [...(await site.stored().pages.list()).values()];
    await site.fill({ Post: many('post', count, () => ({})) });
    await site.settle(20_000);
    expect(await site.jobs()).toMatchObject([{ backlog: count }]);
    expect((await pages()).map(({ tasks }) => tasks.length)).toContain(500);
    site.triggers = { Post: ({ id }) => handled.push(id) };
    await site.killAll();
    await site.settle(20_000);
    expect([handled.length, new Set(handled).size]).toEqual([count, count]);
    expect([await site.jobs(), await pages()]).toEqual([[], []]);
  });
}, 120_000);

test('more records than fit in memory hang, and hold up no others', () => {
  const Post = ({ id }, _context, site) => (id.startsWith('bad') ? hang() : site.settle(950));
  return withTriggers({ Post }, async (site) => {
    await site.fill({ Post: many('bad', 1_100, () => ({})) });
    await site.settle(3.2 * minuteMs);
    await site.fill({ Post: many('good', 600, () => ({})) });
    await site.settle(minuteMs);
    expect(new Set(site.calls.map(({ id }) => id)).size).toBe(1_700);
  });
}, 120_000);

test('records that fail within a second hold up no other', () => {
  const Post = async ({ id }, _context, site) => {
    if (id === 'good') return;
    await site.settle(900);
    throw new Error('down');
  };
  return withTriggers({ Post }, async (site) => {
    await site.fill({ Post: many('bad', 900, () => ({})) });
    await site.settle(40_000);
    await site.put('good', 'fine');
    await site.settle(1_000);
    expect(site.seen()).toContain('good=fine');
  });
}, 120_000);

test('stopped loops that were moved to a page leave the backlog after outside writes', () => {
  const Post = ({ id, record: { title, count } }, { models }) =>
    title === 'loop' && models.Post.upsert(id, { title, count: count + 1 });
  // To save time, every write of a handler counts as the last of its loop.
  const { depthOf } = Causes.prototype;
  jest.spyOn(Causes.prototype, 'depthOf').mockImplementation(function (...args) {
    return depthOf.apply(this, args) && 16;
  });
  return withTriggers({ Post }, async (site) => {
    await site.fill({ Post: many('p', 1_050, () => ({ title: 'loop' })) });
    await site.settle(6 * minuteMs);
    expect([site.calls.length, await site.jobs()]).toMatchObject([1_050, [{ backlog: 1_050 }]]);
    await site.fill({ Post: many('p', 1_050, () => ({ title: 'calm' })) });
    await site.settle(6 * minuteMs);
    expect([site.calls.length, await site.jobs()]).toEqual([2_100, []]);
  });
}, 120_000);

test.each(
  ['@model', '@model(conflicts: LAST_WRITE_WINS)'].flatMap((model) =>
    [1, 2, 3, 4].map((seed) => [model, seed]),
  ),
)(
  'the last call for each record of %s has its final state despite faults, with seed %i',
  (model, seed) => {
    let random;
    const handled = new Map();
    const Post = async ({ id, record }, { signal }, site) => {
      await site.settle(random.next() * 300);
      if (random.next() < 0.2) throw new Error('not now');
      if (signal.aborted) return;
      if (record) handled.set(id, { title: record.title });
      else handled.delete(id);
    };
    return withTriggers(
      { Post },
      async (site) => {
        const { world } = site;
        random = world.randomFor('test');
        const below = (count) => Math.floor(random.next() * count);
        const faults = [
          () => world.servers[below(3)].crash(),
          () => world.servers.forEach((server) => server.recover()),
          () => world.servers.forEach((server) => server.recover()),
          () => site.trimLogs(),
          () => site.kill(below(2)),
        ];
        world.startFaults();
        for (let turn = 0; turn < 80; turn += 1) {
          const key = `post${below(20)}`;
          const write = below(4) === 0 ? site.delete('Post', key) : site.put(key, `title ${turn}`);
          await write.catch(doNothing);
          if (below(4) === 0) await faults[below(faults.length)]();
          await site.settle(below(500));
        }
        world.stopFaults();
        await site.settle(120_000);
        // A copy, because the read may repair a record and so cause a call.
        expect(Object.fromEntries(handled)).toEqual(await site.records('Post'));
        expect(await site.jobs()).toEqual([]);
      },
      { seed, sdl: posts(model) },
    );
  },
  60_000,
);
