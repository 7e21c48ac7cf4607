import { afterAll, beforeAll, expect, test } from '@jest/globals';
import pg from 'pg';
import { swapCells, swapOneCell } from '../../src/replica/postgres/statements/write-statements.ts';
import { startTestCluster } from '../support/cluster.ts';

let cluster, client, other, incarnation;
beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 1 });
  [client, other] = [0, 1].map(() => new pg.Client(cluster.replicas[0].url));
  await Promise.all([client.connect(), other.connect()]);
  await client.query('set plan_cache_mode = force_generic_plan');
  await client.query(`
    insert into cells (tenant, keyspace, key, siblings, context, digest, pi, promised, token)
    values ('t', 'k', 'key', '["old"]', '{}', 1, 10, 20, 5)`);
  const { rows } = await client.query(
    'update replica set epoch = 3, promise_floor = 30 returning incarnation',
  );
  [{ incarnation }] = rows;
});
afterAll(async () => {
  await Promise.all([client.end(), other.end()]);
  await cluster.stop();
});

/** The parameters of an accept that is taken, in their order. */
function accept({ epoch = 3, ...changed }) {
  const call = {
    ...{ tenant: 't', keyspace: 'k', key: 'key', siblings: '["new"]', context: '{"pi":40}' },
    ...{ digest: 2, stamp: '', deadline: 1e15, token: 5, goneAt: null, pi: 40, outcomes: '' },
    ...{ onlyBy: incarnation, expected: 1, accepts: true, emptied: null, promises: 50 },
    ...{ retires: false, ...changed },
  };
  const values = Object.values(call);
  return { one: [...values, epoch], batch: [...values.map((value) => [value]), epoch] };
}

const run = async (statement, values) =>
  (await client.query({ ...statement, values, rowMode: 'array' })).rows;

/** What a statement says, where it has written, and what it leaves. */
async function tried(statement, values) {
  await client.query('begin');
  const [answer] = await run(statement, values);
  const { rows } = await client.query(`
    select (select json_agg(to_jsonb(c) - 'updated_at') from cells c) as cells,
      (select json_agg(to_jsonb(c) - 'seq' - 'xid' - 'at') from changes c) as changes`);
  await client.query('rollback');
  // Of an accept that is taken the gateway reads no more than its flags, the clock and the transaction.
  const said = answer?.[1] && [...answer.slice(0, 4), typeof answer[10], typeof answer[11]];
  return { said: said || undefined, ...rows[0] };
}

test.each([
  ['as it should be', {}, true],
  ['that adds versions', { siblings: ',"more"]' }, true],
  ['of a deletion that retires', { goneAt: 7, retires: true }, true],
  ['with a fence among its outcomes', { outcomes: '{"stage":"fenced"}' }, true],
  ['of the ballot that the row has', { pi: 10 }, true],
  ['below the promise', { pi: 15, accepts: false }, false],
  ['below the floor of a readmitted replica', { pi: 25 }, false],
  ['that expects another state', { expected: 9 }, false],
  ['of a key without a row', { key: 'other' }, false],
  ['for another incarnation', { onlyBy: 'another' }, false],
  ['after its deadline', { deadline: 1 }, false],
  ['by a closed topology', { epoch: 2 }, false],
])('a single accept %s ends as one in a batch does', async (_, changed, isTaken) => {
  const { one, batch } = accept(changed);
  const alone = await tried(swapOneCell, one);
  expect(alone).toEqual(await tried(swapCells, batch));
  expect([alone.said !== undefined, alone.changes !== null]).toEqual([isTaken, isTaken]);
});

test.each([
  ['until its deadline was over changes nothing', 300, 0],
  ['with time to spare is taken (control)', 60_000, 1],
])('one that has waited for its row %s', async (_, leftMs, rows) => {
  await other.query('begin; select from cells for update');
  const deadline = Date.now() + leftMs;
  const waiting = tried(swapOneCell, accept({ deadline }).one);
  while ((await other.query('select from pg_locks where not granted')).rowCount === 0);
  await other.query('select pg_sleep(0.35); rollback');
  expect((await waiting).changes?.length ?? 0).toBe(rows);
});
