import { afterEach, expect, test } from '@jest/globals';
import { keyspaceFor } from '../../../src/data/models/model-keyspace.ts';
import { openOverMemory } from '../../support/over-memory.ts';
import { until } from '../../support/socket.ts';
import { pushedSchema, startModels } from './support.ts';

const sdl = `
  type Author @model { id: ID!  name: String }
  type Post @model { id: ID!  authorId: ID!  author: Author! @belongsTo(field: "authorId") }`;
const post = 'post { author { id } }';

const stores = [];
afterEach(() => Promise.all(stores.splice(0).map((assembled) => assembled.close())));

test.each([
  ['without extensions', {}],
  ['with a plugin', { extensions: { plugins: [{}] } }],
])('an error in a payload does not deny the write, %s', async (_, changes) => {
  stores.push(openOverMemory({ requestMs: 20_000 }));
  const { store } = stores.at(-1);
  const { ask, schemas } = await startModels({}, { store, ...changes });
  schemas.push('a', sdl);
  for (const model of pushedSchema(sdl).compiled.models)
    await store.createKeyspace({ tenant: 'a' }, model.name, keyspaceFor(model).settings);
  const outcomeOf = async (query) => {
    const { code, outcome } = (await ask('a', query)).errors[0].extensions;
    return `${code} ${outcome}`;
  };
  const create = `mutation { createPost(input: { id: "1", authorId: "x" }) { ${post} } }`;
  expect(await outcomeOf(create)).toBe('NOT_FOUND UNKNOWN');
  expect(await outcomeOf(create)).toBe('CONFLICT NONE');
  expect(await outcomeOf('{ post(id: "1") { author { id } } }')).toBe('NOT_FOUND NONE');
});

test('an event that an error has removed keeps its cursor', async () => {
  const { edge, put } = await startModels({ a: sdl });
  const query = `subscription { postChanged(id: "1") { ... on PostChanged { cursor ${post} } } }`;
  const stream = await fetch(`${edge.url}?query=${encodeURIComponent(query)}`, {
    headers: { accept: 'text/event-stream' },
  });
  await until(() => edge.memory.listeners() === 1);
  await put('a', 'Post', '1', { authorId: 7 });
  let text = '';
  for await (const chunk of stream.body) {
    text += Buffer.from(chunk).toString();
    if (/"errors".*\n/.test(text)) break;
  }
  expect(JSON.parse(/\{"errors".*/.exec(text)[0])).toMatchObject({
    data: null,
    extensions: { cursor: expect.any(String) },
  });
});
