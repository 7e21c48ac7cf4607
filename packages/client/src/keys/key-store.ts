import type { ApolloCache } from '@apollo/client';
import { isIssuedToUser, isZeroRevision } from '../access.ts';
import { resetRevisions } from '../cache/type-policies.ts';
import { Engine } from '../sync/engine.ts';
import { sameJson } from '../sync/json.ts';
import type { LiveStatus } from '../sync/live-status.ts';
import type { RecordState } from '../sync/record-state.ts';
import type { Demand } from '../sync/source.ts';
import type { Origin, SyncData } from '../sync/sync-data.ts';
import type { Transport } from '../sync/transport.ts';
import { entryFields, entryQuery, type EntryKey, type EntryNode } from './documents.ts';
import type { KeyList, ReadOptions } from './key-lists.ts';
import { KeySource } from './key-source.ts';
import { KeyState } from './key-state.ts';
import { addOptimisticUpdate, deletedState, singleValueState } from './optimistic.ts';
import { boundVariable, documentFor } from './receipt.ts';

export interface KeyStoreDeps {
  readonly transport: Transport;
  /** Returns Apollo's cache while this user is signed in. */
  readonly cache: () => ApolloCache | undefined;
  readonly demand: () => Demand<EntryNode> | undefined;
  readonly onListsChanged: (lists: ReadonlySet<KeyList>) => void;
  readonly onGap: (keyspace: string) => void;
  readonly onGatewayReached: () => void;
  readonly onStatus: (status: LiveStatus) => void;
}

/** Runs the engine over the keys that one user's hooks have read or written, and mirrors them to Apollo's cache. */
export class KeyStore {
  readonly engine: Engine<EntryNode>;
  readonly data: SyncData<EntryNode>;
  readonly #deps: KeyStoreDeps;
  readonly #states = new WeakMap<RecordState<EntryNode>, KeyState>();
  /** The state that Apollo's cache was last given for each key, and when. */
  readonly #mirrored = new WeakMap<KeyState, { node: EntryNode; at: number }>();
  readonly #optimistic = new Map<KeyState, () => void>();
  #isUnderRules = false;

  constructor(deps: KeyStoreDeps) {
    this.#deps = deps;
    this.engine = new Engine<EntryNode>({
      type: {
        revisionOf,
        // Hooks compare by identity.
        merge: (previous, next) => (sameJson(previous, next) ? previous : next),
        viewOf: (record) => this.#stateOf(record).node,
        hasEdits: (record) => this.#stateOf(record).pending.length > 0,
      },
      source: new KeySource(deps.transport, this),
      // A subscription to a whole keyspace could be far larger than those that it replaces.
      publish: () => {
        this.flush();
        return deps.demand();
      },
      onEvicted: () => undefined,
      onGatewayReached: deps.onGatewayReached,
      onStatus: deps.onStatus,
    });
    this.data = this.engine.data;
  }

  get size(): number {
    return this.data.recordCount;
  }

  /** Whether a response has shown that the user has the USER role. */
  get isUnderRules(): boolean {
    return this.#isUnderRules;
  }

  tick(): number {
    return this.data.tick();
  }

  get({ keyspace, key }: EntryKey): KeyState {
    return this.#stateOf(this.data.record(keyspace, key));
  }

  /** Like `get`, but does not add an unknown key. */
  peek({ keyspace, key }: EntryKey): KeyState | undefined {
    const record = this.data.peek(keyspace, key);
    return record && this.#stateOf(record);
  }

  /** Initializes an unread key from a cache. It notifies no listeners, so it is safe during a render. */
  seed(keyspace: string, node: EntryNode): void {
    const state = this.get({ keyspace, key: node.key });
    if (state.confirmed) return;
    this.accept(keyspace, node, { kind: 'cache', startedAt: 0 });
    this.#mirrored.set(state, { node, at: this.tick() });
  }

  /** Seeds a key if Apollo's cache has it, for example because the application persists the cache. */
  seedFromCache({ keyspace, key }: EntryKey): void {
    const variables = { keyspace, key };
    const cached = this.#deps.cache()?.readQuery({ query: entryQuery, variables });
    if (cached) this.seed(keyspace, cached.get.entry);
  }

  /** Notes that a keyspace may have been replaced: responses to earlier requests are no longer trusted. */
  noteGap(keyspace: string): void {
    this.data.noteGap(keyspace);
    this.#deps.onGap(keyspace);
  }

  hasGapSince(keyspace: string, time: number): boolean {
    return this.data.hasGapSince(keyspace, time);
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

  /** Reads one key. A quorum decides if the response does not confirm a state from before the feed went live. */
  async readKey({ keyspace, key }: EntryKey, options: ReadOptions = {}, liveAt = Infinity) {
    const { consistency, maxStalenessMs } = options;
    const variables = { keyspace, key, ...(consistency && { consistency }) };
    const sent = { ...variables, ...boundVariable(maxStalenessMs) };
    const { result, startedAt } = await this.read(keyspace, () =>
      this.#deps.transport.request(documentFor(entryQuery, options), sent),
    );
    const kind = maxStalenessMs ? 'cache' : 'read';
    const record = this.accept(keyspace, result.get.entry, { kind, startedAt });
    const since = Math.min(startedAt, liveAt);
    if (maxStalenessMs ? record.isInDoubt : record.confirmedAt < since)
      await this.engine.rereads.verify([record], since);
    this.flush();
    const entry = this.#stateOf(record).confirmed;
    const data = entry && { get: { ...result.get, entry } };
    if (data) this.#deps.cache()?.writeQuery({ query: entryQuery, variables, data });
    return result.get;
  }

  /** Takes in a state from a response or an event, unless a newer one is known. */
  accept(keyspace: string, node: EntryNode, origin: Origin): RecordState<EntryNode> {
    const { context, revision, siblings } = node.current;
    const record = this.data.record(keyspace, node.key);
    this.#isUnderRules ||= isIssuedToUser(context);
    if (siblings.length > 0) this.data.accept(record, node, origin);
    else
      this.data.remove(
        record,
        origin,
        isZeroRevision(revision) ? undefined : revisionOf(node),
        node,
      );
    return record;
  }

  /** Shows the entry of a write's response. One that a rule hides proves nothing; see `verifyIfHidden`. */
  acceptWritten(keyspace: string, node: EntryNode, startedAt: number): void {
    const kind = isZeroRevision(node.current.revision) ? 'read' : 'write';
    this.accept(keyspace, node, { kind, startedAt });
    // The queue publishes a queued write's response together with the write's removal.
    if (this.get({ keyspace, key: node.key }).pending.length === 0) this.flush();
  }

  /**
   * Rereads a key if a write's response hides it, as after a deletion or a change of owner. Such a response has the
   * zero revision, so it cannot be ordered against the confirmed state.
   */
  async verifyIfHidden(keyspace: string, { key, current }: EntryNode): Promise<void> {
    const record = this.data.record(keyspace, key);
    if (!isZeroRevision(current.revision) || !record.value) return;
    record.noteDeparture();
    await this.engine.rereads.verify([record], this.tick());
    this.flush();
  }

  /** Clears the confirmed state of a dropped keyspace. */
  dropKeyspace(keyspace: string): void {
    this.forget(this.data.records(keyspace).map((record) => this.#stateOf(record)));
  }

  /** Clears the keys that a list covers, after a read that started at `startedAt` found none of them readable. */
  dropDenied(list: KeyList, startedAt: number): void {
    const { data } = this;
    const covers = (other: KeyList, { value, tombstone }: RecordState<EntryNode>) =>
      other.collection === list.collection && other.positionOf(value ?? tombstone) !== undefined;
    const denied = data
      .candidatesOf(list)
      .filter((record) => record.confirmedAt < startedAt && covers(list, record));
    if (denied.length === 0) return;
    // A response in flight must not bring the keys back.
    data.noteGap(list.collection);
    // Gateways notice new access at different times, so another hook may still be allowed to read these keys.
    for (const other of data.lists.values())
      if (other !== list && other.deniedAt === 0 && denied.some((record) => covers(other, record)))
        other.neededAt = data.tick();
    this.forget(denied.map((record) => this.#stateOf(record)));
  }

  /** Clears the confirmed state of keys, also in Apollo's cache. Their pending writes remain. */
  forget(states: readonly KeyState[]): void {
    for (const { confirmed, record } of states) if (confirmed) this.data.forget(record);
  }

  /** Rebuilds and publishes a key's view. */
  changed(state: KeyState): void {
    state.invalidate();
    this.publish(state);
  }

  /** Publishes a key's current view now, because a controlled input must see its edit within the same event. */
  publish(state: KeyState): void {
    this.data.recordChanged(state.record);
    this.flush();
  }

  /** Publishes all changes to hooks and to the application's own queries. */
  flush(): void {
    const { records, lists } = this.data.takeChanges();
    const cache = this.#deps.cache();
    for (const record of records) {
      const state = this.#stateOf(record);
      if (cache) this.#mirror(cache, state);
      this.#showOptimistic(cache, state);
    }
    if (lists.size > 0) this.#deps.onListsChanged(lists);
  }

  /** Removes this user's optimistic values from Apollo's cache. */
  hideOptimistic(): void {
    for (const rollBack of this.#optimistic.values()) rollBack();
    this.#optimistic.clear();
  }

  #stateOf(record: RecordState<EntryNode>): KeyState {
    const state = this.#states.get(record) ?? new KeyState(record);
    this.#states.set(record, state);
    return state;
  }

  #mirror(cache: ApolloCache, state: KeyState): void {
    const { confirmed: node, keyspace, confirmedAt } = state;
    const last = this.#mirrored.get(state);
    // A gap may have reset or evicted the entry in Apollo's cache.
    const isReset = last && this.hasGapSince(keyspace, last.at) && confirmedAt > last.at;
    if (node === last?.node && !isReset) return;
    const id = cache.identify({ __typename: 'Entry', id: (node ?? last?.node)?.id });
    if (id === undefined) return;
    if (!node) {
      this.#mirrored.delete(state);
      return void cache.evict({ id });
    }
    this.#mirrored.set(state, { node, at: this.tick() });
    if (last && revisionOf(node) < revisionOf(last.node)) resetRevisions(cache, [id]);
    cache.writeFragment({ id, fragment: entryFields, data: node });
  }

  #showOptimistic(cache: ApolloCache | undefined, state: KeyState): void {
    const rollBack = this.#optimistic.get(state);
    this.#optimistic.delete(state);
    if (cache && state.pending.length > 0 && state.snapshot.isEdited) {
      const { value } = state.snapshot;
      const change = value === undefined ? deletedState : singleValueState(value);
      this.#optimistic.set(
        state,
        addOptimisticUpdate(cache, state.confirmed, () => change),
      );
    }
    rollBack?.();
  }
}

/** Expiry removes versions without changing the revision, so a state with fewer versions is the later one. */
function revisionOf({ current }: EntryNode): string {
  return `${current.revision} ${1_999_999 - current.siblings.length}`;
}
