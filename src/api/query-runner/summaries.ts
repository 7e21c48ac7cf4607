import { memberBytes } from '../../data/queries/page-collector.ts';
import type { GroupedSummary, Query, SummaryRequest } from '../../data/queries/query.ts';
import { Summarizer } from '../../data/queries/summarizer.ts';
import { detached } from '../../base/runtime/detached.ts';
import { mapInSlices } from '../../base/runtime/time-slices.ts';
import type { StoreResult } from '../../data/service/store.ts';
import { forEachMatch, type Planned, type Task } from './task.ts';
import type { Digested } from './record-digest.ts';
import { countOnReplicas } from './replica-counts.ts';
import { isStop, outOfMemory, outOfRecords, type Stop } from './stops.ts';
import type { Run } from './run.ts';

export type SummaryResult = GroupedSummary & StoreResult & Digested;

/** A count that needs no values may pass more records: most if it need not even remember their IDs. */
const keyWeights = { forgotten: 1 / 32, remembered: 1 / 4 };
/** A lower `upTo` is the size of the first read. */
const maxFirstSize = 100;

export async function readSummaries(
  run: Run,
  queries: readonly Query[],
  request: SummaryRequest,
): Promise<readonly SummaryResult[] | Stop> {
  const { deps, model, execution, reads } = run;
  const planned = await execution.plan(model, queries, 'ignored');
  if (isStop(planned)) return planned;
  const limits = {
    maxCandidates: deps.maxScannedRecords,
    hold: (bytes: number) => run.memory.resize(bytes),
  };
  const createSummarizer = () => new Summarizer(model.shape, request, limits);
  const counted = await countOnReplicas(run, planned, request, createSummarizer);
  if (isStop(counted)) return counted;
  const parts = planned.map((one) => ({ one, summarizer: counted.get(one) ?? createSummarizer() }));
  const tasks = parts
    .filter(({ one }) => !counted.has(one))
    .map(({ one, summarizer }) => summaryTask(run, one, request, summarizer));
  const stop = await execution.run(model, tasks);
  if (stop) return stop;
  const shared = await reads.finish(model);
  if (isStop(shared)) return shared;
  return mapInSlices(deps.clock, parts, ({ summarizer }) => ({
    ...summarizer.result(),
    ...shared,
    ...(deps.digestOf && { digest: summarizer.digest + execution.relatedDigest }),
  }));
}

function summaryTask(
  { deps, budget, memory }: Run,
  planned: Planned,
  request: SummaryRequest,
  summarizer: Summarizer,
): Task {
  const { scans } = planned.plan;
  // Otherwise a record can be in two scans, or move ahead of one.
  const seen = scans.length === 1 && scans[0]?.isStable ? undefined : new Set<string>();
  const remember = (id: string): boolean => {
    if (seen && !memory.resize(memberBytes(id))) return false;
    seen?.add(detached(id));
    return true;
  };
  const { upTo = Infinity } = request;
  const all = forEachMatch(planned, (row, entry) => {
    if (seen?.has(row.id)) return undefined;
    if (deps.digestOf && summarizer.count < upTo) summarizer.digest += deps.digestOf(entry);
    const groups = remember(row.id) ? summarizer.add(row) : undefined;
    if (groups === undefined) return outOfMemory;
    if (groups < 2) return undefined;
    budget.spend(groups - 1);
    if (budget.left >= 0) return undefined;
    const advice = 'A record counts once for each of its groups, so narrow "where".';
    return { ...outOfRecords, advice };
  });
  const task = {
    ...all,
    next: () => (summarizer.count < upTo ? all.next() : []),
    has: (id: string) => summarizer.count >= upTo || seen?.has(id) === true,
    ...(upTo < maxFirstSize && { firstSize: upTo }),
  };
  const isCount = request.aggregates.length === 0 && !request.groupBy;
  if (!isCount || scans.some(({ isExact }) => !isExact)) return task;
  const keyWeight = seen ? keyWeights.remembered : keyWeights.forgotten;
  return { ...task, keyWeight };
}
