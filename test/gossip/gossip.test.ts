import { expect, test } from '@jest/globals';
import { z } from 'zod';
import { deadAfterMs, Gossip, jsonTopic } from '../../src/replication/gossip/gossip.ts';
import { MemoryGossipTable } from '../support/memory-replica/memory-gossip-table.ts';
import { ManualClock } from '../support/manual-clock.ts';

const schema = z.object({ atMs: z.number() });
const topic = jsonTopic(schema, { maxAgeMs: 20_000 });

function setUp(tableCount = 2) {
  const clock = new ManualClock();
  const tables = Array.from({ length: tableCount }, () => new MemoryGossipTable(clock));
  const gossipOf = (gatewayId: string) => new Gossip({ clock, gatewayId, tables: () => tables });
  const [reader, peer] = [gossipOf('reader'), gossipOf('peer')];
  const publish = (atMs: number) => peer.exchange(topic, { publish: [['key', { atMs }]] });
  const read = () => reader.exchange(topic, { read: ['key'] });
  return { clock, tables, reader, peer, publish, read };
}

const nobody = { peers: 0, reports: [] };

test('the latest report wins when a table has missed an update', async () => {
  const { tables, publish, read } = setUp();
  await publish(1);
  tables[0]!.failure = new Error('down');
  await publish(2);
  tables[0]!.failure = undefined;
  expect(await read()).toEqual({
    peers: 1,
    reports: [{ key: 'key', gatewayId: 'peer', value: { atMs: 2 } }],
  });
});

test('a silent gateway is dead for every purpose at the same moment', async () => {
  const { clock, reader, publish, read } = setUp();
  await publish(1);
  await clock.advance(deadAfterMs - 1);
  expect([(await read())?.reports.length, await reader.deadGateways(1_000)]).toEqual([1, []]);
  await clock.advance(1);
  expect([await read(), await reader.deadGateways(1_000)]).toEqual([nobody, ['peer']]);
  await clock.advance(1_001);
  expect(await reader.deadGateways(1_000)).toEqual([]);
});

test('any exchange keeps a gateway alive, but its old reports still expire', async () => {
  const { clock, peer, publish, read } = setUp();
  await publish(1);
  await clock.advance(15_000);
  await peer.exchange(topic, {});
  expect((await read())?.reports).toHaveLength(1);
  await clock.advance(6_000);
  expect(await read()).toEqual({ peers: 1, reports: [] });
});

test('a gateway that leaves is dead immediately and stays dead', async () => {
  const { reader, peer, publish, read } = setUp();
  await peer.leave();
  await publish(1);
  expect([await read(), await reader.deadGateways(0)]).toEqual([nobody, ['peer']]);
});

test('unreachable tables mean unknown, not dead', async () => {
  const { tables, reader, publish, read } = setUp();
  await publish(1);
  for (const table of tables) table.failure = new Error('down');
  expect([await read(), await reader.deadGateways(1_000)]).toEqual([undefined, []]);
  expect(await setUp(0).read()).toEqual(nobody);
});

test('a malformed report is ignored', async () => {
  const { tables, read } = setUp();
  const rows = [{ key: 'key', payload: '{' }];
  await tables[0]!.exchange({ gateway: 'peer', rows, keys: [], maxAgeMs: 0 });
  expect((await read())?.reports).toEqual([]);
});

test('a topic uses five tables unless it asks for all', async () => {
  const { tables, peer, publish } = setUp(7);
  const request = { gateway: 'reader', rows: [], keys: ['key'], maxAgeMs: 1 };
  const copies = async () =>
    (await Promise.all(tables.map((table) => table.exchange(request)))).flat().length;
  await publish(1);
  expect(await copies()).toBe(5);
  const everywhere = jsonTopic(schema, { maxAgeMs: deadAfterMs, usesAllTables: true });
  await peer.exchange(everywhere, { publish: [['key', { atMs: 2 }]] });
  expect(await copies()).toBe(7);
});
