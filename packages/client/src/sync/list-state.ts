import { comparePositions, type Position } from './index-order.ts';
import type { Values } from '../models/schema/catalog.ts';
import { createLocator, type ListSpec, type Locate } from '../models/schema/list-spec.ts';
import type { RecordState } from './record-state.ts';

export interface Row {
  readonly id: string;
  readonly position: Position;
  readonly cursor?: string | undefined;
}

/** One response of a list field. Everything is in the list's direction, so backward lists are reversed. */
export interface Page {
  readonly rows: readonly Row[];
  readonly hasMore: boolean;
  readonly hasEarlier: boolean;
  readonly firstCursor: string | undefined;
  readonly lastCursor: string | undefined;
  readonly startedAt: number;
}

/** The far end of the loaded part of a list. */
export interface Edge {
  /** The last loaded position. Undefined if every page so far was empty. */
  readonly position: Position | undefined;
  readonly cursor: string | undefined;
  readonly hasMore: boolean;
}

/** The number of departures that are remembered, in case a stale response brings their records back. */
const maxDepartures = 1_000;

/**
 * The loaded part of a list. It holds no rows: they are the known records whose positions lie within it, so events,
 * responses and pending writes all move records in the same way.
 */
export class ListState {
  spec: ListSpec;
  /** Undefined until a page arrives. */
  edge: Edge | undefined;
  /** The first page, which says where a list that starts from a cursor begins. */
  head: Omit<Page, 'rows' | 'lastCursor' | 'hasMore'> | undefined;
  /** The start of the oldest request that the loaded part depends on. */
  readAt = 0;
  /** When a result that may come from a gateway's memory last affected the list. */
  staleAt = 0;
  /** The number of rows that the list refills to. */
  minRows: number;
  /** Whether a watched query shows the list before its first page arrives. */
  isProvisional = false;
  /** When the gateway refused the last read, or zero. The list then shows only records that have changed since. */
  deniedAt = 0;
  /** Whether matching records beyond the edge were evicted, which a later page may not return. */
  hasEvictions = false;
  /** The connection's other fields, such as `receipt`. */
  extras: Values = {};
  /** Undefined until a response has edges. */
  cursors: Map<string, string> | undefined;
  touchedAtMs = Date.now();
  #start: Position | undefined;
  readonly #locate: Locate;
  readonly #positions = new WeakMap<Values, Position | undefined>();
  /** When each record was reported to have left. It stays hidden until a later read settles its state. */
  readonly #departures = new Map<string, number>();

  constructor(spec: ListSpec) {
    this.spec = spec;
    this.minRows = spec.pageSize;
    this.#locate = createLocator(spec.selection);
  }

  get isShown(): boolean {
    return this.edge !== undefined || this.isProvisional;
  }

  positionOf(value: Values | null | undefined): Position | undefined {
    if (!value) return undefined;
    if (!this.#positions.has(value)) this.#positions.set(value, this.#locate(value));
    return this.#positions.get(value);
  }

  /** Orders positions in the list's direction. */
  readonly compare = (a: Position, b: Position): number =>
    this.spec.isBackward ? comparePositions(b, a) : comparePositions(a, b);

  /** Returns whether a position is within the loaded part. */
  contains(position: Position, edge = this.edge): boolean {
    const { origin, limit } = this.spec;
    if (origin !== undefined && !(this.#start && this.compare(position, this.#start) >= 0))
      return false;
    if (!edge || (!edge.hasMore && limit === undefined)) return true;
    return edge.position !== undefined && this.compare(position, edge.position) <= 0;
  }

  /** Returns whether a list that ends at `edge` includes the whole loaded part. */
  isCoveredBy({ position, hasMore }: Edge): boolean {
    if (!hasMore || !this.edge) return true;
    if (!this.edge.hasMore) return false;
    return !this.edge.position || (!!position && this.compare(position, this.edge.position) >= 0);
  }

  setHead({ rows, hasEarlier, firstCursor, startedAt }: Page): void {
    this.head = { hasEarlier, firstCursor, startedAt };
    this.deniedAt = 0;
    const first = rows[0]?.position;
    if (first && (!this.#start || this.compare(first, this.#start) < 0)) this.#start = first;
  }

  noteCursors(rows: readonly Row[]): void {
    for (const { id, cursor } of rows) if (cursor !== undefined) this.cursors?.set(id, cursor);
  }

  depart(id: string, at: number): void {
    this.#departures.delete(id);
    this.#departures.set(id, at);
    const [oldest = id] = this.#departures.keys();
    if (this.#departures.size > maxDepartures) this.#departures.delete(oldest);
  }

  /** Handles an event that puts a record in the list. A feed delivers each record's states in order. */
  arrive(id: string): void {
    this.#departures.delete(id);
  }

  /** Returns when a record left, if its known value still belongs in the list and no later read has confirmed that. */
  contradiction(record: RecordState): number | undefined {
    const at = this.#departures.get(record.id);
    if (at === undefined || record.verifiedAt > at) return undefined;
    return this.positionOf(record.value) ? at : undefined;
  }
}

/** Returns the edge of a list that ends with `page`. An empty page leaves the position where it was. */
export function edgeAfter(page: Page, previous?: Edge): Edge {
  const position = page.rows.at(-1)?.position ?? previous?.position;
  return { position, cursor: page.lastCursor ?? previous?.cursor, hasMore: page.hasMore };
}
