import { memberBytes } from '../../data/queries/page-collector.ts';
import type { GroupedSummary, Query, SummaryRequest } from '../../data/queries/query.ts';
import { Summarizer } from '../../data/queries/summarizer.ts';
import { detached } from '../../base/runtime/detached.ts';
import { mapInSlices } from '../../base/runtime/time-slices.ts';
import type { StoreResult } from '../../data/service/store.ts';
import { forEachMatch, type Planned, type Task } from './task.ts';
import { isStop, outOfMemory, outOfRecords, type Stop } from './stops.ts';
import type { Run } from './run.ts';

export type SummaryResult = GroupedSummary & StoreResult;

/** A count that needs no values may pass more records: most if it need not even remember their IDs. */
const keyWeights = { forgotten: 1 / 32, remembered: 1 / 4 };

export async function readSummaries(
  run: Run,
  queries: readonly Query[],
  request: SummaryRequest,
): Promise<readonly SummaryResult[] | Stop> {
  const { deps, model, execution, reads } = run;
  const planned = await execution.plan(model, queries, 'ignored');
  if (isStop(planned)) return planned;
  const parts = planned.map((one) => startSummary(run, one, request));
  const tasks = parts.map(({ task }) => task);
  const stop = await execution.run(model, tasks);
  if (stop) return stop;
  const shared = await reads.finish(model);
  if (isStop(shared)) return shared;
  return mapInSlices(deps.clock, parts, ({ summarizer }) => ({
    ...summarizer.result(),
    ...shared,
  }));
}

function startSummary(
  { deps, model, budget, memory }: Run,
  planned: Planned,
  request: SummaryRequest,
): { task: Task; summarizer: Summarizer } {
  const { scans } = planned.plan;
  const summarizer = new Summarizer(model.shape, request, {
    maxCandidates: deps.maxScannedRecords,
    hold: (bytes) => memory.resize(bytes),
  });
  // Otherwise a record can be in two scans, or move ahead of one.
  const seen = scans.length === 1 && scans[0]?.isStable ? undefined : new Set<string>();
  const remember = (id: string): boolean => {
    if (seen && !memory.resize(memberBytes(id))) return false;
    seen?.add(detached(id));
    return true;
  };
  const all = forEachMatch(planned, (row) => {
    if (seen?.has(row.id)) return undefined;
    const groups = remember(row.id) ? summarizer.add(row) : undefined;
    if (groups === undefined) return outOfMemory;
    if (groups < 2) return undefined;
    budget.spend(groups - 1);
    if (budget.left >= 0) return undefined;
    const advice = 'A record counts once for each of its groups, so narrow "where".';
    return { ...outOfRecords, advice };
  });
  const isCount = request.aggregates.length === 0 && !request.groupBy;
  if (!isCount || scans.some(({ isExact }) => !isExact)) return { task: all, summarizer };
  const keyWeight = seen ? keyWeights.remembered : keyWeights.forgotten;
  return { task: { ...all, keyWeight }, summarizer };
}
