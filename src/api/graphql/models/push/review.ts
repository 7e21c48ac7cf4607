import type { CompiledSchema } from '../../../../data/models/model.ts';
import type { SchemaReview } from '../../../../data/schemas/pushes/push-api.ts';
import type { RecordCheck } from '../../../../data/service/records/stored-data.ts';
import { findMissingPath } from '../evolution/data-checks.ts';
import { planPush } from '../evolution/plan-push.ts';
import type { DataCheck, PushStep } from '../evolution/push-plan.ts';
import { findStoredMisfit } from './stored-misfit.ts';
import { describeRemoval, findRemovals } from '../../../compiler/removed-names.ts';
import { findRenameChanges } from '../../../compiler/rename-changes.ts';

type Line = Pick<PushStep, 'description' | 'details'>;

/** The plan's impossible changes are not passed on, because the push compares those settings with the keyspaces. */
export function reviewSchema(
  previous: CompiledSchema | undefined,
  next: CompiledSchema,
): SchemaReview {
  const { steps, breakingChanges, dataChecks } = planPush(previous, next);
  const renames = findRenameChanges(previous?.models ?? [], next.models);
  const removals = previous ? findRemovals(previous, next.models) : [];
  const notes = removals.map((one) => ({ model: one.keyspace, description: describeRemoval(one) }));
  return {
    breakingChanges: [...breakingChanges, ...renames.breaks],
    stepsFor: (name) =>
      [...renames.steps, ...steps, ...notes]
        .filter(({ model }) => model === name)
        .flatMap((step: Line) => (step.details?.length ? step.details : step.description)),
    recordCheckFor(model, isUnchecked) {
      const planned = dataChecks.find((check) => check.model === model.name);
      if (planned) return toRecordCheck(planned);
      const restores = removals.some(
        ({ kind, keyspace }) => kind === 'restored' && keyspace === model.name,
      );
      return isUnchecked || restores
        ? toRecordCheck({ shape: model.shape, storedPaths: [] })
        : undefined;
    },
  };
}

function toRecordCheck(check: Pick<DataCheck, 'shape' | 'storedPaths'>): RecordCheck {
  return (value) => {
    const misfit = findStoredMisfit(check.shape, JSON.parse(value));
    if (misfit) return misfit;
    const missing = findMissingPath(check, value);
    if (!missing) return undefined;
    const { field, reason, hint } = missing;
    return { message: `field "${field}" is not stored. ${reason}`, hint };
  };
}
