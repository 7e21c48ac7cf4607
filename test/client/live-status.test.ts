import { gql } from '@apollo/client';
import { useQuery } from '@apollo/client/react';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { watchLiveStatus } from '../../packages/client/src/connect.ts';
import { useEntry, useLiveStatus, useRange } from '../../packages/client/src/react.ts';
import { createTypedWorld, mutations } from './typed-world.ts';
import { pass } from './world.ts';

let world, client, states, status;
beforeEach(async () => {
  world = await createTypedWorld();
  await world.create('merge');
  client = world.connect();
  const seen = (states = []);
  watchLiveStatus(client, ({ state }) => seen.at(-1) !== state && seen.push(state));
  status = world.show(client, useLiveStatus);
});
afterEach(() => world.close());

describe.each([
  ['a list', () => useQuery(gql('{ tasks { totalCount nodes { project { name } } } }'))],
  ['a record', () => useQuery(gql('{ task(id: "a") { title } }'))],
  ['a range of keys', () => useRange('merge')],
])('the status of %s', (_, hook) => {
  test('is interrupted for the whole of an outage', async () => {
    await world.open(client, hook);
    await pass(3_000);
    expect(states).toEqual(['live', 'connecting', 'live']);
    world.network.cut();
    await pass(100);
    expect(status.now).toEqual({ state: 'interrupted', error: expect.any(Error) });
    await pass(60_000);
    expect(states.slice(3)).toEqual(['interrupted']);
    world.network.isDown = false;
    await pass(30_000);
    expect(status.now).toEqual({ state: 'live' });
  });

  test('is interrupted if the first visit has no gateway', async () => {
    world.network.cut();
    await world.open(client, hook);
    await pass(10_000);
    expect(status.now.state).toBe('interrupted');
    world.network.isDown = false;
    await pass(30_000);
    expect(status.now.state).toBe('live');
  });

  test("has a gateway's reason for refusing it, until it unmounts", async () => {
    const { prototype } = world.network.WebSocket;
    const { send } = prototype;
    prototype.send = function (text) {
      const { type, id } = JSON.parse(text);
      if (type !== 'subscribe') return send.call(this, text);
      const payload = [{ message: 'Too many.', extensions: { code: 'LIMIT_EXCEEDED' } }];
      setTimeout(() => this.onmessage?.({ data: JSON.stringify({ id, type: 'error', payload }) }));
    };
    const page = await world.open(client, hook);
    await pass(30_000);
    expect([states.slice(2), status.now.error.message]).toEqual([['interrupted'], 'Too many.']);
    page.close();
    await pass();
    expect(status.now.state).toBe('live');
  });
});

test('a hook for keys is interrupted while its subscription is stalled', async () => {
  const { prototype } = world.network.WebSocket;
  const { send } = prototype;
  let sendBookmark;
  prototype.send = function (text) {
    const { type, id, payload } = JSON.parse(text);
    const data = { changes: { __typename: 'FeedBookmark' } };
    if (type === 'subscribe' && payload.extensions.quorate)
      sendBookmark = (quorate) =>
        this.onmessage({
          data: JSON.stringify({ id, type: 'next', payload: { data, extensions: { quorate } } }),
        });
    return send.call(this, text);
  };
  await world.open(client, () => useRange('merge'));
  for (const [reply, state] of [
    [{ isStalled: true }, 'interrupted'],
    [undefined, 'live'],
  ]) {
    sendBookmark(reply);
    await pass();
    expect(status.now.state).toBe(state);
  }
});

test.each([
  ['a key', () => useEntry('merge', 'k')],
  ['a range of keys', () => useRange('merge')],
])('%s is live after a disconnect only once it shows what it missed', async (_, hook) => {
  const page = await world.open(client, hook);
  await pass(5_000);
  world.network.cut();
  await world.put('merge', 'k', { text: 'missed' });
  Object.assign(world.network, {
    isDown: false,
    catchUpMs: 3_000,
    fate: () => ({ responseMs: 500 }),
  });
  const shown = new Set();
  for (let step = 0; step < 100; step++) {
    await pass(100);
    if (status.now.state === 'live') shown.add(JSON.stringify(page.now).includes('missed'));
  }
  expect([...shown]).toEqual([true]);
});

describe.each([
  '{ tasks { nodes { due } } }',
  '{ tasks { aggregate { max { due } } } }',
  '{ task(id: "a") { due } }',
])('if the start of its feed lacks %s', (text) => {
  beforeEach(() => {
    world.network.startCode = 'OVERLOADED';
    world.network.fate = () => ({ responseMs: 300 });
  });

  test('the status is live only once the query has caught up', async () => {
    world.query(client, text);
    await pass(5_000);
    world.network.cut();
    await world.run('ann', mutations.update, { id: 'a', input: { due: 777 } });
    await pass();
    const shown = [];
    const read = () => JSON.stringify(client.readQuery({ query: gql(text) }));
    watchLiveStatus(client, ({ state }) => state === 'live' && shown.push(read()));
    world.network.isDown = false;
    await pass(30_000);
    expect(shown).toEqual([expect.stringContaining('777')]);
  });

  test('a read that fails after the client has stopped leaves no timer', async () => {
    const page = world.query(client, text);
    await pass(200);
    world.network.fate = () => ({ responseMs: 1_000, code: 'INTERNAL' });
    await pass(500);
    expect(world.requestsNamed('reread')).toHaveLength(1);
    page.close();
    client.stop();
    await pass(100);
    const [delays, setTimer] = [[], setTimeout];
    globalThis.setTimeout = (callback, ms) => delays.push(ms) && setTimer(callback, ms);
    await pass(30_000).finally(() => (globalThis.setTimeout = setTimer));
    expect(delays).toEqual([]);
  });
});

test.each([
  ['a record', () => useQuery(gql('{ task(id: "a") { title } }'))],
  ['a key', () => useEntry('merge', 'k')],
])('the status of %s is interrupted while it cannot be read after a gap', async (_, hook) => {
  await world.open(client, hook);
  await pass(5_000);
  world.network.fate = () => ({ status: 502 });
  world.gateway.publish({ tenant: 'ann', keyspace: 'merge', isGap: true });
  await pass(30_000);
  expect(states.slice(3)).toEqual(['interrupted']);
  world.network.fate = () => ({});
  await pass(30_000);
  expect(states.slice(4)).toEqual(['live']);
});

test('the status is not live while a count is unread, even if a write has voided its first reads', async () => {
  const create = (id) => ({ input: { id, projectId: 'q', due: 1 } });
  for (const id of 'vwxyz') await world.run('ann', mutations.create, create(id));
  const page = world.query(client, '{ projects { nodes { tasks { totalCount } } } }');
  await pass(5_000);
  world.network.fate = () => ({ responseMs: 2_000 });
  await world.run('ann', mutations.project, { id: 'q' });
  await pass(1_500);
  void world.mutate(client, mutations.create, create('u'));
  const shown = new Set();
  for (let step = 0; step < 20; step++) {
    await pass(500);
    shown.add(`${status.now.state} ${page.now.data.projects.nodes[1]?.tasks.totalCount}`);
  }
  expect([...shown]).toEqual(['connecting undefined', 'live 6']);
});
