import type { ApolloCache } from '@apollo/client';
import { entryFields, type EntryNode, type EntryState } from './documents.ts';

/** Sorts after every real revision, so the cache always prefers the optimistic value. */
const optimisticRevision = '~';

export type Change = (state: EntryState) => Partial<EntryState>;

export function isOptimistic({ current }: EntryNode): boolean {
  return current.revision === optimisticRevision;
}

/** Reads an entry from the cache, ignoring optimistic updates. */
export function readEntry(cache: ApolloCache, { id }: EntryNode): EntryNode | null {
  const cacheId = cache.identify({ __typename: 'Entry', id });
  return cacheId === undefined
    ? null
    : cache.readFragment<EntryNode>({ id: cacheId, fragment: entryFields }, false);
}

/**
 * Applies an optimistic update to the cache and returns a function that rolls it back. If `change` throws, it is
 * skipped, and the write itself reports the error.
 */
export function addOptimisticUpdate(
  cache: ApolloCache,
  entry: EntryNode | undefined,
  change: Change,
): () => void {
  const id = entry && cache.identify({ __typename: 'Entry', id: entry.id });
  if (!id) return () => undefined;
  const layer = layersByCache.get(cache) ?? new OptimisticLayer(cache);
  layersByCache.set(cache, layer);
  return layer.add(id, entry, change);
}

interface OptimisticEntry {
  /** Pending changes, in the order in which they apply. */
  readonly changes: Set<Change>;
  node: EntryNode;
}

/**
 * Holds all optimistic updates of a cache in a single layer. Apollo rebuilds every higher layer when one is removed,
 * which is too slow with hundreds of offline writes.
 */
class OptimisticLayer {
  readonly #cache: ApolloCache;
  readonly #entries = new Map<string, OptimisticEntry>();
  #generation = 0;

  constructor(cache: ApolloCache) {
    this.#cache = cache;
  }

  add(id: string, entry: EntryNode, change: Change): () => void {
    const pending = this.#entries.get(id) ?? {
      changes: new Set(),
      node: readEntry(this.#cache, entry) ?? entry,
    };
    // Wrap the function so that the set can hold it twice.
    const wrapper: Change = (state) => change(state);
    pending.changes.add(wrapper);
    pending.node = applyChange(wrapper, pending.node);
    this.#entries.set(id, pending);
    this.#render();
    return () => {
      if (!pending.changes.delete(wrapper)) return;
      if (pending.changes.size === 0) this.#entries.delete(id);
      pending.node = readEntry(this.#cache, entry) ?? entry;
      for (const remaining of pending.changes) pending.node = applyChange(remaining, pending.node);
      this.#render();
    };
  }

  #render(): void {
    const previousLayer = `quorate-optimistic-${this.#generation}`;
    if (this.#entries.size === 0) return this.#cache.removeOptimistic(previousLayer);
    this.#generation += 1;
    this.#cache.batch({
      optimistic: `quorate-optimistic-${this.#generation}`,
      removeOptimistic: previousLayer,
      update: (layer) => {
        for (const [id, { node: data }] of this.#entries)
          layer.writeFragment({ id, fragment: entryFields, data });
      },
    });
  }
}

const layersByCache = new WeakMap<ApolloCache, OptimisticLayer>();

function applyChange(change: Change, entry: EntryNode): EntryNode {
  const changed = tryOrUndefined(() => change(entry.current));
  if (!changed) return entry;
  return { ...entry, current: { ...entry.current, ...changed, revision: optimisticRevision } };
}

function tryOrUndefined<T>(compute: () => T): T | undefined {
  try {
    return compute();
  } catch {
    return undefined;
  }
}

export function singleValueState(value: unknown): Partial<EntryState> {
  const version = { __typename: 'Sibling', value, dot: '', writtenAt: '' };
  return { exists: true, value, inConflict: false, siblings: [version] };
}

export const deletedState: Partial<EntryState> = {
  exists: false,
  value: null,
  inConflict: false,
  siblings: [],
};
