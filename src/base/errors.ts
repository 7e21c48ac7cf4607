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
 * The error class of all layers above the coordinator.
 *
 * `details` is sent to the client verbatim in `extensions`, so it must be plain JSON without secrets.
 * `details.outcome: 'UNKNOWN'` and `details.retryable` override the defaults in `errorTable`.
 */
export class StoreError extends Error {
  readonly code: ErrorCode;
  readonly details: Readonly<Record<string, unknown>>;

  constructor(code: ErrorCode, message: string, details: Readonly<Record<string, unknown>> = {}) {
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

/** Callers must truncate a long `details.value`, because it is sent to the client. */
export function badInput(
  message: string,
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
