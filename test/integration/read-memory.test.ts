import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { send } from '../support/edge.ts';
import { startRealEdge } from '../support/real-edge.ts';
import { eventually } from '../support/store.ts';

/** One request may use 3.6 MB. The 40 values take more than that, and no request below selects them. */
const limits = { bodyBytes: 300_000, heldBytes: 1_200_000 };
const times = (count, make) => Array.from({ length: count }, (_, n) => make(n));
const text = 'x'.repeat(100_000);
const tags = times(1_001, (n) => n);

let edge;
const ask = (query, variables?) => send(edge, query, { variables });
async function must(query, variables?) {
  const { data, errors } = await ask(query, variables);
  expect(errors).toBeUndefined();
  return data;
}
const put = (keyspace, key, value) =>
  must(
    `mutation($v: JSON!) { put(keyspace: "${keyspace}", key: "${key}", value: $v) { writeId } }`,
    { v: value },
  );
const isIdle = () =>
  eventually(async () =>
    expect(await (await fetch(`${edge.origin}/metrics`)).text()).toMatch(/^quorate_held_bytes 0$/m),
  );

beforeAll(async () => {
  edge = await startRealEdge({ limits }, { shared: true });
  await must(`mutation {
    createKeyspace(input: { name: "large", minimumWriteLevel: LINEARIZABLE, defaultWriteLevel: LINEARIZABLE }) { name }
    createIndex(keyspace: "large", input: { name: "byTag", fields: ["/tags/*"] }) { name } }`);
  for (let n = 0; n < 40; n++) {
    await put('large', `k${n}`, { text, tags, n: 0 });
    await put('profiles', 'edited', `${text}${n}`);
  }
}, 120_000);
afterAll(() => edge.close());

const refs = (count) => times(count, (n) => ({ keyspace: 'large', key: `k${n}` }));

test.each([
  ['a snapshot', 'query($v: [KeyInput!]!) { snapshot(keys: $v) { entries { key } } }', refs],
  [
    'a hold',
    'query($v: [KeyInput!]!) { snapshot(keys: $v, hold: true) { entries { key } } }',
    refs,
  ],
  [
    'a transaction',
    'mutation($v: [TransactionWrite!]) { transact(writes: $v) { applied } }',
    (count) => refs(count).map((ref) => ({ put: { ...ref, value: { n: 1 } } })),
  ],
])('%s pays for the values that it reads', async (_, query, listOf) => {
  const { errors } = await ask(query, { v: listOf(40) });
  expect(errors[0].message).toMatch(/need too much memory/);
  expect(errors[0].extensions).toMatchObject({ code: 'LIMIT_EXCEEDED', outcome: 'NONE' });
  await isIdle();
  const { get } = await must(
    '{ get(keyspace: "large", key: "k0") { entry { current { value } } } }',
  );
  expect(get.entry.current.value.n).toBe(0);
  await must(query, { v: listOf(3) });
  await isIdle();
});

test('a transaction also pays for rewriting its values', async () => {
  const snapshot = 'query($v: [KeyInput!]!) { snapshot(keys: $v) { entries { key } } }';
  const keys = refs(40).slice(32);
  await must(snapshot, { v: keys });
  const { code } = await ask(
    'mutation($v: [TransactionWrite!]) { transact(writes: $v) { applied } }',
    {
      v: keys.map((ref) => ({ put: { ...ref, value: { n: 1 } } })),
    },
  );
  expect(code).toBe('LIMIT_EXCEEDED');
  await isIdle();
});

test.each([
  ['history', '{ history(keyspace: "profiles", key: "edited") { complete } }'],
  [
    'a query of an index with overflow entries',
    '{ find(keyspace: "large", index: "byTag", equal: [-1]) { nodes { key } } }',
  ],
])('%s pays for the values that it reads', async (_, query) => {
  await eventually(async () => expect((await ask(query)).code).toBe('LIMIT_EXCEEDED'));
  await isIdle();
});

test('a request that discards its values pays for one batch at a time', async () => {
  const keys = times(256, (n) => `k${n}`);
  for (let from = 0; from < keys.length; from += 8) {
    const items = keys.slice(from, from + 8).map((key) => ({ key, value: text.slice(75_000) }));
    await must(
      'mutation($items: [PutItem!]!) { putMany(keyspace: "demo", items: $items) { session } }',
      { items },
    );
  }
  const query =
    'query($keys: [String!]!) { getMany(keyspace: "demo", keys: $keys) { entries { key } } }';
  expect((await must(query, { keys })).getMany.entries).toHaveLength(keys.length);
  await isIdle();
  const withValues = query.replace('{ key }', '{ current { value } }');
  expect((await ask(withValues, { keys })).code).toBe('LIMIT_EXCEEDED');
  await isIdle();
  await must(withValues, { keys: keys.slice(0, 38) });
  await isIdle();
});

test('fields that fit only one at a time are too large together, and not worth a retry', async () => {
  const keys = JSON.stringify(times(20, (n) => `k${n}`));
  const field = (n) => `f${n}: getMany(keyspace: "large", keys: ${keys}) { entries { key } }`;
  const read = (count) =>
    send(edge, `{ ${times(count, field).join(' ')} }`, {
      headers: { 'cache-control': 'no-cache' },
    });
  expect((await read(1)).errors).toBeUndefined();
  await isIdle();
  const { errors } = await read(16);
  expect(errors[0].extensions).toMatchObject({ code: 'LIMIT_EXCEEDED', retryable: false });
  expect(errors[0].message).toMatch(/separate requests/);
  await isIdle();
});
