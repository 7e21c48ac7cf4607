import type { IdentityState } from '../../support/memory-replica/memory-identity.ts';
import type { MemorySnapshot } from '../../support/memory-replica/memory-rows.ts';
import type { Random } from '../../../src/base/runtime/random.ts';
import type { Server } from './server.ts';
import type { World } from './world.ts';

/** Longer than a heartbeat, so that gateways have recorded this replica's progress on the others. */
export const awayMs = 2_500;

/**
 * Wipes disks or restores them from older copies. A write on two of three replicas survives only one loss, so the next
 * loss waits until the replica votes again.
 */
export class Disks {
  readonly #world: World;
  readonly #copies = new Map<Server, MemorySnapshot>();
  /** The last replaced server and its incarnation before that. */
  #replaced: { readonly server: Server; readonly incarnation: string } | undefined;

  constructor(world: World) {
    this.#world = world;
  }

  /** Sometimes backs up a random disk. */
  copyOne(random: Random): void {
    const { servers } = this.#world;
    const server = servers[Math.floor(random.next() * servers.length)]!;
    if (this.#allAdmitted() && random.next() < 0.3) this.#copies.set(server, server.replica.save());
  }

  /** Wipes a disk. With `behindProxy`, callers keep their connections. */
  lose(server: Server, behindProxy: boolean): void {
    if (!this.#allAdmitted() || server.state !== 'UP') return;
    const { nowMs } = this.#world.schedule;
    const { incarnation } = server.replica;
    this.#replaced = { server, incarnation };
    const before = server.replica.identityStore.save();
    server.wipe(this.#world.randomFor(`disk ${server.id} ${nowMs}`).uuid(), behindProxy);
    this.#concealLoss(server, before);
    this.#world.note(`${server.id} has an empty disk`);
  }

  putBack(server: Server): void {
    const copy = this.#copies.get(server);
    if (!copy || !this.#allAdmitted() || server.state !== 'UP') return;
    const { incarnation } = server.replica;
    this.#replaced = { server, incarnation };
    server.crash();
    this.#world.note(`${server.id} goes down for an older copy of its disk`);
    this.#world.schedule.after(awayMs, () => {
      const before = server.replica.identityStore.save();
      server.restore(copy);
      this.#concealLoss(server, before);
      server.recover();
      this.#world.note(`${server.id} has an older copy of its disk`);
    });
  }

  /** For the `unnoticed` control: makes the disk claim its previous identity and progress. */
  #concealLoss({ replica }: Server, before: IdentityState): void {
    if (!this.#world.options.defects.unnoticed) return;
    const incarnation = this.#world.randomFor(`hush ${this.#world.schedule.nowMs}`).uuid();
    replica.identityStore.load({ ...before, incarnation }, '');
  }

  #allAdmitted(): boolean {
    if (!this.#replaced) return true;
    const { server, incarnation } = this.#replaced;
    const { identityStore } = server.replica;
    if (identityStore.incarnation === incarnation || identityStore.latest.status !== 'admitted')
      return false;
    this.#copies.clear(); // they belong to an old incarnation
    this.#replaced = undefined;
    return true;
  }
}
