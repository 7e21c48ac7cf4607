import { assembleStore, type AssembledStore } from '../../src/app/assembly/store.ts';
import type { TopologyOptions } from '../../src/app/assembly/topology.ts';
import type { Cell } from '../../src/replication/causality/cell.ts';
import type { Keyspace, KeyspaceSettings } from '../../src/data/metadata/keyspaces/keyspace.ts';
import type { Plan, PlacedKey } from '../../src/replication/coordinator/plan.ts';
import type { ReplicaOutcome } from '../../src/replication/coordinator/receipt.ts';
import { StoreError } from '../../src/base/errors.ts';
import type { HintSettings } from '../../src/replication/repair/hints/hint-settings.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { seededRandom } from '../../src/base/runtime/random.ts';
import type { ReadCacheOptions } from '../../src/data/service/cache/read-cache.ts';
import { FaultyReplica } from './faulty-replica.ts';
import { ManualClock } from './manual-clock.ts';

export const me = { tenant: 'acme' };
export const requestMs = 2_000;
export const mintMs = 500;

/** A key's replicas. Almost all tests use three. */
type Holders = [FaultyReplica, FaultyReplica, FaultyReplica, ...FaultyReplica[]];

/** In-memory replicas, one or more gateways, and a manual clock. */
export class Bench {
  readonly clock = new ManualClock();
  readonly replicas: readonly FaultyReplica[];
  readonly gateways: AssembledStore[] = [];
  readonly #hints: Partial<HintSettings>;
  readonly #pageBytes: number;
  readonly #topology: TopologyOptions | undefined;

  /**
   * `count` can list each replica's region, and the gateways are then in the first. Hints are off by default, because
   * they would mask read repair.
   */
  constructor(
    count: number | readonly string[] = 3,
    hints: Partial<HintSettings> = { enabled: false },
    pageBytes = Infinity,
    topology?: TopologyOptions,
  ) {
    this.#hints = hints;
    this.#topology = topology;
    this.#pageBytes = pageBytes;
    const regions = typeof count === 'number' ? Array.from({ length: count }, () => '') : count;
    this.replicas = regions.map((region, index) => {
      const id = `replica-${index + 1}`;
      return new FaultyReplica({ id, clock: this.clock, ...(region && { region }) });
    });
    this.addGateway();
  }

  protected get readCache(): ReadCacheOptions {
    return {};
  }

  /** Adds a gateway whose wall clock is `aheadMs` ahead. */
  addGateway(
    hints: Partial<HintSettings> = this.#hints,
    aheadMs = 0,
    topology = this.#topology,
  ): AssembledStore {
    const gateway = assembleStore({
      clock: aheadMs === 0 ? this.clock : this.clock.ahead(aheadMs),
      random: seededRandom(this.gateways.length + 1),
      log: silentLog,
      metrics: createMetrics(),
      replicas: this.replicas,
      region: this.replicas[0]?.region,
      partitions: 16,
      signingKeys: ['the key of this bench'],
      timeouts: { requestMs, mintMs },
      hints,
      pageBytes: this.#pageBytes,
      readCache: this.readCache,
      ...(topology ? { topology } : {}),
    });
    this.gateways.push(gateway);
    return gateway;
  }

  get gateway(): AssembledStore {
    return this.gateways[0]!;
  }
  get store(): AssembledStore['store'] {
    return this.gateway.store;
  }

  /** Advances the clock until `work` settles. */
  run<T>(work: Promise<T>): Promise<T> {
    return this.clock.settled(work);
  }

  keyspace(name: string, settings: Partial<KeyspaceSettings> = {}): Promise<Keyspace> {
    return this.run(this.store.createKeyspace(me, name, settings));
  }

  place(keyspace: Keyspace, key: string): PlacedKey {
    return this.gateway.cluster.placeKey(keyspace, key);
  }

  /** Returns a key's replicas in preference order. */
  holders(keyspace: Keyspace, key: string): Holders {
    const { targets } = this.place(keyspace, key);
    return targets.map(({ replica }) => this.replica(replica.id)) as unknown as Holders;
  }

  replica(id: string): FaultyReplica {
    return this.replicas.find((replica) => replica.id === id)!;
  }

  plan(more: Partial<Plan> = {}): Plan {
    const startMs = this.clock.monotonicMs();
    return { need: 2, writeBack: true, startMs, deadlineMs: startMs + requestMs, ...more };
  }

  /** Returns the stored cell, bypassing faults. */
  held(replica: FaultyReplica, keyspace: Keyspace, key: string): Cell | undefined {
    return replica.inner.snapshot().get(`${keyspace.tenant}\0${keyspace.storageName}\0${key}`)
      ?.cell;
  }

  /** Returns the stored values, sorted. */
  values(replica: FaultyReplica, keyspace: Keyspace, key: string): (string | null)[] {
    return (this.held(replica, keyspace, key)?.siblings ?? []).map(({ value }) => value).sort();
  }

  /** Waits for all background work. */
  async quiet(): Promise<void> {
    for (const { deps, directory } of this.gateways) {
      await this.run(Promise.all([deps.repair.idle(), directory.idle()]));
    }
    await this.clock.advance(3_000);
  }
}

/** Creates a keyspace "carts" on three replicas and returns the key's replicas. */
export async function threeHolders(
  key: string,
  settings: Partial<KeyspaceSettings> = {},
): Promise<{ bench: Bench; keyspace: Keyspace; holders: Holders }> {
  const bench = new Bench();
  const keyspace = await bench.keyspace('carts', settings);
  return { bench, keyspace, holders: bench.holders(keyspace, key) };
}

/** Returns the `StoreError` that `work` rejects with. Throws if it succeeds. */
export async function rejectionOf(work: Promise<unknown>): Promise<StoreError> {
  try {
    await work;
  } catch (error) {
    if (error instanceof StoreError) return error;
    throw error;
  }
  throw new Error('Expected a StoreError, but the call succeeded.');
}

/** Maps each replica in a receipt to its status. */
export function statuses(lines: unknown): Record<string, string> {
  return Object.fromEntries(
    (lines as ReplicaOutcome[]).map(({ replica, status }) => [replica, status]),
  );
}

/** A bench on which every read reaches the coordinator, for tests of the calls that it makes. */
export class UncachedBench extends Bench {
  protected override get readCache(): ReadCacheOptions {
    return { maxBytes: 0 };
  }
}
