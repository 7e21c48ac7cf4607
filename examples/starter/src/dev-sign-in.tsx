/** DEVELOPMENT ONLY: signs in under any name, without a password. A build uses ./oidc.tsx instead. */
import type { Auth } from './app.tsx';
import { getToken, useUser, type SwitchUser } from './auth.ts';
import { claimsAdvice, parseClaims } from './claims.ts';

export const devAuth: Auth = {
  getToken,
  useSession() {
    const [id, switchTo] = useUser();
    return {
      user: id ? { id, name: id } : undefined,
      signInForm: <SignInForm onSignIn={switchTo} />,
      signOut: () => switchTo(null),
    };
  },
};

function SignInForm({ onSignIn }: { onSignIn: SwitchUser }) {
  return (
    <>
      <form action={(form) => onSignIn(String(form.get('user')), String(form.get('claims')))}>
        <label htmlFor="user">User name</label>
        <input id="user" name="user" defaultValue="ada" autoCapitalize="off" required autoFocus />
        <label htmlFor="claims">Claims (optional JSON)</label>
        <input
          id="claims"
          name="claims"
          placeholder='{"role": "admin"}'
          autoCapitalize="off"
          spellCheck={false}
          onChange={({ target }) =>
            target.setCustomValidity(parseClaims(target.value) ? '' : claimsAdvice)
          }
        />
        <button className="primary">Sign in</button>
      </form>
      <p className="hint">In development, any name works without a password.</p>
    </>
  );
}
