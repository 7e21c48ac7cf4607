import { gql } from '@apollo/client';
import { useSuspenseQuery } from '@apollo/client/react';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { livenessOf } from '../../../packages/client/src/sync/live-status.ts';
import { createFakeGateway } from '../fake-gateway.ts';
import { createTypedWorld, idsOf, mutations, sdl } from '../typed-world.ts';
import { finish, pass } from '../world.ts';

let world, client;
beforeEach(async () => {
  world = await createTypedWorld();
  client = world.connect();
});
afterEach(() => world.close());

const state = () => livenessOf(client).current().state;
const addField = () =>
  finish(world.gateway.push('ann', sdl.replace('title:', 'added: Int title:')));

async function open(text) {
  const page = world.query(client, text);
  await pass(5_000);
  return page;
}

/** Edits the text of each message that the open socket receives. */
function editMessages(edit) {
  const [socket] = world.network.sockets;
  const { onmessage } = socket;
  socket.onmessage = ({ data }) => onmessage({ data: edit(data) });
}

test('a feed of an older schema is retried, because its events would lack fields', async () => {
  await addField();
  await open('{ projects { nodes { id } } }');
  let version = 1;
  editMessages((text) => text.replace('"schemaVersion":2', `"schemaVersion":${version}`));
  await open('{ tasks { nodes { id } } }');
  expect(state()).toBe('interrupted');
  version = 2;
  await pass(30_000);
  expect(state()).toBe('live');
});

test('an unused feed from before a push takes no field from a later query', async () => {
  await open('{ projects { nodes { id } } }');
  const [socket] = world.network.sockets;
  (await open('{ tasks { nodes { id } } }')).close();
  const unused = [...socket.feeds.keys()].at(-1);
  await addField();
  const page = await open('{ task(id: "a") { due added } }');
  editMessages((text) => (text.includes(unused) ? text.replace('"added":1,', '') : text));
  const { length } = world.network.requests;
  await world.run('ann', mutations.update, { id: 'a', input: { due: 1, added: 1 } });
  await pass();
  expect(page.now.data.task).toMatchObject({ due: 1, added: 1 });
  expect(world.network.requests).toHaveLength(length);
});

test('an unused feed gives up its quota to a new page', async () => {
  const { follow, followers } = world.gateway;
  const errors = [{ message: 'Too many.', extensions: { code: 'LIMIT_EXCEEDED' } }];
  world.gateway.follow = (...args) =>
    followers.size < 2 ? follow(...args) : [{ errors }].values();
  await open('{ projects { nodes { id } } }');
  (await open('{ tasks { nodes { id } } }')).close();
  const page = await open('{ task(id: "a") { due } }');
  expect([state(), page.now.error, world.network.follows.length]).toEqual(['live', undefined, 4]);
});

test('a stored cache has the current list, and not the one that a push has replaced', async () => {
  const text = '{ tasks(where: { title: { eq: "x" } }, first: 1) { totalCount nodes { id } } }';
  const page = await open(text);
  await finish(world.gateway.push('ann', sdl.replace('title: String', '$& @caseInsensitive')));
  await open('{ projects { nodes { id } } }');
  for (const [id, title] of ['aX', 'bX', 'cx'])
    await world.run('ann', mutations.update, { id, input: { title } });
  await pass(5_000);
  expect(page.now.data.tasks.totalCount).toBe(3);
  const next = world.connect();
  next.cache.restore(client.cache.extract());
  expect(next.readQuery({ query: gql(text) })).toEqual(page.now.data);
});

test.each([
  ['ignores case', sdl.replace('title: String', '$& @caseInsensitive'), 'ab'],
  ['renames the index', sdl.replaceAll('byProject', 'byParent'), 'GRAPHQL_VALIDATION_FAILED'],
])('useSuspenseQuery follows a push that %s, and its reversal', async (_, pushed, expected) => {
  const query = gql('{ list: tasksByProject(where: { title: { eq: "x" } }) { nodes { id } } }');
  const update = (id, title) => world.run('ann', mutations.update, { id, input: { title } });
  const page = world.show(client, () => useSuspenseQuery(query, { errorPolicy: 'all' }));
  const shown = () => page.now.error?.errors[0].extensions.code ?? idsOf(page.now.data.list);
  await update('a', 'X');
  for (const [schema, result] of [
    [sdl, 'b'],
    [pushed, expected],
    [sdl, 'b'],
  ]) {
    await finish(world.gateway.push('ann', schema));
    // This gateway sends no bookmark after a push.
    await update('b', 'x');
    await pass(15_000);
    expect(shown()).toBe(result);
  }
  await update('c', 'x');
  await pass();
  expect([state(), shown()]).toEqual(['live', 'bc']);
});

test('a page that reconnects to another database notices other models with the same version', async () => {
  const page = await open('{ tasks(where: { title: { eq: "x" } }) { nodes { id } } }');
  world.network.cut();
  Object.assign(world.gateway, createFakeGateway());
  await finish(world.gateway.push('ann', sdl.replace('title: String', '$& @caseInsensitive')));
  world.network.isDown = false;
  await pass(30_000);
  await world.run('ann', mutations.create, {
    input: { id: 'n', projectId: 'p', due: 1, title: 'X' },
  });
  await pass(5_000);
  expect([state(), idsOf(page.now.data.tasks)]).toEqual(['live', 'n']);
});
