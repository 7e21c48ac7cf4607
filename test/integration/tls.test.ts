import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { connect } from '../../src/replication/replica/postgres/connection/connection.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { certificatePath, startTlsProxy, type TlsProxy } from '../support/tls-proxy.ts';

let cluster: TestCluster;
let front: TlsProxy;
let plain: URL;
beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 1 });
  plain = new URL(cluster.replicas[0]!.url);
  front = await startTlsProxy({ host: plain.hostname, port: Number(plain.port) });
});
afterAll(async () => {
  await front.close();
  await cluster.stop();
});

/** Connects as a gateway does. Returns `connected` or the error message. */
async function attempt(host: string, port: number, query: string): Promise<string> {
  const url = new URL(plain);
  Object.assign(url, { hostname: host, port: String(port), search: query });
  const options = { connectMs: 10_000, lane: 'read', onLost: () => undefined } as const;
  try {
    const connection = await connect({ ...options, url: url.href, clock: systemClock });
    await connection.close();
    return 'connected';
  } catch (error) {
    return (error as Error).message;
  }
}

test('verify-full checks the certificate and host name before sending anything', async () => {
  const trusted = `?sslmode=verify-full&sslrootcert=${encodeURIComponent(certificatePath)}`;
  expect(await attempt('localhost', front.port, trusted)).toBe('connected');
  expect(front.heard()).toBeGreaterThan(0);

  const before = front.heard();
  // Guard: `sslmode=verify-full`. With `no-verify`, these would connect.
  const untrusted = await attempt('localhost', front.port, '?sslmode=verify-full');
  expect(untrusted).toContain('DEPTH_ZERO_SELF_SIGNED_CERT');
  const misnamed = await attempt('127.0.0.1', front.port, trusted);
  expect(misnamed).toContain('ERR_TLS_CERT_ALTNAME_INVALID');
  const inPlainText = await attempt(plain.hostname, Number(plain.port), trusted);
  expect(inPlainText).toMatch(/does not support SSL/);
  expect(front.heard()).toBe(before);
});

test('"require" skips verification and "prefer" falls back to plain text, as in libpq', async () => {
  const port = Number(plain.port);
  // The driver treats these modes as verify-full, which would reject all of them.
  expect(await attempt('127.0.0.1', front.port, '?sslmode=require')).toBe('connected');
  expect(await attempt('127.0.0.1', front.port, '?sslmode=prefer')).toBe('connected');
  expect(await attempt(plain.hostname, port, '?sslmode=prefer')).toBe('connected');
  const signer = `?sslmode=verify-ca&sslrootcert=${encodeURIComponent(certificatePath)}`;
  expect(await attempt('127.0.0.1', front.port, signer)).toBe('connected');
  expect(await attempt(plain.hostname, port, '?sslmode=require')).toMatch(/does not support SSL/);
});

test('"sslrootcert=system" uses the system roots instead of a file', async () => {
  const untrusted = await attempt('localhost', front.port, '?sslrootcert=system');
  expect(untrusted).toContain('DEPTH_ZERO_SELF_SIGNED_CERT');
});
