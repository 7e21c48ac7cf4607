import { valueBytes } from '../../replication/coordinator/range/page-fill.ts';
import { keyAfter, type KeyBounds } from '../../replication/placement/key-bounds.ts';
import { compareKeys } from '../../replication/placement/key-order.ts';
import { intersect, isKeyBound } from '../../data/queries/conditions.ts';
import type { Scan, Source } from '../../data/queries/plan.ts';
import type { Place } from '../../data/queries/scan-places.ts';
import type { IndexPlace } from '../../data/service/indexes/index-api.ts';
import type { Entry } from '../../data/service/store.ts';
import type { Batch, Read } from './reads.ts';

/** The part of a source between two cursors, in the source's own order. */
interface Window {
  readonly isReverse?: boolean;
  readonly lower?: Place | undefined;
  readonly upper?: Place | undefined;
}

const maxKeptBytes = 1_024;

/** Tracks how far one scan of a plan has been read. */
export class OpenScan {
  readonly scan: Scan;
  readonly isReverse: boolean;
  isDone = false;
  /** The store's cursor, if it stopped early or an earlier page did. Otherwise the scan continues from its last edge. */
  stoppedAt: string | undefined;
  /** True if the store has seen another record. False if it only stopped, after many hidden or deleted ones. */
  hasNextRow = false;
  /** The number of records or keys that have been read. */
  count = 0;
  /** The size of the last read, or 0 before the first. */
  lastSize = 0;
  readonly #window: Window;
  readonly #source: Source;
  /** Its cursor is signed only if the scan continues. */
  #lastEdge: { readonly cursor: string } | undefined;

  constructor(scan: Scan, window: Window = {}) {
    const source = narrow(scan.source, window);
    this.scan = scan;
    this.isReverse = window.isReverse ?? false;
    this.isDone = source === undefined;
    this.#window = window;
    this.#source = source ?? scan.source;
  }

  /** Returns the number of records that a read of this size can return. */
  clamp(size: number): number {
    const source = this.#source;
    return source.kind === 'keys' ? Math.min(size, source.keys.length - this.count) : size;
  }

  nextRead(size: number): Read {
    const [source, { count }] = [this.#source, this];
    if (source.kind === 'keys')
      return { kind: 'keys', keys: source.keys.slice(count, count + size) };
    const cursor = this.stoppedAt ?? this.#lastEdge?.cursor;
    const page = this.isReverse ? { last: size, before: cursor } : { first: size, after: cursor };
    if (source.kind === 'range') return { kind: 'range', args: { ...source.bounds, ...page } };
    const { index, conditions } = source;
    const toIndexPlace = (place: Place | undefined): IndexPlace | undefined =>
      place && {
        values: [...(conditions.equal ?? []), ...place.values.map((one) => JSON.stringify(one))],
        key: place.key,
      };
    const [lower, upper] = [toIndexPlace(this.#window.lower), toIndexPlace(this.#window.upper)];
    const args = { ...conditions, ...page, lower, upper, ignoresSiblings: true };
    return { kind: 'index', index, args };
  }

  /** Returns the batch's entries in the order of the scan. */
  entriesOf({ edges }: Batch): readonly Entry[] {
    const entries = edges.map(({ entry }) => entry);
    return this.isReverse && this.#source.kind !== 'keys' ? entries.reverse() : entries;
  }

  advance(batch: Batch, size: number): void {
    this.lastSize = size;
    if (this.#source.kind === 'keys') {
      this.count += size;
      this.isDone = this.count >= this.#source.keys.length;
      return;
    }
    const { edges } = batch;
    const stop = this.isReverse ? batch.startCursor : batch.endCursor;
    this.count += edges.length;
    this.isDone = !(this.isReverse ? batch.hasPreviousPage : batch.hasNextPage);
    this.hasNextRow = !this.isDone && stop === undefined;
    this.stoppedAt = stop;
    const last = this.isDone ? undefined : edges.at(this.isReverse ? 0 : -1);
    // An edge keeps its record in memory, and a query can have thousands of scans.
    const isLarge = last !== undefined && valueBytes(last.entry.cell) > maxKeptBytes;
    this.#lastEdge = isLarge ? { cursor: last.cursor } : last;
  }
}

/** Applies the window to keys. Returns undefined if none is left. */
function narrow(source: Source, { lower, upper, isReverse }: Window): Source | undefined {
  if (source.kind === 'index') return source;
  const after = lower?.key === undefined ? undefined : keyAfter(lower.key);
  // The longest key has no successor that the store accepts. The page leaves out the key itself.
  const window: KeyBounds = { from: isKeyBound(after ?? '') ? after : lower?.key, to: upper?.key };
  if (source.kind === 'range') {
    const bounds = intersect(source.bounds, window);
    return bounds && { kind: 'range', bounds };
  }
  const { from = '', to } = window;
  const keys = source.keys.filter(
    (key) => compareKeys(key, from) >= 0 && (to === undefined || compareKeys(key, to) < 0),
  );
  return keys.length > 0 ? { kind: 'keys', keys: isReverse ? keys.reverse() : keys } : undefined;
}
