import { ballotTimeUs, nextBallot } from '../../causality/ballot.ts';
import { incarnationOf } from '../../causality/dot.ts';
import type { EmptyRow } from '../../replica/empty-row-store.ts';
import type { Replica, StoredCell } from '../../replica/replica.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import { keysAtOnce } from '../../../base/runtime/heap.ts';
import { refIn, type RepairKeyspace } from './repair-keyspace.ts';
import type { ReaperDeps } from './tombstone-reaper.ts';

export interface EmptyRowSearch {
  readonly keyspace: RepairKeyspace;
  /** Any member can hold empty rows, also of keys that it does not own. */
  readonly holder: Replica;
  /** Called after each step with the time that it took. Return false to stop. */
  readonly proceed: (workedMs: number) => Promise<boolean>;
}

const callTimeoutMs = 10_000;
const examinedRows = 4_096;
const stepKeys = keysAtOnce(256);

/**
 * Deletes rows that have been empty for the grace period (docs/internals/repair.md).
 *
 * Invariant: a primary forgets a promise only if no lower ballot can reach it again. The floor stops prepares and
 * accepts, but not repair. So the floor rises on all primaries first, and none of them may hold a value after that.
 */
export class EmptyRowReaper {
  readonly minAgeMs: number;
  readonly #deps: ReaperDeps;

  constructor(deps: ReaperDeps) {
    this.#deps = deps;
    this.minAgeMs = deps.graceMs;
  }

  /** Call it only after a pass has searched every member for misplaced rows. Rejects if a replica fails. */
  async reap(search: EmptyRowSearch): Promise<void> {
    const { clock, isHealthy, graceMs: minAgeMs } = this.#deps;
    const { keyspace, holder, proceed } = search;
    const request = { tenant: keyspace.tenant, storageName: keyspace.storageName, minAgeMs };
    let startMs = clock.monotonicMs();
    const pause = () =>
      proceed(clock.monotonicMs() - startMs).finally(() => (startMs = clock.monotonicMs()));
    for (let after: string | undefined; isHealthy(holder, keyspace);) {
      const options = deadlineIn(clock, callTimeoutMs);
      const page = await holder.listEmptyRows({ ...request, after, limit: examinedRows }, options);
      // A floor above a recent promise would reject rounds that are still running, on any key.
      const due = page.rows.filter(
        ({ promised }) => ballotTimeUs(promised) / 1_000 <= clock.nowMs() - minAgeMs,
      );
      for (let at = 0; at < due.length; at += stepKeys) {
        await this.#reapRows(search, due.slice(at, at + stepKeys));
        if (!(await pause())) return;
      }
      if (page.next === undefined || !(await pause())) return;
      after = page.next;
    }
  }

  async #reapRows({ keyspace, holder }: EmptyRowSearch, due: readonly EmptyRow[]): Promise<void> {
    const { clock, metrics, graceMs: minAgeMs, hasHint, isHealthy } = this.#deps;
    const rows = due
      .map((row) => ({ ...row, primaries: keyspace.primariesOf(keyspace.partitionOf(row.key)) }))
      .filter(({ primaries }) => primaries.every((replica) => isHealthy(replica, keyspace)));
    // It follows from ballots that were issued, so a wrong clock here cannot raise it any further.
    const highest = Math.max(0, ...rows.map(({ promised }) => promised));
    const floor = nextBallot(highest, { number: 0, nowMs: 0 });
    const acceptors = new Set(rows.flatMap(({ primaries }) => [holder, ...primaries]));
    const options = () => deadlineIn(clock, callTimeoutMs);
    await Promise.all([...acceptors].map((replica) => replica.raisePromiseFloor(floor, options())));
    const reaping = rows.map(async ({ key, promised, primaries }) => {
      const ref = refIn(keyspace, key);
      // A hint is removed after its delivery, so in this order no value passes between the two checks unseen.
      if (await hasHint(ref)) return;
      const states = await Promise.all(primaries.map((replica) => replica.read(ref, options())));
      const isNeeded = primaries.some(({ id }) => id === holder.id)
        ? states.some(({ digest }) => digest !== 0n)
        : states.some((state) => mayHaveDotOf(holder, state));
      if (await holder.reapEmptyRow(ref, { promised, minAgeMs, isNeeded }, options()))
        metrics.tombstones.inc({ result: 'erased' });
    });
    await Promise.all(reaping);
  }
}

/** Without its `emptied` count, a replica would mint under an old name again, and so cover this dot. See `actorOf`. */
function mayHaveDotOf({ incarnation }: Replica, { cell }: StoredCell): boolean {
  return [...cell.context.keys()].some(
    (actor) => incarnation === undefined || incarnationOf(actor) === incarnation,
  );
}
