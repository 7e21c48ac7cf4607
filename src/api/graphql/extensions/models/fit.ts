/** Decides which fields of the extensions one tenant's API gets, and adds their definitions to it. */
import {
  getNamedType,
  isInputObjectType,
  isInterfaceType,
  isObjectType,
  isTypeDefinitionNode,
  isUnionType,
  Kind,
  visit,
  type ASTNode,
  type DefinitionNode,
  type DocumentNode,
  type FieldDefinitionNode,
  type GraphQLNamedType,
  type GraphQLSchema,
  type NamedTypeNode,
  type TypeDefinitionNode,
} from 'graphql';
import type { CompiledSchema } from '../../../../data/models/model.ts';
import { freeName, typeNameOf } from '../../../../data/models/names.ts';
import { isBuiltInName, rootTypeNames } from '../../../compiler/built-in-names.ts';
import { ownNamesOf } from '../../../compiler/prefixes.ts';
import type { Field } from '../../field-rules.ts';
import { referencesOf, typesOf, type AddedField, type ModelPart } from './model-part.ts';

export interface Misfit {
  /** Such as `Issue.url`. */
  readonly field: string;
  readonly owner: string;
  /** Completes the sentence "The field …". */
  readonly reason: string;
  /** True if the schema only lacks a type, as that of another application does. */
  readonly isMissing: boolean;
}

export interface Fit {
  /** The tenant's generated API, with the extensions that fit it. */
  readonly document: DocumentNode;
  /** `owners` are the names of the tenant's types that have the field. A renamed model has several. */
  readonly fields: readonly (AddedField & { readonly owners: readonly string[] })[];
  readonly types: readonly GraphQLNamedType[];
  readonly misfits: readonly Misfit[];
}

/** `compiled` and `document` have the names of one endpoint, whose schema without models is `base`. */
export interface TenantApi {
  readonly base: GraphQLSchema;
  readonly compiled: CompiledSchema;
  readonly document: DocumentNode;
}

type Problem = Omit<Misfit, 'field' | 'owner'>;
type Position = 'owner' | 'result' | 'argument';

/** The tenant's own names win, so a deployment cannot break a schema that has been pushed. */
export function fitModelPart(part: ModelPart, api: TenantApi): Fit {
  const names = new Names(part, api);
  const fields: Fit['fields'][number][] = [];
  const misfits: Misfit[] = [];
  const types = new Set<GraphQLNamedType>();
  for (const added of part.fields) {
    const reached = new Set<GraphQLNamedType>();
    const problem = names.checkOwner(added) ?? names.checkField(added.field, reached);
    const { owner } = added;
    if (problem) misfits.push({ field: `${owner}.${added.field.name}`, owner, ...problem });
    else fields.push({ ...added, owners: names.ownersOf(owner) });
    if (!problem) for (const type of reached) types.add(type);
  }
  // No field need name the implementations of an interface.
  for (const type of part.types.values()) {
    const reached = new Set<GraphQLNamedType>();
    if (
      isObjectType(type) &&
      type.getInterfaces().length > 0 &&
      !names.check(type, 'result', reached)
    )
      for (const one of reached) types.add(one);
  }
  const addedTo = (owner: string) =>
    fields.flatMap(({ owners, field }) =>
      owners.includes(owner) ? names.rename(field.astNode as FieldDefinitionNode) : [],
    );
  const definitions = api.document.definitions.map((node): DefinitionNode => {
    if (node.kind !== Kind.OBJECT_TYPE_DEFINITION && node.kind !== Kind.OBJECT_TYPE_EXTENSION)
      return node;
    const added = addedTo(node.name.value);
    return added.length > 0 ? { ...node, fields: [...(node.fields ?? []), ...added] } : node;
  });
  definitions.push(...[...types].map((type) => names.rename(definitionOf(type))));
  return { document: { ...api.document, definitions }, fields, types: [...types], misfits };
}

/** Merges a type's definition with its extensions. */
function definitionOf(type: GraphQLNamedType): TypeDefinitionNode {
  const named = ({ name: value }: GraphQLNamedType): NamedTypeNode => ({
    kind: Kind.NAMED_TYPE,
    name: { kind: Kind.NAME, value },
  });
  const members = {
    ...(isUnionType(type) && { types: type.getTypes().map(named) }),
    ...('getInterfaces' in type && { interfaces: type.getInterfaces().map(named) }),
    ...('getFields' in type && {
      fields: Object.values<{ astNode: unknown }>(type.getFields()).map(({ astNode }) => astNode),
    }),
  };
  return { ...type.astNode, ...members } as TypeDefinitionNode;
}

/** Relates the names in the extensions, which are those of `/graphql`, to the names at one endpoint. */
class Names {
  readonly #part: ModelPart;
  readonly #api: TenantApi;
  readonly #declared = new Map<string, TypeDefinitionNode>();
  /** The fields of the tenant's object types and roots, such as `Task.title`. */
  readonly #fields = new Set<string>();

  constructor(part: ModelPart, api: TenantApi) {
    this.#part = part;
    this.#api = api;
    for (const node of api.document.definitions) {
      if (isTypeDefinitionNode(node)) this.#declared.set(node.name.value, node);
      if (node.kind === Kind.OBJECT_TYPE_DEFINITION || node.kind === Kind.OBJECT_TYPE_EXTENSION)
        for (const { name } of node.fields ?? [])
          this.#fields.add(`${node.name.value}.${name.value}`);
    }
  }

  ownersOf(owner: string): readonly string[] {
    if (rootTypeNames.includes(owner)) return [owner];
    const { models } = this.#api.compiled;
    const keyspace = this.#modelNamed(owner)?.name;
    return models.filter(({ name }) => name === keyspace).map(typeNameOf);
  }

  checkOwner({ owner, field }: AddedField): Problem | undefined {
    const problem = rootTypeNames.includes(owner) ? undefined : this.#checkBorrowed(owner, 'owner');
    const isTaken = this.ownersOf(owner).some((one) => this.#fields.has(`${one}.${field.name}`));
    return problem ?? (isTaken ? conflict('has a name that the schema uses too') : undefined);
  }

  /** Adds the extensions' own types that the field needs to `reached`. */
  checkField(field: Pick<Field, 'type' | 'args'>, reached: Set<GraphQLNamedType>) {
    return firstOf(typesOf(field), (type, at) =>
      this.check(type, at === 0 ? 'result' : 'argument', reached),
    );
  }

  check(
    type: GraphQLNamedType,
    position: Position,
    reached: Set<GraphQLNamedType>,
  ): Problem | undefined {
    const { name } = type;
    if (this.#part.borrowed.has(name)) return this.#checkBorrowed(name, position);
    if (!this.#part.types.has(name) || reached.has(type)) return undefined;
    if (this.#declared.has(name))
      return conflict(`needs the name ${name}, which the schema uses too`);
    reached.add(type);
    if (isInputObjectType(type) || isUnionType(type)) {
      const inner = isUnionType(type) ? 'owner' : 'argument';
      return firstOf(referencesOf(type), (one) => this.check(one, inner, reached));
    }
    if (!isObjectType(type) && !isInterfaceType(type)) return undefined;
    return (
      firstOf(type.getInterfaces(), (one) => this.check(getNamedType(one), 'result', reached)) ??
      firstOf(Object.values(type.getFields()), (field) => this.checkField(field, reached))
    );
  }

  rename<Node extends ASTNode>(node: Node): Node {
    const taken = this.#api.compiled.takesReservedNames && ownNamesOf(this.#api.compiled);
    return visit(node, {
      NamedType: (one) => {
        const given = one.name.value;
        const value =
          taken && isBuiltInName(given)
            ? freeName(given, (name) => taken.has(name))
            : this.#nameOf(given);
        return value === given ? undefined : { ...one, name: { ...one.name, value } };
      },
    });
  }

  /** `/app/graphql` has no prefix on a type that takes a built-in name. */
  #nameOf(name: string): string {
    const { takesReservedNames } = this.#api.compiled;
    if (!takesReservedNames || !this.#part.borrowed.has(name) || this.#declared.has(name))
      return name;
    return name.replace('App', '');
  }

  #modelNamed(name: string) {
    return this.#api.compiled.models.find((model) => typeNameOf(model) === this.#nameOf(name));
  }

  #checkBorrowed(name: string, position: Position): Problem | undefined {
    const kind = this.#declared.get(this.#nameOf(name))?.kind;
    if (kind === undefined) {
      const hint = this.#declared.has(`App${name}`) ? `. Call it App${name}, as /graphql does` : '';
      const reason = `needs the ${position === 'owner' ? 'model' : 'type'} ${name}, which the schema lacks${hint}`;
      return { reason, isMissing: true };
    }
    const isLeaf = kind === Kind.ENUM_TYPE_DEFINITION || kind === Kind.SCALAR_TYPE_DEFINITION;
    if (position === 'argument')
      return isLeaf || kind === Kind.INPUT_OBJECT_TYPE_DEFINITION
        ? undefined
        : conflict(`has an argument of the type ${name}, which is not an input type`);
    if (this.#modelNamed(name) ?? (isLeaf && position === 'result')) return undefined;
    return conflict(
      position === 'owner'
        ? `needs ${name} to be a model`
        : `returns ${name}, but can return only a model, an enum or a scalar of the schema`,
    );
  }
}

function conflict(reason: string): Problem {
  return { reason, isMissing: false };
}

function firstOf<Item>(
  items: readonly Item[],
  check: (item: Item, at: number) => Problem | undefined,
): Problem | undefined {
  for (const [at, item] of items.entries()) {
    const problem = check(item, at);
    if (problem) return problem;
  }
  return undefined;
}
