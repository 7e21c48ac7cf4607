import { describe, expect, test } from '@jest/globals';
import { GraphQLError } from 'graphql';
import { admin } from '../../graphql/models/push/support.ts';
import { doNothing, hang, many, posts, withTriggers } from './support.ts';

describe.each(['@model', '@model(conflicts: LAST_WRITE_WINS)'])('a record of %s', (model) => {
  const options = { sdl: posts(model), retireEveryMs: 500 };

  test('reaches the handler once when it is created, updated, deleted and expires', () =>
    withTriggers(
      { Post: doNothing },
      async (site) => {
        for (const write of [
          () => site.put('a', 'first'),
          () => site.at(1).put('Post', 'a', { title: 'second' }),
          () => site.delete('Post', 'a'),
          () => site.put('a', 'first'),
          () => site.put('b', 'brief', { ttlSeconds: 5 }),
        ]) {
          await write();
          await site.settle(1_000);
        }
        await site.settle(15_000);
        expect(site.seen()).toEqual([
          'a=first',
          'a=second',
          'a=null',
          'a=first',
          'b=brief',
          'b=null',
        ]);
        expect(new Set(site.calls.map((call) => call.idempotencyKey)).size).toBe(6);
        expect(await site.jobs()).toEqual([]);
      },
      options,
    ));

  test('has one call at a time, and the next one has the latest state', () => {
    const slow = Promise.withResolvers();
    return withTriggers(
      { Post: () => slow.promise },
      async (site) => {
        for (const title of ['first', 'second', 'third']) {
          await site.put('a', title);
          await site.settle();
        }
        expect(site.seen()).toEqual(['a=first']);
        slow.resolve();
        await site.settle();
        expect(site.seen()).toEqual(['a=first', 'a=third']);
      },
      options,
    );
  });

  test.each([
    ['itself', { Post: increment('Post') }],
    ['another trigger', { Post: increment('Copy'), Copy: increment('Post') }],
  ])('that keeps changing through %s is stopped until somebody else writes it', (_, triggers) =>
    withTriggers(
      triggers,
      async (site) => {
        await site.put('a', 'loop');
        await site.settle(20_000);
        expect(site.calls).toHaveLength(16);
        expect(await site.jobs()).toMatchObject([
          { backlog: 1, obstacle: expect.stringMatching(/16 handlers in a row/) },
        ]);
        expect(await site.series()).toContain(
          'quorate_trigger_calls_total{trigger="Post",outcome="LOOP"} 1',
        );
        await site.put('a', 'calm');
        await site.settle(5_000);
        expect(site.seen().slice(16)).toEqual(['a=calm']);
        expect(await site.jobs()).toEqual([]);
      },
      options,
    ),
  );
});

function increment(model) {
  return ({ id, record: { title, count } }, { models }) =>
    title === 'loop' && models[model].upsert(id, { title, count: count + 1 });
}

test('many outside writes of a record that its handler also writes are not a loop', () =>
  withTriggers(
    {
      Post: ({ id, record }, { models }) =>
        record.count === null && models.Post.update(id, { count: 1 }),
    },
    async (site) => {
      for (let turn = 0; turn < 40; turn += 1) {
        await site.put('a', `title ${turn}`);
        await site.settle(70);
      }
      await site.settle();
      expect(await site.records('Post')).toEqual({ a: { title: 'title 39', count: 1 } });
      expect((await site.series()).join()).not.toContain('LOOP');
    },
  ));

test('a CAUSAL write of a handler depends on its record, and on none that was read with it', () => {
  const Post = ({ id }, { models }) => models.Copy.upsert(id, {}, { consistency: 'CAUSAL' });
  return withTriggers({ Post }, async (site) => {
    await site.fill({ Post: many('p', 5, () => ({})) });
    await site.settle();
    const { entry } = await site
      .at()
      .store.get({ tenant: 't' }, { keyspace: 'Copy', key: 'p3' }, {});
    expect(entry.cell.siblings).toMatchObject([{ dependencies: [{ key: 'p3' }] }]);
  });
});

describe('a record with more dependencies than fit in a token', () => {
  /** Writes the record "a" from twelve full sessions. `isOutOfReach` drops all calls for its dependencies. */
  function withRecord(Post, { isOutOfReach }, check) {
    const body = async (site) => {
      await site.deploy({});
      const put = (keyspace, key, session) =>
        site
          .at()
          .store.put({ tenant: 't' }, { keyspace, key, value: '{}' }, { level: 'CAUSAL', session });
      const dependencies = new Set();
      for (let writer = 0; writer < 12; writer += 1) {
        let session;
        for (let at = 0; at < 8; at += 1) {
          const key = `${writer}-${at}-`.padEnd(500, 'x');
          dependencies.add(key);
          ({ session } = await put('Copy', key, session));
        }
        await put('Post', 'a', session);
      }
      site.world.network.isBlocked = (_process, key) => isOutOfReach && dependencies.has(key);
      await site.deploy({ Post });
      await site.settle(20_000);
      await check(site);
    };
    return withTriggers({ Post }, body, { sdl: posts('@model(conflicts: SIBLINGS)') });
  }

  const expectOneCall = async (site) =>
    expect([site.calls.length, await site.jobs()]).toEqual([1, []]);
  const useStore = ({ id }, { models }) => id === 'a' && models.Copy.upsert('done', {});

  test('lets its handler use the store', () =>
    withRecord(useStore, { isOutOfReach: false }, expectOneCall));

  test('reaches its handler while they are out of reach', () =>
    withRecord((_change, { models }) => models, { isOutOfReach: true }, expectOneCall));

  test('fails with the real cause while they are out of reach, and recovers', () =>
    withRecord(useStore, { isOutOfReach: true }, async (site) => {
      const [{ obstacle }] = await site.jobs();
      expect(JSON.stringify(obstacle)).toMatch(/QUORUM_UNAVAILABLE|SESSION_UNSATISFIED|TIMEOUT/);
      site.world.network.isBlocked = () => false;
      await site.settle(60_000);
      expect(await site.jobs()).toEqual([]);
    }));

  test('holds up no other record while they are out of reach', () =>
    withRecord(useStore, { isOutOfReach: true }, async (site) => {
      for (let at = 0; at < 40; at += 1) {
        await site.put(`other-${at}`, 'x');
        await site.settle(1_000);
        expect(site.calls.map(({ id }) => id)).toContain(`other-${at}`);
      }
    }));
});

test('a model without a trigger causes no reads', () =>
  withTriggers({ Post: doNothing }, async (site) => {
    await site.fill({ Copy: many('copy', 10, () => ({})), Post: { a: {} } });
    await site.settle();
    expect(site.reads).toEqual(['Post']);
  }));

test('a new trigger applies only to later writes', () =>
  withTriggers({}, async (site) => {
    await site.put('old', 'before');
    await site.settle(6_000);
    await site.deploy({ Post: doNothing });
    await site.put('new', 'after');
    await site.settle(10_000);
    expect(site.seen()).toEqual(['new=after']);
  }));

test('a new trigger gets the first write of a gateway whose clock is behind', () =>
  withTriggers({}, async (site) => {
    site.world.gateways[1].process.skewMs = 450;
    site.triggers = { Post: doNothing };
    site.start(1);
    await site.settle(100);
    await site.put('a', 'early');
    await site.settle(10_000);
    expect(site.seen()).toEqual(['a=early']);
  }));

describe('a handler that fails', () => {
  function fail() {
    throw new Error('the password is hunter2');
  }

  test.each([
    ['throws', fail],
    ['hangs', hang],
  ])('because it %s holds up no other record, and is retried with the same key', (_, defect) => {
    let isBroken = true;
    return withTriggers(
      { Post: ({ id }) => isBroken && id.startsWith('bad') && defect() },
      async (site) => {
        await site.fill({ Post: many('bad', 40, () => ({})) });
        await site.put('good', 'fine');
        await site.settle();
        expect(site.seen()).toContain('good=fine');
        await site.settle(35_000);
        expect(await site.jobs()).toMatchObject([{ backlog: 40 }]);
        isBroken = false;
        await site.settle(70_000);
        expect(await site.jobs()).toEqual([]);
        const calls = site.calls.filter(({ id }) => id === 'bad0');
        expect(calls.length).toBeGreaterThan(2);
        expect(calls).toEqual(calls.map((_call, at) => ({ ...calls[0], attempt: at + 1 })));
      },
    );
  });

  test('by a timeout is aborted, and can no longer write', () => {
    const late = [];
    const Post = async ({ id }, { attempt, models, signal }, site) => {
      if (attempt > 1) return;
      await site.settle(31_000);
      late.push(signal.aborted, await models.Copy.create({ id }).catch(({ code }) => code));
    };
    return withTriggers({ Post }, async (site) => {
      await site.put('a', 'slow');
      await site.settle(35_000);
      expect(late).toEqual([true, 'FORBIDDEN']);
      expect(await site.keys('Copy')).toEqual([]);
    });
  });

  test.each([
    [new Error('a secret'), 'INTERNAL_SERVER_ERROR', /: The handler threw an error\. [^:]*$/],
    [new GraphQLError('a secret', { extensions: { code: 'OWN' } }), 'OWN', /: a secret$/],
  ])('with %p is reported until it succeeds', (error, outcome, forAdmin) => {
    let isBroken = true;
    return withTriggers({ Post: () => isBroken && Promise.reject(error) }, async (site) => {
      // This gateway does not run the handlers.
      const other = () => site.at(1 - site.calls[0].gateway);
      const jobsFor = async (role) => {
        const query = '{ tenant { jobs { kind backlog isBacklogExact obstacle } } }';
        return (await other().run(query, { as: { ...admin, role } })).jobs;
      };
      const health = async () => (await other().store.health.status().checkHealth()).advice;
      await site.put('a', 'first');
      await site.settle(5_000);
      const job = (obstacle) => [{ kind: 'TRIGGER', backlog: 1, isBacklogExact: true, obstacle }];
      const detail = 'It fails for 1 record. The last error: Record "a": a secret';
      expect(await jobsFor('ADMIN')).toEqual(job(expect.stringMatching(forAdmin)));
      expect(await jobsFor('OPERATOR')).toEqual(job(detail));
      expect(await health()).toMatchObject([{ text: expect.stringContaining(detail) }]);
      expect(await site.series()).toEqual([
        'quorate_trigger_backlog{trigger="Post"} 1',
        `quorate_trigger_calls_total{trigger="Post",outcome="${outcome}"} ${site.calls.length}`,
        'quorate_trigger_failing_records{trigger="Post"} 1',
      ]);
      isBroken = false;
      await site.settle(20_000);
      expect([await jobsFor('ADMIN'), await health()]).toEqual([[], []]);
      expect((await site.series()).filter((line) => !line.includes('calls'))).toEqual([]);
    });
  });
});
