import {
  getDirectiveValues,
  GraphQLIncludeDirective,
  GraphQLSkipDirective,
  Kind,
  type DocumentNode,
  type FieldNode,
  type FragmentDefinitionNode,
  type GraphQLResolveInfo,
  type OperationDefinitionNode,
  type SelectionNode,
  type SelectionSetNode,
} from 'graphql';

interface SelectionScope {
  readonly fragments: Readonly<Record<string, FragmentDefinitionNode>>;
  readonly variables: Readonly<Record<string, unknown>>;
}

/**
 * Yields the fields of a selection set, expanding fragments and applying `@skip` and `@include`. The document must be
 * validated, so that it has no fragment cycles.
 */
export function* selectedFields(
  { selections }: SelectionSetNode,
  scope: SelectionScope,
): Generator<FieldNode> {
  for (const selection of selections) {
    if (!isSelected(selection, scope.variables)) continue;
    if (selection.kind === Kind.FIELD) {
      yield selection;
      continue;
    }
    const inner =
      selection.kind === Kind.INLINE_FRAGMENT ? selection : scope.fragments[selection.name.value];
    if (inner) yield* selectedFields(inner.selectionSet, scope);
  }
}

/** Ignores `@skip` and `@include`. Visits each fragment once, so it is safe for an invalid document. */
export function rootFieldsOf(
  document: DocumentNode,
  operation: Pick<OperationDefinitionNode, 'selectionSet'>,
): FieldNode[] {
  const unvisited = new Map<string, SelectionSetNode>();
  for (const definition of document.definitions)
    if (definition.kind === Kind.FRAGMENT_DEFINITION)
      unvisited.set(definition.name.value, definition.selectionSet);
  const collect = ({ selections }: SelectionSetNode): FieldNode[] =>
    selections.flatMap((selection) => {
      if (selection.kind === Kind.FIELD) return selection;
      if (selection.kind === Kind.INLINE_FRAGMENT) return collect(selection.selectionSet);
      const fragment = unvisited.get(selection.name.value);
      unvisited.delete(selection.name.value);
      return fragment ? collect(fragment) : [];
    });
  return collect(operation.selectionSet);
}

/** Returns true if the field selects `value` at any depth, as opposed to only keys and metadata. */
export function selectsValues(info: GraphQLResolveInfo): boolean {
  const cached = selectsValuesCache.get(info.fieldNodes);
  if (cached !== undefined) return cached;
  const result = containsValueField(info);
  // Caching is safe: only compiled documents reuse `fieldNodes`, and their selections do not depend on variables.
  selectsValuesCache.set(info.fieldNodes, result);
  return result;
}

const selectsValuesCache = new WeakMap<readonly FieldNode[], boolean>();

function containsValueField({
  fieldNodes,
  fragments,
  variableValues,
}: GraphQLResolveInfo): boolean {
  const scope = { fragments, variables: variableValues };
  // Visit each selection set once, since nested fragment spreads can expand exponentially.
  const seen = new Set<SelectionSetNode>();
  const hasValue = ({ name, selectionSet }: FieldNode): boolean => {
    if (name.value === 'value') return true;
    if (!selectionSet || seen.has(selectionSet)) return false;
    seen.add(selectionSet);
    return selectedFields(selectionSet, scope).some(hasValue);
  };
  return fieldNodes.some(hasValue);
}

/** Returns true if the operation has a field named `session` at any depth, even one that it skips. */
export function selectsSession({ operation, fragments }: GraphQLResolveInfo): boolean {
  const cached = selectsSessionCache.get(operation);
  if (cached !== undefined) return cached;
  const seen = new Set<SelectionSetNode>();
  const hasSession = (set: SelectionSetNode | undefined): boolean => {
    if (!set || seen.has(set)) return false;
    seen.add(set);
    return set.selections.some((node) => {
      if (node.kind === Kind.FRAGMENT_SPREAD)
        return hasSession(fragments[node.name.value]?.selectionSet);
      return (
        (node.kind === Kind.FIELD && node.name.value === 'session') || hasSession(node.selectionSet)
      );
    });
  };
  const result = hasSession(operation.selectionSet);
  selectsSessionCache.set(operation, result);
  return result;
}

const selectsSessionCache = new WeakMap<OperationDefinitionNode, boolean>();

function isSelected(node: SelectionNode, variables: SelectionScope['variables']): boolean {
  if (!node.directives || node.directives.length === 0) return true;
  if (getDirectiveValues(GraphQLSkipDirective, node, variables)?.['if'] === true) return false;
  return getDirectiveValues(GraphQLIncludeDirective, node, variables)?.['if'] !== false;
}
