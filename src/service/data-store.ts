import type { Deps } from '../coordinator/deps.ts';
import { valueBytes } from '../coordinator/range/page-fill.ts';
import { AttemptConfirmer } from '../coordinator/write/attempt-confirmer.ts';
import { StoreError } from '../errors.ts';
import {
  checkCount,
  checkEdits,
  checkKey,
  checkValue,
  checkWriteOptions,
} from './request/validation.ts';
import { failedItem, type RequestScope } from './request/request-scope.ts';
import { CachedReader } from './cache/cached-reader.ts';
import type { ReadCache } from './cache/read-cache.ts';
import type { Cluster } from './cluster/cluster.ts';
import { readCopies } from './read/copies.ts';
import { findConflicts } from './read/conflicts.ts';
import type { Directory } from './keyspaces/directory.ts';
import type { Keyspace } from './keyspaces/keyspace.ts';
import { listKeyspaces } from './keyspaces/mirrored-keyspaces.ts';
import { signContext } from './signing/signed-values.ts';
import { deleteMany, deleteRange } from './write/deletions.ts';
import { getEach } from './read/get-each.ts';
import { getMany } from './read/get-many.ts';
import { find, listSkippedKeys, type FindDeps } from './read/find.ts';
import { range } from './read/range.ts';
import { Reader } from './read/reader.ts';
import { withLevel, requestTimes, type TimeoutRules } from './request/request-plan.ts';
import { RequestLifecycle } from './request/request-lifecycle.ts';
import type { Signer } from './signing/signer.ts';
import { SessionManager } from './sessions/session-manager.ts';
import { WriteResolver } from './write/write-resolver.ts';
import type { Session } from './sessions/session.ts';
import type {
  ConsistencyOptions,
  Caller,
  CompareAndSetResult,
  CompareAndSetArguments,
  DeleteArguments,
  Entry,
  EntryResult,
  BatchItemResult,
  IndexAdministration,
  JoinOptions,
  KeyRef,
  PutArguments,
  PutManyArguments,
  Store,
  UpdateArguments,
  StoreWriteResult,
  WriteOptions,
} from './store.ts';
import { HealthCheck } from './health/health-check.ts';
import type { Intents } from './transactions/intents.ts';
import { snapshot } from './transactions/snapshot.ts';
import { transact } from './transactions/transact.ts';
import type { Claims } from './unique/claims.ts';
import { verifyExpectation, prepareWrite } from './write/prepared-write.ts';
import { compareAndSet, writeVersion, type WriterDeps } from './write/writer.ts';

export interface DataStoreDeps {
  readonly coordinator: Deps;
  readonly cluster: Cluster;
  readonly directory: Directory;
  readonly indexes: IndexAdministration;
  readonly onIndexBuilding: FindDeps['onIndexBuilding'];
  readonly intents: Intents;
  readonly claims: Claims;
  readonly cache: ReadCache;
  readonly signer: Signer;
  readonly timeouts: TimeoutRules;
}

interface ServiceDeps extends DataStoreDeps {
  readonly reader: Reader;
  readonly cachedReader: CachedReader;
  readonly requests: RequestLifecycle;
  readonly sessions: SessionManager;
}

/**
 * Implements `Store` on a cluster of replicas. Translates consistency levels into coordinator plans, and coordinator
 * results into entries, receipts and session tokens.
 */
export class DataStore implements Store {
  readonly #deps: ServiceDeps;
  /** Like `#deps`, with a consensus that waits for transactions. */
  readonly #writeDeps: ServiceDeps & { readonly coordinator: WriterDeps };
  readonly #confirmer: AttemptConfirmer;
  readonly #sessions: SessionManager;
  readonly #reader: Reader;
  readonly #requests: RequestLifecycle;
  readonly #writeResolver: WriteResolver;
  readonly health: HealthCheck;

  constructor(deps: DataStoreDeps) {
    this.#confirmer = new AttemptConfirmer(deps.coordinator);
    this.#sessions = new SessionManager(deps);
    this.#requests = new RequestLifecycle({ ...deps, sessions: this.#sessions });
    this.#reader = new Reader({ ...deps, sessions: this.#sessions });
    const parts = { reader: this.#reader, requests: this.#requests, sessions: this.#sessions };
    this.#deps = { ...deps, ...parts, cachedReader: new CachedReader({ ...deps, ...parts }) };
    const coordinator = {
      ...deps.coordinator,
      consensus: deps.intents.consensus,
      unique: deps,
      confirmer: this.#confirmer,
    };
    this.#writeDeps = { ...this.#deps, coordinator };
    this.#writeResolver = new WriteResolver(this.#writeDeps);
    this.health = new HealthCheck(deps);
  }

  async get(
    caller: Caller,
    { keyspace: name, key }: KeyRef,
    options: ConsistencyOptions,
  ): Promise<EntryResult> {
    const scope = await this.#requests.start(caller, name, {
      options,
      path: 'read',
      mayBeStale: true,
    });
    checkKey(key);
    const { keyspace, resolved, session } = scope;
    const reading = this.#deps.cachedReader.read({ keyspace, key }, { ...resolved, session });
    const { entry, receipt } = await reading;
    if (!options.omitValues) options.responseSize?.add(valueBytes(entry.cell));
    const after = this.#sessions.afterRead(session, entry, { ...resolved, receipt });
    const next = this.#requests.fitSession(scope, after, entry);
    return this.#requests.finish(scope, next instanceof Promise ? await next : next, {
      entry,
      receipt: withLevel(keyspace, resolved, receipt),
    });
  }

  getEach: Store['getEach'] = (...request) => getEach(this, this.#deps, request);

  getMany: Store['getMany'] = (...request) => getMany(this.#deps, request);

  range: Store['range'] = (...request) => range(this.#deps, request);

  async put(
    caller: Caller,
    args: PutArguments,
    options: ConsistencyOptions,
  ): Promise<StoreWriteResult> {
    const scope = await this.#requests.startWrite(caller, args, options);
    const value = checkValue(scope.keyspace, args.value);
    const { result, addTo } = await this.#write(scope, args, { value });
    return this.#requests.finish(scope, addTo(scope.session), result);
  }

  async update(
    caller: Caller,
    args: UpdateArguments,
    options: ConsistencyOptions,
  ): Promise<StoreWriteResult> {
    const scope = await this.#requests.startWrite(caller, args, options);
    const edits = checkEdits(scope.keyspace, args);
    const { result, addTo } = await this.#write(scope, args, { value: null, edits });
    return this.#requests.finish(scope, addTo(scope.session), result);
  }

  async delete(
    caller: Caller,
    args: DeleteArguments,
    options: ConsistencyOptions,
  ): Promise<StoreWriteResult> {
    const scope = await this.#requests.startWrite(caller, args, options);
    const { result, addTo } = await this.#write(scope, args, { value: null });
    return this.#requests.finish(scope, addTo(scope.session), result);
  }

  async putMany(
    caller: Caller,
    { keyspace, items }: PutManyArguments,
    options: ConsistencyOptions,
  ): Promise<{ results: readonly BatchItemResult[]; session: string }> {
    checkCount(items.length, 'items');
    for (const item of items) checkWriteOptions(item);
    const keys = items.map(({ key }) => key);
    const scope = await this.#requests.start(caller, keyspace, { options, path: 'write', keys });
    let { session } = scope;
    const results = await Promise.all(
      items.map(async ({ key, value, ...itemOptions }): Promise<BatchItemResult> => {
        try {
          const checked = value === null ? null : checkValue(scope.keyspace, value);
          const { result, addTo } = await this.#write(
            scope,
            { keyspace, key, ...itemOptions },
            { value: checked },
          );
          session = addTo(session);
          return { key, result: this.#requests.finish(scope, session, result) };
        } catch (error) {
          if (!(error instanceof StoreError)) throw error;
          return failedItem(key, error);
        }
      }),
    );
    return this.#requests.finish(scope, session, { results });
  }

  find: Store['find'] = (...request) => find(this.#deps, request);
  skippedKeys: Store['skippedKeys'] = (...request) => listSkippedKeys(this.#deps, request);
  conflicts: Store['conflicts'] = (...request) => findConflicts(this, this.#deps, request);
  deleteMany: Store['deleteMany'] = (...request) => deleteMany(this, this.#deps, request);
  deleteRange: Store['deleteRange'] = (...request) => deleteRange(this, this.#deps, request);

  async compareAndSet(
    caller: Caller,
    args: CompareAndSetArguments,
    options: ConsistencyOptions,
  ): Promise<CompareAndSetResult> {
    const scope = await this.#requests.startWrite(caller, args, {
      ...options,
      level: 'LINEARIZABLE',
      replicas: undefined,
    });
    const { keyspace, resolved, session } = scope;
    const value = args.value === undefined ? null : checkValue(keyspace, args.value);
    const prepared = prepareWrite(this.#deps, scope, {
      args,
      value,
      fingerprintExtras: [args.expect],
    });
    const expectation = verifyExpectation(this.#deps.signer, keyspace, args);
    const writing = compareAndSet(this.#writeDeps.coordinator, prepared, expectation);
    const { cell, receipt, applied } = await this.#deps.cache.invalidateAfter(writing, caller, [
      args,
    ]);
    this.#confirmer.confirmIfDue(prepared.key, cell);
    const entry = this.#reader.entry({ keyspace, key: args.key }, cell);
    const { writeId } = prepared.change;
    const after = applied
      ? this.#requests.afterWrite(scope, session, { entry, writeId, receipt })
      : // A failed CAS counts as a read, so the session may inherit more dependencies than fit in a token.
        await this.#requests.fitSession(
          scope,
          this.#sessions.afterRead(session, entry, { ...resolved, receipt }),
        );
    return this.#requests.finish(scope, after, {
      applied,
      entry,
      writeId: applied ? writeId : undefined,
      receipt: withLevel(keyspace, resolved, receipt),
    });
  }

  transact: Store['transact'] = (caller, args, options) =>
    this.#deps.cache.invalidateAfter(
      transact(this.#writeDeps, [caller, args, options]),
      caller,
      args.writes,
    );
  snapshot: Store['snapshot'] = (...request) => snapshot(this.#writeDeps, request);

  copies: Store['copies'] = (...request) => readCopies(this.#deps, request);
  resolveWrite: Store['resolveWrite'] = (caller, args, options) =>
    this.#deps.cache.invalidateAfter(this.#writeResolver.resolve(caller, args, options), caller, [
      args,
    ]);
  awaitReplication: Store['awaitReplication'] = (caller, args, options) =>
    this.#deps.cache.invalidateAfter(this.#writeResolver.replicate(caller, args, options), caller, [
      args,
    ]);

  keyspace(caller: Caller, name: string): Promise<Keyspace | undefined> {
    const { directory, timeouts, coordinator } = this.#deps;
    const { deadlineMs } = requestTimes({}, coordinator.clock, timeouts);
    return directory.find(caller.tenant, name, deadlineMs);
  }
  keyspaces: Store['keyspaces'] = (...request) => listKeyspaces(this.#deps.directory, ...request);
  createKeyspace: Store['createKeyspace'] = ({ tenant }, name, settings) =>
    this.#deps.directory.create(tenant, name, settings);
  updateKeyspace: Store['updateKeyspace'] = ({ tenant }, name, changes) =>
    this.#deps.directory.update(tenant, name, changes);
  dropKeyspace: Store['dropKeyspace'] = ({ tenant }, name) =>
    this.#deps.directory.drop(tenant, name);

  createIndex: Store['createIndex'] = (...request) => this.#deps.indexes.createIndex(...request);
  dropIndex: Store['dropIndex'] = (...request) => this.#deps.indexes.dropIndex(...request);
  indexProgress: Store['indexProgress'] = (...request) =>
    this.#deps.indexes.indexProgress(...request);
  skippedCounts: Store['skippedCounts'] = (...request) =>
    this.#deps.indexes.skippedCounts(...request);
  verifyIndex: Store['verifyIndex'] = (...request) => this.#deps.indexes.verifyIndex(...request);

  joinSessions(caller: Caller, tokens: readonly string[], options?: JoinOptions): Promise<string> {
    return this.#sessions.join(caller.tenant, tokens, this.#deps.timeouts.requestMs, options);
  }

  contextOf(entry: Entry): string {
    return signContext(this.#deps.signer, entry);
  }

  cluster(): ReturnType<Store['cluster']> {
    return this.health.status();
  }

  /** Performs one write of a started request. `addTo` adds the write to a session. */
  async #write(
    requested: RequestScope,
    args: KeyRef & WriteOptions,
    content: Pick<Parameters<typeof prepareWrite>[2], 'value' | 'edits'>,
  ): Promise<{ result: Omit<StoreWriteResult, 'session'>; addTo: (session: Session) => Session }> {
    const prepared = prepareWrite(this.#deps, requested, {
      args,
      ...content,
      fingerprintExtras: [],
    });
    const writing = writeVersion(this.#writeDeps.coordinator, prepared);
    const written = await this.#deps.cache.invalidateAfter(writing, requested.caller, [args]);
    const { cell, receipt, overwritten = 0, raisedTo } = written;
    const scope = raisedTo
      ? { ...requested, resolved: { ...requested.resolved, ...raisedTo } }
      : requested;
    const { keyspace, resolved } = scope;
    this.#confirmer.confirmIfDue(prepared.key, cell);
    const entry = this.#reader.entry({ keyspace, key: args.key }, cell);
    const { writeId } = prepared.change;
    return {
      result: { entry, writeId, overwritten, receipt: withLevel(keyspace, resolved, receipt) },
      addTo: (session) => this.#requests.afterWrite(scope, session, { entry, writeId, receipt }),
    };
  }
}
