import type { GraphQLSchema } from 'graphql';
import type { CompiledSchema, Model } from '../../../../data/models/model.ts';
import { freeName, typeNameOf, upperFirst } from '../../../../data/models/names.ts';
import { ownNamesOf } from '../../../compiler/prefixes.ts';

/** The names of a model's upsert and batches. They give way to those of the schema file and of the operator. */
export interface WriteNames {
  readonly upsert: string;
  readonly createMany: string;
  readonly updateMany: string;
  readonly deleteMany: string;
  readonly upsertInput: string;
  readonly batchPayload: string;
  readonly result: string;
}

/** Returns the names for each model. `base` is the schema that the models extend. */
export function writeNamesOf(
  { models }: Pick<CompiledSchema, 'models'>,
  base: GraphQLSchema | undefined,
): ReadonlyMap<Model, WriteNames> {
  const taken = new Set([
    ...ownNamesOf({ models }),
    ...Object.keys(base?.getTypeMap() ?? {}),
    ...Object.keys(base?.getMutationType()?.getFields() ?? {}).map((name) => `Mutation.${name}`),
  ]);
  const take = (preferred: string, owner = ''): string => {
    const name = freeName(preferred, (one) => taken.has(owner + one));
    taken.add(owner + name);
    return name;
  };
  // Sorted, so that the order of the file does not decide a name.
  const sorted = models.toSorted((a, b) => (typeNameOf(a) < typeNameOf(b) ? -1 : 1));
  return new Map(
    sorted.map((model) => {
      const [type, plural] = [typeNameOf(model), pluralOf(model)];
      const names = {
        upsert: take(`upsert${type}`, 'Mutation.'),
        createMany: take(`create${plural}`, 'Mutation.'),
        updateMany: take(`update${plural}`, 'Mutation.'),
        deleteMany: take(`delete${plural}`, 'Mutation.'),
        upsertInput: take(`Upsert${type}Input`),
        batchPayload: take(`${type}BatchPayload`),
        result: take(`${type}Result`),
      };
      return [model, names];
    }),
  );
}

/** Returns the model of each mutation that takes a `where`, by its name. */
export function batchFieldsOf(compiled: CompiledSchema, base: GraphQLSchema): [string, Model][] {
  return [...writeNamesOf(compiled, base)].flatMap(([model, names]): [string, Model][] => [
    [names.updateMany, model],
    [names.deleteMany, model],
  ]);
}

/** Restores a leading acronym, so that `createAPIKeys` stands beside `createAPIKey`. */
function pluralOf(model: Model): string {
  const { one, many } = model.names;
  let shared = 0;
  while (shared < one.length && one[shared] === many[shared]) shared++;
  return upperFirst(typeNameOf(model).slice(0, shared) + many.slice(shared));
}
