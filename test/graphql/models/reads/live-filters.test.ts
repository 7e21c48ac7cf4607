import { describe, expect, test } from '@jest/globals';
import { EventQueue } from '../../../../src/data/feed/subscription/event-queue.ts';
import { seededRandom } from '../../../../src/base/runtime/random.ts';
import { admin, compile, servicesOf, user } from '../support.ts';
import { sdl, task, withTasks } from './live-filters.ts';

const ada = user('ada');
const isOpen = '{ status: { ne: DONE } }';
const isOpenOnBoard = '{ boardId: { eq: "b1" }, status: { ne: DONE } }';
const isListed = '{ id: { in: ["open", "done", "new"] }, status: { ne: DONE } }';
const isOnLaunch = '{ board: { name: { eq: "Launch" } } }';
const hasBug = '{ comments: { some: { text: { eq: "bug" } } } }';
const done = (changes = {}) => task({ status: 'DONE', ...changes });

/** Starts with the tasks `open` and `done` on the board b1, which is named Launch. `step` returns a write's events. */
const withSubscriber = (request, body, options = {}) =>
  withTasks(async (models) => {
    const { write, watch, world } = models;
    await write('Board', 'b1', { name: 'Launch' });
    await write('Board', 'b2', { name: 'Other' });
    await write('Task', 'open', task());
    await write('Task', 'done', done());
    await write('Comment', 'c1', { taskId: 'open', text: 'bug' });
    // Later writes must not look like a repetition of these.
    await world.sleep(1_000);
    const subscriber = await watch(request);
    const settle = async () => {
      await world.sleep(2_600);
      return [...new Set(subscriber.take())].join(' ');
    };
    const step = (...args) => write(...args).then(settle);
    await body({ ...models, subscriber, settle, step });
  }, options);

const ownFields = [
  ['Task', 'done', done({ title: 'U' }), ''],
  ['Task', 'new', done(), ''],
  ['Task', 'new', null, ''],
  ['Task', 'open', done(), '-open'],
  ['Task', 'open', done({ title: 'U' }), ''],
  ['Task', 'done', task(), '+done'],
  ['Task', 'done', task({ title: 'U' }), '+done'],
  ['Task', 'done', null, '-done'],
];
const belongsTo = [
  ['Task', 'new', task({ boardId: 'b2' }), ''],
  ['Task', 'open', task({ boardId: 'b2' }), '-open'],
  ['Task', 'new', task(), '+new'],
  ['Board', 'b1', { name: 'Launch' }, ''],
  ['Board', 'b2', { name: 'Third' }, ''],
  ['Board', 'b2', { name: 'Launch' }, 'gap'],
  ['Task', 'open', task({ boardId: 'missing' }), '-open'],
  ['Board', 'b1', null, 'gap'],
];
const hasMany = [
  ['Comment', 'c2', { taskId: 'done', text: 'fine' }, ''],
  ['Comment', 'c1', { taskId: 'open', text: 'bug' }, ''],
  ['Task', 'done', task(), ''],
  ['Comment', 'c1', { taskId: 'done', text: 'bug' }, 'gap'],
  ['Task', 'done', done(), '+done'],
  ['Comment', 'c1', null, 'gap'],
];
const byIndex = { field: 'tasksByBoardChanged', args: 'boardId: "b1"', where: isOpen };

describe.each([
  ['an API key', admin],
  ['a USER', ada],
])('as %s', (_name, as) => {
  test.each([
    ['the whole model', { where: isOpen }, ownFields],
    ['an index range', { where: isOpenOnBoard }, ownFields],
    ['listed IDs', { where: isListed }, ownFields],
    [
      'an index subscription',
      byIndex,
      [...ownFields, ['Task', 'new', task({ boardId: 'b2' }), '']],
    ],
    ['a prefix', { where: isOpen, args: 'prefix: "n"' }, [['Task', 'done', task(), '']]],
    ['QUORUM', { where: isOpen, args: 'consistency: QUORUM' }, ownFields],
    ['@belongsTo', { where: isOnLaunch }, belongsTo],
    ['@hasMany', { where: hasBug }, hasMany],
  ])('a filter on %s sends only what changes its result', (_title, request, steps) =>
    withSubscriber({ ...request, as }, async ({ step }) => {
      const seen = [];
      for (const [model, id, value] of steps)
        seen.push([model, id, value, await step(model, id, value)]);
      expect(seen).toEqual(steps);
    }),
  );

  test.each([isOpen, isOpenOnBoard, isListed])('a snapshot of %s has only matches', (where) =>
    withSubscriber({ where, as, args: 'snapshot: true' }, async ({ settle, step }) => {
      expect(await settle()).toBe('+open');
      expect(await step('Task', 'open', done())).toBe('-open');
    }),
  );
});

test('hidden records cause no event and no gap, and hiding one makes it leave', () =>
  withSubscriber({ where: `{ or: [${isOnLaunch}, ${hasBug}] }`, as: ada }, async ({ step }) => {
    expect(await step('Task', 'secret', task({ title: 'hidden' }))).toBe('');
    expect(await step('Task', 'secret', null)).toBe('');
    expect(await step('Comment', 'c2', { taskId: 'done', text: 'hidden' })).toBe('');
    expect(await step('Task', 'open', task({ title: 'hidden' }))).toBe('-open');
  }));

test.each([
  [ada, ''],
  [admin, 'gap'],
])('a hidden related record that matches causes a gap only for an API key', (as, expected) =>
  withSubscriber({ where: '{ comments: { none: {} } }', as }, async ({ step }) => {
    expect(await step('Comment', 'c2', { taskId: 'done', text: 'hidden' })).toBe(expected);
  }),
);

test('a state that the feed skipped makes a record leave only if the USER could read it', () =>
  withTasks(async ({ world, write, watch, services }) => {
    const events = new EventQueue({ maxLength: 10, maxSize: Infinity }, () => undefined);
    const push = (event) => events.push({ create: () => event, size: 0 });
    const { assembled, feed } = world.gateways[0];
    const { cursor } = (await (await feed.subscribe(admin, { keyspace: 'Task' })).next()).value;
    push({ __typename: 'FeedBookmark', cursor });
    const scripted = { assembled, feed: { subscribe: async () => events } };
    services.changes = servicesOf(scripted).services.changes;
    const subscriber = await watch({ where: isOpen, as: ada });
    for (const title of ['hidden', 'visible']) {
      const { entry: skipped } = await write('Task', title, task({ title }));
      const { entry } = await write('Task', title, done({ title }));
      push({ __typename: 'EntryChanged', entry, cursor });
      push({ __typename: 'EntryLeft', key: title, skipped, cursor });
    }
    await world.sleep(500);
    expect(subscriber.take()).toEqual(['-visible']);
  }));

test('related changes cause a gap at most every two seconds, and one after the last', () =>
  withSubscriber({ where: isOnLaunch }, async ({ subscriber, write, world }) => {
    for (let round = 0; round < 40; round++) {
      await write('Board', 'b2', { name: round % 2 === 0 ? 'Other' : 'Launch' });
      await write('Board', 'b1', { name: round % 2 === 0 ? 'Launch' : 'Other' });
      await world.sleep(50);
    }
    await world.sleep(3_000);
    expect(subscriber.take().length).toBeLessThanOrEqual(5);
    expect(subscriber.list.size).toBe(0);
  }));

test('a resumed subscription reports what left, and unrelated changes end in one gap', () =>
  withSubscriber({ where: isOpen }, async ({ subscriber, write, settle, step }) => {
    await subscriber.disconnect();
    await write('Task', 'open', done());
    await subscriber.connect();
    expect(await settle()).toBe('-open');
    for (let index = 0; index < 130; index++) await write('Task', `other${index}`, done());
    expect((await settle()).split(' ').slice(-1)).toEqual(['gap']);
    expect(await step('Task', 'last', done())).toBe('');
  }));

test('the cursor of another filter starts with a gap, and an invalid one is refused', () =>
  withSubscriber({ where: isOpen }, async ({ subscriber, settle }) => {
    await subscriber.disconnect();
    subscriber.where = '{ status: { eq: DONE } }';
    await subscriber.connect();
    expect(await settle()).toBe('gap');
    expect([...subscriber.list.keys()]).toEqual(['done']);
    subscriber.cursor = 'nonsense';
    await expect(subscriber.connect()).rejects.toMatchObject({ code: 'BAD_USER_INPUT' });
  }));

test('dropping the index that the gateway chose causes a gap, and the subscription continues', () =>
  withSubscriber({ where: isOpenOnBoard }, async ({ store, settle, step }) => {
    await store.dropIndex(admin, { keyspace: 'Task', index: 'byBoard' });
    expect([await settle(), await settle()].join('')).toBe('gap');
    expect(await step('Task', 'done', task())).toBe('+done');
  }));

test('a push that changes the default of a filtered field causes a gap, and then applies', () => {
  let pushed = { version: 1, compiled: compile(sdl) };
  const body = async ({ step }) => {
    const withoutStatus = task({ status: undefined });
    expect(await step('Task', 'new', withoutStatus)).toBe('+new');
    pushed = { version: 2, compiled: compile(sdl.replace('value: "OPEN"', 'value: "DONE"')) };
    expect(await step('Task', 'done', done())).toBe('gap');
    expect(await step('Task', 'newer', withoutStatus)).toBe('');
  };
  const options = {
    schemas: { getFresh: () => pushed, cachedVersion: () => undefined },
    validatesWrites: false,
  };
  return withSubscriber({ where: isOpen }, body, options);
});

test('a record that time has revealed to a USER leaves', () => {
  const rule = `value.title != 'hidden' || now > timestamp(value.showAt)`;
  const schema = sdl
    .replace(`value.title != 'hidden'`, rule)
    .replace('title: String!', 'title: String! showAt: DateTime');
  const body = async ({ services, subscriber, step, settle }) => {
    const showAt = new Date(services.clock.nowMs() + 4_000).toISOString();
    expect(await step('Task', 'new', task({ title: 'hidden', showAt }))).toBe('');
    expect([await settle(), await settle()]).toContain('gap');
    expect([...subscriber.list.keys()]).toContain('new');
    expect(await step('Task', 'new', done({ title: 'hidden', showAt }))).toBe('-new');
  };
  return withSubscriber({ where: isOpen, as: ada }, body, { schema });
});

describe('after random writes and reconnects', () => {
  const filters = [
    isOpen,
    isOpenOnBoard,
    '{ boardId: { in: ["b0", "b1"] } }',
    '{ id: { in: ["t0", "t1", "t2"] }, not: { title: { eq: "A" } } }',
    isOnLaunch,
    `{ or: [{ status: { eq: DONE } }, ${hasBug}] }`,
    '{ comments: { none: {} }, board: { tasks: { some: { title: { eq: "A" } } } } }',
  ];

  /** Returns the filters whose subscribers differed from a fresh query once they had settled. */
  async function findWrongLists(seed, ignores) {
    const random = seededRandom(seed);
    const pick = (...values) => values[Math.floor(random.next() * values.length)];
    const id = (prefix) => prefix + pick(0, 1, 2, 3);
    const changes = {
      Task: () => ({
        title: pick('A', 'B', 'hidden'),
        status: pick('OPEN', 'DONE'),
        boardId: pick('b0', 'b1'),
      }),
      Board: () => ({ name: pick('Launch', 'Other', 'hidden') }),
      Comment: () => ({ taskId: id('t'), text: pick('bug', 'fine', 'hidden') }),
    };
    const wrong = new Set();
    await withTasks(async ({ write, watch, world }) => {
      const writeSome = async (count, models) => {
        for (let index = 0; index < count; index++) {
          const model = pick(...models);
          const key = model === 'Board' ? pick('b0', 'b1') : id(model[0].toLowerCase());
          await write(model, key, pick(1, 2, 3, 4, 5) === 1 ? null : changes[model]());
          await world.sleep(pick(0, 0, 20, 300));
        }
      };
      const all = ['Task', 'Task', 'Board', 'Comment'];
      await writeSome(15, all);
      const starting = [admin, ada].flatMap((as) =>
        filters.map((where) => {
          const args = pick('', 'consistency: QUORUM', 'snapshot: true');
          return watch({ where, as, args, ignores });
        }),
      );
      const [subscribers] = await Promise.all([Promise.all(starting), writeSome(6, all)]);
      for (const models of [['Task'], all, ['Task'], ['Board', 'Comment']]) {
        await world.sleep(600);
        const away = subscribers.filter(() => pick(true, false, false));
        await Promise.all(away.map((one) => one.disconnect()));
        await writeSome(4, models);
        await Promise.all([...away.map((one) => one.connect()), writeSome(6, models)]);
        await world.sleep(6_000);
        for (const one of subscribers) {
          const text = (list) => JSON.stringify([...list].sort());
          if (text(one.list) !== text(await one.query())) wrong.add(`${one.as.role} ${one.where}`);
        }
      }
    });
    return [...wrong];
  }

  test.each([1, 2, 3])('every list equals a fresh query (seed %i)', async (seed) => {
    expect(await findWrongLists(seed, [])).toEqual([]);
  });

  test.each(['TaskLeft', 'FeedGap'])(
    'control: a subscriber that ignores %s is wrong',
    async (type) => {
      expect(await findWrongLists(1, [type])).not.toEqual([]);
    },
  );
});

test.each(['BUI', 'build h', '猫'])(
  "a USER's search for %s follows the words of a record",
  (search) =>
    withSubscriber(
      { where: `{ title: { matches: "${search}" } }`, as: ada },
      async ({ step }) => {
        for (const [title, events] of [
          ['Fix it', ''],
          ['Buíld a house 小猫', '+open'],
          ['猫 builders build huts'.padEnd(100_000), '+open'],
          ['Rebuild', '-open'],
          ['Build huts 猫', '+open'],
          ['hidden', '-open'],
        ])
          expect(await step('Task', 'open', task({ title }))).toBe(events);
      },
      { schema: sdl.replace('title: String!', '$& @searchable') },
    ),
);
