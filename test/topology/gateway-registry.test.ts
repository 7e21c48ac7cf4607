import { expect, test } from '@jest/globals';
import { Gossip } from '../../src/replication/gossip/gossip.ts';
import { MemoryGossipTable } from '../support/memory-replica/memory-gossip-table.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import {
  GatewayRegistry,
  describeMissingReplicas,
} from '../../src/data/topology/gateway-registry.ts';
import { ManualClock } from '../support/manual-clock.ts';

test('gateways see the configured replicas of their peers until those stop or go silent', async () => {
  const clock = new ManualClock();
  const gossipTables = [new MemoryGossipTable(clock), new MemoryGossipTable(clock)];
  const registryOf = (gateway, named) =>
    new GatewayRegistry({
      ...{ clock, log: silentLog, gateway },
      configuredReplicas: () => named,
      gossip: new Gossip({ clock, gatewayId: `id of ${gateway}`, tables: () => gossipTables }),
    });
  const [one, two, three] = [
    registryOf('one', ['a', 'b', 'c']),
    registryOf('two', ['a']),
    registryOf('three', ['a', 'b', 'c']),
  ];
  const loops = [two.start(), three.start()];
  await clock.advance(2_500);
  const missing = async () => describeMissingReplicas(await clock.settled(one.list()), ['b', 'c']);
  expect(await missing()).toEqual([
    'The configuration of gateway "two" is missing replicas "b", "c". Add them under "replicas"',
  ]);
  for (const loop of loops) loop.stop();
  await clock.settled(two.leave());
  expect(await missing()).toEqual([]);
  expect(await clock.settled(one.list())).toHaveLength(2);
  await clock.advance(8_000);
  expect(await clock.settled(one.list())).toHaveLength(1);
});
