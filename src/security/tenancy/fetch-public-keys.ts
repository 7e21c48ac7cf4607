import { X509Certificate } from 'node:crypto';
import type { JWK } from 'jose';
import { normalizeIssuer } from '../../base/config/identity-providers.ts';
import { isTrustedKeyUrl } from '../../base/config/public-keys.ts';
import { isRecord } from '../../base/config/yaml.ts';

const maxBodyBytes = 1_048_576;

class NotFoundError extends Error {}

/**
 * Downloads an identity provider's public keys. The URL may serve a JWK Set (RFC 7517), a map from key id to PEM
 * certificate (Firebase), or an OpenID Connect discovery document with a `jwks_uri`.
 *
 * Rejects with an error whose message names the cause for an operator. Redirects are not followed.
 */
export async function fetchPublicKeys(url: string, signal: AbortSignal): Promise<readonly JWK[]> {
  return keysFrom(await fetchJson(url, signal), url, signal);
}

/**
 * Downloads an issuer's public keys through OpenID Connect discovery. Without a discovery document, it tries
 * `/.well-known/jwks.json`, where Clerk, Cognito and Supabase publish them. Rejects like `fetchPublicKeys`.
 */
export async function discoverPublicKeys(
  issuer: string,
  signal: AbortSignal,
): Promise<readonly JWK[]> {
  const base = normalizeIssuer(issuer);
  const url = `${base}/.well-known/openid-configuration`;
  let body: unknown;
  try {
    body = await fetchJson(url, signal);
  } catch (error) {
    if (!((error as Error).cause instanceof NotFoundError)) throw error;
    return fetchPublicKeys(`${base}/.well-known/jwks.json`, signal);
  }
  const named = isRecord(body) ? body['issuer'] : undefined;
  // Required by OpenID Connect Discovery 1.0, section 4.3.
  if (typeof named !== 'string' || normalizeIssuer(named) !== base) {
    const found = typeof named === 'string' ? `issuer "${named.slice(0, 200)}"` : 'no issuer';
    throw new Error(`${url} names ${found}; correct the issuer or set jwksUrl`);
  }
  return keysFrom(body, url, signal);
}

async function keysFrom(body: unknown, url: string, signal: AbortSignal): Promise<readonly JWK[]> {
  const discovered = isRecord(body) && !('keys' in body) ? body['jwks_uri'] : undefined;
  if (typeof discovered !== 'string') return parseKeys(body, url);
  // A remote document must not point the gateway at a plain HTTP port of its own machine.
  const isDowngrade = /^https:/i.test(url) && !/^https:/i.test(discovered);
  if (isDowngrade || !isTrustedKeyUrl(discovered))
    throw new Error(`the jwks_uri in ${displayUrl(url)} must be an https:// URL`);
  return parseKeys(await fetchJson(discovered, signal), discovered);
}

function parseKeys(body: unknown, url: string): readonly JWK[] {
  if (isRecord(body)) {
    const { keys } = body;
    if (Array.isArray(keys) && keys.every(isRecord)) return keys;
    const entries = Object.entries(body);
    if (entries.length > 0 && entries.every(isCertificateEntry)) return entries.map(certificateKey);
  }
  throw new Error(
    `${displayUrl(url)} returned JSON that is not a JWK Set, a certificate map or an OpenID Connect discovery document`,
  );
}

function isCertificateEntry(entry: [string, unknown]): entry is [string, string] {
  return typeof entry[1] === 'string' && entry[1].includes('-----BEGIN CERTIFICATE-----');
}

function certificateKey([kid, pem]: [string, string]): JWK {
  try {
    return { ...new X509Certificate(pem).publicKey.export({ format: 'jwk' }), kid };
  } catch (error) {
    throw new Error(`the certificate of key "${kid.slice(0, 80)}" is invalid`, { cause: error });
  }
}

async function fetchJson(url: string, signal: AbortSignal): Promise<unknown> {
  let text: string;
  try {
    const headers = { accept: 'application/json, application/jwk-set+json' };
    text = await readBody(await fetch(url, { headers, redirect: 'manual', signal }));
  } catch (error) {
    const reason = signal.aborted ? 'the request timed out' : causeOf(error);
    throw new Error(`GET ${displayUrl(url)} failed: ${reason}`, { cause: error });
  }
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new Error(`${displayUrl(url)} did not return JSON`, { cause: error });
  }
}

async function readBody(response: Response): Promise<string> {
  if (response.status !== 200) {
    await response.body?.cancel();
    if (response.status === 404) throw new NotFoundError('HTTP 404');
    const location = response.headers.get('location')?.split('?')[0];
    const advice = location ? ` (a redirect to ${location}; configure the final URL)` : '';
    throw new Error(`HTTP ${response.status}${advice}`);
  }
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of (response.body ?? []) as AsyncIterable<Uint8Array>) {
    bytes += chunk.length;
    if (bytes > maxBodyBytes) throw new Error(`the response exceeds ${maxBodyBytes} bytes`);
    chunks.push(chunk);
  }
  return new TextDecoder().decode(Buffer.concat(chunks));
}

/** `fetch` reports every network error as "fetch failed" and puts the real one in `cause`. */
function causeOf(error: unknown): string {
  const { message, cause } = error as Error & { cause?: { code?: string; message?: string } };
  return cause?.code ?? cause?.message ?? message;
}

/** Omits the query string, which may hold a credential. */
function displayUrl(url: string): string {
  const { origin, pathname } = new URL(url);
  return origin + pathname;
}
