import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { inspectReplicas } from '../../src/app/cli/maintenance/status-report.ts';
import { migrate } from '../../src/replication/replica/postgres/migrate.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { waitUntilHealthy, openStore } from '../support/store.ts';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 2 });
}, 60_000);
afterAll(() => cluster.stop());

async function replicaStates(): Promise<
  readonly (readonly [state: string, reason: string | null])[]
> {
  const { replicas } = cluster;
  const report = await inspectReplicas(
    { replicas, partitions: 16, replicationFactor: 2 },
    { timeoutMs: 10_000, clock: systemClock },
  );
  return report.replicas.map(({ state, reason }) => [state, reason]);
}

test('a direct status query does not report a wiped replica as UP', async () => {
  // Covers `isBootstrapped`. An empty database would otherwise look healthy.
  expect(await replicaStates()).toEqual([
    ['UP', null],
    ['UP', null],
  ]);
  const gateway = openStore(cluster.replicas);
  await waitUntilHealthy(gateway);
  await gateway.store.createKeyspace({ tenant: 't' }, 'k', {});
  await gateway.close();
  await cluster.disks.wipe('replica-2');
  await migrate(cluster.url('replica-2'), {
    replica: 'replica-2',
    log: silentLog,
    timeoutMs: 30_000,
  });
  expect(await replicaStates()).toEqual([
    ['UP', null],
    ['REPAIRING', 'the database is empty, but the cluster has data'],
  ]);
}, 120_000);
