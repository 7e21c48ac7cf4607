import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { AssembledStore } from '../../src/app/assembly/store.ts';
import type { LocalReplica } from '../../src/app/local-cluster/cluster.ts';
import { queryOnce, startTestCluster, type TestCluster } from '../support/cluster.ts';
import { debianBinaries, DebianPostgres } from '../support/debian-postgres.ts';
import { Quorate } from '../support/quorate.ts';
import { restore } from '../support/restored-databases.ts';
import { waitUntilHealthy, eventually, openStore } from '../support/store.ts';

const me = { tenant: 'acme' };
const keyspace = 'carts';
const signingKeys = ['the key that all gateways of this test share'];

// Skipped unless Debian's `postgresql` is installed.
(debianBinaries ? describe : describe.skip)('all databases upgraded at once, after a pause', () => {
  let servers: DebianPostgres[];
  let replicas: LocalReplica[];
  let later: TestCluster | undefined;
  let quorate: Quorate;
  let gateway: AssembledStore;

  beforeAll(async () => {
    quorate = new Quorate();
    servers = [1, 2, 3].map(() => new DebianPostgres());
    await Promise.all(servers.map((server) => server.start()));
    replicas = servers.map(({ url }, nth) => ({ id: `replica-${nth + 1}`, zone: 'z', url }));
    gateway = openStore(replicas);
    await waitUntilHealthy(gateway);
    await gateway.store.createKeyspace(me, keyspace, {});
  }, 120_000);
  afterAll(async () => {
    await gateway?.close();
    await quorate?.close();
    for (const server of servers ?? []) server.remove();
    await later?.stop();
  });

  const put = (key: string) => gateway.store.put(me, { keyspace, key, value: '1' }, {});
  const cas = (expected: string | undefined, value: string) =>
    gateway.store.compareAndSet(
      me,
      {
        ...{ keyspace, key: 'elected', value },
        expect: expected === undefined ? { absent: true } : { value: expected },
      },
      {},
    );

  async function pauseAll(): Promise<void> {
    const urls = replicas.map(({ id, url }) => ({ id, url }));
    const file = quorate.configure('quorate.json', { replicas: urls, signingKeys, partitions: 64 });
    const program = quorate.run(['pause', '--config', file]);
    expect([await program.ended, program.output()]).toEqual([
      0,
      expect.stringContaining('Reads continue'),
    ]);
  }

  /** Checks that every replica votes, writes succeed and no acknowledged key is missing. */
  async function isWhole(keys: readonly string[]): Promise<void> {
    await eventually(() => put('afterwards'), 40_000);
    await waitUntilHealthy(gateway);
    for (const { url } of replicas)
      expect(await queryOnce(url, 'select state, paused from replica')).toEqual([
        { state: 'admitted', paused: null },
      ]);
    for (const key of keys) {
      const { entry } = await gateway.store.get(me, { keyspace, key }, { level: 'ALL' });
      expect(entry.live).toHaveLength(1);
    }
  }

  test('with pg_upgrade under a running gateway, writes resume automatically', async () => {
    await put('acknowledged at last');
    expect((await cas(undefined, '"first"')).applied).toBe(true);
    await pauseAll();
    await expect(put('refused')).rejects.toMatchObject({ outcome: 'NONE' });
    for (const server of servers) server.upgrade();
    await Promise.all(servers.map((server) => server.start()));
    await isWhole(['acknowledged at last']);
    expect((await cas('"first"', '"second"')).applied).toBe(true);
  }, 180_000);

  test('with a dump into another major version, writes resume automatically', async () => {
    await put('in the dump');
    await pauseAll();
    await gateway.close();
    later = await startTestCluster({ migrated: false });
    for (const [nth, { url }] of later.replicas.entries()) await restore(url, servers[nth]!.dump());
    const [{ version } = { version: '' }] = await later.query<{ version: string }>(
      'replica-1',
      `select current_setting('server_version') as version`,
    );
    expect(debianBinaries).not.toContain(`/${version.split('.')[0]}/`);
    replicas = [...later.replicas];
    gateway = openStore(replicas);
    await isWhole(['acknowledged at last', 'in the dump']);
    expect((await cas('"second"', '"third"')).applied).toBe(true);
  }, 180_000);
});
