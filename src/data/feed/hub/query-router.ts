import { join, type Cell } from '../../../replication/causality/cell.ts';
import { termsOfCell } from '../../../replication/indexing/cell-terms.ts';
import type { IndexCatalog, IndexDefinition } from '../../../replication/indexing/definition.ts';
import { contains, type Selection } from '../../../replication/indexing/selection.ts';
import { allTermsOf, isOverflowTerm } from '../../../replication/indexing/terms.ts';
import { refName } from '../../../replication/replica/cell-ref.ts';
import {
  type Change,
  type KeyRange,
  droppedIntentTerm,
} from '../../../replication/replica/change-source.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { Limiter } from '../../../base/runtime/limiter.ts';
import { withoutIntent } from '../../../replication/transactions/lock-changes.ts';
import { clockSlackUs, newestTimeUs } from '../dedup/newest.ts';
import { RangeIndex } from '../../../replication/placement/range-index.ts';
import { RecentReports, type Reports } from './recent-reports.ts';
import { inTurnUnlessLong } from '../../../base/runtime/pauses.ts';

export interface RoutedQuery extends KeyRange {
  /** At least one, all of the same index. */
  readonly selections: readonly Selection[];
  /** True in a MERGE keyspace. */
  readonly merges: boolean;
}

/**
 * How a change concerns a live query:
 *
 * - LISTED: the replica's cell has a selected term, whatever its expiry. A prepared value does not count.
 * - JOINED: only its merge with the other replicas' cells has one.
 * - REMOVED: the replica's previous cell had one.
 * - UNCERTAIN: that cell had an overflow entry, or had the term perhaps only for an intent.
 */
export type Concern = 'LISTED' | 'JOINED' | 'REMOVED' | 'UNCERTAIN' | 'NONE';

/** One live query's registration. It receives the changes that concern it, and those of the keys it follows. */
export interface Route {
  follow(key: string): void;
  unfollow(key: string): void;
  /** It can pause for a merge. */
  concernOf(change: Change): Concern;
  recentReports(change: Change): Reports;
  /** Returns whether a later change to the key may be missing from `recentReports`. */
  isLate(change: Change): boolean;
  close(): void;
}

const noMembers: readonly never[] = [];

/** Finds the live queries that a change concerns, without visiting the others. */
export class QueryRouter<T> {
  /** Limits the reads of single keys. It is not the catch-up limiter, so slow reads do not delay new subscriptions. */
  readonly readLimiter = new Limiter({ maxRunning: 32, maxQueued: 30_000 });
  readonly #clock: Pick<Clock, 'nowMs'>;
  /** By keyspace and key prefix. */
  readonly #groups = new Map<string, QueryGroup<T>>();
  readonly #keyspaces = new Map<string, RangeIndex<QueryGroup<T>>>();
  readonly #recent = new RecentReports();

  constructor(clock: Pick<Clock, 'nowMs'>) {
    this.#clock = clock;
  }

  /** A member can have one route. */
  open(member: T, { tenant, storageName, from, to, selections, merges }: RoutedQuery): Route {
    const keyspace = refName({ tenant, storageName, key: '' });
    const name = refName({ tenant, storageName, key: from });
    const queries = this.#groups.get(name) ?? new QueryGroup<T>(merges, this.#horizonUs());
    const groups = this.#keyspaces.get(keyspace) ?? new RangeIndex<QueryGroup<T>>();
    this.#groups.set(name, queries);
    this.#keyspaces.set(keyspace, groups);
    groups.add(queries, { from, to });
    queries.add(member, selections);
    let open: QueryGroup<T> | undefined = queries;
    return {
      follow: (key) => open?.follow(member, key),
      unfollow: (key) => open?.unfollow(member, key),
      concernOf: (change) => queries.concernOf(change, selections),
      recentReports: (change) => this.#recent.get(change),
      isLate: ({ cell }) =>
        newestTimeUs(cell) <= Math.max(queries.horizonUs, this.#recent.horizonUs),
      close: () => {
        if (!open) return;
        open = undefined;
        queries.remove(member);
        if (!queries.isEmpty) return;
        this.#groups.delete(name);
        groups.delete(queries);
        if (groups.size === 0) this.#keyspaces.delete(keyspace);
        if (this.#keyspaces.size === 0) this.#recent.clear();
      },
    };
  }

  route(replica: string, change: Change): Iterable<T> {
    if (this.#keyspaces.size === 0) return noMembers;
    const { tenant, storageName } = change;
    const groups = this.#keyspaces.get(refName({ tenant, storageName, key: '' }))?.find(change.key);
    if (!groups?.length) return noMembers;
    const reports = this.#recent.add(replica, change);
    const cell = reports.get(replica) ?? change.cell;
    return groups.flatMap((queries) => [...queries.route(change, cell, reports)]);
  }

  /** Call it when part of a log is missing. The replica may also have lost what it reported. */
  forgetReports(): void {
    this.#recent.clear();
    for (const queries of this.#groups.values()) queries.horizonUs = this.#horizonUs();
  }

  #horizonUs(): number {
    return this.#clock.nowMs() * 1000 + clockSlackUs;
  }
}

interface TermRange<T> {
  readonly member: T;
  readonly selection: Selection;
}

interface Terms {
  readonly own: readonly string[];
  /** A merged document can match although no replica's copy does. */
  readonly joined: readonly string[];
}

/** The live queries of one keyspace that have the same key prefix. */
class QueryGroup<T> {
  /** Changes to the group's keys that were written up to this time (µs since 1970) may not have been routed. */
  horizonUs: number;
  readonly #byTerm = new RangeIndex<TermRange<T>>();
  readonly #byKey = new Map<string, Set<T>>();
  readonly #members = new Map<T, { ranges: readonly TermRange<T>[]; keys: Set<string> }>();
  readonly #indexes = new Map<string, { readonly index: IndexDefinition; queries: number }>();
  /** Lists only the indexes that have queries. */
  #catalog: IndexCatalog;
  /** Computes a routed change's terms once for all members. */
  readonly #routed = new WeakMap<Change, () => Terms>();

  constructor(merges: boolean, horizonUs: number) {
    this.horizonUs = horizonUs;
    this.#catalog = { version: 0, merges, indexes: [] };
  }

  get isEmpty(): boolean {
    return this.#byTerm.size === 0;
  }

  add(member: T, selections: readonly Selection[]): void {
    const ranges = selections.map((selection) => ({ member, selection }));
    this.#members.set(member, { ranges, keys: new Set() });
    for (const range of ranges) {
      this.#byTerm.add(range, range.selection);
      this.#count(range.selection.index, 1);
    }
  }

  remove(member: T): void {
    const { ranges = [], keys = [] } = this.#members.get(member) ?? {};
    for (const key of keys) this.unfollow(member, key);
    for (const range of ranges) {
      this.#byTerm.delete(range);
      this.#count(range.selection.index, -1);
    }
    this.#members.delete(member);
  }

  follow(member: T, key: string): void {
    if (!this.#members.get(member)?.keys.add(key)) return;
    this.#byKey.set(key, (this.#byKey.get(key) ?? new Set<T>()).add(member));
  }

  unfollow(member: T, key: string): void {
    this.#members.get(member)?.keys.delete(key);
    const members = this.#byKey.get(key);
    if (members?.delete(member) && members.size === 0) this.#byKey.delete(key);
  }

  concernOf(change: Change, selections: readonly Selection[]): Concern {
    const { cell, removedTerms = [] } = change;
    const { own, joined } = this.#routed.get(change)?.() ?? this.#termsOf(withoutIntent(cell));
    const isSelected = (term: string) => selections.some((one) => contains(one, term));
    if (own.some(isSelected)) return 'LISTED';
    if (joined.some(isSelected)) return 'JOINED';
    if (removedTerms.some(isSelected))
      return removedTerms.includes(droppedIntentTerm) ? 'UNCERTAIN' : 'REMOVED';
    return selections[0] && hadOverflow(change, selections[0].index) ? 'UNCERTAIN' : 'NONE';
  }

  /** The result is a copy, so members may close while the caller iterates. */
  route(change: Change, cell: Cell, reports: Reports): Iterable<T> {
    const members = new Set(this.#byKey.get(change.key));
    if (change.isLock) return members;
    let known: Terms | undefined;
    const compute = (): Terms => (known ??= this.#termsOf(cell, reports));
    this.#routed.set(change, compute);
    // After a long merge, each member decides for itself, so that the gateway's other events do not wait.
    const terms = this.#catalog.merges ? inTurnUnlessLong(compute) : compute();
    if (!terms || this.#catalog.indexes.some((index) => hadOverflow(change, index)))
      return [...this.#members.keys()];
    for (const term of [...terms.own, ...terms.joined, ...(change.removedTerms ?? [])])
      for (const { member } of this.#byTerm.find(term)) members.add(member);
    return members;
  }

  #termsOf(cell: Cell, reports?: Reports): Terms {
    const joined = this.#catalog.merges && reports ? reports.values().reduce(joinOnto, cell) : cell;
    return {
      own: this.#termsOfCell(cell),
      joined: joined === cell ? [] : this.#termsOfCell(joined),
    };
  }

  /** Includes the terms of lists that are too long for a replica to store them. */
  #termsOfCell(cell: Cell): readonly string[] {
    return termsOfCell(this.#catalog, cell, allTermsOf);
  }

  #count(index: IndexDefinition, added: number): void {
    // A query keeps the definition that it started with.
    const name = `${index.id} ${index.decodings?.join()}`;
    const queries = (this.#indexes.get(name)?.queries ?? 0) + added;
    if (queries > 0) this.#indexes.set(name, { index, queries });
    else this.#indexes.delete(name);
    if (this.#indexes.size === this.#catalog.indexes.length) return;
    const indexes = Array.from(this.#indexes.values(), (entry) => entry.index);
    this.#catalog = { ...this.#catalog, indexes };
  }
}

function hadOverflow({ removedTerms = [] }: Change, index: IndexDefinition): boolean {
  return removedTerms.some((term) => isOverflowTerm(index, term));
}

/** `join` returns its second argument if that replaces the first, which saves computing the same terms again. */
function joinOnto(joined: Cell, other: Cell): Cell {
  return join(other, joined);
}
