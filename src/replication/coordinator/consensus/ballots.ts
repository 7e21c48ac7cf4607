import { nextBallot, maxProposerNumber } from '../../causality/ballot.ts';
import type { GuardedReplica } from '../../replica/guard/guarded-replica.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { Random } from '../../../base/runtime/random.ts';
import { StoreError } from '../../../base/errors.ts';
import type { Reservation } from '../../causality/cell.ts';
import { reservedBallotFor } from '../../paxos/reservation.ts';
import { tokenOf } from '../../placement/token.ts';
import type { CellRef } from '../../replica/cell-ref.ts';

/** The replicas that register proposer numbers, and how many must agree. */
export interface ClaimQuorum {
  /** The epoch in which the members last changed. */
  readonly epoch: number;
  readonly replicas: readonly GuardedReplica[];
  readonly needed: number;
}

export interface BallotsOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly members: () => ClaimQuorum;
  /** The ID of this gateway process. */
  readonly owner: string;
}

const keyGroups = 1_024;

/** Keys are hashed into a fixed number of groups, because ballot state can never be evicted. */
function groupOf({ key }: CellRef): number {
  return tokenOf(key) % keyGroups;
}

const claimTimeoutMs = 2_000;
const maxClaimAttempts = 8;
/** Replicas may reassign a number after a day, so the claim is renewed well before that. */
const renewAfterMs = 6 * 3_600_000;

/**
 * Issues this gateway's ballots.
 *
 * Its proposer number is registered with a majority of all replicas. Majorities intersect and a replica grants each
 * number once, so no two gateways share a number.
 */
export class Ballots {
  readonly #options: BallotsOptions;
  /**
   * The last ballot of each key group. Each ballot advances by at least 1 ms, so a single counter would outrun the
   * clock above 1,000 rounds per second.
   */
  readonly #last = new Float64Array(keyGroups);
  /** The highest reserved ballot of each key group that a leader may hold without a majority. */
  readonly #spent = new Float64Array(keyGroups);
  #claim: Promise<number> | undefined;
  #claimedMs = 0;
  /** The claimed number and its epoch. Other members need a new claim. */
  #claimed = { epoch: 0, number: 0 };

  constructor(options: BallotsOptions) {
    this.#options = options;
  }

  /**
   * Returns a ballot above `floor` and above all earlier ones for this key. Rejects with QUORUM_UNAVAILABLE if no
   * proposer number can be claimed. Within those limits, the ballot's time is `backdateMs` before now.
   */
  async next(ref: CellRef, floor: number, { backdateMs = 0 } = {}): Promise<number> {
    const number = await this.number();
    const group = groupOf(ref);
    const nowMs = this.#options.clock.nowMs() - backdateMs;
    const ballot = nextBallot(Math.max(floor, this.#last[group] ?? 0), { number, nowMs });
    this.#last[group] = ballot;
    return ballot;
  }

  /** Records the use of a piggybacked ballot, so that all later ballots are higher. */
  markUsed(ref: CellRef, ballot: number): void {
    raiseMark(this.#last, ref, ballot);
  }

  /** Returns this gateway's ballot within a reservation, or undefined if it may already have been used. */
  reserved(ref: CellRef, reservation: Reservation, number: number): number | undefined {
    const ballot = reservedBallotFor(reservation, number);
    return ballot > (this.#spent[groupOf(ref)] ?? 0) ? ballot : undefined;
  }

  /**
   * Retires a reserved ballot that did not reach a majority. A read could still find it free, but it must never be used
   * for a second value.
   */
  markSpent(ref: CellRef, ballot: number): void {
    raiseMark(this.#spent, ref, ballot);
  }

  /** Returns this gateway's proposer number, claiming it if necessary. Rejects like `next`. */
  number(): Promise<number> {
    if (this.#isClaimOutdated()) this.#claim = undefined;
    this.#claim ??= this.#claimNumber().catch((error: unknown) => {
      this.#claim = undefined;
      throw error;
    });
    return this.#claim;
  }

  /** True if `number` needs no new claim. */
  get hasNumber(): boolean {
    return this.#claim !== undefined && this.#claimed.number !== 0 && !this.#isClaimOutdated();
  }

  #isClaimOutdated(): boolean {
    const { clock, members } = this.#options;
    const isOld = clock.monotonicMs() - this.#claimedMs > renewAfterMs;
    return isOld || this.#claimed.epoch !== members().epoch;
  }

  async #claimNumber(): Promise<number> {
    const { clock, random, members, owner } = this.#options;
    const { epoch, replicas, needed } = members();
    this.#claimedMs = clock.monotonicMs();
    const previous = this.#claimed.number;
    this.#claimed = { epoch, number: previous };
    for (let attempt = 0; attempt < maxClaimAttempts; attempt += 1) {
      const reusesPrevious = attempt === 0 && previous !== 0;
      const number = reusesPrevious ? previous : 1 + Math.floor(random.next() * maxProposerNumber);
      const options = deadlineIn(clock, claimTimeoutMs);
      const claims = replicas.map((replica) =>
        replica.claimNumber(number, owner, options).catch(() => undefined),
      );
      const holders = await collectClaims(claims, needed);
      if (holders.filter((holder) => holder === owner).length >= needed) {
        this.#claimed = { epoch, number };
        return number;
      }
      if (holders.filter((holder) => holder !== undefined).length < needed) break;
    }
    throw new StoreError(
      'QUORUM_UNAVAILABLE',
      `Cannot run consensus: this gateway could not register its proposer number with a majority of all replicas (${needed} of ${replicas.length} required). Retry when more replicas are reachable.`,
      { required: needed, alive: replicas.filter(({ votes }) => votes).length },
    );
  }
}

function raiseMark(marks: Float64Array, ref: CellRef, ballot: number): void {
  const group = groupOf(ref);
  marks[group] = Math.max(marks[group] ?? 0, ballot);
}

/**
 * Resolves once `needed` replicas name the same holder, or all have responded. One silent replica must not delay the
 * first consensus write.
 */
function collectClaims(
  claims: readonly Promise<string | undefined>[],
  needed: number,
): Promise<(string | undefined)[]> {
  return new Promise((resolve) => {
    const holders: (string | undefined)[] = [];
    for (const claim of claims) {
      void claim.then((holder) => {
        holders.push(holder);
        const maxCount = Math.max(
          ...holders.map(
            (candidate) =>
              holders.filter((other) => other === candidate && other !== undefined).length,
          ),
        );
        if (maxCount >= needed || holders.length === claims.length) resolve([...holders]);
      });
    }
  });
}
