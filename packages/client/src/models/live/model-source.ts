import type { Observable } from '@apollo/client';
import { CombinedGraphQLErrors } from '@apollo/client/errors';
import type { GraphQLFormattedError } from 'graphql';
import { isDenied } from '../../access.ts';
import { asError, hasCode, isUnauthenticated } from '../../errors.ts';
import { extensionOf } from '../../links/extension.ts';
import type { RereadLevel } from '../../links/named-level.ts';
import { isTransientWriteError } from '../../links/retry-policy.ts';
import { withResolvers } from '../../sync/queue.ts';
import type { RecordState } from '../../sync/record-state.ts';
import { lacksQuorum, readAtQuorum } from '../../sync/rereads.ts';
import type { ListSpec, Page } from '../../sync/list-spec.ts';
import type { FeedEvent, Follower, Source, Target } from '../../sync/source.ts';
import type { AcceptOptions, Response } from '../data/response-reader.ts';
import { named } from '../documents/selections.ts';
import { errorsOf, exchange, isDocumentRefused } from '../exchange.ts';
import { membersOf, type Values } from '../schema/catalog.ts';
import type { ListSpec as ModelListSpec, ModelList } from '../schema/list-spec.ts';
import type { ModelHost } from './model-host.ts';
import { distinctSites, requestFor, rereadLevel, unsupportedError, type Part } from './parts.ts';
import { QueryFeeds } from './query-feeds.ts';

/** A page that the engine waits for. */
interface PageRead extends Part, ReturnType<typeof withResolvers<Page>> {
  readonly list: ModelList;
  readonly spec: ModelListSpec;
  readonly level: RereadLevel;
  readonly onResponse?: () => Promise<unknown>;
}

type PageHandlers = Pick<AcceptOptions, 'listOf' | 'onPage'> & {
  /** Delays taking in the response. */
  readonly onResponse?: (() => Promise<unknown>) | undefined;
};

/** These three keep a request within a gateway's default limit on cost. */
const maxRecordsPerRead = 20;
const maxPagesPerRead = 30;
const maxRowsPerRead = 1_000;
/** Leaves most of the client's concurrent operations to the application. */
const maxConcurrentReads = 8;
const lingerMs = 30_000;

/** These errors concern one record or list, and reading again would not help. */
const finalCodes: readonly unknown[] = ['FORBIDDEN', 'INVALID_RECORD', 'BAD_USER_INPUT'];

/** Reads and follows records for the engine, as parts of the application's queries. Pages that are due together share requests. */
export class ModelSource implements Source<Values> {
  readonly readsAtStart = true;
  readonly linger;
  readonly feeds: QueryFeeds;
  readonly #models: ModelHost;
  #waiting: PageRead[] = [];
  #batchesInFlight = 0;

  constructor(models: ModelHost, maxSubscriptions: number) {
    this.#models = models;
    this.linger = { ms: lingerMs, maxFeeds: maxSubscriptions };
    this.feeds = new QueryFeeds(models, maxSubscriptions);
  }

  signatureOf(name: string, followers: readonly Follower<Values>[]): string {
    const { catalog, selections } = this.#models;
    const model = catalog.model(name);
    if (!model) return '';
    return selections.signatureOf(model) + JSON.stringify(this.feeds.optionsOf(model, followers));
  }

  isDenied(error: unknown): boolean {
    return isDenied(error);
  }

  canRead(record: RecordState<Values>): boolean {
    return !this.#models.catalog.model(record.collection) || !!this.#models.siteOf(record);
  }

  async readRecords(name: string, records: readonly RecordState<Values>[]): Promise<void> {
    const { data, catalog, demand, computed } = this.#models;
    const model = catalog.model(name);
    // A push has removed the model.
    if (!model) {
      for (const record of records) data.forget(record);
      return;
    }
    const quorum = rereadLevel(model, this.#models.levelsOf(name));
    let unread = records.flatMap((record) => {
      const sites = demand.outdated.get(record) ?? [this.#models.siteOf(record)];
      return sites.flatMap((site) => (site ? { ...site, model, record } : []));
    });
    while (unread[0]) {
      const { query } = unread[0].request;
      const parts = unread
        .filter(({ request }) => request.query === query)
        .slice(0, maxRecordsPerRead);
      unread = unread.filter((part) => !parts.includes(part));
      const startedAt = data.tick();
      const bases = parts.map(({ record }) => record.value);
      const response = await this.#readAtQuorum(quorum, parts, {});
      for (const error of response.errors ?? []) {
        const at = positionOf(error);
        const [part, basis] = [parts[at], bases[at]];
        if (!part || membersOf(response.data)[`p${at}`]) continue;
        // A record that does not fit its model fails again until it is rewritten, which a feed reports.
        if (!isOfComputed(parts, error)) data.remove(part.record, { kind: 'quorum', startedAt });
        else if (basis) computed.accept(part.record, { basis, startedAt }, part.computed ?? [], {});
      }
    }
  }

  async readPage(list: ModelList, pageSpec: ListSpec<Values>): Promise<Page> {
    const spec = pageSpec as ModelListSpec;
    const { model } = spec.selection;
    const level = rereadLevel(model, this.#models.levelsOf(list));
    const reads = distinctSites(this.#models.demand.sitesOf(list)).map((site): PageRead => ({
      ...site,
      model,
      list,
      spec,
      level,
      ...withResolvers<Page>(),
    }));
    if (reads.length > 1 && reads.some(({ summary = [] }) => named(summary, 'groups').length > 0))
      this.#readTogether(reads);
    else if (this.#waiting.push(...reads) === reads.length)
      queueMicrotask(() => this.#sendBatches());
    const reading = reads.map(({ outcome }) => outcome);
    const [oldest] = (await Promise.all(reading)).sort((a, b) => a.startedAt - b.startedAt);
    if (!oldest) throw new Error('The list is no longer watched.');
    return oldest;
  }

  subscribe(
    target: Target<Values>,
    followers: () => readonly Follower<Values>[],
  ): Observable<FeedEvent> {
    return this.feeds.subscribe(target, followers);
  }

  /** Takes in the responses together. A new group would otherwise lack one query's fields, and Apollo would refetch that. */
  #readTogether(reads: readonly PageRead[]): void {
    const arrivals: Promise<unknown>[] = reads.map((read) => {
      const { outcome, resolve } = withResolvers<unknown>();
      const onResponse = () => {
        resolve(undefined);
        return all;
      };
      void this.#readBatch([{ ...read, onResponse }]).then(resolve);
      return outcome;
    });
    const all = Promise.all(arrivals);
  }

  #sendBatches(): void {
    while (this.#waiting.length > 0 && this.#batchesInFlight < maxConcurrentReads) {
      const batch = firstBatchOf(this.#waiting);
      this.#waiting = this.#waiting.filter((read) => !batch.includes(read));
      this.#batchesInFlight++;
      void this.#readBatch(batch).then(() => {
        this.#batchesInFlight--;
        this.#sendBatches();
      });
    }
  }

  /** Settles every read of the batch. */
  async #readBatch(batch: readonly PageRead[]): Promise<void> {
    const unread = new Set(batch);
    const failure = await this.#readPages(batch, (read, page) => {
      unread.delete(read);
      read.resolve(page);
    }).then(errorsOf, asError);
    const errors = CombinedGraphQLErrors.is(failure) ? failure.errors : [];
    const isShared = !errors[0] || isTransientWriteError(failure) || isUnauthenticated(failure);
    const others = [...unread].filter((read) => {
      const own = errors.filter(({ path }) => path?.[0] === `p${batch.indexOf(read)}`);
      // The lists of a request share its limit on examined records.
      const mayPassAlone = own.length === 0 || hasCode(failure, 'LIMIT_EXCEEDED');
      if (mayPassAlone && batch.length > 1 && !isShared) return true;
      read.reject(own.length > 0 ? errorsOf({ errors: own }) : failure);
      return false;
    });
    // One list's error voids the whole response, and a gateway may have lower limits than the defaults.
    const half = Math.ceil(others.length / 2);
    for (const part of [others.slice(0, half), others.slice(half)])
      if (part.length > 0) await this.#readBatch(part);
  }

  async #readPages(batch: readonly PageRead[], onPage: (read: PageRead, page: Page) => void) {
    const [{ level, onResponse }] = batch as [PageRead];
    const pages = new Map<PageRead, Page>();
    let current: PageRead | undefined;
    const response = await this.#readAtQuorum(level, batch, {
      onResponse,
      listOf: (_, key) => (current = batch[Number(key.slice(1))] as PageRead).list,
      onPage: (_, page) => current && pages.set(current, page),
    });
    for (const [read, page] of pages) onPage(read, page);
    return response;
  }

  /** Without a majority, it shows the records that the default level returns and then throws, so that it is repeated. */
  async #readAtQuorum(
    quorum: RereadLevel,
    parts: readonly Part[],
    handlers: PageHandlers,
  ): Promise<Response> {
    const partsAt = (level?: RereadLevel) => parts.map((part) => ({ ...part, level }));
    try {
      return await readAtQuorum(quorum, (level) => this.#read(partsAt(level), 'quorum', handlers));
    } catch (error) {
      if (lacksQuorum(error))
        await this.#read(partsAt(), 'read', { ...handlers, onPage: () => undefined });
      throw error;
    }
  }

  /** Throws unless all errors of the response are final. */
  async #read(
    parts: readonly (Part | PageRead)[],
    kind: 'read' | 'quorum',
    handlers: PageHandlers,
  ) {
    const models = this.#models;
    const lists = parts.flatMap((part) => ('list' in part ? part.list : []));
    for (const list of lists) list.isWeaklyRead = parts[0]?.level === undefined;
    const counts = lists.some(({ spec }) => spec.isSummary) && {
      pending: models.summaries.pending(lists),
    };
    const request = models.extend(requestFor(parts, (read) => ({ read, ...counts })));
    const startedAt = models.data.tick();
    const response = await exchange(models.transport, request, {});
    if (isDocumentRefused(response)) {
      models.noteRefusal(parts[0] as Part);
      await models.source.refresh();
    }
    if (response.data && !extensionOf(response)) throw unsupportedError();
    await handlers.onResponse?.();
    models.accept(request, response, { kind, startedAt, ...handlers });
    const errors = (response.errors ?? []).filter((error) => {
      const { path, extensions = {} } = error;
      if (isOfComputed(parts, error)) return extensions['retryable'] === true;
      return !path || !finalCodes.includes(extensions['code']);
    });
    if (errors.length > 0) throw errorsOf({ errors });
    return response;
  }
}

function positionOf({ path }: GraphQLFormattedError): number {
  return Number(String(path?.[0]).slice(1));
}

function isOfComputed(parts: readonly Part[], error: GraphQLFormattedError): boolean {
  return parts[positionOf(error)]?.computed?.some(({ key }) => key === error.path?.[1]) ?? false;
}

/** Returns the first read, with as many others of the same document, model and level as fit in one request. */
function firstBatchOf(reads: readonly PageRead[]): PageRead[] {
  const [first, ...others] = reads as [PageRead, ...PageRead[]];
  const batch = [first];
  let rows = first.spec.pageSize;
  for (const read of others) {
    const { spec, level, request, model } = read;
    if (request.query !== first.request.query || model !== first.model || level !== first.level)
      continue;
    rows += spec.pageSize;
    if (batch.length === maxPagesPerRead || rows > maxRowsPerRead) break;
    batch.push(read);
  }
  return batch;
}
