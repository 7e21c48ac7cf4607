import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { openRecords } from '../../src/app/assembly/tenancy.ts';
import { decodeCell } from '../../src/replication/causality/cell-codec.ts';
import { backupRecords } from '../../src/app/cli/backup/backup.ts';
import { consensusOnly, put } from '../service/transactions/support.ts';
import { me } from '../support/bench.ts';
import { startTestCluster } from '../support/cluster.ts';
import { eventually, openStore, waitUntilHealthy } from '../support/store.ts';

let cluster;
const gateways = [];

async function addGateway() {
  const gateway = openStore(cluster.replicas, { requestMs: 30_000, connectMs: 20_000 });
  gateways.push(gateway);
  await waitUntilHealthy(gateway);
  return gateway;
}

/** Returns the distinct states of the keyspace's rows on all replicas. */
async function rows() {
  const sql = `select key, siblings, context, intent from cells where keyspace = 'accounts'`;
  const all = await Promise.all(cluster.replicas.map(({ id }) => cluster.query(id, sql)));
  const texts = all
    .flat()
    .map((row) => `${row.key} ${decodeCell(row).siblings[0]?.value}${row.intent ? ' locked' : ''}`);
  return [...new Set(texts)].sort();
}

beforeAll(async () => void (cluster = await startTestCluster({ shared: true })));
afterAll(async () => {
  await Promise.all(gateways.map((gateway) => gateway.close()));
  await cluster.stop();
});

test('a backup reads past abandoned intents, and a gateway that ran no transaction sweeps them', async () => {
  const dying = await addGateway();
  const command = await addGateway();
  for (const { sweeper } of gateways) sweeper.stop();
  await dying.store.createKeyspace(me, 'accounts', consensusOnly);
  const { records } = dying.intents;
  const change = records.change.bind(records);
  const [committed, resumed] = [Promise.withResolvers(), Promise.withResolvers()];
  records.change = async (...args) => {
    const record = await change(...args);
    committed.resolve();
    return resumed.promise.then(() => record);
  };
  const writes = [put('ada', 70), put('bob', 130)];
  const response = dying.store.transact(me, { checks: [], writes }, {});
  await Promise.race([committed.promise, response]);

  const { tenantRecords: tenants, apiKeyRecords: apiKeys } = openRecords(command, 30);
  const backup = backupRecords({ assembled: command, tenants, apiKeys }, {}, () => undefined);
  const cells = (await Array.fromAsync(backup)).flatMap(({ key, cell }) =>
    cell ? `${key} ${decodeCell(cell).siblings[0].value}` : [],
  );
  expect(cells.sort()).toEqual(['ada 70', 'bob 130']);
  expect(await rows()).toEqual(expect.arrayContaining(['ada null locked', 'bob null locked']));

  await addGateway();
  await eventually(async () => {
    expect(await rows()).toEqual(expect.arrayContaining(['ada 70', 'bob 130']));
    expect((await rows()).join()).not.toContain('locked');
  }, 60_000);
  resumed.resolve();
  expect((await response).applied).toBe(true);
});
