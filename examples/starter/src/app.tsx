import { useQuery } from '@apollo/client/react';
import { useOutbox } from 'quorate-client/react';
import type { ReactNode } from 'react';
import { NoticeDocument } from './api.generated.ts';
import { Todos } from './todos.tsx';

/** A way to sign in. Implement it to use your identity provider's own SDK. */
export interface Auth {
  /** Returns the user's token, or a visitor's credential. The client calls this twice a second. */
  getToken(): Promise<string>;
  useSession(): {
    /** `id` is the token's `sub` claim. */
    user: { id: string; name: string } | undefined;
    signInForm: ReactNode;
    signOut(): Promise<void>;
  };
}

/** `npm start` sets this, so a production build has no link. */
const consoleUrl: string | undefined = import.meta.env.VITE_CONSOLE;

export function App({ auth }: { auth: Auth }) {
  const { user, signInForm, signOut } = auth.useSession();
  if (!user) return <Welcome>{signInForm}</Welcome>;
  return (
    <main>
      <header>
        <img src="/icon.svg" alt="" width="32" height="32" />
        <h1>To do</h1>
        <span className="user">{user.name}</span>
        <button onClick={signOut}>Sign out</button>
      </header>
      <Todos key={user.id} ownerId={user.id} />
      <SyncStatus />
    </main>
  );
}

/** The page of a visitor, who can read the notice with the ID "welcome". */
function Welcome({ children }: { children: ReactNode }) {
  const { data, error } = useQuery(NoticeDocument);
  return (
    <main className="card sign-in">
      <img src="/icon.svg" alt="" width="48" height="48" />
      <h1>To do</h1>
      <p className="hint">{data?.notice?.text ?? 'A list that stays live and works offline.'}</p>
      {error && <p role="alert">Could not load the notice. {error.message}</p>}
      {children}
    </main>
  );
}

/** Writes wait in the outbox until a gateway confirms them, also across reloads. */
function SyncStatus() {
  const { isOffline, waiting, error } = useOutbox();
  const queued = waiting === 1 ? '1 change is' : `${waiting} changes are`;
  return (
    <footer>
      {error && <p role="alert">{error.message}</p>}
      <p role="status" className={isOffline ? 'offline' : 'hint'}>
        {isOffline
          ? `Offline. ${waiting > 0 ? queued : 'Changes are'} saved on this device.`
          : 'Sign in as the same user in a second window to see live updates.'}
      </p>
      {consoleUrl && (
        <p>
          See the data and the replicas in the{' '}
          <a href={consoleUrl} target="_blank" rel="noreferrer">
            console
          </a>
          .
        </p>
      )}
    </footer>
  );
}
