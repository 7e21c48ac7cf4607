import { LRUCache } from 'lru-cache';
import { isTombstone, visibleVersions, type Cell } from '../../../replication/causality/cell.ts';
import { emptyVector, type VersionVector } from '../../../replication/causality/version-vector.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { hasWrites } from './versions.ts';

/** A handler does not run for a change that this many handlers in a row have caused. */
export const maxDepth = 16;

/** The changes of a record that are already known: the writes in `past`, and the expiries up to `atMs`, in Unix ms. */
export interface Known {
  readonly past: VersionVector;
  readonly atMs: number;
  /** If set, anybody else's write is known only if this has it too. A handler's write may have hidden it from a read. */
  readonly counted?: VersionVector;
}

export const nothingKnown: Known = { past: emptyVector, atMs: -Infinity };

/** Remembers the IDs of the handlers' recent writes, to find loops. All handlers run on one gateway. */
export class Causes {
  readonly #depths = new LRUCache<string, number>({
    maxSize: 4_000_000,
    sizeCalculation: (_depth, name) => 100 + name.length,
  });

  remember({ tenant }: Keyspace, writeId: string, depth: number): void {
    this.#depths.set(`${tenant}/${writeId}`, depth);
  }

  /**
   * Returns the lowest depth among the cell's changes that are not known, or undefined if it has none. The depth is 0
   * unless a handler has written the change.
   */
  depthOf(keyspace: Keyspace, cell: Cell, known: Known, nowMs: number): number | undefined {
    const { past, counted = past, atMs } = known;
    const depths = visibleVersions(cell).flatMap((version) => {
      const { dot, writeId, expiresAtMs = -Infinity } = version;
      if (expiresAtMs > atMs && isTombstone(version, nowMs)) return 0;
      const write = new Map([[dot.actor, dot.counter]]);
      const depth = this.#depths.get(`${keyspace.tenant}/${writeId}`);
      if (!hasWrites(keyspace, past, write)) return depth ?? 0;
      return depth === undefined && !hasWrites(keyspace, counted, write) ? 0 : [];
    });
    return depths.length > 0 ? Math.min(...depths) : undefined;
  }
}
