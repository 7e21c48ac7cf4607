import type { Keyspace } from '../../../src/data/metadata/keyspaces/keyspace.ts';
import { joinInto } from '../../../src/replication/repair/join-into.ts';
import { CellIndexer } from '../../../src/replication/replica/guard/cell-indexer.ts';
import type { CellRef, Replica } from '../../../src/replication/replica/replica.ts';
import type { Random } from '../../../src/base/runtime/random.ts';
import { withOverrides } from '../controls/stores.ts';
import { Process } from './process.ts';
import type { Server } from './server.ts';
import { convergenceOf, type World } from './world.ts';

interface Path {
  readonly from: Server;
  readonly fromLink: Replica;
  readonly toLink: Replica;
}

/**
 * Aggressive anti-entropy. Like the product's, it reads from one replica and joins into another, but far more often and
 * with reads that are stale on arrival. Much of the checkers' power comes from this.
 */
export class AntiEntropy {
  readonly #world: World;
  readonly #process: Process;
  readonly #random: Random;
  readonly #links: readonly Replica[];
  #stopped = false;

  constructor(world: World) {
    this.#world = world;
    this.#process = new Process(world.schedule, { name: 'ae' });
    this.#random = world.randomFor('anti-entropy');
    this.#links = world.servers.map((server) => this.#indexing(world.link(this.#process, server)));
  }

  /** Adds index terms to writes, as a gateway does. */
  #indexing(replica: Replica): Replica {
    const { swap, keepNewest } = new CellIndexer(replica, this.#process.clock);
    return withOverrides(replica, { swap, keepNewest });
  }

  /** Starts several concurrent loops, because slow in-flight repairs expose the most bugs. */
  start(everyMs: number, loops: number): void {
    if (this.#world.options.defects.noAntiEntropy) return;
    for (let loop = 0; loop < loops; loop += 1) void this.#loop(everyMs);
  }

  stop(): void {
    this.#stopped = true;
  }

  /** Joins every cell into all of its replicas. Call after the faults have ended. */
  async settle(): Promise<void> {
    if (this.#world.options.defects.noAntiEntropy) return;
    for (let round = 0; round < 2; round += 1) {
      for (const path of this.#paths()) {
        await Promise.all(this.#cells(path.from).map((cell) => this.#copyWithRetries(path, cell)));
      }
    }
  }

  /** Joins one replica's cell into another's, if both respond. */
  async copy(keyspace: Keyspace, key: string, ends: { from: string; to: string }): Promise<void> {
    const isWanted = ({ from, toLink }: Path) => from.id === ends.from && toLink.id === ends.to;
    const { ref } = this.#world.place(keyspace, key);
    await this.#copy(this.#paths().find(isWanted)!, { ref, keyspace }, 600).catch(() => undefined);
  }

  /** Instantly copies a replica's cells to the other owners, before it is wiped. */
  async rescue(from: Server): Promise<void> {
    const { clock } = this.#process;
    for (const { ref, keyspace } of this.#cells(from)) {
      const { cell } = await from.replica.read(ref);
      const request = { ref, cell, convergence: convergenceOf(keyspace) };
      const owners = this.#world.owners(keyspace, ref.key);
      for (const { id, replica } of this.#world.servers) {
        if (id === from.id || !owners.includes(id)) continue;
        await joinInto(this.#indexing(replica), request, { deadlineMs: clock.monotonicMs() + 1e9 });
      }
    }
  }

  async #loop(everyMs: number): Promise<void> {
    const random = this.#random;
    while (!this.#stopped) {
      await this.#world.sleep(random.next() * everyMs);
      const paths = this.#paths();
      const path = paths[Math.floor(random.next() * paths.length)];
      const cells = path ? this.#cells(path.from) : [];
      const cell = cells[Math.floor(random.next() * cells.length)];
      if (path && cell) await this.#copy(path, cell, 600).catch(() => undefined);
    }
  }

  #paths(): readonly Path[] {
    const { servers } = this.#world;
    return servers.flatMap((from, at) =>
      servers.flatMap((to, there) =>
        to === from ? [] : [{ from, fromLink: this.#links[at]!, toLink: this.#links[there]! }],
      ),
    );
  }

  #cells(server: Server): readonly { ref: CellRef; keyspace: Keyspace }[] {
    return [...server.replica.snapshot().keys()].flatMap((name) => {
      const [tenant = '', storageName = '', key = ''] = name.split('\0');
      const keyspace = this.#world.keyspaces.find(
        (item) => item.tenant === tenant && item.storageName === storageName,
      );
      return keyspace ? [{ ref: { tenant, storageName, key }, keyspace }] : [];
    });
  }

  /** Copies with retries, because the first call after a crash uses a broken connection. */
  async #copyWithRetries(path: Path, args: { ref: CellRef; keyspace: Keyspace }): Promise<void> {
    const again = (): Promise<void> => this.#copy(path, args, 5_000);
    await again().catch(again).catch(again);
  }

  async #copy(
    path: Path,
    args: { ref: CellRef; keyspace: Keyspace },
    withinMs: number,
  ): Promise<void> {
    const { clock } = this.#process;
    const { ref, keyspace } = args;
    const placed = this.#world.place(keyspace, ref.key);
    if (!placed.targets.some(({ replica }) => replica.id === path.toLink.id)) return;
    const found = await path.fromLink.read(ref, { deadlineMs: clock.monotonicMs() + withinMs });
    const request = { ref: placed.ref, cell: found.cell, convergence: convergenceOf(keyspace) };
    await joinInto(path.toLink, request, { deadlineMs: clock.monotonicMs() + withinMs });
  }
}
