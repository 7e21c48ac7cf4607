import type { Clock } from '../../base/runtime/clock.ts';
import { deadlineIn } from '../../base/runtime/deadline.ts';
import type { CallOptions, Replica } from './replica.ts';

export interface LeaseTerms {
  readonly owner: string;
  readonly leaseMs: number;
}

export interface LeaseOptions<R> extends LeaseTerms {
  readonly clock: Clock;
  /** The replicas that can store the lease, in the same order at every gateway. */
  readonly replicas: () => readonly R[];
}

/** Takes or renews the lease on one replica. Resolves with undefined if that is denied. */
export type Claim<R, T> = (
  replica: R,
  terms: LeaseTerms,
  options: CallOptions,
) => Promise<T | undefined>;

export interface Grant<R, T> {
  readonly replica: R;
  /** The result of the claim, such as the position at which to resume the job. */
  readonly value: T;
}

const callTimeoutMs = 5_000;
const revokeTimeoutMs = 900;

/**
 * Assigns a background job to one gateway at a time. The first replica that responds stores the lease and expires it by
 * its own clock.
 *
 * A lease only avoids duplicate work. Two gateways can both hold it, if they reach different replicas or one of them
 * was frozen, so the job must be safe to run concurrently.
 */
export class Lease<R = Replica, T = number> {
  readonly #options: LeaseOptions<R>;
  readonly #claim: Claim<R, T>;
  #isHeld = false;
  #releases = 0;
  #expiresMs = -Infinity;
  #stopRenewing = (): void => undefined;

  constructor(options: LeaseOptions<R>, claim: Claim<R, T>) {
    this.#options = options;
    this.#claim = claim;
  }

  /** True if the last attempt to acquire or renew the lease succeeded. */
  get isHeld(): boolean {
    return this.#isHeld;
  }

  /** Takes or renews the lease. Returns undefined if it is denied; rejects if no replica responds. */
  async acquire(): Promise<Grant<R, T> | undefined> {
    const { clock, leaseMs } = this.#options;
    const releases = this.#releases;
    let grant: Grant<R, T> | undefined;
    try {
      grant = await this.#claimFirst(leaseMs, callTimeoutMs);
      // The replica may have received a concurrent release after this claim.
      if (releases !== this.#releases) grant = undefined;
    } finally {
      this.#isHeld = grant !== undefined;
    }
    if (!grant) return undefined;
    this.#expiresMs = clock.monotonicMs() + leaseMs;
    return grant;
  }

  /** Like `acquire`, but returns undefined if no replica responds. */
  tryAcquire(): Promise<Grant<R, T> | undefined> {
    return this.acquire().catch(() => undefined);
  }

  /** Renews the lease until `work` ends. A failed renewal clears `isHeld` but does not abort `work`. */
  async renewWhile<V>(work: () => Promise<V>, everyMs = this.#options.leaseMs / 3): Promise<V> {
    const { clock } = this.#options;
    const renew = (): void => {
      void this.tryAcquire();
      cancel = clock.after(everyMs, renew);
    };
    let cancel = clock.after(everyMs, renew);
    this.#stopRenewing = () => cancel();
    try {
      return await work();
    } finally {
      cancel();
    }
  }

  /** Frees the lease early and stops renewing it. Never rejects: on failure, the lease expires. */
  async release(timeoutMs = callTimeoutMs): Promise<void> {
    this.#stopRenewing();
    this.#isHeld = false;
    this.#releases += 1;
    if (this.#expiresMs <= this.#options.clock.monotonicMs()) return;
    await this.#claimFirst(0, timeoutMs).catch(() => undefined);
  }

  /**
   * Ends the lease of a dead gateway by renewing it in that gateway's name with no time left. A replica denies this if
   * a third gateway holds the lease. Never rejects.
   */
  async revoke(owner: string): Promise<void> {
    const { clock, replicas } = this.#options;
    const options = deadlineIn(clock, revokeTimeoutMs);
    await Promise.allSettled(
      replicas().map((replica) => this.#claim(replica, { owner, leaseMs: -1 }, options)),
    );
  }

  async #claimFirst(leaseMs: number, timeoutMs: number): Promise<Grant<R, T> | undefined> {
    const { clock, owner, replicas } = this.#options;
    let lastError: unknown = new Error('no replica can store the lease');
    for (const replica of replicas()) {
      try {
        const value = await this.#claim(replica, { owner, leaseMs }, deadlineIn(clock, timeoutMs));
        return value === undefined ? undefined : { replica, value };
      } catch (error) {
        lastError = error;
      }
    }
    throw lastError;
  }
}

/** Creates the lease for a cluster-wide job. Gateways of all versions must use the same `name`. */
export function jobLease(name: string, options: LeaseOptions<Replica>): Lease {
  return new Lease(options, jobClaim(name));
}

function jobClaim(name: string): Claim<Replica, number> {
  const job = { tenant: '$system', storageName: name, partitions: 1, everyMs: 0 };
  return (replica, terms, call) => replica.claimRepair({ ...job, ...terms }, call);
}

export interface LeaseQuorum {
  readonly replicas: readonly Replica[];
  readonly need: number;
}

/** Like `jobLease`, but a majority must grant it. Gateways that reach different replicas then do not both get it. */
export function majorityLease(
  name: string,
  { quorum, ...options }: LeaseTerms & { clock: Clock; quorum: () => LeaseQuorum },
): Lease<LeaseQuorum, true> {
  const claim = jobClaim(name);
  return new Lease(
    { ...options, replicas: () => [quorum()] },
    ({ replicas, need }, terms, call) => {
      const { promise, resolve } = Promise.withResolvers<true | undefined>();
      const granted: Replica[] = [];
      const claims = replicas.map(async (replica) => {
        if ((await claim(replica, terms, call)) === undefined) return;
        if (granted.push(replica) >= need) resolve(true);
      });
      void Promise.allSettled(claims).then(async () => {
        // A minority of grants would only keep other gateways out.
        const returned = granted.length < need ? granted : [];
        const ended = { ...terms, leaseMs: 0 };
        const again = deadlineIn(options.clock, revokeTimeoutMs);
        await Promise.allSettled(returned.map((replica) => claim(replica, ended, again)));
        resolve(undefined);
      });
      return promise;
    },
  );
}
