import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { startGateway } from '../../src/app/assembly/gateway.ts';
import { checkConfig } from '../../src/base/config/config.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { temporaryFiles } from '../cli/rules/files.ts';
import { Tab } from '../rollout/client/tab.ts';
import { currentClient } from '../rollout/release.ts';
import { startTestCluster } from '../support/cluster.ts';
import { runAt } from '../support/command.ts';
import { bearer } from '../support/edge-users.ts';
import { addresses, send } from '../support/edge.ts';
import { fixtureFile, restoredConfig, startRestored } from '../support/restored-databases.ts';
import { connectSocket } from '../support/socket.ts';
import { eventually } from '../support/store.ts';

// `make.ts` in the fixture's folder shows what the databases hold. The tests run in order.
const commit = 'afb2d206';
const { client, ids, held, outbox, answers } = JSON.parse(
  readFileSync(fixtureFile(commit, 'client.json'), 'utf8'),
);
const backup = fileURLToPath(fixtureFile(commit, 'acme.backup'));
const { save } = temporaryFiles();
const closers = [];
let edge;
let ada;

async function serve(cluster) {
  const config = checkConfig(restoredConfig(cluster.replicas, client), 'test');
  const gateway = await startGateway({ config, log: silentLog, mode: 'serve' });
  closers.unshift(() => gateway.drain());
  return addresses(gateway.port);
}

/** Returns the first field of the response. */
async function ask(query, credential = ada) {
  const { data, errors } = await send(edge, query, { headers: bearer(credential) });
  expect(errors).toBeUndefined();
  return Object.values(data)[0];
}

const becomes = (query, expected) =>
  eventually(async () => expect(await ask(query, client.admin)).toEqual(expected), 90_000);

async function expectSavedAnswers(at, level) {
  const headers = { ...bearer(client.admin), 'quorate-consistency': level };
  expect(Object.keys(answers)).toHaveLength(9);
  for (const [query, answer] of Object.entries(answers))
    await eventually(async () => {
      const { text } = await send(at, query, { headers });
      // The text keeps the digits of numbers.
      expect(text.replace(/,"extensions":.*/, '}')).toBe(answer.replace(/,"extensions":.*/, '}'));
    }, 30_000);
}

beforeAll(async () => {
  const cluster = await startRestored({ inPlace: true, commit });
  closers.unshift(() => cluster.stop());
  // Old rows would be trimmed from the change logs.
  for (const { id } of cluster.replicas) await cluster.query(id, 'update changes set at = now()');
  edge = await serve(cluster);
  const signIn = 'mutation { createUserToken(claims: { sub: "ada" }) { token } }';
  ({ token: ada } = await eventually(() => ask(signIn, client.admin)));
}, 90_000);
afterAll(async () => {
  for (const close of closers) await close();
});

test.each(['QUORUM', 'ALL'])('keys and records read as they did, at %s', (level) =>
  expectSavedAnswers(edge, level),
);

test('credentials keep their roles', async () => {
  expect(await ask('{ boards { totalCount } }', client.visitor)).toEqual({ totalCount: 0 });
  // A user's token lasts a day at most. Its expiry is checked after its signature.
  const use = async (token) => {
    const query = `{ board(id: "${ids.kept}") { name } }`;
    const { data, errors } = await send(edge, query, { headers: bearer(token) });
    return data?.board.name ?? errors[0].message;
  };
  expect(await use(client.ada)).toMatch(/^kept$|expired/);
  expect(await use(client.ada.replace(/.{8}$/, 'AAAAAAAA'))).not.toMatch(/^kept$|expired/);
});

test('a cascade that was unfinished reaches both levels, and nothing else', async () => {
  await becomes(`{ tasksByBoard(boardId: "${ids.halfDeleted}") { totalCount } }`, {
    totalCount: 0,
  });
  await eventually(async () => {
    const { nodes } = await ask('{ comments { nodes { body } } }');
    expect(nodes.map(({ body }) => body).toSorted()).toEqual(['kept/a', 'kept/b', 'kept/c']);
  }, 90_000);
}, 200_000);

test("a user's cursors continue their lists", async () => {
  expect(Object.keys(held.cursors)).toHaveLength(4);
  for (const [list, cursor] of Object.entries(held.cursors)) {
    const { nodes } = await ask(`{ ${list}) { nodes { title } } }`);
    expect(nodes).toHaveLength(4);
    const rest = await ask(`{ ${list}, after: "${cursor}") { nodes { title } } }`);
    expect(rest.nodes).toEqual(nodes.slice(2));
  }
});

test.each(Object.keys(held.feeds).map((feed) => [feed.split('(')[0], feed]))(
  '%s resumes from its cursor without a gap',
  async (_, feed) => {
    const socket = await connectSocket(edge, bearer(ada));
    const query = `subscription { ${feed}, after: "${held.feeds[feed]}") { __typename ... on TaskChanged { task { due } } } }`;
    socket.send({ id: '1', type: 'subscribe', payload: { query } });
    for (let text = ''; !text.includes('2027-02-28');) {
      ({ text } = await socket.next());
      expect(text).not.toMatch(/FeedGap|error/);
    }
    await socket.close();
  },
);

test("a user's session token, write ID, idempotency key and context still work", async () => {
  const id = ids['kept/a'];
  const read = `{ task(id: "${id}", consistency: SESSION, session: "${held.session}") { votes labels } }`;
  expect(await ask(read)).toEqual({ votes: 2, labels: ['y'] });
  expect((await ask(held.vote)).task).toEqual({ votes: 2 });
  const resolve = `mutation { resolveWrite(keyspace: "Card", key: "${id}", writeId: "${held.writeId}") }`;
  expect(await ask(resolve)).toBe('APPLIED');
  const edit = `mutation { updateTask(id: "${ids['kept/b']}", context: "${held.context}",
    input: { labels: { remove: ["x"] } }) { task { labels } } }`;
  expect(await ask(edit)).toEqual({ task: { labels: [] } });
});

test('stored claims, checks and immutable fields still restrict writes', async () => {
  for (const [field, code] of [
    ['createPerson(input: { name: "BOB" })', 'UNIQUE_VIOLATION'],
    [`updateBoard(id: "${ids.kept}", input: { name: "${'x'.repeat(21)}" })`, 'BAD_USER_INPUT'],
    [
      `put(keyspace: "Board", key: "${ids.kept}", value: { name: "x", ownerId: "bob" }, overwrite: true)`,
      'BAD_USER_INPUT',
    ],
  ]) {
    const mutation = `mutation { ${field} { writeId } }`;
    expect((await send(edge, mutation, { headers: bearer(client.admin) })).code).toBe(code);
  }
});

/** A creation expires 30 days after the time in its key. Returns the outbox with keys of today, and the IDs that they give. */
function outboxOfToday() {
  const time = Date.now().toString(16).padStart(12, '0');
  let text = JSON.stringify(outbox);
  const createdIds = [1, 2].map((index) => {
    const { variables, edits } = JSON.parse(JSON.parse(text)[index].text).write;
    const [{ model, id, input }] = edits;
    const key = `${time.slice(0, 8)}-${time.slice(8)}${variables.quorate0.slice(13)}`;
    const fields = JSON.stringify(input, Object.keys(input).toSorted());
    const digest = hash('sha256', JSON.stringify(['["quorate","ada"]', model, key, null, fields]));
    const newId = `${time}-${digest.slice(0, 32)}`;
    text = text.replaceAll(variables.quorate0, key).replaceAll(id, newId);
    return newId;
  });
  return { stored: JSON.parse(text), createdIds };
}

test('the client delivers each write of an outbox once, with its generated ID', async () => {
  const { stored, createdIds } = outboxOfToday();
  const { fetch, WebSocket } = globalThis;
  const tab = await Tab.open({
    ...{ client: currentClient, url: edge.url, apiKey: client.admin },
    ...{ user: 'ada', credential: ada, stored },
  });
  const page = tab.render(() => tab.api.useOutbox());
  try {
    expect(tab.stored).toHaveLength(4);
    await tab.expect('stored writes', () => tab.stored, []);
  } finally {
    page.close();
    tab.client.stop();
    Object.assign(globalThis, { fetch, WebSocket });
  }
  const list = `{ tasksByBoard(boardId: "${ids.offline}") { nodes { id heading votes } } }`;
  const { nodes } = await ask(list);
  expect(nodes).toMatchObject([
    { heading: 'a', votes: 1 },
    { id: createdIds[0], heading: 'b', votes: 0 },
  ]);
  const comments = await ask(`{ commentsByTask(taskId: "${nodes[1].id}") { nodes { id body } } }`);
  expect(comments.nodes).toEqual([{ id: createdIds[1], body: 'offline' }]);
  const likes = '{ get(keyspace: "documents", key: "likes") { entry { current { value } } } }';
  expect((await ask(likes)).entry.current.value).toBe(3);
});

test('the stored schema can be pushed again, and its relations apply to the stored records', async () => {
  const env = { QUORATE_API_KEY: client.admin };
  const { out: sdl } = await runAt(edge, ['schema'], { env });
  expect(await runAt(edge, ['push', save('schema.graphql', sdl)], { env })).toMatchObject({
    code: 0,
  });
  await ask('mutation { deletePerson(id: "bob") { id } }', client.admin);
  const tasks = `{ tasksByBoard(boardId: "${ids.kept}") { nodes { assigneeId } } }`;
  await becomes(tasks, { nodes: Array(4).fill({ assigneeId: null }) });
}, 120_000);

test('the backup reverts a deleted board with its tasks and comments', async () => {
  const revert = ['restore', backup, '--revert', '--keyspace', 'Board', '--key', ids.halfDeleted];
  const env = { QUORATE_API_KEY: client.admin };
  const flags = ['--with-children', '--allow-orphans'];
  expect(await runAt(edge, [...revert, ...flags], { env })).toMatchObject({ code: 0 });
  const comment = `{ comment(id: "${ids['halfDeleted/a/comment']}") { task { heading board { name } } } }`;
  expect(await ask(comment)).toEqual({ task: { heading: 'a', board: { name: 'halfDeleted' } } });
}, 120_000);

test('the backup restores the same keys and records into empty databases', async () => {
  const cluster = await startTestCluster({ shared: true });
  closers.unshift(() => cluster.stop());
  const config = save('quorate.json', JSON.stringify(restoredConfig(cluster.replicas, client)));
  const restore = ['restore', backup, '--config', config, '--timeout-ms', '60000'];
  expect(await runAt(edge, restore)).toMatchObject({ code: 0 });
  await expectSavedAnswers(await serve(cluster), 'QUORUM');
}, 120_000);
