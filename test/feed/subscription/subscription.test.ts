import { setImmediate } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { join } from '../../../src/replication/causality/cell.ts';
import { SeenKeys } from '../../../src/data/feed/dedup/seen-keys.ts';
import { FeedMemory } from '../../../src/data/feed/feed-memory.ts';
import { Subscription } from '../../../src/data/feed/subscription/subscription.ts';
import { chain, changeOf } from '../support.ts';

const [first, second] = chain('a', ['first', 'second'], 1000);

/** Starts a subscription to three replicas with empty logs. Every lookup fails. */
async function subscribed(need: number, options = {}) {
  const replicas = ['A', 'B', 'C'];
  const position = { incarnation: 'i', seen: '1:1:' };
  const clock = { nowMs: () => 10, monotonicMs: () => 0 };
  const bounds = { maxKeys: 10, maxChars: 1000, oldBeforeUs: 0 };
  const seen = new SeenKeys({
    join,
    need: need > 1 ? () => need : undefined,
    holders: () => replicas,
    ...bounds,
    ...clock,
  });
  const subscription = new Subscription({
    holders: { replicas, former: [] },
    hub: {
      attach: (subscriber) => replicas.forEach((replica) => subscriber.onJoined(replica, position)),
      waitUntilJoined: async () => replicas.length,
      sideSession: async () => ({}),
      recentChanges: { read: async () => ({ changes: [], complete: true }) },
      dispatchedPosition: () => undefined,
    },
    clock,
    selector: { tenant: 't', storageName: 'k', from: '' },
    seen,
    bookmarks: { schedule: () => undefined },
    epoch: () => 0,
    reachesEnough: () => true,
    limits: { queueEvents: 10, queueChars: 10_000, warmUpWindowMs: 5000, retentionMs: 5000 },
    toEvent: (events) => events,
    lookup: () => Promise.reject(new Error('no quorum')),
    ...options,
  });
  async function events() {
    await setImmediate();
    const events = [];
    while (subscription.queue.length > 0) events.push((await subscription.queue.next()).value);
    return events;
  }
  await subscription.start(100);
  await events();
  return { subscription, seen, told: events };
}

test('the horizon of a cursor covers a state that an early report helped to confirm', async () => {
  const { subscription, told: events } = await subscribed(2);
  subscription.deliver('A', changeOf('k', second), true);
  subscription.deliver('B', changeOf('k', second), false);
  expect(await events()).toMatchObject([{ kind: 'changed', cursor: { horizonUs: 1001 } }]);
});

test('queued reports whose lookups fail share one gap, and a later report gets another', async () => {
  const { subscription, seen, told: events } = await subscribed(1);
  seen.raiseHorizon(2000);
  subscription.deliver('A', changeOf('k', first, 1), false);
  subscription.deliver('A', changeOf('l', first, 2), false);
  expect(await events()).toMatchObject([{ kind: 'gap' }]);
  subscription.deliver('A', changeOf('m', first, 3), false);
  expect(await events()).toMatchObject([{ kind: 'gap' }]);
});

test('reports that wait behind a lookup count toward the memory of subscriptions', async () => {
  const memory = new FeedMemory(1_000_000);
  const { promise, reject } = Promise.withResolvers();
  const { subscription, seen, told } = await subscribed(1, { memory, lookup: () => promise });
  seen.raiseHorizon(2000);
  const [large] = chain('b', ['x'.repeat(10_000)], 1000);
  subscription.deliver('A', changeOf('k', first, 1), false);
  subscription.deliver('A', changeOf('l', large, 2), false);
  expect(memory.bytes).toBeGreaterThan(20_000);
  reject(new Error('no quorum'));
  await told();
  expect(memory.bytes).toBe(0);
});

test.each([
  [1, ['B', second], ['A', first]],
  [2, ['B', second], ['A', second], ['C', first]],
])('with %i required, a skipped state is reported after its successor', async (need, ...log) => {
  const { subscription, told: events } = await subscribed(need, { reportsSkipped: true });
  for (const [replica, cell] of log) subscription.deliver(replica, changeOf('k', cell), false);
  expect((await events()).slice(-2)).toMatchObject([
    { kind: 'changed', cell: second },
    { kind: 'left', key: 'k', skipped: first },
  ]);
});

test("a state is sent again after the gap of an incomplete lookup, because the client's read may miss it", async () => {
  const lookup = async () => ({ cell: first, isComplete: false });
  const { subscription, seen, told: events } = await subscribed(1, { lookup });
  // Only a subscription that has evicted a key can have sent a later state.
  for (let key = 0; key <= 10; key++) seen.recordRead(`${key}`, first);
  subscription.deliver('A', changeOf('k', second), false);
  seen.raiseHorizon(2000);
  subscription.deliver('A', changeOf('other', first, 2), false);
  expect((await events()).map(({ kind }) => kind)).toEqual(['changed', 'gap', 'changed']);
  subscription.deliver('B', changeOf('k', second), false);
  expect((await events()).at(-1)).toMatchObject({ key: 'k', cell: second });
});
