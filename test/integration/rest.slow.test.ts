import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { send } from '../support/edge.ts';
import { startRealEdge, type RealEdge } from '../support/real-edge.ts';
import { connectSocket } from '../support/socket.ts';
import { eventually, pause } from '../support/store.ts';

let edge: RealEdge;
// The gateway idles quickly and then never polls, so any activity must have an external cause.
beforeAll(async () => {
  edge = await startRealEdge({}, { idle: { afterMs: 200, everyMs: 600_000 } });
});
afterAll(() => edge.close());

async function statements(): Promise<number> {
  const text = await (await fetch(`${edge.origin}/metrics`)).text();
  const counts = [...text.matchAll(/^quorate_batch_size_count\S* (\d+)$/gm)];
  return counts.reduce((sum, [, count]) => sum + Number(count), 0);
}

async function statementsIn(forMs: number): Promise<number> {
  const before = await statements();
  await pause(forMs);
  return (await statements()) - before;
}

const untilAtRest = () => eventually(async () => expect(await statementsIn(1_100)).toBe(0), 30_000);

test('an idle gateway stops polling its replicas unless a socket is open', async () => {
  await untilAtRest();
  const socket = await connectSocket(edge);
  await pause(1_200);
  await eventually(async () => expect(await statementsIn(1_100)).toBeGreaterThan(0));
  await socket.close();
  await untilAtRest();
});

test('a gateway does not idle until a recovered replica has its missed writes', async () => {
  await edge.cluster.kill('replica-2');
  const put = 'mutation { put(keyspace: "demo", key: "missed", value: 1) { writeId } }';
  expect((await send(edge, put)).errors).toBeUndefined();
  await pause(1_200);
  await edge.cluster.restart('replica-2');
  const held = () => edge.cluster.query('replica-2', `select from cells where key = 'missed'`);
  await eventually(async () => expect(await held()).toHaveLength(1), 30_000);
  await untilAtRest();
});
