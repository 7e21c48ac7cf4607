import DataLoader from 'dataloader';
import type { GraphQLResolveInfo } from 'graphql';
import { countEntries } from '../../../../data/service/records/shown-size.ts';
import { StoreError } from '../../../../base/errors.ts';
import type { Model, ModelIndex } from '../../../../data/models/model.ts';
import { forEachLimited } from '../../../../base/runtime/limiter.ts';
import { memoize } from '../../../../base/runtime/memoize.ts';
import type { IndexQuery } from '../../../../data/service/indexes/index-api.ts';
import { withOptions } from '../../../../data/service/call.ts';
import { joinTokens } from '../../../../data/service/join-tokens.ts';
import { maxBatchSize } from '../../../../data/service/request/validation.ts';
import type { Call, Entry, Page } from '../../../../data/service/store.ts';
import type { RequestContext } from '../../request-context.ts';
import { recordSession } from '../../resolvers/sessions.ts';
import { indexQuery } from '../queries/index-query.ts';
import { readMatches } from './connection.ts';
import type { ConnectionRequest, Many, Matches, Models } from './connection.ts';
import { readIndexPages } from '../../../query-runner/index-pages.ts';

/** The number of `getMany` calls that one batch of relations has in flight, for each keyspace and level. */
const maxConcurrentReads = 8;

/** A `@hasMany` field that filters, sorts, skips or summarizes. */
interface QueriedField {
  readonly request: ConnectionRequest;
  readonly models: Models;
  readonly info: GraphQLResolveInfo;
}

interface Source {
  readonly keyspace: string;
  /** Set for pages and matches. */
  readonly listed?: { readonly model: Model; readonly index: ModelIndex };
  /** Set for matches. */
  readonly field?: QueriedField;
  readonly call: Call;
  /** If true, keys need not be listed in the session token. See `KeyReadFlags.prefersUnlisted`. */
  readonly isRelated: boolean;
  /** False in a subscription, which has no response to return a session token with. */
  readonly recordsSession: boolean;
}

/** The keys or queries of one field, for all the parents that the executor has. */
interface Request<Item> extends Source {
  readonly items: readonly Item[];
}

interface Loaded<Value> {
  /** One for each item, in order. */
  readonly values: readonly (Value | Error)[];
  /** Covers everything that the batch read, so all records of a level share one token. */
  readonly session: string | undefined;
}

type GroupResult<Value> = Many<Value | Error>;

type ReadGroup<Item, Value> = (
  context: RequestContext,
  items: readonly Item[],
  source: Source,
) => Promise<GroupResult<Value>>;

/**
 * Returns the operation's loaders. They cache nothing, so every read starts after the mutation or event that led to it.
 * All results of a batch are delivered together, which makes the next level of the query one batch too.
 */
export const relationLoadersOf = memoize((context: RequestContext) => ({
  /** Loads undefined for a key that the rules deny. */
  entries: createLoader(context, readEntries),
  pages: createLoader(context, readPages),
  matches: createLoader(context, readRelatedMatches),
}));

function createLoader<Item, Value>(
  context: RequestContext,
  readGroup: ReadGroup<Item, Value>,
): DataLoader<Request<Item>, Loaded<Value>> {
  const loadBatch = async (requests: readonly Request<Item>[]) => {
    const outcomes = new Map<Request<Item>, Loaded<Value>>();
    // The parents of one field share its `fieldNodes`, and so its arguments and its selection.
    const byField = Map.groupBy(requests, ({ field }) => field?.info.fieldNodes);
    const groups = [...byField.values()].flatMap((all) => [
      ...Map.groupBy(all, groupKeyOf).values(),
    ]);
    await Promise.all(
      groups.map(async (group) => {
        const { values, session } = await loadGroup(context, group, readGroup);
        let next = 0;
        for (const request of group) {
          const start = next;
          next += request.items.length;
          outcomes.set(request, { values: values.slice(start, next), session });
        }
      }),
    );
    return requests.map(
      (request) => outcomes.get(request) ?? new Error('the batch has no result for a relation'),
    );
  };
  return new DataLoader(loadBatch, { cache: false });
}

function groupKeyOf({ keyspace, listed, call }: Source): string {
  const { level, timeoutMs, maxStalenessMs } = call.options;
  return `${keyspace} ${listed?.index.name} ${level} ${timeoutMs} ${maxStalenessMs} ${call.allowsDefaultBound}`;
}

/** Reads the items of all requests together. A failure becomes the value of each item. */
async function loadGroup<Item, Value>(
  context: RequestContext,
  group: readonly Request<Item>[],
  readGroup: ReadGroup<Item, Value>,
): Promise<Loaded<Value>> {
  const { store, principal } = context;
  const [first] = group;
  if (!first) return { values: [], session: undefined };
  const items = group.length === 1 ? first.items : group.flatMap((request) => request.items);
  try {
    const parentSessions = group.flatMap(({ call }) => call.options.session ?? []);
    const before = await joinTokens(store, principal, parentSessions);
    const source = { ...first, call: withOptions(first.call, { session: before }) };
    const { values, sessions } = await readGroup(context, items, source);
    const session = (await joinTokens(store, principal, sessions)) ?? before;
    if (first.recordsSession) recordSession({ session }, before, context);
    return { values, session };
  } catch (error) {
    const failure = error instanceof Error ? error : new Error(String(error));
    return { values: items.map(() => failure), session: undefined };
  }
}

function chunksOf<T>(items: readonly T[]): (readonly T[])[] {
  return Array.from({ length: Math.ceil(items.length / maxBatchSize) }, (_, index) =>
    items.slice(index * maxBatchSize, (index + 1) * maxBatchSize),
  );
}

async function readPages(
  { store, clock, admission: { timeouts } }: RequestContext,
  all: readonly IndexQuery[],
  { listed, call }: Source,
): Promise<Many<Page>> {
  if (!listed) throw new Error('pages were requested without their index');
  const values: Page[] = [];
  const sessions: string[] = [];
  // Below a `@belongsTo`, many parents are the same record.
  const names = all.map((query) => JSON.stringify(query));
  const distinct = new Map(all.map((query, at) => [names[at], query]));
  // The store limits the pages in flight for each call, so the calls take turns.
  for (const queries of chunksOf([...distinct.values()])) {
    const found = await readIndexPages({ store, clock, timeouts }, call, { ...listed, queries });
    values.push(...found.pages);
    sessions.push(found.session);
  }
  if (distinct.size === all.length) return { values, sessions };
  const byName = new Map(distinct.keys().map((name, at) => [name, values[at]]));
  const pages = names.flatMap((name) => byName.get(name) ?? []);
  // The store counted each page once, but the response repeats it for every parent.
  const counted = new Set(values);
  for (const { edges } of pages.filter((page) => !counted.delete(page)))
    for (const { entry } of edges) countEntries(call.responseSize, entry);
  return { values: pages, sessions };
}

function readRelatedMatches(
  context: RequestContext,
  all: readonly IndexQuery[],
  source: Source,
): Promise<Many<Matches>> {
  const { field, listed, call, isRelated: prefersUnlisted } = source;
  if (!field || !listed) throw new Error('matches were requested without their field');
  const { request, models, info } = field;
  const own = all.map((conditions) => indexQuery(listed.model, listed.index, conditions));
  const readPlain = () => readPages(context, all, source);
  return readMatches(own, request, { context, info, models, call, prefersUnlisted, readPlain });
}

async function readEntries(
  context: RequestContext,
  keys: readonly string[],
  source: Source,
): Promise<GroupResult<Entry | undefined>> {
  const chunks = chunksOf([...new Set(keys)]);
  const found = new Map<string, Entry | Error | undefined>();
  const sessions: string[] = [];
  await forEachLimited(chunks, Math.min(chunks.length, maxConcurrentReads), async (chunk) => {
    const result = await readKeys(context, chunk, source);
    chunk.forEach((key, index) => found.set(key, result.values[index]));
    sessions.push(...result.sessions);
  });
  const counted = new Set<string>();
  const values = keys.map((key) => {
    const entry = found.get(key);
    // The store counted each value once, but the response repeats it for every parent.
    if (counted.has(key) && entry && !(entry instanceof Error))
      countEntries(source.call.responseSize, entry);
    counted.add(key);
    return entry;
  });
  return { values, sessions };
}

/**
 * Prefers `getMany`, which stays one read when the rules depend on values. If the rules deny a key by its name, that
 * fails before anything is read, and `getEach` separates the denied keys from the others.
 */
async function readKeys(
  { store }: RequestContext,
  keys: readonly string[],
  { keyspace, call, isRelated }: Source,
): Promise<GroupResult<Entry | undefined>> {
  const request = { keyspace, keys, prefersUnlisted: isRelated };
  try {
    const { entries, session } = await store.read(call, { kind: 'getMany', ...request });
    return { values: entries, sessions: [session] };
  } catch (error) {
    if (!isDenial(error)) throw error;
  }
  const results = await store.read(call, { kind: 'getEach', ...request });
  return {
    values: results.map((result) => {
      if (result instanceof Error) return isDenial(result) ? undefined : result;
      return result.entry;
    }),
    sessions: results.flatMap((result) => (result instanceof Error ? [] : result.session)),
  };
}

function isDenial(error: unknown): boolean {
  return error instanceof StoreError && error.code === 'FORBIDDEN';
}
