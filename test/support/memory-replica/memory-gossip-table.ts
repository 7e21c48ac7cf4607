import type { Clock } from '../../../src/base/runtime/clock.ts';
import type {
  GossipRow,
  GossipRequest,
  SizePage,
  GossipTable,
} from '../../../src/replication/replica/gossip-table.ts';

/** In-memory implementation for tests. It stores no cells, so `sizes` is always empty. */
export class MemoryGossipTable implements GossipTable {
  /** If set, calls reject with this error. */
  failure: Error | undefined;
  readonly #clock: Clock;
  readonly #rows = new Map<string, Omit<GossipRow, 'ageMs'> & { readonly atMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  async exchange(request: GossipRequest): Promise<readonly GossipRow[]> {
    if (this.failure) throw this.failure;
    const { gateway, rows, keys, maxAgeMs } = request;
    const atMs = this.#clock.monotonicMs();
    for (const { key, payload } of rows)
      this.#rows.set(JSON.stringify([key, gateway]), { key, gateway, payload, atMs });
    return [...this.#rows.values()]
      .map(({ atMs: writtenMs, ...row }) => ({ ...row, ageMs: atMs - writtenMs }))
      .filter((row) => row.gateway !== gateway && keys.includes(row.key))
      .filter(({ ageMs }) => ageMs <= maxAgeMs);
  }

  async sizes(): Promise<SizePage> {
    if (this.failure) throw this.failure;
    return { sizes: [], last: undefined };
  }

  async close(): Promise<void> {
    this.#rows.clear();
  }
}
