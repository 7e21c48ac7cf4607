import { getEventListeners } from 'node:events';
import { expect, test } from '@jest/globals';
import { createTenantStore } from '../../../src/api/graphql/extensions/store/tenant-store.ts';
import { ada, bob, codeOf } from '../../access/support.ts';
import { app, withStore, writer } from './support.ts';

const subscription = { operation: 'subscription' };
const posts = { keyspace: 'app', prefix: 'posts/' };

const nextEntry = async (feed) => (await nextChange(feed)).entry;

async function nextChange(feed) {
  for (;;) {
    const { value } = await feed.next();
    if (value.__typename === 'EntryChanged') return value;
  }
}

test("a feed shows each user's own view, and asTenant shows everything", () =>
  withStore(async ({ start }) => {
    const [asAda, asBob] = [start(ada, subscription), start(bob, subscription)];
    const feeds = [asAda.store, asBob.store, asBob.asTenant()].map((store) => store.changes(posts));
    for (const feed of feeds) expect((await feed.next()).value.__typename).toBe('FeedBookmark');
    await asAda.store.put(app('posts/1', { value: { owner: 'ada', public: false } }));
    expect((await nextEntry(feeds[0])).value).toEqual({ owner: 'ada', public: false });
    const hidden = await nextChange(feeds[2]);
    expect([hidden.entry.key, hidden.session]).toEqual(['posts/1', expect.stringMatching(/^e\./)]);
    await asAda.store.put(app('posts/2', { value: { owner: 'ada', public: true } }));
    expect((await nextEntry(feeds[1])).key).toBe('posts/2');
  }));

test('the end of the operation releases a generator that waits for an event', () =>
  withStore(async ({ start, openFeeds, world }) => {
    const { store, end, signal } = start(ada, subscription);
    async function* resolver() {
      for await (const event of store.changes(posts)) if (event.entry) yield event;
    }
    const waiting = resolver().next();
    await world.sleep(2_000);
    expect(openFeeds.size).toBe(1);
    end();
    expect((await waiting).done).toBe(true);
    expect([openFeeds.size, getEventListeners(signal, 'abort').length]).toEqual([0, 0]);
  }));

test('a feed that is aborted before or while it opens holds nothing', () =>
  withStore(async ({ start, openFeeds, services }) => {
    const { store, end } = start(writer);
    const opening = store.changes(posts).next();
    end();
    expect((await opening).done).toBe(true);
    expect((await store.changes(posts).next()).done).toBe(true);
    expect([openFeeds.size, services.admission.longLivedCount]).toEqual([0, 0]);
  }));

test("feeds count as subscriptions, except the one that uses the operation's own slot", () =>
  withStore(
    async ({ start }) => {
      const { store, signal } = start(writer, subscription);
      const feeds = [1, 2, 3].map(() => store.changes(posts));
      const codes = [];
      for (const feed of feeds) codes.push(await codeOf(feed.next()));
      expect(codes).toEqual(['OK', 'OK', 'LIMIT_EXCEEDED']);
      for (const feed of feeds) await feed.return();
      expect(getEventListeners(signal, 'abort')).toEqual([]);
      for (const feed of [store.changes(posts), store.changes(posts)])
        expect(await codeOf(feed.next())).toBe('OK');
    },
    { subscriptions: 1 },
  ));

test('a refused feed is audited and holds nothing', () =>
  withStore(async ({ start, rejections, services }) => {
    const theirs = app('users/ada/cart');
    expect(await codeOf(start(bob, subscription).store.changes(theirs).next())).toBe('FORBIDDEN');
    expect(rejections).toMatchObject([{ action: 'Subscription.custom', outcome: 'FORBIDDEN' }]);
    expect(await codeOf(start(bob).store.changes(theirs).next())).toBe('FORBIDDEN');
    expect(services.admission.longLivedCount).toBe(0);
  }));

test('a long subscription accumulates no bytes, tokens or cached values', () =>
  withStore(async ({ start, services }) => {
    const { store, request } = start(writer, subscription);
    const other = start(writer).store;
    const feed = store.changes(app('a'));
    await feed.next();
    // Together the reads exceed the 16 MiB limit of one response.
    await other.put(app('large', { value: 'x'.repeat(200_000) }));
    for (let value = 0; value < 90; value += 1) {
      await other.put(app('a', { value, overwrite: true }));
      await nextEntry(feed);
      const reads = [store.get(app('a')), store.get(app('large'))];
      expect((await Promise.all(reads))[0].entry.value).toBe(value);
      expect(request.outgoing.sessions.length).toBeLessThanOrEqual(2);
    }
    expect(services.admission.budget.bytes).toBe(0);
  }));

test('outside a request, a feed resumes from a cursor and ends with its own signal', () =>
  withStore(async ({ services, openFeeds }) => {
    const store = createTenantStore(services, 't');
    let after;
    for await (const { cursor } of store.changes(posts)) {
      after = cursor;
      break;
    }
    await store.put(app('posts/1', { value: 1 }));
    const controller = new AbortController();
    const feed = store.changes({ ...posts, after, signal: controller.signal });
    expect((await nextEntry(feed)).value).toBe(1);
    expect([openFeeds.size, services.admission.longLivedCount]).toEqual([1, 1]);
    const waiting = feed.next();
    controller.abort();
    expect((await waiting).done).toBe(true);
    expect([openFeeds.size, services.admission.longLivedCount]).toEqual([0, 0]);
  }));
