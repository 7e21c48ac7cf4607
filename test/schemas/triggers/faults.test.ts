import { expect, test } from '@jest/globals';
import { doNothing, hang, maxLagMs, minuteMs, withTriggers } from './support.ts';

test.each([
  ['before it has stored its backlog', 200],
  ['after it has stored its backlog', 5_000],
])('another gateway repeats the call of one that dies %s', (_, waitMs) =>
  withTriggers(
    { Post: ({ id }, _context, site) => id === 'a' && site.calls.length === 2 && hang() },
    async (site) => {
      await site.put('done', 'earlier');
      await site.settle(5_000);
      await site.put('a', 'first');
      await site.settle(waitMs);
      const [, { gateway, idempotencyKey }] = site.calls;
      await site.world.replaceGateway(gateway);
      await site.put('b', 'meanwhile');
      await site.settle(15_000);
      expect(site.seen().slice(2).sort()).toEqual(['a=first', 'b=meanwhile']);
      expect(site.calls.findLast(({ id }) => id === 'a')).toMatchObject({
        gateway: 1 - gateway,
        idempotencyKey,
      });
      expect(await site.jobs(1 - gateway)).toEqual([]);
    },
  ),
);

test('a gateway that stops lets its calls finish, and its successor repeats none', () =>
  withTriggers({ Post: (_change, _context, site) => site.settle(1_000) }, async (site) => {
    await site.put('a', 'first');
    await site.settle(300);
    await site.loops[site.calls[0].gateway].stop();
    await site.put('b', 'second');
    await site.settle(2_000);
    expect(site.seen()).toEqual(['a=first', 'b=second']);
  }));

test.each([1, 2, 3])('calls do not overlap while every gateway gets the lease, seed %i', (seed) => {
  const [running, overlaps] = [new Set(), []];
  const Post = async ({ record }, { signal }, site) => {
    if (running.values().some((other) => !other.aborted)) overlaps.push(record.title);
    running.add(signal);
    await site.settle(2_500);
    running.delete(signal);
  };
  const body = async (site) => {
    const replicas = site.world.servers.map(({ replica }) => replica);
    for (let at = 0; at < 100; at += 1) {
      for (const replica of replicas)
        if (at % 25 === 5) replica.claimRepair = async () => 0;
        else if (at % 25 === 10) delete replica.claimRepair;
      await site.put('a', `title ${at}`);
      await site.settle(500);
    }
    await site.settle(15_000);
    expect((await site.stored().readState()).term).toBeGreaterThan(4);
    expect(overlaps).toEqual([]);
    expect(site.seen().at(-1)).toBe('a=title 99');
  };
  return withTriggers({ Post }, body, { seed, gateways: 3 });
});

test('a page of the backlog is not read from a minority, which may hold an older one', () =>
  withTriggers({}, async (site) => {
    await site.stored().pages.write('t/Post/0', { term: 1, tasks: [] });
    for (const server of site.world.servers.slice(1)) server.crash();
    await expect(site.stored().pages.read('t/Post/0')).rejects.toMatchObject({
      code: 'QUORUM_UNAVAILABLE',
    });
  }));

test.each([
  ['no gateway has triggers', {}],
  ['the gateways have only another trigger', { Copy: doNothing }],
])('a scan finds what a trimmed log has lost while %s', (_, others) =>
  withTriggers({ Post: doNothing }, async (site) => {
    await site.fill({ Post: { changed: {}, deleted: {} } });
    await site.settle();
    await site.deploy(others);
    await site.settle(10_000);
    await site.put('changed', 'new');
    await site.put('created', 'new');
    await site.delete('Post', 'deleted');
    await site.settle();
    site.trimLogs();
    await site.deploy({ Post: doNothing });
    await site.settle(15_000);
    expect(site.seen().slice(2).sort()).toEqual(['changed=new', 'created=new', 'deleted=null']);
  }),
);

test('a scan does not repeat the changes of long ago', () =>
  withTriggers({ Post: doNothing }, async (site) => {
    await site.put('old', 'handled');
    await site.settle(maxLagMs);
    await site.deploy({});
    await site.put('new', 'missed');
    await site.settle();
    site.trimLogs();
    await site.deploy({ Post: doNothing });
    await site.settle(15_000);
    expect(site.seen()).toEqual(['old=handled', 'new=missed']);
  }));

test.each([0, 1, 2])('replica %i may be down, and its return repeats no call', (index) =>
  withTriggers({ Post: doNothing }, async (site) => {
    const server = site.world.servers[index];
    server.crash();
    await site.put('a', 'first');
    await site.settle(10_000);
    expect(site.seen()).toEqual(['a=first']);
    server.recover();
    await site.settle(30_000);
    expect([site.seen(), await site.jobs()]).toEqual([['a=first'], []]);
  }),
);

test('a write that one replica holds waits for a majority', () =>
  withTriggers({ Post: doNothing }, async (site) => {
    const others = site.world.servers.slice(1);
    for (const server of others) server.crash();
    const request = { keyspace: 'Post', key: 'a', value: '{"title":"alone"}' };
    await site.at().store.put({ tenant: 't' }, request, { level: 'ONE' });
    await site.settle(10_000);
    expect(site.seen()).toEqual([]);
    for (const server of others) server.recover();
    await site.settle(20_000);
    expect(site.seen()).toEqual(['a=alone']);
  }));

test('a tombstone outlives its grace period until a trigger that lags has seen it', () =>
  withTriggers(
    { Post: doNothing },
    async (site) => {
      await site.fill({ Post: { gone: {} }, Copy: { gone: {} } });
      await site.settle();
      await site.deploy({});
      for (const keyspace of ['Post', 'Copy']) await site.delete(keyspace, 'gone');
      await site.settle(2 * minuteMs);
      expect(await site.reap('Copy')).toEqual({ collected: 1, kept: 0 });
      expect(await site.reap('Post')).toEqual({ collected: 0, kept: 1 });
      site.trimLogs();
      await site.deploy({ Post: doNothing });
      await site.settle(15_000);
      expect(site.calls.map(({ record }) => record?.id)).toEqual(['gone', undefined]);
      await site.settle(maxLagMs);
      expect(await site.reap('Post')).toEqual({ collected: 1, kept: 0 });
    },
    { tombstoneGraceMs: 1_000 },
  ));

test.each([
  ['deletion', (site) => site.put('a', 'first').then(() => site.delete('Post', 'a'))],
  ['expiry', (site) => site.put('a', 'first', { ttlSeconds: 1 })],
])('a failing %s keeps its idempotency key after its row is purged', (_, remove) => {
  let isDown = true;
  const Post = () => isDown && Promise.reject(new Error('The mail service is down.'));
  const body = async (site) => {
    await remove(site);
    await site.settle(maxLagMs);
    expect(await site.reap('Post')).toEqual({ collected: 1, kept: 0 });
    const callsBefore = site.calls.length;
    isDown = false;
    await site.killAll();
    await site.settle(15_000);
    expect([site.seen().slice(callsBefore), await site.jobs()]).toEqual([['a=null'], []]);
    const deletions = site.calls.filter(({ record }) => record === null);
    expect(new Set(deletions.map(({ idempotencyKey }) => idempotencyKey)).size).toBe(1);
  };
  return withTriggers({ Post }, body, { tombstoneGraceMs: 1_000 });
});
