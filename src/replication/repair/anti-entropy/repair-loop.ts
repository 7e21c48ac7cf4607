import { fullRing } from '../../replica/buckets.ts';
import type { GuardedReplica } from '../../replica/guard/guarded-replica.ts';
import { jobLease, Lease } from '../../replica/lease.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { Log } from '../../../base/runtime/log.ts';
import type { Metrics } from '../../../base/runtime/metrics.ts';
import type { Random } from '../../../base/runtime/random.ts';
import { inSlice } from '../../../base/runtime/time-slices.ts';
import type { AntiEntropy, PassOptions } from './anti-entropy.ts';
import type { EmptyRowReaper } from './empty-row-reaper.ts';
import type { RecordTrimmer } from './record-trimmer.ts';
import { stepCount, type RepairKeyspace } from './repair-keyspace.ts';
import {
  agreedSummary,
  bystandersWithRows,
  mayHoldEmptyRows,
  mayHoldRows,
  takeSurvey,
  type Survey,
} from './survey.ts';
import type { TombstoneReaper } from './tombstone-reaper.ts';

export interface RepairLoopDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly members: () => readonly GuardedReplica[];
  readonly antiEntropy: AntiEntropy;
  readonly reaper: TombstoneReaper;
  readonly emptyRows: EmptyRowReaper;
  readonly trimmer: RecordTrimmer;
  readonly keyspaces: () => Promise<readonly RepairKeyspace[]>;
  readonly owner: string;
  /** Interval between passes over a keyspace, cluster-wide. */
  readonly everyMs: number;
}

const callTimeoutMs = 5_000;
/** Keeps an unreachable replica from delaying shutdown. */
const releaseTimeoutMs = 500;
/** Bounds on the lease, which is how long a stalled pass blocks other gateways. */
const maxLeaseMs = 120_000;
const minLeaseMs = 2_000;
/** Fraction of time that a pass spends working. */
const dutyCycle = 0.2;
const maxPauseMs = 2_000;
/** The longest time by which trimming delays a pass. Each segment gets its share, so that none is always left out. */
const maxTrimMs = 600_000;

/**
 * Runs anti-entropy in the background. In each interval, one gateway starts a round: a survey, and a pass over every
 * keyspace that the survey does not settle. A pass also trims expired idempotency records. Old tombstones and empty
 * rows are removed after a complete pass without errors.
 *
 * Rounds that outlast the interval overlap, on different gateways. A lease then assigns each keyspace to one of them,
 * and lets a later round resume an interrupted pass.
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
    const { clock, keyspaces, members, random, log, trimmer } = this.#deps;
    // Shuffle, so that overlapping rounds pick different keyspaces.
    const ranked = (await keyspaces()).map((keyspace) => ({ keyspace, rank: random.next() }));
    const voters = members().filter(({ votes }) => votes);
    // The survey decides which members are searched, so it must follow every attempt of a write that is trimmed.
    const upToUs = trimmer.expiredUpToUs();
    const survey = await takeSurvey(clock, voters, (workedMs) => this.#pause(workedMs), upToUs);
    for (const { keyspace } of ranked.sort((a, b) => a.rank - b.rank)) {
      if (this.#stopped) return;
      await this.#repairIfDue(keyspace, survey, upToUs).catch((error: unknown) =>
        log.warn({ error, keyspace: keyspace.name }, 'anti-entropy pass failed'),
      );
    }
  }

  /** Returns false if the loop has been stopped. */
  async #pause(workedMs: number): Promise<boolean> {
    await this.#deps.clock.sleep(Math.min(maxPauseMs, workedMs * (1 / dutyCycle - 1)));
    return !this.#stopped;
  }

  #trimming(keyspace: RepairKeyspace, upToUs: number): NonNullable<PassOptions['trimming']> {
    const { clock, trimmer } = this.#deps;
    return {
      upToUs,
      trim: (tokens, { from, to }) => {
        const shareMs = (maxTrimMs * (to - from)) / fullRing.to;
        const endMs = clock.monotonicMs() + Math.min(shareMs, maxLeaseMs / 2);
        const proceed = async (workedMs: number) =>
          (await this.#pause(workedMs)) && clock.monotonicMs() < endMs;
        return trimmer.trim(keyspace, { tokens, upToUs, proceed });
      },
    };
  }

  #isSettled(survey: Survey, keyspace: RepairKeyspace): boolean {
    const { reaper, trimmer, metrics } = this.#deps;
    // A summary does not show versions that are still to be marked.
    const agreed = keyspace.markChosen ? undefined : agreedSummary(survey, keyspace);
    if (!agreed || (agreed.deadSinceMs ?? Infinity) <= reaper.purgesUpToMs(keyspace)) return false;
    if (agreed.isTrimmable && trimmer.mayTrim(keyspace)) return false;
    metrics.antiEntropyKeys.inc({ kind: 'compared' }, agreed.rows);
    return true;
  }

  async #roundIfDue(): Promise<void> {
    const { clock, random, everyMs, members } = this.#deps;
    // The lease has a new owner each time, so it is granted once per interval. A changed interval has its own.
    const terms = { owner: random.hex(8), leaseMs: everyMs };
    const lease = jobLease(`repair-round/${everyMs}`, { ...terms, clock, replicas: members });
    if (!(await lease.tryAcquire())) return;
    await this.round().catch(async (error: unknown) => {
      // Another gateway may be able to list the keyspaces.
      await lease.release();
      throw error;
    });
    // Another gateway takes over a round that was cut short.
    if (this.#stopped) await lease.release(releaseTimeoutMs);
  }

  #schedule(): void {
    if (this.#stopped) return;
    const { clock, random, everyMs, log } = this.#deps;
    // Jitter keeps gateways from running in lockstep.
    this.#cancel = clock.after((everyMs / 2) * (0.5 + random.next()), () => {
      this.#round = this.#roundIfDue()
        .catch((error: unknown) => log.warn({ error }, 'anti-entropy failed to list keyspaces'))
        .finally(() => this.#schedule());
    });
  }

  async #repairIfDue(listed: RepairKeyspace, survey: Survey, upToUs: number): Promise<void> {
    const { clock, owner, everyMs, antiEntropy, reaper, emptyRows, trimmer, members } = this.#deps;
    // A move of any keyspace fences the epoch in which the round began.
    const keyspace = listed.latest?.() ?? listed;
    const bystanders = await inSlice(clock, () => bystandersWithRows(survey, keyspace));
    const { minAgeMs } = emptyRows;
    const holders = members().filter(
      ({ id, votes }) => votes && mayHoldEmptyRows(survey, keyspace, { id, minAgeMs }),
    );
    if (bystanders.length + holders.length === 0 && this.#isSettled(survey, keyspace)) return;
    const steps = stepCount(keyspace);
    const leaseMs = Math.min(maxLeaseMs, Math.max(minLeaseMs, everyMs));
    const row = { tenant: keyspace.tenant, storageName: keyspace.storageName };
    // The previous round's pass ended less than a whole interval ago.
    const due = { partitions: steps, everyMs: everyMs / 2 };
    const lease = new Lease(
      { clock, owner, leaseMs, replicas: () => keyspace.primariesOf(0) },
      (replica, terms, options) => replica.claimRepair({ ...row, ...terms, ...due }, options),
    );
    const grant = await lease.tryAcquire();
    if (!grant) return;
    const { replica, value: from } = grant;
    let reached = from;
    // A member that is not searched may hold a misplaced value, which would outlive its tombstone.
    const suspects = members().filter((member) => mayHoldRows(survey, keyspace, member));
    const searched = suspects.filter(({ votes }) => votes);
    const summary = await antiEntropy.pass(keyspace, {
      from,
      bystanders: searched,
      share: dutyCycle,
      skipJoiningReplicas: true,
      ...(trimmer.mayTrim(keyspace) && { trimming: this.#trimming(keyspace, upToUs) }),
      // Each checkpoint also renews the lease, so a pass that stalls loses it.
      onSegment: async (next, { compared, different, repaired, bytes, failed }) => {
        reached = next;
        const counts = { compared, different, repaired, bytes, failed };
        const checkpoint = { ...row, owner, leaseMs, reached, ...counts };
        const isHeld = await replica.reportRepair(checkpoint, deadlineIn(clock, callTimeoutMs));
        return isHeld && !this.#stopped;
      },
    });
    const isComplete = reached === steps && from === 0 && searched.length === suspects.length;
    if (!isComplete || summary.failed > 0) return;
    await reaper.reap(keyspace);
    const proceed = (workedMs: number) => this.#pause(workedMs);
    for (const holder of holders)
      if (!this.#stopped) await emptyRows.reap({ keyspace, holder, proceed });
  }
}
