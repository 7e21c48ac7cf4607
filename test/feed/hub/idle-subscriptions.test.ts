import { expect, test } from '@jest/globals';
import { Hub } from '../../../src/data/feed/hub/hub.ts';
import { RecentChangesBatcher } from '../../../src/data/feed/hub/recent-changes-batcher.ts';
import type { Subscriber } from '../../../src/data/feed/hub/subscriber.ts';
import type {
  Change,
  ChangeSession,
  ChangeSource,
  RecentQuery,
} from '../../../src/replication/replica/change-source.ts';
import { silentLog } from '../../../src/base/runtime/log.ts';
import { systemRandom } from '../../../src/base/runtime/random.ts';
import { ManualClock } from '../../support/manual-clock.ts';
import { chain, changeOf } from '../support.ts';

const nowhere = { incarnation: 'i', seen: '1:1:' };
const heldBy = (...replicas: string[]) => ({ former: [], replicas, of: () => replicas });

/** A fake change log that counts its reads. */
class CountedLog implements ChangeSource {
  readonly id: string;
  readonly logged: Change[] = [];
  reads = 0;
  filtered = 0;
  isWoken = true;
  /** The arguments of each `listen` call. */
  readonly listenCalls: boolean[] = [];
  wake: () => void = () => undefined;

  constructor(id: string) {
    this.id = id;
  }

  open({ onWake }: { onWake?: (() => void) | undefined }): Promise<ChangeSession> {
    this.wake = () => {
      if (this.isWoken) onWake?.();
    };
    return Promise.resolve({
      head: () => Promise.resolve(nowhere),
      read: (position, { wanted = () => true }) => {
        this.reads += 1;
        const rows = this.logged.splice(0);
        this.filtered += rows.length;
        const changes = rows.filter(wanted);
        const next = rows.length === 0 ? position : { ...nowhere, seen: `${this.filtered}` };
        return Promise.resolve({ kind: 'page', changes, position: next, more: false } as const);
      },
      recent: () => Promise.resolve([]),
      since: () => Promise.resolve({ position: nowhere, isComplete: true }),
      listen: (isWoken) => {
        this.isWoken = isWoken;
        this.listenCalls.push(isWoken);
        return Promise.resolve();
      },
      close: () => undefined,
    });
  }

  trim(): Promise<number> {
    return Promise.resolve(0);
  }
}

async function pass(clock: ManualClock, ms: number): Promise<void> {
  for (let spentMs = 0; spentMs < ms; spentMs += 1) {
    clock.pass(1);
    await new Promise((resolve) => setImmediate(resolve));
  }
}

/** Measures the feed's work for 100 puts while `idle` subscriptions follow other keys. */
async function costBeside(idle: number): Promise<object> {
  const clock = new ManualClock();
  const [a, b] = [new CountedLog('a'), new CountedLog('b')];
  const hub = new Hub({
    clock,
    random: systemRandom,
    log: silentLog,
    maxQueuedCatchUps: 0,
    sources: () => [a, b],
  });
  let touched = 0;
  for (let index = 0; index < idle; index += 1) {
    const key = `quiet${index}`;
    const selector = { tenant: 't', storageName: 'k', key, from: key, to: `${key}\u0001` };
    const subscriber: Subscriber = {
      holders: heldBy('a', 'b'),
      onJoined: () => undefined,
      deliver: () => undefined,
      onGap: () => undefined,
      onTailLost() {},
      get selector() {
        touched += 1;
        return selector;
      },
    };
    hub.attach(subscriber);
  }
  await pass(clock, 10); // Let all subscribers join.
  const before = { touched, a: a.reads, b: b.reads };
  const [cell] = chain('r', ['v']);
  for (let index = 0; index < 100; index += 1) {
    a.logged.push(changeOf(`written${index}`, cell!));
    a.wake();
    await pass(clock, 4);
  }
  await pass(clock, 30);
  const woken = { a: a.reads - before.a, b: b.reads - before.b };
  hub.close();
  return { touched: touched - before.touched, filtered: a.filtered, woken };
}

test('a put costs the feed the same with 1 idle subscription as with 10,000', async () => {
  const beside = await costBeside(10_000);
  expect(beside).toEqual(await costBeside(1));
  // No subscriber is touched, and each change is filtered once. `maxIdleIntervalMs` limits reads of the written log to
  // one per 25 ms. The other log is never read, because the hub drops unwanted changes before ordering them.
  expect(beside).toMatchObject({ touched: 0, filtered: 100 });
  expect(beside).toMatchObject({ woken: { a: 19, b: 0 } });
});

/** Creates a hub that follows one key in one log, and records the deliveries. */
async function following(key: string) {
  const clock = new ManualClock();
  const log = new CountedLog('a');
  const hub = new Hub({
    clock,
    random: systemRandom,
    log: silentLog,
    maxQueuedCatchUps: 0,
    sources: () => [log],
  });
  const delivered: string[] = [];
  hub.attach({
    holders: heldBy('a'),
    selector: { tenant: 't', storageName: 'k', key, from: key, to: `${key}\u0001` },
    onJoined: () => undefined,
    deliver: (_, change) => void delivered.push(change.key),
    onGap: () => undefined,
    onTailLost() {},
  });
  await pass(clock, 10);
  const [cell] = chain('r', ['v']);
  const write = async (name: string, times: number, apartMs: number): Promise<void> => {
    for (let index = 0; index < times; index += 1) {
      log.logged.push(changeOf(name, cell!));
      log.wake();
      await pass(clock, apartMs);
    }
  };
  return { clock, log, hub, heard: delivered, write };
}

test('under a flood of irrelevant writes, the tail polls and delivers relevant changes within 25 ms', async () => {
  const { log, hub, heard: delivered, write } = await following('mine');
  await write('others', 200, 4);
  expect(log.listenCalls).toEqual([false]); // `WakePolicy` has switched to polling.
  const reads = log.reads;
  await write('others', 100, 4);
  expect(log.reads - reads).toBeLessThanOrEqual(17);
  for (let round = 0; round < 5; round += 1) {
    delivered.splice(0);
    await write('mine', 1, 28); // 25 ms plus a tick or two.
    expect(delivered).toEqual(['mine']);
    await write('others', 20, 4);
  }
  expect(log.listenCalls).toEqual([false]);
  hub.close();
});

test('after the flood, the tail listens again and keeps polling until writers notify it', async () => {
  const { clock, log, hub, heard: delivered, write } = await following('mine');
  await write('others', 200, 4);
  await pass(clock, 400);
  expect(log.listenCalls).toEqual([false, true]); // Covers `maxIdleReads`.
  log.isWoken = false; // Writers do not notify yet. Without `handoverMs` the change would take 500 ms.
  await write('mine', 1, 28);
  expect(delivered).toEqual(['mine']);
  log.isWoken = true;
  await pass(clock, 1_000);
  const reads = log.reads;
  await pass(clock, 5_000);
  expect(log.reads - reads).toBeLessThan(15); // One poll every 500 ms.
  await write('mine', 1, 8);
  expect(delivered).toEqual(['mine', 'mine']);
  hub.close();
});

test('the tail keeps listening while writes are rare or relevant', async () => {
  const rarely = await following('mine');
  await rarely.write('others', 40, 100);
  expect(rarely.log.listenCalls).toEqual([]); // Without `irrelevantWindowMs` it would poll 40 times per second instead of reading 10 times.
  const followed = await following('mine');
  await followed.write('mine', 200, 4);
  expect(followed.log.listenCalls).toEqual([]);
  expect(followed.heard.length).toBe(200);
  await followed.write('others', 100, 4);
  expect(followed.log.listenCalls).toEqual([false]);
  await followed.write('mine', 50, 4);
  expect(followed.log.listenCalls).toEqual([false, true]); // Without `maxRelevantReads` it would keep polling every 3 ms.
  for (const { hub } of [rarely, followed]) hub.close();
});

test('1,000 concurrent warm-up queries share one statement, and later ones share the next', async () => {
  const batchSizes: number[] = [];
  let answer: () => void = () => undefined;
  const session = {
    recent: async (args: readonly RecentQuery[]) => {
      batchSizes.push(args.length);
      await new Promise<void>((resolve) => (answer = resolve));
      return args.map(({ range }) => ({
        changes: [changeOf(range.from, chain('r', ['v'])[0]!)],
        complete: true,
      }));
    },
  } as unknown as ChangeSession;
  const batcher = new RecentChangesBatcher({
    clock: new ManualClock(),
    sideSession: () => Promise.resolve(session),
    dropSideSession: () => undefined,
  });
  const ask = (key: string) =>
    batcher.read('a', {
      position: nowhere,
      range: { tenant: 't', storageName: 'k', from: key, to: undefined },
      ageMs: 1,
    });
  const turn = () => new Promise((resolve) => setImmediate(resolve));
  const first = Array.from({ length: 1000 }, (_, index) => ask(`key${index}`));
  await turn();
  await turn();
  const second = [ask('late'), ask('later')];
  answer();
  await turn();
  await turn();
  answer();
  const keys = (await Promise.all([...first, ...second])).map(({ changes }) => changes[0]?.key);
  expect(keys).toEqual([
    ...Array.from({ length: 1000 }, (_, index) => `key${index}`),
    'late',
    'later',
  ]);
  expect(batchSizes).toEqual([1000, 2]);
});

test('a failed warm-up statement rejects its whole batch, and the next batch reconnects', async () => {
  let dropped = 0;
  const batcher = new RecentChangesBatcher({
    clock: new ManualClock(),
    sideSession: () => (dropped === 0 ? Promise.reject(new Error('away')) : Promise.resolve(well)),
    dropSideSession: () => (dropped += 1),
  });
  const well = {
    recent: () => Promise.resolve([{ changes: [], complete: true }]),
  } as unknown as ChangeSession;
  const range = { tenant: 't', storageName: 'k', from: 'key', to: undefined };
  const ask = () => batcher.read('a', { position: nowhere, range, ageMs: 1 });
  const results = await Promise.allSettled([ask(), ask()]);
  expect(results.map(({ status }) => status)).toEqual(['rejected', 'rejected']);
  expect(dropped).toBe(1);
  await expect(ask()).resolves.toEqual({ changes: [], complete: true });
});
