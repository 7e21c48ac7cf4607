import { InMemoryCache } from '@apollo/client';
import { parse, type DocumentNode } from 'graphql';
import { hasCode } from '../../errors.ts';
import { shownPage } from '../../sync/pages.ts';
import type { RecordState } from '../../sync/record-state.ts';
import type { Changes, SyncData } from '../../sync/sync-data.ts';
import { computedMember, type ComputedValues } from '../data/computed-values.ts';
import type { Summaries } from '../data/summaries.ts';
import { generatedName, modelType, recordKey, type Values } from '../schema/catalog.ts';
import { isQuery, specOf, type ModelList } from '../schema/list-spec.ts';
import { stateField } from './model-policies.ts';

interface WriterDeps {
  readonly data: SyncData<Values>;
  readonly provisional: ReadonlySet<RecordState<Values>>;
  readonly summaries: Summaries;
  readonly computed: ComputedValues;
}

/** Copies records and lists to Apollo's cache, with their pending edits. Nothing else writes these entries. */
export class CacheWriter {
  readonly #cache: InMemoryCache;
  readonly #data: SyncData<Values>;
  readonly #provisional: ReadonlySet<RecordState<Values>>;
  readonly #summaries: Summaries;
  readonly #computed: ComputedValues;
  readonly #documents = new Map<string, DocumentNode>();

  constructor(cache: InMemoryCache, { data, provisional, summaries, computed }: WriterDeps) {
    this.#cache = cache;
    this.#data = data;
    this.#provisional = provisional;
    this.#summaries = summaries;
    this.#computed = computed;
  }

  /** Writes all changes at once, so that a record never appears in two lists or in none while it moves. */
  publish({ records, lists }: Changes<Values>): void {
    if (records.size + lists.size === 0) return;
    this.#cache.batch({
      update: () => {
        for (const record of records) this.#publishRecord(record);
        for (const list of lists)
          if (list.isShown && !hasOutgrownLimit(list))
            this.#write(list.spec.key, { [stateField]: this.connectionOf(list) });
          else this.#evict(list.spec.key);
      },
    });
  }

  evict({ records, lists }: Changes<Values>): void {
    if (records.size + lists.size === 0) return;
    this.#cache.batch({
      update: () => {
        for (const { collection, id } of records) this.#evict(recordKey(collection, id));
        for (const { spec } of lists) this.#evict(spec.key);
      },
    });
  }

  /** Drops Apollo's memoized reads, because the catalog decides which entry a field leads to. */
  invalidate(): void {
    // Apollo has stored records itself if a result arrived before the catalog. Our `extract` would add a snapshot.
    for (const id of Object.keys(InMemoryCache.prototype.extract.call(this.#cache)))
      this.#cache.modify({ id, fields: (_, { INVALIDATE }) => INVALIDATE, broadcast: false });
  }

  connectionOf(list: ModelList): Values {
    const { collection: name, spec, edge, extras } = list;
    const { model } = specOf(list).selection;
    if (spec.isSummary)
      return { ...this.#summaries.shown(list), __typename: modelType(model, 'Connection') };
    const page = shownPage(this.#data, list);
    const edges = page.rows.map(({ id, cursor = '' }) => {
      return { __typename: modelType(model, 'Edge'), cursor, node: { __ref: recordKey(name, id) } };
    });
    const hasMore = [page.hasEarlier, page.hasMore];
    const ends = [page.firstCursor ?? null, page.lastCursor ?? null];
    if (spec.isBackward) for (const inOrder of [edges, hasMore, ends]) inOrder.reverse();
    const [[hasPreviousPage, hasNextPage], [startCursor, endCursor]] = [hasMore, ends];
    return {
      ...extras,
      __typename: modelType(model, 'Connection'),
      nodes: edges.map(({ node }) => node),
      // Until a response has had edges, a query that selects them must miss the cache to get their cursors.
      ...(('edges' in extras || !edge) && { edges }),
      pageInfo: {
        __typename: generatedName(model, 'PageInfo'),
        hasPreviousPage,
        hasNextPage,
        startCursor,
        endCursor,
      },
    };
  }

  #publishRecord(record: RecordState<Values>): void {
    const key = recordKey(record.collection, record.id);
    const view = this.#data.view(record);
    const values = this.#computed.shown(record);
    const computed = Object.keys(values).length > 0 && { [computedMember]: values };
    if (view) return this.#write(key, { ...view, ...computed, [stateField]: true });
    this.#evict(key);
    if (view === null || this.#provisional.has(record)) this.#write(key, { [stateField]: false });
  }

  /** Writes each member as a leaf, so that Apollo neither normalizes nor merges what is inside it. */
  #write(dataId: string, result: Values): void {
    const names = Object.keys(result).join(' ');
    const query = this.#documents.get(names) ?? parse(`{ ${names} }`);
    this.#documents.set(names, query);
    this.#cache.write({ dataId, query, result });
    // Each write retains the entry once more.
    if (this.#cache.release(dataId) === 0) this.#cache.retain(dataId);
  }

  #evict(id: string): void {
    this.#cache.evict({ id });
    this.#cache.release(id);
  }
}

/** A query that now examines too many records must not keep its last result. Apollo refetches it, and shows the error. */
function hasOutgrownLimit(list: ModelList): boolean {
  return isQuery(specOf(list)) && hasCode(list.error, 'LIMIT_EXCEEDED');
}
