import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { RequestError } from '../../console/src/api/client.ts';
import { parseResponse, serializeRequest } from '../../console/src/api/exact-json.ts';
import { KeyDocument } from '../../console/src/api/operations.generated.ts';
import { expiryOfVersion } from '../../console/src/data/expiry.ts';
import { KeyWriter } from '../../console/src/data/key-writer.ts';
import { withSignedWriteIds } from '../../src/data/service/signing/signed-write-ids.ts';
import { sendBody, startMemoryEdge } from '../support/edge.ts';
import { openOverMemory } from '../support/over-memory.ts';

const settings = {
  siblings: {},
  leader: { replication: 'LEADER' },
  merge: { conflicts: 'MERGE' },
  'merge-leader': { conflicts: 'MERGE', replication: 'LEADER' },
  lww: { conflicts: 'LAST_WRITE_WINS' },
};
const levelsOf = ({ replication, conflicts }) => {
  if (replication === 'LEADER') return ['LINEARIZABLE'];
  return ['ONE', 'QUORUM', 'ALL', ...(conflicts === 'LAST_WRITE_WINS' ? [] : ['LINEARIZABLE'])];
};
const keyspaces = Object.entries(settings).flatMap(([name, own]) => [
  { name, ...own },
  ...(name === 'lww' ? [] : [{ name: `${name}-strict`, ...own, strictContext: true }]),
]);
const cases = keyspaces.flatMap((one) => levelsOf(one).map((level) => [one.name, level]));

let assembled;
let edge;
let keys = 0;
beforeAll(async () => {
  assembled = openOverMemory({ requestMs: 10_000 });
  edge = await startMemoryEdge({ store: withSignedWriteIds(assembled.store, assembled.signer) });
  for (const { name, ...own } of keyspaces)
    await assembled.store.createKeyspace({ tenant: 'demo' }, name, own);
});
afterAll(async () => {
  await edge.close();
  await assembled.close();
});

async function request(document, variables) {
  const { text } = await sendBody(edge, serializeRequest(document.toString(), variables));
  const { data, errors: [error] = [] } = parseResponse(text);
  if (error) throw new RequestError(error.extensions.code, error.message, error.extensions);
  return data;
}

/** Calls `intercept` in place of each mutation. */
const writerWith = (intercept = (send) => send()) =>
  new KeyWriter(
    (document, variables) =>
      document.toString().includes('mutation')
        ? intercept(() => request(document, variables), variables)
        : request(document, variables),
    async () => {},
  );

/** Returns a new key, with helpers that read and write it as another user. */
function newKey(keyspace) {
  const at = { keyspace, key: `key ${++keys}` };
  const read = async () => (await request(KeyDocument, at)).get.entry.current;
  const put = (value, options = {}) =>
    assembled.store.put({ tenant: 'demo' }, { ...at, value, ...options }, {});
  return {
    at,
    read,
    put,
    edit: async (value) => put(value, { context: (await read()).context }),
    values: async () => (await read()).siblings.map(({ json }) => json),
  };
}

const lost = new RequestError('UNREACHABLE', 'The response was lost');

describe.each(cases)('keyspace %s at %s', (keyspace, level) => {
  const keepsBoth = keyspace.startsWith('siblings') && level !== 'LINEARIZABLE';

  test.each([
    ['an edit', '{"n":2}', true],
    ['a delete', null, true],
    ['a write that showed nothing', '{"n":2}', false],
  ])('%s does not destroy an unseen write', async (_, json, isShown) => {
    const key = newKey(keyspace);
    await key.put('{"n":1}');
    const baseState = isShown ? await key.read() : undefined;
    await key.edit('{"n":3}');
    const result = await writerWith().write({ ...key.at, json, baseState, level });
    const isMergedDelete =
      json === null && keyspace.startsWith('merge') && level !== 'LINEARIZABLE';
    expect(result.kind).toBe(keepsBoth || isMergedDelete ? 'written' : 'rejected');
    const both = keepsBoth && json !== null;
    expect((await key.values()).sort()).toEqual(both ? ['{"n":2}', '{"n":3}'] : ['{"n":3}']);
  });

  test('a new key is written, edited with its expiry kept, and deleted', async () => {
    const key = newKey(keyspace);
    const write = async (more) => writerWith().write({ ...key.at, level, ...more });
    await write({ json: '1', baseState: undefined, expiry: { seconds: 3600 } });
    const baseState = await key.read();
    expect(baseState.expiresAt).not.toBeNull();
    await write({ json: '2', baseState, expiry: 'keep' });
    expect(await key.read()).toMatchObject({
      expiresAt: baseState.expiresAt,
      siblings: [{ json: '2' }],
    });
    await write({ json: null, baseState: await key.read() });
    expect(await key.values()).toEqual([]);
  });

  test('a retry after a lost response does not bring back a value that was replaced', async () => {
    const key = newKey(keyspace);
    await key.put('1');
    let attempts = 0;
    const writer = writerWith(async (send) => {
      const response = await send();
      if (++attempts > 1) return response;
      await key.edit('3');
      throw lost;
    });
    const write = { ...key.at, json: '2', baseState: await key.read(), level, expiry: 'keep' };
    const result = await writer.write(write);
    expect(result.kind === 'written' || result.isUncertain).toBe(true);
    expect(await key.values()).toEqual(['3']);
  });

  test('a write that is submitted again after lost responses is applied once', async () => {
    const key = newKey(keyspace);
    let isDown = true;
    const writer = writerWith(async (send) => {
      const response = await send();
      if (isDown) throw lost;
      return response;
    });
    const write = { ...key.at, json: '1', baseState: undefined, level };
    await expect(writer.write(write)).rejects.toBe(lost);
    const { siblings } = await key.read();
    isDown = false;
    expect((await writer.write(write)).kind).toBe('written');
    expect(siblings).toHaveLength(1);
    expect((await key.read()).siblings).toEqual(siblings);
  });
});

test('a MERGE edit of one member keeps an unseen edit of another', async () => {
  const key = newKey('merge');
  await key.put('{"a":{"x":1,"y":9007199254740993}}');
  const baseState = await key.read();
  await key.edit('{"a":{"x":1,"y":9007199254740992}}');
  const write = (json) => writerWith().write({ ...key.at, json, baseState, level: 'QUORUM' });
  expect((await write('{"a":{"x":1}}')).kind).toBe('rejected');
  expect((await write('{ "a": { "x": 2, "y": 9007199254740993 } }')).kind).toBe('written');
  expect(await key.values()).toEqual(['{"a":{"x":2,"y":9007199254740992}}']);
});

test.each(['QUORUM', 'LINEARIZABLE'])('a kept version has its own expiry at %s', async (level) => {
  for (const ttlSeconds of [3600, 7200]) {
    const key = newKey('siblings');
    for (const seconds of [3600, 7200]) await key.put(`${seconds}`, { ttlSeconds: seconds });
    const baseState = await key.read();
    const { json, expiresAt } = baseState.siblings.find((one) => one.json === `${ttlSeconds}`);
    const expiry = expiryOfVersion(baseState, expiresAt);
    await writerWith().write({ ...key.at, json, baseState, level, expiry });
    const after = await key.read();
    expect(after.inConflict).toBe(false);
    // The two versions expire an hour apart.
    expect(Math.abs(Date.parse(after.expiresAt) - Date.parse(expiresAt))).toBeLessThan(600_000);
  }
});

test('an edit of a key that has ended meanwhile does not make it permanent', async () => {
  const key = newKey('siblings');
  await key.put('1', { ttlSeconds: 3600 });
  const baseState = await key.read();
  await assembled.store.delete({ tenant: 'demo' }, key.at, {});
  await writerWith().write({ ...key.at, json: '2', baseState, level: 'QUORUM', expiry: 'keep' });
  expect((await key.read()).expiresAt).toEqual(expect.any(String));
});

test('a write stays uncertain when its retry is rejected, and gets a new key after reset', async () => {
  const sent = [];
  const writer = writerWith((_, { idempotencyKey }) => {
    const isFirst = sent.push(idempotencyKey) === 1;
    throw isFirst ? lost : new RequestError('QUORUM_UNAVAILABLE', 'Too few', { outcome: 'NONE' });
  });
  const write = { ...newKey('siblings').at, json: '1', baseState: undefined, level: 'QUORUM' };
  await expect(writer.write(write)).rejects.toBe(lost);
  writer.reset();
  await expect(writer.write(write)).rejects.toMatchObject({ code: 'QUORUM_UNAVAILABLE' });
  expect(sent.map((one) => one === sent[0])).toEqual([true, true, false]);
});

test('without retries, a write at ONE waits for one replica and is sent once', async () => {
  const write = { ...newKey('siblings').at, json: '1', level: 'ONE', withoutRetry: true };
  expect((await writerWith().write(write)).receipt.required).toBe(1);
  let attempts = 0;
  const failing = writerWith(() => Promise.reject((attempts++, lost)));
  await expect(failing.write(write)).rejects.toBe(lost);
  expect(attempts).toBe(1);
});

test('a resubmitted write keeps its idempotency key as long as its context is the same', async () => {
  const key = newKey('siblings');
  await key.put('1');
  const baseState = await key.read();
  const idempotencyKeys = new Set();
  const writer = writerWith((_, { idempotencyKey }) => {
    idempotencyKeys.add(idempotencyKey);
    throw lost;
  });
  const submit = (state) =>
    expect(writer.write({ ...key.at, json: '2', baseState: state, level: 'QUORUM' })).rejects.toBe(
      lost,
    );
  await submit(baseState);
  await submit({ ...baseState, revision: 'refetched' });
  expect(idempotencyKeys.size).toBe(1);
  await submit({ ...baseState, context: 'another' });
  expect(idempotencyKeys.size).toBe(2);
});

test.each(['query Key', 'query Policy'])(
  'if %s fails, the write is not sent',
  async (operation) => {
    const refusal = new RequestError('UNREACHABLE', 'Cannot reach the gateway.', {
      outcome: 'NONE',
    });
    const failing = (document, variables) =>
      document.toString().includes(operation)
        ? Promise.reject(refusal)
        : request(document, variables);
    const key = newKey('lww');
    const writer = new KeyWriter(failing, async () => {});
    await expect(writer.write({ ...key.at, json: '1', level: 'QUORUM' })).rejects.toBe(refusal);
    expect(await key.values()).toEqual([]);
  },
);
