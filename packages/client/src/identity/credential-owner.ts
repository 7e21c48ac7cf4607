/** Words that mark a JWT claim as identifying the tenant. */
const tenantWords =
  /^(tenant|tid|o|org|organi[sz]ation|workspace|team|account|company|customer|project)s?(id)?$/;
const permissionWords = /^(rol|role|per|permission|scope)s?$/;
/** Claims that vary between tokens of the same user. */
const volatileClaims = [
  'exp',
  'iat',
  'nbf',
  'jti',
  'nonce',
  'auth_time',
  'sid',
  'uti',
  'rh',
  'aio',
];
/** Further claims that describe a token or a sign-in, rather than what its user may do. */
const sessionClaims = ['at_hash', 'c_hash', 'origin_jti', 'event_id', 'fva', 'session_state'];

/**
 * Returns a stable user name for a credential without revealing it. A JWT is identified by its issuer, subject and
 * tenant, so a refreshed token has the same owner. Each API key is a separate owner.
 */
export function ownerOf(credential: string | undefined): string {
  if (credential === undefined) return 'anonymous';
  const claims = claimsOf(credential);
  if (!claims) return `key:${fingerprint(credential)}`;
  const { iss, sub } = claims;
  const identifying =
    sub === undefined
      ? Object.entries(claims).filter(([name]) => !volatileClaims.includes(name))
      : tenantClaims(claims, []);
  const sorted = identifying.map((claim) => JSON.stringify(claim)).sort();
  return `token:${fingerprint(JSON.stringify([iss, sub, sorted]))}`;
}

/** Returns a fingerprint of the claims that access rules are likely to read. A plain token refresh keeps it. */
export function grantsOf(credential: string | undefined): string {
  const claims = Object.entries(claimsOf(credential ?? '') ?? {})
    .filter(([name]) => !volatileClaims.includes(name) && !sessionClaims.includes(name))
    .map((claim) => JSON.stringify(claim));
  return fingerprint(claims.sort().join());
}

/** Returns the JSON text of a JWT's issuer and subject, by which a gateway knows a USER. Empty for other credentials. */
export function subjectOf(credential: string | undefined): string {
  const { iss, sub } = claimsOf(credential ?? '', decodeUtf8) ?? {};
  return sub === undefined ? '' : JSON.stringify([iss, sub]);
}

function decodeUtf8(bytes: string): string {
  const escape = (byte: string): string => `%${byte.charCodeAt(0).toString(16)}`;
  return decodeURIComponent(bytes.replace(/[%\x80-\xff]/g, escape));
}

function tenantClaims(claims: object, path: readonly string[]): [string, unknown][] {
  return Object.entries(claims).flatMap(([name, value]: [string, unknown]) => {
    const claimPath = [...path, name];
    if (value === null || Array.isArray(value)) return [];
    if (typeof value === 'object') return tenantClaims(value, claimPath);
    // Ignore the host in a namespaced claim, such as `https://account.example/visits`.
    const words = claimPath.flatMap((segment) =>
      segment.replace(/^.*\//, '').split(/[^a-zA-Z]+|(?<=[a-z])(?=[A-Z])/),
    );
    const has = (pattern: RegExp): boolean =>
      words.some((word) => pattern.test(word.toLowerCase()));
    return has(tenantWords) && !has(permissionWords) ? [[claimPath.join('.'), value]] : [];
  });
}

/** By default, each byte becomes a character. The names of the users in stored outboxes depend on that. */
function claimsOf(
  token: string,
  decode = (bytes: string) => bytes,
): Readonly<Record<string, unknown>> | undefined {
  const [, payload, signature] = token.split('.');
  if (payload === undefined || signature === undefined) return undefined;
  try {
    const claims: unknown = JSON.parse(
      decode(atob(payload.replaceAll('-', '+').replaceAll('_', '/'))),
    );
    return typeof claims === 'object' && claims ? (claims as Record<string, unknown>) : undefined;
  } catch {
    return undefined;
  }
}

/** Computes a 64-bit FNV-1a hash. `crypto.subtle` is asynchronous and unavailable on pages without TLS. */
function fingerprint(text: string): string {
  let hash = 0xcbf29ce484222325n;
  for (let index = 0; index < text.length; index++)
    hash = BigInt.asUintN(64, (hash ^ BigInt(text.charCodeAt(index))) * 0x100000001b3n);
  return hash.toString(16);
}
