import { isDeepStrictEqual } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { serverAudits } from 'graphql-http';
import { send, type Edge, type Reply } from '../support/edge.ts';
import { startRealEdge, type RealEdge } from '../support/real-edge.ts';
import { connectSocket } from '../support/socket.ts';

let edge: RealEdge;
let other: Edge;
beforeAll(async () => {
  edge = await startRealEdge({}, { shared: true });
  other = await edge.another();
});
afterAll(() => edge.close());

const entry =
  'entry { id key current { revision exists value inConflict context siblings { value dot } } }';
const receipt =
  'receipt { level replicationFactor required answered overlapping replicas { replica role status } }';
const get = `query($k: String!, $l: ConsistencyLevel) { get(keyspace: "demo", key: $k, consistency: $l) { ${entry} ${receipt} } }`;
const put = `mutation($k: String!, $v: JSON!, $c: CausalContext) { put(keyspace: "demo", key: $k, value: $v, context: $c) { writeId ${entry} ${receipt} } }`;

interface Current {
  readonly value: unknown;
  readonly inConflict: boolean;
  readonly exists: boolean;
  readonly context: string;
  readonly revision: string;
  readonly siblings: readonly { readonly value: unknown }[];
}
const currentOf = ({ data }: Reply, field: 'get' | 'put'): Current =>
  (data as never as Record<string, { entry: { current: Current } }>)[field]?.entry
    .current as Current;

// Audit 86EE is outdated; see test/graphql/edge-audits.test.ts.
test('passes the GraphQL over HTTP audits on real replicas', async () => {
  const results = await Promise.all(
    serverAudits({ url: edge.url, fetchFn: fetch }).map((audit) => audit.fn()),
  );
  expect(results).toHaveLength(61);
  const others = results.filter(({ status }) => status !== 'ok').map(({ id }) => id);
  expect(others).toEqual(['86EE']);
});

test('puts without a context conflict, and a put with the context resolves it on any gateway', async () => {
  const variables = { k: 'conflict' };
  await send(edge, put, { variables: { ...variables, v: 'a' } });
  const second = currentOf(await send(other, put, { variables: { ...variables, v: 'b' } }), 'put');
  expect([second.inConflict, second.value, second.siblings.map(({ value }) => value)]).toEqual([
    true,
    null,
    ['b', 'a'],
  ]);
  const resolved = currentOf(
    await send(edge, put, { variables: { ...variables, v: 'c', c: second.context } }),
    'put',
  );
  expect([resolved.inConflict, resolved.value]).toEqual([false, 'c']);
  expect(resolved.revision > second.revision).toBe(true);
  expect(
    currentOf(await send(other, get, { variables: { ...variables, l: 'ALL' } }), 'get').value,
  ).toBe('c');
});

test('a feed of a MERGE keyspace delivers merged documents and resumes on another gateway', async () => {
  const create = 'mutation { createKeyspace(input: { name: "lists", conflicts: MERGE }) { name } }';
  expect((await send(edge, create)).errors).toBeUndefined();
  const update = (at: Edge, ...changes: object[]) =>
    send(
      at,
      'mutation($c: [DocumentChange!]!) { update(keyspace: "lists", key: "k", changes: $c) { writeId } }',
      { variables: { c: changes } },
    );
  const set = (path: string, value: unknown) => ({ set: { path, value } });
  const query = `subscription($after: Cursor) { changes(keyspace: "lists", key: "k", after: $after) {
    ... on FeedBookmark { cursor }
    ... on EntryChanged { cursor entry { current { value inConflict } } } } }`;
  interface Event {
    readonly cursor: string;
    readonly entry?: { readonly current: { value: Record<string, unknown>; inConflict: boolean } };
  }
  /** Collects events until the document equals `last`. */
  const follow = async (at: Edge, after: string | null, write: () => unknown, last: object) => {
    const socket = await connectSocket(at);
    socket.send({ id: '1', type: 'subscribe', payload: { query, variables: { after } } });
    const events: Event[] = [];
    let isWritten = false;
    // Ignore key order, which depends on the order in which concurrent writes arrive.
    while (!isDeepStrictEqual(events.at(-1)?.entry?.current.value, last)) {
      const { text } = await socket.next();
      events.push(
        (JSON.parse(text) as { payload: { data: { changes: Event } } }).payload.data.changes,
      );
      if (!isWritten) await write();
      isWritten = true;
    }
    await socket.close();
    return events;
  };
  const both = { bread: 1, eggs: 6, likes: 2 };
  const like = { increment: { path: '/likes' } };
  const write = () =>
    Promise.all([update(edge, set('/bread', 1), like), update(other, set('/eggs', 6), like)]);
  const events = await follow(other, null, write, both);
  await update(edge, { unset: { path: '/eggs' } });
  const later = await follow(edge, events.at(-1)!.cursor, () => update(other, like), {
    bread: 1,
    likes: 3,
  });
  const changes = [...events, ...later].flatMap(({ entry }) => entry?.current ?? []);
  expect(changes.every(({ inConflict }) => !inConflict)).toBe(true);
  // Changes from before the cursor are not delivered again.
  const values = later.flatMap(({ entry }) => entry?.current.value ?? []);
  expect(values.every(({ eggs }) => eggs === undefined)).toBe(true);
});

test('values round-trip verbatim through Postgres', async () => {
  const texts = [
    '9007199254740993',
    '1e400',
    '-0',
    '1.0',
    '{"b":1,"a":2,"b":3}',
    '"\\u0000\\ud800"',
    '{"__proto__":{}}',
    '[ 1 , 2 ]',
  ];
  for (const [index, text] of texts.entries()) {
    const written = await send(edge, put, { variables: `{"k":"exact${index}","v":${text}}` });
    expect(written.errors).toBeUndefined();
    const read = await send(other, get, { variables: { k: `exact${index}`, l: 'QUORUM' } });
    expect(read.text).toContain(`"value":${text},"inConflict"`);
  }
});

interface PageInfo {
  readonly hasNextPage: boolean;
  readonly hasPreviousPage: boolean;
  readonly startCursor: string;
  readonly endCursor: string;
}

describe('unusual inputs', () => {
  const codeOf = async (k: string, v = '1'): Promise<unknown> =>
    (await send(edge, put, { variables: `{"k":${JSON.stringify(k)},"v":${v}}` })).code;

  test('empty, oversized, NUL and lone-surrogate keys are rejected; other keys stay distinct', async () => {
    for (const key of ['', 'k'.repeat(1025), 'é'.repeat(513), 'a\0b', 'a\ud800'])
      expect(await codeOf(key)).toBe('BAD_USER_INPUT');
    const keys = [
      'k'.repeat(1024),
      'caf\u00e9',
      'cafe\u0301',
      '%',
      '_',
      '\\',
      '__proto__',
      'constructor',
      'then',
      'toString',
      ' ',
      '💾',
    ];
    for (const key of keys)
      expect([key, await codeOf(key, JSON.stringify(key))]).toEqual([key, undefined]);
    for (const key of keys)
      expect(currentOf(await send(edge, get, { variables: { k: key } }), 'get').value).toBe(key);
  });

  test('the value size limit is exact', async () => {
    const limit = 262_144;
    expect(await codeOf('size', `"${'x'.repeat(limit - 2)}"`)).toBeUndefined();
    expect(await codeOf('size', `"${'x'.repeat(limit - 1)}"`)).toBe('BAD_USER_INPUT');
  });

  test('foreign, truncated, altered and forged contexts are rejected', async () => {
    const { context } = currentOf(
      await send(edge, put, { variables: { k: 'opaque', v: 1 } }),
      'put',
    );
    const flipped = context.replace(/.$/, (last) => (last === 'A' ? 'B' : 'A'));
    const wrong = [context.slice(1), context.slice(0, -4), flipped, '', 'x', 'x'.repeat(100_000)];
    for (const c of wrong)
      expect((await send(edge, put, { variables: { k: 'opaque', v: 2, c } })).code).toBe(
        'BAD_USER_INPUT',
      );
    expect((await send(edge, put, { variables: { k: 'another', v: 2, c: context } })).code).toBe(
      'BAD_USER_INPUT',
    );
    expect(currentOf(await send(edge, get, { variables: { k: 'opaque' } }), 'get').value).toBe(1);
  });

  test('an unknown keyspace and an impossible replica count get their error codes', async () => {
    expect(
      (await send(edge, get.replace('"demo"', '"nothing"'), { variables: { k: 'a' } })).code,
    ).toBe('KEYSPACE_NOT_FOUND');
    expect(
      (await send(edge, '{ get(keyspace: "demo", key: "a", replicas: 9) { session } }')).code,
    ).toBe('BAD_USER_INPUT');
  });
});

test('paging forward and backward returns every key in byte order', async () => {
  const keys = ['r/a', 'r/b', 'r/c', 'r/é', 'r/\uffff', 'r/😀'].toSorted((a, b) =>
    Buffer.compare(Buffer.from(a), Buffer.from(b)),
  );
  const many =
    'mutation($i: [PutItem!]!) { putMany(keyspace: "demo", items: $i) { results { key error { code } } } }';
  await send(edge, many, {
    variables: { i: keys.toReversed().map((key) => ({ key, value: key })) },
  });
  const page =
    'query($a: Cursor, $b: Cursor, $f: Int, $l: Int) { range(keyspace: "demo", prefix: "r/", first: $f, after: $a, last: $l, before: $b) { nodes { key } pageInfo { hasNextPage hasPreviousPage startCursor endCursor } } }';
  const read = async (
    variables: object,
  ): Promise<{ nodes: { key: string }[]; pageInfo: PageInfo }> =>
    ((await send(other, page, { variables })).data as never as Record<string, never>)[
      'range'
    ] as never;
  const forwards: string[] = [];
  for (let after: string | undefined, more = true; more;) {
    const { nodes, pageInfo } = await read({ f: 2, a: after });
    forwards.push(...nodes.map(({ key }) => key));
    [after, more] = [pageInfo.endCursor, pageInfo.hasNextPage];
  }
  expect(forwards).toEqual(keys);
  const backwards: string[] = [];
  for (let before: string | undefined, more = true; more;) {
    const { nodes, pageInfo } = await read({ l: 2, b: before });
    backwards.unshift(...nodes.map(({ key }) => key));
    [before, more] = [pageInfo.startCursor, pageInfo.hasPreviousPage];
  }
  expect(backwards).toEqual(keys);
});

test('many reads in one document are batched, and each has its own receipt', async () => {
  const fields = Array.from(
    { length: 30 },
    (_, i) => `g${i}: get(keyspace: "demo", key: "m${i}") { ${receipt} }`,
  );
  const before = await metricValue('quorate_batch_size_count', 'call="read"');
  const reply = await send(edge, `{ ${fields.join(' ')} }`);
  const receipts = Object.values(reply.data ?? {}) as {
    receipt: { answered: number; required: number };
  }[];
  expect(receipts).toHaveLength(30);
  for (const { receipt } of receipts)
    expect(receipt.answered).toBeGreaterThanOrEqual(receipt.required);
  // Background reads have other `call` labels.
  const statements = (await metricValue('quorate_batch_size_count', 'call="read"')) - before;
  expect(statements).toBeGreaterThan(0);
  expect(statements).toBeLessThan(20);
});

// One statement per page would be 60 or more.
test('many ranges in one document are batched', async () => {
  const fields = Array.from(
    { length: 20 },
    (_, i) => `r${i}: range(keyspace: "demo", from: "m${i}", first: 5) { nodes { key } }`,
  );
  // Scans of a keyspace are batched only after its first page has been read.
  const seen = '{ range(keyspace: "demo", first: 1, consistency: ALL) { nodes { key } } }';
  expect((await send(edge, seen)).text).toContain('"key"');
  const before = await metricValue('quorate_batch_size_count', 'call="scan"');
  const reply = await send(edge, `{ ${fields.join(' ')} }`);
  expect(reply.errors).toBeUndefined();
  const statements = (await metricValue('quorate_batch_size_count', 'call="scan"')) - before;
  expect(statements).toBeGreaterThan(0);
  expect(statements).toBeLessThan(20);
});

async function metricValue(name: string, label = ''): Promise<number> {
  const text = await (await fetch(`${edge.origin}/metrics`)).text();
  const lines = text.split('\n').filter((line) => line.startsWith(name) && line.includes(label));
  return lines.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}

test('audit records are immediately visible on another gateway and survive its restart', async () => {
  const query = '{ auditLog(first: 5) { nodes { action outcome actor target { name value } } } }';
  const recorded = async (gateway: Edge): Promise<string> => (await send(gateway, query)).text;
  const create = 'mutation { createKeyspace(input: { name: "audited" }) { name } }';
  expect((await send(edge, create)).errors).toBeUndefined();
  expect((await send(edge, create)).code).toBe('BAD_USER_INPUT');
  const seen = await recorded(other);
  expect(seen).toContain('"action":"Mutation.createKeyspace","outcome":"BAD_USER_INPUT"');
  expect(seen).toContain('"action":"Mutation.createKeyspace","outcome":"OK"');
  expect(seen).toContain('{"name":"name","value":"audited"}');
  await other.close();
  other = await edge.another();
  expect(await recorded(other)).toBe(seen);
  // Audit records are ordinary replicated data with an expiry.
  const sql = `select siblings from cells where tenant = '$system' and keyspace = 'audit'`;
  const rows = await edge.cluster.query<{ siblings: string }>(edge.cluster.replicas[0]!.id, sql);
  expect(rows.length).toBeGreaterThan(1);
  for (const { siblings } of rows) expect(siblings).toContain('expiresAtMs');
});
