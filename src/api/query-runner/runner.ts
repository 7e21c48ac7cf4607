import { StoreError } from '../../base/errors.ts';
import { countEntries } from '../../data/service/records/shown-size.ts';
import {
  collationAt,
  conversionAt,
  type IndexInput,
} from '../../replication/indexing/definition.ts';
import { keyspaceFor } from '../../data/models/model-keyspace.ts';
import type { Model, ModelIndex } from '../../data/models/model.ts';
import { joinOf, relationsIn } from '../../data/queries/joins.ts';
import { orderings, planQuery, scansWords } from '../../data/queries/plan.ts';
import type { Filter, Query, SummaryRequest } from '../../data/queries/query.ts';
import { SortOrder } from '../../data/queries/sort-order.ts';
import { memoize } from '../../base/runtime/memoize.ts';
import type { PageArguments } from '../../data/service/indexes/index-api.ts';
import { isSpare, type Index } from '../../data/metadata/indexes/index-record.ts';
import { checkInteger, checkPage } from '../../data/service/request/validation.ts';
import type { Call, RangeResult } from '../../data/service/store.ts';
import { authorizeKeyspace } from '../../security/tenancy/keyspace-patterns.ts';
import { ScanBudget } from './budget.ts';
import { QueryCursors } from './cursors.ts';
import { Execution } from './execution.ts';
import { PageTask, type PageRequest } from './page.ts';
import { isEmptyShortPage, readableOf } from './readable.ts';
import { QueryReads, type QueryFlags } from './reads.ts';
import type { Digested } from './record-digest.ts';
import { toRow } from './rows.ts';
import { allowsShortPage, isStop, outOfRecords, type Stop } from './stops.ts';
import type { QueryRunnerDeps, Run } from './run.ts';
import type { Contender } from './contenders.ts';
import { runSearch, searchOf } from './search.ts';
import { readSummaries, type SummaryResult } from './summaries.ts';
import { PlannedCatalogs } from './planned-catalogs.ts';
import { PlanReports, type PlanReport } from './plan-reports.ts';
import { Retries } from './retries.ts';
import type { Planned } from './task.ts';
import { canUseIndex, checkPublicQuery } from './private-fields.ts';

/**
 * Runs typed queries over the caller's store. The queries of one call must have the same model and order. They are read
 * together, and their results share a receipt and a session.
 */
export interface QueryRunner {
  /** With `last`, the offset counts from the end. */
  pages(
    queries: readonly Query[],
    page: PageArguments & { offset?: number | undefined } & QueryFlags,
    call: Call,
  ): Promise<readonly (RangeResult & Digested)[]>;
  summaries(
    queries: readonly Query[],
    request: SummaryRequest & QueryFlags,
    call: Call,
  ): Promise<readonly SummaryResult[]>;
  readonly plans: readonly Readonly<PlanReport>[];
}

export function createQueryRunner(deps: QueryRunnerDeps): QueryRunner {
  const { caller, maxScannedRecords, charge } = deps;
  const random = caller.role === 'USER' ? deps.random : undefined;
  const plans: PlanReport[] = [];
  const createBudget = () => new ScanBudget({ maxScannedRecords, charge, random });
  let forWords: ScanBudget | undefined;
  const wordBudget = () => (forWords ??= createBudget());
  const operation = { deps, plans, budget: createBudget(), wordBudget };
  return {
    plans,
    // The response is charged once the workspace has been released, so that nothing counts twice.
    async pages(queries, page, call) {
      checkPublicQuery(deps, queries[0]);
      const pages = await runField<RangeResult>(
        operation,
        queries,
        { call, flags: page },
        (run, keep) => readPages(run, queries, page, keep),
      );
      for (const { edges } of pages)
        for (const { entry } of edges) countEntries(call.responseSize, entry);
      return pages;
    },
    async summaries(queries, request, call) {
      checkPublicQuery(deps, queries[0], request);
      const summaries = await runField(operation, queries, { call, flags: request }, (run) =>
        readSummaries(run, queries, request),
      );
      for (const { groupLists } of summaries)
        for (const { key } of groupLists.flat()) call.responseSize?.add(JSON.stringify(key).length);
      return summaries;
    },
  };
}

interface Operation {
  readonly deps: QueryRunnerDeps;
  readonly budget: ScanBudget;
  /** Scans of words have their own, so that they cannot make a query fail that would succeed without them. */
  readonly wordBudget: () => ScanBudget;
  readonly plans: PlanReport[];
  readonly contender?: Contender;
}

function runField<Result extends object>(
  ...[operation, queries, request, work]: Parameters<typeof attempt<Result>>
): Promise<readonly Result[]> {
  const search = queries[0] && searchOf(operation.deps.models, queries[0]);
  if (!search) return attempt(operation, queries, request, work);
  authorize(operation.deps, search.model, search.query.filter);
  return runSearch(search, { ...operation, call: request.call }, (contender, call) => {
    const budget = contender.wordRank === undefined ? operation.budget : operation.wordBudget();
    const own = { ...operation, budget, plans: contender.plans, contender };
    return attempt(own, queries, { ...request, call }, work);
  });
}

/**
 * Runs `work`, and runs it again after each stop that another attempt may avoid. If all fail, it returns what `work`
 * has passed to `keep`, or throws LIMIT_EXCEEDED.
 */
async function attempt<Result>(
  { deps, budget: shared, plans, contender }: Operation,
  queries: readonly Query[],
  { call, flags }: { call: Call; flags: QueryFlags },
  work: (
    run: Run,
    keep: (fallback: readonly Result[]) => void,
  ) => Promise<readonly Result[] | Stop>,
): Promise<readonly Result[]> {
  const { store, caller, models } = deps;
  const [first] = queries;
  if (!first) return [];
  const model = models.get(first.model);
  if (!model) throw new Error(`there is no model ${first.model}`);
  authorize(deps, model, first.filter);
  const budget = shared.forField();
  const reads = new QueryReads(deps, budget, call, flags);
  const [retries, reports] = [new Retries(contender?.contest.unavailable), new PlanReports(plans)];
  const catalogs = new PlannedCatalogs((name) => store.keyspace(caller, name, reads.deadlineMs));
  const usable = (of: Model, stored: readonly Index[]): readonly ModelIndex[] =>
    usableIndexes(of, stored).filter(
      (index) => retries.allows(of, index.name) && canUseIndex(caller, of, index),
    );
  let kept: readonly Result[] | undefined;
  const keep = (fallback: readonly Result[]): void => void (kept = fallback);
  for (;;) {
    contender?.checkIndexes((index) => retries.allows(model, index));
    const stored = await catalogs.of(model);
    const indexes = usable(model, stored);
    const memory = deps.openWorkspace(call.footprint);
    const execution = new Execution({
      models,
      clock: deps.clock,
      reads,
      budget,
      memory,
      indexesOf: async (of) => (of === model ? indexes : usable(of, await catalogs.of(of))),
      readableOf:
        caller.role === 'USER'
          ? (of) => readableOf(store, reads.withTimeLeft(call), of)
          : undefined,
      // The store charges a USER for larger pages, which would count them twice.
      maxPageSize: caller.role === 'USER' ? 500 : 1_000,
      digestOf: deps.digestOf,
      reports,
      retries,
      contender,
    });
    try {
      const run = { deps, budget, memory, model, reads, execution, reports, stored, indexes };
      const outcome = await catalogs.unlessRenamed(work(run, keep));
      if (!outcome) {
        kept = undefined;
        budget.refundAll();
        continue;
      }
      if (!isStop(outcome)) return outcome;
      const error = retries.after(outcome, run);
      if (error) throw error;
    } catch (error) {
      if (kept && isOutOfBudget(error)) return kept;
      throw error;
    } finally {
      memory.release();
    }
  }
}

function isOutOfBudget(error: unknown): boolean {
  return error instanceof StoreError && ['LIMIT_EXCEEDED', 'READ_TIMEOUT'].includes(error.code);
}

/** Checks every model before anything is read, so that a refusal does not depend on the data. */
function authorize(deps: QueryRunnerDeps, model: Model, filter: Filter): void {
  authorizeKeyspace(deps.caller, model.name);
  for (const related of relationsIn(filter))
    authorize(deps, joinOf(deps.models, model, related).target, related.filter);
}

const declaredIndexes = memoize((model: Model) => keyspaceFor(model).indexes);

/** During a push, a keyspace can lack an index of the model, or have it under another name. */
function usableIndexes(model: Model, stored: readonly Index[]): readonly ModelIndex[] {
  return model.indexes.flatMap((index, at) => {
    const declared = declaredIndexes(model)[at];
    const fits = (one: Index): boolean =>
      declared !== undefined && !one.failure && definitionOf(one) === definitionOf(declared);
    if (stored.some((one) => one.name === index.name && fits(one))) return index;
    const spare = stored.find((one) => isSpare(one) && fits(one));
    return spare ? { ...index, name: spare.name } : [];
  });
}

/** Leaves out the defaults, which `toValues` takes from the keyspace too. */
const definitionOf = memoize((index: IndexInput) =>
  index.fields.map((path, at) => [path, collationAt(index, at), conversionAt(index, at)]).join(),
);

async function readPages(
  run: Run,
  queries: readonly Query[],
  args: Parameters<QueryRunner['pages']>[1],
  keep: (fallback: readonly RangeResult[]) => void,
): Promise<readonly RangeResult[] | Stop> {
  const { deps, model, execution, reads } = run;
  const request = await toPageRequest(run, queries[0]?.order ?? [], args);
  if (isStop(request)) return request;
  const planned = await execution.plan(model, queries, 'preferred');
  if (isStop(planned)) return planned;
  // A sort suits a small selection. For a large one, a wider scan that is already in order does less work.
  const maxSorted = Math.ceil(deps.maxScannedRecords / 10);
  const inOrder = planned.map((one) => orderedAlternative(run, one));
  let tasks = planned.map(
    (one, at) =>
      new PageTask(one, request, inOrder[at] && Math.min(maxSorted, one.maxSorted ?? Infinity)),
  );
  let stop = await execution.run(model, tasks);
  if (!stop && tasks.some(({ hasGivenUp }) => hasGivenUp)) {
    tasks = tasks.map((task, at) =>
      task.hasGivenUp ? new PageTask(inOrder[at] ?? task, request) : task,
    );
    stop = await execution.run(model, tasks);
  }
  if (stop && !allowsShortPage(stop)) return stop;
  const failure = await restoreShed(run, tasks);
  if (failure) return failure;
  const pages = tasks.map((task) => task.result());
  if (!pages.every((page) => page !== undefined)) return stop ?? outOfRecords;
  const shared = await reads.finish(model);
  if (isStop(shared)) return shared;
  const results = pages.map((page, at) => {
    const digest = (tasks[at]?.skippedDigest ?? 0) + execution.relatedDigest;
    return Object.assign(page, shared, digest > 0 ? { digest } : undefined);
  });
  if (!needsOwnerIndex(stop, results)) return results;
  keep(results);
  return stop;
}

function needsOwnerIndex(stop: Stop | undefined, pages: readonly RangeResult[]): stop is Stop {
  return stop !== undefined && 'ownerless' in stop && pages.some(isEmptyShortPage);
}

/** Reads the records of which the pages have kept only the sort keys. */
async function restoreShed(
  { execution, model }: Run,
  tasks: readonly PageTask[],
): Promise<Stop | undefined> {
  for (const task of tasks) {
    const { shedIds } = task;
    if (shedIds.length === 0) continue;
    const records = await execution.readAgain(model, task, shedIds);
    if (isStop(records)) return records;
    task.restore(records);
  }
  return undefined;
}

function orderedAlternative(
  { model, indexes }: Run,
  { query, plan, implied }: Planned,
): Planned | undefined {
  if (plan.ordering === orderings.complete || scansWords(plan)) return undefined;
  const ordered = planQuery(model, query, { indexes, order: 'required' });
  if (ordered.ordering !== orderings.complete) return undefined;
  return { query, plan: ordered, order: 'preferred', implied };
}

async function toPageRequest(
  { deps, model, reads, stored, memory }: Run,
  fields: Query['order'],
  args: Parameters<QueryRunner['pages']>[1],
): Promise<PageRequest | Stop> {
  const { limit, reverse } = checkPage(args.first, args.last);
  const offset = checkInteger('offset', args.offset, { min: 0, max: deps.maxScannedRecords }) ?? 0;
  const order = new SortOrder(fields, reverse);
  const cursors = new QueryCursors(deps.store, deps.caller, model.shape, order);
  const readKey = async (id: string) => {
    const context = { model, isRelated: false, omitValues: false };
    const batches = await reads.read([{ kind: 'keys', keys: [id] }], context);
    if (isStop(batches)) return batches;
    const entry = batches[0]?.edges[0]?.entry;
    return entry && order.keyOf(toRow(model.shape, entry));
  };
  const { after, before } = args;
  const lower = after === undefined ? undefined : await cursors.open(after, 'after', readKey);
  if (isStop(lower)) return lower;
  const upper = before === undefined ? undefined : await cursors.open(before, 'before', readKey);
  if (isStop(upper)) return upper;
  return {
    model,
    order,
    cursors,
    size: { offset, limit, bytes: deps.pageBytes },
    isForUser: deps.caller.role === 'USER',
    start: reverse ? upper : lower,
    end: reverse ? lower : upper,
    digestOf: offset > 0 ? deps.digestOf : undefined,
    isLate: () => reads.isLate,
    indexIdOf: (name) => stored.find((index) => index.name === name)?.id,
    memory,
    held: { bytes: 0 },
  };
}
