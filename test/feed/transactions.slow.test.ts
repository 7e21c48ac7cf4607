import { describe, expect, test } from '@jest/globals';
import { checked, deleted, hold, prepare } from '../support/intents.ts';
import { ofAda, put, withIndex } from './live/support.ts';
import { caller } from './simulated.ts';

const consensusOnly = { minimumWriteLevel: 'LINEARIZABLE' };
const [ada, bob] = [{ owner: 'ada' }, { owner: 'bob' }];
/** Virtual time in which a change reaches a subscriber, even if it has to be read. */
const settleMs = 2_500;
/** Longer than the feed's warm-up, but within its allowance for clock skew. */
const beyondWarmUpMs = 20_000;
const changes = {
  created: ada,
  entering: ada,
  leaving: bob,
  read: checked,
  absent: checked,
  removed: deleted,
};
const existing = { entering: bob, leaving: ada, read: ada, removed: ada };

/** Runs the body with the keys of `existing`, and without a sweeper. */
function withKeys(body, settings = consensusOnly) {
  const options = { keyspace: settings, transactions: { sweepEveryMs: 0 }, retireEveryMs: 1_000 };
  return withIndex(async ({ world, here, there }) => {
    const keyspace = await there.store.keyspace(caller, 'k');
    const write = (key, value, args) => put(there, key, value, { level: 'LINEARIZABLE', ...args });
    for (const [key, value] of Object.entries(existing)) await write(key, value);
    await body({
      ...{ world, there, write },
      hold: (stage, values = changes) => hold(there.assembled, keyspace, stage, values),
      prepare: (...args) => prepare(there.assembled, keyspace, ...args),
      listen: (args) => listen(world, here, args),
      history: async (key) =>
        (await here.feed.history(caller, { keyspace: 'k', key, minutes: 1 })).versions,
    });
  }, options);
}

/** `take` waits for the feed, and returns a line for each new event, sorted. A line ends with its transaction's ID. */
async function listen(world, gateway, args) {
  const events = await gateway.feed.subscribe(caller, { keyspace: 'k', ...args });
  const lines = [];
  const listener = {
    cursor: (await events.next()).value.cursor,
    close: () => events.return(),
    take: async () => (await world.sleep(settleMs), lines.splice(0).sort()),
  };
  void (async () => {
    for await (const event of events) {
      listener.cursor = event.cursor;
      if (event.__typename === 'FeedBookmark') continue;
      lines.push([lineOf(event), event.transaction].join(' ').trim());
    }
  })();
  return listener;
}

function lineOf({ __typename, entry, key, reason }) {
  if (__typename === 'FeedGap') return `gap: ${reason}`;
  if (__typename === 'EntryLeft') return `-${key}`;
  return `${entry.key}=${entry.live.map(({ value }) => JSON.parse(value).owner).join()}`;
}

const by = ({ id }, lines) => lines.map((line) => `${line} ${id}`);

const feeds = [
  {
    kind: 'subscription',
    args: {},
    written: ['created=ada', 'entering=ada', 'leaving=bob', 'removed='],
    initial: ['entering=bob', 'leaving=ada', 'read=ada', 'removed=ada'],
    inSnapshot: ['created=ada', 'entering=ada', 'leaving=bob'],
    expired: (key) => `${key}=`,
  },
  {
    kind: 'live query',
    args: ofAda,
    written: ['-leaving', '-removed', 'created=ada', 'entering=ada'],
    initial: ['leaving=ada', 'read=ada', 'removed=ada'],
    inSnapshot: ['-leaving', '-removed', 'created=ada', 'entering=ada'],
    expired: (key) => `-${key}`,
  },
];

describe.each(feeds)('a $kind', ({ args, written, initial, inSnapshot, expired }) => {
  test.each([
    ['SIBLINGS', 'ONE', 0, consensusOnly],
    ['SIBLINGS', 'ALL', beyondWarmUpMs, consensusOnly],
    ['MERGE', 'QUORUM', 0, { ...consensusOnly, conflicts: 'MERGE' }],
    ['LEADER', 'ONE', beyondWarmUpMs, { replication: 'LEADER' }],
  ])(
    'of a %s keyspace at %s reports only finished writes (keys aged %d ms)',
    (_name, consistency, ageMs, settings) =>
      withKeys(async ({ world, hold, listen }) => {
        await world.sleep(settleMs + ageMs);
        const { take } = await listen({ ...args, consistency });
        await (await hold('aborted')).finish();
        expect(await take()).toEqual([]);
        const transaction = await hold('committed');
        expect(await take()).toEqual([]);
        await transaction.finish();
        expect(await take()).toEqual(by(transaction, written));
        await (await hold('aborted')).finish();
        expect(await take()).toEqual([]);
      }, settings),
  );

  test('reports no lock after a resume', () =>
    withKeys(async ({ world, hold, listen, write }) => {
      await world.sleep(2 * beyondWarmUpMs);
      const first = await listen(args);
      await first.close();
      await (await hold('aborted')).finish();
      await hold('prepared');
      await write('other', ada);
      expect(await (await listen({ ...args, after: first.cursor })).take()).toEqual(['other=ada']);
    }));

  test('that resumes between a commit and its finish gets every write', () =>
    withKeys(async ({ hold, listen, write }) => {
      const first = await listen(args);
      const transaction = await hold('committed');
      await first.take();
      // This moves the cursor past the prepares.
      await write('other', ada);
      expect(await first.take()).toEqual(['other=ada']);
      await first.close();
      const { take } = await listen({ ...args, after: first.cursor });
      await transaction.finish();
      const lines = (await take()).filter((line) => line !== 'other=ada');
      expect(lines).toEqual(by(transaction, written));
    }));

  test('has the old values in its snapshot until the commit', () =>
    withKeys(async ({ hold, listen }) => {
      const transaction = await hold('prepared');
      const { take } = await listen({ ...args, snapshot: true });
      expect(await take()).toEqual(initial);
      await transaction.commit();
      await transaction.finish();
      expect(await take()).toEqual(by(transaction, written));
    }));

  test('has the new values in its snapshot from the commit on, and gets each once', () =>
    withKeys(async ({ hold, listen }) => {
      const transaction = await hold('committed');
      const { take } = await listen({ ...args, snapshot: true });
      const lines = (await take()).filter((line) => !line.startsWith('removed= '));
      expect(lines).toEqual([...by(transaction, inSnapshot), 'read=ada']);
      await transaction.finish();
      expect(await take()).toEqual([]);
    }));

  test('reports an expiry once, whether the key is locked before or after it', () =>
    withKeys(async ({ world, hold, listen, write }) => {
      for (const key of ['early', 'late']) await write(key, ada, { ttlSeconds: 10 });
      await world.sleep(settleMs);
      const first = await listen(args);
      const transaction = await hold('aborted', { early: bob });
      await world.sleep(10_000);
      await transaction.finish();
      expect(await first.take()).toEqual([expired('early'), expired('late')]);
      await world.sleep(beyondWarmUpMs);
      const second = await listen(args);
      await (await hold('aborted', { early: checked, late: bob })).finish();
      await world.sleep(settleMs);
      expect([await first.take(), await second.take()]).toEqual([[], []]);
    }));

  test('gives a transaction’s write its ID, but not its expiry', () =>
    withKeys(async ({ world, there, prepare, listen }) => {
      const { take } = await listen(args);
      const expiresAtMs = Math.round(there.process.clock.nowMs()) + 10_000;
      const transaction = await prepare({ brief: ada }, { expiresAtMs });
      await transaction.commit();
      await transaction.finish();
      expect(await take()).toEqual(by(transaction, ['brief=ada']));
      await world.sleep(10_000);
      expect(await take()).toEqual([expired('brief')]);
    }));

  test('reports a write whose round also stored the next lock', () =>
    withKeys(async ({ hold, listen }) => {
      const { take } = await listen(args);
      const first = await hold('committed', { created: ada });
      const [, second] = await Promise.all([first.finish(), hold('aborted', { created: bob })]);
      await second.finish();
      expect(await take()).toEqual(by(first, ['created=ada']));
    }));

  test('has the ID that transact returns', () =>
    withKeys(async ({ there, listen }) => {
      const { take } = await listen(args);
      const value = JSON.stringify(ada);
      const writes = ['a', 'b'].map((key) => ({ kind: 'put', keyspace: 'k', key, value }));
      const { transactionId } = await there.store.transact(caller, { checks: [], writes }, {});
      expect(await take()).toEqual(by({ id: transactionId }, ['a=ada', 'b=ada']));
    }));
});

test('a snapshot of listed keys shows a committed transaction once', () =>
  withKeys(async ({ hold, listen }) => {
    const transaction = await hold('committed');
    const { take } = await listen({ keys: ['absent', 'created', 'removed'], snapshot: true });
    expect(await take()).toEqual(['absent=', ...by(transaction, ['created=ada', 'removed='])]);
    await transaction.finish();
    expect(await take()).toEqual([]);
  }));

test('a write is reported even if it is finished minutes after its prepare', () =>
  withKeys(async ({ world, hold, listen }) => {
    const transaction = await hold('committed', { created: ada });
    await world.sleep(70_000);
    const { take } = await listen({});
    await transaction.finish();
    expect(await take()).toEqual(by(transaction, ['created=ada']));
  }));

test.each([
  ['SIBLINGS', consensusOnly],
  ['MERGE', { ...consensusOnly, conflicts: 'MERGE' }],
])('the history of a %s key has one item per finished write', (_name, settings) =>
  withKeys(async ({ world, hold, history }) => {
    const itemsOf = async (key) =>
      (await history(key)).map(({ version, transaction, replacedAtUs }) => [
        JSON.parse(version.value),
        transaction,
        replacedAtUs === undefined ? 'current' : 'replaced',
      ]);
    await (await hold('aborted')).finish();
    const transaction = await hold('committed');
    expect(await itemsOf('leaving')).toEqual([[ada, undefined, 'current']]);
    expect(await itemsOf('created')).toEqual([]);
    await transaction.finish();
    await (await hold('aborted')).finish();
    expect(await itemsOf('leaving')).toEqual([
      [bob, transaction.id, 'current'],
      [ada, undefined, 'replaced'],
    ]);
    expect(await itemsOf('absent')).toEqual([]);
    // A lock does not bring an older write into the period.
    await world.sleep(61_000);
    await (await hold('aborted')).finish();
    expect(await itemsOf('leaving')).toEqual([]);
  }, settings),
);

test('an index whose build failed can be neither queried nor followed', () =>
  withKeys(async ({ world, there, listen }) => {
    await there.store.createIndex(caller, 'k', { name: 'one', fields: ['/owner'], unique: true });
    await world.sleep(10_000);
    const query = { keyspace: 'k', index: 'one' };
    const refusal = { code: 'BAD_USER_INPUT', message: expect.stringContaining('build failed') };
    await expect(there.store.find(caller, query, {})).rejects.toMatchObject(refusal);
    await expect(listen(query)).rejects.toMatchObject(refusal);
  }));
