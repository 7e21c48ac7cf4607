import DataLoader from 'dataloader';
import { valueBytes } from '../../../coordinator/range/page-fill.ts';
import { StoreError } from '../../../errors.ts';
import { forEachLimited } from '../../../runtime/limiter.ts';
import { memoize } from '../../../runtime/memoize.ts';
import type { FindArguments } from '../../../service/indexes/index-api.ts';
import { maxBatchSize } from '../../../service/request/validation.ts';
import { tokenLimits } from '../../../service/sessions/session-token.ts';
import type { ConsistencyOptions, Entry, KeyRef, RangeResult } from '../../../service/store.ts';
import type { RequestContext } from '../../request-context.ts';
import { recordSession } from '../../resolvers/sessions.ts';

/** The number of store calls that one batch of relations has in flight, for each keyspace and level. */
export const maxConcurrentReads = 8;

interface Request {
  readonly keyspace: string;
  readonly options: ConsistencyOptions;
  /** False in a subscription, which has no response to return a session token with. */
  readonly recordsSession: boolean;
}

type KeyRequest = Request & KeyRef;
type PageRequest = Request & { readonly query: Omit<FindArguments, 'keyspace'> };

/** `session` covers everything that the batch read, so all records of a level share one token. */
interface Loaded<Value> {
  readonly value: Value;
  readonly session: string | undefined;
}

interface GroupResult<Value> {
  /** One for each request, in order. */
  readonly values: readonly (Value | Error)[];
  readonly sessions: readonly string[];
}

type ReadGroup<R, Value> = (
  context: RequestContext,
  requests: readonly R[],
  shared: Request,
) => Promise<GroupResult<Value>>;

/**
 * Returns the operation's loaders. They cache nothing, so every read starts after the mutation or event that led to it.
 * All results of a batch are delivered together, which makes the next level of the query one batch too.
 */
export const relationLoadersOf = memoize((context: RequestContext) => ({
  /** Loads undefined for a key that the rules deny. */
  entries: createLoader(context, readEntries),
  pages: createLoader(context, readPages),
}));

function createLoader<R extends Request, Value>(
  context: RequestContext,
  readGroup: ReadGroup<R, Value>,
): DataLoader<R, Loaded<Value>> {
  const loadBatch = async (requests: readonly R[]) => {
    const outcomes = new Map<R, Loaded<Value> | Error | undefined>();
    const groups = [...Map.groupBy(requests, groupKeyOf).values()];
    await Promise.all(
      groups.map(async (group) => {
        const loaded = await loadGroup(context, group, readGroup).catch((error: unknown) =>
          group.map(() => error as Error),
        );
        group.forEach((request, index) => outcomes.set(request, loaded[index]));
      }),
    );
    return requests.map(
      (request) => outcomes.get(request) ?? new Error('the batch has no result for a relation'),
    );
  };
  return new DataLoader(loadBatch, { cache: false });
}

function groupKeyOf({ keyspace, options }: Request): string {
  return `${keyspace} ${options.level} ${options.timeoutMs} ${options.maxStalenessMs} ${options.allowsDefaultBound}`;
}

async function loadGroup<R extends Request, Value>(
  context: RequestContext,
  group: readonly R[],
  readGroup: ReadGroup<R, Value>,
): Promise<readonly (Loaded<Value> | Error)[]> {
  const [first] = group;
  if (!first) return [];
  const parentSessions = group.flatMap(({ options }) => options.session ?? []);
  const before = await joinSessions(context, parentSessions);
  const shared = { ...first, options: { ...first.options, session: before } };
  const { values, sessions } = await readGroup(context, group, shared);
  const session = (await joinSessions(context, sessions)) ?? before;
  if (first.recordsSession) recordSession({ session }, before, context);
  return values.map((value) => (value instanceof Error ? value : { value, session }));
}

/** Joins in steps, because the store accepts only a few tokens in one call. */
async function joinSessions(
  { store, principal }: RequestContext,
  sessions: readonly string[],
): Promise<string | undefined> {
  const distinct = [...new Set(sessions)];
  if (distinct.length < 2) return distinct[0];
  const tokens = distinct.flatMap((session) => session.split(','));
  while (tokens.length > 1)
    tokens.push(await store.joinSessions(principal, tokens.splice(0, tokenLimits.perRequest)));
  return tokens[0];
}

async function readPages(
  { store, principal }: RequestContext,
  requests: readonly PageRequest[],
  { keyspace, options }: Request,
): Promise<GroupResult<RangeResult>> {
  const values: RangeResult[] = [];
  // A failure stops the group. The remaining queries would most likely fail too, each after its own timeout.
  await forEachLimited(requests.entries(), maxConcurrentReads, async ([index, { query }]) => {
    values[index] = await store.find(principal, { keyspace, ...query }, options);
  });
  return { values, sessions: values.map(({ session }) => session) };
}

async function readEntries(
  context: RequestContext,
  requests: readonly KeyRequest[],
  shared: Request,
): Promise<GroupResult<Entry | undefined>> {
  const keys = [...new Set(requests.map(({ key }) => key))];
  const chunks = Array.from({ length: Math.ceil(keys.length / maxBatchSize) }, (_, index) =>
    keys.slice(index * maxBatchSize, (index + 1) * maxBatchSize),
  );
  const found = new Map<string, Entry | Error | undefined>();
  const sessions: string[] = [];
  await forEachLimited(chunks, maxConcurrentReads, async (chunk) => {
    const result = await readKeys(context, chunk, shared);
    chunk.forEach((key, index) => found.set(key, result.values[index]));
    sessions.push(...result.sessions);
  });
  const counted = new Set<string>();
  const values = requests.map(({ key }) => {
    const entry = found.get(key);
    // The store counted each value once, but the response repeats it for every parent.
    if (counted.has(key) && entry && !(entry instanceof Error))
      shared.options.responseSize?.add(valueBytes(entry.cell));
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
  { store, principal }: RequestContext,
  keys: readonly string[],
  { keyspace, options }: Request,
): Promise<GroupResult<Entry | undefined>> {
  try {
    const { entries, session } = await store.getMany(principal, { keyspace, keys }, options);
    return { values: entries, sessions: [session] };
  } catch (error) {
    if (!isDenial(error)) throw error;
  }
  const results = await store.getEach(principal, { keyspace, keys }, options);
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
