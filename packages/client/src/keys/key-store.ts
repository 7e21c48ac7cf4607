import type { ApolloCache } from '@apollo/client';
import { isIssuedToUser, isZeroRevision } from '../access.ts';
import { resetRevisions } from '../cache/type-policies.ts';
import {
  entryFields,
  entryQuery,
  type EntryKey,
  type EntryNode,
  type Level,
  type ReadReceipt,
} from './documents.ts';
import { compareStates, KeyState } from './key-state.ts';
import { readMajority } from './majority-read.ts';
import { addOptimisticUpdate, deletedState, singleValueState } from './optimistic.ts';
import { boundVariable, documentFor, type StalenessOptions } from './receipt.ts';
import type { Transport } from '../sync/transport.ts';

export interface ReadOptions extends StalenessOptions {
  readonly consistency?: Level | undefined;
}

const verifyBatchSize = 100;

/** Holds the state of every key that one user's hooks have read or written, and mirrors it to Apollo's cache. */
export class KeyStore {
  readonly #transport: Transport;
  /** Returns Apollo's cache while this user is signed in. */
  readonly #cache: () => ApolloCache | undefined;
  readonly #onChange: (state: KeyState) => void;
  readonly #keyspaces = new Map<string, Map<string, KeyState>>();
  readonly #gaps = new Map<string, number>();
  readonly #optimistic = new Map<KeyState, () => void>();
  #clock = 0;
  #isUnderRules = false;

  constructor(
    transport: Transport,
    cache: () => ApolloCache | undefined,
    onChange: (state: KeyState) => void,
  ) {
    this.#transport = transport;
    this.#cache = cache;
    this.#onChange = onChange;
  }

  get size(): number {
    return [...this.#keyspaces.values()].reduce((sum, keys) => sum + keys.size, 0);
  }

  /** Whether a response has shown that the user has the USER role. */
  get isUnderRules(): boolean {
    return this.#isUnderRules;
  }

  /** Advances the logical clock that orders requests, gaps and the starts of feeds. */
  tick(): number {
    return ++this.#clock;
  }

  get({ keyspace, key }: EntryKey): KeyState {
    const keys = this.#keyspaces.get(keyspace) ?? new Map<string, KeyState>();
    const state = keys.get(key) ?? new KeyState({ keyspace, key });
    this.#keyspaces.set(keyspace, keys.set(key, state));
    return state;
  }

  /** Like `get`, but does not add an unknown key. */
  peek({ keyspace, key }: EntryKey): KeyState | undefined {
    return this.#keyspaces.get(keyspace)?.get(key);
  }

  /** Initializes an unread key from Apollo's cache. It notifies no listeners, so it is safe during a render. */
  seed(keyspace: string, node: EntryNode): void {
    const state = this.get({ keyspace, key: node.key });
    if (!state.confirmed && state.accept(node, 0)) state.invalidate();
  }

  /** Seeds a key if Apollo's cache has it, for example because the application persists the cache. */
  seedFromCache({ keyspace, key }: EntryKey): void {
    const cached = this.#cache()?.readQuery({ query: entryQuery, variables: { keyspace, key } });
    if (cached) this.seed(keyspace, cached.get.entry);
  }

  in(keyspace: string): KeyState[] {
    return [...(this.#keyspaces.get(keyspace)?.values() ?? [])];
  }

  /** Records that a keyspace may have been replaced: responses to earlier requests are no longer trusted. */
  recordGap(keyspace: string): void {
    this.#gaps.set(keyspace, this.tick());
  }

  hasGapSince(keyspace: string, time: number): boolean {
    return (this.#gaps.get(keyspace) ?? 0) > time;
  }

  /** Runs a read, and repeats it if a gap was reported while it was in flight. */
  async read<T>(
    keyspace: string,
    send: () => Promise<T>,
  ): Promise<{ result: T; startedAt: number }> {
    for (;;) {
      const startedAt = this.tick();
      const result = await send();
      if (!this.hasGapSince(keyspace, startedAt)) return { result, startedAt };
    }
  }

  /** Reads one key, and returns the receipt if `options` asks for it. See `verify` for `liveAt`. */
  async readKey(
    { keyspace, key }: EntryKey,
    liveAt: number,
    options: ReadOptions = {},
  ): Promise<ReadReceipt | undefined> {
    const { consistency, maxStalenessMs } = options;
    const variables = { keyspace, key, ...(consistency && { consistency }) };
    const sent = { ...variables, ...boundVariable(maxStalenessMs) };
    const { result, startedAt } = await this.read(keyspace, () =>
      this.#transport.request(documentFor(entryQuery, options), sent),
    );
    if (maxStalenessMs)
      await this.verify(keyspace, this.acceptStale(keyspace, [result.get.entry]), startedAt);
    else {
      const state = this.accept(keyspace, result.get.entry, startedAt);
      await this.verify(keyspace, [state], Math.min(startedAt, liveAt));
    }
    const entry = this.peek({ keyspace, key })?.confirmed;
    if (entry)
      this.#cache()?.writeQuery({
        query: entryQuery,
        variables,
        data: { get: { ...result.get, entry } },
      });
    return result.get.receipt;
  }

  /**
   * Stores the unread keys of a response that may come from a gateway's memory, as if they came from Apollo's cache.
   * Returns the keys that it contradicts. It cannot replace them, because a deletion can have a lower revision.
   */
  acceptStale(keyspace: string, nodes: readonly EntryNode[]): KeyState[] {
    return nodes.flatMap((node) => {
      const state = this.get({ keyspace, key: node.key });
      if (!state.confirmed) this.accept(keyspace, node, 0);
      const { current = node.current } = state.confirmed ?? {};
      return compareStates(current, node.current) === 0 ? [] : [state];
    });
  }

  /** Stores a state from a response or an event, unless a newer one is known. */
  accept(keyspace: string, node: EntryNode, startedAt: number): KeyState {
    const state = this.get({ keyspace, key: node.key });
    this.#isUnderRules ||= isIssuedToUser(node.current.context);
    const predatesGap = this.hasGapSince(keyspace, state.confirmedAt);
    if (state.accept(node, startedAt)) this.#confirm(state, node);
    // The gap may have reset or evicted the entry in Apollo's cache.
    else if (predatesGap && state.confirmedAt === startedAt) this.#writeToCache(node);
    return state;
  }

  /**
   * Rereads a key if a write's response hides it, as after a deletion or a change of owner. Such a response has the
   * zero revision, so it cannot be ordered against the confirmed state.
   */
  async verifyIfHidden(keyspace: string, { key, current }: EntryNode): Promise<void> {
    const state = this.get({ keyspace, key });
    if (isZeroRevision(current.revision) && state.confirmed?.current.exists)
      await this.verify(keyspace, [state], this.tick());
  }

  /**
   * Rereads from a quorum the keys whose confirmed state predates the feed (`liveAt`) and was not returned by a later read.
   * Either that read hit a stale replica, the key was deleted, a rule hides it, or the keyspace was replaced.
   */
  async verify(keyspace: string, states: readonly KeyState[], liveAt: number): Promise<void> {
    const unverified = states.filter((state) => state.confirmed && state.confirmedAt < liveAt);
    for (let index = 0; index < unverified.length; index += verifyBatchSize) {
      const keys = unverified.slice(index, index + verifyBatchSize).map(({ key }) => key);
      const before = new Map<string, EntryNode | undefined>();
      const { result, startedAt } = await this.read(keyspace, () => {
        for (const key of keys) before.set(key, this.get({ keyspace, key }).confirmed);
        return readMajority(this.#transport, keyspace, keys);
      });
      const nodes = new Map(result.map((node) => [node.key, node]));
      const overtaken: KeyState[] = [];
      for (const key of keys) {
        const node = nodes.get(key);
        const state = node ? this.accept(keyspace, node, startedAt) : this.get({ keyspace, key });
        if (state.confirmedAt >= liveAt) continue;
        if (state.confirmed !== before.get(key)) overtaken.push(state);
        else if (node) this.#replace(state, node, startedAt);
        else this.forget([state]);
      }
      await this.verify(keyspace, overtaken, liveAt);
    }
  }

  /** Clears the confirmed state of a dropped keyspace. */
  dropKeyspace(keyspace: string): void {
    this.forget(this.in(keyspace));
  }

  /** Clears the confirmed state of keys, also in Apollo's cache. Their pending writes remain. */
  forget(states: readonly KeyState[]): void {
    for (const state of states) {
      if (!state.confirmed) continue;
      const id = this.#cacheId(state.confirmed);
      if (id !== undefined) this.#cache()?.evict({ id });
      state.confirmed = undefined;
      state.confirmedAt = 0;
      this.changed(state);
    }
  }

  /** Evicts the keys that match `isUnused` and have no pending writes. */
  evict(isUnused: (state: KeyState) => boolean): void {
    for (const keys of this.#keyspaces.values())
      for (const [key, state] of keys)
        if (state.pending.length === 0 && isUnused(state)) keys.delete(key);
  }

  /** Rebuilds and publishes a key's view. */
  changed(state: KeyState): void {
    state.invalidate();
    this.publish(state);
  }

  /** Publishes a key's current view to hooks and to the application's own queries. */
  publish(state: KeyState): void {
    const rollBack = this.#optimistic.get(state);
    this.#optimistic.delete(state);
    const cache = this.#cache();
    if (cache && state.pending.length > 0) {
      const { value, isEdited } = state.snapshot;
      const change = value === undefined ? deletedState : singleValueState(value);
      if (isEdited)
        this.#optimistic.set(
          state,
          addOptimisticUpdate(cache, state.confirmed, () => change),
        );
    }
    rollBack?.();
    this.#onChange(state);
  }

  /** Removes this user's optimistic values from Apollo's cache. */
  hideOptimistic(): void {
    for (const rollBack of this.#optimistic.values()) rollBack();
    this.#optimistic.clear();
  }

  #replace(state: KeyState, node: EntryNode, startedAt: number): void {
    const [cache, id] = [this.#cache(), this.#cacheId(node)];
    if (cache && id !== undefined) resetRevisions(cache, [id]);
    state.confirmed = node;
    state.confirmedAt = startedAt;
    this.#confirm(state, node);
  }

  #confirm(state: KeyState, node: EntryNode): void {
    this.#writeToCache(node);
    this.changed(state);
  }

  #writeToCache(data: EntryNode): void {
    const id = this.#cacheId(data);
    if (id !== undefined) this.#cache()?.writeFragment({ id, fragment: entryFields, data });
  }

  #cacheId({ id }: EntryNode): string | undefined {
    return this.#cache()?.identify({ __typename: 'Entry', id });
  }
}
