import { afterAll, beforeAll, expect, test } from '@jest/globals';
import pg from 'pg';
import { emptyCell, seenNothing, write } from '../../src/replication/causality/cell.ts';
import { postgresChangeSource } from '../../src/replication/replica/postgres/changes/change-source.ts';
import { feedName } from '../../src/replication/replica/postgres/changes/change-notifier.ts';
import { decodeNotices, noticeOf } from '../../src/replication/replica/write-notice.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { eventually, openReplica } from '../support/store.ts';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 1 });
}, 60_000);
afterAll(() => cluster.stop());

test('NOTIFY has only hashes of the keys, and is sent at most once per batch', async () => {
  // NOTIFY payloads are limited to 8,000 bytes, so these values could not be sent as payloads.
  const [first] = cluster.replicas;
  const listener = new pg.Client({ connectionString: first!.url, application_name: feedName });
  await listener.connect();
  const heard: (string | undefined)[] = [];
  listener.on('notification', ({ payload }) => heard.push(payload));
  await listener.query('listen quorate_changes');
  // The clock stands still, because a notification that waits a second for a connection is dropped.
  const startMs = systemClock.monotonicMs();
  const replica = openReplica(first!, { clock: { ...systemClock, monotonicMs: () => startMs } });
  const options = { deadlineMs: startMs + 20_000 };
  try {
    await replica.ping(options);
    const count = 200;
    const value = `"${'x'.repeat(20_000)}"`;
    const swaps = Array.from({ length: count }, (_, nth) => {
      const ref = { tenant: 't', storageName: 'k', key: `key-${nth}` };
      const version = { dot: { actor: 'a', counter: 1 }, writeId: 'w', writtenAtUs: 1, value };
      const next = write(emptyCell, seenNothing, version);
      return replica.swap(ref, { expected: 0n, next }, options);
    });
    for (const result of await Promise.all(swaps)) expect(result.status).toBe('swapped');
    const notices = swaps.map((_, nth) =>
      noticeOf({ tenant: 't', storageName: 'k', key: `key-${nth}` }),
    );
    await eventually(async () =>
      expect(new Set(heard.flatMap(decodeNotices))).toEqual(new Set(notices)),
    );
    const sql = 'select count(distinct xid)::int as batches, count(*)::int as changes from changes';
    const [found] = await cluster.query<{ batches: number; changes: number }>(first!.id, sql);
    expect(found!.changes).toBe(count);
    expect(found!.batches).toBeLessThan(count / 2);
    expect(heard.length).toBeLessThanOrEqual(found!.batches);
  } finally {
    await replica.close();
    // The session can outlast its client, and the next test counts the listeners.
    await listener.query(`set application_name = ''`);
    await listener.end();
  }
});

test('a session that stops listening is neither notified nor counted by writers until it listens again', async () => {
  const [first] = cluster.replicas;
  const times = { clock: systemClock, connectMs: 10_000, queryTimeoutMs: 10_000 };
  const source = postgresChangeSource({ ...first!, ...times });
  let woken = 0;
  const onWake = (): void => void (woken += 1);
  const session = await source.open({ onWake, onLost: () => undefined });
  const history = await source.open({ onLost: () => undefined }); // A catch-up session never listens.
  /** Counts listeners as writers do. The session's round trip flushes earlier notifications. */
  const listeners = async (): Promise<number> => {
    await cluster.query(first!.id, `select pg_notify('quorate_changes', '')`);
    await session.head();
    const sql = 'select count(*)::int as n from pg_stat_activity where application_name = $1';
    const [row] = await cluster.query<{ n: number }>(first!.id, sql, [feedName]);
    return row!.n;
  };
  try {
    expect(await listeners()).toBe(1);
    await eventually(async () => expect(woken).toBe(1));
    await session.listen(false);
    expect(await listeners()).toBe(0); // `listen(false)` runs UNLISTEN and changes the application name.
    await session.listen(true);
    expect(await listeners()).toBe(1);
    await eventually(async () => expect(woken).toBe(2));
  } finally {
    session.close();
    history.close();
  }
});
