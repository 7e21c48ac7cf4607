import { Agent, request } from 'node:http';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import type { ConfigInput } from '../../src/base/config/config.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { send } from '../support/edge.ts';
import { Quorate, type ServedGateway } from '../support/quorate.ts';
import { connectSocket } from '../support/socket.ts';
import { eventually, openStore, pause } from '../support/store.ts';
import { startTcpProxy } from '../support/tcp-proxy.ts';

let cluster: TestCluster;
let quorate: Quorate;
const all = ['replica-1', 'replica-2', 'replica-3'];
const undo: (() => unknown)[] = [];

beforeAll(async () => {
  cluster = await startTestCluster();
});
afterAll(() => cluster.stop());
beforeEach(() => {
  quorate = new Quorate();
});
afterEach(async () => {
  for (const task of undo.splice(0).reverse()) await task();
  await quorate.close();
});

function serve(changes: Partial<ConfigInput> = {}, over = cluster): Promise<ServedGateway> {
  const config: ConfigInput = {
    replicas: over.replicas.map(({ id, url }) => ({ id, url })),
    partitions: 64,
    signingKeys: ['the key that all gateways of this test share'],
    listen: { port: 0, host: '127.0.0.1' },
    auth: { anonymousTenant: 't' },
    keyspaces: [{ tenant: 't', name: 'demo' }],
    logLevel: 'warn',
    // Closing the connections to a frozen replica takes up to `connectMs`.
    shutdown: { withinMs: 60_000 },
    ...changes,
  };
  return quorate.serve(quorate.configure('quorate.yaml', config));
}

const selectCell = `select siblings, context, digest::text from cells where key = $1 and siblings <> '[]'`;
const put = (edge: ServedGateway, key: string, level: string) =>
  send(
    edge,
    `mutation { put(keyspace: "demo", key: "${key}", value: 1, consistency: ${level}) {
    receipt { answered } } }`,
  );
const get = (key: string) =>
  `{ get(keyspace: "demo", key: "${key}", timeoutMs: 30000) { receipt { answered } } }`;

/**
 * Starts a gateway whose reads can be held up for any length of time, which a lock cannot do because of `lock_timeout`.
 * `hold` catches each replica's next read of a key that starts with "stuck-". See `TcpProxy.holdBack`.
 */
async function serveBehindProxies(shutdown: ConfigInput['shutdown']) {
  const proxies = await Promise.all(cluster.replicas.map(({ url }) => startTcpProxy(url)));
  undo.push(() => Promise.all(proxies.map((proxy) => proxy.close())));
  const replicas = cluster.replicas.map(({ id, url }, nth) => ({
    id,
    url: proxies[nth]!.url(url),
  }));
  const gateway = await serve({ replicas, shutdown });
  await eventually(async () => expect((await put(gateway, 'warm', 'ALL')).errors).toBeUndefined());
  const hold = () => proxies.map((proxy) => proxy.holdBack((text) => text.includes('stuck-')));
  return { gateway, hold };
}

/** Sends one request on a keep-alive connection. */
function requestBy(agent: Agent, { origin }: ServedGateway, path = '/readyz'): Promise<number> {
  return new Promise((resolve, reject) => {
    const sent = request(new URL(path, origin), { agent }, (response) => {
      response.resume();
      response.on('end', () => resolve(response.statusCode ?? 0));
    });
    sent.on('error', reject);
    sent.end();
  });
}

const sessions = async (): Promise<number> => {
  const sql = `select count(*)::int as n from pg_stat_activity where application_name like 'quorate-gateway%'`;
  const counts = await Promise.all(all.map((id) => cluster.query<{ n: number }>(id, sql)));
  return counts.reduce((sum, [row]) => sum + row!.n, 0);
};

describe('startup', () => {
  test('the first start waits for a replica that is down, then migrates and uses it', async () => {
    const empty = await startTestCluster({ migrated: false });
    undo.push(() => empty.stop());
    await empty.kill('replica-3');
    const starting = serve({}, empty);
    await pause(2_000);
    await empty.restart('replica-3');
    const gateway = await starting;
    await eventually(async () => {
      const response = await put(gateway, 'first', 'ALL');
      expect(response.data).toMatchObject({ put: { receipt: { answered: 3 } } });
    }, 30_000);
    await gateway.close();
  });

  test('a later start works with one replica down or frozen', async () => {
    // All replicas join at the first start. One that joins later cannot vote until it is repaired.
    await (await serve()).close();
    for (const fault of ['kill', 'freeze'] as const) {
      await cluster[fault]('replica-2');
      undo.push(() =>
        fault === 'kill' ? cluster.restart('replica-2') : cluster.thaw('replica-2'),
      );
      const gateway = await serve();
      expect((await put(gateway, `later-${fault}`, 'QUORUM')).errors).toBeUndefined();
      await gateway.close();
      expect(await gateway.program.ended).toBe(0);
      await undo.pop()!();
    }
  });
});

describe('SIGTERM', () => {
  test('drains in order: readiness, listener, subscribers, requests in flight, database connections', async () => {
    const { gateway, hold } = await serveBehindProxies({ notReadyMs: 6_000, withinMs: 60_000 });
    const { child, ended } = gateway.program;
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    undo.push(() => agent.destroy());
    expect(await requestBy(agent, gateway)).toBe(200);
    const subscriber = await connectSocket(gateway);
    const query = 'subscription { changes(keyspace: "demo") { __typename } }';
    subscriber.send({ id: '1', type: 'subscribe', payload: { query } });
    const client = await connectSocket(gateway);

    const first = hold();
    let answered = 0;
    const reading = send(gateway, get('stuck-1')).finally(() => (answered += 1));
    await Promise.all(first);
    const second = hold();
    client.send({ id: '2', type: 'subscribe', payload: { query: get('stuck-2') } });
    await Promise.all(second);
    child.kill('SIGTERM');

    await eventually(async () => {
      expect((await fetch(`${gateway.origin}/readyz`)).status).toBe(503);
    });
    await eventually(async () => {
      await expect(fetch(`${gateway.origin}/readyz`)).rejects.toThrow();
    });
    expect(await subscriber.closed).toBe(1012);
    expect(answered).toBe(0); // still in flight
    for (const held of [...first, ...second]) (await held)();
    expect((await reading).data.get.receipt.answered).toBeGreaterThanOrEqual(2);
    expect(await client.next()).toMatchObject({ id: '2', type: 'next' });
    expect(await client.closed).toBe(1012);
    expect(await ended).toBe(0);
    await eventually(async () => expect(await sessions()).toBe(0));
  });

  test('waits for forwards in flight and stores hints for a replica that is down', async () => {
    const gateway = await serve();
    const { child, ended } = gateway.program;
    await put(gateway, 'warm', 'ALL');
    await cluster.kill('replica-2');
    undo.push(() => cluster.restart('replica-2'));
    await cluster.freeze('replica-3');
    undo.push(() => cluster.thaw('replica-3'));
    expect((await put(gateway, 'late', 'ONE')).errors).toBeUndefined();
    child.kill('SIGTERM');
    await pause(300);
    await undo.pop()!();
    expect(await ended).toBe(0);

    // No read repair ran and no gateway is left, so this covers `hints.idle` in assembleStore.
    const [minted, forwarded] = await Promise.all(
      ['replica-1', 'replica-3'].map((id) => cluster.query(id, selectCell, ['late'])),
    );
    expect(minted).toHaveLength(1);
    expect(forwarded).toEqual(minted);
    const status = quorate.run(['status', '--config', `${quorate.directory}/quorate.yaml`]);
    expect(await status.ended).toBe(1);
    expect(status.output()).toMatch(/replica-1 .* 0 +0 s .*\n/);
    expect(status.output()).toMatch(/replica-2 .* DOWN .* 64 +1 +\d+ m?s +- +- +-\n/);
  });

  test('is not blocked by a keep-alive connection or a stuck request', async () => {
    const { gateway, hold } = await serveBehindProxies({ withinMs: 15_000 });
    const agent = new Agent({ keepAlive: true });
    undo.push(() => agent.destroy());
    expect(await requestBy(agent, gateway)).toBe(200);
    const held = hold();
    const stuck = send(gateway, get('stuck-1')).catch(() => 'cut');
    await Promise.all(held);
    gateway.program.child.kill('SIGTERM');
    // The request would take 30 s. It is aborted after two thirds of the shutdown timeout.
    expect(await stuck).toBe('cut');
    expect(await gateway.program.ended).toBe(0);
  });

  test('repeated after more than a second exits immediately', async () => {
    const { gateway, hold } = await serveBehindProxies({ withinMs: 60_000 });
    const held = hold();
    const stuck = send(gateway, get('stuck-1')).catch(() => 'cut');
    await Promise.all(held);
    gateway.program.child.kill('SIGTERM');
    await pause(200);
    gateway.program.child.kill('SIGTERM'); // ignored as a duplicate
    await pause(1_200);
    expect(gateway.program.child.exitCode).toBeNull();
    // Keep signaling: a slow gateway that handled the first signal late would ignore this one too.
    const insisting = setInterval(() => gateway.program.child.kill('SIGTERM'), 500);
    undo.push(() => clearInterval(insisting));
    gateway.program.child.kill('SIGTERM');
    expect(await gateway.program.ended).toBe(128 + 15);
    expect(await stuck).toBe('cut');
  });
});

describe('a gateway that is killed between the swap and the forwards', () => {
  const keys = Array.from({ length: 8 }, (_, index) => `cut-${index}`);
  const rows = async (key: string) => {
    const found = await Promise.all(all.map((id) => cluster.query(id, selectCell, [key])));
    return found.map((row) => JSON.stringify(row));
  };

  test('leaves acknowledged writes on one replica, and read repair copies them to the rest', async () => {
    const requestMs = 6_000;
    const gateway = await serve({ timeouts: { requestMs, mintMs: 2_000 } });
    await put(gateway, 'warm', 'ALL');
    await Promise.all(['replica-2', 'replica-3'].map((id) => cluster.freeze(id)));
    undo.push(() => Promise.all(['replica-2', 'replica-3'].map((id) => cluster.thaw(id))));
    const responses = await Promise.all(keys.map((key) => put(gateway, key, 'ONE')));
    gateway.program.child.kill('SIGKILL');
    expect(await gateway.program.ended).toBe('SIGKILL');
    for (const response of responses) expect(response.errors).toBeUndefined();
    await pause(requestMs + 500); // lets the forwards queued at the frozen servers expire
    await undo.pop()!();
    const apart = await Promise.all(keys.map(async (key) => new Set(await rows(key)).size));
    expect(Math.max(...apart)).toBe(2); // control: not repaired yet

    const other = openStore(cluster.replicas);
    undo.push(() => other.close());
    const caller = { tenant: 't' };
    for (const key of keys) {
      await eventually(async () => {
        await other.store.get(caller, { keyspace: 'demo', key }, {});
        await other.deps.repair.idle();
        const found = await rows(key);
        expect(found[0]).not.toBe('[]');
        expect(new Set(found).size).toBe(1);
      });
    }
  });
});
