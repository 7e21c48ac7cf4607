import { lacksRoom } from '../../data/service/footprint.ts';
import { combineReceipts } from '../../replication/coordinator/receipt.ts';
import { StoreError } from '../../base/errors.ts';
import type { Model } from '../../data/models/model.ts';
import type { KeyBounds } from '../../replication/placement/key-bounds.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { forEachWithRoom } from '../../base/runtime/limiter.ts';
import { minConcurrentPages } from '../../data/service/read/find.ts';
import type { IndexQuery, PageArguments } from '../../data/service/indexes/index-api.ts';
import type { CountArguments, Counted } from '../../data/service/count/count-api.ts';
import { withTimeLeft } from '../../data/service/call.ts';
import type { KeyReadFlags, ScanFlags } from '../../data/service/request-flags.ts';
import { joinTokens } from '../../data/service/join-tokens.ts';
import { levels } from '../../data/metadata/levels.ts';
import {
  abandonedError,
  requestTimes,
  type RequestTimes,
  type TimeoutRules,
} from '../../data/service/request/request-plan.ts';
import { maxBatchSize } from '../../data/service/request/validation.ts';
import type {
  Call,
  Caller,
  ClientReceipt,
  ConsistencyOptions,
  Entry,
  FindEachResult,
  Page,
  RangeResult,
  RequestArguments,
  ResponseSizeMeter,
  Store,
  StoreResult,
} from '../../data/service/store.ts';
import type { ScanBudget } from './budget.ts';
import {
  isStop,
  outOfMemory,
  outOfRecords,
  type Exhausted,
  type IndexUnavailable,
  type Stop,
  type Gap,
} from './stops.ts';
import { type ScanWatch, BrokenWatch } from '../../data/service/read/watch/scan-watch.ts';

export interface ReadDeps {
  readonly store: Store;
  readonly caller: Caller;
  readonly clock: Clock;
  readonly timeouts: TimeoutRules;
}

/** The flags that a query passes on to its reads. */
export type QueryFlags = Pick<KeyReadFlags, 'prefersUnlisted'>;

export type Read =
  | { readonly kind: 'keys'; readonly keys: readonly string[] }
  | { readonly kind: 'range'; readonly args: KeyBounds & PageArguments }
  | { readonly kind: 'index'; readonly index: string; readonly args: IndexQuery };

/** The part of a page that a scan needs. The edges of keys have no cursors. */
export type Batch = Omit<Page, 'receipt'>;

export interface ReadContext {
  readonly model: Model;
  /** True for a model that a filter reaches through a relation. */
  readonly isRelated: boolean;
  /** True for a count, which needs only keys. */
  readonly omitValues: boolean;
  /** Set for keys that may be hidden, and that a scan has covered. They have no staleness bound or receipt. */
  readonly isRereading?: true | undefined;
  /** Counts the bytes that these reads hold. See `meterOf`. */
  readonly meter?: ResponseSizeMeter;
  /** Collects the IDs of the replicas that these reads ask. */
  readonly asked?: Set<string>;
  /** Set if records can move within the scans, or between them. */
  readonly watch?: ScanWatch | undefined;
}

/** A callback can end a store call only by throwing. This carries its reason through the store, back to `read`. */
class Interruption extends Error {
  readonly reason: Exhausted;

  constructor(reason: Exhausted) {
    super(`the query has used up its ${reason.stop}`);
    this.reason = reason;
  }
}

/** Passes the memory of each value to `hold`, at two bytes for each character, and stops the read if it refuses. */
export function meterOf(hold: (bytes: number) => boolean): ResponseSizeMeter {
  return {
    add(bytes) {
      if (!hold(2 * bytes)) throw new Interruption(outOfMemory);
    },
  };
}

/** After this many rows, a query's pages would only push more useful ones out of the read cache. */
const maxCachedRows = 5_000;
const sliceMs = 10;
const emptyBatch: Batch = { edges: [], hasNextPage: false, hasPreviousPage: false };

/** The store calls of one field. Each round has the session of the last, and all share a deadline and receipt. */
export class QueryReads {
  readonly #deps: ReadDeps;
  readonly #budget: ScanBudget;
  readonly #call: Call;
  readonly #prefersUnlisted: boolean | undefined;
  #times: RequestTimes;
  #receipt: ClientReceipt | undefined;
  /** The session of a USER's result is encrypted on first use. */
  #latest: { readonly session?: string | undefined };
  #rows = 0;
  #yieldedMs: number;

  constructor(deps: ReadDeps, budget: ScanBudget, call: Call, { prefersUnlisted }: QueryFlags) {
    const { clock, timeouts } = deps;
    const { options, waitedMs } = call;
    this.#deps = deps;
    this.#budget = budget;
    this.#call = call;
    this.#prefersUnlisted = prefersUnlisted;
    this.#latest = options;
    // Without a timeout, each call has the default one, and all together the longest.
    const { timeoutMs = timeouts.requestMaxMs } = options;
    this.#times = requestTimes({ options: { timeoutMs }, waitedMs }, clock, timeouts);
    this.#yieldedMs = this.#times.startMs;
  }

  get deadlineMs(): number {
    return this.#times.deadlineMs;
  }

  /** Returns the call with the time that remains of its own timeout, if it has one. */
  withTimeLeft(call: Call): Call {
    if (call.options.timeoutMs === undefined) return call;
    return withTimeLeft(call, Math.ceil(this.#times.deadlineMs - this.#deps.clock.monotonicMs()));
  }

  /** Whether half of the time has passed. */
  get isLate(): boolean {
    const { startMs, deadlineMs } = this.#times;
    return this.#deps.clock.monotonicMs() >= (startMs + deadlineMs) / 2;
  }

  /** Returns one batch for each read. All reads of one index take one call, and so do all keys. */
  async read(reads: readonly Read[], context: ReadContext): Promise<readonly Batch[] | Stop> {
    const batches = new Map<Read, Batch | undefined>();
    try {
      const finds = reads.filter((read) => read.kind === 'index');
      for (const [index, group] of Map.groupBy(finds, (read) => read.index)) {
        const queries = group.map(({ args }) => args);
        const pages = await this.#find(index, queries, context);
        if (isStop(pages)) return pages;
        group.forEach((read, at) => batches.set(read, pages[at]));
      }
      const gets = reads.filter((read) => read.kind === 'keys');
      const entries = gets.length > 0 ? await this.#get(gets, context) : undefined;
      for (const read of gets) {
        const found = read.keys.flatMap((key) => entries?.get(key) ?? []);
        batches.set(read, { ...emptyBatch, edges: found.map((entry) => ({ entry, cursor: '' })) });
      }
      const ranges = reads.filter((read) => read.kind === 'range');
      if (ranges.length > 0) await this.#readRanges(ranges, context, batches);
    } catch (error) {
      if (error instanceof Interruption) return error.reason;
      throw error;
    }
    const results = reads.map((read) => batches.get(read) ?? emptyBatch);
    for (const { edges } of results) this.#rows += edges.length;
    return results;
  }

  /** Returns the keys that may have moved past the watched scans, or undefined if these must start again. */
  changedKeys(watch: ScanWatch): Promise<readonly string[] | undefined> {
    return watch.changedKeys(this.#times.deadlineMs);
  }

  /** Returns whether the store has counted each query. It has not if an index is unavailable, which a read reports. */
  async count(
    {
      add,
      ...args
    }: Pick<CountArguments<Entry>, 'queries' | 'upTo' | 'alwaysRead'> & {
      add: (query: number, matches: Counted<Entry>) => Exhausted | undefined;
    },
    context: ReadContext,
  ): Promise<readonly boolean[] | Stop> {
    const addOrStop = (query: number, matches: Counted<Entry>): void => {
      const stop = add(query, matches);
      if (stop) throw new Interruption(stop);
    };
    const request = {
      ...args,
      kind: 'count',
      keyspace: context.model.name,
      add: addOrStop,
    } as const;
    const { store, clock } = this.#deps;
    const leftMs = this.#times.deadlineMs - clock.monotonicMs();
    try {
      const result = await store.scan(this.#callFor(context), request);
      // Without a timeout, a count has a time limit that depends on its size.
      if (this.#call.options.timeoutMs === undefined)
        this.#times = { ...this.#times, deadlineMs: clock.monotonicMs() + leftMs };
      return result ? this.#record(result, context).counted : [];
    } catch (error) {
      if (error instanceof Interruption) return error.reason;
      if (isIndexProblem(error)) return [];
      throw error;
    }
  }

  /** Returns the receipt and session of all reads. If there was none, an empty one checks the options and gives both. */
  async finish(model: Model): Promise<StoreResult | Stop> {
    const context = { model, isRelated: false, omitValues: false };
    const empty: Read = { kind: 'range', args: { from: '', to: '' } };
    const outcome = this.#receipt ? undefined : await this.read([empty], context);
    if (isStop(outcome)) return outcome;
    if (!this.#receipt) throw new Error('an empty range was denied');
    return { receipt: this.#receipt, session: this.#latest.session ?? '' };
  }

  /** Waits for other requests if this one may have held the event loop, as it does while its pages are cached. */
  pause(): Promise<void> | undefined {
    const { clock } = this.#deps;
    if (this.#rows < maxBatchSize || clock.monotonicMs() - this.#yieldedMs < sliceMs) return;
    return clock.sleep(0).then(() => void (this.#yieldedMs = clock.monotonicMs()));
  }

  async #find(
    index: string,
    queries: readonly IndexQuery[],
    context: ReadContext,
  ): Promise<readonly Batch[] | IndexUnavailable | Gap> {
    const { store } = this.#deps;
    const keyspace = context.model.name;
    const call = this.#callFor(context);
    const flags = { ...this.#scanFlagsFor(context), watch: context.watch };
    try {
      const result = await findPages(store, call, { keyspace, index, ...flags, queries });
      this.#latest = result;
      this.#addReceipts(
        result.pages.map(({ receipt }) => receipt),
        context,
      );
      return result.pages;
    } catch (error) {
      if (error instanceof BrokenWatch) return { stop: 'gap', model: keyspace, index };
      if (context.isRelated && isDenial(error)) return [];
      if (isIndexProblem(error)) return { stop: 'index', model: keyspace, index };
      throw error;
    }
  }

  /** Reads ranges concurrently, because a query has one for each of its partitions. */
  async #readRanges(
    reads: readonly Extract<Read, { kind: 'range' }>[],
    context: ReadContext,
    batches: Map<Read, Batch | undefined>,
  ): Promise<void> {
    const { store, caller } = this.#deps;
    const results: StoreResult[] = [];
    const run = async (read: (typeof reads)[number]): Promise<void> => {
      const result = await this.#range(read.args, context);
      batches.set(read, result);
      if (result) results.push(result);
    };
    await forEachWithRoom(reads, Math.min(reads.length, minConcurrentPages), run, lacksRoom);
    const [first, second] = results;
    if (!first) {
      // If the rules deny the whole model, a partition must fail as it would through an index.
      if (context.model.shape.partitionBy !== undefined) await this.#range({ first: 0 }, context);
      return;
    }
    const sessions = second && results.map(({ session }) => session);
    this.#latest = sessions ? { session: await joinTokens(store, caller, sessions) } : first;
    this.#addReceipts(
      results.map(({ receipt }) => receipt),
      context,
    );
  }

  /** Returns undefined if the rules deny the range. */
  async #range(
    args: KeyBounds & PageArguments,
    context: ReadContext,
  ): Promise<RangeResult | undefined> {
    const { store } = this.#deps;
    const request = { keyspace: context.model.name, ...args, ...this.#scanFlagsFor(context) };
    try {
      return await store.scan(this.#callFor(context), { kind: 'range', ...request });
    } catch (error) {
      // The rules may deny the bounds that the plan chose, and still allow other keys.
      const isPart = (args.from ?? args.to) !== undefined;
      if (isDenial(error) && (context.isRelated || isPart)) return undefined;
      throw error;
    }
  }

  /** Returns the records that exist and are visible. */
  async #get(
    reads: readonly { keys: readonly string[] }[],
    context: ReadContext,
  ): Promise<ReadonlyMap<string, Entry>> {
    const remaining = [...new Set(reads.flatMap(({ keys }) => keys))];
    const found = new Map<string, Entry>();
    while (remaining.length > 0)
      for (const entry of await this.#getBatch(remaining.splice(0, maxBatchSize), context))
        if (entry.live.length > 0) found.set(entry.key, entry);
    return found;
  }

  /** One key that the rules deny by name fails a `getMany`, and `getEach` then separates it from the others. */
  async #getBatch(keys: readonly string[], context: ReadContext): Promise<readonly Entry[]> {
    const { store, caller } = this.#deps;
    const { model, omitValues } = context;
    const prefersUnlisted = this.#prefersUnlisted;
    const request = { keyspace: model.name, keys, omitValues, isUnlisted: true, prefersUnlisted };
    const call = this.#callFor(context);
    try {
      return this.#record(await store.read(call, { kind: 'getMany', ...request }), context).entries;
    } catch (error) {
      if (!isDenial(error)) throw error;
    }
    const results = (await store.read(call, { kind: 'getEach', ...request })).flatMap((result) => {
      if (!(result instanceof Error)) return result;
      if (isDenial(result)) return [];
      throw result;
    });
    if (results.length === 0) return [];
    const sessions = results.map(({ session }) => session);
    this.#latest = { session: await joinTokens(store, caller, sessions) };
    this.#addReceipts(
      results.map(({ receipt }) => receipt),
      context,
    );
    return results.map(({ entry }) => entry);
  }

  #callFor({ model, isRelated, meter, isRereading }: ReadContext): Call {
    const base = this.#call;
    if (base.isAbandoned?.()) throw abandonedError();
    const { startMs, deadlineMs } = this.#times;
    const leftMs = Math.ceil(deadlineMs - this.#deps.clock.monotonicMs());
    if (leftMs <= 0) throw timeoutError(model, Math.round(deadlineMs - startMs));
    const options = isRelated ? relatedOptions(base.options, model) : base.options;
    const call = {
      ...base,
      options: { ...options, session: this.#latest.session },
      responseSize: meter,
      refusesStale: isRereading ?? base.refusesStale,
      bypassesCache: this.#rows >= maxCachedRows || base.bypassesCache,
    };
    return this.withTimeLeft(call);
  }

  #scanFlagsFor({ omitValues }: ReadContext): ScanFlags {
    return { omitValues, onScanned: this.#onScanned };
  }

  readonly #onScanned = (rows: number): void => {
    if (!this.#budget.pass(rows)) throw new Interruption(outOfRecords);
  };

  #record<Result extends StoreResult>(result: Result, context: ReadContext): Result {
    this.#latest = result;
    this.#addReceipts([result.receipt], context);
    return result;
  }

  /** The result has the weakest level of its reads, which can differ if each model is read at its default. */
  #addReceipts(more: readonly ClientReceipt[], { asked, isRereading }: ReadContext): void {
    if (isRereading) return;
    for (const { replicas } of more)
      for (const { replica, status } of replicas) if (status !== 'NOT_ASKED') asked?.add(replica);
    const all = this.#receipt ? [this.#receipt, ...more] : more;
    const strength = ({ level }: ClientReceipt): number => (level ? levels[level].strength : 0);
    const weakest = all.reduce((a, b) => (strength(b) < strength(a) ? b : a));
    const overlapping = all.every((receipt) => receipt.overlapping);
    this.#receipt =
      all.length === 1 ? weakest : { ...combineReceipts(all), level: weakest.level, overlapping };
  }
}

/** Like `findEach`, but sends a single query as a `find`, which costs less. */
export async function findPages(
  store: Store,
  call: Call,
  { queries, ...shared }: RequestArguments<'findEach'>,
): Promise<FindEachResult> {
  if (queries.length !== 1) return store.scan(call, { kind: 'findEach', ...shared, queries });
  return new OnePage(await store.scan(call, { kind: 'find', ...shared, ...queries[0] }));
}

export function onlyPageOf(result: FindEachResult): RangeResult {
  if (result instanceof OnePage) return result.pages[0];
  const [page] = result.pages;
  if (!page) throw new Error('a query has no page');
  return { ...page, session: result.session };
}

/** Keeps the session lazy. */
class OnePage implements FindEachResult {
  readonly pages: readonly [RangeResult];

  constructor(page: RangeResult) {
    this.pages = [page];
  }

  get session(): string {
    return this.pages[0].session;
  }
}

/** A related model may forbid stale reads. A current result meets every bound. */
function relatedOptions(options: ConsistencyOptions, { settings }: Model): ConsistencyOptions {
  const { minimumReadLevel = 'ONE' } = settings;
  if (options.maxStalenessMs === undefined || minimumReadLevel === 'ONE') return options;
  const level = options.level === 'ONE' ? undefined : options.level;
  return { ...options, level, maxStalenessMs: 0 };
}

function isDenial(error: unknown): boolean {
  return error instanceof StoreError && error.code === 'FORBIDDEN';
}

/** The index is building, has failed, was dropped, or has overflow entries that take too long to read. */
function isIndexProblem(error: unknown): boolean {
  if (!(error instanceof StoreError)) return false;
  const { code, details } = error;
  if (code === 'INDEX_BUILDING') return true;
  return (code === 'BAD_USER_INPUT' || code === 'READ_TIMEOUT') && details['field'] === 'index';
}

function timeoutError({ name }: Model, timeoutMs: number): StoreError {
  return new StoreError(
    'READ_TIMEOUT',
    `The query of ${name} did not finish within ${timeoutMs} ms. Narrow "where", add an index, or raise "timeoutMs".`,
    { keyspace: name },
  );
}
