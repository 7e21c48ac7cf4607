/** Adapts an operation that was written before a push changed a field's type, or that a federation router has sent. */
import {
  getNamedType,
  isInputObjectType,
  Kind,
  separateOperations,
  TypeInfo,
  valueFromASTUntyped,
  visit,
  visitWithTypeInfo,
  type ASTNode,
  type DocumentNode,
  type GraphQLNamedInputType,
  type GraphQLSchema,
  type NameNode,
  type OperationDefinitionNode,
  type TypeNode,
  type ValueNode,
  type VariableDefinitionNode,
} from 'graphql';
import { convert, toDateBound } from '../../../../base/json/conversions.ts';
import { maxNestingDepth } from '../../../../base/json/nesting-limit.ts';
import { apiShapeOf } from '../../../../data/models/aliases.ts';
import { isDecimalType } from '../../../../data/models/exact-scalars.ts';
import { namedTypeOf } from '../../../../data/models/field-types.ts';
import type { FieldType, Model } from '../../../../data/models/model.ts';
import { allFieldsOf, conversionOf } from '../../../../data/models/stored-forms.ts';
import { isMembers, memberOf, type Members } from '../../../../data/models/validation/misfit.ts';
import { subgraphPrefix } from '../reads/subgraph-sdl.ts';
import { memoize } from '../../../../base/runtime/memoize.ts';

type Changed = readonly Extract<FieldType, { kind: 'scalar' }>[];

/** A place for an input. `changed` has the types of the nearest field around it whose type has changed. */
interface Place {
  readonly type: GraphQLNamedInputType | undefined;
  readonly changed: Changed;
  /** Set if the place is an operator of a filter or a range of dates. */
  readonly operator?: string | undefined;
}

/** The uses of one variable where one type is expected. Each further type gets a copy, under another `name`. */
interface Use extends Place {
  readonly source: string;
  readonly name: string;
}

export interface Adapted {
  readonly document: DocumentNode;
  readonly isChanged: boolean;
  readonly variables: (given: Members) => Members;
}

/**
 * It recognizes a changed field by its name and its type, in any input. A namesake in another model may thus accept 12
 * for "12" too, but no valid input changes its meaning.
 */
export class FormerInputs {
  readonly #schema: GraphQLSchema;
  readonly #changed = new Map<string, Changed>();

  constructor(schema: GraphQLSchema, models: readonly Model[]) {
    this.#schema = schema;
    for (const { name, type: own } of models.map(apiShapeOf).flatMap(allFieldsOf)) {
      const type = namedTypeOf(own);
      if (type.kind === 'scalar' && type.formerTypes)
        this.#changed.set(name, [...(this.#changed.get(name) ?? []), type]);
    }
  }

  mayAffect(document: DocumentNode): boolean {
    return this.#changed.size > 0 || hasPrefixes(document);
  }

  /** The document need not be valid. The result has only this operation. */
  adapt(given: DocumentNode, operation: OperationDefinitionNode): Adapted {
    const definitions = given.definitions.filter(
      (node) => node === operation || node.kind === Kind.FRAGMENT_DEFINITION,
    );
    const source = { ...given, ...Object.values(separateOperations({ ...given, definitions }))[0] };
    const uses = new Map<string, Use[]>();
    const document = mapDefinitions(
      this.#convertArguments(this.#withoutPrefixes(source), uses),
      (one) => uses.get(one.variable.name.value)?.map((use) => this.#define(one, use)) ?? [one],
    );
    const all = [...uses.values()].flat();
    const variables = (values: Members): Members => {
      const entries = all.flatMap((use) => {
        const value = memberOf(values, use.source);
        return value === undefined
          ? []
          : [[use.name, this.#value(value, use, use.name !== use.source)] as const];
      });
      return { ...values, ...Object.fromEntries(entries) };
    };
    return { document, isChanged: document !== source, variables };
  }

  #withoutPrefixes(document: DocumentNode): DocumentNode {
    return mapDefinitions(document, (definition) => {
      const name = nameOf(definition.type);
      const own = name.slice(subgraphPrefix.length);
      const isPrefixed = name === subgraphPrefix + own && !this.#schema.getType(name);
      return [isPrefixed && this.#schema.getType(own) ? withType(definition, own) : definition];
    });
  }

  #convertArguments(document: DocumentNode, uses: Map<string, Use[]>): DocumentNode {
    const info = new TypeInfo(this.#schema);
    const use = (source: string, place: Place): string => {
      // Inside a JSON literal, a variable can have any type.
      if (!place.type || place.type.name === 'JSON') return source;
      const all = uses.get(source) ?? [];
      uses.set(source, all);
      const same = all.find(
        ({ type, operator }) => type === place.type && operator === place.operator,
      );
      const name = same?.name ?? (all.length === 0 ? source : `__${source}_${all.length}`);
      if (!same) all.push({ ...place, source, name });
      return name;
    };
    return visit(
      document,
      visitWithTypeInfo(info, {
        Argument: {
          leave: (node) => {
            const type = getNamedType(info.getInputType()) as Place['type'];
            const changed = this.#changed.get(node.name.value) ?? [];
            const value = this.#literal(node.value, { type, changed }, use);
            return value === node.value ? undefined : { ...node, value };
          },
        },
      }),
    );
  }

  #define(definition: VariableDefinitionNode, use: Use): VariableDefinitionNode {
    const [declared, expected] = [nameOf(definition.type), use.type?.name ?? ''];
    // This also finds the generated inputs, such as IntFilter for BigIntFilter.
    const isFormer = use.changed.some(({ name, formerTypes }) =>
      formerTypes?.some((former) => stem(expected).replace(name, former) === stem(declared)),
    );
    const typed = isFormer && declared !== expected ? withType(definition, expected) : definition;
    const defaultValue =
      typed.defaultValue && this.#literal(typed.defaultValue, use, (name) => name);
    if (defaultValue === typed.defaultValue && use.name === use.source) return typed;
    return {
      ...typed,
      variable: named(typed.variable, use.name),
      defaultValue,
    } as VariableDefinitionNode;
  }

  #member({ type, changed }: Place, name: string): Place {
    const field = isInputObjectType(type) ? type.getFields()[name] : undefined;
    const own = this.#changed.get(name);
    // An operator, such as "to", can have the name of a changed field.
    return {
      type: field && getNamedType(field.type),
      changed: own ? [...new Set([...own, ...changed])] : changed,
      operator:
        changed.length > 0 && /^Date(Filter|Range)_*$/.test(type?.name ?? '') ? name : undefined,
    };
  }

  #literal(node: ValueNode, place: Place, use: (name: string, at: Place) => string): ValueNode {
    if (node.kind === Kind.VARIABLE) return named(node, use(node.name.value, place));
    if (node.kind === Kind.LIST) {
      const values = node.values.map((item) => this.#literal(item, place, use));
      return isSame(values, node.values) ? node : { ...node, values };
    }
    if (node.kind === Kind.OBJECT) {
      const fields = node.fields.map((field) => {
        const value = this.#literal(field.value, this.#member(place, field.name.value), use);
        return value === field.value ? field : { ...field, value };
      });
      return isSame(fields, node.fields) ? node : { ...node, fields };
    }
    const given = valueFromASTUntyped(node);
    const value = this.#value(given, place, false);
    if (value === given) return node;
    if (typeof value === 'string') return { kind: Kind.STRING, value };
    return { kind: Number.isInteger(value) ? Kind.INT : Kind.FLOAT, value: String(value) };
  }

  #value(value: unknown, place: Place, isCopy: boolean, depth = 0): unknown {
    const { type, changed } = place;
    const isObject = isInputObjectType(type);
    if (depth > maxNestingDepth || (!isObject && changed.length === 0)) return value;
    if (Array.isArray(value))
      return value.map((item) => this.#value(item, place, isCopy, depth + 1));
    if (isObject && isMembers(value))
      return Object.fromEntries(
        Object.entries(value).map(([name, member]) => [
          name,
          this.#value(member, this.#member(place, name), isCopy, depth + 1),
        ]),
      );
    const scalar = changed.find((one) => one.name === type?.name && conversionOf(one));
    // A decimal takes a number from the request's text, which has all its digits. Parsing may have rounded this one.
    if (!scalar || (isDecimalType(scalar) && !isCopy) || isLong(value)) return value;
    return convert(conversionOf(scalar), toDateBound(place.operator, value));
  }
}

const hasPrefixes = memoize(({ definitions }: DocumentNode) =>
  definitions.some(
    (node) =>
      node.kind === Kind.OPERATION_DEFINITION &&
      node.variableDefinitions?.some(({ type }) => nameOf(type).startsWith(subgraphPrefix)),
  ),
);

const isLong = (value: unknown) =>
  typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER;

/** A generated name gains underscores if the schema has taken it. */
const stem = (name: string): string => name.replaceAll('_', '');

function isSame(a: readonly ASTNode[], b: readonly ASTNode[]): boolean {
  return a.length === b.length && a.every((node, at) => node === b[at]);
}

function named<Node extends { readonly name: NameNode }>(node: Node, value: string): Node {
  return node.name.value === value ? node : { ...node, name: { ...node.name, value } };
}

function nameOf(type: TypeNode): string {
  return type.kind === Kind.NAMED_TYPE ? type.name.value : nameOf(type.type);
}

function withType(definition: VariableDefinitionNode, name: string): VariableDefinitionNode {
  return visit(definition, { NamedType: { leave: (node) => named(node, name) } });
}

function mapDefinitions(
  document: DocumentNode,
  map: (definition: VariableDefinitionNode) => readonly VariableDefinitionNode[],
): DocumentNode {
  const definitions = document.definitions.map((node) => {
    if (node.kind !== Kind.OPERATION_DEFINITION || !node.variableDefinitions) return node;
    const variableDefinitions = node.variableDefinitions.flatMap(map);
    return isSame(variableDefinitions, node.variableDefinitions)
      ? node
      : ({ ...node, variableDefinitions } satisfies OperationDefinitionNode);
  });
  return isSame(definitions, document.definitions) ? document : { ...document, definitions };
}
