import type { TypedDocumentNode } from '@apollo/client';
import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { visit } from 'graphql';
import type { EntryState } from './documents.ts';

/** Arguments and fields that the hooks use but the previous release lacks. */
const newNames = ['keepExpiry', 'overwrite', 'strictContext'];
const unknownName = new RegExp(`^(Unknown argument|Cannot query field) "(${newNames.join('|')})"`);

type Variables = Readonly<Record<string, unknown>>;

/** Returns whether a gateway of the previous release rejected the document, in which case nothing was executed. */
export function isFromOlderGateway(error: unknown): boolean {
  return (
    CombinedGraphQLErrors.is(error) && error.errors.some(({ message }) => unknownName.test(message))
  );
}

const olderDocuments = new WeakMap<object, unknown>();

/** Returns a document without the arguments and fields that the previous release lacks. */
export function olderDocument<Data, V>(
  document: TypedDocumentNode<Data, V>,
): TypedDocumentNode<Data, V> {
  const dropIfNew = ({ name }: { name: { value: string } }) =>
    newNames.includes(name.value) ? null : undefined;
  if (!olderDocuments.has(document))
    olderDocuments.set(
      document,
      visit(document, {
        Argument: dropIfNew,
        Field: dropIfNew,
        VariableDefinition: ({ variable }) => dropIfNew(variable),
      }),
    );
  return olderDocuments.get(document) as TypedDocumentNode<Data, V>;
}

export function usesNewArguments(variables: Variables): boolean {
  return newNames.some((name) => name in variables);
}

/** Converts a write to the previous release's arguments. Throws if that would change an expiry that must be kept. */
export function olderVariables(
  { keepExpiry, overwrite, strictContext: _strictContext, ...variables }: Variables,
  latest: EntryState | undefined,
): Variables {
  if (keepExpiry && latest?.exists && latest.expiresAt !== null)
    throw new Error(
      `Cannot keep the expiry of key ${JSON.stringify(variables['key'])}: the gateway does not support keepExpiry. Upgrade it, or write with keepExpiry: false.`,
    );
  return overwrite && latest ? { ...variables, context: latest.context } : variables;
}
