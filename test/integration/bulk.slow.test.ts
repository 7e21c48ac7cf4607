import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { type Edge, send } from '../support/edge.ts';
import { startRealEdge, type RealEdge } from '../support/real-edge.ts';
import { pause } from '../support/store.ts';
import { generousTimeouts, defaultTimeouts } from '../support/timeouts.ts';

let edge: RealEdge;

beforeAll(async () => {
  edge = await startRealEdge();
}, 120_000);
afterAll(() => edge.close());

interface Item {
  readonly key: string;
  readonly value: unknown;
  readonly idempotencyKey?: string;
}
interface Result {
  readonly writeId: string | null;
  readonly error: { readonly code: string; readonly message: string } | null;
}

async function putMany(items: readonly Item[], at: Edge = edge): Promise<readonly Result[]> {
  const many =
    'mutation($i: [PutItem!]!) { putMany(keyspace: "demo", items: $i) { results { writeId error { code message } } } }';
  const { data } = await send(at, many, { variables: { i: items } });
  return (data as { putMany: { results: readonly Result[] } }).putMany.results;
}

const errorsOf = (results: readonly Result[]) => results.flatMap(({ error }) => error ?? []);

test('repeated batches of 250 rows slow down but do not fail while the databases stall', async () => {
  const items = Array.from({ length: 250 }, (_, nth) => ({ key: `row-${nth}`, value: nth }));
  expect(errorsOf(await putMany(items))).toEqual([]);
  // The stall outlasts `mintMs` on every replica in turn, so all are marked DOWN. It does not outlast the request.
  const { mintMs } = defaultTimeouts;
  const hasty = await edge.another({ timeouts: { ...generousTimeouts, mintMs } });
  for (let time = 0; time < 3; time += 1) {
    const writing = putMany(items, hasty);
    await pause(30);
    // Freeze all replicas, as if their machine were overloaded.
    for (const { id } of edge.cluster.replicas) await edge.cluster.freeze(id);
    await pause(4 * mintMs);
    for (const { id } of edge.cluster.replicas) await edge.cluster.thaw(id);
    expect(errorsOf(await writing)).toEqual([]);
  }
});

test('a repeated import with idempotency keys is written once', async () => {
  const items = Array.from({ length: 20 }, (_, nth) => ({
    key: `once-${nth}`,
    value: nth,
    idempotencyKey: `import-1-${nth}`,
  }));
  const first = await putMany(items);
  expect(errorsOf(first)).toEqual([]);
  const again = await putMany(items);
  expect(again).toEqual(first);
  const get = '{ get(keyspace: "demo", key: "once-3") { entry { current { value } } } }';
  const { data } = await send(edge, get);
  expect(data).toMatchObject({ get: { entry: { current: { value: 3 } } } });
  const other = await putMany([{ ...items[0]!, value: 'other' }]);
  expect(errorsOf(other)).toMatchObject([{ code: 'BAD_USER_INPUT' }]);
});
