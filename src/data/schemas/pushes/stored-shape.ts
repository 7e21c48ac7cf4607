/** Decides which defaults a keyspace's indexes and rules must supply. See docs/internals/indexes.md. */
import type { Model, RecordShape } from '../../models/model.ts';
import { fieldKey, fieldsReadByRules } from '../../models/rule-fields.ts';
import { mustBeStored } from '../../models/validation/misfit.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';

/**
 * Returns a model's shape as its keyspace stores it. A field stays in `queriedDefaults` only if every record is known to
 * have it. Its indexes and rules then work as in earlier releases, and need no rebuild and no gateway level.
 */
export function shapeToStore(shape: RecordShape, existing: Keyspace | undefined): RecordShape {
  if (!existing) return shape;
  const { queriedDefaults: queried = [], ...others } = shape;
  const { queriedDefaults: before = [], fields = [], impliesDefaults } = existing.model ?? {};
  const stored = queried.filter(
    (name) =>
      before.includes(name) || fields.some((field) => field.name === name && mustBeStored(field)),
  );
  if (stored.length === queried.length && !impliesDefaults) return shape;
  return {
    ...others,
    ...(stored.length > 0 && { queriedDefaults: stored }),
    impliesDefaults: true,
  };
}

/** Sets `impliesDefaults` in each existing model with an embedded default that rules are about to start reading. */
export function markEmbeddedDefaults(
  models: readonly Model[],
  keyspaces: readonly Keyspace[],
): readonly Model[] {
  if (models.every((model) => embeddedDefaultsOf(model).length === 0)) return models;
  const stored = keyspaces.flatMap(({ model, rules = [] }) =>
    model ? { name: model.name, shape: model, rules } : [],
  );
  const [before, after] = [fieldsReadByRules(stored), fieldsReadByRules(models)];
  return models.map((model) =>
    keyspaces.some(({ name }) => name === model.name) &&
    embeddedDefaultsOf(model).some((key) => after.has(key) && !before.has(key))
      ? { ...model, shape: { ...model.shape, impliesDefaults: true } }
      : model,
  );
}

function embeddedDefaultsOf({ name, shape }: Model): readonly string[] {
  return Object.entries(shape.objects).flatMap(([type, fields]) =>
    fields.flatMap((one) => (one.defaultValue === undefined ? [] : fieldKey(name, type, one.name))),
  );
}
