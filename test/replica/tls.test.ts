import { expect, test } from '@jest/globals';
import { tlsAttempts } from '../../src/replication/replica/postgres/connection/tls.ts';
import { certificatePath } from '../support/tls-proxy.ts';

/** Describes each attempt: plain text, or the certificate check. */
function tried(query: string, PGSSLMODE?: string): readonly string[] {
  return tlsAttempts(new URLSearchParams(query), { PGSSLMODE }).map((tls) => {
    if (tls === false) return 'plain';
    if (tls.rejectUnauthorized === false) return 'nothing';
    return tls.checkServerIdentity ? 'signer' : 'name';
  });
}

const ca = `sslrootcert=${certificatePath}`;

test.each([
  ['', ['plain']],
  ['sslmode=disable', ['plain']],
  ['sslmode=allow', ['plain', 'nothing']],
  ['sslmode=prefer', ['nothing', 'plain']],
  ['sslmode=require', ['nothing']],
  ['sslmode=no-verify', ['nothing']],
  ['sslmode=verify-full', ['name']],
  [`sslmode=require&${ca}`, ['signer']],
  [`sslmode=verify-ca&${ca}`, ['signer']],
  [`sslmode=verify-full&${ca}`, ['name']],
  // Public roots vouch for any server, so the host name must be checked.
  ['sslmode=verify-ca', ['name']],
  ['sslrootcert=system', ['name']],
  ['sslmode=require&sslrootcert=system', ['name']],
  // The driver's own parameters.
  ['ssl=true', ['name']],
  ['ssl=0', ['plain']],
  ['ssl=no-verify', ['nothing']],
  [ca, ['name']],
])('"%s" in a URL tries %j', (query, attempts) => expect(tried(query)).toEqual(attempts));

test('PGSSLMODE applies if the URL has no TLS parameters', () => {
  expect(tried('', 'require')).toEqual(['nothing']);
  expect(tried('sslmode=disable', 'require')).toEqual(['plain']);
});

test('reports a missing file and an invalid mode', () => {
  expect(() => tried('sslrootcert=/nowhere.pem')).toThrow('cannot read the sslrootcert file');
  expect(() => tried('sslmode=full')).toThrow('sslmode must be one of disable, allow');
});
