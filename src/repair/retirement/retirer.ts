import { refName, type CellRef } from '../../replica/cell-ref.ts';
import type { BriefCell, CallOptions, StoredCell } from '../../replica/replica.ts';
import type { EndedCell } from '../../replica/retirement.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { Log } from '../../runtime/log.ts';
import { repeat, type Loop } from '../../runtime/loop.ts';
import type { Metrics } from '../../runtime/metrics.ts';
import type { Random } from '../../runtime/random.ts';
import { refIn, type RepairKeyspace } from '../anti-entropy/repair-keyspace.ts';
import type { Differing, ReadRepair } from '../read-repair.ts';
import { timedMs } from './deletion-marks.ts';
import {
  byKeyspace,
  foundIn,
  heldBy,
  isWithinReach,
  primariesOf,
  type EndedPage,
  type Ending,
  type Found,
  type Held,
} from './ended-keys.ts';

export interface RetirerDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly repair: Pick<ReadRepair, 'laterMany'>;
  readonly replicas: readonly Ending[];
  /** Undefined when it was dropped; rejects when that cannot be told now. */
  readonly keyspaceOf: (of: Omit<CellRef, 'key'>) => Promise<RepairKeyspace | undefined>;
}

const callMs = 2_000;
const pageCells = 2_000;
/** So many are retired in one statement: a write of one of them waits for as long as it takes. */
const statementCells = 250;
/** So many keys that differ are repaired at a time. */
const repairedCells = 250;
/** What has expired is left for so long: until then the clock of a gateway that reads it may say otherwise. */
const expiredMs = 500;
/** For so long deletions are left to the gateway that wrote them: see `DeletionMarks`. */
const markedMs = 1_000;
/** A write may be on its way to the other replicas for so long; what differs later is repaired. */
const forwardMs = 2_500;
/** How long a gateway leaves the work to another one that was quicker, about. */
const yieldMs = 2_000;
const pauseMs = 20;

/**
 * Retires keys that show nothing any more (see `replica/retirement`): what has expired, soon afterwards, by which the
 * change logs tell of it; and deletions that were not retired as they were written. Where replicas hold different
 * cells these are joined first.
 *
 * Every gateway does; what one has retired the others find retired, and leave it to the quicker one for a while.
 */
export class Retirer {
  readonly #deps: RetirerDeps;
  /** Where to go on: what cannot be retired now must not keep others from it. */
  #after: EndedCell | undefined;
  #loop: Loop | undefined;
  #stopped = false;
  #looking: Promise<unknown> = Promise.resolve();
  #restsUntilMs = 0;

  constructor(deps: RetirerDeps) {
    this.#deps = deps;
  }

  start(everyMs: number): void {
    const { clock, log } = this.#deps;
    this.#loop = repeat({ clock, log, name: 'retirement', everyMs }, async () => {
      while (!this.#stopped && clock.monotonicMs() >= this.#restsUntilMs) {
        const startMs = clock.monotonicMs();
        this.#looking = this.look();
        if ((await this.#looking) === 0) return;
        // Half of the time is left to requests.
        await clock.sleep(Math.max(pauseMs, clock.monotonicMs() - startMs));
      }
    });
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    this.#loop?.stop();
    await this.#looking.catch(() => undefined);
  }

  /** Looks once at every replica; how many cells it has retired. */
  async look(): Promise<number> {
    const { clock } = this.#deps;
    const voters = this.#deps.replicas.filter(({ votes }) => votes);
    const pages = await Promise.all(voters.map((replica) => this.#page(replica, clock.nowMs())));
    // Read after the replicas have responded: until then the clock may be unsynchronized.
    const nowMs = clock.nowMs();
    const { found, upTo } = foundIn(pages);
    this.#after = upTo;
    const held = await Promise.all(byKeyspace(found).map((own) => this.#retirable(own, nowMs)));
    return this.#retire(held.flat());
  }

  async #page(replica: Ending, byMs: number): Promise<EndedPage> {
    const request = { byMs: byMs - expiredMs, after: this.#after, limit: pageCells };
    const cells = await replica.endedCells(request, this.#inTime()).catch(() => []);
    return { replica, cells, isFull: cells.length === pageCells };
  }

  /** Of these of one keyspace. */
  async #retirable(found: readonly [Found, ...Found[]], nowMs: number): Promise<readonly Held[]> {
    const keyspace = await this.#deps.keyspaceOf(found[0].ref).catch(() => undefined);
    if (!keyspace) return [];
    const restMs = markedMs + (keyspace.convergence.timed ? timedMs : 0);
    const due = found.filter(({ endings }) =>
      [...endings.values()].every(
        ({ goneAtMs, hasExpired }) => goneAtMs <= nowMs - (hasExpired ? expiredMs : restMs),
      ),
    );
    const held = due.flatMap((one) => heldBy(keyspace, one, one.endings));
    const isHeld = new Set(held.map(({ ended }) => refName(ended.ref)));
    const others = due.filter(({ ref }) => !isHeld.has(refName(ref)));
    // The majority was counted by this gateway's epoch: a replica that is closed to it refuses.
    return [...held, ...(await this.#askByName(keyspace, others, nowMs))].map(
      ({ replica, ended }) => ({
        replica,
        ended: { ...ended, ref: refIn(keyspace, ended.ref.key) },
      }),
    );
  }

  /** One statement after the other at each replica: requests have the other connections, and processors. */
  async #retire(held: readonly Held[]): Promise<number> {
    const byReplica = Map.groupBy(held, ({ replica }) => replica);
    const counts = [...byReplica].map(async ([replica, own]) => {
      let retired = 0;
      for (let at = 0; at < own.length && !this.#stopped; at += statementCells) {
        const calls = own
          .slice(at, at + statementCells)
          .map(({ ended }) => replica.retire(ended, this.#inTime()).catch(() => false));
        retired += (await Promise.all(calls)).filter(Boolean).length;
      }
      return retired;
    });
    const retired = (await Promise.all(counts)).reduce((sum, count) => sum + count, 0);
    this.#deps.metrics.tombstones.inc({ result: 'retired' }, retired);
    if (retired < held.length / 2) this.#yield();
    return retired;
  }

  /** Those that only some replicas named: the others have retired them before, or hold something else. */
  async #askByName(
    keyspace: RepairKeyspace,
    unsure: readonly Found[],
    nowMs: number,
  ): Promise<readonly Held[]> {
    const found = unsure.filter(({ ref }) => isWithinReach(keyspace, ref, this.#deps.replicas));
    if (found.length === 0) return [];
    const states = await this.#statesOf<BriefCell>(keyspace, found, (replica, refs) =>
      replica.readDigests(refs, this.#inTime()),
    );
    const held = found.flatMap((one) => heldBy(keyspace, one, states.get(one) ?? new Map()));
    const differing = found.filter((one) => {
      const isOld = [...one.endings.values()].every(({ goneAtMs }) => goneAtMs < nowMs - forwardMs);
      const digests = [...(states.get(one)?.values() ?? [])].map(({ digest }) => digest);
      return isOld && digests.some((digest) => digest !== digests[0]);
    });
    if (differing.length > 0)
      this.#deps.repair.laterMany(() => this.#read(keyspace, differing.slice(0, repairedCells)));
    return held;
  }

  /** What the primaries of each key hold, of those that answer. */
  async #statesOf<State>(
    keyspace: RepairKeyspace,
    found: readonly Found[],
    read: (replica: Ending, refs: readonly CellRef[]) => Promise<readonly State[]>,
  ): Promise<ReadonlyMap<Found, ReadonlyMap<Ending, State>>> {
    const states = new Map(found.map((one) => [one, new Map<Ending, State>()]));
    const asking = this.#deps.replicas.map(async (replica) => {
      const own = found.filter(({ ref }) => primariesOf(keyspace, ref).includes(replica.id));
      if (!replica.votes || own.length === 0) return;
      const refs = own.map(({ ref }) => refIn(keyspace, ref.key));
      const cells = await read(replica, refs).catch(() => []);
      cells.forEach((stored, nth) => {
        const one = own[nth];
        if (one) states.get(one)?.set(replica, stored);
      });
    });
    await Promise.all(asking);
    return states;
  }

  /** These keys as they are to be repaired. */
  async #read(keyspace: RepairKeyspace, found: readonly Found[]): Promise<readonly Differing[]> {
    const states = await this.#statesOf<StoredCell>(keyspace, found, (replica, refs) =>
      replica.readMany(refs, this.#inTime()),
    );
    return found.map((one): Differing => {
      const ref = refIn(keyspace, one.ref.key);
      const request = {
        ref,
        convergence: keyspace.convergence,
        settle: (above: number) => keyspace.settle?.(ref.key, above) ?? Promise.resolve(),
      };
      const primaries = keyspace.primariesOf(keyspace.partitionOf(ref.key));
      const holdings = this.#deps.replicas.flatMap((replica) => {
        const store = primaries.find(({ id }) => id === replica.id);
        const stored = states.get(one)?.get(replica);
        return store && stored ? [{ store, stored }] : [];
      });
      return { request, holdings };
    });
  }

  #yield(): void {
    const { clock, random } = this.#deps;
    this.#restsUntilMs = clock.monotonicMs() + yieldMs * (0.5 + random.next());
  }

  #inTime(): CallOptions {
    return { deadlineMs: this.#deps.clock.monotonicMs() + callMs };
  }
}
