/** Signs users in at an OpenID Connect provider. Every change of user loads the page again. */
import { ErrorResponse, UserManager, type User } from 'oidc-client-ts';
import { useState } from 'react';
import type { Auth } from './app.tsx';

/** The public key in quorate.yaml. It can do only what the rules allow a visitor. */
const visitorKey = 'app-visitor';
const renewalSeconds = 60;
const renewalGapMs = 10_000;

export async function oidcAuth(): Promise<Auth> {
  const home = new URL(import.meta.env.BASE_URL, location.href).href;
  const audience: string | undefined = import.meta.env.VITE_OIDC_AUDIENCE;
  const provider = new UserManager({
    authority: import.meta.env.VITE_OIDC_ISSUER,
    client_id: import.meta.env.VITE_OIDC_CLIENT_ID,
    scope: import.meta.env.VITE_OIDC_SCOPE ?? 'openid profile offline_access',
    extraQueryParams: audience ? { audience } : {},
    redirect_uri: home,
    post_logout_redirect_uri: home,
    requestTimeoutInSeconds: 10,
    // Its timer would not try again after the device was offline.
    automaticSilentRenew: false,
  });

  let failure: Error | undefined;
  if (!provider.settings.authority || !provider.settings.client_id)
    failure = new Error('Set VITE_OIDC_ISSUER and VITE_OIDC_CLIENT_ID, and build again.');
  if (new URLSearchParams(location.search).has('state')) {
    await provider.signinRedirectCallback().catch((error: Error) => (failure = error));
    history.replaceState(null, '', home);
  }
  const user = await provider.getUser();
  const { sub = '', name, preferred_username: userName } = user?.profile ?? {};

  async function endSession() {
    await provider.removeUser();
    location.reload();
  }
  return {
    getToken: user ? tokenSource(provider, user, endSession) : async () => visitorKey,
    useSession: () => ({
      user: user ? { id: sub, name: name ?? userName ?? sub } : undefined,
      signInForm: <SignInForm provider={provider} failure={failure} />,
      // Some providers have no page for signing out.
      signOut: () => provider.signoutRedirect().catch(endSession),
    }),
  };
}

/** Renews the token shortly before it expires. Offline, it returns the old one, and the client queues its writes. */
function tokenSource(provider: UserManager, user: User, endSession: () => Promise<void>) {
  let renewal = Promise.resolve();
  let nextRenewalAt = 0;
  async function renew() {
    if (!user.refresh_token) return user.expired ? endSession() : undefined;
    try {
      user = (await provider.signinSilent()) ?? user;
    } catch (error) {
      if (error instanceof ErrorResponse && user.expired) await endSession();
    }
  }
  return async () => {
    if ((user.expires_in ?? Infinity) < renewalSeconds && Date.now() >= nextRenewalAt) {
      nextRenewalAt = Infinity;
      renewal = renew().finally(() => (nextRenewalAt = Date.now() + renewalGapMs));
    }
    if (user.expired) await renewal;
    return user.access_token;
  };
}

function SignInForm({ provider, failure }: { provider: UserManager; failure: Error | undefined }) {
  const [error, setError] = useState(failure);
  return (
    <form action={() => void provider.signinRedirect().catch(setError)}>
      {error && <p role="alert">Could not sign in. {error.message}</p>}
      <button className="primary">Sign in</button>
    </form>
  );
}
