import { comparePositions, type Position } from './index-order.ts';
import { settleMs, type RecordState } from './record-state.ts';
import type { ListSpec, Locate, Page, Row } from './list-spec.ts';

/** The far end of the loaded part of a list. */
export interface Edge {
  /** The last loaded position. Undefined if every page so far was empty. */
  readonly position: Position | undefined;
  readonly cursor: string | undefined;
  readonly hasMore: boolean;
}

/** The paging details that the application shows. Keeping them exact takes reads, so it is done only on demand. */
export interface Details {
  hasMore?: boolean;
  /** These two are in ascending order, also for a list that reads backward. */
  startCursor?: boolean;
  endCursor?: boolean;
  rowCursors?: boolean;
}

/** The number of departures that a selection remembers, in case a stale response brings their records back. */
const maxDepartures = 10_000;

/**
 * The loaded part of a list. It holds no rows: they are the known records whose positions lie within it, so events,
 * responses and pending writes all move records in the same way.
 */
export class ListState<Value> {
  spec: ListSpec<Value>;
  /** Undefined until a page arrives. */
  edge: Edge | undefined;
  /** The first page, which says where a list that starts from a cursor begins. */
  head: Pick<Page, 'hasEarlier' | 'firstCursor' | 'startedAt'> | undefined;
  /** The start of the oldest request that the loaded part depends on. */
  readAt = 0;
  /** When the last complete reread started, in Unix milliseconds. */
  readAtMs = -Infinity;
  /** The list needs a read that starts after this time. */
  neededAt = 0;
  /** When a result that may come from a gateway's memory last affected the list. */
  staleAt = 0;
  /** When an event or a write last may have changed a list that has `dependsOn`, and that moment in Unix milliseconds. */
  outdatedAt = 0;
  outdatedAtMs = -Infinity;
  /** When the feed last reported a gap or a departure, which may be an expiry, in Unix milliseconds. */
  unsettledAtMs = -Infinity;
  /** Whether the list's feed can miss access that a read has seen. */
  mayMissAccess = false;
  /** By this time, reads had seen all the unnamed records behind its results. See `noteDigests`. */
  digestedAt = 0;
  /** The result that `confirmAtMs` has last seen, and the Unix time since which the list has had it. */
  lastResult: { readonly value?: unknown; readonly sinceMs: number } = { sinceMs: -Infinity };
  /** Whether no quorum was allowed or available for the last read. */
  isWeaklyRead = false;
  /** A record that a read has found after this edge, which proves that more rows follow. */
  next: { readonly edge: Edge; readonly id: string; readonly readAt: number } | undefined;
  /** The time since which the list's feed has missed nothing, or Infinity while there is no feed. */
  liveAt = Infinity;
  /** When the subscription of its feed was sent, in Unix milliseconds. */
  followedAtMs = Infinity;
  /** The number of rows that the application has asked for. */
  size: number;
  /** Whether the application has loaded a second page. From then on, a row that enters pushes no other row out. */
  isPaged = false;
  details: Details = {};
  isWatched = false;
  /** Whether the application wants the list kept current, even while it has no feed. */
  isLive = false;
  /** Whether the application shows the list before its first page arrives. */
  isProvisional = false;
  /** When the gateway refused the last read, or zero. The list then shows only records that have changed since. */
  deniedAt = 0;
  /** Whether matching records beyond the edge were evicted, which a later page may not return. */
  hasEvictions = false;
  /** Why the last read failed. It is retried with backoff. */
  error: Error | undefined;
  feedError: Error | undefined;
  /** Counts the reads that succeeded. */
  reads = 0;
  /** The source's own notes, such as the last receipt. */
  extras: Readonly<Record<string, unknown>> = {};
  touchedAtMs = Date.now();
  /** The rows whose cursors are known. A cursor is valid only while its record keeps its position. */
  readonly cursors = new Map<string, Row>();
  /** When each record was reported to have left. The lists of one selection share this map. */
  readonly departures: Map<string, number>;
  /** The records with a tentative position that a gateway has returned. */
  readonly members = new Set<string>();
  /** The first position that is known to lie after `spec.origin` and `spec.offset`. */
  start: Position | undefined;
  #locate: Locate<Value>;
  #positions = new WeakMap<object, Position | undefined>();

  constructor(spec: ListSpec<Value>, departures = new Map<string, number>()) {
    this.spec = spec;
    this.size = spec.pageSize;
    this.departures = departures;
    this.#locate = spec.selection.createLocator();
  }

  get collection(): string {
    return this.spec.selection.collection;
  }

  get isShown(): boolean {
    return this.edge !== undefined || this.isProvisional;
  }

  /** Whether every record of the selection is loaded. */
  get isComplete(): boolean {
    const { origin, limit, offset } = this.spec;
    return this.edge?.hasMore === false && origin === undefined && limit === undefined && !offset;
  }

  /**
   * When any gateway can be expected to return the change that last outdated the list, in Unix milliseconds. A quorum has
   * an event's change already, but another gateway may notice an expiry, or the cause of a gap, later.
   */
  get settledAtMs(): number {
    const atMs = this.isWeaklyRead ? this.outdatedAtMs : this.unsettledAtMs;
    // The clock may have been set back.
    return atMs > Date.now() ? -Infinity : atMs + settleMs;
  }

  /** Whether `next` keeps `hasMore` exact. A window loads one more row instead. */
  get needsNext(): boolean {
    return this.spec.isWindow && this.isPaged && !this.spec.dependsOn && !!this.details.hasMore;
  }

  /** Whether the list shows at most `size` rows. */
  get isWindow(): boolean {
    return this.spec.isWindow && !this.isPaged;
  }

  /** The number of rows that the list refills to. One row beyond a window proves that more follow. */
  get minRows(): number {
    return this.size + (this.isWindow && this.details.hasMore ? 1 : 0);
  }

  /** Starts over with another order, as when an index has been recreated. */
  relocate(locate: Locate<Value>): void {
    this.#locate = locate;
    this.#positions = new WeakMap();
    this.edge = undefined;
  }

  positionOf(value: Value | null | undefined): Position | undefined {
    if (!value) return undefined;
    if (!this.#positions.has(value)) this.#positions.set(value, this.#locate(value));
    return this.#positions.get(value);
  }

  /** Orders positions in the list's direction. */
  readonly compare = (a: Position, b: Position): number => {
    const { compare = comparePositions } = this.spec.selection;
    return this.spec.isBackward ? compare(b, a) : compare(a, b);
  };

  /** Returns whether the record at a position is known to be selected. */
  admits({ isTentative, key }: Position): boolean {
    return !isTentative || this.members.has(key);
  }

  outdate(at: number, atMs: number): void {
    if (at <= this.outdatedAt) return;
    this.outdatedAt = at;
    this.outdatedAtMs = atMs;
  }

  /** Returns whether a position is within the loaded part. */
  contains(position: Position, edge = this.edge): boolean {
    if (this.#precedesStart(position)) return false;
    if (!edge || (!edge.hasMore && this.spec.limit === undefined)) return true;
    return edge.position !== undefined && this.compare(position, edge.position) <= 0;
  }

  /** Returns whether only a gateway can decide whether a position is in the list, because the list's cursors are opaque. */
  isUndecided(position: Position): boolean {
    if (this.#precedesStart(position)) return true;
    return this.edge?.hasMore === false && !this.contains(position);
  }

  /** Returns whether a list that ends at `edge` includes the whole loaded part. */
  isCoveredBy({ position, hasMore }: Edge): boolean {
    if (!hasMore || !this.edge) return true;
    if (!this.edge.hasMore) return false;
    return !this.edge.position || (!!position && this.compare(position, this.edge.position) >= 0);
  }

  /** Unloads everything after a row. */
  endAt(row: Row): void {
    this.edge = { position: row.position, cursor: this.cursorOf(row), hasMore: true };
  }

  setHead({ rows, hasEarlier, firstCursor, startedAt }: Page): void {
    this.head = { hasEarlier, firstCursor, startedAt };
    this.deniedAt = 0;
    const first = rows[0]?.position;
    // A cursor stays where it is, but an offset moves in both directions.
    if (this.spec.offset) this.start = first;
    else if (first && (!this.start || this.compare(first, this.start) < 0)) this.start = first;
  }

  noteCursors({ rows, firstCursor, lastCursor }: Page): void {
    for (const [at, row] of rows.entries()) {
      const ofPage = at === rows.length - 1 ? lastCursor : at === 0 ? firstCursor : undefined;
      const cursor = row.cursor ?? this.cursorOf(row) ?? ofPage;
      if (cursor !== undefined) this.cursors.set(row.id, { ...row, cursor });
    }
  }

  cursorOf({ id, position }: Row): string | undefined {
    const known = this.cursors.get(id);
    return known?.position.term === position.term ? known.cursor : undefined;
  }

  /** Hides a record until a later read settles its state. */
  depart(id: string, at: number): void {
    this.departures.delete(id);
    this.departures.set(id, at);
    const [oldest = id] = this.departures.keys();
    if (this.departures.size > maxDepartures) this.departures.delete(oldest);
  }

  /** Returns when a record left, if its known value still belongs in the list and no later read has confirmed that. */
  contradiction(record: RecordState<Value>): number | undefined {
    const at = this.departures.get(record.id);
    if (at === undefined || record.verifiedAt > at) return undefined;
    return this.positionOf(record.value) ? at : undefined;
  }

  #precedesStart(position: Position): boolean {
    if (this.spec.origin === undefined && !this.spec.offset) return false;
    return !this.start || this.compare(position, this.start) < 0;
  }
}

/** Returns the edge of a list that ends with `page`. An empty page leaves the position where it was. */
export function edgeAfter(page: Page, previous?: Edge): Edge {
  const position = page.rows.at(-1)?.position ?? previous?.position;
  return { position, cursor: page.lastCursor ?? previous?.cursor, hasMore: page.hasMore };
}
