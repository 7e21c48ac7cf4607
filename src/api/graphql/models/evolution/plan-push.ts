import type { CompiledSchema } from '../../../../data/models/model.ts';
import { findApiBreaks, findRefusedInputs, findShownDefaults } from './breaking-changes.ts';
import { planDataChecks } from './data-checks.ts';
import type { PushPlan } from './push-plan.ts';
import { findImpossibleChanges } from './setting-changes.ts';
import { planSteps } from './steps.ts';

/** Compares two schemas. It reads no data: the caller runs the checks and applies the steps. */
export function planPush(before: CompiledSchema | undefined, after: CompiledSchema): PushPlan {
  const previous = new Map(before?.models.map((model) => [model.name, model]));
  return {
    steps: planSteps(previous, after.models),
    breakingChanges: [
      ...(before ? [...findApiBreaks(before, after), ...findShownDefaults(before, after)] : []),
      ...after.models.flatMap(({ name, shape }) =>
        findRefusedInputs(previous.get(name)?.shape ?? shape, shape),
      ),
    ],
    impossibleChanges: after.models.flatMap((model) => {
      const old = previous.get(model.name);
      return old ? findImpossibleChanges(old, model) : [];
    }),
    dataChecks: planDataChecks(previous, after.models),
  };
}
