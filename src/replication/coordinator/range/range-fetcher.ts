import { SharedPages } from '../../replica/replica.ts';
import { withTimeout } from '../../../base/runtime/deadline.ts';
import type { Deps } from '../deps.ts';
import { sortByHealth, withBusiestLast } from '../health-order.ts';
import { hedgeLimits, minTimerMs, type Hedge } from '../hedging.ts';
import type { Plan, Target } from '../plan.ts';
import { FetchShares, type ScanProgress } from './fetch-shares.ts';
import { isSameDigest } from './range-compare.ts';
import type { PageOrder } from './range-order.ts';
import { satisfiesGroups } from '../region-quorum.ts';
import { completeQuorum, isAmong, type RangeQuorum } from './range-quorum.ts';
import type { RangeOptions } from './range-report.ts';
import { RangeSource, type FetchOptions } from './range-source.ts';

/** The maximum page size, plus one entry to detect whether more follow. */
const maxFetchSize = 1_001;
/** Each further page from a replica is this many times larger, to get past runs of tombstones. */
const fetchGrowthFactor = 8;
/** A smaller page costs a replica little more than its digest. */
const minDigestPageSize = 8;
/** Ranges request full pages from the same replica for this long, so that those requests are batched. */
const rotationMs = 10;

/** The progress of a scan, and the number of bytes to fetch next. */
export interface ScanPosition extends ScanProgress {
  readonly bytes: number;
}

interface FetcherOptions extends RangeOptions {
  readonly order: PageOrder;
  /** Set if an earlier read has received pages of this range, which the new ones replace. */
  readonly pages?: SharedPages | undefined;
  /** Set if several queries share their calls: when they started. They ask no replica just to compare it. */
  readonly sharedSinceMs?: number | undefined;
}

/**
 * Decides which replicas a range read calls, and how long it waits for each.
 *
 * If all keys in the range have the same primaries, one replica sends the first page and the others send only its
 * digest, as in Cassandra's digest reads. A digest counts as a response once a matching page has arrived. A replica
 * whose digest differs must send its own page, and a slow full page is hedged.
 *
 * Only the required number of replicas is called until one is late. The others also send digests when the read repair
 * budget allows. Without digests, every replica is called, unless one response is enough or some are in other regions.
 *
 * If the keys have different primaries, no two replicas have the same page, and each sends only its share of one. In a
 * small cluster, they take turns to be left out, under the same budget.
 */
export class RangeFetcher {
  readonly sources: readonly RangeSource[];
  readonly #deps: Deps;
  readonly #quorum: RangeQuorum;
  readonly #plan: Plan;
  readonly #limit: number;
  readonly #order: PageOrder;
  readonly #hedge: Hedge;
  readonly #needsOneReplica: boolean;
  /** Whether pages are fetched only from a quorum of each group, unless `#queriesAll`. */
  readonly #isSelective: boolean;
  /** The sources in the order in which they are chosen for the full page. Empty if digests are not used. */
  readonly #rotation: readonly RangeSource[];
  /** The sources in the order in which they are chosen to cover the groups. */
  readonly #preferred: readonly RangeSource[];
  /** Undefined if all keys have the same primaries. */
  readonly #shares: FetchShares | undefined;
  /** Whether to also query replicas beyond the quorum. */
  #queriesAll = true;

  constructor(deps: Deps, quorum: RangeQuorum, args: FetcherOptions) {
    const { placed, conditions, required } = quorum;
    this.#deps = deps;
    this.#quorum = quorum;
    this.#plan = args.plan;
    this.#limit = Math.min(maxFetchSize, args.limit + 1);
    this.#order = args.order;
    this.#hedge = deps.hedging.forCall('scan');
    const scanOptions = {
      reverse: args.reverse,
      shared: args.pages ?? new SharedPages(),
      trims: args.trims,
    };
    const targets = sortByHealth(placed.targets, 'read');
    this.sources = targets.map((target) => new RangeSource(target, placed, scanOptions));
    const isAlone = args.sharedSinceMs === undefined;
    const usesDigests = areDigestsUseful(quorum, args);
    this.#needsOneReplica = required === 1 && conditions.every(({ need }) => need === 1);
    const spansRegions = targets.some(({ isRemote }) => isRemote);
    const isShared = placed.groups.length > 1;
    // In a larger cluster, few could be left out, and the page would wait for the shortest share of each group.
    const isSmall = placed.groups.every(({ length }) => targets.length < 2 * length);
    const takesTurns = isShared && isSmall && !spansRegions;
    this.#shares = isShared ? new FetchShares(placed.shares, this.#limit, args.order) : undefined;
    this.#rotation = usesDigests ? this.#rotate('sum', args) : [];
    this.#preferred = takesTurns ? this.#rotate('read', args) : this.sources;
    if (usesDigests || (takesTurns && !this.#needsOneReplica))
      this.#queriesAll = isAlone && deps.repair.comparisonBudget.tryTake(this.#limit);
    else if (spansRegions && !this.#needsOneReplica) this.#queriesAll = false;
    this.#isSelective = spansRegions || takesTurns;
  }

  /**
   * Fetches from every replica that is needed to advance the frontier. If one response per key is enough, or some
   * replicas are better left out, uses only as many as it takes to cover all groups.
   */
  fetchNeeded(position: ScanPosition): void {
    if (position.decidedUpTo === undefined && this.#rotation.length > 0)
      return this.#fetchFirstPage(position);
    const isSelective = this.#needsOneReplica || (this.#isSelective && !this.#queriesAll);
    const wanted = isSelective ? this.#coveringSources() : this.sources;
    for (const source of wanted) {
      if (source.state === 'FAILED' || source.state === 'IN_FLIGHT' || source.exhausted) continue;
      const consumed =
        source.reached === undefined || !this.#order.isBeyond(source.reached, position.decidedUpTo);
      if (consumed || this.#shares?.isRunningOut(source, position)) this.#fetch(source, position);
    }
  }

  /** Treats each replica whose digest matches a received page as having sent that page. */
  adoptMatchingPages({ decidedUpTo }: ScanPosition): void {
    if (decidedUpTo !== undefined) return;
    const pages = this.#rotation.flatMap(({ firstPage }) => firstPage ?? []);
    for (const source of this.#rotation) {
      const { sum, hasResponded, state } = source;
      if (!sum || hasResponded || state === 'FAILED') continue;
      const page = pages.find((other) => isSameDigest(other.sum, sum));
      if (page) source.adopt(page);
    }
  }

  /** Fetches what is needed, and waits for a response or a hedge. Returns a verdict if the quorum cannot be met. */
  advance(position: ScanPosition): 'late' | 'unreachable' | Promise<undefined> {
    this.fetchNeeded(position);
    const leftMs = this.#plan.deadlineMs - this.#deps.clock.monotonicMs();
    if (leftMs <= 0) return 'late';
    const usable = this.sources.filter(({ state }) => state !== 'FAILED');
    if (!satisfiesGroups(this.#quorum.conditions, isAmong(usable))) return 'unreachable';
    return this.#waitForProgress(leftMs, position);
  }

  /** Waits for the next response, and hedges if a single slow replica is blocking the page. */
  async #waitForProgress(leftMs: number, position: ScanPosition): Promise<undefined> {
    const inFlight = this.sources.filter(({ state }) => state === 'IN_FLIGHT');
    const hasUnqueried = !this.#queriesAll && this.sources.some(({ state }) => state === 'IDLE');
    const slow = hasUnqueried ? inFlight.at(-1) : this.#blockingSource(inFlight);
    const { delayMs, forceAfterMs } = slow
      ? this.#hedgeDelay(slow)
      : { delayMs: leftMs, forceAfterMs: Infinity };
    const fetches = inFlight.map(({ pending }) => Promise.resolve(pending));
    const response = Promise.race(fetches).then(() => true);
    const hasResponse = await withTimeout(this.#deps.clock, response, Math.min(leftMs, delayMs));
    if (hasResponse || !slow) return;
    // The next `fetchNeeded` queries the remaining replicas.
    if (hasUnqueried) return void (this.#queriesAll = true);
    if (!this.#hedge.allows(slow.target, slow.sentMs, forceAfterMs)) return;
    const spare = this.#spareSource();
    if (spare) this.#fetch(spare, position);
  }

  /**
   * Returns how long to wait for a source before hedging. With digests, this is at most half of the available time, and
   * after `forceAfterMs` the hedge ignores the budget: it costs no more than fetching every page would have.
   */
  #hedgeDelay({ target, sentMs }: RangeSource): { delayMs: number; forceAfterMs: number } {
    if (this.#needsOneReplica)
      return { delayMs: this.#hedge.delayMs(target), forceAfterMs: Infinity };
    const maxWaitMs = (this.#plan.deadlineMs - sentMs) / 2;
    const firstMs = Math.min(this.#hedge.delayMs(target), maxWaitMs);
    const forceAfterMs = Math.max(firstMs, Math.min(hedgeLimits.silenceMs, maxWaitMs));
    const waitedMs = this.#deps.clock.monotonicMs() - sentMs;
    const untilMs = waitedMs < firstMs ? firstMs : forceAfterMs;
    return { delayMs: Math.max(minTimerMs, untilMs - waitedMs), forceAfterMs };
  }

  #fetchFirstPage(position: ScanPosition): void {
    const hasPage = this.sources.some(({ hasResponded }) => hasResponded);
    const isPageInFlight = this.sources.some(
      ({ state, isFetchingPage }) => state === 'IN_FLIGHT' && isFetchingPage,
    );
    const first = hasPage || isPageInFlight ? undefined : this.#rotation.find(canFetch);
    const isContributing = (source: RangeSource): boolean =>
      source === first || !['IDLE', 'FAILED'].includes(source.state);
    const idle = this.#rotation.filter(({ state }) => state === 'IDLE');
    const { conditions } = this.#quorum;
    const needed = completeQuorum(conditions, this.#rotation.filter(isContributing), idle);
    for (const source of this.#rotation) {
      if (source === first) this.#fetch(source, position);
      else if (source.state === 'IDLE') {
        if (this.#queriesAll || needed.includes(source))
          void source.fetchDigest(this.fetchOptions(position));
      }
      // Its digest does not match the page that was received.
      else if (source.state === 'DIGEST_ONLY' && hasPage) this.#fetch(source, position);
    }
  }

  /** Returns the source that the page is blocked on, if another replica could be called instead. */
  #blockingSource(inFlight: readonly RangeSource[]): RangeSource | undefined {
    if (this.#needsOneReplica) return inFlight.at(-1);
    const hasPage = this.sources.some(({ hasResponded }) => hasResponded);
    if (hasPage || !this.#spareSource()) return undefined;
    // Pick the latest call, because earlier ones have already been hedged.
    const sending = inFlight.filter(({ isFetchingPage }) => isFetchingPage);
    return sending.toSorted((a, b) => a.sentMs - b.sentMs).at(-1);
  }

  #spareSource(): RangeSource | undefined {
    return this.#needsOneReplica
      ? this.sources.find(({ state, isLive }) => state === 'IDLE' && isLive)
      : this.#rotation.find(({ state }) => state === 'DIGEST_ONLY');
  }

  #fetch(source: RangeSource, position: ScanPosition): void {
    const options = this.fetchOptions(position);
    const rows =
      this.#shares?.take(source, position) ?? options.limit * fetchGrowthFactor ** source.pages;
    void source.fetch({ ...options, limit: Math.min(maxFetchSize, rows) });
  }

  fetchOptions({ bytes, decidedUpTo }: Pick<ScanPosition, 'bytes' | 'decidedUpTo'>): FetchOptions {
    const { clock } = this.#deps;
    const { deadlineMs } = this.#plan;
    const summed = decidedUpTo === undefined && this.#rotation.length > 0;
    return { clock, deadlineMs, limit: this.#limit, bytes, notBefore: decidedUpTo, summed };
  }

  get firstFetchOptions(): FetchOptions {
    return this.fetchOptions({ bytes: this.#deps.pageBytes, decidedUpTo: undefined });
  }

  /** Greedily picks live sources until every group has enough. */
  #coveringSources(): readonly RangeSource[] {
    const chosen = this.sources.filter(({ state }) => state === 'READY' || state === 'IN_FLIGHT');
    const candidates = this.#preferred.filter((source) => canFetch(source) && source.isLive);
    return completeQuorum(this.#quorum.conditions, chosen, candidates);
  }

  /** Rotates among equally healthy replicas, because a full page costs several times as much as a digest. */
  #rotate(rankedBy: 'sum' | 'read', { sharedSinceMs }: FetcherOptions): readonly RangeSource[] {
    const { targets } = this.#quorum.placed;
    const nowMs = this.#deps.clock.monotonicMs();
    const from = Math.floor((sharedSinceMs ?? nowMs) / rotationMs) % targets.length;
    const rotated = withBusiestLast([...targets.slice(from), ...targets.slice(0, from)], nowMs);
    const sourceOf = (target: Target) => this.sources.filter((source) => source.target === target);
    // With digests, rank by their latency. A slow replica still sends them, so its recovery is noticed.
    return sortByHealth(sortByHealth(rotated, 'read'), rankedBy).flatMap(sourceOf);
  }
}

function areDigestsUseful({ placed, required }: RangeQuorum, args: FetcherOptions): boolean {
  const hasManyRows = args.sharedSinceMs !== undefined || args.limit + 1 >= minDigestPageSize;
  return placed.groups.length === 1 && required > 1 && hasManyRows;
}

function canFetch({ state }: RangeSource): boolean {
  return state === 'IDLE' || state === 'DIGEST_ONLY';
}
