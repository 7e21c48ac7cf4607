/**
 * Validates the parameters of a replica's URL. Each one is honored, rejected, or ignored with a warning. A parameter is
 * rejected if ignoring it would weaken security or connect to a different database.
 *
 * Source: PostgreSQL documentation, libpq, "Parameter Key Words".
 */

import { parsePostgresUrl } from './parse-postgres-url.ts';

/** The values of `require_auth`. */
const authMethods = ['password', 'md5', 'gss', 'sspi', 'scram-sha-256', 'oauth', 'none'];

/** Returns what is wrong with the value of one parameter, or undefined. Never quotes a secret. */
type Check = (value: string, url: URL) => string | undefined;

const anyValue: Check = () => undefined;
const oneOf =
  (...allowed: readonly string[]): Check =>
  (value) =>
    allowed.includes(value) ? undefined : `must be one of ${allowed.join(', ')}`;
const unsupported =
  (advice: string): Check =>
  () =>
    `is not supported: ${advice}`;
const tlsVersion = oneOf('TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3');

const checks: Readonly<Record<string, Check>> = {
  host: (value) => (value.includes(',') ? 'must name one host' : undefined),
  port: anyValue,
  user: anyValue,
  password: anyValue,
  options: anyValue,
  idle_in_transaction_session_timeout: anyValue,
  ssl: anyValue,
  sslmode: oneOf('disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full', 'no-verify'),
  sslrootcert: anyValue,
  sslcert: anyValue,
  sslkey: anyValue,
  sslpassword: anyValue,
  sslcrl: anyValue,
  sslnegotiation: oneOf('postgres', 'direct'),
  ssl_min_protocol_version: tlsVersion,
  ssl_max_protocol_version: tlsVersion,
  uselibpqcompat: anyValue,
  channel_binding: (value, url) =>
    value === 'require' && url.searchParams.get('sslmode') === 'disable'
      ? 'cannot be "require" with sslmode=disable, because channel binding needs TLS'
      : oneOf('disable', 'prefer', 'require')(value, url),
  require_auth: checkRequireAuth,
  // Quorate never connects to a standby, which satisfies all of these values.
  target_session_attrs: oneOf('any', 'read-write', 'primary', 'prefer-standby'),
  gssencmode: oneOf('disable', 'prefer'),
  sslcertmode: oneOf('allow'),
  requiressl: (value, url) =>
    value === '0' || hasTlsMode(url) ? undefined : 'is not supported: use sslmode=require',
  dbname: (value, { pathname, username, searchParams }) =>
    value === (pathname.slice(1) || (searchParams.get('user') ?? username))
      ? undefined
      : 'is not supported: put the database name in the path of the URL',
  // Ignoring `hostaddr` is safe if the URL also has a host name.
  hostaddr: (_value, { hostname, searchParams }) =>
    hostname !== '' || searchParams.has('host') ? undefined : 'is not supported: use host',
  sslcrldir: unsupported('put the revocation lists in one file and use sslcrl'),
  requirepeer: unsupported('protect the directory of the socket with file permissions'),
  service: unsupported('put the host, user and database in the URL'),
};

/** Returns why `text` cannot be used as the URL of a replica, or undefined if it can. */
export function postgresUrlProblem(text: string): string | undefined {
  if (!/^\s*postgres(ql)?:/i.test(text)) return 'must be a postgres:// URL';
  const url = parsePostgresUrl(text);
  if (!url || url.hostname.includes(','))
    return 'must be a postgres:// URL with one host; percent-encode "/", "?" and "#" in the password, or take it from a ${VARIABLE}';
  for (const [name, value] of url.searchParams) {
    const problem = value === '' ? undefined : getCheck(name)(value, url);
    if (problem !== undefined) return `parameter "${name}" ${problem}`;
  }
  return undefined;
}

export function ignoredParameters(url: URL | undefined): readonly string[] {
  return [...new Set(url?.searchParams.keys())].filter(
    (name) => name === 'hostaddr' || !Object.hasOwn(checks, name),
  );
}

/**
 * Returns a key that is equal for two URLs only if they must lead to the same database. Poolers route by user name or
 * `options`, so those count. Gateways detect all other duplicates when they connect, by the identity that is stored in
 * each database.
 */
export function destinationOf(text: string): string {
  const url = parsePostgresUrl(text);
  if (!url) return text;
  const { hostname, port, username, pathname, searchParams } = url;
  return JSON.stringify([
    searchParams.get('host') ?? hostname.toLowerCase(),
    searchParams.get('port') ?? (port || '5432'),
    searchParams.get('user') ?? username,
    searchParams.get('options'),
    pathname,
  ]);
}

function getCheck(name: string): Check {
  if (Object.hasOwn(checks, name)) return checks[name] ?? anyValue;
  // Ignoring a misspelled `sslmode` would send everything in plain text.
  const isTlsParameter =
    /^(use)?(ssl|tls)/i.test(name) && !['sslsni', 'sslcompression'].includes(name);
  return (_value, url) =>
    isTlsParameter && !url.searchParams.has('sslmode') && !hasTlsMode(url)
      ? 'is unknown, and the URL has no sslmode: set sslmode'
      : undefined;
}

function hasTlsMode({ searchParams }: URL): boolean {
  return /^(require|verify-|no-verify|true|1)/.test(
    searchParams.get('sslmode') ?? searchParams.get('ssl') ?? '',
  );
}

function checkRequireAuth(value: string): string | undefined {
  const items = value.split(',');
  const negated = items.filter((item) => item.startsWith('!'));
  if (negated.length > 0 && negated.length < items.length)
    return 'must negate all of its methods or none';
  return items.every((item) => authMethods.includes(item.replace(/^!/, '')))
    ? undefined
    : `must be a comma-separated list of ${authMethods.join(', ')}`;
}
