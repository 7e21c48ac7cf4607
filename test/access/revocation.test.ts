import { describe, expect, jest, test } from '@jest/globals';
import { ada, admin, codeOf, follow, withAccess } from './support.ts';
import { withModels } from '../graphql/models/support.ts';

const ref = { keyspace: 'app', key: 't1' };
const task = (text) => ({ board: 'b', text });
const query = { index: 'byBoard', equal: ['"b"'] };
const absent = { absent: true };
const mine = { kind: 'set', path: '/seen', value: 'true' };

/** Each request returns the task to a member. */
const requests = {
  get: ref,
  getEach: { keys: ['t1'] },
  getMany: { keys: ['t1'] },
  snapshot: { keys: [ref] },
  range: {},
  find: query,
  findEach: { index: 'byBoard', queries: [query] },
  update: { ...ref, changes: [mine] },
  putMany: { items: [{ key: 't1', value: '{"board":"b"}' }] },
  compareAndSet: { ...ref, expect: absent, value: '{"board":"b"}' },
  transact: { checks: [{ ...ref, expect: absent }], writes: [] },
};

const entriesOf = (result) =>
  [result]
    .flat()
    .flatMap((one) => one.pages ?? one)
    .flatMap((one) => one.edges ?? one.results?.map((item) => item.result ?? {}) ?? one)
    .flatMap((one) => one.entries ?? one.entry ?? []);

describe.each([
  ['the key', "exists('members', auth.sub)"],
  ['the value', "value.board == 'b' && exists('members', auth.sub)"],
])('under a rule on %s', (_title, when) => {
  const withTask = (body, settings) =>
    withAccess(
      async ({ world, here, there }) => {
        await here.index('byBoard', ['/board']);
        await here.join('ada');
        const edit = (text) =>
          here.put(admin, 't1', task(text), { level: settings?.minimumWriteLevel ?? 'ALL' });
        await edit('before');
        await body({ world, here, there, edit });
      },
      {
        conflicts: 'MERGE',
        rules: [
          { keys: '**', allow: ['READ'], when },
          { keys: '**', allow: ['CREATE', 'UPDATE'] },
        ],
        ...settings,
      },
    );

  test.each(Object.keys(requests))('%s shows no write that followed a removal', (kind) => {
    const isLocking = kind === 'snapshot' || kind === 'transact';
    return withTask(
      async ({ world, here, there, edit }) => {
        const { clock } = world.gateways[1].assembled.deps;
        const isRead = /^(get|range|find)/.test(kind);
        const levels = isRead ? ['ONE', 'LOCAL_QUORUM', 'QUORUM', 'LINEARIZABLE'] : [undefined];
        const shown = async (options, inQuery) => {
          const startMs = clock.monotonicMs();
          const horizon = inQuery ? { startMs, sinceMs: startMs } : undefined;
          const reading = there.call(kind)(ada, requests[kind], options, { horizon });
          const entries = await reading.then(entriesOf, ({ code }) => {
            expect(code).toBe('FORBIDDEN');
            return [];
          });
          return entries.some(({ live }) => live.length > 0);
        };
        for (const level of kind.startsWith('get') ? levels : levels.slice(0, 3))
          for (const inQuery of [false, isRead]) {
            await here.join('ada', { overwrite: true });
            for (let again = 0; again < 3; again++)
              expect(await shown({ level }, inQuery)).toBe(true);
            await here.leave('ada');
            await edit(`after ${level} ${inQuery}`);
            expect([level, await shown({ level }, inQuery)]).toEqual([level, false]);
          }
      },
      isLocking ? { minimumWriteLevel: 'LINEARIZABLE', defaultWriteLevel: 'LINEARIZABLE' } : {},
    );
  });

  test('the replicas do not count for a user after a removal', () =>
    withTask(async ({ world, here, there }) => {
      // The other gateway must have seen the index.
      await world.sleep(10_000);
      await there.call('find')(ada, query, {});
      const request = { queries: [{ indexRanges: [query] }], add: () => undefined };
      const isCounted = async () =>
        (await there.call('count')(ada, request, {}))?.counted[0] ?? false;
      for (let again = 0; again < 3; again++) expect(await isCounted()).toBe(true);
      await here.leave('ada');
      expect(await isCounted()).toBe(false);
    }));

  describe.each([
    ['a range', {}],
    ['a key', { key: 't1' }],
    ['an index', query],
  ])('a subscription to %s', (_selection, args) => {
    test.each(['an edit', 'a deletion'])('does not report %s that followed a removal', (change) =>
      withTask(async ({ world, here, there, edit }) => {
        await world.sleep(2_000);
        const take = await follow(there, ada, args);
        await edit('as a member');
        await world.sleep(300);
        expect(take()).toEqual(['+t1']);
        await here.leave('ada');
        await (change === 'an edit' ? edit('after') : here.delete(admin, 't1'));
        await world.sleep(5_000);
        expect(new Set(take())).toEqual(new Set(['gap']));
      }),
    );
  });

  test('the subscribers of an event share one lookup, and so do the events of a snapshot', () =>
    withTask(async ({ world, here, there, edit }) => {
      await here.fill(100, (at) => [`u${at}`, task('')]);
      await world.sleep(2_000);
      const { store } = world.gateways[1].assembled;
      const { getMany } = store;
      let lookups = 0;
      store.getMany = (caller, args, options, scope) => {
        if (args.keyspace === 'members') lookups++;
        return getMany(caller, args, options, scope);
      };
      const rows = await follow(there, ada, { snapshot: true });
      await world.sleep(300);
      expect(rows()).toHaveLength(101);
      expect(lookups).toBeLessThan(10);
      const takes = [];
      while (takes.length < 30) takes.push(await follow(there, ada, {}));
      lookups = 0;
      await edit('for all');
      await world.sleep(300);
      expect(takes.map((take) => take().join())).toEqual(takes.map(() => '+t1'));
      expect(lookups).toBeGreaterThan(0);
      expect(lookups).toBeLessThan(10);
    }));
});

describe.each([
  ['the key', "exists('members', 'b/' + auth.sub)"],
  ['the value', "exists('members', value.board + '/' + auth.sub)"],
])('under a write rule on %s', (_title, when) => {
  const value = JSON.stringify(task('mine'));
  const writes = {
    put: { ...ref, value },
    update: { ...ref, changes: [mine] },
    delete: ref,
    compareAndSet: { ...ref, expect: { value }, value },
    putMany: { items: [{ key: 't1', value }] },
    deleteMany: { keys: ['t1'] },
    deleteRange: { prefix: 't' },
    transact: { checks: [], writes: [{ ...ref, kind: 'put', value }] },
  };
  const settings = {
    conflicts: 'MERGE',
    minimumWriteLevel: 'LINEARIZABLE',
    defaultWriteLevel: 'LINEARIZABLE',
    rules: [
      { keys: '**', allow: ['READ'] },
      { keys: '**', allow: ['CREATE', 'UPDATE', 'DELETE'], when },
    ],
  };

  test.each(Object.keys(writes))('%s changes nothing directly after a removal', (kind) =>
    withAccess(async ({ here, there }) => {
      const changesTask = async (beforeWrite) => {
        await here.put(admin, 't1', task('mine'), { overwrite: true });
        const stored = async () => (await here.get(admin, 't1')).entry.live[0]?.writeId;
        const before = await stored();
        await beforeWrite();
        await codeOf(there.call(kind)(ada, writes[kind]));
        return (await stored()) !== before;
      };
      expect(await changesTask(() => here.join('b/ada'))).toBe(true);
      expect(await changesTask(() => here.leave('b/ada'))).toBe(false);
    }, settings),
  );

  test('the writes of a batch share their lookups', () =>
    withAccess(async ({ world, here, there }) => {
      await here.join('b/ada');
      await here.fill(100, (at) => [`u${at}`, task('')]);
      const getMany = jest.spyOn(world.gateways[1].assembled.store, 'getMany');
      const items = Array.from({ length: 100 }, (_, at) => ({ key: `u${at}`, value }));
      const { results } = await there.call('putMany')(ada, { items });
      expect(results.filter(({ result }) => result)).toHaveLength(100);
      expect(getMany.mock.calls.length).toBeLessThan(10);
    }, settings));

  test('a failed condition stays failed in a retry', () =>
    withAccess(async ({ here, there }) => {
      await here.join('b/ada');
      await here.put(admin, 't1', task('other'));
      const attempt = () =>
        there.call('compareAndSet')(ada, { ...writes.compareAndSet, idempotencyKey: 'once' });
      expect((await attempt()).applied).toBe(false);
      await here.put(admin, 't1', task('mine'), { overwrite: true });
      expect((await attempt()).applied).toBe(false);
    }, settings));
});

test('a brief membership causes a gap, although the record does not return to its earlier value', () =>
  withModels(
    `type Board @model { id: ID! members: [ID!]! changedAt: DateTime @updatedAt }
     type Task @model @allow(to: [READ], when: "auth.sub in get('Board', value.boardId).members") { id: ID! boardId: ID! }`,
    async ({ world, put, services }) => {
      await put('Board', 'b', { members: [] });
      await put('Task', 't', { boardId: 'b' });
      const take = await follow({ feed: services.changes }, ada, { keyspace: 'Task' });
      await world.sleep(5_000);
      for (let round = 0; round < 4; round++) {
        take();
        await put('Board', 'b', { members: ['ada'] });
        await world.sleep(120);
        await put('Board', 'b', { members: [] });
        await world.sleep(5_100);
        expect(take()).toContain('gap');
      }
    },
  ));

test('an idle gateway does not keep its rules because a reload failed long ago', () =>
  withAccess(async ({ world, here, there }) => {
    const read = () => codeOf(there.get(ada, 'users/ada/diary'));
    expect(await read()).toBe('OK');
    for (const { id } of world.servers) world.network.cut(world.gateways[1].name, id);
    await world.sleep(1_100);
    await read();
    world.network.heal();
    await world.sleep(10_000);
    await here.store.updateKeyspace(admin, 'app', {
      rules: [{ keys: 'open/**', allow: ['READ'] }],
    });
    await world.sleep(1_100);
    expect(await read()).toBe('FORBIDDEN');
  }));
