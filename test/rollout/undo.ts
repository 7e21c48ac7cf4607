import { setTimeout as sleep } from 'node:timers/promises';
import { runAt } from '../support/command.ts';
import { addresses } from '../support/edge.ts';
import { eventually } from '../support/store.ts';
import { createTenant, request } from './api.ts';
import { checkSame } from './checks.ts';
import type { Gateway } from './deployment.ts';

/** An old gateway does not log the value that it replaces. A revert must name that key, and bring back the other. */
export async function checkRevertBesideOld(old: Gateway, gateway: Gateway) {
  const apiKey = await createTenant(old, 'undo', ['name: "items"']);
  const send = (through: Gateway, field: string, key: string, more = '') =>
    request(
      through,
      apiKey,
      `mutation { ${field}(keyspace: "items", key: "${key}", consistency: ALL ${more}) { __typename } }`,
    );
  await eventually(() =>
    request(gateway, apiKey, '{ range(keyspace: "items") { nodes { key } } }'),
  );
  for (const key of ['old', 'new']) await send(old, 'put', key, 'value: 1');
  await sleep(500);
  const time = new Date().toISOString();
  await sleep(500);
  await send(old, 'delete', 'old');
  await send(gateway, 'delete', 'new');
  const args = ['restore', '--revert', '--to', time, '--keyspace', 'items'];
  const { code, out } = await runAt(addresses(gateway.port), args, {
    env: { QUORATE_API_KEY: apiKey },
  });
  const lines = out
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  const { nodes } = await request(old, apiKey, '{ range(keyspace: "items") { nodes { key } } }');
  return checkSame(
    { code: 3, named: ['old'], nodes: [{ key: 'new' }] },
    { code, named: lines.flatMap(({ key, reason }) => (reason ? [key] : [])), nodes },
  );
}
