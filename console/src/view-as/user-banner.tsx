import { useAction } from '../api/use-action.ts';
import { userSession, type UserSession } from '../api/user-session.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { UserText } from '../ui/user-text.tsx';
import { createSession } from './use-user-view.ts';

interface UserBannerProps {
  readonly session: UserSession;
  readonly onStop: () => void;
}

export function UserBanner({ session: { sub, claims }, onStop }: UserBannerProps) {
  const hasClaims = claims.trim() !== '';
  return (
    <section class="user-banner" aria-label="View as user">
      <p role="status">
        <strong>
          Viewing as user <UserText>{sub}</UserText>
        </strong>
        <span>
          Writes change real data.{' '}
          {hasClaims && (
            <>
              Claims:{' '}
              <code>
                <UserText>{JSON.stringify(JSON.parse(claims.trim()))}</UserText>
              </code>
            </>
          )}
        </span>
      </p>
      <button type="button" onClick={onStop}>
        Exit user view
      </button>
    </section>
  );
}

interface ExpiredTokenProps {
  readonly session: UserSession;
  readonly onRenewed: (session: UserSession) => void;
}

/** Replaces the page once the user's token is invalid. The console never falls back to the caller's own credential. */
export function ExpiredToken({ session, onRenewed }: ExpiredTokenProps) {
  const renew = useAction('get a token for the user', async () => {
    const renewed = await createSession(session);
    // The mode may have ended while the request was in flight.
    if (userSession.get() === session) onRenewed(renewed);
  });
  return (
    <section class="empty">
      <h1>The user’s token has expired</h1>
      <p role="alert">
        The gateway no longer accepts this user’s token. Get a new one, or exit the user view.
      </p>
      <button
        type="button"
        class="primary"
        disabled={renew.isRunning}
        onClick={() => void renew.run()}
      >
        Get a new token
      </button>
      {renew.error && <ErrorMessage error={renew.error} />}
    </section>
  );
}
