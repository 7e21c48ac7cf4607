import type { Cell } from '../../causality/cell.ts';
import { keyAt } from '../../indexing/terms.ts';
import type { ScanPage, StoredCell } from '../../replica/replica.ts';
import type { Deps } from '../deps.ts';
import type { Plan } from '../plan.ts';
import type { PlacedRange } from '../range/placed-range.ts';
import { agreedPage } from '../range/range-frontier.ts';
import type { RangeQuorum } from '../range/range-quorum.ts';
import { satisfiesGroups } from '../region-quorum.ts';
import type { RangeSource } from '../range/range-source.ts';
import { hasPreparedWrite, resolveRows, type ResolveIntent } from '../range/resolve-intents.ts';
import { readMany } from '../read/read-many.ts';
import { observeStamp, unresolvedWriteIds } from '../read/read.ts';
import { recordRepairs } from '../range/range-report.ts';

interface CandidateOptions {
  readonly plan: Plan;
  readonly resolve: ResolveIntent | undefined;
  readonly sources: readonly RangeSource[];
}

/** Determines the cells of the keys that replicas listed in an index, with the guarantees of `read`. */
export class CandidateReader {
  /** The IDs of the replicas that were found to be behind. */
  readonly stale = new Set<string>();
  readonly repaired = new Set<string>();
  /** The keys that the listings alone did not decide: they were read again, or their transaction was looked up. */
  readonly reread = new Set<string>();
  readonly #deps: Deps;
  readonly #quorum: RangeQuorum;
  readonly #placed: PlacedRange;
  readonly #plan: Plan;
  readonly #resolve: ResolveIntent | undefined;
  readonly #sources: readonly RangeSource[];

  constructor(deps: Deps, quorum: RangeQuorum, { plan, resolve, sources }: CandidateOptions) {
    this.#deps = deps;
    this.#quorum = quorum;
    this.#placed = quorum.placed;
    this.#plan = plan;
    this.#resolve = resolve;
    this.#sources = sources;
  }

  /**
   * Returns the replicas' first page if it decides all of its keys at once: they have the same primaries, every response
   * is the same, and no write awaits resolution. A quorum must have responded. Overflow entries can make a page
   * longer than `maxEntries`; it is then left to `read`, which stops once the page is full.
   */
  agreedFirstPage(maxEntries: number): ScanPage['cells'] | undefined {
    if (this.#placed.groups.length !== 1) return undefined;
    const needsMore = (cell: Cell): boolean => hasPreparedWrite(cell) || this.#isUnresolved(cell);
    const page = agreedPage(this.#sources, needsMore);
    if (!page || page.length > maxEntries) return undefined;
    if (this.#placed.convergence.isLww)
      for (const { stored } of page) observeStamp(this.#deps, stored.cell);
    return page;
  }

  /** Returns the committed cell of each key at these positions. */
  async read(positions: readonly string[]): Promise<ReadonlyMap<string, Cell>> {
    const cells = await this.#readStored(positions);
    if (!cells.values().some(hasPreparedWrite)) return cells;
    for (const [key, cell] of cells) if (hasPreparedWrite(cell)) this.reread.add(key);
    const rows = Array.from(cells, ([key, cell]) => ({ key, cell }));
    await resolveRows(rows, this.#resolve);
    return new Map(rows.map(({ key, cell }) => [key, cell]));
  }

  /**
   * If a quorum listed a key with the same cell, that is the result. Otherwise the key is read again, because a replica
   * that did not list it may hold a newer value that does not match.
   */
  async #readStored(positions: readonly string[]): Promise<ReadonlyMap<string, Cell>> {
    const cells = new Map<string, Cell>();
    const disputed = new Set<string>();
    for (const position of positions) {
      const key = keyAt(position);
      const primaries = this.#placed.primariesOf(key);
      const copies = this.#copiesAt(position, primaries);
      const [first] = copies.values();
      // A replica that no longer owns the key may still list it.
      if (!first) continue;
      if (this.#isQuorum(key, copies)) cells.set(key, first.cell);
      else disputed.add(key);
    }
    if (this.#placed.convergence.isLww)
      for (const cell of cells.values()) observeStamp(this.#deps, cell);
    const keys = [...disputed].filter((key) => !cells.has(key));
    if (keys.length === 0) return cells;
    for (const key of keys) this.reread.add(key);
    const results = await readMany(this.#deps, keys.map(this.#placed.placeKey), {
      plan: this.#plan,
    });
    keys.forEach((key, index) => {
      const result = results[index];
      if (!result) return;
      cells.set(key, result.cell);
      recordRepairs(result.receipt, this);
    });
    return cells;
  }

  #copiesAt(position: string, primaries: readonly string[]): ReadonlyMap<string, StoredCell> {
    const copies = new Map<string, StoredCell>();
    for (const source of this.#sources) {
      const stored = source.stored(position);
      if (stored && primaries.includes(source.id)) copies.set(source.id, stored);
    }
    return copies;
  }

  #isQuorum(key: string, copies: ReadonlyMap<string, StoredCell>): boolean {
    const [first, ...others] = copies.values();
    if (!first || others.some(({ digest }) => digest !== first.digest)) return false;
    if (!satisfiesGroups(this.#quorum.conditionsOf(key), (id) => copies.has(id))) return false;
    return !this.#isUnresolved(first.cell);
  }

  #isUnresolved(cell: Cell): boolean {
    return this.#plan.writeBack && unresolvedWriteIds(cell, []).length > 0;
  }
}
