import { expect, test } from '@jest/globals';
import { partitionPrefix } from '../../../../src/data/models/partition.ts';
import { adviseIndex, planQuery } from '../../../../src/data/queries/plan.ts';
import { ReplicaError } from '../../../../src/replication/replica/replica.ts';
import { withOverrides } from '../../../simulation/controls/stores.ts';
import { and, eq, not, or, related } from '../../../queries/filters.ts';
import { admin, compile, user } from '../support.ts';
import { callOf, idsOf, numbered, toQuery, withRunner } from './runner-support.ts';

/** `copy` has the text of `title`, without an index. */
const schemaOf = (settings = '') => `
  type Task @model${settings} @allow(to: [READ], when: "value.owner == auth.sub")
    @index(name: "byOwner", fields: ["owner"]) @index(name: "byRank", fields: ["rank"]) {
    id: ID! owner: ID! @immutable rank: Int title: String @searchable body: String @searchable copy: String
  }`;
const schema = schemaOf();
const search = (value, field = 'title') => ({ kind: 'matches', path: [field], value });
const unindexed = (query) => JSON.parse(JSON.stringify(query).replaceAll('"title"', '"copy"'));
const long = 'z'.repeat(32);

function task(n) {
  const extra = { 7: 'Ráre rarely', 8: '東京都 한국', 9: long + (n % 200) }[n % 100] ?? '';
  const title = `Everywhere even${n % 2} e${n} ${extra}`;
  const owner = n % 40 === 7 ? 'ada' : 'bob';
  return { title, copy: title, owner, rank: (n * 7) % 400, body: n === 5 ? 'rare' : null };
}

/** Returns a first page or a count, and what it cost. */
async function measure({ runner }, { caller = admin, isCount, ...query }, changes) {
  const [own, queries] = [runner({ caller, ...changes }), [toQuery(query)]];
  const result = isCount
    ? (await own.summaries(queries, { aggregates: [] }, callOf({ caller })))[0].count
    : idsOf((await own.pages(queries, { first: 10 }, callOf({ caller })))[0]);
  const { plans } = own;
  return { result, plans, examined: plans.reduce((sum, plan) => sum + plan.examined, 0) };
}

test.each([
  ['bui', { isExact: true, isStable: false, sortedBy: [] }],
  ['build f', { isExact: false, isStable: true, sortedBy: [expect.any(Symbol)] }],
  ['東京', { isExact: true, isStable: true, sortedBy: [expect.any(Symbol)] }],
  [`${long}z`, { isExact: false, isStable: false, sortedBy: [] }],
])('the scan for %j describes itself truthfully', (text, expected) => {
  const query = toQuery({ filter: search(text) });
  const { scans } = planQuery(compile(schema).models[0], query, { wordRank: 0 });
  expect(scans).toMatchObject([expected]);
});

test.each([
  ['copy', '@searchable on "copy"'],
  ['title', undefined],
])('the advice for a search of %s is %s', (field, advice) => {
  expect(adviseIndex(compile(schema).models[0], toQuery({ filter: search('a', field) }))).toBe(
    advice,
  );
});

test('a search has the same result with its index, and never costs much more', () =>
  withRunner(
    async (world) => {
      await world.fill('Task', numbered(400, task));
      for (const [query, maxExamined] of [
        [{ filter: search('rar') }, 4],
        [{ filter: search('rare e'), order: '-id' }, 4],
        [{ filter: search('rar'), order: '-rank' }, 4],
        [{ filter: search('rar'), isCount: true }, 4],
        [{ filter: search('東京') }, 4],
        [{ filter: search('한ㄱ') }, 4],
        [{ filter: search(`${long}109`), isCount: true }, 4],
        [{ filter: or(search('rare'), search('rare', 'body')) }, 5],
        [{ filter: or(search('rare'), eq('rank', 0)) }, 5],
        [{ filter: search('everywhere rare') }, 104],
        [{ filter: search('e') }, 50],
        [{ filter: search('everywhere'), order: 'rank' }, 100],
        [{ filter: not(search('rare')) }, 50],
        [{ filter: and(search('everywhere'), eq('owner', 'ada')) }, 10],
        [{ filter: and(search('rare'), eq('owner', 'bob')) }, 54],
        [{ filter: search('everywhere'), caller: user('ada'), isCount: true }, 10],
        [{ filter: search('rare'), caller: user('bob') }, 252],
        [{ filter: search('everywhere eve'), isCount: true }, 900],
      ]) {
        const plain = await measure(world, unindexed(query));
        // The lowest limit at which the query works without the index.
        const found = await measure(world, query, { maxScannedRecords: plain.examined });
        expect([query, found.result]).toEqual([query, plain.result]);
        expect([query, Math.max(found.examined, maxExamined)]).toEqual([query, maxExamined]);
      }
      for (const text of ['rar', 'rarely e', 'e11'])
        for (const size of [3, -3]) {
          const query = { filter: search(text) };
          expect(await world.walk(query, size)).toEqual(await world.walk(unindexed(query), size));
        }

      const [rare, low] = [{ filter: search('rare e'), isCount: true }, { maxScannedRecords: 20 }];
      expect((await measure(world, rare, low)).result).toBe(4);
      const common = { ...rare, filter: search('everywhere e') };
      await expect(measure(world, common, low)).rejects.toThrow('too many records');
      // The control: without its index, the search reads everything.
      await world.store.dropIndex(admin, { keyspace: 'Task', index: 'title:words' });
      expect(await measure(world, rare)).toMatchObject({ result: 4, examined: 400 });
      await expect(measure(world, rare, low)).rejects.toThrow(/title:words.*not available/);
    },
    { schema },
  ));

test('a search in one partition asks only its replicas', () =>
  withRunner(
    async (world) => {
      const records = numbered(120, task);
      await world.fill(
        'Task',
        records.map(([id, one]) => [partitionPrefix(one.owner) + id, one]),
      );
      for (const text of ['rar', 'rarely e']) {
        const filter = and(search(text), eq('owner', 'bob'));
        const { result, plans } = await measure(world, { filter });
        expect(result).toEqual([`${partitionPrefix('bob')}t00107`]);
        expect(plans[0]).toMatchObject({ index: 'title:words', examined: 1 });
        expect(plans[0].replicas.size).toBeLessThanOrEqual(3);
      }
      const { result, plans } = await measure(world, { filter: search('rar') });
      expect([result.length, plans[0].replicas.size > 3]).toEqual([2, true]);
    },
    {
      schema: schemaOf('(partitionBy: "owner")'),
      settingsOf: () => ({ splitKeys: [...'123456789abcdef'] }),
      cluster: { replicas: 12 },
    },
  ));

test('a search in a relation starts from the word index, and works without it', () =>
  withRunner(
    async (world) => {
      await world.fill('Task', numbered(100, task));
      await world.fill(
        'Reply',
        numbered(100, task).map(([taskId], n) => [`r${n}`, { taskId }]),
      );
      const query = { model: 'Reply', filter: related('task', search('rar')) };
      expect(await measure(world, query)).toMatchObject({ result: ['r7'], examined: 2 });
      await world.store.dropIndex(admin, { keyspace: 'Task', index: 'title:words' });
      expect((await measure(world, query)).result).toEqual(['r7']);
    },
    {
      schema: `${schema} type Reply @model @index(name: "byTask", fields: ["taskId"]) {
        id: ID! taskId: ID! task: Task @belongsTo(field: "taskId")
      }`,
    },
  ));

/** Passes every scan of an index, and the function that sends it, to `intercept`. */
function intercepting(intercept) {
  const link = (inner) => {
    const wrap = (name) => (request, options) => {
      const send = (changes) =>
        inner[name](changes ? { ...request, ...changes } : request, options);
      return [request].flat()[0].index ? intercept(send, options) : send();
    };
    const names = ['scan', 'scanMany', 'pageDigest', 'pageDigests'];
    return withOverrides(inner, Object.fromEntries(names.map((name) => [name, wrap(name)])));
  };
  return { schema, cluster: { link } };
}

test('a prefix transfers a record a few times, however many of its words have it', () => {
  const title = Array.from({ length: 1_000 }, (_, n) => `con${n}`).join(' ');
  let [bytes, changes] = [0];
  return withRunner(
    async (world) => {
      await world.fill(
        'Task',
        numbered(10, (n) => ({ owner: 'bob', title: n < 9 ? title : 'conzz' })),
      );
      const copiesFor = async (text, size) => {
        bytes = 0;
        const query = { filter: search(text) };
        expect(await world.walk(query, size)).toEqual(await world.walk({}, size));
        return bytes / (9 * title.length);
      };
      for (const size of [20, -20]) expect(await copiesFor('con', size)).toBeLessThan(5);
      // The control: ordinary scans.
      changes = { distinct: undefined };
      await world.fill('Task', [['z', { owner: 'bob', title: 'con' }]]);
      expect(await copiesFor('con', 20)).toBeGreaterThan(100);
    },
    intercepting(async (send) => {
      const reply = await send(changes);
      for (const { stored } of [reply].flat().flatMap(({ cells = [] }) => cells))
        bytes += stored.cell.siblings[0].value.length;
      return reply;
    }),
  );
});

test.each([
  ['REFUSED', {}],
  ['TIMEOUT', {}],
  ['TIMEOUT', { timeoutMs: 2_000 }],
])('the ordinary plan answers if the words get %s, with %j', (fault, options) => {
  let clock;
  return withRunner(
    async (world) => {
      await world.fill('Task', numbered(120, task));
      ({ clock } = world.services);
      const filter = search('rar');
      const startMs = clock.monotonicMs();
      const [page] = await world
        .runner()
        .pages([toQuery({ filter })], { first: 10 }, { ...callOf(), options });
      expect(idsOf(page)).toEqual(['t00007', 't00107']);
      expect(clock.monotonicMs() - startMs).toBeLessThan(options.timeoutMs ?? Infinity);
    },
    intercepting(async (send, { deadlineMs }) => {
      if (!clock) return send();
      if (fault === 'TIMEOUT') await clock.sleep(deadlineMs - clock.monotonicMs());
      throw new ReplicaError(fault, 'the scan failed', false);
    }),
  );
});
