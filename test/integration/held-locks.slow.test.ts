import { afterAll, beforeAll, expect, test } from '@jest/globals';
import pg from 'pg';
import type { AssembledStore } from '../../src/app/assembly/store.ts';
import { emptyCell, seenNothing, write } from '../../src/replication/causality/cell.ts';
import { createLwwCell } from '../../src/replication/causality/convergence.ts';
import { StoreError } from '../../src/base/errors.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { waitUntilHealthy, eventually, openReplica, openStore, pause } from '../support/store.ts';
import { defaultTimeouts } from '../support/timeouts.ts';

const me = { tenant: 'locks' };
const keyspace = 'held';

let cluster: TestCluster;
let gateway: AssembledStore;
/** Has the product's timeouts, for the writes that must time out on a locked row. */
let hasty: AssembledStore;

beforeAll(async () => {
  cluster = await startTestCluster({ shared: true });
  gateway = openStore(cluster.replicas);
  await waitUntilHealthy(gateway);
  await gateway.store.createKeyspace(me, keyspace, {});
  hasty = openStore(cluster.replicas, defaultTimeouts);
});

afterAll(async () => {
  await Promise.all([gateway.close(), hasty.close()]);
  await cluster.stop();
});

/** Locks a key's row on these replicas, like a slow transaction. Returns a function that unlocks it. */
async function hold(ids: readonly string[], key: string): Promise<() => Promise<void>> {
  const clients = await Promise.all(
    ids.map(async (id) => {
      const client = new pg.Client(cluster.url(id));
      client.on('error', () => undefined); // A failed test leaves the session open.
      await client.connect();
      await client.query('begin');
      await client.query('select from cells where tenant = $1 and key = $2 for update', [
        me.tenant,
        key,
      ]);
      return client;
    }),
  );
  return async () => {
    await Promise.all(clients.map((client) => client.query('rollback').then(() => client.end())));
  };
}

/** Reads a replica's stored values in SQL, so that no read repair is triggered. */
async function storedAt(id: string, key: string): Promise<unknown[]> {
  const sql = 'select siblings from cells where tenant = $1 and key = $2';
  const rows = await cluster.query<{ siblings: string }>(id, sql, [me.tenant, key]);
  const versions = rows.flatMap(({ siblings }) => JSON.parse(siblings) as { value: unknown }[]);
  return versions.map(({ value }) => value);
}

/** Waits until every replica has the row, so that it can be locked. */
const isEverywhere = (key: string): Promise<void> =>
  eventually(async () => {
    for (const { id } of cluster.replicas) expect(await storedAt(id, key)).toEqual(['before']);
  });

const put = (key: string, value: string, context?: string) =>
  gateway.store.put(me, { keyspace, key, value, context }, {});
const putHastily = (key: string, value: string, context?: string) =>
  hasty.store.put(me, { keyspace, key, value, context }, { timeoutMs: 1_500 });
/** Waits until `hasty` has its connections and knows the keyspace. */
async function warmUp(): Promise<void> {
  await waitUntilHealthy(hasty);
  await eventually(() => putHastily('warm', '0'));
}
/** Waits until every statement that had started has ended, including those that waited for a lock. */
async function statementsEnded(): Promise<void> {
  const sql = `select from pg_stat_activity
    where state = 'active' and backend_type = 'client backend' and query_start < $1`;
  const now = new Date();
  for (const { id } of cluster.replicas)
    await eventually(async () => expect(await cluster.query(id, sql, [now])).toEqual([]));
}
const valuesOf = async (key: string) =>
  (await gateway.store.get(me, { keyspace, key }, { level: 'ALL' })).entry.live.map(
    ({ value }) => value,
  );

// Guard: `lockedCalls` reads the time after taking its locks. Both swaps share a statement, which keeps running because
// one of them still has time. Without `all_locked`, the late swap is applied.
test('a swap that gets its row lock after its deadline changes nothing', async () => {
  await put('everywhere', '"before"');
  await isEverywhere('everywhere');
  const replica = openReplica(cluster.replicas[0]!);
  const { storageName } = (await gateway.store.keyspace(me, keyspace))!;
  const refOf = (key: string) => ({ ...me, storageName, key });
  const now = systemClock.monotonicMs();
  const held = await replica.read(refOf('everywhere'), { deadlineMs: now + 5_000 });
  // Open the write connection first, so that the two swaps below share a batch.
  const nothing = { expected: 1n, next: emptyCell };
  await replica.swap(refOf('nowhere'), nothing, { deadlineMs: now + 5_000 });
  const release = await hold(['replica-1'], 'everywhere');
  const swap = (key: string, expected: bigint, withinMs: number) => {
    const dot = { actor: 'somebody', counter: 1 };
    const version = { dot, writeId: 'ghost', writtenAtUs: 1, value: '"ghost"' };
    const next = write(held.cell, seenNothing, version);
    const deadlineMs = systemClock.monotonicMs() + withinMs;
    return replica.swap(refOf(key), { expected, next }, { deadlineMs });
  };
  const inTime = swap('elsewhere', 0n, 20_000);
  await expect(swap('everywhere', held.digest, 400)).rejects.toMatchObject({ fault: 'TIMEOUT' });
  await pause(200);
  await release();
  expect(await inTime).toEqual({ status: 'swapped' });
  expect(await storedAt('replica-1', 'everywhere')).toEqual(['before']);
  await replica.close();
});

// The same for LWW writes and for new rows. Without `all_locked`, the late writes are applied. With one deadline for
// the whole batch, the timely ones are rejected.
test('an LWW write that gets its row lock after its deadline changes nothing', async () => {
  for (const key of ['newest', 'overwritten']) {
    await put(key, '"before"');
    await eventually(async () => expect(await storedAt('replica-1', key)).toEqual(['before']));
  }
  const replica = openReplica(cluster.replicas[0]!);
  const { storageName } = (await gateway.store.keyspace(me, keyspace))!;
  const keep = (key: string, withinMs: number) => {
    const dot = { actor: 'somebody', counter: 1 };
    const cell = createLwwCell({ dot, writeId: 'ghost', writtenAtUs: 1, value: '"ghost"' });
    const deadlineMs = systemClock.monotonicMs() + withinMs;
    const ref = { ...me, storageName, key };
    return replica.keepNewest(ref, { cell, stamp: '9' }, { deadlineMs });
  };
  // Open the write connection first, so that the writes below share a batch.
  await keep('warm', 5_000);
  const release = await hold(['replica-1'], 'newest');
  const inTime = ['and-before-it', 'overwritten'].map((key) => keep(key, 20_000));
  const late = ['newest', 'not-there-yet'].map((key) => keep(key, 400));
  for (const one of await Promise.allSettled(late)) expect(one.status).toBe('rejected');
  await pause(200);
  await release();
  expect(await Promise.all(inTime)).toEqual([{ stored: true }, { stored: true }]);
  expect(await storedAt('replica-1', 'newest')).toEqual(['before']);
  expect(await storedAt('replica-1', 'not-there-yet')).toEqual([]);
  expect(await storedAt('replica-1', 'overwritten')).toEqual(['ghost']);
  await replica.close();
});

// Here the gateway usually closes the connection, which cancels the statement. The tests above cover the check in SQL.
test('a write that times out on locked rows is not applied later', async () => {
  await warmUp();
  await put('anywhere', '"before"');
  await isEverywhere('anywhere');
  const release = await hold(['replica-1', 'replica-2', 'replica-3'], 'anywhere');
  const refused: unknown = await putHastily('anywhere', '"ghost"').catch((error: unknown) => error);
  await release();
  expect(refused).toBeInstanceOf(StoreError);
  await statementsEnded();
  for (const { id } of cluster.replicas) expect(await storedAt(id, 'anywhere')).toEqual(['before']);
});

test('an overwritten version does not come back from a replica whose row was locked', async () => {
  await warmUp();
  const first = await put('somewhere', '"v0"');
  const coordinating = first.receipt.replicas[0]!.replica;
  const release = await hold([coordinating], 'somewhere');
  const told = await putHastily('somewhere', '"v1"', gateway.store.contextOf(first.entry)).catch(
    () => undefined,
  );
  await release();
  await statementsEnded();
  if (told) await put('somewhere', '"v2"', gateway.store.contextOf(told.entry));
  await statementsEnded();
  const shown = await valuesOf('somewhere');
  expect(told ? shown : shown.filter((value) => value !== '"v1"')).toEqual(
    told ? ['"v2"'] : expect.anything(),
  );
});

/** Resolves when `count` statements on the first replica are waiting for locks. */
function waitingForLocks(count: number): Promise<void> {
  const sql = `select from pg_stat_activity where wait_event_type = 'Lock'`;
  return eventually(async () => {
    expect(await cluster.query('replica-1', sql)).toHaveLength(count);
  });
}

// Guard: `shouldSendBatch` ignores late batches. Otherwise the third call waits 5 s, until Postgres aborts one of the
// other two.
test('two blocked batches do not delay others while a connection is free', async () => {
  await Promise.all(['left', 'right'].map((key) => put(key, '"before"')));
  await Promise.all(['left', 'right'].map(isEverywhere));
  const held = await Promise.all(['left', 'right'].map((key) => hold(['replica-1'], key)));
  const replica = openReplica(cluster.replicas[0]!, { writeConnections: 3 });
  const { storageName } = (await gateway.store.keyspace(me, keyspace))!;
  const ended: string[] = [];
  const swap = async (key: string) => {
    const dot = { actor: 'somebody', counter: 1 };
    const version = { dot, writeId: 'other', writtenAtUs: 1, value: '"other"' };
    const next = write(emptyCell, seenNothing, version);
    const ref = { ...me, storageName, key };
    const deadlineMs = systemClock.monotonicMs() + 20_000;
    const result = await replica.swap(ref, { expected: 0n, next }, { deadlineMs });
    ended.push(key);
    return result.status;
  };
  const left = swap('left');
  await waitingForLocks(1);
  const right = swap('right');
  await waitingForLocks(2);
  expect(await swap('free')).toBe('swapped');
  expect(ended).toEqual(['free']);
  await Promise.all(held.map((release) => release()));
  expect(await Promise.all([left, right])).toEqual(['mismatch', 'mismatch']);
  await replica.close();
});

// A prepare batch inserts new rows in key order, while a swap batch locks existing rows first, so the two can deadlock.
// Guard: `locksRow` on both kinds. Without it, swaps fail or Postgres aborts one batch after a second.
test('a swap waits in the gateway while a prepare of its key is in flight', async () => {
  const replica = openReplica(cluster.replicas[0]!);
  const options = { deadlineMs: systemClock.monotonicMs() + 20_000 };
  const refsOf = (name: string) =>
    Array.from({ length: 60 }, (_, nth) => ({ ...me, storageName: 'rows', key: `${name}-${nth}` }));
  const statuses = new Set<string>();
  for (let round = 1; round <= 5; round += 1) {
    const [fresh, there] = [refsOf(`a${round}`), refsOf(`b${round}`)];
    await Promise.all(there.map((ref) => replica.prepare(ref, 4_096, options)));
    const both = [...fresh, ...there];
    const prepares = both.map((ref) => replica.prepare(ref, 8_192, options));
    await new Promise(setImmediate);
    const version = { writeId: 'w', writtenAtUs: 1, value: '1' };
    const next = write(emptyCell, seenNothing, { dot: { actor: 'a', counter: 1 }, ...version });
    const swaps = both.map((ref) => replica.swap(ref, { expected: 0n, next }, options));
    expect((await Promise.all(prepares)).every(({ promised }) => promised)).toBe(true);
    for (const { status } of await Promise.all(swaps)) statuses.add(status);
  }
  expect([...statuses]).toEqual(['swapped']);
  const sql = 'select deadlocks from pg_stat_database where datname = current_database()';
  expect(await cluster.query('replica-1', sql)).toEqual([{ deadlocks: '0' }]);
  await replica.close();
});
