import { fork } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { secretAt } from './harness/load.ts';
import { machineMs, usageOf } from './harness/machine.ts';
import { product } from './harness/product.ts';
import { Pool } from './overload/pool.ts';
import { preload, workloads } from './overload/workloads.ts';
import type { ClientStats } from './overload/paced-client.ts';

/**
 * Measures a gateway's capacity with 64 closed-loop clients, then offers a multiple of it, whatever the responses. A
 * second tenant sends 100 gets per second from its own process. Its usual latency is measured at 0.3 times capacity.
 */
const { values: options } = parseArgs({
  options: {
    only: { type: 'string', default: Object.keys(workloads).join() },
    factor: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '12' },
    connections: { type: 'string', default: '16000' },
    profile: { type: 'string' },
  },
});
const [factor, seconds] = [Number(options.factor), Number(options.seconds)];
const timeoutMs = 2_000;
const maxRecoveryMs = 20_000;

const directory = mkdtempSync(join(tmpdir(), 'quorate-bench-'));
chmodSync(directory, 0o755); // under root, Postgres runs as another user
await using resources = new AsyncDisposableStack();
resources.defer(() => rmSync(directory, { recursive: true, force: true }));
const gateway = resources.adopt(
  await product({ tenants: 2 }).start({ directory, keys: 2, profile: options.profile }),
  (running) => running.stop(),
);
await preload(gateway.origin);
const pool = resources.adopt(new Pool(gateway.origin, secretAt(0)), (open) => open.close());
await pool.open(Number(options.connections));
const light = resources.adopt(
  fork(new URL('./overload/paced-client.ts', import.meta.url), [
    new URL(gateway.origin).host,
    secretAt(1),
  ]),
  (child) => void child.kill(),
);

console.log('Aims: 70% of capacity in time, 5 times the usual p99, and recovery within 3 s.');
for (const name of options.only.split(',')) {
  const next = workloads[name];
  if (!next) throw new Error(`Unknown workload "${name}".`);
  await Promise.all([closedLoop(next, 4), lightTenant(4)]);
  const [capacity, cpuAtCapacity] = await withCpuUse(() => closedLoop(next, 5));
  const [, usual] = await Promise.all([openLoop(next, 0.3 * capacity, 6), lightTenant(6)]);
  const [[codes, cpuOverloaded], beside] = await Promise.all([
    withCpuUse(() => openLoop(next, factor * capacity, seconds)),
    lightTenant(seconds),
  ]);
  const recoveryMs = await recovery(next);
  const goodput = (codes.get('OK') ?? 0) / seconds;
  const rates = [...codes].map(([code, count]) => `${code} ${(count / seconds).toFixed(0)}`);
  console.log(
    `${name}: capacity ${capacity.toFixed(0)}/s; in time at ${factor}x ${goodput.toFixed(0)}/s (${((100 * goodput) / capacity).toFixed(0)}%); ` +
      `light tenant's p99 ${p99(usual).toFixed(0)} -> ${p99(beside).toFixed(0)} ms (${(p99(beside) / p99(usual)).toFixed(1)}x), ${beside.refused} refused; ` +
      `recovery ${(recoveryMs / 1_000).toFixed(1)} s\n  per second: ${rates.join(', ')}\n` +
      `  cores at capacity: ${cpuAtCapacity}\n  cores at ${factor}x: ${cpuOverloaded}`,
  );
}

/** Also describes who used the CPU meanwhile. The rates are comparable only if the gateway got as much in both runs. */
async function withCpuUse<Result>(run: () => Promise<Result>): Promise<[Result, string]> {
  const read = () => {
    const { user, system } = process.cpuUsage();
    const [server = 0, ...databases] = gateway.pids();
    return {
      gateway: usageOf([server]).cpuMs,
      databases: usageOf(databases).cpuMs,
      generator: (user + system) / 1_000,
      machine: machineMs(),
    };
  };
  const [before, startMs] = [read(), performance.now()];
  const result = await run();
  const [elapsedMs, after] = [performance.now() - startMs, read()];
  const shares = (Object.keys(after) as (keyof typeof after)[]).map(
    (name) => `${name} ${((after[name] - before[name]) / elapsedMs).toFixed(2)}`,
  );
  return [result, shares.join(', ')];
}

function send(body: string): Promise<string> {
  return new Promise((resolve) => pool.send(body, resolve));
}

/** Returns the successful requests per second. */
async function closedLoop(next: () => string, forSeconds: number): Promise<number> {
  const endMs = performance.now() + forSeconds * 1_000;
  let count = 0;
  const client = async (): Promise<void> => {
    while (performance.now() < endMs) if ((await send(next())) === 'OK') count += 1;
  };
  await Promise.all(Array.from({ length: 64 }, client));
  return count / forSeconds;
}

/** Counts the responses by code, also after it has returned. The code of a response after the timeout starts with LATE. */
async function openLoop(next: () => string, perSecond: number, forSeconds: number) {
  const codes = new Map<string, number>();
  const startMs = performance.now();
  for (let sent = 0; performance.now() < startMs + forSeconds * 1_000; await sleep(2)) {
    const nowMs = performance.now();
    for (; sent < ((nowMs - startMs) * perSecond) / 1_000; sent += 1)
      pool.send(next(), (code) => {
        const result = performance.now() - nowMs > timeoutMs ? `LATE ${code}` : code;
        codes.set(result, (codes.get(result) ?? 0) + 1);
      });
  }
  return codes;
}

/** Returns the time until the backlog is gone, and ten requests in parallel succeed within half a second. */
async function recovery(next: () => string): Promise<number> {
  const startMs = performance.now();
  while (performance.now() < startMs + maxRecoveryMs) {
    const sentMs = performance.now();
    const codes = await Promise.all(Array.from({ length: 10 }, () => send(next())));
    const isPrompt = performance.now() - sentMs < 500;
    if (isPrompt && pool.inFlight === 0 && codes.every((code) => code === 'OK')) break;
    await sleep(50);
  }
  return performance.now() - startMs;
}

async function lightTenant(forSeconds: number): Promise<ClientStats> {
  light.send({ perSecond: 100, forMs: forSeconds * 1_000, seed: 1 });
  const [stats] = (await once(light, 'message')) as [ClientStats];
  return stats;
}

function p99({ times }: ClientStats): number {
  return times[Math.floor(times.length * 0.99)] ?? NaN;
}
