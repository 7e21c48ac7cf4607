import type * as Jose from 'jose';
import { StoreError } from '../../base/errors.ts';
import type { Claims } from '../../data/rules/rule.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { FailureLog } from '../../base/runtime/failure-log.ts';
import type { Log } from '../../base/runtime/log.ts';
import { discoverPublicKeys, fetchPublicKeys } from './fetch-public-keys.ts';
import { RemoteKeySet, type KeyLookup } from './remote-key-set.ts';
import { unauthenticated } from './tenant-lookup.ts';

interface Options {
  /** Public keys come from the first of `jwksUrl`, `discoverFrom` (an issuer) and `keys` that is set. */
  readonly jwksUrl?: string | undefined;
  readonly discoverFrom?: string | undefined;
  readonly keys?: readonly Jose.JWK[] | undefined;
  /** The only key that verifies HS256, so that a public key can never serve as an HMAC secret. */
  readonly secret?: string | undefined;
  /** How long expired keys stay in use while they cannot be refreshed. */
  readonly staleMs: number;
  /** Names the source of the keys in the log. */
  readonly name: string;
  /** Fetches the keys immediately instead of for the first token. */
  readonly prefetches?: boolean;
  readonly clock: Clock;
  readonly log: Log;
}

interface Requirements {
  readonly issuer: string;
  readonly audience?: string;
  readonly algorithms: readonly string[];
  readonly clockToleranceSeconds: number;
}

export interface VerifiedSignature {
  readonly claims: Claims;
  readonly expiresAtMs: number;
  /** Returns false once the provider's keys have changed or expired. The token must then be verified again. */
  readonly isKeyCurrent: () => boolean;
  /** Returns true while the provider is down, if the key was among the last ones that it served. */
  readonly isKeyLastKnown: () => boolean;
}

/** RFC 9864 renames EdDSA on this curve, the only one that `jose` supports. Tokens and keys may use either name. */
const ed25519Names = ['EdDSA', 'Ed25519'];

/**
 * Verifies JWTs against one source of keys.
 *
 * Algorithms and keys come only from the options. A token's header can only select among them. Source: RFC 8725.
 */
export class SignatureVerifier {
  readonly #options: Options;
  readonly #loading: ReturnType<typeof loadKeys>;
  readonly #keyFailures: FailureLog;

  constructor(options: Options) {
    this.#options = options;
    this.#keyFailures = new FailureLog(options);
    this.#loading = loadKeys(options);
    // Avoid an unhandled rejection; `verify` rethrows the error.
    this.#loading.catch(() => undefined);
  }

  /** Throws UNAUTHENTICATED, or OVERLOADED if the public keys are unavailable. */
  async verify(token: string, requirements: Requirements): Promise<VerifiedSignature> {
    const { clock, secret, name } = this.#options;
    const { algorithms, clockToleranceSeconds, ...expected } = requirements;
    const { jose, startLookup } = await this.#loading;
    const { getKey, isCurrent, isLastKnown } = startLookup();
    const keys: Jose.JWTVerifyGetKey = (header, input) =>
      header.alg === 'HS256' && secret ? Buffer.from(secret) : getKey(header, input);
    try {
      const claims = await verifyWithKeys(
        jose,
        { token, keys },
        {
          ...expected,
          algorithms: algorithms.flatMap((name) =>
            ed25519Names.includes(name) ? ed25519Names : name,
          ),
          clockTolerance: clockToleranceSeconds,
          requiredClaims: ['exp'],
          currentDate: new Date(clock.nowMs()),
        },
      );
      const expiresAtMs = (Number(claims['exp']) + clockToleranceSeconds) * 1000;
      return { claims, expiresAtMs, isKeyCurrent: isCurrent, isKeyLastKnown: isLastKnown };
    } catch (error) {
      const rejection = toAuthError(error, jose);
      if (rejection) throw rejection;
      const fields = { reason: String(error), source: name };
      this.#keyFailures.failed(fields, 'a JWT public key is unusable');
      const message = 'Cannot verify the token: its public key is unusable.';
      throw new StoreError('OVERLOADED', message, { retryAfterMs: 1_000 });
    }
  }
}

/** Imports `jose` lazily, so that gateways without identity providers never load it. */
async function loadKeys(
  options: Options,
): Promise<{ jose: typeof Jose; startLookup: () => KeyLookup }> {
  const jose = await import('jose');
  const { jwksUrl, discoverFrom } = options;
  const url = jwksUrl ?? discoverFrom;
  if (url === undefined) {
    const lookup = {
      getKey: configuredKeys(jose, (options.keys ?? []).map(underEitherName)),
      isCurrent: () => true,
      isLastKnown: () => false,
    };
    return { jose, startLookup: () => lookup };
  }
  const download = jwksUrl === undefined ? discoverPublicKeys : fetchPublicKeys;
  const remote = new RemoteKeySet({
    ...options,
    jose,
    download: async (signal) => (await download(url, signal)).map(underEitherName),
  });
  if (options.prefetches) remote.prefetch();
  return { jose, startLookup: () => remote.startLookup() };
}

/** Removes `alg` from an Ed25519 key. Its curve still limits it to that algorithm. */
function underEitherName(key: Jose.JWK): Jose.JWK {
  const { alg = '', ...rest } = key;
  return key.crv === 'Ed25519' && ed25519Names.includes(alg) ? rest : key;
}

/** Verifies a token. If its header matches several keys, tries each of them. */
async function verifyWithKeys(
  { jwtVerify, errors }: typeof Jose,
  { token, keys }: { readonly token: string; readonly keys: Jose.JWTVerifyGetKey },
  options: Jose.JWTVerifyOptions,
): Promise<Claims> {
  try {
    return (await jwtVerify(token, keys, options)).payload;
  } catch (ambiguity) {
    if (!(ambiguity instanceof errors.JWKSMultipleMatchingKeys)) throw ambiguity;
    for await (const key of ambiguity) {
      try {
        return (await jwtVerify(token, key, options)).payload;
      } catch (error) {
        if (!(error instanceof errors.JWSSignatureVerificationFailed)) throw error;
      }
    }
    throw new errors.JWSSignatureVerificationFailed();
  }
}

/** Looks up keys from the configuration. A key without a `kid` matches any `kid` in a token. */
function configuredKeys(jose: typeof Jose, keys: readonly Jose.JWK[]): Jose.JWTVerifyGetKey {
  const all = jose.createLocalJWKSet({ keys: [...keys] });
  const unnamed = jose.createLocalJWKSet({ keys: keys.filter(({ kid }) => kid === undefined) });
  return async (header, token) => {
    try {
      return await all(header, token);
    } catch (error) {
      if (!(error instanceof jose.errors.JWKSNoMatchingKey)) throw error;
      const headerWithoutKid = { ...header };
      delete headerWithoutKid.kid;
      return unnamed(headerWithoutKid, token);
    }
  };
}

/** Maps a verification error to a client-safe one. Returns undefined if the key, not the token, is at fault. */
function toAuthError(error: unknown, { errors }: typeof Jose): StoreError | undefined {
  if (error instanceof StoreError) return error;
  if (error instanceof errors.JWTExpired) return unauthenticated('The token has expired.');
  if (error instanceof errors.JWTClaimValidationFailed && error.claim === 'nbf')
    return unauthenticated('The token is not valid yet, according to its "nbf" claim.');
  if (error instanceof errors.JWTClaimValidationFailed)
    return unauthenticated(`JWT claim "${error.claim}" is missing or invalid.`);
  if (error instanceof errors.JOSEAlgNotAllowed)
    return unauthenticated(
      'Invalid token: its algorithm is not accepted. HS256 needs an identity provider with a "secret".',
    );
  if (isTokenError(error, errors))
    return unauthenticated('Invalid token: it is malformed or not signed by a trusted key.');
  return undefined;
}

function isTokenError(error: unknown, errors: typeof Jose.errors): boolean {
  const tokenErrors = [
    errors.JWTInvalid,
    errors.JWSInvalid,
    errors.JWSSignatureVerificationFailed,
    errors.JOSENotSupported,
    errors.JWKSNoMatchingKey,
    errors.JWKSMultipleMatchingKeys,
    errors.JWKInvalid,
  ];
  return tokenErrors.some((kind) => error instanceof kind);
}
