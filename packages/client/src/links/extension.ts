/** `extensions.quorate` asks a gateway for more than a document says, so that the document can stay unchanged. */
import type { ApolloLink } from '@apollo/client';

export type Extension = Readonly<Record<string, unknown>>;

export interface ExtensionContext {
  /** Whether a gateway has replied to the extension. */
  readonly quorateHasExtension?: boolean | undefined;
  /** The extension that `Transport` sends. */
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

/**
 * Returns whether a gateway must refuse an operation instead of ignoring its extension. The session link then sends the
 * token in a list, which older gateways refuse before they run anything.
 */
export function needsExtension(operation: ApolloLink.Operation): boolean {
  const { writes, unused, resume } = extensionOf(operation) ?? {};
  const { quorateHasExtension } = operation.getContext() as ExtensionContext;
  return Boolean(writes ?? unused ?? (resume && quorateHasExtension));
}

/** These take a response, its errors, or CombinedGraphQLErrors. */
export const lacksExtension = refusal('BAD_USER_INPUT', /^extensions\.session$/);
export const refusesExtension = refusal('BAD_USER_INPUT', /^extensions\./);
export const isKeyUsed = refusal('CONFLICT', /^unused$/);
export const isUntrusted = refusal('FORBIDDEN', /^query$/);

function refusal(code: string, field: RegExp): (failure: unknown) => boolean {
  return (failure) => {
    const { errors = failure } = Object(failure) as { errors?: unknown };
    const [first] = Array.isArray(errors) ? (errors as { extensions?: Extension }[]) : [];
    return first?.extensions?.['code'] === code && field.test(String(first.extensions['field']));
  };
}
