/** Converts models from the names in the file to the stored ones, and adds the aliases of `@renamed`. */
import type { GraphQLSchema } from 'graphql';
import { mapFields, toStoredShape, withAliasModels } from '../../data/models/aliases.ts';
import type {
  CompiledSchema,
  Field,
  Model,
  ModelIndex,
  Relation,
} from '../../data/models/model.ts';
import {
  modelNames,
  rootFieldPaths,
  typeNameOf,
  typeNames,
  uniqueIndexName,
} from '../../data/models/names.ts';
import { isBuiltInName } from './built-in-names.ts';
import { sharedArgumentNames } from './api/arguments.ts';
import { hasName } from './collisions.ts';
import type { Declarations, DeclaredModel } from './declarations.ts';
import { findDirective } from './directives.ts';
import type { Problems } from './problems.ts';
import { readFieldRules, readRules } from './rules.ts';
import { declaredValues, formerNames, type Naming } from './stored-names.ts';
import { namedTypeOf, withNamedType } from '../../data/models/field-types.ts';

interface Deps {
  readonly baseSchema: GraphQLSchema;
  readonly declarations: Declarations;
  readonly naming: Naming;
  readonly previous: CompiledSchema | undefined;
  readonly problems: Problems;
}

/** A schema that has never had a rename is returned as it is. */
export function withStoredNames(
  declared: readonly DeclaredModel[],
  deps: Deps,
): readonly DeclaredModel[] {
  const renamesRelation = declared.some(({ declaration }) =>
    [...declaration.fields.values()].some((field) => formerNames(field).length > 0),
  );
  if (!deps.naming.storedNames && !renamesRelation) return declared;
  const stored = declared.map((one) => ({ ...one, model: toStoredModel(one, deps) }));
  checkAliases(stored, deps);
  return stored;
}

function toStoredModel({ model, declaration }: DeclaredModel, deps: Deps): Model {
  const { declarations, naming, problems } = deps;
  const name = naming.keyspace(model.name);
  const member = (field: string): string => naming.member(model.name, field);
  const cascades = model.shape.cascades?.map((cascade) => ({
    ...cascade,
    field: member(cascade.field),
    parent: naming.keyspace(cascade.parent),
    index: storedIndexName(model.name, cascade.index, deps),
  }));
  const references = model.shape.references?.map(({ field, parent }) => ({
    field: member(field),
    parent: naming.keyspace(parent),
  }));
  const named = mapFields(model.shape, (fields, type) =>
    fields.flatMap((field) => withFieldAliases(withStoredValues(field, deps), type, deps)),
  );
  const hasRenamedFields = [named.fields, ...Object.values(named.objects)]
    .flat()
    .some(({ storedAs }) => storedAs);
  const apiShape = {
    ...named,
    ...readFieldRules({ model: declaration, declarations, problems, naming }),
    name,
    enums: Object.fromEntries(
      Object.entries(named.enums).map(([type, all]) => [
        type,
        all.map((one) => naming.member(type, one)),
      ]),
    ),
    ...(cascades && { cascades }),
    ...(references && { references }),
    ...(named.derivedFrom && { derivedFrom: named.derivedFrom.map((field) => member(field)) }),
    ...(named.partitionBy !== undefined && { partitionBy: member(named.partitionBy) }),
  };
  const former = formerNames(declaration).map((type) => formerModelNames(type, model, deps));
  const isLww = model.settings['conflicts'] === 'LAST_WRITE_WINS';
  return {
    ...model,
    name,
    names: {
      ...model.names,
      ...(name !== model.name && { type: model.name }),
      ...(former.length > 0 && { former }),
    },
    shape: toStoredShape(apiShape),
    ...(hasRenamedFields && { apiShape }),
    indexes: model.indexes.map((index) => toStoredIndex(model.name, index, deps)),
    relations: model.relations.flatMap((relation): Relation[] => {
      const target = naming.keyspace(relation.model);
      const stored =
        relation.kind === 'belongsTo'
          ? { ...relation, model: target, field: member(relation.field) }
          : {
              ...relation,
              model: target,
              index: storedIndexName(relation.model, relation.index, deps),
            };
      const aliases = aliasesOf(model.name, relation.name, deps);
      return [stored, ...aliases.map((old) => ({ ...stored, name: old, aliasOf: relation.name }))];
    }),
    rules: readRules({ model: declaration, declarations, isLww, problems, naming }),
  };
}

function aliasesOf(type: string, field: string, { declarations }: Deps): readonly string[] {
  const declared = declarations.objects.get(type)?.fields.get(field);
  return declared ? formerNames(declared) : [];
}

function withStoredValues(field: Field, { declarations, naming }: Deps): Field {
  const type = namedTypeOf(field.type);
  const declaration = declarations.enums.get(type.name);
  if (type.kind !== 'enum' || !declaration) return field;
  const entries = [...declaredValues(declaration)].flatMap(([name, value]) => {
    const [names, stored] = [[name, ...formerNames(value)], naming.member(type.name, name)];
    return names.some((one) => one !== stored) ? names.map((one) => [one, stored] as const) : [];
  });
  if (entries.length === 0) return field;
  const storedValues = Object.fromEntries(entries);
  return { ...field, type: withNamedType(field.type, { ...type, storedValues }) };
}

function withFieldAliases(field: Field, type: string, deps: Deps): readonly Field[] {
  const storedAs = deps.naming.member(type, field.name);
  return [
    storedAs === field.name ? field : { ...field, storedAs },
    ...aliasesOf(type, field.name, deps).map((name) => ({
      ...field,
      name,
      storedAs,
      aliasOf: field.name,
    })),
  ];
}

/** Returns the field whose `@unique` declares an index. */
function uniqueField(model: string, index: string, { declarations }: Deps): string | undefined {
  return [...(declarations.objects.get(model)?.fields ?? [])].find(
    ([name, { directives }]) =>
      uniqueIndexName(name) === index && findDirective(directives, 'unique'),
  )?.[0];
}

function storedIndexName(model: string, index: string, deps: Deps): string {
  const field = uniqueField(model, index, deps);
  return field === undefined ? index : uniqueIndexName(deps.naming.member(model, field));
}

function toStoredIndex(model: string, index: ModelIndex, deps: Deps): ModelIndex {
  const name = storedIndexName(model, index.name, deps);
  const unique = uniqueField(model, index.name, deps);
  const aliases = (unique === undefined ? [] : aliasesOf(model, unique, deps))
    .map(uniqueIndexName)
    .filter((alias) => alias !== index.name);
  return {
    ...index,
    name,
    fields: index.fields.map((field) => deps.naming.member(model, field)),
    ...(name !== index.name && { apiName: index.name }),
    ...(aliases.length > 0 && { aliases }),
  };
}

/** The old name keeps the plural that it was published with, unless the new name has taken it. */
function formerModelNames(type: string, model: Model, { previous }: Deps) {
  const published = withAliasModels(previous?.models ?? []).find((one) => typeNameOf(one) === type);
  const { one, many } = published?.names ?? modelNames(type);
  return { type, one, many: many === model.names.many ? `${many}_` : many };
}

function checkAliases(declared: readonly DeclaredModel[], deps: Deps): void {
  const { baseSchema, declarations, problems } = deps;
  const namesOf = (model: Model): readonly string[] => [
    typeNameOf(model),
    ...Object.values(typeNames(typeNameOf(model))),
    ...rootFieldPaths(model),
  ];
  const all = withAliasModels(declared.map(({ model }) => model));
  const counts = Map.groupBy(all.flatMap(namesOf), (name) => name);
  for (const { model, declaration } of declared) {
    const refuse = (problem: string, hint: string): void =>
      problems.add(declaration.node.name, `${declaration.name} ${problem}.`, hint);
    const hasAliases = (model.names.former ?? model.apiShape) !== undefined;
    const own = new Set(namesOf(model));
    const taken = withAliasModels([model])
      .flatMap(namesOf)
      .find(
        (name) =>
          (hasAliases && counts.get(name)?.length !== 1) ||
          (!own.has(name) &&
            (declarations.enums.has(name) || (hasName(baseSchema, name) && !isBuiltInName(name)))),
      );
    const indexes = model.indexes.map(({ name }) => name);
    const twice = indexes.find((name, at) => indexes.indexOf(name) !== at);
    const indexed = model.indexes.flatMap(({ fields }) => fields);
    const argument = model.apiShape?.fields.find(
      ({ name, storedAs = name }) =>
        indexed.includes(storedAs) && sharedArgumentNames.includes(name),
    );
    if (taken !== undefined)
      refuse(`needs the name ${taken} for @renamed, but it is taken`, 'Choose another name.');
    else if (twice !== undefined)
      refuse(
        `has a renamed @unique field whose index is stored as "${twice}"`,
        'Rename the other index.',
      );
    else if (argument)
      refuse(`cannot index a field with the alias "${argument.name}"`, 'Remove @renamed first.');
  }
}
