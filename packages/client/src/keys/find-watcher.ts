import { Observable, type ApolloLink } from '@apollo/client';
import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { hasCode } from '../errors.ts';
import { Departures } from './departures.ts';
import type { FeedEvent, RangePage, Version } from './documents.ts';
import { findQuery, findSubscription, type FindResponse } from './find-documents.ts';
import type { FindArgs } from './find-options.ts';
import {
  comparePositions,
  createMatcher,
  type Matcher,
  type Position,
} from '../sync/index-order.ts';
import type { KeyState } from './key-state.ts';
import { ListWatcher } from './list-watcher.ts';
import { pageVariables, type Paging } from './paging.ts';
import { documentFor } from './receipt.ts';
import type { WatcherHost } from './watcher.ts';

interface Index {
  /** Changes if the index is recreated with other fields. */
  readonly fingerprint: string;
  /** In a MERGE keyspace, only the first version counts: it is the merged document. */
  readonly merges: boolean;
  readonly match: Matcher;
  readonly positions: WeakMap<readonly Version[], Position | undefined>;
}

/**
 * Keeps the loaded part of an index query up to date. Any key of the keyspace can enter the list, so the watcher
 * computes positions from the values in the store, including pending writes.
 */
export class FindWatcher extends ListWatcher<Position> {
  readonly #args: FindArgs;
  readonly #problem: Error | undefined;
  readonly #departures: Departures;
  /** Arrives with the first page. Until then, no key matches. */
  #index: Index | undefined;
  /** The number of rows that the list refills to. */
  #minRows: number;
  #loadingMore: Promise<void> | undefined;
  #isRefilling = false;

  constructor(host: WatcherHost, args: FindArgs) {
    const { keyspace } = args.selection;
    super(host, { keyspace }, args);
    this.#args = args;
    this.#problem = args.problem === undefined ? undefined : new TypeError(args.problem);
    this.#minRows = args.pageSize;
    this.#departures = new Departures({
      keys: host.keys,
      keyspace,
      matches: (state) => this.covers(state),
      onChange: (state) => super.keyChanged(state),
    });
  }

  /** Returns the variables of the query for one page. */
  variablesAfter(cursor: string | undefined, paging = this.paging) {
    return {
      ...this.#args.selection,
      ...pageVariables(paging, cursor),
      withIndexes: cursor === undefined,
    };
  }

  /** Shows a server-rendered first page until the list is read. It is safe to call during a render. */
  seed(response: FindResponse): void {
    if (!this.edge && this.#loadIndex(response)) this.seedPage(response.find);
  }

  loadMore(): Promise<void> {
    return (this.#loadingMore ??= this.#loadMore().finally(() => (this.#loadingMore = undefined)));
  }

  override covers(state: KeyState): boolean {
    return super.covers(state) && this.confirmedPosition(state) !== undefined;
  }

  /** Also keeps the matches beyond the edge. A cursor can lie past a page's last entry, so no later page returns them. */
  override uses(state: KeyState): boolean {
    return super.uses(state) || this.covers(state) || this.#departures.isAheadOfFeed(state);
  }

  override keyChanged(state: KeyState): void {
    this.#departures.changed(state);
    super.keyChanged(state);
  }

  override stop(): void {
    this.#departures.clear();
    super.stop();
  }

  override revive(): void {
    // Signing out dropped the rows, so the list is loading again and not empty.
    if (!this.isRunning) this.edge = undefined;
    super.revive();
  }

  /** A list waits for its index to be built as it waits for any read. */
  protected override isReported(error: Error): boolean {
    return !hasCode(error, 'INDEX_BUILDING');
  }

  protected override get error(): Error | undefined {
    return this.#problem ?? super.error;
  }

  protected override async read(isFirst: boolean): Promise<void> {
    if (this.#problem) throw this.#problem;
    await super.read(isFirst);
    await this.#fill();
  }

  protected override check(): void {
    super.check();
    if (this.#isRefilling || this.#missingRows() === 0) return;
    this.#isRefilling = true;
    void this.#fill()
      // A full read reports the error, retries with backoff, and replaces a cursor that is no longer valid.
      .catch(() => this.refetch())
      .catch(() => undefined)
      .finally(() => (this.#isRefilling = false));
  }

  /** Forgets the index, so that the rows that other hooks may still read do not appear in this list. */
  protected override onDenied(startedAt: number): void {
    super.onDenied(startedAt);
    this.#index = this.edge = undefined;
  }

  protected override openFeed(): Observable<ApolloLink.Result> {
    if (this.#problem) return new Observable();
    return this.host.transport.observe(findSubscription, this.#args.selection);
  }

  protected override applyEvent(event: FeedEvent): void {
    const { keys } = this.host;
    if (event.__typename === 'EntryLeft') this.#departures.left(event.key);
    if (event.__typename !== 'EntryChanged') return;
    const state = keys.accept(this.selection.keyspace, event.entry, keys.tick());
    this.#departures.delivered(state, event.entry);
  }

  protected async fetchPage(cursor: string | undefined, paging: Paging): Promise<RangePage> {
    const variables = this.variablesAfter(cursor, paging);
    const response = await this.host.transport.request(documentFor(findQuery, paging), variables);
    if (variables.withIndexes ? this.#loadIndex(response) : this.#index) return response.find;
    // `find` reloads a gateway's list of indexes if it lacks the name, but `keyspace` may have used the old list.
    const message = `The definition of index "${variables.index}" is not available yet. Try again.`;
    throw new CombinedGraphQLErrors({
      errors: [{ message, extensions: { code: 'INDEX_BUILDING', retryable: true } }],
    });
  }

  protected override isVisible(state: KeyState): boolean {
    return super.isVisible(state) && !this.#departures.hides(state);
  }

  protected positionOf(key: string, versions: readonly Version[]): Position | undefined {
    if (!this.#index || versions.length === 0) return undefined;
    const { merges, match, positions } = this.#index;
    if (!positions.has(versions)) {
      const values = (merges ? versions.slice(0, 1) : versions).map(({ value }) => value);
      // A sibling without a value is a deletion.
      const documents = values.filter((value) => value !== null);
      positions.set(versions, match(key, documents));
    }
    return positions.get(versions);
  }

  protected compare(a: Position, b: Position): number {
    return comparePositions(a, b);
  }

  /** Returns false if the response does not describe the index. */
  #loadIndex({ keyspace }: FindResponse): boolean {
    const { selection } = this.#args;
    const fields = keyspace?.indexes.find(({ name }) => name === selection.index)?.fields;
    if (!fields) return false;
    const merges = keyspace.conflicts === 'MERGE';
    const fingerprint = JSON.stringify([fields, merges]);
    if (fingerprint === this.#index?.fingerprint) return true;
    const match = createMatcher(fields, selection);
    this.#index = { fingerprint, merges, match, positions: new WeakMap() };
    this.edge = undefined;
    this.invalidate();
    return true;
  }

  async #loadMore(): Promise<void> {
    const previous = this.#minRows;
    this.#minRows = Math.max(previous, this.#countRows()) + this.paging.pageSize;
    try {
      await this.#fill();
    } catch (error) {
      this.#minRows = previous;
      throw error;
    }
  }

  /** Reads on until the list has `minRows` rows or ends, because rows leave and pages can be short. */
  async #fill(): Promise<void> {
    for (let missing = this.#missingRows(); missing > 0; missing = this.#missingRows())
      await this.extend(Math.min(missing, this.paging.pageSize));
  }

  #missingRows(): number {
    if (!this.isRunning || this.edge?.cursor === undefined) return 0;
    return Math.max(0, this.#minRows - this.#countRows());
  }

  /** A row that a pending write removes still counts, so that a rollback restores the same list. */
  #countRows(): number {
    return this.selectedKeys().filter(
      (state) =>
        this.isVisible(state) ||
        (state.pending.length > 0 && this.isConfirmedWithin(state, this.edge)),
    ).length;
  }
}
