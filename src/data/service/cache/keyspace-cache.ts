import type { Receipt } from '../../../replication/coordinator/receipt.ts';
import { tokenOf } from '../../../replication/placement/token.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { ByteBudget, Charged } from './byte-budget.ts';
import {
  CacheEntry,
  type Dependencies,
  type EntryContent,
  type EntryOrigin,
  type EntryOwner,
  type Witnesses,
} from './cache-entry.ts';
import type { ReadScope } from './followed-partitions.ts';
import { momentOf, type Moment } from './moment.ts';
import { costs, Payoff, rowBytes } from './payoff.ts';
import type { LogDeps, TenantLogs } from './tenant-logs.ts';
import { Watcher } from './watcher.ts';
import { WriteLog, writeLogBytes } from './write-log.ts';

/** A read in flight that other requests may share. */
export interface Flight<R> {
  readonly start: Moment;
  readonly logPosition: number;
  readonly result: Promise<R>;
}

/** The entries of one kind that were read from the same quorum, by key or by the page's name. */
export interface EntryTable<T = unknown, R = unknown> extends EntryOwner {
  readonly entries: Map<string, CacheEntry<T>>;
  readonly flights: Map<string, Flight<R>>;
  /** The size of the latest result, which stands in for that of one that has not been read yet. */
  expectedBytes: number;
}

/** One result of a read. */
export interface Filled<T> extends EntryContent<T> {
  /** Set if the same responses would give the same result again. */
  readonly basis:
    | {
        readonly replicas: readonly string[];
        readonly receipt: Receipt;
        readonly dependencies: Dependencies;
      }
    | undefined;
}

export interface Fill<T, R> {
  readonly table: EntryTable<T, R>;
  readonly origin: EntryOrigin;
  readonly scope: ReadScope;
  /** If false, the results are not watched. */
  readonly validates: boolean;
  readonly read: () => Promise<R>;
  readonly resultsOf: (result: R) => readonly Filled<T>[];
}

interface KeyspaceCacheDeps {
  readonly clock: Clock;
  readonly cluster: LogDeps['cluster'];
  readonly budget: ByteBudget;
  readonly logs: TenantLogs;
  readonly onRemoved: () => void;
}

const baseBytes = 4_096;
const entryBytes = 400;

/** The entries of one version of a keyspace. They are valid only together with it, so evicting it removes them. */
export class KeyspaceCache implements Charged {
  readonly tenant: string;
  readonly keyspace: Keyspace;
  readonly payoff = new Payoff();
  readonly writes = new WriteLog();
  readonly logs: TenantLogs;
  usedMs = 0;
  readonly #deps: KeyspaceCacheDeps;
  readonly #tables = { key: new Map<string, EntryTable>(), page: new Map<string, EntryTable>() };
  #watcher: Watcher | undefined;
  #isRemoved = false;

  constructor(deps: KeyspaceCacheDeps, keyspace: Keyspace) {
    this.#deps = deps;
    this.tenant = keyspace.tenant;
    this.keyspace = keyspace;
    this.logs = deps.logs;
  }

  /** Returns false if the keyspace has been recreated, restored or changed since, or its indexes have. */
  isFor({ storageName, version, indexVersion }: Keyspace): boolean {
    const own = this.keyspace;
    return (
      own.storageName === storageName &&
      own.version === version &&
      own.indexVersion === indexVersion
    );
  }

  /** Marks the keyspace as used. Call it after its entries, so that they are evicted first. */
  touch(): void {
    if (this.#isRemoved) return;
    this.#deps.budget.charge(this, baseBytes + (this.writes.position > 0 ? writeLogBytes : 0));
  }

  table<T, R>(kind: 'key' | 'page', quorum: string): EntryTable<T, R> {
    let table = this.#tables[kind].get(quorum);
    if (!table) this.#tables[kind].set(quorum, (table = this.#createTable(kind, quorum)));
    return table as EntryTable<T, R>;
  }

  /** Reports whether reads may be validated, and stops following the keyspace while that does not pay off. */
  mayValidate(nowMs: number): boolean {
    if (!this.payoff.isPaused(nowMs)) return true;
    this.#stopWatching();
    return false;
  }

  /** Call it before relying on an entry's witnesses. */
  followTopology(): void {
    this.#watcher?.followTopology();
  }

  /** Reports whether a result of this size is kept without a staleness bound. */
  mayWatch(bytes: number): boolean {
    return bytes <= this.#deps.budget.maxWatchedBytes;
  }

  /** Removes the key's entries, and marks the pages that can contain it as too old for any staleness bound. */
  onWritten(key: string): void {
    this.writes.add(key, this.#deps.clock.monotonicMs());
    for (const { entries } of this.#tables.key.values()) {
      const entry = entries.get(key);
      if (entry) this.#deps.budget.release(entry);
    }
  }

  /** Runs a read, and stores its results. The changes that arrive meanwhile are applied to them. */
  async fill<T, R>(fill: Fill<T, R>): Promise<R> {
    const watcher = fill.validates ? this.#startWatching() : undefined;
    const watch = watcher?.openWatch(fill.scope, this.#deps.clock.monotonicMs());
    try {
      const result = await fill.read();
      const added = new Set<CacheEntry>();
      const known = new Map<Receipt, Witnesses | undefined>();
      for (const filled of fill.resultsOf(result)) {
        const { basis } = filled;
        if (basis && watch && !known.has(basis.receipt))
          known.set(basis.receipt, watcher?.witnessesOf(watch, basis.replicas, basis.receipt));
        const entry = this.#store(fill, filled, basis && known.get(basis.receipt));
        if (entry) added.add(entry);
      }
      if (watch) watcher?.replay(watch, added);
      this.touch();
      return result;
    } finally {
      if (watch) watcher?.closeWatch(watch);
    }
  }

  onRemove(): void {
    if (this.#isRemoved) return;
    this.#isRemoved = true;
    this.#stopWatching();
    for (const entry of this.#entries()) this.#deps.budget.release(entry);
    this.#deps.onRemoved();
  }

  #store<T, R>(
    { table, origin }: Fill<T, R>,
    filled: Filled<T>,
    witnesses: Witnesses | undefined,
  ): CacheEntry | undefined {
    const { budget, clock } = this.#deps;
    const before = table.entries.get(filled.name);
    if (this.#isRemoved || (before && before.currentAt.monotonicMs > origin.start.monotonicMs))
      return undefined;
    let { isBounded } = origin;
    if (before) {
      isBounded ||= before.isBounded;
      before.isWasted &&= before.received.monotonicMs < origin.start.monotonicMs;
      budget.release(before);
    }
    if (!isBounded && !(witnesses && this.mayWatch(filled.bytes))) return undefined;
    const entry = new CacheEntry(table, filled, origin, momentOf(clock));
    const bytes = entryBytes + 2 * entry.name.length + entry.bytes;
    if (!before && !this.#admits(table, entry, bytes)) return undefined;
    entry.isBounded = isBounded;
    table.entries.set(entry.name, entry);
    if (witnesses && filled.basis) this.#watcher?.add(entry, witnesses, filled.basis.dependencies);
    budget.charge(entry, bytes);
    return entry;
  }

  /** Decides again after the read, because the size is now known, and other results may have taken the space. */
  #admits(table: EntryTable, { hash }: CacheEntry, bytes: number): boolean {
    const { budget } = this.#deps;
    if (this.mayWatch(bytes)) table.expectedBytes = bytes;
    return budget.recentReads(hash) >= budget.readsToEnter(this.tenant, bytes);
  }

  #createTable(kind: 'key' | 'page', quorum: string): EntryTable {
    const entries = new Map<string, CacheEntry>();
    const remove = (entry: CacheEntry): void => {
      if (entries.get(entry.name) !== entry) return;
      entries.delete(entry.name);
      // A page whose changed rows are replaced keeps its other rows.
      if (!entry.isBounded && !entry.changedRows && entry.isWasted)
        this.payoff.add((-costs.keptRow[kind] * entry.bytes) / rowBytes);
      this.#watcher?.remove(entry);
    };
    const { tenant, storageName } = this.keyspace;
    const seed = tokenOf(`${tenant} ${storageName} ${kind} ${quorum}`);
    const hashOf = (name: string): number => tokenOf(name) ^ seed;
    return { tenant, entries, flights: new Map(), expectedBytes: entryBytes, hashOf, remove };
  }

  #startWatching(): Watcher | undefined {
    const { keyspace, logs, payoff } = this;
    if (this.#isRemoved || !this.mayValidate(this.#deps.clock.monotonicMs())) return undefined;
    const onLapsed = (entry: CacheEntry): void => this.#releaseUnlessBounded(entry);
    // Polls for other keyspaces keep delivering this one's changes, even if it is no longer read.
    const onDelivered = (): void => void this.mayValidate(this.#deps.clock.monotonicMs());
    const { clock, cluster } = this.#deps;
    return (this.#watcher ??= new Watcher({
      keyspace,
      clock,
      cluster,
      entries: () => this.#entries(),
      logs,
      payoff,
      onLapsed,
      onDelivered,
    }));
  }

  #stopWatching(): void {
    const watcher = this.#watcher;
    if (!watcher) return;
    watcher.close();
    for (const entry of this.#entries()) {
      entry.freeze();
      watcher.remove(entry);
      this.#releaseUnlessBounded(entry);
    }
    this.#watcher = undefined;
  }

  #releaseUnlessBounded(entry: CacheEntry): void {
    if (!entry.isBounded) this.#deps.budget.release(entry);
  }

  *#entries(): Generator<CacheEntry> {
    for (const tables of Object.values(this.#tables))
      for (const { entries } of tables.values()) yield* entries.values();
  }
}
