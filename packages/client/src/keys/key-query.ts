import { hasCode } from '../errors.ts';
import { applyFirstPage } from '../sync/pages.ts';
import { RecordState } from '../sync/record-state.ts';
import type { RangeEntry, RangePage, ReadReceipt } from './documents.ts';
import type { FindResponse } from './find-documents.ts';
import { learnIndex, pageOf, type KeyList, type KeyListSpec } from './key-lists.ts';
import { KeyState, type Snapshot } from './key-state.ts';
import type { KeyStore } from './key-store.ts';
import { pageVariables } from './paging.ts';

/** The parts of a user's store that a query needs. */
export interface QueryHost {
  readonly keys: KeyStore;
  /** Whether data must stay hidden until the next user check finishes. */
  readonly needsUserCheck: boolean;
  checkUser(): unknown;
  /** Adds a query to the engine's demand. Returns a function that removes it. */
  register(query: KeyQuery): () => void;
}

export interface QueryOptions {
  /** False for a row of a list, which has no subscription of its own. */
  readonly isLive: boolean;
  /** Why the arguments are invalid. Such a query is never sent. */
  readonly problem?: Error | undefined;
}

interface Status {
  readonly error: Error | undefined;
  readonly receipt: ReadReceipt | undefined;
}

export interface EntrySnapshot extends Status {
  readonly view: Snapshot;
}

export interface ListSnapshot extends Status {
  readonly entries: readonly RangeEntry<unknown>[];
  readonly hasMore: boolean;
  readonly isLoaded: boolean;
  /** Counts the reads that succeeded. */
  readonly reads: number;
}

/** Stands in for a key while its data is hidden. */
const unread = new KeyState(new RecordState('', ''));
/** Preserves the identity of unchanged entries, for `React.memo`. */
const entries = new WeakMap<Snapshot, RangeEntry<unknown>>();

/** Presents one of the engine's lists to React as an external store. Hooks with the same arguments share it. */
export class KeyQuery {
  readonly spec: KeyListSpec;
  readonly options: QueryOptions;
  readonly #host: QueryHost;
  readonly #listeners = new Set<() => void>();
  #unregister: (() => void) | undefined;
  #isHidden: boolean;
  #entry: EntrySnapshot | undefined;
  #page: ListSnapshot | undefined;
  #loadingMore: Promise<void> | undefined;

  constructor(host: QueryHost, spec: KeyListSpec, options: QueryOptions) {
    this.#host = host;
    this.spec = spec;
    this.options = options;
    this.#isHidden = host.needsUserCheck;
  }

  get list(): KeyList {
    return this.#host.keys.data.list(this.spec);
  }

  /** The variables of the query for the first page. */
  get variables() {
    return { ...this.spec.selection.variables, ...pageVariables(this.spec.paging, undefined) };
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    this.#start();
    return () => {
      this.#listeners.delete(listener);
      // React unsubscribes and subscribes again within one commit.
      queueMicrotask(() => {
        if (this.#listeners.size === 0) this.stop();
      });
    };
  };

  readonly getEntry = (): EntrySnapshot => {
    const { collection: keyspace, id: key = '' } = this.spec.selection;
    const { snapshot: view } = this.#isHidden ? unread : this.#host.keys.get({ keyspace, key });
    return (this.#entry = unlessEqual(this.#entry, { view, ...this.#status() }));
  };

  readonly getList = (): ListSnapshot => {
    const { list } = this;
    const { keys } = this.#host;
    const shown = (this.#isHidden ? [] : keys.data.rows(list))
      .map(({ id }) => keys.get({ keyspace: list.collection, key: id }))
      // Until a page arrives, other hooks' keys would be an arbitrary part of the list.
      .filter(({ pending }) => list.edge !== undefined || pending.length > 0)
      .map(entryOf);
    const status = this.#status();
    const isLoaded = list.edge !== undefined && !this.#isHidden;
    const isDropped = hasCode(status.error, 'KEYSPACE_NOT_FOUND');
    return (this.#page = unlessEqual(this.#page, {
      entries: unlessEqual(this.#page?.entries, shown),
      hasMore: isLoaded && !isDropped && list.edge?.hasMore === true,
      isLoaded,
      reads: list.reads,
      ...status,
    }));
  };

  /** Shows a server-rendered first page until the list is read. It is safe to call during a render. */
  seed(page: RangePage, index?: FindResponse): void {
    const { list } = this;
    const { keys } = this.#host;
    if (list.edge || (index && !learnIndex(list, index))) return;
    for (const node of page.nodes) keys.seed(list.collection, node);
    applyFirstPage(keys.data, list, pageOf(list, page, { kind: 'cache', startedAt: 0 }), true);
  }

  /** Reads again immediately. On failure, it throws, sets the hooks' `error` and schedules a retry. */
  async refetch(): Promise<void> {
    const { keys } = this.#host;
    if (this.options.problem) throw this.options.problem;
    await keys.engine.rereads.refetch(this.list).finally(() => keys.flush());
  }

  /** Reads the next page. Calls that overlap share one request. */
  loadMore(): Promise<void> {
    const { keys } = this.#host;
    return (this.#loadingMore ??= keys.engine.rereads.extend(this.list).finally(() => {
      this.#loadingMore = undefined;
      keys.flush();
    }));
  }

  /** Restarts after `stop` if hooks are still subscribed. A user can sign out and back in before React renders. */
  revive(): void {
    if (this.#listeners.size === 0) return;
    this.#start();
    this.notify();
  }

  notify(): void {
    for (const listener of [...this.#listeners]) listener();
  }

  stop(): void {
    this.#unregister?.();
    this.#unregister = undefined;
    this.#isHidden = this.#host.needsUserCheck;
  }

  #start(): void {
    if (this.#unregister) return;
    this.#unregister = this.#host.register(this);
    if (!this.#isHidden) return;
    void Promise.resolve(this.#host.checkUser()).then(() => {
      this.#isHidden = !this.#unregister;
      this.notify();
    });
  }

  #status(): Status {
    const { error, feedError, extras } = this.list;
    // A list waits for its index to be built as it waits for any read.
    const reported = [error, feedError].find((one) => one && !hasCode(one, 'INDEX_BUILDING'));
    const receipt = extras['receipt'] as ReadReceipt | undefined;
    return { error: this.options.problem ?? reported, receipt };
  }
}

function entryOf({ key, snapshot }: KeyState): RangeEntry<unknown> {
  const { value, siblings, inConflict } = snapshot;
  const entry = entries.get(snapshot) ?? { key, value, siblings, inConflict };
  entries.set(snapshot, entry);
  return entry;
}

/** Returns `previous` if `next` has the same members, because React compares snapshots by identity. */
function unlessEqual<T extends object>(previous: T | undefined, next: T): T {
  const names = Object.keys(next) as (keyof T)[];
  if (!previous || Object.keys(previous).length !== names.length) return next;
  return names.every((name) => previous[name] === next[name]) ? previous : next;
}
