import { valueBytes } from '../../coordinator/range/page-fill.ts';
import type { Clock } from '../../runtime/clock.ts';
import { checkKey } from '../request/validation.ts';
import type { CachedReader } from '../cache/cached-reader.ts';
import { timeLeftMs, withLevel, withTimeLeft, type TimeoutRules } from '../request/request-plan.ts';
import type { RequestLifecycle } from '../request/request-lifecycle.ts';
import type { SessionManager } from '../sessions/session-manager.ts';
import type { Caller, ConsistencyOptions, EntryResult, Store } from '../store.ts';

interface GetEachDeps {
  readonly coordinator: { readonly clock: Clock };
  readonly timeouts: TimeoutRules;
  readonly requests: RequestLifecycle;
  readonly cachedReader: CachedReader;
  readonly sessions: SessionManager;
}

type Request = readonly [
  caller: Caller,
  args: { readonly keyspace: string; readonly keys: readonly string[] },
  options: ConsistencyOptions,
];

/** Below this timeout there is no time for two attempts, so the batch is skipped. */
const minRetryTimeoutMs = 20;

/**
 * Returns the result or error that `get` would give for each key, in order. First tries one batched read, with half of
 * the timeout. If that fails, reads each key separately in the remaining time, so that one key's error does not affect
 * the others.
 */
export async function getEach(
  store: Pick<Store, 'get'>,
  deps: GetEachDeps,
  [caller, args, options]: Request,
): Promise<readonly (EntryResult | Error)[]> {
  const { clock } = deps.coordinator;
  const timeoutMs = timeLeftMs(options.timeoutMs ?? deps.timeouts.requestMs, options.waitedMs);
  const startMs = clock.monotonicMs();
  const batchOptions = withTimeLeft(options, Math.floor(timeoutMs / 2));
  const batched =
    timeoutMs < minRetryTimeoutMs
      ? undefined
      : await getBatch(deps, [caller, args, batchOptions]).catch(() => undefined);
  if (batched) return batched.map((result) => countResponseBytes(result, options));
  const remainingMs = Math.floor(timeoutMs - (clock.monotonicMs() - startMs));
  const retryOptions = timeoutMs < minRetryTimeoutMs ? options : withTimeLeft(options, remainingMs);
  const { keyspace, keys } = args;
  return Promise.all(
    keys.map((key) => store.get(caller, { keyspace, key }, retryOptions).catch(toError)),
  );
}

async function getBatch(
  { requests, cachedReader, sessions }: GetEachDeps,
  [caller, { keyspace: name, keys }, options]: Request,
): Promise<readonly EntryResult[]> {
  const scope = await requests.start(caller, name, { options, path: 'read', mayBeStale: true });
  for (const key of keys) checkKey(key);
  const { keyspace, resolved, session } = scope;
  const readOptions = { ...resolved, session };
  const found = await cachedReader.readMany({ keyspace, keys }, { readOptions });
  // All results share one token, signed once, because the client sees all the keys together.
  const after = sessions.afterReads(session, [...found.values()], resolved);
  const { session: token } = requests.finish(scope, await requests.fitSession(scope, after), {});
  return keys.flatMap((key) => {
    const read = found.get(key);
    if (!read) return [];
    const receipt = withLevel(keyspace, resolved, read.receipt);
    requests.record(scope, receipt);
    return { entry: read.entry, receipt, session: token };
  });
}

function countResponseBytes(found: EntryResult, options: ConsistencyOptions): EntryResult | Error {
  try {
    if (!options.omitValues) options.responseSize?.add(valueBytes(found.entry.cell));
    return found;
  } catch (error) {
    return toError(error);
  }
}

function toError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error));
}
