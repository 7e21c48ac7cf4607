import { describe, expect, test } from '@jest/globals';
import { createModelSchema } from '../../../../src/api/graphql/models/model-schema.ts';
import { baseSchema, clientOf, compile, servicesOf, user } from '../support.ts';
import { admin, failure, withGateways } from './support.ts';

const allow = (when, to = 'READ') => `@allow(to: [${to}], when: "${when}")`;
const index = (...fields) => `@index(name: "byIt", fields: ${JSON.stringify(fields)})`;
const task = (fields = '', directives = '') =>
  `type Task @model ${directives} { id: ID! title: String! ${fields} }\n`;
const rank = (value = 1) => `rank: Int! @default(value: ${value})`;
const ada = { as: user('ada') };

/** Returns a client of the typed API of `sdl`. */
function apiOf(gateway, sdl) {
  const pushed = { version: 1, sdl, compiled: compile(sdl) };
  const { services } = servicesOf(gateway, {
    schemas: { getFresh: () => pushed, cachedVersion: () => undefined },
  });
  return clientOf(createModelSchema(baseSchema, pushed.compiled), services);
}

/** Returns the nodes of a query's first field, or its error code. */
async function nodesOf(api, field, selection, options) {
  const { data, code } = await api.run(`{ list: ${field} { nodes { ${selection} } } }`, options);
  return code ?? data.list.nodes;
}

describe('one push adds a field with a default, an index and a rule, while a user writes', () => {
  const before = task('', allow("auth.sub == 'ada'", 'READ, CREATE, UPDATE, DELETE'));
  const after = task(rank(), index('rank') + allow('value.rank > 0', 'READ, UPDATE, DELETE'));
  const ids = Array.from({ length: 60 }, (_, at) => `t${at + 10}`);

  /** Kills the pushing gateway `delayMs` after it has changed the keyspace. `alter` can damage the stored record. */
  const run = (delayMs, alter = (record) => record) =>
    withGateways(async ({ world, here, there }) => {
      const [dying, surviving] = world.gateways;
      await here.push(before);
      await Promise.all(ids.map((id) => here.put('Task', id, { title: id })));
      const killed = Promise.withResolvers();
      for (const { directory } of [here, there]) {
        const change = directory.changeForPush.bind(directory);
        directory.changeForPush = async (tenant, name, modify) => {
          const changed = await change(tenant, name, (record) => alter(modify(record)));
          if (directory === here.directory)
            void world.sleep(delayMs).then(() => killed.resolve(dying.kill()));
          return changed;
        };
      }
      const pushing = dying.ask(() => here.push(after)).catch(() => undefined);

      const [oldApi, api] = [before, after].map((sdl) => apiOf(surviving, sdl));
      const ranks = new Map(ids.map((id) => [id, 1]));
      const write = async (client, mutation) => {
        const { errors } = await client.run(`mutation { ${mutation} { id } }`, ada);
        expect(errors).toBeUndefined();
      };
      const rename = (id) => write(oldApi, `updateTask(id: "${id}", input: { title: "new" })`);
      for (const id of ids.slice(0, 10)) await rename(id);
      await killed.promise;
      await there.keyspace('Task');
      for (const [at, id] of ids.slice(10, 40).entries())
        if (at % 3 === 0) await rename(id);
        else if (at % 3 === 1) {
          await write(api, `updateTask(id: "${id}", input: { rank: 2 })`);
          ranks.set(id, 2);
        } else {
          await write(api, `deleteTask(id: "${id}")`);
          ranks.delete(id);
        }
      await there.put('Task', 'u', { title: 'A generic write omits the field.' });
      await there.put('Task', 'v', { title: 'The rule hides it.', rank: 0 });
      ranks.set('u', 1);
      await pushing;
      const finishing = there.schemas.startFinishing();
      await world.sleep(30_000);
      finishing.stop();

      expect(await there.run('{ pushedSchema { sdl } }')).toEqual({ sdl: after });
      for (const value of [0, 1, 2]) {
        const expected = [...ranks].flatMap(([id, rank]) => (rank === value ? { id, rank } : []));
        const field = `tasksByIt(rank: ${value}, first: 100)`;
        expect(await nodesOf(api, field, 'id rank', ada)).toEqual(expected);
      }
      const verified = await there.store.verifyIndex(admin, { keyspace: 'Task', index: 'byIt' });
      expect(verified.differences).toEqual([]);
      expect(await there.value('Task', ids.at(-1))).toEqual({ title: ids.at(-1) });
    });

  test.each([0, 20, 100])('and the gateway dies after %i ms', (delayMs) => run(delayMs));

  test('control: the index lacks the default', async () => {
    const alter = ({ catalog, ...record }) => {
      const indexes = catalog?.indexes.map((one) =>
        one.name === 'byIt' ? { ...one, defaults: undefined } : one,
      );
      return { ...record, catalog: catalog && { ...catalog, indexes } };
    };
    await expect(run(20, alter)).rejects.toThrow('"id": "t69"');
  });
});

test('only a default that records can lack needs level 11, and no later push rebuilds an index', () =>
  withGateways(async ({ here }) => {
    let connected = 10;
    for (const { identityStore } of here.assembled.cluster.members)
      Object.assign(identityStore, {
        connectedLevels: async () => [connected],
        excludeLegacyGateways: async () => undefined,
      });
    const box = 'type Box { size: Int @default(value: 1) }';
    const schema = (fields, directives = '') =>
      task(`${rank()} box: Box ${fields}`, index('rank') + directives) + box;
    await here.push(schema('level: Int!'));
    const [original] = (await here.keyspace('Task')).indexes;
    const fields = 'level: Int! @default(value: 1) open: Boolean @default(value: true)';
    const old = allow('value.level > value.rank');
    await here.push(schema(fields, old));
    const note = `type Note @model ${allow("get('Task', id).open")} { id: ID! a: ID }`;
    const newer = [
      schema(fields, `${old} @index(name: "byOpen", fields: ["open"])`),
      schema(fields, old + allow('value.open')),
      schema(fields, old + allow('value.box.size > 0')),
      schema(fields, old) + note,
    ];
    for (const sdl of newer)
      expect((await failure(here.push(sdl))).message).toContain('an earlier version');
    connected = 11;
    for (const sdl of newer) {
      await here.push(sdl, { force: true });
      expect(await here.push(sdl)).toMatchObject({ applied: false });
    }
    expect((await here.keyspace('Task')).indexes).toEqual([original]);
    expect(original).not.toHaveProperty('defaults');
    expect((await failure(here.put('Task', 'a', { title: 'a' }))).message).toContain('"rank"');
  }));

test('a unique index counts the default, in the push and in later writes', () =>
  withGateways(async ({ here }) => {
    const unique = task(rank(), '@index(name: "byIt", fields: ["title", "rank"], unique: true)');
    await here.push(task());
    for (const id of ['a', 'b']) await here.put('Task', id, { title: 'same' });
    const { details } = await failure(here.push(unique, { force: true }));
    expect(details.problems).toMatchObject([{ ids: ['a', 'b'] }]);
    await here.store.delete(admin, { keyspace: 'Task', key: 'b' }, {});
    await here.push(unique, { force: true });
    for (const value of [{ title: 'same' }, { title: 'same', rank: 1 }])
      expect((await failure(here.put('Task', 'c', value))).code).toBe('UNIQUE_VIOLATION');
    await here.put('Task', 'c', { title: 'same', rank: 2 });
  }));

test('a default that is no longer allowed changes only if all records store the field, and reads follow the index', () =>
  withGateways(async ({ world, here }) => {
    const [first, second] = [1, 2].map((value) =>
      task(`${rank(value)} @check(min: ${value})`, index('rank')),
    );
    await here.push(task());
    await here.put('Task', 'a', { title: 'a' });
    await here.push(first);
    expect((await failure(here.push(second))).message).toContain('"rank" is not stored');
    await here.put('Task', 'a', { title: 'a', rank: 3 });
    await here.push(second);
    await here.put('Task', 'b', { title: 'b' });
    // A gateway serves the first schema until the second one is published.
    for (const api of [first, second].map((sdl) => apiOf(world.gateways[0], sdl)))
      for (const field of ['tasksByIt(rank: 2)', 'tasks(where: { rank: { eq: 2 } })'])
        expect(await nodesOf(api, field, 'id rank')).toEqual([{ id: 'b', rank: 2 }]);
  }));

test.each([
  ['value.rank == 1', ['lacks', 'stores']],
  ['has(value.rank)', ['stores']],
  ['!has(value.rank)', ['lacks']],
])(
  "under an earlier release's rule %s, a query and a subscription for the default show %j",
  (when, expected) =>
    withGateways(async ({ world, here }) => {
      const sdl = task(rank(), index('rank') + allow(when));
      const change = here.directory.changeForPush.bind(here.directory);
      const omit = (name, value) => (name === 'showsDefaults' ? undefined : value);
      here.directory.changeForPush = (tenant, name, modify) =>
        change(tenant, name, (record) => JSON.parse(JSON.stringify(modify(record), omit)));
      await here.push(task());
      await here.push(sdl);
      const api = apiOf(world.gateways[0], sdl);
      const feed = await api.follow(
        'subscription { tasksByItChanged(rank: 1) { __typename ... on TaskChanged { task { id } } } }',
        ada,
      );
      const first = feed.next();
      await world.sleep(1_000);
      await here.put('Task', 'lacks', { title: 'a' });
      await here.put('Task', 'stores', { title: 'a', rank: 1 });
      const nodes = await nodesOf(api, 'tasksByIt(rank: 1)', 'id', ada);
      expect(nodes.map(({ id }) => id)).toEqual(expected);
      expect(expected).toContain((await first).event.task.id);
      await feed.close();
    }),
);
