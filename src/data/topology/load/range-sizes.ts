import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { Measurement } from '../holdings.ts';
import { measureKeyspaces, type KeyspaceSizeDeps } from '../keyspace-sizes.ts';
import { keyspaceId, rangesIn } from '../range-edits.ts';

const maxAgeMs = 60_000;

interface Entry {
  readonly atMs: number;
  /** The number of ranges at the time. */
  readonly ranges: number;
  readonly measurement: Promise<Measurement | undefined>;
}

/** Measures keyspaces at most once a minute, however often operators ask. */
export class RangeSizes {
  readonly #deps: KeyspaceSizeDeps;
  /** By keyspace id. */
  readonly #entries = new Map<string, Entry>();

  constructor(deps: KeyspaceSizeDeps) {
    this.#deps = deps;
  }

  async of(
    keyspaces: readonly Keyspace[],
  ): Promise<ReadonlyMap<Keyspace, Measurement | undefined>> {
    const { clock, cluster } = this.#deps;
    const atMs = clock.monotonicMs();
    for (const [id, entry] of this.#entries)
      if (atMs - entry.atMs > maxAgeMs) this.#entries.delete(id);
    const rangesOf = (keyspace: Keyspace) => rangesIn(cluster.topology, keyspace).length;
    const entryOf = (keyspace: Keyspace) => this.#entries.get(keyspaceId(keyspace));
    // The measurement of a single range may not say which half of a split has the keys.
    const due = keyspaces.filter((keyspace) => {
      const entry = entryOf(keyspace);
      return !entry || (entry.ranges < 2 && rangesOf(keyspace) > 1);
    });
    const measuring = measureKeyspaces(this.#deps, due).catch(() => undefined);
    for (const keyspace of due) {
      const measurement = measuring.then((measured) => measured?.get(keyspace));
      this.#entries.set(keyspaceId(keyspace), { atMs, ranges: rangesOf(keyspace), measurement });
    }
    const pairs = keyspaces.map(
      async (keyspace) => [keyspace, await entryOf(keyspace)?.measurement] as const,
    );
    return new Map(await Promise.all(pairs));
  }
}
