import { keyAfter } from '../../placement/key-bounds.ts';
import { compareKeys } from '../../placement/key-order.ts';
import { bucketOf, type Bucketing } from '../../replica/buckets.ts';
import { InFlightLimitError } from '../../replica/replica.ts';
import { type CountRequest, type RowCounts, type Tally } from '../../replica/row-counter.ts';
import { createAttempt, outcomeOf, type Attempt } from '../attempt.ts';
import type { Deps } from '../deps.ts';
import { sortByHealth } from '../health-order.ts';
import { hedgeLimits } from '../hedging.ts';
import type { Plan, Target } from '../plan.ts';
import type { PageBasis } from '../range/page-basis.ts';
import type { PlacedRange } from '../range/placed-range.ts';
import { RangeQuorum } from '../range/range-quorum.ts';
import {
  checkRangeCapacity,
  rangeError,
  rangeReceipt,
  type ReportedSource,
} from '../range/range-report.ts';
import type { Receipt } from '../receipt.ts';
import { remainingGroups } from '../region-quorum.ts';
import { scatter } from '../scatter.ts';
import { retryOnStaleTopology } from '../topology-retry.ts';
import { traced } from '../traced.ts';
import { compareCounts, type Comparison } from './compare-counts.ts';

export type SegmentQuery = Pick<
  CountRequest,
  'limit' | 'merges' | 'except' | 'terms' | 'maxEntries'
>;

/** The count of the first keys of a range. If it `isPartial`, it is only a lower bound. */
export interface Segment extends Omit<RowCounts, 'tallies' | 'others'> {
  readonly count: number;
  /** By encoded value. */
  readonly groups: ReadonlyMap<string, number>;
  /** The keys that may match, and are not counted. The caller must read them. */
  readonly undecided: readonly string[];
  readonly receipt: Receipt;
  /** Undefined if the replicas differed. */
  readonly basis: PageBasis | undefined;
}

/** Several times what a replica takes for a row. A call is hedged that much later than a page. */
const hedgeMsPerRow = 0.1;
/** If more rows are disputed, a replica is probably far behind, and asking another is cheaper than reading them. */
const farBehind = { rows: 200, share: 1 / 4 };
const bucketsPerSegment = 64;
const shortSegment = 1_000;

/**
 * Counts about `limit` keys of a range. Each key is decided by one statement on each replica of a quorum, or else left
 * to the caller, so a write can neither hide it nor have it counted twice. Rejects like `find`.
 */
export function countSegment(
  deps: Deps,
  placed: PlacedRange,
  query: SegmentQuery,
  plan: Plan,
): Promise<Segment> {
  return traced(deps, { name: 'count', plan }, () =>
    retryOnStaleTopology(deps.clock, { placed, plan }, (current) =>
      new SegmentCount(deps, new RangeQuorum(current, plan), query, plan).run(),
    ),
  );
}

type Replies = Map<string, RowCounts>;

class SegmentCount {
  readonly #deps: Deps;
  readonly #quorum: RangeQuorum;
  readonly #plan: Plan;
  readonly #hedgeMs: number;
  /** The latest call to each replica. */
  readonly #attempts = new Map<Target, Attempt<RowCounts>>();
  #request: CountRequest;
  #stoppedAt: string | undefined;

  constructor(deps: Deps, quorum: RangeQuorum, query: SegmentQuery, plan: Plan) {
    const { tenant, storageName, epoch, from, to } = quorum.placed;
    this.#deps = deps;
    this.#quorum = quorum;
    this.#plan = plan;
    this.#hedgeMs = hedgeLimits.silenceMs + hedgeMsPerRow * query.limit;
    this.#request = {
      ...query,
      ...{ tenant, storageName, epoch, from, to, nowMs: deps.clock.nowMs() },
      needsDependencies: plan.writeBack,
      bucketing: bucketingOf(quorum.placed, query),
    };
  }

  async run(): Promise<Segment> {
    checkRangeCapacity(this.#quorum);
    const byBucket = (key: string): number => bucketOf(this.#request.bucketing, key);
    const conditionsOf = (key: string) => this.#quorum.conditionsOf(key);
    const replies: Replies = new Map();
    await this.#findEnd(replies);
    for (;;) {
      await this.#askQuorum(this.#request, replies);
      if (!isPartial(replies) && this.#shorten(replies)) continue;
      let buckets = compareCounts(replies, byBucket, conditionsOf);
      if (!isPartial(replies) && isFarBehind(buckets)) {
        await this.#askSpares(replies);
        buckets = compareCounts(replies, byBucket, conditionsOf);
      }
      if (buckets.disputed.size === 0 || isPartial(replies)) return this.#finish(replies, buckets);
      const lists: Replies = new Map();
      const listing = { ...this.#request, listedBuckets: [...buckets.disputed.keys()] };
      await this.#askQuorum(listing, lists);
      const end = this.#stoppedAt;
      if (!isPartial(lists)) this.#shorten(lists);
      if (end === this.#stoppedAt)
        return this.#finish(
          [...replies, ...lists],
          buckets,
          compareCounts(lists, (key) => key, conditionsOf),
        );
      replies.clear();
    }
  }

  /** Replicas with different keys would each stop elsewhere, so one goes ahead. A short segment saves that round trip. */
  async #findEnd(replies: Replies): Promise<void> {
    const { limit, from = '' } = this.#request;
    if (limit <= shortSegment || this.#quorum.placed.groups.length <= 1) return;
    const replicas = this.#quorum.conditionsOf(from).flatMap((condition) => condition.replicas);
    await this.#askQuorum(this.#request, replies, [{ region: undefined, replicas, need: 1 }]);
    if (!isPartial(replies)) this.#shorten(replies);
  }

  /**
   * Ends the segment where the first replica has stopped, and drops the responses that go further. Returns whether
   * there were any. The limit grows, so that new keys do not move the end again.
   */
  #shorten(replies: Replies): boolean {
    const [end] = [...replies.values()]
      .flatMap(({ stoppedAt }) => stoppedAt ?? [])
      .sort(compareKeys);
    if (end === undefined || end === this.#stoppedAt) return false;
    this.#stoppedAt = end;
    this.#request = { ...this.#request, to: keyAfter(end), limit: 2 * this.#request.limit };
    const { size } = replies;
    for (const [id, { stoppedAt }] of replies) if (stoppedAt !== end) replies.delete(id);
    return replies.size < size;
  }

  /** Adds responses until every key has those of a quorum. */
  async #askQuorum(
    request: CountRequest,
    replies: Replies,
    conditions = this.#quorum.conditions,
  ): Promise<void> {
    const { clock, hedging, metrics } = this.#deps;
    const { deadlineMs } = this.#plan;
    const rankOf = (target: Target): number => {
      const status = this.#attempts.get(target)?.status;
      return status === undefined ? 1 : status === 'OK' ? 0 : 2;
    };
    const targets = sortByHealth(this.#quorum.placed.targets, 'read').toSorted(
      (a, b) => rankOf(a) - rankOf(b),
    );
    const groups = remainingGroups(conditions, [...replies.keys()]);
    const round = await scatter(
      targets.filter(({ replica }) => !replies.has(replica.id)),
      {
        clock,
        plan: { need: 0, groups, deadlineMs },
        initialCalls: 0,
        call: ({ replica }) => replica.countRows(request, { deadlineMs }),
        hedge: {
          delayMs: (target) => hedging.delayMs(target, 'read') + this.#hedgeMs,
          allows: () => true,
        },
      },
    );
    this.#record(round.attempts);
    for (const { target, reply } of round.replies) if (reply) replies.set(target.replica.id, reply);
    const { verdict } = round;
    metrics.quorums.inc({ kind: request.listedBuckets ? 'count_keys' : 'count', verdict });
    if (verdict !== 'met') throw rangeError(this.#quorum, { sources: this.#sources([]), verdict });
  }

  /** Adds the responses of the healthy replicas that have not been asked, as far as they come soon. */
  async #askSpares(replies: Replies): Promise<void> {
    const { clock, metrics } = this.#deps;
    const { deadlineMs } = this.#plan;
    const spares = this.#quorum.placed.targets.filter(
      (target) => target.replica.state === 'UP' && !this.#attempts.has(target),
    );
    if (spares.length === 0) return;
    const nowMs = clock.monotonicMs();
    const waitMs = Math.min(2 * this.#hedgeMs, (deadlineMs - nowMs) / 3);
    const round = await scatter(spares, {
      clock,
      plan: { need: spares.length, deadlineMs: nowMs + waitMs },
      initialCalls: spares.length,
      call: ({ replica }) => replica.countRows(this.#request, { deadlineMs }),
    });
    metrics.quorums.inc({ kind: 'count_spares', verdict: round.verdict });
    this.#record(round.attempts);
    for (const { target, reply } of round.replies)
      if (reply && !reply.isPartial && reply.stoppedAt === undefined)
        replies.set(target.replica.id, reply);
  }

  #record(attempts: readonly Attempt<RowCounts>[]): void {
    for (const attempt of attempts)
      if (attempt.status !== 'NOT_ASKED') this.#attempts.set(attempt.target, attempt);
  }

  #sources(used: readonly string[]): readonly ReportedSource[] {
    return this.#quorum.placed.targets.map((target) => {
      const attempt = this.#attempts.get(target) ?? createAttempt(target);
      const { status, error } = attempt;
      return {
        id: target.replica.id,
        state: error ? 'FAILED' : status === 'OK' ? 'READY' : 'IDLE',
        error,
        wasOverloaded: error instanceof InFlightLimitError,
        hasResponded: used.includes(target.replica.id),
        hasDigestOnly: false,
        outcome: (ifPending) => outcomeOf(attempt, status === 'PENDING' ? ifPending : status),
      };
    });
  }

  #finish(
    responses: Iterable<[string, RowCounts]>,
    buckets: Comparison<number>,
    keys?: Comparison<string>,
  ): Segment {
    const replies = Array.from(responses, ([, reply]) => reply);
    const replicas = [...new Map(responses).keys()];
    const tallies = [...buckets.agreed, ...(keys?.agreed ?? [])];
    const outvoted = new Set([...buckets.outvoted, ...(keys?.outvoted ?? [])]);
    const [stale, nowMs] = [new Set<string>(), this.#deps.clock.monotonicMs()];
    const sources = this.#sources(replicas.filter((id) => !outvoted.has(id)));
    const receipt = rangeReceipt(this.#quorum, this.#plan, {
      sources,
      stale,
      repaired: stale,
      nowMs,
    });
    // A row without a token is listed whatever its bucket.
    const listed = [...(keys?.others ?? []), ...(keys?.disputed.keys() ?? [])].filter((key) =>
      buckets.disputed.has(bucketOf(this.#request.bucketing, key)),
    );
    const isUnanimous = buckets.disputed.size === 0 && outvoted.size === 0;
    const next = isPartial(responses) ? undefined : this.#stoppedAt;
    return {
      count: sum(tallies.map(({ count }) => count)),
      groups: addGroups(tallies),
      undecided: [...buckets.others, ...listed],
      listedKeys: replies.every(({ listedKeys }) => listedKeys)
        ? [...new Set(replies.flatMap(({ listedKeys = [] }) => listedKeys))]
        : undefined,
      stoppedAt: this.#stoppedAt,
      isPartial: isPartial(responses),
      expiresAtMs: Math.min(...replies.map(({ expiresAtMs }) => expiresAtMs)),
      bytes: Math.max(0, ...replies.map(({ bytes }) => bytes)),
      // Every key had a quorum, even if each replica was outvoted on some other key.
      receipt: {
        ...receipt,
        answered: Math.max(receipt.answered, Math.min(receipt.required, replicas.length)),
      },
      basis: isUnanimous ? { replicas, others: [], next } : undefined,
    };
  }
}

/** Returns buckets whose keys have the same primaries. Small or grouped counts use as few as possible. */
function bucketingOf(
  { placement, groups, regions = [] }: PlacedRange,
  { limit, terms }: SegmentQuery,
): Bucketing {
  const isGrouped = terms?.ranges[0]?.groupAfter !== undefined;
  const arcs = isGrouped || limit <= shortSegment ? 1 : bucketsPerSegment;
  if (groups.length <= 1 && regions.length <= 1) return { arcs };
  const { partitioner, partitions, splitKeys = placement.hashedSplitKeys ?? [] } = placement;
  if (partitioner === 'MODULO_HASH') return { divisor: partitions };
  return { splitKeys, arcsPerRange: partitions / (splitKeys.length + 1) };
}

function isPartial(replies: Iterable<[string, RowCounts]>): boolean {
  return [...replies].some(([, reply]) => reply.isPartial);
}

function isFarBehind({ agreed, disputed }: Comparison<number>): boolean {
  const rows = sum([...disputed.values()]);
  return rows > Math.max(farBehind.rows, farBehind.share * sum(agreed.map(({ count }) => count)));
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, one) => total + one, 0);
}

function addGroups(tallies: readonly Tally[]): ReadonlyMap<string, number> {
  const totals = new Map<string, number>();
  for (const { groups = {} } of tallies)
    for (const [value, count] of Object.entries(groups))
      totals.set(value, count + (totals.get(value) ?? 0));
  return totals;
}
