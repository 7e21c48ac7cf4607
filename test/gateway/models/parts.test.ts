import { afterEach, expect, jest, test } from '@jest/globals';
import { extendSchema, GraphQLError, GraphQLFloat, parse, print } from 'graphql';
import { startModels } from './support.ts';

const sdl = 'type Task @model { id: ID!  size: Float }';
const rows = { kind: 'rows', path: ['tasks'] };
const times = (length, make) => Array.from({ length }, (_, at) => make(at));

afterEach(() => void jest.restoreAllMocks());

/** Starts a gateway whose plugin notes each operation instead of running it. */
async function start(hooks = {}) {
  const seen = [];
  const note = ({ args }) => {
    seen.push(args);
    throw new GraphQLError('Seen.');
  };
  const plugins = [{ onExecute: note, onSubscribe: note, ...hooks }];
  const { schemas, connect } = await startModels({}, { extensions: { plugins } });
  schemas.push('a', sdl);
  const socket = await connect('a');
  const ask = async (query, quorate?) => {
    const request = { operationName: 'Page', extensions: { quorate, app: 'shop' } };
    return JSON.stringify((await socket.ask(query, request)).payload);
  };
  return { seen, schemas, ask };
}

test("a feed has the client's fields, operation name and own extensions", async () => {
  const { seen, schemas, ask } = await start();
  const query = 'query Page { tasks { nodes { id } } }';
  await ask(query);
  schemas.pushElsewhere('a', sdl.replace('size:', 'added: Int size:'));
  await ask(query, { records: true, catalog: { version: 2 }, follow: { parts: [rows] } });
  const { document, operationName, contextValue } = seen[1];
  expect(print(document)).toMatch(/^subscription.*added/s);
  expect([operationName, contextValue.params.extensions.app]).toEqual(['Page', 'shop']);
});

test("a query with a plugin's directive is followed", async () => {
  const { ask } = await start({
    onSchemaChange({ schema, replaceSchema }) {
      if (!schema.getDirective('traced'))
        replaceSchema(extendSchema(schema, parse('directive @traced on QUERY')));
    },
  });
  for (const quorate of [undefined, { read: [rows] }, { follow: { parts: [rows] } }])
    expect(await ask('query Page @traced { tasks { nodes { id } } }', quorate)).toContain('Seen.');
});

test('the fields that no part uses take no work', async () => {
  const { ask } = await start();
  const query = `query Page($first: Int) {
    tasks(first: $first) { nodes { id } }  other: tasks(where: { size: { eq: 1.5 } }) { totalCount }
  }`;
  await ask(query);
  const parseLiteral = jest.spyOn(GraphQLFloat, 'parseLiteral');
  const read = times(5, (first) => ({ ...rows, variables: { first } }));
  expect(await ask(query, { read })).toContain('Seen.');
  expect(parseLiteral).not.toHaveBeenCalled();
});

test("the fields of summaries count toward the parts' size", async () => {
  const { ask } = await start();
  const many = (text) => times(12, (at) => `a${at}: ${text}`).join(' ');
  const query = `query Page { tasks { ${many('aggregate { ...Sums }')} } }
    fragment Sums on TaskAggregate { ${many(`sum { ${many('size')} }`)} }`;
  const read = times(100, () => ({ ...rows, kind: 'summary' }));
  expect(await ask(query, { read })).toContain('summaries are too large');
});
