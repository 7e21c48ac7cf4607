import pg from 'pg';
import { ReadOnlyError, ReplicaError, type ReplicaFault } from '../../replica.ts';

interface Classification {
  readonly fault: ReplicaFault;
  /** True if the error proves that nothing was written. */
  readonly nothingWritten: boolean;
}

const rejected: Classification = { fault: 'REFUSED', nothingWritten: true };
const timedOut: Classification = { fault: 'TIMEOUT', nothingWritten: true };
/** The server rejected the session before reading the statement. */
const notAccepted: Classification = { fault: 'DOWN', nothingWritten: true };
/** The session may have ended between the commit and the response. */
const connectionLost: Classification = { fault: 'DOWN', nothingWritten: false };

/**
 * Classifications by SQLSTATE or SQLSTATE class. This is an allowlist: `nothingWritten` is true only for errors raised
 * before the commit.
 *
 * Any other error may come from a pooler that lost its server mid-commit (08P01), or from a disk that failed while
 * flushing the commit (58030, 53100).
 *
 * Source: PostgreSQL documentation, appendix A, "PostgreSQL Error Codes".
 */
const classifications: Readonly<Record<string, Classification>> = {
  '0A': rejected, // feature not supported
  '22': rejected, // data exception
  '23': rejected, // integrity constraint violation
  '25': rejected, // invalid transaction state; 25006: read-only
  '26': rejected, // no such prepared statement
  '28': rejected, // invalid authorization
  '3D': rejected, // no such database
  '3F': rejected, // no such schema
  '40001': rejected, // serialization failure
  '40P01': rejected, // deadlock detected
  '42': rejected, // syntax error, access rule violation
  '53300': notAccepted, // too many connections
  '54': rejected, // program limit exceeded
  '55': rejected, // object not in prerequisite state
  '55P03': timedOut, // lock not available
  '57014': timedOut, // canceled
  '57P03': notAccepted, // cannot connect now
  '08': connectionLost,
  '57': connectionLost, // operator intervention, such as a shutdown
};

const unclassified: Classification = { fault: 'REFUSED', nothingWritten: false };

/** A unique constraint has aborted the statement. */
export class DuplicateRowError extends ReplicaError {}

/** Classifies a driver error. `sent` is true if the statement writes and may have reached the server. */
export function toReplicaError(error: unknown, sent = false): ReplicaError {
  if (error instanceof ReplicaError) return error;
  const code = error instanceof pg.DatabaseError ? error.code : undefined;
  if (code === undefined) return new ReplicaError('DOWN', describe(error), sent);
  if (code === '25006') return new ReadOnlyError(describe(error));
  if (code === '23505') return new DuplicateRowError('REFUSED', describe(error), false);
  const { fault, nothingWritten } =
    classifications[code] ?? classifications[code.slice(0, 2)] ?? unclassified;
  return new ReplicaError(fault, describe(error), sent && !nothingWritten);
}

/** Matches deadlocks and serialization failures. Nothing was written, so a retry is safe. */
export function isRetryable(error: unknown): boolean {
  return sqlStateOf(error) === '40P01' || sqlStateOf(error) === '40001';
}

/** Matches a statement that gave up on a lock, or was aborted to end a deadlock. */
export function isLockConflict(error: unknown): boolean {
  return sqlStateOf(error) === '55P03' || sqlStateOf(error) === '40P01';
}

export function sqlStateOf(error: unknown): string | undefined {
  return error instanceof pg.DatabaseError ? error.code : undefined;
}

export const sessionPoolingAdvice =
  'the connection pooler shares sessions between clients, but Quorate needs dedicated sessions; use session pooling (PgBouncer: pool_mode = session) or connect to the database directly';
const poolerErrors = [
  { pattern: /^(26000|42P05) /, advice: sessionPoolingAdvice },
  {
    pattern: /unsupported startup parameter: options/,
    advice:
      'the connection pooler does not forward the "options" URL parameter; set those options on the role with "alter role … set …"',
  },
];

/** Describes an error for a receipt, without the connection string or any parameter. */
function describe(error: unknown): string {
  if (error instanceof AggregateError) return describe(error.errors[0]);
  if (error instanceof pg.DatabaseError) {
    const { code = '?', message } = error;
    const match = poolerErrors.find(({ pattern }) => pattern.test(`${code} ${message}`));
    return `Postgres error: ${message} (${code})${match ? `: ${match.advice}` : ''}`;
  }
  // Avoid `instanceof`: Node's own errors come from another realm when this code runs in a VM context.
  const { code, message } = (error ?? {}) as { code?: unknown; message?: unknown };
  if (typeof code === 'string') return `connection failed (${code})`;
  return typeof message === 'string' ? message : 'unknown error';
}
