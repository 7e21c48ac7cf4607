import type { Cell } from '../../../replication/causality/cell.ts';
import type { PlacedKey } from '../../../replication/coordinator/plan.ts';
import type { Receipt } from '../../../replication/coordinator/receipt.ts';
import { StoreError } from '../../../base/errors.ts';
import type { Draft, Operation } from '../../../replication/paxos/proposer.ts';
import type { Evaluation } from '../../../replication/transactions/operations.ts';
import type { WriteGuard, WriteOrder } from '../store.ts';

/** One key of a transaction. */
export interface Participant {
  readonly key: PlacedKey;
  /**
   * Evaluated against the key's committed state. Its draft, if any, is written when the transaction commits. If it
   * throws a `StoreError`, the transaction aborts with that error.
   */
  readonly operation: Pick<Operation<Evaluation>, 'decide'>;
  /** True if the operation can be evaluated early, on an unlocked key, to find out that its check fails. */
  readonly hasCheck?: boolean | undefined;
  /**
   * Returns the keys that the transaction's dependents will probably lock if `draft` is written over `state`. Their
   * Paxos prepares then run while this key stores its intent. A wrong guess costs only time.
   */
  readonly nextKeys?: ((state: Cell, draft: Draft) => readonly PlacedKey[]) | undefined;
  /** Refreshed when the operation is rejected, as for a single write. */
  readonly guard?: Pick<WriteGuard, 'refresh'> | undefined;
  readonly order?: WriteOrder | undefined;
}

/** The result of evaluating a participant. The key is locked if `result.applied` is true. */
export interface LockedKey {
  readonly participant: Participant;
  readonly result: Evaluation;
  /** The key's committed state. */
  readonly before: Cell;
  /** The key's state if the transaction commits. */
  readonly after: Cell;
  readonly receipt: Receipt;
}

/** Repeats a rejected evaluation for as long as the guard, if any, finds new inputs. */
export async function untilGuardDecides<T>(
  guard: Participant['guard'],
  evaluate: () => Promise<T>,
): Promise<T> {
  for (;;) {
    try {
      return await evaluate();
    } catch (error) {
      if (!mayChangeWithLookups(error) || !(await guard?.refresh())) throw error;
    }
  }
}

/** Returns whether a guard that lacked an input could have caused the error. */
export function mayChangeWithLookups(error: unknown): boolean {
  return error instanceof StoreError && ['FORBIDDEN', 'CONFLICT', 'NOT_FOUND'].includes(error.code);
}
