import { expect, test } from '@jest/globals';
import { admin, user, withModels } from '../support.ts';
import { whileSplit } from './tasks.ts';

const sdl = `
  type Post @model {
    id: ID! @generated
    title: String
    createdAt: DateTime! @createdAt
    updatedAt: DateTime! @updatedAt
  }
  type Score @model
    @index(name: "byPoints", fields: ["points"])
    @index(name: "byWeight", fields: ["weight"])
    @index(name: "byPlain", fields: ["plain", "points"]) {
    id: ID!  name: String  points: Int! @counter  weight: Float! @counter  plain: Int
  }`;

test('the times of an acknowledged creation stay when an attempt that reached one replica returns', () =>
  withModels(sdl, async ({ world, run, there }) => {
    const fields = 'id createdAt updatedAt';
    const create = `mutation { createPost(input: { title: "a" }, idempotencyKey: "once") { post { ${fields} } } }`;
    const [here, other] = world.gateways;
    await run('mutation { createPost(input: {}) { id } }');
    // The partition starts once the first attempt is stored.
    const swaps = [];
    for (const replica of here.assembled.cluster.replicas) {
      const swap = replica.swap.bind(replica);
      replica.swap = (...args) => {
        if (swaps.push(replica.id) === 1)
          for (const id of ['r0', 'r1', 'r2'])
            world.network.cut((id === replica.id ? other : here).name, id);
        return swap(...args);
      };
    }
    expect((await run(create)).code).toBe('WRITE_UNCERTAIN');
    const { post } = (await there.run(create)).data.createPost;
    world.network.heal();
    await world.sleep(10_000);
    const { data } = await run(`{ post(id: "${post.id}", consistency: ALL) { ${fields} } }`);
    expect(data.post).toEqual(post);
  }));

test.each([
  ['', admin],
  ['', user('ada')],
  ['@transaction', user('ada')],
])('an uncertain creation %s names the record for resolveWrite (%#)', (directive, as) => {
  const level = directive && '(minimumWriteLevel: LINEARIZABLE)';
  const model = `type Post @model${level} @allow(to: [READ, CREATE]) { id: ID! @generated  n: Int }`;
  return withModels(model, async ({ world, run }) => {
    const create = `mutation ${directive} { createPost(input: { n: 1 }) { id } }`;
    await run(create, { as });
    const [here] = world.gateways;
    let isArmed = true;
    for (const replica of here.assembled.cluster.replicas) {
      const swap = replica.swap.bind(replica);
      replica.swap = (ref, ...args) => {
        if (isArmed && ref.storageName.startsWith('Post')) {
          isArmed = false;
          for (const id of ['r0', 'r1', 'r2'])
            if (id !== replica.id) world.network.cut(here.name, id);
        }
        return swap(ref, ...args);
      };
    }
    const { code, keyspace, key, writeId } = (await run(create, { as })).errors[0].extensions;
    expect(code).toBe('WRITE_UNCERTAIN');
    world.network.heal();
    await world.sleep(10_000);
    const resolve = `mutation { resolveWrite(keyspace: "${keyspace}", key: "${key}", writeId: "${writeId}") }`;
    const { resolveWrite } = (await run(resolve, { as })).data;
    const { post } = (await run(`{ post(id: "${key}", consistency: ALL) { n } }`, { as })).data;
    expect([resolveWrite, post]).toEqual(post ? ['APPLIED', { n: 1 }] : ['NEVER', null]);
  });
});

test.each([
  ['points', 2e9, 2 ** 31 - 1],
  ['points', -2e9, -(2 ** 31)],
  ['plain', 2e9, 2 ** 31 - 1],
  ['weight', 1.5e308, Number.MAX_VALUE],
])('%s reads as its limit while concurrent increments of %d exceed it', (field, by, limit) =>
  withModels(sdl, async ({ world, run, there, put }) => {
    await put('Score', 's', { points: 0, weight: 0, plain: 0 });
    await world.sleep(1_000);
    const add = (amount, level = 'ALL') =>
      `mutation { increment(keyspace: "Score", key: "s", path: "/${field}", by: ${amount}, consistency: ${level}) { writeId } }`;
    const read = async () => {
      const { data } = await run(`{ score(id: "s", consistency: ALL) { ${field} }
        get(keyspace: "Score", key: "s") { entry { current { value } } } }`);
      expect(data.get.entry.current.value[field]).toBe(data.score[field]);
      const equal = `{ ${field}: { eq: ${data.score[field]} } }`;
      const found = await run(`{ scores(where: ${equal}) { nodes { id } } }`);
      expect(found).toMatchObject({ data: { scores: { nodes: [{ id: 's' }] } } });
      return data.score[field];
    };
    await whileSplit(world, async () => {
      for (const send of [run, there.run])
        expect((await send(add(by, 'ONE'))).errors).toBeUndefined();
    });
    expect(await read()).toBe(limit);
    if (field !== 'weight') expect((await run(add(by / 10))).code).toBe('BAD_USER_INPUT');
    const rename =
      'mutation { updateScore(id: "s", input: { name: "n" }, consistency: ALL) { id } }';
    for (const change of [rename, add(-by / 10)])
      expect((await run(change)).errors).toBeUndefined();
    expect(await read()).toBe(limit);
    await run(add(-by));
    expect((await read()) / by).toBeCloseTo(0.9);
  }),
);
