import { namedTypeOf } from '../../../../data/models/field-types.ts';
import type { Model } from '../../../../data/models/model.ts';
import type { DataCheck, StoredPath } from './push-plan.ts';
import { compareShapes } from './shape-changes.ts';

/** Returns one check for each existing model whose stored records could be misread after the push. */
export function planDataChecks(
  previous: ReadonlyMap<string, Model>,
  models: readonly Model[],
): readonly DataCheck[] {
  return models.flatMap(({ name, shape }) => {
    const before = previous.get(name);
    if (!before) return [];
    const { storedPaths, ...changes } = compareShapes(before.shape, shape);
    const reasons = [...changes.reasons, ...storedPaths.map(({ reason }) => reason)];
    return reasons.length === 0 ? [] : { model: name, reasons, storedPaths, shape };
  });
}

/** Returns the first of the check's fields that a record does not store. A stored null counts as stored. */
export function findMissingPath(
  { shape, storedPaths }: Pick<DataCheck, 'shape' | 'storedPaths'>,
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
