import { Observable } from '@apollo/client';
import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { isDenied, isZeroRevision } from '../../access.ts';
import { asError, hasCode, isUnauthenticated } from '../../errors.ts';
import { quorumCovering, type RereadLevel } from '../../links/named-level.ts';
import { isTransientWriteError } from '../../links/retry-policy.ts';
import { withResolvers } from '../../sync/queue.ts';
import type { RecordState } from '../../sync/record-state.ts';
import { lacksQuorum, readAtQuorum } from '../../sync/rereads.ts';
import type { ListSpec, Page, Selection } from '../../sync/list-spec.ts';
import type { FeedEvent, Source, Target } from '../../sync/source.ts';
import type { SyncData } from '../../sync/sync-data.ts';
import type { Transport } from '../../sync/transport.ts';
import type { CatalogSource } from '../catalog-source.ts';
import type { AcceptOptions, Response } from '../data/response-reader.ts';
import type { Summaries } from '../data/summaries.ts';
import type { WholeRecords } from '../documents/whole-records.ts';
import {
  feedRequest,
  pageFragment,
  pagesRequest,
  recordsRequest,
  rowFragments,
} from '../documents/requests.ts';
import type { Request } from '../documents/selections.ts';
import { errorsOf, exchange, isDocumentRefused } from '../exchange.ts';
import {
  generatedName,
  membersOf,
  modelType,
  type ModelCatalog,
  type Model,
  type Values,
} from '../schema/catalog.ts';
import type { ListSelection, ListSpec as ModelListSpec, ModelList } from '../schema/list-spec.ts';
import { shareFeeds } from './shared-feeds.ts';

/** The parts of a user's typed data that the source needs. */
export interface ModelHost {
  readonly data: SyncData<Values>;
  readonly transport: Transport;
  readonly catalog: ModelCatalog;
  readonly source: CatalogSource;
  readonly selections: WholeRecords;
  readonly summaries: Summaries;
  readonly noteVersion: (version: number) => void;
  extend(request: Request): Request;
  accept(request: Request, response: Response, options: AcceptOptions): unknown;
  levelsOf(owner: ModelList | string): unknown[];
}

/** A page that the engine waits for. */
interface PageRead extends ReturnType<typeof withResolvers<Page>> {
  readonly list: ModelList;
  readonly spec: ModelListSpec;
  readonly level: RereadLevel;
  /** The fields to select, if the list is a summary. */
  readonly summary: string | undefined;
}

type PageHandlers = Pick<AcceptOptions, 'listOf' | 'onPage'>;

/** These three keep a document within a gateway's default limits of 1,000 tokens and a cost of 5,000. */
const maxRecordsPerRead = 20;
const maxPagesPerRead = 30;
const maxRowsPerRead = 1_000;
/** Leaves most of the client's concurrent operations to the application. */
const maxConcurrentReads = 8;

/** These errors concern one record or list, and reading again would not help. */
const finalCodes: readonly unknown[] = ['FORBIDDEN', 'INVALID_RECORD', 'BAD_USER_INPUT'];

/** Reads and follows records for the engine, through the generated fields. Pages that are due together share requests. */
export class ModelSource implements Source<Values> {
  readonly batchesReads = true;
  readonly #models: ModelHost;
  #waiting: PageRead[] = [];
  #batchesInFlight = 0;

  constructor(models: ModelHost) {
    this.#models = models;
  }

  signatureOf(name: string): string {
    const model = this.#models.catalog.model(name);
    return model ? this.#models.selections.signatureOf(model) : '';
  }

  share(selections: readonly Selection<Values>[]): Map<Selection<Values>, Selection<Values>> {
    return shareFeeds(selections as readonly ListSelection[]);
  }

  isDenied(error: unknown): boolean {
    return isDenied(error);
  }

  async readRecords(name: string, records: readonly RecordState<Values>[]): Promise<void> {
    const { data, catalog } = this.#models;
    const model = catalog.model(name);
    // A push has removed the model.
    if (!model) {
      for (const record of records) data.forget(record);
      return;
    }
    const quorum = rereadLevel(model, this.#models.levelsOf(name));
    for (let start = 0; start < records.length; start += maxRecordsPerRead) {
      const batch = records.slice(start, start + maxRecordsPerRead);
      const ids = batch.map(({ id }) => id);
      const startedAt = data.tick();
      const requestAt = (level?: string) => this.#models.extend(recordsRequest(model, ids, level));
      const { errors = [] } = await this.#readAtQuorum(quorum, requestAt, {});
      // A record that does not fit its model fails again until it is rewritten, which a feed reports.
      for (const { path } of errors) {
        const record = batch[Number(String(path?.[0]).replace('record', ''))];
        if (record) data.remove(record, { kind: 'quorum', startedAt });
      }
    }
  }

  readPage(list: ModelList, pageSpec: ListSpec<Values>): Promise<Page> {
    const spec = pageSpec as ModelListSpec;
    const level = rereadLevel(spec.selection.model, this.#models.levelsOf(list));
    const summary = spec.isSummary && this.#models.summaries.selectionsOf(list);
    const read = { list, spec, level, summary, ...withResolvers<Page>() };
    if (this.#waiting.push(read) === 1) queueMicrotask(() => this.#sendBatches());
    return read.outcome;
  }

  /** Restarts after a disconnect instead of resuming from a cursor: no event would report access that was lost meanwhile. */
  subscribe({ collection, selection, id }: Target<Values>): Observable<FeedEvent> {
    const models = this.#models;
    const model = models.catalog.model(collection);
    if (!model) return new Observable();
    const target = (selection as ListSelection | undefined) ?? id;
    const request = models.extend(feedRequest(model, target));
    const context = { quorateRestart: false, quorateExtension: request.extension };
    return new Observable((observer) =>
      models.transport.observe(request.query, request.variables, context).subscribe({
        next(result): void {
          const response = result as Response;
          const [event] = Object.values(membersOf(response.data));
          if (!event) return observer.error(errorsOf(response));
          models.accept(request, response, { kind: 'event', startedAt: models.data.tick() });
          observer.next(feedEventOf(model, membersOf(event)));
        },
        error: (error: unknown) => observer.error(error),
        complete: () => observer.complete(),
      }),
    );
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
      const own = errors.filter(({ path }) => path?.[0] === `page${batch.indexOf(read)}`);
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
    const [{ level, spec, summary }] = batch as [PageRead];
    const specs = batch.map((read) => read.spec);
    const model = this.#models.catalog.model(spec.selection.collection) ?? spec.selection.model;
    const fragments = summary ? pageFragment(model, summary) : rowFragments(model);
    const pages = new Map<PageRead, Page>();
    let current: PageRead | undefined;
    const requestAt = (at?: string): Request =>
      this.#models.extend({
        ...pagesRequest(specs, fragments, at),
        ...(summary && {
          extension: { pending: this.#models.summaries.pending(batch.map(({ list }) => list)) },
        }),
      });
    const response = await this.#readAtQuorum(level, requestAt, {
      listOf: (_, key) => (current = batch[Number(key.replace('page', ''))] as PageRead).list,
      onPage: (_, page) => current && pages.set(current, page),
    });
    for (const [read, page] of pages) onPage(read, page);
    return response;
  }

  /** Without a majority, it shows the records that the default level returns and then throws, so that it is repeated. */
  async #readAtQuorum(
    quorum: RereadLevel,
    requestAt: (level?: string) => Request,
    handlers: PageHandlers,
  ): Promise<Response> {
    try {
      return await readAtQuorum(quorum, (level) =>
        this.#read(requestAt(level), 'quorum', handlers),
      );
    } catch (error) {
      if (lacksQuorum(error))
        await this.#read(requestAt(), 'read', { ...handlers, onPage: () => undefined });
      throw error;
    }
  }

  /** Throws unless all errors of the response are final. */
  async #read(request: Request, kind: 'read' | 'quorum', handlers: PageHandlers) {
    const models = this.#models;
    const startedAt = models.data.tick();
    const context = {};
    const response = await exchange(models.transport, request, context);
    if (isDocumentRefused(response)) await models.source.refresh();
    models.accept(request, response, { kind, startedAt, ...handlers });
    const errors = (response.errors ?? []).filter(
      ({ path, extensions }) => !path || !finalCodes.includes(extensions?.['code']),
    );
    if (errors.length > 0) throw errorsOf({ errors });
    return response;
  }
}

/** Returns the first read, with as many others of the same field, level and selections as fit in one request. */
function firstBatchOf(reads: readonly PageRead[]): PageRead[] {
  const [first, ...others] = reads as [PageRead, ...PageRead[]];
  const batch = [first];
  let rows = first.spec.pageSize;
  let pages = sizeOf(first.spec);
  for (const read of others) {
    const { spec, level } = read;
    if (spec.selection.field !== first.spec.selection.field || level !== first.level) continue;
    if (read.summary !== first.summary) continue;
    rows += spec.pageSize;
    pages += sizeOf(spec);
    if (pages > maxPagesPerRead || rows > maxRowsPerRead) break;
    batch.push(read);
  }
  return batch;
}

/** Returns the tokens that a list adds to a document, relative to one without `where`, `orderBy` and `offset`. */
function sizeOf({ selection, offset, isSummary }: ModelListSpec): number {
  if (isSummary) return 1;
  return (
    1 + [selection.where, selection.orderBy, offset].filter((one) => one !== undefined).length / 4
  );
}

function feedEventOf(model: Model, event: Values): FeedEvent {
  const { __typename: type, id, revision } = event;
  if (type === generatedName(model, 'FeedGap')) return { type: 'gap' };
  if (type === modelType(model, 'Changed'))
    return { type: 'changed', id: membersOf(event[model.names.one])['id'] as string };
  if (type !== modelType(model, 'Left')) return { type: 'bookmark' };
  // With a revision, the event has already removed the record.
  const isUndated = revision === null || isZeroRevision(revision);
  return isUndated ? { type: 'left', id: id as string } : { type: 'deleted' };
}

/** Returns the level for rereading what was read at `named`, where undefined stands for the model's default. */
function rereadLevel({ settings }: Model, named: readonly unknown[]): RereadLevel {
  const levels = named.length > 0 ? named : [undefined];
  const reads = levels.map((level) => level ?? settings?.defaultReadLevel ?? 'QUORUM');
  // Weaker reads promise no quorum, so a reread only has to see the application's writes.
  const isLocal = settings?.defaultWriteLevel === 'LOCAL_QUORUM';
  return quorumCovering(reads) ?? (isLocal ? 'LOCAL_QUORUM' : 'QUORUM');
}
