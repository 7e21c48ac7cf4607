import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { startRealEdge, type RealEdge } from '../support/real-edge.ts';
import { eventually } from '../support/store.ts';

let edge: RealEdge;
beforeAll(async () => {
  edge = await startRealEdge();
});
afterAll(() => edge.close());

async function ask(query: string) {
  const headers = { 'content-type': 'application/json' };
  const body = JSON.stringify({ query });
  const response = await fetch(edge.url, { method: 'POST', headers, body });
  return (await response.json()) as { data?: unknown; errors?: { extensions: object }[] };
}
const put = () =>
  ask('mutation { put(keyspace: "demo", key: "k", value: 1) { receipt { level } } }');
const get = () => ask('{ get(keyspace: "demo", key: "k") { entry { current { value } } } }');
const readiness = async () => (await fetch(`${edge.origin}/readyz`)).status;

/** Makes new sessions writable or read-only. */
async function takeWrites(isOn: boolean): Promise<void> {
  const change = isOn
    ? 'reset default_transaction_read_only'
    : 'set default_transaction_read_only = on';
  const others = `select pg_terminate_backend(pid) from pg_stat_activity where application_name like 'quorate%'`;
  for (const { id } of edge.cluster.replicas) {
    await edge.cluster.query(id, `begin read write; alter database quorate ${change}; commit`);
    if (!isOn) await edge.cluster.query(id, others);
  }
}

test('writes and /readyz recover after the databases were read-only', async () => {
  expect((await put()).errors).toBeUndefined();
  expect(await readiness()).toBe(200);
  await takeWrites(false);
  await eventually(async () => {
    expect((await put()).errors?.[0]?.extensions).toMatchObject({ outcome: 'NONE' });
    expect(await readiness()).toBe(503);
  });
  await eventually(async () => expect((await get()).errors).toBeUndefined());
  await takeWrites(true);
  // Readiness must recover without client writes, because a gateway that is not ready gets no traffic.
  await eventually(async () => expect(await readiness()).toBe(200));
  await eventually(async () => expect((await put()).errors).toBeUndefined());
});
