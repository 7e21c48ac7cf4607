import {
  barrierLimits,
  type Barrier,
  type CellSource,
} from '../../../src/replication/replica/barrier.ts';
import { refName } from '../../../src/replication/replica/cell-ref.ts';
import { ReplicaError, type CallOptions } from '../../../src/replication/replica/replica.ts';
import type { Clock } from '../../../src/base/runtime/clock.ts';
import { listKeyDigests } from './memory-digests.ts';
import { stored, type MemoryRow, type MemorySnapshot } from './memory-rows.ts';

type Rows = ReadonlyMap<string, MemoryRow>;

interface Disk {
  readonly id: string;
  readonly identityStore: { readonly epoch: number };
  save(): MemorySnapshot;
}

/** The write barriers of one memory replica. */
export class MemoryBarriers {
  readonly #clock: Clock;
  readonly #held = new Set<Barrier>();
  readonly #open = new Set<Barrier>();
  readonly #waiting: (() => void)[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isHeld(): boolean {
    return this.#held.size > 0;
  }

  /** Runs `write` immediately, or as soon as no barrier stands. */
  pass(write: () => void): void {
    if (this.isHeld) this.#waiting.push(write);
    else write();
  }

  async lifted(): Promise<void> {
    while (this.isHeld) await new Promise<void>((resolve) => this.pass(resolve));
  }

  /** Ends all barriers and snapshots, as a restart does. */
  closeAll(): void {
    for (const barrier of this.#open) barrier.close();
  }

  open(disk: Disk): Barrier {
    let copy: MemorySnapshot | undefined;
    let cancelExpiry = (): void => undefined;
    const lift = (): void => {
      cancelExpiry();
      this.#held.delete(barrier);
      for (const write of this.#waiting.splice(0)) this.pass(write);
    };
    const assertOpen = (): void => {
      if (!this.#open.has(barrier)) throw new ReplicaError('DOWN', 'the session has ended', false);
    };
    const rows = (): Rows => {
      assertOpen();
      return copy!.rows;
    };
    const barrier: Barrier = {
      hold: async () => {
        assertOpen();
        // The simulator delivers some messages twice.
        if (!copy) {
          copy = disk.save();
          this.#held.add(barrier);
          cancelExpiry = this.#clock.after(barrierLimits.holdMs, () => barrier.close());
        }
        const { incarnation, status } = copy.identity;
        const seen = String(copy.changes.length);
        return {
          incarnation,
          isAdmitted: status === 'admitted',
          fence: disk.identityStore.epoch,
          seen,
        };
      },
      release: async () => {
        assertOpen();
        lift();
        return {
          id: disk.id,
          keyDigests: async (request) => listKeyDigests(rows().values(), request),
          readMany: async (refs) => refs.map((ref) => stored(rows().get(refName(ref)))),
        };
      },
      close: () => {
        this.#open.delete(barrier);
        lift();
      },
    };
    this.#open.add(barrier);
    return barrier;
  }
}

export type BarrierCall = 'hold' | 'release' | 'keyDigests' | 'readMany';

/** Sends each call of a barrier and its snapshot through `send`, which can delay it or make it fail. */
export function routeBarrier(
  barrier: Barrier,
  send: <T>(
    call: BarrierCall,
    options: CallOptions,
    run: () => Promise<T>,
    key?: string,
  ) => Promise<T>,
): Barrier {
  const route = (source: CellSource): CellSource => ({
    id: source.id,
    keyDigests: (request, options) =>
      send('keyDigests', options, () => source.keyDigests(request, options)),
    readMany: (refs, options) =>
      send('readMany', options, () => source.readMany(refs, options), refs[0]?.key),
  });
  return {
    hold: (options) => send('hold', options, () => barrier.hold(options)),
    release: (options) => send('release', options, () => barrier.release(options)).then(route),
    close: () => barrier.close(),
  };
}
