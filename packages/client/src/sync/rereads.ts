import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { isDenied } from '../access.ts';
import { backoffMs, withJitter } from '../backoff.ts';
import { hasCode } from '../errors.ts';
import type { RereadLevel } from '../links/named-level.ts';
import { retryAfterMsOf } from '../links/retry-policy.ts';
import { scheduleRetry } from '../network.ts';
import { edgeAfter, type ListState, type Page, type Row } from './list-state.ts';
import type { ModelData } from './sync-data.ts';
import { applyDenial, applyNextPage, applyReread } from './pages.ts';
import type { RecordState } from './record-state.ts';
import type { Response } from '../models/data/response-reader.ts';
import { pageRequest, recordsRequest } from '../models/documents/requests.ts';
import type { Request } from '../models/documents/selections.ts';
import type { Model } from '../models/schema/catalog.ts';
import type { ListSpec } from '../models/schema/list-spec.ts';
import { rereadLevel } from '../models/live/reread-levels.ts';

export interface ReadOptions {
  readonly kind: 'quorum' | 'read';
  /** The list that the response's page belongs to. */
  readonly list?: ListState;
  readonly onPage?: (page: Page) => void;
}

export interface RereadDeps {
  readonly data: ModelData;
  /** Sends a query. Its records have reached `data` when the promise resolves. */
  readonly read: (request: Request, options: ReadOptions) => Promise<Response>;
  /** Returns the levels at which the application watches a list, or a model by name. */
  readonly levelsOf: (owner: ListState | string) => Iterable<unknown> | undefined;
  readonly onChange: () => void;
}

/** Keeps a document well within the gateway's limit of 1,000 tokens. */
const maxRecordsPerRead = 20;
const maxPageSize = 100;
/** Leaves most of the client's concurrent operations to the application. */
const maxConcurrentReads = 8;
const backoff = { firstMs: 500, maxMs: 15_000 };

/** Makes the reads that events cannot replace: after a feed goes live or has a gap, and to settle a doubt. */
export class Rereads {
  readonly #deps: RereadDeps;
  readonly #running = new Set<object>();
  /** Cancels the wait of each list or model whose last read failed. */
  readonly #waiting = new Map<object, () => void>();
  readonly #failures = new WeakMap<object, number>();
  #settleTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(deps: RereadDeps) {
    this.#deps = deps;
  }

  /** Reads the records that are in doubt. Each model has one read in flight, so later doubts share the next. */
  verify(records: readonly RecordState[], modelOf: (name: string) => Model | undefined): void {
    const now = Date.now();
    const due = records.filter(({ verifyAfterMs }) => verifyAfterMs <= now);
    for (const name of new Set(due.map(({ model }) => model))) {
      const model = modelOf(name);
      const batch = due.filter((record) => record.model === name);
      if (model) this.#run(model, () => this.readRecords(model, batch));
    }
    clearTimeout(this.#settleTimer);
    const times = records.map(({ verifyAfterMs }) => verifyAfterMs).filter((atMs) => atMs > now);
    if (times.length > 0)
      this.#settleTimer = setTimeout(this.#deps.onChange, Math.min(...times) - now + 1);
  }

  /** `levels` are those of a query that may not be watched. */
  async readRecords(
    model: Model,
    records: readonly RecordState[],
    levels: readonly unknown[] = [],
  ): Promise<void> {
    const { data, levelsOf } = this.#deps;
    const quorum = rereadLevel(model, [...(levelsOf(model.name) ?? []), ...levels]);
    for (let start = 0; start < records.length; start += maxRecordsPerRead) {
      const batch = records.slice(start, start + maxRecordsPerRead);
      const ids = batch.map(({ id }) => id);
      const startedAt = data.tick();
      const { errors = [] } = await this.#atQuorum(
        quorum,
        (level) => recordsRequest(model, ids, level),
        {},
      );
      // A record that does not fit its model fails again until it is rewritten, which a feed reports.
      for (const { path } of errors) {
        const record = batch[Number(String(path?.[0]).replace('record', ''))];
        record?.remove(undefined, data.sourceOf(model, 'quorum', startedAt));
        if (record) data.recordChanged(record);
      }
    }
  }

  /** Reads the whole loaded part of a list again. */
  reread(list: ListState): void {
    this.#runOnList(list, async () => {
      const { data } = this.#deps;
      const rows = Math.max(list.minRows, data.countConfirmed(list));
      const pageSize = Math.min(rows, Math.max(list.spec.pageSize, maxPageSize));
      const lastShown = data.rows(list).at(-1);
      let all = await this.#readPage(list, { ...list.spec, pageSize });
      while (all.hasMore && pageSize > 0 && !isEnough(list, all, lastShown)) {
        const page = await this.#readPage(list, { ...list.spec, pageSize, origin: all.lastCursor });
        const { hasMore, lastCursor = all.lastCursor } = page;
        all = { ...all, rows: [...all.rows, ...page.rows], hasMore, lastCursor };
      }
      applyReread(data, list, all);
    });
  }

  /** Reads on from a list's edge if rows have left, or if a page was short. */
  refill(list: ListState): void {
    const { data } = this.#deps;
    const origin = list.edge?.cursor;
    if (!list.edge?.hasMore || origin === undefined) return;
    const missing = list.minRows - data.countConfirmed(list);
    if (missing <= 0) return;
    const spec = { ...list.spec, origin, pageSize: Math.min(missing, maxPageSize) };
    this.#runOnList(list, async () => {
      try {
        applyNextPage(data, list, await this.#readPage(list, spec));
      } catch (error) {
        // A full read replaces a cursor that is no longer valid.
        list.readAt = 0;
        throw error;
      }
    });
  }

  /** Ends all backoff delays. */
  wake(): void {
    for (const cancel of this.#waiting.values()) cancel();
    this.#waiting.clear();
  }

  stop(): void {
    this.wake();
    clearTimeout(this.#settleTimer);
  }

  async #readPage(list: ListState, spec: ListSpec): Promise<Page> {
    const pages: Page[] = [];
    const options = { list, onPage: (page: Page) => pages.push(page) };
    const quorum = rereadLevel(spec.selection.model, this.#deps.levelsOf(list));
    const { errors = [] } = await this.#atQuorum(
      quorum,
      (level) => pageRequest(spec, level),
      options,
    );
    const page = pages.at(-1);
    if (!page) throw new CombinedGraphQLErrors({ errors });
    return page;
  }

  /**
   * Reads at `quorum`. If that is not allowed, it tries QUORUM and then the model's default level. Without a majority, it
   * shows what the default level returns and then throws, so that the read is repeated.
   */
  async #atQuorum(
    quorum: RereadLevel,
    requestAt: (level?: string) => Request,
    options: Omit<ReadOptions, 'kind'>,
  ): Promise<Response> {
    const { read } = this.#deps;
    let response = await read(requestAt(quorum), { ...options, kind: 'quorum' });
    for (const level of quorum === 'QUORUM' ? [undefined] : ['QUORUM', undefined])
      if (hasCode(failureOf(response), 'LEVEL_NOT_ALLOWED'))
        response = await read(requestAt(level), { ...options, kind: 'quorum' });
    const failure = failureOf(response);
    if (!failure) return response;
    if (hasCode(failure, 'QUORUM_UNAVAILABLE') || hasCode(failure, 'READ_TIMEOUT'))
      await read(requestAt(), { kind: 'read' });
    throw failure;
  }

  #runOnList(list: ListState, task: () => Promise<void>): void {
    const { data } = this.#deps;
    this.#run(list, async () => {
      const startedAt = data.tick();
      await task().catch((error: unknown) => {
        if (!isDenied(error)) throw error;
        applyDenial(data, list, startedAt);
      });
    });
  }

  /** Runs a task unless its owner is busy. The next pass over the watched queries starts whatever is still needed. */
  #run(owner: object, task: () => Promise<void>): void {
    const isBusy = this.#running.has(owner) || this.#waiting.has(owner);
    if (isBusy || this.#running.size >= maxConcurrentReads) return;
    this.#running.add(owner);
    void task()
      .then(
        () => this.#failures.delete(owner),
        (error: unknown) => this.#backOff(owner, error),
      )
      .then(() => {
        this.#running.delete(owner);
        this.#deps.onChange();
      });
  }

  #backOff(owner: object, error: unknown): void {
    const failures = this.#failures.get(owner) ?? 0;
    this.#failures.set(owner, failures + 1);
    const delayMs = retryAfterMsOf(error) + withJitter(backoffMs(failures, backoff));
    const cancel = scheduleRetry(delayMs, () => {
      this.#waiting.delete(owner);
      this.#deps.onChange();
    });
    this.#waiting.set(owner, cancel);
  }
}

/**
 * A list that had reached its end is read as far as the last row that it showed. No shown row drops out, and rows that
 * were appended meanwhile, however many, wait for `fetchMore`.
 */
function isEnough(list: ListState, all: Page, lastShown: Row | undefined): boolean {
  if (all.rows.length < list.minRows) return false;
  if (list.edge?.hasMore !== false) return list.isCoveredBy(edgeAfter(all));
  const lastRead = all.rows.at(-1);
  return !lastShown || (!!lastRead && list.compare(lastRead.position, lastShown.position) >= 0);
}

/** These errors concern one record or list, and reading again would not help. */
const finalCodes: readonly unknown[] = ['FORBIDDEN', 'INVALID_RECORD', 'BAD_USER_INPUT'];

function failureOf({ errors = [] }: Response): Error | undefined {
  const failures = errors.filter(
    ({ path, extensions }) => !path || !finalCodes.includes(extensions?.['code']),
  );
  return failures.length > 0 ? new CombinedGraphQLErrors({ errors: failures }) : undefined;
}
