import { hasCode } from '../errors.ts';
import type { RangeEntry, RangePage, ReadReceipt, Selection, Version } from './documents.ts';
import type { KeyState, Snapshot } from './key-state.ts';
import { nextCursor, type Paging } from './paging.ts';
import { laterReads } from './receipt.ts';
import { Watcher, type WatcherHost } from './watcher.ts';

export interface ListSnapshot {
  readonly entries: readonly RangeEntry<unknown>[];
  readonly hasMore: boolean;
  readonly isLoaded: boolean;
  /** Counts the pages that were read successfully. */
  readonly pagesRead: number;
  readonly error: Error | undefined;
  readonly receipt: ReadReceipt | undefined;
}

/** The end of the loaded part of a list. An undefined `cursor` means that the whole list is loaded. */
interface Edge<Position> {
  readonly last: Position | undefined;
  readonly cursor: string | undefined;
}

/**
 * Keeps the loaded part of a sorted list up to date. Entries live in the key store; the watcher only tracks how far it
 * has read, and shows the keys whose position lies within that part.
 */
export abstract class ListWatcher<Position> extends Watcher {
  protected readonly paging: Paging;
  protected edge: Edge<Position> | undefined;
  /** Preserves the object identity of unchanged entries, for `React.memo`. */
  readonly #entries = new WeakMap<Snapshot, RangeEntry<unknown>>();
  #readsInFlight = 0;
  #pagesRead = 0;
  #receipt: ReadReceipt | undefined;
  #isCheckScheduled = false;
  #extending: Promise<void> | undefined;
  #rendered: { readonly snapshot: ListSnapshot; readonly states: Set<KeyState> } | undefined;

  constructor(host: WatcherHost, selection: Selection, paging: Paging) {
    super(host, selection);
    this.paging = paging;
  }

  get pagesRead(): number {
    return this.#pagesRead;
  }

  /** Reads the next page. Calls that overlap share one request. */
  abstract loadMore(): Promise<void>;
  protected abstract fetchPage(cursor: string | undefined, paging: Paging): Promise<RangePage>;
  /** Returns the position of a key with these versions, or undefined if it does not belong in the list. */
  protected abstract positionOf(key: string, versions: readonly Version[]): Position | undefined;
  /** Orders two positions, ascending. */
  protected abstract compare(a: Position, b: Position): number;

  readonly getSnapshot = (): ListSnapshot => {
    if (this.#rendered) return this.#rendered.snapshot;
    const states = this.isHidden ? [] : this.#visibleRows().map(({ state }) => state);
    const entries = states.map((state) => this.#entryOf(state));
    const isLoaded = this.edge !== undefined && !this.isHidden;
    const isDropped = hasCode(this.error, 'KEYSPACE_NOT_FOUND');
    const hasMore = isLoaded && !isDropped && !this.isDenied && this.edge?.cursor !== undefined;
    const { pagesRead, error } = this;
    const receipt = this.paging.withReceipt ? this.#receipt : undefined;
    const snapshot = { entries, hasMore, isLoaded, pagesRead, error, receipt };
    this.#rendered = { snapshot, states: new Set(states) };
    return snapshot;
  };

  override uses(state: KeyState): boolean {
    // A deletion is kept while a page that predates it may still arrive.
    return super.uses(state) && (this.#readsInFlight > 0 || this.isVisible(state));
  }

  override lists(state: KeyState): boolean {
    return state.confirmed !== undefined && this.selects(state) && this.isVisible(state);
  }

  override restart(): void {
    this.edge = undefined;
    super.restart();
  }

  override keyChanged(state: KeyState): void {
    const isAffected = !this.#rendered || this.#rendered.states.has(state) || this.isVisible(state);
    if (isAffected) this.notify();
    else this.#scheduleCheck();
  }

  override notify(): void {
    super.notify();
    this.#scheduleCheck();
  }

  /** Shows a server-rendered first page until the list is read. It is safe to call during a render. */
  protected seedPage(page: RangePage): void {
    if (this.edge) return;
    for (const node of page.nodes) this.host.keys.seed(this.selection.keyspace, node);
    this.edge = this.#edgeOf(page, undefined);
    this.invalidate();
  }

  protected read(isFirst: boolean): Promise<void> {
    const mayBeStale = isFirst && !this.edge && Boolean(this.paging.maxStalenessMs);
    return this.#trackRead(() => (mayBeStale ? this.#readStale() : this.#readAll()));
  }

  /** Reads up to `pageSize` entries beyond the edge. Calls that overlap share one request. */
  protected extend(pageSize: number): Promise<void> {
    return (this.#extending ??= this.#trackRead(() => this.#extend(pageSize)).finally(
      () => (this.#extending = undefined),
    ));
  }

  /** Runs after a batch of changes, unless a read is in flight or has failed. */
  protected check(): void {
    const { liveAt } = this;
    if (liveAt === Infinity) return;
    // A late response may contain a key that was deleted before the feed went live, and no event would remove it.
    const late = this.selectedKeys().filter(
      (state) => state.confirmedAt < liveAt && this.isConfirmedWithin(state, this.edge),
    );
    if (late.length === 0) return;
    const { keyspace } = this.selection;
    this.#trackRead(() => this.host.keys.verify(keyspace, late, liveAt)).catch(() =>
      this.refresh(),
    );
  }

  protected invalidate(): void {
    this.#rendered = undefined;
  }

  protected selectedKeys(): KeyState[] {
    return this.host.keys.in(this.selection.keyspace).filter((state) => this.selects(state));
  }

  protected isVisible({ key, snapshot }: KeyState): boolean {
    const position = this.positionOf(key, snapshot.siblings);
    if (position === undefined) return false;
    return this.edge ? this.#isWithin(position, this.edge) : snapshot.isPending;
  }

  /** Returns a key's position without its pending writes. */
  protected confirmedPosition({ key, confirmed }: KeyState): Position | undefined {
    return confirmed && this.positionOf(key, confirmed.current.siblings);
  }

  protected isConfirmedWithin(state: KeyState, edge: Edge<Position> | undefined): boolean {
    const position = this.confirmedPosition(state);
    return position !== undefined && this.#isWithin(position, edge);
  }

  async #trackRead(read: () => Promise<void>): Promise<void> {
    this.#readsInFlight++;
    try {
      await read();
    } finally {
      this.#readsInFlight--;
    }
    this.notify();
  }

  #scheduleCheck(): void {
    if (this.#isCheckScheduled || this.#readsInFlight > 0) return;
    this.#isCheckScheduled = true;
    queueMicrotask(() => {
      this.#isCheckScheduled = false;
      if (this.#readsInFlight === 0 && this.isRunning && !this.hasReadFailed) this.check();
    });
  }

  /** Shows a first page that may come from a gateway's memory, until the feed goes live and the list is reread. */
  async #readStale(): Promise<void> {
    const { keys } = this.host;
    const { keyspace } = this.selection;
    const pagesRead = this.#pagesRead;
    const read = await keys.read(keyspace, () => this.fetchPage(undefined, this.paging));
    const { nodes, receipt } = read.result;
    if (pagesRead !== this.#pagesRead) return;
    const edge = this.#edgeOf(read.result, undefined);
    if (edge.last === undefined && edge.cursor !== undefined) return this.#readAll();
    const returned = new Set(nodes.map(({ key }) => key));
    const missing = this.selectedKeys().filter(
      (state) => this.isConfirmedWithin(state, edge) && !returned.has(state.key),
    );
    const disputed = [...missing, ...keys.acceptStale(keyspace, nodes)];
    await keys.verify(keyspace, disputed, read.startedAt);
    if (pagesRead !== this.#pagesRead) return;
    [this.edge, this.#receipt] = [edge, receipt];
    this.#pagesRead++;
  }

  async #readAll(): Promise<void> {
    const { liveAt, paging } = this;
    let edge = await this.#readPage(undefined, paging.pageSize);
    while (edge.cursor !== undefined && this.#endsBeforeVisible(edge))
      edge = await this.#readPage(edge, paging.pageSize);
    // A read from before the feed went live may have missed a change, so it must not extend a later one.
    if (!this.edge || liveAt === this.liveAt) this.edge = edge;
  }

  async #extend(pageSize: number): Promise<void> {
    const from = this.edge;
    if (from?.cursor === undefined) return;
    let edge: Edge<Position>;
    let liveAt: number;
    // A page that was read before the feed went live may have missed a change.
    do {
      liveAt = this.liveAt;
      edge = await this.#readPage(from, pageSize).catch((error: unknown) => {
        if (this.host.transport.deniesUser(error)) this.refresh();
        throw error;
      });
    } while (liveAt !== this.liveAt);
    // The list may have started over meanwhile, which would leave a hole before this page.
    if (!this.edge || (from.last !== undefined && !this.#isWithin(from.last, this.edge))) return;
    if (edge.cursor === undefined || !this.#isWithin(edge.last, this.edge)) this.edge = edge;
  }

  /** Reads until it finds an entry or the end of the list, because the gateway may return empty pages. */
  async #readPage(from: Edge<Position> | undefined, pageSize: number): Promise<Edge<Position>> {
    const { keys } = this.host;
    const { keyspace } = this.selection;
    const { liveAt } = this;
    const firstStartedAt = keys.tick();
    const returned: KeyState[] = [];
    let edge: Edge<Position> = { last: from?.last, cursor: from?.cursor };
    do {
      const { cursor } = edge;
      const { result, startedAt } = await keys.read(keyspace, () =>
        this.fetchPage(cursor, { ...laterReads(this.paging), pageSize }),
      );
      this.#receipt = result.receipt;
      for (const node of result.nodes) returned.push(keys.accept(keyspace, node, startedAt));
      edge = this.#edgeOf(result, edge);
    } while (edge.cursor !== undefined && edge.last === from?.last);
    const covered = this.selectedKeys().filter(
      (state) => this.isConfirmedWithin(state, edge) && !this.isConfirmedWithin(state, from),
    );
    // The store rejects a returned key with an old revision, but a key that returns to the user's view has one too.
    const states = [...new Set([...covered, ...returned])];
    await keys.verify(keyspace, states, Math.min(liveAt, firstStartedAt));
    this.#pagesRead++;
    return edge;
  }

  /** Uses the page's own values, because the store may already know that its last entry has moved. */
  #edgeOf(page: RangePage, previous: Edge<Position> | undefined): Edge<Position> {
    let last = previous?.last;
    for (const { key, current } of page.nodes) {
      const position = this.positionOf(key, current.siblings);
      if (position !== undefined && (last === undefined || this.#order(position, last) > 0))
        last = position;
    }
    return { last, cursor: nextCursor(this.paging, page) };
  }

  #endsBeforeVisible(edge: Edge<Position>): boolean {
    if (!this.edge) return false;
    const last =
      this.edge.cursor === undefined ? this.#visibleRows().at(-1)?.position : this.edge.last;
    return last !== undefined && !this.#isWithin(last, edge);
  }

  #visibleRows(): { state: KeyState; position: Position }[] {
    return this.selectedKeys()
      .filter((state) => this.isVisible(state))
      .map((state) => ({
        state,
        position: this.positionOf(state.key, state.snapshot.siblings) as Position,
      }))
      .sort((a, b) => this.#order(a.position, b.position));
  }

  #isWithin(position: Position | undefined, edge: Edge<Position> | undefined): boolean {
    if (!edge || edge.cursor === undefined) return edge !== undefined;
    if (position === undefined || edge.last === undefined) return false;
    return this.#order(position, edge.last) <= 0;
  }

  #order(a: Position, b: Position): number {
    return this.paging.reverse ? this.compare(b, a) : this.compare(a, b);
  }

  #entryOf({ key, snapshot }: KeyState): RangeEntry<unknown> {
    const { value, siblings, inConflict } = snapshot;
    const entry = this.#entries.get(snapshot) ?? { key, value, siblings, inConflict };
    this.#entries.set(snapshot, entry);
    return entry;
  }
}
