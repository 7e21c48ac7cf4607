import type { Cell } from '../../causality/cell.ts';
import { includes } from '../../causality/version-vector.ts';
import { digestOf } from '../../causality/cell-codec.ts';
import { refName } from '../../replica/cell-ref.ts';
import { absentCell, ReplicaError, type CellRef, type Replica } from '../../replica/replica.ts';
import { charsOf } from '../../replica/guard/traffic.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { withDeadline } from '../../../base/runtime/deadline.ts';
import type { DeletionMarker } from '../../repair/retirement/deletion-marker.ts';
import type { Metrics } from '../../../base/runtime/metrics.ts';
import type { HybridClock } from '../../../base/runtime/hybrid-clock.ts';
import { CellCache, type CachedCell } from './cell-cache.ts';
import type { Change } from './change.ts';
import { changeChars } from './compose-document.ts';
import { compose } from './compose.ts';
import { createMinted, type Minted } from './minted.ts';
import { SlotMap } from '../../../base/runtime/slots.ts';
import { smallCacheBytes } from '../../../base/runtime/heap.ts';
import { resultOf, withPauses } from '../../../base/runtime/pauses.ts';
import { finish, inSlice } from '../../../base/runtime/time-slices.ts';
import { Postponement, type MintDeadlines } from './mint-deadlines.ts';

interface PendingMint {
  readonly deadlines: MintDeadlines;
  readonly change: Change;
  readonly resolve: (minted: Minted) => void;
  readonly reject: (error: Error) => void;
}

export interface MintSite {
  readonly replica: Replica;
  readonly ref: CellRef;
  /** See `retirementQuorum`. Absent if the replica is a fallback. */
  readonly majority?: number;
}

interface MintQueue {
  readonly replica: Replica;
  readonly site: MintSite;
  waiting: PendingMint[];
  /** The in-flight swap cannot take effect after this time. */
  busyUntilMs: number;
  /** The latest wait for a merge. It ends before the next group starts. */
  postponement?: Postponement;
}

const maxGroupSize = 100;
const recheckMs = 50;
const maxDocumentCharsPerSwap = 200_000;
/** At most about 15,000 small cells, or a minute or two of writes. */
const cacheBytes = smallCacheBytes();

/**
 * Mints dots by compare-and-swap, with one queue per key, replica and epoch.
 *
 * Changes that arrive while a swap is in flight are batched into the next one, each with its own dot. A hot key
 * therefore costs one row version per round trip rather than per write. The expected cell comes from a cache or the
 * write's own read. A wrong one costs a round trip, because a failed swap returns the current cell.
 */
export class Minter {
  readonly #clock: Clock;
  readonly #hybridClock: HybridClock;
  readonly #queues = new SlotMap<MintQueue>();
  readonly #cache = new CellCache(cacheBytes);
  readonly #deletions: DeletionMarker;
  readonly #metrics: Metrics;

  constructor(deps: {
    clock: Clock;
    hybridClock: HybridClock;
    deletions: DeletionMarker;
    metrics: Metrics;
  }) {
    this.#metrics = deps.metrics;
    this.#deletions = deps.deletions;
    this.#clock = deps.clock;
    this.#hybridClock = deps.hybridClock;
  }

  /** Rejects with a `ReplicaError`, or with an error from `compose`. */
  mint(site: MintSite, change: Change, deadlines: MintDeadlines): Promise<Minted> {
    // Batched with a later epoch, a stale write would pass the fence and still count its quorum under the old epoch.
    const name = `${site.replica.id}\0${site.ref.epoch ?? 0}\0${refName(site.ref)}`;
    return new Promise((resolve, reject) => {
      const pending = { change, deadlines, resolve, reject };
      const queue = this.#queues.get(name);
      if (queue) return this.#enqueue(queue, pending);
      const created: MintQueue = {
        replica: site.replica,
        site,
        waiting: [pending],
        busyUntilMs: 0,
      };
      this.#queues.set(name, created);
      void this.#drain(name, created);
    });
  }

  /** Queues a change behind the in-flight swap, and rejects it if it is still queued at its `applyByMs`. */
  #enqueue(queue: MintQueue, pending: PendingMint): void {
    queue.waiting.push(pending);
    queue.postponement?.add(pending.deadlines);
    const { applyByMs } = pending.deadlines;
    if (applyByMs >= queue.busyUntilMs) return;
    this.#clock.after(applyByMs - this.#clock.monotonicMs(), () => {
      if (pending.deadlines.applyByMs > applyByMs) return;
      const isStillWaiting = queue.waiting.includes(pending);
      queue.waiting = queue.waiting.filter((other) => other !== pending);
      if (isStillWaiting) pending.reject(queueTimeout());
    });
  }

  async #drain(name: string, queue: MintQueue): Promise<void> {
    while (queue.waiting.length > 0) {
      const group = this.#rejectExpired(
        queue.waiting.splice(0, groupSizeFor(this.#cache.get(name) ?? absentCell, queue.waiting)),
      );
      if (group.length === 0) continue;
      const minting = this.#mintGroup(name, queue, group).catch((error: unknown) => {
        this.#cache.take(name);
        const reason = error instanceof Error ? error : new Error(String(error));
        for (const { reject } of group) reject(reason);
      });
      // A swap that can no longer take effect must not hold up the next batch.
      await withDeadline(this.#clock, minting, queue.busyUntilMs);
      if (earliestApplyBy(group) > queue.busyUntilMs) await this.#outlast(group, minting);
      queue.postponement?.end();
    }
    this.#queues.delete(name);
  }

  /** Waits for a group whose time has been postponed, and can still move in either direction. */
  async #outlast(group: readonly PendingMint[], minting: Promise<void>): Promise<void> {
    const clock = this.#clock;
    const ended = minting.then(() => true);
    while (clock.monotonicMs() < earliestApplyBy(group))
      if (await withDeadline(clock, ended, clock.monotonicMs() + recheckMs)) return;
  }

  /** Rejects expired changes, so that they do not shorten the batch's deadline, and returns the rest. */
  #rejectExpired(group: PendingMint[]): PendingMint[] {
    const nowMs = this.#clock.monotonicMs();
    const late = group.filter(({ deadlines }) => deadlines.applyByMs <= nowMs);
    for (const { reject } of late) reject(queueTimeout());
    return late.length === 0 ? group : group.filter((pending) => !late.includes(pending));
  }

  /** Returns undefined if the group's time has run out, and a promise only if it has to wait. */
  #composeInTurn(name: string, queue: MintQueue, group: PendingMint[], current: CachedCell) {
    // The cell may be larger than the one that the group was sized for.
    if (this.#queues.get(name) === queue)
      queue.waiting.unshift(...group.splice(groupSizeFor(current, group)));
    const clock = this.#clock;
    const merges = group.some(({ change }) => change.merging);
    const step = () => {
      const nowMs = clock.monotonicMs();
      if (group.some(({ deadlines }) => deadlines.applyByMs <= nowMs)) return undefined;
      const { incarnation } = queue.replica;
      const steps = () =>
        compose(current, group, { clock, hybridClock: this.#hybridClock, incarnation });
      if (!merges) return finish(steps());
      const chars = group.reduce((sum, { change }) => sum + changeChars(current.cell, change), 0);
      return resultOf({ chars, inputs: [incarnation], steps });
    };
    return merges ? inSlice(clock, () => withPauses(clock, step)) : step();
  }

  /** Keeps the queue waiting too, because its changes would merge a state that this group is about to replace. */
  async #postponing<Result>(
    queue: MintQueue,
    group: readonly PendingMint[],
    composing: Promise<Result>,
  ): Promise<Result | undefined> {
    queue.postponement?.end();
    const postponement = (queue.postponement = new Postponement(this.#clock));
    for (const { deadlines } of [...group, ...queue.waiting]) postponement.add(deadlines);
    const composed = await composing.finally(() => postponement.end());
    return earliestApplyBy(group) > this.#clock.monotonicMs() ? composed : undefined;
  }

  /** Prefers the cell that the write has read, unless this gateway has stored a later one. */
  #expectedCell(name: string, guess: Cell | undefined): CachedCell {
    const cached: CachedCell = this.#cache.get(name) ?? absentCell;
    if (!guess || !includes(guess.context, cached.cell.context)) return cached;
    if (digestOf(guess) === cached.digest) return cached;
    this.#metrics.writePaths.inc({ path: 'guess' });
    return withCell(cached, guess);
  }

  async #mintGroup(name: string, queue: MintQueue, group: PendingMint[]): Promise<void> {
    // Use the earliest time, because after it that writer may have moved on to another replica.
    let applyByMs = earliestApplyBy(group);
    const deadlineMs = Math.max(...group.map((pending) => pending.deadlines.deadlineMs));
    queue.busyUntilMs = applyByMs;
    let current = this.#expectedCell(name, group[0]?.change.guess);
    let verified = false;
    while (this.#clock.monotonicMs() < applyByMs) {
      const { site } = queue;
      const composing = this.#composeInTurn(name, queue, group, current);
      const composed =
        composing instanceof Promise ? await this.#postponing(queue, group, composing) : composing;
      if (!composed) break;
      applyByMs = earliestApplyBy(group);
      const { cell, applied, rejected } = composed;
      if (!verified && cell === current.cell) {
        // No swap will verify this cell, and a guess must neither reject a write nor acknowledge one.
        current = await queue.replica.read(site.ref, { deadlineMs: applyByMs });
        verified = true;
        continue;
      }
      if (cell !== current.cell) {
        const { incarnation } = queue.replica;
        if (incarnation === undefined)
          throw new ReplicaError('DOWN', 'not connected to the replica yet', false);
        const { digest: expected, cell: previous, emptied = 0 } = current;
        const request = { expected, previous, next: cell, mintedBy: incarnation, emptied };
        const result = await queue.replica.swap(site.ref, request, {
          deadlineMs,
          applyByMs,
          listsCheckedFor: Math.min(
            ...applied.map(({ change }) => change.listsCheckedFor ?? Infinity),
          ),
        });
        if (result.status !== 'swapped') {
          current = result.current;
          verified = true;
          continue;
        }
      }
      const deletion = this.#deletions.track(site.ref, cell, site);
      deletion?.recordHolder(queue.replica);
      const minted = createMinted({ clock: this.#clock, cell, previous: current, deletion });
      this.#cache.set(name, withCell(current, cell));
      for (const { resolve } of applied) resolve(minted);
      for (const [{ reject }, error] of rejected) reject(error);
      return;
    }
    throw new ReplicaError(
      'TIMEOUT',
      'timed out competing with concurrent writes to this key',
      false,
    );
  }
}

/** Each change processes the whole document, so large ones get smaller batches to avoid blocking the event loop. */
function groupSizeFor({ cell }: CachedCell, waiting: readonly PendingMint[]): number {
  if (!waiting[0]?.change.merging) return maxGroupSize;
  let [documentChars, totalChars] = [charsOf(cell), 0];
  const excess = waiting.slice(0, maxGroupSize).findIndex(({ change }) => {
    documentChars = Math.max(documentChars, change.value?.length ?? 0);
    return (totalChars += documentChars) > maxDocumentCharsPerSwap;
  });
  return excess < 0 ? maxGroupSize : Math.max(1, excess);
}

function earliestApplyBy(group: readonly PendingMint[]): number {
  return Math.min(...group.map(({ deadlines }) => deadlines.applyByMs));
}

function withCell(current: CachedCell, cell: CachedCell['cell']): CachedCell {
  return cell === current.cell ? current : { ...current, cell, digest: digestOf(cell) };
}

function queueTimeout(): ReplicaError {
  return new ReplicaError('TIMEOUT', 'timed out waiting for earlier writes to this key', false);
}
