/** DEVELOPMENT ONLY: gets tokens from ../dev/sign-in.ts. */
import { useApolloClient } from '@apollo/client/react';
import { signIn, signOut } from 'quorate-client/connect';
import { useState } from 'react';

/** Tokens last an hour. */
const renewalMs = 30 * 60_000;

let current: { query: string; token: Promise<string>; renewAt: number } | undefined;

/**
 * Returns the token of this tab's user, or a visitor's if the tab is signed out: in development, a request without a
 * token is an OPERATOR's. The client calls this often, so the token is kept in memory.
 */
export async function getToken(): Promise<string> {
  const user = sessionStorage.getItem('user');
  const claims = sessionStorage.getItem('claims') ?? '';
  const query = String(new URLSearchParams(user === null ? {} : { user, claims }));
  if (current?.query !== query || Date.now() > current.renewAt) {
    const next = { query, token: fetchToken(query), renewAt: Date.now() + renewalMs };
    next.token.catch(() => (next.renewAt = Date.now() + 1_000));
    current = next;
  }
  return current.token;
}

async function fetchToken(query: string): Promise<string> {
  const response = await fetch(`/dev-sign-in?${query}`, { method: 'POST' });
  const { token, message } = (await response.json()) as { token: string; message?: string };
  if (!response.ok) throw new Error(message);
  return token;
}

/** `claims` is the text of a JSON object. Rules see its members in `auth`, beside `sub`. */
export type SwitchUser = (user: string | null, claims?: string) => Promise<void>;

/** Returns the ID of this tab's user, and a function that changes it. Null means signed out. */
export function useUser(): [string | null, SwitchUser] {
  const client = useApolloClient();
  const [user, setUser] = useState(() => sessionStorage.getItem('user'));
  async function switchTo(next: string | null, claims = '') {
    sessionStorage.setItem('claims', claims);
    if (next === null) sessionStorage.removeItem('user');
    else sessionStorage.setItem('user', next);
    // A visitor has a token too, so both cases are a change of user. If no token arrives, the first query shows why.
    await signIn(client).catch(() => (next === null ? signOut(client) : undefined));
    setUser(next);
  }
  return [user, switchTo];
}
