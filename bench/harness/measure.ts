import type { Running } from './contender.ts';
import { load, type Load } from './load.ts';
import { machineMs, usageOf } from './machine.ts';
import type { Workload } from './operations.ts';

/** One round of one workload on one contender. */
export interface Sample {
  readonly contender: string;
  readonly workload: string;
  readonly round: number;
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** CPU time per request for the whole machine, including the load generator. */
  readonly machineUs: number;
  /** CPU time per request for the contender's processes only. */
  readonly ownUs: number;
  /** The server's part of `ownUs`. The databases use the rest. */
  readonly serverUs: number;
  readonly residentMb: number;
  /** The share of the read cache's lookups that were served from memory. Undefined if there were none. */
  readonly hitShare?: number | undefined;
  readonly cacheMb?: number | undefined;
}

export interface MeasureOptions {
  readonly connections: number;
  readonly seconds: number;
  readonly seed: number;
  readonly keys: number;
  readonly directory: string;
  /** Generates the load instead of `wrk`. */
  readonly run?: ((seconds: number) => Promise<Load>) | undefined;
}

let roundCount = 0;
/** Unwritten keys reserved for each round. More than a round can write. */
const freshKeysPerRound = 1_000_000;

/** Runs one round of load and returns its cost. */
export async function measure(
  running: Running,
  args: { contender: string; workload: Workload; round: number },
  options: MeasureOptions,
): Promise<Sample> {
  roundCount += 1;
  const [server = 0] = running.pids();
  const before = {
    cache: await running.readCache?.(),
    machine: machineMs(),
    own: usageOf(running.pids()),
    server: usageOf([server]),
  };
  const stats = await (options.run?.(options.seconds) ??
    load(running, args.workload, {
      ...options,
      seed: options.seed + roundCount,
      firstFresh: roundCount * freshKeysPerRound,
    }));
  const own = usageOf(running.pids());
  const machine = machineMs();
  const serverMs = usageOf([server]).cpuMs;
  const cache = await running.readCache?.();
  const added = (counter: 'hits' | 'lookups'): number =>
    (cache?.[counter] ?? 0) - (before.cache?.[counter] ?? 0);
  const perRequest = (spentMs: number): number => (spentMs * 1_000) / stats.requests;
  return {
    contender: args.contender,
    workload: args.workload.name,
    round: args.round,
    perSecond: stats.perSecond,
    p50Ms: stats.p50Ms,
    p99Ms: stats.p99Ms,
    machineUs: perRequest(machine - before.machine),
    ownUs: perRequest(own.cpuMs - before.own.cpuMs),
    serverUs: perRequest(serverMs - before.server.cpuMs),
    residentMb: own.residentBytes / 1_048_576,
    hitShare: added('lookups') > 0 ? added('hits') / added('lookups') : undefined,
    cacheMb: cache && cache.bytes / 1_048_576,
  };
}
