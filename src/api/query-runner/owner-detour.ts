import type { ScanBudget } from './budget.ts';
import type { IndexName } from './stops.ts';

/** About as many rows as the store passes before it stops among hidden ones. */
const maxTrialRecords = 5_000;

/**
 * Moves a USER's field from indexes that list everyone's records to the one that the rules choose. That can be the wider
 * one, so the field first tries it briefly, and commits to it only once its own plan has run out of rows.
 */
export class OwnerDetour {
  state: 'untried' | 'trying' | 'tried' | 'taken' = 'untried';
  avoided: readonly IndexName[] = [];
  /** The records that the trial may still examine. */
  left = 0;

  /** A trial that could not be refunded might make the field fail. Its last read can go beyond its records. */
  mayTry({ refundable, spent, left }: ScanBudget): boolean {
    return this.state === 'untried' && refundable >= 2 * spent + left;
  }

  startTrial(avoided: readonly IndexName[], { spent, left }: ScanBudget): void {
    this.state = 'trying';
    this.avoided = avoided;
    this.left = Math.min(maxTrialRecords, (spent + left) / 4);
  }

  endTrial(): void {
    this.state = 'tried';
    this.avoided = [];
  }

  take(avoided: readonly IndexName[], budget: ScanBudget): void {
    budget.refundExcessRows();
    this.state = 'taken';
    this.avoided = avoided;
  }
}
