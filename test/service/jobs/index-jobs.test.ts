import { expect, test } from '@jest/globals';
import { me } from '../../support/bench.ts';
import { clusterWith } from '../indexes/build-support.ts';

const jobsOn = (cluster, gateway, tenant = me.tenant) => cluster.run(gateway.jobs.report(tenant));

test('a gateway reports the build that another has started, to its tenant only, until it ends', async () => {
  const cluster = await clusterWith(200);
  cluster.slowPages();
  await cluster.create();
  const [job, ...others] = await jobsOn(cluster, cluster.there);
  expect([job, others]).toMatchObject([
    { kind: 'INDEX_BUILD', description: 'Build index tasks.byOwner', obstacle: undefined },
    [],
  ]);
  expect(job.processed).toBeGreaterThan(0);
  expect(job.progress).toBeLessThan(1);
  expect(await jobsOn(cluster, cluster.there, 'other')).toEqual([]);
  await cluster.untilReady();
  expect(await jobsOn(cluster, cluster.there)).toEqual([]);
});

test("every gateway names a failing replica, without the database's message", async () => {
  const cluster = await clusterWith(25);
  for (const replica of cluster.replicas.slice(0, 2)) replica.only('writeTerms', 'refuse');
  await cluster.create();
  await jobsOn(cluster, cluster.there);
  await cluster.clock.advance(40_000);
  for (const gateway of cluster.gateways)
    expect(await jobsOn(cluster, gateway)).toMatchObject([
      { obstacle: expect.stringMatching(/^A call to replica "r[12]" failed \(REFUSED\)\.$/) },
    ]);
});

test('a unique index names the replica that it waits for', async () => {
  const cluster = await clusterWith(0, { settings: { minimumWriteLevel: 'LINEARIZABLE' } });
  cluster.replicas[2].all('down');
  await cluster.create({ unique: true, name: 'byCode', fields: ['/code'] });
  expect(await jobsOn(cluster, cluster.there)).toMatchObject([
    { obstacle: 'A unique index needs every replica, and "r3" does not respond.' },
  ]);
});
