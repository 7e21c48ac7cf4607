import { afterAll, expect, test } from '@jest/globals';
import { SchemaCache } from '../../../src/graphql/tenant-schemas/schema-cache.ts';
import { defaultLimits } from '../../support/edge.ts';
import { isCollected } from '../../support/garbage.ts';
import { startModels } from './support.ts';

const sdl = 'type Task @model { id: ID! title: String }';

// A mock would keep the schemas alive.
const built = new Map();
const { get } = SchemaCache.prototype;
SchemaCache.prototype.get = function (tenant, ...rest) {
  const result = get.call(this, tenant, ...rest);
  built.set(tenant, new WeakRef(result.schema));
  return result;
};
afterAll(() => void (SchemaCache.prototype.get = get));

test('an open subscription lets its evicted schema be freed, and continues with a new one', async () => {
  const limits = { ...defaultLimits, schemaCacheBytes: 1 };
  const { ask, connect, put } = await startModels({ a: sdl, b: sdl }, { limits });
  const socket = await connect('a');
  const query = 'subscription { tasksChanged { ... on TaskChanged { task { title } } } }';
  socket.send({ type: 'subscribe', id: 'feed', payload: { query } });
  // If this first event came after the eviction, it would bring the schema back into the cache.
  expect((await socket.next()).payload).toEqual({ data: { tasksChanged: {} } });
  const awaitTitle = async (title) => {
    await put('a', 'Task', '1', { title });
    let message;
    do message = await socket.next();
    while (!message.payload.errors && !message.payload.data.tasksChanged.task);
    expect(message.payload).toEqual({ data: { tasksChanged: { task: { title } } } });
  };
  await awaitTitle('before');

  await ask('b', '{ task(id: "1") { title } }');
  expect(await isCollected(built.get('a'))).toBe(true);
  expect(built.get('b').deref()).toBeDefined();
  await awaitTitle('after');
});
