import type { Cell } from '../../../replication/causality/cell.ts';
import type { PlacedKey } from '../../../replication/coordinator/plan.ts';
import type { IndexCatalog } from '../../../replication/indexing/definition.ts';
import type { Decision } from '../../../replication/paxos/proposer.ts';
import { memoize } from '../../../base/runtime/memoize.ts';
import { catalogOf } from '../indexes/index-lookup.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { KeyChange } from './claim-changes.ts';

const directoryCatalogOf = memoize(catalogOf);

/**
 * The newest catalog that a write to one key knows: that of the cached directory record, or one that a replica of the
 * key has reported. It never goes back, so a write's claims cover every index that it was decided for.
 */
export class KnownCatalog {
  readonly #keyspace: Keyspace;
  readonly #key: PlacedKey;
  #catalog: IndexCatalog;

  constructor(keyspace: Keyspace, key: PlacedKey) {
    this.#keyspace = keyspace;
    this.#key = key;
    this.#catalog = directoryCatalogOf(keyspace);
  }

  /** Returns the catalog, after taking in what the key's replicas have reported since the last call. */
  refresh(): IndexCatalog {
    // Fallbacks are included, because the key may move to them during the write.
    const { targets, fallbacks, ref } = this.#key;
    for (const list of [targets, fallbacks])
      for (const { replica } of list) {
        const catalog = replica.catalogOf(ref);
        if (catalog.version > this.#catalog.version) this.#catalog = catalog;
      }
    return this.#catalog;
  }

  /** Marks a write with the catalog's version. A replica that knows of a later unique index refuses it. */
  mark<Result>(decision: Decision<Result>): Decision<Result> {
    if (decision.kind !== 'write') return decision;
    return { ...decision, decidedFor: this.refresh().version };
  }

  get hasUniqueIndex(): boolean {
    return this.#catalog.indexes.some(({ unique }) => unique);
  }

  changeOf(before: Cell, after: Cell): KeyChange {
    const indexes = this.#catalog.indexes.filter(({ unique }) => unique);
    return { keyspace: this.#keyspace, indexes, key: this.#key.ref.key, before, after };
  }
}
