import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { startTestCluster } from '../support/cluster.ts';
import { send } from '../support/edge.ts';
import { Quorate } from '../support/quorate.ts';
import { eventually } from '../support/store.ts';

const quorate = new Quorate();
let sites;

async function site(replicas, keyspaces) {
  const cluster = await startTestCluster({ replicas });
  const config = quorate.configure(`of-${replicas}.json`, {
    replicas: cluster.replicas.map(({ id, url }) => ({ id, url })),
    signingKeys: [`the key of the cluster of ${replicas} replicas in this test`],
    listen: { port: 0, host: '127.0.0.1' },
    auth: { anonymousTenant: 'bank' },
    keyspaces,
  });
  const gateway = await quorate.serve(config);
  const start = (...words) => quorate.run(words, { QUORATE_URL: new URL(gateway.url).origin });
  const run = async (...words) => {
    const program = start(...words);
    expect([await program.ended, program.output()]).toEqual([0, expect.any(String)]);
  };
  return {
    cluster,
    config,
    start,
    run,
    request: async (query) => (await send(gateway, query)).data,
  };
}

beforeAll(async () => {
  sites = await Promise.all([
    site(3, [{ tenant: 'bank', name: 'accounts', replication: 'LEADER' }]),
    site(1, []),
  ]);
}, 120_000);
afterAll(async () => {
  await quorate.close();
  await Promise.all(sites.map(({ cluster }) => cluster.stop()));
}, 60_000);

test('rows survive a killed import, a backup under writes and a restore into a smaller cluster', async () => {
  const [source, target] = sites;
  const [rows, backup, exported] = ['in.jsonl', 'all.backup', 'out.jsonl'].map((name) =>
    join(quorate.directory, name),
  );
  const text = Array.from(
    { length: 2_500 },
    (_, index) => `{"key":"row/${1_000 + index}","value":${index}.50}\n`,
  ).join('');
  writeFileSync(rows, text);
  const first = source.start('import', 'accounts', rows);
  await eventually(
    async () =>
      expect(
        (await source.request('{ range(keyspace: "accounts", first: 1) { nodes { key } } }')).range
          .nodes,
      ).toHaveLength(1),
    60_000,
  );
  first.child.kill('SIGKILL');
  await source.run('import', 'accounts', rows);

  let isDone = false;
  const backingUp = source
    .run('backup', backup, '--config', source.config)
    .finally(() => (isDone = true));
  while (!isDone)
    expect(
      await source.request(
        'mutation { put(keyspace: "accounts", key: "busy", value: 1) { writeId } }',
      ),
    ).toHaveProperty('put');
  await backingUp;

  await target.run('restore', backup, '--config', target.config);
  await target.run('export', 'accounts', exported, '--prefix', 'row/');
  expect(readFileSync(exported, 'utf8')).toBe(text);
  // The restored row names a leader from the source cluster.
  const next =
    'mutation { it: compareAndSet(keyspace: "accounts", key: "row/1001", expect: { value: 1.5 }, value: 2) { applied receipt { leader } } }';
  expect((await target.request(next)).it).toEqual({
    applied: true,
    receipt: { leader: 'replica-1' },
  });
}, 180_000);
