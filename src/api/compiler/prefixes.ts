import { isTypeDefinitionNode, Kind, parse, print, visit, type NameNode } from 'graphql';
import type { CompiledSchema, Field, FieldType, Model } from '../../data/models/model.ts';
import {
  besideRecord,
  changedFields,
  generatedName,
  inputName,
  payloadFields,
  rootFieldPaths,
  setInputName,
  typeNameOf,
  typesOf,
  upperFirst,
} from '../../data/models/names.ts';
import { memoize } from '../../base/runtime/memoize.ts';
import { isBuiltInName } from './built-in-names.ts';
import { withAliasModels } from '../../data/models/aliases.ts';

const preferredPrefix = 'App';

/** A type of the schema file. */
interface Family {
  readonly type: string;
  /** Returns its name and the names that derive from it, with fields as `Type.field`. The order is always the same. */
  readonly namesWith: (prefix: string) => readonly string[];
}

export interface Prefixes {
  /** The prefix of each declared type that has one. */
  readonly byType: ReadonlyMap<string, string>;
  /** The names at `/graphql` of all types and fields that derive from those, by their names at `/app/graphql`. */
  readonly names: ReadonlyMap<string, string>;
}

/** Returns the names that a schema's API takes at `/app/graphql`, except those of the query API. */
export function ownNamesOf({ models }: Pick<CompiledSchema, 'models'>): ReadonlySet<string> {
  return new Set(familiesOf(models).flatMap(({ namesWith }) => namesWith('')));
}

/** Chooses a prefix for each declared type that needs a name of the built-in API, which keeps its names at `/graphql`. */
export function prefixesOf({ models }: Pick<CompiledSchema, 'models'>): Prefixes {
  const taken = new Set(ownNamesOf({ models }));
  const byType = new Map<string, string>();
  const names = new Map<string, string>();
  for (const { type, namesWith } of familiesOf(models)) {
    const own = namesWith('');
    if (!own.some(isBuiltInName)) continue;
    let prefix = preferredPrefix;
    while (namesWith(prefix).some((name) => taken.has(name) || isBuiltInName(name)))
      prefix += preferredPrefix;
    byType.set(type, prefix);
    namesWith(prefix).forEach((name, position) => {
      taken.add(name);
      names.set(own[position] ?? name, name);
    });
  }
  return { byType, names };
}

function familiesOf(models: readonly Model[]): readonly Family[] {
  const families = new Map<string, Family['namesWith']>();
  for (const model of withAliasModels(models)) {
    const withInput = (type: string, inputOf: (name: string) => string) =>
      families.set(type, (prefix) => [prefix + type, generatedName(model, inputOf(prefix + type))]);
    families.set(typeNameOf(model), (prefix) => namesOfModel(withPrefix(model, prefix)));
    for (const type of Object.keys(model.shape.objects)) withInput(type, inputName);
    for (const type of Object.keys(model.shape.enums)) withInput(type, setInputName);
  }
  // Sorted, so that the order of the file does not decide a prefix.
  return [...families]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([type, namesWith]) => ({ type, namesWith }));
}

function namesOfModel(model: Model): readonly string[] {
  const types = typesOf(model);
  const fieldsOf = (type: string, others: readonly string[]) =>
    [model.names.one, ...others.map((field) => besideRecord(model, field))].map(
      (field) => `${type}.${field}`,
    );
  return [
    typeNameOf(model),
    ...Object.values(types),
    ...rootFieldPaths(model),
    ...fieldsOf(types.payload, payloadFields),
    ...fieldsOf(types.changed, changedFields),
  ];
}

function withPrefix(model: Model, prefix = ''): Model {
  if (prefix === '') return model;
  const { names } = model;
  const field = (name: string) =>
    prefix.charAt(0).toLowerCase() + prefix.slice(1) + upperFirst(name);
  const type = prefix + typeNameOf(model);
  return { ...model, names: { ...names, type, one: field(names.one), many: field(names.many) } };
}

/**
 * Returns a schema as `/graphql` serves it: the built-in types have their names back, and the declared types that had
 * taken them have a prefix. A schema without such types is returned as it is.
 */
export const withPrefixes = memoize((compiled: CompiledSchema): CompiledSchema => {
  const { byType, names } = prefixesOf(compiled);
  if (byType.size === 0) return compiled;
  const own = ownNamesOf(compiled);
  const yielded = Object.entries(compiled.models[0]?.names.yielded ?? {});
  const restored = yielded.filter(([name, other]) => isBuiltInName(name) && !own.has(other));
  const kept = Object.fromEntries(yielded.filter((entry) => !restored.includes(entry)));
  const renamed = new Map([...names, ...restored.map(([name, other]) => [other, name] as const)]);
  const models = withAliasModels(compiled.models).map((original): Model => {
    const model = withPrefix(original, byType.get(typeNameOf(original)));
    const rename = (type: string): string => (byType.get(type) ?? '') + type;
    const shape = renameInShape(model.shape, rename);
    const apiShape = model.apiShape && renameInShape(model.apiShape, rename);
    return {
      ...model,
      shape,
      ...(apiShape && { apiShape }),
      names: { ...model.names, yielded: kept },
    };
  });
  return { ...compiled, models, typeDefs: renameInTypeDefs(compiled.typeDefs, renamed) };
});

/** The shape keeps its own name, which is the keyspace's. Records do not store the names of types. */
function renameInShape(shape: Model['shape'], rename: (type: string) => string): Model['shape'] {
  const typeOf = (type: FieldType): FieldType => {
    if (type.kind === 'list') return { ...type, item: typeOf(type.item) };
    return type.kind === 'scalar' ? type : { ...type, name: rename(type.name) };
  };
  const fieldsOf = (fields: readonly Field[]) =>
    fields.map((field) => ({ ...field, type: typeOf(field.type) }));
  const enums = Object.entries(shape.enums).map(
    ([type, values]) => [rename(type), values] as const,
  );
  const objects = Object.entries(shape.objects).map(
    ([type, fields]) => [rename(type), fieldsOf(fields)] as const,
  );
  return {
    ...shape,
    fields: fieldsOf(shape.fields),
    enums: Object.fromEntries(enums),
    objects: Object.fromEntries(objects),
  };
}

function renameInTypeDefs(typeDefs: string, renamed: ReadonlyMap<string, string>): string {
  const rename = <Node extends { readonly name: NameNode }>(node: Node, owner = ''): Node => {
    const value = renamed
      .get(owner + node.name.value)
      ?.split('.')
      .at(-1);
    return value === undefined ? node : { ...node, name: { ...node.name, value } };
  };
  const document = visit(parse(typeDefs, { noLocation: true }), {
    leave(node) {
      if (node.kind === Kind.OBJECT_TYPE_DEFINITION || node.kind === Kind.OBJECT_TYPE_EXTENSION) {
        const fields = node.fields?.map((field) => rename(field, `${node.name.value}.`));
        return rename({ ...node, fields });
      }
      return node.kind === Kind.NAMED_TYPE || isTypeDefinitionNode(node) ? rename(node) : undefined;
    },
  });
  return print(document);
}
