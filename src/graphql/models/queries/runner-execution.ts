import type { Model, ModelIndex } from '../../../models/model.ts';
import { idColumn } from '../../../queries/conditions.ts';
import {
  idsIn,
  joinOf,
  leadingRelations,
  relationsIn,
  replaceRelations,
  withIds,
  type Join,
} from '../../../queries/joins.ts';
import { matches, type Row } from '../../../queries/matches.ts';
import {
  adviseIndex,
  orderings,
  planQuery,
  type Plan,
  type PlanOptions,
} from '../../../queries/plan.ts';
import type { Filter, Query, RelatedFilter } from '../../../queries/query.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { mapInSlices } from '../../../runtime/time-slices.ts';
import { maxBatchSize } from '../../../service/request/validation.ts';
import type { Entry } from '../../../service/store.ts';
import { Exhausted, type ScanBudget } from './runner-budget.ts';
import { lengthOf, type QueryReads } from './runner-reads.ts';
import { toRow } from './runner-rows.ts';
import { OpenScan } from './runner-scan.ts';

export interface PlanReport {
  readonly model: string;
  /** Undefined if the query read keys. A union of several indexes lists them, separated by commas. */
  readonly index: string | undefined;
  /** True if the query may have to read the whole model. A page that needs no filter or sort does not. */
  readonly isFullScan: boolean;
  examined: number;
  /** The `@index` directive that would help. */
  readonly advice?: string | undefined;
}

export interface Planned {
  readonly query: Pick<Query, 'filter' | 'order'>;
  readonly plan: Plan;
  readonly order: NonNullable<PlanOptions['order']>;
}

export interface Examined {
  readonly entry: Entry;
  readonly row: Row;
  isMatch: boolean | undefined;
}

/** A planned query and the consumer of its matches. */
export interface Task extends Planned {
  /** Set if the task needs only IDs. It is the part of a record that each one counts as. */
  readonly keyWeight?: number | undefined;
  /** Required with `keyWeight`. Takes the matches that the store returned as bare keys. */
  addKeys?(keys: readonly string[]): void;
  /** Returns the scans to read next, or none if the task is finished. */
  next(): readonly OpenScan[];
  /** The size of a scan's first read. Default: a share of one call. */
  readonly firstSize?: number | undefined;
  /** Takes the next records of a scan, in its order, including those that do not match. */
  add(scan: OpenScan, records: readonly Examined[]): void;
}

export interface ExecutionDeps {
  readonly models: ReadonlyMap<string, Model>;
  readonly clock: Clock;
  readonly reads: QueryReads;
  readonly budget: ScanBudget;
  /** Throws FORBIDDEN if the caller's credential excludes the model. */
  readonly indexesOf: (model: Model) => Promise<readonly ModelIndex[]>;
  readonly maxPageSize: number;
  readonly report: (plan: PlanReport) => void;
}

interface Step {
  readonly task: Task;
  readonly scan: OpenScan;
  readonly size: number;
}

/** The rows that one store call asks for, and the size of the values that it may return. */
const [rowsPerCall, bytesPerCall] = [5_000, 32 * 1_048_576];
const [minFirstSize, maxFirstSize] = [10, 250];
/** The first size of scans that are read together. Pages of this size share a statement on each replica. */
const maxSharedSize = 100;
/** Beyond these, reading a relation first is given up, and each record's relation is checked instead. */
const leadingLimits = { ranges: 200, records: 5_000 };

class CallTooLarge extends Error {}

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
  ): Promise<readonly Planned[]> {
    const { models, budget, indexesOf } = this.#deps;
    const indexes = await indexesOf(model);
    const planned: Planned[] = [];
    for (const original of queries) {
      const leading = leadingRelations(models, model, original.filter);
      const query = leading.length > 0 ? await this.#lead(model, original, leading) : original;
      const plan = planQuery(model, query, { indexes, order });
      // An empty range takes work too.
      if (plan.scans.length > 1) budget.spend(plan.scans.length - 1);
      if (plan.scans.length > 1 && budget.left <= 0) throw new Exhausted();
      planned.push({ query, plan, order });
    }
    return planned;
  }

  /** Reads until no task wants more. Throws `Exhausted`, which leaves each task at the end of a batch. */
  async run(model: Model, tasks: readonly Task[], isRelated = false): Promise<void> {
    const [first] = tasks;
    if (!first) return;
    const report = this.#reportOf(model, first);
    try {
      for (let steps = this.#stepsOf(tasks); steps.length > 0; steps = this.#stepsOf(tasks)) {
        for (const call of splitIntoCalls(steps, this.#rowsPerCall)) {
          if (this.#deps.budget.left <= 0) throw new Exhausted();
          if (!(await this.#read(model, call, { isRelated, report }))) break;
        }
      }
    } catch (error) {
      if (error instanceof Exhausted && report.advice)
        error.advice.add(`Add ${report.advice} to ${model.name}.`);
      throw error;
    }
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

  /** Returns false if the records were too large to hold together. Later calls then ask for fewer. */
  async #read(
    model: Model,
    steps: readonly Step[],
    { isRelated, report }: { isRelated: boolean; report: PlanReport },
  ): Promise<boolean> {
    const { reads, budget, clock } = this.#deps;
    const omitValues = steps.every(({ task }) => task.keyWeight !== undefined);
    const meter = this.#rowsPerCall > minFirstSize ? createMeter() : undefined;
    const requests = steps.map(({ scan, size }) => scan.nextRead(size));
    let batches;
    try {
      batches = await reads.read(requests, { model, isRelated, omitValues, meter });
    } catch (error) {
      if (!(error instanceof CallTooLarge)) throw error;
      this.#rowsPerCall = Math.floor(this.#rowsPerCall / 8);
      return false;
    }
    const results = [];
    for (const [at, { task, scan, size }] of steps.entries()) {
      const batch = batches[at];
      if (!batch) throw new Error('a read has no result');
      const entries = scan.entriesOf(batch);
      const check = (entry: Entry): Examined => examine(model, task, entry);
      // A wide filter can take long on large values. That of an exact scan has only a few conditions.
      const examining = scan.scan.isExact ? entries.map(check) : mapInSlices(clock, entries, check);
      const records = examining instanceof Promise ? await examining : examining;
      const pause = reads.pause();
      if (pause) await pause;
      const count = scan.scan.source.kind === 'keys' ? size : lengthOf(batch);
      budget.spend(count, task.keyWeight);
      report.examined += count;
      results.push({ task, scan, size, batch, records });
    }
    if (results.some(({ records }) => records.some(({ isMatch }) => isMatch === undefined)))
      await this.#decideRelations(model, results);
    for (const { task, scan, size, batch, records } of results) {
      scan.advance(batch, size);
      task.add(scan, records);
      if (batch.bareKeys) task.addKeys?.(batch.bareKeys);
    }
    return true;
  }

  /** Checks one relation at a time, for all records that are still undecided. */
  async #decideRelations(
    model: Model,
    results: readonly { task: Task; records: readonly Examined[] }[],
  ): Promise<void> {
    let open = results.flatMap(({ task, records }) =>
      records
        .filter(({ isMatch }) => isMatch === undefined)
        .map((record) => ({ record, filter: task.query.filter })),
    );
    const joins = new Map<RelatedFilter, Join>();
    for (const related of new Set(
      [...new Set(open.map(({ filter }) => filter))].flatMap(relationsIn),
    )) {
      const join = joinOf(this.#deps.models, model, related);
      const ids = open.flatMap(({ record }) => idsIn(record.row, join.own));
      await this.#checkIds(related, join, ids);
      joins.set(related, join);
      for (const { record, filter } of open)
        record.isMatch = matches(filter, record.row, (one) => {
          const own = joins.get(one)?.own;
          return own && idsIn(record.row, own).some((id) => this.#verdicts.get(one)?.get(id));
        });
      open = open.filter(({ record }) => record.isMatch === undefined);
    }
  }

  async #checkIds(related: RelatedFilter, join: Join, all: readonly string[]): Promise<void> {
    const { target, theirs } = join;
    const verdicts = this.#verdicts.get(related) ?? new Map<string, boolean>();
    this.#verdicts.set(related, verdicts);
    const ids = [...new Set(all)].filter((id) => !verdicts.has(id));
    if (ids.length === 0) return;
    if (ids.length > this.#deps.budget.left) throw new Exhausted();
    // A `@belongsTo` reads all its keys in one query. A `@hasMany` has one for each parent, which ends at a match.
    const isByKey = theirs === idColumn;
    const queries = (isByKey ? [ids] : ids.map((id) => [id])).map((some) => {
      const filter: Filter = { kind: 'and', filters: [withIds(theirs, some), related.filter] };
      return { filter, order: [] };
    });
    const found = new Set<string>();
    const tasks = (await this.plan(target, queries, 'ignored')).map((planned, at): Task => {
      const parent = isByKey ? undefined : ids[at];
      const task = forEachMatch(planned, (row) => found.add(parent ?? row.id));
      if (parent === undefined) return { ...task, firstSize: maxBatchSize };
      const firstSize = planned.plan.scans.every(({ isExact }) => isExact) ? 1 : minFirstSize;
      return { ...task, firstSize, next: () => (found.has(parent) ? [] : task.next()) };
    });
    await this.run(target, tasks, true);
    for (const id of ids) verdicts.set(id, found.has(id));
  }

  /** Replaces relations with the IDs that satisfy them, unless there are too many. */
  async #lead(
    model: Model,
    query: Planned['query'],
    leading: readonly RelatedFilter[],
  ): Promise<Planned['query']> {
    const replacements = new Map<Filter, Filter>();
    for (const related of leading) {
      const { target, own, theirs } = joinOf(this.#deps.models, model, related);
      const maxIds = own === idColumn ? leadingLimits.records : leadingLimits.ranges;
      const maxRecords = Math.min(leadingLimits.records, this.#deps.budget.left / 4);
      const [planned] = await this.plan(target, [{ filter: related.filter, order: [] }], 'ignored');
      if (!planned) return query;
      const ids = new Set<string>();
      const task = forEachMatch(planned, (row) => {
        for (const id of idsIn(row, theirs)) ids.add(id);
      });
      const isTooWide = (): boolean => ids.size > maxIds || countOf(task.scans) >= maxRecords;
      const firstSize = Math.ceil(Math.min(maxFirstSize, maxRecords));
      const next = () => (isTooWide() ? [] : task.next());
      await this.run(target, [{ ...task, firstSize, next }], true);
      if (task.next().length > 0 || ids.size > maxIds) return query;
      replacements.set(related, withIds(own, [...ids]));
    }
    return { ...query, filter: replaceRelations(query.filter, replacements) };
  }

  /** The queries that run together differ only in their parent, so they share a report. */
  #reportOf(model: Model, { query, plan, order }: Planned): PlanReport {
    const names = plan.scans.flatMap(({ source }) => (source.kind === 'index' ? source.index : []));
    const index = [...new Set(names)].join(', ') || undefined;
    const isCovered =
      plan.ordering === orderings.complete && plan.scans.every((one) => one.isExact);
    const isFullScan = plan.narrowing === 0 && (order === 'ignored' || !isCovered);
    const id = `${model.name} ${index} ${isFullScan}`;
    const known = this.#reports.get(id);
    if (known) return known;
    const advice = isCovered ? undefined : adviseIndex(model, query, order);
    const report = { model: model.name, index, isFullScan, examined: 0, ...(advice && { advice }) };
    this.#reports.set(id, report);
    this.#deps.report(report);
    return report;
  }
}

/** Returns a task that reads all its scans to their end. A record that two of them list is passed twice. */
export function forEachMatch(
  planned: Planned,
  use: (row: Row) => unknown,
): Task & { scans: readonly OpenScan[] } {
  const scans = planned.plan.scans.map((scan) => new OpenScan(scan));
  return {
    ...planned,
    scans,
    next: () => scans.filter(({ isDone }) => !isDone),
    add(_scan, records) {
      for (const { row, isMatch } of records) if (isMatch) use(row);
    },
  };
}

export function countOf(scans: readonly OpenScan[]): number {
  return scans.reduce((sum, { count }) => sum + count, 0);
}

const undecided = (): undefined => undefined;

function examine({ shape }: Model, { keyWeight, query }: Task, entry: Entry): Examined {
  if (keyWeight !== undefined) return { entry, row: { id: entry.key, values: {} }, isMatch: true };
  const row = toRow(shape, entry);
  return { entry, row, isMatch: matches(query.filter, row, undecided) };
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

function createMeter(): { add(bytes: number): void } {
  let total = 0;
  return {
    add(bytes) {
      total += bytes;
      if (total > bytesPerCall) throw new CallTooLarge();
    },
  };
}
