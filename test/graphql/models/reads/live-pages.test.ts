import { describe, expect, test } from '@jest/globals';
import { StoreError } from '../../../../src/base/errors.ts';
import { seededRandom } from '../../../../src/base/runtime/random.ts';
import { Admission } from '../../../../src/security/quotas/admission.ts';
import { admin, user } from '../support.ts';
import { sdl, task, withTasks } from './live-filters.ts';

const ada = user('ada');
const onBoard = '{ boardId: { eq: "b1" } }';
const isOpen = '{ boardId: { eq: "b1" }, status: { ne: DONE } }';
const isOnLaunch = '{ board: { name: { eq: "Launch" } } }';
const byValue = "value.title != 'hidden'";
const byBoard = "get('Board', value.boardId).name != 'hidden'";
const byTime = '(!has(value.from) || value.from <= now) && (!has(value.to) || now < value.to)';

const schemaOf = (ofTask, ofBoard = 'true') =>
  sdl
    .replace("value.name != 'hidden'", ofBoard)
    .replace(byValue, ofTask)
    .replace('fields: ["boardId"]', 'fields: ["boardId", "title"]')
    .replaceAll(/(title|name): String!/g, '$& from: DateTime to: DateTime');

const pageOf = (size, isBackward = false) => ({
  window: { size, isBackward, orderBy: [{ title: 'ASC' }] },
  page: `${isBackward ? 'last' : 'first'}: ${size}, orderBy: [{ title: ASC }]`,
});

/** Returns a function that takes the number of rows that the scans of a subscriber and its rules have returned. */
function countRows({ gateways: [{ assembled }] }, services) {
  let rows = 0;
  for (const [store, method] of [
    [services.store, 'scan'],
    [assembled.store, 'find'],
    [assembled.store, 'range'],
  ]) {
    const read = store[method];
    store[method] = async (...args) => {
      const result = await read(...args);
      for (const { edges = [] } of result.pages ?? [result]) rows += edges.length;
      return result;
    };
  }
  return () => [rows, (rows = 0)][0];
}

test.each([
  ['a board', byBoard, { where: onBoard }, [0, 0]],
  ['two boards', byBoard, { where: '{ boardId: { in: ["b0", "b1"] } }' }, [0, 0]],
  ["a user's own records", 'value.boardId == auth.sub', { where: '{}', as: user('b1') }, [0, 0]],
  ['a filtered page', byBoard, { where: isOpen, ...pageOf(10) }, [11, 220]],
  ['a page under a rule on values', byValue, { where: onBoard, ...pageOf(10) }, [11, 220]],
  ['a page under a timed rule', byTime, { where: onBoard, ...pageOf(10) }, [11, 220]],
  ['control: a filter without a window', byBoard, { where: isOpen }, [400, Infinity]],
])('the reads that open %s, and other writes cause nothing', (_, rule, request, [min, max]) =>
  withTasks(
    async ({ world, services, store, write, watch }) => {
      for (const id of ['b0', 'b1', 'b2']) await write('Board', id, { name: 'Launch' });
      const value = JSON.stringify(task());
      const items = Array.from({ length: 400 }, (_item, n) => ({ key: `t${n}`, value }));
      await store.putMany(admin, { keyspace: 'Task', items }, {});
      await world.sleep(2_000);
      const takeRows = countRows(world, services);
      const subscriber = await watch({ as: ada, args: 'consistency: QUORUM', ...request });
      const rows = takeRows();
      expect(Math.min(max, Math.max(min, rows))).toBe(rows);
      await write('Task', 'other', task({ boardId: 'b2' }));
      await write('Task', 'other', null);
      await write('Board', 'b1', { name: 'Renamed' });
      await world.sleep(12_000);
      expect([subscriber.take(), takeRows()]).toEqual([[], 0]);
      await write('Task', 't0', task({ boardId: 'b2' }));
      await world.sleep(1_000);
      expect(subscriber.take()).toContain('-t0');
    },
    { schema: schemaOf(rule) },
  ),
);

describe('a page that is read again after each departure', () => {
  /** Returns the records that a subscriber kept after they had left, and the events that named a hidden one. */
  async function findFaults(rule, windowOf) {
    const random = seededRandom(1);
    const pick = (values) => values[Math.floor(random.next() * values.length)];
    const faults = [];
    const body = async ({ world, write, watch }) => {
      await write('Board', 'b1', { name: 'Launch' });
      for (let n = 0; n < 70; n++) await write('Task', `t${n}`, task({ title: `M${n}` }));
      for (const isBackward of [false, true]) {
        const { page, window } = pageOf(4, isBackward);
        const one = await watch({ as: ada, where: isOpen, page, window: windowOf(window) });
        for (let round = 0; round < 6; round++) {
          const id = pick([...(one.list = await one.query()).keys()]);
          const moved = task({ title: isBackward ? 'A' : 'Z' });
          const leaving = [null, task({ status: 'DONE' }), task({ title: 'hidden' })];
          await write('Task', id, round < 3 ? moved : pick(leaving));
          await write('Task', 'secret', pick([null, task({ title: 'hidden' })]));
          await world.sleep(2_500);
          if (round >= 3 && one.list.has(id)) faults.push(id);
        }
        faults.push(...one.take().filter((line) => line.includes('secret')));
        await write('Task', 'secret', task({ title: 'hidden' }));
        await world.sleep(2_500);
        faults.push(...one.take());
      }
    };
    await withTasks(body, { schema: schemaOf(rule) });
    return faults;
  }

  test.each([byValue, `${byValue} && ${byBoard}`])('stays right under %s', async (rule) => {
    expect(await findFaults(rule, (window) => window)).toEqual([]);
  });

  test('control: it does not with the window of the other end', async () => {
    const reversed = (window) => ({ ...window, isBackward: !window.isBackward });
    expect(await findFaults(byValue, reversed)).not.toEqual([]);
  });
});

const byTimeOfBoard = byTime.replaceAll('value.', "get('Board', value.boardId).");

test.each([
  ['a list', schemaOf(byTime), { where: '{}' }],
  ['a record', schemaOf(byTime), { where: '{ id: { eq: "t" } }' }],
  ['a page', schemaOf(byTime), { where: isOpen, ...pageOf(1) }],
  ['a filter on a relation', schemaOf(byTime), { where: isOnLaunch }],
  ['a related record', schemaOf('true', byTime), { where: isOnLaunch }],
  ['the lookup of a row', schemaOf(byTimeOfBoard), { where: '{}' }],
  ['the lookup of a query', schemaOf(byTimeOfBoard), { where: onBoard }],
])('the time reveals and hides %s', (_, schema, request) =>
  withTasks(
    async ({ world, services, write, watch }) => {
      const inMs = (ms) => new Date(services.clock.nowMs() + ms).toISOString();
      const times = { from: inMs(20_000), to: inMs(40_000) };
      await write('Board', 'b1', { name: 'Launch', ...times });
      await write('Task', 't', task({ title: 'A', ...times }));
      for (const id of ['u', 'v', 'w']) await write('Task', id, task());
      const subscriber = await watch({ as: ada, ...request });
      await world.sleep(15_000);
      expect([subscriber.list.has('t'), subscriber.take()]).toEqual([false, []]);
      // The subscriber reads from a gateway whose clock is behind, so it needs the second gap.
      await world.sleep(9_000);
      expect(subscriber.list.has('t')).toBe(true);
      await world.sleep(20_000);
      expect(subscriber.list.has('t')).toBe(false);
    },
    { schema },
  ),
);

test('a subscription leaves the index that the rules chose when they change', () =>
  withTasks(
    async ({ world, write, watch }) => {
      const subscriber = await watch({ as: user('b1'), where: '{}' });
      const rules = [{ keys: '**', allow: ['READ'] }];
      await world.gateways[0].assembled.directory.changeForPush('t', 'Task', (old) => ({
        ...old,
        settings: { ...old.settings, rules },
      }));
      await world.sleep(8_000);
      await write('Task', 'other', task({ boardId: 'b2' }));
      await world.sleep(1_000);
      expect([...new Set(subscriber.take())]).toEqual(['gap', '+other']);
    },
    { schema: schemaOf('value.boardId == auth.sub') },
  ));

test('each condition on a relation takes one subscription of the quota until it ends', () =>
  withTasks(async ({ services, watch }) => {
    const quotaOf = () => ({ userSubscriptions: 3 });
    const admission = (services.admission = new Admission({ clock: services.clock, quotaOf }));
    const request = { as: ada, where: '{ board: { tasks: { some: {} } } }' };
    const first = await watch(request);
    await expect(watch(request)).rejects.toMatchObject({ code: 'LIMIT_EXCEEDED' });
    expect(admission.longLivedCount).toBe(2);
    await first.disconnect();
    expect(admission.longLivedCount).toBe(0);
  }));

test("a page under a timed rule reads only the user's own records", () =>
  withTasks(
    async ({ world, services, store, write, watch }) => {
      const value = JSON.stringify(task());
      const items = Array.from({ length: 100 }, (_item, n) => ({ key: `t${n}`, value }));
      await store.putMany(admin, { keyspace: 'Task', items }, {});
      await write('Task', 'z', task({ boardId: 'ada' }));
      const takeRows = countRows(world, services);
      const { list } = await watch({ as: ada, where: '{}', window: { size: 10 } });
      expect([[...list.keys()], takeRows()]).toEqual([['z'], 1]);
    },
    { schema: schemaOf(`value.boardId == auth.sub && ${byTime}`) },
  ));

test.each([byValue, `${byValue} && ${byBoard}`])(
  'a filter on a relation whose query fails reveals no hidden write under %s',
  (rule) =>
    withTasks(
      async ({ world, services, write, watch }) => {
        await write('Board', 'b1', { name: 'Launch' });
        for (const id of ['t', 'u']) await write('Task', id, task());
        const { scan } = services.store;
        services.store.scan = () => Promise.reject(new StoreError('LIMIT_EXCEEDED', 'Too many.'));
        const subscriber = await watch({ as: ada, where: isOnLaunch });
        services.store.scan = scan;
        await write('Task', 'secret', task({ title: 'hidden' }));
        await write('Board', 'secret', { name: 'hidden' });
        await world.sleep(3_000);
        expect(subscriber.take()).toEqual([]);
        await write('Task', 't', task({ title: 'hidden' }));
        await write('Task', 'u', null);
        await world.sleep(3_000);
        expect(subscriber.list.size).toBe(0);
      },
      { schema: schemaOf(rule, "value.name != 'hidden'") },
    ),
);

/** Adds tasks that need more lookups than a view keeps. They sort before the others. */
async function exceedLookups(store) {
  for (const part of 'abc') {
    const items = Array.from({ length: 340 }, (_item, n) => ({
      key: part + n,
      value: JSON.stringify(task({ boardId: part + n, title: 'A' })),
    }));
    await store.putMany(admin, { keyspace: 'Task', items }, {});
  }
}

test('a record that the time has revealed beyond the scan leaves without a gap', () =>
  withTasks(
    async ({ world, services, store, write, watch }) => {
      await exceedLookups(store);
      await write('Board', 'b', { name: 'Launch' });
      const from = new Date(services.clock.nowMs() + 8_000).toISOString();
      await write('Task', 't', task({ boardId: 'b', from }));
      await world.sleep(3_000);
      const subscriber = await watch({ as: ada, where: '{}', args: 'consistency: QUORUM' });
      // Such a view gets two gaps when the feed of its lookups starts.
      await world.sleep(4_000);
      expect([subscriber.list.has('t'), subscriber.take()]).toEqual([false, ['gap', 'gap']]);
      await world.sleep(10_000);
      expect([subscriber.list.has('t'), subscriber.take()]).toEqual([true, ['gap']]);
      await write('Task', 't', null);
      await world.sleep(1_000);
      expect(subscriber.take()).toEqual(['-t']);
    },
    { schema: schemaOf(`${byBoard} && ${byTime}`) },
  ));

test("a scan that reaches its limit continues in the rules' index, and so needs no gaps", () =>
  withTasks(
    async ({ world, store, write, watch }) => {
      await exceedLookups(store);
      await write('Board', 'ada', { name: 'Launch' });
      await write('Task', 't', task({ boardId: 'ada' }));
      const subscriber = await watch({ as: ada, where: '{ boardId: { gte: "a" } }' });
      await write('Board', 'other', { name: 'Launch' });
      await world.sleep(12_000);
      expect([[...subscriber.list.keys()], subscriber.take()]).toEqual([['t'], []]);
    },
    { schema: schemaOf(`${byBoard} && value.boardId == auth.sub && ${byTime}`) },
  ));

test('a window does not count a record in conflict at the place of its other version', () =>
  withTasks(
    async ({ world, put, write, watch }) => {
      await write('Task', 't', task());
      for (const id of ['u', 'v'])
        for (const title of 'AZ') await put('Task', id, task({ title }), { overwrite: false });
      await world.sleep(2_000);
      const subscriber = await watch({ as: ada, where: onBoard, ...pageOf(1) });
      expect([...subscriber.list.keys()]).toEqual(['t']);
      await write('Task', 't', task({ boardId: 'b2' }));
      await world.sleep(3_000);
      expect([...subscriber.list.keys()]).toEqual(['u']);
    },
    { schema: schemaOf(byTime).replace('Task @model', '$&(conflicts: SIBLINGS)') },
  ));
