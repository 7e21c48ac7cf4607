import { roundedMs } from '../../../replication/coordinator/attempt.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { Plan } from '../../../replication/coordinator/plan.ts';
import type { Receipt } from '../../../replication/coordinator/receipt.ts';
import { StoreError } from '../../../base/errors.ts';
import { withDeadline, withTimeout } from '../../../base/runtime/deadline.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { ReadHorizon } from '../store.ts';
import type { ByteBudget } from './byte-budget.ts';
import type { CacheEntry, EntryOrigin, Witnesses } from './cache-entry.ts';
import type { ReadScope } from './followed-partitions.ts';
import type { EntryTable, Filled, Flight, KeyspaceCache } from './keyspace-cache.ts';
import type { Span } from './log-tail.ts';
import { ageMs, momentOf, type Moment } from './moment.ts';
import { costs, rowBytes } from './payoff.ts';

/** The ways in which a read may reuse an earlier result. */
export interface Reuse {
  /** If true, the read may return a result that a poll of its witnesses has confirmed. */
  readonly validates: boolean;
  /** Set for a staleness bound. The read may return a result of this age, and its own is kept for others. */
  readonly maxAgeMs?: number | undefined;
  readonly horizon?: ReadHorizon | undefined;
}

interface LookupDeps extends Pick<Deps, 'clock' | 'metrics'> {
  readonly cluster: Pick<Cluster, 'topology'>;
  readonly budget: ByteBudget;
  readonly datesByEnd: boolean;
}

interface LookupRequest {
  readonly cache: KeyspaceCache;
  readonly kind: 'key' | 'page';
  readonly plan: Plan;
  readonly reuse: Reuse;
}

/** A read that fills the cache. */
export interface FillRequest<T, R> {
  /** The names under which other requests may share the read. */
  readonly sharedAs: readonly string[];
  readonly scope: ReadScope;
  /** Set if the read only completes this entry. */
  readonly completes?: CacheEntry | undefined;
  readonly read: () => Promise<R>;
  readonly resultsOf: (result: R) => readonly Filled<T>[];
}

type LookupResult = 'hit' | 'validated' | 'shared' | 'miss' | 'declined';

/** One read's view of the cache. Entries hold a `T`, and the reads that fill them return an `R`. */
export class CacheLookup<T, R> {
  readonly cache: KeyspaceCache;
  readonly table: EntryTable<T, R>;
  /** The position in the write log up to which a confirmed entry reflects this process's writes. */
  readonly confirmedPosition: number;
  readonly #deps: LookupDeps;
  readonly #request: LookupRequest;
  readonly #start: Moment;
  /** A validated result must include everything that was acknowledged before this time. */
  readonly #sinceMs: number;
  /** The spans whose poll this read has waited for. */
  readonly #polled: Span[] = [];
  #witnessCount = 0;
  readonly #receipts = new Map<Witnesses | Moment, Receipt>();

  constructor(deps: LookupDeps, request: LookupRequest) {
    const { cache, kind, plan, reuse } = request;
    this.#deps = deps;
    this.#request = request;
    this.cache = cache;
    this.table = cache.table(kind, quorumName(plan));
    this.#start = { monotonicMs: plan.startMs, wallMs: deps.clock.nowMs() };
    this.#sinceMs = reuse.horizon?.sinceMs ?? plan.startMs;
    this.confirmedPosition = cache.writes.latestMs <= this.#sinceMs ? cache.writes.position : 0;
  }

  get isBounded(): boolean {
    return this.#request.reuse.maxAgeMs !== undefined;
  }

  count(result: LookupResult, n = 1): void {
    if (n > 0) this.#deps.metrics.readCacheLookups.inc({ kind: this.#request.kind, result }, n);
  }

  /** Reports whether the entry meets the staleness bound without a poll. It does not consider local writes. */
  isWithinBound(entry: CacheEntry): boolean {
    if (!this.isBounded) return false;
    return this.#isRecent(entry.currentAt) && this.#start.wallMs < entry.expiresAtMs;
  }

  /** Reports whether polls of the entry's witnesses could confirm it in time. */
  canValidate(entry: CacheEntry): boolean {
    const { plan, reuse } = this.#request;
    this.cache.followTopology();
    if (!reuse.validates || !entry.witnesses || !entry.isYoung(plan.startMs)) return false;
    const leftMs = plan.deadlineMs - plan.startMs;
    return (
      this.#start.wallMs < entry.expiresAtMs &&
      entry.witnesses.spans.every(
        (span) => span.tail.isOpen(span) && span.tail.isResponsive(leftMs),
      )
    );
  }

  /** Reports whether to poll for these entries, although other keys of their batch must be read anyway. */
  isWorthPolling(entries: readonly CacheEntry[]): boolean {
    if (this.isBounded || !this.cache.payoff.isLow) return true;
    const saved = entries.reduce((sum, { bytes }) => sum + bytes, 0) / rowBytes;
    return saved >= costs.call * this.#request.plan.need;
  }

  /**
   * Polls the entries' witnesses, and leaves half of the remaining time for an ordinary read. Returns undefined if their
   * latest polls are recent enough. Never rejects.
   */
  poll(entries: readonly CacheEntry[]): Promise<unknown> | undefined {
    const all = new Set<Witnesses>();
    for (const { witnesses } of entries) if (witnesses) all.add(witnesses);
    const spans = new Set<Span>();
    for (const witnesses of all) for (const span of witnesses.spans) spans.add(span);
    this.#witnessCount = spans.size;
    const polls: Promise<unknown>[] = [];
    for (const span of spans) {
      span.tail.neededMs = this.#start.monotonicMs;
      if (this.#isChecked(span)) continue;
      const confirming = span.tail.confirm(this.#sinceMs, this.cache.payoff);
      polls.push(confirming.then((isConfirmed) => isConfirmed && this.#polled.push(span)));
    }
    if (polls.length === 0) return undefined;
    if (this.#request.reuse.horizon)
      for (const { receipt } of all) this.cache.logs.pollAhead(receipt, this.#sinceMs);
    const { clock } = this.#deps;
    const leftMs = this.#request.plan.deadlineMs - clock.monotonicMs();
    return withTimeout(clock, Promise.all(polls), leftMs / 2);
  }

  /** Returns the entry's witnesses if their polls have confirmed it, apart from its `changedRows`. */
  confirmed(entry: CacheEntry): Witnesses | undefined {
    this.cache.followTopology();
    const { witnesses, received, expiresAtMs } = entry;
    const nowMs = this.#deps.clock.nowMs();
    // If the clock has been set back, rows that had expired may be live again.
    if (nowMs < received.wallMs || nowMs >= expiresAtMs) return undefined;
    const isConfirmed = (span: Span): boolean =>
      span.tail.isOpen(span) && this.#isChecked(span) && entry.isYoung(span.checked.monotonicMs);
    return witnesses?.spans.every(isConfirmed) ? witnesses : undefined;
  }

  use(entry: CacheEntry): void {
    this.#deps.budget.touch(entry, this.#start.monotonicMs);
    this.#deps.budget.countRead(entry.hash);
    entry.isWasted = false;
    if (this.isBounded) entry.isBounded = true;
  }

  /** Records that a confirmed entry is served, and returns its receipt. */
  serveValidated(entry: CacheEntry, witnesses: Witnesses): Receipt {
    this.use(entry);
    this.cache.payoff.add(entry.bytes / rowBytes);
    const { horizon } = this.#request.reuse;
    if (horizon) horizon.sinceMs = Math.max(horizon.sinceMs, entry.received.monotonicMs);
    let receipt = this.#receipts.get(witnesses);
    if (!receipt) this.#receipts.set(witnesses, (receipt = this.#validatedReceipt(witnesses)));
    return receipt;
  }

  /** Records that an entry is served within the staleness bound, and returns its receipt. */
  serveBounded(entry: CacheEntry, placement: Placement): Receipt {
    this.use(entry);
    return this.#boundedReceipt(entry.currentAt, placement);
  }

  /** Ends a lookup. If it has read no rows, its polls took the place of other calls. */
  finish(hasRead = true): void {
    if (!hasRead) this.cache.payoff.add(costs.call * this.#witnessCount);
    this.cache.touch();
  }

  /** Returns the read in flight under this name, if it began late enough for this one. */
  flight(name: string): Flight<R> | undefined {
    const flight = this.table.flights.get(name);
    if (!flight) return undefined;
    const isCurrent = this.#request.reuse.validates && flight.start.monotonicMs > this.#sinceMs;
    return isCurrent || this.#isRecent(flight.start) ? flight : undefined;
  }

  /** Returns undefined if the shared read failed, which may be due to its own deadline. */
  async join(flight: Flight<R>): Promise<R | undefined> {
    const { plan } = this.#request;
    const ending = flight.result.then(
      (result) => ({ result }),
      () => ({ result: undefined }),
    );
    const ended = await withDeadline(this.#deps.clock, ending, plan.deadlineMs);
    this.#advanceHorizon();
    if (ended) return ended.result;
    throw new StoreError(
      'READ_TIMEOUT',
      `Read from keyspace "${this.cache.keyspace.name}" timed out while it waited for an identical read in flight.`,
      { required: plan.need, received: 0, perReplica: [] },
    );
  }

  /** Returns the receipt for a result that another request has read. */
  sharedReceipt({ start }: Flight<R>, receipt: Receipt): Receipt {
    if (this.#isRecent(start)) return this.#boundedReceipt(start, receipt);
    return { ...receipt, elapsedMs: this.#elapsedMs() };
  }

  /** Counts a read of each name, and returns those whose results are worth keeping. An outdated entry keeps its place. */
  admit(names: readonly string[]): readonly string[] {
    const { budget } = this.#deps;
    const { table } = this;
    const needed = budget.readsToEnter(table.tenant, table.expectedBytes);
    return names.filter((name) => {
      const hash = table.hashOf(name);
      budget.countRead(hash);
      return budget.recentReads(hash) >= needed || table.entries.has(name);
    });
  }

  /** Waits for a read whose results are not kept. */
  async bypass<V>(reading: Promise<V>): Promise<V> {
    this.cache.touch();
    try {
      return await reading;
    } finally {
      this.#advanceHorizon();
    }
  }

  async fill({ sharedAs, scope, completes, read, resultsOf }: FillRequest<T, R>): Promise<R> {
    const { cache, table } = this;
    const origin = this.#originOf(completes);
    const { validates } = this.#request.reuse;
    const result = cache.fill({ table, origin, scope, validates, read, resultsOf });
    const flight = { start: origin.start, logPosition: origin.logPosition, result };
    for (const name of sharedAs) table.flights.set(name, flight);
    try {
      return await result;
    } finally {
      for (const name of sharedAs)
        if (table.flights.get(name) === flight) table.flights.delete(name);
      this.#advanceHorizon();
    }
  }

  #originOf(completes: CacheEntry | undefined): EntryOrigin {
    const { clock, datesByEnd } = this.#deps;
    const { isBounded } = this;
    if (completes) {
      const { checkedAt: start, sentMs } = completes;
      const logPosition = Math.max(completes.logPosition, this.confirmedPosition);
      return { start, sentMs, logPosition, isBounded };
    }
    const start = momentOf(clock);
    const logPosition = this.cache.writes.position;
    const origin = { start, sentMs: start.monotonicMs, logPosition, isBounded };
    return datesByEnd
      ? Object.defineProperty(origin, 'start', { get: () => momentOf(clock) })
      : origin;
  }

  #isRecent(moment: Moment): boolean {
    const { maxAgeMs = 0 } = this.#request.reuse;
    return maxAgeMs > 0 && ageMs(moment, this.#start) <= maxAgeMs;
  }

  #isChecked(span: Span): boolean {
    return span.checked.monotonicMs > this.#sinceMs || this.#polled.includes(span);
  }

  #advanceHorizon(): void {
    const { horizon } = this.#request.reuse;
    if (horizon) horizon.sinceMs = this.#deps.clock.monotonicMs();
  }

  #validatedReceipt({ spans, receipt }: Witnesses): Receipt {
    const replicas = receipt.replicas.map((outcome) => {
      const span = spans.find(({ tail }) => tail.replica.id === outcome.replica);
      return span ? { ...outcome, elapsedMs: roundedMs(span.pollMs) } : outcome;
    });
    const { epoch } = this.#deps.cluster.topology;
    return { ...receipt, replicas, epoch, elapsedMs: this.#elapsedMs() };
  }

  /** Returns the receipt of a result that no replica was asked for. */
  #boundedReceipt(currentAt: Moment, { replicationFactor, epoch }: Placement): Receipt {
    const receipt = this.#receipts.get(currentAt) ?? {
      replicationFactor,
      epoch,
      required: 0,
      answered: 0,
      stale: 0,
      repaired: 0,
      hinted: 0,
      replicas: [],
      stalenessMs: Math.ceil(ageMs(currentAt, this.#start)),
      elapsedMs: this.#elapsedMs(),
    };
    this.#receipts.set(currentAt, receipt);
    return receipt;
  }

  #elapsedMs(): number {
    return roundedMs(this.#deps.clock.monotonicMs() - this.#start.monotonicMs);
  }
}

type Placement = Pick<Receipt, 'replicationFactor' | 'epoch'>;

/** Names the quorum that a plan reads. A result serves only requests that would read the same quorum. */
function quorumName({ need, scope, staysLocal, writeBack }: Plan): string {
  return `${need}${scope ?? ''}${staysLocal ? '' : '+'}${writeBack ? 'w' : ''}`;
}
