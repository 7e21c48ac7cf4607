import type { Clock } from '../../../../base/runtime/clock.ts';
import type { LoggedWrite } from '../../../../data/feed/history/undo-contract.ts';
import { maxListedKeys } from '../../../../data/feed/selector.ts';
import type { Spool } from '../../transfer/import/spool.ts';
import { inBatches, KeyBuckets, SpooledList } from '../../transfer/write/spooled-list.ts';
import { KeyWrites, type Moment } from './key-writes.ts';
import { readPast, scanWrites } from './log-queries.ts';
import { isInScope, type SavedKey, type SavedKeyspace, type Scope } from './saved-keys.ts';
import type { Target } from './targets.ts';

export interface PastOptions {
  readonly clock: Clock;
  readonly spool: Spool;
  readonly scope: Scope;
  readonly moment: Moment;
  readonly onlyDeleted: boolean;
  /** Set if `--with-children` adds the keyspace. */
  readonly isChild: boolean;
  /** Set if `add` may be called, which keeps the keys in memory. */
  readonly hasParents: boolean;
}

/** Collects the earlier values of the keys of one keyspace that were written since a moment. */
export class PastKeys implements SavedKeyspace {
  readonly target: Target;
  /** The keys that had a value. */
  readonly keys: SpooledList<SavedKey>;
  /** The keys in the scope that had none. */
  readonly absent: SpooledList<string>;
  /** Those of them that were created and deleted again. */
  readonly transient: SpooledList<string>;
  /** The keys that `resolve` has yet to find, whether or not they were written. */
  readonly pending = new Set<string>();
  /** The replicas whose logs do not count. */
  unread: readonly string[] = [];
  readonly #options: PastOptions;
  readonly #known = new Set<string>();
  #writes: KeyBuckets<LoggedWrite>;

  constructor(target: Target, options: PastOptions) {
    const { spool, scope } = options;
    this.target = target;
    this.#options = options;
    this.keys = new SpooledList(spool);
    this.absent = new SpooledList(spool);
    this.transient = new SpooledList(spool);
    this.#writes = new KeyBuckets(spool);
    if (scope.keyspaces.has(target.keyspace)) scope.keys?.forEach((key) => this.pending.add(key));
  }

  /** The writes of the last scan. */
  get writes(): Iterable<LoggedWrite> {
    return this.#writes.buckets.values().flatMap((bucket) => bucket);
  }

  /** Asks for a key even if it was not written. */
  add(key: string): void {
    if (this.#wants(key)) this.pending.add(key);
  }

  async scan(): Promise<void> {
    const { clock, spool, scope, moment, isChild } = this.#options;
    const keys = scope.keys && scope.keys.size <= maxListedKeys ? [...scope.keys] : undefined;
    const time = new Date(Math.floor(moment.us / 1_000)).toISOString();
    const selection = isChild ? { time } : { time, prefix: scope.prefix, keys };
    this.#writes = new KeyBuckets(spool);
    this.unread = await scanWrites(this.target, selection, {
      clock,
      onWrite: (write) => this.#writes.push(write.key, write),
    });
  }

  /**
   * Looks up the values of the pending keys and, unless `isRetry`, of the written ones. A key whose value is unknown
   * becomes pending. Children outside the scope are read at `childrenUs`.
   */
  async resolve(options: { isRetry: boolean; childrenUs: number | undefined }): Promise<void> {
    const { clock, onlyDeleted } = this.#options;
    for (const batch of inBatches(this.#summaries(options), maxListedKeys)) {
      const asked = batch.map(([key, writes]) =>
        onlyDeleted || !this.#isInScope(key) ? writes.beforeDeletion() : writes.atTime(),
      );
      const found = await readPast(this.target, asked, clock);
      for (const [index, [key, { isDeleted }]] of batch.entries()) {
        const versions = found[index];
        if (versions) this.#keep({ key, versions, wasLive: onlyDeleted && !isDeleted }, isDeleted);
        else this.pending.add(key);
      }
    }
  }

  *#summaries({ isRetry, childrenUs }: Parameters<PastKeys['resolve']>[0]) {
    const { moment } = this.#options;
    const start = (key: string) =>
      new KeyWrites(key, moment, this.#isInScope(key) ? undefined : childrenUs);
    const unwritten = new Set(this.pending);
    for (const bucket of this.#writes.buckets) {
      const summaries = new Map<string, KeyWrites>();
      for (const write of bucket) {
        const { key, replica } = write;
        if (!moment.isBefore(write) || !(isRetry ? this.pending.has(key) : this.#wants(key)))
          continue;
        const summary = summaries.get(key) ?? start(key);
        summaries.set(key, summary);
        unwritten.delete(key);
        if (!this.unread.includes(replica)) summary.add(write);
      }
      yield* summaries;
    }
    for (const key of unwritten) yield [key, start(key)] as const;
  }

  #keep(saved: SavedKey, isDeleted: boolean): void {
    const { key, versions } = saved;
    this.pending.delete(key);
    if (this.#options.hasParents) this.#known.add(key);
    if (versions.length > 0) return this.keys.push(saved);
    if (!this.#isInScope(key)) return;
    this.absent.push(key);
    if (isDeleted && !this.#options.onlyDeleted) this.transient.push(key);
  }

  #wants(key: string): boolean {
    return (this.#options.isChild || this.#isInScope(key)) && !this.#known.has(key);
  }

  #isInScope(key: string): boolean {
    return isInScope(this.#options.scope, this.target.keyspace, key);
  }
}
