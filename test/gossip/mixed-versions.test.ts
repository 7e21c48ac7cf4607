import { expect, test } from '@jest/globals';
import { Gossip } from '../../src/replication/gossip/gossip.ts';
import { Admission } from '../../src/security/quotas/admission.ts';
import { DemandExchange } from '../../src/security/quotas/demand-exchange.ts';
import { MemoryGossipTable } from '../support/memory-replica/memory-gossip-table.ts';
import { silentLog as log } from '../../src/base/runtime/log.ts';
import { GatewayRegistry } from '../../src/data/topology/gateway-registry.ts';
import { LoadMeter } from '../../src/data/topology/load/load-meter.ts';
import { LoadReports } from '../../src/data/topology/load/load-reports.ts';
import { ManualClock } from '../support/manual-clock.ts';

// The literal rows in this file are in the format of commit b7a170a.

function setUp() {
  const clock = new ManualClock();
  const table = new MemoryGossipTable(clock);
  const records = new Map();
  const legacyRecords = {
    change: async (key, modify) => void records.set(key, modify(undefined)),
    list: async () => [...records].map(([key, record]) => ({ key, record })),
  };
  const startGateway = (gatewayId: string) => {
    const gossip = new Gossip({ clock, gatewayId, tables: () => [table] });
    const configuredReplicas = () => ['a'];
    const registry = new GatewayRegistry({
      ...{ clock, log, gossip, configuredReplicas },
      gateway: gatewayId,
    });
    registry.start();
    const loads = new LoadReports({ clock, gatewayId, gossip, registry, legacyRecords });
    return { gossip, registry, loads };
  };
  const oldGateway = {
    write(values: Record<string, unknown>) {
      const rows = Object.entries(values).map(([key, value]) => ({
        key,
        payload: JSON.stringify(value),
      }));
      return table.exchange({ gateway: 'old', rows, keys: [], maxAgeMs: 0 });
    },
    async read(key: string) {
      const request = { gateway: 'old', rows: [], keys: [key], maxAgeMs: 3_500 };
      return (await table.exchange(request)).map(({ payload }) => JSON.parse(payload));
    },
  };
  return { clock, table, records, startGateway, oldGateway };
}

test('demand is exchanged with an earlier version in both directions', async () => {
  const { clock, startGateway, oldGateway } = setUp();
  const admission = new Admission({ clock, quotaOf: () => ({ sockets: 3 }) });
  new DemandExchange({ clock, log, admission, gossip: startGateway('new').gossip });
  await oldGateway.write({ '': [1, 0, 0, 0, 0, 0, 0, 0], shop: [1, 0, 0, 0, 2, 0, 0, 0] });
  await admission.open({ tenant: 'shop' }, 'sockets');
  expect(await oldGateway.read('shop')).toEqual([[1, 0, 0, 0, 1, 0, 0, 0]]);
  expect(await oldGateway.read('')).toEqual([[expect.any(Number)]]);
  await expect(admission.open({ tenant: 'shop' }, 'sockets')).rejects.toMatchObject({
    code: 'LIMIT_EXCEEDED',
  });
});

test('registration and shutdown are exchanged with an earlier version in both directions', async () => {
  const { startGateway, oldGateway } = setUp();
  const { registry } = startGateway('new');
  const names = async () => (await registry.list()).map(({ gateway }) => gateway);
  await oldGateway.write({ $gateways: { gateway: 'host', named: ['a'], atMs: 1 } });
  expect(await names()).toEqual(['new', 'host']);
  await oldGateway.write({ $gateways: { gateway: 'host', named: [], atMs: 2 } });
  expect(await names()).toEqual(['new']);
  const entry = { gateway: 'new', atMs: expect.any(Number) };
  expect(await oldGateway.read('$gateways')).toMatchObject([{ ...entry, named: ['a'] }]);
  await registry.leave();
  expect(await oldGateway.read('$gateways')).toMatchObject([{ ...entry, named: [] }]);
});

test('range load uses system records only while an earlier version is alive', async () => {
  const { clock, table, records, startGateway, oldGateway } = setUp();
  const [first, second] = [startGateway('first'), startGateway('second')];
  const publish = async ({ loads }, key: string) => {
    const meter = new LoadMeter();
    meter.record({ tenant: 'shop', storageName: 'log' }, key);
    await loads.publish(meter, 0);
  };
  const sampledKeys = async () =>
    (await first.loads.collect())
      .get('shop/log')
      ?.map(({ key }) => key)
      .sort();
  await publish(first, 'a');
  await publish(second, 'b');
  expect([await sampledKeys(), records.size]).toEqual([['a', 'b'], 0]);

  await oldGateway.write({ $gateways: { gateway: 'host', named: ['a'], atMs: 1 } });
  const reportOf = (key: string) => ({
    atMs: clock.nowMs(),
    keyspaces: { 'shop/log': { perSecond: 1_000, keys: [key] } },
  });
  records.set('old', reportOf('c'));
  await publish(second, 'd');
  expect(records.get('second')).toEqual(reportOf('d'));
  expect(await sampledKeys()).toEqual(['a', 'c', 'd']);

  await clock.advance(8_000);
  expect(await sampledKeys()).toEqual(['a', 'd']);
  await clock.advance(30_000);
  expect(await sampledKeys()).toBeUndefined();
  table.failure = new Error('down');
  await expect(first.loads.collect()).rejects.toThrow();
});
