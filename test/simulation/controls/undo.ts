import type { Feed } from '../../../src/data/feed/feed.ts';
import type { Control } from './controls.ts';
import type { Defects } from './defects.ts';

function withFeed(overrides: (feed: Feed) => Partial<Feed>): () => Defects {
  return () => ({ feed: (feed) => ({ ...feed, ...overrides(feed) }) });
}

function withWrites(change: (writes: readonly object[]) => readonly object[]): () => Defects {
  return withFeed((feed) => ({
    async writesSince(...args) {
      const page = await feed.writesSince(...args);
      return { ...page, writes: change(page.writes) };
    },
  }));
}

const readsCurrentCells = withFeed((feed) => ({
  pastEntries: (caller, name, keys) =>
    feed.pastEntries(
      caller,
      name,
      keys.map(({ key }) => ({ key, rows: [], timeUs: Number.MAX_SAFE_INTEGER })),
    ),
}));

export const undoControls: readonly Control[] = [
  {
    name: 'a revert goes by the time of each version of a transaction',
    scenario: 'undo',
    violation: /^(wrong total|partial transfer)/,
    defects: withWrites((writes) => writes.map((write) => ({ ...write, transactionId: null }))),
  },
  {
    name: 'a revert trusts however few logs it could read',
    scenario: 'undo',
    violation: /^missed key/,
    defects: withFeed((feed) => ({
      writesSince: async (...args) => ({ ...(await feed.writesSince(...args)), problem: null }),
    })),
  },
  {
    name: 'a revert reads the current cells',
    scenario: 'undo',
    violation: /^wrong past/,
    defects: readsCurrentCells,
  },
  {
    name: "a revert reads the current cells of an application's records",
    scenario: 'application',
    violation: /^wrong past/,
    defects: readsCurrentCells,
  },
];
