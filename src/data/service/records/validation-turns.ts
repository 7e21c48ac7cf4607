import type { RecordShape } from '../../models/model.ts';
import { hasChecks } from '../../models/validation/field-checker.ts';
import { compilePattern, isCompiled } from '../../models/validation/pattern.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { memoize } from '../../../base/runtime/memoize.ts';
import { inSlice, mapInSlices } from '../../../base/runtime/time-slices.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';

/**
 * Validates one write in the event loop's shared time slice. Compiling or matching a pattern can take tens of
 * milliseconds, so a large batch would otherwise block the loop for seconds. Returns a promise only if it has to wait.
 */
export function inTurn<Result>(
  clock: Clock,
  { model }: Keyspace,
  validate: () => Result,
): Result | Promise<Result> {
  if (!model || !hasChecks(model)) return validate();
  const patterns = patternsOf(model);
  const compiling = patterns.every(isCompiled) || mapInSlices(clock, patterns, compilePattern);
  return compiling instanceof Promise
    ? compiling.then(() => inSlice(clock, validate))
    : inSlice(clock, validate);
}

const patternsOf = memoize(({ fields, objects }: RecordShape): readonly string[] =>
  [fields, ...Object.values(objects)].flat().flatMap(({ check }) => check?.pattern ?? []),
);
