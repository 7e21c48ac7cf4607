import {
  emptyCell,
  seenNothing,
  seenOf,
  write,
  type Seen,
} from '../../src/replication/causality/cell.ts';
import { nextCounter } from '../../src/replication/causality/minting.ts';
import {
  checkCount,
  checkEdits,
  checkPage,
  checkWriteOptions,
} from '../../src/data/service/request/validation.ts';
import { toEntry, isInConflict } from '../../src/data/service/entry.ts';
import { keyspaceDefaults, type Keyspace } from '../../src/data/metadata/keyspaces/keyspace.ts';
import { rangeBounds } from '../../src/data/service/read/range-page.ts';
import { requestTimes } from '../../src/data/service/request/request-plan.ts';
import type {
  ConsistencyOptions,
  Caller,
  EntryResult,
  ClientReceipt,
  RangeArguments,
  Store,
  WriteOptions,
} from '../../src/data/service/store.ts';
import { badInput, StoreError } from '../../src/base/errors.ts';
import type { Cell } from '../../src/replication/causality/cell.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import type { ChangeEvent, Feed } from '../../src/data/feed/feed.ts';
import { throughShorthands } from './through-shorthands.ts';

/** A recorded store call, for tests of option precedence and batching. */
export interface Call {
  readonly method: string;
  readonly caller: Caller;
  readonly what: unknown;
  readonly asked: ConsistencyOptions | undefined;
}

export interface MemoryStore {
  readonly store: Store;
  readonly feed: Feed;
  readonly calls: Call[];
  /** Makes the next store call fail. */
  failWith(error: unknown): void;
  /** Returns the number of open subscriptions. */
  listeners(): number;
}

/**
 * Creates a single-copy in-memory store for tests of the HTTP and GraphQL layers. Contexts are unsigned, and receipts
 * list one replica.
 */
export function createMemoryStore(names: readonly string[] = ['demo', 'profiles']): MemoryStore {
  const cells = new Map<string, { keyspace: Keyspace; key: string; cell: Cell }>();
  const keyspaces = new Map<string, Keyspace>();
  const contexts = new Map<string, Seen>();
  const calls: Call[] = [];
  const { feed, publish, listeners } = createMemoryFeed();
  let failure: { error: unknown } | undefined;
  let nowUs = 1_767_225_600_000_000;
  for (const name of names) keyspaces.set(`demo/${name}`, keyspaceOf('demo', name));

  function recordCall(
    method: string,
    caller: Caller,
    { what: args, asked: options }: { what: object; asked?: ConsistencyOptions },
  ): void {
    validateArguments(args, options);
    calls.push({ method, caller, what: args, asked: options });
    if (failure !== undefined) {
      const { error } = failure;
      failure = undefined;
      throw error;
    }
  }
  function keyspaceNamed({ tenant }: Caller, name: string): Keyspace {
    const found = keyspaces.get(`${tenant}/${name}`);
    if (found === undefined)
      throw new StoreError('KEYSPACE_NOT_FOUND', `There is no keyspace "${name}"`, {
        keyspace: name,
      });
    return found;
  }
  function entry(keyspace: Keyspace, key: string) {
    if (key === '' || Buffer.byteLength(key) > 1024)
      throw badInput('Argument "key" must be 1 to 1024 bytes', 'key');
    const cell = cells.get(`${keyspace.tenant}/${keyspace.name}/${key}`)?.cell ?? emptyCell;
    return toEntry(keyspace, key, { cell, nowMs: Date.now() });
  }
  const answer = (keyspace: Keyspace, key: string, options: ConsistencyOptions): EntryResult => ({
    entry: entry(keyspace, key),
    receipt: receipt(options),
    session: 'session-token',
  });
  function change(
    keyspace: Keyspace,
    args: { key: string; value: string | null; context?: string | undefined },
  ): string {
    const { key, value, context } = args;
    const { cell } = entry(keyspace, key);
    const seen = context === undefined ? seenNothing : contexts.get(context);
    if (seen === undefined) throw badInput('Argument "context" is not ours', 'context');
    nowUs += 1;
    const dot = { actor: 'memory', counter: nextCounter(cell, seen, { actor: 'memory', nowUs }) };
    const writeId = `write-${nowUs}`;
    const next = write(cell, seen, { dot, writeId, writtenAtUs: nowUs, value });
    cells.set(`${keyspace.tenant}/${keyspace.name}/${key}`, { keyspace, key, cell: next });
    publish(keyspace, key, { entry: entry(keyspace, key), at: nowUs });
    return writeId;
  }

  const store: Store = {
    joinSessions: (_caller, tokens) =>
      Promise.resolve(tokens.flatMap((token) => token.split(',')).join('+')),
    async get(caller, args, options) {
      recordCall('get', caller, { what: args, asked: options });
      return answer(keyspaceNamed(caller, args.keyspace), args.key, options);
    },
    getEach: (caller, { keyspace, keys }, options) =>
      Promise.all(
        keys.map((key) =>
          store.get(caller, { keyspace, key }, options).catch((error: unknown) => error as Error),
        ),
      ),
    async getMany(caller, args, options) {
      recordCall('getMany', caller, { what: args, asked: options });
      const keyspace = keyspaceNamed(caller, args.keyspace);
      return {
        entries: args.keys.map((key) => entry(keyspace, key)),
        receipt: receipt(options),
        session: 'session-token',
      };
    },
    async range(caller, args, options) {
      recordCall('range', caller, { what: args, asked: options });
      const keyspace = keyspaceNamed(caller, args.keyspace);
      const found = [...cells.values()]
        .filter((held) => held.keyspace === keyspace)
        .sort((a, b) => (a.key < b.key ? -1 : 1));
      const edges = found
        .slice(0, args.first ?? 100)
        .map(({ key }) => ({ entry: entry(keyspace, key), cursor: `at-${key}` }));
      return {
        edges,
        hasNextPage: edges.length < found.length,
        hasPreviousPage: false,
        receipt: receipt(options),
        session: 'session-token',
      };
    },
    async put(caller, args, options) {
      recordCall('put', caller, { what: args, asked: options });
      const keyspace = keyspaceNamed(caller, args.keyspace);
      const writeId = change(keyspace, args);
      return { ...answer(keyspace, args.key, options), writeId, overwritten: 0 };
    },
    async delete(caller, args, options) {
      recordCall('delete', caller, { what: args, asked: options });
      const keyspace = keyspaceNamed(caller, args.keyspace);
      const writeId = change(keyspace, { ...args, value: null });
      return { ...answer(keyspace, args.key, options), writeId, overwritten: 0 };
    },
    async deleteMany(caller, args, options) {
      recordCall('deleteMany', caller, { what: args, asked: options });
      const keyspace = keyspaceNamed(caller, args.keyspace);
      for (const key of args.keys) change(keyspace, { key, value: null });
      return { deleted: args.keys.length, failed: [], session: 'session-token' };
    },
    async deleteRange(caller, args, options) {
      recordCall('deleteRange', caller, { what: args, asked: options });
      const nothing = { deleted: 0, failed: [], session: 'session-token' };
      return { ...nothing, hasNextPage: false, endCursor: undefined };
    },
    async putMany(caller, args, options) {
      recordCall('putMany', caller, { what: args, asked: options });
      const keyspace = keyspaceNamed(caller, args.keyspace);
      const results = args.items.map((item) => {
        if (item.key === '')
          return {
            key: '',
            error: { code: 'BAD_USER_INPUT', message: 'empty key', outcome: 'NONE' as const },
          };
        const writeId = change(keyspace, item);
        return {
          key: item.key,
          result: { ...answer(keyspace, item.key, options), writeId, overwritten: 0 },
        };
      });
      return { results, session: 'session-token' };
    },
    async compareAndSet(caller, args, options) {
      recordCall('compareAndSet', caller, { what: args, asked: options });
      throw new StoreError('LEVEL_NOT_ALLOWED', 'LINEARIZABLE is not served');
    },
    async transact(caller, args, options) {
      recordCall('transact', caller, { what: args, asked: options });
      throw new StoreError('LEVEL_NOT_ALLOWED', 'LINEARIZABLE is not served');
    },
    async snapshot(caller, args, options) {
      recordCall('snapshot', caller, { what: args, asked: options });
      const entries = args.keys.map(({ keyspace, key }) =>
        entry(keyspaceNamed(caller, keyspace), key),
      );
      return { entries, receipt: receipt(options), session: 'session-token' };
    },
    async update(caller, args, options) {
      recordCall('update', caller, { what: args, asked: options });
      checkEdits(keyspaceNamed(caller, args.keyspace), args);
      throw badInput('Documents that merge are not served', 'keyspace');
    },
    async conflicts(caller, args, options) {
      recordCall('conflicts', caller, { what: args, asked: options });
      const { edges, ...page } = await store.range(caller, args, options);
      return { ...page, edges: edges.filter(({ entry }) => isInConflict(entry)) };
    },
    async copies(caller, args, options) {
      recordCall('copies', caller, { what: args, asked: options });
      const { cell } = entry(keyspaceNamed(caller, args.keyspace), args.key);
      const outcome = { replica: 'memory', role: 'PRIMARY', status: 'OK', elapsedMs: 0.1 } as const;
      return [{ ...outcome, incarnation: 'memory', cell }];
    },
    async resolveWrite(caller, args, options) {
      recordCall('resolveWrite', caller, { what: args, asked: options });
      const { cell } = entry(keyspaceNamed(caller, args.keyspace), args.key);
      return cell.siblings.some(({ writeId }) => writeId === args.writeId) ? 'APPLIED' : 'NEVER';
    },
    async awaitReplication(caller, args, options) {
      recordCall('awaitReplication', caller, { what: args, asked: options });
      return receipt({ level: args.level });
    },
    keyspace: async ({ tenant }, name) => keyspaces.get(`${tenant}/${name}`),
    keyspaces: async ({ tenant }) =>
      [...keyspaces.values()].filter((keyspace) => keyspace.tenant === tenant),
    async createKeyspace(caller, name, settings) {
      recordCall('createKeyspace', caller, { what: { name, settings } });
      const keyspace = { ...keyspaceOf(caller.tenant, name), ...settings };
      keyspaces.set(`${caller.tenant}/${name}`, keyspace);
      return keyspace;
    },
    async updateKeyspace(caller, name, changes) {
      recordCall('updateKeyspace', caller, { what: { name, changes } });
      const keyspace = { ...keyspaceNamed(caller, name), ...changes };
      keyspaces.set(`${caller.tenant}/${name}`, keyspace);
      return keyspace;
    },
    dropKeyspace: async ({ tenant }, name) => keyspaces.delete(`${tenant}/${name}`),
    contextOf({ key, cell }) {
      const context = `context-of-${key}-${cell.siblings.length}-${nowUs}`;
      contexts.set(context, seenOf(cell));
      return context;
    },
    ...indexMethods(recordCall),
    cluster: () => ({ epoch: 1, partitions: 256, replicas: [] }),
  };
  Object.assign(store, throughShorthands(store));
  return { store, feed, calls, failWith: (error) => void (failure = { error }), listeners };
}

/** This store has no indexes. Tests of them use `openOverMemory`. */
function indexMethods(recordCall) {
  const methods = 'find skippedKeys createIndex dropIndex indexProgress skippedCounts verifyIndex';
  const refuse = (method: string) => async (caller: Caller) => {
    recordCall(method, caller, { what: {} });
    throw badInput('Indexes are not served', 'index');
  };
  return Object.fromEntries(methods.split(' ').map((method) => [method, refuse(method)]));
}

/** Applies the real store's argument validation. */
function validateArguments(
  args: Partial<RangeArguments> & WriteOptions & { keys?: readonly string[] },
  options: ConsistencyOptions = {},
): void {
  requestTimes({ options }, systemClock, { requestMs: 2_000, requestMaxMs: 30_000 });
  if (options.level !== undefined && options.replicas !== undefined)
    throw badInput('Give either "consistency" or "replicas", not both', 'replicas');
  checkCount(args.keys?.length ?? 0, 'keys');
  checkPage(args.first, args.last);
  rangeBounds(args);
  checkWriteOptions(args);
}

function keyspaceOf(tenant: string, name: string): Keyspace {
  return { ...keyspaceDefaults, tenant, name, storageName: name };
}

function receipt({ level, replicas }: ConsistencyOptions): ClientReceipt {
  return {
    level: replicas === undefined ? (level ?? 'QUORUM') : undefined,
    overlapping: true,
    replicationFactor: 1,
    required: 1,
    answered: 1,
    stale: 0,
    repaired: 0,
    hinted: 0,
    replicas: [{ replica: 'memory', role: 'PRIMARY', status: 'OK', elapsedMs: 0.1 }],
    epoch: 1,
    elapsedMs: 0.1,
  };
}

type Publish = (
  keyspace: Keyspace,
  key: string,
  args: { entry: EntryResult['entry']; at: number },
) => void;

function createMemoryFeed(): { feed: Feed; publish: Publish; listeners: () => number } {
  const open = new Set<{
    keyspace: string;
    key: string | undefined;
    push: (event: ChangeEvent) => void;
    end: () => void;
  }>();
  const feed: Feed = {
    async subscribe(_caller, { keyspace, key }) {
      const queue: ChangeEvent[] = [{ __typename: 'FeedBookmark', cursor: 'start' }];
      let wake = (): void => {};
      let isOver = false;
      const listener = {
        keyspace,
        key: key ?? undefined,
        push: (event: ChangeEvent) => {
          queue.push(event);
          wake();
        },
        end: () => {
          isOver = true;
          open.delete(listener);
          wake();
        },
      };
      open.add(listener);
      const iterator: AsyncIterableIterator<ChangeEvent> = {
        [Symbol.asyncIterator]: () => iterator,
        async next() {
          while (queue.length === 0 && !isOver)
            await new Promise<void>((resolve) => (wake = resolve));
          const event = queue.shift();
          return isOver || event === undefined
            ? { done: true, value: undefined }
            : { done: false, value: event };
        },
        async return() {
          listener.end();
          return { done: true, value: undefined };
        },
      };
      return iterator;
    },
    writesSince: async () => ({ writes: [], endCursor: null, unreadReplicas: [], problem: null }),
    pastEntries: async () => [],
    history: async () => ({ versions: [], complete: true }),
    close: async () => open.forEach(({ end }) => end()),
  };
  const publish: Publish = (keyspace, key, { entry, at }) => {
    for (const listener of open) {
      if (
        listener.keyspace !== keyspace.name ||
        (listener.key !== undefined && listener.key !== key)
      )
        continue;
      listener.push({
        __typename: 'EntryChanged',
        cursor: `c${at}`,
        entry,
        confirmedBy: 1,
        session: 'session-token',
      });
    }
  };
  return { feed, publish, listeners: () => open.size };
}
