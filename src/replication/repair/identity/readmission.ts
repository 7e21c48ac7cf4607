import { nextBallot } from '../../causality/ballot.ts';
import type { GuardedReplica } from '../../replica/guard/guarded-replica.ts';
import { isSameInstance, type ReplicaIdentity } from '../../replica/identity.ts';
import { Lease } from '../../replica/lease.ts';
import { ReplicaError, type CallOptions } from '../../replica/replica.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { Log } from '../../../base/runtime/log.ts';
import { mapFulfilled } from './bootstrap.ts';

export interface ReadmissionDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly replicas: readonly GuardedReplica[];
  readonly isMember: (replica: GuardedReplica) => boolean;
  readonly owner: string;
  /** Installs the catalogs of all unique indexes on a replica. Rejects if the directory has no quorum. */
  readonly installCatalogs: (replica: GuardedReplica) => Promise<void>;
  /** Repairs a replica from the others. Returns false if any shared data could not be compared. */
  readonly rebuild: (replica: GuardedReplica, identity: ReplicaIdentity) => Promise<boolean>;
  /** Repairs a replica from all reachable replicas, voting or not. Returns an error for each unreachable one. */
  readonly rebuildFromReachable: (replica: GuardedReplica) => Promise<ReadonlyMap<string, string>>;
  readonly onAdmitted: (replica: GuardedReplica, identity: ReplicaIdentity) => void;
  readonly settings: ReadmissionSettings;
}

export interface ReadmissionSettings {
  /** Must exceed the longest request, so that no request still counts a response from the former incarnation. */
  readonly settleMs: number;
}

/** There is no loss to accept, because the gateways will readmit the replica automatically. */
export class NoDataLossError extends ReplicaError {}

export const readmissionLeaseMs = 60_000;
const leasePollMs = 500;
const callTimeoutMs = 5_000;
/** Timeout for a scan of all rows of a replica. */
const ballotScanTimeoutMs = 600_000;
/** How far proposers' clocks may be ahead of this gateway's, beyond the ballots found in the other replicas. */
const maxClockSkewMs = 1_000;

/**
 * Brings REPAIRING replicas up to date and restores their vote.
 *
 * Invariant: before the new incarnation votes, it holds every write that a quorum including the former incarnation
 * acknowledged. At least one other primary holds each such write, but it is unknown which, so all of them are compared.
 * The deciding pass starts only after `settleMs`, when no old acknowledgement can still be combined with a later one.
 *
 * A lease in the replica avoids duplicate work. Safety does not depend on it, because readmission ends with a CAS.
 */
export class Readmission {
  readonly #deps: ReadmissionDeps;
  /** The deadlocked replicas as last logged. */
  #loggedDeadlock = '';
  /** Attempts since the last successful ballot scan. */
  #ballotScanAttempts = 0;

  constructor(deps: ReadmissionDeps) {
    this.#deps = deps;
  }

  async pass(): Promise<void> {
    const waiting = this.#deps.replicas.filter(({ state }) => state === 'REPAIRING');
    this.#logDeadlock(waiting.filter(this.#deps.isMember).map(({ id }) => id));
    await Promise.all(
      waiting.map((replica) =>
        this.#readmit(replica).catch((error: unknown) =>
          this.#deps.log.warn(
            { replica: replica.id, reason: error instanceof Error ? error.message : String(error) },
            'failed to repair replica; will retry',
          ),
        ),
      ),
    );
  }

  /** Two replicas that may both have lost data cannot vouch for each other, so an operator must step in. */
  #logDeadlock(waiting: readonly string[]): void {
    const deadlocked = waiting.length > 1 ? waiting.join(', ') : '';
    if (deadlocked !== '' && deadlocked !== this.#loggedDeadlock)
      this.#deps.log.error(
        { replicas: waiting },
        `${deadlocked} are waiting for each other: all of them may have lost acknowledged writes because they were moved, restored or wiped together without "quorate pause". If that was intended or the data cannot be recovered, run "quorate admit --accept-loss"`,
      );
    this.#loggedDeadlock = deadlocked;
  }

  async #readmit(replica: GuardedReplica): Promise<void> {
    const { clock, replicas, settings, isMember } = this.#deps;
    const { identityStore } = replica;
    const identity = await identityStore.readIdentity(this.#callOptions());
    if (identity.status !== 'repairing') return;
    // A non-member has no data to lose and has cast no votes, so it needs no comparison.
    const others = replicas.filter(
      (other) => other !== replica && isMember(replica) && isMember(other),
    );
    // A replica that may have lost data itself cannot vouch for this one.
    const canVouch = others.every(({ votes }) => votes);
    const installing = this.#installCatalogs(replica, identity);
    if (!canVouch) return installing.catch(() => undefined);
    await installing;
    const lease = readmissionLease(replica, this.#deps);
    if (!(await lease.acquire())) return;
    await runAndRelease(lease, async () => {
      const isSettled = !isMember(replica) || identity.statusAgeMs >= settings.settleMs;
      const before = others.map((other) => other.identityStore.latest?.incarnation);
      const startMs = clock.monotonicMs();
      const isComplete = await this.#deps.rebuild(replica, identity);
      if (!isComplete || !isSettled) return;
      // Check that none of the others lost data during the comparison.
      const after = await Promise.all(
        others.map((other) => other.identityStore.readIdentity(this.#callOptions())),
      );
      const isSame = after.every(
        ({ incarnation, status }, index) => status === 'admitted' && incarnation === before[index],
      );
      if (!isSame) return;
      const ballots = await this.#fetchMaxBallots(others, clock.monotonicMs() - startMs);
      for (const other of others) await this.#copyProposerNumbers(replica, other);
      await this.#admit(replica, { identity, ballots });
    });
  }

  /**
   * Every gateway does this before it mints on the replica or readmits it. Once is enough, because the build of a later
   * index waits for every member. A non-member gets its catalogs when it joins.
   */
  async #installCatalogs(replica: GuardedReplica, { incarnation }: ReplicaIdentity): Promise<void> {
    if (!this.#deps.isMember(replica) || replica.catalogsInstalledIn === incarnation) return;
    await this.#deps.installCatalogs(replica);
    replica.catalogsInstalledIn = incarnation;
  }

  /**
   * Readmits a replica even though others that should vouch for it are unreachable or have lost data too. It is
   * repaired from the reachable replicas. Returns an error message for each unreachable one.
   *
   * Only data held exclusively by the lost or unreachable replicas is given up. The settle delay and the promise floor
   * apply as in `pass`.
   *
   * Rejects with a `ReplicaError` (REFUSED) if there is no loss to accept or another gateway is repairing the replica.
   */
  async acceptLoss(id: string): Promise<ReadonlyMap<string, string>> {
    const { clock, replicas, settings } = this.#deps;
    const replica = replicas.find((candidate) => candidate.id === id);
    if (!replica) throw rejected(`replica "${id}" is not in the configuration`);
    const { identityStore } = replica;
    const identity = await identityStore.readIdentity(this.#callOptions());
    if (identity.status !== 'repairing')
      throw rejected(`"${id}" is not REPAIRING: its database is ${identity.status}`);
    const others = replicas.filter((other) => other !== replica);
    const identities = await mapFulfilled(others, (other) =>
      other.identityStore.readIdentity(this.#callOptions()),
    );
    if (
      identities.length === others.length &&
      identities.every(({ status }) => status === 'admitted')
    )
      throw new NoDataLossError(
        'REFUSED',
        `there is no data loss to accept: all other replicas are voting, so the gateways will admit "${id}" automatically`,
        false,
      );
    // A gateway whose attempt fails releases the lease soon. A dead gateway's lease expires.
    const untilMs = clock.monotonicMs() + 2 * readmissionLeaseMs;
    const lease = readmissionLease(replica, this.#deps);
    while (!(await lease.acquire())) {
      if (clock.monotonicMs() > untilMs) throw rejected(`a gateway is already repairing "${id}"`);
      await clock.sleep(leasePollMs);
    }
    return runAndRelease(lease, async () => {
      await clock.sleep(Math.max(0, settings.settleMs - identity.statusAgeMs));
      const missing = await this.#deps.rebuildFromReachable(replica);
      const ballots = await mapFulfilled([replica, ...others], (source) =>
        source.identityStore.getMaxBallot(this.#callOptions(ballotScanTimeoutMs)),
      );
      await mapFulfilled(others, (other) => this.#copyProposerNumbers(replica, other));
      if (!(await this.#admit(replica, { identity, ballots })))
        throw rejected(
          `the database of "${id}" was restarted or replaced during the repair; check "quorate status" and try again`,
        );
      return missing;
    });
  }

  /**
   * Returns each replica's highest ballot. This is a full scan, so the timeout scales with the preceding comparison and
   * grows with each attempt. With `ballotScanTimeoutMs` from the start, one lost response would delay readmission by
   * ten minutes.
   */
  async #fetchMaxBallots(others: readonly GuardedReplica[], comparedMs: number): Promise<number[]> {
    this.#ballotScanAttempts += 1;
    const options = this.#callOptions(
      Math.min(ballotScanTimeoutMs, this.#ballotScanAttempts * (callTimeoutMs + 2 * comparedMs)),
    );
    const ballots = await Promise.all(
      others.map(({ identityStore }) => identityStore.getMaxBallot(options)),
    );
    this.#ballotScanAttempts = 0;
    return ballots;
  }

  async #copyProposerNumbers(
    { identityStore }: GuardedReplica,
    other: GuardedReplica,
  ): Promise<void> {
    const numbers = await other.identityStore.getProposerNumbers(this.#callOptions());
    await identityStore.saveProposerNumbers(numbers, this.#callOptions());
  }

  /** Restores the replica's vote with a promise floor. Returns false if it has been replaced or restarted. */
  async #admit(
    replica: GuardedReplica,
    { identity, ballots }: { identity: ReplicaIdentity; ballots: readonly number[] },
  ): Promise<boolean> {
    const { identityStore } = replica;
    const { incarnation, boot, cluster = '', location, cause, heartbeat } = identity;
    const from = { incarnation, boot, status: 'repairing' } as const;
    const nowMs = this.#deps.clock.nowMs() + maxClockSkewMs;
    const promiseFloor = Math.max(nextBallot(0, { number: 0, nowMs }), ...ballots);
    const member = { cluster, name: replica.id, location, cause, heartbeat, promiseFloor };
    await identityStore.changeStatus({ from, to: 'admitted', ...member }, this.#callOptions());
    const current = await identityStore.readIdentity(this.#callOptions());
    if (!isSameInstance(current, identity) || current.status !== 'admitted') return false;
    this.#deps.onAdmitted(replica, current);
    this.#deps.log.info(
      {
        replica: replica.id,
        incarnation,
        afterMs: Math.round(current.statusAgeMs + identity.statusAgeMs),
      },
      'replica repaired and readmitted to quorums',
    );
    return true;
  }

  #callOptions(timeoutMs = callTimeoutMs): CallOptions {
    return deadlineIn(this.#deps.clock, timeoutMs);
  }
}

/** The lease is stored in the replica being readmitted. */
export function readmissionLease(
  replica: GuardedReplica,
  { clock, owner }: Pick<ReadmissionDeps, 'clock' | 'owner'>,
): Lease<GuardedReplica, true> {
  return new Lease(
    { clock, owner, leaseMs: readmissionLeaseMs, replicas: () => [replica] },
    async ({ identityStore }, terms, options) =>
      (await identityStore.lease({ owner: terms.owner, forMs: terms.leaseMs }, options)) ||
      undefined,
  );
}

function runAndRelease<T>(lease: Lease<GuardedReplica, true>, work: () => Promise<T>): Promise<T> {
  return lease.renewWhile(work).finally(() => lease.release());
}

function rejected(message: string): ReplicaError {
  return new ReplicaError('REFUSED', message, false);
}
