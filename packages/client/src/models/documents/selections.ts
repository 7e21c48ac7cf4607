import { getMainDefinition } from '@apollo/client/utilities';
import {
  Kind,
  valueFromASTUntyped,
  type ArgumentNode,
  type DirectiveNode,
  type DocumentNode,
  type FieldNode,
  type FragmentDefinitionNode,
  type SelectionNode,
  type ValueNode,
} from 'graphql';
import { membersOf, type Values } from '../schema/catalog.ts';
import type { ListSpec } from '../schema/list-spec.ts';

export interface Request {
  readonly query: DocumentNode;
  readonly variables: Values;
  /** Sent as `extensions.quorate`. */
  readonly extension?: Values;
  /** The root fields of the response, if they are not those of `query`. */
  readonly fields?: readonly Selected[];
}

/** All occurrences of one response key, merged as execution merges them. */
export interface Selected {
  readonly key: string;
  readonly name: string;
  readonly node: FieldNode;
  readonly args: Values;
  /** See `unsuppliedIn`. */
  readonly unsupplied: readonly ArgumentNode[];
  readonly fields: readonly Selected[];
  /** The field of each type in a fragment. The members of a union may give one key to different fields. */
  readonly byType?: ReadonlyMap<unknown, Pick<Selected, 'name' | 'args'>>;
}

/**
 * Resolves a request's fragments, variables, `@skip` and `@include`. It ignores type conditions: records are object
 * types, and a field of another member of a union is simply absent from the response.
 */
export function selectedFields({ query, variables }: Request): Selected[] {
  const fragments = fragmentsOf(query);
  const collect = (selections: readonly Scoped[]): Selected[] => {
    const groups = new Map<string, Group>();
    const add = ({ node, spreads, on }: Scoped): void => {
      if (!isIncluded(node, variables)) return;
      if (node.kind !== Kind.FIELD) return expand({ node, spreads, on }, fragments).forEach(add);
      const key = (node.alias ?? node.name).value;
      const group = groups.get(key) ?? { node, children: [] };
      groups.set(key, group);
      if (on !== undefined && (node.alias ?? node.arguments?.[0]))
        (group.byType ??= new Map()).set(on, {
          name: node.name.value,
          args: argumentsOf(node, variables),
        });
      group.children.push(...scoped(node.selectionSet?.selections, spreads));
    };
    selections.forEach(add);
    return [...groups].map(([key, { node, children, byType }]) => {
      const args = argumentsOf(node, variables);
      const fields = collect(children);
      return {
        key,
        name: node.name.value,
        node,
        args,
        fields,
        unsupplied: unsuppliedIn(node, variables),
        ...(byType && { byType }),
      };
    });
  };
  return collect(scoped(getMainDefinition(query).selectionSet.selections, []));
}

interface Group {
  readonly node: FieldNode;
  readonly children: Scoped[];
  byType?: Map<unknown, Pick<Selected, 'name' | 'args'>>;
}

/** A selection with the fragments that enclose it, so that a cycle of fragments ends. */
interface Scoped {
  readonly node: SelectionNode;
  readonly spreads: readonly string[];
  /** The type condition of the nearest fragment. */
  readonly on?: string | undefined;
}

function scoped(
  nodes: readonly SelectionNode[] | undefined,
  spreads: readonly string[],
  on?: string,
): Scoped[] {
  return (nodes ?? []).map((node) => ({ node, spreads, on }));
}

function expand({ node, spreads, on }: Scoped, fragments: Map<string, FragmentDefinitionNode>) {
  if (node.kind === Kind.INLINE_FRAGMENT)
    return scoped(node.selectionSet.selections, spreads, node.typeCondition?.name.value ?? on);
  const name = node.name.value;
  const fragment = spreads.includes(name) ? undefined : fragments.get(name);
  return scoped(
    fragment?.selectionSet.selections,
    [...spreads, name],
    fragment?.typeCondition.name.value,
  );
}

export function fragmentsOf({ definitions }: DocumentNode): Map<string, FragmentDefinitionNode> {
  const fragments = definitions.filter((node) => node.kind === Kind.FRAGMENT_DEFINITION);
  return new Map(fragments.map((node) => [node.name.value, node]));
}

function isIncluded({ directives = [] }: SelectionNode, variables: Values): boolean {
  return directives.every((directive) => {
    const name = directive.name.value;
    if (name !== 'skip' && name !== 'include') return true;
    return (argumentsOf(directive, variables)['if'] === true) === (name === 'include');
  });
}

export function argumentsOf(node: FieldNode | DirectiveNode, variables: Values): Values {
  return Object.fromEntries(
    (node.arguments ?? []).map(({ name, value }) => [
      name.value,
      valueFromASTUntyped(value, variables),
    ]),
  );
}

/** Returns the arguments that use a variable which was not supplied. */
export function unsuppliedIn(
  field: FieldNode | null,
  variables: Values | undefined,
): readonly ArgumentNode[] {
  return (field?.arguments ?? []).filter(({ value }) => lacksVariable(value, variables));
}

/**
 * Returns whether a missing variable is in an index's argument or inside `where`. A gateway refuses that, so the client
 * must too.
 */
export function lacksOperand(
  { selection }: ListSpec,
  unsupplied: readonly ArgumentNode[],
): boolean {
  const { model, index } = selection;
  return unsupplied.some(({ name: { value: name }, value }) => {
    const current = model.shape.fields.find((field) => field.name === name)?.aliasOf ?? name;
    const isInFilter = /^where_*$/.test(name) && value.kind === Kind.OBJECT;
    return isInFilter || index?.fields.includes(current);
  });
}

function lacksVariable(node: ValueNode, variables: Values | undefined): boolean {
  if (node.kind === Kind.VARIABLE) return variables?.[node.name.value] === undefined;
  if (node.kind === Kind.LIST) return node.values.some((item) => lacksVariable(item, variables));
  return (
    node.kind === Kind.OBJECT && node.fields.some(({ value }) => lacksVariable(value, variables))
  );
}

/** Copies the selected parts of a response. With `as: 'name'`, it also replaces aliases with field names. */
export function project(data: unknown, fields: readonly Selected[], as: 'key' | 'name'): unknown {
  if (fields.length === 0 || typeof data !== 'object' || data === null) return data;
  if (Array.isArray(data)) return data.map((item) => project(item, fields, as));
  const members = membersOf(data);
  return Object.fromEntries(
    fields
      .filter(({ key }) => Object.hasOwn(members, key))
      .map((field) => [field[as], project(members[field.key], field.fields, as)]),
  );
}

/** Returns the selections of a field, under whichever aliases it has. */
export function named(fields: readonly Selected[], name: string): Selected[] {
  return fields.filter((field) => field.name === name);
}

/** Returns the response's value of a field, under whichever alias it has. */
export function valueOf(data: unknown, fields: readonly Selected[], name: string): unknown {
  const members = membersOf(data);
  const field = fields.find((one) => one.name === name && Object.hasOwn(members, one.key));
  return field && members[field.key];
}
