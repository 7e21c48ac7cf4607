import { afterAll, beforeAll, expect, test } from '@jest/globals';
import pg from 'pg';
import { PreparedStatements } from '../../src/replication/replica/postgres/connection/prepared.ts';
import { startTestCluster } from '../support/cluster.ts';

let cluster, client, statements;
beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 1, shared: true });
  client = new pg.Client(cluster.url('replica-1'));
  await client.connect();
  statements = new PreparedStatements(client);
});
afterAll(() => client.end().then(() => cluster.stop()));

test('a statement has the same parameter and result types on every run', async () => {
  const echo = { name: 'echo', text: 'select $1::text[], $2::int, $3::bool, $4::int8, $5::text' };
  const texts = ['', 'name', 'abé', 'a😀', 'x'.repeat(25), null];
  const run = () => statements.run(echo, [texts, 7, false, 2n ** 60n, undefined]);
  const rows = [[texts, 7, false, String(2n ** 60n), null]];
  expect([await run(), await run()]).toEqual([rows, rows]);
});

test('a commit that fails after returning rows rejects, and the session survives', async () => {
  await client.query('create temp table once (n int unique deferrable initially deferred)');
  const insert = { name: 'insert', text: 'insert into once values ($1) returning n' };
  await statements.run(insert, [1]);
  await expect(statements.run(insert, [1])).rejects.toMatchObject({ code: '23505' });
  expect(await statements.run(insert, [2])).toEqual([[2]]);
});
