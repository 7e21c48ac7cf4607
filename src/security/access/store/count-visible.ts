import { StoreError } from '../../../base/errors.ts';
import type { Keyspace } from '../../../data/metadata/keyspaces/keyspace.ts';
import type { CountQuery } from '../../../data/service/count/count-api.ts';
import type { Call, CountResult, Request } from '../../../data/service/store.ts';
import type { KeyBounds } from '../../../replication/placement/key-bounds.ts';
import { LookupLimitError } from '../lookups/lookup-memory.ts';
import { QueryFields } from '../query-fields.ts';
import { withoutReplicaActivity } from '../redact.ts';
import { allowsEveryKey, planScan } from '../scan-plan.ts';
import type { UserRequest } from '../user-request.ts';
import { checkVisibleIndex } from '../visible-members.ts';
import { unfilteredCall } from './unfiltered-reads.ts';

/**
 * Counts the queries whose matches the rules allow without seeing them, both before and after the count. The choice
 * depends on no record of the keyspace. The caller must read the rows of the other queries.
 */
export async function countVisible(
  request: UserRequest,
  args: Request<'count'>,
  call: Call,
): Promise<CountResult> {
  const { keyspace, deps } = request;
  for (const query of args.queries)
    if ('indexRanges' in query)
      for (const { index } of query.indexRanges) checkVisibleIndex(keyspace, index);
  request.sharePolls(call);
  const isOpen = await unlessLimited(() =>
    request.settle(
      () => allowsRange(request, {}),
      () => false,
    ),
  );
  const decide = (): boolean[] =>
    args.queries.map((query) =>
      isOpen ? allowsRange(request, {}) : allowsMatches(request, query),
    );
  const before = await unlessLimited(() => request.settle(decide, () => false));
  const allowed = [...args.queries.entries()].filter(([at]) => before?.[at]);
  if (allowed.length === 0) return undefined;
  const timed = call.options.timeoutMs === undefined ? call : request.remaining(call);
  const result = await deps.store.scan(isOpen ? timed : unfilteredCall(timed), {
    ...args,
    queries: allowed.map(([, query]) => query),
    add: (at, counted) => args.add(allowed[at]?.[0] ?? at, counted),
    accepts: ({ storageName, indexVersion }: Keyspace) =>
      storageName === keyspace.storageName && indexVersion === keyspace.indexVersion,
    ...(!isOpen && {
      areVisible: (entries) => request.checkEach(entries, (entry) => request.mayRead(entry)),
    }),
  } satisfies Request<'count'>);
  const after = result && (await unlessLimited(() => request.confirm(decide)));
  if (!result || !after) return undefined;
  return {
    counted: after.map((isAllowed, at) => isAllowed && before?.[at] === true),
    receipt: isOpen ? result.receipt : withoutReplicaActivity(result.receipt),
    session: result.session,
  };
}

function allowsRange(request: UserRequest, bounds: KeyBounds): boolean {
  return allowsEveryKey(planScan(request.rules, request, { operation: 'READ', bounds }));
}

function allowsMatches(request: UserRequest, query: CountQuery): boolean {
  if ('keyRanges' in query) return query.keyRanges.every((bounds) => allowsRange(request, bounds));
  // `map` collects the lookups of all ranges in one pass.
  return query.indexRanges
    .map((range) =>
      new QueryFields(request, { ...range, keyspace: request.keyspace.name }).decideUnchecked(),
    )
    .every((verdict) => verdict === 'ALLOW');
}

/** Returns undefined if the lookups of all queries exceed a limit together. A read of their rows takes them in turn. */
async function unlessLimited<T>(decide: () => T | Promise<T>): Promise<T | undefined> {
  try {
    return await decide();
  } catch (error) {
    if (
      error instanceof LookupLimitError ||
      (error instanceof StoreError && error.code === 'LIMIT_EXCEEDED')
    )
      return undefined;
    throw error;
  }
}
