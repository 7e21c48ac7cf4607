import { valueBytes } from '../../replication/coordinator/range/page-fill.ts';
import type { Model, ModelIndex } from '../../data/models/model.ts';
import { idColumn, operandLengthOf } from '../../data/queries/conditions.ts';
import {
  idsIn,
  joinOf,
  leadingRelations,
  relationsIn,
  replaceRelations,
  withIds,
  type Join,
} from '../../data/queries/joins.ts';
import { matches, matchingSteps } from '../../data/queries/matches.ts';
import { memberBytes } from '../../data/queries/page-collector.ts';
import { maxScans, planQuery } from '../../data/queries/plan.ts';
import type { Filter, RelatedFilter } from '../../data/queries/query.ts';
import { planWithRules } from '../../data/queries/rule-plan.ts';
import type { Workspace } from '../../security/quotas/gateway-budget.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { finishInSlices, mapInSlices } from '../../base/runtime/time-slices.ts';
import { maxBatchSize } from '../../data/service/request/validation.ts';
import type { Entry, ReadableRecords } from '../../data/service/store.ts';
import { HeldMemory, type ScanBudget } from './budget.ts';
import type { Contender } from './contenders.ts';
import { meterOf, type Batch, type QueryReads } from './reads.ts';
import type { OpenScan } from './scan.ts';
import {
  isExhausted,
  isStop,
  mapUntilStop,
  outOfMemory,
  outOfRecords,
  type Exhausted,
  type Stop,
} from './stops.ts';
import type { OwnerDetour } from './owner-detour.ts';
import {
  avoidableIndex,
  ownerlessIndexes,
  type PlanReport,
  type PlanReports,
} from './plan-reports.ts';
import { ScanWatch, type Restarts } from '../../data/service/read/watch/scan-watch.ts';
import {
  canMove,
  countOf,
  examine,
  forEachMatch,
  type Examined,
  type Planned,
  type Task,
  type Undecided,
} from './task.ts';
import { catchUp } from './catch-up.ts';
import { allSearchTermsOf } from '../../data/queries/search-terms.ts';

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
  readonly digestOf: ((entry: Entry) => number) | undefined;
  readonly maxPageSize: number;
  readonly reports: PlanReports;
  /** The outcomes of the field's earlier attempts. */
  readonly retries: {
    readonly restarts: Restarts;
    readonly detour: OwnerDetour;
    /** If true, plans take all the ranges that they can use, even if these count toward the limit. */
    readonly expandsFully: boolean;
    allows(model: Model, index: string): boolean;
  };
  /** Set if the field is a search, which is run in several ways. */
  readonly contender?: Contender | undefined;
}

interface Step {
  readonly task: Task;
  readonly scan: OpenScan;
  readonly size: number;
}

interface StepResult extends Step {
  readonly batch: Batch;
  readonly isWhole: boolean | undefined;
  readonly records: readonly Examined[];
}

/** The rows that one store call asks for, and the part of the field's memory that they may take. */
const [rowsPerCall, memoryPerCall] = [5_000, 1 / 2];
/** The approximate memory of a scan. One with a long operand counts as several. */
const scanBytes = 600;
const [minFirstSize, maxFirstSize] = [10, 250];
/** The first size of scans that are read together. Pages of this size share a statement on each replica. */
const maxSharedSize = 100;
/** Beyond these, reading a relation first is given up, and each record's relation is checked instead. */
const leadingLimits = { ranges: 200, records: 5_000 };

interface ReadScope {
  readonly isRelated: boolean;
  readonly report: PlanReport;
  readonly watch: ScanWatch | undefined;
}

/** Runs the tasks of one field, and the queries that their relations need. */
export class Execution {
  /** The digest of the related records that have satisfied a condition. */
  relatedDigest = 0;
  readonly #deps: ExecutionDeps;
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
    wordRank = this.#deps.contender?.rankFor(queries),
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
    const weight =
      1 + Math.floor((queries[0] ? operandLengthOf(queries[0].filter) : 0) / scanBytes);
    const share = Math.min(budget.spareRanges, memory.maxBytes / scanBytes / 4) / queries.length;
    const maxRanges = this.#deps.retries.expandsFully
      ? maxScans
      : Math.min(maxScans, 1 + Math.floor(share / weight));
    return mapUntilStop(clock, led, (query): Planned | Stop => {
      const options = { indexes, order, maxRanges, wordRank };
      const own = { query, plan: planQuery(model, query, options), isRepeated: led.length > 1 };
      const ruled = implied && planWithRules(model, own, implied, options);
      if (ruled) implied.countUse();
      const { plan } = ruled ?? own;
      if (plan.scans.length > 1) {
        budget.spendRanges(plan.scans.length - 1);
        if (budget.left <= 0) return outOfRecords;
        if (!memory.resize(weight * scanBytes * plan.scans.length)) return outOfMemory;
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

  /**
   * Reads until no task wants more, or until a stop, which leaves each task at the end of a batch. It then adds the
   * records that have moved past the scans.
   */
  async run(model: Model, tasks: readonly Task[], isRelated = false): Promise<Stop | undefined> {
    const { reports, retries } = this.#deps;
    const [first] = tasks;
    if (!first) return undefined;
    const report = reports.of(model, first);
    const watched = tasks.filter(canMove);
    const hasCrossings = watched.some(({ plan }) => plan.hasCrossings);
    const watch =
      watched.length > 0 ? new ScanWatch(retries.restarts, { hasCrossings }) : undefined;
    const stop = await this.#scan(model, tasks, { isRelated, report, watch });
    if (stop && !isExhausted(stop)) return stop;
    if (stop && retries.detour.state === 'trying') return { ...stop, leavesHoles: true };
    const detour = stop && (await this.#detourFor(model, tasks));
    if (watch && (!stop || first.addLate)) {
      const decide = (results: readonly Undecided[]) => this.#decideRelations(model, results);
      const failure = await catchUp(this.#deps, {
        model,
        tasks: watched,
        isRelated,
        watch,
        decide,
      });
      if (failure)
        return isExhausted(failure) ? { ...failure, ...detour, leavesHoles: true } : failure;
    }
    return stop && this.#withRemedies(model, first, { ...detour, ...stop });
  }

  async #detourFor(model: Model, tasks: readonly Task[]): Promise<Pick<Exhausted, 'ownerless'>> {
    const { budget, retries, indexesOf } = this.#deps;
    if (!budget.isOutOfRows || retries.detour.state === 'taken') return {};
    const ownerless = ownerlessIndexes(model, tasks, await indexesOf(model));
    return ownerless ? { ownerless } : {};
  }

  async #withRemedies(model: Model, first: Planned, stop: Exhausted): Promise<Exhausted> {
    const report = this.#deps.reports.of(model, first);
    const indexes = await this.#deps.indexesOf(model);
    const index = avoidableIndex(model, first, indexes);
    const { scans } = planQuery(model, first.query, { indexes, order: first.order });
    return {
      ...(index !== undefined && { avoidable: { model: model.name, index } }),
      lacksRanges: scans.length > first.plan.scans.length,
      ...stop,
      ...(report.advice && { missingIndex: { model: model.name, directive: report.advice } }),
    };
  }

  async #scan(model: Model, tasks: readonly Task[], scope: ReadScope): Promise<Stop | undefined> {
    const { budget, retries, indexesOf } = this.#deps;
    const { detour } = retries;
    for (let steps = this.#stepsOf(tasks); steps.length > 0; steps = this.#stepsOf(tasks)) {
      for (const call of splitIntoCalls(steps, this.#rowsPerCall)) {
        if (this.#deps.contender) await this.#deps.contender.takeTurn(call);
        if (budget.left <= 0) return outOfRecords;
        const isCrowded = call.some(({ scan }) => scan.stoppedAt !== undefined);
        if (detour.state === 'trying' && isCrowded) return outOfRecords;
        if (isCrowded && detour.mayTry(budget)) {
          const ownerless = ownerlessIndexes(model, tasks, await indexesOf(model));
          if (ownerless) return { stop: 'crowded', ownerless };
        }
        const outcome = await this.#read(model, call, scope);
        if (outcome === 'tooLarge') break;
        if (outcome) return outcome;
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
    const held = new HeldMemory(memory, maxBytes);
    try {
      const results = await this.#examine(model, steps, { ...scope, hold: held.hold });
      if (!isStop(results)) return await this.#deliver(model, results);
      if (results.stop !== 'memory' || rows <= 1) return results;
      this.#rowsPerCall = Math.ceil(rows / 4);
      return 'tooLarge';
    } finally {
      held.release();
    }
  }

  /** Reads and examines one batch for each step. It changes no task, so the steps can be read again. */
  async #examine(
    model: Model,
    steps: readonly Step[],
    { isRelated, report, watch, hold }: ReadScope & { hold: (bytes: number) => boolean },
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
      watch,
    });
    if (isStop(batches)) return batches;
    const results: StepResult[] = [];
    for (const [at, step] of steps.entries()) {
      const batch = batches[at];
      if (!batch) throw new Error('a read has no result');
      const isWhole = step.task.isWholeResult?.(step.scan, batch);
      const examining = mapUntilStop(
        clock,
        isWhole ? [] : step.scan.entriesOf(batch),
        (entry): Examined | Stop => {
          const record = examine(model, step.task, entry);
          return hold(record.bytes - 2 * valueBytes(entry.cell)) ? record : outOfMemory;
        },
      );
      const records = examining instanceof Promise ? await examining : examining;
      if (isStop(records)) return records;
      const pause = reads.pause();
      if (pause) await pause;
      results.push({ ...step, batch, records, isWhole });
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
    const deliveries: (() => Stop | undefined)[] = [];
    for (const { task, scan, size, batch, records, isWhole } of results) {
      for (const record of records) if (record.isMatch) deliveries.push(() => task.add(record));
      deliveries.push(() => {
        scan.advance(batch, size);
        return isWhole ? task.takeWhole?.(scan, batch) : task.endBatch?.(scan, records.at(-1));
      });
    }
    const delivering = mapUntilStop(this.#deps.clock, deliveries, (deliver) => deliver());
    const outcome = delivering instanceof Promise ? await delivering : delivering;
    return isStop(outcome) ? outcome : undefined;
  }

  /** Finishes the conditions on long values. Then checks one relation at a time, for all undecided records. */
  async #decideRelations(model: Model, results: readonly Undecided[]): Promise<Stop | undefined> {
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
      const task = forEachMatch(planned, (row, entry): undefined => {
        if (found.has(parent ?? row.id)) return;
        found.add(parent ?? row.id);
        this.relatedDigest += this.#deps.digestOf?.(entry) ?? 0;
      });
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
    let digest = 0;
    for (const related of leading) {
      const { target, own, theirs } = joinOf(this.#deps.models, model, related);
      const maxIds = own === idColumn ? leadingLimits.records : leadingLimits.ranges;
      const maxRecords = Math.min(leadingLimits.records, this.#deps.budget.left / 4);
      const { filter } = related;
      const usesWords = allSearchTermsOf(target, filter).every(({ index }) =>
        this.#deps.retries.allows(target, index),
      );
      const plans = await this.plan(
        target,
        [{ filter, order: [] }],
        'ignored',
        usesWords ? 0 : undefined,
      );
      if (isStop(plans)) return plans;
      const [planned] = plans;
      if (!planned) return query;
      const ids = new Set<string>();
      const task = forEachMatch(planned, (row, entry): undefined => {
        const { size } = ids;
        for (const id of idsIn(row, theirs)) ids.add(id);
        if (ids.size > size) digest += this.#deps.digestOf?.(entry) ?? 0;
      });
      const isTooWide = (): boolean => ids.size > maxIds || countOf(task.scans) >= maxRecords;
      const firstSize = Math.ceil(Math.min(maxFirstSize, maxRecords));
      const next = () => (isTooWide() ? [] : task.next());
      const stop = await this.run(target, [{ ...task, firstSize, next }], true);
      if (stop) return stop;
      this.#deps.budget.refund(countOf(task.scans));
      if (task.next().length > 0 || ids.size > maxIds) return query;
      replacements.set(related, withIds(own, [...ids]));
    }
    this.relatedDigest += digest;
    return { ...query, filter: replaceRelations(query.filter, replacements) };
  }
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
