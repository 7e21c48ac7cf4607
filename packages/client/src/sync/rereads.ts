import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { backoffMs, withJitter } from '../backoff.ts';
import { asError, hasCode } from '../errors.ts';
import type { RereadLevel } from '../links/named-level.ts';
import { isTransientWriteError, retryAfterMsOf } from '../links/retry-policy.ts';
import { scheduleRetry } from '../network.ts';
import { confirmAtMs } from './confirmation.ts';
import type { Position } from './index-order.ts';
import { edgeAfter, type ListState } from './list-state.ts';
import { applyDenial, applyNextPage, applyReread, missingFrom } from './pages.ts';
import { Probe } from './probe.ts';
import type { RecordState } from './record-state.ts';
import type { ListSpec, Page, Row } from './list-spec.ts';
import type { Source } from './source.ts';
import type { SyncData } from './sync-data.ts';

export interface RereadDeps<Value> {
  readonly data: SyncData<Value>;
  readonly source: Source<Value>;
  /** Requests another pass over the demand: now, or at a Unix time. */
  readonly schedule: (atMs?: number) => void;
  /** Called when a list's read succeeds after a failure. */
  readonly onRecovered: () => void;
}

/** A list, or the name of a collection whose records are verified. */
type Owner<Value> = ListState<Value> | string;

const maxPageSize = 100;
/** The shortest time between two rounds of reading a collection's lists that only a gateway can compute. */
const roundMs = 1_000;
const backoff = { firstMs: 500, maxMs: 15_000 };

/** Makes the reads that events cannot replace: after a feed goes live or has a gap, to refill, and to settle a doubt. */
export class Rereads<Value> {
  readonly #deps: RereadDeps<Value>;
  /** The latest task of each owner that is in flight. */
  readonly #running = new Map<Owner<Value>, { startedAt: number; done: Promise<void> }>();
  /** Cancels the wait of each owner whose last task failed. */
  readonly #waiting = new Map<Owner<Value>, () => void>();
  readonly #failures = new Map<Owner<Value>, number>();
  /** Why the last read of each record failed. */
  readonly #errors = new WeakMap<RecordState<Value>, Error>();
  readonly #probe = new Probe(backoff);
  /** The start of the quorum read of each record that is in flight. */
  readonly #verifying = new Map<RecordState<Value>, number>();
  /** When each collection's last round started, in Unix milliseconds. */
  readonly #rounds = new Map<string, number>();

  constructor(deps: RereadDeps<Value>) {
    this.#deps = deps;
  }

  /** Starts whichever read a watched list needs. `nowMs` is the same for all lists of a pass. */
  follow(list: ListState<Value>, nowMs = Date.now()): void {
    if (this.#waiting.has(list)) return;
    const task = this.#running.get(list);
    const neededAt = Math.max(list.neededAt, list.liveAt < Infinity ? list.staleAt : 0);
    // The application's own read does not clear the error of a live list.
    const isBehind = list.readAt < neededAt || (list.isLive && !!list.error);
    const isNeeded = isBehind && (task?.startedAt ?? 0) < neededAt;
    if (isNeeded && !this.#waitsForRound(list))
      return ignore(this.#runOnList(list, () => this.#reread(list)));
    if (!task && list.edge) this.#maintain(list, isNeeded, nowMs);
  }

  /** After a gap, a count is read together with its rows. */
  #waitsForRound({ spec, edge, neededAt, liveAt }: ListState<Value>): boolean {
    if (!spec.dependsOn || !edge) return false;
    const lists = neededAt === liveAt ? this.#deps.data.listsOf(spec.selection.key) : [];
    return !lists.some((one) => one.isLive && !one.spec.dependsOn);
  }

  /** Keeps a loaded list exact and full. */
  #maintain(list: ListState<Value>, isNeeded: boolean, nowMs: number): void {
    let dueAtMs = isNeeded ? 0 : this.#dueAtMs(list);
    if (list.spec.dependsOn) dueAtMs = this.#joinRound(list, dueAtMs, nowMs);
    if (dueAtMs <= nowMs) return ignore(this.#runOnList(list, () => this.#reread(list)));
    if (dueAtMs < Infinity) this.#deps.schedule(dueAtMs);
    if (list.isLive && this.#missingRows(list) > 0)
      ignore(this.#runOnList(list, () => this.#fill(list)));
    else if (list.liveAt < Infinity && this.#lacksNext(list))
      ignore(this.#runOnList(list, () => this.#readNext(list)));
    if (list.liveAt < Infinity) this.#doubtUnreportedRows(list, nowMs);
  }

  #lacksNext(list: ListState<Value>): boolean {
    const { edge, next } = list;
    if (!list.needsNext || !edge?.hasMore || edge.cursor === undefined) return false;
    if (next?.edge !== edge) return true;
    const changedAt = this.#deps.data.peek(list.collection, next.id)?.changedAt ?? 0;
    return (
      Math.max(changedAt, list.departures.get(next.id) ?? 0) > next.readAt &&
      !this.#follows(list, next.id)
    );
  }

  #follows(list: ListState<Value>, id: string): boolean {
    const record = this.#deps.data.record(list.collection, id);
    const position = list.positionOf(record.value);
    return !!position && !list.contains(position) && list.contradiction(record) === undefined;
  }

  /** Finds out whether a row still follows a paged list, without showing that row. */
  async #readNext(list: ListState<Value>): Promise<void> {
    const { data, source } = this.#deps;
    const { edge, spec } = list;
    const page = await source.readPage(list, continuing(spec, edge?.cursor, 1));
    if (!edge || list.edge !== edge) return;
    const [row] = page.rows;
    if (row) list.next = { edge, id: row.id, readAt: page.startedAt };
    else applyNextPage(data, list, page);
  }

  /**
   * Returns when to reread a list that only a gateway can compute, and starts a round if that is now. A read before
   * `settledAtMs` is repeated once.
   */
  #joinRound(list: ListState<Value>, otherwiseAtMs: number, nowMs: number): number {
    const { isLive, collection, outdatedAt, settledAtMs, readAt, readAtMs } = list;
    let dueAtMs = otherwiseAtMs;
    if (isLive && outdatedAt > readAt) dueAtMs = 0;
    else if (isLive && settledAtMs > readAtMs) dueAtMs = Math.min(dueAtMs, settledAtMs);
    if (list.mayMissAccess && list.liveAt < Infinity)
      dueAtMs = Math.min(dueAtMs, confirmAtMs(this.#deps.data, list, nowMs));
    const lastMs = this.#rounds.get(collection) ?? -Infinity;
    if (lastMs < nowMs) dueAtMs = Math.max(dueAtMs, lastMs + roundMs);
    if (dueAtMs <= nowMs) this.#rounds.set(collection, nowMs);
    return dueAtMs;
  }

  /**
   * No event would remove a record that left before the feed went live, which a late response may bring. Nor would one
   * remove a new record that was already hidden when the feed saw it.
   */
  #doubtUnreportedRows(list: ListState<Value>, nowMs: number): void {
    const { data, schedule } = this.#deps;
    for (const { id } of data.confirmedRows(list)) {
      const record = data.record(list.collection, id);
      if (record.confirmedAt < list.liveAt) data.doubt(record, list.liveAt);
      if (record.eventDueAtMs === Infinity || !record.awaitsEvent(list.followedAtMs)) continue;
      if (record.eventDueAtMs > nowMs) schedule(record.eventDueAtMs);
      else {
        record.eventDueAtMs = Infinity;
        data.doubt(record);
      }
    }
  }

  /** Reads the loaded part of a list again now. A failure is also retried in the background. */
  refetch(list: ListState<Value>): Promise<void> {
    list.neededAt = this.#deps.data.tick();
    return this.#runOnList(list, () => this.#reread(list));
  }

  /** Loads one more page. A failure is not retried. */
  async extend(list: ListState<Value>): Promise<void> {
    for (let task = this.#running.get(list); task; task = this.#running.get(list))
      await task.done.catch(() => undefined);
    const { size } = list;
    list.size = Math.max(size, this.#deps.data.confirmedRows(list).length) + list.spec.pageSize;
    await this.#track(list, () =>
      this.#fill(list).catch((error: unknown) => {
        list.size = size;
        if (this.#deps.source.isDenied(error)) list.neededAt = this.#deps.data.tick();
        throw error;
      }),
    );
  }

  /** Reads the records that are in doubt. Each collection has one read in flight, so later doubts share the next. */
  settle(records: readonly RecordState<Value>[]): void {
    const due = records.filter((record) => {
      if ((this.#verifying.get(record) ?? 0) > record.doubtedAt) return false;
      if (record.verifyAfterMs > Date.now()) this.#deps.schedule(record.verifyAfterMs);
      return record.verifyAfterMs <= Date.now() && this.#deps.source.canRead?.(record) !== false;
    });
    for (const [collection, batch] of byCollection(due))
      if (!this.#running.has(collection) && !this.#waiting.has(collection))
        ignore(this.#run(collection, () => this.#readRecords(collection, batch)));
  }

  /** Reads records at a quorum now, unless such a read has started since `since`. */
  async verify(records: readonly RecordState<Value>[], since: number): Promise<void> {
    const unverified = records.filter((record) => record.verifiedAt < since || record.isInDoubt);
    for (const record of unverified) this.#deps.data.doubt(record, since);
    const batches = [...byCollection(unverified)];
    await Promise.all(batches.map(([collection, batch]) => this.#readRecords(collection, batch)));
  }

  /** Returns the failure that has left one of these records in doubt. */
  errorOf(records: Iterable<RecordState<Value>>): Error | undefined {
    for (const record of records) {
      if (!record.isInDoubt) this.#errors.delete(record);
      else if (this.#errors.has(record)) return this.#errors.get(record);
    }
    return undefined;
  }

  /** Cancels all retries, including those of the reads in flight. */
  clear(): void {
    this.#running.clear();
    this.wake();
  }

  /** Ends the backoff of one list, or of everything. */
  wake(list?: ListState<Value>): void {
    if (!list) this.#probe.resumeAll();
    for (const owner of list ? [list] : [...this.#waiting.keys()]) {
      this.#waiting.get(owner)?.();
      this.#waiting.delete(owner);
      this.#failures.delete(owner);
    }
  }

  async #readRecords(collection: string, records: readonly RecordState<Value>[]): Promise<void> {
    const startedAt = this.#deps.data.tick();
    for (const record of records) this.#verifying.set(record, startedAt);
    try {
      await this.#deps.source.readRecords(collection, records);
      for (const record of records) this.#errors.delete(record);
    } catch (error) {
      for (const record of records) this.#errors.set(record, asError(error));
      throw error;
    } finally {
      for (const record of records)
        if (this.#verifying.get(record) === startedAt) this.#verifying.delete(record);
      this.#deps.schedule();
    }
  }

  async #reread(list: ListState<Value>): Promise<void> {
    const { data, source } = this.#deps;
    const { spec } = list;
    const startedAtMs = Date.now();
    const loadedRows = () => (list.edge && !list.isWindow ? data.confirmedRows(list) : []);
    let [loaded, edge] = [loadedRows(), list.edge];
    const lastLoaded = () => {
      // The application may load another page meanwhile, which this read must not cut off.
      if (list.edge !== edge) [loaded, edge] = [loadedRows(), list.edge];
      return loaded.at(-1);
    };
    const maxRows = Math.max(spec.pageSize, maxPageSize);
    const wanted = Math.max(list.minRows, loaded.length);
    let all = await source.readPage(list, { ...spec, pageSize: Math.min(wanted, maxRows) });
    while (all.hasMore && wanted > 0 && !isEnough(list, all, lastLoaded())) {
      const missing = wanted - all.rows.length;
      const pageSize = Math.min(missing > 0 ? missing : spec.pageSize, maxRows);
      const page = await source.readPage(list, continuing(spec, all.lastCursor, pageSize));
      const { hasMore, lastCursor = all.lastCursor } = page;
      all = { ...all, rows: [...all.rows, ...page.rows], hasMore, lastCursor };
    }
    await this.#crossCheck(list, all, (position) => list.contains(position, edgeAfter(all)));
    list.readAtMs = startedAtMs;
    applyReread(data, list, all);
  }

  /** Reads on from a list's edge until it has enough rows or ends, because rows leave and pages can be short. */
  async #fill(list: ListState<Value>): Promise<void> {
    const { data, source } = this.#deps;
    for (let missing = this.#missingRows(list); missing > 0; missing = this.#missingRows(list)) {
      const { edge, spec } = list;
      if (edge?.cursor === undefined) return this.#reread(list);
      const pageSize = Math.min(missing, Math.max(spec.pageSize, maxPageSize));
      const page = await source.readPage(list, continuing(spec, edge.cursor, pageSize));
      const end = edgeAfter(page, edge);
      await this.#crossCheck(
        list,
        page,
        (at) => list.contains(at, end) && !list.contains(at, edge),
      );
      // If the list has started over meanwhile, this page would leave a hole.
      if (list.edge === edge) applyNextPage(data, list, page);
    }
  }

  #missingRows(list: ListState<Value>): number {
    if (!list.isWatched || !list.edge?.hasMore) return 0;
    return list.minRows - this.#deps.data.confirmedRows(list).length;
  }

  /**
   * Lets a quorum decide where a weaker read disagrees with what was known before the feed went live. Either the read
   * hit a stale replica, or the record is deleted or hidden, or the keyspace was replaced.
   */
  async #crossCheck(
    list: ListState<Value>,
    page: Page,
    isInPage: (position: Position) => boolean,
  ): Promise<void> {
    if (page.kind === 'quorum') return;
    const { data } = this.#deps;
    const since = Math.min(list.liveAt, page.startedAt);
    const isOld = ({ confirmedAt }: RecordState<Value>) => confirmedAt < since;
    const returned = page.rows.map(({ id }) => data.record(list.collection, id));
    const disputed = returned.filter((one) => (page.kind === 'cache' ? one.isInDoubt : isOld(one)));
    await this.verify(
      [...disputed, ...missingFrom(data, list, page, isInPage).filter(isOld)],
      since,
    );
  }

  /**
   * Returns when to reread a list for what no event says: the cursor of a new row, and whether a record lies within the
   * list's own cursors. A majority may lack a change that a feed has just reported, so such a read is repeated once.
   */
  #dueAtMs(list: ListState<Value>): number {
    const { data } = this.#deps;
    const { details, spec } = list;
    if (list.deniedAt > 0) return Infinity;
    const rows = data.confirmedRows(list).slice(0, list.isWindow ? list.size : undefined);
    const [start, end] = spec.isBackward ? [rows.at(-1), rows[0]] : [rows[0], rows.at(-1)];
    const ends = [details.startCursor && start, details.endCursor && end];
    const needsCursor = (row: Row) =>
      (details.rowCursors ?? ends.includes(row)) && list.cursorOf(row) === undefined;
    const open = rows.filter(needsCursor).map(({ id }) => data.record(list.collection, id));
    if ((spec.origin ?? spec.limit) !== undefined)
      for (const record of data.candidatesOf(list)) {
        const position = list.positionOf(record.value);
        if (position && list.isUndecided(position)) open.push(record);
      }
    return open.reduce((earliest, { changedAt, settledAtMs }) => {
      if (changedAt > list.readAt) return 0;
      const wasEarly = settledAtMs > list.readAtMs && settledAtMs > -Infinity;
      return wasEarly ? Math.min(earliest, settledAtMs) : earliest;
    }, Infinity);
  }

  #runOnList(list: ListState<Value>, task: () => Promise<void>): Promise<void> {
    const { data, source, onRecovered } = this.#deps;
    const startedAt = data.tick();
    return this.#run(list, task, (error) => {
      if (list.error && !error) onRecovered();
      list.error = error;
      const isDenied = source.isDenied(error);
      if (isDenied) applyDenial(data, list, startedAt);
      // A full read also replaces a cursor that is no longer valid.
      if (error && (!isDenied || list.isLive)) list.neededAt = data.tick();
      data.listChanged(list);
    });
  }

  /** Runs a task, and backs off if it fails. A later task of the same owner supersedes it. */
  #run(owner: Owner<Value>, task: () => Promise<void>, onEnd?: (error?: Error) => void) {
    this.#waiting.get(owner)?.();
    this.#waiting.delete(owner);
    const isLatest = () => this.#running.get(owner)?.done === done;
    const done: Promise<void> = this.#track(owner, async () => {
      try {
        await task();
      } catch (error) {
        if (!isLatest() || (typeof owner !== 'string' && !owner.isWatched)) throw error;
        onEnd?.(asError(error));
        this.#backOff(owner, error);
        throw error;
      }
      if (!isLatest()) return;
      if (this.#failures.delete(owner)) this.#probe.resumeAll();
      onEnd?.();
    });
    return done;
  }

  #track(owner: Owner<Value>, task: () => Promise<void>): Promise<void> {
    const startedAt = this.#deps.data.tick();
    const done: Promise<void> = task().finally(() => {
      if (this.#running.get(owner)?.done === done) this.#running.delete(owner);
      this.#deps.schedule();
    });
    this.#running.set(owner, { startedAt, done });
    return done;
  }

  #backOff(owner: Owner<Value>, error: unknown): void {
    const failures = this.#failures.get(owner) ?? 0;
    this.#failures.set(owner, failures + 1);
    const delayMs = retryAfterMsOf(error) + withJitter(backoffMs(failures, backoff));
    const resume = (): void => {
      this.#waiting.delete(owner);
      this.#deps.schedule();
    };
    const isOutage =
      !CombinedGraphQLErrors.is(error) &&
      isTransientWriteError(error) &&
      retryAfterMsOf(error) === 0;
    this.#waiting.set(owner, isOutage ? this.#probe.wait(resume) : scheduleRetry(delayMs, resume));
  }
}

/** Returns the page that follows a cursor. The offset lies before it, but a list that has one may have other cursors. */
function continuing<Value>(
  spec: ListSpec<Value>,
  origin: string | undefined,
  pageSize: number,
): ListSpec<Value> {
  return { ...spec, origin, pageSize, offset: spec.offset && 0 };
}

/** Reads at `quorum`. If that is not allowed, it tries QUORUM, and last the default level, which may be weaker. */
export async function readAtQuorum<Result>(
  quorum: RereadLevel,
  read: (level?: RereadLevel) => Promise<Result>,
): Promise<Result> {
  for (const level of new Set([quorum, 'QUORUM' as const])) {
    try {
      return await read(level);
    } catch (error) {
      if (!hasCode(error, 'LEVEL_NOT_ALLOWED')) throw error;
    }
  }
  return read();
}

/** Returns whether a read failed because too few replicas responded. */
export function lacksQuorum(error: unknown): boolean {
  return hasCode(error, 'QUORUM_UNAVAILABLE') || hasCode(error, 'READ_TIMEOUT');
}

/**
 * A list that had reached its end is read as far as its last row. No shown row drops out, and rows that were appended
 * meanwhile, however many, wait for the next page.
 */
export function isEnough<Value>(
  list: ListState<Value>,
  all: Page,
  lastLoaded: Row | undefined,
): boolean {
  if (all.rows.length < list.minRows) return false;
  if (list.isWindow) return true;
  if (list.edge?.hasMore !== false) return list.isCoveredBy(edgeAfter(all));
  const lastRead = all.rows.at(-1);
  return !lastLoaded || (!!lastRead && list.compare(lastRead.position, lastLoaded.position) >= 0);
}

function byCollection<Value>(records: readonly RecordState<Value>[]) {
  const groups = new Map<string, RecordState<Value>[]>();
  for (const record of records) {
    const group = groups.get(record.collection) ?? [];
    groups.set(record.collection, group);
    group.push(record);
  }
  return groups;
}

/** A background read reports its failure through its list, and is retried. */
function ignore(task: Promise<void>): void {
  task.catch(() => undefined);
}
