import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import pg from 'pg';
import { send } from './harness/fill.ts';
import { secretAt } from './harness/load.ts';
import { withProduct } from './harness/product.ts';
import { median } from './harness/table.ts';

/**
 * Deletes 1,000 keys, and times `quorate restore --revert --to`. The other log rows are in the same keyspace and after
 * the time, so the scan must pass them all. A last revert has a time after them. Each case has its own keys, because
 * every round lengthens their history.
 */
const sizes = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [100_000, 1_000_000];
const [keys, rounds] = [1_000, 3];
/** A scan starts this long before its time. */
const scanMarginMs = 35_000;
const main = new URL('../src/main.ts', import.meta.url).pathname;

const putMany = `mutation ($items: [PutItem!]!) { putMany(keyspace: "versions", items: $items) { results { writeId } } }`;
const addRows = `
  insert into changes (tenant, keyspace, key, token, siblings, context, replaced_siblings, replaced_context, replaced_outcomes)
  select tenant, keyspace, 'other/' || n, n, siblings, context, siblings, context, ''
  from (select * from changes where keyspace = 'versions' order by seq limit 1) as sample, generate_series(1, $1::int) as n`;

await withProduct({ keys: 100 }, async (origin, directory) => {
  const { replicas } = JSON.parse(readFileSync(join(directory, 'quorate.json'), 'utf8')) as {
    replicas: readonly { url: string }[];
  };
  const onReplicas = async (text: string, values: number[] = []): Promise<void> => {
    for (const { url } of replicas) {
      const client = new pg.Client(url);
      await client.connect();
      await client.query(text, values).finally(() => client.end());
    }
  };
  const prefixes = Array.from({ length: sizes.length + 2 }, (_, n) => `lost/${n}/`);
  for (const prefix of prefixes)
    for (let first = 0; first < keys; first += 100) {
      const items = Array.from({ length: 100 }, (_, n) => ({
        key: `${prefix}${first + n}`,
        value: { n },
      }));
      await send(origin, 0, { query: putMany, variables: { items } });
    }
  await sleep(100);
  let time = new Date().toISOString();
  const revert = ['restore', '--revert', '--keyspace', 'versions'];
  const env = { ...process.env, QUORATE_URL: origin, QUORATE_API_KEY: secretAt(0) };
  const timeRevert = async (prefix: string): Promise<number> => {
    const query = `mutation { deleteRange(keyspace: "versions", prefix: "${prefix}", first: ${keys}, timeoutMs: 30000) { deleted } }`;
    await send(origin, 0, { query });
    const args = [...revert, '--prefix', prefix, '--to', time];
    const startMs = performance.now();
    const { stdout } = await promisify(execFile)(process.execPath, [main, ...args], { env });
    const { restored } = JSON.parse(stdout) as { restored: number };
    if (restored !== keys) throw new Error(`The revert restored ${restored} of ${keys} keys.`);
    return performance.now() - startMs;
  };
  const medians: number[] = [];
  const report = async (rows: string): Promise<void> => {
    const prefix = prefixes[medians.length + 1];
    const times: number[] = [];
    for (let round = 0; round < rounds; round += 1) times.push(await timeRevert(prefix));
    const ms = median(times);
    medians.push(ms);
    const ratio = (ms / medians[0]).toFixed(2);
    console.log(`beside ${rows}: ${Math.round(ms)} ms, ${ratio} times the first (aim: at most 2)`);
  };
  await timeRevert(prefixes[0]);
  for (const [index, size] of sizes.entries()) {
    await onReplicas(addRows, [size - (sizes[index - 1] ?? 0)]);
    await onReplicas('vacuum analyze changes');
    await onReplicas('checkpoint');
    await report(`${size} newer rows`);
  }
  await sleep(scanMarginMs);
  time = new Date().toISOString();
  await report(`${sizes.at(-1)} older rows`);
});
