import { expect, test } from '@jest/globals';
import { keyspaceDefaults } from '../../../src/data/metadata/keyspaces/keyspace.ts';
import { createSigner } from '../../../src/data/service/signing/signer.ts';
import { createFeed, type Feed } from '../../../src/data/feed/feed.ts';
import type { ChangeSource } from '../../../src/replication/replica/change-source.ts';
import { systemClock } from '../../../src/base/runtime/clock.ts';
import { silentLog } from '../../../src/base/runtime/log.ts';
import { createMetrics } from '../../../src/base/runtime/metrics.ts';
import { systemRandom } from '../../../src/base/runtime/random.ts';

function quietLog(id: string): ChangeSource {
  const position = { incarnation: '00000000-0000-0000-0000-000000000000', seen: '5:5:' };
  return {
    id,
    open: () =>
      Promise.resolve({
        head: () => Promise.resolve(position),
        read: () => Promise.resolve({ kind: 'page', changes: [], position, more: false } as const),
        recent: (args) => Promise.resolve(args.map(() => ({ changes: [], complete: true }))),
        since: () => Promise.resolve({ position, isComplete: true }),
        listen: () => Promise.resolve(),
        close: () => undefined,
      }),
    trim: () => Promise.resolve(0),
  };
}

function feedOver(...ids: readonly string[]): Feed {
  return feedThat({}, ids);
}

function feedThat(more: object, ids: readonly string[] = ['a', 'b', 'c']): Feed {
  const sources = ids.map(quietLog);
  return createFeed({
    ...more,
    clock: systemClock,
    random: systemRandom,
    log: silentLog,
    metrics: createMetrics(),
    signer: createSigner(['the key that both clusters share']),
    sources: () => sources,
    store: {
      keyspace: async () => ({ ...keyspaceDefaults, tenant: 't', name: 'k', storageName: 'k' }),
    } as never,
    replicasOf: () => ids,
    sessionAfter: () => '',
    settings: { bookmarkMs: 100 },
  });
}

async function firstEvents(
  feed: Feed,
  after?: string,
): Promise<{ names: string[]; cursor: string }> {
  const events = await feed.subscribe({ tenant: 't' }, { keyspace: 'k', after });
  const first = (await events.next()).value;
  const second = (await events.next()).value;
  await events.return?.();
  return { names: [first.__typename, second.__typename], cursor: second.cursor };
}

test('a cursor from another cluster resumes with a gap', async () => {
  const [here, there] = [feedOver('a', 'b', 'c'), feedOver('x', 'y', 'z')];
  const { cursor } = await firstEvents(there);
  expect((await firstEvents(here, cursor)).names).toEqual(['FeedBookmark', 'FeedGap']);
  expect((await firstEvents(there, cursor)).names).toEqual(['FeedBookmark', 'FeedBookmark']);
  // One shared replica is enough, because the others may have been replaced.
  const grown = await firstEvents(feedOver('z', 'new'), cursor);
  expect(grown.names).toEqual(['FeedBookmark', 'FeedBookmark']);
  await Promise.all([here.close(), there.close()]);
});

// Copies are not logged, so the new replicas never confirm the states that they received.
// In epochs that the gateway skipped, the keys may have been on replicas whose logs it did not read.
test.each([
  ['QUORUM', 'FeedGap', 2],
  ['ONE', 'FeedBookmark', 2],
  ['QUORUM', 'FeedGap', 9],
  ['ONE', 'FeedGap', 9],
] as const)(
  'a subscription at %s gets a %s after a move that ends in epoch %i',
  async (consistency, name, epoch) => {
    const moved = [];
    const feed = feedThat({ onAdopted: (listener) => moved.push(listener) });
    const events = await feed.subscribe({ tenant: 't' }, { keyspace: 'k', consistency });
    await events.next();
    const copies = (count) => ({ members: [], copies: { 't/k': count } });
    const before = { epoch: 1, ...copies(2), move: { ...copies(3), stage: 'NEW' } };
    for (const tell of moved) tell(before, { epoch, ...copies(3) });
    expect((await events.next()).value.__typename).toBe(name);
    await events.return?.();
    await feed.close();
  },
);

// Confirmations from a key's old replicas do not count after it has moved.
test.each([
  { from: 0, to: 1, expected: 'FeedBookmark' }, // The first gateway has stored the initial topology.
  { from: 3, to: 3, expected: 'FeedBookmark' },
  { from: 3, to: 4, expected: 'FeedGap' },
  { from: 4, to: 3, expected: 'FeedGap' }, // The gateway is behind.
])('a cursor from epoch $from that resumes in epoch $to gets a $expected', async (row) => {
  const [before, now] = [row.from, row.to].map((epoch) => feedThat({ epoch: () => epoch }));
  const args = { keyspace: 'k', consistency: 'QUORUM' } as const;
  const events = await before!.subscribe({ tenant: 't' }, args);
  const { cursor } = (await events.next()).value;
  await events.return?.();
  const resumed = await now!.subscribe({ tenant: 't' }, { ...args, after: cursor });
  const bookmark = (await resumed.next()).value;
  expect((await resumed.next()).value.__typename).toBe(row.expected);
  // The gap repeats if the connection broke right after the first bookmark.
  const again = await now!.subscribe({ tenant: 't' }, { ...args, after: bookmark.cursor });
  await again.next();
  expect((await again.next()).value.__typename).toBe(row.expected);
  await resumed.return?.();
  await Promise.all([before!.close(), now!.close()]);
});
