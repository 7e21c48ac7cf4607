import type { ASTNode, GraphQLSchema } from 'graphql';
import { rangeScalars } from '../../../models/index-arguments.ts';
import { baseScalarNames, type Model } from '../../../models/model.ts';
import {
  counterInputName,
  indexFields,
  inputName,
  rangeName,
  rootFields,
  setInputName,
  typeNames,
} from '../../../models/names.ts';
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

/** These are reserved even if unused, so that a new index or set never invalidates another part of the schema. */
const sharedTypes = new Set([
  ...rangeScalars.map(rangeName),
  ...['Int', 'Float'].map(counterInputName),
  ...baseScalarNames.map(setInputName),
]);

/** The fields beside the record in payloads and events. */
const envelopeFields = [
  'id',
  'revision',
  'writeId',
  'receipt',
  'session',
  'cursor',
  'transactionId',
];

const builtIn = "part of this server's API";

/** Reports declared and generated names that are already taken. */
export function checkCollisions(models: readonly DeclaredModel[], deps: Deps): void {
  const names = new NameTable(deps);
  checkFederationNames(deps);
  const { objects, enums } = deps.declarations;
  const ownerOf = (name: string, node: ASTNode): Owner => ({
    label: name,
    node,
    hint: `Rename ${name}.`,
  });
  // Generated names come first, so that a type that takes one is the one to be reported.
  for (const { model, declaration } of models) {
    const owner = ownerOf(model.name, declaration.node.name);
    if (!names.claim(owner, [model.name, ...Object.values(typeNames(model.name))])) continue;
    claimFields({ model, declaration }, names, deps);
  }
  for (const { name, node, model } of objects.values())
    if (!model) names.claim(ownerOf(name, node.name), [name, inputName(name)]);
  for (const { name, node } of enums.values())
    names.claim(ownerOf(name, node.name), [name, setInputName(name)]);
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
  if (envelopeFields.includes(fields.get) || isInheritedName(fields.get)) {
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
  readonly #problems: Problems;

  constructor({ baseSchema, problems }: Deps) {
    this.#problems = problems;
    for (const name of sharedTypes) this.#holders.set(name, 'reserved for a generated type');
    for (const name of [...Object.keys(baseSchema.getTypeMap()), ...baseScalarNames])
      this.#holders.set(name, builtIn);
    const roots = [
      baseSchema.getQueryType(),
      baseSchema.getMutationType(),
      baseSchema.getSubscriptionType(),
    ];
    for (const root of roots)
      for (const name of Object.keys(root?.getFields() ?? {}))
        this.#holders.set(`${root?.name ?? ''}.${name}`, builtIn);
  }

  /** Takes all of the names, or reports the first one that is taken and returns false. */
  claim({ label, node, hint }: Owner, names: readonly string[]): boolean {
    for (const name of names) {
      const holder = this.#holders.get(name);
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
