import { LRUCache } from 'lru-cache';
import { StoreError } from '../../../base/errors.ts';
import { mapInSlices } from '../../../base/runtime/time-slices.ts';
import { roundedMs } from '../../../replication/coordinator/attempt.ts';
import {
  countSegment,
  type Segment,
} from '../../../replication/coordinator/count/count-segment.ts';
import { combineReceipts, type Receipt } from '../../../replication/coordinator/receipt.ts';
import { isWithin, keyAfter } from '../../../replication/placement/key-bounds.ts';
import { discardReads } from '../../../replication/replica/read-meter.ts';
import { countLimits } from '../../../replication/replica/row-counter.ts';
import { policies } from '../../metadata/policies.ts';
import { freshPlan } from '../cache/bound.ts';
import { readCachedPage } from '../cache/cached-pages.ts';
import { batchSizeOf } from '../read/batch-size.ts';
import type { FindDeps } from '../read/find.ts';
import { floorsWithin, sessionAfterPage } from '../read/range-page.ts';
import type { ReadOptions } from '../read/reader.ts';
import { withPageErrors } from '../read/session-errors.ts';
import { abandonedError, withLevel, type TimeoutRules } from '../request/request-plan.ts';
import type { RequestScope } from '../request/request-scope.ts';
import { withStamp, type Session } from '../sessions/session.ts';
import type { Call, CountResult, Entry, RequestArguments } from '../store.ts';
import type { Counted } from './count-api.ts';
import {
  dependenciesOf,
  firstStep,
  isGrouped,
  isMatch,
  partsOf,
  segmentLimits,
  stepAfter,
  type Part,
  type Step,
} from './count-parts.ts';
import { Limiter } from '../../../base/runtime/limiter.ts';
import { memoize } from '../../../base/runtime/memoize.ts';
import { withDeadline } from '../../../base/runtime/deadline.ts';

type CountDeps = FindDeps & { readonly timeouts: TimeoutRules };

interface OpenPart extends Part {
  readonly query: number;
  step: Step | undefined;
}

/** The keys that the segments of one round may examine together, which bounds the memory of a count. */
const keysPerRound = 100 * countLimits.shared.limit;
/** By tenant. */
const limitersOf = memoize<object, LRUCache<string, Limiter>>(
  () =>
    new LRUCache({
      max: 1_000,
      memoMethod: () => new Limiter({ maxRunning: 4, maxQueued: Infinity }),
    }),
);
const maxReadKeys = 500;
const extraMsPerKey = 0.2;
const noGroups: Segment['groups'] = new Map();

/**
 * Counts the matches of each query, which must have a range. Without `timeoutMs`, each step has the default timeout,
 * and all together the longest, which grows with the keys that are passed.
 */
export async function count(
  deps: CountDeps,
  call: Call,
  args: RequestArguments<'count'>,
): Promise<CountResult> {
  const scope = await deps.requests.start(call, args.keyspace, { path: 'range', mayBeStale: true });
  if (args.accepts?.(scope.keyspace) === false) return undefined;
  try {
    return await new Count(deps, call, scope, args).run();
  } catch (error) {
    if (error instanceof StoreError && error.code === 'INDEX_BUILDING')
      deps.onIndexBuilding(scope.keyspace);
    throw error;
  }
}

class Count {
  readonly #deps: CountDeps;
  readonly #call: Call;
  readonly #scope: RequestScope;
  readonly #args: RequestArguments<'count'>;
  readonly #totals = new Map<number, number>();
  #deadlineMs: number;
  #receipts: Receipt[] = [];
  #session: Session;

  constructor(deps: CountDeps, call: Call, scope: RequestScope, args: RequestArguments<'count'>) {
    const { startMs, deadlineMs } = scope.resolved.plan;
    this.#deps = deps;
    this.#call = call;
    this.#scope = scope;
    this.#args = args;
    this.#deadlineMs =
      call.options.timeoutMs === undefined ? startMs + deps.timeouts.requestMaxMs : deadlineMs;
    this.#session = scope.session;
  }

  async run(): Promise<CountResult> {
    const {
      requests,
      coordinator: { clock },
    } = this.#deps;
    const { keyspace, resolved } = this.#scope;
    const { queries, upTo = Infinity, areVisible } = this.#args;
    const divided = await mapInSlices(clock, queries, (query) => partsOf(keyspace, query));
    const isAlone = divided.flat().length === 1;
    let open = divided.flatMap((parts, query) =>
      parts.map((part): OpenPart => ({ ...part, query, step: firstStep(part, isAlone, upTo) })),
    );
    // A recent write to a hidden key must not change the token.
    if (areVisible && policies[keyspace.conflicts].isLww)
      this.#session = withStamp(this.#session, Math.floor(clock.nowMs() * 1_000));
    await this.#see([]);
    for (let round = 0; open.length > 0; round++) {
      await (round === 0 ? this.#advance(open) : this.#advanceInTurn(open));
      open = open.filter((part) => part.step && this.#wanted(part) > 0);
      this.#receipts = [combineReceipts(this.#receipts)];
    }
    const elapsedMs = roundedMs(clock.monotonicMs() - resolved.plan.startMs);
    const receipt = withLevel(keyspace, resolved, {
      ...combineReceipts(this.#receipts),
      elapsedMs,
    });
    return requests.finish(this.#scope, this.#session, {
      receipt,
      counted: queries.map(() => true),
    });
  }

  /** A tenant's long counts take turns, user by user, so that many of them load the replicas no more than a few. */
  async #advanceInTurn(open: readonly OpenPart[]): Promise<void> {
    const { coordinator } = this.#deps;
    const { tenant, claims } = this.#call.caller;
    const turn = Promise.withResolvers<true>();
    const advance = (): Promise<void> => {
      turn.resolve(true);
      return this.#advance(open);
    };
    const advancing = limitersOf(coordinator)
      .memo(tenant)
      .run(advance, JSON.stringify(claims?.['sub']));
    const waiting = Promise.race([turn.promise, advancing]);
    if (!(await withDeadline(coordinator.clock, waiting, this.#deadlineMs))) this.#checkTime();
    await advancing;
  }

  /** Counts a segment of each of the first parts, and then reads the keys that they left undecided. */
  async #advance(open: readonly OpenPart[]): Promise<void> {
    const { keyspace } = this.#scope;
    const options = this.#nextOptions();
    const counting: Promise<(readonly [string, OpenPart])[]>[] = [];
    let keys = 0;
    for (const part of open) {
      const maxKeys = isGrouped(part) ? segmentLimits.groupedKeys : keysPerRound;
      const step = part.step && { ...part.step, limit: Math.min(part.step.limit, maxKeys) };
      keys += Math.max(step?.limit ?? 0, countLimits.shared.limit);
      if (!step || keys > maxKeys) break;
      counting.push(
        this.#countNext(part, step, options).then((left) =>
          left.map((key) => [key, part] as const),
        ),
      );
    }
    // Many parts can leave the same key, which is read once.
    let undecided = [...Map.groupBy((await Promise.all(counting)).flat(), ([key]) => key).values()];
    const isWanted = ([, part]: readonly [string, OpenPart]) => this.#wanted(part) > 0;
    const size = Math.min(maxReadKeys, batchSizeOf(keyspace, this.#deps.coordinator));
    while ((undecided = undecided.filter((same) => same.some(isWanted))).length > 0)
      await this.#read(undecided.splice(0, size).flat());
  }

  /** Returns the keys to read. Those of the session are among them, because a quorum may lack their versions. */
  async #countNext(part: OpenPart, step: Step, options: ReadOptions): Promise<readonly string[]> {
    const { coordinator, cluster } = this.#deps;
    const { keyspace } = this.#scope;
    const { from, limit, maxEntries } = step;
    const bounds = { from, to: part.bounds.to };
    const floors =
      options.level.floor === 'none' ? [] : floorsWithin(options.session, { keyspace, bounds });
    const named = this.#args.alwaysRead?.filter((key) => isWithin(key, bounds)) ?? [];
    if (named.length > 0)
      coordinator.metrics.quorums.inc({ kind: 'count_pending', verdict: 'met' });
    const except = [...new Set([...floors.map(({ key }) => key), ...named])];
    const { merges } = policies[keyspace.conflicts];
    const query = { limit, maxEntries, terms: part.terms, merges, except };
    const variant = JSON.stringify(query);
    // The cache keeps a segment as a page without rows.
    const reading = readCachedPage(this.#deps, {
      ...{ keyspace, bounds, limit, variant, reverse: false, keepsPlace: () => false },
      readOptions: options,
      async read({ plan }) {
        const found = await countSegment(
          coordinator,
          cluster.placeRange(keyspace, bounds),
          query,
          plan,
        );
        const texts = [
          variant,
          ...(found.listedKeys ?? []),
          ...found.undecided,
          ...found.groups.keys(),
        ];
        const extraBytes = texts.reduce((sum, { length }) => sum + 100 + 2 * length, 0);
        return {
          ...found,
          rows: [],
          more: false,
          extraBytes,
          dependencies: dependenciesOf(part, found),
        };
      },
    });
    const segment = await withPageErrors(options, reading);
    const { count: plain, groups, isPartial, stoppedAt } = segment;
    this.#receipts.push(segment.receipt);
    if (stoppedAt !== undefined && this.#call.options.timeoutMs === undefined)
      this.#deadlineMs += extraMsPerKey * limit;
    if (!isPartial || plain >= this.#wanted(part))
      this.#add(part, { count: plain, groups, entries: [] });
    part.step = stepAfter(step, segment, this.#wanted(part));
    if (!isWithin(part.step?.from ?? '', part.bounds)) part.step = undefined;
    const passed = { to: stoppedAt && keyAfter(stoppedAt) };
    return isPartial
      ? []
      : [...segment.undecided, ...except.filter((key) => isWithin(key, passed))];
  }

  async #read(undecided: readonly (readonly [key: string, part: OpenPart])[]): Promise<void> {
    const { reader, coordinator } = this.#deps;
    const { bound, plan, ...options } = this.#nextOptions();
    const readOptions = {
      ...options,
      plan: bound ? freshPlan(plan, bound) : plan,
      reuse: undefined,
    };
    const keys = undecided.map(([key]) => key);
    const reads = await reader.readMany({ keyspace: this.#scope.keyspace, keys }, { readOptions });
    const receipt = combineReceipts(Array.from(reads.values(), (read) => read.receipt));
    this.#receipts.push(bound ? { ...receipt, stalenessMs: 0 } : receipt);
    coordinator.metrics.quorums.inc({ kind: 'count_reads', verdict: 'met' });
    const tested = await mapInSlices(coordinator.clock, undecided, ([key, part]) => {
      const entry = reads.get(key)?.entry;
      return entry && isMatch(part, entry) ? [{ entry, part }] : [];
    });
    const areVisible = await this.#args.areVisible?.(tested.flat().map(({ entry }) => entry));
    const matches = tested.flat().filter((_, at) => areVisible?.[at] ?? true);
    await mapInSlices(coordinator.clock, matches, ({ entry, part }) =>
      this.#add(part, { count: 0, groups: noGroups, entries: [entry] }),
    );
    await this.#see(matches.map(({ entry }) => entry));
    discardReads();
  }

  #add({ query }: OpenPart, counted: Counted<Entry>): void {
    this.#totals.set(
      query,
      (this.#totals.get(query) ?? 0) + counted.count + counted.entries.length,
    );
    this.#args.add(query, counted);
  }

  #wanted({ query }: OpenPart): number {
    return (this.#args.upTo ?? Infinity) - (this.#totals.get(query) ?? 0);
  }

  /** Adds the rows' dependencies to the session, as a page would. */
  async #see(rows: readonly Entry[]): Promise<void> {
    const { keyspace, resolved } = this.#scope;
    const options = { ...resolved, plan: this.#nextOptions().plan, session: this.#session };
    const session = sessionAfterPage(options, { keyspace, bounds: {}, rows });
    this.#session = await this.#deps.requests.fitSession(
      { ...this.#scope, resolved: options },
      session,
    );
  }

  #checkTime(): void {
    const { keyspace, resolved } = this.#scope;
    if (this.#call.isAbandoned?.()) throw abandonedError();
    if (this.#deps.coordinator.clock.monotonicMs() + 1 < this.#deadlineMs) return;
    const timeoutMs = Math.round(this.#deadlineMs - resolved.plan.startMs);
    const message = `The count of ${keyspace.name} did not finish within ${timeoutMs} ms. Narrow "where", pass "upTo" to "totalCount", or raise "timeoutMs".`;
    throw new StoreError('READ_TIMEOUT', message, { keyspace: keyspace.name });
  }

  /** Returns the options for a step that starts now. Throws READ_TIMEOUT if the count has no time left. */
  #nextOptions(): ReadOptions {
    const { resolved, session } = this.#scope;
    const { plan, bound } = resolved;
    this.#checkTime();
    const nowMs = this.#deps.coordinator.clock.monotonicMs();
    const deadlineMs = Math.min(
      this.#deadlineMs,
      Math.max(plan.deadlineMs, nowMs + this.#deps.timeouts.requestMs),
    );
    const fillPlan = bound && { ...bound.fillPlan, deadlineMs };
    return {
      ...resolved,
      session,
      plan: { ...plan, deadlineMs },
      bound: fillPlan && { ...bound, fillPlan },
    };
  }
}
