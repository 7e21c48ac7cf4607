/** `extensions.quorate` asks a gateway for more than a document says, so that the document can stay unchanged. */
import type { ApolloLink } from '@apollo/client';

export type Extension = Readonly<Record<string, unknown>>;

/** The part of a context from which `Transport` takes the extension. */
export interface ExtensionContext {
  readonly quorateExtension?: Extension | undefined;
}

export function extensionOf(
  message: { readonly extensions?: Extension | undefined } | undefined,
): Extension | undefined {
  return message?.extensions?.['quorate'] as Extension | undefined;
}

/** Adds members to an operation's extension. */
export function extendOperation(operation: ApolloLink.Operation, members: Extension): void {
  const quorate = { ...extensionOf(operation), ...members };
  operation.extensions = { ...operation.extensions, quorate };
  operation.setContext(({ http }: { http?: object }) => ({ http: withExtensions(http) }));
}

export function withExtensions(http: object | undefined) {
  return { ...http, includeExtensions: true };
}
