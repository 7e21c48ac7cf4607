import { hash } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import { detached } from '../../../base/runtime/detached.ts';
import type { UnlistedQuorum } from '../../../replication/causality/cell.ts';
import {
  merge,
  emptyVector,
  type VersionVector,
} from '../../../replication/causality/version-vector.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { Plan } from '../../../replication/coordinator/plan.ts';
import { isGlobalQuorum, type Receipt } from '../../../replication/coordinator/receipt.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { Directory } from '../../metadata/keyspaces/directory.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { Level } from '../../metadata/levels.ts';
import { policies } from '../../metadata/policies.ts';
import type { Signer } from '../signing/signer.ts';
import {
  afterObserving,
  hasUnlistedDependencies,
  dotsOf,
  floorOf,
  emptySession,
  isPartialOn,
  joinSessions,
  markPartial,
  ownDependencies,
  quorumOf,
  quorumOfDependencies,
  recordDots,
  withStamp,
  type Floor,
  type Session,
  type ObservedKey,
} from './session.ts';
import {
  certainlyFits,
  noReserve,
  floorsToEvict,
  inheritFromSiblings,
  withRegionReserve,
  type TokenSpace,
} from './session-size.ts';
import { encodeFloor, sessionOfEntry, verifySession, signSession } from './session-token.ts';
import { bringToQuorum, evict, evictLocally, type EvictionDeps } from './eviction.ts';
import { isUntracked, SessionQuorums } from './session-quorums.ts';
import type { Entry, JoinOptions } from '../store.ts';

export interface SessionManagerDeps {
  readonly coordinator: Deps;
  readonly cluster: Cluster;
  readonly directory: Directory;
  readonly signer: Signer;
}

interface FitOptions {
  readonly plan: Plan;
  readonly reserve?: TokenSpace;
  /** If true, another region is waited for only if nothing else makes room. */
  readonly isLocal?: boolean;
}

const maxRememberedChars = 512;

/**
 * Tracks what a session has seen from one token to the next.
 *
 * To keep a token within its limits, the oldest keys are replicated to a quorum and then evicted. The token becomes
 * partial, so that reads of unlisted keys use a quorum (docs/internals/sessions.md).
 */
export class SessionManager {
  readonly quorums: SessionQuorums;
  readonly #deps: SessionManagerDeps & EvictionDeps;
  /** A list passes one token to each of its relations, and to the lookups of their rules. */
  readonly #verified = new LRUCache<string, { tenant: string; session: Session }>({ max: 256 });
  /** All subscribers of a key need the same token. */
  readonly #entryTokens = new LRUCache<string, Promise<string>>({ max: 64 });

  constructor(deps: SessionManagerDeps) {
    this.quorums = new SessionQuorums(deps.cluster);
    this.#deps = { ...deps, quorums: this.quorums };
  }

  /** Throws BAD_USER_INPUT for an invalid token. */
  verify(tenant: string, token: string | undefined): Session {
    if (token === undefined || token.length > maxRememberedChars)
      return verifySession(this.#deps.signer, tenant, token);
    const known = this.#verified.get(token);
    if (known?.tenant === tenant) return known.session;
    const session = verifySession(this.#deps.signer, tenant, token);
    this.#verified.set(detached(token), { tenant, session });
    return session;
  }

  /** Merges several tokens into one. Throws like `verify` and `fitToken`. */
  async join(
    tenant: string,
    tokens: readonly string[],
    timeoutMs: number,
    { unlisted }: JoinOptions = {},
  ): Promise<string> {
    const sessions = tokens.map((token) => this.verify(tenant, token));
    const plan = this.#planWithin(timeoutMs);
    const all = sessions.reduce(joinSessions, emptySession);
    if (unlisted === undefined)
      return this.sign(tenant, await this.fitToken(tenant, all, { plan, isLocal: true }));
    const hidden = this.verify(tenant, unlisted);
    return this.sign(tenant, await this.#coverUnlisted(tenant, all, { hidden, plan }));
  }

  /** Returns the token of a session that has seen only this entry, after evicting what does not fit. Rejects like `fitToken`. */
  fitEntryToken(entry: Entry, timeoutMs: number): Promise<string> {
    const { tenant, storageName } = entry.keyspace;
    const dots = entry.cell.siblings.map(({ dot }) => dot);
    const name = hash('sha256', JSON.stringify([tenant, storageName, entry.key, dots]));
    const known = this.#entryTokens.get(name);
    if (known) return known;
    const options = { plan: this.#planWithin(timeoutMs), isLocal: true };
    const token = Promise.resolve(this.fitToken(tenant, sessionOfEntry(entry), options)).then(
      (session) => this.sign(tenant, session),
    );
    this.#entryTokens.set(name, token);
    token.catch(() => this.#entryTokens.delete(name));
    return token;
  }

  #planWithin(timeoutMs: number): Plan {
    const startMs = this.#deps.coordinator.clock.monotonicMs();
    return { need: 1, writeBack: false, startMs, deadlineMs: startMs + timeoutMs };
  }

  /**
   * Returns a session that covers `hidden`, but whose floors do not depend on it, so that not even the length of an
   * encrypted token shows what `hidden` has seen. Without a quorum it lists those keys instead of failing, because the
   * write that produced `hidden` has been applied.
   */
  async #coverUnlisted(
    tenant: string,
    session: Session,
    { hidden, plan }: { hidden: Session; plan: Plan },
  ): Promise<Session> {
    const isListed = (floor: Floor): boolean => {
      const own = floorOf(session, floor);
      return own !== undefined && encodeFloor(own, false) === encodeFloor(floor, false);
    };
    const evicted = [...hidden.floors.values()].filter((floor) => !isListed(floor));
    try {
      const reached = await Promise.all(
        evicted.map((floor) => bringToQuorum(this.#deps, floor, { tenant, plan })),
      );
      const quorums = [...reached, quorumOf(hidden) ?? reached[0] ?? this.#deps.cluster.region];
      let partial = withStamp(session, hidden.stampUs);
      for (const quorum of new Set(quorums))
        partial = markPartial(partial, session.floors.values(), quorum);
      return await this.fitToken(tenant, partial, { plan, isLocal: true });
    } catch {
      return joinSessions(session, hidden);
    }
  }

  sign(tenant: string, session: Session): string {
    return signSession(this.#deps.signer, tenant, session);
  }

  /** Returns an object whose `session` getter signs the token on first use. */
  lazyToken(tenant: string, session: Session): { readonly session: string } {
    return new LazyToken(this, tenant, session);
  }

  /** Returns the dots that a read of this key must reflect at this level. */
  floor(
    session: Session,
    level: Level,
    target: { keyspace: Keyspace; key: string },
  ): VersionVector {
    const floor = floorOf(session, storageKeyOf(target));
    if (!floor || level.floor === 'none') return emptyVector;
    return level.floor === 'written' ? floor.written : merge(floor.written, floor.read);
  }

  /** Raises a read to the session's quorum if the session may have seen more of the key than it lists. */
  planFor(
    session: Session,
    level: Level,
    args: { target: { keyspace: Keyspace; key: string }; plan: Plan },
  ): Plan {
    const { target, plan } = args;
    if (level.floor === 'none' || !isPartialOn(session, storageKeyOf(target))) return plan;
    return this.quorums.raise(target.keyspace, plan, quorumOf(session) ?? true);
  }

  /** Raises a read so that it sees the unlisted dependencies of the entry's versions. */
  planForDependencies({ keyspace, cell }: Entry, plan: Plan): Plan {
    return this.quorums.raise(keyspace, plan, quorumOfDependencies(cell.siblings) ?? true);
  }

  /** Returns whether the quorum that has the versions' unlisted dependencies responded with these versions. */
  wasReadWithDependencies({ keyspace, cell }: Entry, plan: Plan, receipt: Receipt): boolean {
    const quorum = quorumOfDependencies(cell.siblings) ?? true;
    return receipt.stale === 0 && this.#hasRead(keyspace, { plan, receipt }, quorum);
  }

  #hasRead(
    keyspace: Keyspace,
    { plan, receipt }: { plan: Plan; receipt: Receipt },
    quorum: UnlistedQuorum,
  ): boolean {
    // A result from the cache may predate what the session has seen.
    if (receipt.answered === 0) return false;
    if (quorum !== true) return this.quorums.includes(keyspace, plan, quorum);
    return isGlobalQuorum(receipt, keyspace.replicationFactor);
  }

  /**
   * Returns whether a version's writer had seen more than the version lists, possibly of the same key. The reader must
   * then consult a quorum.
   */
  hasUnlistedDependencies(entry: Entry, level: Level, session: Session): boolean {
    return (
      level.floor === 'all' &&
      hasUnlistedDependencies(session, storageKeyOf(entry), entry.cell.siblings)
    );
  }

  /** Returns the session with the entry's versions listed as read, regardless of the level. */
  withEntryRead(session: Session, entry: Entry): Session {
    return recordDots(session, storageKeyOf(entry), { read: dotsOf(entry.cell.siblings) });
  }

  /** Returns whether the entry reflects `floor` and its own versions' dependencies on the same key. */
  isCovered(
    entry: Pick<Entry, 'keyspace' | 'key' | 'cell'>,
    floor: VersionVector,
    level: Level,
  ): boolean {
    const { reflects } = policies[entry.keyspace.conflicts];
    const own =
      level.floor === 'all'
        ? ownDependencies(entry.cell.siblings, storageKeyOf(entry))
        : emptyVector;
    return reflects(entry.cell, merge(floor, own));
  }

  afterRead(
    session: Session,
    entry: Entry,
    args: { level: Level; plan: Plan; receipt: Receipt },
  ): Session {
    return this.afterReads(session, [{ entry, receipt: args.receipt }], args);
  }

  afterReads(
    session: Session,
    reads: readonly { readonly entry: Entry; readonly receipt: Receipt }[],
    { level, plan }: { level: Level; plan: Plan },
  ): Session {
    if (isUntracked(level, plan)) return session;
    const found = reads.filter(({ entry }) => entry.cell.siblings.length > 0);
    const quorum = quorumOf(session) ?? true;
    const observed = found.map(({ entry, receipt }): ObservedKey => {
      const { siblings: versions } = entry.cell;
      const { reflects } = policies[entry.keyspace.conflicts];
      const isFullyReplicated = (dots: VersionVector): boolean =>
        isOnAllReplicas(level, receipt) && reflects(entry.cell, dots);
      const used = quorum === true ? plan : this.planFor(session, level, { target: entry, plan });
      const wasQuorumRead = this.#hasRead(entry.keyspace, { plan: used, receipt }, quorum);
      return {
        at: storageKeyOf(entry),
        versions,
        isOnAllReplicas: isFullyReplicated,
        wasQuorumRead,
      };
    });
    return observed.length === 0 ? session : afterObserving(session, observed);
  }

  /** Returns the session after its own write, including the dependencies of any siblings in the response. */
  afterWrite(
    session: Session,
    entry: Entry,
    args: { level: Level; plan: Plan; writeId: string; receipt: Receipt },
  ): Session {
    const { level, plan, writeId, receipt } = args;
    const { siblings: versions } = entry.cell;
    const own = versions.filter((version) => version.writeId === writeId);
    // If another version has already won, the session tracks the winner instead of its own write.
    const written = dotsOf(own.length > 0 ? own : versions);
    const isListed = written.size > 0 && !isOnAllReplicas(level, receipt);
    const after = isListed ? recordDots(session, storageKeyOf(entry), { written }) : session;
    return isUntracked(level, plan) ? after : inheritFromSiblings(after, { writeId, versions });
  }

  /**
   * Evicts the oldest keys, after replicating them to a quorum, until the session fits in a token. Rejects with
   * SESSION_UNSATISFIED or a quorum error if it cannot.
   */
  fitToken(tenant: string, session: Session, options: FitOptions): Session | Promise<Session> {
    const { plan, isLocal = false } = options;
    const floors = this.excessFloors(session, options.reserve);
    if (floors.length === 0) return session;
    if (!isLocal || this.#deps.cluster.region === undefined)
      return evict(this.#deps, session, { tenant, plan, floors });
    return this.fitLocally(tenant, session, options).then((after) =>
      this.fitToken(tenant, after, { ...options, isLocal: false }),
    );
  }

  /** Like `fitToken`, but waits for no other region. The result may still have `excessFloors`. */
  fitLocally(tenant: string, session: Session, { plan, reserve }: FitOptions): Promise<Session> {
    return evictLocally(this.#deps, session, { tenant, plan, reserve: this.#reserve(reserve) });
  }

  /** Returns the floors to evict to make room for `reserve`. */
  excessFloors(session: Session, reserve?: TokenSpace): readonly Floor[] {
    const space = this.#reserve(reserve);
    return certainlyFits(session, space) ? noFloors : floorsToEvict(session, space);
  }

  #reserve(reserve: TokenSpace = noReserve): TokenSpace {
    return this.#deps.cluster.region === undefined ? reserve : withRegionReserve(reserve);
  }
}

const noFloors: readonly Floor[] = [];

/** A class, because defining a getter on each response would cost more than the rest of the response. */
class LazyToken {
  readonly #manager: SessionManager;
  readonly #tenant: string;
  readonly #session: Session;
  #token: string | undefined;

  constructor(manager: SessionManager, tenant: string, session: Session) {
    this.#manager = manager;
    this.#tenant = tenant;
    this.#session = session;
  }

  get session(): string {
    return (this.#token ??= this.#manager.sign(this.#tenant, this.#session));
  }
}

function storageKeyOf({ keyspace, key }: { keyspace: Keyspace; key: string }): {
  storageName: string;
  key: string;
} {
  return { storageName: keyspace.storageName, key };
}

/**
 * Returns whether all N replicas hold the result. A consensus round never proves that, because replicas that promised
 * may not hold the chosen value yet.
 */
function isOnAllReplicas({ route }: Level, receipt: Receipt): boolean {
  const { answered, replicationFactor, holders = replicationFactor, stale, repaired } = receipt;
  return route === 'quorum' && answered === holders && stale === repaired;
}
