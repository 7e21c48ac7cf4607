import type { CompiledSchema, Model } from '../../data/models/model.ts';
import {
  fieldKey,
  fieldsReadByRules,
  modelsWithTestedDefaults,
} from '../../data/models/rule-fields.ts';

/** The rules that an earlier release stored keep their results until a push changes some rule. */
function unchangedOlderModels(models: readonly Model[], before: readonly Model[]): Set<string> {
  const rulesOf = (all: readonly Model[]) =>
    JSON.stringify(all.flatMap(({ rules, shape }) => [...rules, ...(shape.fieldRules ?? [])]));
  if (rulesOf(models) !== rulesOf(before)) return new Set();
  const older = before.flatMap(({ name, shape }) => (shape.showsDefaults ? [] : name));
  return new Set([...modelsWithTestedDefaults(before)].filter((name) => older.includes(name)));
}

/** Sets `queriedDefaults` and `showsDefaults`. It needs all models, because a rule can read another model's fields. */
export function withQueriedDefaults(
  models: readonly Model[],
  previous?: CompiledSchema,
): readonly Model[] {
  const readByRules = fieldsReadByRules(models);
  const tested = modelsWithTestedDefaults(models);
  const older = unchangedOlderModels(models, previous?.models ?? []);
  return models.map((given) => {
    const model: Model =
      tested.has(given.name) && !older.has(given.name)
        ? { ...given, shape: { ...given.shape, showsDefaults: true } }
        : given;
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
