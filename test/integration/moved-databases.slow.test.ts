import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { LocalReplica } from '../../src/app/local-cluster/cluster.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { copyRows } from '../support/copy-rows.ts';
import { Quorate } from '../support/quorate.ts';
import {
  restoredConfig,
  savedClient,
  serveRestored,
  startRestored,
  type RestoredGateway,
} from '../support/restored-databases.ts';
import { eventually } from '../support/store.ts';

/**
 * Moves all databases to new servers at the same time, as in a Postgres upgrade. The rows are copied, but transaction
 * IDs and system identifiers change.
 */
const { client } = savedClient;
let before: TestCluster;
let after: TestCluster;
let gateway: RestoredGateway;
let quorate: Quorate;

beforeAll(async () => {
  quorate = new Quorate();
  before = await startRestored({ inPlace: true });
  gateway = await serveRestored(before.replicas);
  await eventually(() => put('written before the move'), 40_000);
}, 90_000);
afterAll(async () => {
  await gateway?.close();
  await quorate?.close();
  await before?.stop();
  await after?.stop();
});

const put = (key: string): Promise<string> =>
  gateway.ask(`mutation { put(keyspace: "carts", key: "${key}", value: 1) { writeId } }`);
const get = (key: string): Promise<string> =>
  gateway.ask(`{ get(keyspace: "carts", key: "${key}") { entry { current { exists } } } }`);
const states = async (): Promise<readonly string[]> => {
  const text = await gateway.ask('{ cluster { replicas { state } } }', client.operatorKey);
  return [...text.matchAll(/"state":"(\w+)"/g)].map(([, state]) => state!);
};

async function run(replicas: readonly LocalReplica[], ...args: string[]): Promise<string> {
  const file = quorate.configure('quorate.json', restoredConfig(replicas));
  // The machine may be busy.
  const program = quorate.run([...args, '--config', file, '--timeout-ms', '60000']);
  const code = await program.ended;
  if (code !== 0) throw new Error(program.output());
  return program.output();
}

async function moveAll(): Promise<void> {
  await gateway.close();
  after = await startTestCluster();
  await Promise.all(before.replicas.map(({ id, url }) => copyRows(url, after.url(id))));
  gateway = await serveRestored(after.replicas);
}

/** Checks that a cursor from the old servers yields a gap and then new writes. */
async function isFollowed(key: string): Promise<void> {
  let text = '';
  const following = gateway.told(client.feedCursor, key).then((told) => (text = told));
  await eventually(async () => {
    await put(key);
    expect(text).toContain(key);
  }, 20_000);
  await following;
  expect(text).toContain('FeedGap');
}

describe('databases that were paused', () => {
  test('reject writes from every gateway but still serve reads', async () => {
    expect(await run(before.replicas, 'pause')).toContain('Paused writes on all databases');
    await expect(put('during the pause')).rejects.toThrow(/"outcome":"NONE"/);
    expect(await get('written before the move')).toContain('"exists":true');
  });

  test('are admitted immediately after the move, with all acknowledged data', async () => {
    await moveAll();
    await eventually(async () => {
      await put('written after the move');
      expect(await states()).toEqual(['UP', 'UP', 'UP']);
    }, 20_000);
    const all = '{ range(keyspace: "carts", first: 1000, consistency: ALL) { nodes { key } } }';
    expect(await gateway.ask(all)).toContain('written before the move');
    const sql = 'select state, paused from replica';
    for (const { id } of after.replicas)
      expect(await after.query(id, sql)).toEqual([{ state: 'admitted', paused: null }]);
  });

  test('send a gap and then new writes to a subscriber with an old cursor', async () => {
    await isFollowed('followed after the move');
  });

  test('accept writes in place after being resumed', async () => {
    const insert = `insert into gateways (number, owner) values (-1, 'a test')`;
    await expect(before.query('replica-1', insert)).rejects.toThrow(/writes are paused/);
    expect(await run(before.replicas, 'resume')).toContain('Resumed writes on all databases');
    await before.query('replica-1', insert);
  });
});

describe('databases that were all moved without a pause', () => {
  test('wait for an operator to run "admit --accept-loss"', async () => {
    await after.stop();
    await moveAll();
    await eventually(async () => {
      await put('refused').catch(() => undefined);
      for (const { id } of after.replicas)
        expect(await after.query(id, 'select state from replica')).toEqual([
          { state: 'repairing' },
        ]);
    }, 20_000);
    // Skip the wait for requests that were in flight before the move.
    const older = `update replica set state_since = state_since - interval '1 minute'`;
    for (const { id } of after.replicas) await after.query(id, older);
    const output = await run(after.replicas, 'admit', '--accept-loss');
    expect(output.match(/^Admitted /gm)).toHaveLength(2);
    await eventually(async () => {
      await put('written after the loss was accepted');
      expect(await states()).toEqual(['UP', 'UP', 'UP']);
    }, 60_000);
    expect(await get('written before the move')).toContain('"exists":true');
    await isFollowed('followed after the loss was accepted');
  }, 120_000);
});
