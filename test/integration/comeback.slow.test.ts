import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { AssembledStore } from '../../src/app/assembly/store.ts';
import { decodeCell } from '../../src/replication/causality/cell-codec.ts';
import { visibleVersions } from '../../src/replication/causality/cell.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { startLoad, type Acknowledged } from '../support/load.ts';
import { waitUntilHealthy, eventually, openStore, pause } from '../support/store.ts';

/**
 * A replica goes down under a write and delete load, and recovers in four ways. No client reads, so read repair plays
 * no part. QUORATE_TEST_AWAY sets the outage in seconds (default 1).
 */
const awayMs = Number(process.env['QUORATE_TEST_AWAY'] ?? 1) * 1_000;
const longMs = 90_000;
const victim = 'replica-2';
/** Longer than any request in these tests, but far below the production value. */
const identity = { settleMs: 2_500 };
const never = { antiEntropyEveryMs: 0 };
const noHints = { enabled: false };

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await startTestCluster();
}, 120_000);
afterAll(() => cluster.stop());

interface Row {
  readonly key: string;
  readonly siblings: string;
  readonly context: string;
}

async function rows(id: string, keyspace: string): Promise<readonly Row[]> {
  const sql = `select key, siblings, context from cells
    where tenant = 'acme' and keyspace = $1 and digest <> 0 order by key`;
  return cluster.query<Row>(id, sql, [keyspace]);
}

/** Asserts that all replicas hold identical rows. */
async function alike(keyspace: string): Promise<readonly Row[]> {
  const [first, ...others] = await Promise.all(
    cluster.replicas.map(({ id }) => rows(id, keyspace)),
  );
  for (const other of others) expect(other).toEqual(first);
  return first!;
}

async function hintsLeft(): Promise<number> {
  const counts = await Promise.all(
    cluster.replicas.map(({ id }) =>
      cluster.query<{ hints: number }>(id, 'select count(*)::int as hints from hints'),
    ),
  );
  return counts.flat().reduce((sum, { hints }) => sum + hints, 0);
}

/** Asserts that acknowledged writes are present and deleted keys are not. */
function expectKept(found: readonly Row[], acknowledged: Acknowledged): void {
  const values = new Map(
    found.map(({ key, siblings, context }) => {
      const live = visibleVersions(decodeCell({ siblings, context })).flatMap(
        ({ value }) => value ?? [],
      );
      return [key, live];
    }),
  );
  for (const [key, value] of acknowledged)
    expect([key, values.get(key)]).toEqual([key, value === null ? [] : [value]]);
  const deleted = [...acknowledged.values()].filter((value) => value === null);
  expect(deleted.length).toBeGreaterThan(0);
}

interface Comeback {
  readonly keyspace: string;
  readonly gateway: AssembledStore;
  readonly away: () => Promise<void>;
  readonly back: () => Promise<void>;
  /** A condition to wait for before comparing the replicas. */
  readonly healed?: () => Promise<void>;
  readonly withinMs?: number;
}

async function comeBack(run: Comeback): Promise<void> {
  const { keyspace, gateway, away, back, healed, withinMs = longMs } = run;
  try {
    const settings = { replicationFactor: 3 };
    await waitUntilHealthy(gateway);
    await gateway.store.createKeyspace({ tenant: 'acme' }, keyspace, settings);
    const load = startLoad(gateway, { keyspace });
    // By then, every key has been written and some have been deleted.
    await eventually(async () => expect(load.done()).toBeGreaterThan(300), longMs);
    await away();
    const before = load.done();
    await pause(awayMs);
    await eventually(async () => expect(load.done()).toBeGreaterThan(before + 50), longMs);
    await back();
    const acknowledged = await load.stop();
    await eventually(healed ?? (async () => undefined), withinMs);
    await eventually(() => alike(keyspace), withinMs);
    expectKept(await alike(keyspace), acknowledged);
  } finally {
    await gateway.close();
  }
}

test('hints alone repair a recovered replica and then drain', async () => {
  // Guard: hinted handoff. Without it, the replica would hold only the writes made after it recovered.
  const gateway = openStore(cluster.replicas, { repair: never, identity });
  await comeBack({
    keyspace: 'by-hints',
    gateway,
    away: () => cluster.kill(victim),
    async back() {
      expect(await rows('replica-1', 'by-hints')).not.toEqual([]);
      await cluster.restart(victim);
    },
    healed: async () => expect(await hintsLeft()).toBe(0),
  });
}, 240_000);

test('anti-entropy alone repairs a recovered replica', async () => {
  const gateway = openStore(cluster.replicas, {
    repair: { antiEntropyEveryMs: 1_000 },
    hints: noHints,
    identity,
  });
  await comeBack({
    keyspace: 'by-repair',
    gateway,
    away: () => cluster.kill(victim),
    back: () => cluster.restart(victim),
  });
}, 240_000);

test('a replica recovers from an empty disk', async () => {
  const gateway = openStore(cluster.replicas, { repair: never, identity });
  const incarnation = await incarnationOf(victim);
  await comeBack({
    keyspace: 'wiped',
    gateway,
    away: () => cluster.kill(victim),
    back: () => cluster.disks.wipe(victim),
    healed: async () => expect(await admittedAs(victim)).not.toBe(incarnation),
  });
}, 240_000);

test('a replica recovers from an older disk without resurrecting deleted keys', async () => {
  const gateway = openStore(cluster.replicas, { repair: never, identity });
  const incarnation = await incarnationOf(victim);
  let copy = '';
  await comeBack({
    keyspace: 'restored',
    gateway,
    async away() {
      copy = await cluster.disks.copyDisk(victim);
      await othersHaveSeen(await nextTransaction());
      await cluster.kill(victim);
    },
    back: () => cluster.disks.restoreDisk(victim, copy),
    healed: async () => expect(await admittedAs(victim)).not.toBe(incarnation),
  });
}, 240_000);

test('control: without any repair, the replica lacks the missed writes', async () => {
  const gateway = openStore(cluster.replicas, { repair: never, hints: noHints, identity });
  const lacking = comeBack({
    keyspace: 'unhealed',
    gateway,
    away: () => cluster.kill(victim),
    back: () => cluster.restart(victim),
    withinMs: 3_000,
    async healed() {
      const [there, missed] = await Promise.all([
        rows('replica-1', 'unhealed'),
        rows(victim, 'unhealed'),
      ]);
      if (JSON.stringify(there) !== JSON.stringify(missed)) throw new Different();
    },
  });
  await expect(lacking).rejects.toThrow(Different);
}, 240_000);

class Different extends Error {}

async function incarnationOf(id: string): Promise<string | undefined> {
  const [row] = await cluster.query<{ incarnation: string }>(
    id,
    'select incarnation::text from replica',
  );
  return row?.incarnation;
}

/** Returns the victim's next transaction id. */
async function nextTransaction(): Promise<string> {
  const sql = 'select pg_snapshot_xmax(pg_current_snapshot())::text as xid';
  const [row] = await cluster.query<{ xid: string }>(victim, sql);
  return row!.xid;
}

/** Waits until the other replicas have observed the victim past `xid`. */
async function othersHaveSeen(xid: string): Promise<void> {
  const sql = 'select from witnesses where replica = $1 and xid > $2::xid8';
  const others = cluster.replicas.filter(({ id }) => id !== victim);
  await eventually(async () => {
    for (const { id } of others)
      expect(await cluster.query(id, sql, [victim, xid])).toHaveLength(1);
  }, longMs);
}

async function admittedAs(id: string): Promise<string> {
  const sql = "select incarnation::text from replica where state = 'admitted'";
  const [row] = await cluster.query<{ incarnation: string }>(id, sql);
  expect(row).toBeDefined();
  return row!.incarnation;
}
