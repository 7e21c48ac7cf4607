import { describe, expect, test } from '@jest/globals';
import { parseExtension } from '../../../../src/api/graphql/derived/extension.ts';
import { admin, clientOf, user, withModels } from '../support.ts';
import { whileSplit } from './tasks.ts';

const rules = `@allow(to: [READ], when: "value.owner == auth.sub || value.owner == 'all'")
  @allow(to: [UPDATE, DELETE], when: "value.owner == auth.sub")
  @allow(to: [CREATE], when: "newValue.owner == auth.sub")`;
const schemaOf = (settings = 'conflicts: MERGE') => `
  type Task @model(${settings}) ${rules} {
    id: ID! @generated
    owner: ID! @immutable
    title: String! @check(maxLength: 5)
    votes: Int! @counter
    listId: ID
    list: List @belongsTo(field: "listId")
  }
  type List @model(${settings}) @allow(to: [READ, CREATE]) { id: ID! name: String }`;
const strict = 'minimumWriteLevel: LINEARIZABLE';

const ann = user('ann');
const callers = [
  ['an admin', admin],
  ['a user', ann],
];
const payload = `{ count errorCount receipt { level required } results {
  index id revision writeId task { title } error { code outcome retryable field message fields { path } } } }`;
const tasks = (count, owner = 'ann') => `[${`{ owner: "${owner}", title: "a" }`.repeat(count)}]`;
const vote = 'input: { votes: { increment: 1 } }';

function senderOf({ run }, caller) {
  return async (field, { as = caller, directive = '', writes = undefined } = {}) => {
    const preferences = { quorate: parseExtension({ writes }) };
    const reply = await run(`mutation ${directive} { ${field} ${payload} }`, { as, preferences });
    const batch = Object.values(reply.data ?? {}).at(-1);
    return {
      ...reply,
      ...batch,
      error: reply.errors?.[0].extensions,
      ids: batch?.results.map(({ id }) => id),
      codes: batch?.results.map(({ error }) => error?.code ?? 'OK'),
    };
  };
}

function withBatches(caller, body, sdl = schemaOf()) {
  return withModels(sdl, (app) => {
    const stored = async (field) => {
      const { data, text } = await app.run(
        `{ tasks(first: 1000, consistency: ALL) { nodes { ${field} } } }`,
      );
      if (!data) throw new Error(text);
      return data.tasks.nodes.map((task) => task[field]).toSorted((a, b) => (a < b ? -1 : 1));
    };
    /** Returns a `send` that runs `race` between its read and its write. */
    const racing = (race) => {
      const write = (call, request) => race().then(() => app.store.write(call, request));
      return senderOf(
        clientOf(app.schema, { ...app.services, store: { ...app.store, write } }),
        caller,
      );
    };
    return body({
      ...app,
      stored,
      racing,
      send: senderOf(app, caller),
      sendThere: senderOf(app.there, caller),
    });
  });
}

describe.each(callers)('%s', (_, caller) => {
  test.each(['ONE', 'QUORUM', 'ALL', 'CAUSAL', 'LINEARIZABLE'])(
    'changes each record once at %s, however often the request is sent',
    (level) =>
      withBatches(caller, async ({ send, sendThere, stored }) => {
        const twice = async (name, args, key) => {
          const field = `${name}(${args}, consistency: ${level}, idempotencyKey: "${key}")`;
          const first = await send(field);
          expect(first).toMatchObject({ errorCount: 0, receipt: { level } });
          expect(await sendThere(field)).toMatchObject({ count: first.count, ids: first.ids });
          await stored('id');
          return first;
        };
        const { ids } = await twice('createTasks', `inputs: ${tasks(3)}`, 'c');
        const repeated = `ids: ${JSON.stringify([ids[0], ids[1], ids[0]])}`;
        expect(await twice('updateTasks', `${repeated}, ${vote}`, 'u')).toMatchObject({
          count: 2,
          codes: ['OK', 'OK', 'OK'],
        });
        expect(await stored('votes')).toEqual([0, 1, 1]);
        await twice('updateTasks', `where: {}, ${vote}`, 'w');
        expect(await stored('votes')).toEqual([1, 2, 2]);
        await twice('deleteTasks', repeated, 'd');
        await send(`createTasks(inputs: ${tasks(1)}, consistency: ALL)`);
        await twice('updateTasks', `where: {}, ${vote}`, 'w');
        expect(await stored('votes')).toEqual([1, 1]);
      }),
  );

  test('writes nothing beyond atMost, or without a clear selection', () =>
    withBatches(caller, async ({ send, stored }) => {
      const { ids } = await send(`createTasks(inputs: ${tasks(3)})`);
      for (const [field, blamed] of [
        [`createTasks(inputs: ${tasks(3)}, atMost: 2)`, 'atMost'],
        [`deleteTasks(ids: ${JSON.stringify(ids)}, atMost: 2)`, 'atMost'],
        ['deleteTasks(where: {}, atMost: 2)', 'atMost'],
        ['deleteTasks(where: {}, atMost: 0)', 'atMost'],
        ['deleteTasks(where: {}, atMost: 1001)', 'atMost'],
        ['deleteTasks', 'where'],
        ['deleteTasks(where: null)', 'where'],
        ['deleteTasks(where: {}, ids: [])', 'where'],
      ])
        expect((await send(field)).error).toMatchObject({ field: blamed, outcome: 'NONE' });
      const unset = await send('deleteTasks(where: { title: $t })', {
        directive: '($t: StringFilter)',
      });
      expect(unset.error.field).toBe('where.title');
      expect(await send('deleteTasks(ids: [])')).toMatchObject({ count: 0, receipt: null });
      expect(await stored('id')).toHaveLength(3);
      expect((await send('deleteTasks(where: {}, atMost: 3)')).count).toBe(3);
    }));

  test.each(['QUORUM', 'LINEARIZABLE'])('spares a record that has stopped matching (%s)', (level) =>
    withBatches(caller, async ({ send, run, racing, stored }) => {
      const { ids } = await send(`createTasks(inputs: ${tasks(3)})`);
      const change = (at, input) => () =>
        send(`updateTasks(ids: "${ids[at]}", input: { ${input} })`);
      const where = `where: { title: { startsWith: "a" } }, consistency: ${level}`;
      const updated = await racing(change(0, 'title: "b"'))(`updateTasks(${where}, ${vote})`);
      expect(updated.codes).toEqual(['OK', 'OK']);
      await racing(change(1, 'title: "ab"'))(`updateTasks(${where}, ${vote})`);
      expect(await stored('votes')).toEqual([0, 2, 2]);
      await racing(change(1, 'title: "c"'))(`deleteTasks(${where})`);
      expect(await stored('title')).toEqual(['b', 'c']);

      await run('mutation { createList(input: { id: "old" }) { id } }');
      await send('updateTasks(where: {}, input: { listId: "old" })');
      const moved = await racing(change(0, 'listId: "new"'))(
        `deleteTasks(where: { list: {} }, consistency: ${level})`,
      );
      expect(new Set(moved.codes)).toEqual(new Set(['CONTENDED', 'OK']));
      expect(await stored('title')).toEqual(['b']);
    }),
  );

  test('learns which outcomes are unknown, and can resolve them', () =>
    withBatches(caller, async ({ send, run, world, stored }) => {
      const { ids } = await send(`createTasks(inputs: ${tasks(1)})`);
      let lost;
      await whileSplit(world, async () => (lost = await send(`createTasks(inputs: ${tasks(2)})`)));
      expect(lost).toMatchObject({ count: 0, errorCount: 2, receipt: null });
      const unknown = lost.results.filter(({ error }) => error.outcome === 'UNKNOWN');
      expect(unknown).not.toEqual([]);
      const applied = [];
      for (const { id, writeId } of unknown) {
        const query = `mutation { resolveWrite(keyspace: "Task", key: "${id}", writeId: "${writeId}") }`;
        const { data } = await run(query, { as: caller });
        if (data.resolveWrite === 'APPLIED') applied.push(id);
      }
      expect(new Set(await stored('id'))).toEqual(new Set([...ids, ...applied]));
    }));

  test('writes a list and 80 tasks together, once or not at all', () =>
    withBatches(
      caller,
      async ({ send, sendThere, run, stored }) => {
        const order = (inputs) =>
          `createList(input: { id: "l" }) { id } lines: createTasks(inputs: ${inputs})`;
        const directive = '@transaction';
        const bad = tasks(79).replace(']', '{ owner: "ann", title: "too long" }]');
        for (const [field, error] of [
          [order(bad), { failedField: 'lines', index: 79, field: 'title' }],
          [order(tasks(100)), { field: 'inputs', limit: 100, value: 101 }],
          ['deleteTasks(where: {})', { field: 'where' }],
        ])
          expect((await send(field, { directive })).error).toMatchObject(error);
        expect((await run('{ list(id: "l") { id } }')).data.list).toBeNull();
        expect((await send('deleteTasks(ids: [])', { directive })).count).toBe(0);

        const keyed = (key) => ({ directive: `@transaction(idempotencyKey: "${key}")` });
        const { ids } = await send(order(tasks(80)), keyed('a'));
        expect(await sendThere(order(tasks(80)), keyed('a'))).toMatchObject({ count: 80, ids });
        const votes = (last) => `updateTasks(ids: ${JSON.stringify([...ids, last])}, ${vote})`;
        expect((await send(votes('none'), { directive })).error).toMatchObject({
          code: 'NOT_FOUND',
          index: 80,
        });
        for (const each of [send, sendThere])
          expect((await each(votes(ids[0]), keyed('b'))).count).toBe(80);
        expect(await stored('votes')).toEqual(ids.map(() => 1));
      },
      schemaOf(strict),
    ));
});

test('each record fails alone, by position and field', () =>
  withBatches(ann, async ({ send, run }) => {
    const { results, count, errorCount } = await send(`createTasks(inputs: [
      { owner: "ann", title: "too long" }, { owner: "ann", title: "a" }, { owner: "bob", title: "a" }, { id: "", owner: "ann", title: "a" }])`);
    expect([count, errorCount]).toEqual([1, 3]);
    expect(results).toMatchObject([
      {
        index: 0,
        task: null,
        revision: null,
        error: { field: 'title', fields: [{ path: 'title' }] },
      },
      { index: 1, task: { title: 'a' }, error: null },
      { index: 2, error: { code: 'FORBIDDEN', outcome: 'NONE', retryable: false } },
      { index: 3, id: null, error: { field: 'input.id' } },
    ]);
    const { data } = await run(
      `mutation { createLists(inputs: [{ id: "a" }, { id: "a" }], idempotencyKey: "k") { results { error { code } } } }`,
    );
    expect(data.createLists.results).toEqual([{ error: null }, { error: { code: 'CONFLICT' } }]);
  }));

test('a hidden record is neither matched, counted nor told from a missing one', () =>
  withBatches(ann, async ({ send, stored }) => {
    const create = (count, owner) =>
      send(`createTasks(inputs: ${tasks(count, owner)})`, { as: admin });
    const [hidden] = (await create(5, 'bob')).ids;
    await Promise.all([create(1, 'all'), create(1, 'ann')]);
    const { codes } = await send('deleteTasks(where: {}, atMost: 2)');
    expect(new Set(codes)).toEqual(new Set(['FORBIDDEN', 'OK']));
    expect(await stored('id')).toHaveLength(6);
    const probe = async () => (await send(`updateTasks(ids: "${hidden}", ${vote})`)).text;
    const before = await probe();
    expect((await send(`deleteTasks(ids: "${hidden}")`, { as: admin })).count).toBe(1);
    expect(await probe()).toBe(before);
  }));

test.each(['SIBLINGS', 'LAST_WRITE_WINS'])('a model with %s takes batches too', (conflicts) =>
  withBatches(
    admin,
    async ({ send, racing, stored }) => {
      const { ids } = await send(
        'createTasks(inputs: [{ title: "a" }, { title: "a" }, { title: "a" }])',
      );
      const rename = (at) => () => send(`updateTasks(ids: "${ids[at]}", input: { title: "kept" })`);
      await racing(rename(0))('updateTasks(where: { title: { eq: "a" } }, input: { title: "b" })');
      await racing(rename(1))('deleteTasks(where: { title: { eq: "b" } })');
      expect(await stored('title')).toEqual(['kept', 'kept']);
    },
    `type Task @model(conflicts: ${conflicts}) { id: ID! title: String! }`,
  ),
);

test('of two LINEARIZABLE batches that take the same records, each gets its own', () =>
  withBatches(admin, async ({ send, sendThere }) => {
    const { ids } = await send(`createTasks(inputs: ${tasks(10)})`);
    const take = `updateTasks(where: { votes: { eq: 0 } }, ${vote}, consistency: LINEARIZABLE)`;
    const taken = (await Promise.all([send(take), sendThere(take)])).flatMap((one) => one.ids);
    expect([taken.length, new Set(taken)]).toEqual([10, new Set(ids)]);
  }));

test('a client can correct its expected IDs, and resend only some positions', () =>
  withBatches(ann, async ({ send, stored }) => {
    const create = (added) =>
      send(`createTasks(inputs: ${tasks(3)})`, {
        writes: { createTasks: { idempotencyKey: 'k', ...added } },
      });
    const { error } = await create({ expectedIds: [null, 'x', 'y'] });
    expect(error).toMatchObject({ field: 'expectedIds', value: 'x', outcome: 'NONE' });
    const expectedIds = error.generatedIds;
    for (const bad of [{ only: [3] }, { expectedIds: [] }])
      expect((await create(bad)).code).toBe('BAD_USER_INPUT');
    expect((await create({ expectedIds, only: [] })).count).toBe(0);
    expect((await create({ expectedIds, only: [2] })).results).toMatchObject([{ index: 2 }]);
    expect(await stored('id')).toEqual([expectedIds[2]]);
  }));

test('a large batch at ONE returns a token only if that covers it', () =>
  withBatches(ann, async ({ run }) => {
    const create = async (fields) => {
      const query = `mutation { createTasks(inputs: ${tasks(200)}, consistency: ONE) { receipt { required } ${fields} } }`;
      const { data, sessions } = await run(query, { as: ann });
      return [data.createTasks.receipt.required, sessions.length];
    };
    expect([await create(''), await create('session')]).toEqual([
      [1, 0],
      [2, 1],
    ]);
  }));

test('a batch that runs out of time leaves few outcomes unknown, and its retry completes it', () =>
  withBatches(admin, async ({ send, stored, world }) => {
    const create = (timeoutMs) =>
      send(`createTasks(inputs: ${tasks(1_000)}, idempotencyKey: "k", timeoutMs: ${timeoutMs})`);
    const { count, results } = await create(25);
    const unknown = results.filter(({ error }) => error?.outcome === 'UNKNOWN').length;
    expect(results.at(-1).error).toMatchObject({ code: 'OVERLOADED', outcome: 'NONE' });
    expect(unknown).toBeLessThanOrEqual(128);
    // Unlike a real replica, a simulated one counts as down after timeouts that are this short.
    await world.sleep(10_000);
    expect((await stored('id')).length).toBeLessThanOrEqual(count + unknown);
    expect((await create(30_000)).count).toBe(1_000);
  }));

test('batches work with earlier names, partitions and derived IDs', () =>
  withBatches(
    ann,
    async ({ send, run }) => {
      const created = await send(
        'createTasks(inputs: [{ team: "a", title: "a" }, { team: "a", name: "b" }, { team: "b", title: "too long" }])',
      );
      expect(created.codes).toEqual(['OK', 'CONFLICT', 'BAD_USER_INPUT']);
      expect(created.results[2].error.field).toBe('title');
      const update = 'updateTasks(where: { title: { eq: "a" } }, input: { name: "c" })';
      expect((await send(update)).results).toMatchObject([
        { id: created.ids[0], task: { title: 'c' } },
      ]);
      const { data } = await run(
        'mutation { deleteTodos(where: { name: { eq: "c" } }) { count } }',
      );
      expect(data.deleteTodos.count).toBe(1);
    },
    `type Todo @model(partitionBy: "team") @renamed(from: "Task") @allow(to: [READ, CREATE, UPDATE]) {
      id: ID! @generated(from: ["team", "owner"])
      team: ID! @immutable
      owner: ID! @createdBy
      name: String! @renamed(from: "title") @check(maxLength: 5)
    }`,
  ));
