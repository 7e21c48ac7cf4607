import {
  keyspaceDefaults,
  type Keyspace,
  type KeyspaceSettings,
} from '../../../src/data/metadata/keyspaces/keyspace.ts';
import type { Cell } from '../../../src/replication/causality/cell.ts';
import { policies } from '../../../src/data/metadata/policies.ts';
import type { PlacedKey } from '../../../src/replication/coordinator/plan.ts';
import type { StoreOptions } from '../../../src/app/assembly/store.ts';
import { MemoryReplica } from '../../support/memory-replica/memory-replica.ts';
import type { CellRef, Replica } from '../../../src/replication/replica/replica.ts';
import { seededRandom, type Random } from '../../../src/base/runtime/random.ts';
import type { Defects } from '../controls/defects.ts';
import { History } from '../history.ts';
import { Gateway, type FeedOptions } from './gateway.ts';
import { Link } from './link.ts';
import { calm, Network, type NetworkConditions } from './network.ts';
import { Process } from './process.ts';
import { Rounds } from './rounds.ts';
import { Schedule } from './schedule.ts';
import { Server, type OpenTransactions } from './server.ts';
import { StalledLink, type Stall, type Stalls } from './stalled-link.ts';
import { createTrace, type Trace } from './trace.ts';

/** The regions of a simulated cluster. */
export interface Geography {
  /** The region of each replica, by index. */
  readonly replicas: readonly string[];
  /** The region of each gateway, by index. A replacement starts in the same region. */
  readonly gateways: readonly string[];
  /** One-way delay between any two regions. */
  readonly crossingMs: number;
}

export interface WorldOptions {
  readonly seed: number;
  readonly replicas: number;
  /** Number of initial members. Enables topology changes. Default: all replicas, with a fixed topology. */
  readonly initialMembers?: number;
  /** Time for gateways to adopt a new topology before copying starts. */
  readonly adoptMs: number;
  /** The default ends before its first renewal, so that a long stage has several movers. */
  readonly moverLeaseMs?: number;
  readonly gateways: number;
  /** Default: no process has a region. */
  readonly regions?: Geography;
  readonly weather: NetworkConditions;
  /** Maximum offset of a gateway's wall clock, in either direction. */
  readonly skewMaxMs: number;
  /** Gateways read the replicas' clocks and use their median. Default: each uses its own clock, the worst case. */
  readonly readsClocks?: boolean;
  /** Multiplier for client think time. */
  readonly slowness: number;
  readonly requestMs: number;
  readonly mintMs: number;
  /** Maximum total value size of a range page. */
  readonly pageBytes: number;
  /** Interval of the product's own anti-entropy. 0 disables it and leaves only the simulator's. */
  readonly antiEntropyEveryMs: number;
  /** Disables hints, so that a replica that missed a write stays behind. */
  readonly withoutHints?: boolean;
  readonly tombstoneGraceMs: number;
  /** Interval between scans for deleted and expired cells. 0 disables them. */
  readonly retireEveryMs: number;
  /** Settings for readmitting a replica that lost data. */
  readonly identity: NonNullable<StoreOptions['identity']>;
  /** Transactions that commit late and therefore out of order. */
  readonly open: OpenTransactions;
  /** Default: gateways never stall. */
  readonly stalls?: Stalls;
  /** Default: the sweeper is off, because few scenarios have transactions. */
  readonly transactions?: StoreOptions['transactions'];
  /** Returns the cache limits of a gateway. Default: those of the product. */
  readonly readCache?: (gateway: string) => NonNullable<StoreOptions['readCache']>;
  /** Wraps each link to a replica, to inject faults that only one scenario needs. */
  readonly link?: Defects['link'];
  /** Returns the feed options of a gateway. */
  readonly feed: (world: World, gateway: string) => FeedOptions;
  /** Maximum number of operations. Used to shrink a failing run. */
  readonly operationsMax: number;
  readonly trace: 'none' | 'hash' | 'lines';
  readonly defects: Defects;
}

/** A simulated cluster of gateways and replicas on an unreliable network, in virtual time. */
export class World {
  readonly options: WorldOptions;
  readonly schedule = new Schedule();
  readonly trace: Trace;
  readonly network: Network;
  readonly history: History;
  readonly servers: readonly Server[];
  readonly gateways: Gateway[] = [];
  /** Keyspaces that anti-entropy repairs, including the keyspace directory. */
  readonly keyspaces: Keyspace[];
  /** Every LWW version sent to a replica. */
  readonly offered: { key: string; cell: Cell }[] = [];
  readonly rounds: Rounds;
  /** Violations that apply to every workload, such as an unexpected error. */
  readonly problems: string[] = [];
  /** Disposed when the run ends, even if it hangs. */
  readonly cleanup = new DisposableStack();
  /** Called whenever a replica stores a cell through a swap. A scenario may replace it. */
  onStored: (ref: CellRef, cell: Cell) => void = () => undefined;
  /** The number of keys and pages that gateways have served from their caches. */
  cacheHits = 0;
  /** Lets a workload assemble more components on a gateway that will replace another. */
  onGatewayStarted: ((gateway: Gateway) => void) | undefined;
  #gatewaysMade = 0;
  #operations = 0;
  #isAfterwards = false;
  #processes = 0;
  #values = 0;

  constructor(options: WorldOptions) {
    this.options = options;
    this.rounds = new Rounds(options.replicas);
    this.trace = createTrace(options.trace);
    this.network = new Network(
      {
        data: this.randomFor('network'),
        hints: this.randomFor('network of hints'),
        register: this.randomFor('network of registers'),
        moves: this.randomFor('network of moves'),
      },
      options.regions?.crossingMs,
    );
    this.history = new History(() => this.schedule.nowMs);
    this.servers = Array.from({ length: options.replicas }, (_, index) => this.#startServer(index));
    const system = { tenant: '$system', name: 'keyspaces', storageName: 'keyspaces' };
    this.keyspaces = [
      { ...keyspaceDefaults, ...system, replicationFactor: 3, allowsFewerReplicas: true },
    ];
    for (let index = 0; index < options.gateways; index += 1)
      this.gateways.push(this.#startGateway(index));
  }

  /** Returns an independent random stream for `part`, so that components do not affect each other. */
  randomFor(part: string): Random {
    let hash = this.options.seed >>> 0;
    for (const char of part) hash = Math.imul(hash ^ char.charCodeAt(0), 0x01000193) >>> 0;
    const random = seededRandom(hash);
    for (let round = 0; round < 4; round += 1) random.next();
    return random;
  }

  note(line: string): void {
    this.trace.add(this.schedule.nowMs, line);
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.schedule.after(delayMs, resolve));
  }

  /** Counts an operation, or returns false once the operation limit is reached. */
  admit(): boolean {
    if (this.#isAfterwards) return true;
    if (this.#operations >= this.options.operationsMax) return false;
    this.#operations += 1;
    return true;
  }

  /** Exempts later operations from the limit. */
  afterwards(): void {
    this.#isAfterwards = true;
  }

  /** Returns a new client number. */
  newProcess(): number {
    return ++this.#processes;
  }

  /** Returns a value that no client has written yet. */
  newValue(): number {
    return ++this.#values;
  }

  get operations(): number {
    return this.#operations;
  }

  /** Creates a keyspace and loads it on every gateway. Call before faults start. */
  async createKeyspace(
    tenant: string,
    name: string,
    settings: Partial<KeyspaceSettings>,
  ): Promise<Keyspace> {
    const [first] = this.gateways;
    const keyspace = await first!.store.createKeyspace({ tenant }, name, settings);
    await Promise.all(this.gateways.map(({ store }) => store.keyspace({ tenant }, name)));
    this.keyspaces.push(keyspace);
    return keyspace;
  }

  /** Returns a key's placement according to the first gateway. */
  place(keyspace: Keyspace, key: string): PlacedKey {
    return this.gateways[0]!.assembled.cluster.placeKey(keyspace, key);
  }

  /** Returns the ids of a key's primaries. */
  owners(keyspace: Keyspace, key: string): readonly string[] {
    return this.place(keyspace, key).targets.map(({ replica }) => replica.id);
  }

  /** Stores the initial topology, in scenarios that change it. */
  async begin(): Promise<void> {
    for (const { assembled } of this.gateways) await assembled.topology?.manager.initialize();
  }

  startFaults(): void {
    this.network.weather = this.options.weather;
    for (const server of this.servers) server.open = this.options.open;
  }

  /** Ends every fault. */
  stopFaults(): void {
    this.network.weather = calm;
    this.network.heal();
    for (const server of this.servers) {
      server.open = { share: 0, maxMs: 0 };
      server.standbys.clear();
      if (server.state !== 'UP') server.recover();
    }
  }

  /** Kills a gateway and replaces it with one that has a new id. */
  async replaceGateway(index: number): Promise<void> {
    const gateway = this.gateways[index]!;
    const next = this.#startGateway(index);
    this.onGatewayStarted?.(next);
    await this.#ready(next);
    this.note(`${gateway.name} is killed, and ${next.name} takes its place`);
    gateway.kill();
    this.gateways[index] = next;
  }

  /** Waits until a gateway has loaded its keyspaces, like a load balancer's readiness check. */
  async #ready(gateway: Gateway): Promise<void> {
    await gateway.assembled.topology?.manager.initialize().catch(() => undefined);
    for (const { tenant, name } of this.keyspaces.filter((item) => item.tenant !== '$system')) {
      const found = (): Promise<Keyspace | undefined> =>
        gateway.store.keyspace({ tenant }, name).catch(() => undefined);
      while (!(await found())) await this.sleep(20);
    }
  }

  /** Creates a link from a process to a server, with the control's defects applied. */
  link(process: Process, server: Server): Replica {
    const { stalls, defects } = this.options;
    const plain = new Link(this, process, server);
    const stalled = stalls
      ? new StalledLink(plain, this.#stalling(process, server, stalls))
      : plain;
    const from = { process, world: this };
    const link = this.options.link?.(stalled, from) ?? stalled;
    return defects.link?.(link, from) ?? link;
  }

  #stalling(process: Process, server: Server, { share, maxMs }: Stalls): Stall {
    const random = this.randomFor(`stalls of ${process.name} at ${server.id}`);
    return async (step, key) => {
      const stall = { from: process.name, to: server.id, call: `stall ${step}`, key };
      if (this.network.weather === calm)
        await new Promise<void>((resume) => this.network.deliver(stall, resume));
      else if (random.next() < share) await process.clock.sleep(random.next() * maxMs);
    };
  }

  #startServer(index: number): Server {
    const random = this.randomFor(`server${index}`);
    const process = new Process(this.schedule, {
      name: `r${index}`,
      originMs: Math.floor(random.next() * 1e6),
    });
    const region = this.options.regions?.replicas[index];
    this.network.locate(process.name, region);
    const options = {
      id: process.name,
      ...(region === undefined ? {} : { region }),
      incarnation: random.uuid(),
      clock: process.clock,
      // Every second replica treats all cells as large, so digest reads return only digests.
      ...(index % 2 === 0 ? { largeBytes: 0 } : {}),
    };
    const replica = this.options.defects.replica?.(options) ?? new MemoryReplica(options);
    const time = { schedule: this.schedule, random: this.randomFor(`commits ${index}`) };
    return new Server({ process, replica }, time);
  }

  #startGateway(index: number): Gateway {
    const number = ++this.#gatewaysMade;
    const random = this.randomFor(`gateway${number}`);
    const process = new Process(this.schedule, {
      name: `g${number}`,
      originMs: Math.floor(random.next() * 1e6),
      skewMs: Math.round((random.next() * 2 - 1) * this.options.skewMaxMs),
    });
    this.network.locate(process.name, this.options.regions?.gateways[index]);
    return new Gateway(this, process, random);
  }
}

export function convergenceOf(keyspace: Keyspace) {
  return policies[keyspace.conflicts];
}
