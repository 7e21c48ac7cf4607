import { afterEach, expect, jest, test } from '@jest/globals';
import { Causes } from '../../../src/data/schemas/triggers/causes.ts';
import { hang, many, minuteMs, withTriggers } from './support.ts';

afterEach(() => jest.restoreAllMocks());

test('a large backlog is stored in pages, which survive a takeover and are then removed', () => {
  const count = 1_700;
  const handled = [];
  return withTriggers({ Post: hang }, async (site) => {
    const pages = async () => [...(await site.stored().pages.list()).values()];
    await site.fill({ Post: many('post', count, () => ({})) });
    await site.settle(20_000);
    expect(await site.jobs()).toMatchObject([{ backlog: count, isBacklogExact: false }]);
    const { advice } = await site.at().store.health.status().checkHealth();
    expect(advice).toMatchObject([{ text: expect.stringContaining('of up to 1700 records') }]);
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

test('a record that has failed is retried while slow new calls keep starting', () => {
  const Post = async ({ id }, { attempt }, site) => {
    await site.settle(id === 'a' ? 9_000 : 6_000);
    if (id === 'a' && attempt === 1) throw new Error('once');
  };
  return withTriggers({ Post }, async (site) => {
    await site.put('a', 'first');
    for (let turn = 0; turn < 20; turn += 1) {
      await site.fill({ Post: many(`p${turn}-`, 28, () => ({})) });
      await site.settle(1_000);
    }
    expect(site.calls.filter(({ id }) => id === 'a')).toHaveLength(2);
  });
}, 120_000);

test('hanging calls of many models stay within the limit of the cluster', () => {
  const names = Array.from({ length: 20 }, (_, at) => `Model${at}`);
  const forEachModel = (value) => Object.fromEntries(names.map((name) => [name, value]));
  let [running, most] = [0, 0];
  const handler = (_change, { signal }) => {
    running += 1;
    most = Math.max(most, running);
    signal.addEventListener('abort', () => (running -= 1));
    return hang();
  };
  const body = async (site) => {
    await site.deploy({});
    await site.fill(forEachModel(many('p', 130, () => ({}))));
    await site.deploy(forEachModel(handler));
    await site.settle(48_000);
    expect(most).toBeGreaterThanOrEqual(2_048);
    expect(most).toBeLessThanOrEqual(2_048 + 2 * names.length);
  };
  const sdl = names.map((name) => `type ${name} @model { id: ID! title: String }`).join('\n');
  return withTriggers(forEachModel(handler), body, { sdl });
}, 120_000);
