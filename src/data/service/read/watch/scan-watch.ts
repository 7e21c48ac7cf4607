import { crc32 } from 'node:zlib';
import { withTimeout } from '../../../../base/runtime/deadline.ts';
import type { FoundPage } from '../../../../replication/coordinator/find/find.ts';
import { sortByHealth } from '../../../../replication/coordinator/health-order.ts';
import { RangeQuorum } from '../../../../replication/coordinator/range/range-quorum.ts';
import { prefixBounds } from '../../../../replication/placement/key-bounds.ts';
import type { Keyspace } from '../../../metadata/keyspaces/keyspace.ts';
import { boundsOfTrails, Trail, type PageRange } from './trail.ts';
import { WitnessLogs, type WatchDeps } from './witness-logs.ts';
import type { Plan } from '../../../../replication/coordinator/plan.ts';
import type { Confirmations, Moment } from '../../cache/moment.ts';

/** The read of one page of an index. */
export interface WatchedPage extends PageRange {
  readonly keyspace: Keyspace;
  readonly plan: Plan;
  readonly isBounded: boolean;
  /** A time that this read and the query's later ones reflect, unless they have a staleness bound. */
  readonly sinceMs: number;
  /** The session's keys, which are placed by versions that the witnesses may lack. */
  readonly known: ReadonlyMap<string, unknown> | undefined;
  readonly read: (demands?: Demands) => Promise<ConfirmedPage>;
}

type ConfirmedPage = FoundPage & { readonly confirmations?: Confirmations | undefined };

/** Ends a store call whose query must start again. */
export class BrokenWatch extends Error {}

export interface Demands {
  /** The page must reflect this time, whatever its staleness bound. */
  readonly sinceMs?: number;
  /** The replicas that must list it. Default: any quorum. */
  readonly witnesses?: readonly string[];
}

/** A query's record of its failed watches. */
export interface Restarts {
  count: number;
  /** The replicas that failed or were slow, latest last. They are the last choice of witnesses. */
  readonly suspects: string[];
}

export const maxRestarts = 4;
const maxChangedKeys = 10_000;
/** Giving up on a witness repeats the whole scan, so this is far longer than the delay of a hedge. */
const baseWaitMs = 250;

/**
 * Finds the keys that a query may have missed, because they moved from an unread part of an index to one that had been
 * read. It has one quorum list all pages, and then asks those replicas what has changed. If that is not possible, the
 * watch is broken, and the query must start again. See docs/internals/queries.md.
 */
export class ScanWatch {
  readonly #restarts: Restarts;
  readonly #hasCrossings: boolean;
  /** Otherwise the watch expects one read of each range, which needs neither fixed witnesses nor positions. */
  readonly #isPrepared: boolean;
  readonly #trails = new Map<string, Trail>();
  readonly #sessionKeys = new Set<string>();
  /** By key prefix. */
  readonly #quorums = new Map<string, readonly string[]>();
  #ranking: readonly string[] | undefined;
  #logs: WitnessLogs | undefined;
  /** The one poll of each replica that has confirmed all pages so far. Such pages need no further check. */
  #polls: Map<string, Moment> | undefined = new Map();
  /** Set by the first read. The watch then hopes for such pages, and asks no replica for its position. */
  #allowsStale: boolean | undefined;
  #isBroken = false;

  /** With `hasCrossings`, a key can also move from one range to another. */
  constructor(restarts: Restarts, { hasCrossings = false } = {}) {
    this.#restarts = restarts;
    this.#hasCrossings = hasCrossings;
    this.#isPrepared = hasCrossings || restarts.count > 0;
  }

  /** Throws `BrokenWatch` as soon as further pages would be of no use. */
  async read(deps: WatchDeps, request: WatchedPage): Promise<FoundPage> {
    const { keyspace, bounds, read } = request;
    const sinceMs = this.#restarts.count > 0 ? undefined : request.sinceMs;
    this.#allowsStale ??= request.isBounded && this.#restarts.count === 0;
    const logs = (this.#logs ??= new WitnessLogs(deps, keyspace, sinceMs));
    const trail = this.#trailOf(request);
    const isContinued = !trail.startsWith(bounds);
    if (isContinued && !this.#canContinue(logs, trail)) this.#break();
    if (this.#isBroken) throw new BrokenWatch();
    const fixed =
      this.#isPrepared || isContinued
        ? (trail.witnesses ?? this.#quorumFor(deps, request))
        : undefined;
    const page = await (fixed ? this.#readFrom(logs, fixed, request) : read());
    trail.add(page, request, fixed);
    this.#note(page, request);
    return page;
  }

  /** Returns the keys to read again, which may be hidden from the caller. Returns undefined if the watch is broken. */
  async changedKeys(deadlineMs: number): Promise<readonly string[] | undefined> {
    if (this.#isBroken) return undefined;
    const logs = this.#logs;
    const trails = [...this.#trails.values()].filter(
      ({ isAtomic }) => this.#hasCrossings || !isAtomic,
    );
    if (!logs || trails.length === 0) return [];
    const prefixes = [...new Set(trails.map(({ keyPrefix }) => keyPrefix))];
    const logged = await this.#loggedKeys(logs, trails, deadlineMs);
    if (!logged || logs.haveKeysMoved(prefixes.map(prefixBounds))) {
      this.#break();
      return undefined;
    }
    const all = new Set([
      ...logged,
      ...trails.flatMap(({ strays }) => strays),
      ...this.#sessionKeys,
    ]);
    const keys = [...all].filter((key) => prefixes.some((prefix) => key.startsWith(prefix)));
    logs.deps.coordinator.metrics.scanChecks.inc({
      result: keys.length > 0 ? 'changed' : 'unchanged',
    });
    return keys;
  }

  async #loggedKeys(logs: WitnessLogs, trails: readonly Trail[], deadlineMs: number) {
    if (this.#polls && trails.every(({ witnesses }) => witnesses)) return [];
    if (!trails.every((trail) => canCheck(logs, trail))) return undefined;
    const part = { bounds: boundsOfTrails(trails), maxKeys: maxChangedKeys };
    const witnesses = [...new Set(trails.flatMap((trail) => trail.witnesses ?? []))];
    const waitMs = this.#maxWaitMs(logs.deps, witnesses, deadlineMs);
    const { clock } = logs.deps.coordinator;
    const polls = witnesses.map((id) => logs.changedKeys(id, part, deadlineMs));
    // If all are slow, others would be no quicker.
    if (polls.length > 1) await withTimeout(clock, Promise.race(polls), 2 * waitMs);
    const lists = await Promise.all(polls.map((poll) => withTimeout(clock, poll, waitMs)));
    this.#restarts.suspects.push(...witnesses.filter((_, at) => !lists[at]));
    return lists.every((list) => list !== undefined) ? lists.flat() : undefined;
  }

  #canContinue(logs: WitnessLogs, trail: Trail): boolean {
    return canCheck(logs, trail) || Boolean(this.#allowsStale && this.#polls && trail.witnesses);
  }

  #note({ confirmations }: ConfirmedPage, { known }: WatchedPage): void {
    for (const key of known?.keys() ?? []) this.#sessionKeys.add(key);
    const polls = this.#polls;
    if (polls && confirmations?.every(([id, poll]) => (polls.get(id) ?? poll) === poll))
      for (const [id, poll] of confirmations) polls.set(id, poll);
    else this.#polls = undefined;
  }

  #trailOf(request: WatchedPage): Trail {
    const { from, to } = request.selection.exact ?? request.selection;
    const name = `${from}\0${to}\0${request.keyPrefix}`;
    const trail = this.#trails.get(name) ?? new Trail(request);
    this.#trails.set(name, trail);
    return trail;
  }

  #break(): void {
    if (!this.#isBroken)
      this.#logs?.deps.coordinator.metrics.scanChecks.inc({ result: 'restarted' });
    this.#isBroken = true;
  }

  /** Allows twice the usual time of two calls, and leaves most of the rest for another attempt. */
  #maxWaitMs(
    { cluster, coordinator }: WatchDeps,
    witnesses: readonly string[],
    deadlineMs: number,
  ): number {
    const usualMs = Math.max(0, ...witnesses.map((id) => cluster.replica(id)?.latencyMs ?? 0));
    const leftMs = deadlineMs - coordinator.clock.monotonicMs();
    return 4 * usualMs + Math.min(baseWaitMs * 2 ** this.#restarts.count, leftMs / 4);
  }

  /** If the witnesses fail or are slow, an ordinary read shows which replicas work, or gives the request's error. */
  async #readFrom(
    logs: WitnessLogs,
    witnesses: readonly string[],
    request: WatchedPage,
  ): Promise<ConfirmedPage> {
    const { clock } = logs.deps.coordinator;
    const { plan, read } = request;
    const reading = (
      this.#allowsStale ? read({ witnesses }) : readAfterPositions(logs, witnesses, request)
    ).catch(() => undefined);
    const timely = await withTimeout(
      clock,
      reading,
      this.#maxWaitMs(logs.deps, witnesses, plan.deadlineMs),
    );
    if (timely) return timely;
    const sinceMs = clock.monotonicMs();
    const other = read({ sinceMs });
    // The witnesses may have two calls to make, so they get as much time again.
    const graced = other.then(
      () => withTimeout(clock, reading, clock.monotonicMs() - sinceMs),
      () => reading,
    );
    const late = await Promise.race([reading, graced]);
    if (late) return late;
    const { listing } = await other;
    this.#restarts.suspects.push(...witnesses.filter((id) => !listing.witnesses?.includes(id)));
    this.#break();
    throw new BrokenWatch();
  }

  /** Takes the first replicas of each condition in one ranking, so that all ranges have the same witnesses for a key. */
  #quorumFor(deps: WatchDeps, request: WatchedPage): readonly string[] {
    const { keyspace, keyPrefix, plan } = request;
    const known = this.#quorums.get(keyPrefix);
    if (known) return known;
    const ranking = (this.#ranking ??= rankReplicas(deps, request, this.#restarts));
    const placed = deps.cluster.placeScan(keyspace, prefixBounds(keyPrefix));
    const { conditions } = new RangeQuorum(placed, plan);
    const chosen = conditions.flatMap(({ replicas, need }) =>
      ranking.filter((id) => replicas.includes(id)).slice(0, need),
    );
    const quorum = [...new Set(chosen)].sort();
    this.#quorums.set(keyPrefix, quorum);
    return quorum;
  }
}

function canCheck(logs: WitnessLogs, { witnesses, mayBeStale }: Trail): boolean {
  return !mayBeStale && witnesses?.every((id) => logs.hasPosition(id)) === true;
}

/** Equal queries prefer the same replicas, and so share their cached pages. Different ones spread the load. */
function rankReplicas(
  { cluster }: WatchDeps,
  { keyspace, selection }: WatchedPage,
  { suspects }: Restarts,
) {
  const { targets } = cluster.placeScan(keyspace);
  const first = crc32(selection.from) % targets.length;
  return sortByHealth([...targets.slice(first), ...targets.slice(0, first)], 'read')
    .map(({ replica: { id, votes } }) => ({
      id,
      rank: votes ? suspects.lastIndexOf(id) : suspects.length,
    }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ id }) => id);
}

async function readAfterPositions(
  logs: WitnessLogs,
  witnesses: readonly string[],
  { plan, read }: WatchedPage,
): Promise<FoundPage | undefined> {
  const missing = witnesses.filter((id) => !logs.hasPosition(id));
  if (missing.length > 0) await Promise.all(missing.map((id) => logs.start(id, plan.deadlineMs)));
  if (!missing.every((id) => logs.hasPosition(id))) return undefined;
  return read({ sinceMs: logs.readyMs, witnesses });
}
