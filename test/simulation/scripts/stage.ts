import type { Keyspace } from '../../../src/data/metadata/keyspaces/keyspace.ts';
import type { Cell } from '../../../src/replication/causality/cell.ts';
import { Client, type ClientOptions } from '../client.ts';
import type { AntiEntropy } from '../world/anti-entropy.ts';
import { Disks } from '../world/disks.ts';
import type { Hold, Pattern } from '../world/holds.ts';
import type { Moves } from '../world/moves.ts';
import type { Server } from '../world/server.ts';
import type { World } from '../world/world.ts';

/**
 * An order of events that random faults seldom produce. It replaces the clients and the faults of a scenario, whose
 * setup and checker stay the same. The network is calm, so only the script delays or loses a message.
 *
 * The same script runs on the broken and on the intact product, and on any seed. It must therefore name messages by
 * what they are, never by their number, and leave it to the checker to judge the results.
 */
export type Script = (stage: Stage) => Promise<unknown>;

/** What a script can do to a simulated cluster. */
export class Stage {
  readonly world: World;
  readonly moves: Moves;
  readonly #repair: AntiEntropy;

  constructor(world: World, repair: AntiEntropy, moves: Moves) {
    this.world = world;
    this.moves = moves;
    this.#repair = repair;
  }

  /** Returns a client that uses only this gateway. */
  client(gateway: string, options: ClientOptions): Client {
    return new Client(this.world, { ...options, gateways: [gateway] });
  }

  keyspace(name: string): Keyspace {
    return this.world.keyspaces.find((keyspace) => keyspace.name === name)!;
  }

  /** Returns the names of a key's replicas, in order of preference. */
  replicasOf(keyspace: string, key: string): readonly string[] {
    return this.world.owners(this.keyspace(keyspace), key);
  }

  server(name: string): Server {
    return this.world.servers.find(({ id }) => id === name)!;
  }

  /** Returns what a replica stores now, without a message. */
  cell(replica: string, keyspace: string, key: string): Cell | undefined {
    const { tenant, storageName } = this.keyspace(keyspace);
    return this.server(replica).replica.snapshot().get([tenant, storageName, key].join('\0'))?.cell;
  }

  /** Gives a replica an empty disk. Behind a proxy, its callers keep their connections. */
  wipe(name: string, { behindProxy = false } = {}): void {
    new Disks(this.world).lose(this.server(name), behindProxy);
  }

  /** Keeps matching messages in the network. Those that still wait when the script ends are lost. */
  hold(pattern: Pattern): Hold {
    return this.world.network.hold(pattern);
  }

  /** Loses the matching messages while `work` runs. */
  async losing<T>(pattern: Pattern, work: () => Promise<T>): Promise<T> {
    const hold = this.hold(pattern);
    return work().finally(() => hold.lose());
  }

  /** Waits for a condition, or for `limitMs`: the intact product may never do what the broken one does. */
  async until(condition: () => boolean, limitMs = 1_000): Promise<void> {
    for (let waitedMs = 0; waitedMs < limitMs && !condition(); waitedMs += 1)
      await this.world.sleep(1);
  }

  /** Waits until the messages that are on their way, and their responses, have arrived. */
  settle(): Promise<void> {
    return this.world.sleep(10);
  }

  /** Joins one replica's cell into another's, as anti-entropy does. */
  repair(keyspace: string, key: string, path: { from: string; to: string }): Promise<void> {
    return this.#repair.copy(this.keyspace(keyspace), key, path);
  }
}
