/** Reads the records of some tasks, calls their handlers, and decides what becomes of each task. */
import type { LRUCache } from 'lru-cache';
import { StoreError, unlessUnexpected } from '../../../base/errors.ts';
import { backoffMs } from '../../../base/runtime/backoff.ts';
import { latestUs, pastOf, type Cell } from '../../../replication/causality/cell.ts';
import {
  emptyVector,
  merge,
  type VersionVector,
} from '../../../replication/causality/version-vector.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { detachedVector } from '../../service/cache/sizes.ts';
import type { SessionManager } from '../../service/sessions/session-manager.ts';
import { hasShortToken } from '../../service/sessions/session-size.ts';
import { sessionOfEntry } from '../../service/sessions/session-token.ts';
import type { Entry, Store } from '../../service/store.ts';
import { cascadeTimeoutMs, checkFallbacks, readOptions, uncached } from '../cascades/reads.ts';
import { maxDepth, nothingKnown, type Causes, type Known } from './causes.ts';
import { nextTurnMs, retryOf } from './retries.ts';
import type { Task } from './task-queue.ts';
import type { TermFence } from './term-fence.ts';
import type { HandlerFailure, Handlers, RecordRead, Target } from './trigger-api.ts';
import { hasWrites, maxSkewMs, versionOf, type Version } from './versions.ts';

/** The recent history of a record, which saves repeats. Losing it costs only those. */
export interface Recent {
  /** The `proposal` of the last version that a log or a read has shown. */
  readonly shown: string;
  readonly called: Called | undefined;
  /** The writes of the states that a log has shown with depth 0. */
  readonly counted: VersionVector;
}

export const noHistory: Recent = { shown: '', called: undefined, counted: emptyVector };

/** The version of the last call. Its task remains until a call succeeds, so it needs no other. */
interface Called extends Pick<Version, 'id'>, Known {
  readonly depth: number;
  hasSucceeded: boolean;
}

export interface RunDeps {
  readonly coordinator: Deps;
  readonly cluster: Cluster;
  /** The store below access rules and quotas. */
  readonly store: Store;
  readonly handlers: Handlers;
  readonly sessions: SessionManager;
  readonly causes: Causes;
  /** By `recentKey`. */
  readonly recent: LRUCache<string, Recent>;
  /** Has a function that aborts each call in flight, with the call's keyspace. */
  readonly calls: Map<() => void, Keyspace>;
  readonly fence: TermFence;
  /** False while no further handler may start. */
  readonly isActive: () => boolean;
}

export interface Subject extends Target {
  readonly keyspace: Keyspace;
  /** Returns the time, in Unix ms, before which a version needs no call. */
  readonly sinceMs: () => number;
}

export interface Outcome {
  /** Set if the task must run again. */
  readonly next?: Task | undefined;
  /** Set if the handler was due: `OK`, or its failure. */
  readonly result?: 'OK' | HandlerFailure;
}

export const handlerTimeoutMs = 30_000;
const rereadBackoff = { initialMs: 25, maxMs: 10_000 };

export function recentKey({ tenant, storageName }: Keyspace, key: string): string {
  return `${tenant}/${storageName}/${key}`;
}

export function isConflict({ code }: HandlerFailure): boolean {
  return code === 'CONFLICT' || code === 'CONTENDED';
}

/** Returns the state that a majority holds of each key, or undefined where it cannot be read. */
export async function readRecords(
  { store, sessions }: RunDeps,
  keyspace: Keyspace,
  keys: readonly string[],
  level: 'QUORUM' | 'ALL' = 'QUORUM',
): Promise<readonly (RecordRead | undefined)[]> {
  const { tenant, name, storageName } = keyspace;
  const options = readOptions(keyspace, level);
  const results = await store
    .getEach({ tenant }, { keyspace: name, keys, omitSession: true }, options, uncached)
    .catch(unlessUnexpected);
  return keys.map((_key, at) => {
    const result = results?.[at];
    if (!result || result instanceof Error) return undefined;
    const { entry, receipt } = result;
    if (entry.keyspace.storageName !== storageName) return undefined;
    return { entry, receipt, session: () => sessions.sign(tenant, sessionOfEntry(entry)) };
  });
}

/** If its dependencies are out of reach, the record still gets to its handler, whose store calls then fail for that reason. */
async function withFittedToken(
  { sessions }: RunDeps,
  read: RecordRead | undefined,
): Promise<RecordRead | undefined> {
  if (!read || hasShortToken(read.entry)) return read;
  const session = await sessions.fitEntryToken(read.entry, cascadeTimeoutMs).then(
    (token) => () => token,
    (error: unknown) => () => {
      throw error;
    },
  );
  return { ...read, session };
}

export async function runTask(
  deps: RunDeps,
  subject: Subject,
  task: Task,
  batchRead: RecordRead | undefined,
): Promise<Outcome> {
  const { clock, random } = deps.coordinator;
  const { keyspace } = subject;
  const reread = (done: Task): Task => {
    const dueMs = clock.monotonicMs() + backoffMs(rereadBackoff, task.rereads, random);
    return { ...done, rereads: task.rereads + 1, dueMs };
  };
  const read = await withFittedToken(deps, batchRead);
  const isBehind = read !== undefined && !hasWrites(keyspace, pastOf(read.entry.cell), task.seen);
  // The write is usually still on its way to the other replicas.
  if (!read || (isBehind && task.rereads === 0)) return { next: reread(task) };
  const complete = isBehind ? await readFromAll(deps, keyspace, task.key) : read;
  if (!deps.isActive()) return { next: task };
  const [state, nowMs] = [complete ?? read, clock.nowMs()];
  const expiresInMs = firstExpiryMs(state.entry) - nowMs;
  // The record has expired since it was read.
  if (expiresInMs <= 0) return { next: reread(task) };
  const expiresMs = clock.monotonicMs() + expiresInMs;
  // A task that has waited for long may outlive the tombstone of its record.
  const version = versionOf(state.entry.cell, nowMs) ?? purgedVersion(subject, task);
  const ran = {
    ...withDeletion(task, version),
    depth: depthOf(deps, keyspace, task, state.entry.cell),
  };
  const result = await handle(deps, subject, ran, { ...state, version });
  if (typeof result === 'object') return { result, next: afterFailure(deps, ran, result) };
  // A task that stays must not make a loop look shorter.
  const done = { ...ran, depth: ran.depth + (result ? 1 : 0), failures: 0, isFailing: false };
  // A gateway whose clock is ahead may have logged this expiry already, and it is not logged twice.
  const atExpiry = expiresInMs <= maxSkewMs ? { ...done, dueMs: expiresMs } : undefined;
  return { next: complete ? atExpiry : reread(done), ...(result && { result }) };
}

function withDeletion(task: Task, version: Version | undefined): Task {
  return version?.deletion ? { ...task, deletion: version.deletion } : task;
}

/** The read may show a change that ends a loop, before any log does. */
function depthOf(deps: RunDeps, keyspace: Keyspace, task: Task, cell: Cell): number {
  if (task.depth === 0 || cell.siblings.length === 0) return 0;
  const { past, atMs } = deps.recent.get(recentKey(keyspace, task.key))?.called ?? nothingKnown;
  const known = { past: merge(past, task.seen), atMs };
  const depth = deps.causes.depthOf(keyspace, cell, known, deps.coordinator.clock.nowMs());
  return Math.min(task.depth, depth ?? Infinity);
}

function firstExpiryMs({ live }: Entry): number {
  return Math.min(...live.map(({ expiresAtMs = Infinity }) => expiresAtMs));
}

/** Brings every write of the key that still exists to a majority. Returns undefined if one may be out of reach. */
async function readFromAll(deps: RunDeps, keyspace: Keyspace, key: string) {
  const isDelivered = await checkFallbacks(deps, keyspace, [key]).then(
    () => true,
    unlessUnexpected,
  );
  const [read] = isDelivered ? await readRecords(deps, keyspace, [key], 'ALL') : [];
  return withFittedToken(deps, read);
}

/** Returns undefined if this state of the record needs no call. */
async function handle(
  deps: RunDeps,
  subject: Subject,
  task: Task,
  { version, ...read }: RecordRead & { readonly version: Version | undefined },
): Promise<Outcome['result']> {
  const { recent } = deps;
  const name = recentKey(subject.keyspace, task.key);
  const { called: last, counted } = recent.get(name) ?? noHistory;
  if (!version || (last?.hasSucceeded && last.id === version.id)) {
    recent.set(name, { shown: version?.proposal ?? '', called: last, counted });
    return undefined;
  }
  if (task.depth >= maxDepth) return loopFailure;
  const { id, proposal } = version;
  const [past, atMs] = [detachedVector(pastOf(read.entry.cell)), deps.coordinator.clock.nowMs()];
  const called = { id, past, atMs, depth: task.depth, hasSucceeded: false };
  recent.set(name, { shown: proposal, called, counted });
  const failure = await call(deps, subject, task, { ...read, version: id });
  called.hasSucceeded = !failure;
  return failure ?? 'OK';
}

function purgedVersion({ sinceMs }: Subject, { seen, deletion }: Task): Version | undefined {
  const writtenAtUs = latestUs(seen);
  const changedAtMs = writtenAtUs / 1_000;
  const isOld = changedAtMs < sinceMs();
  const id = deletion ?? `purged ${writtenAtUs}`;
  return isOld ? { id, proposal: id, deletion: id, changedAtMs } : undefined;
}

function failureOf(code: string, message: string): HandlerFailure {
  return { code, summary: message, message };
}

const loopFailure = failureOf(
  'LOOP',
  `The handler was stopped, because ${maxDepth} handlers in a row have caused each other. Write a record only if that changes it.`,
);
const timeoutFailure = failureOf(
  'TIMEOUT',
  `The handler did not finish within ${handlerTimeoutMs / 1_000} seconds.`,
);
const abortFailure = failureOf('ABORTED', 'This gateway no longer runs the triggers.');

function call(
  { coordinator, handlers, causes, calls, fence }: RunDeps,
  { trigger, model, keyspace }: Subject,
  { depth, failures }: Task,
  read: RecordRead & { readonly version: string },
): Promise<HandlerFailure | undefined> {
  const { promise, resolve } = Promise.withResolvers<HandlerFailure | undefined>();
  let controller: AbortController | undefined;
  const end = (failure: HandlerFailure | undefined): void => {
    calls.delete(abort);
    cancel();
    controller?.abort();
    resolve(failure);
  };
  const abort = (): void => end(abortFailure);
  const cancel = coordinator.clock.after(handlerTimeoutMs, () => end(timeoutFailure));
  calls.set(abort, keyspace);
  const remember = (writeId: string): void => causes.remember(keyspace, writeId, depth + 1);
  void handlers
    .run({
      ...{ ...read, trigger, model, attempt: failures + 1 },
      signal: () =>
        calls.has(abort) ? (controller ??= new AbortController()).signal : AbortSignal.abort(),
      write(send) {
        // After a freeze, the handler may resume before the timer that would abort it.
        if (!fence.isOpen) abort();
        return calls.has(abort) ? send(remember) : Promise.reject(endedError());
      },
    })
    .then(end);
  return promise;
}

function endedError(): StoreError {
  const message =
    'This call of the trigger has ended, so it can no longer write. Await every write before the handler returns.';
  return new StoreError('FORBIDDEN', message);
}

function afterFailure({ coordinator }: RunDeps, task: Task, failure: HandlerFailure): Task {
  if (failure === abortFailure) return task;
  const nowMs = coordinator.clock.monotonicMs();
  // A task in a page does not learn of the write that ends its loop, so it must look again.
  if (failure === loopFailure)
    return { ...task, isFailing: true, dueMs: nextTurnMs(task.key, nowMs) };
  return retryOf(task, { isConflict: isConflict(failure), nowMs, random: coordinator.random });
}
