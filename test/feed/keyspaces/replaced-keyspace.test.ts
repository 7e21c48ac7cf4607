import { expect, test } from '@jest/globals';
import { filterConflicts } from '../../../src/data/feed/conflicts.ts';
import { gapReasons } from '../../../src/data/feed/resume/replica-progress.ts';
import { caller, follow, put, simulated } from '../simulated.ts';

const gap = `gap: ${gapReasons['replaced']}`;
/** Virtual time in which every gateway notices a drop and reports it. */
const noticeMs = 12_000;

async function recreate({ store }, settings = {}) {
  await store.dropKeyspace(caller, 'k');
  await store.createKeyspace(caller, 'k', settings);
}

async function startRestore({ assembled: { directory } }) {
  await directory.drop('t', 'k');
  await directory.create('t', 'k', {}, { isRestored: true });
}

test.each([
  { consistency: 'ONE' },
  { consistency: 'QUORUM', key: 'a' },
  { consistency: 'ALL', prefix: 'a' },
])('a keyspace replaced through another gateway gives a gap, then its changes: %o', (args) =>
  simulated(async (world) => {
    const [here, there] = world.gateways;
    await world.createKeyspace('t', 'k', {});
    const { lines } = await follow(here, { keyspace: 'k', ...args });
    await put(there, 'k', 'a', 1);
    await world.sleep(1000);
    await recreate(there, { conflicts: 'LAST_WRITE_WINS' });
    await put(there, 'k', 'a', 2); // Before the subscriber's gateway notices the drop.
    await world.sleep(noticeMs);
    await put(there, 'k', 'a', 3);
    await world.sleep(1000);
    expect(lines).toEqual(['a=1', gap, 'a=2', 'a=3']);
    expect(here.feed.hub.subscriptionCount).toBe(1);
  }),
);

test('after the gap, no gateway serves the old keyspace from its cache', () =>
  simulated(async (world) => {
    const [here, there] = world.gateways;
    await world.createKeyspace('t', 'k', {});
    const { lines } = await follow(here, { keyspace: 'k' });
    await world.sleep(5000);
    await there.store.keyspace(caller, 'k');
    await recreate(here);
    while (lines.length === 0) await world.sleep(10);
    expect((await there.store.keyspace(caller, 'k')).storageName).toBe('k@2');
  }));

test('a dropped keyspace ends its subscriptions with an error, and leaves others alone', () =>
  simulated(async (world) => {
    const [here, there] = world.gateways;
    for (const name of ['k', 'other']) await world.createKeyspace('t', name, {});
    const dropped = await follow(here, { keyspace: 'k' });
    const other = await follow(here, { keyspace: 'other' });
    await there.store.dropKeyspace(caller, 'k');
    await world.sleep(noticeMs);
    expect([dropped.lines, other.lines]).toEqual([['KEYSPACE_NOT_FOUND'], []]);
    expect(here.feed.hub.subscriptionCount).toBe(1);
  }));

test('the gap waits until a restore has opened the keyspace', () =>
  simulated(async (world) => {
    const [here, there] = world.gateways;
    await world.createKeyspace('t', 'k', {});
    const { lines } = await follow(here, { keyspace: 'k' });
    await startRestore(there);
    await world.sleep(30_000);
    expect(lines).toEqual([]);
    await there.assembled.directory.open('t', 'k');
    await world.sleep(noticeMs);
    expect(lines).toEqual([gap]);
  }));

test('a long restore ends the subscription with a retryable error, and its cursor resumes with a gap', () =>
  simulated(async (world) => {
    const [here, there] = world.gateways;
    await world.createKeyspace('t', 'k', {});
    const first = await follow(here, { keyspace: 'k' });
    await startRestore(there);
    await world.sleep(60_000 + noticeMs);
    expect(first.lines).toEqual(['KEYSPACE_RESTORING']);
    await there.assembled.directory.open('t', 'k');
    const resumed = await follow(there, { keyspace: 'k', after: first.cursor });
    await world.sleep(1000);
    expect(resumed.lines).toEqual([gap]);
  }));

test('a cursor from before several drops resumes with a gap, but only for its own keys', () =>
  simulated(async (world) => {
    const [here] = world.gateways;
    await world.createKeyspace('t', 'k', {});
    const { cursor: after, events } = await follow(here, { keyspace: 'k', key: 'a' });
    await events.return();
    for (let drops = 0; drops < 3; drops++) await recreate(here);
    const resumed = await follow(here, { keyspace: 'k', key: 'a', after });
    await put(here, 'k', 'a', 1);
    await world.sleep(1000);
    expect(resumed.lines).toEqual([gap, 'a=1']);
    const again = await follow(here, { keyspace: 'k', key: 'a', after: resumed.cursor });
    await world.sleep(1000);
    expect(again.lines).not.toContain(gap);
    await expect(follow(here, { keyspace: 'k', key: 'b', after })).rejects.toMatchObject({
      code: 'BAD_USER_INPUT',
    });
  }));

test('a cursor of the new keyspace is accepted by a gateway that still caches the old one', () =>
  simulated(async (world) => {
    const [here, there] = world.gateways;
    await world.createKeyspace('t', 'k', {});
    await recreate(there);
    const { cursor: after } = await follow(there, { keyspace: 'k' });
    const { lines } = await follow(here, { keyspace: 'k', after });
    await put(there, 'k', 'a', 1);
    await world.sleep(noticeMs);
    expect(lines).toEqual([gap, gap, 'a=1']);
  }));

test("a conflicts subscription gets a gap and then the new keyspace's conflicts", () =>
  simulated(async (world) => {
    const [here, there] = world.gateways;
    await world.createKeyspace('t', 'k', {});
    for (const value of [1, 2]) await put(there, 'k', 'old', value);
    const { lines } = await follow(here, { keyspace: 'k', snapshot: true }, filterConflicts);
    await world.sleep(1000);
    await recreate(there);
    for (const value of [3, 4]) await put(there, 'k', 'new', value);
    await put(there, 'k', 'plain', 5);
    await world.sleep(noticeMs);
    expect(lines).toEqual(['old=1|2', gap, 'new=3|4']);
  }));

test('a snapshot that a drop interrupts is never reported as complete', () =>
  simulated(
    async (world) => {
      const [here] = world.gateways;
      await world.createKeyspace('t', 'k', {});
      const items = Array.from({ length: 101 }, (_, at) => ({ key: `k${at}`, value: '1' }));
      await here.store.putMany(caller, { keyspace: 'k', items }, {});
      const events = await here.feed.subscribe(caller, { keyspace: 'k', snapshot: true });
      await events.next();
      await events.next(); // The first page has been read, and the snapshot is now blocked on this subscriber.
      await recreate(here);
      let next = await events.next();
      while (next.value.__typename === 'EntryChanged') next = await events.next();
      expect(next.value).toMatchObject({ reason: gapReasons['replaced'] });
      expect((await events.next()).value.__typename).toBe('FeedBookmark');
    },
    { feed: () => ({ settings: { queueEvents: 10 } }) },
  ));

test('a successor that forbids the level ends the subscription', () =>
  simulated(async (world) => {
    const [here] = world.gateways;
    await world.createKeyspace('t', 'k', {});
    const { lines } = await follow(here, { keyspace: 'k', consistency: 'ONE' });
    await recreate(here, { minimumReadLevel: 'QUORUM' });
    await world.sleep(noticeMs);
    expect(lines).toEqual(['LEVEL_NOT_ALLOWED']);
  }));

test('events follow a changed resolve rule', () =>
  simulated(async (world) => {
    const [here, there] = world.gateways;
    await world.createKeyspace('t', 'k', {});
    const events = await here.feed.subscribe(caller, { keyspace: 'k' });
    await there.store.updateKeyspace(caller, 'k', { resolve: 'LARGEST' });
    await world.sleep(noticeMs);
    await put(there, 'k', 'a', 1);
    let next = await events.next();
    while (next.value.__typename !== 'EntryChanged') next = await events.next();
    expect(next.value.entry.keyspace.resolve).toBe('LARGEST');
  }));
