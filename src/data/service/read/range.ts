import { shouldOmitValues } from '../entry.ts';
import { countEntries } from '../records/shown-size.ts';
import { withLevel } from '../request/request-plan.ts';
import type { Call, RangeResult, RequestArguments } from '../store.ts';
import type { FindDeps } from './find.ts';
import { readRange } from './range-page.ts';

export type RangeDeps = Omit<FindDeps, 'directory' | 'onIndexBuilding'>;

export async function range(
  deps: RangeDeps,
  call: Call,
  args: RequestArguments<'range'>,
): Promise<RangeResult> {
  const { coordinator, cluster, signer, cache, reader, requests } = deps;
  const scope = await requests.start(call, args.keyspace, {
    path: 'range',
    mayBeStale: true,
    finishesIntents: args.finishesIntents,
  });
  const { keyspace, resolved } = scope;
  const readOptions = { ...resolved, session: scope.session };
  const omitValues = shouldOmitValues(keyspace, args);
  const { session, ...page } = await readRange(
    { deps: coordinator, cluster, signer, cache, reader },
    keyspace,
    { args, readOptions, omitValues },
  );
  args.onScanned?.(page.edges.length);
  if (!omitValues) for (const { entry } of page.edges) countEntries(call.responseSize, entry);
  return requests.finish(scope, await requests.fitSession(scope, session), {
    ...page,
    receipt: withLevel(keyspace, resolved, page.receipt),
  });
}
