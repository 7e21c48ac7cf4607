import { isObjectType, type ASTNode, type GraphQLSchema } from 'graphql';
import { exactScalarsIn } from '../../data/models/exact-scalars.ts';
import { rangeScalars } from '../../data/models/index-arguments.ts';
import { baseScalarNames, type Model } from '../../data/models/model.ts';
import {
  counterInputName,
  indexFields,
  inputName,
  rangeName,
  rootFields,
  setInputName,
  typeNameOf,
  typeNames,
} from '../../data/models/names.ts';
import { isBuiltInName } from './built-in-names.ts';
import type { Declarations, DeclaredModel } from './declarations.ts';
import type { DeclaredIndex } from './indexes.ts';
import type { Problems } from './problems.ts';
import { isInheritedName } from './read-declarations.ts';

interface Deps {
  readonly baseSchema: GraphQLSchema;
  readonly declarations: Declarations;
  readonly indexes: ReadonlyMap<string, readonly DeclaredIndex[]>;
  readonly problems: Problems;
}

/** The element of the file that needs some names. */
interface Owner {
  readonly label: string;
  readonly node: ASTNode;
  readonly hint: string;
}

/** The types that belong to no model. They are reserved even if unused, but give way to a declared type. */
const sharedTypes = new Set([
  ...rangeScalars.map(rangeName),
  ...['Int', 'Float'].map(counterInputName),
  ...baseScalarNames.map(setInputName),
]);

/** Reports whether a schema has a type, or a field such as `Query.get`. */
export function hasName(schema: GraphQLSchema, name: string): boolean {
  const [typeName = '', field] = name.split('.');
  const type = schema.getType(typeName);
  return field === undefined ? Boolean(type) : isObjectType(type) && field in type.getFields();
}

/**
 * Reports the names that are taken and cannot give way: those of scalars, of the operator's extensions, and of anything
 * that two declarations both generate.
 */
export function checkCollisions(models: readonly DeclaredModel[], deps: Deps): void {
  const names = new NameTable(deps);
  checkFederationNames(deps);
  checkScalarNames(models, deps);
  const { objects, enums } = deps.declarations;
  const ownerOf = (name: string, node: ASTNode): Owner => ({
    label: name,
    node,
    hint: `Rename ${name}.`,
  });
  const needed = (generated: readonly string[]) =>
    generated.filter((name) => !objects.has(name) && !enums.has(name));
  // Generated names come first, so that a type that takes one is the one to be reported.
  for (const { model, declaration } of models) {
    const type = typeNameOf(model);
    const { createInput, updateInput, ...others } = typeNames(type);
    const types = [type, createInput, updateInput, ...needed(Object.values(others))];
    if (names.claim(ownerOf(type, declaration.node.name), types))
      claimFields({ model, declaration }, names, deps);
  }
  for (const { name, node, model } of objects.values())
    if (!model) names.claim(ownerOf(name, node.name), [name, ...needed([inputName(name)])]);
  for (const { name, node } of enums.values())
    names.claim(ownerOf(name, node.name), [name, ...needed([setInputName(name)])]);
}

/** An operator's scalar of the same name has another meaning, and one API cannot have both. */
function checkScalarNames(models: readonly DeclaredModel[], { baseSchema, problems }: Deps): void {
  for (const scalar of exactScalarsIn(models.map(({ model }) => model.shape))) {
    const names = [scalar, rangeName(scalar), setInputName(scalar)];
    const taken = names.find((name) => baseSchema.getType(name));
    if (taken === undefined) continue;
    const message = `A field of type ${scalar} needs the name ${taken}, which an extension of this server has taken.`;
    problems.add(0, message, 'Use String, or ask the operator to rename it in the extension.');
  }
}

function checkFederationNames({ baseSchema, problems }: Deps): void {
  const taken = [
    ...['_Any', '_Entity', '_Service', ...sharedTypes].filter((name) => baseSchema.getType(name)),
    ...['_entities', '_service'].filter((name) => baseSchema.getQueryType()?.getFields()[name]),
    ...(baseSchema.getDirective('transaction') ? ['@transaction'] : []),
  ];
  for (const name of taken) {
    const message = `Models need the name ${name}, which an extension of this server has taken.`;
    problems.add(0, message, 'Ask the operator to rename it in the extension.');
  }
}

function claimFields({ model, declaration }: DeclaredModel, names: NameTable, deps: Deps): void {
  const fields = rootFields(model);
  const owner = { label: model.name, node: declaration.node.name, hint: `Rename ${model.name}.` };
  if (isInheritedName(fields.get)) {
    const message = `${model.name} needs the field "${fields.get}" in payloads and events, where it is reserved.`;
    deps.problems.add(owner.node, message, owner.hint);
    return;
  }
  const mutations = [fields.create, fields.update, fields.delete].map((name) => `Mutation.${name}`);
  const own = [`Query.${fields.get}`, `Subscription.${fields.changed}`, ...mutations];
  const pluralOwner = {
    label: model.name,
    node: declaration.model?.args.get('plural')?.node ?? owner.node,
    hint: 'Choose another plural with @model(plural: "...").',
  };
  const plurals = [`Query.${fields.list}`, `Subscription.${fields.listChanged}`];
  if (names.claim(owner, own) && names.claim(pluralOwner, plurals))
    claimIndexes(model, names, deps);
}

function claimIndexes(model: Model, names: NameTable, { indexes }: Deps): void {
  for (const { name, node } of indexes.get(model.name) ?? []) {
    const { find, changed } = indexFields(model, name);
    const owner = { label: `${model.name}'s index "${name}"`, node, hint: 'Rename the index.' };
    names.claim(owner, [`Query.${find}`, `Subscription.${changed}`]);
  }
}

/** Tracks who has each type name, and each root field as `Query.name`. */
class NameTable {
  readonly #holders = new Map<string, string>();
  readonly #baseSchema: GraphQLSchema;
  readonly #problems: Problems;

  constructor({ baseSchema, declarations, problems }: Deps) {
    this.#baseSchema = baseSchema;
    this.#problems = problems;
    for (const name of sharedTypes)
      if (!declarations.objects.has(name) && !declarations.enums.has(name))
        this.#holders.set(name, 'reserved for a generated type');
    for (const name of baseScalarNames) this.#holders.set(name, 'the name of a scalar');
  }

  /** Takes all of the names, or reports the first one that is taken and returns false. */
  claim({ label, node, hint }: Owner, names: readonly string[]): boolean {
    for (const name of names) {
      const isOperators = hasName(this.#baseSchema, name) && !isBuiltInName(name);
      const holder = isOperators ? "part of this server's API" : this.#holders.get(name);
      if (holder === undefined) continue;
      const subject =
        name === label ? `The name ${name}` : `${label} needs the name ${name}, which`;
      this.#problems.add(node, `${subject} is already ${holder}.`, hint);
      return false;
    }
    for (const name of names)
      this.#holders.set(name, name === label ? 'declared in this file' : `generated for ${label}`);
    return true;
  }
}
