import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { AssembledStore } from '../../src/app/assembly/store.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { Quorate } from '../support/quorate.ts';
import { waitUntilHealthy, eventually, openStore } from '../support/store.ts';

/** Two of three replicas lose their disks together, so neither can vouch for the other. */
const me = { tenant: 'acme' };
const keyspace = 'carts';
const lost = ['replica-2', 'replica-3'];
const longMs = 60_000;
const keys = Array.from({ length: 10 }, (_, nth) => `key-${nth}`);
let cluster: TestCluster;
let gateway: AssembledStore;
let quorate: Quorate;
let file: string;

beforeAll(async () => {
  cluster = await startTestCluster();
  quorate = new Quorate();
  const replicas = cluster.replicas.map(({ id, url }) => ({ id, url }));
  const signingKeys = ['the key that all gateways of this test share'];
  file = quorate.configure('quorate.json', { replicas, signingKeys, partitions: 64 });
  gateway = openStore(cluster.replicas, { identity: { settleMs: 2_500 } });
  await waitUntilHealthy(gateway);
  await gateway.store.createKeyspace(me, keyspace, {});
  for (const key of keys)
    await gateway.store.put(me, { keyspace, key, value: '1' }, { level: 'ALL' });
  await Promise.all(lost.map((id) => cluster.disks.wipe(id)));
  await seenAs({ 'replica-1': 'UP', 'replica-2': 'REPAIRING', 'replica-3': 'REPAIRING' });
}, 120_000);
afterAll(async () => {
  await gateway.close();
  await quorate.close();
  await cluster.stop();
});

async function seenAs(wanted: Readonly<Record<string, string>>): Promise<void> {
  await eventually(async () => {
    const all = await Promise.allSettled(
      keys.map((key) => gateway.store.get(me, { keyspace, key }, { level: 'ALL' })),
    );
    expect(all).toHaveLength(keys.length);
    const { replicas } = gateway.store.cluster();
    expect(Object.fromEntries(replicas.map(({ id, state }) => [id, state]))).toEqual(wanted);
  }, longMs);
}

/** Makes `os.userInfo` fail as it does under the uid of the container image. */
const preload = `import os from 'node:os'; import { syncBuiltinESMExports } from 'node:module';
  os.userInfo = () => { throw new Error('uv_os_get_passwd returned ENOENT'); };
  syncBuiltinESMExports();`;
const withoutPasswdEntry = {
  NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(preload)}`,
};

async function admit(...args: string[]): Promise<{ code: unknown; output: string }> {
  const program = quorate.run(['admit', '--config', file, ...args], withoutPasswdEntry);
  return { code: await program.ended, output: program.output() };
}

const voters = () =>
  Promise.all(
    cluster.replicas.map(async ({ id }) => {
      const [row] = await cluster.query<{ state: string }>(id, 'select state from replica');
      return row?.state;
    }),
  );

describe('two of three replicas that lose their data together', () => {
  test('are not readmitted automatically, and quorum reads fail', async () => {
    // Guard: `Readmission` requires all other replicas to vote. Otherwise the loss would go unnoticed.
    await gateway.admission.pass();
    expect(await voters()).toEqual(['admitted', 'repairing', 'repairing']);
    const read = gateway.store.get(me, { keyspace, key: keys[0]! }, { timeoutMs: 5_000 });
    await expect(read).rejects.toMatchObject({ code: 'QUORUM_UNAVAILABLE' });
  });

  test('quorate admit requires --accept-loss and a REPAIRING replica', async () => {
    const plain = await admit('--replica', 'replica-2');
    expect(plain.code).toBe(2);
    expect(plain.output).toMatch(
      /--accept-loss is required: replica "replica-2" may be missing acknowledged writes/,
    );
    const voting = await admit('--replica', 'replica-1', '--accept-loss');
    expect(voting.code).toBe(1);
    expect(voting.output).toMatch(/"replica-1" is not REPAIRING/);
    expect(await voters()).toEqual(['admitted', 'repairing', 'repairing']);
  });

  test('recover the surviving data once an operator admits one of them', async () => {
    // Skips the settle delay.
    const older = `update replica set state_since = state_since - interval '1 minute'`;
    await cluster.query('replica-2', older);
    const done = await admit('--replica', 'replica-2', '--accept-loss');
    expect(done.output).toMatch(
      /Admitted replica-2.*lost.\nRecorded 1 admission in the audit log/s,
    );
    expect(done.code).toBe(0);
    await seenAs({ 'replica-1': 'UP', 'replica-2': 'UP', 'replica-3': 'UP' });
    for (const key of keys) {
      const { entry } = await gateway.store.get(me, { keyspace, key }, { level: 'ALL' });
      expect(entry.live.map(({ value }) => value)).toEqual(['1']);
    }
    const sql = `select siblings from cells where tenant = '$system' and keyspace = 'audit'`;
    const [entry] = await cluster.query<{ siblings: string }>('replica-1', sql);
    expect(entry?.siblings).toMatch(/quorate admit by uid \d+.*admit --accept-loss.*replica-2/);
    const [floor] = await cluster.query<{ floor: string }>(
      'replica-2',
      'select promise_floor::text as floor from replica',
    );
    expect(BigInt(floor!.floor)).toBeGreaterThan(0n);
  }, 120_000);
});

describe('all replicas losing their data together', () => {
  test('can be admitted one by one, after which writes are durable again', async () => {
    await Promise.all(cluster.replicas.map(({ id }) => cluster.disks.wipe(id)));
    await seenAs({ 'replica-1': 'REPAIRING', 'replica-2': 'REPAIRING', 'replica-3': 'REPAIRING' });
    const older = `update replica set state_since = state_since - interval '1 minute'`;
    for (const { id } of cluster.replicas) await cluster.query(id, older);
    for (const id of ['replica-1', 'replica-2']) {
      const done = await admit('--replica', id, '--accept-loss');
      expect(done.output).toMatch(new RegExp(`Admitted ${id}`));
      expect(done.code).toBe(0);
    }
    await seenAs({ 'replica-1': 'UP', 'replica-2': 'UP', 'replica-3': 'UP' });
    const afresh = openStore(cluster.replicas);
    await waitUntilHealthy(afresh);
    expect(await afresh.store.keyspaces(me)).toEqual([]);
    await afresh.store.createKeyspace(me, keyspace, {});
    await afresh.store.put(me, { keyspace, key: keys[0]!, value: '2' }, { level: 'LINEARIZABLE' });
    for (const at of [gateway, afresh]) {
      const { entry } = await at.store.get(me, { keyspace, key: keys[0]! }, { level: 'ALL' });
      expect(entry.live.map(({ value }) => value)).toEqual(['2']);
    }
    await afresh.close();
  }, 120_000);
});
