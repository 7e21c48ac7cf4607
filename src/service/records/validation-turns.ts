import { hasChecks } from '../../models/validation/field-checker.ts';
import type { Clock } from '../../runtime/clock.ts';
import { inSlice } from '../../runtime/time-slices.ts';
import type { Keyspace } from '../keyspaces/keyspace.ts';

/**
 * Validates one write in the event loop's shared time slice. Its patterns can take tens of milliseconds, so writes that
 * arrive together would otherwise hold the loop for seconds. Returns a promise only if it has to wait.
 */
export function inTurn<Result>(
  clock: Clock,
  { model }: Keyspace,
  validate: () => Result,
): Result | Promise<Result> {
  return model && hasChecks(model) ? inSlice(clock, validate) : validate();
}
