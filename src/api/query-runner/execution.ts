import { valueBytes } from '../../replication/coordinator/range/page-fill.ts';
import type { Model, ModelIndex } from '../../data/models/model.ts';
import { idColumn } from '../../data/queries/conditions.ts';
import type { ImpliedFilters } from '../../data/queries/implied-filter.ts';
import {
  idsIn,
  joinOf,
  leadingRelations,
  relationsIn,
  replaceRelations,
  withIds,
  type Join,
} from '../../data/queries/joins.ts';
import { matches, matchesBriefly, matchingSteps, type Row } from '../../data/queries/matches.ts';
import { memberBytes } from '../../data/queries/page-collector.ts';
import { adviseIndex, orderings, planQuery, type PlanOptions } from '../../data/queries/plan.ts';
import type { Filter, Query, RelatedFilter } from '../../data/queries/query.ts';
import { adviseOwnerIndex, planWithRules, type RulePlan } from '../../data/queries/rule-plan.ts';
import type { Workspace } from '../../security/quotas/gateway-budget.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { finishInSlices, mapInSlices } from '../../base/runtime/time-slices.ts';
import { maxBatchSize } from '../../data/service/request/validation.ts';
import type { Entry, ReadableRecords } from '../../data/service/store.ts';
import { decodedBytes } from './decode-values.ts';
import type { ScanBudget } from './budget.ts';
import { meterOf, type Batch, type QueryReads } from './reads.ts';
import { toRow } from './rows.ts';
import { OpenScan } from './scan.ts';
import { isStop, mapUntilStop, outOfMemory, outOfRecords, type Stop } from './stops.ts';

export interface PlanReport {
  readonly model: string;
  /** Undefined if the query read keys. A union of several indexes lists them, separated by commas. */
  readonly index: string | undefined;
  /** True if the query may have to read the whole model. A page that needs no filter or sort does not. */
  readonly isFullScan: boolean;
  examined: number;
  /** The IDs of the replicas that the query asked. */
  readonly replicas: Set<string>;
  /** The `@index` directive that would help. */
  readonly advice?: string | undefined;
}

export interface Planned extends RulePlan {
  readonly query: Pick<Query, 'filter' | 'order'>;
  readonly order: NonNullable<PlanOptions['order']>;
  readonly implied?: ImpliedFilters | undefined;
}

export interface Examined {
  readonly entry: Entry;
  readonly row: Row;
  /** The memory of the entry and the row. */
  readonly bytes: number;
  isMatch: boolean | undefined;
}

/** A planned query and the consumer of its matches. A consumer that returns a stop ends the reads of all tasks. */
export interface Task extends Planned {
  /** Set if the task needs only IDs. It is the part of a record that each one counts as. */
  readonly keyWeight?: number | undefined;
  /** Returns the scans to read next, or none if the task is finished. */
  next(): readonly OpenScan[];
  /** The size of a scan's first read. Default: a share of one call. */
  readonly firstSize?: number | undefined;
  /** Takes a match. Those of one scan arrive in its order. */
  add(record: Examined): Stop | undefined;
  /** Called after the matches of a batch, with its last record, which need not match. */
  endBatch?(scan: OpenScan, last: Examined | undefined): Stop | undefined;
}

export interface ExecutionDeps {
  readonly models: ReadonlyMap<string, Model>;
  readonly clock: Clock;
  readonly reads: QueryReads;
  readonly budget: ScanBudget;
  readonly memory: Workspace;
  /** Throws FORBIDDEN if the caller's credential excludes the model. */
  readonly indexesOf: (model: Model) => Promise<readonly ModelIndex[]>;
  /** Set for a USER. */
  readonly readableOf?: ((model: Model) => Promise<ReadableRecords | undefined>) | undefined;
  readonly maxPageSize: number;
  readonly report: (plan: PlanReport) => void;
}

interface Step {
  readonly task: Task;
  readonly scan: OpenScan;
  readonly size: number;
}

interface StepResult extends Step {
  readonly batch: Batch;
  readonly records: readonly Examined[];
}

/** The rows that one store call asks for, and the part of the field's memory that they may take. */
const [rowsPerCall, memoryPerCall] = [5_000, 1 / 2];
/** The approximate memory of an entry without its values, and of a scan. */
const [entryBytes, scanBytes] = [600, 600];
const [minFirstSize, maxFirstSize] = [10, 250];
/** The first size of scans that are read together. Pages of this size share a statement on each replica. */
const maxSharedSize = 100;
/** Beyond these, reading a relation first is given up, and each record's relation is checked instead. */
const leadingLimits = { ranges: 200, records: 5_000 };

interface ReadScope {
  readonly isRelated: boolean;
  readonly report: PlanReport;
}

/** Runs the tasks of one field, and the queries that their relations need. */
export class Execution {
  readonly #deps: ExecutionDeps;
  readonly #reports = new Map<string, PlanReport>();
  /** For each relation, whether the records behind an ID include a match. */
  readonly #verdicts = new Map<RelatedFilter, Map<string, boolean>>();
  #rowsPerCall = rowsPerCall;

  constructor(deps: ExecutionDeps) {
    this.#deps = deps;
  }

  /** Plans queries of one model, after reading the relations that they should start from. */
  async plan(
    model: Model,
    queries: readonly Planned['query'][],
    order: Planned['order'],
  ): Promise<readonly Planned[] | Stop> {
    const { models, budget, memory, clock, indexesOf, readableOf } = this.#deps;
    const indexes = await indexesOf(model);
    const implied = readableOf && (await readableOf(model));
    const finding = mapInSlices(clock, queries, (query) => ({
      query,
      leading: leadingRelations(models, model, query.filter),
    }));
    const led: Planned['query'][] = [];
    for (const { query, leading } of finding instanceof Promise ? await finding : finding) {
      const one = leading.length > 0 ? await this.#lead(model, query, leading) : query;
      if (isStop(one)) return one;
      led.push(one);
    }
    return mapUntilStop(clock, led, (query): Planned | Stop => {
      const options = { indexes, order };
      const own = { query, plan: planQuery(model, query, options), isRepeated: led.length > 1 };
      const ruled = implied && planWithRules(model, own, implied, options);
      if (ruled) implied.countUse();
      const { plan } = ruled ?? own;
      if (plan.scans.length > 1) {
        // An empty range takes work too.
        budget.spend(plan.scans.length - 1);
        if (budget.left <= 0) return outOfRecords;
        if (!memory.resize(scanBytes * plan.scans.length)) return outOfMemory;
      }
      return { query, plan, order, implied, ...ruled };
    });
  }

  /** Reads records that a task has examined before, and returns those that still match. */
  async readAgain(
    model: Model,
    task: Task,
    keys: readonly string[],
  ): Promise<readonly Examined[] | Stop> {
    const { reads, clock, memory } = this.#deps;
    const meter = meterOf((bytes) => memory.resize(bytes));
    const context = { model, isRelated: false, omitValues: false, meter };
    const batches = await reads.read([{ kind: 'keys', keys }], context);
    if (isStop(batches)) return batches;
    const records = await mapInSlices(clock, batches[0]?.edges ?? [], ({ entry }) =>
      examine(model, task, entry),
    );
    const stop = await this.#decideRelations(model, [{ task, records }]);
    return stop ?? records.filter(({ isMatch }) => isMatch);
  }

  /** Reads until no task wants more, or until a stop, which leaves each task at the end of a batch. */
  async run(model: Model, tasks: readonly Task[], isRelated = false): Promise<Stop | undefined> {
    const [first] = tasks;
    if (!first) return undefined;
    const report = this.#reportOf(model, first);
    for (let steps = this.#stepsOf(tasks); steps.length > 0; steps = this.#stepsOf(tasks)) {
      for (const call of splitIntoCalls(steps, this.#rowsPerCall)) {
        const canRead = this.#deps.budget.left > 0;
        const outcome = canRead
          ? await this.#read(model, call, { isRelated, report })
          : outOfRecords;
        if (outcome === 'tooLarge') break;
        if (!outcome) continue;
        if (outcome.stop === 'index' || !report.advice) return outcome;
        return { ...outcome, missingIndex: { model: model.name, directive: report.advice } };
      }
    }
    return undefined;
  }

  /** Reads grow, so that a filter that rejects most records needs few round trips. */
  #stepsOf(tasks: readonly Task[]): readonly Step[] {
    const { budget, maxPageSize } = this.#deps;
    const wanted: Omit<Step, 'size'>[] = [];
    for (const task of tasks) for (const scan of task.next()) wanted.push({ task, scan });
    const shareOfCall = Math.floor(this.#rowsPerCall / wanted.length);
    const maxSize = wanted.length > 1 ? maxSharedSize : maxFirstSize;
    const usualSize = Math.min(maxSize, Math.max(minFirstSize, shareOfCall));
    return wanted.map(({ task, scan }) => {
      const grown = Math.min(maxPageSize, Math.max(4 * scan.lastSize, minFirstSize));
      const size = scan.lastSize === 0 ? (task.firstSize ?? usualSize) : grown;
      // Checking relations takes a part of the budget too.
      const weight = relationsIn(task.query.filter).length > 0 ? 4 : (task.keyWeight ?? 1);
      const affordable = Math.max(1, Math.floor(budget.left / weight / wanted.length));
      return { task, scan, size: scan.clamp(Math.min(size, affordable, this.#rowsPerCall)) };
    });
  }

  /** Returns `tooLarge` if the records were too large to hold together. Later calls then ask for fewer. */
  async #read(
    model: Model,
    steps: readonly Step[],
    scope: ReadScope,
  ): Promise<Stop | 'tooLarge' | undefined> {
    const { memory } = this.#deps;
    const rows = steps.reduce((sum, { size }) => sum + size, 0);
    const maxBytes = rows > 1 ? memoryPerCall * memory.maxBytes : Infinity;
    let heldBytes = 0;
    const hold = (bytes: number): boolean => {
      if (heldBytes + bytes > maxBytes || !memory.resize(bytes)) return false;
      heldBytes += bytes;
      return true;
    };
    try {
      const results = await this.#examine(model, steps, { ...scope, hold });
      if (!isStop(results)) return await this.#deliver(model, results);
      if (results.stop !== 'memory' || rows <= 1) return results;
      this.#rowsPerCall = Math.ceil(rows / 4);
      return 'tooLarge';
    } finally {
      memory.resize(-heldBytes);
    }
  }

  /** Reads and examines one batch for each step. It changes no task, so the steps can be read again. */
  async #examine(
    model: Model,
    steps: readonly Step[],
    { isRelated, report, hold }: ReadScope & { hold: (bytes: number) => boolean },
  ): Promise<readonly StepResult[] | Stop> {
    const { reads, budget, clock } = this.#deps;
    const omitValues = steps.every(({ task }) => task.keyWeight !== undefined);
    const meter = meterOf(hold);
    const requests = steps.map(({ scan, size }) => scan.nextRead(size));
    const batches = await reads.read(requests, {
      model,
      isRelated,
      omitValues,
      meter,
      asked: report.replicas,
    });
    if (isStop(batches)) return batches;
    const results: StepResult[] = [];
    for (const [at, step] of steps.entries()) {
      const batch = batches[at];
      if (!batch) throw new Error('a read has no result');
      const examining = mapUntilStop(
        clock,
        step.scan.entriesOf(batch),
        (entry): Examined | Stop => {
          const record = examine(model, step.task, entry);
          return hold(record.bytes - 2 * valueBytes(entry.cell)) ? record : outOfMemory;
        },
      );
      const records = examining instanceof Promise ? await examining : examining;
      if (isStop(records)) return records;
      const pause = reads.pause();
      if (pause) await pause;
      results.push({ ...step, batch, records });
    }
    for (const { task, scan, size, batch } of results) {
      const count = scan.scan.source.kind === 'keys' ? size : batch.edges.length;
      budget.spend(count, task.keyWeight);
      report.examined += count;
    }
    return results;
  }

  /** Passes each batch to its task. */
  async #deliver(model: Model, results: readonly StepResult[]): Promise<Stop | undefined> {
    if (results.some(({ records }) => records.some(({ isMatch }) => isMatch === undefined))) {
      const stop = await this.#decideRelations(model, results);
      if (stop) return stop;
    }
    const deliveries = results.flatMap(({ task, scan, size, batch, records }) => [
      ...records.filter(({ isMatch }) => isMatch).map((record) => () => task.add(record)),
      () => {
        scan.advance(batch, size);
        return task.endBatch?.(scan, records.at(-1));
      },
    ]);
    const delivering = mapUntilStop(this.#deps.clock, deliveries, (deliver) => deliver());
    const outcome = delivering instanceof Promise ? await delivering : delivering;
    return isStop(outcome) ? outcome : undefined;
  }

  /** Finishes the conditions on long values. Then checks one relation at a time, for all undecided records. */
  async #decideRelations(
    model: Model,
    results: readonly { task: Task; records: readonly Examined[] }[],
  ): Promise<Stop | undefined> {
    let open = results.flatMap(({ task, records }) =>
      records
        .filter(({ isMatch }) => isMatch === undefined)
        .map((record) => ({ record, filter: task.query.filter })),
    );
    for (const { record, filter } of open)
      record.isMatch = await finishInSlices(this.#deps.clock, matchingSteps(filter, record.row));
    open = open.filter(({ record }) => record.isMatch === undefined);
    const joins = new Map<RelatedFilter, Join>();
    for (const related of new Set(
      [...new Set(open.map(({ filter }) => filter))].flatMap(relationsIn),
    )) {
      const join = joinOf(this.#deps.models, model, related);
      const ids = open.flatMap(({ record }) => idsIn(record.row, join.own));
      const stop = await this.#checkIds(related, join, ids);
      if (stop) return stop;
      joins.set(related, join);
      await mapInSlices(this.#deps.clock, open, ({ record, filter }) => {
        record.isMatch = matches(filter, record.row, (one) => {
          const own = joins.get(one)?.own;
          return own && idsIn(record.row, own).some((id) => this.#verdicts.get(one)?.get(id));
        });
      });
      open = open.filter(({ record }) => record.isMatch === undefined);
    }
    return undefined;
  }

  async #checkIds(
    related: RelatedFilter,
    join: Join,
    all: readonly string[],
  ): Promise<Stop | undefined> {
    const { target, theirs } = join;
    const verdicts = this.#verdicts.get(related) ?? new Map<string, boolean>();
    this.#verdicts.set(related, verdicts);
    const ids = [...new Set(all)].filter((id) => !verdicts.has(id));
    if (ids.length === 0) return undefined;
    if (ids.length > this.#deps.budget.left) return outOfRecords;
    for (const id of ids) if (!this.#deps.memory.resize(memberBytes(id))) return outOfMemory;
    // A `@belongsTo` reads all its keys in one query. A `@hasMany` has one for each parent, which ends at a match.
    const isByKey = theirs === idColumn;
    const queries = (isByKey ? [ids] : ids.map((id) => [id])).map((some) => {
      const filter: Filter = { kind: 'and', filters: [withIds(theirs, some), related.filter] };
      return { filter, order: [] };
    });
    const plans = await this.plan(target, queries, 'ignored');
    if (isStop(plans)) return plans;
    const found = new Set<string>();
    const tasks = plans.map((planned, at): Task => {
      const parent = isByKey ? undefined : ids[at];
      const task = forEachMatch(planned, (row) => void found.add(parent ?? row.id));
      if (parent === undefined) return { ...task, firstSize: maxBatchSize };
      const firstSize = planned.plan.scans.every(({ isExact }) => isExact) ? 1 : minFirstSize;
      return { ...task, firstSize, next: () => (found.has(parent) ? [] : task.next()) };
    });
    const stop = await this.run(target, tasks, true);
    if (stop) return stop;
    for (const id of ids) verdicts.set(id, found.has(id));
    return undefined;
  }

  /** Replaces relations with the IDs that satisfy them, unless there are too many. */
  async #lead(
    model: Model,
    query: Planned['query'],
    leading: readonly RelatedFilter[],
  ): Promise<Planned['query'] | Stop> {
    const replacements = new Map<Filter, Filter>();
    for (const related of leading) {
      const { target, own, theirs } = joinOf(this.#deps.models, model, related);
      const maxIds = own === idColumn ? leadingLimits.records : leadingLimits.ranges;
      const maxRecords = Math.min(leadingLimits.records, this.#deps.budget.left / 4);
      const plans = await this.plan(target, [{ filter: related.filter, order: [] }], 'ignored');
      if (isStop(plans)) return plans;
      const [planned] = plans;
      if (!planned) return query;
      const ids = new Set<string>();
      const task = forEachMatch(planned, (row): undefined => {
        for (const id of idsIn(row, theirs)) ids.add(id);
      });
      const isTooWide = (): boolean => ids.size > maxIds || countOf(task.scans) >= maxRecords;
      const firstSize = Math.ceil(Math.min(maxFirstSize, maxRecords));
      const next = () => (isTooWide() ? [] : task.next());
      const stop = await this.run(target, [{ ...task, firstSize, next }], true);
      if (stop) return stop;
      if (task.next().length > 0 || ids.size > maxIds) return query;
      replacements.set(related, withIds(own, [...ids]));
    }
    return { ...query, filter: replaceRelations(query.filter, replacements) };
  }

  /** The queries that run together differ only in their parent, so they share a report. */
  #reportOf(model: Model, { query, plan, order, implied }: Planned): PlanReport {
    const names = plan.scans.flatMap(({ source }) => (source.kind === 'index' ? source.index : []));
    const index = [...new Set(names)].join(', ') || undefined;
    const isCovered =
      plan.ordering === orderings.complete && plan.scans.every((one) => one.isExact);
    const isFullScan = plan.narrowing === 0 && (order === 'ignored' || !isCovered);
    const id = `${model.name} ${index} ${isFullScan}`;
    const known = this.#reports.get(id);
    if (known) return known;
    const advice = implied
      ? adviseOwnerIndex(model, { query, plan, order }, implied)
      : !isCovered && adviseIndex(model, query, order);
    const report = {
      model: model.name,
      index,
      isFullScan,
      examined: 0,
      replicas: new Set<string>(),
      ...(advice && { advice }),
    };
    this.#reports.set(id, report);
    this.#deps.report(report);
    return report;
  }
}

/** Returns a task that reads all its scans to their end. A record that two of them list is passed twice. */
export function forEachMatch(
  planned: Planned,
  use: (row: Row) => Stop | undefined,
): Task & { scans: readonly OpenScan[] } {
  const scans = planned.plan.scans.map((scan) => new OpenScan(scan));
  return {
    ...planned,
    scans,
    next: () => scans.filter(({ isDone }) => !isDone),
    add: ({ row }) => use(row),
  };
}

export function countOf(scans: readonly OpenScan[]): number {
  return scans.reduce((sum, { count }) => sum + count, 0);
}

function examine({ shape }: Model, { keyWeight, query }: Task, entry: Entry): Examined {
  const row = keyWeight === undefined ? toRow(shape, entry) : { id: entry.key, values: {} };
  const bytes = entryBytes + 2 * valueBytes(entry.cell) + decodedBytes(row.values);
  const isMatch = keyWeight !== undefined || matchesBriefly(query.filter, row);
  return { entry, row, bytes, isMatch };
}

function* splitIntoCalls(steps: readonly Step[], maxRows: number): Generator<readonly Step[]> {
  let call: Step[] = [];
  let rows = 0;
  for (const step of steps) {
    if (call.length === maxBatchSize || (call.length > 0 && rows + step.size > maxRows)) {
      yield call;
      [call, rows] = [[], 0];
    }
    call.push(step);
    rows += step.size;
  }
  yield call;
}
