import { refName, type CellRef } from '../../replica/cell-ref.ts';
import type { BriefCell, CallOptions, StoredCell } from '../../replica/replica.ts';
import type { DeadCell } from '../../replica/retirement.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { keysAtOnce } from '../../../base/runtime/heap.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { Log } from '../../../base/runtime/log.ts';
import { repeat, type Loop } from '../../../base/runtime/loop.ts';
import type { Metrics } from '../../../base/runtime/metrics.ts';
import type { Random } from '../../../base/runtime/random.ts';
import { refIn, type RepairKeyspace } from '../anti-entropy/repair-keyspace.ts';
import type { DivergentKey, ReadRepair } from '../read-repair.ts';
import { lwwDelayMs } from './deletion-marker.ts';
import {
  groupByKeyspace,
  mergePages,
  findRetirable,
  hasReachableMajority,
  primaryIdsOf,
  type DeadCellPage,
  type RetirementReplica,
  type DeadKey,
  type RetirableCell,
} from './dead-keys.ts';

export interface RetirerDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly metrics: Metrics;
  /** See `ScanDuty`. */
  readonly duty: { readonly isOnDuty: boolean };
  readonly repair: Pick<ReadRepair, 'scheduleMany'>;
  readonly replicas: readonly RetirementReplica[];
  /** Resolves to undefined if the keyspace was dropped. Rejects if that cannot be determined. */
  readonly keyspaceOf: (keyspace: Omit<CellRef, 'key'>) => Promise<RepairKeyspace | undefined>;
}

const callTimeoutMs = 2_000;
const pageCells = 2_000;
/** Kept small, because a write to any of these keys waits for the whole statement. */
const maxCellsPerStatement = 250;
const maxRepairsPerPass = keysAtOnce(250);
/** Delay before retiring an expired cell. Until then, a gateway with a slow clock may consider it live. */
const expiryGraceMs = 500;
/** Time during which a deletion is left to the `DeletionMarker` of the gateway that wrote it. */
const markerGraceMs = 1_000;
/** Time allowed for a write to reach the other replicas. Older differences are repaired. */
const forwardGraceMs = 2_500;
/** Average time to back off when another gateway is doing the same work. */
const yieldMs = 2_000;
const minDelayMs = 20;
/** In intervals of the loop: the time between two checks for work, and how long passes follow one that finds any. */
const checkIntervals = { quiet: 2.5, busy: 10 };

/**
 * Retires dead cells (see `Retirement`): cells that have expired, which also reports the expiry in the change log, and
 * deletions that the `DeletionMarker` missed. Replicas that disagree are repaired first.
 *
 * The gateway on duty runs this, and backs off if it finds that another one retired the cells first.
 */
export class Retirer {
  readonly #deps: RetirerDeps;
  /** Cursor for the next pass, so that cells that cannot be retired yet do not block later ones. */
  #after: DeadCell | undefined;
  #loop: Loop | undefined;
  #stopped = false;
  #currentPass: Promise<unknown> = Promise.resolve();
  #pausedUntilMs = 0;
  #nextCheckMs = -Infinity;
  #hasWork = false;

  constructor(deps: RetirerDeps) {
    this.#deps = deps;
  }

  start(everyMs: number): void {
    const { clock, log, duty } = this.#deps;
    this.#loop = repeat({ clock, log, name: 'retirement', everyMs }, async () => {
      if (!duty.isOnDuty || !(await this.#checkForWork(everyMs))) return;
      while (!this.#stopped && clock.monotonicMs() >= this.#pausedUntilMs) {
        const startMs = clock.monotonicMs();
        this.#currentPass = this.runPass();
        if ((await this.#currentPass) === 0) return;
        // Leave half of the time to user requests.
        await clock.sleep(Math.max(minDelayMs, clock.monotonicMs() - startMs));
      }
    });
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    this.#loop?.stop();
    await this.#currentPass.catch(() => undefined);
  }

  /** Processes one page from every replica and returns the number of cells retired. */
  async runPass(): Promise<number> {
    const { clock } = this.#deps;
    const voters = this.#deps.replicas.filter(({ votes }) => votes);
    const pages = await Promise.all(
      voters.map((replica) => this.#fetchPage(replica, clock.nowMs())),
    );
    // Read after the replicas have responded: until then the clock may be unsynchronized.
    const nowMs = clock.nowMs();
    const { keys, upTo } = mergePages(pages);
    this.#after = upTo;
    const retirable = await Promise.all(
      groupByKeyspace(keys).map((group) => this.#findRetirable(group, nowMs)),
    );
    return this.#retire(retirable.flat());
  }

  /** Looks ahead to the cells that become due before the next check, so that rarer checks delay none of them. */
  async #checkForWork(everyMs: number): Promise<boolean> {
    const { clock, replicas } = this.#deps;
    const startMs = clock.monotonicMs();
    if (startMs < this.#nextCheckMs) return this.#hasWork;
    const byMs = Math.ceil(
      clock.nowMs() + Math.ceil(checkIntervals.quiet) * everyMs - expiryGraceMs,
    );
    const pages = await Promise.all(
      replicas
        .filter(({ votes }) => votes)
        .map((one) => one.listDeadCells({ byMs, limit: 1 }, this.#callOptions()).catch(() => [])),
    );
    this.#hasWork = pages.some((cells) => cells.length > 0);
    this.#nextCheckMs = startMs + everyMs * checkIntervals[this.#hasWork ? 'busy' : 'quiet'];
    return this.#hasWork;
  }

  async #fetchPage(replica: RetirementReplica, byMs: number): Promise<DeadCellPage> {
    const request = { byMs: byMs - expiryGraceMs, after: this.#after, limit: pageCells };
    const cells = await replica.listDeadCells(request, this.#callOptions()).catch(() => []);
    return { replica, cells, isFull: cells.length === pageCells };
  }

  /** All of the keys must belong to one keyspace. */
  async #findRetirable(
    keys: readonly [DeadKey, ...DeadKey[]],
    nowMs: number,
  ): Promise<readonly RetirableCell[]> {
    const keyspace = await this.#deps.keyspaceOf(keys[0].ref).catch(() => undefined);
    if (!keyspace) return [];
    const graceMs = markerGraceMs + (keyspace.convergence.isLww ? lwwDelayMs : 0);
    const due = keys.filter(({ reports }) =>
      [...reports.values()].every(
        ({ deadSinceMs, hasExpired }) =>
          deadSinceMs <= nowMs - (hasExpired ? expiryGraceMs : graceMs),
      ),
    );
    const retirable = due.flatMap((deadKey) => findRetirable(keyspace, deadKey, deadKey.reports));
    const retirableNames = new Set(retirable.map(({ dead }) => refName(dead.ref)));
    const others = due.filter(({ ref }) => !retirableNames.has(refName(ref)));
    // Attach the epoch in which the majority was counted, so a replica that has fenced it rejects the call.
    return [...retirable, ...(await this.#checkByKey(keyspace, others, nowMs))].map(
      ({ replica, dead }) => ({
        replica,
        dead: { ...dead, ref: refIn(keyspace, dead.ref.key) },
      }),
    );
  }

  /** Sends one statement at a time per replica, leaving connections and CPU to user requests. */
  async #retire(retirable: readonly RetirableCell[]): Promise<number> {
    const byReplica = Map.groupBy(retirable, ({ replica }) => replica);
    const counts = [...byReplica].map(async ([replica, group]) => {
      let retired = 0;
      for (
        let offset = 0;
        offset < group.length && !this.#stopped;
        offset += maxCellsPerStatement
      ) {
        const calls = group
          .slice(offset, offset + maxCellsPerStatement)
          .map(({ dead }) => replica.retire(dead, this.#callOptions()).catch(() => false));
        retired += (await Promise.all(calls)).filter(Boolean).length;
      }
      return retired;
    });
    const retired = (await Promise.all(counts)).reduce((sum, count) => sum + count, 0);
    this.#deps.metrics.tombstones.inc({ result: 'retired' }, retired);
    if (retired < retirable.length / 2) this.#yield();
    return retired;
  }

  /** Checks keys that only some replicas reported. The others have already retired them or hold a different cell. */
  async #checkByKey(
    keyspace: RepairKeyspace,
    candidates: readonly DeadKey[],
    nowMs: number,
  ): Promise<readonly RetirableCell[]> {
    const keys = candidates.filter(({ ref }) =>
      hasReachableMajority(keyspace, ref, this.#deps.replicas),
    );
    if (keys.length === 0) return [];
    const states = await this.#readStates<BriefCell>(keyspace, keys, (replica, refs) =>
      replica.readDigests(refs, this.#callOptions()),
    );
    const retirable = keys.flatMap((deadKey) =>
      findRetirable(keyspace, deadKey, states.get(deadKey) ?? new Map()),
    );
    const differing = keys.filter((deadKey) => {
      const isOld = [...deadKey.reports.values()].every(
        ({ deadSinceMs }) => deadSinceMs < nowMs - forwardGraceMs,
      );
      const digests = [...(states.get(deadKey)?.values() ?? [])].map(({ digest }) => digest);
      return isOld && digests.some((digest) => digest !== digests[0]);
    });
    if (differing.length > 0)
      this.#deps.repair.scheduleMany(() =>
        this.#readDivergent(keyspace, differing.slice(0, maxRepairsPerPass)),
      );
    return retirable;
  }

  /** Reads each key from its primaries, omitting those that do not respond. */
  async #readStates<State>(
    keyspace: RepairKeyspace,
    keys: readonly DeadKey[],
    read: (replica: RetirementReplica, refs: readonly CellRef[]) => Promise<readonly State[]>,
  ): Promise<ReadonlyMap<DeadKey, ReadonlyMap<RetirementReplica, State>>> {
    const states = new Map(keys.map((deadKey) => [deadKey, new Map<RetirementReplica, State>()]));
    const reads = this.#deps.replicas.map(async (replica) => {
      const group = keys.filter(({ ref }) => primaryIdsOf(keyspace, ref).includes(replica.id));
      if (!replica.votes || group.length === 0) return;
      const refs = group.map(({ ref }) => refIn(keyspace, ref.key));
      const cells = await read(replica, refs).catch(() => []);
      cells.forEach((stored, index) => {
        const deadKey = group[index];
        if (deadKey) states.get(deadKey)?.set(replica, stored);
      });
    });
    await Promise.all(reads);
    return states;
  }

  async #readDivergent(
    keyspace: RepairKeyspace,
    keys: readonly DeadKey[],
  ): Promise<readonly DivergentKey[]> {
    const states = await this.#readStates<StoredCell>(keyspace, keys, (replica, refs) =>
      replica.readMany(refs, this.#callOptions()),
    );
    return keys.map((deadKey): DivergentKey => {
      const ref = refIn(keyspace, deadKey.ref.key);
      const request = {
        ref,
        convergence: keyspace.convergence,
        settle: (above: number) => keyspace.settle?.(ref.key, above) ?? Promise.resolve(),
      };
      const primaries = keyspace.primariesOf(keyspace.partitionOf(ref.key));
      const copies = this.#deps.replicas.flatMap((replica) => {
        const store = primaries.find(({ id }) => id === replica.id);
        const stored = states.get(deadKey)?.get(replica);
        return store && stored ? [{ store, stored }] : [];
      });
      return { request, copies };
    });
  }

  #yield(): void {
    const { clock, random } = this.#deps;
    this.#pausedUntilMs = clock.monotonicMs() + yieldMs * (0.5 + random.next());
  }

  #callOptions(): CallOptions {
    return deadlineIn(this.#deps.clock, callTimeoutMs);
  }
}
