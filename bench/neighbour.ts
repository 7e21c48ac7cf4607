import { fork, type ChildProcess } from 'node:child_process';
import { createHash } from 'node:crypto';
import { startGateway } from '../src/app/assembly/gateway.ts';
import { checkConfig } from '../src/base/config/config.ts';
import { silentLog } from '../src/base/runtime/log.ts';
import { startTestCluster } from '../test/support/cluster.ts';
import { median } from './harness/table.ts';
import type { ClientStats, PacedJob } from './paced-client.ts';

/**
 * Noisy neighbor test. Tenant B sends steady requests, alternately alone and while tenant A sends ten times its quota.
 * B's schedule is the same in both halves of a round, and the result is the median ratio over all rounds. Everything
 * shares one machine, so the results include the CPU cost of generating the flood.
 *
 * Usage: node bench/neighbour.ts [A's quota per second] [seconds per phase] [rounds] [seed]
 */
const [quota = 50, seconds = 20, rounds = 4, seed = 1] = process.argv.slice(2).map(Number);
const floodPerSecond = 10 * quota;
const pacePerSecond = 100;
/** Uncounted time at the start of a phase, in which A uses up its burst allowance. */
const settleMs = 2_000;

interface Phase {
  readonly quiet: ClientStats;
  readonly noisy: ClientStats | undefined;
  /** The gateway's CPU use, as a fraction of a core. */
  readonly gateway: number;
}

const secret = 'the-key-of-the-operator';
const cluster = await startTestCluster();
const config = checkConfig(
  {
    replicas: cluster.replicas.map(({ id, url }) => ({ id, url })),
    signingKeys: ['a signing key for benches, long enough'],
    listen: { port: 0, host: '127.0.0.1' },
    auth: {
      apiKeys: [
        {
          tenant: 'house',
          role: 'OPERATOR',
          secretHash: createHash('sha256').update(secret).digest('hex'),
        },
      ],
    },
  },
  'bench',
);
const clients: ChildProcess[] = [];
const gateway = await startGateway({ config, log: silentLog, mode: 'serve' });

try {
  const noisy = client(await tenant('noisy', `{ requestsPerSecond: ${quota} }`));
  const quiet = client(await tenant('quiet', '{}'));
  console.log(
    `A sends ${floodPerSecond}/s with a quota of ${quota}/s, B sends ${pacePerSecond}/s; seed ${seed}; ${rounds} rounds of ${seconds} s each way: about ${pacePerSecond * seconds} responses to B in each`,
  );
  const warm = { perSecond: floodPerSecond, forMs: 3_000, skipMs: 0, seed };
  await noisy(warm);
  await quiet(warm);
  const found: { alone: Phase; beside: Phase }[] = [];
  for (let round = 1; round <= rounds; round += 1) {
    // Alternate the order too, because the second phase inherits state from the first.
    const aloneIsFirst = round % 2 === 1;
    const first = aloneIsFirst ? await alone(round) : undefined;
    const beside = await besideA(round);
    found.push({ alone: first ?? (await alone(round)), beside });
    const latest = found.at(-1);
    if (latest) console.log(`${round}/${rounds}  ${formatRound(latest)}`);
  }
  console.log(summary(found));

  async function alone(round: number): Promise<Phase> {
    return runPhase(() => quiet(paceOf(round)));
  }
  async function besideA(round: number): Promise<Phase> {
    const forMs = settleMs + seconds * 1_000;
    const flood = { perSecond: floodPerSecond, forMs, skipMs: settleMs, seed: seed + 100 + round };
    return runPhase(() => quiet(paceOf(round)), noisy(flood));
  }
} finally {
  for (const child of clients) child.disconnect();
  await gateway.drain();
  await cluster.stop();
}

function paceOf(round: number): PacedJob {
  const forMs = settleMs + seconds * 1_000;
  return { perSecond: pacePerSecond, forMs, skipMs: settleMs, seed: seed + round };
}

async function runPhase(
  quiet: () => Promise<ClientStats>,
  noisy?: Promise<ClientStats>,
): Promise<Phase> {
  const before = process.cpuUsage();
  const startMs = performance.now();
  const stats = await quiet();
  const { user, system } = process.cpuUsage(before);
  const busy = (user + system) / 1_000 / (performance.now() - startMs);
  return { quiet: stats, noisy: await noisy, gateway: busy };
}

/** Starts a client process that lives for the whole benchmark. */
function client(key: string): (job: PacedJob) => Promise<ClientStats> {
  const { host } = new URL(gateway.url);
  const child = fork(new URL('./paced-client.ts', import.meta.url), [host, key]);
  clients.push(child);
  return (job) =>
    new Promise((resolve, reject) => {
      const ended = (code: number | null): void =>
        reject(new Error(`the client ended with ${String(code)}`));
      child.once('exit', ended);
      child.once('message', (stats) => {
        child.off('exit', ended);
        resolve(stats as ClientStats);
      });
      child.send(job);
    });
}

function formatRound({ alone, beside }: { alone: Phase; beside: Phase }): string {
  const ofB = ({ quiet }: Phase): string =>
    `p50 ${ms(quiet.times, 0.5)}, p99 ${ms(quiet.times, 0.99)}`;
  const ratio = at(beside.quiet.times, 0.99) / at(alone.quiet.times, 0.99);
  const served = (beside.noisy?.served ?? 0) / seconds;
  const busy = [alone.gateway, beside.gateway, beside.noisy?.busy ?? 0, beside.quiet.busy]
    .map((part) => `${(part * 100).toFixed(0)} %`)
    .join(', ');
  return `B alone ${ofB(alone)}; beside A ${ofB(beside)}, rejected ${beside.quiet.refused}: ${ratio.toFixed(2)} times. A was served ${served.toFixed(1)}/s, rejected ${((beside.noisy?.refused ?? 0) / seconds).toFixed(0)}. CPU (gateway alone, gateway beside A, client A, client B): ${busy}`;
}

function summary(found: readonly { alone: Phase; beside: Phase }[]): string {
  const ratios = (part: number): number[] =>
    found.map(({ alone, beside }) => at(beside.quiet.times, part) / at(alone.quiet.times, part));
  const all = (which: 'alone' | 'beside'): readonly number[] =>
    found.flatMap((round) => round[which].quiet.times).toSorted((a, b) => a - b);
  const served = found.map(({ beside }) => (beside.noisy?.served ?? 0) / seconds);
  const burst = Math.max(...found.map(({ beside }) => beside.noisy?.servedBefore ?? 0));
  return [
    `A was served ${median(served).toFixed(1)}/s of its quota of ${quota}/s (median of ${rounds}), after at most ${burst} in the first ${settleMs / 1_000} s`,
    `B's p99 over all rounds: alone ${ms(all('alone'), 0.99)}, beside A ${ms(all('beside'), 0.99)}`,
    `B's p50 beside A is ${median(ratios(0.5)).toFixed(2)} times, its p99 ${median(ratios(0.99)).toFixed(2)} times that alone (medians of ${rounds} rounds; target: at most 2)`,
  ].join('\n');
}

function at(sorted: readonly number[], part: number): number {
  return sorted[Math.floor(sorted.length * part)] ?? NaN;
}

function ms(sorted: readonly number[], part: number): string {
  return `${at(sorted, part).toFixed(1)} ms`;
}

async function tenant(name: string, quotaText: string): Promise<string> {
  await request(
    `mutation { createTenant(input: { name: "${name}", quota: ${quotaText} }) { id } }`,
  );
  const text = await request(
    `mutation { createApiKey(tenant: "${name}", role: ADMIN) { secret } }`,
  );
  const key = /"secret":"([^"]+)"/.exec(text)?.[1] ?? '';
  await request('mutation { createKeyspace(input: { name: "carts" }) { id } }', key);
  await request('mutation { put(keyspace: "carts", key: "k", value: 1) { writeId } }', key);
  return key;
}

async function request(query: string, key = secret): Promise<string> {
  const response = await fetch(`${gateway.url}/graphql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', authorization: `Bearer ${key}` },
    body: JSON.stringify({ query }),
  });
  const text = await response.text();
  if (text.includes('"errors"')) throw new Error(text);
  return text;
}
