import { Lease } from '../../replica/lease.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { Log } from '../../../base/runtime/log.ts';
import type { Random } from '../../../base/runtime/random.ts';
import type { AntiEntropy } from './anti-entropy.ts';
import { stepCount, type RepairKeyspace } from './repair-keyspace.ts';
import type { TombstoneReaper } from './tombstone-reaper.ts';

export interface RepairLoopDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly antiEntropy: AntiEntropy;
  readonly reaper: TombstoneReaper;
  readonly keyspaces: () => Promise<readonly RepairKeyspace[]>;
  readonly owner: string;
  /** Interval between passes over a keyspace, cluster-wide. */
  readonly everyMs: number;
}

const callTimeoutMs = 5_000;
/** Bounds on the lease, which is how long a stalled pass blocks other gateways. */
const maxLeaseMs = 120_000;
const minLeaseMs = 2_000;
/** Fraction of time that a pass spends working. */
const dutyCycle = 0.2;

/**
 * Runs anti-entropy in the background. A lease assigns each keyspace to one gateway, and another gateway resumes an
 * interrupted pass. Old tombstones are purged after a complete pass without errors.
 */
export class RepairLoop {
  readonly #deps: RepairLoopDeps;
  #stopped = false;
  #round: Promise<void> = Promise.resolve();
  #cancel = (): void => undefined;

  constructor(deps: RepairLoopDeps) {
    this.#deps = deps;
  }

  start(): void {
    this.#schedule();
  }

  /** Resolves once the current segment has finished. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#cancel();
    await this.#round;
  }

  /** Repairs every keyspace that is due and not leased by another gateway. */
  async round(): Promise<void> {
    const { keyspaces, random, log } = this.#deps;
    // Shuffle, so that gateways that start together pick different keyspaces.
    const ranked = (await keyspaces()).map((keyspace) => ({ keyspace, rank: random.next() }));
    for (const { keyspace } of ranked.sort((a, b) => a.rank - b.rank)) {
      if (this.#stopped) return;
      await this.#repairIfDue(keyspace).catch((error: unknown) =>
        log.warn({ error, keyspace: keyspace.name }, 'anti-entropy pass failed'),
      );
    }
  }

  #schedule(): void {
    if (this.#stopped) return;
    const { clock, random, everyMs, log } = this.#deps;
    // Jitter keeps gateways from running in lockstep.
    this.#cancel = clock.after((everyMs / 2) * (0.5 + random.next()), () => {
      this.#round = this.round()
        .catch((error: unknown) => log.warn({ error }, 'anti-entropy failed to list keyspaces'))
        .finally(() => this.#schedule());
    });
  }

  async #repairIfDue(keyspace: RepairKeyspace): Promise<void> {
    const { clock, owner, everyMs, antiEntropy, reaper } = this.#deps;
    const steps = stepCount(keyspace);
    const leaseMs = Math.min(maxLeaseMs, Math.max(minLeaseMs, everyMs));
    const row = { tenant: keyspace.tenant, storageName: keyspace.storageName };
    const lease = new Lease(
      { clock, owner, leaseMs, replicas: () => keyspace.primariesOf(0) },
      (replica, terms, options) =>
        replica.claimRepair({ ...row, ...terms, partitions: steps, everyMs }, options),
    );
    const grant = await lease.tryAcquire();
    if (!grant) return;
    const { replica, value: from } = grant;
    let reached = from;
    const summary = await antiEntropy.pass(keyspace, {
      from,
      share: dutyCycle,
      skipJoiningReplicas: true,
      // Each checkpoint also renews the lease, so a pass that stalls loses it.
      onSegment: async (next, { compared, different, repaired, bytes, failed }) => {
        reached = next;
        const counts = { compared, different, repaired, bytes, failed };
        const checkpoint = { ...row, owner, leaseMs, reached, ...counts };
        const isHeld = await replica.reportRepair(checkpoint, deadlineIn(clock, callTimeoutMs));
        return isHeld && !this.#stopped;
      },
    });
    if (reached === steps && from === 0 && summary.failed === 0) await reaper.reap(keyspace);
  }
}
