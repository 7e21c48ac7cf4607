import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { AssembledStore } from '../../src/app/assembly/store.ts';
import { StoreError } from '../../src/base/errors.ts';
import { postgresChangeSource } from '../../src/replication/replica/postgres/changes/change-source.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { pgbouncer, startPooler, type Pooler } from '../support/pgbouncer.ts';
import { waitUntilHealthy, eventually, openReplica, openStore } from '../support/store.ts';

const me = { tenant: 'acme' };
const id = 'replica-1';
const soon = () => ({ deadlineMs: systemClock.monotonicMs() + 5_000 });
// Needs Debian's "pgbouncer" package, which .ci/run installs.
const withPooler = pgbouncer ? describe : describe.skip;

withPooler('behind PgBouncer', () => {
  let cluster: TestCluster;
  let pooler: Pooler;
  let gateway: AssembledStore;
  beforeAll(async () => {
    cluster = await startTestCluster({ replicas: 1, migrated: false });
    pooler = await startPooler(cluster.url(id), 'session');
    gateway = openStore([{ id, zone: undefined, url: pooler.url }]);
    await waitUntilHealthy(gateway);
    await gateway.store.createKeyspace(me, 'carts', {});
  });
  afterAll(async () => {
    await gateway.close();
    await pooler.stop();
    await cluster.stop();
  });

  const put = (key: string) => gateway.store.put(me, { keyspace: 'carts', key, value: '1' }, {});
  const get = async (key: string) =>
    (await gateway.store.get(me, { keyspace: 'carts', key }, {})).entry.live.map(
      ({ value }) => value,
    );

  test('in session mode, migrations, writes, reads, notifications and locks work', async () => {
    await put('a');
    expect(await get('a')).toEqual(['1']);
    const source = postgresChangeSource({
      ...{ id, url: pooler.url, clock: systemClock, connectMs: 5_000, queryTimeoutMs: 5_000 },
    });
    let isWoken = false;
    const log = await source.open({ onLost: () => undefined, onWake: () => (isWoken = true) });
    await eventually(async () => {
      await put('b');
      expect(isWoken).toBe(true);
    });
    log.close();
    expect(await source.trim({ olderThanHours: 1, stepRows: 100 })).toBe(0);
  });

  test('a write whose backend dies mid-commit never reports outcome NONE', async () => {
    // Make commits reach the disk and then wait for a standby that does not exist.
    await cluster.query(id, `alter system set synchronous_standby_names = 'nobody'`);
    await cluster.query(id, 'select pg_reload_conf()');
    let outcome: Promise<unknown> | undefined;
    // The setting takes a moment to apply, so repeat the write until one blocks.
    const write = (): void => {
      outcome ??= put('lost').then(
        () => 'DONE',
        (error: unknown) => (error instanceof StoreError ? error.outcome : error),
      );
      void outcome.then((what) => what === 'DONE' && (outcome = undefined));
    };
    await eventually(async () => {
      write();
      const waiting = `select pg_terminate_backend(pid) from pg_stat_activity where wait_event = 'SyncRep' and query like '%cells%'`;
      expect(await cluster.query(id, waiting)).not.toEqual([]);
    });
    const last = outcome;
    await cluster.query(id, 'alter system reset synchronous_standby_names');
    await cluster.query(id, 'select pg_reload_conf()');
    expect(['DONE', 'UNKNOWN']).toContain(await last);
    expect(new Set(await eventually(() => get('lost')))).toEqual(new Set(['1']));
  });

  test('in transaction mode, the error says to use session mode', async () => {
    const shared = await startPooler(cluster.url(id), 'transaction');
    const replica = openReplica({ id, zone: undefined, url: shared.url });
    await eventually(() =>
      expect(replica.ping(soon())).rejects.toThrow(/PgBouncer: pool_mode = session/),
    );
    await replica.close();
    await shared.stop();
  });
});
