import { createHash } from 'node:crypto';
import { request } from 'node:http';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { findFreePorts } from '../../src/app/local-cluster/free-port.ts';
import { childrenOf } from '../../src/app/local-cluster/process-table.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { Quorate, type ServedGateway } from '../support/quorate.ts';
import { eventually } from '../support/store.ts';

const operatorKey = 'key-of-the-operator';
const secretHash = createHash('sha256').update(operatorKey).digest('hex');

/** Control: the killed-worker test fails without `#replace` in app/cli/server/worker-pool.ts, or without `joining`. */
let cluster: TestCluster;
let quorate: Quorate;
let served: ServedGateway;
let metricsPort: number;
beforeAll(async () => {
  cluster = await startTestCluster();
  quorate = new Quorate();
  [metricsPort] = await findFreePorts([undefined]);
  const file = quorate.configure('quorate.json', {
    replicas: cluster.replicas.map(({ id, url }) => ({ id, url })),
    signingKeys: ['the key that all workers of this test share'],
    listen: { port: 0, host: '127.0.0.1' },
    metrics: { port: metricsPort },
    auth: { anonymousTenant: 't', apiKeys: [{ tenant: 't', role: 'OPERATOR', secretHash }] },
    keyspaces: [{ tenant: 't', name: 'demo' }],
    logLevel: 'debug',
  });
  served = await quorate.serve(file, ['--workers', '2']);
});
afterAll(async () => {
  await quorate.close();
  await cluster.stop();
});

const workers = (): readonly number[] =>
  childrenOf(served.program.child.pid ?? 0).map(({ pid }) => pid);

const put = (key: string): string =>
  `mutation { put(keyspace: "demo", key: "${key}", value: 1, consistency: SESSION) { session } }`;
const get = (key: string): string =>
  `{ get(keyspace: "demo", key: "${key}", consistency: SESSION) { session entry { current { exists } } } }`;

describe('quorate serve --workers 2', () => {
  test('both workers serve the same port', async () => {
    expect(workers()).toHaveLength(2);
    await eventually(async () => {
      await queryOnNewConnection(get('k'));
      const answered = served.program.output().matchAll(/"worker":(\d+)[^\n]*"msg":"request"/g);
      expect(new Set([...answered].map(([, worker]) => worker)).size).toBe(2);
    });
  });

  test('a session continues across workers', async () => {
    let session = '';
    for (let index = 0; index < 10; index += 1) {
      const written = await queryOnNewConnection(put(`s${index}`), session);
      const read = await queryOnNewConnection(get(`s${index}`), written.session);
      expect(read.text).toContain('"exists":true');
      session = read.session;
    }
  });

  test('/metrics sums all workers, whichever one responds', async () => {
    const before = await gets();
    for (let index = 0; index < 8; index += 1) await queryOnNewConnection(get('m'));
    await eventually(async () => expect(await gets()).toBe(before + 8));
    expect(await gets()).toBe(before + 8);
  });

  test('cluster.activity sums all workers, whichever one responds', async () => {
    const query = '{ cluster { activity { processes samples { clientErrors } } } }';
    const errors = async (): Promise<number[]> => {
      const headers = { authorization: `Bearer ${operatorKey}` };
      const { text } = await send('/graphql', 'POST', { body: JSON.stringify({ query }), headers });
      const { processes, samples } = JSON.parse(text).data.cluster.activity;
      return [processes, samples.reduce((sum, { clientErrors }) => sum + clientErrors, 0)];
    };
    for (let index = 0; index < 6; index += 1)
      await queryOnNewConnection('{ get(keyspace: "missing", key: "k") { session } }');
    await eventually(async () => expect(await errors()).toEqual([2, 6]));
    expect(await errors()).toEqual([2, 6]);
  });

  test('with metrics.port, each port serves only its own paths', async () => {
    expect((await send('/metrics', 'GET')).status).toBe(404);
    expect((await send('/graphql', 'GET', { origin: metricsOrigin() })).status).toBe(404);
  });

  test('counters do not decrease while a worker is stalled', async () => {
    const before = await gets();
    const [stalled] = workers();
    process.kill(stalled!, 'SIGSTOP');
    // One of the two connections goes to the stalled worker, and waits.
    const scrapes = [gets(), gets()];
    const during = await Promise.race(scrapes).finally(() => process.kill(stalled!, 'SIGCONT'));
    expect([during, ...(await Promise.all(scrapes))]).toEqual([before, before, before]);
  });

  test('a killed worker is replaced while the port keeps serving', async () => {
    const counted = await gets();
    const [victim] = workers();
    process.kill(victim!, 'SIGKILL');
    // Until the primary notices the exit, it may hand a connection to the dead worker.
    await eventually(async () => expect(served.program.output()).toMatch(/starting a replacement/));

    // Keep connecting throughout the replacement's startup, until it has served a request.
    const failures: string[] = [];
    let sent = 0;
    const keepWriting = async (): Promise<void> => {
      while (!/"worker":3[^\n]*"msg":"request"/.test(served.program.output())) {
        const { status, text } = await queryOnNewConnection(put(`r${(sent += 1)}`));
        if (status !== 200 || text.includes('"errors"')) failures.push(`${status} ${text}`);
      }
    };
    await Promise.all([keepWriting(), keepWriting(), keepWriting()]);
    expect(failures).toEqual([]);
    expect(workers()).toHaveLength(2);
    expect(workers()).not.toContain(victim);
    await queryOnNewConnection(get('k'));
    expect(await gets()).toBeGreaterThan(counted);
  });

  test('SIGTERM to the primary drains and stops all workers', async () => {
    const all = workers();
    served.program.child.kill('SIGTERM');
    expect(await served.program.ended).toBe(0);
    const alive = all.filter((pid) => childrenOf(1).some((child) => child.pid === pid));
    expect(alive).toEqual([]);
    for (const pid of all) expect(() => process.kill(pid, 0)).toThrow(/ESRCH/);
  });
});

const metricsOrigin = (): string => `http://127.0.0.1:${metricsPort}`;

/** Returns the number of `get` requests in `/metrics`. */
async function gets(): Promise<number> {
  const { text } = await send('/metrics', 'GET', { origin: metricsOrigin() });
  const counts = text.matchAll(/quorate_requests_total\{[^}]*field="get"[^}]*\} (\d+)/g);
  return [...counts].reduce((sum, [, count]) => sum + Number(count), 0);
}

interface HttpResult {
  readonly status: number | undefined;
  readonly text: string;
  readonly session: string;
}

/** Sends a query on a new connection, which goes to the next worker. */
function queryOnNewConnection(query: string, session = ''): Promise<HttpResult> {
  return send('/graphql', 'POST', { body: JSON.stringify({ query }), session });
}

function send(
  path: string,
  method: string,
  { origin = served.origin, body = '', session = '', headers: extra = {} } = {},
): Promise<HttpResult> {
  const headers = {
    'content-type': 'application/json',
    connection: 'close',
    ...extra,
    ...(session && { 'quorate-session': session }),
  };
  return new Promise((resolve, reject) => {
    const sending = request(`${origin}${path}`, { method, headers, agent: false }, (response) => {
      let text = '';
      response.on('data', (chunk: Buffer) => (text += chunk.toString()));
      response.on('error', reject);
      response.on('end', () =>
        resolve({
          status: response.statusCode,
          text,
          session: String(response.headers['quorate-session'] ?? ''),
        }),
      );
    });
    // A connection assigned to a dying worker never gets a response.
    sending.setTimeout(30_000, () => sending.destroy(new Error('no answer')));
    sending.on('error', reject);
    sending.end(body);
  });
}
