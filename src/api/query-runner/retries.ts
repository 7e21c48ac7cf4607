import { StoreError } from '../../base/errors.ts';
import type { Model } from '../../data/models/model.ts';
import { maxRestarts, type Restarts } from '../../data/service/read/watch/scan-watch.ts';
import { OwnerDetour } from './owner-detour.ts';
import type { Run } from './run.ts';
import { isExhausted, type Exhausted, type IndexName, type Stop } from './stops.ts';

/** Decides how a field continues after a stop. Each case ends, at the latest, with a plan that uses no index. */
export class Retries {
  readonly restarts: Restarts = { count: 0, suspects: [] };
  readonly detour = new OwnerDetour();
  expandsFully = false;
  readonly #unavailable: IndexName[];
  readonly #avoided: IndexName[] = [];
  /** That of the best plan, whose advice is the most useful. */
  #firstExcess: Exhausted | undefined;

  /** The contenders of a search share one list of unavailable indexes. */
  constructor(unavailable: IndexName[] = []) {
    this.#unavailable = unavailable;
  }

  allows({ name }: Model, index: string): boolean {
    const isIt = (one: IndexName): boolean => one.model === name && one.index === index;
    return (
      !this.#unavailable.some(isIt) && !this.#avoided.some(isIt) && !this.detour.avoided.some(isIt)
    );
  }

  /** Prepares the next attempt, or returns the field's error if there is none. */
  after(stop: Stop, run: Run): StoreError | undefined {
    const { budget } = run;
    if (stop.stop === 'crowded') {
      this.detour.startTrial(stop.ownerless);
    } else if (isExhausted(stop) && this.detour.state === 'trying') {
      this.detour.endTrial();
    } else if (isExhausted(stop)) {
      this.#firstExcess ??= stop;
      if (budget.refundable < budget.spent || !this.#changePlan(stop, run))
        return limitError(run, this.#firstExcess, this.#unavailable);
    } else if (stop.stop === 'index' || ++this.restarts.count > maxRestarts) {
      this.#unavailable.push(stop);
    }
    budget.refundAll();
    return undefined;
  }

  /** Returns false if no other plan is worth trying. */
  #changePlan({ ownerless, lacksRanges, avoidable }: Exhausted, { budget }: Run): boolean {
    if (ownerless) this.detour.take(ownerless, budget);
    else if (lacksRanges && !this.expandsFully) this.expandsFully = true;
    else if (avoidable) this.#avoided.push(avoidable);
    else return false;
    return true;
  }
}

/** The message has no counts, because a USER may see it. */
function limitError(
  { deps: { maxScannedRecords }, memory, model: { name } }: Run,
  { stop: resource, advice, missingIndex }: Exhausted,
  unavailable: readonly IndexName[],
): StoreError {
  const limit = resource === 'records' ? maxScannedRecords : memory.maxBytes;
  const excess =
    resource === 'records'
      ? `would examine too many records (limit ${limit} for one operation)`
      : `would hold too much data (limit ${limit} bytes)`;
  const remedies = [
    ...unavailable.map(({ model, index }) => `Index "${index}" of ${model} is not available now.`),
    ...(advice ? [advice] : []),
  ];
  if (remedies.length === 0 && !missingIndex)
    remedies.push(
      'Fewer records must match. Add a condition on an indexed field, or split the query into ranges.',
    );
  const problem = [`The query of ${name} ${excess}.`, ...remedies].join(' ');
  const addition = missingIndex ? ` Add ${missingIndex.directive} to ${missingIndex.model}.` : '';
  return new StoreError('LIMIT_EXCEEDED', problem + addition, {
    ...(missingIndex && { problem, missingIndex }),
    keyspace: name,
    limit,
    retryable: unavailable.length > 0,
  });
}
