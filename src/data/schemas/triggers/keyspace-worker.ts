import { detached } from '../../../base/runtime/detached.ts';
import type { FailureLog } from '../../../base/runtime/failure-log.ts';
import type { Limiter } from '../../../base/runtime/limiter.ts';
import { pastOf, type Cell } from '../../../replication/causality/cell.ts';
import { merge } from '../../../replication/causality/version-vector.ts';
import type { Change } from '../../../replication/replica/change-source.ts';
import { detachedVector } from '../../service/cache/sizes.ts';
import { keyOf, storedName } from '../follower/log-follower.ts';
import { Backlog } from './backlog.ts';
import { nothingKnown } from './causes.ts';
import { isConflict, noHistory, readRecords, recentKey, runTask } from './run-task.ts';
import type { Outcome, Recent, RunDeps, Subject } from './run-task.ts';
import { scanPage, startOfScan } from './scan.ts';
import { newTask, type Task } from './task-queue.ts';
import type { Coverage, TriggerRecords } from './trigger-records.ts';
import { versionOf } from './versions.ts';

export interface WorkerDeps extends RunDeps {
  readonly records: TriggerRecords;
  readonly term: number;
  /** These bound the reads of records, and the pages that are loaded or scanned, for all keyspaces together. */
  readonly reads: Limiter;
  readonly pages: Limiter;
  /** The tasks of all keyspaces that are being read or called. */
  readonly running: Set<Task>;
  readonly failures: FailureLog;
  /** Returns the time from which a keyspace with this coverage may still be owed calls. */
  readonly owedSinceMs: (coverage: Coverage | undefined) => number | undefined;
  /** Ends the term, because the state in memory no longer matches the stored one. */
  readonly fail: (error: unknown) => void;
}

/** The most handlers that run concurrently for one keyspace, and again for its failing tasks. One that has taken `slowMs` no longer counts. */
const maxConcurrent = 32;
const slowMs = 1_000;
/** The limits that slow handlers count toward too. Failing tasks start first, but get at most half of a keyspace's calls. */
const maxRunning = { keyspace: 256, gateway: 2_048 };
const scanRetryMs = 2_000;
const maxDetailChars = 500;

/** Runs the trigger of one keyspace of one tenant. */
export class KeyspaceWorker {
  readonly backlog: Backlog;
  subject: Subject;
  /** The size of the backlog when it was last saved. */
  size = { waiting: 0, failing: 0 };
  readonly #deps: WorkerDeps;
  readonly #key: string;
  #coverage: Coverage | undefined;
  #storedCoverage: Coverage | undefined;
  /** The start of each call that is not slow yet. */
  readonly #startsMs = new Map<Task, number>();
  /** Halves whenever handlers conflict, because more of them would only conflict more. */
  #concurrency = maxConcurrent;
  #scanAtMs = -Infinity;
  #isReading = false;
  #isPaging = false;
  #isScheduled = false;
  #isClosed = false;

  constructor(deps: WorkerDeps, subject: Subject, coverage: Coverage | undefined) {
    const { storageName } = subject.keyspace;
    this.#deps = { ...deps, isActive: () => !this.#isClosed && deps.isActive() };
    this.#key = keyOf(subject.keyspace);
    this.subject = subject;
    this.backlog = new Backlog({ ...deps, key: this.#key, storageName });
    this.#storedCoverage = coverage;
    this.#coverage = coverage?.scan ? { ...coverage, term: deps.term } : coverage;
  }

  get coverage(): Coverage | undefined {
    return this.#coverage;
  }

  /** True if it is stored that the logs and a scan have shown every change. */
  get isCovered(): boolean {
    return this.#coverage === this.#storedCoverage && !this.#coverage?.scan;
  }

  get hasUnsavedWork(): boolean {
    return this.backlog.hasChanged || this.#coverage !== this.#storedCoverage;
  }

  get isIdle(): boolean {
    return this.isCovered && !this.hasUnsavedWork && this.backlog.isEmpty;
  }

  /** Starts a scan, unless the keyspace has had one for this generation of its trigger. */
  cover(generation: string): void {
    const { keyspace, trigger } = this.subject;
    const id = `${keyspace.storageName} ${trigger} ${generation}`;
    if (this.#coverage?.id === id) return;
    const { term, cluster, owedSinceMs } = this.#deps;
    const [sinceMs, scan] = [owedSinceMs(this.#coverage), startOfScan(cluster, keyspace)];
    this.#coverage = { term, id, trigger, sinceMs, scan };
  }

  /** Adds a task for each change that is new. Call `backlog.spill` afterwards. */
  observe(changes: readonly Pick<Change, 'key' | 'cell' | 'expired'>[]): void {
    const { coordinator, recent } = this.#deps;
    const { keyspace } = this.subject;
    const [nowMs, dueMs] = [coordinator.clock.nowMs(), coordinator.clock.monotonicMs()];
    const sinceMs = Math.min(this.subject.sinceMs(), this.#coverage?.sinceMs ?? Infinity);
    for (const { key: loggedKey, cell, expired } of changes) {
      const version = versionOf(cell, nowMs);
      if (!version || (version.changedAtMs < sinceMs && !expired)) continue;
      const { shown, called, counted } = recent.get(recentKey(keyspace, loggedKey)) ?? noHistory;
      if (!expired && (shown === version.proposal || called?.id === version.id)) continue;
      const [key, seen] = [detached(loggedKey), detachedVector(pastOf(cell))];
      const depth = this.#depthOf(cell, { called, counted }, nowMs);
      const { proposal, deletion } = version;
      const history = {
        shown: proposal,
        called,
        counted: depth === 0 ? merge(counted, seen) : counted,
      };
      recent.set(recentKey(keyspace, key), history);
      this.backlog.queue.add(newTask({ key, seen, deletion, depth }, dueMs));
      this.backlog.hasChanged = true;
    }
  }

  /** Starts whatever is due and has room. */
  readonly advance = (): void => {
    this.#isScheduled = false;
    if (!this.#deps.isActive()) return;
    const nowMs = this.#deps.coordinator.clock.monotonicMs();
    const tasks = this.#isReading ? [] : [...this.#take(nowMs, true), ...this.#take(nowMs, false)];
    if (tasks.length > 0) this.#start(tasks).catch(this.#deps.fail);
    if (!this.#isPaging) this.#page(nowMs).catch(this.#deps.fail);
  };

  /** The scan's position is stored after the tasks that it has found. */
  async save(): Promise<void> {
    const coverage = this.#coverage;
    if (this.backlog.hasChanged) this.size = await this.backlog.save(this.subject.trigger);
    if (!coverage || coverage === this.#storedCoverage) return;
    await this.#deps.records.coverages.write(this.#key, { ...coverage, term: this.#deps.term });
    this.#storedCoverage = coverage;
  }

  /** Aborts the calls in flight, which a new worker for the keyspace would repeat. */
  close(): void {
    this.#isClosed = true;
    const name = storedName(this.subject.keyspace);
    for (const [abort, keyspace] of this.#deps.calls) if (storedName(keyspace) === name) abort();
  }

  #depthOf(cell: Cell, { called, counted }: Omit<Recent, 'shown'>, nowMs: number): number {
    const { past, atMs } = called ?? nothingKnown;
    const depth = this.#deps.causes.depthOf(
      this.subject.keyspace,
      cell,
      { past, atMs, counted },
      nowMs,
    );
    // A slow log repeats the earlier steps of a loop, which must not make it look shorter.
    return depth ?? (called ? called.depth + 1 : 0);
  }

  #take(nowMs: number, isFailing: boolean): readonly Task[] {
    let quick = 0;
    for (const [task, startMs] of this.#startsMs)
      if (startMs <= nowMs - slowMs) this.#startsMs.delete(task);
      else if (task.isFailing === isFailing) quick += 1;
    const { queue } = this.backlog;
    const { running } = this.#deps;
    const own = queue.countRunning(isFailing);
    const room = Math.min(
      Math.floor(this.#concurrency) - quick,
      maxRunning.keyspace - queue.running,
      isFailing ? maxRunning.keyspace / 2 - own : Infinity,
      // Other tenants' slow handlers cannot stop this keyspace.
      Math.max(maxRunning.gateway - running.size, 1 - own),
    );
    const tasks = queue.take(room, { nowMs, isFailing });
    for (const task of tasks) running.add(task);
    return tasks;
  }

  async #start(tasks: readonly Task[]): Promise<void> {
    const { coordinator, reads } = this.#deps;
    const { subject } = this;
    const keys = tasks.map(({ key }) => key);
    this.#isReading = true;
    const results = await reads.run(
      () => readRecords(this.#deps, subject.keyspace, keys),
      subject.keyspace.tenant,
    );
    this.#isReading = false;
    const runs = tasks.map(async (task, at) => {
      this.#startsMs.set(task, coordinator.clock.monotonicMs());
      this.#finish(task, await runTask(this.#deps, subject, task, results[at]));
    });
    this.#schedule();
    await Promise.all(runs);
  }

  #finish(task: Task, { next, result }: Outcome): void {
    const { key } = task;
    const { coordinator, failures, running } = this.#deps;
    const { trigger, keyspace } = this.subject;
    const { backlog } = this;
    this.#startsMs.delete(task);
    running.delete(task);
    backlog.queue.finish(key, next);
    backlog.hasChanged = true;
    this.#schedule();
    if (!result) return;
    const outcome = result === 'OK' ? result : result.code;
    coordinator.metrics.triggerCalls.inc({ trigger, outcome });
    if (result === 'OK') {
      backlog.processed += 1;
      this.#concurrency = Math.min(maxConcurrent, this.#concurrency + 1 / 4);
      return;
    }
    if (isConflict(result)) this.#concurrency = Math.max(1, this.#concurrency / 2);
    if (!next?.isFailing) return;
    const { summary, message, error } = result;
    const detail = `Record ${JSON.stringify(key)}: ${message}`.slice(0, maxDetailChars);
    backlog.lastError = { summary, detail: detail.toWellFormed() };
    const fields = { tenant: keyspace.tenant, trigger, id: key, reason: message, err: error };
    failures.failed(fields, 'a trigger failed');
  }

  /** The calls that end together share the next read. */
  #schedule(): void {
    if (!this.#isScheduled) this.#deps.coordinator.clock.endOfTick(this.advance);
    this.#isScheduled = true;
  }

  /** Loads a stored page of tasks, or else scans a page of records. */
  async #page(nowMs: number): Promise<void> {
    const hasDuePage = this.backlog.hasDuePage(nowMs);
    if (!hasDuePage && !(this.#coverage?.scan && nowMs >= this.#scanAtMs)) return;
    this.#isPaging = true;
    await this.#deps.pages.run(
      async () => this.#isClosed || (hasDuePage ? this.backlog.load(nowMs) : this.#scan()),
      this.subject.keyspace.tenant,
    );
    this.#isPaging = false;
    this.#schedule();
  }

  async #scan(): Promise<void> {
    const coverage = this.#coverage;
    if (!coverage?.scan || !this.#deps.isActive()) return;
    const { clock } = this.#deps.coordinator;
    const startMs = clock.monotonicMs();
    const { rows, next } = await scanPage(this.#deps, this.subject.keyspace, coverage.scan);
    if (this.#isClosed) return;
    const endMs = clock.monotonicMs();
    // It rests for as long as it has worked, to leave room for requests.
    const restMs = rows.length > 0 ? endMs - startMs : 0;
    this.#scanAtMs = endMs + (next === coverage.scan ? scanRetryMs : restMs);
    this.observe(rows);
    if (this.#coverage === coverage && next !== coverage.scan)
      this.#coverage = { ...coverage, scan: next, sinceMs: next && coverage.sinceMs };
    await this.backlog.spill();
  }
}
