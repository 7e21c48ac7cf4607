import { hash } from 'node:crypto';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { getIntrospectionQuery } from 'graphql';
import { startTestCluster } from '../support/cluster.ts';
import { addresses, send } from '../support/edge.ts';
import { Quorate } from '../support/quorate.ts';

/** Runs the real program with a 256 MB heap against requests that are cheap to send and large to answer. */
const heap = { NODE_OPTIONS: '--max-old-space-size=256' };
const times = (count, make) => Array.from({ length: count }, (_, n) => make(n));
const aliases = (count, field) => times(count, (n) => `a${n}: ${field}`).join(' ');
const fields = (count) => times(count, (n) => `f${n}: Int`).join(' ');
const sdl = `
  type Part { ${fields(100)} }
  type Order @model { id: ID! total: Int sizes: [Int!] parts: [Part!] }
  ${times(20, (n) => `type Other${n}x @model { id: ID! ${fields(100)} }`).join('\n')}`;
const orders = 300;
const token = 'the-token-of-this-test-and-of-no-other';
const secretHash = hash('sha256', token);
const timeoutMs = 'timeoutMs: 30000';

let cluster;
let quorate;
beforeAll(async () => {
  cluster = await startTestCluster();
  quorate = new Quorate();
});
afterAll(async () => {
  await quorate.close();
  await cluster.stop();
});

test('a gateway with a small heap answers or refuses a mix of large requests, and stays up', async () => {
  const file = quorate.configure('quorate.json', {
    replicas: cluster.replicas.map(({ id, url }) => ({ id, url })),
    signingKeys: ['the key that signs what this test is given'],
    listen: { port: 0, host: '127.0.0.1' },
    auth: { apiKeys: [{ secretHash, tenant: 't', role: 'ADMIN' }] },
    timeouts: { requestMs: 30_000 },
  });
  const program = quorate.run(['serve', '--config', file], heap);
  const [, port] = await program.waitForOutput(/ready at http:\/\/[^:]+:(\d+)/, 120_000);
  const headers = { authorization: `Bearer ${token}` };
  const ask = (query, variables?) => send(addresses(Number(port)), query, { variables, headers });
  const put = async (items) => {
    const query = `mutation($items: [PutItem!]!) {
      putMany(keyspace: "Order", items: $items, ${timeoutMs}) { results { error { message } } } }`;
    const { data } = await ask(query, { items });
    expect(data.putMany.results.filter(({ error }) => error)).toEqual([]);
  };
  const pushed = await ask('mutation($sdl: String!) { pushSchema(sdl: $sdl) { version } }', {
    sdl,
  });
  expect(pushed.errors).toBeUndefined();
  const parts = times(1_000, () => ({ f1: 1 }));
  for (let from = 0; from < orders; from += 50)
    await put(times(50, (n) => ({ key: `o${from + n}`, value: { total: from + n, parts } })));
  await put([
    { key: 'sizes', value: { sizes: times(100_000, () => 1) } },
    { key: 'parts', value: { parts: times(50_000, () => ({})) } },
  ]);

  const lastPage = `{ orders(orderBy: [{ total: DESC }], offset: ${orders - 1}, first: 1) { nodes { id } } }`;
  const mix = [
    [lastPage],
    [getIntrospectionQuery()],
    [`{ order(id: "sizes") { ${aliases(200, 'sizes')} } }`],
    [`{ order(id: "parts") @include(if: true) { parts { ${aliases(200, 'f1')} } } }`],
    [
      `mutation($v: JSON!) { put(keyspace: "Order", key: "v", value: [${times(400, () => '$v')}]) { writeId } }`,
      { v: 'x'.repeat(500_000) },
    ],
  ];
  const replies = await Promise.all(
    times(4, () => mix.map(([query, variables]) => ask(query, variables))).flat(),
  );
  const codes = new Set(replies.flatMap(({ code }) => code ?? []));
  expect([...codes].filter((code) => code !== 'OVERLOADED')).toEqual(['LIMIT_EXCEEDED']);
  expect((await ask(lastPage)).data).toEqual({ orders: { nodes: [{ id: 'o0' }] } });
  expect((await ask(getIntrospectionQuery())).errors).toBeUndefined();
  program.child.kill('SIGTERM');
  expect(await program.ended).toBe(0);
}, 300_000);
