import type { ComponentChildren } from 'preact';
import type { RequestError } from '../api/client.ts';
import { ActionError, describeFailure } from '../api/failure.ts';
import { isViewingAsUser } from '../api/user-session.ts';

interface ErrorMessageProps {
  readonly error: RequestError;
  readonly advice?: ComponentChildren;
  readonly onRetry?: (() => void) | undefined;
}

const defaultAdvice: Readonly<Record<string, string>> = {
  UNREACHABLE: 'Check that the gateway is running. Pages with live data retry automatically.',
  FORBIDDEN: 'Sign in with an API key or token that has the required permission.',
  QUORUM_UNAVAILABLE:
    'The Cluster page shows which replicas are down, and which consistency levels still work.',
  READ_TIMEOUT: 'Try again, or read at a weaker consistency level.',
  CONTENDED: 'Other clients are writing the same data, so this write was not applied. Try again.',
  INDEX_BUILDING: 'The Indexes page shows the progress of the build.',
  LEVEL_NOT_ALLOWED: 'Choose a different consistency level.',
  OVERLOADED: 'The gateway is overloaded. Try again in a moment.',
  LIMIT_EXCEEDED: 'See the Tenants page for limits and current usage.',
};

const userViewAdvice: Readonly<Record<string, string>> = {
  ...defaultAdvice,
  FORBIDDEN:
    'To see why, exit the user view and test the request on the Rules page. In this view auth.iss is “quorate”, so a rule that checks it can treat the real user differently.',
  QUORUM_UNAVAILABLE: 'Try again, or choose a weaker consistency level.',
  LIMIT_EXCEEDED:
    'The limits for users apply in this view. They are counted separately from this user’s requests through an identity provider.',
};

/** Replaces advice that suits only the loading of a page. */
const actionAdvice: Readonly<Record<string, string>> = {
  UNREACHABLE: 'Check that the gateway is running, and try again.',
  READ_TIMEOUT: 'Try again.',
};

export function ErrorMessage({ error, advice, onRetry }: ErrorMessageProps) {
  const failure = error instanceof ActionError ? describeFailure(error) : undefined;
  const usualAdvice = {
    ...(isViewingAsUser() ? userViewAdvice : defaultAdvice),
    ...(failure && actionAdvice),
  }[error.code];
  // The usual advice assumes that nothing has changed.
  const nextStep = advice ?? (failure?.check === undefined && usualAdvice);
  return (
    <div class="error-message" role="alert">
      <p>
        <strong>{failure?.title ?? error.message}</strong> {failure?.reason}
      </p>
      <p>
        {failure?.check} {nextStep} <code>{error.code}</code>
      </p>
      {onRetry && (
        <button type="button" onClick={onRetry}>
          Try again
        </button>
      )}
    </div>
  );
}
