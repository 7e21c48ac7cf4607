/** Whether a failed request wrote anything: definitely not (`NONE`), or possibly (`UNKNOWN`). */
export type Outcome = 'NONE' | 'UNKNOWN';

/**
 * The error codes, each with its default retryability, outcome and HTTP status. This table is part of the public
 * contract (docs/reference/errors.md).
 */
export const errorTable = {
  BAD_USER_INPUT: { retry: false, outcome: 'NONE', http: 400 },
  UNAUTHENTICATED: { retry: false, outcome: 'NONE', http: 401 },
  FORBIDDEN: { retry: false, outcome: 'NONE', http: 403 },
  KEYSPACE_NOT_FOUND: { retry: false, outcome: 'NONE', http: 200 },
  KEYSPACE_RESTORING: { retry: true, outcome: 'NONE', http: 200 },
  INDEX_BUILDING: { retry: true, outcome: 'NONE', http: 200 },
  LIMIT_EXCEEDED: { retry: true, outcome: 'NONE', http: 429 },
  OVERLOADED: { retry: true, outcome: 'NONE', http: 503 },
  QUORUM_UNAVAILABLE: { retry: true, outcome: 'NONE', http: 200 },
  READ_TIMEOUT: { retry: true, outcome: 'NONE', http: 200 },
  SESSION_UNSATISFIED: { retry: true, outcome: 'NONE', http: 200 },
  LEVEL_NOT_ALLOWED: { retry: false, outcome: 'NONE', http: 200 },
  TOO_MANY_SIBLINGS: { retry: false, outcome: 'NONE', http: 200 },
  CONFLICT: { retry: false, outcome: 'NONE', http: 200 },
  NOT_FOUND: { retry: false, outcome: 'NONE', http: 200 },
  INVALID_RECORD: { retry: false, outcome: 'NONE', http: 200 },
  UNIQUE_VIOLATION: { retry: false, outcome: 'NONE', http: 200 },
  CONTENDED: { retry: true, outcome: 'NONE', http: 200 },
  WRITE_UNCERTAIN: { retry: false, outcome: 'UNKNOWN', http: 200 },
  INTERNAL_SERVER_ERROR: { retry: false, outcome: 'UNKNOWN', http: 500 },
} as const satisfies Record<string, { retry: boolean; outcome: Outcome; http: number }>;

export type ErrorCode = keyof typeof errorTable;

/**
 * A part of a message that a caller may need to change. The author marks it, so that no caller depends on the wording:
 * - `step` is the verb of a failed read, which may have been only a step of a write.
 * - `field` is the stored path of a record's field, which may have been renamed.
 * - `name` is an argument, option or term that another command or query calls something else.
 * - `option` recommends an option that only some commands have.
 */
type Role = 'step' | 'field' | 'name' | 'option';

interface MessagePart {
  readonly text: string;
  readonly role?: Role;
}

/** Plain text, or text with marked parts, such as phrase`Field "${marked('field', path)}" is required.` */
export type Phrase = string | readonly MessagePart[];

export function marked(role: Role, text: string): Phrase {
  return [{ role, text }];
}

/** A template tag that keeps the marks of its values. */
export function phrase(texts: TemplateStringsArray, ...values: (Phrase | number)[]): Phrase {
  return texts.flatMap((text, index) => [{ text }, ...partsOf(values[index] ?? '')]);
}

export function joinPhrases(phrases: readonly Phrase[], separator: string): Phrase {
  return phrases.flatMap((one, index) => [{ text: index > 0 ? separator : '' }, ...partsOf(one)]);
}

export function textOf(message: Phrase): string {
  return typeof message === 'string' ? message : message.map(({ text }) => text).join('');
}

export function replaceMarked(
  message: Phrase,
  role: Role,
  replace: (text: string) => string,
): Phrase {
  return partsOf(message).map((part) =>
    part.role === role ? { role, text: replace(part.text) } : part,
  );
}

/** Adds a final period if there is none. */
export function asSentence(message: Phrase): Phrase {
  return textOf(message).endsWith('.') ? message : phrase`${message}.`;
}

/** Returns the message of a failed read or write. `problem` continues the sentence. */
export function cannot(
  action: 'read from' | 'read a range from' | 'write to',
  keyspace: string,
  problem: Phrase,
): Phrase {
  const verb = action === 'write to' ? action : marked('step', action);
  return phrase`Cannot ${verb} keyspace "${keyspace}": ${problem}`;
}

function partsOf(value: Phrase | number): readonly MessagePart[] {
  return typeof value === 'object' ? value : [{ text: String(value) }];
}

/** An error that keeps the marks of its message. To keep them in an error that wraps it, use `phrase`, not `message`. */
export class PhrasedError extends Error {
  // Private, so that the log does not repeat the message.
  readonly #phrase: Phrase;

  constructor(message: Phrase) {
    super(textOf(message));
    this.#phrase = message;
  }

  get phrase(): Phrase {
    return this.#phrase;
  }
}

/**
 * The error class of all layers above the coordinator.
 *
 * `details` is sent to the client verbatim in `extensions`, so it must be plain JSON without secrets.
 * `details.outcome: 'UNKNOWN'` and `details.retryable` override the defaults in `errorTable`.
 */
export class StoreError extends PhrasedError {
  readonly code: ErrorCode;
  readonly details: Readonly<Record<string, unknown>>;

  constructor(code: ErrorCode, message: Phrase, details: Readonly<Record<string, unknown>> = {}) {
    super(message);
    this.name = 'StoreError';
    this.code = code;
    this.details = details;
  }

  get retryable(): boolean {
    const { retryable } = this.details;
    return typeof retryable === 'boolean' ? retryable : errorTable[this.code].retry;
  }

  get outcome(): Outcome {
    return this.details['outcome'] === 'UNKNOWN' ? 'UNKNOWN' : errorTable[this.code].outcome;
  }
}

/**
 * Creates an error without a stack trace, for admission rejections. These can occur thousands of times per second, and
 * capturing the stack would be a tenth of their cost.
 */
export function withoutStack<Result>(create: () => Result): Result {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    return create();
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/** For `catch`: turns a StoreError into undefined, and rethrows any other error. */
export function unlessUnexpected(error: unknown): undefined {
  if (error instanceof StoreError) return undefined;
  throw error;
}

/** Callers must truncate a long `details.value`, because it is sent to the client. */
export function badInput(
  message: Phrase,
  field: string,
  details: { limit?: unknown; value?: unknown; givesDocumentSize?: true } = {},
): StoreError {
  return new StoreError('BAD_USER_INPUT', message, { field, ...details });
}

/** Creates the error for retrying a write that `resolveWrite` has fenced. */
export function fencedRetryError(): StoreError {
  return badInput(
    'This idempotencyKey belongs to a write that was resolved as NEVER and fenced. Send the write again with a new idempotencyKey.',
    'idempotencyKey',
  );
}

/** Pass `UNKNOWN` if the mismatch was detected after something may have been written. */
export function idempotencyMismatchError(
  outcome: Outcome = 'NONE',
  usedFor = 'this key',
): StoreError {
  return new StoreError(
    'BAD_USER_INPUT',
    `This idempotencyKey was already used for ${usedFor} with different arguments. A retry must repeat the original request exactly, including its consistency level.`,
    { field: 'idempotencyKey', ...(outcome === 'UNKNOWN' ? { outcome } : {}) },
  );
}
