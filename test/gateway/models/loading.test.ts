import { setImmediate } from 'node:timers/promises';
import { describe, expect, test } from '@jest/globals';
import { StoreError } from '../../../src/base/errors.ts';
import { systemClock } from '../../../src/base/runtime/clock.ts';
import { until } from '../../support/socket.ts';
import { startModels } from './support.ts';

const sdl = `type Task @model @index(name: "byStatus", fields: ["status"]) {
  id: ID! title: String status: Status
} enum Status { OPEN }`;
const get = '{ task(id: "1") { title } }';
const generic = '{ get(keyspace: "Task", key: "1") { entry { key } } }';
const unavailable = new StoreError('QUORUM_UNAVAILABLE', 'No majority.');

describe.each([
  ['the shortcut', {}],
  ['Yoga', { httpShortcut: false }],
])('loading a schema through %s', (_name, changes) => {
  test('only typed documents and introspection depend on the schema record', async () => {
    const { ask, schemas } = await startModels({ a: sdl }, changes);
    schemas.failure = unavailable;
    expect((await ask('a', generic)).errors).toBeUndefined();
    expect(schemas.calls).toEqual([]);
    expect((await ask('a', '{ keyspaces { nope } }')).code).toBe('GRAPHQL_VALIDATION_FAILED');
    expect((await ask('a', get)).code).toBe('QUORUM_UNAVAILABLE');
    expect((await ask('a', '{ __type(name: "Task") { name } }')).code).toBe('QUORUM_UNAVAILABLE');

    schemas.failure = undefined;
    expect((await ask('a', get)).data).toEqual({ task: null });
    schemas.failure = unavailable;
    schemas.expire('a');
    expect((await ask('a', get)).data).toEqual({ task: null });
  });

  test('a response names the version of the schema that it used', async () => {
    const { ask, schemas } = await startModels({ a: sdl }, changes);
    const versionOf = async (as, query) =>
      (await ask(as, query)).headers.get('quorate-schema-version');
    expect(await versionOf('a', get)).toBe('1');
    schemas.push('a', sdl);
    expect(await versionOf('a', '{ nope }')).toBe('2');
    expect(await versionOf('a', generic)).toBeNull();
    expect(await versionOf('b', get)).toBeNull();
  });

  test('what another gateway has just pushed is found by one reload', async () => {
    const { ask, schemas } = await startModels({ a: sdl }, changes);
    await ask('a', get);
    await ask('a', get);
    expect(schemas.calls).toEqual(['find']);

    schemas.pushElsewhere('a', sdl.replace('title', 'note: String title'));
    expect((await ask('a', '{ task(id: "1") { note } }')).data).toEqual({ task: null });
    expect(schemas.calls).toEqual(['find', 'reload']);

    schemas.pushElsewhere('a', `${sdl} type Tag @model { id: ID! name: String }`);
    const { data } = await ask('a', '{ __type(name: "Tag") { name } }');
    expect(data).toEqual({ __type: { name: 'Tag' } });

    const byStatus = `query ($status: Status, $no: Boolean!) {
      __typename tasksByStatus(status: $status) @include(if: $no) { nodes { id } }
    }`;
    const variables = { status: 'DONE', no: false };
    expect((await ask('a', byStatus, variables)).code).toBe('BAD_USER_INPUT');
    schemas.pushElsewhere('a', sdl.replace('OPEN', 'OPEN DONE'));
    expect((await ask('a', byStatus, variables)).data).toEqual({ __typename: 'Query' });
  });
});

test("a tenant's first push is found too", async () => {
  const { ask, schemas } = await startModels({});
  const query = '{ __typename task(id: "1") @skip(if: true) { id } }';
  expect((await ask('a', query)).code).toBe('GRAPHQL_VALIDATION_FAILED');
  schemas.pushElsewhere('a', sdl);
  expect((await ask('a', query)).errors).toBeUndefined();
});

test('reloads are rate-limited for each tenant', async () => {
  let nowMs = 0;
  const clock = { ...systemClock, monotonicMs: () => nowMs };
  const { ask, schemas } = await startModels({ a: sdl }, { clock });
  const reloads = () => schemas.calls.filter((call) => call === 'reload').length;
  for (let count = 0; count < 13; count++) await ask('a', '{ nope }');
  expect(reloads()).toBe(10);
  await ask('b', '{ nope }');
  expect(reloads()).toBe(11);
  nowMs += 500;
  await ask('a', '{ nope }');
  expect(reloads()).toBe(12);
});

test('concurrent first requests share one built schema', async () => {
  const built = new Set();
  const plugins = [{ onExecute: ({ args }) => void built.add(args.schema) }];
  const { ask, schemas } = await startModels({ a: sdl, b: sdl }, { extensions: { plugins } });
  const gate = Promise.withResolvers();
  schemas.gate = gate.promise;
  const replies = Promise.all([1, 2, 3].map(() => ask('a', get)));
  await until(() => schemas.calls.length === 3);
  gate.resolve();
  await replies;
  expect(built.size).toBe(1);
  await ask('b', get);
  expect(built.size).toBe(2);
});

test("an operation keeps its socket id while the tenant's schema loads", async () => {
  const { connect, schemas } = await startModels({ a: sdl });
  const socket = await connect('a');
  const gate = Promise.withResolvers();
  schemas.gate = gate.promise;
  socket.send({ type: 'subscribe', id: '1', payload: { query: get } });
  socket.send({ type: 'complete', id: '1' });
  await until(() => schemas.calls.length === 1);
  expect((await socket.ask(generic)).text).toContain('still in use');
  gate.resolve();
  expect((await socket.ask(get)).payload.data).toEqual({ task: null });
});

test('a drain finishes a socket operation whose schema is still loading', async () => {
  const { edge, connect, schemas } = await startModels({ a: sdl });
  const socket = await connect('a');
  const gate = Promise.withResolvers();
  schemas.gate = gate.promise;
  const reply = socket.ask(get);
  await until(() => schemas.calls.length === 1);
  const draining = edge.drain();
  await setImmediate();
  gate.resolve();
  expect((await reply).payload.data).toEqual({ task: null });
  await draining;
});
