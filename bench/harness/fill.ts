import { setTimeout as sleep } from 'node:timers/promises';
import type { Running } from './contender.ts';
import { filler, keyAt, load, secretAt } from './load.ts';

/** The gateway to preload and the data to write. */
export interface Filling {
  readonly origin: string;
  readonly keyspaces: readonly string[];
  readonly keys: number;
  /** Key n belongs to tenant n modulo this count. */
  readonly tenants: number;
  /** Default: ALL. */
  readonly level?: string;
}

const maxItems = 200;
/** With more concurrency, preloading would determine the gateway's memory use instead of the workload. */
const concurrency = 3;
const attempts = 4;
/** Batches between progress lines, so only large preloads print any. */
const reportEvery = 500;

const putMany = `mutation ($s: String!, $i: [PutItem!]!, $level: ConsistencyLevel) { putMany(keyspace: $s, items: $i, consistency: $level, timeoutMs: 30000) { results { error { message code } } } }`;
const create = `mutation ($s: String!) { createKeyspace(input: { name: $s, conflicts: LAST_WRITE_WINS }) { name } }`;

/** Writes all keys to every keyspace. Creates the keyspaces of additional tenants first. */
export async function fill({
  origin,
  keyspaces,
  keys,
  tenants,
  level = 'ALL',
}: Filling): Promise<void> {
  const work: (() => Promise<void>)[] = [];
  for (let tenant = 0; tenant < tenants; tenant += 1) {
    const numbers: number[] = [];
    for (let number = tenant; number < keys; number += tenants) numbers.push(number);
    const ask = (query: string, variables: object) => send(origin, tenant, { query, variables });
    for (const s of keyspaces) {
      const parts = Array.from({ length: Math.ceil(numbers.length / maxItems) }, (_, part) =>
        numbers.slice(part * maxItems, (part + 1) * maxItems),
      );
      const put = (part: readonly number[]) => ask(putMany, { s, level, i: part.map(itemAt) });
      if (tenants === 1) work.push(...parts.map((part) => () => put(part)));
      else
        work.push(async () => {
          if (tenant > 0) await ask(create, { s });
          for (const part of parts) await put(part);
        });
    }
  }
  let done = 0;
  const waiting = work.values();
  await Promise.all(
    Array.from({ length: concurrency }, async () => {
      for (const item of waiting) {
        await item();
        done += 1;
        if (done % reportEvery === 0)
          process.stderr.write(`filled ${Math.round((done / work.length) * 100)} %\n`);
      }
    }),
  );
}

export function itemAt(number: number): { key: string; value: string } {
  const key = keyAt(number);
  return { key, value: key + filler(100) };
}

/** Sends a request with retries, because a busy machine may time out. Repeating these requests is harmless. */
export async function send(origin: string, tenant: number, body: object): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      await sendOnce(origin, tenant, body);
      return;
    } catch (error) {
      if (attempt === attempts) throw error;
      await sleep(1_000 * attempt);
    }
  }
}

async function sendOnce(origin: string, tenant: number, body: object): Promise<void> {
  const response = await fetch(`${origin}/graphql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', authorization: `Bearer ${secretAt(tenant)}` },
    body: JSON.stringify(body),
  });
  const text = await response.text();
  if (!response.ok || text.includes('"message"'))
    throw new Error(`cannot fill: ${firstMessage(text)}`);
}

/** Extracts the first error, because most items in the response may have succeeded. */
function firstMessage(text: string): string {
  const at = Math.max(0, text.indexOf('"message"'));
  return text.slice(at, at + 500);
}

/** Rewrites every key with a value of the given size. */
export async function rewrite(
  running: Running,
  args: { valueBytes: number; keys: number; directory: string },
): Promise<void> {
  const { valueBytes, ...options } = args;
  const each = { name: 'rewrite', mix: { put: 1 }, draw: 'each', valueBytes } as const;
  for (let done = 0; done <= options.keys;) {
    // wrk draws one key that it does not send, so each pass starts a key early.
    const fixed = { connections: 64, seconds: 2, seed: 1, firstFresh: Math.max(0, done - 1) };
    done += (await load(running, each, { ...options, ...fixed })).requests;
  }
}
