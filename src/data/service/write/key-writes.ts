import { AbsentKeys } from '../../../replication/coordinator/write/absent-keys.ts';
import type { AttemptConfirmer } from '../../../replication/coordinator/write/attempt-confirmer.ts';
import { StoreError, withoutStack } from '../../../base/errors.ts';
import { forEachLimited } from '../../../base/runtime/limiter.ts';
import { inSlice } from '../../../base/runtime/time-slices.ts';
import type { ReadCache } from '../cache/read-cache.ts';
import { writeParentsFirst } from './parents-first.ts';
import { inTurn } from '../records/validation-turns.ts';
import type { RequestLifecycle } from '../request/request-lifecycle.ts';
import { withLevel } from '../request/request-plan.ts';
import { failedItem, type RequestScope } from '../request/request-scope.ts';
import { checkEdits, checkItems, checkValue } from '../request/validation.ts';
import type { SessionManager } from '../sessions/session-manager.ts';
import type { Session } from '../sessions/session.ts';
import { withOptions } from '../call.ts';
import type {
  BatchItemResult,
  Call,
  CompareAndSetArguments,
  CompareAndSetResult,
  PutManyArguments,
  PutManyResult,
  Request,
  RequestArguments,
  StoreWriteResult,
} from '../store.ts';
import type { WriterDeps } from './by-consensus.ts';
import {
  prepareWrite,
  verifyExpectation,
  type BatchParts,
  type PrepareWriteDeps,
} from './prepared-write.ts';
import { writeVersion } from './writer.ts';

/** The consensus of `coordinator` must wait for intents. */
interface KeyWriteDeps extends PrepareWriteDeps {
  readonly coordinator: WriterDeps;
  readonly confirmer: AttemptConfirmer;
  readonly cache: ReadCache;
  readonly requests: RequestLifecycle;
  readonly sessions: SessionManager;
}

type Write = Request<'put' | 'update' | 'delete'>;

export async function writeOne(
  deps: KeyWriteDeps,
  call: Call,
  write: Write,
): Promise<StoreWriteResult> {
  const scope = await deps.requests.startWrite(call, write);
  const { result, addTo } = await inTurn(deps.coordinator.clock, scope.keyspace, () =>
    apply(deps, scope, write),
  );
  return deps.requests.finish(scope, addTo(scope.session), result);
}

/** A typed write can take many rounds. If all started together, a busy gateway would finish none of them in time. */
const maxRecordsInFlight = 128;

function notStartedError(): StoreError {
  const message =
    'The batch timed out before it reached this record. Retry it, with fewer records or a longer "timeoutMs".';
  return withoutStack(() => new StoreError('OVERLOADED', message));
}

/** The items run concurrently and fail alone, except as `writeParentsFirst` describes. */
export async function writeMany(
  deps: KeyWriteDeps,
  call: Call,
  { keyspace, items, startsSession }: RequestArguments<'putMany'>,
): Promise<PutManyResult> {
  const { requests } = deps;
  const { clock } = deps.coordinator;
  checkItems(items);
  const keys = items.map(({ key }) => key);
  const scope = await requests.start(call, keyspace, { path: 'write', keys, startsSession });
  let { session } = scope;
  const shared = {
    absentKeys: new AbsentKeys(deps.coordinator),
    finisher: deps.coordinator.createFinisher(),
  };
  const run = async (item: PutManyArguments['items'][number]): Promise<BatchItemResult> => {
    const { key } = item;
    const write = writeOfItem(keyspace, item);
    try {
      const { result, addTo } = await apply(deps, scope, write, shared);
      session = addTo(session);
      return { key, result: requests.finish(scope, session, result) };
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      return failedItem(key, error);
    }
  };
  const results = await writeParentsFirst(deps, scope, items, async (ready) => {
    const done: BatchItemResult[] = [];
    const width = Math.min(ready.length, items[0]?.record ? maxRecordsInFlight : Infinity);
    await forEachLimited(ready.entries(), width, async ([at, item]) => {
      const isLate = at >= width && clock.monotonicMs() >= scope.resolved.plan.deadlineMs;
      // The patterns of a model's checks can make an item costly to validate.
      done[at] = isLate
        ? failedItem(item.key, notStartedError())
        : await inSlice(clock, () => run(item));
    });
    return done;
  });
  const isUntracked = !scope.isListed && !scope.isUnlistedOnQuorum;
  return requests.finish(scope, session, { results, isUntracked });
}

export function writeOfItem(keyspace: string, item: PutManyArguments['items'][number]): Write {
  const { value, changes = [] } = item;
  if (value === undefined) return { ...item, keyspace, kind: 'update', changes };
  return value === null
    ? { ...item, keyspace, kind: 'delete' }
    : { ...item, keyspace, kind: 'put', value };
}

/** Performs one write of a started request. `addTo` adds the write to a session. */
async function apply(
  deps: KeyWriteDeps,
  requested: RequestScope,
  write: Write,
  shared?: BatchParts,
): Promise<{ result: Omit<StoreWriteResult, 'session'>; addTo: (session: Session) => Session }> {
  const { keyspace, caller } = requested;
  const prepared = prepareWrite(deps, requested, {
    args: write,
    value: write.kind === 'put' ? checkValue(keyspace, write.value) : null,
    edits: write.kind === 'update' ? checkEdits(keyspace, write) : undefined,
    fingerprintExtras: [],
    absentKeys: shared?.absentKeys,
    finisher: shared?.finisher,
  });
  const writing = writeVersion(deps.coordinator, prepared);
  const written = await deps.cache.invalidateAfter(writing, caller, [write]);
  const { cell, receipt, overwritten = 0, raisedTo } = written;
  const scope = raisedTo
    ? { ...requested, resolved: { ...requested.resolved, ...raisedTo } }
    : requested;
  deps.confirmer.confirmIfDue(prepared.key, cell);
  const merging = deps.reader.entry({ keyspace, key: write.key }, cell);
  const entry = merging instanceof Promise ? await merging : merging;
  const { writeId } = prepared.change;
  return {
    result: { entry, writeId, overwritten, receipt: withLevel(keyspace, scope.resolved, receipt) },
    addTo: (session) => deps.requests.afterWrite(scope, session, { entry, writeId, receipt }),
  };
}

export async function writeIfExpected(
  deps: KeyWriteDeps,
  call: Call,
  args: CompareAndSetArguments,
): Promise<CompareAndSetResult> {
  const { requests, sessions } = deps;
  const linearizable = withOptions(call, { level: 'LINEARIZABLE', replicas: undefined });
  const scope = await requests.startWrite(linearizable, args);
  const { keyspace, resolved, session } = scope;
  const value = args.value === undefined ? null : checkValue(keyspace, args.value);
  const request = { args, value, fingerprintExtras: [args.expect] };
  const turn = inTurn(deps.coordinator.clock, keyspace, () => prepareWrite(deps, scope, request));
  const prepared = turn instanceof Promise ? await turn : turn;
  const expect = verifyExpectation(deps.signer, keyspace, args);
  const { keepChildren } = args;
  const writing = writeVersion(deps.coordinator, { ...prepared, expect, keepChildren });
  const written = await deps.cache.invalidateAfter(writing, call.caller, [args]);
  const { cell, receipt, applied = true } = written;
  deps.confirmer.confirmIfDue(prepared.key, cell);
  const merging = deps.reader.entry({ keyspace, key: args.key }, cell);
  const entry = merging instanceof Promise ? await merging : merging;
  const { writeId } = prepared.change;
  const after = applied
    ? requests.afterWrite(scope, session, { entry, writeId, receipt })
    : // A failed CAS counts as a read, so the session may inherit more dependencies than fit in a token.
      await requests.fitSession(
        scope,
        sessions.afterRead(session, entry, { ...resolved, receipt }),
      );
  return requests.finish(scope, after, {
    applied,
    entry,
    writeId: applied ? writeId : undefined,
    receipt: withLevel(keyspace, resolved, receipt),
  });
}
