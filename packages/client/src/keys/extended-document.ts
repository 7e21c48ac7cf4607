import type { TypedDocumentNode } from '@apollo/client';
import { visit, type DocumentNode, type FieldNode, type OperationDefinitionNode } from 'graphql';

/**
 * Returns a function that extends a document with the variables of `source`. The document's first field gets the
 * arguments and selections of the field of `source`.
 */
export function createExtender(
  source: DocumentNode,
): <Data, Variables>(
  document: TypedDocumentNode<Data, Variables>,
) => TypedDocumentNode<Data, Variables> {
  const additions = source.definitions[0] as OperationDefinitionNode;
  const extended = new WeakMap<object, DocumentNode>();
  return (document) => {
    const result =
      extended.get(document) ??
      visit(document, { OperationDefinition: (node) => extendOperation(node, additions) });
    extended.set(document, result);
    return result;
  };
}

function extendOperation(
  operation: OperationDefinitionNode,
  additions: OperationDefinitionNode,
): OperationDefinitionNode {
  const [field, ...others] = operation.selectionSet.selections as [FieldNode, ...FieldNode[]];
  const [added] = additions.selectionSet.selections as [FieldNode];
  const selections = [field, added].flatMap(({ selectionSet }) => selectionSet?.selections ?? []);
  const read = {
    ...field,
    arguments: [field, added].flatMap((node) => node.arguments ?? []),
    selectionSet: { ...operation.selectionSet, selections },
  };
  return {
    ...operation,
    variableDefinitions: [operation, additions].flatMap((node) => node.variableDefinitions ?? []),
    selectionSet: { ...operation.selectionSet, selections: [read, ...others] },
  };
}
