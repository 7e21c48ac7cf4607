import { LRUCache } from 'lru-cache';
import { unlessUnexpected } from '../../../base/errors.ts';
import { FailureLog } from '../../../base/runtime/failure-log.ts';
import { forEachLimited, Limiter } from '../../../base/runtime/limiter.ts';
import { repeat, type Loop } from '../../../base/runtime/loop.ts';
import type { KeyRange } from '../../../replication/replica/change-source.ts';
import type { Directory } from '../../metadata/keyspaces/directory.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { directoryRange, rangeOf, storedName } from '../follower/log-follower.ts';
import { keyOf, systemKeysIn, tenantOf, tenantsOf, type Term } from '../follower/log-follower.ts';
import type { LogBatch, Positions } from '../follower/log-tails.ts';
import type { SchemaLookup } from '../pushes/schema-directory.ts';
import { headRecords } from '../pushes/schema-records.ts';
import { Backlog } from './backlog.ts';
import { CatchUp, type Moment } from './catch-up.ts';
import { Causes } from './causes.ts';
import { KeyspaceWorker, type WorkerDeps } from './keyspace-worker.ts';
import type { Recent, RunDeps } from './run-task.ts';
import { targetsOf, type NamedTarget } from './targets.ts';
import { TermFence } from './term-fence.ts';
import { checkTerm, isCurrentHead, owedSinceMs } from './trigger-records.ts';
import type { Coverage, Registration, TriggerRecords, TriggerState } from './trigger-records.ts';

export interface TermDeps extends Pick<
  RunDeps,
  'coordinator' | 'cluster' | 'store' | 'handlers' | 'sessions'
> {
  readonly directory: Directory;
  readonly schemas: Pick<SchemaLookup, 'reload'>;
  readonly records: TriggerRecords;
  /** Called when there is work, so that an idle gateway resumes the normal intervals of its loops. */
  readonly onWork: () => void;
}

/** A write reaches its first log within its timeout. The rest of this time allows for clock skew. */
const loggingDelayMs = 10 * 60_000;
/** `sinceMs` follows a reading of the clock only after this time, so that a step of the clock cannot overtake a write. */
const settlingMs = 60_000;
const advanceEveryMs = 25;
const claimRetryMs = 5_000;
const maxConcurrentIo = 8;
const schemaRange = rangeOf({ tenant: '$system', storageName: headRecords.name });

/** Runs the triggers of all tenants, for as long as this gateway holds the lease. */
export class TriggerTerm implements Term {
  readonly start: Positions;
  readonly #deps: TermDeps & WorkerDeps;
  /** Those that this gateway has. */
  readonly #triggers: Map<string, Registration>;
  /** All triggers of the cluster, as they were when the term started. */
  readonly #registered: TriggerState['triggers'];
  /** By `storedName`. */
  readonly #workers = new Map<string, KeyspaceWorker>();
  readonly #busy = new Set<KeyspaceWorker>();
  /** The stored coverages of the keyspaces that have no worker yet, and the keys of such heads. */
  #coverages = new Map<string, Coverage>();
  readonly #heads = new Map<string, { readonly storageName: string }>();
  #ranges: readonly KeyRange[] = [];
  readonly #catchUp = new CatchUp();
  #readUpTo: Moment | undefined;
  #loop: Loop | undefined;
  #failure: { readonly error: unknown } | undefined;
  #isActive = true;
  #isDrained = false;

  static async open(deps: TermDeps): Promise<TriggerTerm> {
    const state = await deps.records.startTerm(deps.handlers.names);
    const term = new TriggerTerm(deps, state);
    // An earlier term stores a head before the coverage that relies on it.
    term.#coverages = new Map(await deps.records.coverages.list());
    const reported: string[] = [];
    for (const [key, head] of await deps.records.heads.list()) {
      term.#heads.set(key, { storageName: head.storageName });
      if (isCurrentHead(head, state)) reported.push(key);
    }
    await term.#reloadAll();
    term.#claimHeads(reported.filter((key) => term.#heads.has(key))).catch(term.#deps.fail);
    const { clock, log } = deps.coordinator;
    term.#loop = repeat({ clock, log, name: 'triggers', everyMs: advanceEveryMs }, () => {
      term.#advance();
      return Promise.resolve();
    });
    return term;
  }

  private constructor(deps: TermDeps, state: TriggerState) {
    const { coordinator, handlers, records } = deps;
    const { term, positions, triggers } = state;
    const fence = new TermFence(coordinator.clock, records, state);
    const limiter = () => new Limiter({ maxRunning: maxConcurrentIo, maxQueued: Infinity });
    this.start = positions;
    this.#registered = triggers;
    this.#triggers = new Map(
      Object.entries(triggers).filter(([name]) => handlers.names.includes(name)),
    );
    this.#deps = {
      ...{ ...deps, term, fence, reads: limiter(), pages: limiter(), calls: new Map() },
      running: new Set(),
      causes: new Causes(),
      failures: new FailureLog(coordinator),
      recent: new LRUCache<string, Recent>({
        maxSize: 16_000_000,
        sizeCalculation: (_recent, name) => 500 + name.length,
      }),
      isActive: () => this.#isActive && fence.isOpen,
      owedSinceMs: (coverage) =>
        owedSinceMs(coverage, { ...triggers, ...Object.fromEntries(this.#triggers) }),
      fail: (error) => {
        this.#failure ??= { error };
        this.end();
      },
    };
  }

  get hasUnsavedWork(): boolean {
    return this.#busy.values().some((worker) => worker.hasUnsavedWork);
  }

  ranges(): readonly KeyRange[] {
    const { clock } = this.#deps.coordinator;
    this.#catchUp.beforeRead({ nowMs: clock.nowMs(), monotonicMs: clock.monotonicMs() });
    return this.#ranges;
  }

  async consume({ changes, hasGap, logs }: LogBatch): Promise<void> {
    this.#checkNotFailed();
    if (hasGap) {
      const generation = this.#deps.coordinator.random.hex(6);
      for (const [name, one] of this.#triggers) this.#triggers.set(name, { ...one, generation });
      await this.#reloadAll();
    } else await this.#reload(tenantsOf(systemKeysIn(changes)));
    const byKeyspace = Map.groupBy(
      changes.filter(({ isLock }) => !isLock),
      storedName,
    );
    await forEachLimited(byKeyspace, maxConcurrentIo, async ([name, own]) => {
      const worker = this.#workers.get(name);
      if (!worker) return;
      worker.observe(own);
      this.#busy.add(worker);
      this.#deps.onWork();
      this.#confirm();
      worker.advance();
      await worker.backlog.spill();
    });
    const readUpTo = this.#catchUp.afterRead(logs);
    this.#readUpTo ??= readUpTo;
  }

  async save(positions: Positions): Promise<void> {
    const { records, term } = this.#deps;
    this.#checkNotFailed();
    await forEachLimited([...this.#busy], maxConcurrentIo, (worker) => worker.save());
    this.#checkNotFailed();
    this.#advanceSince();
    const triggers = Object.fromEntries(this.#triggers);
    await records.saveState({
      term,
      positions,
      triggers,
      ...(this.#isDrained && { drainedTerm: term }),
    });
    for (const worker of this.#busy) if (worker.isIdle) this.#busy.delete(worker);
    this.#report();
  }

  /** Starts no more handlers, and gives those in flight some time to finish. */
  async drain(timeoutMs: number): Promise<void> {
    const { coordinator, calls, fence } = this.#deps;
    const { clock } = coordinator;
    this.#isActive = false;
    const untilMs = clock.monotonicMs() + timeoutMs;
    while (calls.size > 0 && clock.monotonicMs() < untilMs) await clock.sleep(10);
    this.#abortCalls();
    this.#isDrained = fence.hasWaited;
  }

  end(): void {
    this.#isActive = false;
    this.#loop?.stop();
    this.#abortCalls();
    this.#busy.clear();
    this.#report();
  }

  /** Only the reports need the claims of heads that have no worker, so no call waits for them. */
  async #claimHeads(keys: readonly string[]): Promise<void> {
    const { records, term, coordinator } = this.#deps;
    const claim = () => records.claimHeads(keys, term).then(() => true, unlessUnexpected);
    while (this.#isActive && !(await claim())) await coordinator.clock.sleep(claimRetryMs);
  }

  #abortCalls(): void {
    for (const abort of this.#deps.calls.keys()) abort();
  }

  #checkNotFailed(): void {
    if (this.#failure) throw this.#failure.error;
  }

  #advance(): void {
    const { fence, calls, onWork } = this.#deps;
    if (calls.size > 0 || this.hasUnsavedWork) onWork();
    if (!fence.isOpen) this.#abortCalls();
    if (calls.size > 0 || this.#busy.size > 0) this.#confirm();
    for (const worker of this.#busy) worker.advance();
  }

  /** A term without work lets its permit lapse, so an idle cluster pays nothing. */
  #confirm(): void {
    const { fence, fail } = this.#deps;
    if (fence.needsConfirming) fence.confirm().then(() => this.#advance(), fail);
  }

  /** A scan needs `sinceMs` to stay where it is. */
  #advanceSince(): void {
    const readUpTo = this.#readUpTo;
    const nowMs = this.#deps.coordinator.clock.monotonicMs();
    if (!readUpTo || nowMs < readUpTo.monotonicMs + settlingMs) return;
    this.#readUpTo = undefined;
    const scanning = [...this.#busy].filter((worker) => !worker.isCovered);
    for (const [name, one] of this.#triggers) {
      if (scanning.some(({ subject }) => subject.trigger === name)) continue;
      const sinceMs = Math.max(this.#sinceMs(name), readUpTo.nowMs - loggingDelayMs);
      this.#triggers.set(name, { generation: one.generation, sinceMs });
    }
  }

  /** A time in the future is from a clock that has been corrected since. */
  #sinceMs(trigger: string): number {
    const nowMs = this.#deps.coordinator.clock.nowMs();
    const { sinceMs = 0 } = this.#triggers.get(trigger) ?? {};
    return sinceMs > nowMs ? nowMs - loggingDelayMs : sinceMs;
  }

  #report(): void {
    const { triggerBacklog, triggerFailures } = this.#deps.coordinator.metrics;
    for (const trigger of this.#triggers.keys()) {
      const own = [...this.#busy].filter(({ subject }) => subject.trigger === trigger);
      const sum = (name: 'waiting' | 'failing') => own.reduce((n, { size }) => n + size[name], 0);
      triggerBacklog.set({ trigger }, sum('waiting'));
      triggerFailures.set({ trigger }, sum('failing'));
    }
  }

  async #reloadAll(): Promise<void> {
    const all = Map.groupBy(await this.#deps.directory.all(), ({ tenant }) => tenant);
    const known = tenantsOf([
      ...this.#workers.keys(),
      ...this.#heads.keys(),
      ...this.#coverages.keys(),
    ]);
    const withModels = [...all].filter(([, own]) => own.some(({ model }) => model));
    const tenants = new Set([...known, ...withModels.map(([tenant]) => tenant)]);
    await this.#reload(tenants, (tenant) => all.get(tenant) ?? []);
    this.#updateRanges();
  }

  async #reload(
    tenants: ReadonlySet<string>,
    listed?: (tenant: string) => readonly Keyspace[],
  ): Promise<void> {
    const { directory, schemas, handlers } = this.#deps;
    if (tenants.size === 0) return;
    const workers = Map.groupBy(this.#workers.values(), ({ subject }) => subject.keyspace.tenant);
    const stored = Map.groupBy([...this.#heads.keys(), ...this.#coverages.keys()], tenantOf);
    await forEachLimited(tenants, maxConcurrentIo, async (tenant) => {
      const schema = (await schemas.reload(tenant))?.compiled;
      const targets = targetsOf(schema, handlers.names);
      const keyspaces = listed?.(tenant) ?? (await directory.list(tenant));
      const usable = keyspaces.filter(({ isBeingRestored }) => !isBeingRestored);
      const followed = usable.filter(({ name }) => targets.has(name));
      const isFollowed = ({ subject }: KeyspaceWorker) =>
        followed.some(({ storageName }) => storageName === subject.keyspace.storageName);
      const unfollowed = (workers.get(tenant) ?? []).filter((worker) => !isFollowed(worker));
      for (const worker of unfollowed) await this.#close(worker);
      const closed = unfollowed.map(({ subject }) => keyOf(subject.keyspace));
      const followedKeys = new Set(followed.map(keyOf));
      for (const key of new Set([...closed, ...(stored.get(tenant) ?? [])])) {
        await this.#discardIfDropped(key, keyspaces);
        const coverage = this.#coverages.get(key);
        if (coverage?.id && !followedKeys.has(key)) await this.#uncover(key, coverage);
      }
      const registered = targetsOf(schema, Object.keys(this.#registered));
      for (const keyspace of usable) {
        const [own, other] = [targets.get(keyspace.name), registered.get(keyspace.name)];
        if (own) await this.#follow(keyspace, own);
        else if (other) await this.#noteOwedCalls(keyOf(keyspace), other);
      }
    });
    this.#updateRanges();
  }

  /** This gateway lacks the keyspace's trigger. That may come back under another name, which must know what is owed. */
  async #noteOwedCalls(key: string, target: NamedTarget): Promise<void> {
    if (this.#coverages.has(key)) return;
    const own = { term: this.#deps.term, id: '', trigger: target.trigger };
    await this.#uncover(key, this.#inheritedCoverage(target) ?? own);
  }

  #updateRanges(): void {
    const own = [...this.#workers.values()].map(({ subject }) => rangeOf(subject.keyspace));
    this.#ranges = [directoryRange, schemaRange, ...own];
  }

  async #follow(keyspace: Keyspace, target: NamedTarget): Promise<void> {
    const { records, term, coordinator } = this.#deps;
    const key = keyOf(keyspace);
    const subject = { ...target, keyspace, sinceMs: () => this.#sinceMs(target.trigger) };
    const existing = this.#workers.get(storedName(keyspace));
    const coverage = this.#coverages.get(key) ?? this.#inheritedCoverage(target);
    const worker = existing ?? new KeyspaceWorker(this.#deps, subject, coverage);
    const head = this.#heads.delete(key) ? await records.heads.claim(key, term) : undefined;
    if (head) worker.backlog.resume(head, coordinator.clock.monotonicMs());
    this.#coverages.delete(key);
    worker.subject = subject;
    worker.cover(this.#triggers.get(target.trigger)?.generation ?? '');
    if (!existing && !worker.isCovered) {
      // From here on, no earlier term can declare the scan finished, and every later one knows of it.
      await worker.save();
      checkTerm(await records.readState(), term);
    }
    this.#workers.set(storedName(keyspace), worker);
    if (!worker.isIdle) this.#busy.add(worker);
  }

  /** A new trigger makes the calls that were owed under its model's other names, even if no term has followed those. */
  #inheritedCoverage({ trigger, names }: NamedTarget): Coverage | undefined {
    if (!(this.#triggers.get(trigger) ?? this.#registered[trigger])?.isNew) return undefined;
    const times = names.flatMap((name) => this.#registered[name]?.sinceMs ?? []);
    return { term: this.#deps.term, id: '', sinceMs: Math.min(...times) };
  }

  /** Keeps the backlog, in case the model or its trigger comes back. */
  async #close(worker: KeyspaceWorker): Promise<void> {
    const { keyspace } = worker.subject;
    const key = keyOf(keyspace);
    worker.close();
    this.#workers.delete(storedName(keyspace));
    this.#busy.delete(worker);
    await worker.save();
    this.#heads.set(key, keyspace);
    await this.#uncover(key, worker.coverage);
  }

  /** The positions will pass the keyspace's changes, so it needs a scan if it is followed again. */
  async #uncover(key: string, coverage: Coverage | undefined): Promise<void> {
    const { records, term } = this.#deps;
    // Removing the record would let an earlier term write it again.
    const none = { term, id: '', sinceMs: this.#deps.owedSinceMs(coverage) };
    await records.coverages.write(key, none);
    this.#coverages.set(key, none);
  }

  async #discardIfDropped(key: string, keyspaces: readonly Keyspace[]): Promise<void> {
    const { records, term } = this.#deps;
    const current = keyspaces.find((keyspace) => keyOf(keyspace) === key);
    if (!current && this.#coverages.delete(key)) await records.coverages.remove(key, term);
    const { storageName } = this.#heads.get(key) ?? {};
    if (storageName === undefined || storageName === current?.storageName) return;
    const backlog = new Backlog({ records, term, key, storageName });
    const head = await records.heads.claim(key, term);
    if (head) backlog.resume(head, 0);
    await backlog.discard();
    this.#heads.delete(key);
  }
}
