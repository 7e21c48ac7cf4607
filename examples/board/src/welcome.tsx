import { CombinedGraphQLErrors } from '@apollo/client';
import { useMutation } from '@apollo/client/react';
import type { ReactNode } from 'react';
import { CreateProfileDocument } from './api.generated.ts';
import { Avatar } from './people.tsx';

export function Welcome({ children }: { children: ReactNode }) {
  return (
    <main className="welcome">
      <img src="/icon.svg" alt="" width="48" height="48" />
      <h1>Team board</h1>
      {children}
    </main>
  );
}

export function SignIn({ onPick }: { onPick: (id: string) => void }) {
  return (
    <Welcome>
      <p>To try it with a team, sign in as a different person in each window.</p>
      {['Ada', 'Ben', 'Cleo'].map((name) => (
        <button key={name} onClick={() => onPick(name.toLowerCase())}>
          <Avatar name={name.toLowerCase()} isDecorative /> Sign in as {name}
        </button>
      ))}
      <small>This development sign-in asks for no password. Replace it before you deploy.</small>
    </Welcome>
  );
}

export function ChooseName({ id }: { id: string }) {
  // Only the server knows whether a name is free, so this mutation is not optimistic.
  const [create, { error, loading }] = useMutation(CreateProfileDocument, {
    context: { outbox: false },
  });
  const isTaken =
    CombinedGraphQLErrors.is(error) && error.errors[0]?.extensions?.['code'] === 'UNIQUE_VIOLATION';
  return (
    <form
      action={(form) =>
        void create({ variables: { input: { id, name: String(form.get('name')) } } })
      }
    >
      <label>
        Choose a user name
        <input
          name="name"
          defaultValue={id}
          pattern="[A-Za-z0-9\-]{2,24}"
          aria-describedby="name-hint"
          required
          autoFocus
        />
      </label>
      <small id="name-hint">Use 2 to 24 letters, digits or hyphens.</small>
      {error && (
        <p role="alert" className="error">
          {isTaken ? 'That name is taken. Choose another one.' : error.message}
        </p>
      )}
      <button className="primary" disabled={loading}>
        Continue
      </button>
    </form>
  );
}
