import { ChosenMarker } from '../../replication/coordinator/consensus/chosen-marker.ts';
import type { Deps } from '../../replication/coordinator/deps.ts';
import { AttemptConfirmer } from '../../replication/coordinator/write/attempt-confirmer.ts';
import { CachedReader } from './cache/cached-reader.ts';
import type { ReadCache } from './cache/read-cache.ts';
import type { Cluster } from '../metadata/cluster/cluster.ts';
import { count } from './count/count.ts';
import { HealthCheck } from './health/health-check.ts';
import type { Directory } from '../metadata/keyspaces/directory.ts';
import type { Keyspace } from '../metadata/keyspaces/keyspace.ts';
import { listKeyspaces } from '../metadata/keyspaces/mirrored-keyspaces.ts';
import { findConflicts } from './read/conflicts.ts';
import { readCopies } from './read/copies.ts';
import { find, findEach, listSkippedKeys, type FindDeps } from './read/find.ts';
import { get, getEach, getMany, recentEntry, type RecentEntry } from './read/get.ts';
import { range } from './read/range.ts';
import { Reader } from './read/reader.ts';
import { RequestLifecycle } from './request/request-lifecycle.ts';
import { requestTimes, type TimeoutRules } from './request/request-plan.ts';
import { SessionManager } from './sessions/session-manager.ts';
import { openQueryCursor, signContext, signQueryCursor } from './signing/signed-values.ts';
import type { Signer } from './signing/signer.ts';
import { toData, toStore } from './store-layer.ts';
import type {
  Administration,
  ConsistencyOptions,
  IndexAdministration,
  KeyRef,
  Store,
} from './store.ts';
import { Holds } from './transactions/holds.ts';
import type { Intents } from './transactions/intents.ts';
import { snapshot } from './transactions/snapshot.ts';
import { transact } from './transactions/transact.ts';
import type { Claims } from './unique/claims.ts';
import type { WriterDeps } from './write/by-consensus.ts';
import { deleteMany, deleteRange } from './write/deletions.ts';
import { writeIfExpected, writeMany, writeOne } from './write/key-writes.ts';
import { WriteResolver } from './write/write-resolver.ts';

export interface DataStoreDeps {
  readonly coordinator: Deps;
  readonly cluster: Cluster;
  readonly directory: Directory;
  readonly indexes: IndexAdministration;
  readonly onIndexBuilding: FindDeps['onIndexBuilding'];
  readonly createFinisher: WriterDeps['createFinisher'];
  readonly intents: Intents;
  readonly claims: Claims;
  readonly cache: ReadCache;
  readonly signer: Signer;
  readonly timeouts: TimeoutRules;
}

export interface DataStore extends Store {
  readonly health: HealthCheck;
  /** Returns a key that a rule looks up from the cache, if it meets the bound of the options for its keyspace. */
  readonly recentEntry: (
    tenant: string,
    ref: KeyRef,
    optionsFor: (keyspace: Keyspace) => ConsistencyOptions,
  ) => RecentEntry | undefined;
}

/**
 * Implements `Store` on a cluster of replicas. Translates consistency levels into coordinator plans, and coordinator
 * results into entries, receipts and session tokens.
 */
export function createDataStore(base: DataStoreDeps): DataStore {
  const { cache, signer, timeouts } = base;
  const confirmer = new AttemptConfirmer(base.coordinator);
  const sessions = new SessionManager(base);
  const requests = new RequestLifecycle({ ...base, sessions });
  const reader = new Reader({ ...base, sessions });
  const parts = { ...base, reader, requests, sessions };
  const deps = { ...parts, cachedReader: new CachedReader(parts) };
  // Writes use a consensus that waits for transactions.
  const { consensus } = base.intents;
  const marker = new ChosenMarker(base.coordinator);
  const coordinator: WriterDeps = {
    ...base.coordinator,
    consensus,
    unique: base,
    confirmer,
    marker,
    directory: base.directory,
    createFinisher: base.createFinisher,
  };
  const writeDeps = { ...deps, coordinator, confirmer, holds: new Holds(base.intents, signer) };
  const resolver = new WriteResolver(writeDeps);
  const health = new HealthCheck(base);
  const data = toData({
    get: (call, request) => get(deps, call, request),
    getEach: (call, request) => getEach(deps, call, request),
    getMany: (call, request) => getMany(deps, call, request),
    snapshot: (call, request) => snapshot(writeDeps, call, request),
    range: (call, request) => range(deps, call, request),
    find: (call, request) => find(deps, call, request),
    findEach: (call, request) => findEach(deps, call, request),
    count: (call, request) => count(deps, call, request),
    conflicts: (call, request) => findConflicts(deps, call, request),
    put: (call, request) => writeOne(writeDeps, call, request),
    update: (call, request) => writeOne(writeDeps, call, request),
    delete: (call, request) => writeOne(writeDeps, call, request),
    compareAndSet: (call, request) => writeIfExpected(writeDeps, call, request),
    putMany: (call, request) => writeMany(writeDeps, call, request),
    deleteMany: (call, request) => deleteMany(store, deps, call, request),
    deleteRange: (call, request) => deleteRange(store, deps, call, request),
    transact: (call, request) =>
      cache.invalidateAfter(transact(writeDeps, call, request), call.caller, request.writes),
    resolveWrite: (call, request) =>
      cache.invalidateAfter(resolver.resolve(call, request), call.caller, [request]),
    awaitReplication: (call, request) =>
      cache.invalidateAfter(resolver.replicate(call, request), call.caller, [request]),
  });
  const store: Store = toStore({
    ...data,
    ...createAdministration(deps, health),
    joinSessions: ({ tenant }, tokens, options) =>
      sessions.join(tenant, tokens, timeouts.requestMs, options),
    contextOf: (entry) => signContext(signer, entry),
    signQueryCursor: ({ tenant }, scope, payload) =>
      signQueryCursor(signer, { tenant, scope }, payload),
    openQueryCursor: ({ tenant }, scope, cursor) =>
      openQueryCursor(signer, { tenant, scope }, cursor),
  });
  const recent: DataStore['recentEntry'] = (tenant, { keyspace: name, key }, optionsFor) => {
    const keyspace = base.directory.getFresh(tenant, name);
    return keyspace && recentEntry(base, { keyspace, key }, optionsFor(keyspace));
  };
  return Object.assign(store, { health, recentEntry: recent });
}

function createAdministration(deps: DataStoreDeps & FindDeps, health: HealthCheck): Administration {
  const { directory, indexes, coordinator, timeouts } = deps;
  return {
    keyspace({ tenant }, name, untilMs = Infinity) {
      const { deadlineMs } = requestTimes({ options: {} }, coordinator.clock, timeouts);
      return directory.find(tenant, name, Math.min(deadlineMs, untilMs));
    },
    keyspaces: (caller, options) => listKeyspaces(directory, caller, options),
    createKeyspace: ({ tenant }, name, settings) => directory.create(tenant, name, settings),
    updateKeyspace: ({ tenant }, name, changes) => directory.update(tenant, name, changes),
    dropKeyspace: ({ tenant }, name) => directory.drop(tenant, name),
    createIndex: (caller, keyspace, input) => indexes.createIndex(caller, keyspace, input),
    dropIndex: (caller, args) => indexes.dropIndex(caller, args),
    indexProgress: (caller, args) => indexes.indexProgress(caller, args),
    skippedCounts: (caller, args) => indexes.skippedCounts(caller, args),
    verifyIndex: (caller, args) => indexes.verifyIndex(caller, args),
    skippedKeys: (caller, args) => listSkippedKeys(deps, caller, args),
    copies: (caller, args, options, scope) => readCopies(deps, { ...scope, caller, options }, args),
    cluster: () => health.status(),
  };
}
