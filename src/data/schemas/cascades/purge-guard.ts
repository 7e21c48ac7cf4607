import { LRUCache } from 'lru-cache';
import type { Cell } from '../../../replication/causality/cell.ts';
import type { CellRef } from '../../../replication/replica/cell-ref.ts';
import { isMoving } from '../../metadata/cluster/placements.ts';
import { isFenced } from '../../metadata/keyspaces/older-gateways.ts';
import { isOpen, linksOf, type Link } from '../../metadata/keyspaces/link.ts';
import { findDeleted, readOptions, uncached, type CascadeDeps } from './reads.ts';

/** A link is as old as any tombstone that it needs, so this matters only just after a restore. */
const linksMaxAgeMs = 2_000;

/**
 * Keeps a parent's tombstone while a child refers to it, because a cascade never acts on a parent that is absent. It also
 * keeps a tombstone that a trigger has not seen.
 */
export class PurgeGuard {
  readonly #deps: CascadeDeps;
  readonly #links = new LRUCache<string, { readMs: number; links: Promise<readonly Link[]> }>({
    max: 16,
  });
  /** Called for each parent that still has children. */
  onUnfinished: (link: Link, parent: string) => Promise<void> = () => Promise.resolve();
  /** Set where triggers are started. */
  isUnseen: (ref: CellRef, cell: Cell) => Promise<boolean> = () => Promise.resolve(false);

  constructor(deps: CascadeDeps) {
    this.#deps = deps;
  }

  /** Rejects unless every replica of the children responds. The tombstone must then be kept. */
  async isNeeded(ref: CellRef, cell: Cell): Promise<boolean> {
    const { tenant, storageName, key } = ref;
    const { cluster, store } = this.#deps;
    if (tenant === '$system' || !isFenced(cluster, 'modelEvolution')) return false;
    if (await this.isUnseen(ref, cell)) return true;
    let isNeeded = false;
    for (const link of await this.#linksOf(tenant)) {
      const { parent, child, index } = link;
      if (parent.storageName !== storageName) continue;
      // A former replica may hold a child that no query finds until it is handed over.
      if (!isOpen(link) || isMoving(cluster.topology, child)) return true;
      const query = { keyspace: child.name, index, equal: [JSON.stringify(key)], first: 1 };
      const options = readOptions(child, 'ALL');
      const { edges, hasNextPage } = await store.find({ tenant }, query, options, uncached);
      if (edges.length === 0 && !hasNextPage) continue;
      if ((await findDeleted(this.#deps, link, [key])).length === 0) continue;
      isNeeded = true;
      await this.onUnfinished(link, key);
    }
    return isNeeded;
  }

  #linksOf(tenant: string): Promise<readonly Link[]> {
    const readMs = this.#deps.coordinator.clock.monotonicMs();
    const cached = this.#links.get(tenant);
    if (cached && readMs - cached.readMs < linksMaxAgeMs) return cached.links;
    const links = this.#deps.directory.list(tenant).then(linksOf);
    this.#links.set(tenant, { readMs, links });
    return links;
  }
}
