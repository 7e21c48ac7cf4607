import { expect, test } from '@jest/globals';
import type { Connection } from '../../src/replication/replica/postgres/connection/connection.ts';
import { ChangeNotifier } from '../../src/replication/replica/postgres/changes/change-notifier.ts';
import { decodeNotices, noticeOf } from '../../src/replication/replica/write-notice.ts';
import { ManualClock } from '../support/manual-clock.ts';

/** Returns the notifications and listener checks in each second of steady writes. */
async function sentWhile(hasListener: (atMs: number) => boolean, seconds: number) {
  const clock = new ManualClock();
  const counts: { sent: number; asked: number }[] = [];
  let count = { sent: 0, asked: 0 };
  const notifier = new ChangeNotifier(clock, (wake) => {
    const [asks] = wake.values([undefined], {} as Connection) as [boolean];
    count.sent += 1;
    if (asks) count.asked += 1;
    const heard = hasListener(clock.monotonicMs());
    const [reply] = wake.replies([['', asks ? heard : null]], [undefined]);
    return Promise.resolve(reply as boolean | undefined);
  });
  for (let second = 0; second < seconds; second += 1) {
    for (let ms = 0; ms < 1_000; ms += 1) {
      notifier.schedule([{ key: 't\0k\0a' }]);
      clock.pass(1);
      await Promise.resolve();
      await Promise.resolve();
      await Promise.resolve();
    }
    counts.push(count);
    count = { sent: 0, asked: 0 };
  }
  notifier.stop();
  expect(clock.timers).toBe(0);
  return counts;
}

test('a notification lists each written key once, or none if they are too many', async () => {
  const clock = new ManualClock();
  const payloads = [];
  const notifier = new ChangeNotifier(clock, async (wake) => void payloads.push(wake.values()[1]));
  const names = Array.from({ length: 257 }, (_, nth) => `key ${nth}`);
  for (const keys of [['a', 'b', 'a'], names, names.slice(1)]) {
    notifier.schedule(keys.map((key) => ({ key: `t\0k\0${key}` })));
    clock.pass(10);
  }
  const notices = (keys) => keys.map((key) => noticeOf({ tenant: 't', storageName: 'k', key }));
  expect(payloads.map(decodeNotices)).toEqual([
    notices(['a', 'b']),
    undefined,
    notices(names.slice(1)),
  ]);
  expect(payloads[2].length).toBeLessThan(8_000);
});

test('notifies four times per second while there are no listeners', async () => {
  const [first, second] = await sentWhile(() => false, 2);
  expect(first!.sent).toBeLessThanOrEqual(6); // 100 without `#notBeforeMs`.
  expect(second!.sent).toBeLessThanOrEqual(5);
  expect(second!.sent).toBeGreaterThanOrEqual(3);
});

test('notifies a listener every 10 ms and checks for listeners once per second', async () => {
  const counts = await sentWhile((atMs) => atMs > 1_000, 4);
  expect(counts[1]!.sent).toBeGreaterThan(65);
  expect(counts[3]!.sent).toBeGreaterThan(80);
  expect(counts[3]!.asked).toBeLessThanOrEqual(2); // Every time without `#listenersUntilMs`.
});
