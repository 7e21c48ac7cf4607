import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { AssembledStore } from '../../src/app/assembly/store.ts';
import { send, startMemoryEdge, type MemoryEdge } from '../support/edge.ts';
import { openOverMemory } from '../support/over-memory.ts';
import { connectSocket } from '../support/socket.ts';

let assembled: AssembledStore;
let edges: Readonly<Record<'fast lane' | 'slow lane', MemoryEdge>>;
beforeAll(async () => {
  assembled = openOverMemory({ requestMs: 5_000 });
  const { store } = assembled;
  edges = {
    'fast lane': await startMemoryEdge({ store, fastLane: true }),
    'slow lane': await startMemoryEdge({ store, fastLane: false }),
  };
  await send(edges['fast lane'], 'mutation { createKeyspace(input: { name: "demo" }) { id } }');
});
afterAll(async () => {
  for (const edge of Object.values(edges)) await edge.close();
  await assembled.close();
});

describe.each(['fast lane', 'slow lane'] as const)('in the %s', (lane) => {
  const ask = (query: string, variables?: string) =>
    send(edges[lane], query, { ...(variables && { variables }) });

  test('compareAndSet compares numbers by value and preserves their text', async () => {
    const key = `number of the ${lane}`;
    await ask(`mutation { put(keyspace: "demo", key: "${key}", value: 10.0) { writeId } }`);
    const set =
      'mutation($k: String!, $e: Expectation!, $v: JSON) { compareAndSet(keyspace: "demo", key: $k, expect: $e, value: $v) { applied entry { current { value } } } }';
    const steps = [
      ['10', '1.50e400', true],
      ['1.5e401', '0', false],
      ['15e399', '-0', true],
      ['0', '9007199254740993', true],
      ['9007199254740992', '0', false],
      ['9007199254740993.0', '2', true],
    ] as const;
    let stored = '10.0';
    for (const [expected, value, applied] of steps) {
      const variables = `{"k":"${key}","e":{"value":${expected}},"v":${value}}`;
      if (applied) stored = value;
      expect((await ask(set, variables)).text).toBe(
        `{"data":{"compareAndSet":{"applied":${applied},"entry":{"current":{"value":${stored}}}}}}`,
      );
    }
  });

  test('an item without a key gets a short error that names the field', async () => {
    const put =
      'mutation($i: [PutItem!]!) { putMany(keyspace: "demo", items: $i) { results { key } } }';
    const long = JSON.stringify('x'.repeat(500_000));
    const { code, errors, text } = await ask(put, `{"i":[{"value":${long}}]}`);
    expect(code).toBe('BAD_USER_INPUT');
    expect(errors?.[0]?.message).toContain('Field "key" of required type "String!"');
    expect(text.length).toBeLessThan(2_000);
  });

  test('an invalid value gets a short error regardless of its length', async () => {
    const get = 'query($k: Int!) { range(keyspace: "demo", first: $k) { session } }';
    const { code, text } = await ask(get, `{"k":"${'x'.repeat(500_000)}"}`);
    expect(code).toBe('BAD_USER_INPUT');
    expect(text.length).toBeLessThan(2_000);
  });

  test('empty requests return empty results', async () => {
    await ask('mutation { put(keyspace: "demo", key: "page", value: 1) { writeId } }');
    const page =
      'prefix: "page") { nodes { key } pageInfo { hasNextPage hasPreviousPage endCursor } }';
    const none = await ask(`{
      getMany(keyspace: "demo", keys: []) { entries { key } receipt { answered replicas { replica } } }
      first: range(keyspace: "demo", first: 0, ${page}
      last: range(keyspace: "demo", last: 0, ${page}
    }`);
    expect(none.errors).toBeUndefined();
    expect(none.data).toEqual({
      getMany: { entries: [], receipt: { answered: 0, replicas: [] } },
      first: {
        nodes: [],
        pageInfo: { hasNextPage: true, hasPreviousPage: false, endCursor: null },
      },
      last: { nodes: [], pageInfo: { hasNextPage: false, hasPreviousPage: true, endCursor: null } },
    });
    const put = 'mutation { putMany(keyspace: "demo", items: []) { results { key } } }';
    expect((await ask(put)).data).toEqual({ putMany: { results: [] } });
  });

  test('a DateTime requires an offset and is normalized to UTC', async () => {
    await ask('mutation { createTenant(input: { name: "timely" }) { id } }');
    const create = (at: string) =>
      `mutation { createApiKey(tenant: "timely", role: READER, expiresAt: "${at}") { apiKey { expiresAt } } }`;
    for (const at of ['2100-01-31T00:00:00', '2100-02-30T00:00:00Z'])
      expect((await ask(create(at))).text).toContain('DateTime must be');
    expect((await ask(create('2100-01-31T00:00:00+02:00'))).text).toContain(
      '"expiresAt":"2100-01-30T22:00:00.000Z"',
    );
  });
});

test('a subscription whose only field is skipped is BAD_USER_INPUT', async () => {
  const edge = edges['fast lane'];
  const documents = [
    'subscription { changes(keyspace: "demo") @skip(if: true) { __typename } }',
    'subscription { ... @include(if: false) { changes(keyspace: "demo") { __typename } } }',
  ];
  const socket = await connectSocket(edge);
  for (const [nth, query] of documents.entries()) {
    const headers = { accept: 'text/event-stream' };
    expect((await send(edge, query, { headers })).text).toMatch(
      /must select a field.*BAD_USER_INPUT/,
    );
    socket.send({ id: `${nth}`, type: 'subscribe', payload: { query } });
    expect((await socket.next()).text).toMatch(/must select a field.*BAD_USER_INPUT/);
    expect((await socket.next()).type).toBe('complete');
  }
  const kept = documents[1]!.replace('false', 'true');
  socket.send({ id: 'kept', type: 'subscribe', payload: { query: kept } });
  expect((await socket.next()).text).toContain('FeedBookmark');
  await socket.close();
});
