import { createHmac, hash, hkdfSync, timingSafeEqual } from 'node:crypto';
import { userTokenIssuer } from '../../base/config/identity-providers.ts';
import { isRecord } from '../../base/config/yaml.ts';
import { badInput } from '../../base/errors.ts';
import type { Claims } from '../../data/rules/rule.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { checkInteger } from '../../data/service/request/validation.ts';
import { isSubject, maxSubjectLength, maxTokenLength, subjectCredential } from './token-format.ts';
import type { Principal } from './principal.ts';
import { unauthenticated } from './tenant-lookup.ts';

const reservedClaims = ['iss', 'iat', 'nbf', 'exp', 'quorate'];
const maxClaimsBytes = 4_096;
const ttlRange = { min: 1, max: 86_400 };
const defaultTtlSeconds = 3_600;

/** The `quorate` claim, which ties a token to the credential that requested it. */
interface Grant {
  /** The tenant's stored name, which includes its generation. */
  readonly tenant: string;
  readonly keyspaces?: readonly string[] | undefined;
  readonly apiKey?: string | undefined;
  readonly configuredKey?: string | undefined;
}

interface SigningKey {
  readonly secret: Buffer;
  /** The encoded JWT header, whose `kid` names this key. */
  readonly header: string;
  /** The header of a visitor's token. Earlier releases refuse it, instead of showing rules its `iss` and `exp`. */
  readonly visitorHeader: string;
}

/**
 * Issues and verifies the cluster's own USER tokens. They are HS256 JWTs under a key derived from `signingKeys`: the
 * first key signs and all keys verify.
 */
export class UserTokens {
  readonly #keys: readonly SigningKey[];
  readonly #clock: Clock;

  constructor({ signingKeys, clock }: { signingKeys: readonly string[]; clock: Clock }) {
    this.#keys = signingKeys.map(deriveKey);
    this.#clock = clock;
  }

  /**
   * Issues a token that expires no later than the issuer's credential. Without `claimsJson`, it is a visitor's. Throws
   * BAD_USER_INPUT.
   */
  issue(
    issuer: Principal,
    request: {
      readonly claimsJson: string | undefined;
      readonly ttlSeconds?: number | null | undefined;
    },
  ): { token: string; expiresAtMs: number } {
    const [key] = this.#keys;
    if (!key) throw new Error('at least one signing key is required');
    const claims = request.claimsJson === undefined ? undefined : parseClaims(request.claimsJson);
    const ttlSeconds = checkInteger('ttlSeconds', request.ttlSeconds, ttlRange);
    const nowSeconds = this.#clock.nowMs() / 1_000;
    const exp = Math.min(
      Math.ceil(nowSeconds) + (ttlSeconds ?? defaultTtlSeconds),
      Math.floor((issuer.expiresAtMs ?? Infinity) / 1_000),
    );
    const { tenant, keyspaces, apiKey, configuredKey } = issuer;
    const quorate: Grant = { tenant, keyspaces, apiKey, configuredKey };
    const payload = { ...claims, iss: userTokenIssuer, iat: Math.floor(nowSeconds), exp, quorate };
    const message = `${claims ? key.header : key.visitorHeader}.${encode(payload)}`;
    const token = `${message}.${sign(key, message)}`;
    if (token.length <= maxTokenLength) return { token, expiresAtMs: exp * 1_000 };
    throw badInput(
      `The token would be too long: ${token.length} characters (limit ${maxTokenLength}). Use fewer claims.`,
      'claims',
      { limit: maxTokenLength, value: token.length },
    );
  }

  /** Returns whether the token's header names one of this cluster's keys. */
  recognizes(token: string): boolean {
    return this.#keyOf(token) !== undefined;
  }

  /**
   * Checks the signature and expiry. The caller must check that the tenant and the issuing key are still valid. Throws
   * UNAUTHENTICATED.
   */
  verify(token: string): Principal {
    const key = this.#keyOf(token);
    const end = token.lastIndexOf('.');
    const signature = Buffer.from(token.slice(end + 1));
    const expected = key && Buffer.from(sign(key, token.slice(0, end)));
    if (!key || expected?.length !== signature.length || !timingSafeEqual(expected, signature))
      throw unauthenticated(
        "Invalid token: it is not signed with one of this cluster's signing keys. Create a new one.",
      );
    const payload = Buffer.from(token.slice(token.indexOf('.') + 1, end), 'base64url').toString();
    const { quorate, ...claims } = JSON.parse(payload) as Claims & { quorate: Grant };
    const expiresAtMs = Number(claims['exp']) * 1_000;
    if (expiresAtMs <= this.#clock.nowMs()) throw unauthenticated('The token has expired.');
    const credential = subjectCredential(claims);
    const visitor: Principal = { ...quorate, role: 'USER', expiresAtMs, credential };
    return claims['sub'] === undefined ? visitor : { ...visitor, claims };
  }

  /** Compares the whole header, so a token cannot choose another algorithm. */
  #keyOf(token: string): SigningKey | undefined {
    return this.#keys.find(
      ({ header, visitorHeader }) =>
        token.startsWith(`${header}.`) || token.startsWith(`${visitorHeader}.`),
    );
  }
}

/** Derives a separate key, so that no cursor or context can serve as a token's signature. */
function deriveKey(signingKey: string): SigningKey {
  const secret = Buffer.from(hkdfSync('sha256', signingKey, '', 'quorate user token', 32));
  const kid = hash('sha256', secret, 'hex').slice(0, 16);
  const headerOf = (id: string): string => encode({ alg: 'HS256', typ: 'JWT', kid: id });
  return { secret, header: headerOf(kid), visitorHeader: headerOf(`${kid}-visitor`) };
}

function sign({ secret }: SigningKey, message: string): string {
  return createHmac('sha256', secret).update(message).digest('base64url');
}

function encode(value: object): string {
  return Buffer.from(JSON.stringify(value)).toString('base64url');
}

function parseClaims(json: string): Claims {
  const invalid = (problem: string, details = {}) =>
    badInput(`Argument "claims" ${problem}`, 'claims', details);
  const bytes = Buffer.byteLength(json);
  if (bytes > maxClaimsBytes) {
    const details = { limit: maxClaimsBytes, value: bytes };
    throw invalid(`is too large: ${bytes} bytes (limit ${maxClaimsBytes}).`, details);
  }
  const claims: unknown = JSON.parse(json);
  if (!isRecord(claims))
    throw invalid(`must be an object, such as {"sub": "ada"}; got ${json.slice(0, 60)}.`);
  const { sub } = claims;
  if (!isSubject(sub)) {
    const got = sub === undefined ? 'it is missing' : `got ${JSON.stringify(sub).slice(0, 60)}`;
    throw invalid(`must have a "sub" string of 1 to ${maxSubjectLength} characters; ${got}.`);
  }
  const reserved = reservedClaims.find((name) => Object.hasOwn(claims, name));
  if (reserved !== undefined)
    throw invalid(`cannot set "${reserved}". Remove these claims: ${reservedClaims.join(', ')}.`);
  return claims;
}
