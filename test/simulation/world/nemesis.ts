import type { AntiEntropy } from './anti-entropy.ts';
import { Disks } from './disks.ts';
import { Standby } from './standby.ts';
import type { World } from './world.ts';

/** Relative weights of the faults to inject. 0 or absent disables a fault. */
export interface Faults {
  readonly crash?: number;
  readonly freeze?: number;
  /** Three replicas go down and recover together. */
  readonly outage?: number;
  /** One replica is cut off from everyone. */
  readonly isolate?: number;
  /** One replica is cut off after it commits a write but before it responds. */
  readonly strand?: number;
  /** Messages between one gateway and one replica are dropped in one direction. */
  readonly oneWay?: number;
  /** One region is cut off from the others. */
  readonly regionCut?: number;
  /** Messages into one region are dropped, or those out of it. */
  readonly regionOneWay?: number;
  readonly gatewayCrash?: number;
  readonly wipe?: number;
  /** A disk is silently replaced by an empty one or, for `oldDisk`, by an older copy. */
  readonly newDisk?: number;
  readonly oldDisk?: number;
  /** For one gateway, two replicas resolve to standbys that fall behind. */
  readonly standby?: number;
  readonly clockStep?: number;
  /** Mean interval between faults. */
  readonly everyMs: number;
  /** Maximum duration of a fault. */
  readonly lastMs: number;
}

type FaultName = Exclude<keyof Faults, 'everyMs' | 'lastMs'>;

type Undo = (task: () => void) => void;

/** Injects faults until stopped, at most one at a time per replica. */
export class Nemesis {
  readonly #world: World;
  readonly #faults: Faults;
  readonly #repair: AntiEntropy;
  readonly #disks: Disks;
  #stopped = false;

  constructor(world: World, faults: Faults, repair: AntiEntropy) {
    this.#world = world;
    this.#faults = faults;
    this.#repair = repair;
    this.#disks = new Disks(world);
  }

  async run(): Promise<void> {
    const random = this.#world.randomFor('nemesis');
    const wipe = this.#world.options.defects.wipes ? { wipe: 3 } : {};
    const weights: readonly (readonly [string, number])[] = Object.entries({
      ...this.#faults,
      ...wipe,
    }).filter(([name]) => !name.endsWith('Ms'));
    const total = weights.reduce((sum, [, weight]) => sum + weight, 0);
    for (const isOver = (): boolean => this.#stopped; total > 0 && !isOver();) {
      await this.#world.sleep(random.next() * 2 * this.#faults.everyMs);
      if (isOver()) return;
      if (this.#faults.oldDisk) this.#disks.copyOne(random);
      let at = random.next() * total;
      const found = weights.find(([, weight]) => (at -= weight) < 0);
      const who = random.next();
      const howLongMs = random.next() * this.#faults.lastMs;
      if (found) await this.#inject(found[0] as FaultName, { who, howLongMs, coin: random.next() });
    }
  }

  stop(): void {
    this.#stopped = true;
  }

  async #inject(
    fault: FaultName,
    options: { who: number; howLongMs: number; coin: number },
  ): Promise<void> {
    const world = this.#world;
    const server = world.servers[Math.floor(options.who * world.servers.length)]!;
    const index = Math.floor(options.coin * world.gateways.length);
    const gateway = world.gateways[index]!;
    world.note(`fault ${fault} ${server.id} ${gateway.name} for ${options.howLongMs.toFixed(1)}`);
    const undo = (task: () => void): void => void world.schedule.after(options.howLongMs, task);
    switch (fault) {
      case 'crash':
      case 'freeze':
        if (server.state !== 'UP') return;
        if (fault === 'crash') server.crash();
        else server.freeze();
        undo(() => server.recover());
        return;
      case 'outage':
        this.#outage(options.who, undo);
        return;
      case 'isolate':
        this.#isolate(server.id, undo);
        return;
      case 'strand':
        server.afterNextChange(() => this.#isolate(server.id, undo));
        return;
      case 'oneWay': {
        const ends: [string, string] =
          options.howLongMs % 2 < 1 ? [gateway.name, server.id] : [server.id, gateway.name];
        world.network.cut(...ends);
        undo(() => world.network.reconnect(...ends));
        return;
      }
      case 'regionCut':
      case 'regionOneWay': {
        const oneWay = options.howLongMs % 2 < 1 ? 'in' : 'out';
        undo(world.network.cutRegion(gateway.region!, fault === 'regionCut' ? 'both' : oneWay));
        return;
      }
      case 'gatewayCrash':
        return world.replaceGateway(index);
      case 'wipe':
        return this.#wipe(server.id, options.coin < 0.5);
      case 'newDisk':
        this.#disks.lose(server, options.coin < 0.5);
        return;
      case 'oldDisk':
        this.#disks.putBack(server);
        return;
      case 'standby':
        return this.#switchOver(options, undo);
      case 'clockStep':
        gateway.process.skewMs = (options.coin * 2 - 1) * world.options.skewMaxMs;
    }
  }

  /** Routes one gateway to standbys of two replicas. Only one switchover runs at a time. */
  #switchOver(options: { who: number; howLongMs: number; coin: number }, undo: Undo): void {
    const { servers, gateways, schedule } = this.#world;
    if (servers.some(({ standbys }) => standbys.size > 0)) return;
    const { name } = gateways[Math.floor(options.coin * gateways.length)]!;
    const spared = Math.floor(options.who * servers.length);
    for (const server of servers.filter((_, at) => at !== spared)) {
      const standby = new Standby(server, server.process);
      server.standbys.set(name, standby);
      schedule.after(options.howLongMs / 2, () => standby.fallBehind());
      undo(() => server.standbys.delete(name));
    }
  }

  #outage(who: number, undo: Undo): void {
    const { servers } = this.#world;
    const first = Math.floor(who * servers.length);
    const gone = [0, 1, 2]
      .map((step) => servers[(first + step) % servers.length]!)
      .filter(({ state }) => state === 'UP');
    for (const server of gone) server.crash();
    undo(() => {
      for (const server of gone) server.recover();
    });
  }

  #isolate(id: string, undo: Undo): void {
    if (this.#stopped) return;
    const { network, gateways } = this.#world;
    const others = ['ae', ...gateways.map(({ name }) => name)];
    for (const name of others) {
      network.cut(name, id);
      network.cut(id, name);
    }
    undo(() => {
      for (const name of others) {
        network.reconnect(name, id);
        network.reconnect(id, name);
      }
    });
  }

  /**
   * Copies the replica's data elsewhere before wiping it. No level guarantees that a single copy survives disk loss.
   */
  async #wipe(id: string, behindProxy: boolean): Promise<void> {
    const { servers, options } = this.#world;
    const server = servers.find((item) => item.id === id);
    if (server?.state !== 'UP') return;
    await this.#repair.rescue(server);
    const incarnation = options.defects.keepsIncarnation
      ? server.replica.incarnation
      : this.#world.randomFor(`wipe ${id} ${this.#world.schedule.nowMs}`).uuid();
    const before = server.replica.identityStore.save();
    server.wipe(incarnation, behindProxy);
    // Simulate an identity row that was edited manually.
    if (options.defects.unnoticed)
      server.replica.identityStore.load({ ...before, incarnation }, '');
  }
}
