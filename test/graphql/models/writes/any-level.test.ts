import { describe, expect, test } from '@jest/globals';
import { Mirrors } from '../../../../src/app/assembly/mirrors.ts';
import { createModelSchema } from '../../../../src/api/graphql/models/model-schema.ts';
import { targetFor } from '../../../../src/data/schemas/pushes/model-state.ts';
import { me } from '../../../support/bench.ts';
import { RegionBench } from '../../../support/region-bench.ts';
import { baseSchema, clientOf, compile, servicesOf } from '../support.ts';

const compiled = compile(`
  type Post @model(defaultReadLevel: LOCAL_QUORUM, defaultWriteLevel: LOCAL_QUORUM)
    @allow(to: [READ], when: "value.authorId == auth.sub || value.isPublic")
    @allow(to: [CREATE], when: "has(auth.sub) || newValue.title == 'by a visitor'")
    @allow(to: [UPDATE, DELETE], when: "value.authorId == auth.sub")
    @allow(to: [UPDATE], when: "auth.sub == 'editor' && value.isPublic") {
    id: ID! @generated
    topic: String @immutable
    authorId: ID @createdBy
    createdAt: DateTime! @createdAt
    updatedAt: DateTime! @updatedAt
    title: String!
    isPublic: Boolean! @default(value: false)
    seats: Int! @counter(min: 0, max: 2)
  }`);
const schema = createModelSchema(baseSchema, compiled);

const writer = { ...me, role: 'WRITER' };
const user = (sub) => ({ ...me, role: 'USER', claims: { sub } });
const [ada, bob, editor] = ['ada', 'bob', 'editor'].map(user);
const visitor = { ...me, role: 'USER' };

const fields = 'id title topic authorId createdAt updatedAt seats';
const payload = `{ id receipt { level } post { ${fields} } }`;
const batch = '{ count receipt { level } }';
const documents = {
  create: `mutation ($input: CreatePostInput!, $key: String, $level: ConsistencyLevel) {
    result: createPost(input: $input, idempotencyKey: $key, consistency: $level) ${payload} }`,
  update: `mutation ($id: ID!, $input: UpdatePostInput!, $key: String, $level: ConsistencyLevel) {
    result: updatePost(id: $id, input: $input, idempotencyKey: $key, consistency: $level) ${payload} }`,
  delete: `mutation ($id: ID!, $key: String, $level: ConsistencyLevel) {
    result: deletePost(id: $id, idempotencyKey: $key, consistency: $level) ${payload} }`,
  createMany: `mutation { result: createPosts(inputs: [{ title: "a" }, { title: "b" }], idempotencyKey: "c") ${batch} }`,
  updateMany: `mutation { result: updatePosts(where: {}, input: { title: "c" }, idempotencyKey: "u") ${batch} }`,
  deleteMany: `mutation { result: deletePosts(where: { title: { eq: "c" } }) ${batch} }`,
  get: `query ($id: ID!, $level: ConsistencyLevel) { result: post(id: $id, consistency: $level) { ${fields} } }`,
  put: `mutation ($id: String!, $value: JSON!) {
    result: put(keyspace: "Post", key: $id, value: $value, overwrite: true) { receipt { level } } }`,
  edit: `mutation ($id: String!, $path: String!, $value: JSON!) {
    result: update(keyspace: "Post", key: $id, changes: [{ set: { path: $path, value: $value } }]) { receipt { level } } }`,
};

/** Returns `send(as, name, variables)` for each region. Its result is the field's, or the error's extensions. */
async function open() {
  const bench = new RegionBench();
  const {
    regions: _regions,
    replicationFactor: _factor,
    ...settings
  } = targetFor(compiled.models[0], undefined, { defaultFactor: 3 }).settings;
  await bench.keyspace('Post', settings);
  const clients = {};
  const runners = [];
  for (const [region, assembled] of bench.gateways) {
    await bench.run(new Mirrors(assembled, { credentials: [], maxCutOffMs: 3_600_000 }).start());
    const { run } = clientOf(schema, servicesOf({ assembled }).services);
    runners.push(run);
    clients[region] = async (as, name, variables) => {
      const { result: reply, crossings } = await bench.timed(() =>
        run(documents[name], { as, variables }),
      );
      const [error] = reply.errors ?? [];
      if (error) return { ...error.extensions, message: error.message };
      const { result } = reply.data;
      return result?.receipt ? { ...result, level: result.receipt.level, crossings } : result;
    };
  }
  const create = async (input = {}) => {
    const created = await clients.eu(ada, 'create', { input: { title: 'first', ...input } });
    await bench.clock.advance(1_000);
    return created;
  };
  return { bench, create, runners, ...clients };
}

describe("a user's write runs at its own level", () => {
  test.each([
    ['ONE', 0],
    ['READ_YOUR_WRITES', 0],
    ['SESSION', 0],
    ['LOCAL_QUORUM', 0],
    ['QUORUM', 1],
  ])('%s crosses regions %i times, without consensus', async (level, crossings) => {
    const { bench, eu } = await open();
    const prepares = () => bench.replicas.flatMap((replica) => replica.calls('prepare')).length;
    const before = prepares();
    for (const key of [undefined, 'once']) {
      const created = await eu(ada, 'create', { input: { title: 'a' }, key, level });
      const { id } = created;
      const updated = await eu(ada, 'update', {
        id,
        input: { title: 'b' },
        key: key && 'u',
        level,
      });
      const deleted = await eu(ada, 'delete', { id, key: key && 'd', level });
      expect([created, updated, deleted]).toMatchObject([
        { level, crossings, post: { title: 'a', authorId: 'ada' } },
        { level, crossings, post: { title: 'b' } },
        { level, crossings, post: null },
      ]);
    }
    expect(prepares()).toBe(before);
  });

  test('a cut-off region runs batches', async () => {
    const { bench, create, us } = await open();
    await create();
    bench.isolated.add('us');
    for (const name of ['createMany', 'createMany', 'updateMany', 'deleteMany'])
      expect(await us(bob, name)).toMatchObject({ count: 2, level: 'LOCAL_QUORUM' });
  });

  test('a cut-off region allows, denies and hides as a connected one does', async () => {
    const { bench, create, us } = await open();
    const [hidden, shown] = [await create(), await create({ isPublic: true })];
    bench.isolated.add('us');
    const update = (as, id) => us(as, 'update', { id, input: { title: 'new' } });
    expect(await update(ada, hidden.id)).toMatchObject({ post: { title: 'new' } });
    expect(await update(bob, shown.id)).toMatchObject({ code: 'FORBIDDEN' });
    for (const as of [bob, editor])
      for (const id of [hidden.id, 'absent']) expect((await update(as, id)).code).toBe('NOT_FOUND');
    expect(await us(bob, 'create', { input: { title: 'b' } })).toMatchObject({
      level: 'LOCAL_QUORUM',
    });
    expect(await us(ada, 'edit', { id: shown.id, path: '/title', value: 'c' })).toMatchObject({
      level: 'LOCAL_QUORUM',
    });
    expect((await update(editor, shown.id)).code).toMatch(
      /QUORUM_UNAVAILABLE|READ_TIMEOUT|CONTENDED/,
    );
  });

  test('what needs consensus says so in its receipt, and local writes follow it', async () => {
    const { bench, create, eu, us } = await open();
    const [edited, counted] = [await create({ isPublic: true }), await create()];
    const imported = { id: '7', title: 'old', authorId: 'ada' };
    const raised = [
      await eu(editor, 'update', { id: edited.id, input: { title: 'edited' } }),
      await eu(ada, 'update', { id: counted.id, input: { seats: { increment: 1 } } }),
      await eu(writer, 'create', { input: imported }),
    ];
    const anonymous = await eu(visitor, 'create', { input: { title: 'by a visitor' } });
    for (const { level } of [...raised, anonymous]) expect(level).toBe('LINEARIZABLE');
    await bench.clock.advance(1_000);
    bench.isolated.add('us');
    for (const { id, post } of raised)
      expect(await us(ada, 'update', { id, input: { title: 'local' } })).toMatchObject({
        level: 'LOCAL_QUORUM',
        post: { title: 'local', seats: post.seats },
      });
  });
});

describe('a @generated ID', () => {
  const first = { input: { title: 'a' }, key: 'once' };

  test('depends on the user, the idempotency key and the input', async () => {
    const { eu, us } = await open();
    const ids = [
      await eu(ada, 'create', first),
      await eu(bob, 'create', first),
      await eu(ada, 'create', { ...first, key: 'twice' }),
      await eu(ada, 'create', { ...first, input: { title: 'a', topic: 'b' } }),
    ].map(({ id }) => id);
    expect(new Set(ids).size).toBe(4);
    expect((await us(ada, 'create', first)).id).toBe(ids[0]);
  });

  test.each(['LOCAL_QUORUM', 'LINEARIZABLE'])(
    'a creation repeated at %s changes nothing',
    async (level) => {
      const { bench, eu } = await open();
      const { id, post } = await eu(ada, 'create', { ...first, level });
      const updated = await eu(ada, 'update', { id, input: { title: 'b' } });
      await bench.clock.advance(1_000);
      // An unused idempotency key stands for a replay whose idempotency record has expired.
      const store = bench.store('eu');
      const record = { action: 'create', shape: compiled.models[0].shape, isKeyGenerated: true };
      const replay = {
        keyspace: 'Post',
        key: id,
        value: '{"title":"a","isPublic":false}',
        record,
        idempotencyKey: 'x',
      };
      await bench.run(store.put(me, replay, { level }));
      expect((await eu(ada, 'create', { ...first, level })).post).toEqual(updated.post);
      expect(updated.post).toMatchObject({ title: 'b', createdAt: post.createdAt });
      await eu(ada, 'delete', { id });
      await bench.clock.advance(1_000);
      await bench.run(store.put(me, { ...replay, idempotencyKey: 'y' }, { level }));
      expect(await eu(writer, 'get', { id, level: 'ALL' })).toBeNull();
    },
  );

  test('is imported while a replica is down, as any other ID is', async () => {
    const { bench, create, eu } = await open();
    const { id } = await create();
    await eu(ada, 'delete', { id });
    const load = (id) => eu(writer, 'create', { input: { id, title: 'mine', authorId: 'bob' } });
    await load('used');
    await eu(writer, 'delete', { id: 'used' });
    await bench.clock.advance(1_000);
    bench.replica('us-3').all('down');
    const unused = `${'0'.repeat(12)}-${'0'.repeat(32)}`;
    for (const chosen of [id, unused, 'used', 'new'])
      expect((await load(chosen)).post).toMatchObject({ authorId: 'bob' });
  });
});

describe('protected fields', () => {
  const future = '2099-01-01T00:00:00.000Z';
  const whole = (post, changes) => {
    const { id, ...value } = { ...post, isPublic: false, ...changes };
    return { id, value };
  };

  test.each([
    [
      'a chosen ID',
      ada,
      'create',
      () => ({ input: { title: 'a', id: 'mine' } }),
      'FORBIDDEN',
      'id',
    ],
    [
      'an author',
      ada,
      'create',
      () => ({ input: { title: 'a', authorId: 'bob' } }),
      'FORBIDDEN',
      'authorId',
    ],
    [
      'a time',
      ada,
      'create',
      () => ({ input: { title: 'a', createdAt: future } }),
      'FORBIDDEN',
      'createdAt',
    ],
    [
      'a generic creation',
      ada,
      'put',
      () => ({ id: 'mine', value: { title: 'a', isPublic: true } }),
      'FORBIDDEN',
      'id',
    ],
    [
      'a put of another time',
      ada,
      'put',
      (post) => whole(post, { createdAt: future }),
      'BAD_USER_INPUT',
      'createdAt',
    ],
    [
      'a put of another author',
      writer,
      'put',
      (post) => whole(post, { authorId: 'bob' }),
      'BAD_USER_INPUT',
      'authorId',
    ],
    [
      'a put that clears one',
      writer,
      'put',
      (post) => whole(post, { topic: undefined }),
      'BAD_USER_INPUT',
      'topic',
    ],
    [
      'an edit',
      writer,
      'edit',
      ({ id }) => ({ id, path: '/topic', value: 'b' }),
      'BAD_USER_INPUT',
      'topic',
    ],
    [
      'an edit of the time',
      ada,
      'edit',
      ({ id }) => ({ id, path: '/updatedAt', value: future }),
      'BAD_USER_INPUT',
      'updatedAt',
    ],
    [
      'an edit of the root',
      writer,
      'edit',
      (post) => ({ ...whole(post, { topic: 'b' }), path: '' }),
      'BAD_USER_INPUT',
      'value',
    ],
    [
      'a counter below its bound',
      ada,
      'update',
      ({ id }) => ({ id, input: { seats: { increment: -1 } } }),
      'BAD_USER_INPUT',
      'seats',
    ],
    [
      'a counter set above it',
      writer,
      'edit',
      ({ id }) => ({ id, path: '/seats', value: 3 }),
      'BAD_USER_INPUT',
      'seats',
    ],
  ])('%s is refused', async (_name, as, name, variablesOf, code, field) => {
    const { create, eu } = await open();
    const { id, post } = await create({ topic: 'a' });
    expect(await eu(as, name, variablesOf(post))).toMatchObject({ code, field });
    expect(await eu(writer, 'get', { id, level: 'ALL' })).toEqual(post);
  });

  test('a put keeps what the gateway has set, and moves @updatedAt only if it changes something', async () => {
    const { create, eu } = await open();
    const { id, post } = await create();
    const put = async (value) => {
      expect(await eu(ada, 'put', { id, value })).toMatchObject({ level: 'LINEARIZABLE' });
      return eu(ada, 'get', { id });
    };
    const same = { title: 'first', isPublic: false, seats: 0 };
    expect(await put({ ...same, updatedAt: future })).toEqual(post);
    const changed = await put({ ...same, title: 'b', updatedAt: future });
    expect(changed).toEqual({ ...post, title: 'b', updatedAt: expect.any(String) });
    expect(post.updatedAt < changed.updatedAt && changed.updatedAt < future).toBe(true);
  });

  test('a retry does not move @updatedAt, and an import keeps its times', async () => {
    const { bench, create, eu } = await open();
    const { id, post } = await create();
    const update = () => eu(ada, 'update', { id, input: { title: 'b' }, key: 'once' });
    const updated = await update();
    await bench.clock.advance(1_000);
    expect((await update()).post).toEqual(updated.post);
    expect(updated.post.updatedAt > post.updatedAt).toBe(true);
    const times = { createdAt: future, updatedAt: future, authorId: 'bob' };
    await eu(writer, 'put', { id: 'old', value: { title: 'a', isPublic: true, ...times } });
    expect(await eu(bob, 'get', { id: 'old' })).toMatchObject(times);
  });

  test('concurrent increments in two regions stop at the bound', async () => {
    const { bench, create, eu, runners } = await open();
    const { id } = await create();
    const variables = { id, input: { seats: { increment: 1 } } };
    const taking = [...runners, ...runners].map((run) =>
      run(documents.update, { as: ada, variables }),
    );
    const errors = (await bench.run(Promise.all(taking))).flatMap(({ errors = [] }) => errors);
    expect(errors.flatMap(({ extensions }) => extensions.fields ?? extensions.code)).toEqual(
      Array(2).fill({ path: 'seats', message: 'Must be at most 2.' }),
    );
    expect(await eu(ada, 'get', { id, level: 'ALL' })).toMatchObject({ seats: 2 });
  });
});
