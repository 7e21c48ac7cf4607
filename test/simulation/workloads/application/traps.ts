import { ReplicaError, type Replica } from '../../../../src/replication/replica/replica.ts';
import { withOverrides } from '../../controls/stores.ts';
import type { Process } from '../../world/process.ts';
import type { Server } from '../../world/server.ts';
import type { World } from '../../world/world.ts';

/** Long enough for a user's write to finish. */
const holdMs = 120;

const trapsByWorld = new WeakMap<World, Traps>();

export function trapsOf(world: World): Traps {
  if (!trapsByWorld.has(world)) trapsByWorld.set(world, new Traps(world));
  return trapsByWorld.get(world)!;
}

/** Faults that wait for one step of one key's write. Random timing seldom hits these steps. */
export class Traps {
  readonly #world: World;
  /** By key. The replica is the first that was asked to store it. */
  readonly #stranded = new Map<string, { replica?: string }>();
  readonly #awaitedRounds = new Map<string, () => void>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Lets only one replica store the key while `write` runs. Returns that replica, if a write got so far. */
  async strand(key: string, write: () => Promise<unknown>): Promise<Server | undefined> {
    const trap: { replica?: string } = {};
    this.#stranded.set(key, trap);
    await write();
    this.#stranded.delete(key);
    return this.#world.servers.find(({ id }) => id === trap.replica);
  }

  /** Calls `interfere` when the next consensus round for the key has read it, and delays that round's write. */
  duringNextRound(key: string, interfere: () => void): void {
    this.#awaitedRounds.set(key, interfere);
  }

  clear(): void {
    this.#awaitedRounds.clear();
  }

  /** Returns a link to a replica on which the traps act. */
  wrap(link: Replica, { clock }: Process): Replica {
    const refuse = () => Promise.reject(new ReplicaError('REFUSED', 'trapped', false));
    return withOverrides(link, {
      swap: (ref, ...rest) => {
        const trap = this.#stranded.get(ref.key);
        if (trap && (trap.replica ??= link.id) !== link.id) return refuse();
        return link.swap(ref, ...rest);
      },
      putHint: (hint, options) =>
        this.#stranded.has(hint.ref.key) ? refuse() : link.putHint(hint, options),
      prepare: (ref, ...rest) => {
        const interfere = this.#awaitedRounds.get(ref.key);
        if (!interfere) return link.prepare(ref, ...rest);
        return link.prepare(ref, ...rest).then(async (result) => {
          if (this.#awaitedRounds.delete(ref.key)) interfere();
          await clock.sleep(holdMs);
          return result;
        });
      },
    });
  }
}
