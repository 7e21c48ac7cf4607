import { CombinedGraphQLErrors, ServerError, ServerParseError } from '@apollo/client/errors';

/** Indicates that an operation was rejected because its user is no longer signed in. */
export class IdentityError extends Error {
  override readonly name = 'IdentityError';
}

/** Indicates that a hook's write was rejected because it would have replaced a version that the hook never rendered. */
export class ConflictError extends Error {
  override readonly name = 'ConflictError';
  readonly code = 'CONFLICT';
  /** The value that was not saved, or undefined for a deletion. */
  readonly unsaved: unknown;

  constructor({ keyspace, key }: { keyspace: string; key: string }, unsaved: unknown) {
    super(
      `Cannot write key ${JSON.stringify(key)} in keyspace "${keyspace}": another client changed it first. Review the current value and save again.`,
    );
    this.unsaved = unsaved;
  }
}

/** Returns whether a gateway responded with this error code. */
export function hasCode(error: unknown, code: string): boolean {
  return (
    CombinedGraphQLErrors.is(error) &&
    error.errors.some(({ extensions }) => extensions?.['code'] === code)
  );
}

/** Apollo also wraps some socket failures in CombinedGraphQLErrors, but only a gateway's errors have a code. */
export function isRefusal(error: unknown): boolean {
  return (
    CombinedGraphQLErrors.is(error) && error.errors.some(({ extensions }) => extensions?.['code'])
  );
}

/**
 * Returns the messages that a form can show beside its inputs, by the name of the field: `{ title: 'Enter a title.' }`.
 * They come from the types of an input variable, `@check`, a counter's bounds and unique indexes. A list's elements share
 * the name of the list, and an embedded field has a name such as `address.city`. The result is empty for other errors.
 */
export function fieldErrors(error: unknown): Readonly<Record<string, string>> {
  const messages = new Map<string, string>();
  for (const { extensions } of CombinedGraphQLErrors.is(error) ? error.errors : []) {
    const fields: unknown = extensions?.['fields'];
    for (const field of Array.isArray(fields) ? (fields as unknown[]) : []) {
      const { path, message } = Object(field) as Record<string, unknown>;
      if (typeof path !== 'string' || typeof message !== 'string') continue;
      const name = path.replace(/(\[\d*\])+$/, '');
      if (!messages.has(name)) messages.set(name, message);
    }
  }
  return Object.fromEntries(messages);
}

/** Returns whether a gateway or a proxy rejected the credential. */
export function isUnauthenticated(error: unknown): boolean {
  if (ServerError.is(error) || ServerParseError.is(error)) return error.statusCode === 401;
  return hasCode(error, 'UNAUTHENTICATED');
}

export function asError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown), { cause: thrown });
}

const unsent = Symbol.for('quorate.unsent');

/** Marks an error that stopped a request before it was sent. */
export function markUnsent(error: Error): Error {
  Reflect.defineProperty(error, unsent, { value: true });
  return error;
}

/** Returns whether a failed write was definitely not applied. */
export function wroteNothing(error: unknown): boolean {
  if (unsent in (Object(error) as object) || isUnauthenticated(error)) return true;
  return (
    CombinedGraphQLErrors.is(error) &&
    error.errors.every(({ extensions }) => extensions?.['outcome'] === 'NONE')
  );
}
