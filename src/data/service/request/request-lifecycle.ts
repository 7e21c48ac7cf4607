import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { Receipt } from '../../../replication/coordinator/receipt.ts';
import { StoreError } from '../../../base/errors.ts';
import { withDeadline } from '../../../base/runtime/deadline.ts';
import { checkWriteOptions } from './validation.ts';
import type { Directory } from '../../metadata/keyspaces/directory.ts';
import { mayHaveModel } from '../../metadata/keyspaces/model-guards.ts';
import type { RequestPath } from '../../metadata/levels.ts';
import {
  abandonedError,
  resolveBoundedLevel,
  resolveLevel,
  requestTimes,
  type RequestTimes,
  type TimeoutRules,
} from './request-plan.ts';
import {
  withLatestStamp,
  afterUnlistedWrite,
  planSessionTracking,
  type RequestScope,
  type SessionTracking,
  type TrackedRequest,
} from './request-scope.ts';
import type { SessionManager } from '../sessions/session-manager.ts';
import { fitsInToken } from '../sessions/session-size.ts';
import { markPartial, withStamp, type Session } from '../sessions/session.ts';
import type { FeedFlags, KeyReadFlags, LookupFlags, WriteFlags } from '../request-flags.ts';
import type { Call, Caller, ClientReceipt, Entry, KeyRef, WriteOptions } from '../store.ts';

export interface RequestLifecycleDeps {
  readonly coordinator: Deps;
  readonly directory: Directory;
  readonly timeouts: TimeoutRules;
  readonly sessions: SessionManager;
}

interface RequestStart
  extends Omit<KeyReadFlags, 'omitValues'>, LookupFlags, FeedFlags, WriteFlags {
  readonly path: RequestPath;
  /** The keys to reserve token space for. A single read passes none. */
  readonly keys?: readonly string[];
  /** Set if the request's timeout is already running. */
  readonly times?: RequestTimes;
  /** Set for the reads that may use the cache. All other requests ignore a staleness bound. */
  readonly mayBeStale?: boolean;
}

interface OpenSession {
  readonly session: Session;
  readonly tracking: SessionTracking;
}

/**
 * The steps that all requests share: resolving the keyspace, level and session at the start, and producing the session
 * token at the end.
 */
export class RequestLifecycle {
  readonly #deps: RequestLifecycleDeps;
  readonly #sessions: SessionManager;

  constructor(deps: RequestLifecycleDeps) {
    this.#deps = deps;
    this.#sessions = deps.sessions;
  }

  async start(call: Call, name: string, start: RequestStart): Promise<RequestScope> {
    const { caller, options, checkReferences, onWriteId, unusedKeys } = call;
    const { path, keys = [], isLookup, finishesIntents } = start;
    const { directory, timeouts, coordinator } = this.#deps;
    if (call.isAbandoned?.()) throw abandonedError();
    // Start the timeout first, so that it includes the directory lookup.
    const itemCount = path === 'write' && keys.length > 1 ? keys.length : 0;
    const times = start.times ?? requestTimes(call, coordinator.clock, timeouts, itemCount);
    // After a suspend or a clock step, wait until the clock has been resynchronized with the replicas.
    const resync = coordinator.clock.resync?.();
    if (resync) await awaitClock(coordinator, resync, times.deadlineMs);
    const fresh = directory.getFresh(caller.tenant, name);
    const keyspace = fresh ?? (await directory.require(caller.tenant, name, times.deadlineMs));
    if (!fresh && path === 'write' && mayHaveModel(keyspace))
      await directory.checkWritable(keyspace, times.deadlineMs);
    const context = { path, times, region: coordinator.region, isLookup, finishesIntents };
    const requested = {
      keyspace,
      resolved: start.mayBeStale
        ? resolveBoundedLevel(keyspace, call, context)
        : resolveLevel(keyspace, options, context),
    };
    const request = {
      path,
      keys,
      session: this.#sessions.verify(caller.tenant, options.session),
      carriesSession: options.session !== undefined,
      startsSession: start.startsSession,
      isUnlisted: start.isUnlisted,
      prefersUnlisted: start.prefersUnlisted,
    };
    const opened = this.#openSession(caller, requested, request);
    const { session, tracking } = opened instanceof Promise ? await opened : opened;
    const { resolved, isListed, isUnlistedOnQuorum } = tracking;
    coordinator.hybridClock.observe(session.stampUs);
    return {
      caller,
      checkReferences,
      onWriteId,
      unusedKeys,
      keyspace,
      resolved,
      session,
      isListed,
      isUnlistedOnQuorum,
    };
  }

  /** Plans how the request's keys are tracked, and makes room for them in the token. */
  #openSession(
    { tenant }: Caller,
    requested: Pick<RequestScope, 'keyspace' | 'resolved'>,
    request: TrackedRequest,
  ): OpenSession | Promise<OpenSession> {
    const { session } = request;
    const tracking = planSessionTracking(this.#sessions.quorums, requested, request);
    const fits =
      !request.carriesSession ||
      this.#sessions.excessFloors(session, tracking.reserve).length === 0;
    return fits ? { session, tracking } : this.#makeRoom(tenant, requested, { request, tracking });
  }

  async #makeRoom(
    tenant: string,
    requested: Pick<RequestScope, 'keyspace' | 'resolved'>,
    { request, tracking }: { request: TrackedRequest; tracking: SessionTracking },
  ): Promise<OpenSession> {
    const sessions = this.#sessions;
    const options = { plan: tracking.resolved.plan, reserve: tracking.reserve };
    if (!sessions.quorums.isLocal(requested.keyspace, requested.resolved.plan))
      return { session: await sessions.fitToken(tenant, request.session, options), tracking };
    const session = await sessions.fitLocally(tenant, request.session, options);
    if (sessions.excessFloors(session, tracking.reserve).length === 0) return { session, tracking };
    if (request.path === 'write') {
      // The listed versions have not reached this region. An unlisted write need not wait for them.
      const unlisted = planSessionTracking(sessions.quorums, requested, {
        ...request,
        session,
        isTokenFull: true,
      });
      const after = markPartial(session, [], unlisted.resolved.unlistedQuorum);
      if (fitsInToken(withStamp(after, Number.MAX_SAFE_INTEGER)))
        return { session, tracking: unlisted };
    }
    return { session: await sessions.fitToken(tenant, session, options), tracking };
  }

  startWrite(call: Call, args: KeyRef & WriteOptions & WriteFlags): Promise<RequestScope> {
    checkWriteOptions(args);
    const { keyspace, key, startsSession } = args;
    return this.start(call, keyspace, { path: 'write', keys: [key], startsSession });
  }

  /**
   * Shrinks the session to fit in a token, because a read may inherit many dependencies. Pass `entry` if the response
   * has exactly one.
   */
  fitSession(scope: RequestScope, session: Session, entry?: Entry): Session | Promise<Session> {
    const clock = this.#deps.coordinator.hybridClock;
    const after = withLatestStamp(scope, session, { clock, entry });
    const { plan, finishesIntents } = scope.resolved;
    if (finishesIntents || this.#sessions.excessFloors(after).length === 0) return after;
    const isLocal = this.#sessions.quorums.isLocal(scope.keyspace, plan);
    return this.#sessions.fitToken(scope.caller.tenant, after, { plan, isLocal });
  }

  afterWrite(
    scope: RequestScope,
    session: Session,
    written: { entry: Entry; writeId: string; receipt: Receipt },
  ): Session {
    const clock = this.#deps.coordinator.hybridClock;
    const before = withLatestStamp(scope, session, { clock, entry: written.entry });
    if (scope.isListed)
      return this.#sessions.afterWrite(before, written.entry, { ...scope.resolved, ...written });
    const { writeId, entry } = written;
    const unlisted = { key: entry.key, writeId, versions: entry.cell.siblings };
    return afterUnlistedWrite({ ...scope, session: before }, unlisted);
  }

  /** Adds the session token to a result, and records the request if it has a receipt. The token is signed lazily. */
  finish<T extends object>(
    scope: RequestScope,
    session: Session,
    result: T,
  ): T & { session: string } {
    const { receipt } = result as { readonly receipt?: ClientReceipt };
    if (receipt) this.record(scope, receipt);
    return Object.assign(this.#sessions.lazyToken(scope.caller.tenant, session), result);
  }

  /** Adds a successful request to the level statistics, and advances its query's horizon. */
  record({ keyspace, resolved }: RequestScope, receipt: ClientReceipt): void {
    const { metrics, clock } = this.#deps.coordinator;
    const boundedOperation = receipt.answered === 0 ? 'CACHED_READ' : 'BOUNDED_READ';
    const readOperation = resolved.bound ? boundedOperation : 'READ';
    const operation = resolved.side === 'write' ? 'WRITE' : readOperation;
    const kind = { operation, level: receipt.level } as const;
    const { horizon, reuse, plan } = resolved;
    const nowMs = clock.monotonicMs();
    metrics.levels.addRequest(keyspace, kind, plan.startMs, nowMs);
    // The cache has advanced it for a validated result, but a session may have read more since.
    if (horizon && !(receipt.validated && reuse?.horizon)) horizon.sinceMs = nowMs;
  }
}

async function awaitClock({ clock }: Deps, measured: Promise<void>, deadlineMs: number) {
  const isMeasured = measured.then(() => true);
  if (await withDeadline(clock, isMeasured, deadlineMs)) return;
  throw new StoreError(
    'QUORUM_UNAVAILABLE',
    "The gateway's clock has jumped, and the replicas' clocks could not be read before the timeout. Try again.",
  );
}
