import type { Cell } from '../../causality/cell.ts';
import type { ReplicaState } from '../../placement/failure-detector.ts';
import { CallStats, type CallType } from './call-stats.ts';
import { ReplicaError, type CellRef } from '../replica.ts';

/** A tenant may use this multiple of the remaining capacity, so at most 7/8 of the total. */
const maxShareRatio = 7;
/** One large call can exceed the limit on characters. A tenant that uses less than this part of it is still served. */
const guaranteedShare = 1 / 256;

/** Limits on in-flight calls to one replica. `chars` counts the characters of their values. */
export interface InFlightLimits {
  readonly calls: number;
  readonly chars: number;
}

/** At 5 ms per call, this allows 1.6 million calls per second. A frozen replica reaches the limit quickly. */
export const defaultInFlightLimits: InFlightLimits = { calls: 8_192, chars: 64_000_000 };

/** Scales the limits down for a small heap. Each in-flight character takes several bytes per replica. */
export function inFlightLimitsFor(heapBytes: number): InFlightLimits {
  return {
    ...defaultInFlightLimits,
    chars: Math.min(defaultInFlightLimits.chars, Math.ceil(heapBytes / 16)),
  };
}

/** The cost of one call, as counted against the limits. */
export interface Load {
  readonly type: CallType;
  readonly tenant: string;
  /** Number of calls to count, one per key. Default: 1. */
  readonly calls?: number;
  readonly chars?: number;
}

/** Counts, limits and times the in-flight calls to one replica. See `GuardedReplica`. */
export class Traffic {
  readonly #limits: InFlightLimits;
  readonly #stats: Readonly<Record<CallType, CallStats>> = {
    read: new CallStats(),
    write: new CallStats(),
    scan: new CallStats(),
    sum: new CallStats(),
    count: new CallStats(),
  };
  #calls = 0;
  #chars = 0;
  readonly #tenants = new Map<string, { calls: number; chars: number }>();

  constructor(limits: InFlightLimits = defaultInFlightLimits) {
    this.#limits = limits;
  }

  get isFull(): boolean {
    return this.#calls >= this.#limits.calls || this.#chars >= this.#limits.chars;
  }

  /**
   * Reports whether the limit on calls or the tenant's share is reached. The share is `maxShareRatio` times the
   * remaining capacity, so one tenant cannot starve the others.
   *
   * Source: Choudhury and Hahne, "Dynamic queue length thresholds", 1998.
   */
  isFullFor(tenant: string): boolean {
    const { calls, chars } = this.#limits;
    const usage = this.#tenants.get(tenant);
    if (!usage) return this.#calls >= calls;
    if (usage.calls >= maxShareRatio * (calls - this.#calls)) return true;
    return usage.chars >= Math.max(guaranteedShare * chars, maxShareRatio * (chars - this.#chars));
  }

  statsFor(type: CallType): CallStats {
    return this.#stats[type];
  }

  /** Must be followed by `recordResponse` or `recordFailure`. */
  recordStart(load: Load, atMs: number): void {
    this.#stats[load.type].recordStart(atMs);
    this.#add(load, 1);
  }

  recordResponse(load: Load, { atMs, latencyMs }: { atMs: number; latencyMs: number }): void {
    this.#stats[load.type].recordResponse(atMs, latencyMs);
    this.#add(load, -1);
  }

  recordFailure(load: Load, outcome: { error: unknown; atMs: number; latencyMs: number }): void {
    const isTimeout = outcome.error instanceof ReplicaError && outcome.error.fault === 'TIMEOUT';
    if (isTimeout) this.#stats[load.type].recordTimeout(outcome.atMs, outcome.latencyMs);
    else this.#stats[load.type].recordFailure();
    this.#add(load, -1);
  }

  #add({ tenant, calls = 1, chars = 0 }: Load, sign: 1 | -1): void {
    this.#calls += sign * calls;
    this.#chars += sign * chars;
    const existing = this.#tenants.get(tenant);
    const usage = existing ?? { calls: 0, chars: 0 };
    if (!existing) this.#tenants.set(tenant, usage);
    usage.calls += sign * calls;
    usage.chars += sign * chars;
    if (usage.calls === 0) this.#tenants.delete(tenant);
  }

  reset(): void {
    for (const stats of Object.values(this.#stats)) stats.reset();
  }
}

const evaluatedTypes = ['read', 'write', 'sum'] as const satisfies readonly CallType[];
export type EvaluatedType = (typeof evaluatedTypes)[number];

interface HasCallStats {
  readonly state: ReplicaState;
  readonly region?: string | undefined;
  statsFor(type: CallType): CallStats;
}

/** Updates each replica's `slow` and `far` flags against the fastest of the others. `home` is the gateway's region. */
export function evaluateLatencies(
  replicas: readonly HasCallStats[],
  atMs: number,
  home?: string,
): void {
  for (const type of evaluatedTypes) {
    const medians = replicas.map((replica) =>
      replica.state === 'UP' ? (replica.statsFor(type).latestMedian() ?? Infinity) : Infinity,
    );
    for (const [index, replica] of replicas.entries()) {
      const bestOf = (isPeer: (other: number) => boolean): number | undefined => {
        const best = Math.min(...medians.filter((_, other) => other !== index && isPeer(other)));
        return best === Infinity ? undefined : best;
      };
      const { region = home } = replica;
      const remote =
        home === undefined || region === home
          ? undefined
          : { bestMs: bestOf((other) => replicas[other]?.region === region) };
      replica.statsFor(type).evaluate(
        atMs,
        bestOf(() => true),
        remote,
      );
    }
  }
}

export function readLoad(refs: readonly CellRef[]): Load {
  return { type: 'read', tenant: refs[0]?.tenant ?? '', calls: refs.length };
}

export function writeLoad({ tenant }: { tenant: string }, cell?: Cell): Load {
  return { type: 'write', tenant, chars: cell ? charsOf(cell) : 0 };
}

/** Approximates a cell's size in memory by the total length of its values, including an intent's. */
export function charsOf({ siblings }: Cell): number {
  let chars = 0;
  for (const { value, intent } of siblings)
    chars += (value?.length ?? 0) + (intent?.write?.version.value?.length ?? 0);
  return chars;
}
