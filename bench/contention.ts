import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { startTestCluster } from '../test/support/cluster.ts';
import { Quorate } from '../test/support/quorate.ts';
import { secretAt } from './harness/load.ts';
import { post } from './harness/post.ts';

/**
 * Many clients increment one counter by compare-and-set, over HTTP and through two gateways, with and without
 * leaders: in turn, on the same replicas, with `fsync` on. In the end the counter's leader is killed under them.
 *
 * Usage: npm run bench:contention -- [--clients 64] [--rounds 3] [--seconds 5]
 */
const { values: given } = parseArgs({
  options: {
    clients: { type: 'string', default: '64' },
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '5' },
  },
});
const [clients, rounds, seconds] = [
  Number(given.clients),
  Number(given.rounds),
  Number(given.seconds),
];
const kinds = ['LEADERLESS', 'LEADER'] as const;

interface Answer {
  readonly data?: { readonly it: Shown } | null;
}
interface Shown {
  readonly applied?: boolean;
  readonly entry: { readonly current: { readonly value: number } };
  readonly receipt: { readonly leader: string };
}

const shown = 'entry { current { value } } receipt { leader }';
const queries = {
  begin: `mutation ($in: String!) { it: put(keyspace: $in, key: "n", value: 0) { ${shown} } }`,
  get: `query ($in: String!) { it: get(keyspace: $in, key: "n", consistency: LINEARIZABLE) { ${shown} } }`,
  next: `mutation ($in: String!, $from: JSON!, $to: JSON!) { it: compareAndSet(keyspace: $in, key: "n", expect: { value: $from }, value: $to) { applied ${shown} } }`,
};

const cluster = await startTestCluster({ settings: { fsync: 'on', synchronous_commit: 'on' } });
const quorate = new Quorate();
const origins: string[] = [];
try {
  const secretHash = createHash('sha256').update(secretAt(0)).digest('hex');
  const config = quorate.configure('gateway.json', {
    replicas: cluster.replicas.map(({ id, url }) => ({ id, url })),
    signingKeys: ['the key that both gateways of the bench share'],
    listen: { port: 0, host: '127.0.0.1' },
    auth: { apiKeys: [{ tenant: 'bench', secretHash, role: 'WRITER' }] },
    keyspaces: kinds.map((name) => ({
      tenant: 'bench',
      name,
      replication: name,
      minimumWriteLevel: 'LINEARIZABLE',
    })),
    logLevel: 'error',
  });
  while (origins.length < 2) {
    const [, port] = await quorate
      .run(['serve', '--config', config])
      .says(/ready at http:\/\/[^:]+:(\d+)/, 120_000);
    origins.push(`http://127.0.0.1:${port}`);
  }
  for (const kind of kinds) await ask(0, queries.begin, { in: kind });
  const ratios: number[] = [];
  for (let round = 0; round <= rounds; round += 1) {
    console.log(round === 0 ? 'to warm up' : `round ${round}`);
    const without = await count('LEADERLESS');
    const led = await count('LEADER');
    if (round > 0) ratios.push(led / without);
  }
  const median = ratios.toSorted((a, b) => a - b)[ratios.length >> 1] ?? NaN;
  console.log(
    `${clients} clients, with leaders against without, median of ${rounds}: ${median.toFixed(1)} ×`,
  );
  const { leader } = (await present('LEADER')).receipt;
  console.log(`kill -9 of the leader, ${leader}, after a second`);
  await Promise.all([count('LEADER'), sleep(1_000).then(() => cluster.kill(leader))]);
} finally {
  await quorate.close();
  await cluster.stop();
}
process.exit(0);

/** Confirmed increments a second. Throws when the counter does not say what was confirmed. */
async function count(keyspace: string): Promise<number> {
  const before = (await present(keyspace)).entry.current.value;
  const seen = { confirmed: 0, refused: 0, failed: 0, slowestMs: 0, pauseMs: 0 };
  const writers = new Set<number>();
  const startMs = performance.now();
  let lastMs = startMs;
  const client = async (_: unknown, nth: number): Promise<void> => {
    for (let from = before; performance.now() < startMs + seconds * 1_000;) {
      const askedMs = performance.now();
      const answer = await ask(nth, queries.next, { in: keyspace, from, to: from + 1 });
      const nowMs = performance.now();
      seen[answer?.applied ? 'confirmed' : answer ? 'refused' : 'failed'] += 1;
      seen.slowestMs = Math.max(seen.slowestMs, nowMs - askedMs);
      from = answer?.entry.current.value ?? from;
      if (!answer?.applied) continue;
      writers.add(nth);
      seen.pauseMs = Math.max(seen.pauseMs, nowMs - lastMs);
      lastMs = nowMs;
    }
  };
  await Promise.all(Array.from({ length: clients }, client));
  const { confirmed, refused, failed, slowestMs, pauseMs } = seen;
  const rate = (1_000 * confirmed) / (performance.now() - startMs);
  const grown = (await present(keyspace)).entry.current.value - before;
  if (grown < confirmed || grown > confirmed + failed)
    throw new Error(`the counter grew by ${grown}, and ${confirmed} increments were confirmed`);
  console.log(
    `  ${keyspace.padEnd(10)} ${rate.toFixed(0)}/s by ${writers.size} clients, ${refused} refused, ${failed} failed; slowest answer ${slowestMs.toFixed(0)} ms, longest pause ${pauseMs.toFixed(0)} ms`,
  );
  return rate;
}

async function present(keyspace: string): Promise<Shown> {
  const answer = await ask(0, queries.get, { in: keyspace });
  if (!answer) throw new Error('the counter cannot be read');
  return answer;
}

async function ask(nth: number, query: string, variables: object): Promise<Shown | undefined> {
  const text = await post(origins[nth % origins.length] ?? '', { query, variables });
  return (JSON.parse(text) as Answer).data?.it;
}
