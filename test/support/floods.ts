/** A real gateway with a 256 MB heap, and bursts of requests that are within every limit but too much for it. */
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { WebSocket } from 'ws';
import { startTestCluster } from './cluster.ts';
import { addresses, send } from './edge.ts';
import { Quorate } from './quorate.ts';

const tokens = {
  flooding: 'the-token-of-the-flooding-tenant',
  other: 'the-token-of-another-tenant',
};
const times = (count, make) => Array.from({ length: count }, (_, n) => make(n));

/** Starts three replicas and the gateway. `ask` sends a request, by default for the tenant that floods. */
export async function startSmallGateway({ nodeOptions = '', timeouts = {} } = {}) {
  const cluster = await startTestCluster();
  const quorate = new Quorate();
  const apiKeys = Object.entries(tokens).map(([tenant, token]) => ({
    secretHash: hash('sha256', token),
    tenant,
    role: 'ADMIN',
  }));
  const file = quorate.configure('quorate.json', {
    replicas: cluster.replicas.map(({ id, url }) => ({ id, url })),
    signingKeys: ['the key that signs what this test is given'],
    listen: { port: 0, host: '127.0.0.1' },
    auth: { apiKeys },
    timeouts,
  });
  const NODE_OPTIONS = `--max-old-space-size=256 ${nodeOptions}`;
  const program = quorate.run(['serve', '--config', file], { NODE_OPTIONS });
  const [, port] = await program.waitForOutput(/ready at http:\/\/[^:]+:(\d+)/, 120_000);
  const edge = addresses(Number(port));
  const headersOf = (tenant = 'flooding') => ({ authorization: `Bearer ${tokens[tenant]}` });
  const ask = (query, variables?, tenant?) =>
    send(edge, query, { variables, headers: headersOf(tenant) });
  const close = async () => {
    await quorate.close();
    await cluster.stop();
  };
  return { program, edge, headersOf, ask, close };
}

const records = 200;

/** Stores 200 records of 240 KB. */
export async function prepareFloods({ ask }) {
  const must = async (query, variables?) => {
    const { errors } = await ask(query, variables);
    if (errors) throw new Error(errors[0].message);
  };
  const sdl = 'type Large @model(minimumWriteLevel: LINEARIZABLE) { id: ID! n: Int text: String }';
  await must('mutation($sdl: String!) { pushSchema(sdl: $sdl) { version } }', { sdl });
  await must('mutation { createKeyspace(input: { name: "wide", conflicts: MERGE }) { name } }');
  for (let n = 0; n < records; n++)
    await must(
      `mutation($v: JSON!) { put(keyspace: "Large", key: "k${n}", value: $v, timeoutMs: 30000) { writeId } }`,
      { v: { text: 'x'.repeat(240_000) } },
    );
}

const keys = (part, count) => times(count, (n) => `k${(part * count + n) % records}`);
const refs = (part, count) => keys(part, count).map((key) => ({ keyspace: 'Large', key }));
const changes = [{ set: { path: '/n', value: 1 } }];
const transaction = (part, count) => [
  'mutation($v: [TransactionWrite!]) { transact(writes: $v) { applied } }',
  { v: refs(part, count).map((ref) => ({ update: { ...ref, changes } })) },
];
const snapshot = (part, hold) => [
  `query($v: [KeyInput!]!) { snapshot(keys: $v, hold: ${hold}) { entries { key } } }`,
  { v: refs(part, 100) },
];
const wide = Object.fromEntries(times(20_000, (n) => [`m${n}`, 1]));
const largeRequests = [
  ...times(6, (n) => transaction(n, 100)),
  ...times(20, (n) => transaction(n, 10)),
  ...times(6, (n) => snapshot(n, true)),
  ...times(20, (n) => snapshot(n, false)),
  ...times(200, (n) => [`mutation { updateLarge(id: "k${n}", input: { n: 2 }) { id } }`]),
  ...times(400, (n) => [`{ large(id: "k${n % records}") { text } }`]),
  ...times(60, (n) => [`{ larges(first: ${50 + n}) { nodes { text } } }`]),
  ...times(60, (n) => [
    'query($v: [String!]!) { getMany(keyspace: "Large", keys: $v) { entries { key } } }',
    { v: keys(n, 100) },
  ]),
  ...times(4, (n) => [
    `mutation($v: JSON!) { put(keyspace: "wide", key: "k${n}", value: $v) { writeId } }`,
    { v: wide },
  ]),
];

/** Sends the requests three times, each time starting with another kind. */
async function sendLarge({ ask }) {
  const replies = [];
  for (const first of [0, 52, 652]) {
    const burst = [...largeRequests.slice(first), ...largeRequests.slice(0, first)];
    replies.push(...(await Promise.all(burst.map((request) => ask(...request)))));
  }
  return replies.map(({ code = 'OK' }) => code);
}

const codeIn = (text) => /"code":"(\w+)"/.exec(text)?.[1] ?? 'OK';
const [connections, requestsEach] = [50, 100];

/** Pipelining makes the requests arrive together, as they would on 5,000 connections. */
async function sendPipelined({ edge, headersOf }, queryOf) {
  const { hostname, port } = new URL(edge.url);
  const requestOf = (query, isLast) => {
    const body = JSON.stringify({ query });
    const headers = {
      ...headersOf(),
      host: hostname,
      connection: isLast ? 'close' : 'keep-alive',
      'content-type': 'application/json',
      'content-length': body.length,
    };
    const lines = Object.entries(headers).map((header) => `${header.join(': ')}\r\n`);
    return `POST /graphql HTTP/1.1\r\n${lines.join('')}\r\n${body}`;
  };
  const sockets = times(connections, () => connect(Number(port), hostname));
  await Promise.all(sockets.map((socket) => once(socket, 'connect')));
  const answers = sockets.map(async (socket, at) => {
    let text = '';
    socket.on('data', (chunk) => (text += chunk)).on('error', () => undefined);
    const queries = times(requestsEach, (n) => queryOf(at * requestsEach + n));
    socket.write(queries.map((query, n) => requestOf(query, n === requestsEach - 1)).join(''));
    await new Promise((resolve) => socket.once('close', resolve));
    return text.split('HTTP/1.1 ').slice(1).map(codeIn);
  });
  return (await Promise.all(answers)).flat();
}

async function sendMessages({ edge, headersOf }, queryOf) {
  const opening = times(connections, async () => {
    const socket = new WebSocket(edge.socketUrl, 'graphql-transport-ws');
    await once(socket, 'open');
    socket.send(JSON.stringify({ type: 'connection_init', payload: headersOf() }));
    await once(socket, 'message');
    return socket;
  });
  const answers = (await Promise.all(opening)).map(async (socket, at) => {
    const codes = [];
    socket.on('message', (data) => {
      if (JSON.parse(data).type !== 'complete') codes.push(codeIn(String(data)));
      if (codes.length === requestsEach) socket.close();
    });
    for (let n = 0; n < requestsEach; n++) {
      const payload = { query: queryOf(at * requestsEach + n) };
      socket.send(JSON.stringify({ id: String(n), type: 'subscribe', payload }));
    }
    await once(socket, 'close');
    return codes;
  });
  return (await Promise.all(answers)).flat();
}

/** Each subscription reads the changes of the last seconds from every replica. */
async function subscribeAfterWrites({ edge, headersOf, ask }) {
  for (let n = 0; n < 20; n++)
    await ask(`mutation { updateLarge(id: "k${n}", input: { n: 4 }) { id } }`);
  const query = 'subscription { changes(keyspace: "Large") { __typename } }';
  const headers = {
    ...headersOf(),
    accept: 'text/event-stream',
    'content-type': 'application/json',
  };
  const done = new AbortController();
  const opening = times(100, () =>
    fetch(edge.url, {
      method: 'POST',
      headers,
      body: JSON.stringify({ query }),
      signal: done.signal,
    }),
  );
  const responses = await Promise.all(opening);
  const firstEvents = responses.map(async ({ body }) => {
    let text = '';
    for await (const chunk of body) if ((text += Buffer.from(chunk)).includes('data')) break;
    return codeIn(text);
  });
  const all = Promise.all(firstEvents).finally(() => done.abort());
  const write =
    'mutation { put(keyspace: "Large", key: "small", value: {}, overwrite: true) { writeId } }';
  while (!done.signal.aborted) await Promise.race([all, ask(write).then(() => sleep(500))]);
  return all;
}

/** Each flood resolves to the code of every response. */
export const floods = {
  'reads and writes of 240 KB values': sendLarge,
  'new subscriptions to such values': subscribeAfterWrites,
  'new documents': (gateway) => sendPipelined(gateway, (n) => `{ large(id: "a${n}") { n } }`),
  'invalid documents': (gateway) => sendPipelined(gateway, (n) => `{ large(id: "b${n}") { m } }`),
  'new documents over WebSocket': (gateway) =>
    sendMessages(gateway, (n) => `{ large(id: "c${n}") { n } }`),
};
