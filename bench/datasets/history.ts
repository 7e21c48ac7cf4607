import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Running } from '../harness/contender.ts';
import { send } from '../harness/fill.ts';

// Gives records the history and the age that an application's have.

const edits = 3;
const concurrency = 64;

export interface Item<V> {
  readonly key: string;
  readonly value: V;
}

/** The environment of a gateway whose writes are 20 minutes old once `returnToPresent` has run. */
export const inThePast = {
  NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} --import=${new URL('../harness/past-clock.ts', import.meta.url).href}`,
};

export async function returnToPresent(gateway: Running): Promise<Running> {
  const { origin, pids } = gateway;
  await waitForSkew(origin, (seconds) => seconds > 15 * 60);
  process.kill(pids()[0], 'SIGUSR2');
  await waitForSkew(origin, (seconds) => Math.abs(seconds) < 1);
  return gateway;
}

async function waitForSkew(
  origin: string,
  isExpected: (seconds: number) => boolean,
): Promise<void> {
  for (let attempt = 0; attempt < 150; attempt += 1) {
    const metrics = await (await fetch(`${origin}/metrics`)).text();
    if (isExpected(Number(/^quorate_clock_skew_seconds\S* (.+)$/m.exec(metrics)?.[1]))) return;
    await sleep(200);
  }
  throw new Error("Cannot age the records: the gateway's clock was not shifted within 30 s.");
}

/** Updates each record's title several times. The last edit restores it. */
export async function editTitles(
  gateway: Running,
  model: string,
  records: readonly Item<{ readonly title: string }>[],
): Promise<void> {
  const query = `mutation ($key: ID!, $value: String!, $once: String) { update${model}(id: $key, input: { title: $value }, idempotencyKey: $once, timeoutMs: 30000) { __typename } }`;
  for (let left = edits - 1; left >= 0; left -= 1) {
    const titles = records.map(({ key, value }) => ({
      key,
      value: value.title + '?'.repeat(left),
    }));
    await sendEach(gateway, query, titles);
  }
}

/** Puts each key's value again several times. */
export async function editKeys(
  gateway: Running,
  keyspace: string,
  items: readonly Item<unknown>[],
): Promise<void> {
  const query = `mutation ($key: String!, $value: JSON!, $once: String) { put(keyspace: "${keyspace}", key: $key, value: $value, idempotencyKey: $once, timeoutMs: 30000) { __typename } }`;
  for (let edit = 0; edit < edits; edit += 1) await sendEach(gateway, query, items);
}

/** Like quorate-client, it sends each write with its own idempotency key, and keeps that key for a retry. */
async function sendEach(
  { origin }: Running,
  query: string,
  items: readonly Item<unknown>[],
): Promise<void> {
  const waiting = items.values();
  const sendInTurn = async (): Promise<void> => {
    for (const item of waiting)
      await send(origin, 0, { query, variables: { ...item, once: randomUUID() } });
  };
  await Promise.all(Array.from({ length: concurrency }, sendInTurn));
}
