import type { Random } from '../../../../src/base/runtime/random.ts';
import { awayMs, Disks } from '../../world/disks.ts';
import { calm } from '../../world/network.ts';
import type { World } from '../../world/world.ts';
import type { Space } from './client.ts';
import { pick } from './data.ts';

/** Faults that are timed to hit an index where it is weakest. They add to those of the nemesis. */
export class IndexFaults {
  readonly #world: World;
  readonly #random: Random;
  readonly #disks: Disks;
  readonly #spaces: readonly Space[];
  readonly #onStored = new Set<World['onStored']>();

  constructor(world: World, spaces: readonly Space[]) {
    this.#world = world;
    this.#random = world.randomFor('index faults');
    this.#disks = new Disks(world);
    this.#spaces = spaces;
    world.onStored = (...args) => this.#onStored.forEach((listener) => listener(...args));
  }

  /**
   * Repeatedly cuts each gateway off from a different minority of the replicas, until the faults end. Concurrent writes
   * then reach different majorities, and a query asks yet another.
   */
  async splitGateways(minority: number): Promise<void> {
    const { network, gateways } = this.#world;
    while (network.weather !== calm) {
      const { members } = gateways[0]!.assembled.cluster;
      const first = Math.floor(this.#random.next() * members.length);
      const cuts = gateways.flatMap(({ name }, place) =>
        Array.from({ length: minority }, (_, at) => {
          return [name, members[(first + place * minority + at) % members.length]!.id] as const;
        }),
      );
      for (const ends of cuts) network.cut(...ends);
      await this.#world.sleep(1_000 + this.#random.next() * 2_500);
      for (const ends of cuts) network.reconnect(...ends);
      // A move needs a gateway that reaches every replica.
      await this.#world.sleep(this.#random.next() * 800 * this.#world.options.slowness ** 2);
    }
  }

  /** Sometimes confines a write to the first replica that stores it. Call the result once the write has returned. */
  dropForwards(gateway: string, keyspace: string, key: string): (() => void) | undefined {
    const { network, schedule } = this.#world;
    if (network.weather === calm || this.#random.next() < 0.4) return undefined;
    const listener: World['onStored'] = (ref) => {
      if (ref.storageName === keyspace && ref.key === key) network.block(gateway, key);
    };
    this.#onStored.add(listener);
    return () => {
      this.#onStored.delete(listener);
      schedule.after(1, () => network.unblock(gateway, key));
    };
  }

  /** Keeps the last gateway from reading the keyspaces' records, so that it writes with a stale copy. */
  hideDirectory(forMs: number): void {
    const { network, gateways, schedule } = this.#world;
    const { name } = gateways.at(-1)!;
    this.#world.note(`${name} cannot read the directory`);
    for (const { keyspace } of this.#spaces) {
      network.block(name, `t/${keyspace}`);
      schedule.after(forMs, () => network.unblock(name, `t/${keyspace}`));
    }
  }

  /** Takes a replica down for a while, or wipes it. */
  loseReplica(): void {
    const { servers, schedule } = this.#world;
    const server = pick(this.#random, servers);
    if (server.state !== 'UP') return;
    if (this.#random.next() < 0.6) {
      this.#world.note(`${server.id} goes down`);
      server.crash();
      schedule.after(500 + this.#random.next() * 2_000, () => server.recover());
      return;
    }
    this.#disks.lose(server, this.#random.next() < 0.5);
    this.#recordLoss(0);
  }

  /** Backs up some disks, and replaces one of them with its copy after a while. */
  async restoreReplica(afterMs: number): Promise<void> {
    for (let tries = 0; tries < 8; tries += 1) this.#disks.copyOne(this.#random);
    await this.#world.sleep(afterMs);
    // Only the first server that has a copy is restored.
    for (const server of this.#world.servers) this.#disks.putBack(server);
    this.#recordLoss(awayMs);
  }

  #recordLoss(lastsMs: number): void {
    const start = this.#world.history.tick();
    for (const { diskLosses } of this.#spaces)
      diskLosses.push({ start, end: start + lastsMs * 1e6 });
  }
}
