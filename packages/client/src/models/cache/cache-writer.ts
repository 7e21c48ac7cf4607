import type { InMemoryCache } from '@apollo/client';
import { parse, type DocumentNode } from 'graphql';
import type { ListState } from '../../sync/list-state.ts';
import type { Changes, ModelData } from '../../sync/sync-data.ts';
import type { RecordState } from '../../sync/record-state.ts';
import { recordKey, type Values } from '../schema/catalog.ts';
import { stateField } from './model-policies.ts';

/** Copies records and lists to Apollo's cache, with their pending edits. Nothing else writes these entries. */
export class CacheWriter {
  readonly #cache: InMemoryCache;
  readonly #data: ModelData;
  readonly #documents = new Map<string, DocumentNode>();

  constructor(cache: InMemoryCache, data: ModelData) {
    this.#cache = cache;
    this.#data = data;
  }

  /** Writes all changes at once, so that a record never appears in two lists or in none while it moves. */
  publish({ records, lists }: Changes): void {
    if (records.size + lists.size === 0) return;
    this.#cache.batch({
      update: () => {
        for (const record of records) this.#publishRecord(record);
        for (const list of lists)
          if (list.isShown) this.#write(list.spec.key, { [stateField]: this.#connectionOf(list) });
          else this.#evict(list.spec.key);
      },
    });
  }

  evict({ records, lists }: Changes): void {
    if (records.size + lists.size === 0) return;
    this.#cache.batch({
      update: () => {
        for (const { key } of records) this.#evict(key);
        for (const { spec } of lists) this.#evict(spec.key);
      },
    });
  }

  #publishRecord(record: RecordState): void {
    const view = this.#data.view(record);
    if (view) return this.#write(record.key, { ...view, [stateField]: true });
    this.#evict(record.key);
    if (view === null || this.#data.provisional.has(record))
      this.#write(record.key, { [stateField]: false });
  }

  #connectionOf(list: ListState): Values {
    const { spec, edge, head, cursors, extras } = list;
    const { name } = spec.selection.model;
    let cursor = head?.firstCursor ?? '';
    const edges = this.#data.rows(list).map(({ id }) => {
      // A record that arrived in an event has no cursor. Continuing from the previous one skips nothing.
      cursor = cursors?.get(id) ?? cursor;
      return { __typename: `${name}Edge`, cursor, node: { __ref: recordKey(name, id) } };
    });
    const hasMore = [head?.hasEarlier ?? false, edge?.hasMore ?? false];
    const ends = [head?.firstCursor ?? null, edge?.cursor ?? null];
    if (spec.isBackward) for (const inOrder of [edges, hasMore, ends]) inOrder.reverse();
    const [[hasPreviousPage, hasNextPage], [startCursor, endCursor]] = [hasMore, ends];
    return {
      ...extras,
      __typename: `${name}Connection`,
      nodes: edges.map(({ node }) => node),
      ...((cursors ?? !edge) && { edges }),
      pageInfo: { __typename: 'PageInfo', hasPreviousPage, hasNextPage, startCursor, endCursor },
    };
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
