import { Observable, type ApolloClient, type InMemoryCache } from '@apollo/client';
import { getMainDefinition } from '@apollo/client/utilities';
import type { OperationDefinitionNode } from 'graphql';
import type { Identity, User } from '../identity/identity.ts';
import type { TokenStorage } from '../links/session-tokens.ts';
import { Transport } from '../sync/transport.ts';
import { CacheWriter } from './cache/cache-writer.ts';
import type { Watches } from './cache/watches.ts';
import { CatalogSource, noModels } from './catalog-source.ts';
import type { ListState, Page } from '../sync/list-state.ts';
import { ModelData } from '../sync/sync-data.ts';
import { applyFirstPage } from '../sync/pages.ts';
import type { RecordState } from '../sync/record-state.ts';
import { ResponseReader, type ReaderDeps, type Response } from './data/response-reader.ts';
import { RecordSelections } from './documents/record-selections.ts';
import { selectedFields, type Request } from './documents/selections.ts';
import { exchange, isDocumentRefused } from './exchange.ts';
import { Demand } from './live/demand.ts';
import { findUnused } from '../sync/eviction.ts';
import { Feeds } from '../sync/feeds.ts';
import { Rereads, type ReadOptions } from '../sync/rereads.ts';
import type { Catalog } from './schema/catalog.ts';

export interface UserModelsDeps {
  readonly client: ApolloClient;
  readonly cache: InMemoryCache;
  readonly identity: Identity;
  readonly watches: Watches;
  readonly url: string;
  readonly storage: TokenStorage | undefined;
  readonly isLiveByDefault: boolean;
  readonly maxSubscriptions: number;
  readonly onCatalog: (catalog: Catalog, user: User) => void;
  readonly onGatewayReached: () => void;
}

export type AcceptOptions = Pick<ReaderDeps, 'kind' | 'startedAt'> &
  Partial<Pick<ReaderDeps, 'listOf' | 'onPage'>>;

/** The number of unused records and lists that stay cached for remounts. */
const maxUnused = 1_000;

/** Holds one user's typed data, and keeps the watched part of it current while that user is signed in. */
export class UserModels {
  readonly user: User;
  readonly transport: Transport;
  readonly source: CatalogSource;
  readonly data: ModelData;
  readonly #deps: UserModelsDeps;
  readonly #writer: CacheWriter;
  readonly #feeds: Feeds;
  readonly #rereads: Rereads;
  #selections = new RecordSelections(noModels);
  #demand: Demand;
  #isScheduled = false;
  #isStopped = false;
  #sweepAtSize = maxUnused;

  constructor(deps: UserModelsDeps, user: User) {
    const { client, url, storage, maxSubscriptions } = deps;
    const onChange = (): void => this.schedule();
    this.#deps = deps;
    this.user = user;
    const transport = (this.transport = new Transport(client, user));
    const onCatalog = (catalog: Catalog): void => this.#onCatalog(catalog);
    this.source = new CatalogSource({ transport, user, url, storage, onChange: onCatalog });
    const data = (this.data = new ModelData({ catalog: () => this.catalog, onChange }));
    this.#demand = new Demand(data, noModels);
    this.#writer = new CacheWriter(deps.cache, data);
    this.#rereads = new Rereads({
      data,
      onChange,
      read: (...args) => this.#read(...args),
      levelsOf: (owner) => this.#demand.levels.get(owner),
    });
    this.#feeds = new Feeds({
      data,
      maxSubscriptions,
      onChange,
      signatureOf: (model) => this.#selections.signatureOf(model),
      subscribe: (request) => this.#subscribe(request),
      onLive: () => {
        this.#rereads.wake();
        deps.onGatewayReached();
      },
    });
  }

  get catalog(): Catalog {
    return this.source.current ?? noModels;
  }

  get isActive(): boolean {
    return !this.#isStopped && this.#deps.identity.user === this.user;
  }

  get demand(): Demand {
    return this.#demand;
  }

  /** Adds the selections that `accept` needs. */
  extend({ query, variables }: Request): Request {
    return { query: this.#selections.extend(query), variables };
  }

  /** Takes in the response to an extended request, and returns the records that it mentioned. */
  accept(request: Request, response: Response, options: AcceptOptions): ReadonlySet<RecordState> {
    const { data, catalog } = this;
    if (!this.isActive) return new Set();
    const reader = new ResponseReader(
      {
        data,
        catalog,
        listOf: (spec) => data.list(spec),
        onPage: (list, page) => this.acceptFirstPage(list, page),
        ...options,
      },
      response,
    );
    const { operation } = getMainDefinition(request.query) as OperationDefinitionNode;
    reader.read(operation, selectedFields(request));
    return reader.records;
  }

  acceptFirstPage(list: ListState, page: Page): void {
    applyFirstPage(this.data, list, page, this.#demand.liveLists.has(list));
  }

  /** Tries once to settle the doubts about these records, which a query read at `levels`. */
  async verify(records: readonly RecordState[], levels: readonly unknown[] = []): Promise<void> {
    const reads = this.catalog.models.map((model) =>
      this.#rereads.readRecords(
        model,
        records.filter((record) => record.model === model.name),
        levels,
      ),
    );
    await Promise.allSettled(reads);
  }

  /** Refreshes the catalog in the background if a response came from a newer schema. */
  readonly noteVersion = (version: number): void => {
    // The next response tries again.
    if (this.source.isBehind(version)) this.source.refresh(version).catch(() => undefined);
  };

  schedule(): void {
    if (this.#isScheduled || this.catalog.models.length === 0) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      this.#isScheduled = false;
      this.publish();
      if (this.isActive) this.#follow();
    });
  }

  /** Brings Apollo's cache up to date now. */
  publish(): void {
    if (!this.isActive) return;
    const { data, catalog } = this;
    const demand = (this.#demand = new Demand(data, catalog));
    const { watches, isLiveByDefault } = this.#deps;
    for (const watch of watches.all) demand.add(watch, watch.isLive(isLiveByDefault));
    for (const record of data.provisional) {
      if (demand.records.has(record) && record.value === undefined) continue;
      data.provisional.delete(record);
      data.recordChanged(record);
    }
    for (const list of data.lists.values()) {
      if (!list.isProvisional || demand.lists.has(list)) continue;
      list.isProvisional = false;
      data.listChanged(list);
    }
    this.#writer.publish(data.takeChanges());
  }

  /** Retries without waiting, because the user has a new credential. */
  retryNow(): void {
    this.#rereads.wake();
    this.#feeds.retryNow();
    this.schedule();
  }

  /** Drops all data except pending edits, and closes the subscriptions. */
  clear(): void {
    this.#feeds.close();
    this.#rereads.stop();
    this.data.clear();
    this.#demand = new Demand(this.data, this.catalog);
    this.schedule();
  }

  stop(): void {
    this.#isStopped = true;
    this.clear();
  }

  #follow(): void {
    const { data, catalog } = this;
    const demand = this.#demand;
    const readAfter = this.#feeds.follow(demand, catalog);
    for (const record of demand.liveRecords) data.doubt(record, readAfter.get(record) ?? 0);
    for (const list of demand.lists.keys()) {
      const isUnread = list.isProvisional && list.readAt === 0;
      const liveAt = readAfter.get(list) ?? 0;
      if (isUnread || (liveAt > 0 && list.readAt < Math.max(liveAt, list.staleAt)))
        this.#rereads.reread(list);
      else if (demand.liveLists.has(list)) this.#rereads.refill(list);
    }
    const shownModels = new Set([
      ...[...demand.records].map(({ model }) => model),
      ...[...demand.lists.keys()].map(({ spec }) => spec.selection.model.name),
    ]);
    const doubted = data.doubted().filter(({ model }) => shownModels.has(model));
    this.#rereads.verify(doubted, (name) => catalog.model(name));
    if (data.size < this.#sweepAtSize) return;
    const unused = findUnused(data, demand);
    data.forget(unused);
    this.#writer.evict(unused);
    this.#sweepAtSize = Math.round(1.5 * data.size) + maxUnused;
  }

  async #read(original: Request, { kind, list, onPage }: ReadOptions): Promise<Response> {
    const request = this.extend(original);
    const startedAt = this.data.tick();
    const context = { quorateOnSchemaVersion: this.noteVersion };
    const response = await exchange(this.transport, request, context);
    if (isDocumentRefused(response)) await this.source.refresh();
    this.accept(request, response, {
      kind,
      startedAt,
      listOf: (spec) => list ?? this.data.list(spec),
      onPage: (_, page) => onPage?.(page),
    });
    return response;
  }

  #subscribe(original: Request): Observable<Response> {
    const request = this.extend(original);
    const source = this.transport.observe(request.query, request.variables, {
      quorateRestart: false,
    });
    return new Observable<Response>((observer) =>
      source.subscribe({
        next: (event) => {
          this.accept(request, event as Response, { kind: 'event', startedAt: this.data.tick() });
          observer.next(event as Response);
        },
        error: (error: unknown) => observer.error(error),
        complete: () => observer.complete(),
      }),
    );
  }

  #onCatalog(catalog: Catalog): void {
    this.#selections = new RecordSelections(catalog, this.#selections);
    this.#deps.onCatalog(catalog, this.user);
    for (const record of this.data.records()) this.data.recordChanged(record);
    if (catalog.models.length === 0) this.#feeds.close();
    this.schedule();
  }
}
