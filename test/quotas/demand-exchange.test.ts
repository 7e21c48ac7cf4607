import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { Admission } from '../../src/security/quotas/admission.ts';
import { DemandExchange } from '../../src/security/quotas/demand-exchange.ts';
import { Gossip } from '../../src/replication/gossip/gossip.ts';
import { MemoryGossipTable } from '../support/memory-replica/memory-gossip-table.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import type { Quota } from '../../src/security/tenancy/tenant-record.ts';
import { ManualClock } from '../support/manual-clock.ts';

/** Several gateways that share a manual clock and three gossip tables. */
class World {
  readonly clock = new ManualClock();
  readonly gossipTables = [1, 2, 3].map(() => new MemoryGossipTable(this.clock));
  readonly gateways: { admission: Admission; exchange: DemandExchange }[] = [];
  quota: Quota;

  constructor(gateways: number, quota: Quota) {
    this.quota = quota;
    for (let nth = 0; nth < gateways; nth++) this.open();
  }

  open(): void {
    const { clock, gossipTables } = this;
    const admission = new Admission({ clock, quotaOf: () => this.quota });
    const gatewayId = `gateway-${this.gateways.length}`;
    const gossip = new Gossip({ clock, gatewayId, tables: () => gossipTables });
    const exchange = new DemandExchange({
      clock,
      log: silentLog,
      admission,
      gossip,
    });
    this.gateways.push({ admission, exchange });
  }

  /** Sends each gateway its rate of instant requests for `seconds`, and returns how many each admitted. */
  async run(seconds: number, perSecond: readonly number[], cost = 1): Promise<readonly number[]> {
    const admitted = this.gateways.map(() => 0);
    const stepMs = 20;
    for (let atMs = 0; atMs < seconds * 1_000; atMs += stepMs) {
      const dueBy = (ms: number, rate = 0): number => Math.floor((ms * rate) / 1_000);
      for (const [nth, { admission }] of this.gateways.entries()) {
        const due = dueBy(atMs + stepMs, perSecond[nth]) - dueBy(atMs, perSecond[nth]);
        for (let asked = 0; asked < due; asked++) {
          const account = admission.of('tenant');
          if (admission.admit(account, { cost })) continue;
          account.leave();
          admitted[nth] = (admitted[nth] ?? 0) + 1;
        }
      }
      await this.clock.advance(stepMs);
      if ((atMs / stepMs) % 50 === 49)
        for (const { exchange } of this.gateways) await exchange.pass();
    }
    return admitted;
  }
}

const sum = (numbers: readonly number[]): number => numbers.reduce((one, two) => one + two, 0);

// Guard: `DemandExchange.pass`. Without it, each gateway would grant the full limit.
describe('a rate limit shared by several gateways', () => {
  test('converges to within 10% in a few seconds, for any distribution of load', async () => {
    const spreads = [
      [1_000, 1_000],
      [1_900, 100],
      [2_000, 0, 0],
      [700, 700, 700],
      [50, 3_000],
    ];
    for (const spread of spreads) {
      const world = new World(spread.length, { requestsPerSecond: 200 });
      await world.run(4, spread);
      const admitted = sum(await world.run(10, spread));
      expect([spread, admitted >= 1_800 && admitted <= 2_200]).toEqual([spread, true]);
    }
  });

  test('goes to the gateway with the demand, and follows it', async () => {
    const world = new World(2, { requestsPerSecond: 100 });
    await world.run(4, [1_000, 0]);
    expect(sum(await world.run(5, [1_000, 0]))).toBeGreaterThanOrEqual(450);
    await world.run(5, [0, 1_000]);
    const [first = 0, second = 0] = await world.run(5, [0, 1_000]);
    expect([first, second >= 450 && second <= 550]).toEqual([0, true]);
  });

  test('rejects nothing while total demand is below it', async () => {
    const world = new World(3, { requestsPerSecond: 300 });
    await world.run(3, [100, 80, 20]);
    expect(await world.run(5, [100, 80, 20])).toEqual([500, 400, 100]);
  });

  test('also applies to query cost', async () => {
    const world = new World(2, { costPerSecond: 1_000 });
    await world.run(4, [100, 300], 10);
    const cost = 10 * sum(await world.run(10, [100, 300], 10));
    expect(cost).toBeGreaterThan(9_000);
    expect(cost).toBeLessThan(11_000);
  });

  test('is redistributed within seconds after a gateway dies', async () => {
    const world = new World(2, { requestsPerSecond: 100 });
    await world.run(4, [500, 500]);
    world.gateways.pop();
    const [stays] = world.gateways;
    expect(stays!.admission.gateways).toBe(2);
    await world.run(8, [500]);
    expect(stays!.admission.gateways).toBe(1);
    expect(sum(await world.run(5, [500]))).toBeGreaterThanOrEqual(450);
  });

  test('holds when some or all gossip tables fail', async () => {
    const world = new World(2, { requestsPerSecond: 100 });
    await world.run(4, [500, 500]);
    for (const gossipTable of world.gossipTables.slice(1)) gossipTable.failure = new Error('down');
    expect(sum(await world.run(5, [500, 500]))).toBeLessThanOrEqual(550);
    world.gossipTables[0]!.failure = new Error('down');
    expect(sum(await world.run(5, [500, 500]))).toBeLessThanOrEqual(550);
  });

  test('follows a quota change', async () => {
    const world = new World(2, { requestsPerSecond: 100 });
    await world.run(3, [500, 500]);
    world.quota = { requestsPerSecond: 400 };
    await world.run(2, [500, 500]);
    const admitted = sum(await world.run(5, [500, 500]));
    expect(admitted >= 1_800 && admitted <= 2_200).toBe(true);
    world.quota = {};
    expect(sum(await world.run(2, [500, 500]))).toBe(2_000);
  });
});

describe('sockets across several gateways', () => {
  const fill = async ({ admission }: { admission: Admission }): Promise<number> => {
    let opened = 0;
    try {
      for (; opened < 1_000; opened++) await admission.open({ tenant: 'tenant' }, 'sockets');
    } catch (error) {
      expect(error).toMatchObject({ code: 'LIMIT_EXCEEDED', details: { quota: 'sockets' } });
    }
    return opened;
  };

  // Guard: `Admission.syncWithPeers`. Without it, a gateway would not see its peers' latest sockets.
  test('do not exceed the limit when gateways fill up in turn', async () => {
    for (const limit of [1, 2, 10, 50]) {
      const world = new World(3, { sockets: limit });
      for (const { exchange } of world.gateways) await exchange.pass();
      const opened: number[] = [];
      for (const gateway of world.gateways) opened.push(await fill(gateway));
      expect(opened).toEqual([limit, 0, 0]);
    }
  });

  test('do not exceed the limit in a race, and fall short by at most one per gateway', async () => {
    const world = new World(3, { sockets: 30 });
    for (const { exchange } of world.gateways) await exchange.pass();
    const opened = sum(await Promise.all(world.gateways.map(fill)));
    expect(opened).toBeGreaterThanOrEqual(27);
    expect(opened).toBeLessThanOrEqual(30);
  });
});

test('corrupt gossip rows do not raise a limit', async () => {
  await fc.assert(
    fc.asyncProperty(fc.string(), async (payload) => {
      const world = new World(1, { requestsPerSecond: 100 });
      const rows = ['', 'tenant'].map((key) => ({ key, payload }));
      for (const gossipTable of world.gossipTables)
        await gossipTable.exchange({ gateway: 'stranger', rows, keys: [], maxAgeMs: 0 });
      expect(sum(await world.run(3, [500]))).toBeLessThanOrEqual(400);
    }),
    { numRuns: 20 },
  );
});
