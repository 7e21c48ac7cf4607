/** Relates the names in a schema's API to those in its keyspaces, which `@renamed` leaves as they are. */
import { memoize } from '../../base/runtime/memoize.ts';
import type { CompiledSchema, Field, Model, ModelIndex, RecordShape } from './model.ts';

/** Returns a model's fields as its API has them. Each alias is another field, after the one that it stands for. */
export const apiShapeOf = ({ apiShape, shape }: Pick<Model, 'apiShape' | 'shape'>): RecordShape =>
  apiShape ?? shape;

/** Returns the member of a stored record that holds a field. */
export const memberName = ({ storedAs, name }: Field): string => storedAs ?? name;

/** Returns the name from which an index's root fields are derived. */
export const indexApiName = ({ apiName, name }: ModelIndex): string => apiName ?? name;

/** Returns the deprecation reason of an alias, and undefined for anything else. */
export function aliasDeprecation({ aliasOf }: { readonly aliasOf?: string }): string | undefined {
  return aliasOf === undefined ? undefined : `Renamed to \`${aliasOf}\`.`;
}

/** Returns a shape with each list of fields replaced. `type` is the shape's name for a model's own fields. */
export function mapFields(
  shape: RecordShape,
  map: (fields: readonly Field[], type: string) => readonly Field[],
): RecordShape {
  const objects = Object.entries(shape.objects).map(
    ([type, all]) => [type, map(all, type)] as const,
  );
  return { ...shape, fields: map(shape.fields, shape.name), objects: Object.fromEntries(objects) };
}

/** Converts an API's shape to the one that its keyspace stores. */
export function toStoredShape(shape: RecordShape): RecordShape {
  return mapFields(shape, (fields) =>
    fields.flatMap(({ storedAs, aliasOf, ...field }) =>
      aliasOf === undefined ? { ...field, name: storedAs ?? field.name } : [],
    ),
  );
}

/**
 * Adds a model for each former name of a model, over the same keyspace, and an index for each former name of an index.
 * An old operation thus gets the types and the `__typename` that it was written for.
 *
 * Relations lead to the last model of a keyspace, so the aliases come first. Applying this twice changes nothing.
 */
export function withAliasModels(models: readonly Model[]): readonly Model[] {
  return models.flatMap((model): Model | Model[] => {
    const { former = [], ...names } = model.names;
    if (former.length === 0 && !model.indexes.some(({ aliases }) => aliases)) return model;
    const indexes = model.indexes.flatMap(({ aliases = [], ...index }) => [
      index,
      ...aliases.map((apiName) => ({ ...index, apiName, aliasOf: indexApiName(index) })),
    ]);
    const aliasOf = names.type ?? model.name;
    return [
      ...former.map((old) => ({ ...model, indexes, aliasOf, names: { ...names, ...old } })),
      { ...model, indexes, names },
    ];
  });
}

/** Returns a schema with `withAliasModels` applied. A schema without aliases is returned as it is. */
export const withAliases = memoize((compiled: CompiledSchema): CompiledSchema => {
  const models = withAliasModels(compiled.models);
  const isSame = models.every((model, at) => model === compiled.models[at]);
  return isSame ? compiled : { ...compiled, models };
});

/** Returns the models of a catalog with only their current names. */
export function withoutAliases<
  Listed extends Pick<Model, 'aliasOf' | 'shape' | 'indexes' | 'relations'>,
>(models: readonly Listed[]): readonly Listed[] {
  const current = <Item extends { readonly aliasOf?: string }>(items: readonly Item[]) =>
    items.filter(({ aliasOf }) => aliasOf === undefined);
  return current(models).map((model) => ({
    ...model,
    shape: mapFields(model.shape, current),
    indexes: current(model.indexes),
    relations: current(model.relations),
  }));
}
