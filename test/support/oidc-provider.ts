import { hash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { createHttpServer } from './http-server.ts';

/**
 * Starts an OpenID Connect provider for one single-page application, with PKCE and rotating refresh tokens. Its form
 * signs in any name. A sign-in's first access token claims to be about to expire, so that the page renews it.
 */
export async function startOidcProvider({ clientId, home }: { clientId: string; home: string }) {
  const { privateKey, publicKey } = await generateKeyPair('ES256');
  const keys = [{ ...(await exportJWK(publicKey)), kid: 'only' }];
  /** The parameters of each sign-in, by its unused code or refresh token. */
  const grants = new Map<string, URLSearchParams>();
  const renewed: string[] = [];

  function grant(request: URLSearchParams): string {
    const secret = randomUUID();
    grants.set(secret, request);
    return secret;
  }

  async function issueTokens(form: URLSearchParams) {
    const isRenewal = form.get('grant_type') === 'refresh_token';
    const secret = form.get(isRenewal ? 'refresh_token' : 'code');
    const request = grants.get(secret);
    grants.delete(secret);
    const challenge = hash('sha256', form.get('code_verifier') ?? '', 'base64url');
    if (!request || (!isRenewal && challenge !== request.get('code_challenge')))
      return { status: 400, json: { error: 'invalid_grant' } };
    const name = request.get('name');
    if (isRenewal) renewed.push(name);
    const sign = (claims) =>
      new SignJWT({ iss: issuer, sub: `id-${name}`, ...claims })
        .setProtectedHeader({ alg: 'ES256', kid: 'only' })
        .setIssuedAt()
        .setExpirationTime('1h')
        .sign(privateKey);
    const json = {
      token_type: 'Bearer',
      expires_in: isRenewal ? 3_600 : 30,
      access_token: await sign({ aud: request.get('audience') }),
      id_token: await sign({ aud: clientId, name }),
      refresh_token: grant(request),
    };
    return { json };
  }

  const routes = {
    'GET /.well-known/openid-configuration': () => ({
      json: {
        issuer,
        jwks_uri: `${issuer}keys`,
        authorization_endpoint: `${issuer}authorize`,
        token_endpoint: `${issuer}token`,
        end_session_endpoint: `${issuer}sign-out`,
      },
    }),
    'GET /keys': () => ({ json: { keys } }),
    'GET /authorize': (query) =>
      query.get('client_id') === clientId && query.get('redirect_uri') === home
        ? { html: '<form method="post"><label>Account <input name="name"></label></form>' }
        : { status: 400 },
    'POST /authorize': (request) => {
      const result = request.get('name') ? { code: grant(request) } : { error: 'access_denied' };
      return { to: `${home}?${new URLSearchParams({ ...result, state: request.get('state') })}` };
    },
    'POST /token': issueTokens,
    'GET /sign-out': (query) =>
      query.get('post_logout_redirect_uri') === home ? { to: home } : { status: 400 },
  };

  const server = createHttpServer(async (request, response) => {
    const { pathname, search } = new URL(request.url, issuer);
    const route = routes[`${request.method} ${pathname}`] ?? (() => ({ status: 404 }));
    const parameters = new URLSearchParams(`${search}&${await text(request)}`);
    const { to, status = to ? 303 : 200, json, html } = await route(parameters);
    response.writeHead(status, {
      'access-control-allow-origin': new URL(home).origin,
      'content-type': json ? 'application/json' : 'text/html',
      ...(to && { location: to }),
    });
    response.end(json ? JSON.stringify(json) : html);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const issuer = `http://127.0.0.1:${server.address().port}/`;
  return {
    issuer,
    /** The user of each renewal so far. */
    renewed,
    endSessions: () => grants.clear(),
    close() {
      server.closeAllConnections();
      server.close();
    },
  };
}
