import { GraphQLError } from 'graphql';
import {
  errorTable,
  replaceMarked,
  StoreError,
  textOf,
  withoutStack,
  type ErrorCode,
} from '../../base/errors.ts';
import type { Log } from '../../base/runtime/log.ts';
import type { Random } from '../../base/runtime/random.ts';
import { levels } from '../../data/metadata/levels.ts';
import { invalidVariableField } from './variable-errors.ts';

/** Codes of errors that occur before execution. */
type DocumentCode = (typeof documentCodes)[number];

const documentCodes = [
  'GRAPHQL_PARSE_FAILED',
  'GRAPHQL_VALIDATION_FAILED',
  'PERSISTED_QUERY_NOT_FOUND',
  'PERSISTED_QUERY_NOT_SUPPORTED',
] as const;

interface Deps {
  readonly log: Log;
  readonly random: Random;
  /** Whether custom resolvers or plugins run. As in Yoga, a `GraphQLError` that they throw is meant for the client. */
  readonly isExtended?: boolean;
}

const publicErrors = new WeakSet<GraphQLError>();
/** The causes of public errors, whose messages still have their marks. */
const causes = new WeakMap<GraphQLError, StoreError>();

/**
 * Converts an error to one that is safe to send, with `code`, `outcome` and `retryable` extensions.
 *
 * An unexpected error is logged and replaced by INTERNAL_SERVER_ERROR with only an `errorId`.
 */
export function publicError(error: unknown, { log, random, isExtended }: Deps): GraphQLError {
  const graphqlError = isGraphqlError(error) ? error : undefined;
  if (graphqlError && publicErrors.has(graphqlError)) return graphqlError;
  const storeError = findStoreError(error);
  if (storeError !== undefined) return fromStoreError(storeError, graphqlError);
  const request =
    graphqlError &&
    ((isExtended ? toExtensionError(graphqlError) : undefined) ?? toRequestError(graphqlError));
  if (request !== undefined) return request;
  const errorId = random.uuid();
  log.error(
    { errorId, err: graphqlError?.originalError ?? error, path: graphqlError?.path },
    'unexpected error',
  );
  return withExtensions(
    'Internal server error. Search the gateway log for this errorId to see the details.',
    graphqlError,
    {
      code: 'INTERNAL_SERVER_ERROR',
      outcome: 'UNKNOWN',
      retryable: false,
      errorId,
    },
    // Plugins report it. It is not serialized.
    graphqlError?.originalError ?? (error instanceof Error ? error : undefined),
  );
}

function fromStoreError(cause: StoreError, original: GraphQLError | undefined): GraphQLError {
  const mask = (): GraphQLError => withExtensions(cause.message, original, extensionsOf(cause));
  // A flood has thousands of these, and nobody reads their stack traces.
  const masked = cause.code === 'OVERLOADED' ? withoutStack(mask) : mask();
  causes.set(masked, cause);
  return masked;
}

/**
 * Corrects a public error of a mutation. Below a root field, it concerns only the payload: the write has run, and
 * sending the request again could apply it twice.
 */
export function withMutationOutcome(error: GraphQLError): GraphQLError {
  const { message, path = [], extensions } = error;
  if (path.length < 2) return asFailedMutation(error);
  if (extensions['outcome'] !== 'NONE' || !isPublicCode(extensions['code'])) return error;
  const start = 'The mutation has run, but a part of its result cannot be read.';
  return withExtensions(`${start} ${message}`, error, {
    ...extensions,
    outcome: 'UNKNOWN',
    retryable: false,
  });
}

/** Many writes start with a read, possibly of another keyspace. Its failure must name what the caller asked for. */
function asFailedMutation(error: GraphQLError): GraphQLError {
  const cause = causes.get(error);
  if (!cause) return error;
  const message =
    cause.code === 'READ_TIMEOUT'
      ? `Cannot complete the mutation. ${cause.message}`
      : textOf(replaceMarked(cause.phrase, 'step', () => 'complete the mutation, which needs'));
  if (message === cause.message) return error;
  return withExtensions(message, error, { ...error.extensions });
}

/** A plugin may use another copy of graphql-js. */
export function isGraphqlError(error: unknown): error is GraphQLError {
  return (
    error instanceof GraphQLError ||
    Object.prototype.toString.call(error) === '[object GraphQLError]'
  );
}

/** Handles a `GraphQLError` with a custom code, or one without a code that a field threw. */
function toExtensionError(error: GraphQLError): GraphQLError | undefined {
  const { message, extensions, path } = error;
  const { code } = extensions;
  if (isDocumentCode(code) || isPublicCode(code)) return undefined;
  if (code === undefined && path === undefined) return undefined;
  let cause: Error = error;
  while (isGraphqlError(cause) && cause.originalError) cause = cause.originalError;
  if (!isGraphqlError(cause)) return undefined;
  // Other fields may have run, and so may a part of this one.
  const defaults = { code: 'EXTENSION_ERROR', outcome: 'UNKNOWN', retryable: false };
  return withExtensions(message, error, { ...defaults, ...extensions });
}

/** Adds the standard extensions to a request error or an already public error. Returns undefined for others. */
function toRequestError(graphqlError: GraphQLError): GraphQLError | undefined {
  const { code } = graphqlError.extensions;
  if (isDocumentCode(code)) {
    return withExtensions(graphqlError.message, graphqlError, {
      outcome: 'NONE',
      retryable: false,
      ...graphqlError.extensions,
    });
  }
  const field = invalidVariableField(graphqlError);
  const blamed = field && { fields: [{ ...field, message: truncateMessage(field.message) }] };
  if (isPublicCode(code)) {
    const { outcome, retry } = errorTable[code];
    return withExtensions(graphqlError.message, graphqlError, {
      outcome,
      retryable: retry,
      ...blamed,
      ...graphqlError.extensions,
    });
  }
  if (!isClientError(graphqlError)) return undefined;
  const extensions = { code: 'BAD_USER_INPUT', outcome: 'NONE', retryable: false, ...blamed };
  return withExtensions(graphqlError.message, graphqlError, extensions);
}

/** Detects graphql-js errors about the request itself, such as coercion errors. They have no underlying cause. */
function isClientError(error: GraphQLError): boolean {
  if (error.originalError === undefined) return true;
  return error.path === undefined && error.originalError instanceof GraphQLError;
}

export function findStoreError(error: unknown): StoreError | undefined {
  let cause = error;
  for (let depth = 0; depth < 8 && cause instanceof Error; depth++) {
    if (cause instanceof StoreError) return cause;
    cause = cause instanceof GraphQLError ? cause.originalError : cause.cause;
  }
  return undefined;
}

export function extensionsOf(storeError: StoreError): Record<string, unknown> {
  const { code, outcome, retryable, details } = storeError;
  // `givesDocumentSize` is for the access rules, not for clients.
  const { givesDocumentSize, ...extensions } = details;
  return { ...extensions, code, outcome, retryable };
}

/** Advice for common mistakes, by the end of the message that graphql-js reports for them. */
const advice = [
  [/ in "ConsistencyLevel" enum\.$/, `Use one of: ${Object.keys(levels).join(', ')}.`],
  [
    /"JSON!"(, found null| must not be null| not to be null)\.$/,
    'To remove a value, delete its key.',
  ],
] as const;

function withAdvice(message: string): string {
  const [, text] = advice.find(([pattern]) => pattern.test(message)) ?? [];
  return text === undefined ? message : `${message} ${text}`;
}

/** Shortens long messages, since graphql-js quotes invalid values in full. */
function truncateMessage(message: string): string {
  const [head, tail] = [500, 300];
  if (message.length <= head + tail) return message;
  return `${message.slice(0, head)} … ${message.slice(-tail)}`.toWellFormed();
}

function withExtensions(
  message: string,
  original: GraphQLError | undefined,
  extensions: Record<string, unknown>,
  originalError?: Error,
): GraphQLError {
  // Yoga and its plugins choose a status in `http`, which clients must not see.
  const http = { value: original?.extensions['http'], enumerable: false, writable: true };
  const error = new GraphQLError(withAdvice(truncateMessage(message)), {
    nodes: original?.nodes ?? null,
    source: original?.source ?? null,
    positions: original?.positions ?? null,
    path: original?.path ?? null,
    extensions: Object.defineProperty(extensions, 'http', http),
    originalError: originalError ?? null,
  });
  publicErrors.add(error);
  return error;
}

function isDocumentCode(code: unknown): code is DocumentCode {
  return documentCodes.includes(code as DocumentCode);
}

function isPublicCode(code: unknown): code is ErrorCode {
  return typeof code === 'string' && Object.hasOwn(errorTable, code);
}
