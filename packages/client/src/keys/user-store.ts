import { gql, type ApolloClient } from '@apollo/client';
import type { Identity, User } from '../identity/identity.ts';
import type { IdentityLink } from '../links/identity-link.ts';
import { Outbox } from '../outbox/outbox.ts';
import type { EntryKey } from './documents.ts';
import { EntryWatcher } from './entry-watcher.ts';
import type { FindArgs } from './find-options.ts';
import { FindWatcher } from './find-watcher.ts';
import type { KeyState } from './key-state.ts';
import { KeyStore, type ReadOptions } from './key-store.ts';
import { KeyspaceRules } from './keyspace-rules.ts';
import { RangeWatcher, type RangeArgs } from './range-watcher.ts';
import { RowWatcher } from './row-watcher.ts';
import { Transport } from '../sync/transport.ts';
import type { Watcher, WatcherHost } from './watcher.ts';
import { WriteJournal } from './write-journal.ts';
import { WriteQueue } from './write-queue.ts';

/** An active query that never reaches a gateway. When `client.refetchQueries` runs it, the hooks refetch. */
const refetchSignal = gql`
  query QuorateHooks {
    __typename
  }
`;

/** The number of unused keys and watchers that stay cached for remounts. */
const maxUnused = 1_000;

/** Holds all hook state for one user of one client. */
export class UserStore implements WatcherHost {
  readonly transport: Transport;
  readonly keys: KeyStore;
  readonly outbox = new Outbox();
  readonly writes: WriteQueue;
  readonly #client: ApolloClient;
  readonly #identity: Identity;
  readonly #user: User;
  readonly #rules: KeyspaceRules;
  readonly #watchers = new Map<string, Watcher>();
  readonly #running = new Set<Watcher>();
  /** The watchers that were running when the user signed out. */
  readonly #suspended = new Set<Watcher>();
  #refetchSignal: { unsubscribe(): void } | undefined;
  #sweepAtSize = maxUnused;
  #isSweepScheduled = false;

  constructor(client: ApolloClient, { identity, storage }: IdentityLink, user: User) {
    this.#client = client;
    this.#identity = identity;
    this.#user = user;
    this.transport = new Transport(client, user);
    const cache = () => (identity.user === user ? client.cache : undefined);
    this.keys = new KeyStore(this.transport, cache, (state) => this.#onChange(state));
    this.#rules = new KeyspaceRules(this.transport);
    const { transport, keys, outbox } = this;
    const journal = new WriteJournal(storage, user, (error) => outbox.report(error));
    this.writes = new WriteQueue(
      { transport, keys, outbox, journal, rules: this.#rules },
      identity,
      user,
    );
  }

  get needsUserCheck(): boolean {
    // Before the first credential there is no data to hide, and a server-side render cannot wait.
    return this.#identity.isAsync && this.#user.name !== undefined && typeof window !== 'undefined';
  }

  checkUser(): unknown {
    return this.#identity.tryCheck();
  }

  /** Returns the watcher for a key. Hooks with the same arguments share one watcher and one subscription. */
  entry(entryKey: EntryKey, options: ReadOptions, subscribe: boolean): EntryWatcher {
    return this.#getOrCreateWatcher(
      ['entry', entryKey, options, subscribe],
      () => new (subscribe ? EntryWatcher : RowWatcher)(this, entryKey, options),
    );
  }

  range(args: RangeArgs): RangeWatcher {
    return this.#getOrCreateWatcher(['range', args], () => new RangeWatcher(this, args));
  }

  find(args: FindArgs): FindWatcher {
    return this.#getOrCreateWatcher(['find', args], () => new FindWatcher(this, args));
  }

  register(watcher: Watcher): () => void {
    this.#running.add(watcher);
    this.#refetchSignal ??= this.#client
      .watchQuery({
        query: refetchSignal,
        fetchPolicy: 'cache-first',
        errorPolicy: 'ignore',
        context: { queryDeduplication: false, quorateRunLocally: () => this.#refetchAll() },
      })
      .subscribe(() => undefined);
    return () => {
      this.#running.delete(watcher);
      if (this.#running.size > 0) return;
      this.#refetchSignal?.unsubscribe();
      this.#refetchSignal = undefined;
    };
  }

  isListed(state: KeyState): boolean {
    return [...this.#running].some((watcher) => watcher.lists(state));
  }

  onGap(keyspace: string): void {
    this.keys.recordGap(keyspace);
    this.#rules.evict(keyspace);
  }

  onDenied(source: Watcher, startedAt: number): void {
    const { keyspace } = source.selection;
    const denied = this.keys
      .in(keyspace)
      .filter((state) => state.confirmed && state.confirmedAt < startedAt)
      .filter((state) => source.covers(state));
    if (denied.length === 0) return;
    const affected = [...this.#running].filter(
      (watcher) => !watcher.isDenied && denied.some((state) => watcher.uses(state)),
    );
    // A response in flight must not bring the keys back.
    this.keys.recordGap(keyspace);
    this.keys.forget(denied);
    // Gateways notice new access at different times, so another hook may still be allowed to read these keys.
    for (const watcher of affected) watcher.refresh();
  }

  onGatewayReached(): void {
    this.outbox.wake();
  }

  /** Resumes work after the user signs in or gets a new credential. */
  resume(): void {
    this.writes.restore();
    this.writes.resume();
    for (const watcher of [...this.#running]) watcher.retryNow();
    for (const watcher of this.#suspended) watcher.revive();
    this.#suspended.clear();
  }

  /** Starts new feeds after the user's claims change. Each watcher rereads once its feed is live or denied. */
  resubscribe(): void {
    for (const watcher of [...this.#running]) {
      this.onGap(watcher.selection.keyspace);
      watcher.resubscribe();
    }
  }

  /** Drops all data except pending writes after the user signs out. */
  suspend(): void {
    this.keys.hideOptimistic();
    for (const watcher of [...this.#running]) {
      this.#suspended.add(watcher);
      watcher.stop();
    }
    this.#watchers.clear();
    this.keys.evict(() => true);
  }

  /** Drops all data except pending writes, and refetches. */
  reset(): void {
    this.keys.evict(() => true);
    this.#evictIdleWatchers();
    for (const watcher of [...this.#running]) watcher.restart();
  }

  #refetchAll(): Promise<unknown> {
    const watchers = [...this.#running].filter((watcher) => !watcher.reliesOnList);
    return Promise.allSettled(watchers.map((watcher) => watcher.refetch()));
  }

  #getOrCreateWatcher<T extends Watcher>(args: unknown, create: () => T): T {
    const name = JSON.stringify(args);
    const watcher = this.#watchers.get(name) ?? create();
    this.#watchers.set(name, watcher);
    return watcher as T;
  }

  #onChange(state: KeyState): void {
    for (const watcher of [...this.#running]) if (watcher.selects(state)) watcher.keyChanged(state);
    if (this.#isSweepScheduled || this.keys.size + this.#watchers.size < this.#sweepAtSize) return;
    this.#isSweepScheduled = true;
    queueMicrotask(() => this.#sweep());
  }

  #sweep(): void {
    const running = [...this.#running];
    this.keys.evict((state) => !running.some((watcher) => watcher.uses(state)));
    this.#evictIdleWatchers();
    this.#sweepAtSize = 2 * (this.keys.size + this.#watchers.size) + maxUnused;
    this.#isSweepScheduled = false;
  }

  #evictIdleWatchers(): void {
    for (const [name, watcher] of this.#watchers)
      if (!this.#running.has(watcher)) this.#watchers.delete(name);
  }
}
