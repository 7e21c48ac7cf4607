import type { Clock } from '../../../../base/runtime/clock.ts';
import type { LoggedWrite, PastKey } from '../../../../data/feed/history/undo-contract.ts';
import { maxListedKeys } from '../../../../data/feed/selector.ts';
import type { Cascade } from '../../../../data/models/model.ts';
import type { Spool } from '../../transfer/import/spool.ts';
import type { Version } from '../../transfer/import/versions.ts';
import { parentsOf } from '../../transfer/write/parents.ts';
import { inBatches, KeyBuckets, SpooledList } from '../../transfer/write/spooled-list.ts';
import { KeyWrites, type Moment } from './key-writes.ts';
import { readPast, scanWrites } from './log-queries.ts';
import {
  isInScope,
  type ClearedLink,
  type SavedKey,
  type SavedKeyspace,
  type Scope,
} from './saved-keys.ts';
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

interface Question {
  readonly past: PastKey;
  /** Receives undefined if the value is unknown. */
  readonly onAnswer: (versions: readonly Version[] | undefined) => void;
}

/** Collects the earlier values of the keys of one keyspace that were written since a moment. */
export class PastKeys implements SavedKeyspace {
  readonly target: Target;
  readonly keys: SpooledList<SavedKey>;
  /** The keys without a value to return to: the named ones with `--only-deleted`, and otherwise the deleted ones. */
  readonly missing: SpooledList<string>;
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
    this.missing = new SpooledList(spool);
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
   * becomes pending. No cascade that is to be undone began before `deletedUs`.
   */
  async resolve(options: { isRetry: boolean; deletedUs: number }): Promise<void> {
    for (const batch of inBatches(this.#questions(options), maxListedKeys)) {
      const asked = batch.map(({ past }) => past);
      const found = await readPast(this.target, asked, this.#options.clock);
      for (const [index, { onAnswer }] of batch.entries()) onAnswer(found[index]);
    }
  }

  *#questions(options: Parameters<PastKeys['resolve']>[0]): Generator<Question, void, void> {
    for (const writes of this.#summaries(options)) {
      const { key } = writes;
      const cleared = new Map<string, ClearedLink>();
      const state = { isKnown: true };
      for (const past of writes.steps()) {
        const onAnswer: Question['onAnswer'] = (versions) => {
          state.isKnown &&= versions !== undefined;
          for (const link of this.#linksIn(versions ?? []))
            if (!cleared.has(link.field)) cleared.set(link.field, { ...link, us: past.timeUs + 1 });
        };
        yield { past, onAnswer };
      }
      const isLast = this.#options.onlyDeleted || !this.#isInScope(key);
      const onAnswer: Question['onAnswer'] = (versions) => {
        if (!versions || !state.isKnown) return void this.pending.add(key);
        for (const { field } of this.#linksIn(versions)) cleared.delete(field);
        // A key that returns to the moment gets no link that was made later.
        if (!isLast && versions.length > 0) cleared.clear();
        const wasLive = isLast && !writes.isDeleted;
        this.#keep(writes, { versions, wasLive, cleared: [...cleared.values()] });
      };
      // A deletion that even a second scan does not list may precede the moment. Only the value at the moment shows that.
      const mayBeOlder = options.isRetry && writes.isEmpty;
      yield { past: isLast && !mayBeOlder ? writes.last() : writes.atMoment(), onAnswer };
    }
  }

  *#summaries({ isRetry, deletedUs }: Parameters<PastKeys['resolve']>[0]) {
    const { moment, isChild } = this.#options;
    const hasLinks = isChild && this.#setNullLinks.length > 0;
    const start = (key: string) => new KeyWrites(key, moment, hasLinks ? deletedUs : Infinity);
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
      yield* summaries.values();
    }
    for (const key of unwritten) yield start(key);
  }

  get #setNullLinks(): readonly Cascade[] {
    return this.target.shape?.cascades?.filter(({ action }) => action === 'SET_NULL') ?? [];
  }

  #linksIn(versions: readonly Version[]): readonly Omit<ClearedLink, 'us'>[] {
    return this.#setNullLinks.flatMap((link) =>
      parentsOf(this.target.shape, link, { versions }).map((parent) => ({
        field: link.field,
        parent,
      })),
    );
  }

  #keep(
    { key, deletedUs, isDeleted }: KeyWrites,
    found: Pick<SavedKey, 'versions' | 'wasLive' | 'cleared'>,
  ): void {
    const hasValue = found.versions.length > 0;
    this.pending.delete(key);
    if (this.#options.hasParents) this.#known.add(key);
    this.keys.push({ key, ...found, deletedUs: hasValue ? deletedUs : Infinity });
    const isMissing = this.#options.onlyDeleted
      ? this.#options.scope.keys !== undefined
      : isDeleted;
    if (!hasValue && isMissing && this.#isInScope(key)) this.missing.push(key);
  }

  #wants(key: string): boolean {
    return (this.#options.isChild || this.#isInScope(key)) && !this.#known.has(key);
  }

  #isInScope(key: string): boolean {
    return isInScope(this.#options.scope, this.target.keyspace, key);
  }
}
