import { gql, type ApolloClient } from '@apollo/client';
import type { Identity, User } from '../identity/identity.ts';
import type { IdentityLink } from '../links/identity-link.ts';
import { Outbox } from '../outbox/outbox.ts';
import type { Demand } from '../sync/source.ts';
import { livenessOf } from '../sync/live-status.ts';
import { Transport } from '../sync/transport.ts';
import type { EntryKey, EntryNode } from './documents.ts';
import type { FindArgs } from './find-options.ts';
import {
  entrySpec,
  findSpec,
  rangeSpec,
  type KeyList,
  type KeyListSpec,
  type RangeArgs,
  type ReadOptions,
} from './key-lists.ts';
import { KeyQuery, type QueryHost, type QueryOptions } from './key-query.ts';
import { KeyStore } from './key-store.ts';
import { KeyWrites } from './key-writes.ts';
import { KeyspaceRules } from './keyspace-rules.ts';

/** An active query that never reaches a gateway. When `client.refetchQueries` runs it, the hooks refetch. */
const refetchSignal = gql`
  query QuorateHooks {
    __typename
  }
`;

/** The number of unmounted queries that are kept for remounts. */
const maxIdleQueries = 1_000;

/** Holds all hook state for one user of one client, and reports to the engine what the mounted hooks show. */
export class UserStore implements QueryHost {
  readonly transport: Transport;
  readonly keys: KeyStore;
  readonly outbox = new Outbox();
  readonly writes: KeyWrites;
  readonly #client: ApolloClient;
  readonly #identity: Identity;
  readonly #user: User;
  readonly #rules: KeyspaceRules;
  readonly #queries = new Map<string, KeyQuery>();
  readonly #running = new Set<KeyQuery>();
  /** The running queries whose first read has not been requested yet. */
  readonly #starting = new Set<KeyQuery>();
  /** The queries that were running when the user signed out. */
  readonly #suspended = new Set<KeyQuery>();
  #refetchSignal: { unsubscribe(): void } | undefined;

  constructor(client: ApolloClient, { identity, storage }: IdentityLink, user: User) {
    this.#client = client;
    this.#identity = identity;
    this.#user = user;
    const transport = (this.transport = new Transport(client, user));
    const rules = (this.#rules = new KeyspaceRules(transport));
    const { outbox } = this;
    const keys = (this.keys = new KeyStore({
      transport,
      cache: () => (identity.user === user ? client.cache : undefined),
      demand: () => this.#demand(),
      onListsChanged: (lists) => this.#notify(lists),
      onGap: (keyspace) => rules.evict(keyspace),
      onGatewayReached: () => outbox.wake(),
      onStatus: (status) => livenessOf(client).report(this, status),
    }));
    this.writes = new KeyWrites({ transport, keys, outbox, rules, identity, user, storage });
  }

  get needsUserCheck(): boolean {
    // Before the first credential there is no data to hide, and a server-side render cannot wait.
    return this.#identity.isAsync && this.#user.name !== undefined && typeof window !== 'undefined';
  }

  checkUser(): unknown {
    return this.#identity.tryCheck();
  }

  entry(entryKey: EntryKey, options: ReadOptions, isLive: boolean): KeyQuery {
    const spec = entrySpec(entryKey, options, isLive);
    if (!this.#queries.has(spec.key)) this.keys.seedFromCache(entryKey);
    return this.#query(spec, { isLive });
  }

  range(args: RangeArgs): KeyQuery {
    return this.#query(rangeSpec(args), { isLive: true });
  }

  find(args: FindArgs): KeyQuery {
    const problem = args.problem === undefined ? undefined : new TypeError(args.problem);
    return this.#query(findSpec(args), { isLive: true, problem });
  }

  register(query: KeyQuery): () => void {
    this.#running.add(query);
    this.#starting.add(query);
    this.keys.engine.schedule();
    this.#refetchSignal ??= this.#client
      .watchQuery({
        query: refetchSignal,
        fetchPolicy: 'cache-first',
        errorPolicy: 'ignore',
        context: { queryDeduplication: false, quorateRunLocally: () => this.#refetchAll() },
      })
      .subscribe(() => undefined);
    return () => {
      this.#running.delete(query);
      this.#starting.delete(query);
      this.keys.engine.schedule();
      if (this.#running.size > 0) return;
      this.#refetchSignal?.unsubscribe();
      this.#refetchSignal = undefined;
    };
  }

  /** Resumes work after the user signs in or gets a new credential. */
  resume(): void {
    this.writes.queue.restore();
    this.writes.queue.resume();
    this.outbox.wake();
    this.keys.engine.retryNow();
    for (const query of this.#suspended) query.revive();
    this.#suspended.clear();
  }

  /** Starts new feeds after the user's claims change. Each list is reread once its feed is live or denied. */
  resubscribe(): void {
    for (const { spec } of this.#running) this.#rules.evict(spec.selection.collection);
    this.keys.engine.resubscribe();
  }

  /** Drops all data except pending writes after the user signs out. */
  suspend(): void {
    this.keys.hideOptimistic();
    for (const query of [...this.#running]) {
      this.#suspended.add(query);
      query.stop();
    }
    this.#queries.clear();
    this.keys.engine.clear();
  }

  /** Drops all data except pending writes, and refetches. */
  reset(): void {
    this.keys.engine.clear();
    for (const query of [...this.#running]) {
      this.#starting.add(query);
      query.notify();
    }
  }

  #demand(): Demand<EntryNode> {
    const valid = [...this.#running].filter(({ options }) => !options.problem);
    for (const query of this.#starting)
      if (!this.#reliesOnList(query)) query.list.neededAt = this.keys.tick();
    this.#starting.clear();
    const lists = valid.map(({ list }) => list);
    const entries = lists.filter(({ spec }) => spec.selection.id !== undefined);
    return {
      records: new Set(entries.flatMap((list) => this.keys.data.candidatesOf(list))),
      lists: new Set(lists),
      liveRecords: new Set(),
      liveLists: new Set(valid.filter(({ options }) => options.isLive).map(({ list }) => list)),
    };
  }

  /** Returns whether a running list has read this query's key and shows it, which makes automatic reads unnecessary. */
  #reliesOnList({ options, list, spec }: KeyQuery): boolean {
    // Only a successful read clears the query's error.
    if (options.isLive || list.error) return false;
    return [...this.#running].some(
      ({ list: other }) =>
        other.collection === list.collection &&
        other.spec.selection.id === undefined &&
        other.edge !== undefined &&
        this.keys.data.confirmedRows(other).some(({ id }) => id === spec.selection.id),
    );
  }

  #notify(lists: ReadonlySet<KeyList>): void {
    const keys = new Set([...lists].map(({ spec }) => spec.key));
    for (const query of [...this.#running]) if (keys.has(query.spec.key)) query.notify();
  }

  #refetchAll(): Promise<unknown> {
    const queries = [...this.#running].filter((query) => !this.#reliesOnList(query));
    return Promise.allSettled(queries.map((query) => query.refetch()));
  }

  /** Hooks with the same arguments share one query. */
  #query(spec: KeyListSpec, options: QueryOptions): KeyQuery {
    if (this.#queries.size > this.#running.size + maxIdleQueries)
      for (const [key, query] of this.#queries)
        if (!this.#running.has(query)) this.#queries.delete(key);
    const query = this.#queries.get(spec.key) ?? new KeyQuery(this, spec, options);
    this.#queries.set(spec.key, query);
    return query;
  }
}
