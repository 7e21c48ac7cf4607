import { gql } from '@apollo/client';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { useOutbox } from '../../../packages/client/src/react.ts';
import { tokenOf } from '../fake-network.ts';
import {
  createTypedWorld,
  generatedSdl,
  memoryStorage,
  mutations,
  outboxOf,
  sdl,
} from '../typed-world.ts';
import { finish, pass } from '../world.ts';

let world;
afterEach(() => world.close());

const generatedForm = expect.stringMatching(/^[\da-f]{12}-[\da-f]{32}$/);
const stamped = 'id title kind authorId createdAt updatedAt';
const newProject = 'mutation Project { createProject(input: { name: "new" }) { id } }';
const stored = async (id, fields = stamped) =>
  (await world.run('ann', `{ task(id: "${id}") { ${fields} } }`)).task;

async function start(schema = generatedSdl) {
  world = await createTypedWorld(['ann'], 1, schema);
  world.network.restricted.add('ann');
}

/** Opens a page that lists the tasks. Pages with the same `device` share their storage. */
async function open(fields = stamped, device = { rows: new Map(), storage: memoryStorage() }) {
  const tab = { isClosed: false };
  const client = world.connect({
    credential: () => (tab.isClosed ? undefined : world.token),
    outbox: outboxOf(device.rows, tab),
    models: { storage: device.storage },
  });
  const list = world.query(client, `{ tasks { nodes { ${fields} } } }`);
  const outbox = world.show(client, useOutbox);
  await pass();
  const send = (text, variables?, context?) => world.mutate(client, text, variables, { context });
  return {
    client,
    device,
    outbox,
    send,
    tasks: () => list.now.data.tasks.nodes,
    task: (id) => list.now.data.tasks.nodes.find((task) => task.id === id),
    update: (id, input, context?) => send(mutations.update, { id, input }, context),
    /** `ids` lists every ID that the record has had. */
    async create(input, text = mutations.create) {
      const ids = [];
      const variables = { input: { projectId: 'p', due: 1, ...input } };
      const outcome = send(text, variables, { onRecordId: (id) => ids.push(id) });
      await pass(0);
      return { ids, id: ids[0], outcome };
    },
    close() {
      list.close();
      tab.isClosed = true;
      client.stop();
    },
  };
}

async function reconnect() {
  Object.assign(world.network, { isDown: false, fate: () => ({}) });
  await pass(30_000);
}

describe('a @generated model', () => {
  beforeEach(() => start());

  test('shows its final IDs, author and times offline, and keeps them with a new token', async () => {
    const page = await open();
    world.network.cut();
    const madeAt = new Date().toISOString();
    const made = [];
    for (const title of 'xyz') made.push(await page.create({ title }));
    await pass(5_000);
    const editedAt = new Date().toISOString();
    const edited = page.update(made[0].id, { title: 'X' });
    await pass();
    const drafts = page.tasks().filter(({ title }) => title);
    expect(drafts).toMatchObject([
      { id: generatedForm, title: 'X', authorId: 'ann', createdAt: madeAt, updatedAt: editedAt },
      { title: 'y', updatedAt: madeAt },
      { title: 'z' },
    ]);
    world.token = tokenOf('ann');
    await reconnect();
    expect([await edited, made.flatMap(({ ids }) => ids)]).toEqual([
      'OK',
      drafts.map(({ id }) => id),
    ]);
    expect(page.task(made[0].id)).toMatchObject(await stored(made[0].id));
    expect(page.task(made[0].id).createdAt > editedAt).toBe(true);
  });

  test('answers the retry of a creation after a push has added a default', async () => {
    const page = await open();
    world.network.fate = () => ({ isLost: true });
    const { ids, outcome } = await page.create({});
    await pass();
    const schema = generatedSdl.replace(
      'title: String',
      'title: String  rank: Int @default(value: 1)',
    );
    await finish(world.gateway.push('ann', schema));
    await reconnect();
    expect([await outcome, ids.length, page.tasks().length]).toEqual(['OK', 1, 7]);
  });

  test('keeps every digit of a JSON field across a reload', async () => {
    const page = await open();
    world.network.cut();
    const { id } = await page.create({ extra: [JSON.rawJSON('9007199254740993')] });
    await pass();
    page.close();
    await reconnect();
    await open(stamped, page.device);
    expect(JSON.stringify(await stored(id, 'extra'))).toBe('{"extra":[9007199254740993]}');
  });

  test("reports a failed check's fields, and the application's own wrong expectedId", async () => {
    const { client, create } = await open();
    const variables = { input: { projectId: 'p', due: 1, code: 'x' } };
    const failure = client.mutate({ mutation: gql(mutations.create), variables }).catch((e) => e);
    const own = await create({}, mutations.create.replace('$input)', '$input, expectedId: "x")'));
    expect((await finish(failure)).errors[0].extensions.fields).toEqual([
      { path: 'code', message: 'Too short.' },
    ]);
    expect(await finish(own.outcome)).toBe('BAD_USER_INPUT');
  });

  test.each([
    ['queued', {}],
    ['direct', { outbox: false }],
  ])('a %s update may repeat read-only fields, but not change them', async (_, context) => {
    const page = await open();
    const { id } = await page.create({ kind: 'bug' });
    await pass(0);
    const draft = page.task(id);
    await pass();
    const read = page.task(id);
    expect(draft.createdAt).not.toBe(read.createdAt);
    const save = (input) => finish(page.update(id, input, context));
    for (const copy of [draft, read]) expect(await save({ ...copy, title: 'x' })).toBe('OK');
    const changes = [{ id: 'a' }, { kind: null }, { authorId: 'bob' }, { createdAt: new Date(0) }];
    for (const change of changes)
      expect(await save({ ...read, title: 'y', ...change })).not.toBe('OK');
    expect(await stored(id)).toMatchObject({ title: 'x', kind: 'bug', createdAt: read.createdAt });
  });

  test('a copy may have _meta, relations, counters and sets, but not change them', async () => {
    await world.run('ann', mutations.project, { id: 'q' });
    await world.run('ann', mutations.update, {
      id: 'b',
      input: { steps: [{ name: 's', place: { city: 'c' } }] },
    });
    const related =
      'project { id name tasks(first: 2) { totalCount nodes { due steps { name } } } }';
    const page = await open(`id title projectId votes tags _meta { revision } ${related}`);
    const read = page.task('a');
    const save = (change) => finish(page.update('a', { ...read, ...change }));
    const [first, second] = read.project.tasks.nodes;
    const withTasks = (...nodes) => ({ project: { ...read.project, tasks: { nodes } } });
    for (const change of [
      { project: { ...read.project, name: 'renamed' } },
      withTasks(first, { ...second, due: 1 }),
      withTasks(first, { ...second, steps: [{ name: 'other' }] }),
      withTasks(first),
      withTasks(second, first),
      { project: { ...read.project, tasks: [] } },
      { project: 'q' },
      { project: { id: 'q' } },
      { project: null },
      { votes: 7 },
      { tags: ['x'] },
    ])
      expect(await save(change)).not.toBe('OK');
    for (const change of [{}, { projectId: 'q', title: 'x', votes: { increment: 1 } }])
      expect(await save(change)).toBe('OK');
    expect(await stored('a', 'title projectId votes')).toEqual({
      title: 'x',
      projectId: 'q',
      votes: 1,
    });
  });

  test('never combines an update of a bounded counter', async () => {
    const page = await open();
    world.network.cut();
    const seats = (increment) => ({ seats: { increment } });
    const inputs = [{ title: 'x' }, { due: 2 }, seats(-1), seats(2), { title: 'y' }];
    const outcomes = inputs.map((input) => page.update('a', input));
    await reconnect();
    expect(await Promise.all(outcomes)).toEqual(['OK', 'OK', 'BAD_USER_INPUT', 'OK', 'OK']);
    const sent = world.requestsNamed('Update').map(({ variables }) => JSON.stringify(variables));
    expect(sent.filter((text) => /seats/.test(text) && /title|due/.test(text))).toEqual([]);
  });
});

describe.each([
  ['a @generated ID', generatedSdl, {}],
  ['an ID of the client', generatedSdl.replaceAll(' @generated', ''), {}],
  ['an ID of the application', generatedSdl.replaceAll(' @generated', ''), { id: 'mine' }],
])('an invalid offline creation with %s', (_, schema, own) => {
  test.each([
    ['is saved by a later edit', ['y', 'z', 'good'], ['OK', 'OK', 'OK', 'OK', 'OK'], ['good']],
    [
      'survives a still later mistake',
      ['good', 'y'],
      ['OK', 'OK', 'OK', 'BAD_USER_INPUT'],
      ['good'],
    ],
    ['fails if no edit is valid', ['y'], ['BAD_USER_INPUT', 'NOT_FOUND', 'BAD_USER_INPUT'], []],
  ])('%s', async (_, codes, expected, saved) => {
    // The client leaves a pattern with flags to the gateway.
    await start(schema.replace('minLength: 2', 'pattern: "(?s).."'));
    const page = await open('id title code');
    world.network.cut();
    const { id, ids, outcome } = await page.create({ ...own, code: 'x' });
    const edits = [{ title: 'kept' }, ...codes.map((code) => ({ code }))].map((input) =>
      page.update(id, input),
    );
    await reconnect();
    expect(await Promise.all([outcome, ...edits])).toEqual(expected);
    expect(page.tasks().filter(({ code }) => code)).toMatchObject(
      saved.map((code) => ({ id: own.id ?? ids.at(-1), title: 'kept', code })),
    );
  });
});

describe('a creation whose ID has to change', () => {
  const withGenerated = sdl.replaceAll('id: ID!', 'id: ID! @generated');
  const push = (schema) => finish(world.gateway.push('ann', schema));
  const created = async () => {
    const { tasks } = await world.run('ann', '{ tasks { nodes { id title project { name } } } }');
    return tasks.nodes.filter(({ title }) => title);
  };

  /** Queues a project, a task that names it, and an update that names the task. */
  async function queueFamily(page) {
    const project = await page.create({}, newProject);
    const task = await page.create({ projectId: project.id, title: 'x' });
    const outcomes = [project.outcome, task.outcome, page.update(task.id, { title: 'y' })];
    await pass(5_000);
    return { task, outcomes };
  }

  const causes = {
    'its token has another role than it seems to': [
      withGenerated,
      () => world.network.restricted.clear(),
    ],
    'a push adds @generated': [sdl, () => push(withGenerated)],
    'a push removes @generated': [withGenerated, () => push(sdl)],
  };

  test.each(Object.keys(causes))('is kept with its dependents if %s', async (cause) => {
    const [schema, change] = causes[cause];
    await start(schema);
    const page = await open('id title');
    // The request fails without an outage, so the client does not read the models again.
    const gate = { requestMs: 20_000 };
    world.network.fate = () => gate;
    const { task, outcomes } = await queueFamily(page);
    await change();
    await reconnect();
    expect(await Promise.all(outcomes)).toEqual(['OK', 'OK', 'OK']);
    expect(await created()).toEqual([
      { id: task.ids.at(-1), title: 'y', project: { name: 'new' } },
    ]);
    // The application may still hold the first ID.
    expect(await finish(page.update(task.id, { title: 'z' }))).toBe('OK');
    expect(page.tasks().filter(({ title }) => title)).toMatchObject([{ title: 'z' }]);
  });

  test('is kept if it was made on a first visit without a gateway, before a reload', async () => {
    await start(withGenerated);
    world.network.cut();
    const page = await open('id title');
    await queueFamily(page);
    page.close();
    const next = await open('id title', page.device);
    await reconnect();
    expect(await created()).toEqual([{ id: generatedForm, title: 'y', project: { name: 'new' } }]);
    expect([next.outbox.now.error, page.device.rows.size]).toEqual([undefined, 0]);
  });

  test('is corrected only once for a credential that does not name its user', async () => {
    await start();
    const gatewayFetch = fetch;
    const authorization = `Bearer ${world.token}`;
    globalThis.fetch = (url, init) => gatewayFetch(url, { ...init, headers: { authorization } });
    world.token = 'a session that a proxy exchanges for a token';
    const page = await open();
    const first = await page.create({});
    await pass();
    page.close();
    const next = await open(stamped, page.device);
    world.network.cut();
    const second = await next.create({});
    await pass();
    expect(next.task(second.id).authorId).toBe('ann');
    await reconnect();
    expect([first.ids.length, second.ids.length, await second.outcome]).toEqual([2, 1, 'OK']);
  });

  test('is not repeated if an attempt whose response was lost has created the record', async () => {
    await start(sdl);
    const page = await open('id title');
    world.network.fate = ({ query }) => ({ isLost: query.startsWith('mutation') });
    const { outcome } = await page.create({ title: 'x' });
    await pass();
    await push(withGenerated);
    await reconnect();
    expect(await outcome).toMatch(/An earlier attempt created the Task/);
    expect(await created()).toHaveLength(1);
  });

  test.each([
    ['hides the record', { data: { record: null } }],
    ['is refused', { errors: [{ message: 'No.', extensions: { code: 'FORBIDDEN' } }] }],
  ])('is not repeated after a lost response if the read of its ID %s', async (_, body) => {
    await start(sdl);
    const page = await open('id title');
    world.network.fate = ({ query }) => ({ isLost: query.startsWith('mutation') });
    const { outcome } = await page.create({ title: 'x' });
    await pass();
    await push(withGenerated);
    const gatewayFetch = fetch;
    globalThis.fetch = async (url, init) =>
      init.body.includes('QuorateExists') ? Response.json(body) : gatewayFetch(url, init);
    await reconnect();
    expect(await outcome).toMatch(/An earlier attempt may have created the Task/);
    expect(await created()).toHaveLength(1);
  });
});

describe('while a mutation waits for a majority', () => {
  const seat = { seats: { increment: 1 } };
  const rename = 'mutation Rename { updateProject(id: "p", input: { name: "x" }) { id } }';
  const codeFor = (decide) => (world.network.fate = (request) => ({ code: decide(request) }));
  const needsMajority = ({ variables }) =>
    JSON.stringify(variables).includes('seats') && 'QUORUM_UNAVAILABLE';
  let page;
  beforeEach(async () => {
    await start();
    page = await open();
    codeFor(needsMajority);
  });

  /** Returns the names of the mutations that have settled, in that order, with their errors. */
  function follow(outcomes) {
    const settled = [];
    for (const [name, outcome] of Object.entries(outcomes))
      void outcome.then((code) => settled.push(code === 'OK' ? name : `${name} ${code}`));
    return settled;
  }

  test('only the mutations that depend on it wait too', async () => {
    const waiting = await page.create({ seats: 1 });
    const child = await page.create({ extra: { parent: waiting.id } });
    const settled = follow({
      waiting: waiting.outcome,
      child: child.outcome,
      sameRecord: page.update(waiting.id, { title: 'x' }),
      first: page.update('a', { title: 'x' }),
      throughChild: page.update(child.id, { title: 'x' }),
      itsParent: page.send(rename),
      second: page.send(newProject),
    });
    await pass(60_000);
    expect([settled.splice(0), page.outbox.now.waiting]).toEqual([['first', 'second'], 5]);
    await reconnect();
    expect(settled).toEqual(['waiting', 'child', 'sameRecord', 'throughChild', 'itsParent']);
  });

  test('nothing passes a mutation that is only slow, or that reaches no gateway', async () => {
    for (const fate of [{ requestMs: 10_000 }, { status: 502 }]) {
      world.network.fate = ({ variables }) => (variables.id === 'a' ? fate : {});
      const settled = follow({ a: page.update('a', { due: 1 }), b: page.update('b', { due: 1 }) });
      await pass(5_000);
      expect(settled).toEqual([]);
      await reconnect();
      expect(settled).toEqual(['a', 'b']);
    }
  });

  test.each([
    ['succeeds if the earlier one was what it lacked', undefined, ['b', 'b again']],
    ['fails once it is the oldest', 'FORBIDDEN', ['b FORBIDDEN', 'b again FORBIDDEN']],
  ])('a passing mutation that is refused %s', async (_, finalCode, expected) => {
    const isB = ({ operationName, variables }) =>
      operationName === 'Update' && variables.id === 'b';
    codeFor((request) => needsMajority(request) || (isB(request) && 'FORBIDDEN'));
    const settled = follow({
      a: page.update('a', seat),
      b: page.update('b', { title: 'kept' }),
      'b again': page.update('b', { due: 5 }),
      invalid: page.update('c', { code: 'x' }),
      d: page.update('d', { title: 'x' }),
    });
    await pass(60_000);
    expect(settled.splice(0)).toEqual(['invalid BAD_USER_INPUT', 'd']);
    expect([page.task('b').title, page.outbox.now.denied]).toEqual(['kept', undefined]);
    expect(world.network.requests.filter(isB)).toHaveLength(1);
    codeFor((request) => isB(request) && finalCode);
    await pass(30_000);
    expect(settled).toEqual(['a', ...expected]);
  });

  test('many such mutations are not all retried, and are all applied after a reload', async () => {
    for (let count = 0; count < 20; count++) await page.create({ title: 'x', seats: 1 });
    const settled = follow({ other: page.update('a', { due: 1 }) });
    await pass(30_000);
    world.network.requests.length = 0;
    await pass(30_000);
    const retried = new Set(
      world.requestsNamed('Create').map((one) => JSON.stringify(one.extensions.quorate.writes)),
    );
    expect([settled, retried.size]).toEqual([['other'], 8]);
    page.close();
    const next = await open(stamped, page.device);
    await reconnect();
    expect(next.tasks().filter(({ title }) => title)).toHaveLength(20);
    expect(page.device.rows.size).toBe(0);
  });
});
