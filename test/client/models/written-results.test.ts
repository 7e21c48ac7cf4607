import { gql } from '@apollo/client';
import { useFragment, useSuspenseQuery } from '@apollo/client/react';
import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { signIn } from '../../../packages/client/src/connect.ts';
import { useLiveStatus } from '../../../packages/client/src/react.ts';
import { tokenOf } from '../fake-network.ts';
import { createTypedWorld, idsOf, mutations } from '../typed-world.ts';
import { finish, pass } from '../world.ts';

const text = `query List($first: Int = 3) {
  tasks(first: $first) { totalCount nodes { id due project { name } } } }`;
const query = gql(text);
const fragment = gql('fragment Due on Task { due }');
const textOf = (data) => data && idsOf(data.tasks) + data.tasks.totalCount;

let world, client, data, warn;
beforeEach(async () => {
  world = await createTypedWorld(['ann', 'bob']);
  ({ data } = await finish(world.connect({ models: { live: false } }).query({ query })));
  client = world.connect();
  warn = jest.spyOn(console, 'warn').mockImplementation(() => undefined);
});
afterEach(() => {
  warn.mockRestore();
  return world.close();
});

const learnModels = () => finish(client.query({ query: gql('{ task(id: "f") { id } }') }));
const write = () => client.writeQuery({ query, data });

describe.each([
  ['while the models are unknown', [write]],
  ['before the models arrive', [write, learnModels]],
  ['after the models have arrived', [learnModels, write]],
])('a result that is written %s', (_, steps) => {
  beforeEach(async () => {
    for (const step of steps) await step();
  });

  test('is in the first render, and becomes live without a blank', async () => {
    await world.run('ann', mutations.remove, { id: 'b' });
    await pass(5_000);
    expect(client.readQuery({ query })).toEqual(data);
    const page = world.show(client, () => {
      const { due } = useFragment({ fragment, from: 'Task:a' }).data;
      return `${textOf(useSuspenseQuery(query).data)} ${due}`;
    });
    expect(page.seen[0]).toBe('abc6 10');
    await pass(3_000);
    expect([...new Set(page.seen)]).toEqual(['abc6 10', 'acd5 10']);
    await world.run('ann', mutations.remove, { id: 'a' });
    await pass(3_000);
    expect([page.now, warn.mock.calls]).toEqual(['cde4 undefined', []]);
  });

  test('stays during an outage, which is reported', async () => {
    world.network.cut();
    const [page, status] = [world.query(client, text), world.show(client, useLiveStatus)];
    await world.run('ann', mutations.remove, { id: 'b' });
    await pass(20_000);
    expect([textOf(page.now.data), status.now.state]).toEqual(['abc6', 'interrupted']);
    world.network.isDown = false;
    await pass(30_000);
    expect([textOf(page.now.data), status.now.state]).toEqual(['acd5', 'live']);
  });

  test('is not shown to the next user', async () => {
    await signIn(client);
    world.token = tokenOf('bob');
    await finish(signIn(client));
    expect(client.readQuery({ query })).toBeNull();
  });

  test('is dropped if the gateway denies its query', async () => {
    world.network.restricted.add('ann');
    world.network.startCode = 'FORBIDDEN';
    world.network.fate = ({ operationName }) =>
      operationName !== 'QuorateModels' && { code: 'FORBIDDEN' };
    const page = world.query(client, text);
    await pass(5_000);
    expect([page.now.error?.message, client.readQuery({ query })]).toEqual(['FORBIDDEN', null]);
  });
});

test('whatever has no effect warns once, and responses do not', async () => {
  const page = world.query(client, text);
  await pass();
  await finish(page.now.fetchMore({ variables: { first: 4 } }));
  write();
  expect(warn).not.toHaveBeenCalled();
  for (const due of [1, 2]) {
    client.cache.updateQuery({ query }, ({ tasks }) => ({ tasks: { ...tasks, nodes: [] } }));
    const optimisticResponse = { updateTask: { __typename: 'TaskPayload', id: 'a' } };
    await finish(
      world.mutate(client, mutations.update, { id: 'a', input: { due } }, { optimisticResponse }),
    );
  }
  expect(textOf(page.now.data)).toBe('abc6');
  expect(warn.mock.calls.flat()).toEqual(
    ['writeQuery', 'optimisticResponse'].map(expect.stringContaining),
  );
});

test('a written field that no model has is never sent to a gateway', async () => {
  const local = 'query Local { theme }';
  client.writeQuery({ query: gql(local), data: { theme: 'light' } });
  const [page, status] = [world.query(client, local), world.show(client, useLiveStatus)];
  for (const theme of ['dark', 'blue', 'red']) {
    await pass(5_000);
    client.writeQuery({ query: gql(local), data: { theme } });
  }
  await pass(100);
  expect([page.now.data, status.now.state]).toEqual([{ theme: 'red' }, 'live']);
  expect(world.requestsNamed('Local')).toEqual([]);
});
