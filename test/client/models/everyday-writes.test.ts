import { gql } from '@apollo/client';
import { afterEach, describe, expect, test } from '@jest/globals';
import { storeOf } from '../../../packages/client/src/keys/client-store.ts';
import { tokenOf } from '../fake-network.ts';
import { createTypedWorld, memoryStorage, mutations, outboxOf, sdl } from '../typed-world.ts';
import { finish, pass } from '../world.ts';

const schemaWith = ({ id = '', model = '' } = {}) => `${sdl}
  type Like @model {
    id: ID! @generated(from: ["userId", "taskId"])
    userId: ID! @createdBy  taskId: ID! @immutable  claps: Int! @counter
  }
  type Note @model(minimumWriteLevel: LINEARIZABLE ${model}) {
    id: ID! ${id}  topic: ID! @immutable  text: String @check(minLength: 1)
    parentId: ID  parent: Note @belongsTo(field: "parentId", mustExist: true)
  }`;
const like = 'mutation { upsertLike(input: { taskId: "a", claps: { increment: 1 } }) { id } }';
const unlike = 'mutation ($id: ID!) { deleteLike(id: $id) { id } }';
const addNotes = (directive = '') =>
  `mutation ($inputs: [CreateNoteInput!]!) ${directive} { createNotes(inputs: $inputs) { count } }`;
const vote = `mutation ($ids: [ID!]) {
  updateTasks(ids: $ids, input: { votes: { increment: 1 } }) { count errorCount results { id error { code } } } }`;
const clear = 'mutation { deleteTasks(where: { due: { lt: 25 } }) { count } }';
const tasks = '{ list: tasks(first: 3) { totalCount nodes { id votes } } }';
const notes = '{ list: notes(orderBy: { text: ASC }) { totalCount nodes { text id parentId } } }';
const draft = '11111111-1111-4111-8111-111111111111';

let world, client, tab, rows, storage;
afterEach(() => world.close());

async function start(schema = schemaWith(), options = {}) {
  world = await createTypedWorld(['ann'], 1, schema);
  world.network.restricted.add('ann');
  [rows, storage] = [new Map(), memoryStorage()];
  openTab(options);
}

function openTab(options?) {
  const own = (tab = {});
  const credential = () => (own.isClosed ? undefined : world.token);
  client = world.connect({
    credential,
    outbox: outboxOf(rows, own),
    models: { storage },
    ...options,
  });
}

async function reload() {
  await pass(0);
  const cache = JSON.stringify(client.extract());
  tab.isClosed = true;
  client.stop();
  openTab();
  client.restore(JSON.parse(cache));
}

async function reconnect() {
  world.network.isDown = false;
  await pass(60_000);
}

const textOf = ({ list: { totalCount, nodes = [] } }) =>
  [totalCount, ...nodes.map(({ __typename, ...one }) => Object.values(one).join(''))].join(' ');
const stored = async (text) => textOf(await world.run('ann', text));
const send = (text, variables?, context?) => world.mutate(client, text, variables, { context });
/** A page's first write asks for the time, so a fault would hit that request instead of the write. */
const learnClusterTime = () => finish(send(vote, { ids: [] }));
const outbox = () => storeOf(client).current().outbox.state;
const writes = () => world.network.requests.filter(({ query }) => query.startsWith('mutation'));

/** Resolves to the distinct results that a query shows. */
async function watch(text, context = {}) {
  const seen = [];
  client.watchQuery({ query: gql(text), context }).subscribe(({ data }) => {
    if (data && textOf(data) !== seen.at(-1)) seen.push(textOf(data));
  });
  await pass(3_000);
  return seen;
}

/** Replaces the credential, so that the client cannot predict its user. */
function addProxy() {
  const [gatewayFetch, authorization] = [fetch, `Bearer ${world.token}`];
  globalThis.fetch = (url, init) => gatewayFetch(url, { ...init, headers: { authorization } });
}

describe('an upsert', () => {
  const count = '{ list: likes { totalCount } }';
  const mine = '{ list: likes(where: { taskId: { eq: "a" } }) { totalCount nodes { claps } } }';

  test('like, unlike and like show offline, and survive a reload', async () => {
    await start();
    await world.run('ann', like.replace('"a"', '"b", userId: "bob"'));
    const [total, list] = [await watch(count), await watch(mine)];
    world.network.cut();
    let id;
    for (const text of [like, unlike, like, like]) {
      void send(text, { id }, { onRecordId: (one) => (id = one) });
      await pass(10);
    }
    expect([total.join(), list.join()]).toEqual(['1,2,1,2', '0,1 1,0,1 1,1 2']);
    // A tab of an earlier release must not send the deletion without the upsert before it.
    expect([...rows.values()].map(({ text }) => JSON.parse(text).formatVersion)).toEqual([
      6, 6, 6, 6,
    ]);
    await reload();
    const after = [await watch(count), await watch(mine)];
    for (const seen of after) seen.splice(0, seen.length - 1);
    await reconnect();
    expect([after, await stored(mine), outbox().error]).toEqual([
      [['2'], ['1 2']],
      '1 2',
      undefined,
    ]);
  });

  test.each([
    ['cached', 'a', ['6']],
    ['absent', 'x', ['6', '7']],
    ['unknown and exists', 'f', ['6']],
    ['unknown and new', 'y', ['6', '7']],
  ])('counts a record once that is %s', async (_, id, expected) => {
    await start();
    const seen = await watch(
      '{ list: tasks { totalCount } a: task(id: "a") { id } x: task(id: "x") { id } }',
    );
    world.network.cut();
    void send(mutations.upsert, { id, input: { projectId: 'p', due: 1, tags: { add: 'new' } } });
    await pass(10);
    const query = gql(`{ task(id: "${id}") { due tags } }`);
    expect(client.readQuery({ query }).task).toMatchObject({ due: 1, tags: ['new'] });
    expect(seen.at(-1)).toBe(id === 'x' ? '7' : '6');
    world.network.fate = ({ query: text }) => ({
      responseMs: text.startsWith('mutation') ? 4_000 : 5,
    });
    await reconnect();
    expect(seen).toEqual(expected);
  });

  test.each(
    [
      like,
      'mutation { createLike(input: { taskId: "a" }) { id } }',
      'mutation { createLikes(inputs: { taskId: "a" }) { count } }',
    ].flatMap((text) => ['known', 'unknown models', 'unknown user'].map((state) => [state, text])),
  )('a later deletion finds the derived ID (%s): %s', async (state, text) => {
    await start(undefined, state === 'unknown user' && { credential: 'a session' });
    addProxy();
    if (state !== 'unknown models') await watch(count);
    world.network.cut();
    const ids = [];
    const liked = send(text, {}, { onRecordId: (id) => ids.push(id) });
    await pass(10);
    const unliked = send(unlike, { id: ids[0] });
    await reconnect();
    expect([await liked, await unliked, await stored(count), ids.length]).toEqual([
      'OK',
      'OK',
      '0',
      state === 'known' ? 1 : 2,
    ]);
  });
});

describe('a batch', () => {
  const inputs = [
    { id: draft, topic: 't', text: 'a' },
    { topic: 'u', text: 'b', parentId: draft },
  ];
  const models = [{}, { id: '@generated' }, { model: 'partitionBy: "topic"' }];

  test.each(models.flatMap((model) => ['', '@transaction'].map((one) => [model, one])))(
    'shows its new records with their final IDs: %j %s',
    async (model, directive) => {
      await start(schemaWith(model));
      const seen = await watch(notes);
      world.network.cut();
      void send(addNotes(directive), { inputs }, { draftIds: [draft] });
      await pass(10);
      await reload();
      await watch(notes);
      await reconnect();
      expect([outbox().error, seen]).toEqual([undefined, ['0', await stored(notes)]]);
      expect(seen[1]).toMatch(/^2 a(\S+) b\S+\1$/);
      expect(writes()[0].query).not.toContain('quorate');
    },
  );

  test('has all of its IDs corrected in one round', async () => {
    await start(undefined, { credential: 'a session' });
    addProxy();
    const seen = await watch(notes);
    const many = [...'abcde'].map((text) => ({ topic: 't', text }));
    expect(await finish(send(addNotes(), { inputs: many }))).toBe('OK');
    await pass(5_000);
    expect([writes().length, seen.at(-1)]).toEqual([2, await stored(notes)]);
  });

  test.each(['online', 'reloaded', 'without the extension'])(
    'rolls back a refused record alone, and reports it: %s',
    async (state) => {
      await start();
      const text = notes.replace('id parentId', '');
      let seen = await watch(text);
      const { execute } = world.gateway;
      if (state === 'without the extension') {
        world.gateway.execute = (tenant, request, ...rest) =>
          execute(tenant, { ...request, extensions: {} }, ...rest);
        client = world.connect();
      }
      world.network.isDown = state === 'reloaded';
      const outcome = send(addNotes(), {
        inputs: ['a', '', 'c'].map((one) => ({ topic: 't', text: one })),
      });
      if (state === 'reloaded') seen = await reload().then(() => watch(text));
      else expect(await finish(outcome)).toBe('BAD_USER_INPUT');
      await reconnect();
      expect(seen.at(-1)).toBe('2 a c');
      expect(outbox().error.errors).toMatchObject([{ extensions: { index: 1, field: 'text' } }]);
    },
  );

  test.each([
    ['count', 'OK'],
    ['results { task { id } }', 'Too large.'],
  ])('reads a record that the response cannot hold: %s', async (fields, outcome) => {
    await start();
    const seen = await watch(tasks, { live: false });
    const { execute } = world.gateway;
    world.gateway.execute = async (...args) => {
      const result = await execute(...args);
      if (!result.data.updateTasks) return result;
      result.data.updateTasks.results[0].task = null;
      return {
        ...result,
        errors: [{ message: 'Too large.', path: ['updateTasks', 'results', 0, 'task'] }],
      };
    };
    const sent = send(
      `mutation { updateTasks(ids: "a", input: { votes: { increment: 1 } }) { ${fields} } }`,
    );
    await pass(5_000);
    expect([await sent, seen.at(-1)]).toEqual([outcome, '6 a1 b0 c0']);
  });

  test('is rolled back entirely in a transaction', async () => {
    await start();
    const seen = await watch(notes.replace('id parentId', ''));
    const outcome = send(addNotes('@transaction'), {
      inputs: ['a', ''].map((text) => ({ topic: 't', text })),
    });
    await pass(5_000);
    expect([await outcome, seen]).toEqual(['BAD_USER_INPUT', ['0', '2  a', '0']]);
  });

  test.each([
    ['NONE', 700_000],
    ['UNKNOWN', 20_000],
  ])('retries only the record with the outcome %s', async (outcome, ms) => {
    await start();
    const seen = await watch(tasks);
    world.gateway.faults.of = (key) => key === 'b' && outcome;
    const result = client.mutate({ mutation: gql(vote), variables: { ids: [...'abxca'] } });
    await pass(ms);
    expect(writes().at(-1).extensions.quorate.writes.updateTasks.only).toEqual([1]);
    world.gateway.faults.of = undefined;
    expect((await finish(result)).data.updateTasks).toMatchObject({
      count: 3,
      errorCount: 1,
      results: [...'abxca'].map((id) => ({ id, error: id === 'x' ? { code: 'NOT_FOUND' } : null })),
    });
    expect([...seen, await stored(tasks)]).toEqual(['6 a0 b0 c0', '6 a1 b1 c1', '6 a1 b1 c1']);
  });

  test('remembers its written and refused records across a reload and a later failure', async () => {
    await start();
    world.gateway.faults.of = (key) => key === 'b' && 'NONE';
    void send(vote, { ids: [...'abx'] });
    await pass(5_000);
    await reload();
    world.network.fate = ({ query }) => query.startsWith('mutation') && { code: 'FORBIDDEN' };
    const seen = await watch(tasks);
    expect(outbox().error.errors.map(({ extensions }) => extensions)).toMatchObject([
      { writtenIds: ['a'] },
      { code: 'FORBIDDEN' },
      { id: 'x' },
    ]);
    expect(seen.at(-1)).toBe('6 a1 b0 c0');
  });

  test('is complete before the next field of its mutation runs', async () => {
    await start();
    world.gateway.faults.of = (key) => key === 'a' && 'NONE';
    const sent = send(
      'mutation { deleteTasks(ids: ["a", "b"]) { count } upsertTask(id: "a", input: { projectId: "p", due: 1 }) { id } }',
    );
    await pass(5_000);
    world.gateway.faults.of = undefined;
    expect([await finish(sent), await stored(tasks)]).toEqual(['OK', '5 a0 c0 d0']);
  });

  test('reports a refusal also if it is sent only once', async () => {
    await start();
    await watch(tasks);
    const field = 'updateTasks(ids: "x", input: { due: 1 }) { count }';
    expect(await finish(send(`mutation { ${field} }`, {}, { outbox: false }))).toBe('NOT_FOUND');
    world.network.cut();
    void send(`mutation { ${field} get(keyspace: "Task", key: "a") { session } }`);
    await reload();
    await watch(tasks);
    await reconnect();
    expect(outbox().error.errors).toMatchObject([{ extensions: { id: 'x' } }]);
  });

  test('keeps children behind a parent that has to wait', async () => {
    await start();
    await watch(notes);
    // This gateway has no access layer, which would refuse the child.
    world.gateway.faults.of = (key) => ({ top: 'NONE', a: 'INVALID' })[key];
    const note = (id, parentId?) => ({ id, parentId, topic: 't' });
    const outcomes = [[note('top'), note('a', 'top')], [note('b', 'a')], [note('free')]].map(
      (one) => send(addNotes(), { inputs: one }),
    );
    await pass(20_000);
    expect(await stored(notes)).toBe('1 free');
    world.gateway.faults.of = undefined;
    expect(await finish(Promise.all(outcomes))).toEqual(['OK', 'OK', 'OK']);
  });
});

describe('a batch with "where"', () => {
  test('keeps its place, and updates a query that is not live', async () => {
    await start();
    const seen = await watch(tasks.replace('3', '9'), { live: false });
    world.network.fate = ({ query }) => ({ requestMs: query.includes('updateTask') ? 500 : 5 });
    void send(mutations.update, { id: 'c', input: { due: 1 } });
    void send(clear);
    void send(mutations.create, { input: { id: '1', projectId: 'p', due: 1 } });
    await pass(10_000);
    expect([seen.at(-1), await stored(tasks)]).toEqual(['4 10 d0 e0 f0', '4 10 d0 e0']);
  });

  test.each([
    [
      'mutation { updateTasks(where: { due: { lt: 25 } }, input: { votes: { increment: 1 } }) { count } }',
      '6 a1 b1 c0',
    ],
    [clear, '4 c0 d0 e0'],
  ])('is applied once and shown after a lost response: %s', async (text, expected) => {
    await start();
    const seen = await watch(tasks, { live: false });
    world.network.fate = ({ query }) => ({
      isLost: query.startsWith('mutation') && writes().length === 0,
    });
    void send(text);
    await pass(5_000);
    expect([writes().length, seen.at(-1)]).toEqual([2, expected]);
  });

  test.each([
    ['alone', undefined, 'has written nothing', true],
    ['before the socket has closed', undefined, 'may have been applied', false],
    ['behind a write', 0, 'has written nothing', true],
    ['behind a failing write', 10_000, 'has written nothing', true],
  ])('fails offline, and is never sent later: %s', async (_, afterMs, message, cuts) => {
    await start();
    await watch(tasks);
    await learnClusterTime();
    if (cuts) world.network.cut();
    else world.network.isDown = true;
    if (afterMs !== undefined) void send(vote, { ids: [] });
    await pass(afterMs ?? 0);
    expect(await finish(send(clear))).toContain(message);
    await reconnect();
    expect(await stored(tasks)).toBe('6 a0 b0 c0');
  });

  test.each(['a reload', 'another user'])('does not wait through %s', async (event) => {
    await start();
    await watch(tasks);
    await learnClusterTime();
    world.network.fate = () => ({ responseMs: 5_000 });
    void send(vote, { ids: 'a' });
    void send(clear);
    await pass(100);
    expect(rows.size).toBe(1);
    if (event === 'another user')
      for (const user of ['bob', 'ann']) {
        world.token = tokenOf(user);
        await pass(1_000);
      }
    else await reload();
    await reconnect();
    expect(await stored(tasks)).toBe('6 a1 b0 c0');
  });
});

test('a model keeps a name that a batch would have', async () => {
  await start(
    `${sdl} type Link @model(plural: "uRLs") { id: ID!  text: String } type URLs @model(plural: "groups") { id: ID!  text: String }`,
  );
  const seen = [
    await watch('{ list: uRLs { totalCount } }'),
    await watch('{ list: groups { totalCount } }'),
  ];
  world.network.cut();
  const outcome = send(
    'mutation { createURLs(input: {}) { id } createURLs_(inputs: [{}, {}]) { count } }',
  );
  await pass(10);
  expect(seen.map((one) => one.at(-1))).toEqual(['2', '1']);
  await reconnect();
  expect(await outcome).toBe('OK');
});

test.each([
  'upsertTask(id: "a", input: { due: 1 }) { id }',
  'deleteTasks(ids: "a") { count }',
  'deleteTasks(where: {}) { count }',
])('the custom %s of an older gateway is sent once and unchanged', async (field) => {
  await start();
  const { execute } = world.gateway;
  world.gateway.execute = async (tenant, request) => {
    if (request.query.startsWith('mutation')) throw new TypeError('fetch failed');
    const result = await execute(tenant, { ...request, extensions: {} });
    for (const model of result.data?.models?.models ?? []) delete model.writeNames;
    return result;
  };
  const seen = await watch(tasks);
  expect(await finish(send(`mutation { ${field} }`))).toBe('fetch failed');
  expect([seen.length, writes().length]).toEqual([1, 1]);
  expect(JSON.stringify(writes())).not.toContain('idempotencyKey');
});
