import { expect, test } from '@jest/globals';
import { silentLog as log } from '../../src/base/runtime/log.ts';
import { GatewayRegistry } from '../../src/data/topology/gateway-registry.ts';
import { LoadMeter } from '../../src/data/topology/load/load-meter.ts';
import { LoadReports } from '../../src/data/topology/load/load-reports.ts';
import { Gossip } from '../../src/replication/gossip/gossip.ts';
import { ScanDuty } from '../../src/replication/gossip/scan-duty.ts';
import { ManualClock } from '../support/manual-clock.ts';
import { MemoryGossipTable } from '../support/memory-replica/memory-gossip-table.ts';

test('a gateway publishes its load only while there is another to read it', async () => {
  const clock = new ManualClock();
  const table = new MemoryGossipTable(clock);
  const cluster = { replicas: [], members: [], topology: { epoch: 1 } };
  async function startGateway(gatewayId) {
    const gossip = new Gossip({ clock, gatewayId, tables: () => [table] });
    const scans = { duty: new ScanDuty(clock), gatewayId, cluster, staysActive: () => true };
    const configuredReplicas = () => ['a'];
    const deps = { clock, log, gossip, gatewayId, gateway: gatewayId, configuredReplicas, scans };
    const registry = new GatewayRegistry(deps);
    registry.start();
    await clock.advance(2_500);
    return new LoadReports({ ...deps, registry });
  }
  function publish(reports, key) {
    const meter = new LoadMeter();
    meter.record({ tenant: 'shop', storageName: 'log' }, key);
    return reports.publish(meter, 0);
  }
  const keysAt = async (reports) =>
    (await reports.collect()).get('shop/log')?.map(({ key }) => key);

  const first = await startGateway('first');
  await publish(first, 'a');
  const second = await startGateway('second');
  expect([await keysAt(first), await keysAt(second)]).toEqual([['a'], undefined]);
  await publish(first, 'b');
  expect([await keysAt(first), await keysAt(second)]).toEqual([['b'], ['b']]);
});
