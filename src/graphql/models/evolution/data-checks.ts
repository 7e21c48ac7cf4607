import { namedTypeOf } from '../../../models/field-types.ts';
import type { Field, Model } from '../../../models/model.ts';
import type { DataCheck, StoredPath } from './push-plan.ts';
import { fieldKey, fieldsReadByRules } from '../../../models/rule-fields.ts';
import { compareShapes } from './shape-changes.ts';

/** Returns one check for each existing model whose stored records could be misread after the push. */
export function planDataChecks(
  previous: ReadonlyMap<string, Model>,
  models: readonly Model[],
): readonly DataCheck[] {
  if (previous.size === 0) return [];
  const [readBefore, readAfter] = [
    fieldsReadByRules([...previous.values()]),
    fieldsReadByRules(models),
  ];
  return models.flatMap((model) => {
    const before = previous.get(model.name);
    if (!before) return [];
    const changes = compareShapes(before.shape, model.shape);
    // An earlier push has checked these, and every record that was created since stores its defaults.
    const checked = new Set(
      [...neededFields(before, readBefore), ...requiredFields(before)].map(labelOf),
    );
    const needed = neededFields(model, readAfter).filter((path) => !checked.has(labelOf(path)));
    const storedPaths = [...changes.storedPaths, ...needed];
    const reasons = [...changes.reasons, ...storedPaths.map(({ reason }) => reason)];
    return reasons.length === 0
      ? []
      : { model: model.name, reasons, storedPaths, shape: model.shape };
  });
}

/** Returns the check for a new model whose keyspace already exists. `models` are all models of its schema. */
export function adoptionCheck(model: Model, models: readonly Model[] = [model]): DataCheck {
  return {
    model: model.name,
    reasons: [`The keyspace ${model.name} already exists.`],
    storedPaths: neededFields(model, fieldsReadByRules(models)),
    shape: model.shape,
  };
}

type Path = Pick<StoredPath, 'type' | 'field'>;

const labelOf = ({ type, field }: Path): string => `${type}.${field}`;

function fieldsWhere({ shape }: Model, isIncluded: (field: Field) => boolean): readonly Path[] {
  return Object.entries({ [shape.name]: shape.fields, ...shape.objects }).flatMap(
    ([type, fields]) => fields.filter(isIncluded).map(({ name }) => ({ type, field: name })),
  );
}

function requiredFields(model: Model): readonly Path[] {
  return fieldsWhere(model, (field) => field.isRequired && field.defaultValue === undefined);
}

/** Returns the fields with defaults that an index or a rule reads. Both see only what is stored. */
export function neededFields(
  model: Model,
  readByRules: ReadonlySet<string>,
): readonly StoredPath[] {
  const advice = (field: string): string =>
    `Push the field alone first, write "${field}" to the existing records, and push again`;
  // An index treats a missing list as an empty one.
  const indexed = fieldsWhere(model, ({ defaultValue = '[]' }) => defaultValue !== '[]').flatMap(
    (path) => {
      const index = model.indexes.find(({ fields }) => fields.includes(path.field));
      if (!index || path.type !== model.name) return [];
      const reason = `The index ${index.name} would miss records that rely on the default of ${labelOf(path)}.`;
      return { ...path, reason, hint: `${advice(path.field)}.` };
    },
  );
  const read = fieldsWhere(model, ({ defaultValue }) => defaultValue !== undefined)
    .filter(({ type, field }) => readByRules.has(fieldKey(model.name, type, field)))
    .map((path) => ({
      ...path,
      reason: `A rule reads ${labelOf(path)}, and would fail for records that rely on its default.`,
      hint: `${advice(path.field)}, or test the field with has(...) in the rule.`,
    }));
  return [...indexed, ...read];
}

/** Returns the first of the check's fields that a record does not store. A stored null counts as stored. */
export function findMissingPath(
  { shape, storedPaths }: DataCheck,
  json: string,
): StoredPath | undefined {
  if (storedPaths.length === 0) return undefined;
  const visit = (value: unknown, type: string): StoredPath | undefined => {
    if (typeof value !== 'object' || value === null) return undefined;
    if (Array.isArray(value)) return findFirst(value, (item) => visit(item, type));
    return (
      storedPaths.find((path) => path.type === type && !Object.hasOwn(value, path.field)) ??
      findFirst(shape.objects[type] ?? shape.fields, (field) => {
        const inner = namedTypeOf(field.type);
        return inner.kind === 'object'
          ? visit(Reflect.get(value, field.name), inner.name)
          : undefined;
      })
    );
  };
  return visit(JSON.parse(json), shape.name);
}

function findFirst<T, R>(items: readonly T[], find: (item: T) => R | undefined): R | undefined {
  for (const item of items) {
    const found = find(item);
    if (found !== undefined) return found;
  }
  return undefined;
}
