import { join, type Cell } from '../../../replication/causality/cell.ts';
import { termsOfCell } from '../../../replication/indexing/cell-terms.ts';
import type { IndexCatalog, IndexDefinition } from '../../../replication/indexing/definition.ts';
import { contains, type Selection } from '../../../replication/indexing/selection.ts';
import { allTermsOf } from '../../../replication/indexing/terms.ts';
import { refName } from '../../../replication/replica/cell-ref.ts';
import type { Change, KeyRange } from '../../../replication/replica/change-source.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { Limiter } from '../../../base/runtime/limiter.ts';
import { withoutIntent } from '../../../replication/transactions/lock-changes.ts';
import { clockSlackUs, newestTimeUs } from '../dedup/newest.ts';
import { RangeIndex } from '../../../replication/placement/range-index.ts';
import { RecentReports, type Reports } from './recent-reports.ts';

export interface RoutedQuery extends KeyRange {
  readonly selection: Selection;
  /** True in a MERGE keyspace. */
  readonly merges: boolean;
}

/** One live query's registration. It receives the changes that have a selected term, and those of the keys it follows. */
export interface Route {
  follow(key: string): void;
  unfollow(key: string): void;
  /** Follows every key of the query's range, until `close`. */
  followAll(): void;
  /** Returns whether the change has a selected term, whatever its expiry. A prepared value does not count. */
  matches(change: Change): boolean;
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

  /** A member can have one open route. A closed route ignores calls, so it cannot affect the member's next one. */
  open(member: T, { tenant, storageName, from, to, selection, merges }: RoutedQuery): Route {
    const keyspace = refName({ tenant, storageName, key: '' });
    const name = refName({ tenant, storageName, key: from });
    const queries = this.#groups.get(name) ?? new QueryGroup<T>(merges, this.#horizonUs());
    const groups = this.#keyspaces.get(keyspace) ?? new RangeIndex<QueryGroup<T>>();
    this.#groups.set(name, queries);
    this.#keyspaces.set(keyspace, groups);
    groups.add(queries, { from, to });
    queries.add(member, selection);
    let open: QueryGroup<T> | undefined = queries;
    return {
      follow: (key) => open?.follow(member, key),
      unfollow: (key) => open?.unfollow(member, key),
      followAll: () => open?.followAll(member),
      matches: (change) => queries.termsOf(change).some((term) => contains(selection, term)),
      recentReports: (change) => this.#recent.get(change),
      isLate: ({ cell }) =>
        newestTimeUs(cell) <= Math.max(queries.horizonUs, this.#recent.horizonUs),
      close: () => {
        if (!open) return;
        open = undefined;
        queries.remove(member, selection);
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

/** The live queries of one keyspace that have the same key prefix. */
class QueryGroup<T> {
  /** Changes to the group's keys that were written up to this time (µs since 1970) may not have been routed. */
  horizonUs: number;
  readonly #byTerm = new RangeIndex<T>();
  readonly #byKey = new Map<string, Set<T>>();
  readonly #keysOf = new Map<T, Set<string>>();
  readonly #followingAll = new Set<T>();
  readonly #indexes = new Map<string, { readonly index: IndexDefinition; queries: number }>();
  /** Lists only the indexes that have queries. */
  #catalog: IndexCatalog;
  #lastRouted: { readonly change: Change; readonly terms: readonly string[] } | undefined;

  constructor(merges: boolean, horizonUs: number) {
    this.horizonUs = horizonUs;
    this.#catalog = { version: 0, merges, indexes: [] };
  }

  get isEmpty(): boolean {
    return this.#byTerm.size === 0;
  }

  add(member: T, selection: Selection): void {
    this.#byTerm.add(member, selection);
    this.#keysOf.set(member, new Set());
    this.#count(selection.index, 1);
  }

  remove(member: T, selection: Selection): void {
    this.#byTerm.delete(member);
    this.#unfollowKeys(member);
    this.#followingAll.delete(member);
    this.#count(selection.index, -1);
  }

  follow(member: T, key: string): void {
    if (!this.#keysOf.get(member)?.add(key)) return;
    this.#byKey.set(key, (this.#byKey.get(key) ?? new Set<T>()).add(member));
  }

  unfollow(member: T, key: string): void {
    this.#keysOf.get(member)?.delete(key);
    const members = this.#byKey.get(key);
    if (members?.delete(member) && members.size === 0) this.#byKey.delete(key);
  }

  followAll(member: T): void {
    this.#unfollowKeys(member);
    this.#followingAll.add(member);
  }

  termsOf(change: Change): readonly string[] {
    if (this.#lastRouted?.change === change) return this.#lastRouted.terms;
    return this.#termsOfCell(withoutIntent(change.cell));
  }

  /** The result is a copy, so members may close while the caller iterates. */
  route(change: Change, cell: Cell, reports: Reports): Iterable<T> {
    let terms = this.#termsOfCell(cell);
    // A merged document can match although no replica's copy does.
    const joined = this.#catalog.merges ? [...reports.values()].reduce(joinOnto, cell) : cell;
    if (joined !== cell) terms = [...terms, ...this.#termsOfCell(joined)];
    this.#lastRouted = { change, terms };
    const members = new Set(this.#byKey.get(change.key));
    for (const term of terms) for (const member of this.#byTerm.find(term)) members.add(member);
    for (const member of this.#followingAll) members.add(member);
    return members;
  }

  /** Includes the terms of lists that are too long for a replica to store them. */
  #termsOfCell(cell: Cell): readonly string[] {
    return termsOfCell(this.#catalog, cell, allTermsOf);
  }

  #unfollowKeys(member: T): void {
    for (const key of this.#keysOf.get(member) ?? []) this.unfollow(member, key);
    this.#keysOf.delete(member);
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
    this.#lastRouted = undefined;
  }
}

/** `join` returns its second argument if that replaces the first, which saves computing the same terms again. */
function joinOnto(joined: Cell, other: Cell): Cell {
  return join(other, joined);
}
