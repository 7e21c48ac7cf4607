import type { Model } from '../../data/models/model.ts';
import { fieldKey, fieldsReadByRules } from '../../data/models/rule-fields.ts';

/** Sets `queriedDefaults` in each shape. It needs all models, because a rule can read another model's fields. */
export function withQueriedDefaults(models: readonly Model[]): readonly Model[] {
  const readByRules = fieldsReadByRules(models);
  return models.map((model) => {
    const fields = model.shape.fields.filter(({ defaultValue }) => defaultValue !== undefined);
    // An index treats a missing list as an empty one.
    const indexed = fields.filter(
      ({ name, defaultValue }) =>
        defaultValue !== '[]' && model.indexes.some((index) => index.fields.includes(name)),
    );
    const read = fields.filter(({ name }) =>
      readByRules.has(fieldKey(model.name, model.name, name)),
    );
    const queriedDefaults = [...new Set([...indexed, ...read].map(({ name }) => name))];
    if (queriedDefaults.length === 0) return model;
    // Any record with a derived ID can lack them, because an upsert stores no defaults.
    if (model.shape.derivedFrom)
      return { ...model, shape: { ...model.shape, impliesDefaults: true } };
    return { ...model, shape: { ...model.shape, queriedDefaults } };
  });
}
