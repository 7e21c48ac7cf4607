import { spawnSync } from 'node:child_process';
import { chmodSync, chownSync, copyFileSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { startGateway } from '../../src/app/assembly/gateway.ts';
import { checkConfig, parseConfig } from '../../src/base/config/config.ts';
import { migrate } from '../../src/replication/replica/postgres/migrate.ts';
import { openSession } from '../../src/replication/replica/postgres/connection/session.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { queryOnce, startTestCluster } from '../support/cluster.ts';
import { debianBinaries, DebianPostgres } from '../support/debian-postgres.ts';
import { pgbouncer, startPooler } from '../support/pgbouncer.ts';
import { eventually } from '../support/store.ts';
import { certificatePath, startTlsProxy } from '../support/tls-proxy.ts';
import { generousTimeouts } from '../support/timeouts.ts';

const id = 'replica-1';
const signingKeys = ['k'.repeat(32)];
const migrateAt = (url) => migrate(url, { replica: id, log: silentLog, timeoutMs: 30_000 });

let cluster;
beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 1, migrated: false });
  const directory = cluster.directoryOf(id);
  const { uid, gid } = statSync(directory);
  for (const [from, to] of [
    ['certificate.pem', 'server.crt'],
    ['key.pem', 'server.key'],
  ]) {
    copyFileSync(join(certificatePath, '..', from), join(directory, to));
    chownSync(join(directory, to), uid, gid);
    chmodSync(join(directory, to), 0o600);
  }
  const hba = join(directory, 'pg_hba.conf');
  const rules = ['trust', 'password'].map((how) => `host all by_${how} 127.0.0.1/32 ${how}\n`);
  writeFileSync(hba, rules.join('') + readFileSync(hba, 'utf8'));
  for (const role of ['by_trust', 'by_password', 'by_scram'])
    await cluster.query(id, `create role ${role} login password 'pw'`);
  await cluster.query(id, 'alter system set ssl = on');
  await cluster.query(id, 'select pg_reload_conf()');
  await eventually(async () =>
    expect(await cluster.query(id, 'show ssl')).toEqual([{ ssl: 'on' }]),
  );
});
afterAll(() => cluster.stop());

const urlWith = (changes) => Object.assign(new URL(cluster.url(id)), changes).href;

/** Resolves to the first value that `sql` returns in a new session, or to the error message. */
async function ask(url, sql = `select 'connected'`) {
  const options = { url, name: 'ours', connectMs: 10_000, settings: { enable_seqscan: 'off' } };
  try {
    const client = await openSession(options, (next) => next.on('error', () => undefined));
    const { rows } = await client.query(sql).finally(() => client.end());
    return Object.values(rows[0])[0];
  } catch (error) {
    return error.message;
  }
}

test.each([
  ['by_scram', 'sslmode=require&channel_binding=require', /^connected/],
  ['by_scram', 'channel_binding=require', /^connected/],
  ['by_password', 'sslmode=require&channel_binding=prefer', /^connected/],
  ['by_password', 'sslmode=require&channel_binding=require', /^channel_binding=.*: password/],
  ['by_trust', 'sslmode=prefer&channel_binding=require', /^channel_binding=.*: none/],
  ['by_scram', 'require_auth=scram-sha-256', /^connected/],
  ['by_password', 'require_auth=scram-sha-256', /^require_auth=.* is password/],
  ['by_trust', 'require_auth=!none', /^require_auth=.* is none/],
  ['by_scram', 'gssencmode=require', /"gssencmode" must be one of/],
])('role %s with %s: %s', async (username, search, expected) => {
  expect(await ask(urlWith({ username, password: 'pw', search }))).toMatch(expected);
});

test('channel_binding=require refuses a proxy that terminates TLS', async () => {
  const { hostname: host, port } = new URL(cluster.url(id));
  const front = await startTlsProxy({ host, port: Number(port) });
  const through = (search) => ask(urlWith({ hostname: 'localhost', port: front.port, search }));
  const plain = await through('sslmode=require');
  const bound = await through('sslmode=require&channel_binding=require');
  await front.close();
  expect(plain).toBe('connected');
  expect(bound).toMatch(/did not offer channel binding/);
});

test('the TLS version can be limited', async () => {
  const url = urlWith({ search: 'sslmode=require&ssl_max_protocol_version=TLSv1.2' });
  const sql = 'select version from pg_stat_ssl where pid = pg_backend_pid()';
  expect(await ask(url, sql)).toBe('TLSv1.2');
});

test('the URL cannot change the application name, by which gateways recognize each other', async () => {
  const url = urlWith({ search: 'sslmode=disable&application_name=quorate' });
  expect(await ask(url, 'show application_name')).toBe('ours');
});

test.each([
  ['p%41ss', 'p%41ss', /^connected/],
  ['p%40ss', 'p%40ss', /^connected/],
  ['p%2Fss', 'p/ss', /^connected/],
  ['p%42ss', 'other', /password authentication failed/],
])('PW=%s against the password %s: %s', async (PW, actual, expected) => {
  await cluster.query(id, `create role "${PW.slice(2)}" login password '${actual}'`);
  const url = `postgres://${PW.slice(2)}:\${PW}@${new URL(cluster.url(id)).host}/quorate`;
  const text = JSON.stringify({ replicas: [{ id, url }], signingKeys });
  expect(await ask(parseConfig(text, 'q.json', { PW }).replicas[0].url)).toMatch(expected);
});

(pgbouncer ? describe : describe.skip)('behind PgBouncer', () => {
  async function withPooler(mode, work) {
    const pooler = await startPooler(cluster.url(id), mode);
    await work(pooler.url).finally(() => pooler.stop());
  }

  test.each(['transaction', 'statement'])(
    'in %s mode, migrate refuses and changes nothing',
    (mode) =>
      withPooler(mode, async (url) => {
        await expect(migrateAt(url)).rejects.toThrow(/^Cannot migrate .*pool_mode = session/);
        expect(await ask(url)).toMatch(/pool_mode = session/);
        const [state] = await queryOnce(
          url,
          `select to_regclass('migrations') as ledger,
           (select count(*)::int from pg_locks where locktype = 'advisory') as locks,
           array(select name::text from pg_settings where source = 'session' and name <> 'application_name') as settings`,
        );
        expect(state).toEqual({ ledger: null, locks: 0, settings: [] });
      }),
  );

  test('in session mode, the settings are applied', () =>
    withPooler('session', async (url) =>
      expect(await ask(url, 'show enable_seqscan')).toBe('off'),
    ));

  test('two user names that lead to one database are refused when the gateway connects', () =>
    withPooler('session', async (url) => {
      const replicas = ['one', 'two'].map((name) => ({
        id: name,
        url: Object.assign(new URL(url), { username: `postgres.${name}` }).href,
      }));
      await migrateAt(url);
      const listen = { port: 0, host: '127.0.0.1' };
      const config = checkConfig(
        { replicas, signingKeys, listen, timeouts: generousTimeouts },
        'test',
      );
      const starting = startGateway({ config, log: silentLog, mode: 'serve' });
      await expect(starting.then((gateway) => gateway.drain())).rejects.toThrow(/same database/);
    }));
});

(debianBinaries ? test : test.skip)('pg_dump by a read-only role works as documented', async () => {
  const postgres = new DebianPostgres();
  try {
    await postgres.start();
    await migrateAt(postgres.url);
    await queryOnce(postgres.url, 'create role backup login in role pg_read_all_data');
    const [{ incarnation }] = await queryOnce(postgres.url, 'select incarnation from replica');
    const url = postgres.url.replace('quorate@', 'backup@');
    const dump = (...options) =>
      spawnSync(join(debianBinaries, 'pg_dump'), [...options, url], { encoding: 'utf8' });
    expect(dump().stderr).toMatch(/row-level security/);
    expect(dump('--enable-row-security').stdout).toContain(incarnation);
    await queryOnce(postgres.url, 'alter role backup bypassrls');
    expect(dump().stdout).toContain(incarnation);
  } finally {
    postgres.remove();
  }
});
