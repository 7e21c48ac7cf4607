import { merge, nothingSeen, type VersionVector } from '../../causality/version-vector.ts';
import { readCovering } from '../../coordinator/read/read-covering.ts';
import type { Deps } from '../../coordinator/deps.ts';
import { joinedOn, type Plan } from '../../coordinator/plan.ts';
import type { Receipt } from '../../coordinator/receipt.ts';
import type { Cluster } from '../cluster.ts';
import type { Directory } from '../keyspaces/directory.ts';
import type { Keyspace } from '../keyspaces/keyspace.ts';
import type { Level } from '../levels.ts';
import { majority } from '../../placement/quorum.ts';
import { policies } from '../policies.ts';
import type { Sealer } from '../seal.ts';
import {
  afterShown,
  dependsOnMore,
  dotsOf,
  floorOf,
  forgetOnQuorum,
  freshSession,
  isPartialOn,
  joinSessions,
  ownDependencies,
  remember,
  type Floor,
  type Session,
  type Shown,
} from './session.ts';
import { isSmall, noRoom, surplus, withOthers, type TokenSpace } from './session-size.ts';
import { openSession, sealSession } from './session-token.ts';
import type { Entry } from '../store.ts';

export interface KeeperDeps {
  readonly coordinator: Deps;
  readonly cluster: Cluster;
  readonly directory: Directory;
  readonly sealer: Sealer;
}

/**
 * Keeps what a session has seen, from one token to the next.
 *
 * The token never outgrows its bounds, and nothing is left out of it unseen: its oldest keys are
 * first brought to a quorum, and the token then
 * says that such keys exist, so that reads of keys it does not list ask a quorum too
 * (docs/design/sessions.md).
 */
export class SessionKeeper {
  readonly #deps: KeeperDeps;

  constructor(deps: KeeperDeps) {
    this.#deps = deps;
  }

  /**
   * Opens a token, with room for what is to be listed. Errors: BAD_USER_INPUT; SESSION_UNSATISFIED
   * when its oldest keys cannot be brought to a quorum.
   */
  open(
    tenant: string,
    token: string | undefined,
    { plan, room }: { plan: Plan; room: TokenSpace },
  ): Session | Promise<Session> {
    if (token === undefined) return freshSession;
    return this.bounded(tenant, openSession(this.#deps.sealer, tenant, token), { plan, room });
  }

  /** One token that says what these say. Errors: as `open`. */
  async join(tenant: string, tokens: readonly string[], timeoutMs: number): Promise<string> {
    const sessions = tokens.map((token) => openSession(this.#deps.sealer, tenant, token));
    const startMs = this.#deps.coordinator.clock.monotonicMs();
    const plan = { need: 1, writeBack: false, startMs, deadlineMs: startMs + timeoutMs };
    const all = sessions.reduce(joinSessions, freshSession);
    return this.seal(tenant, await this.bounded(tenant, all, { plan }));
  }

  seal(tenant: string, session: Session): string {
    return sealSession(this.#deps.sealer, tenant, session);
  }

  /** The token of an answer, signed only when it is read. */
  leaving(tenant: string, session: Session): { readonly session: string } {
    return new Leaving(this, tenant, session);
  }

  /** What a read of this key must reflect, at this level. */
  floor(session: Session, level: Level, at: { keyspace: Keyspace; key: string }): VersionVector {
    const floor = floorOf(session, place(at));
    if (!floor || level.floor === 'none') return nothingSeen;
    return level.floor === 'written' ? floor.written : merge(floor.written, floor.read);
  }

  /**
   * The plan of a read, for a session that may have seen more of the key than it lists: then a quorum
   * has that.
   */
  planFor(
    session: Session,
    level: Level,
    what: { at: { keyspace: Keyspace; key: string }; plan: Plan },
  ): Plan {
    const { at, plan } = what;
    if (level.floor === 'none' || !isPartialOn(session, place(at))) return plan;
    return joinedOn(plan, majority(at.keyspace.replicationFactor));
  }

  /**
   * Whether an entry shows a version whose writer had seen more than the version says: of its own key,
   * too. A session that reads one must ask a quorum what that was.
   */
  dependsOnMore(entry: Entry, level: Level, session: Session): boolean {
    return level.floor === 'all' && dependsOnMore(session, place(entry), entry.cell.siblings);
  }

  /** The session once it was shown an entry, whatever it is to remember of it. */
  knowing(session: Session, entry: Entry): Session {
    return remember(session, place(entry), { read: dotsOf(entry.cell.siblings) });
  }

  /** Whether an entry shows what the session, and what its own versions, say must be seen of it. */
  isCovered(entry: Entry, floor: VersionVector, level: Level): boolean {
    const { reflects } = policies[entry.keyspace.conflicts];
    const own =
      level.floor === 'all' ? ownDependencies(entry.cell.siblings, place(entry)) : nothingSeen;
    return reflects(entry.cell, merge(floor, own));
  }

  /** The session after a read. */
  afterRead(
    session: Session,
    entry: Entry,
    what: { level: Level; plan: Plan; receipt: Receipt },
  ): Session {
    return this.afterReads(session, [{ entry, receipt: what.receipt }], what);
  }

  /**
   * The session after several reads.
   */
  afterReads(
    session: Session,
    reads: readonly { readonly entry: Entry; readonly receipt: Receipt }[],
    { level, plan }: { level: Level; plan: Plan },
  ): Session {
    if (isForgotten(level, plan)) return session;
    const found = reads.filter(({ entry }) => entry.cell.siblings.length > 0);
    const shown = found.map(({ entry, receipt }): Shown => {
      const { siblings: versions } = entry.cell;
      const { reflects } = policies[entry.keyspace.conflicts];
      const areEverywhere = (dots: VersionVector): boolean =>
        isEverywhere(level, receipt) && reflects(entry.cell, dots);
      const isOfQuorum = receipt.required >= majority(entry.keyspace.replicationFactor);
      return { at: place(entry), versions, areEverywhere, isOfQuorum };
    });
    return shown.length === 0 ? session : afterShown(session, shown);
  }

  /** The session after a write of its own, and after it was shown what stands beside that. */
  afterWrite(
    session: Session,
    entry: Entry,
    what: { level: Level; plan: Plan; writeId: string; receipt: Receipt },
  ): Session {
    const { level, plan, writeId, receipt } = what;
    const { siblings: versions } = entry.cell;
    const own = versions.filter((version) => version.writeId === writeId);
    // Where another version has already won, to see that one is to see what became of one's own.
    const written = dotsOf(own.length > 0 ? own : versions);
    const isListed = written.size > 0 && !isEverywhere(level, receipt);
    const after = isListed ? remember(session, place(entry), { written }) : session;
    return isForgotten(level, plan) ? after : withOthers(after, { writeId, versions });
  }

  /**
   * The session within the bounds of a token: its oldest keys are brought to a quorum, and leave
   * the list.
   */
  bounded(
    tenant: string,
    session: Session,
    { plan, room = noRoom }: { plan: Plan; room?: TokenSpace },
  ): Session | Promise<Session> {
    if (isSmall(session, room)) return session;
    const leaving = surplus(session, room);
    return leaving.length === 0 ? session : this.#without(tenant, session, { plan, leaving });
  }

  async #without(
    tenant: string,
    session: Session,
    { plan, leaving }: { plan: Plan; leaving: readonly Floor[] },
  ): Promise<Session> {
    await Promise.all(leaving.map((floor) => this.#bringToQuorum(tenant, floor, plan)));
    return forgetOnQuorum(session, leaving);
  }

  async #bringToQuorum(tenant: string, floor: Floor, plan: Plan): Promise<void> {
    const { directory, cluster, coordinator } = this.#deps;
    const keyspace = await directory.filedUnder(tenant, floor.storageName, plan.deadlineMs);
    if (!keyspace) return; // dropped since: it cannot be read again
    const key = cluster.placeKey(keyspace, floor.key);
    const seen = merge(floor.written, floor.read);
    const covers = (cell: Entry['cell']): boolean => key.convergence.reflects(cell, seen);
    await readCovering(coordinator, key, {
      plan: joinedOn(plan, majority(keyspace.replicationFactor)),
      covers,
    });
  }
}

/** Of a class: an accessor that is made for each answer by itself costs more than the rest of it. */
class Leaving {
  readonly #keeper: SessionKeeper;
  readonly #tenant: string;
  readonly #seen: Session;
  #token: string | undefined;

  constructor(keeper: SessionKeeper, tenant: string, seen: Session) {
    this.#keeper = keeper;
    this.#tenant = tenant;
    this.#seen = seen;
  }

  get session(): string {
    return (this.#token ??= this.#keeper.seal(this.#tenant, this.#seen));
  }
}

function place({ keyspace, key }: { keyspace: Keyspace; key: string }): {
  storageName: string;
  key: string;
} {
  return { storageName: keyspace.storageName, key };
}

/** What is shown at ONE outside of any session level promises nothing to go back on. */
function isForgotten(level: Level, plan: Plan): boolean {
  return level.floor === 'none' && plan.need === 1;
}

/**
 * Whether all N replicas hold what this answer shows. A round of consensus does not say: replicas that
 * promised may still hold less than what a quorum of them agreed on.
 */
function isEverywhere({ route }: Level, receipt: Receipt): boolean {
  const { answered, replicationFactor, holders = replicationFactor, stale, repaired } = receipt;
  return route === 'quorum' && answered === holders && stale === repaired;
}
