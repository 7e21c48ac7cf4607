import { describe, expect, test } from '@jest/globals';
import { GraphQLError } from 'graphql';
import { StoreError } from '../../../src/base/errors.ts';
import { useExtendedEdge } from './extended-edge.ts';

const overloaded = () => new StoreError('OVERLOADED', 'Busy.', { retryAfterMs: 5, writeId: 'w' });

/** Has the shape of the class in another copy of graphql. */
class ForeignError extends Error {
  extensions = { code: 'OUT_OF_STOCK' };
  [Symbol.toStringTag] = 'GraphQLError';
}

let failure;
const fail = () => failure();
const thrown = (create) => () => {
  throw create();
};
const fields = `
  fail: Int @access(role: READER)
  order: Order @access(role: READER)`;
const typeDefs = `
  type Order { fail: Int, method: Int, items: [Int], margin: Int @access(role: ADMIN), count: Int, json: JSON }
  type Query { ${fields} }
  type Mutation { ${fields} }`;
const order = () => ({ method: fail, count: 'many', json: { a: new Map() } });
const resolvers = {
  Query: { fail, order },
  Mutation: { fail, order },
  Order: { fail, items: () => [1, Promise.resolve().then(fail)] },
};
const { call, lines } = useExtendedEdge({ typeDefs, resolvers });
const errorOf = async (query, caller = 'WRITER') => (await call(caller, query)).errors[0];
const mayHaveRun = { outcome: 'UNKNOWN', retryable: false };

describe('a custom mutation that has started does not invite a retry', () => {
  describe.each([
    ['a thrown StoreError', thrown(overloaded)],
    ['a returned StoreError', overloaded],
    ['a StoreError as a cause', thrown(() => new Error('x', { cause: overloaded() }))],
    [
      'a GraphQLError with a retryable code',
      thrown(
        () =>
          new GraphQLError('x', {
            extensions: { code: 'OVERLOADED' },
            originalError: overloaded(),
          }),
      ),
    ],
  ])('%s', (_name, produce) => {
    test.each(['fail', 'order { fail }', 'order { method }', 'order { items }'])(
      'in %s',
      async (selection) => {
        failure = produce;
        const reply = await call('WRITER', `mutation { ${selection} }`);
        expect(reply.errors[0].extensions).toEqual({ code: 'OVERLOADED', ...mayHaveRun });
        expect(reply.headers.get('retry-after')).toBeNull();
        const control = await errorOf(`{ ${selection} }`);
        expect(control.extensions).toMatchObject({ code: 'OVERLOADED', retryable: true });
      },
    );
  });

  test.each(['margin', 'count', 'json'])('a failure to complete the field %s', async (field) => {
    expect((await errorOf(`mutation { order { ${field} } }`)).extensions).toMatchObject(mayHaveRun);
  });

  test("the resolver's own GraphQLError can say that nothing happened", async () => {
    const extensions = { code: 'TRY_LATER', outcome: 'NONE', retryable: true };
    failure = thrown(() => new GraphQLError('Later.', { extensions }));
    expect(await errorOf('mutation { fail }')).toMatchObject({ message: 'Later.', extensions });
  });

  test('a refusal before the resolver starts has no effect', async () => {
    const { extensions } = await errorOf('mutation { fail }', 'ada');
    expect(extensions).toMatchObject({ code: 'FORBIDDEN', outcome: 'NONE' });
  });
});

describe('only deliberate errors are public', () => {
  test.each([
    ['EXTENSION_ERROR', () => new GraphQLError('Sold out.')],
    ['OUT_OF_STOCK', () => new ForeignError('Sold out.')],
  ])('a GraphQLError is sent as %s', async (code, create) => {
    failure = thrown(create);
    expect(await errorOf('mutation { fail }')).toMatchObject({
      message: 'Sold out.',
      path: ['fail'],
      extensions: { code, ...mayHaveRun },
    });
  });

  test.each([
    ['an Error', () => new Error('private')],
    ['a string', () => 'private'],
    [
      "another service's error",
      () =>
        Object.assign(new Error('private'), { extensions: { code: 'OVERLOADED' }, path: ['x'] }),
    ],
  ])('%s is masked and logged', async (_name, create) => {
    failure = thrown(create);
    const error = await errorOf('mutation { fail }');
    expect(error.extensions).toMatchObject({ code: 'INTERNAL_SERVER_ERROR', ...mayHaveRun });
    expect(JSON.stringify(error)).not.toContain('private');
    const line = lines.find(({ errorId }) => errorId === error.extensions.errorId);
    expect(JSON.stringify(line)).toContain('private');
  });

  test('a result that is not JSON is masked, and the log names the member', async () => {
    const { extensions } = await errorOf('{ order { json } }');
    expect(extensions.code).toBe('INTERNAL_SERVER_ERROR');
    expect(JSON.stringify(lines.at(-1))).toContain('result.a');
  });
});
