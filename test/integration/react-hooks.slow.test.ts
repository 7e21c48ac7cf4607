import { ApolloClient, ApolloLink, HttpLink, InMemoryCache, Observable } from '@apollo/client';
import { GraphQLWsLink } from '@apollo/client/link/subscriptions';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { createClient } from 'graphql-ws';
import { WebSocket } from 'ws';
import {
  possibleTypes,
  quorateLink,
  typePolicies,
} from '../../packages/client/src/quorate-link.ts';
import {
  useCompareAndSet,
  useCounter,
  useEntry,
  useOutbox,
  usePresence,
  useRange,
} from '../../packages/client/src/react.ts';
import { renderHook, type MountedHook } from '../support/react.ts';
import { startRealEdge, type RealEdge } from '../support/real-edge.ts';
import { eventually } from '../support/store.ts';

/** Two React pages, each with a separate gateway, over the same three Postgres replicas. */
let edge: RealEdge;
let pages: readonly Page[] = [];
const mounted: MountedHook<unknown>[] = [];

beforeAll(async () => {
  const keyspaces = [
    { tenant: 'demo', name: 'demo' },
    { tenant: 'demo', name: 'lists', conflicts: 'MERGE' as const },
  ];
  edge = await startRealEdge({ keyspaces }, { shared: true });
  await eventually(() => write(edge.url), 60_000);
  const other = await edge.another();
  await eventually(() => write(other.url), 60_000);
  pages = [openPage(edge), openPage(other)];
}, 150_000);
afterAll(async () => {
  for (const { close } of mounted) close();
  for (const { close } of pages) close();
  await edge?.close();
}, 30_000);

async function write(url: string): Promise<void> {
  const query =
    'mutation { put(keyspace: "demo", key: "ready", value: 1, consistency: ALL) { writeId } }';
  const headers = { 'content-type': 'application/json' };
  const answer = await fetch(url, { method: 'POST', headers, body: JSON.stringify({ query }) });
  const { errors } = (await answer.json()) as { errors?: unknown };
  if (errors) throw new Error(JSON.stringify(errors));
}

type Page = ReturnType<typeof openPage>;
function openPage(
  { url, socketUrl }: { url: string; socketUrl: string },
  resume = {},
  through = fetch,
) {
  const sockets = createClient({ url: socketUrl, webSocketImpl: WebSocket, retryAttempts: 0 });
  const page = { isUnavailable: false };
  const away = new ApolloLink((operation, forward) =>
    page.isUnavailable
      ? new Observable((observer) => observer.error(new TypeError('fetch failed')))
      : forward(operation),
  );
  const sending = ApolloLink.split(
    ({ operationType }) => operationType.valueOf() === 'subscription',
    new GraphQLWsLink(sockets),
    new HttpLink({ uri: url, fetch: through }),
  );
  const client = new ApolloClient({
    link: quorateLink(away.concat(sending), { resume }),
    cache: new InMemoryCache({ typePolicies, possibleTypes }),
  });
  return Object.assign(page, { client, close: () => void (client.stop(), sockets.dispose()) });
}

function show<T>(page: Page | undefined, hook: () => T): MountedHook<T> {
  const shown = renderHook(page!.client, hook);
  mounted.push(shown);
  return shown;
}

/** Waits until `check` passes. */
const until = (check: () => void): Promise<void> => eventually(async () => check(), 30_000);

test("useEntry: one page shows and replaces another page's value without a conflict", async () => {
  const [one, two] = pages.map((page) => show(page, () => useEntry<string>('demo', 'title')));
  await until(() => expect([one!.now.loading, two!.now.loading]).toEqual([false, false]));
  expect(one!.now).toMatchObject({ value: undefined, exists: false, error: undefined });
  expect(await one!.now.set('first')).toBe(true);
  await until(() => expect(two!.now.value).toBe('first'));
  expect(await two!.now.set((value) => `${value}, second`)).toBe(true);
  await until(() => expect(one!.now).toMatchObject({ value: 'first, second', inConflict: false }));
  expect(await one!.now.remove()).toBe(true);
  await until(() => expect(two!.now.exists).toBe(false));
});

test('useEntry: rapid writes are shown immediately and leave one version', async () => {
  const [one, two] = pages.map((page) => show(page, () => useEntry<number>('demo', 'typed')));
  await one!.now.set(0);
  await until(() => expect([one!.now.value, two!.now.value]).toEqual([0, 0]));
  const writes = [1, 2, 3, 4, 5].map((value) => one!.now.set(value));
  await Promise.resolve();
  let shownFirst: unknown;
  await until(() => {
    shownFirst ??= one!.now.value === 0 ? undefined : one!.now.value;
    expect(shownFirst).toBeDefined();
  });
  expect(shownFirst).toBe(5);
  expect(await Promise.all(writes)).toEqual([true, true, true, true, true]);
  await until(() => expect(two!.now).toMatchObject({ value: 5, inConflict: false }));
  expect(one!.now).toMatchObject({ value: 5, inConflict: false });
});

test('useEntry: concurrent writes leave both values, and the next write resolves them', async () => {
  const [one, two] = pages.map((page) => show(page, () => useEntry<string>('demo', 'disputed')));
  await one!.now.set('old');
  await until(() => expect([one!.now.value, two!.now.value]).toEqual(['old', 'old']));
  await Promise.all([one!.now.set('mine'), two!.now.set('yours')]);
  for (const page of [one!, two!])
    await until(() => {
      expect(page.now).toMatchObject({ inConflict: true, value: undefined });
      expect(page.now.siblings.map(({ value }) => value).toSorted()).toEqual(['mine', 'yours']);
    });
  await one!.now.set((_, siblings) =>
    siblings
      .map(({ value }) => value)
      .toSorted()
      .join(' and '),
  );
  await until(() => expect(two!.now).toMatchObject({ value: 'mine and yours', inConflict: false }));
});

test('useEntry: a rejected write is rolled back and reports its error', async () => {
  const one = show(pages[0], () => useEntry<string>('demo', 'large'));
  await one.now.set('small');
  expect(await one.now.set('x'.repeat(300_000))).toBe(false);
  await until(() => expect(one.now.value).toBe('small'));
  expect(one.now.error?.message).toContain('(limit 262144)');
});

test('useEntry: an updater that throws fails the write', async () => {
  const one = show(pages[0], () => useEntry<number[]>('demo', 'numbers'));
  await until(() => expect(one.now).toMatchObject({ loading: false, exists: false }));
  const append = (value: number[] | undefined): number[] => [...value!, 1];
  expect(await one.now.set(append)).toBe(false);
  await until(() => expect(one.now.error?.message).toContain('not iterable'));
  const both = [one.now.set([0]), one.now.set(append)];
  expect(await Promise.all(both)).toEqual([true, true]);
  await until(() => expect(one.now).toMatchObject({ value: [0, 1], error: undefined }));
});

test("useEntry: one key's error does not carry over to the next key", async () => {
  let key = 'failing';
  const one = show(pages[0], () => useEntry<string>('demo', key));
  expect(await one.now.set('x'.repeat(300_000))).toBe(false);
  await until(() => expect(one.now.error).toBeDefined());
  key = 'another';
  one.rerender();
  expect(one.now.error).toBeUndefined();
});

test('useEntry: a failed subscription restarts', async () => {
  const page = openPage(edge, { maxAttempts: 1 });
  page.isUnavailable = true;
  const late = show(page, () => useEntry<string>('demo', 'late'));
  await until(() => expect(late.now.error).toBeDefined());
  page.isUnavailable = false;
  await show(pages[0], () => useEntry<string>('demo', 'late')).now.set('told');
  await until(() => expect(late.now).toMatchObject({ value: 'told', error: undefined }));
  late.close();
  page.close();
});

test('useRange: loaded pages stay live', async () => {
  const key = (nth: number): string => `list/${String(nth).padStart(2, '0')}`;
  const writer = (nth: number) => show(pages[1], () => useEntry<number>('demo', key(nth)));
  for (const nth of [1, 2, 3, 5, 6]) await writer(nth).now.set(nth);
  const range = show(pages[0], () => useRange<number>('demo', { prefix: 'list/', first: 2 }));
  const values = () => range.now.entries.map(({ value }) => value);
  await until(() => expect(values()).toEqual([1, 2]));
  expect(range.now.hasMore).toBe(true);
  expect(await range.now.loadMore()).toBe(true);
  await until(() => expect(values()).toEqual([1, 2, 3, 5]));
  await writer(4).now.set(4);
  await writer(7).now.set(7);
  await until(() => expect(values()).toEqual([1, 2, 3, 4, 5]));
  const second = writer(2);
  await until(() => expect(second.now.value).toBe(2));
  await second.now.remove();
  await until(() => expect(values()).toEqual([1, 3, 4, 5]));
  await range.now.loadMore();
  await until(() => expect(values()).toEqual([1, 3, 4, 5, 6, 7]));
  expect(range.now.hasMore).toBe(false);
});

test('useRange: a refetch keeps the number of loaded pages', async () => {
  const key = (nth: number): string => `again/${nth}`;
  for (const nth of [1, 2, 3, 4, 5, 6])
    await show(pages[1], () => useEntry<number>('demo', key(nth))).now.set(nth);
  const range = show(pages[0], () => useRange<number>('demo', { prefix: 'again/', first: 2 }));
  const values = () => range.now.entries.map(({ value }) => value);
  await until(() => expect(values()).toEqual([1, 2]));
  expect(await range.now.loadMore()).toBe(true);
  await until(() => expect(values()).toEqual([1, 2, 3, 4]));
  range.seen.length = 0;
  await pages[0]!.client.refetchQueries({ include: 'active' });
  await until(() => expect(range.seen.length).toBeGreaterThan(1));
  expect(range.seen.every(({ entries }) => entries.length >= 4)).toBe(true);
});

test('useRange: a page requested during a refetch is not lost', async () => {
  for (const nth of [1, 2, 3, 4, 5, 6])
    await show(pages[1], () => useEntry<number>('demo', `overlap/${nth}`)).now.set(nth);
  const range = show(pages[0], () => useRange<number>('demo', { prefix: 'overlap/', first: 2 }));
  const values = () => range.now.entries.map(({ value }) => value);
  await until(() => expect(values()).toEqual([1, 2]));
  for (const all of [
    [1, 2, 3, 4],
    [1, 2, 3, 4, 5, 6],
  ]) {
    const reading = pages[0]!.client.refetchQueries({ include: 'active' });
    expect(await range.now.loadMore()).toBe(true);
    await reading;
    await until(() => expect(values()).toEqual(all));
  }
  expect(range.now.hasMore).toBe(false);
  expect(await range.now.loadMore()).toBe(false);
});

// Regression test: the hook could otherwise request the same page forever.
test('useRange: a page that arrives just before the refetched first page is shown', async () => {
  for (const nth of [1, 2, 3, 4])
    await show(pages[1], () => useEntry<number>('demo', `moment/${nth}`)).now.set(nth);
  let responses = 0;
  let held: (() => void)[] | undefined;
  const page = openPage(edge, {}, async (url, options) => {
    const answer = await fetch(url, options);
    const text = await answer.text();
    const place = Number(options.body.includes('"after":'));
    if (held) await new Promise<void>((go) => (held[place] = go));
    responses += 1;
    return new Response(text, answer);
  });
  const range = show(page, () => useRange<number>('demo', { prefix: 'moment/', first: 2 }));
  const values = () => range.now.entries.map(({ value }) => value);
  await until(() => expect(values()).toEqual([1, 2]));
  // The range is read again when its feed goes live.
  await until(() => expect(responses).toBeGreaterThan(1));
  held = [];
  const more = range.now.loadMore();
  await until(() => expect(held[1]).toBeDefined());
  const reading = page.client.refetchQueries({ include: 'active' });
  await until(() => expect(held[0]).toBeDefined());
  const [readAgain, added] = held;
  held = undefined;
  added();
  await more;
  await new Promise((rendered) => setTimeout(rendered, 30));
  readAgain();
  await reading;
  await until(() => expect(values()).toEqual([1, 2, 3, 4]));
  range.close();
  page.close();
});

test('useCompareAndSet: one of two concurrent claims wins, and the loser sees the winner', async () => {
  const [one, two] = pages.map((page) =>
    show(page, () => useCompareAndSet<string>('lists', 'seat/1')),
  );
  await until(() => expect([one!.now.loading, two!.now.loading]).toEqual([false, false]));
  const won = await Promise.all([one!.now.compareAndSet('one'), two!.now.compareAndSet('two')]);
  expect(won.toSorted()).toEqual([false, true]);
  const [winner, loser] = won[0] ? [one!, two!] : [two!, one!];
  const name = won[0] ? 'one' : 'two';
  for (const { now } of [winner, loser]) expect(now.error).toBeUndefined();
  await until(() => expect([winner.now.value, loser.now.value]).toEqual([name, name]));
  await until(() => expect([winner.now.wasRefused, loser.now.wasRefused]).toEqual([false, true]));
  // The loser can now replace the value that it sees.
  expect(await loser.now.compareAndSet('taken over')).toBe(true);
  await until(() => expect(winner.now.value).toBe('taken over'));
  expect(await winner.now.compareAndSet(null)).toBe(true);
  await until(() => expect(loser.now.value).toBeUndefined());
  expect(await loser.now.compareAndSet('again')).toBe(true);
});

test('offline writes are shown immediately and sent in order later', async () => {
  const [one, two] = [pages[0]!, pages[1]!];
  const title = show(one, () => useEntry<string>('lists', 'offline'));
  const likes = show(one, () => useCounter('lists', 'offline likes'));
  const outbox = show(one, () => useOutbox());
  const others = show(two, () => useEntry<string>('lists', 'offline'));
  await until(() => expect([title.now.loading, likes.now.loading]).toEqual([false, false]));
  expect(outbox.now).toEqual({ waiting: 0, isOffline: false });
  one.isUnavailable = true;
  const done = [
    ...['a', 'b', 'c'].map((letter) => title.now.set((value = '') => value + letter)),
    ...[1, 2, 3].map((by) => likes.now.increment(by)),
  ];
  await until(() => expect([title.now.value, likes.now.value]).toEqual(['abc', 6]));
  await until(() => expect(outbox.now).toEqual({ waiting: 6, isOffline: true }));
  expect(others.now.exists).toBe(false);
  one.isUnavailable = false;
  expect(await Promise.all(done)).toEqual(Array(6).fill(true));
  await until(() => expect(others.now.value).toBe('abc'));
  await until(() => expect(outbox.now).toEqual({ waiting: 0, isOffline: false }));
  const counted = show(two, () => useCounter('lists', 'offline likes'));
  await until(() => expect(counted.now.value).toBe(6));
});

test('useCounter: increments from two pages all count and are shown optimistically', async () => {
  const [one, two] = pages.map((page) =>
    show(page, () => useCounter('lists', 'post', { path: '/likes' })),
  );
  await until(() => expect([one!.now.loading, two!.now.loading]).toEqual([false, false]));
  const counted = [one!, two!].flatMap(({ now }) => [
    now.increment(),
    now.increment(),
    now.increment(2),
  ]);
  await until(() => expect(one!.now.value).toBeGreaterThanOrEqual(4));
  expect(await Promise.all(counted)).toEqual(Array(6).fill(true));
  for (const page of [one!, two!]) await until(() => expect(page.now.value).toBe(8));
});

test('usePresence: members join, leave, and expire when they go silent', async () => {
  const [one, two] = pages.map((page, nth) =>
    show(page, () => usePresence('demo', 'room', { name: `page ${nth}` }, { ttlSeconds: 3 })),
  );
  const third = show(pages[1], () => usePresence('demo', 'room', { name: 'guest' }));
  const names = () => one!.now.present.map(({ who }) => who.name).toSorted();
  await until(() => expect(names()).toEqual(['guest', 'page 0', 'page 1']));
  expect(one!.now.present.filter(({ isMe }) => isMe)).toMatchObject([{ who: { name: 'page 0' } }]);
  third.close();
  await until(() => expect(names()).toEqual(['page 0', 'page 1']));
  let name = 'opened';
  const closing = show(pages[1], () => usePresence('demo', 'room', { name }));
  await until(() => expect(names()).toContain('opened'));
  name = 'settled';
  closing.rerender();
  await until(() => expect(names()).toContain('settled'));
  window.dispatchEvent(new window.Event('pagehide'));
  await until(() => expect(names()).toEqual(['page 0', 'page 1']));
  closing.close();
  pages[1]!.isUnavailable = true;
  await until(() => expect(names()).toEqual(['page 0']));
  pages[1]!.isUnavailable = false;
  await until(() => expect(names()).toEqual(['page 0', 'page 1']));
  expect(two!.now.present).toHaveLength(2);
});
