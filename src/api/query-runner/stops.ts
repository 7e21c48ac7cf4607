/** The reasons why a query stops without a result. Each step returns them, and only `retries.ts` makes one an error. */
import { repeatInSlices, type SliceClock } from '../../base/runtime/time-slices.ts';

export type Stop = Exhausted | IndexUnavailable | Gap | Crowded;

export interface IndexName {
  readonly model: string;
  readonly index: string;
}

/** Ends the reads of a field. It becomes a short page or LIMIT_EXCEEDED. */
export interface Exhausted {
  readonly stop: 'records' | 'memory';
  /** A sentence that names a remedy. */
  readonly advice?: string;
  /** The `@index` directive that would help, and the model to add it to. */
  readonly missingIndex?: { readonly model: string; readonly directive: string };
  /** An index of the plan, without which the query may need fewer records. */
  readonly avoidable?: IndexName | undefined;
  /** Set if hidden rows used up the limit, and the rules would choose an index without these. */
  readonly ownerless?: readonly IndexName[];
  /** True if the plan fixed fewer fields than it could have, to save ranges. */
  readonly lacksRanges?: boolean;
  /** True if even the part that was scanned may lack matches, so that a page cannot end early. */
  readonly leavesHoles?: true;
}

/** An index that cannot be read now. The query starts again without it. */
export interface IndexUnavailable extends IndexName {
  readonly stop: 'index';
}

/** Records may have moved past a scan of this index, and the change logs cannot say which. The query starts again. */
export interface Gap extends IndexName {
  readonly stop: 'gap';
}

/** A scan has passed many hidden rows. The query tries the index that the rules choose without these. */
export interface Crowded {
  readonly stop: 'crowded';
  readonly ownerless: readonly IndexName[];
}

export const outOfRecords: Exhausted = { stop: 'records' };
export const outOfMemory: Exhausted = { stop: 'memory' };

export function isStop(outcome: object | undefined): outcome is Stop {
  return outcome !== undefined && 'stop' in outcome;
}

export function isExhausted(stop: Stop): stop is Exhausted {
  return stop.stop === 'records' || stop.stop === 'memory';
}

export function allowsShortPage(stop: Stop): boolean {
  return isExhausted(stop) && !stop.leavesHoles;
}

/** Like `mapInSlices`, but ends at the first stop, and returns that. */
export function mapUntilStop<Item, Result extends object | undefined>(
  clock: SliceClock,
  items: readonly Item[],
  transform: (item: Item) => Result | Stop,
): Result[] | Stop | Promise<Result[] | Stop> {
  const done: Result[] = [];
  let stop: Stop | undefined;
  const waiting = repeatInSlices(
    clock,
    () => stop !== undefined || done.length === items.length,
    () => {
      const outcome = transform(items[done.length] as Item);
      if (isStop(outcome)) stop = outcome;
      else done.push(outcome);
    },
  );
  return waiting ? waiting.then(() => stop ?? done) : (stop ?? done);
}
