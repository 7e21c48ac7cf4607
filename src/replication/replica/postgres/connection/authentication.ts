import type { EventEmitter } from 'node:events';
import { ReplicaError } from '../../replica.ts';

/** How the server must authenticate a session: libpq's `channel_binding` and `require_auth`. */
export interface AuthPolicy {
  readonly channelBinding: string;
  /** Allowed methods, or forbidden ones with a leading `!`. Empty allows every method. */
  readonly requireAuth: readonly string[];
}

/** Reads the policy from a URL. PGCHANNELBINDING applies unless the URL turns TLS off. */
export function parseAuthPolicy(
  parameters: URLSearchParams,
  env: { readonly PGCHANNELBINDING?: string | undefined },
): AuthPolicy {
  const fromEnv = parameters.get('sslmode') === 'disable' ? undefined : env.PGCHANNELBINDING;
  const channelBinding = parameters.get('channel_binding') || fromEnv || 'disable';
  if (!['disable', 'prefer', 'require'].includes(channelBinding))
    throw new ReplicaError('DOWN', 'PGCHANNELBINDING must be disable, prefer or require', false);
  const requireAuth = parameters.get('require_auth')?.split(',').filter(Boolean) ?? [];
  return { channelBinding, requireAuth };
}

/**
 * Calls `abort` as soon as the server asks for a method that the policy forbids. The listeners run before the driver's
 * own, so closing the socket in `abort` keeps the password from being sent.
 */
export function enforceAuthPolicy(
  connection: EventEmitter,
  policy: AuthPolicy,
  abort: (error: ReplicaError) => void,
): void {
  let method = 'none';
  let isScramComplete = false;
  const check = (requested: string, isBound = false): void => {
    method = requested;
    const problem = findViolation(policy, method, isBound);
    if (problem !== undefined) abort(new ReplicaError('DOWN', problem, false));
  };
  connection.prependListener('authenticationCleartextPassword', () => check('password'));
  connection.prependListener('authenticationMD5Password', () => check('md5'));
  connection.prependListener('authenticationSASL', ({ mechanisms }: { mechanisms: string[] }) =>
    check('scram-sha-256', mechanisms.includes('SCRAM-SHA-256-PLUS')),
  );
  // The driver verifies the server's signature in this message, and fails if it is wrong.
  connection.prependListener('authenticationSASLFinal', () => (isScramComplete = true));
  connection.prependListener('authenticationOk', () => {
    if (method === 'none' || (method === 'scram-sha-256' && !isScramComplete)) check('none');
  });
}

function findViolation(
  { channelBinding, requireAuth }: AuthPolicy,
  method: string,
  isBound: boolean,
): string | undefined {
  if (channelBinding === 'require' && !isBound)
    return `channel_binding=require, but the server did not offer channel binding (authentication method: ${method})`;
  const [first] = requireAuth;
  if (first === undefined) return undefined;
  const isAllowed = first.startsWith('!')
    ? !requireAuth.includes(`!${method}`)
    : requireAuth.includes(method);
  return isAllowed
    ? undefined
    : `require_auth=${requireAuth.join(',')}, but the server's authentication method is ${method}`;
}
