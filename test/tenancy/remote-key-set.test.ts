import { createPrivateKey, generateKeyPairSync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { SignJWT } from 'jose';
import { checkConfig } from '../../src/base/config/config.ts';
import { createTokenVerifier } from '../../src/security/tenancy/json-web-tokens.ts';
import { capturedLog } from '../support/captured-log.ts';
import { ManualClock } from '../support/manual-clock.ts';
import { eventually } from '../support/store.ts';
import { createHttpServer } from '../support/http-server.ts';

const minute = 60_000;
const keyPair = (kid) => {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519');
  return { kid, alg: 'EdDSA', privateKey, jwk: { ...publicKey.export({ format: 'jwk' }), kid } };
};
const [current, next] = [keyPair('current'), keyPair('next')];
const json = (body) => (response) => response.end(JSON.stringify(body));
const status = (code, headers?) => (response) => response.writeHead(code, headers).end();

let server, origin, routes, requests, clock, log;
beforeEach(async () => {
  routes = { '/keys': json({ keys: [current.jwk] }) };
  requests = 0;
  clock = new ManualClock();
  log = capturedLog();
  server = createHttpServer((request, response) => {
    requests += 1;
    routes[request.url.split('?')[0]](response);
  });
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  origin = `http://127.0.0.1:${server.address().port}`;
});
afterEach(() => server.close().closeAllConnections());

/** Returns a function that verifies a new token, and resolves to OK or to the error. */
function start(settings = {}) {
  const source = 'keys' in settings ? {} : { jwksUrl: `${origin}/keys?secret=hidden` };
  const config = checkConfig(
    {
      replicas: [{ id: 'r1', url: 'postgres://localhost/q' }],
      signingKeys: ['k'.repeat(32)],
      auth: { jwt: { issuer: 'i', audience: 'a', ...source, ...settings } },
    },
    'test',
  );
  const verifier = createTokenVerifier(config.auth.jwt, clock, log.log);
  return async ({ kid, alg, privateKey } = current, claims = {}) => {
    const token = await new SignJWT({ iss: 'i', aud: 'a', tenant: 't', role: 'READER', ...claims })
      .setProtectedHeader({ alg, kid })
      .setExpirationTime(Math.floor(clock.nowMs() / 1000) + 600)
      .sign(privateKey);
    return verifier.verify(token).then(
      () => 'OK',
      (error) => `${error.code}: ${error.message}`,
    );
  };
}

describe('during an outage of the identity provider', () => {
  async function startThenFail(settings = {}) {
    const verify = start(settings);
    expect(await verify()).toBe('OK');
    routes['/keys'] = status(503);
    clock.pass(11 * minute);
    requests = 0;
    return verify;
  }

  test('cached keys stay valid, the provider is asked once, and the cause is logged once', async () => {
    const verify = await startThenFail();
    for (let n = 0; n < 20; n += 1) expect(await verify()).toBe('OK');
    expect(requests).toBe(1);
    expect(log.lines).toMatchObject([{ reason: `GET ${origin}/keys failed: HTTP 503` }]);
  });

  test('an unknown key id is a retryable error, and retries back off up to 30 s', async () => {
    const verify = await startThenFail();
    expect(await verify(next)).toMatch(/^OVERLOADED/);
    for (const [n, seconds] of [1, 2, 4, 8, 16, 30, 30].entries()) {
      clock.pass(seconds * 1_000 - 1);
      await verify(next);
      expect(requests).toBe(n + 1);
      clock.pass(1);
      await verify(next);
      expect(requests).toBe(n + 2);
    }
  });

  test('cached keys expire after jwksStaleMinutes, even if the wall clock is set back', async () => {
    const verify = await startThenFail({ jwksStaleMinutes: 5 });
    expect(await verify(next)).toMatch(/^OVERLOADED/);
    expect(await verify()).toBe('OK');
    clock.skewMs = -60 * minute;
    clock.pass(4 * minute);
    expect(await verify()).toMatch(/^OVERLOADED: .*public keys are unavailable/);
  });

  test('recovery is logged, and a key that was removed meanwhile is rejected', async () => {
    const verify = await startThenFail();
    await verify();
    routes['/keys'] = json({ keys: [next.jwk] });
    clock.pass(1_000);
    expect(await verify(next)).toBe('OK');
    expect(await verify()).toMatch(/^UNAUTHENTICATED/);
    expect(log.lines.at(-1).msg).toMatch(/succeeded again/);
  });

  test('a provider that hangs delays only the requests before the first timeout', async () => {
    const verify = await startThenFail();
    routes['/keys'] = () => undefined;
    const first = verify();
    await eventually(async () => expect(requests).toBe(1));
    clock.pass(3_000);
    expect(await first).toBe('OK');
    expect(log.lines[0].reason).toMatch(/timed out/);
    clock.pass(1_000);
    expect(await verify()).toBe('OK');
    await eventually(async () => expect(requests).toBe(2));
  });
});

test('a removed key is rejected after ten minutes, also if the machine was suspended', async () => {
  const verify = start();
  expect(await verify()).toBe('OK');
  routes['/keys'] = json({ keys: [next.jwk] });
  clock.skewMs = 10 * minute;
  expect(await verify()).toMatch(/^UNAUTHENTICATED/);
});

describe('jwksUrl', () => {
  const fixture = (name) => readFileSync(new URL(`../fixtures/tls/${name}`, import.meta.url));

  test('may serve a map of certificates', async () => {
    routes['/keys'] = json({ one: fixture('certificate.pem').toString() });
    const privateKey = createPrivateKey(fixture('key.pem'));
    const alg = privateKey.asymmetricKeyType === 'rsa' ? 'RS256' : 'ES256';
    const verify = start();
    expect(await verify({ kid: 'one', alg, privateKey })).toBe('OK');
    expect(await verify()).toMatch(/^UNAUTHENTICATED/);
  });

  test('may serve an OpenID Connect discovery document', async () => {
    routes = { '/keys': json({ issuer: 'i', jwks_uri: `${origin}/set` }), '/set': routes['/keys'] };
    expect(await start()()).toBe('OK');
  });

  test.each([
    ['a web page', (response) => response.end('<html>'), /did not return JSON/],
    ['other JSON', json({ error: 'x' }), /not a JWK Set, a certificate map or/],
    ['a redirect', status(301, { location: '/new' }), /HTTP 301 \(a redirect to \/new/],
    ['a huge body', (response) => response.end(' '.repeat(2 ** 21)), /exceeds 1048576 bytes/],
    ['a jwks_uri that is no URL', json({ jwks_uri: 'keys.json' }), /must be an https/],
    ['a broken certificate', json({ k: '-----BEGIN CERTIFICATE-----' }), /key "k" is invalid/],
  ])('that serves %s is logged before any token arrives', async (_name, route, reason) => {
    routes['/keys'] = route;
    const verify = start();
    await eventually(async () => expect(log.lines[0].reason).toMatch(reason));
    expect(await verify()).toMatch(/^OVERLOADED/);
    expect(JSON.stringify(log.lines)).not.toContain('hidden');
  });
});

test('a configured key that cannot be imported is logged', async () => {
  expect(await start({ keys: [{ ...current.jwk, x: 'AAAA' }] })()).toMatch(/^OVERLOADED/);
  expect(log.lines).toMatchObject([{ msg: 'a JWT public key is unusable' }]);
});

describe('the keyspaces claim', () => {
  const verify = (ks) => start({ keys: [current.jwk], keyspacesClaim: 'ks' })(current, { ks });

  test.each([[[]], [['']], [['a, b']], [['shop/*']], [['_a']], [['k'.repeat(64)]], ['carts']])(
    'is rejected by name if no keyspace can match it: %j',
    async (ks) => expect(await verify(ks)).toMatch(/^UNAUTHENTICATED: JWT claim "ks" must .*got/),
  );

  test('may hold other items beside a pattern', async () => {
    expect(await verify(['/groups/staff', 'shop-*'])).toBe('OK');
  });
});
