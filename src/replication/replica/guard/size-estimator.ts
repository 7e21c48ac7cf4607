import { LRUCache } from 'lru-cache';
import { charsOf } from './traffic.ts';
import type { BriefCell, CellRef, ScanPage, ScanRequest } from '../replica.ts';

type Keyspace = Pick<CellRef, 'tenant' | 'storageName'>;

/** Assumed row size for a keyspace with no samples. It is small, so that first calls are not rejected. */
const defaultRowChars = 256;
const maxKeyspaces = 1_000;

/** How far a page may exceed its estimate. The estimate leaves out each row's metadata. */
const tolerance = { factor: 4, rowBytes: 512, pageBytes: 131_072 } as const;

/**
 * Estimates the size of a response from earlier reads of the same keyspace. Assuming the worst case instead would admit
 * almost no calls under the in-flight limit.
 *
 * Sizes are in UTF-16 code units, as in `charsOf`.
 */
export class SizeEstimator {
  readonly #rowChars = new LRUCache<string, number>({ max: maxKeyspaces });

  estimateScan(request: ScanRequest): number {
    const row = this.#rowChars.get(keyspaceId(request)) ?? defaultRowChars;
    return Math.min(request.bytes, Math.ceil(request.limit * row));
  }

  /** Returns the size beyond which a page shows that its estimate is wrong. */
  maxPlausibleBytes(request: ScanRequest): number {
    const { factor, rowBytes, pageBytes } = tolerance;
    return factor * this.estimateScan(request) + request.limit * rowBytes + pageBytes;
  }

  /** Like `maxPlausibleBytes`, for one row. Returns undefined for a keyspace with no samples. */
  plausibleRowBytes(keyspace: Keyspace): number | undefined {
    const row = this.#rowChars.get(keyspaceId(keyspace));
    return row === undefined ? undefined : tolerance.factor * row + tolerance.rowBytes;
  }

  /** Returns 0 for a keyspace with no samples. */
  estimateRead(refs: readonly CellRef[]): number {
    const [first] = refs;
    const row = first && this.#rowChars.get(keyspaceId(first));
    return Math.ceil(refs.length * (row ?? 0));
  }

  withEstimate(request: ScanRequest, maxBytes = Infinity): ScanRequest {
    const isKnown = this.#rowChars.has(keyspaceId(request));
    const expected = isKnown ? this.estimateScan(request) : undefined;
    return { ...request, bytes: Math.min(request.bytes, maxBytes), expected };
  }

  /** Records the page's row size. The estimate rises immediately but falls only halfway per sample. */
  recordScan(request: ScanRequest, page: ScanPage): ScanPage {
    let chars = 0;
    for (const { stored } of page.cells) chars += charsOf(stored.cell);
    if (isCutShort(request, page)) chars = Math.max(chars, request.bytes);
    this.#recordRows(request, page.cells.length, chars);
    return page;
  }

  recordRead<Cells extends readonly BriefCell[]>([first]: readonly CellRef[], cells: Cells): Cells {
    let [rows, chars] = [0, 0];
    for (const entry of cells) {
      if (!('cell' in entry)) continue;
      rows += 1;
      chars += charsOf(entry.cell);
    }
    if (first) this.#recordRows(first, rows, chars);
    return cells;
  }

  #recordRows(keyspace: Keyspace, rows: number, chars: number): void {
    if (rows === 0) return;
    const row = chars / rows;
    const name = keyspaceId(keyspace);
    const before = this.#rowChars.get(name) ?? row;
    this.#rowChars.set(name, row > before ? row : (row + before) / 2);
  }
}

/** Reports whether the byte limit ended the page. */
export function isCutShort(
  { limit }: Pick<ScanRequest, 'limit'>,
  { cells, exhausted, endsWindow }: ScanPage,
): boolean {
  return !exhausted && !endsWindow && cells.length < limit;
}

function keyspaceId({ tenant, storageName }: Keyspace): string {
  return `${tenant}\0${storageName}`;
}
