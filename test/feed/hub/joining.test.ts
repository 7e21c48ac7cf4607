import { expect, test } from '@jest/globals';
import { Hub } from '../../../src/data/feed/hub/hub.ts';
import { silentLog } from '../../../src/base/runtime/log.ts';
import { seededRandom } from '../../../src/base/runtime/random.ts';
import { drained, ManualClock } from '../../support/manual-clock.ts';

/** Attaches a subscriber to a hub whose only replica is silent until `respond` is called. */
function attach() {
  const clock = new ManualClock();
  const position = { seen: '1:1:' };
  const session = {
    head: async () => position,
    read: async () => ({ kind: 'page', changes: [], more: false, position }),
    listen: async () => undefined,
    close: () => undefined,
  };
  const { promise: opening, resolve } = Promise.withResolvers();
  const sources = () => [{ id: 'replica-1', open: () => opening }];
  const random = seededRandom(1);
  const hub = new Hub({ clock, random, log: silentLog, sources, maxQueuedCatchUps: 1 });
  const selector = { tenant: 'acme', storageName: 'carts', from: '' };
  const subscriber = { selector, holders: { replicas: ['replica-1'], former: [] }, onJoined() {} };
  hub.attach(subscriber);
  return { clock, joined: hub.waitUntilJoined(subscriber, 3_000), respond: () => resolve(session) };
}

test('a subscriber gives up on a silent replica at its timeout', async () => {
  const { clock, joined } = attach();
  const startMs = clock.monotonicMs();
  expect(await clock.settled(joined)).toBe(0);
  expect(clock.monotonicMs() - startMs).toBe(3_000);
});

test('a stall of the gateway does not use up that timeout', async () => {
  const { clock, joined, respond } = attach();
  clock.pass(10_000);
  await drained();
  respond();
  expect(await clock.settled(joined)).toBe(1);
});
