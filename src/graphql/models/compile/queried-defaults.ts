import type { Model } from '../../../models/model.ts';
import { neededFields } from '../evolution/data-checks.ts';
import { fieldsReadByRules } from '../../../models/rule-fields.ts';

/** Sets `queriedDefaults` in each shape. It needs all models, because a rule can read another model's fields. */
export function withQueriedDefaults(models: readonly Model[]): readonly Model[] {
  const readByRules = fieldsReadByRules(models);
  return models.map((model) => {
    const own = neededFields(model, readByRules).filter(({ type }) => type === model.name);
    if (own.length === 0) return model;
    const queriedDefaults = [...new Set(own.map(({ field }) => field))];
    return { ...model, shape: { ...model.shape, queriedDefaults } };
  });
}
