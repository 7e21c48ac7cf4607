import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { AssembledStore } from '../../src/app/assembly/store.ts';
import { createSigner } from '../../src/data/service/signing/signer.ts';
import { withSignedWriteIds } from '../../src/data/service/signing/signed-write-ids.ts';
import { defaultLimits, send, startMemoryEdge, type MemoryEdge } from '../support/edge.ts';
import {
  documents,
  keysAndValues,
  mergingDocuments,
  opaqueStrings,
  ranges,
  type EdgeInput,
  type Strings,
} from '../support/edge-inputs.ts';
import { openOverMemory } from '../support/over-memory.ts';
import { connectSocket, type RawSocket } from '../support/socket.ts';

/**
 * Sends each input in edge-inputs.md over HTTP and WebSocket to a real gateway and store, backed by three in-memory
 * replicas.
 */
const rows = readFileSync('test/gateway/edge-inputs.md', 'utf8')
  .split('\n')
  .filter((line) => line.startsWith('| ') && !/^\| (-|input )/.test(line))
  .map((line) => line.split(' | ').map((cell) => cell.replace(/^\| | *\|$/g, '').trim()));
const operations = rows.filter((cells) => cells.length === 3);
const elsewhere = rows.filter((cells) => cells.length === 4);

let edge: MemoryEdge;
let assembled: AssembledStore;
let socket: RawSocket;
let inputs: Readonly<Record<string, EdgeInput>>;

beforeAll(async () => {
  assembled = openOverMemory({ requestMs: 2_000 });
  edge = await startMemoryEdge({
    store: withSignedWriteIds(assembled.store, assembled.signer),
    authenticator: {
      authenticate: (authorization = 'Bearer a') =>
        Promise.resolve({ tenant: authorization.slice(7), role: 'ADMIN', credential: 'key' }),
      recheck: () => Promise.resolve(),
      authenticateCached: () => undefined,
      lastTenantOf: () => undefined,
      isValidCached: () => false,
    },
  });
  for (const headers of [{}, tenantB])
    await send(edge, 'mutation { createKeyspace(input: { name: "demo" }) { id } }', { headers });
  const setup = `mutation {
    createKeyspace(input: { name: "lists", conflicts: MERGE }) { id }
    put(keyspace: "lists", key: "k", value: { text: "a", list: [1], count: 1 }) { writeId }
  }`;
  expect((await send(edge, setup)).errors).toBeUndefined();
  socket = await connectSocket(edge);
  inputs = {
    ...documents,
    ...keysAndValues,
    ...mergingDocuments,
    ...ranges,
    ...opaqueStrings(await strings()),
  };
});
afterAll(async () => {
  await socket.close();
  await edge.close();
  await assembled.close();
});

const tenantB = { authorization: 'Bearer b' };

test('the table lists exactly the defined inputs', () => {
  expect(operations.map(([input]) => input)).toEqual(Object.keys(inputs));
});

test.each(operations)('%s', async (name, overHttp, overSocket) => {
  const input = inputs[name]!;
  expect([await sendOverHttp(input), await sendOverSocket(input)]).toEqual([overHttp, overSocket]);
  // The input must not affect later requests.
  expect((await send(edge, '{ keyspaces { name } }', { headers: tenantB })).text).toContain('demo');
});

test.each(elsewhere)('%s: %s, covered by "%s"', (_input, _answer, title, file) => {
  const source = readFileSync(file.replaceAll('`', ''), 'utf8');
  expect([`'${title}'`, `"${title}"`].some((text) => source.includes(text))).toBe(true);
});

/**
 * Measures this thread's CPU time, which includes the test client but not machine load. Takes the best of several runs,
 * because the first one includes JIT compilation.
 */
describe('no document blocks the event loop for 50 ms', () => {
  test.each(Object.keys(documents))('%s', async (name) => {
    expect(await minCpuMs(edge, documents[name]!)).toBeLessThan(50);
  });

  test('control: without limits, 4,000 copies of an object field do', async () => {
    const limits = { ...defaultLimits, depth: 100_000, tokens: 100_000, cost: 10_000_000 };
    const unlimited = await startMemoryEdge({ limits });
    const ms = await minCpuMs(unlimited, {
      query: `{${'keyspaces{name}'.repeat(4_000)}}`,
    });
    await unlimited.close();
    expect(ms).toBeGreaterThan(50);
  });
});

function collectGarbage(): void {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')();
}

async function minCpuMs(at: MemoryEdge, { query }: EdgeInput): Promise<number> {
  let least = Infinity;
  for (let nth = 0; nth < 5 && least >= 50; nth++) {
    // A collection of the worker's heap, which earlier files have filled, can span several requests.
    if (nth === 1) collectGarbage();
    const before = process.threadCpuUsage();
    await send(at, `${query}#${nth}`); // a distinct document bypasses the cache
    const { user, system } = process.threadCpuUsage(before);
    least = Math.min(least, (user + system) / 1_000);
  }
  return least;
}

async function sendOverHttp({ query, variables }: EdgeInput): Promise<string> {
  const { status, code } = await send(edge, query, { ...(variables && { variables }) });
  return code === undefined ? 'accepted' : `${status} ${code}`;
}

async function sendOverSocket({ query, variables = '{}' }: EdgeInput): Promise<string> {
  const payload = `{"query":${JSON.stringify(query)},"variables":${variables}}`;
  socket.send(`{"id":"1","type":"subscribe","payload":${payload}}`);
  const { text, type } = await socket.next();
  if (type === 'next') await socket.next(); // complete
  return /"code":"([A-Z_]+)"/.exec(text)?.[1] ?? 'accepted';
}

async function strings(): Promise<Strings> {
  const query =
    'mutation { put(keyspace: "demo", key: "k", value: 1) { session entry { current { context } } } range(keyspace: "demo") { edges { cursor } } }';
  const issue = async (headers: Record<string, string>) => {
    const { text } = await send(edge, query, { headers });
    const [context, session, cursor] = ['context', 'session', 'cursor'].map(
      (name) => new RegExp(`"${name}":"([^"]+)"`).exec(text)?.[1] ?? '',
    ) as [string, string, string];
    return { context, session, cursor };
  };
  const keyspace = await assembled.store.keyspace({ tenant: 'a' }, 'demo');
  const scope = ['a', keyspace!.storageName, 'k'];
  const retired = createSigner(['a key that was rotated out, long enough']);
  return {
    ...(await issue({})),
    foreign: await issue(tenantB),
    retired: retired.sign('context', scope, '[{"pi":4503599627370496}]'),
  };
}
