import type { ApolloClient, InMemoryCache, ObservableQuery } from '@apollo/client';
import { getMainDefinition } from '@apollo/client/utilities';
import { parse, type OperationDefinitionNode } from 'graphql';
import { apiOf, type Api } from '../endpoints.ts';
import type { Identity, User } from '../identity/identity.ts';
import type { TokenStorage } from '../links/session-tokens.ts';
import { Engine } from '../sync/engine.ts';
import { live, livenessOf, statusOf, type LiveStatus } from '../sync/live-status.ts';
import { applyFirstPage } from '../sync/pages.ts';
import type { RecordState } from '../sync/record-state.ts';
import type { Page } from '../sync/list-spec.ts';
import type { SyncData } from '../sync/sync-data.ts';
import { Transport } from '../sync/transport.ts';
import { Author } from './author.ts';
import { CacheWriter } from './cache/cache-writer.ts';
import type { PolicySource } from './cache/model-policies.ts';
import { byReliability, type Watches } from './cache/watches.ts';
import { CatalogSource, noModels } from './catalog-source.ts';
import { ComputedValues } from './data/computed-values.ts';
import { PendingEdits } from './data/edits.ts';
import { ResponseReader, type AcceptOptions, type Response } from './data/response-reader.ts';
import { Summaries } from './data/summaries.ts';
import { WholeRecords } from './documents/whole-records.ts';
import { selectedFields, type Request, type Selected } from './documents/selections.ts';
import { ModelDemand } from './live/demand.ts';
import { ModelSource } from './live/model-source.ts';
import { pathToRecord, type Site } from './live/parts.ts';
import { membersOf, type Model, type ModelCatalog, type Values } from './schema/catalog.ts';
import { rootListOf, specOf, type ListSpec, type ModelList } from './schema/list-spec.ts';
import { toCurrentForm } from './schema/stored-forms.ts';

export interface UserModelsDeps {
  readonly client: ApolloClient;
  readonly cache: InMemoryCache;
  readonly identity: Identity;
  readonly watches: Watches;
  readonly url: string;
  readonly storage: TokenStorage | undefined;
  readonly isLiveByDefault: boolean;
  readonly maxSubscriptions: number;
  readonly onCatalog: (catalog: ModelCatalog, user: User) => void;
  readonly checkRecovery: () => void;
  readonly onGatewayReached: () => void;
}

/** Runs the engine over one user's typed data, and copies the result to Apollo's cache while that user is signed in. */
export class UserModels implements PolicySource {
  readonly user: User;
  readonly api: Api;
  readonly transport: Transport;
  readonly source: CatalogSource;
  readonly author: Author;
  readonly data: SyncData<Values>;
  readonly edits: PendingEdits;
  readonly summaries: Summaries;
  readonly computed: ComputedValues;
  /** The records that a query shows as null until they are read. */
  readonly provisional = new Set<RecordState<Values>>();
  readonly selections = new WholeRecords(() => this.catalog);
  demand: ModelDemand;
  readonly #deps: UserModelsDeps;
  readonly #engine: Engine<Values>;
  readonly #writer: CacheWriter;
  /** The read levels of each query whose records are being verified. Such a query may not be watched. */
  readonly #verifiedLevels = new Set<readonly unknown[]>();
  readonly #gateway: ModelSource;
  /** The last query that returned records of each model. */
  readonly #lastQueries = new Map<string, Request>();
  #isStopped = false;
  #status = live;

  constructor(deps: UserModelsDeps, user: User) {
    const { client, identity, url, storage, maxSubscriptions, onGatewayReached } = deps;
    this.#deps = deps;
    this.user = user;
    this.api = apiOf(url);
    const transport = (this.transport = new Transport(client, user));
    const onChange = (catalog: ModelCatalog): void => this.#onCatalog(catalog);
    this.source = new CatalogSource({ transport, user, url, storage, onChange });
    this.author = new Author({ identity, user, url, storage });
    this.edits = new PendingEdits(
      () => this.catalog,
      () => this.data,
      () => this.author.sub,
    );
    this.#gateway = new ModelSource(this, maxSubscriptions);
    this.#engine = new Engine({
      type: this.edits,
      source: this.#gateway,
      publish: () => {
        if (this.#updateDemand() && !this.summaries.mustWait(this.demand.summaryFields.keys()))
          this.#writer.publish(this.data.takeChanges());
        this.#gateway.feeds.wake();
        return this.isActive ? this.demand : undefined;
      },
      onEvicted: (evicted) => this.#writer.evict(evicted),
      onGatewayReached,
      onStatus: (status) => this.#report(status),
    });
    this.data = this.#engine.data;
    this.computed = new ComputedValues(this.data);
    this.demand = new ModelDemand(this);
    this.summaries = new Summaries(this);
    this.#writer = new CacheWriter(deps.cache, this);
  }

  get catalog(): ModelCatalog {
    return this.source.current ?? noModels;
  }

  get isActive(): boolean {
    return !this.#isStopped && this.#deps.identity.user === this.user;
  }

  /** Asks for the whole records that `accept` needs, and for the models if they have changed. */
  extend<R extends Request>(request: R): R {
    const extension = {
      ...request.extension,
      ...this.selections.extension,
      catalog: this.source.known,
    };
    return { ...request, extension };
  }

  /** Takes in the response to an extended request, and returns the records that it mentioned. */
  accept(
    request: Request,
    response: Response,
    options: AcceptOptions,
  ): ReadonlySet<RecordState<Values>> {
    this.source.noteReply(response);
    const { data, catalog, provisional, summaries, computed } = this;
    if (!this.isActive) return new Set();
    const reader = new ResponseReader(
      {
        data,
        catalog,
        provisional,
        summaries,
        computed,
        listOf: (spec) => data.list(spec),
        onPage: (list, page) => this.acceptFirstPage(list, page),
        ...options,
      },
      response,
    );
    const definition = getMainDefinition(request.query) as OperationDefinitionNode;
    // A followed query has events too.
    const operation: string = options.kind === 'event' ? 'subscription' : definition.operation;
    const fields = request.fields ?? selectedFields(request);
    reader.read(operation, this.selections.fieldsOf(operation, fields, request.query));
    const { query, variables } = request;
    if (operation === 'query' && !request.fields)
      for (const { collection } of reader.records)
        this.#lastQueries.set(collection, { query, variables });
    return reader.records;
  }

  /** Returns a field through which a record can be read, preferably of a query that is shown. */
  siteOf(record: RecordState<Values>): Site | undefined {
    const siteIn = (request: Request, fields: readonly Selected[]) => {
      const path = pathToRecord(this.catalog, record, fields);
      return path && { request, path, id: record.id };
    };
    const watch = [...this.#deps.watches.all]
      .sort(byReliability)
      .find(({ query, fields }) => query && pathToRecord(this.catalog, record, fields));
    const last = watch?.isEstablished ? undefined : this.#lastQueries.get(record.collection);
    return (
      (last && siteIn(last, selectedFields(last))) ?? (watch && siteIn(watch.request, watch.fields))
    );
  }

  /** Reads again the computed fields that a refetch has not reached, such as those of later pages. */
  finishRefetch(query: ObservableQuery, startedAt: number): void {
    for (const [watch, records] of this.demand.computedOf)
      if (watch.query === query)
        for (const record of records) this.computed.expire(record, startedAt);
    if (this.demand.computedOf.size > 0) this.schedule();
  }

  /** Lets other queries serve the lists and records that they share with an invalid or untrusted one. */
  noteRefusal({ request }: Site): void {
    const at = this.data.tick();
    for (const watch of this.#deps.watches.all)
      if (watch.options.query === request.query) watch.refusedAt = at;
  }

  acceptFirstPage(list: ModelList, page: Page): void {
    applyFirstPage(this.data, list, page, this.demand.liveLists.has(list));
  }

  /** Tries once to settle the doubts about these records, which a query read at `levels`. */
  async verify(records: readonly RecordState<Values>[], levels: readonly unknown[]): Promise<void> {
    this.#verifiedLevels.add(levels);
    // The engine retries for the records that stay in use.
    await this.#engine.rereads.verify(records, 0).catch(() => undefined);
    this.#verifiedLevels.delete(levels);
  }

  /**
   * Reads a record's revision and some of its scalar fields. The result is empty if the record is absent or hidden. It
   * prefers one of the application's queries, because only those can be trusted documents.
   */
  async readRevision(model: Model, id: string, fields: readonly string[]): Promise<Values> {
    const record = this.data.record(model.name, id);
    if (!this.siteOf(record)) {
      const query = parse(
        `query QuorateRevision($id: ID!) { record: ${model.names.one}(id: $id) { ${fields.join(' ')} _meta { revision } } }`,
      );
      const { record: value } = membersOf(await this.transport.request(query, { id }));
      return membersOf(value);
    }
    const since = this.data.tick();
    await this.#engine.rereads.verify([record], since);
    return record.verifiedAt >= since ? membersOf(record.value) : {};
  }

  /** Returns the levels at which the application reads a list, or a model by name. */
  levelsOf(owner: ModelList | string): unknown[] {
    const verified = typeof owner === 'string' ? [...this.#verifiedLevels].flat() : [];
    return [...(this.demand.levels.get(owner) ?? []), ...verified];
  }

  /** Refreshes the catalog in the background if a response came from a newer schema. */
  readonly noteVersion = (version: number): void => {
    // The next response tries again.
    if (this.source.isBehind(version)) this.source.refresh(version).catch(() => undefined);
  };

  /** A quiet page gets no further response, so `Recovery` repeats a refresh that fails. */
  noteFeedSchema(version: number, digest: string | undefined): void {
    if (!this.source.noteFeedSchema(version, digest)) return;
    const { checkRecovery } = this.#deps;
    checkRecovery();
    this.source.refresh(version).then(checkRecovery, checkRecovery);
  }

  draftList(spec: ListSpec): unknown {
    if (!this.edits.belongsToDraft(spec.selection)) return undefined;
    const list = this.data.list(spec);
    list.isProvisional = true;
    this.data.listChanged(list);
    return this.#writer.connectionOf(list);
  }

  isDraftRelation(from: { model: string; id: unknown }, model: string, id: string): boolean {
    if (!this.edits.isDraft(from.model, from.id)) return false;
    const record = this.data.record(model, id);
    this.provisional.add(record);
    this.data.recordChanged(record);
    return true;
  }

  /** Returns the result of a query that asks only about drafts, which a gateway would deny or report as absent. */
  readDrafts({ query, variables }: Request): Values | undefined {
    const isDraft = ({ name, args }: Selected): boolean => {
      const root = this.catalog.root('query', name);
      const spec = root && rootListOf(root, args);
      return spec
        ? this.edits.belongsToDraft(spec.selection)
        : this.edits.isDraft(root?.model.name ?? '', args['id']);
    };
    if (!selectedFields({ query, variables }).every(isDraft)) return undefined;
    return this.#deps.cache.readQuery<Values>({ query, variables }) ?? undefined;
  }

  schedule(): void {
    if (this.catalog.models.length > 0) this.#engine.schedule();
  }

  /** Brings Apollo's cache up to date now. */
  publish(): void {
    if (this.#updateDemand()) this.#writer.publish(this.data.takeChanges());
  }

  /** Returns false if nothing may be shown. */
  #updateDemand(): boolean {
    if (!this.isActive || !this.source.current) return false;
    const demand = (this.demand = new ModelDemand(this));
    const { watches, isLiveByDefault } = this.#deps;
    for (const watch of watches.all) {
      // A query that the cache has served never reaches a link, but rereads must select its `_meta` too.
      if (watch.query) this.selections.note(watch.fields);
      demand.add(watch, watch.isLive(isLiveByDefault));
    }
    for (const [list, fields] of demand.summaryFields) this.summaries.select(list, fields);
    for (const list of demand.optimisticSummaries) this.summaries.startEmpty(list);
    this.#endProvisional();
    return true;
  }

  /** Removes the placeholders that are no longer needed. */
  #endProvisional(): void {
    const { data, demand, edits, provisional } = this;
    for (const record of provisional) {
      // React may not have subscribed yet to a query that has read a draft's relation.
      if (record.value === undefined && (demand.records.has(record) || edits.hasDrafts)) continue;
      provisional.delete(record);
      data.recordChanged(record);
    }
    for (const list of data.lists.values()) {
      if (!list.isProvisional || demand.lists.has(list)) continue;
      if (edits.belongsToDraft(specOf(list).selection)) continue;
      list.isProvisional = false;
      data.listChanged(list);
    }
  }

  /** Writes everything to Apollo's cache again. */
  republish(): void {
    const { data } = this;
    for (const list of data.lists.values()) data.listChanged(list);
    for (const record of data.records()) data.recordChanged(record);
    this.publish();
  }

  /** Retries without waiting, because the user has a new credential. */
  retryNow(): void {
    this.#engine.retryNow();
  }

  /** Drops all data except pending edits, and closes the subscriptions. */
  clear(): void {
    this.demand = new ModelDemand(this);
    this.#engine.clear();
    for (const record of this.data.records()) this.data.forget(record);
    this.provisional.clear();
  }

  stop(): void {
    this.#isStopped = true;
    this.clear();
  }

  #report(ofFeeds: LiveStatus): void {
    const { summaryFields, outdated } = this.demand;
    const error = this.#engine.rereads.errorOf(outdated.keys());
    const ofReads = error ? statusOf(error, false) : this.summaries.statusOf(summaryFields.keys());
    const status = ofFeeds.error || ofReads.state === 'live' ? ofFeeds : ofReads;
    if (status === this.#status) return;
    this.#status = status;
    const report = () => livenessOf(this.#deps.client).report(this, this.#status);
    // Apollo passes a change of its cache to the queries with a timer, which `live` must not overtake.
    if (status.state === 'live' && this.demand.lists.size > 0) setTimeout(report);
    else report();
  }

  #onCatalog(catalog: ModelCatalog): void {
    this.#deps.onCatalog(catalog, this.user);
    if (this.isActive) {
      // Apollo refetches a query whose lists a push has changed or removed.
      for (const watch of this.#deps.watches.all) watch.isEstablished = false;
      this.#writer.invalidate();
    }
    for (const list of this.data.lists.values()) this.data.listChanged(list);
    for (const record of this.data.records()) {
      const model = catalog.model(record.collection);
      if (model && record.value) record.value = toCurrentForm(model, record.value);
      this.data.recordChanged(record);
    }
    this.#engine.schedule();
  }
}
