import { LRUCache } from 'lru-cache';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { KeyRef, WriteRequest } from '../../service/store.ts';

/** A handler does not run for a change that this many handlers in a row have caused. */
export const maxDepth = 16;

/** The time during which a handler was writing a key. */
interface Window {
  readonly fromUs: number;
  toUs: number;
  readonly depth: number;
}

const maxWindowsPerKey = 16;

/**
 * Remembers the recent writes of handlers, to find loops. All handlers run on one gateway, whose clock also dates their
 * writes. A version thus counts as a handler's if its time lies within one of that handler's writes of its key.
 */
export class Causes {
  readonly #clock: Deps['hybridClock'];
  readonly #windows = new LRUCache<string, readonly Window[]>({
    maxSize: 4_000_000,
    sizeCalculation: (windows, name) => 100 + name.length + 60 * windows.length,
  });

  constructor(clock: Deps['hybridClock']) {
    this.#clock = clock;
  }

  /** Runs a handler's write. The changes that it makes get `depth`. */
  async track<Result>(
    { tenant, depth }: { readonly tenant: string; readonly depth: number },
    request: WriteRequest,
    write: () => Promise<Result>,
  ): Promise<Result> {
    const window = { fromUs: this.#clock.tick(), toUs: Infinity, depth };
    for (const ref of keysOf(request)) {
      const name = nameOf(tenant, ref);
      const earlier = this.#windows.get(name) ?? [];
      this.#windows.set(name, [...earlier.slice(1 - maxWindowsPerKey), window]);
    }
    try {
      return await write();
    } finally {
      window.toUs = Math.max(this.#clock.tick(), this.#clock.latestStampUs);
    }
  }

  /** Returns 0 unless a handler wrote the version. */
  depthOf(tenant: string, ref: KeyRef, writtenAtUs: number): number {
    if (this.#windows.size === 0) return 0;
    const windows = this.#windows.get(nameOf(tenant, ref));
    // A stamp of last-write-wins can be rounded down by one.
    const isAround = ({ fromUs, toUs }: Window) => fromUs <= writtenAtUs + 1 && writtenAtUs <= toUs;
    return windows?.findLast(isAround)?.depth ?? 0;
  }
}

function nameOf(tenant: string, { keyspace, key }: KeyRef): string {
  return `${tenant}/${keyspace}/${key}`;
}

function keysOf(request: WriteRequest): readonly KeyRef[] {
  if (request.kind === 'transact') return request.writes;
  const { keyspace } = request;
  if (request.kind === 'putMany') return request.items.map(({ key }) => ({ keyspace, key }));
  if (request.kind === 'deleteMany') return request.keys.map((key) => ({ keyspace, key }));
  return request.kind === 'deleteRange' ? [] : [request];
}
