import { readFileSync } from 'node:fs';
import { getCACertificates, type ConnectionOptions, type SecureVersion } from 'node:tls';
import { ReplicaError } from '../../replica.ts';

/** The TLS options for one connection attempt, or false for plain text. */
export type TlsAttempt = false | ConnectionOptions;

/** How much of the server's certificate to verify: nothing, its issuer, or also its host name. */
type Check = 'nothing' | 'signer' | 'name';

/**
 * The attempts that each libpq `sslmode` makes, in order. `no-verify` is the driver's name for `require` without
 * verification.
 *
 * Source: PostgreSQL documentation, "SSL Support", table 32.1.
 */
const modes: Readonly<Record<string, readonly (Check | 'plain')[]>> = {
  disable: ['plain'],
  allow: ['plain', 'nothing'],
  prefer: ['nothing', 'plain'],
  require: ['nothing'],
  'verify-ca': ['signer'],
  'verify-full': ['name'],
  'no-verify': ['nothing'],
};

/** URL parameters that are hidden from the driver, which would treat every mode as `verify-full`. */
export const tlsParameters = [
  ...['sslmode', 'ssl', 'sslrootcert', 'sslcert', 'sslkey', 'sslnegotiation', 'uselibpqcompat'],
] as const;

/**
 * Returns the connection attempts for a URL's parameters, falling back to PGSSLMODE as libpq does. The default is plain
 * text.
 */
export function tlsAttempts(
  parameters: URLSearchParams,
  environment: { readonly PGSSLMODE?: string | undefined },
): readonly TlsAttempt[] {
  const files = {
    ca: parameters.get('sslrootcert'),
    cert: parameters.get('sslcert'),
    key: parameters.get('sslkey'),
  };
  const mode = resolveMode(parameters, environment.PGSSLMODE);
  const steps = modes[mode];
  if (!steps) throw configError(`sslmode must be one of ${Object.keys(modes).join(', ')}`);
  return steps.map((step) => {
    if (step === 'plain') return false;
    const check = mode === 'no-verify' ? 'nothing' : effectiveCheck(step, files.ca);
    return { ...checks[check], ...certificates(files), ...restrictions(parameters) };
  });
}

function resolveMode(parameters: URLSearchParams, fromEnvironment: string | undefined): string {
  const mode = parameters.get('sslmode');
  if (mode !== null && mode !== '') return mode;
  const ssl = parameters.get('ssl');
  if (ssl === 'no-verify') return ssl;
  if (ssl !== null) return ['0', 'false', ''].includes(ssl) ? 'disable' : 'verify-full';
  const hasTlsParameter = tlsParameters.some((name) => parameters.has(name));
  return hasTlsParameter ? 'verify-full' : fromEnvironment || 'disable';
}

/**
 * A root certificate enables verification in every mode. System and Node roots vouch for any public server, so they
 * also require a host name check.
 */
function effectiveCheck(check: Check, ca: string | null): Check {
  if (ca === 'system') return 'name';
  if (check === 'signer' && ca === null) return 'name';
  return check === 'nothing' && ca !== null ? 'signer' : check;
}

const checks: Readonly<Record<Check, ConnectionOptions>> = {
  nothing: { rejectUnauthorized: false },
  signer: { checkServerIdentity: () => undefined },
  name: {},
};

function certificates(files: Readonly<Record<'ca' | 'cert' | 'key', string | null>>) {
  const options: ConnectionOptions = {};
  if (files.cert !== null) options.cert = readParameterFile('sslcert', files.cert);
  if (files.key !== null) options.key = readParameterFile('sslkey', files.key);
  if (files.ca === 'system') options.ca = [...getCACertificates('system')];
  else if (files.ca !== null) options.ca = readParameterFile('sslrootcert', files.ca);
  return options;
}

function restrictions(parameters: URLSearchParams): ConnectionOptions {
  const passphrase = parameters.get('sslpassword');
  const crl = parameters.get('sslcrl');
  const minVersion = parameters.get('ssl_min_protocol_version') as SecureVersion | null;
  const maxVersion = parameters.get('ssl_max_protocol_version') as SecureVersion | null;
  return {
    ...(passphrase && { passphrase }),
    ...(crl && {
      crl: readParameterFile('sslcrl', crl).split(/(?<=-----END X509 CRL-----\s*)(?=-----BEGIN)/),
    }),
    ...(minVersion && { minVersion }),
    ...(maxVersion && { maxVersion }),
  };
}

function readParameterFile(parameter: string, path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    const { code = 'unknown error' } = error as NodeJS.ErrnoException;
    throw configError(`cannot read the ${parameter} file ${path} (${code})`);
  }
}

function configError(message: string): ReplicaError {
  return new ReplicaError('DOWN', message, false);
}
