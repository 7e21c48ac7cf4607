import { Kind, type GraphQLSchema, type TypeNode } from 'graphql';
import type { CompiledSchema } from '../../../../data/models/model.ts';
import { memoize } from '../../../../base/runtime/memoize.ts';
import { typedApi } from '../typed-api.ts';
import { indexApiName } from '../../../../data/models/aliases.ts';
import { typeNameOf } from '../../../../data/models/names.ts';

/** The names of a model's query API. A client cannot derive them, because they give way to the operator's own. */
export interface QueryNames {
  readonly filter: string;
  readonly order: string;
  /** The root field of each unique index, by the index's name. */
  readonly lookups: Readonly<Record<string, string>>;
}

/** By the name of the model's type. */
type ByModel = ReadonlyMap<string, QueryNames>;

const namesByBase = memoize((base: GraphQLSchema) =>
  memoize((compiled: CompiledSchema) => findNames(compiled, base)),
);

/** `base` is the schema that the models extend. */
export function queryNamesOf(compiled: CompiledSchema, base: GraphQLSchema): ByModel {
  return namesByBase(base)(compiled);
}

function findNames(compiled: CompiledSchema, base: GraphQLSchema): ByModel {
  if (compiled.models.length === 0) return new Map();
  const { document, lookups } = typedApi(compiled, base);
  const roots = document.definitions.flatMap((node) =>
    node.kind === Kind.OBJECT_TYPE_EXTENSION && node.name.value === 'Query'
      ? (node.fields ?? [])
      : [],
  );
  return new Map(
    compiled.models.map((model) => {
      const args = roots.find(({ name }) => name.value === model.names.many)?.arguments;
      const typeOf = (argument: string): string =>
        nameOf(args?.find(({ name }) => name.value === argument)?.type);
      const own = lookups.filter((lookup) => lookup.model === model);
      const names = {
        filter: typeOf('where'),
        order: typeOf('orderBy'),
        lookups: Object.fromEntries(own.map(({ index, name }) => [indexApiName(index), name])),
      };
      return [typeNameOf(model), names];
    }),
  );
}

function nameOf(type: TypeNode | undefined): string {
  if (!type) throw new Error('a list query lacks an argument of the query API');
  return type.kind === Kind.NAMED_TYPE ? type.name.value : nameOf(type.type);
}
