import { emptyCell, type Cell } from '../../causality/cell.ts';
import type { StoreError } from '../../../base/errors.ts';
import { absentCell, type ScanPage } from '../../replica/replica.ts';
import { converge } from '../../repair/read-repair.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { Deps } from '../deps.ts';
import { respondersOf, type PageBasis } from './page-basis.ts';
import { isLive, PageFill } from './page-fill.ts';
import type { Plan } from '../plan.ts';
import { repairKey, type KeyRepair } from './range-repair.ts';
import { unresolvedWriteIds, observeStamp, read } from '../read/read.ts';
import type { Receipt } from '../receipt.ts';
import {
  rangeError,
  rangeReceipt,
  checkRangeCapacity,
  type RangeOptions,
  recordRepairs,
} from './range-report.ts';
import type { PlacedRange } from './placed-range.ts';
import { isAmong, RangeQuorum } from './range-quorum.ts';
import { remainingGroups, satisfiesGroups } from '../region-quorum.ts';
import { traced } from '../traced.ts';
import { retryOnStaleTopology } from '../topology-retry.ts';
import { compareUnlistedKeys, differingKeys, differingTargets } from './range-compare.ts';
import { readUnlistedKeys, coverageOf, type MergeState } from './range-covering.ts';
import { agreedPage, frontierOf } from './range-frontier.ts';
import { END, PageOrder, type ScanMark } from './range-order.ts';
import { hasPreparedWrite, resolveRows, type ResolveIntent } from './resolve-intents.ts';
import { decideBatchSize, shouldEndEarly } from './scan-budget.ts';
import type { RangeSource, SummedPage } from './range-source.ts';
import { RangeFetcher, type ScanPosition } from './range-fetcher.ts';
import { needFullRead } from '../../causality/trimmed-cell.ts';

export interface RangePage {
  /** The live keys, in the requested order. */
  readonly rows: readonly { readonly key: string; readonly cell: Cell }[];
  /** True if more live keys may follow. */
  readonly more: boolean;
  /** The last key scanned, if the page ended early after skipping many deleted or expired keys. */
  readonly upTo?: string;
  readonly receipt: Receipt;
  /** Undefined if the page ended early, its replicas differed, or it met a transaction's write. */
  readonly basis?: PageBasis | undefined;
}

type Row = RangePage['rows'][number];

/**
 * Reads one page of keys, merged across replicas and partitions in byte order.
 *
 * A key is decided only when `need` of its primaries have scanned past it, and only after all preceding keys. The
 * page therefore grows up to the *frontier*: the last key that a quorum of every group of primaries has passed. A
 * silent replica outside those quorums does not hold it back, and a replica page that is cut short by its byte limit
 * only advances it less.
 *
 * A key with a prepared write counts by its resolved state. Deleted keys do not count toward the limit. After many of
 * them the page ends early and reports where to resume.
 *
 * Rejects with QUORUM_UNAVAILABLE, READ_TIMEOUT or OVERLOADED.
 */
export function range(deps: Deps, placed: PlacedRange, args: RangeOptions): Promise<RangePage> {
  return traced(deps, { name: 'range', plan: args.plan }, () =>
    retryOnStaleTopology(deps.clock, { placed, plan: args.plan }, (current) =>
      new RangeMerge(deps, new RangeQuorum(current, args.plan), args).page(),
    ),
  );
}

/** A write with an outcome record may be in the process of being fenced, and a prepared write must be resolved. */
function mayBeUndecided(cell: Cell): boolean {
  return cell.outcomes !== undefined || hasPreparedWrite(cell);
}

class RangeMerge {
  readonly #deps: Deps;
  readonly #quorum: RangeQuorum;
  readonly #placed: PlacedRange;
  readonly #plan: Plan;
  readonly #resolve: ResolveIntent | undefined;
  readonly #order: PageOrder;
  readonly #fetcher: RangeFetcher;
  readonly #sources: readonly RangeSource[];
  readonly #rows: Row[] = [];
  #fill: PageFill;
  readonly #stale = new Set<string>();
  readonly #repaired = new Set<string>();
  #decidedUpTo: string | undefined;
  /** The number of deleted or expired keys passed so far. */
  #skipped = 0;
  #hasReadMore = false;
  /** Keys that only some replicas listed. */
  readonly #unlisted: string[] = [];
  /** The first page and the replicas that hold it, if it was accepted without a per-key merge. */
  #agreed: { returned: SummedPage; holders: readonly RangeSource[] } | undefined;

  constructor(deps: Deps, quorum: RangeQuorum, args: RangeOptions) {
    this.#deps = deps;
    this.#quorum = quorum;
    this.#placed = quorum.placed;
    this.#plan = args.plan;
    this.#resolve = args.resolve;
    this.#fill = new PageFill({ limit: args.limit, bytes: deps.pageBytes });
    this.#order = new PageOrder(args.reverse);
    this.#fetcher = new RangeFetcher(deps, quorum, { ...args, order: this.#order });
    this.#sources = this.#fetcher.sources;
  }

  async page(): Promise<RangePage> {
    const { clock } = this.#deps;
    checkRangeCapacity(this.#quorum);
    this.#fetcher.fetchNeeded(this.#position);
    let isTruncated = false;
    for (;;) {
      this.#fetcher.adoptMatchingPages(this.#position);
      const frontier = this.#frontier();
      const isCaughtUp = frontier === undefined || (await this.#decideUpTo(frontier));
      this.#dropExpired();
      if (this.#fill.hasOverflowed || (isCaughtUp && frontier === END)) break;
      isTruncated = shouldEndEarly(this.#plan, clock, this.#skipped);
      if (isTruncated) break;
      // Received keys are still undecided, or responses arrived while keys were decided, so do not fetch yet.
      if (!isCaughtUp || frontier !== this.#frontier()) continue;
      const verdict = await this.#fetcher.advance(this.#position);
      if (verdict) throw this.#error(verdict);
    }
    this.#deps.metrics.quorums.inc({ kind: 'range', verdict: 'met' });
    const rows = this.#rows.slice(0, this.#fill.count);
    const receipt = this.#receipt();
    this.#compareLater();
    const upTo = isTruncated ? this.#decidedUpTo : undefined;
    return {
      rows,
      more: this.#fill.hasOverflowed || isTruncated,
      receipt,
      basis: isTruncated ? undefined : this.#basis(),
      ...(upTo ? { upTo } : {}),
    };
  }

  #basis(): PageBasis | undefined {
    if (this.#hasReadMore || this.#stale.size > 0 || this.#repaired.size > 0) return undefined;
    const others = this.#rows.slice(this.#fill.count, this.#fill.count + 1);
    return { replicas: respondersOf(this.#sources), others, next: others[0]?.key };
  }

  get #merge(): MergeState {
    return { quorum: this.#quorum, sources: this.#sources, reverse: this.#order.reverse };
  }

  get #position(): ScanPosition {
    const [found, bytes] = [this.#rows.length, this.#fill.bytesLeft];
    return { decidedUpTo: this.#decidedUpTo, passed: found + this.#skipped, found, bytes };
  }

  #frontier(): ScanMark | undefined {
    return frontierOf(this.#sources, this.#quorum.conditions, this.#order);
  }

  /** Returns true if every key up to the frontier is now decided. */
  async #decideUpTo(frontier: ScanMark): Promise<boolean> {
    const canDecideWholePage = this.#decidedUpTo === undefined && this.#placed.groups.length === 1;
    const agreed = canDecideWholePage ? agreedPage(this.#sources, mayBeUndecided) : undefined;
    if (!agreed)
      return this.#decideEach(
        frontier,
        this.#order.between(this.#sources, this.#decidedUpTo, frontier),
      );
    const holders = this.#sources.filter(({ hasResponded }) => hasResponded);
    const returned = holders[0]?.firstPage;
    if (returned) this.#agreed = { returned, holders };
    return this.#acceptPage(agreed, frontier);
  }

  /** Schedules read repair for unlisted keys, and for replicas whose digest differed from the agreed page. */
  #compareLater(): void {
    if (this.#unlisted.length > 0) {
      const options = deadlineIn(this.#deps.clock, this.#deps.mintMs);
      this.#deps.repair.scheduleMany(() =>
        compareUnlistedKeys(this.#deps, this.#placed, this.#unlisted, options),
      );
    }
    if (!this.#agreed) return;
    const others = differingTargets(this.#sources, this.#agreed.returned.sum);
    if (others.length === 0) return;
    const { clock, mintMs, repair } = this.#deps;
    const { returned, holders } = this.#agreed;
    const { reverse } = this.#order;
    const deadlineMs = clock.monotonicMs() + mintMs;
    const options = { ...this.#fetcher.firstFetchOptions, deadlineMs };
    repair.scheduleMany(() =>
      differingKeys(this.#deps, this.#placed, { returned, holders, others, reverse, options }),
    );
  }

  /** Accepts a page on which all responding replicas agree. Returns false if it does not all fit. */
  #acceptPage(page: ScanPage['cells'], frontier: ScanMark): boolean {
    const nowMs = this.#deps.clock.nowMs();
    for (const { key, stored } of page) {
      if (this.#fill.hasOverflowed) return false;
      this.#addRow({ key, cell: stored.cell }, nowMs);
      this.#decidedUpTo = key;
    }
    for (const source of this.#sources) source.dropAll();
    if (this.#fill.hasOverflowed) return false;
    this.#advanceTo(frontier);
    return true;
  }

  async #decideEach(frontier: ScanMark, undecided: readonly string[]): Promise<boolean> {
    const keys = undecided.slice(0, decideBatchSize);
    // A failed read can move the frontier back, so recompute it.
    if (await readUnlistedKeys(this.#merge, keys, this.#fetcher.fetchOptions(this.#position)))
      return false;
    const nowMs = this.#deps.clock.nowMs();
    const decided: { key: string; cell: Cell }[] = [];
    const repairs: Promise<unknown>[] = [];
    const fill = this.#fill.copy();
    for (const key of keys) {
      if (fill.hasOverflowed) break;
      const { cell, repaired } = this.#decide(key);
      const row = { key, cell };
      decided.push(row);
      if (repaired) repairs.push(repaired.then((returned) => (row.cell = returned)));
      if (isLive(cell, nowMs)) fill.add(cell);
      this.#decidedUpTo = key;
      for (const source of this.#sources) source.drop(key);
    }
    const isCaughtUp = !fill.hasOverflowed && keys.length === undecided.length;
    if (isCaughtUp) this.#advanceTo(frontier);
    // Concurrent repairs are batched into one statement per replica.
    await Promise.all(repairs);
    if (decided.some(({ cell }) => hasPreparedWrite(cell))) {
      this.#hasReadMore = true;
      await resolveRows(decided, this.#resolve);
    }
    for (const row of decided) this.#addRow(row, nowMs);
    return isCaughtUp;
  }

  /** Never moves backward. The frontier can retreat when a replica fails, but decided keys stay decided. */
  #advanceTo(frontier: ScanMark): void {
    if (frontier !== END && this.#order.isBeyond(frontier, this.#decidedUpTo))
      this.#decidedUpTo = frontier;
  }

  /** A tombstone also advances the hybrid clock, because the client observes the key's absence. */
  #addRow(row: Row, nowMs: number): void {
    if (this.#placed.convergence.isLww) observeStamp(this.#deps, row.cell);
    if (!isLive(row.cell, nowMs)) return void (this.#skipped += 1);
    this.#rows.push(row);
    this.#fill.add(row.cell);
  }

  /**
   * Joins a key's cells from the primaries that listed it. With write-back, `repaired` resolves once a quorum holds the
   * result. If too few listed the key, a majority holds its deletion, and the cell is empty.
   */
  #decide(key: string): { cell: Cell; repaired?: Promise<Cell> } {
    const { conditions, listing, others } = coverageOf(this.#merge, key);
    if (others.length > 0) this.#unlisted.push(key);
    if (!satisfiesGroups(conditions, isAmong(listing))) return { cell: emptyCell };
    const copies = listing.map((source) => ({
      store: source.target.replica,
      stored: source.stored(key) ?? absentCell,
    }));
    const { cell, behind } = converge(copies, this.#placed.convergence);
    // The join of trimmed cells is used only to estimate the row's size.
    if (needFullRead(copies)) {
      // The second read may leave out the replica that differs.
      this.#deps.repair.schedule(this.#placed.placeKey(key), Promise.resolve(copies));
      return { cell, repaired: this.#readInFull(key) };
    }
    for (const { store } of behind) this.#stale.add(store.id);
    const holds = (id: string): boolean => !behind.some(({ store }) => store.id === id);
    const needed = remainingGroups(conditions, listing.map(({ id }) => id).filter(holds)) ?? [];
    const isOnQuorum = needed.every(({ need }) => need <= 0);
    if (this.#plan.writeBack && (!isOnQuorum || unresolvedWriteIds(cell, []).length > 0)) {
      const storedById = new Map(behind.map(({ store, stored }) => [store.id, stored]));
      const lagging = listing.flatMap(({ id, target: { replica } }) => {
        const stored = storedById.get(id);
        return stored ? [{ replica, stored }] : [];
      });
      return { cell, repaired: this.#repair(key, { cell, behind: lagging, needed }) };
    }
    if (behind.length > 0) {
      const { tenant, storageName, epoch } = this.#placed;
      const ref = { tenant, storageName, key, epoch };
      const request = { ref, cell, convergence: this.#placed.convergence };
      this.#deps.repair.schedule(request, Promise.resolve(copies));
    }
    return { cell };
  }

  async #readInFull(key: string): Promise<Cell> {
    this.#hasReadMore = true;
    const { cell, receipt } = await read(this.#deps, this.#placed.placeKey(key), this.#plan);
    recordRepairs(receipt, { stale: this.#stale, repaired: this.#repaired });
    return cell;
  }

  async #repair(key: string, args: Omit<KeyRepair, 'key' | 'plan'>): Promise<Cell> {
    const repair = { ...args, key: this.#placed.placeKey(key), plan: this.#plan };
    const { isSettled, repaired } = await repairKey(this.#deps.clock, repair);
    for (const id of repaired) this.#repaired.add(id);
    // A read can use another replica, finish a consensus round or a write resolution, and name the cause of a failure.
    if (!isSettled) return this.#readInFull(key);
    this.#deps.metrics.repairs.inc({ kind: 'write_back', result: 'met' }, args.behind.length);
    return args.cell;
  }

  /** Removes rows that have expired since they were added, so they do not count toward the limits. */
  #dropExpired(): void {
    const nowMs = this.#deps.clock.nowMs();
    const hasExpiry = ({ cell }: Row): boolean =>
      cell.siblings.some((sibling) => sibling.expiresAtMs);
    if (!this.#rows.some((row) => hasExpiry(row) && !isLive(row.cell, nowMs))) return;
    this.#fill = this.#fill.emptyCopy();
    for (const row of this.#rows.splice(0)) this.#addRow(row, nowMs);
  }

  #error(verdict: 'late' | 'unreachable'): StoreError {
    this.#deps.metrics.quorums.inc({ kind: 'range', verdict });
    return rangeError(this.#quorum, { sources: this.#sources, verdict });
  }

  #receipt(): Receipt {
    const { clock } = this.#deps;
    const state = { sources: this.#sources, stale: this.#stale, repaired: this.#repaired };
    return rangeReceipt(this.#quorum, this.#plan, { ...state, nowMs: clock.monotonicMs() });
  }
}
