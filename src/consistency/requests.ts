import type { Deps } from '../coordinator/deps.ts';
import type { Receipt } from '../coordinator/receipt.ts';
import { inTime } from '../coordinator/where-it-lies.ts';
import { StoreError } from '../errors.ts';
import { checkWriteOptions } from './arguments.ts';
import type { Directory } from './keyspaces/directory.ts';
import type { Path } from './levels.ts';
import { grant, timesOf, type TimeoutRules } from './request-plan.ts';
import { afterStamps, afterUnlistedWrite, termsFor, type RequestScope } from './request-scope.ts';
import type { SessionKeeper } from './sessions/session-keeper.ts';
import type { Session } from './sessions/session.ts';
import type { Caller, ConsistencyOptions, Entry, KeyRef, WriteOptions } from './store.ts';

export interface RequestsDeps {
  readonly coordinator: Deps;
  readonly directory: Directory;
  readonly timeouts: TimeoutRules;
  readonly keeper: SessionKeeper;
}

/** How every request begins, and with which session it ends. */
export class Requests {
  readonly #deps: RequestsDeps;
  readonly #keeper: SessionKeeper;

  constructor(deps: RequestsDeps) {
    this.#deps = deps;
    this.#keeper = deps.keeper;
  }

  /** `keys`: those that its session will list, if they are not too much; of one read, none. */
  async begin(
    caller: Caller,
    name: string,
    { asked, path, keys = [] }: { asked: ConsistencyOptions; path: Path; keys?: readonly string[] },
  ): Promise<RequestScope> {
    const { directory, timeouts, coordinator } = this.#deps;
    // Its time runs from here, not from when the directory has answered.
    const written = path === 'write' && keys.length > 1 ? keys.length : 0;
    const times = timesOf(asked, coordinator.clock, timeouts, written);
    // After a suspend or a clock step, the time is measured again before it is used.
    const resync = coordinator.clock.resync?.();
    if (resync) await awaitClock(coordinator, resync, times.deadlineMs);
    const keyspace =
      directory.fresh(caller.tenant, name) ??
      (await directory.require(caller.tenant, name, times.deadlineMs));
    const carriesSession = asked.session !== undefined;
    const asks = { path, keys, carriesSession };
    const terms = termsFor(keyspace, grant(keyspace, asked, { path, times }), asks);
    const { granted, isListed, isUnlistedOnQuorum, room } = terms;
    const opening = { plan: granted.plan, room };
    const opened = this.#keeper.open(caller.tenant, asked.session, opening);
    const session = opened instanceof Promise ? await opened : opened;
    coordinator.hybridClock.observe(session.stampUs);
    return { caller, keyspace, granted, session, isListed, isUnlistedOnQuorum };
  }

  beginWrite(
    caller: Caller,
    what: KeyRef & WriteOptions,
    asked: ConsistencyOptions,
  ): Promise<RequestScope> {
    checkWriteOptions(what);
    return this.begin(caller, what.keyspace, { asked, path: 'write', keys: [what.key] });
  }

  /** A read may have inherited more than a token holds. `shown`: the one entry of its answer. */
  bounded(begun: RequestScope, session: Session, shown?: Entry): Session | Promise<Session> {
    const clock = this.#deps.coordinator.hybridClock;
    const after = afterStamps(begun, session, { clock, shown });
    return this.#keeper.bounded(begun.caller.tenant, after, begun.granted);
  }

  afterWrite(
    begun: RequestScope,
    session: Session,
    written: { entry: Entry; writeId: string; receipt: Receipt },
  ): Session {
    const clock = this.#deps.coordinator.hybridClock;
    const before = afterStamps(begun, session, { clock, shown: written.entry });
    if (begun.isListed)
      return this.#keeper.afterWrite(before, written.entry, { ...begun.granted, ...written });
    const { writeId, entry } = written;
    const told = { key: entry.key, writeId, versions: entry.cell.siblings };
    return afterUnlistedWrite({ ...begun, session: before }, told);
  }

  /** Adds the token of what was seen; signed only when it is read. */
  answer<T extends object>(
    { caller }: RequestScope,
    session: Session,
    answer: T,
  ): T & { session: string } {
    return Object.assign(this.#keeper.leaving(caller.tenant, session), answer);
  }
}

async function awaitClock({ clock }: Deps, measured: Promise<void>, deadlineMs: number) {
  if (
    await inTime(
      clock,
      measured.then(() => true),
      deadlineMs,
    )
  )
    return;
  throw new StoreError(
    'QUORUM_UNAVAILABLE',
    "The gateway's clock has jumped, and the replicas' clocks could not be read before the timeout. Try again.",
  );
}
