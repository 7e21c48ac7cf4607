import {
  assembleStore,
  type AssembledStore,
  type StoreOptions,
} from '../../src/app/assembly/store.ts';
import type { Replica } from '../../src/replication/replica/replica.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { seededRandom } from '../../src/base/runtime/random.ts';
import type { Keyspace, KeyspaceSettings } from '../../src/data/metadata/keyspaces/keyspace.ts';
import { ReplicaError } from '../../src/replication/replica/replica.ts';
import { me, mintMs, requestMs } from './bench.ts';
import { FaultyReplica } from './faulty-replica.ts';
import { ManualClock } from './manual-clock.ts';

export const roundTripMs = 80;

/** In-memory replicas in several regions, named `eu-1`, `eu-2` and so on, with one gateway in each, on virtual time. */
export class RegionBench {
  readonly clock = new ManualClock();
  readonly replicas: readonly FaultyReplica[];
  readonly gateways = new Map<string, AssembledStore>();
  /** Regions that can reach no other region. Calls across the cut time out. */
  readonly isolated = new Set<string>();
  readonly #sizes: Readonly<Record<string, number>>;
  #seed = 0;

  constructor(
    sizes: Record<string, number> = { eu: 3, us: 3 },
    options: Partial<StoreOptions> = {},
  ) {
    this.#sizes = sizes;
    this.replicas = Object.entries(sizes).flatMap(([region, size]) =>
      Array.from(
        { length: size },
        (_, index) =>
          new FaultyReplica({ id: `${region}-${index + 1}`, region, clock: this.clock }),
      ),
    );
    for (const region of Object.keys(sizes))
      this.gateways.set(region, this.createGateway(region, options));
  }

  createGateway(region: string, options: Partial<StoreOptions> = {}): AssembledStore {
    return assembleStore({
      clock: this.clock,
      random: seededRandom((this.#seed += 1)),
      log: silentLog,
      metrics: createMetrics(),
      region,
      replicas: this.replicas.map((replica) =>
        replica.region === region ? replica : this.#distant(replica, region),
      ),
      partitions: 16,
      signingKeys: ['the key of this bench'],
      timeouts: { requestMs, mintMs },
      hints: { enabled: false },
      ...options,
    });
  }

  store(region: string): AssembledStore['store'] {
    return this.gateways.get(region)!.store;
  }

  replica(id: string): FaultyReplica {
    return this.replicas.find((replica) => replica.id === id)!;
  }

  /** Advances the clock until `work` settles. */
  run<T>(work: Promise<T>): Promise<T> {
    return this.clock.settled(work);
  }

  /** Runs a request and counts the round trips between regions that it waited for. */
  async timed<T>(request: () => Promise<T>): Promise<{ result: T; crossings: number }> {
    const startMs = this.clock.monotonicMs();
    const finish = (result: T) => ({
      result,
      crossings: Math.floor((this.clock.monotonicMs() - startMs) / roundTripMs),
    });
    return this.run(request().then(finish));
  }

  /** Creates a keyspace, by default with up to three copies in each region, and loads it at every gateway. */
  async keyspace(name: string, settings: Partial<KeyspaceSettings> = {}): Promise<Keyspace> {
    const regions =
      settings.regions ??
      Object.entries(this.#sizes).map(([region, size]) => ({ region, copies: Math.min(3, size) }));
    const replicationFactor = regions.reduce((sum, { copies }) => sum + copies, 0);
    const stores = [...this.gateways.values()].map(({ store }) => store);
    const all = { regions, replicationFactor, ...settings };
    const keyspace = await this.run(stores[0]!.createKeyspace(me, name, all));
    for (const store of stores) await this.run(store.keyspace(me, name));
    return keyspace;
  }

  /** Returns the replica as seen from another region. Every call that has a deadline takes one round trip. */
  #distant(replica: FaultyReplica, from: string): Replica {
    const isCut = () => this.isolated.has(from) || this.isolated.has(replica.region!);
    const travel = async (deadlineMs: number): Promise<void> => {
      await this.clock.sleep(roundTripMs / 2);
      if (!isCut()) return;
      await this.clock.sleep(Math.max(0, deadlineMs - this.clock.monotonicMs()));
      throw new ReplicaError('TIMEOUT', 'timed out', true);
    };
    return new Proxy(replica, {
      get(target, name) {
        const member = Reflect.get(target, name, target);
        if (typeof member !== 'function') return member;
        return (...args: { deadlineMs?: number }[]) => {
          const deadlineMs = args.at(-1)?.deadlineMs;
          if (deadlineMs === undefined) return member.apply(target, args);
          return travel(deadlineMs)
            .then(() => member.apply(target, args))
            .then((reply) => travel(deadlineMs).then(() => reply));
        };
      },
    });
  }
}
