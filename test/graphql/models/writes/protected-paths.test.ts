import { describe, expect, test } from '@jest/globals';
import { createQuorateContext } from '../../../../src/api/graphql/extensions/create-context.ts';
import { createRequestContext } from '../../../../src/api/graphql/request-context.ts';
import { admin, user, withModels } from '../support.ts';

const writer = { ...admin, role: 'WRITER' };
const [ada, bob] = ['ada', 'bob'].map(user);
const callers = { USER: ada, WRITER: writer };
const future = '2099-01-01T00:00:00.000Z';

const consensusOnly = 'minimumWriteLevel: LINEARIZABLE';
const models = [
  { kind: 'a generated ID', isGenerated: true },
  { kind: 'a chosen ID' },
  { kind: 'siblings', settings: 'conflicts: SIBLINGS', isGenerated: true },
  { kind: 'a default TTL', settings: 'defaultTtlSeconds: 3600', isGenerated: true },
  { kind: 'a unique field', unique: '@unique', isGenerated: true },
  { kind: 'transactions', settings: consensusOnly, isGenerated: true },
  { kind: 'transactions and a chosen ID', settings: consensusOnly },
];

const sdlOf = ({ settings, isGenerated, unique = '' }) => `
  type Post @model${settings ? `(${settings})` : ''}
    @allow(to: [READ, CREATE], when: "has(auth.sub)")
    @allow(to: [UPDATE, DELETE], when: "value.authorId == auth.sub") {
    id: ID! ${isGenerated ? '@generated' : ''}
    topic: String @immutable
    authorId: ID! @createdBy
    createdAt: DateTime! @createdAt
    updatedAt: DateTime! @updatedAt
    title: String! ${unique} @check(minLength: 1)
    stars: Int @check(max: 5)
    seats: Int! ${settings?.includes('SIBLINGS') ? '@default(value: 0)' : '@counter(min: 0, max: 2)'}
  }
  type Note @model(${consensusOnly}) @allow(to: [READ, CREATE], when: "has(auth.sub)") {
    id: ID! @generated
    authorId: ID! @createdBy
  }`;

/** Runs the body with a model, and with the stores that a custom resolver of each caller would get. */
function withPosts(model, body) {
  return withModels(sdlOf(model), async (context) => {
    const { run, services, world } = context;
    const resolverOf = (principal) => {
      const request = { principal, transport: 'http', preferences: {} };
      const { signal } = new AbortController();
      return createQuorateContext(createRequestContext(services, request), signal);
    };
    const entryOf = async (key, keyspace = 'Post') =>
      (await resolverOf(writer).store.get({ keyspace, key, consistency: 'LINEARIZABLE' })).entry;
    let count = 0;
    const { clock } = world.gateways[0].assembled.deps;
    const create = async (as = ada) => {
      const input = `{ title: "post ${++count}", topic: "a" }`;
      const { data, errors } = await run(`mutation { createPost(input: ${input}) { id } }`, { as });
      expect(errors).toBeUndefined();
      await clock.sleep(10);
      return entryOf(data.createPost.id);
    };
    await body({ ...context, resolverOf, entryOf, create });
  });
}

const toFailure = ({ code, message }) => ({ code, message });

/** Sends a generic mutation, and returns its error or its item's. */
const field =
  (text) =>
  async ({ run }, as, key, value) => {
    const query = `mutation ($key: String!, $value: JSON!) { result: ${text} }`;
    const { data, errors } = await run(query, { as, variables: { key, value } });
    if (errors) return { code: errors[0].extensions.code, message: errors[0].message };
    return data.result.results?.[0].error ?? undefined;
  };

const put = '{ put: { keyspace: "Post", key: $key, value: $value, overwrite: true } }';
/** Each path writes a whole record over whatever the key holds. It returns undefined, or its error. */
const paths = {
  putMany: field(
    'putMany(keyspace: "Post", items: [{ key: $key, value: $value, overwrite: true }]) { results { error { code message } } }',
  ),
  async compareAndSet({ resolverOf }, as, key, value) {
    const { store } = resolverOf(as);
    const { context } = (await store.get({ keyspace: 'Post', key })).entry;
    return store
      .compareAndSet({ keyspace: 'Post', key, value, expect: { context } })
      .then(({ applied }) => (applied ? undefined : { code: 'not applied' }), toFailure);
  },
  "a resolver's put": ({ resolverOf }, as, key, value) =>
    resolverOf(as)
      .store.put({ keyspace: 'Post', key, value, overwrite: true })
      .then(() => undefined, toFailure),
};
const transactionPaths = {
  'transact on one key': field(`transact(writes: [${put}]) { applied }`),
  'transact on two keys': field(
    `transact(writes: [${put}], checks: [{ keyspace: "Note", key: "none", expect: { absent: true } }]) { applied }`,
  ),
};

const refusal = (code, text) => ({ code, message: expect.stringContaining(text) });

describe.each(models)('a model with $kind', (model) => {
  const all = { ...paths, ...(model.settings === consensusOnly && transactionPaths) };
  const hasBounds = !model.settings?.includes('SIBLINGS');

  test.each(Object.keys(all))('%s keeps its protected fields', (path) =>
    withPosts(model, async (context) => {
      const { create, entryOf } = context;
      const write = (...args) => all[path](context, ...args);
      for (const [role, as] of Object.entries(callers)) {
        const { key, value } = await create();
        const changes = {
          topic: 'b',
          authorId: 'bob',
          createdAt: future,
          ...(hasBounds && { seats: 3 }),
        };
        for (const [name, other] of Object.entries(changes)) {
          const error = await write(as, key, { ...value, [name]: other });
          expect([role, error]).toEqual([role, refusal('BAD_USER_INPUT', `"${name}"`)]);
        }
        expect(await write(bob, key, { ...value, authorId: 'bob' })).toMatchObject({
          code: 'FORBIDDEN',
        });
        const { message } = await write(as, key, { ...value, title: '', stars: 6 });
        expect(message).toMatch(/"title".*"stars"/);
        const both = await write(as, key, { ...value, topic: 'b', authorId: 'bob' });
        expect(both.message).toMatch(/"topic".*"authorId"/);
        expect((await entryOf(key)).value).toEqual(value);

        const title = `by a ${role}`;
        expect(
          await write(as, key, { title, topic: 'a', seats: 1, updatedAt: future }),
        ).toBeUndefined();
        const changed = await entryOf(key);
        const { updatedAt } = changed.value;
        expect(changed.value).toEqual({ ...value, title, seats: 1, updatedAt });
        expect([value.updatedAt < updatedAt, updatedAt < future]).toEqual([true, true]);
        expect(changed.expiresAt !== null).toBe(model.kind === 'a default TTL');
      }
    }),
  );

  test.each(Object.keys(all))('%s lets only a WRITER choose what a new record gets', (path) =>
    withPosts(model, async (context) => {
      const { entryOf } = context;
      const write = (...args) => all[path](context, ...args);
      const given = { authorId: 'bob', createdAt: future, updatedAt: future };
      for (const [name, other] of Object.entries(given))
        expect(await write(ada, 'new', { title: 'a', [name]: other })).toMatchObject({
          code: 'FORBIDDEN',
        });
      expect(await write(writer, 'new', { title: 'a' })).toEqual(
        refusal('BAD_USER_INPUT', '"authorId"'),
      );
      const own = await write(ada, 'new', { title: 'a' });
      expect([own?.code, (await entryOf('new')).value?.authorId]).toEqual(
        model.isGenerated ? ['FORBIDDEN', undefined] : [undefined, 'ada'],
      );
      expect(await write(writer, 'loaded', { title: 'b', ...given })).toBeUndefined();
      expect((await entryOf('loaded')).value).toMatchObject(given);
    }),
  );

  test.each([
    ['deleteMany', (keys) => `deleteMany(keyspace: "Post", keys: ${JSON.stringify(keys)})`],
    ['deleteRange', () => 'deleteRange(keyspace: "Post", prefix: "")'],
  ])('%s deletes only what its caller may', (_name, fieldOf) =>
    withPosts(model, async ({ run, create, entryOf }) => {
      const keys = [(await create(ada)).key, (await create(bob)).key];
      const remaining = async (as) => {
        await run(`mutation { ${fieldOf(keys)} { deleted } }`, { as });
        return Promise.all(keys.map(async (key) => (await entryOf(key)).exists));
      };
      expect(await remaining(ada)).toEqual([false, true]);
      expect(await remaining(writer)).toEqual([false, false]);
    }),
  );

  test('a typed update keeps them, and a deleted ID is not given to another user', () =>
    withPosts(model, async ({ run, create, entryOf }) => {
      const { key, value } = await create();
      const send = (as, text) => run(`mutation { ${text} { id } }`, { as });
      const update = `updatePost(id: "${key}", input: { title: "b" })`;
      expect((await send(bob, update)).code).toBe('FORBIDDEN');
      expect((await send(ada, update)).errors).toBeUndefined();
      const { value: updated } = await entryOf(key);
      expect(updated).toEqual({ ...value, title: 'b', updatedAt: updated.updatedAt });
      expect(updated.updatedAt > value.updatedAt).toBe(true);
      expect((await send(ada, `deletePost(id: "${key}")`)).errors).toBeUndefined();
      const { code } = await send(bob, `createPost(input: { id: "${key}", title: "b" })`);
      expect(code).toBe(model.isGenerated ? 'FORBIDDEN' : undefined);
    }));

  test("a resolver's tenant store has no author of its own, and cannot change a record's", () =>
    withPosts(model, async ({ resolverOf, create }) => {
      const { asTenant, caller } = resolverOf(ada);
      const write = (key, value) =>
        asTenant().put({ keyspace: 'Post', key, value, overwrite: true });
      const refused = { code: 'BAD_USER_INPUT', details: { field: 'authorId' } };
      await expect(write('new', { title: 'a' })).rejects.toMatchObject(refused);
      const { entry } = await write('new', { title: 'a', authorId: caller.userId });
      expect(entry.value).toMatchObject({ authorId: 'ada', createdAt: expect.any(String) });
      const { key, value } = await create(bob);
      await expect(write(key, { ...value, authorId: 'ada' })).rejects.toMatchObject(refused);
      expect((await write(key, { title: 'b', topic: 'a' })).entry.value.authorId).toBe('bob');
    }));
});

describe.each(Object.entries(callers))('a transaction of a %s', (role, as) => {
  const model = { settings: consensusOnly, isGenerated: true, unique: '@unique' };
  const author = role === 'WRITER' ? 'authorId: "ada"' : '';

  test('sets the fields of new records, and its repeat changes nothing', () =>
    withPosts(model, async ({ run, world }) => {
      const fields = 'id authorId createdAt updatedAt';
      const send = (key) =>
        run(
          `mutation @transaction(idempotencyKey: "${key}") {
            a: createPost(input: { title: "a", ${author} }) { post { ${fields} } }
            b: createNote(input: { ${author} }) { note { id authorId } }
            c: createNote(input: { ${author} }) { note { id authorId } }
          }`,
          { as },
        );
      const { data, errors } = await send('once');
      expect(errors).toBeUndefined();
      expect(data).toMatchObject({
        a: { post: { authorId: 'ada', updatedAt: data.a.post.createdAt } },
        b: { note: { authorId: 'ada' } },
      });
      expect(data.b.note.id).not.toBe(data.c.note.id);
      await world.gateways[0].assembled.deps.clock.sleep(1_000);
      expect((await send('once')).data).toEqual(data);
      expect((await send('twice')).code).toBe('UNIQUE_VIOLATION');
      expect((await run('{ notes { nodes { id } } }')).data.notes.nodes).toHaveLength(2);
    }));

  test('writes nothing if a counter would cross its bound, or a field is protected', () =>
    withPosts(model, async ({ run, create, entryOf }) => {
      const [first, second] = [await create(), await create()];
      const take = (seats) =>
        run(
          `mutation @transaction {
            a: updatePost(id: "${first.key}", input: { seats: { increment: 1 } }) { id }
            b: updatePost(id: "${second.key}", input: { seats: { increment: ${seats} } }) { id }
          }`,
          { as },
        );
      expect((await take(3)).errors[0].extensions).toMatchObject({
        code: 'BAD_USER_INPUT',
        failedField: 'b',
        fields: [{ path: 'seats', message: 'Must be at most 2.' }],
      });
      const update = (key, change) =>
        `{ update: { keyspace: "Post", key: "${key}", changes: [${change}] } }`;
      for (const [name, change] of [
        ['topic', '{ unset: { path: "/topic" } }'],
        ['authorId', '{ set: { path: "/authorId", value: "bob" } }'],
        ['updatedAt', `{ set: { path: "/updatedAt", value: "${future}" } }`],
        ['seats', '{ increment: { path: "/seats", by: -1 } }'],
      ]) {
        const writes = [
          update(first.key, '{ increment: { path: "/seats" } }'),
          update(second.key, change),
        ];
        const { errors } = await run(
          `mutation { transact(writes: [${writes.join()}]) { applied } }`,
          { as },
        );
        expect(errors[0].extensions).toMatchObject({ code: 'BAD_USER_INPUT', field: name });
      }
      for (const { key, value } of [first, second])
        expect((await entryOf(key)).value).toEqual(value);
      expect((await take(2)).errors).toBeUndefined();
      const { value } = await entryOf(second.key);
      expect([value.seats, value.updatedAt > second.value.updatedAt]).toEqual([2, true]);
    }));
});

test.each(Object.entries(callers))("a %s's batch item names every failing field", (_role, as) => {
  const names = Array.from({ length: 12 }, (_, index) => `f${index}`);
  const fields = names.map((name) => `${name}: Int @check(min: 1)`).join(' ');
  const sdl = `type Post @model @allow(to: [READ, CREATE], when: "true") { id: ID! ${fields} }`;
  return withModels(sdl, async (context) => {
    const value = Object.fromEntries(names.map((name) => [name, 0]));
    const { message } = await paths.putMany(context, as, 'k', value);
    expect(message.match(/f\d+/g)).toEqual(names);
  });
});
