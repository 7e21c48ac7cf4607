import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { findFreePorts } from '../../src/app/local-cluster/free-port.ts';
import { queryOnce, startTestCluster } from '../support/cluster.ts';
import { type RunningProgram, processesIn, runProgram } from '../support/process.ts';
import { eventually } from '../support/store.ts';
import { generousTimeouts } from '../support/timeouts.ts';

let directory: string;
let data: string;
const running: RunningProgram[] = [];

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'quorate dev '));
  data = join(directory, 'data');
});
afterEach(async () => {
  for (const program of running.splice(0)) {
    program.child.kill('SIGTERM');
    await program.ended;
  }
  rmSync(directory, { recursive: true, force: true });
});

function quorate(args: readonly string[], env: Record<string, string> = {}): RunningProgram {
  const file = join(directory, 'timeouts.json');
  writeFileSync(file, JSON.stringify({ timeouts: generousTimeouts }));
  const config = args[0] === 'dev' && args.includes('--port') ? ['--config', file] : [];
  const program = runProgram('src/main.ts', [...args, ...config], env);
  running.push(program);
  return program;
}

const ready = /Quorate is ready at (\S+)/;

async function request(url: string, query: string): Promise<unknown> {
  const response = await fetch(new URL('/graphql', url), {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ query }),
  });
  return response.json();
}

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');
const put = 'mutation { put(keyspace: "demo", key: "k", value: 7) { writeId } }';
const get =
  'query { get(keyspace: "demo", key: "k", consistency: ALL) { entry { current { value } } } }';
const seven = { data: { get: { entry: { current: { value: 7 } } } } };

describe('quorate dev', () => {
  test('serves requests, preserves its data and leaves no process after SIGTERM', async () => {
    const first = quorate(['dev', '--port', '0', '--data-dir', data, '--zones', 'a,b,c']);
    const [, url = ''] = await first.waitForOutput(ready);
    expect(await request(url, put)).toMatchObject({
      data: { put: { writeId: expect.any(String) } },
    });
    const urls = first.output().match(/postgres:\/\/\S+/g) ?? [];
    expect(urls).toHaveLength(3);
    const placed = await Promise.all(
      urls.map((connection) => queryOnce(connection, 'select key from cells')),
    );
    expect(placed.flat()).toContainEqual({ key: 'k' });
    expect(first.output()).not.toContain('\u001b['); // no colors in a pipe
    expect(statSync(join(data, 'signing-key')).mode & 0o077).toBe(0);

    const direct = /replica-2 +b +UP +[0-9a-f-]{36} +256 +0 +0 s +[\d.]+ ms +[\d.]+ ms/;
    // A replica that was slow to take the put has a hint until it is delivered.
    const status = await eventually(async () => {
      const found = quorate(['status', '--data-dir', data]);
      expect(await found.ended).toBe(0);
      expect(found.output()).toMatch(direct);
      return found;
    }, 30_000);
    expect(status.output()).toContain('256 partitions, queried directly');

    const viaGateway = quorate(['status', '--url', url]);
    expect(await viaGateway.ended).toBe(0);
    expect(viaGateway.output()).toMatch(direct);
    expect(viaGateway.output()).toContain('256 partitions, epoch 1, as seen by this gateway');
    expect(viaGateway.output()).not.toContain('\u001b[');

    const asJson = quorate(['status', '--json'], { QUORATE_URL: url });
    expect(await asJson.ended).toBe(0);
    expect(JSON.parse(asJson.output())).toMatchObject({
      source: 'gateway',
      replicas: [{ id: 'replica-1' }, { state: 'UP', openHints: 0, lagMs: 0 }, { zone: 'c' }],
    });

    first.child.kill('SIGTERM');
    expect(await first.ended).toBe(0);
    expect(processesIn(directory)).toEqual([]);

    const second = quorate(['dev', '--port', '0', '--data-dir', data]);
    const [, again = ''] = await second.waitForOutput(ready);
    expect(await request(again, get)).toEqual(seven);
    expect(second.output()).toContain('replica-2 (b)'); // zones are preserved
  }, 180_000);

  test('stops cleanly on a signal during startup', async () => {
    const program = quorate(['dev', '--replicas', '1', '--port', '0', '--data-dir', data]);
    // Wait until Postgres is starting, before the banner is printed.
    while (processesIn(directory).length === 0) await new Promise((wake) => setTimeout(wake, 20));
    expect(program.output()).not.toMatch(ready);
    program.child.kill('SIGINT');
    expect(await program.ended).toBe(0);
    expect(processesIn(directory)).toEqual([]);
  });

  test('prints a one-line error if the data directory is a file', async () => {
    writeFileSync(data, 'a file in the way');
    const program = quorate(['dev', '--data-dir', data]);
    expect(await program.ended).toBe(1);
    expect(program.output()).toMatch(/^quorate: Cannot create the data directory .*\n$/);
  });
});

/** These tests share one data directory and run in order. */
describe('quorate dev on one data directory', () => {
  const shared = mkdtempSync(join(tmpdir(), 'quorate dev '));
  const start = (): RunningProgram =>
    quorate(['dev', '--replicas', '1', '--port', '0', '--data-dir', shared]);
  afterAll(() => rmSync(shared, { recursive: true, force: true }));

  test('rejects a second instance, and recovers acknowledged writes after SIGKILL', async () => {
    const first = start();
    const [, url = ''] = await first.waitForOutput(ready);
    expect(first.output()).toMatch(/^Creating 1 Postgres replica in .*\n/);
    const second = start();
    expect(await second.ended).toBe(1);
    expect(second.output()).toMatch(/\nquorate: The data directory .* is in use by .*\n$/);
    expect(await request(url, put)).toMatchObject({ data: { put: {} } });
    first.child.kill('SIGKILL');
    await first.ended;
    const program = start();
    const [, again = ''] = await program.waitForOutput(ready);
    expect(program.output()).toMatch(/^Starting 1 Postgres replica in .*\n/);
    expect(await request(again, get)).toEqual(seven);
    program.child.kill('SIGINT');
    expect(await program.ended).toBe(0);
    expect(processesIn(shared)).toEqual([]);
  });

  test('grows and shrinks the cluster while serving requests', async () => {
    const resize = async (count: string, expected: string): Promise<void> => {
      const program = quorate(['dev', '--replicas', count, '--port', '0', '--data-dir', shared]);
      const [, url = ''] = await program.waitForOutput(ready);
      expect(await request(url, get)).toEqual(seven);
      await program.waitForOutput(/\nDone\. .*\n/, 60_000);
      expect(program.output()).toContain(expected);
      // The gateway drops a removed database instead of showing it as DOWN.
      await eventually(async () => {
        const { data } = await request(url, '{ cluster { replicas { id } } }');
        expect(data.cluster.replicas).toHaveLength(Number(count));
      });
      expect(await request(url, get)).toEqual(seven);
      program.child.kill('SIGTERM');
      expect(await program.ended).toBe(0);
    };
    await resize('2', 'Done. The data is on 2 replicas.');
    await resize('1', 'Done. The data is on 1 replica. Removed replica-2.');
    expect(processesIn(shared)).toEqual([]);
  }, 180_000);

  test('recovers from a stale pid file, reports a busy port and leaves nothing running', async () => {
    writeFileSync(join(shared, 'replica-1', 'postmaster.pid'), '');
    const [port = 0] = await findFreePorts([undefined]);
    const stranger = createServer();
    await new Promise<void>((done) => stranger.listen(port, '127.0.0.1', done));
    try {
      const program = quorate(['dev', '--data-dir', shared], { PORT: String(port) });
      expect(await program.ended).toBe(1);
      // The port is bound only after the databases have started.
      expect(program.output()).toMatch(new RegExp(`\\nquorate: .*${port}.*\\n$`));
      expect(processesIn(shared)).toEqual([]);
    } finally {
      stranger.close();
    }
  });
});

// These need a process. test/cli/usage-errors.test.ts has the usage errors of single commands.
describe('the command line', () => {
  test('--help names every command, and --help of a command every option', async () => {
    const general = quorate(['--help']);
    expect(await general.ended).toBe(0);
    for (const name of ['dev', 'serve', 'migrate', 'repair', 'status', '--version']) {
      expect(general.output()).toContain(name);
    }
    const dev = quorate(['dev', '--help']);
    expect(await dev.ended).toBe(0);
    const options = ['--replicas', '--replication-factor', '--zones', '--port', '--data-dir'];
    for (const name of [...options, '--host']) expect(dev.output()).toContain(name);
  });

  test('--version prints the package version', async () => {
    const text = readFileSync(new URL('../../package.json', import.meta.url), 'utf8');
    const program = quorate(['--version']);
    expect(await program.ended).toBe(0);
    expect(program.output().trim()).toBe((JSON.parse(text) as { version: string }).version);
  });

  test.each([
    [['fly'], 'Unknown command "fly". Expected one of: init, dev, '],
    [['--fly'], 'Unknown option "--fly".'],
    [['dev', '--fly'], "Unknown option '--fly'."],
  ])('%j is rejected with exit code 2 and no stack', async (args, message) => {
    const program = quorate(args);
    expect(await program.ended).toBe(2);
    expect(program.output()).toContain(message);
    expect(program.output().trim().split('\n')).toHaveLength(1);
  });

  test('an invalid configuration reports every error and exits with code 1', async () => {
    const file = join(directory, 'quorate.yaml');
    writeFileSync(file, 'replicas: [{ id: a, url: "http://u:hunter2@h" }]\nspeed: 9\n');
    const program = quorate(['serve'], { QUORATE_CONFIG: file });
    expect(await program.ended).toBe(1);
    expect(program.output()).toContain(`${file}: replicas[0].url: must be a postgres:// URL\n`);
    expect(program.output()).toContain(`${file}: speed: unknown setting\n`);
    expect(program.output()).not.toContain('hunter2');
  });
});

test('migrate, serve and status work on external databases', async () => {
  const cluster = await startTestCluster({ migrated: false });
  try {
    const file = join(directory, 'quorate.yaml');
    const { replicas } = cluster;
    const settings = {
      replicas: replicas.map(({ id, url }) => ({ id, url })),
      signingKeys: ['k'.repeat(32)],
      listen: { port: 0, host: '127.0.0.1' },
      timeouts: generousTimeouts,
      auth: {
        anonymousTenant: 't',
        apiKeys: [{ tenant: 't', secretHash: sha256('an-operators-key'), role: 'OPERATOR' }],
      },
      keyspaces: [{ tenant: 't', name: 'demo' }],
      logLevel: 'warn',
    };
    writeFileSync(file, JSON.stringify(settings));

    const before = quorate(['status', '--config', file]);
    expect(await before.ended).toBe(1);
    expect(before.output()).toContain('not migrated');

    const migrated = quorate(['migrate', '--config', file]);
    expect(await migrated.ended).toBe(0);
    expect(migrated.output()).toMatch(/replica-1: applied .*0001/);

    const gateway = quorate(['serve', '--config', file]);
    const [, url = ''] = await gateway.waitForOutput(ready);
    expect(await request(url, put)).toMatchObject({ data: { put: {} } });
    const stranger = quorate(['status', '--url', url, '--config', file]);
    expect(await stranger.ended).toBe(1);
    expect(stranger.output()).toMatch(/rejected the status query: .*\. Set QUORATE_API_KEY/);

    await cluster.kill('replica-2');
    const operator = { QUORATE_API_KEY: 'an-operators-key' };
    await eventually(async () => {
      const seen = quorate(['status', '--url', url, '--config', file], operator);
      expect(await seen.ended).toBe(1);
      expect(seen.output()).toMatch(/replica-1 .* UP .*\nreplica-2 .* DOWN .*\nreplica-3 .* UP /);
      expect(seen.output()).toMatch(/\nreplica-2: .*ECONNREFUSED/);
    });
    gateway.child.kill('SIGTERM');
    expect(await gateway.ended).toBe(0);

    const after = quorate(['status', '--url', url, '--config', file], operator);
    expect(await after.ended).toBe(1);
    expect(after.output()).toMatch(
      /^Cannot reach a Quorate gateway at http.*\. Queried the replicas directly/,
    );
    expect(after.output()).toMatch(/replica-1 .* UP .*\nreplica-2 .* DOWN .*\nreplica-3 .* UP /);
    expect(after.output()).toMatch(/\nreplica-2: .*ECONNREFUSED/);
  } finally {
    await cluster.stop();
  }
}, 180_000);
