import { expect, test } from '@jest/globals';
import { silentLog } from '../../../src/base/runtime/log.ts';
import { until } from '../../support/socket.ts';
import { startModels } from './support.ts';

const sdl = 'type Task @model { id: ID! title: String! }';
const selection = '{ __typename ... on TaskChanged { task { id } } }';

test.each([
  ['a literal', `subscription { tasksChanged(where: { title: { eq: "one" } }) ${selection} }`],
  ['a variable', `subscription ($where: TaskFilter) { tasksChanged(where: $where) ${selection} }`],
])('a push that removes a field of a filter in %s ends the subscription', async (_name, query) => {
  const { edge, connect, put, schemas } = await startModels({ a: sdl });
  const socket = await connect('a');
  const next = async () => {
    const { payload } = await socket.next();
    return payload.data?.tasksChanged.__typename === 'FeedBookmark' ? next() : payload;
  };
  const variables = { where: { title: { eq: 'one' } } };
  socket.send({ type: 'subscribe', id: 'feed', payload: { query, variables } });
  expect((await socket.next()).payload.data.tasksChanged.__typename).toBe('FeedBookmark');
  await put('a', 'Task', '1', { title: 'other' });
  await put('a', 'Task', '2', { title: 'one' });
  expect((await next()).data.tasksChanged.task).toEqual({ id: '2' });

  schemas.push('a', sdl.replace('title', 'name'));
  await put('a', 'Task', '3', { name: 'one' });
  expect((await next()).errors).toMatchObject([
    { extensions: { code: 'GRAPHQL_VALIDATION_FAILED' } },
  ]);
  await until(() => edge.memory.listeners() === 0);
});

test.each([
  ['title', true],
  ['id', false],
])('a filter on %s is reported as checking every write: %s', async (field, isFullScan) => {
  const warnings = [];
  const log = Object.create(silentLog, { warn: { value: (_, text) => warnings.push(text) } });
  const socket = await (await startModels({ a: sdl }, { mode: 'dev', log })).connect('a');
  const query = `subscription { tasksChanged(where: { ${field}: { eq: "one" } }) ${selection} }`;
  socket.send({ type: 'subscribe', id: 'feed', payload: { query, extensions: { plan: true } } });
  expect((await socket.next()).payload.extensions).toMatchObject({ plan: [{ isFullScan }] });
  expect(warnings).toEqual(
    isFullScan ? [expect.stringMatching(/every write to Task.*@index/)] : [],
  );
});
