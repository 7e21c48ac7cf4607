import { useOutbox } from 'quorate-client/react';
import { useUser, type SwitchUser } from './auth.ts';
import { claimsAdvice, parseClaims } from './claims.ts';
import { Todos } from './todos.tsx';

/** `npm start` sets this, so a production build has no link. */
const consoleUrl: string | undefined = import.meta.env.VITE_CONSOLE;

export function App() {
  const [user, setUser] = useUser();
  if (!user) return <SignIn onSignIn={setUser} />;
  return (
    <main>
      <header>
        <img src="/icon.svg" alt="" width="32" height="32" />
        <h1>To do</h1>
        <span className="user">{user}</span>
        <button onClick={() => setUser(null)}>Sign out</button>
      </header>
      <Todos key={user} ownerId={user} />
      <SyncStatus />
    </main>
  );
}

function SignIn({ onSignIn }: { onSignIn: SwitchUser }) {
  return (
    <main className="card sign-in">
      <img src="/icon.svg" alt="" width="48" height="48" />
      <h1>To do</h1>
      <p className="hint">A list that stays live and works offline.</p>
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
          : 'Sign in with the same name in a second window to see live updates.'}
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
