import { OperationTypeNode, type FieldNode, type GraphQLResolveInfo } from 'graphql';
import { badInput, StoreError } from '../../../base/errors.ts';
import { memoize } from '../../../base/runtime/memoize.ts';
import { tenantNameOf } from '../../../security/tenancy/principal.ts';
import { measureItem } from '../documents/document-metrics.ts';
import { assumedPageLength, type Sizing } from '../documents/field-sizes.ts';
import type { RequestContext } from '../request-context.ts';

export interface CostOptions {
  readonly sizing: Sizing;
  readonly maxCost: number;
}

/** One `@hasMany` field of a document. */
export interface PagedField {
  readonly info: GraphQLResolveInfo;
  /** 0 if the field reads no page. */
  readonly itemCost: number;
  parents: number;
  charged: number;
}

/** What the events of one subscription share: the most that one was charged, and whether one has left a debt. */
const eventsOf = memoize((_: RequestContext['progress']) => ({ paid: 0, mayOwe: false }));

/** By `variableValues`: a new object for each operation and each event. */
export const runningCosts = new WeakMap<object, RunningCost>();

/** The cost that stored data adds to one operation, or to one event of a subscription, beyond that of its document. */
export class RunningCost {
  readonly #context: RequestContext;
  readonly #options: CostOptions;
  readonly #fields = new Map<readonly FieldNode[], PagedField>();
  readonly #waiting: { readonly records: number; readonly start: () => void }[] = [];
  #ofLists = 0;
  #ofPages = 0;
  #chargedForEvent = 0;
  #recordsInFlight = 0;
  #refusal: StoreError | undefined;

  constructor(context: RequestContext, options: CostOptions) {
    this.#context = context;
    this.#options = options;
  }

  /** Charges items of `groups` or of a `@belongsTo` list, which have `maxCost` to themselves. Throws beyond that. */
  chargeList(info: GraphQLResolveInfo, count: number): void {
    const { sizing, maxCost } = this.#options;
    const cost = count * measureItem(info, sizing);
    this.#ofLists += cost;
    const value = Math.ceil(this.#ofLists);
    const [problem, advice] = hasArgument(info, 'by')
      ? ['has too many groups', 'narrow the filter']
      : ['refers to too many records', 'page through a @hasMany relation'];
    if (this.#ofLists > maxCost)
      throw badInput(
        `Field "${nameOf(info)}" ${problem}: the lists in this operation cost ${value} (limit ${maxCost}). Request fewer items or fields, or ${advice}.`,
        'query',
        { limit: maxCost, value },
      );
    this.#context.admission.chargeCall(this.#context.principal, cost);
  }

  /** Charges the records that a batch's `where` selects, like those in `ids`. Throws if the operation cannot afford them. */
  chargeMatches(info: GraphQLResolveInfo, count: number): void {
    const { admission, principal } = this.#context;
    const cost = Math.max(0, count - 1) * measureItem(info, this.#options.sizing);
    if (cost === 0) return;
    this.#ofPages += cost;
    const refusal = this.#checkLimits(
      `Field "${nameOf(info)}" matches too many records, and wrote nothing. Narrow its filter, or select less.`,
    );
    if (refusal) throw refusal;
    admission.chargeCall(principal, cost);
    this.#countCost(cost);
  }

  #countCost(cost: number): void {
    const { metrics, principal } = this.#context;
    const tenant = metrics.tenantLabels.labelFor(tenantNameOf(principal.tenant));
    metrics.tenantCost.inc({ tenant }, cost);
  }

  addParents(info: GraphQLResolveInfo, count: number): PagedField {
    let field = this.#fields.get(info.fieldNodes);
    field ??= { info, itemCost: measureItem(info, this.#options.sizing), parents: 0, charged: 0 };
    this.#fields.set(info.fieldNodes, field);
    field.parents += count;
    return field;
  }

  /**
   * Runs a read that can return this many records. The reads in flight can return `maxCost` records together, so an
   * operation reads at most that many beyond its limit. Rejects without reading once the limit is exceeded.
   */
  async read<T>(records: number, read: () => Promise<T>): Promise<T> {
    if (this.#waiting.length === 0 && this.#fits(records)) this.#recordsInFlight += records;
    else await new Promise<void>((start) => this.#waiting.push({ records, start }));
    try {
      if (this.#refusal) throw this.#refusal;
      this.#checkDebt();
      return await read();
    } finally {
      this.#recordsInFlight -= records;
      for (let [next] = this.#waiting; next && this.#fits(next.records); [next] = this.#waiting) {
        this.#recordsInFlight += next.records;
        this.#waiting.shift()?.start();
      }
    }
  }

  /** Charges records of a `@hasMany`. Throws if the operation then costs more than a document may. */
  chargePages(field: PagedField, count: number): void {
    const { admission, principal, progress } = this.#context;
    const { operation } = field.info.operation;
    const cost = count * field.itemCost;
    field.charged += cost;
    this.#ofPages += cost;
    this.#refusal ??= cost > 0 ? this.#checkLimits() : undefined;
    const due = operation === OperationTypeNode.SUBSCRIPTION ? this.#dueForEvent() : cost;
    if (due > 0) {
      admission.chargeScan(principal, due);
      this.#countCost(due);
    }
    if (!this.#refusal) return;
    if (operation === OperationTypeNode.QUERY) progress.refusal = this.#refusal;
    throw this.#refusal;
  }

  /** A subscriber does not choose the rate of its events, so it pays once for the largest, and for each refused one. */
  #dueForEvent(): number {
    const events = eventsOf(this.#context.progress);
    const due = Math.max(0, this.#ofPages - (this.#refusal ? this.#chargedForEvent : events.paid));
    this.#chargedForEvent += due;
    if (this.#refusal) events.mayOwe = true;
    else events.paid += due;
    return due;
  }

  /** Throws LIMIT_EXCEEDED until a refused event is paid off. Events are not admitted, so nothing else would slow them. */
  #checkDebt(): void {
    const { admission, principal, progress } = this.#context;
    const events = eventsOf(progress);
    if (events.mayOwe) admission.chargeCall(principal, 1);
    events.mayOwe = false;
  }

  #fits(records: number): boolean {
    return this.#recordsInFlight === 0 || this.#recordsInFlight + records <= this.#options.maxCost;
  }

  #checkLimits(ownAdvice?: string): StoreError | undefined {
    const { admission, principal, progress } = this.#context;
    const { maxCost } = this.#options;
    // Pages below the further items of a list may use what the lists have left.
    const unused = this.#ofLists > 0 ? Math.max(0, maxCost - this.#ofLists) : 0;
    // Tenths do not add up exactly.
    const cost = Math.round(10 * (progress.cost + this.#ofPages - unused)) / 10;
    const value = Math.ceil(cost);
    const error =
      cost > maxCost
        ? badInput(`Document cost is too high: at least ${value} (limit ${maxCost}).`, 'query', {
            limit: maxCost,
            value,
          })
        : admission.checkOperationCost(principal, cost);
    if (!error) return undefined;
    const { limit = maxCost } = error.details;
    const advice = ownAdvice ?? this.#advise(cost - Number(limit));
    return new StoreError(error.code, `${error.message} ${advice}`, error.details);
  }

  /** Names the most expensive field, and the page size at which it would fit even if all its pages were full. */
  #advise(excess: number): string {
    const { info, itemCost, parents, charged } = [...this.#fields.values()].reduce((a, b) =>
      b.charged > a.charged ? b : a,
    );
    const size = assumedPageLength + Math.floor(Math.max(0, charged - excess) / parents / itemCost);
    const argument = hasArgument(info, 'last') ? 'last' : 'first';
    const namesakes = [...this.#fields.values()].filter((one) => nameOf(one.info) === nameOf(info));
    const start = namesakes.length > 1 && info.fieldNodes[0]?.loc?.startToken;
    const place = start ? ` at line ${start.line}, column ${start.column}` : '';
    return `Field "${nameOf(info)}"${place} has too many records. Give it "${argument}: ${size}" or less, or request fewer items of the lists around it.`;
  }
}

const nameOf = (info: GraphQLResolveInfo): string => `${info.parentType.name}.${info.fieldName}`;

function hasArgument({ fieldNodes }: GraphQLResolveInfo, argument: string): boolean {
  return fieldNodes[0]?.arguments?.some(({ name }) => name.value === argument) ?? false;
}
