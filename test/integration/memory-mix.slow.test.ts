import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { getIntrospectionQuery } from 'graphql';
import { floods, prepareFloods, startSmallGateway } from '../support/floods.ts';
import { eventually } from '../support/store.ts';

/** Runs the real program with a 256 MB heap against requests that are cheap to send and large to answer. */
const times = (count, make) => Array.from({ length: count }, (_, n) => make(n));
const aliases = (count, field) => times(count, (n) => `a${n}: ${field}`).join(' ');
const fields = (count) => times(count, (n) => `f${n}: Int`).join(' ');
const sdl = `
  type Part { ${fields(100)} }
  type Order @model { id: ID! total: Int sizes: [Int!] parts: [Part!] }
  ${times(20, (n) => `type Other${n}x @model { id: ID! ${fields(100)} }`).join('\n')}`;
const orders = 300;
const timeoutMs = 'timeoutMs: 30000';

let gateway;
beforeEach(async () => {
  gateway = await startSmallGateway({ timeouts: { requestMs: 30_000 } });
}, 180_000);
afterEach(() => gateway.close());

test('a gateway with a small heap answers or refuses a mix of large requests, and stays up', async () => {
  const { ask, program } = gateway;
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

test('it survives floods, and then serves large requests again', async () => {
  await prepareFloods(gateway);
  const failures = ['CONTENDED', 'WRITE_UNCERTAIN', 'GRAPHQL_VALIDATION_FAILED'];
  for (const flood of Object.values(floods)) {
    const codes = [...new Set(await flood(gateway))];
    expect(['OK', 'OVERLOADED', 'LIMIT_EXCEEDED', ...failures]).toEqual(
      expect.arrayContaining(codes),
    );
  }
  const changes = [{ set: { path: '/n', value: 3 } }];
  const writes = times(12, (n) => ({ update: { keyspace: 'Large', key: `k${n}`, changes } }));
  const query = 'mutation($writes: [TransactionWrite!]) { transact(writes: $writes) { applied } }';
  await eventually(async () => {
    const replies = await Promise.all([
      gateway.ask(query, { writes }),
      gateway.ask('{ larges(first: 10) { nodes { text } } }'),
    ]);
    expect(replies.map(({ errors }) => errors)).toEqual([undefined, undefined]);
  });
}, 300_000);
