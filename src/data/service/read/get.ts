import type { Deps } from '../../../replication/coordinator/deps.ts';
import { countEntries } from '../records/shown-size.ts';
import { combineReceipts, emptyReceipt } from '../../../replication/coordinator/receipt.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { freshPlan } from '../cache/bound.ts';
import { recentKey } from '../cache/cached-keys.ts';
import type { CachedReader } from '../cache/cached-reader.ts';
import type { ReadCache } from '../cache/read-cache.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import { withTimeLeft } from '../call.ts';
import { toEntry } from '../entry.ts';
import type { RequestLifecycle } from '../request/request-lifecycle.ts';
import {
  resolveBoundedLevel,
  timeLeftMs,
  withLevel,
  type TimeoutRules,
} from '../request/request-plan.ts';
import { afterUnlistedReads } from '../request/request-scope.ts';
import { checkCount } from '../request/validation.ts';
import { checkKey } from '../../metadata/keyspaces/key-checks.ts';
import type { SessionManager } from '../sessions/session-manager.ts';
import type {
  Call,
  ConsistencyOptions,
  Entry,
  EntryResult,
  GetManyResult,
  RequestArguments,
} from '../store.ts';
import type { KeyInKeyspace } from './entry-read.ts';
import { unlessLong } from '../../../base/runtime/pauses.ts';

interface GetDeps {
  readonly coordinator: { readonly clock: Clock };
  readonly timeouts: TimeoutRules;
  readonly cluster: Cluster;
  readonly cachedReader: CachedReader;
  readonly requests: RequestLifecycle;
  readonly sessions: SessionManager;
}

export async function get(
  { cachedReader, requests, sessions }: GetDeps,
  call: Call,
  args: RequestArguments<'get'>,
): Promise<EntryResult> {
  const { keyspace: name, key, omitValues, isUnlisted, finishesIntents, needsRecords } = args;
  const scope = await requests.start(call, name, {
    path: 'read',
    mayBeStale: !needsRecords,
    isUnlisted,
    finishesIntents,
  });
  checkKey(key);
  const { keyspace, resolved, session } = scope;
  const readOptions = { ...resolved, session, needsRecords };
  const { entry, receipt } = await cachedReader.read({ keyspace, key }, readOptions);
  if (!omitValues) countEntries(call.responseSize, entry);
  const after = sessions.afterRead(session, entry, { ...resolved, receipt });
  const next = requests.fitSession(scope, after, entry);
  return requests.finish(scope, next instanceof Promise ? await next : next, {
    entry,
    receipt: withLevel(keyspace, resolved, receipt),
  });
}

export async function getMany(
  { cluster, cachedReader, requests, sessions }: GetDeps,
  call: Call,
  args: RequestArguments<'getMany'>,
): Promise<GetManyResult> {
  const { keys, omitValues, isUnlisted, prefersUnlisted, isLookup, finishesIntents } = args;
  checkCount(keys.length, 'keys');
  const scope = await requests.start(call, args.keyspace, {
    path: 'read',
    mayBeStale: true,
    keys,
    isUnlisted,
    prefersUnlisted,
    isLookup,
    finishesIntents,
  });
  for (const key of keys) checkKey(key, 'keys');
  const { keyspace, resolved, session } = scope;
  const readOptions = { ...resolved, session };
  const results = await cachedReader.readMany(
    { keyspace, keys },
    { readOptions, omitValues, responseSize: call.responseSize },
  );
  const reads = [...results.values()];
  // Keys that were read in one batch share a receipt.
  const receipts = [...new Set(reads.map((read) => read.receipt))];
  const { replicationFactor } = keyspace;
  const receipt =
    receipts.length > 0
      ? combineReceipts(receipts)
      : emptyReceipt({
          replicationFactor,
          required: resolved.plan.need,
          epoch: cluster.topology.epoch,
        });
  const entries = keys.map((key) => results.get(key)?.entry).filter((entry) => entry !== undefined);
  const next = scope.isListed
    ? sessions.afterReads(session, reads, resolved)
    : afterUnlistedReads(scope, entries);
  return requests.finish(scope, await requests.fitSession(scope, next), {
    entries,
    receipt: withLevel(keyspace, resolved, receipt),
  });
}

export interface RecentEntry {
  readonly entry: Entry;
  /** The entry includes everything that its quorum held at this time, on the monotonic clock. */
  readonly currentAtMs: number;
}

/** Returns what a lookup with a staleness bound and no session would take from memory, without waiting for anything. */
export function recentEntry(
  deps: { readonly coordinator: Pick<Deps, 'clock' | 'region'>; readonly cache: ReadCache },
  { keyspace, key }: KeyInKeyspace,
  options: ConsistencyOptions,
): RecentEntry | undefined {
  const { clock, region } = deps.coordinator;
  const startMs = clock.monotonicMs();
  const times = { startMs, deadlineMs: startMs };
  const context = { path: 'read', times, region, isLookup: true } as const;
  const { bound, plan } = resolveBoundedLevel(keyspace, { options }, context);
  if (!bound) return undefined;
  const reuse = { validates: false, maxAgeMs: bound.maxAgeMs };
  const found = recentKey(deps.cache, key, { keyspace, plan: freshPlan(plan, bound), reuse });
  if (!found) return undefined;
  const { cell, currentAtMs } = found;
  const entry = unlessLong(() => toEntry(keyspace, key, { cell, nowMs: clock.nowMs() }), clock);
  return entry && { entry, currentAtMs };
}

/** Below this timeout there is no time for two attempts, so the batch is skipped. */
const minRetryTimeoutMs = 20;

/**
 * Returns the result or error that `get` would give for each key, in order. First tries one batched read, with half of
 * the timeout. If that fails, reads each key separately in the remaining time, so that one key's error does not affect
 * the others.
 */
export async function getEach(
  deps: GetDeps,
  call: Call,
  args: RequestArguments<'getEach'>,
): Promise<readonly (EntryResult | Error)[]> {
  const { clock } = deps.coordinator;
  const { keyspace, keys, omitValues, isUnlisted } = args;
  const timeoutMs = timeLeftMs(call.options.timeoutMs ?? deps.timeouts.requestMs, call.waitedMs);
  const startMs = clock.monotonicMs();
  const firstAttempt = withTimeLeft(call, Math.floor(timeoutMs / 2));
  const batched =
    timeoutMs < minRetryTimeoutMs
      ? undefined
      : await getBatch(deps, firstAttempt, args).catch(() => undefined);
  if (batched)
    return omitValues ? batched : batched.map((result) => countResponseBytes(result, call));
  const remainingMs = Math.floor(timeoutMs - (clock.monotonicMs() - startMs));
  const retry = timeoutMs < minRetryTimeoutMs ? call : withTimeLeft(call, remainingMs);
  return Promise.all(
    keys.map((key) => get(deps, retry, { keyspace, key, omitValues, isUnlisted }).catch(toError)),
  );
}

async function getBatch(
  { requests, cachedReader, sessions }: GetDeps,
  call: Call,
  { keyspace: name, keys, isUnlisted, omitSession }: RequestArguments<'getEach'>,
): Promise<readonly EntryResult[]> {
  const scope = await requests.start(call, name, { path: 'read', mayBeStale: true, isUnlisted });
  for (const key of keys) checkKey(key);
  const { keyspace, resolved, session } = scope;
  const readOptions = { ...resolved, session };
  const found = await cachedReader.readMany({ keyspace, keys }, { readOptions });
  // All results share one token, signed once, because the client sees all the keys together.
  const after = omitSession ? session : sessions.afterReads(session, [...found.values()], resolved);
  const { session: token } = requests.finish(scope, await requests.fitSession(scope, after), {});
  return keys.flatMap((key) => {
    const read = found.get(key);
    if (!read) return [];
    const receipt = withLevel(keyspace, resolved, read.receipt);
    requests.record(scope, receipt);
    return { entry: read.entry, receipt, session: token };
  });
}

function countResponseBytes(found: EntryResult, { responseSize }: Call): EntryResult | Error {
  try {
    countEntries(responseSize, found.entry);
    return found;
  } catch (error) {
    return toError(error);
  }
}

function toError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error));
}
