import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { LogTails } from '../../../src/data/schemas/follower/log-tails.ts';
import { minuteMs, posts, withTriggers } from './support.ts';

afterEach(() => jest.restoreAllMocks());

const [merged, lww, strict] = [
  '@model',
  '@model(conflicts: LAST_WRITE_WINS)',
  '@model(minimumWriteLevel: LINEARIZABLE)',
];

/** Returns a handler that increments a record for as long as its title is "loop". */
function looping(write) {
  return ({ id, record }, context) =>
    record?.title === 'loop' && write(id, { title: 'loop', count: record.count + 1 }, context);
}

function upsert(options) {
  return (id, input, { models }) => models.Post.upsert(id, input, options);
}

function withKey(id, input, { models, idempotencyKey }) {
  return models.Post.update(id, input, { idempotencyKey });
}

function inTransaction(names) {
  return (id, input, { models, idempotencyKey }) =>
    models.transaction((tx) => names.map((name) => tx[name].upsert(id, input)), { idempotencyKey });
}

/** Shows each row of the logs once after each of these delays. */
function delayLogs(site, delaysMs) {
  const { read } = LogTails.prototype;
  const { clock } = site.at().assembled.deps;
  let held = [];
  jest.spyOn(LogTails.prototype, 'read').mockImplementation(async function (...args) {
    const batch = await read.apply(this, args);
    const nowMs = clock.monotonicMs();
    held.push(...delaysMs.map((delayMs) => ({ ...batch, atMs: nowMs + delayMs })));
    const due = held.filter(({ atMs }) => atMs <= nowMs);
    held = held.filter(({ atMs }) => atMs > nowMs);
    return { ...batch, changes: due.flatMap(({ changes }) => changes) };
  });
}

test('many outside writes are not a loop, although late logs show each after its call', () => {
  const Post = async ({ id, record: { title, count } }, { models }, site) => {
    if (title === `number ${count}`) return;
    await site.settle(200);
    await models.Post.update(id, { title: `number ${count}` });
  };
  return withTriggers({ Post }, async (site) => {
    delayLogs(site, [300]);
    await site.fill({ Post: { a: { count: 0 } } });
    for (let count = 1; count <= 60; count += 1) {
      await site.settle(100);
      const changes = [{ kind: 'set', path: '/count', value: `${count}` }];
      await site.at().store.update({ tenant: 't' }, { keyspace: 'Post', key: 'a', changes }, {});
    }
    await site.settle();
    expect(site.seen().at(-1)).toBe('a=number 60');
    expect((await site.series()).join()).not.toContain('LOOP');
  });
});

test.each([
  ['at ONE', merged, upsert({ consistency: 'ONE' })],
  ['by consensus', merged, upsert({ consistency: 'LINEARIZABLE' })],
  ['with an idempotency key', merged, withKey],
  ['with an idempotency key and last-write-wins', lww, withKey],
  ['in a batch', merged, (id, input, { models }) => models.Post.updateMany({ ids: [id] }, input)],
  ['in a transaction of one record', strict, inTransaction(['Post'])],
  ['in a transaction of two records', strict, inTransaction(['Post', 'Copy'])],
  [
    'without a context',
    merged,
    (key, input, { store }) => store.put({ keyspace: 'Post', key, value: input, overwrite: true }),
  ],
])('a loop of writes %s is stopped', (_, model, write) =>
  withTriggers(
    { Post: looping(write) },
    async (site) => {
      await site.put('a', 'loop');
      await site.settle(10_000);
      expect(site.calls).toHaveLength(16);
      expect(await site.jobs()).toMatchObject([{ obstacle: expect.stringMatching(/in a row/) }]);
    },
    { sdl: posts(model) },
  ),
);

describe.each([merged, lww])('a loop on %s', (model) => {
  const sdl = posts(model);
  const loop = looping(upsert());

  test.each([
    ['logged', 5_000],
    ['not logged', 60 * minuteMs],
  ])('ends with an expiry that is %s', (_, retireEveryMs) =>
    withTriggers(
      { Post: looping(upsert({ ttlSeconds: 20 })) },
      async (site) => {
        await site.put('a', 'loop');
        await site.settle(retireEveryMs < minuteMs ? 30_000 : 5.5 * minuteMs);
        expect([site.seen().slice(16), await site.jobs()]).toEqual([['a=null'], []]);
      },
      { sdl, retireEveryMs },
    ),
  );

  test('is stopped although slow logs repeat its earlier steps', () =>
    withTriggers(
      { Post: loop },
      async (site) => {
        delayLogs(site, [0, 300, 5_000]);
        await site.put('a', 'loop');
        await site.settle(15_000);
        expect(site.calls).toHaveLength(16);
      },
      { sdl },
    ));

  test('ends with a write from a gateway whose clock is behind', () =>
    withTriggers(
      { Post: loop },
      async (site) => {
        await site.put('a', 'loop');
        while (site.calls.length < 16) await site.settle(20);
        await site.settle(150);
        const other = 1 - site.calls[0].gateway;
        site.world.gateways[other].process.skewMs = -450;
        const request = { keyspace: 'Post', key: 'a', value: '{"title":"calm"}', overwrite: true };
        await site.at(other).store.put({ tenant: 't' }, request, {});
        await site.settle(5_000);
        expect([site.seen().slice(16), await site.jobs()]).toEqual([['a=calm'], []]);
      },
      { sdl },
    ));

  test.each([15, 16])('ends with a write that the read after call %i shows first', (calls) => {
    const Post = (change, context) =>
      change.record.title === 'calm' && change.record.count === null
        ? context.models.Post.update(change.id, { title: 'calm', count: 0 })
        : loop(change, context);
    const body = async (site) => {
      let calming;
      site.aroundReads(async (read) => {
        if (site.calls.length === calls) await (calming ??= site.put('a', 'calm'));
        return read();
      });
      await site.put('a', 'loop');
      await site.settle(10_000);
      expect(site.calls.at(-1).record).toMatchObject({ title: 'calm', count: 0 });
      expect(await site.jobs()).toEqual([]);
    };
    return withTriggers({ Post }, body, { sdl });
  });
});
