import { shouldOmitValues } from '../entry.ts';
import { countEntries } from '../records/shown-size.ts';
import { withLevel } from '../request/request-plan.ts';
import type { Call, RangeArguments, RangeResult } from '../store.ts';
import type { FindDeps } from './find.ts';
import { readRange } from './range-page.ts';

export type RangeDeps = Omit<FindDeps, 'directory' | 'onIndexBuilding'>;

export async function range(
  deps: RangeDeps,
  { caller, options }: Call,
  args: RangeArguments,
): Promise<RangeResult> {
  const { coordinator, cluster, signer, cache, reader, requests } = deps;
  const scope = await requests.start(caller, args.keyspace, {
    options,
    path: 'range',
    mayBeStale: true,
  });
  const { keyspace, resolved } = scope;
  const readOptions = { ...resolved, session: scope.session };
  const omitValues = shouldOmitValues(keyspace, options);
  const { session, ...page } = await readRange(
    { deps: coordinator, cluster, signer, cache, reader },
    keyspace,
    { args, readOptions, omitValues, allowsBareKeys: options.allowsBareKeys },
  );
  options.onScanned?.(page.edges.length + (page.bareKeys?.length ?? 0));
  if (!omitValues) for (const { entry } of page.edges) countEntries(options.responseSize, entry);
  return requests.finish(scope, await requests.fitSession(scope, session), {
    ...page,
    receipt: withLevel(keyspace, resolved, page.receipt),
  });
}
