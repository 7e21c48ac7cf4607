import { maxAliasesPlugin } from '@escape.tech/graphql-armor-max-aliases';
import { useRateLimiter } from '@envelop/rate-limiter';
import { useDeferStream } from '@graphql-yoga/plugin-defer-stream';
import { useDisableIntrospection } from '@graphql-yoga/plugin-disable-introspection';
import { useResponseCache } from '@graphql-yoga/plugin-response-cache';
import { afterEach, describe, expect, test } from '@jest/globals';
import { execute, extendSchema, GraphQLError, parse } from 'graphql';
import { capturedLog } from '../support/captured-log.ts';
import { authenticatorByName, bearer } from '../support/edge-users.ts';
import {
  defaultLimits,
  send,
  sendBody,
  startMemoryEdge,
  type MemoryEdge,
} from '../support/edge.ts';
import { connectSocket, until } from '../support/socket.ts';

let edge: MemoryEdge | undefined;
afterEach(async () => {
  await edge?.close();
  edge = undefined;
});

async function start(plugins, changes = {}) {
  edge = await startMemoryEdge({ extensions: { plugins }, ...changes });
  return edge;
}

/** Returns the first result of an operation over WebSocket. */
async function overSocket(query: string) {
  const socket = await connectSocket(edge!);
  socket.send({ id: '1', type: 'subscribe', payload: { query } });
  const { type, payload } = await socket.next();
  await socket.close();
  return type === 'error' ? { errors: payload } : payload;
}

const exact = '{"big":12345678901234567890,"price":1.10}';
const put = 'mutation ($v: JSON!) { put(keyspace: "demo", key: "k", value: $v) { writeId } }';
const get = '{ get(keyspace: "demo", key: "k") { entry { id current { value } } } }';

describe('published plugins', () => {
  test('a validation plugin applies over HTTP and WebSocket', async () => {
    await start([maxAliasesPlugin({ n: 1 })]);
    const query = '{ a: tenant { name } b: tenant { name } }';
    expect((await send(edge!, query)).errors?.[0]?.message).toContain('Aliases limit');
    expect((await overSocket(query)).errors[0].message).toContain('Aliases limit');
    expect((await send(edge!, '{ a: tenant { name } }')).errors).toBeUndefined();
  });

  test('introspection can be disabled over HTTP', async () => {
    await start([useDisableIntrospection()]);
    const query = '{ __schema { queryType { name } } }';
    expect((await send(edge!, query)).code).toBe('GRAPHQL_VALIDATION_FAILED');
    expect((await send(edge!, '{ __typename }')).errors).toBeUndefined();
  });

  test('a rate limiter counts by caller, also in a document with introspection', async () => {
    const configByField = [{ type: 'Query', field: 'caller', max: 1, window: '1h' }];
    const limiter = useRateLimiter({ identifyFn: ({ caller }) => caller.role, configByField });
    await start([limiter], { authenticator: authenticatorByName, mode: 'serve' });
    const ask = (role, more = '') =>
      send(edge!, `{ caller { role } ${more} }`, { headers: bearer(role) });
    expect((await ask('READER')).errors).toBeUndefined();
    expect((await ask('WRITER')).errors).toBeUndefined();
    const limited = await ask('READER', '__type(name: "Query") { name }');
    expect(limited.errors?.[0]?.message).toMatch(/too often|too many/i);
    expect(limited.text).not.toContain('"http"');
  });

  test('a response cache returns exact values, and only to authenticated callers', async () => {
    await start([useResponseCache({ session: (request) => request.headers.get('authorization') })]);
    await send(edge!, put, { variables: `{"v":${exact}}` });
    const first = await send(edge!, get);
    expect(first.text).toContain(`"value":${exact}`);
    await send(edge!, put, { variables: { v: 2 } });
    expect((await send(edge!, get)).text).toContain(`"value":${exact}`);
    expect((await send(edge!, get, { headers: bearer('unknown') })).status).toBe(401);
  });

  test('a plugin that replaces the schema works; @defer returns the whole result', async () => {
    await start([useDeferStream()]);
    const { data } = await send(edge!, '{ tenant { ... @defer { name } } }');
    expect(data).toEqual({ tenant: { name: 'demo' } });
  });
});

describe('a plugin', () => {
  test('that replaces the executor skips neither authorization nor exact JSON', async () => {
    const plugin = { onExecute: ({ setExecuteFn }) => setExecuteFn(execute) };
    await start([plugin], { authenticator: authenticatorByName });
    const as = (role) => ({ variables: `{"v":${exact}}`, headers: bearer(role) });
    expect((await send(edge!, put, as('READER'))).code).toBe('FORBIDDEN');
    await send(edge!, put, as('WRITER'));
    expect((await send(edge!, get, as('READER'))).text).toContain(exact);
  });

  test('that changes a JSON variable in place changes what is stored', async () => {
    const onParams = ({ params }) => void delete params.variables?.v?.secret;
    await start([{ onParams }]);
    await send(edge!, put, { variables: { v: { secret: 1, kept: 2 } } });
    expect((await send(edge!, get)).text).toContain('"value":{"kept":2}');
  });

  test('that copies and edits the variables keeps their digits, or the write is refused', async () => {
    const onRequestParseDone = ({ requestParserResult: params, setRequestParserResult }) =>
      setRequestParserResult({ ...params, variables: { v: { ...params.variables.v, by: '7' } } });
    await start([{ onRequestParse: () => ({ onRequestParseDone }) }]);
    await send(edge!, put, { variables: `{"v":${exact}}` });
    expect((await send(edge!, get)).text).toContain(`${exact.slice(0, -1)},"by":"7"}`);
    const variables = '{"v":{"a":12345678901234567890,"b":12345678901234567891}}';
    expect((await send(edge!, put, { variables })).code).toBe('BAD_USER_INPUT');
  });

  test('can set `log` and `metrics` in the context without affecting the gateway', async () => {
    const onContextBuilding = ({ extendContext }) => extendContext({ log: null, metrics: null });
    await start([{ onContextBuilding }]);
    expect((await send(edge!, get)).errors).toBeUndefined();
  });

  test('can supply the document of an id', async () => {
    const onParams = ({ params, setParams }) =>
      params.documentId === 'mine' && setParams({ ...params, query: '{ __typename }' });
    await start([{ onParams }]);
    expect((await sendBody(edge!, '{"documentId":"mine"}')).data).toEqual({ __typename: 'Query' });
    expect((await sendBody(edge!, '{"documentId":"other"}')).code).toBe('BAD_USER_INPUT');
  });

  test('recognizes a socket by a context without a request', async () => {
    const seen = [];
    await start([{ onContextBuilding: ({ context }) => void seen.push('request' in context) }]);
    await send(edge!, get);
    await overSocket(get);
    expect(seen).toEqual([true, false]);
  });

  test('can serve a path of its own, and read the body of a GraphQL request', async () => {
    const bodies: string[] = [];
    const onRequest = async ({ request, url, endResponse, fetchAPI }) => {
      bodies.push(await request.text());
      if (url.pathname === '/hook') endResponse(new fetchAPI.Response('received'));
    };
    await start([{ onRequest }]);
    const hook = await fetch(`${edge!.origin}/hook`, { method: 'POST', body: 'event' });
    expect(await hook.text()).toBe('received');
    expect((await send(edge!, '{ __typename }')).data).toEqual({ __typename: 'Query' });
    expect(bodies).toEqual(['event', expect.stringContaining('__typename')]);
    expect((await fetch(`${edge!.origin}/other`, { method: 'POST', body: 'x' })).status).toBe(404);
  });

  test('chooses the code and status with a GraphQLError', async () => {
    const extensions = { code: 'CLOSED', http: { status: 402 } };
    await start([{ onParams: () => Promise.reject(new GraphQLError('Pay.', { extensions })) }]);
    const { status, errors } = await send(edge!, get);
    expect(status).toBe(402);
    expect(errors).toEqual([
      { message: 'Pay.', extensions: { code: 'CLOSED', outcome: 'UNKNOWN', retryable: false } },
    ]);
  });

  const hooks = ['onRequest', 'onRequestParse', 'onParams', 'onParse', 'onValidate'];
  const laterHooks = ['onContextBuilding', 'onExecute', 'onResultProcess', 'onResponse'];
  test.each([...hooks, ...laterHooks])('that throws in %s has its error masked', async (hook) => {
    const { log, lines } = capturedLog();
    const fail = () => {
      throw new Error('secret');
    };
    const { admission } = await start([{ [hook]: fail }], { log });
    const { text, code, errors } = await send(edge!, get);
    expect(text).not.toContain('secret');
    expect(code).toBe('INTERNAL_SERVER_ERROR');
    expect(JSON.stringify(lines)).toContain(errors![0]!.extensions['errorId']);
    expect(JSON.stringify(await overSocket(get))).not.toContain('secret');
    await until(() => admission.budget.bytes === 0);
  });

  test('that adds a root field without a rule stops the startup', async () => {
    const added = parse('extend type Query { open: Int }');
    const onSchemaChange = ({ schema, replaceSchema }) => {
      if (!schema.getQueryType().getFields().open) replaceSchema(extendSchema(schema, added));
    };
    await expect(start([{ onSchemaChange }])).rejects.toThrow('open');
  });

  test('sees the events and the end of a subscription, and is disposed of at shutdown', async () => {
    const seen: string[] = [];
    const onSubscribeResult = () => ({
      onNext: () => void seen.push('next'),
      onEnd: () => void seen.push('end'),
    });
    const onDispose = () => void seen.push('dispose');
    await start([{ onSubscribe: () => ({ onSubscribeResult }), onDispose }]);
    await overSocket('subscription { changes(keyspace: "demo") { __typename } }');
    await until(() => seen.includes('end'));
    await edge!.close();
    expect(seen).toEqual(['next', 'end', 'dispose']);
  });
});

describe('a plugin that fails late', () => {
  const fail = () => {
    throw new GraphQLError('Rejected.');
  };
  const afterExecution = { onExecute: () => ({ onExecuteDone: fail }) };
  const write = 'mutation { put(keyspace: "demo", key: "k", value: 1) { writeId } }';
  const mayHaveRun = { outcome: 'UNKNOWN', retryable: false };

  test.each([
    ['onExecuteDone', afterExecution],
    ['onExecutionResult', { onExecutionResult: fail }],
    ['onResultProcess', { onResultProcess: ({ result }) => result.data && fail() }],
    ['onResponse', { onResponse: fail }],
  ])('in %s does not report that a mutation had no effect', async (_hook, plugin) => {
    await start([plugin]);
    expect((await send(edge!, write)).errors).toMatchObject([{ extensions: mayHaveRun }]);
  });

  test('reports the outcome of each operation, in a batch and over WebSocket', async () => {
    await start([afterExecution], { limits: { ...defaultLimits, operationsPerRequest: 3 } });
    const batch = JSON.stringify([{ query: 1 }, { query: write }, { query: get }]);
    const outcomeOf = ({ errors }) => errors[0].extensions.outcome;
    const results = JSON.parse((await sendBody(edge!, batch)).text);
    expect(results.map(outcomeOf)).toEqual(['NONE', 'UNKNOWN', 'NONE']);
    expect(outcomeOf(await overSocket(write))).toBe('UNKNOWN');
    expect(outcomeOf(await overSocket(get))).toBe('NONE');
  });

  test('with a timeout of its own produces an error', async () => {
    const onParams = () => Promise.reject(new DOMException('secret', 'TimeoutError'));
    await start([{ onParams }]);
    const { status, code } = await send(edge!, get);
    expect({ status, code }).toEqual({ status: 500, code: 'INTERNAL_SERVER_ERROR' });
  });

  test('does not leave a WebSocket subscription open', async () => {
    const { admission } = await start([{ onSubscribe: () => ({ onSubscribeResult: fail }) }]);
    const result = await overSocket('subscription { changes(keyspace: "demo") { __typename } }');
    expect(result.errors[0].message).toBe('Rejected.');
    await until(() => admission.budget.bytes === 0);
  });
});
