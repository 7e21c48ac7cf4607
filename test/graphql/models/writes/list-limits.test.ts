import { describe, expect, test } from '@jest/globals';
import { defaultIndexBuildSettings } from '../../../../src/data/service/indexes/index-builder.ts';
import { IndexManager } from '../../../../src/data/service/indexes/index-manager.ts';
import { simulated } from '../../../feed/simulated.ts';
import { connect, failure, withGateways } from '../push/support.ts';
import { admin, user, withModels } from '../support.ts';

const team = (model = '') => `
  type Team @model${model} @allow(to: [READ, CREATE, UPDATE]) {
    id: ID!
    name: String
    members: [ID!]! @set @check(minItems: 1, maxItems: 3)
    colors: [String!] @check(maxItems: 1)
  }`;
const as = user('ada');
const edit = (input, more = '') =>
  `updateTeam(id: "t", input: ${input} ${more}) { receipt { level } team { members } }`;
const generic = (change) => `update(keyspace: "Team", key: "t", changes: [${change}]) { session }`;
const tooMany = [{ path: 'members', message: 'Must have at most 3 items.' }];
const tooFew = [{ path: 'members', message: 'Must have at least 1 item.' }];

test('a set stays within its limits on every path, and only its own changes need consensus', () =>
  withModels(team(), async ({ run, put }) => {
    await put('Team', 't', { members: ['a', 'b', 'c'] });
    for (const [field, fields] of [
      ['createTeam(input: {}) { id }', tooFew],
      ['put(keyspace: "Team", key: "u", value: {}) { session }', tooFew],
      [edit('{ members: { add: ["d"] } }'), tooMany],
      [edit('{ members: { remove: ["a", "b", "c"] } }'), tooFew],
      [generic('{ add: { path: "/members", value: "d" } }'), tooMany],
    ]) {
      const { errors } = await run(`mutation { ${field} }`, { as });
      expect([field, errors]).toMatchObject([field, [{ extensions: { outcome: 'NONE', fields } }]]);
    }
    const result = async (input) =>
      (await run(`mutation { ${edit(input, 'consistency: ONE')} }`, { as })).data.updateTeam;
    expect(await result('{ members: { add: ["a", "d"], remove: ["b"] } }')).toEqual({
      receipt: { level: 'LINEARIZABLE' },
      team: { members: ['a', 'c', 'd'] },
    });
    expect((await result('{ colors: ["red"] }')).receipt.level).toBe('ONE');
    const added = await run(`mutation { ${generic('{ add: { path: "/colors", value: "x" } }')} }`);
    expect(added.errors[0].message).toContain('declare it with @set');
  }));

test.each([
  ['with limits', team()],
  ['without limits', 'type Team @model { id: ID!  members: [ID!]! @set }'],
])('a set %s stores a repeated element once', (name, sdl) =>
  withModels(sdl, async ({ run }) => {
    const members = '["b", "a", "b", "a"]';
    const whole = `key: "t", value: { members: ${members} }, overwrite: true`;
    const replacement = generic(`{ set: { path: "", value: { members: ${members} } } }`);
    for (const write of [
      `createTeam(input: { id: "t", members: ${members} }) { id }`,
      `put(keyspace: "Team", ${whole}) { session }`,
      `putMany(keyspace: "Team", items: [{ ${whole} }]) { session }`,
      generic(`{ set: { path: "/members", value: ${members} } }`),
      ...(name === 'with limits' ? [] : [replacement]),
    ]) {
      const { errors = [] } = await run(`mutation { ${write} }`);
      const { data } = await run('{ team(id: "t", consistency: ALL) { members } }');
      expect([write, errors, data.team.members.toSorted()]).toEqual([write, [], ['a', 'b']]);
    }
  }),
);

test('concurrent additions at two gateways fill a set exactly', () =>
  withModels(team(), async ({ run, there, put }) => {
    await put('Team', 't', { members: ['a'] });
    const replies = await Promise.all(
      [run, there.run, run, there.run, run, there.run].map((send, n) =>
        send(`mutation { ${edit(`{ members: { add: ["m${n}"] } }`, 'consistency: ONE')} }`, { as }),
      ),
    );
    expect(replies.filter(({ errors }) => !errors)).toHaveLength(2);
    const { data } = await run('{ team(id: "t", consistency: ALL) { members } }');
    expect(data.team.members).toHaveLength(3);
  }));

test('a transaction that overfills a set writes nothing', () =>
  withModels(team('(minimumWriteLevel: LINEARIZABLE)'), async ({ run, put }) => {
    await put('Team', 't', { members: ['a', 'b', 'c'] });
    const { errors } = await run(
      `mutation @transaction { createTeam(input: { members: ["a"] }) { id } ${edit('{ members: { add: ["d"] } }')} }`,
      { as },
    );
    expect(errors[0].extensions).toMatchObject({ fields: tooMany, key: 't' });
    expect((await run('{ teams { totalCount } }')).data.teams.totalCount).toBe(1);
  }));

test('a push checks new limits against the stored records', () =>
  withGateways(async ({ here }) => {
    const note = (more) => `type Note @model { id: ID! tags: [ID!] ${more} }`;
    await here.push(note(''));
    await here.put('Note', 'long', { tags: ['a', 'b'] });
    await here.put('Note', 'short', { tags: ['a'] });
    const idsOf = async (more) => (await failure(here.push(note(more)))).details.problems[0].ids;
    expect(await idsOf('@check(maxItems: 1)')).toEqual(['long']);
    expect(await idsOf('owners: [ID!]! @set @check(minItems: 1)')).toEqual(['long', 'short']);
  }));

const words = (count, prefix = 'w') => Array.from({ length: count }, (_, n) => prefix + n);
const open = '@allow(to: [READ, CREATE, UPDATE])';
const post = (model, tags = '') => `
  type Post @model${model} @index(name: "byTag", fields: ["title", "tags"]) ${open} {
    id: ID!  title: String  tags: [String!]! ${tags}
  }`;
const update = 'mutation ($input: UpdatePostInput!) { updatePost(id: "p", input: $input) { id } }';
const refused = [
  { extensions: { code: 'BAD_USER_INPUT', outcome: 'NONE', fields: [{ path: 'tags' }] } },
];

test('too many changes in one update are blamed on their set, by its current name', () =>
  withModels(post('', '@set @renamed(from: "labels")'), async ({ run }) => {
    const input = { title: 't', tags: { add: words(500) } };
    const { errors } = await run(update, { variables: { input } });
    expect(errors).toMatchObject(refused);
    expect(errors[0].message).toContain('field "tags": 501 (limit 500)');
  }));

describe('a list that is too long for its index', () => {
  const create = 'mutation ($input: CreatePostInput!) { createPost(input: $input) { id } }';
  const putValue = `mutation ($input: JSON!) { put(keyspace: "Post", key: "p", value: $input, overwrite: true) { session } }`;
  const inTransaction = update.replace(
    '!) {',
    '!) @transaction { other: createPost(input: { tags: [] }) { id }',
  );
  const byTag = { keyspace: 'Post', index: 'byTag' };
  const overflowing = [
    { title: 't', tags: words(1_001) },
    { title: 't'.repeat(1_000), tags: words(200) },
  ];

  test.each([
    ['', [create, update, putValue]],
    ['(conflicts: SIBLINGS)', [create, update, putValue]],
    ['(conflicts: LAST_WRITE_WINS)', [create, update, putValue]],
    ['(minimumWriteLevel: LINEARIZABLE)', [inTransaction]],
  ])('is refused only for a user, in @model%s', (model, mutations) =>
    withModels(post(model), async ({ run, put }) => {
      await put('Post', 'p', { tags: [] });
      const send = (mutation, input, as?) => run(mutation, { as, variables: { input } });
      for (const mutation of mutations)
        for (const input of overflowing)
          expect((await send(mutation, input, as)).errors).toMatchObject(refused);
      expect((await run('{ posts { nodes { tags } } }')).data.posts.nodes).toEqual([{ tags: [] }]);
      const longest = { title: 't', tags: words(1_000) };
      expect((await send(mutations[0], longest, as)).errors).toBeUndefined();
      expect((await send(mutations[0], overflowing[0])).errors).toBeUndefined();
    }),
  );

  test('cannot be reached in steps, and can only shrink', () =>
    withModels(post('', '@set'), async ({ run, put }) => {
      const errorsOf = async (input) => (await run(update, { as, variables: { input } })).errors;
      await put('Post', 'p', { tags: words(1_000) });
      expect(await errorsOf({ tags: { add: ['new'] } })).toMatchObject(refused);
      expect(await errorsOf({ title: 't'.repeat(1_000) })).toMatchObject(refused);
      await put('Post', 'p', { tags: words(1_005) });
      expect(await errorsOf({ tags: { add: ['new'], remove: ['w0', 'w1'] } })).toMatchObject(
        refused,
      );
      expect(await errorsOf({ title: 't', tags: { remove: ['w0'] } })).toBeUndefined();
      expect(await errorsOf({ title: 't'.repeat(20_000) })).toMatchObject(refused);
    }));

  test('is refused in a keyspace without a model', () =>
    withModels(post(''), async ({ run, world, store }) => {
      const rules = [{ keys: '**', allow: ['READ', 'CREATE', 'UPDATE'] }];
      await world.createKeyspace('t', 'plain', { rules });
      const write = (key, as) =>
        run(
          `mutation ($value: JSON!) { put(keyspace: "plain", key: "${key}", value: $value) { session } }`,
          {
            as,
            variables: { value: { a: { list: words(1_001) } } },
          },
        );
      const index = { name: 'byItem', fields: ['/a/list/*'] };
      await write('early', as);
      const { message } = await failure(store.createIndex(admin, 'plain', index));
      expect(message).toContain('["early"]');
      await run('mutation { delete(keyspace: "plain", key: "early") { session } }');
      await store.createIndex(admin, 'plain', index);
      const { errors } = await write('late', as);
      expect(errors[0].extensions.fields).toMatchObject([{ path: '/a/list' }]);
    }));

  test('refuses the push that would index it, if users can have written it', () =>
    withGateways(async ({ here }) => {
      const schema = (name, more) => `type ${name} @model ${more} { id: ID! tags: [ID!] }`;
      const index = '@index(name: "byTag", fields: ["tags"])';
      await here.push(schema('Open', open) + schema('Closed', ''));
      for (const name of ['Open', 'Closed']) await here.put(name, 'long', { tags: words(1_001) });
      const { details } = await failure(
        here.push(schema('Open', open + index) + schema('Closed', index)),
      );
      expect(details.problems).toMatchObject([{ model: 'Open', ids: ['long'] }]);
    }));

  test('does not result from concurrent additions that each fit', () =>
    withModels(post('', '@set'), async ({ world, run, there, put, store }) => {
      await put('Post', 'p', { tags: words(600) });
      await world.sleep(100);
      const add = (send, level) =>
        send(update.replace('$input)', `$input, consistency: ${level})`), {
          as,
          variables: { input: { tags: { add: words(400, level) } } },
        });
      // The first addition stays on A, and the second gateway does not hear from A.
      const [a, b, c] = world.owners(world.keyspaces.at(-1), 'p');
      const holds = [
        world.network.hold({ from: 'g1', to: [b, c], call: 'swap', key: 'p' }),
        world.network.hold({ from: 'g2', to: a, key: 'p' }),
      ];
      expect((await add(run, 'ONE')).errors).toBeUndefined();
      expect((await add(there.run, 'LINEARIZABLE')).errors).toBeUndefined();
      for (const hold of holds) hold.release();
      const { data } = await run('{ post(id: "p", consistency: ALL) { tags } }');
      expect(data.post.tags).toHaveLength(1_400);
      for (const title of ['t', 't'.repeat(900)]) {
        expect((await run(update, { as, variables: { input: { title } } })).errors).toBeUndefined();
        expect(await store.skippedCounts(admin, byTag)).toEqual([]);
      }
    }));

  test.each([
    ['ONE', 'ONE'],
    ['ONE', 'LINEARIZABLE'],
    ['LINEARIZABLE', 'ONE'],
  ])('does not result from a long string at %s and concurrent additions at %s', (first, second) =>
    withModels(post('', '@set'), async ({ run, there, put, store }) => {
      await put('Post', 'p', { tags: [] });
      const write = (send, level, input) =>
        send(update.replace('$input)', `$input, consistency: ${level})`), {
          as,
          variables: { input },
        });
      await Promise.all([
        write(run, first, { title: 't'.repeat(900) }),
        write(there.run, second, { tags: { add: words(400) } }),
      ]);
      await run('{ post(id: "p", consistency: ALL) { id } }');
      expect(await store.skippedCounts(admin, byTag)).toEqual([]);
    }),
  );

  test.each([
    ['MERGE', 'put', {}],
    ['SIBLINGS', 'put', {}],
    ['SIBLINGS', 'put', { sloppy: true }],
    ['LAST_WRITE_WINS', 'put', {}],
    ['LAST_WRITE_WINS', 'put', { sloppy: true }],
    ['LAST_WRITE_WINS', 'put', { idempotencyKey: 'once' }],
    ['MERGE', 'compareAndSet', { expect: { absent: true } }],
    ['SIBLINGS', 'compareAndSet', { expect: { absent: true } }],
    ['SIBLINGS', 'transact', {}],
  ])('is refused if it was checked before the index was built: %s %s %j', (conflicts, kind, more) =>
    simulated(
      async (world) => {
        const [here, there] = world.gateways.map(({ assembled }) => connect(assembled));
        const { clock } = here.assembled.deps;
        const rules = [{ keys: '**', allow: ['CREATE', 'UPDATE'] }];
        const levels = kind === 'transact' && { minimumWriteLevel: 'LINEARIZABLE' };
        await world.createKeyspace('t', 'plain', { rules, conflicts, ...levels });
        // To a write that stalls, the keyspace stays as it was.
        const before = await there.keyspace('plain');
        const getFresh = there.directory.getFresh.bind(there.directory);
        there.directory.getFresh = (tenant, name) =>
          name === 'plain' ? before : getFresh(tenant, name);
        await here.store.createIndex(admin, 'plain', { name: 'byTag', fields: ['/tags/*'] });
        while (!(await here.keyspace('plain')).indexes[0].isReady) await clock.sleep(100);
        const write = (key, count) => {
          const put = {
            keyspace: 'plain',
            key,
            value: JSON.stringify({ tags: words(count) }),
            ...more,
          };
          const args =
            kind === 'transact' ? { checks: [], writes: [{ ...put, kind: 'put' }] } : put;
          return there.store[kind]({ ...admin, role: 'USER' }, args, {}).then(
            () => 'written',
            ({ code }) => code,
          );
        };
        const [long, short] = await Promise.all([write('long', 1_001), write('short', 1_000)]);
        await clock.sleep(30_000);
        expect(await here.store.skippedCounts(admin, { ...byTag, keyspace: 'plain' })).toEqual([]);
        expect([long === 'written', short]).toEqual([false, 'written']);
        expect(await write('long', 1_001)).toBe('BAD_USER_INPUT');
      },
      { replicas: 6 },
    ),
  );

  describe('fails the build of a new index', () => {
    const note = (more = '') => `type Note @model ${open} ${more} { id: ID! tags: [ID!] }`;
    const input = { name: 'byTag', fields: ['/tags/*'] };
    const long = { tags: words(1_001) };
    const outcomeOf = async ({ keyspace }, clock) => {
      await clock.sleep(10_000);
      const { isReady, failure } = (await keyspace('Note')).indexes[0];
      return failure?.violations ?? isReady;
    };
    const violation = (key) => [{ key, reason: 'TOO_MANY_ELEMENTS' }];

    test.each([
      ['createIndex', (here) => here.store.createIndex(admin, 'Note', input)],
      ['a push', (here) => here.push(note('@index(name: "byTag", fields: ["tags"])'))],
    ])('of %s, if the list is stored before the replicas have it', (_, addIndex) =>
      withGateways(async ({ here, there, clock }) => {
        await here.push(note());
        await there.keyspace('Note');
        const { promise: written, resolve } = Promise.withResolvers();
        for (const replica of [here, there].flatMap(({ assembled }) => assembled.cluster.members)) {
          const { installIndexes } = replica;
          replica.installIndexes = (...args) => written.then(() => installIndexes(...args));
        }
        const adding = addIndex(here);
        while (!(await here.keyspace('Note')).indexes?.length) await clock.sleep(10);
        await clock.sleep(300);
        const write = { keyspace: 'Note', key: 'late', value: JSON.stringify(long) };
        await there.store.put({ ...admin, role: 'USER' }, write, {});
        resolve();
        await adding;
        expect(await outcomeOf(here, clock)).toEqual(violation('late'));

        await here.put('Note', 'late', { tags: [] });
        await here.store.dropIndex(admin, { keyspace: 'Note', index: 'byTag' }).catch(() => {});
        await addIndex(here);
        expect(await outcomeOf(here, clock)).toBe(true);
      }),
    );

    test('if createIndex has no time to reach the list', () =>
      withGateways(async ({ here, clock }) => {
        await here.push(note());
        const items = words(500, 'a').map((key) => ({ key, value: '{}' }));
        await here.store.putMany(admin, { keyspace: 'Note', items }, {});
        await here.put('Note', 'z', long);
        const { assembled } = here;
        const timeouts = { requestMs: 1, requestMaxMs: 1 };
        const hurried = new IndexManager({
          ...{ ...assembled, coordinator: assembled.deps, builder: assembled.indexBuilder },
          ...{ timeouts, settings: defaultIndexBuildSettings },
        });
        await hurried.createIndex(admin, 'Note', input);
        expect(await outcomeOf(here, clock)).toEqual(violation('z'));
      }));

    test.each([
      [false, violation('k')],
      [true, true],
    ])('unless a restore adds it (%s)', (isRestored, outcome) =>
      withGateways(async ({ here, clock }) => {
        await here.push(note());
        await here.put('Note', 'k', long);
        const { indexes, indexBuilder } = here.assembled;
        await indexBuilder.build(
          await indexes.add(await here.keyspace('Note'), input, { isRestored }),
        );
        expect(await outcomeOf(here, clock)).toEqual(outcome);
      }),
    );
  });
});
