/** Each test holds up one step of the follower, so that another event lands inside it. */
import { afterEach, expect, jest, test } from '@jest/globals';
import { StoreError } from '../../../src/base/errors.ts';
import { LogTails } from '../../../src/data/schemas/follower/log-tails.ts';
import { doNothing, hang, many, maxLagMs, minuteMs, posts, withTriggers } from './support.ts';

afterEach(() => jest.restoreAllMocks());

/** Wraps each gateway's writes of system records. */
function aroundRecords(site, around) {
  for (const [index, { assembled }] of site.world.gateways.entries()) {
    const { consensus, clock } = assembled.deps;
    const run = consensus.run.bind(consensus);
    consensus.run = (key, request) =>
      around(key.ref.key, index, () =>
        run(key, {
          ...request,
          plan: { ...request.plan, deadlineMs: clock.monotonicMs() + 5_000 },
        }),
      );
  }
}

function withUnknownWrite(change) {
  const context = new Map([...change.cell.context, ['elsewhere', 1]]);
  return { ...change, cell: { ...change.cell, context } };
}

const onlyCopy = 'type Copy @model { id: ID! title: String count: Int }';
const removePost = (site) => site.at().push(onlyCopy, { force: true });
const renamePost = (site) =>
  site.at().push(posts().replace('Post @model', 'Article @model @renamed(from: "Post")'));
const restorePost = (site) =>
  site.at().push(posts().replace('Post @model', '$& @renamed(from: "Post")'), { force: true });

test('a page that could not be stored loses no task, although a save was waiting', () => {
  let isBroken = true;
  const done = new Set();
  const Post = ({ id }) => (isBroken ? Promise.reject(new Error('down')) : done.add(id));
  return withTriggers({ Post }, async (site) => {
    await site.fill({ Post: many('p', 1_300, () => ({})) });
    await site.settle(25_000);
    const hit = Promise.withResolvers();
    aroundRecords(site, async (key, _index, run) => {
      if (!key.startsWith('trigger-page/') || !isBroken) return run();
      await site.settle(4_000);
      hit.resolve();
      throw new StoreError('QUORUM_UNAVAILABLE', 'timed out');
    });
    await hit.promise;
    isBroken = false;
    await site.settle(minuteMs);
    expect([await site.jobs(), done.size]).toEqual([[], 1_300]);
  });
});

test('a write reaches the trigger although its model was absent when a term started', () =>
  withTriggers({ Post: doNothing }, async (site) => {
    await site.settle(5_000);
    await site.deploy({});
    await site.put('a', 'owed');
    await removePost(site);
    await site.deploy({ Post: doNothing });
    await site.settle(maxLagMs);
    await restorePost(site);
    await site.settle(15_000);
    expect(site.seen()).toEqual(['a=owed']);
  }));

async function dropOldName(site) {
  await renamePost(site);
  await site.at().push(posts().replace('Post @model', 'Article @model'), { force: true });
}

test.each([
  ['is removed while no trigger runs', {}, removePost, restorePost, 'Post'],
  ['is removed while its trigger runs', { Post: doNothing }, removePost, restorePost, 'Post'],
  ['loses its old name while no trigger runs', {}, dropOldName, doNothing, 'Article'],
  ['loses its old name while another runs', { Copy: doNothing }, dropOldName, doNothing, 'Article'],
])('a deletion outlives its grace period if its model %s', (_, between, before, after, name) => {
  const body = async (site) => {
    await site.put('a', 'first');
    await site.settle(5_000);
    await site.deploy({});
    await site.delete('Post', 'a');
    await before(site);
    await site.deploy(between);
    await site.settle(maxLagMs);
    expect(await site.reap('Post')).toEqual({ collected: 0, kept: 1 });
    site.trimLogs();
    await after(site);
    await site.deploy({ [name]: doNothing });
    await site.settle(maxLagMs);
    expect(site.seen()).toEqual(['a=first', 'a=null']);
    expect(await site.reap('Post')).toEqual({ collected: 1, kept: 0 });
  };
  return withTriggers({ Post: doNothing }, body, { tombstoneGraceMs: 1_000 });
});

test('a write reaches a trigger that is renamed with its model', () =>
  withTriggers({ Post: doNothing }, async (site) => {
    await site.settle(5_000);
    await renamePost(site);
    await site.deploy({});
    await site.put('a', 'owed');
    await site.settle(8_000);
    await site.deploy({ Article: doNothing });
    await site.settle(15_000);
    expect(site.seen()).toEqual(['a=owed']);
  }));

test('a renamed trigger gets a write to a model that no term has followed', () => {
  const body = async (site) => {
    await site.deploy({});
    await site.at().push(posts());
    await site.put('a', 'owed');
    await renamePost(site);
    await site.settle(8_000);
    await site.deploy({ Article: doNothing });
    await site.settle(15_000);
    expect(site.seen()).toEqual(['a=owed']);
  };
  return withTriggers({ Post: doNothing }, body, { sdl: onlyCopy });
});

test('a rename that is pushed long after the new trigger was deployed loses no write', () => {
  const body = async (site) => {
    await site.deploy({});
    await site.at().push(posts());
    await site.put('a', 'owed');
    await site.settle(8_000);
    await site.deploy({ Article: doNothing });
    await site.settle(2.5 * minuteMs);
    await renamePost(site);
    await site.settle(15_000);
    expect(site.seen()).toEqual(['a=owed']);
  };
  return withTriggers({ Post: doNothing }, body, { sdl: onlyCopy });
});

test('a trigger that was renamed long ago gets no old record of a restored keyspace', () => {
  const body = async (site) => {
    await site.deploy({ Article: doNothing });
    await site.settle(2 * minuteMs);
    await site.at().push(posts());
    await site.put('a', 'old');
    await site.settle(maxLagMs);
    await site.deploy({});
    await renamePost(site);
    // A backup has no coverage.
    await site.stored().coverages.remove('t/Post', Infinity);
    await site.deploy({ Article: doNothing });
    await site.put('b', 'new');
    await site.settle(15_000);
    expect(site.seen()).toEqual(['b=new']);
  };
  return withTriggers({ Post: doNothing }, body, { sdl: onlyCopy });
});

test.each([
  ['does not end the wait after a failure', () => Promise.reject(new Error('down')), 4],
  [
    'does not prolong a loop',
    ({ id }, { models }, { calls }) => models.Post.upsert(id, { count: calls.length }),
    16,
  ],
])('a consensus round that writes nothing %s', (_, finish, count) => {
  const Post = async (change, context, site) => {
    if (site.calls.length > 50) return;
    const options = {
      idempotencyKey: `key-number-${context.attempt}`,
      consistency: 'LINEARIZABLE',
    };
    await context.models.Post.create({ id: change.id }, options).catch(doNothing);
    await finish(change, context, site);
    await site.settle(300);
  };
  return withTriggers({ Post }, async (site) => {
    await site.put('a', 'first');
    await site.settle(10_000);
    expect(site.calls).toHaveLength(count);
  });
});

test('a slow successor that starts within a window of a log misses no later row', () =>
  withTriggers({ Post: doNothing }, async (site) => {
    const { read } = LogTails.prototype;
    jest.spyOn(LogTails.prototype, 'read').mockImplementation(async function (...args) {
      const batch = await read.apply(this, args);
      if (batch.hasMore) await site.settle(1_000);
      return batch;
    });
    await site.deploy({});
    await site.fill({ Post: many('early', 30, () => ({})) });
    await site.deploy({ Post: doNothing });
    await site.settle(5_000);
    await site.deploy({});
    const { positions } = await site.stored().readState();
    expect(Object.values(positions).some(({ window }) => window)).toBe(true);
    await site.fill({ Post: many('owed', 300, () => ({})) });
    await site.settle(11 * minuteMs);
    await site.deploy({ Post: doNothing });
    await site.settle(3 * minuteMs);
    expect(new Set(site.calls.map(({ id }) => id)).size).toBe(330);
  }));

test('a loop is stopped while a write that a log has shown is out of reach', () => {
  const Post = ({ id }, { models }, { calls }) =>
    calls.length < 100 && models.Post.upsert(id, { count: calls.length });
  return withTriggers({ Post }, async (site) => {
    const { read } = LogTails.prototype;
    jest.spyOn(LogTails.prototype, 'read').mockImplementation(async function (...args) {
      const batch = await read.apply(this, args);
      return { ...batch, changes: batch.changes.map(withUnknownWrite) };
    });
    site.world.servers[0].crash();
    await site.put('a', 'loop');
    await site.settle(30_000);
    expect(site.calls).toHaveLength(16);
  });
});

test('a call is aborted when its model is removed, and repeated when that returns', () => {
  const signals = [];
  const Post = (_change, { signal }) => signals.push(signal) === 1 && hang();
  return withTriggers({ Post }, async (site) => {
    await site.put('a', 'first');
    await site.settle(1_000);
    await removePost(site);
    await site.settle(1_000);
    expect(signals.map(({ aborted }) => aborted)).toEqual([true]);
    await restorePost(site);
    await site.settle();
    expect(site.seen()).toEqual(['a=first', 'a=first']);
  });
});

test('an expiry between the read and the call reaches the trigger', () =>
  withTriggers(
    { Post: doNothing },
    async (site) => {
      site.aroundReads((read) => read().finally(() => site.settle(1_200)));
      await site.put('a', 'brief', { ttlSeconds: 1 });
      await site.settle(15_000);
      expect(site.seen()).toEqual(['a=null']);
    },
    { retireEveryMs: 500 },
  ));

test.each([3, 20])('an expiry after %i s reaches a follower whose clock is behind', (ttlSeconds) =>
  withTriggers(
    { Post: doNothing },
    async (site) => {
      await site.put('first', 'x');
      await site.settle();
      site.world.gateways[site.calls[0].gateway].process.skewMs = -1_500;
      await site.put('a', 'brief', { ttlSeconds });
      await site.settle(30_000);
      expect([site.seen(), await site.jobs()]).toEqual([['first=x', 'a=brief', 'a=null'], []]);
    },
    { retireEveryMs: 300 },
  ),
);

test('a loop on a record that is about to expire is stopped', () =>
  withTriggers(
    {
      Post: ({ id }, { models }, site) =>
        models.Post.upsert(id, { count: site.calls.length }, { ttlSeconds: 4 }),
    },
    async (site) => {
      await site.put('a', 'loop');
      await site.settle();
      expect(site.calls).toHaveLength(16);
    },
  ));

test('an earlier term cannot finish a scan that a new term has taken over', () =>
  withTriggers({ Post: doNothing }, async (site) => {
    await site.settle(5_000);
    const finished = await site.stored().coverages.read('t/Post');
    await site.deploy({});
    const scan = { layout: '', after: {} };
    await site.stored().coverages.write('t/Post', { ...finished, scan });
    await site.put('a', 'owed');
    await site.deploy({ Post: hang });
    const lateWrites = [];
    aroundRecords(site, async (key, _index, run) => {
      if (key === 'trigger-head/t/Post' && lateWrites.length === 0) {
        lateWrites.push(
          site
            .stored()
            .coverages.write('t/Post', finished)
            .catch(({ code }) => code),
        );
        await lateWrites[0];
      }
      return run();
    });
    await site.settle(15_000);
    expect(await Promise.all(lateWrites)).toEqual(['CONFLICT']);
  }));

test('a backlog that an earlier term saves late is not reported, but that of an absent trigger is', () => {
  const fail = () => Promise.reject(new Error('down'));
  return withTriggers({ Post: fail, Copy: fail }, async (site) => {
    await site.fill({ Post: many('p', 1, () => ({})), Copy: many('c', 1, () => ({})) });
    await site.settle(5_000);
    const late = await site.stored().heads.read('t/Post');
    await site.deploy({ Post: doNothing });
    await site.settle(20_000);
    await site.stored().heads.write('t/Post', late);
    expect(await site.jobs()).toMatchObject([{ id: 'trigger/Copy', backlog: 1 }]);
    const { advice } = await site.at().store.health.status().checkHealth();
    expect(advice).toMatchObject([{ text: expect.stringContaining('The trigger of Copy') }]);
    await site.deploy({ Other: doNothing });
    await site.settle(20_000);
    expect(await site.jobs()).toMatchObject([{ id: 'trigger/Copy', backlog: 1 }]);
  });
});

test('a backlog without a trigger that cannot be claimed stops no call, and is still reported', () =>
  withTriggers({ Post: doNothing, Copy: hang }, async (site) => {
    await site.fill({ Copy: { c: {} } });
    await site.settle(5_000);
    await site.deploy({ Post: doNothing });
    let isBroken = true;
    aroundRecords(site, (key, _index, run) =>
      key === 'trigger-head/t/Copy' && isBroken
        ? Promise.reject(new StoreError('QUORUM_UNAVAILABLE', 'timed out'))
        : run(),
    );
    await site.put('a', 'first');
    await site.settle(20_000);
    expect(site.seen()).toContain('a=first');
    expect(await site.jobs()).toMatchObject([{ id: 'trigger/Copy' }]);
    isBroken = false;
    await site.settle(10_000);
    const { term, claimedTerm } = await site.stored().readState();
    expect([claimedTerm, await site.jobs()]).toMatchObject([term, [{ id: 'trigger/Copy' }]]);
  }));

test('the first health check of a distant gateway has the backlog', () =>
  withTriggers({ Post: hang }, async (site) => {
    await site.put('a', 'first');
    await site.settle(5_000);
    await site.deploy({});
    site.world.network.delay = () => 100;
    const { advice } = await site.at().store.health.status().checkHealth();
    expect(advice.map(({ text }) => text).join()).toContain('The trigger of Post');
  }));
