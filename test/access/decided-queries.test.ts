import { describe, expect, test } from '@jest/globals';
import { seededRandom } from '../../src/base/runtime/random.ts';
import { ada, admin, bob, codeOf, keysOf, withAccess } from './support.ts';

const readWhen = (when) => [{ keys: '**', allow: ['READ'], when }];
const byOwner = readWhen('value.owner == auth.sub');
const byMembership = readWhen("exists('members', value.owner + '/' + auth.sub)");
const policies = ['MERGE', 'LAST_WRITE_WINS', 'SIBLINGS'];
const all = { level: 'ALL' };
const query = (owner, args) => ({ index: 'byOwner', equal: [JSON.stringify(owner)], ...args });

/** Runs the body with an index on `/owner` and `/n`. `scans` lists the pages that the rules have read. */
const withOwners = (settings, body) =>
  withAccess(async (cluster) => {
    const { here } = cluster;
    await here.index('byOwner', ['/owner', '/n']);
    await body({ ...cluster, scans: here.scans, find: here.call('find') });
  }, settings);

describe('rows read', () => {
  test.each([
    ['MERGE', 'ada', [20]],
    ['LAST_WRITE_WINS', 'ada', [20]],
    ['SIBLINGS', 'ada', [21]],
    ['MERGE', 'bob', [1]],
  ])("in a %s keyspace, Ada's page of the rows of %s reads %j", (conflicts, owner, rows) =>
    withOwners({ conflicts, rules: byOwner }, async ({ here, find, scans }) => {
      await here.fill(60, (n) => [`k${n}`, { owner: n % 2 ? 'ada' : 'bob', n }]);
      for (const [size, hasMore] of [
        ['first', 'hasNextPage'],
        ['last', 'hasPreviousPage'],
      ]) {
        const page = await find(ada, query(owner, { [size]: 20 }));
        expect([page.edges.length, page[hasMore]]).toEqual(
          owner === 'ada' ? [20, true] : [0, false],
        );
        expect(scans.splice(0).map(({ edges }) => edges.length)).toEqual(rows);
      }
    }),
  );

  test.each([
    ['find', query('team', { first: 2 }), byMembership],
    ['range', { first: 2 }, readWhen('has(auth.sub)')],
  ])("a %s shares an API key's page, and its receipt does not show that", (read, args, rules) =>
    withOwners({ conflicts: 'MERGE', rules }, async ({ here, scans, world }) => {
      await here.join('team/ada');
      await here.fill(3, (n) => [`k${n}`, { owner: 'team', n }]);
      await world.sleep(500);
      const receiptOf = async (scope) => ({
        ...(await here.call(read)(ada, args, {}, scope)).receipt,
        elapsedMs: 0,
      });
      const onMiss = await receiptOf({ bypassesCache: true });
      for (let round = 0; round < 6; round++) {
        await world.sleep(100);
        await here.call(read)(admin, args);
      }
      expect(await receiptOf({})).toEqual(onMiss);
      expect(scans.at(-1).receipt.validated).toBe(true);
    }),
  );
});

test('a list that refuses stale lookups waits for one round of polls, and sees a removal', () =>
  withOwners({ conflicts: 'MERGE', rules: byMembership }, async ({ here, there, find, world }) => {
    await there.join('team/ada');
    await there.put(admin, 'k', { owner: 'team' }, all);
    const {
      deps: { clock },
      cluster,
    } = world.gateways[0].assembled;
    const polls = { ended: 0, late: 0 };
    for (const replica of cluster.topology.members.map(({ id }) => cluster.replica(id))) {
      const poll = replica.pollChanges.bind(replica);
      replica.pollChanges = (...request) => {
        if (polls.ended > 0) polls.late += 1;
        return poll(...request).finally(() => (polls.ended += 1));
      };
    }
    const list = async () => {
      await world.sleep(100);
      Object.assign(polls, { ended: 0, late: 0 });
      // A poll must start after the request, and virtual time stands still between them.
      const startMs = clock.monotonicMs() - 1;
      const horizon = { startMs, sinceMs: startMs };
      const page = await find(ada, query('team'), {}, { refusesStale: true, horizon });
      return {
        keys: keysOf(page),
        isHit: here.scans.at(-1).receipt.validated,
        latePolls: polls.late,
      };
    };
    for (let round = 0; round < 6; round++) await list();
    expect(await list()).toEqual({ keys: ['k'], isHit: true, latePolls: 0 });
    await there.leave('team/ada');
    expect((await list()).keys).toEqual([]);
    await there.join('team/ada');
    expect(keysOf(await find(ada, query('team')))).toEqual(['k']);
  }));

test.each(['QUORUM', 'ONE'])("just after a removal, a model's list at %s is empty", (level) => {
  const fields = [
    { name: 'owner', type: { kind: 'scalar', name: 'ID' }, isRequired: true },
    { name: 'n', type: { kind: 'scalar', name: 'Int' }, isRequired: false },
  ];
  const model = { name: 'app', fields, enums: {}, objects: {} };
  return withOwners({ conflicts: 'MERGE', rules: byMembership, model }, async (cluster) => {
    const { there, find, world } = cluster;
    await there.join('team/ada');
    await there.put(admin, 'k', { owner: 'team' }, all);
    const list = () => {
      const startMs = world.gateways[0].assembled.deps.clock.monotonicMs();
      return find(ada, query('team'), { level }, { horizon: { startMs, sinceMs: startMs } });
    };
    expect(keysOf(await list())).toEqual(['k']);
    await there.leave('team/ada');
    expect(keysOf(await list())).toEqual([]);
  });
});

test('a query that the rules deny is still validated', () =>
  withOwners({ rules: byOwner }, async ({ find }) => {
    expect(await codeOf(find(bob, query('ada', { after: 'nonsense' })))).toBe('BAD_USER_INPUT');
  }));

/** Two owners whose terms are cut to the same entry. */
const [mine, theirs] = ['ada', 'eve'].map((name) => 'x'.repeat(1_100) + name);
const owners = ['ada', 'ada', 'bob', mine, theirs];
const ruleSets = [
  readWhen('value.owner.endsWith(auth.sub)'),
  readWhen('value.n == 1 || value.owner.endsWith(auth.sub)'),
  readWhen('value.owner.endsWith(auth.sub) && value.n != 2'),
  readWhen("exists('members', value.owner + '/' + auth.sub)"),
  [{ keys: 'a/**', allow: ['READ'], when: 'value.owner == auth.sub' }],
];

/** Everything that a client receives. */
const responseOf = ({ edges, ...page }) => ({
  ...page,
  edges: edges.map(({ cursor, entry }) => [cursor, entry.key, entry.live]),
});

/** Runs random queries before and after a change to the hidden keys, and returns the promises that `findOf` broke. */
async function explore(seed, conflicts, findOf) {
  const random = seededRandom(seed);
  const pick = (items) => items[Math.floor(random.next() * items.length)];
  const broken = new Set();
  const rules = ruleSets[seed % ruleSets.length];
  await withOwners({ conflicts, rules }, async (cluster) => {
    const { here, world } = cluster;
    const find = findOf(cluster);
    await here.join('ada/ada');
    const put = (key, value) => here.put(admin, key, value, all);
    const keys = Array.from({ length: 16 }, (_, n) => `${pick(['a', 'a', 'b'])}/${n}`);
    // In a SIBLINGS keyspace, the second write to a key is a conflict.
    for (const key of [...keys, ...keys.slice(0, 5)])
      await put(key, { owner: pick(owners), n: pick([1, 2, 3]) });
    const isVisible = async (key) => {
      const reading = here.get(ada, key);
      return (await codeOf(reading)) === 'OK' && (await reading).entry.live.length > 0;
    };
    const hidden = [];
    for (const key of keys) if (!(await isVisible(key))) hidden.push(key);
    const queries = Array.from({ length: 12 }, () => ({
      index: 'byOwner',
      equal: [pick(owners), pick([1, 2])]
        .slice(0, pick([0, 1, 1, 1, 2]))
        .map((one) => JSON.stringify(one)),
      [pick(['first', 'last'])]: pick([0, 1, 1, 2, 3, 20]),
    }));
    const respond = async () => {
      const responses = [];
      for (const { first, last, ...args } of queries) {
        const matches = keysOf(await cluster.find(admin, { ...args, first: 100 }));
        const rows = matches.filter((key) => !hidden.includes(key));
        const expected = rows.slice(
          last === undefined ? 0 : Math.max(0, rows.length - last),
          first,
        );
        const page = await find({ ...args, first, last });
        const hasMore = last === undefined ? page.hasNextPage : page.hasPreviousPage;
        if (String(keysOf(page)) !== String(expected) || hasMore !== rows.length > expected.length)
          broken.add('rows');
        // A LAST_WRITE_WINS session holds the current time.
        const session = conflicts === 'LAST_WRITE_WINS' ? page.session.length : page.session;
        responses.push(JSON.stringify({ ...responseOf(page), session }));
      }
      return responses.join();
    };
    const before = await respond();
    for (const key of hidden) {
      const { entry } = await here.get(admin, key);
      await here.delete(admin, key, { context: here.store.contextOf(entry, admin) });
      if (random.next() < 0.5) await put(key, { owner: pick(['bob', theirs]), n: 3 });
    }
    await world.sleep(100);
    if ((await respond()) !== before) broken.add('leak');
  });
  return [...broken];
}

test.each(policies)(
  'in a %s keyspace, a page equals a check of each row, whatever the hidden keys hold',
  async (conflicts) => {
    for (let seed = 0; seed < ruleSets.length; seed++)
      expect([
        seed,
        await explore(
          seed,
          conflicts,
          ({ find }) =>
            (args) =>
              find(ada, args),
        ),
      ]).toEqual([seed, []]);
  },
);

test("control: the store's own report of a next row shows hidden keys", async () => {
  const trusting =
    ({ find }) =>
    async (args) => {
      const { hasNextPage, hasPreviousPage } = await find(admin, args);
      return { ...(await find(ada, args)), hasNextPage, hasPreviousPage };
    };
  expect((await explore(0, 'SIBLINGS', trusting)).toSorted()).toEqual(['leak', 'rows']);
});
