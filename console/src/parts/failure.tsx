import type { RequestError } from '../api/client.ts';

interface FailureProps {
  readonly error: RequestError;
  /** Replaces the usual advice for the error's code. */
  readonly advice?: string;
  readonly onAgain?: (() => void) | undefined;
}

/** What can be done about a failure, where its message does not say it. */
const usualAdvice: Readonly<Record<string, string>> = {
  UNREACHABLE:
    'Is the gateway running? The page tries again by itself where it shows live figures.',
  FORBIDDEN: 'Sign in with a key that may do it.',
  QUORUM_UNAVAILABLE:
    'Too few replicas answer. The page “Cluster” shows which ones; a weaker level may still answer.',
  READ_TIMEOUT: 'Replicas were too slow. Try again, or read at a weaker level.',
  WRITE_UNCERTAIN:
    'It may have been written, now or later. Read the key again before you write it a second time.',
  CONTENDED: 'Others write the same at this moment, and nothing was written. Try again.',
  LEVEL_NOT_ALLOWED: 'Choose another level.',
  OVERLOADED: 'The gateway has more to do than it can. Try again in a moment.',
  LIMIT_EXCEEDED: 'The page “Tenants” shows the limits and what is used of them.',
};

/** Says what went wrong and what to do. */
export function Failure({ error, advice = usualAdvice[error.code], onAgain }: FailureProps) {
  return (
    <div class="failure" role="alert">
      <p>
        <strong>{error.message}</strong>
      </p>
      <p>
        {advice} <code>{error.code}</code>
      </p>
      {onAgain && (
        <button type="button" onClick={onAgain}>
          Try again
        </button>
      )}
    </div>
  );
}
