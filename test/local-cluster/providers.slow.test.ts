import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { type LocalCluster, createReplicaSpecs } from '../../src/app/local-cluster/cluster.ts';
import { isDockerAvailable, dockerProvider } from '../support/docker-cluster.ts';
import { embeddedProvider } from '../../src/app/local-cluster/embedded-cluster.ts';
import { externalProvider } from '../support/external-cluster.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { systemRandom } from '../../src/base/runtime/random.ts';
import { queryOnce } from '../support/cluster.ts';

const dataDirectory = mkdtempSync(join(tmpdir(), 'quorate-providers-'));
afterAll(() => rmSync(dataDirectory, { recursive: true, force: true }));

const deps = { clock: systemClock, random: systemRandom, log: silentLog };
const providers = [
  {
    name: 'embedded',
    provider: embeddedProvider({ dataDirectory, ...deps, settings: { fsync: 'off' } }),
    here: true,
  },
  // Skipped unless Docker is available.
  { name: 'docker', provider: dockerProvider(), here: await isDockerAvailable() },
];

// Every provider that runs databases must pass the same tests.
for (const { name, provider, here } of providers) {
  (here ? describe : describe.skip)(`the provider "${name}"`, () => {
    let cluster: LocalCluster;
    beforeAll(async () => {
      cluster = await provider.start(createReplicaSpecs(2, ['a', 'b']));
    }, 300_000);
    afterAll(() => cluster.stop());

    test('gives each replica its name, zone and own database', async () => {
      expect(cluster.replicas.map(({ id, zone }) => [id, zone])).toEqual([
        ['replica-1', 'a'],
        ['replica-2', 'b'],
      ]);
      for (const { id, url } of cluster.replicas) {
        await queryOnce(url, 'create table self as select $1::text as id', [id]);
      }
      for (const { id, url } of cluster.replicas) {
        expect(await queryOnce(url, 'select id from self')).toEqual([{ id }]);
      }
    });

    test('kills a replica and restarts it on the same URL', async () => {
      const { id, url } = cluster.replicas[0]!;
      await cluster.kill(id);
      await expect(queryOnce(url, 'select 1')).rejects.toThrow();
      await cluster.restart(id);
      expect(await queryOnce(url, 'select id from self')).toEqual([{ id }]);
    });

    test('freezes and thaws a replica without affecting the other', async () => {
      const [first, second] = cluster.replicas;
      await cluster.freeze(first!.id);
      const answer = queryOnce(first!.url, 'select 1 as one');
      expect(await queryOnce(second!.url, 'select 1 as one')).toEqual([{ one: 1 }]);
      await cluster.thaw(first!.id);
      expect(await answer).toEqual([{ one: 1 }]);
    });

    test('rejects an unknown replica', async () => {
      await expect(cluster.kill('replica-9')).rejects.toThrow('Unknown replica "replica-9"');
    });
  });
}

describe('external URLs', () => {
  const urls = ['postgres://a/one', 'postgres://b/two'];

  test('become replicas in order and do not support fault injection', async () => {
    const cluster = await externalProvider(urls).start(createReplicaSpecs(2));
    expect(cluster.replicas.map(({ url }) => url)).toEqual(urls);
    await expect(cluster.kill('replica-1')).rejects.toThrow('does not control its process');
    await cluster.stop();
  });

  test('must cover every replica', async () => {
    await expect(externalProvider(urls).start(createReplicaSpecs(3))).rejects.toThrow(
      'Expected one Postgres URL per replica (3); got 2',
    );
  });
});
