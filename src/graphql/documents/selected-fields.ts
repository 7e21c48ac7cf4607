import {
  getDirectiveValues,
  GraphQLIncludeDirective,
  GraphQLSkipDirective,
  Kind,
  type FieldNode,
  type FragmentDefinitionNode,
  type GraphQLResolveInfo,
  type SelectionNode,
  type SelectionSetNode,
} from 'graphql';

interface Within {
  readonly fragments: Readonly<Record<string, FragmentDefinitionNode>>;
  readonly variables: Readonly<Record<string, unknown>>;
}

/**
 * The fields of a selection, those of its fragments too, that `@skip` and `@include` leave with these
 * variables. Of a validated document: no fragment is in itself.
 */
export function* selectedFields(
  { selections }: SelectionSetNode,
  within: Within,
): Generator<FieldNode> {
  for (const selection of selections) {
    if (!isSelected(selection, within.variables)) continue;
    if (selection.kind === Kind.FIELD) {
      yield selection;
      continue;
    }
    const inner =
      selection.kind === Kind.INLINE_FRAGMENT ? selection : within.fragments[selection.name.value];
    if (inner) yield* selectedFields(inner.selectionSet, within);
  }
}

/** Whether a field of entries is answered with values, and not only with keys and what is known of them. */
export function showsValues(info: GraphQLResolveInfo): boolean {
  const known = showing.get(info.fieldNodes);
  if (known !== undefined) return known;
  const shows = selectsValue(info);
  // Only a compiled document asks with the same list again, and no variable decides what that one selects.
  showing.set(info.fieldNodes, shows);
  return shows;
}

const showing = new WeakMap<readonly FieldNode[], boolean>();

function selectsValue({ fieldNodes, fragments, variableValues }: GraphQLResolveInfo): boolean {
  const within = { fragments, variables: variableValues };
  // Fragments may spread each other many times over: each selection is looked at once.
  const seen = new Set<SelectionSetNode>();
  const holds = ({ name, selectionSet }: FieldNode): boolean => {
    if (name.value === 'value') return true;
    if (!selectionSet || seen.has(selectionSet)) return false;
    seen.add(selectionSet);
    return selectedFields(selectionSet, within).some(holds);
  };
  return fieldNodes.some(holds);
}

function isSelected(node: SelectionNode, variables: Within['variables']): boolean {
  if (!node.directives || node.directives.length === 0) return true;
  if (getDirectiveValues(GraphQLSkipDirective, node, variables)?.['if'] === true) return false;
  return getDirectiveValues(GraphQLIncludeDirective, node, variables)?.['if'] !== false;
}
