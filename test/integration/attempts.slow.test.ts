import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { createClient } from 'graphql-ws';
import { WebSocket } from 'ws';
import { send } from '../support/edge.ts';
import { startRealEdge, type RealEdge } from '../support/real-edge.ts';
import { eventually } from '../support/store.ts';

let edge: RealEdge;
beforeAll(async () => void (edge = await startRealEdge({}, { shared: true })));
afterAll(() => edge.close());

const at = 'keyspace: "demo", key: "k", consistency: ALL';
const entry = 'entry { current { value context } }';

async function current(operation: string, field: string, through = edge) {
  const { data, errors } = await send(through, `${operation} { it: ${field} { ${entry} } }`);
  expect(errors).toBeUndefined();
  return data.it.entry.current;
}

test('a first attempt that appears after its retry was deleted is neither read nor sent', async () => {
  const { cluster } = edge;
  const put = `put(${at}, value: 1, idempotencyKey: "once")`;
  await current('mutation', put, await edge.another());
  // Simulate an attempt that an unreachable replica minted.
  await cluster.query(
    'replica-1',
    `create table away as select * from cells where key = 'k';
     update away set siblings = replace(siblings, '"dot":["', '"dot":["x'), context = replace(context, '{"', '{"x'),
       outcomes = replace(outcomes, '[["', '[["x')`,
  );
  // Also delete the log rows, or the feed could see the first attempt before the test restores it.
  for (const { id } of cluster.replicas)
    await cluster.query(
      id,
      `delete from cells where key = 'k'; delete from changes where key = 'k'`,
    );

  const told = [];
  const client = createClient({ url: edge.socketUrl, webSocketImpl: WebSocket });
  const query = `subscription { changes(keyspace: "demo", key: "k") { __typename ... on EntryChanged { ${entry} } } }`;
  const fail = (error) => told.push(error);
  client.subscribe(
    { query },
    { next: ({ data }) => told.push(data.changes), error: fail, complete() {} },
  );
  const lastTold = (value) =>
    eventually(async () => expect(told.at(-1).entry.current.value).toBe(value));
  try {
    await eventually(async () => expect(told).toHaveLength(1));
    const { context } = await current('mutation', put);
    await current('mutation', `delete(${at}, context: "${context}")`);
    await lastTold(null);
    told.length = 0;

    await cluster.query(
      'replica-1',
      `delete from cells where key = 'k';
       insert into cells select * from away;
       insert into changes (tenant, keyspace, key, siblings, context) select tenant, keyspace, key, siblings, context from away`,
    );
    expect((await current('query', `get(${at})`)).value).toBe(null);
    // A gateway that has not seen the retry needs the record of both attempts from the log.
    const linked = `select key from changes where key = 'k' and outcomes like '%],[%'`;
    expect(await cluster.query('replica-1', linked)).toContainEqual({ key: 'k' });
    await current('mutation', `put(${at}, value: 2, overwrite: true)`);
    await lastTold(2);
    expect(told.map((event) => event.entry?.current.value)).not.toContain(1);
  } finally {
    await client.dispose();
  }
});
