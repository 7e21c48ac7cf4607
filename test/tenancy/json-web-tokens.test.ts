import { createHmac, createSign, generateKeyPairSync, type KeyObject } from 'node:crypto';
import { type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { exportJWK, SignJWT, type JWK } from 'jose';
import { checkConfig, ConfigError } from '../../src/base/config/config.ts';
import { StoreError } from '../../src/base/errors.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { createTokenVerifier, looksLikeToken } from '../../src/security/tenancy/json-web-tokens.ts';
import { createHttpServer } from '../support/http-server.ts';

const issuer = 'https://issuer.example';
const audience = 'quorate';
const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 });
const ec = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const ed = generateKeyPairSync('ed25519');
const stranger = generateKeyPairSync('rsa', { modulusLength: 2048 });

const publicJwk = async (key: KeyObject, kid: string): Promise<JWK> => ({
  ...(await exportJWK(key)),
  kid,
});
const keys = [
  await publicJwk(rsa.publicKey, 'rsa'),
  await publicJwk(ec.publicKey, 'ec'),
  await publicJwk(ed.publicKey, 'ed'),
];

function jwtConfig(more: object) {
  const input = {
    replicas: [{ id: 'r1', url: 'postgres://localhost/q' }],
    signingKeys: ['a signing key for tests, long enough'],
    auth: { jwt: { issuer, audience, ...more } },
  };
  return checkConfig(input, 'test').auth.jwt!;
}
const verifier = createTokenVerifier(jwtConfig({ keys }), systemClock);

interface TokenOptions {
  readonly alg?: string;
  readonly key?: KeyObject;
  readonly header?: object;
  readonly claims?: Record<string, unknown>;
  readonly exp?: number;
}
const nowS = Math.floor(systemClock.nowMs() / 1000);

function token({ alg = 'RS256', key = rsa.privateKey, header, claims, exp }: TokenOptions = {}) {
  const payload = { iss: issuer, aud: audience, tenant: 'acme', role: 'WRITER', ...claims };
  return new SignJWT(payload)
    .setProtectedHeader({ alg, kid: 'rsa', ...header })
    .setExpirationTime(exp ?? nowS + 600)
    .sign(key);
}

async function outcomeOf(text: string | Promise<string>, by = verifier): Promise<string> {
  try {
    return JSON.stringify(await by.verify(await text));
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    expect(error.outcome).toBe('NONE');
    return error.code;
  }
}

const part = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');
const body = part({
  iss: issuer,
  aud: audience,
  tenant: 'acme',
  role: 'OPERATOR',
  exp: nowS + 600,
});

describe('a token from the issuer', () => {
  test.each([
    ['RS256', 'rsa', rsa.privateKey],
    ['ES256', 'ec', ec.privateKey],
    ['EdDSA', 'ed', ed.privateKey],
  ])('signed with %s yields its claims', async (alg, kid, key) => {
    const claims = { role: ['READER', 'ADMIN', 'somebody'] };
    const text = await token({ alg, key, header: { kid }, claims });
    expect(looksLikeToken(text)).toBe(true);
    expect(await verifier.verify(text)).toEqual({
      tenant: 'acme',
      role: 'ADMIN',
      keyspaces: undefined,
      credential: 'token',
      isKeyCurrent: expect.any(Function),
      isKeyLastKnown: expect.any(Function),
      expiresAtMs: (nowS + 605) * 1000,
    });
  });

  describe('is checked against every configured key that has no kid', () => {
    const second = generateKeyPairSync('rsa', { modulusLength: 2048 });
    test.each([
      ['the first, unnamed', rsa.privateKey, undefined, 'acme'],
      ['the second, unnamed', second.privateKey, undefined, 'acme'],
      ['the second, with an unknown kid', second.privateKey, '2027-01', 'acme'],
      ['none of them', stranger.privateKey, undefined, 'UNAUTHENTICATED'],
    ])('%s', async (_, key, kid, payload) => {
      const jwks = await Promise.all([rsa, second].map(({ publicKey }) => exportJWK(publicKey)));
      const unnamed = createTokenVerifier(jwtConfig({ keys: jwks }), systemClock);
      expect(await outcomeOf(token({ key, header: { kid } }), unnamed)).toContain(payload);
    });
  });

  test('is accepted within the clock tolerance, and not beyond it', async () => {
    expect(await outcomeOf(token({ exp: nowS - 2 }))).toContain('acme');
    expect(await outcomeOf(token({ exp: nowS - 60 }))).toBe('UNAUTHENTICATED');
  });

  test('uses the configured claim names, including nested ones', async () => {
    const named = createTokenVerifier(
      jwtConfig({
        keys,
        tenantClaim: 'https://q/t',
        roleClaim: 'realm.role',
        keyspacesClaim: 'ks',
      }),
      systemClock,
    );
    const claims = { 'https://q/t': 'other', realm: { role: 'READER' }, ks: ['a*'] };
    expect(await outcomeOf(token({ claims }), named)).toContain('"other"');
    expect(await outcomeOf(token({ claims: { ...claims, ks: undefined } }), named)).toBe(
      'UNAUTHENTICATED',
    );
  });

  test('cannot limit an OPERATOR to keyspaces', async () => {
    const limiting = createTokenVerifier(jwtConfig({ keys, keyspacesClaim: 'ks' }), systemClock);
    const verifyClaims = (claims: Record<string, unknown>) =>
      outcomeOf(token({ claims }), limiting);
    expect(await verifyClaims({ role: 'OPERATOR', ks: ['carts'] })).toBe('UNAUTHENTICATED');
    expect(await verifyClaims({ role: ['READER', 'OPERATOR'], ks: [] })).toBe('UNAUTHENTICATED');
    expect(await verifyClaims({ role: 'OPERATOR', ks: ['*'] })).toContain('"OPERATOR"');
    expect(await verifyClaims({ role: 'ADMIN', ks: ['carts'] })).toContain('"ADMIN"');
  });

  test('is rejected without a valid tenant, role, issuer, audience or expiry', async () => {
    const lacking = [{ tenant: undefined }, { tenant: 7 }, { role: 'ROOT' }, { role: undefined }];
    const wrong = [{ iss: 'https://other.example' }, { aud: 'other' }, { aud: undefined }];
    for (const claims of [...lacking, ...wrong])
      expect([claims, await outcomeOf(token({ claims }))]).toEqual([claims, 'UNAUTHENTICATED']);
    const endless = await new SignJWT({ iss: issuer, aud: audience, tenant: 'a', role: 'READER' })
      .setProtectedHeader({ alg: 'RS256', kid: 'rsa' })
      .sign(rsa.privateKey);
    expect(await outcomeOf(endless)).toBe('UNAUTHENTICATED');
  });
});

describe('a forged token', () => {
  const pem = rsa.publicKey.export({ type: 'spki', format: 'pem' }) as string;
  const signedBy = (secret: string | Buffer, header: object): string => {
    const text = `${part(header)}.${body}`;
    return `${text}.${createHmac('sha256', secret).update(text).digest('base64url')}`;
  };
  const rsaSigned = (header: object): string => {
    const text = `${part(header)}.${body}`;
    const signature = createSign('sha256').update(text).sign(stranger.privateKey, 'base64url');
    return `${text}.${signature}`;
  };
  const strangerJwk = stranger.publicKey.export({ format: 'jwk' });
  const kids = ['../../dev/null', "' or 1=1 --", '__proto__', 'constructor', '', 'x'.repeat(5_000)];
  const attacks: [string, string][] = [
    ['no algorithm', `${part({ alg: 'none' })}.${body}.`],
    ['alg none in mixed case', `${part({ alg: 'nOnE', kid: 'rsa' })}.${body}.`],
    ['no signature', `${part({ alg: 'RS256', kid: 'rsa' })}.${body}.`],
    ['HS256 with the public key as its secret', signedBy(pem, { alg: 'HS256', kid: 'rsa' })],
    ['HS256 with the modulus', signedBy(Buffer.from(String(keys[0]?.n)), { alg: 'HS256' })],
    ['an HMAC labeled as RS256', signedBy(pem, { alg: 'RS256', kid: 'rsa' })],
    ['an embedded key', rsaSigned({ alg: 'RS256', jwk: strangerJwk })],
    [
      'an embedded key and a trusted kid',
      rsaSigned({ alg: 'RS256', kid: 'rsa', jwk: strangerJwk }),
    ],
    ['a disallowed algorithm', rsaSigned({ alg: 'RS512', kid: 'rsa' })],
    ['an algorithm that does not match the key', rsaSigned({ alg: 'ES256', kid: 'rsa' })],
    ['an unknown critical header', rsaSigned({ alg: 'RS256', kid: 'rsa', crit: ['b64'] })],
    ['invalid JSON', 'AAAA.BBBB.CCCC'],
    ...kids.map((kid): [string, string] => [
      `the key id ${JSON.stringify(kid.slice(0, 20))}`,
      rsaSigned({ alg: 'RS256', kid }),
    ]),
  ];

  test.each(attacks)('with %s is rejected', async (_name, text) => {
    expect(await outcomeOf(text)).toBe('UNAUTHENTICATED');
  });

  test('with altered claims and the original signature is rejected', async () => {
    const [header, , signature] = (await token()).split('.');
    expect(await outcomeOf(`${header!}.${body}.${signature!}`)).toBe('UNAUTHENTICATED');
  });
});

describe('keys from a URL', () => {
  let server: Server;
  let url: string;
  const requestedUrls: string[] = [];
  let respond: () => { status: number; body: string };
  beforeAll(async () => {
    server = createHttpServer((request, response) => {
      requestedUrls.push(request.url ?? '');
      const { status, body: text } = respond();
      response.writeHead(status, { 'content-type': 'application/json' }).end(text);
    });
    await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
    url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  });
  afterAll(() => void server.close());

  test('are fetched once, regardless of jku, x5u or unknown key ids in tokens', async () => {
    respond = () => ({ status: 200, body: JSON.stringify({ keys }) });
    const remote = createTokenVerifier(jwtConfig({ jwksUrl: `${url}/jwks` }), systemClock);
    expect(await outcomeOf(token(), remote)).toContain('acme');
    const evil = { jku: `${url}/evil`, x5u: `${url}/evil` };
    for (let nth = 0; nth < 20; nth++) {
      const header = { kid: `unknown-${nth}`, ...evil };
      expect(await outcomeOf(token({ key: stranger.privateKey, header }), remote)).toBe(
        'UNAUTHENTICATED',
      );
    }
    expect(requestedUrls).toEqual(['/jwks']);
  });

  test('cause OVERLOADED, not UNAUTHENTICATED, when they are unavailable', async () => {
    respond = () => ({ status: 500, body: 'no' });
    const remote = createTokenVerifier(jwtConfig({ jwksUrl: `${url}/jwks` }), systemClock);
    expect(await outcomeOf(token(), remote)).toBe('OVERLOADED');
    const nowhere = createTokenVerifier(
      jwtConfig({ jwksUrl: 'http://127.0.0.1:1/jwks' }),
      systemClock,
    );
    expect(await outcomeOf(token(), nowhere)).toBe('OVERLOADED');
  });
});

test('an unsafe JWT configuration is rejected', () => {
  const oct = { kty: 'oct', k: 'c2VjcmV0' };
  const wrong: object[] = [
    {},
    { keys, jwksUrl: 'https://issuer.example/jwks' },
    { jwksUrl: 'http://issuer.example/jwks' },
    { jwksUrl: 'file:///etc/passwd' },
    { keys: [oct] },
    { keys: [rsa.privateKey.export({ format: 'jwk' })] },
    { keys, algorithms: ['HS256'] },
    { keys, algorithms: ['none'] },
    { keys, algorithms: [] },
    { keys, issuer: '' },
  ];
  for (const more of wrong) expect(() => jwtConfig(more)).toThrow(ConfigError);
});
