import type { ScanBudget } from './budget.ts';
import type { IndexName } from './stops.ts';

/**
 * Moves a USER's field from indexes that list everyone's records to the one that the rules choose. That can be the wider
 * one, so the field returns to its own plan if the trial reaches a limit. Only if that runs out of rows too does it accept a
 * short page from the owner's index.
 */
export class OwnerDetour {
  state: 'untried' | 'trying' | 'tried' | 'taken' = 'untried';
  avoided: readonly IndexName[] = [];

  /** A trial that could not be refunded might make the field fail. */
  mayTry({ refundable, spent, left }: ScanBudget): boolean {
    return this.state === 'untried' && refundable >= 2 * spent + left;
  }

  startTrial(avoided: readonly IndexName[]): void {
    this.state = 'trying';
    this.avoided = avoided;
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
