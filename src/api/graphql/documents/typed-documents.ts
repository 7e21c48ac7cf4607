import {
  Kind,
  KnownFragmentNamesRule,
  LoneAnonymousOperationRule,
  NoFragmentCyclesRule,
  NoUndefinedVariablesRule,
  NoUnusedFragmentsRule,
  NoUnusedVariablesRule,
  UniqueArgumentNamesRule,
  UniqueFragmentNamesRule,
  UniqueOperationNamesRule,
  UniqueVariableNamesRule,
  type DocumentNode,
  type FieldNode,
  type GraphQLSchema,
  type ValidationRule,
} from 'graphql';
import { rootFieldsOf } from './selected-fields.ts';

/**
 * Returns true if some tenant's schema could accept a document that `base` does not: it has `@transaction`, or an
 * unknown root field with a selection, which every generated root field needs. The document need not be valid.
 */
export function mayBeTyped(document: DocumentNode, base: GraphQLSchema): boolean {
  return document.definitions.some((definition) => {
    if (definition.kind !== Kind.OPERATION_DEFINITION) return false;
    if (definition.directives?.some(({ name }) => name.value === 'transaction')) return true;
    const known = base.getRootType(definition.operation)?.getFields() ?? {};
    return rootFieldsOf(document, definition).some(
      ({ name, selectionSet }) =>
        selectionSet !== undefined && !name.value.startsWith('__') && !(name.value in known),
    );
  });
}

const connectionFields = ['nodes', 'edges', 'totalCount', 'aggregate', 'groups'];

/**
 * Returns true if a root field has the shape of a generated one, even under a built-in name. At `/app/graphql`, a model
 * can have a name such as `Tenant`.
 */
export function hasGeneratedShape(document: DocumentNode): boolean {
  const isGenerated = ({ arguments: args = [], selectionSet }: FieldNode): boolean => {
    const names = args.map(({ name }) => name.value);
    if (names.includes('keyspace')) return false;
    if (names.includes('id') || names.includes('input')) return true;
    return (selectionSet?.selections ?? []).some((node) =>
      node.kind === Kind.FIELD ? connectionFields.includes(node.name.value) : names.length > 0,
    );
  };
  return document.definitions.some(
    (node) =>
      node.kind === Kind.OPERATION_DEFINITION && rootFieldsOf(document, node).some(isGenerated),
  );
}

/** The validation rules whose result is the same for every schema. */
export const schemaIndependentRules: readonly ValidationRule[] = [
  KnownFragmentNamesRule,
  LoneAnonymousOperationRule,
  NoFragmentCyclesRule,
  NoUndefinedVariablesRule,
  NoUnusedFragmentsRule,
  NoUnusedVariablesRule,
  UniqueArgumentNamesRule,
  UniqueFragmentNamesRule,
  UniqueOperationNamesRule,
  UniqueVariableNamesRule,
];
