/** Carries the engine's state through `cache.extract()` and `cache.restore()`, for server rendering and persistence. */
import type { InMemoryCache, NormalizedCacheObject, StoreObject } from '@apollo/client';
import type { ListState } from '../../sync/list-state.ts';
import type { Row } from '../../sync/list-spec.ts';
import { isGenericQuery } from '../live/recovery.ts';
import { recordKey, type CatalogData, type Values } from '../schema/catalog.ts';
import {
  isQuery,
  listSpecOf,
  lookupSpecOf,
  specOf,
  summarySpecOf,
  type ModelList,
} from '../schema/list-spec.ts';
import type { UserModels } from '../user-models.ts';
import { stateField } from './model-policies.ts';

export interface SnapshotDeps {
  readonly models: () => UserModels;
  /** Called when a restored cache may hold typed data, but no description of it. */
  readonly onForeignRestore: () => void;
}

/** Applications store this, so a release must read the `format` of earlier ones or ignore it. */
interface Snapshot {
  readonly format: 1;
  readonly catalog: CatalogData;
  readonly lists: readonly StoredList[];
  /** These are apart, because an earlier release would ignore their arguments and take them for other lists. */
  readonly queries?: readonly StoredList[];
}

interface StoredList {
  readonly field: string;
  readonly args: Values;
  readonly state: Pick<
    ListState<Values>,
    'edge' | 'head' | 'start' | 'size' | 'isPaged' | 'extras'
  >;
  readonly cursors: readonly Row[];
  readonly members?: readonly string[];
  /** The records that have left the list, although their stored values still belong in it. */
  readonly departed?: readonly string[];
  readonly isSummary?: true | undefined;
  readonly isLookup?: true | undefined;
}

const snapshotId = 'QuorateModels';

export function carrySnapshots(cache: InMemoryCache, deps: SnapshotDeps): void {
  const [extract, restore] = [cache.extract.bind(cache), cache.restore.bind(cache)];
  cache.extract = (optimistic) => {
    const models = deps.models();
    const entries = extract(optimistic);
    return models.catalog.models.length === 0 ? entries : withSnapshot(models, entries, optimistic);
  };
  cache.restore = (stored: NormalizedCacheObject | undefined) => {
    const { [snapshotId]: holder, ...entries } = stored ?? {};
    const models = deps.models();
    restore(entries);
    const snapshot = parseSnapshot(holder?.['json']);
    if (snapshot) hydrate(models, snapshot, entries);
    else if (
      !models.source.current &&
      !Object.keys(entries['ROOT_QUERY'] ?? {}).every(isGenericQuery)
    )
      deps.onForeignRestore();
    // Restoring has replaced the entries of everything that the engine already held.
    models.republish();
    return cache;
  };
}

function withSnapshot(
  models: UserModels,
  extracted: NormalizedCacheObject,
  isOptimistic = false,
): NormalizedCacheObject {
  const { catalog, data } = models;
  const entries = { ...extracted };
  // The outbox keeps pending edits. In a stored cache they would pass for confirmed, and be applied twice.
  for (const record of isOptimistic ? [] : data.records()) {
    const { collection, id, value } = record;
    if (value && !data.hasEdits(record)) continue;
    const key = recordKey(collection, id);
    if (value === undefined) Reflect.deleteProperty(entries, key);
    else entries[key] = { ...(value as StoreObject | null), [stateField]: value !== null };
  }
  const loaded = [...data.lists.values()]
    .filter(({ edge, deniedAt }) => edge && deniedAt === 0)
    .filter((list) => !isReplaced(models, list));
  const stored = (list: ModelList) => storedListOf(list, models);
  const lists = loaded.filter((list) => !isQuery(specOf(list))).map(stored);
  const queries = loaded.filter((list) => isQuery(specOf(list))).map(stored);
  const snapshot: Snapshot = { format: 1, catalog, lists, queries };
  return { ...entries, [snapshotId]: { json: JSON.stringify(snapshot) } };
}

/** Returns whether a push has given a list's arguments another meaning. It would be restored in place of its successor. */
function isReplaced({ catalog }: UserModels, list: ModelList): boolean {
  const { selection, args, isSummary } = specOf(list);
  const root = catalog.root('query', selection.field);
  const key = isSummary ? 'key' : 'orderedKey';
  return !root || listSpecOf(root.model, root.index, args).selection[key] !== selection[key];
}

function storedListOf(list: ModelList, { data, summaries }: UserModels): StoredList {
  const { edge, head, start, size, isPaged, cursors } = list;
  const { selection, args, isSummary, isLookup } = specOf(list);
  const extras = isSummary ? summaries.confirmed(list) : list.extras;
  const departed = [...list.departures.keys()].filter((id) => {
    const record = data.peek(list.collection, id);
    return record && list.contradiction(record) !== undefined;
  });
  const state = { edge, head: head && { ...head, startedAt: 0 }, start, size, isPaged, extras };
  return {
    field: selection.field,
    args,
    state,
    cursors: [...cursors.values()],
    members: [...list.members],
    departed,
    isSummary,
    isLookup,
  };
}

function parseSnapshot(json: unknown): Snapshot | undefined {
  try {
    const snapshot = JSON.parse(json as string) as Snapshot | { format: unknown };
    return snapshot.format === 1 ? (snapshot as Snapshot) : undefined;
  } catch {
    // The cache comes from another client, or from an earlier release.
    return undefined;
  }
}

/** Gives the engine the restored data as that of a cache, so that it is shown now and reread once a feed is live. */
function hydrate(models: UserModels, snapshot: Snapshot, entries: NormalizedCacheObject): void {
  const { data, source } = models;
  source.adopt(snapshot.catalog);
  const origin = { kind: 'cache', startedAt: 0 } as const;
  for (const [key, entry] of Object.entries(entries)) {
    const { [stateField]: exists, ...value } = entry ?? {};
    const name = key.slice(0, key.indexOf(':'));
    if (typeof exists !== 'boolean' || !models.catalog.model(name)) continue;
    const record = data.record(name, key.slice(name.length + 1));
    if (exists) data.accept(record, value, origin);
    else data.remove(record, origin);
  }
  for (const stored of [...snapshot.lists, ...(snapshot.queries ?? [])])
    hydrateList(models, stored);
}

function hydrateList({ catalog, data }: UserModels, stored: StoredList): void {
  const root = catalog.root('query', stored.field);
  if (!root) return;
  const spec = listSpecOf(root.model, root.index, stored.args);
  const list = data.list(
    stored.isSummary ? summarySpecOf(spec) : stored.isLookup ? lookupSpecOf(spec) : spec,
  );
  if (list.edge) return;
  Object.assign(list, stored.state);
  for (const row of stored.cursors) list.cursors.set(row.id, row);
  for (const id of stored.members ?? []) list.members.add(id);
  for (const id of stored.departed ?? []) list.depart(id, data.tick());
}
