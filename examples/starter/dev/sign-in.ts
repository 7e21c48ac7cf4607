/** DEVELOPMENT ONLY. It gives anyone a token for any user, without a password. It is not part of the build. */
import type { Connect, Plugin } from 'vite';
import { claimsAdvice, parseClaims } from '../src/claims.ts';
import { gatewayUrl } from './gateway.ts';

interface Result {
  readonly data?: { readonly createUserToken: object };
  readonly errors?: readonly [{ readonly message: string }];
}

async function createToken(query: URLSearchParams): Promise<{ status: number; body: object }> {
  const sub = query.get('user');
  const claims = parseClaims(query.get('claims') ?? '');
  if (!claims) return { status: 400, body: { message: claimsAdvice } };
  try {
    const response = await fetch(`${gatewayUrl}/graphql`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({
        query: 'mutation ($claims: JSON) { createUserToken(claims: $claims) { token } }',
        variables: { claims: sub === null ? null : { ...claims, sub } },
      }),
    });
    const { data, errors } = (await response.json()) as Result;
    if (errors || !data) return { status: 400, body: { message: errors?.[0].message } };
    return { status: 200, body: data.createUserToken };
  } catch {
    const message = `Cannot reach Quorate at ${gatewayUrl}. Start it with "npm start".`;
    return { status: 502, body: { message } };
  }
}

/** Serves `POST /dev-sign-in?user=ID&claims=JSON` from Vite's local servers. Without `user`, the token is a visitor's. */
export function devSignIn(): Plugin {
  const install = ({ middlewares }: { middlewares: Connect.Server }): void => {
    middlewares.use('/dev-sign-in', ({ method, url = '' }, response, next) => {
      if (method !== 'POST') return next();
      void createToken(new URLSearchParams(url.split('?')[1])).then(({ status, body }) => {
        response.writeHead(status, { 'content-type': 'application/json' });
        response.end(JSON.stringify(body));
      });
    });
  };
  return { name: 'dev-sign-in', configureServer: install, configurePreviewServer: install };
}
