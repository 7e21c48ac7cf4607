import { valueBytes } from '../../coordinator/range/page-fill.ts';
import { shouldOmitValues } from '../entry.ts';
import { withLevel } from '../request/request-plan.ts';
import type { RangeResult, Store } from '../store.ts';
import type { FindDeps } from './find.ts';
import { readRange } from './range-page.ts';

export async function range(
  {
    coordinator,
    cluster,
    signer,
    cache,
    reader,
    requests,
  }: Omit<FindDeps, 'directory' | 'onIndexBuilding'>,
  [caller, args, options]: Parameters<Store['range']>,
): Promise<RangeResult> {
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
    { args, readOptions, omitValues },
  );
  if (!omitValues)
    for (const { entry } of page.edges) options.responseSize?.add(valueBytes(entry.cell));
  return requests.finish(scope, await requests.fitSession(scope, session), {
    ...page,
    receipt: withLevel(keyspace, resolved, page.receipt),
  });
}
