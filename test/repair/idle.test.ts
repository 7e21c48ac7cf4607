import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { repeatOnDuty, ScanDuty } from '../../src/replication/gossip/scan-duty.ts';
import { refIn } from '../../src/replication/repair/anti-entropy/repair-keyspace.ts';
import { Incarnations } from '../../src/replication/repair/identity/incarnations.ts';
import { GuardedReplica } from '../../src/replication/replica/guard/guarded-replica.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { seededRandom } from '../../src/base/runtime/random.ts';
import { CountedCluster } from '../support/counted-cluster.ts';
import { ManualClock } from '../support/manual-clock.ts';
import { MemoryReplica } from '../support/memory-replica/memory-replica.ts';

const acme = { tenant: 'acme' };
const named = (calls, ...methods) => calls.filter(({ method }) => methods.includes(method));
const onDuty = ({ gateways }) => gateways.filter(({ deps }) => deps.duty.isOnDuty);

async function withTenant(options) {
  const cluster = await new CountedCluster(options).settle();
  await cluster.addTenant('acme', 1);
  return cluster;
}

function put(cluster, { store }, key, args = {}, level = 'QUORUM') {
  return cluster.run(store.put(acme, { keyspace: 'm0', key, value: '{}', ...args }, { level }));
}

const holdersOf = ({ replicas }, key) =>
  replicas.filter((replica) => replica.snapshot().has(`acme\0m0\0${key}`));

/** Writes a key that expires, and returns whether a replica has retired it within `withinMs` of its expiry. */
async function isExpiryReported(cluster, gateway, withinMs) {
  const key = `brief at ${cluster.clock.monotonicMs()}`;
  await put(cluster, gateway, key, { ttlSeconds: 1 });
  const calls = await cluster.callsIn(1_000 + withinMs);
  return named(calls, 'retire').some(({ args }) => args[0].ref.key === key);
}

describe('an idle cluster', () => {
  test.each([3, 12, 48])('of %i replicas has few calls on each', async (replicas) => {
    const cluster = await withTenant({ replicas });
    await cluster.clock.advance(5_000);
    const calls = await cluster.callsIn(30_000);
    const busiest = Math.max(
      ...Map.groupBy(calls, (c) => c.replica)
        .values()
        .map((c) => c.length),
    );
    expect(busiest / 30 / cluster.gateways.length).toBeLessThan(3.4);
    const scans = named(calls, 'listDeadCells', 'listIntents', 'scan');
    expect(new Set(scans.map(({ gateway }) => gateway)).size).toBe(1);
    expect(named(calls, 'read', 'readMany')).toHaveLength(0);
  });

  test.each([
    [3, 'CONSISTENT_HASH'],
    [6, 'RANGE'],
  ])('of %i replicas makes no call for a small %s keyspace', async (replicas, partitioner) => {
    const options = { repair: { antiEntropyEveryMs: 8_000 }, indexes: { sweepEveryMs: 4_000 } };
    const cluster = await new CountedCluster({ replicas, ...options }).settle();
    for (const tenant of ['acme', 'bolt', 'core'])
      await cluster.addTenant(tenant, 5, { partitioner });
    await cluster.clock.advance(10_000);
    const calls = await cluster.callsIn(20_000);
    const isAboutTenant = ({ args }) => (args[0]?.tenant ?? '$system') !== '$system';
    expect(calls.filter(isAboutTenant)).toHaveLength(0);
    // One survey in each interval, whichever gateway takes it.
    expect(named(calls, 'summarizeKeyspaces').length / replicas).toBeGreaterThan(0);
    expect(named(calls, 'summarizeKeyspaces').length / replicas).toBeLessThanOrEqual(3);
  });
});

describe('a round of anti-entropy', () => {
  const options = { replicas: 6, gateways: 1, hints: { enabled: false } };
  const repair = { antiEntropyEveryMs: 0, retireEveryMs: 0, tombstoneGraceMs: 2_000 };
  async function roundOf(cluster) {
    await cluster.clock.advance(1_500);
    cluster.calls = [];
    await cluster.run(cluster.gateways[0].repair.loop.round());
    return cluster.calls.filter(({ args }) => args[0]?.tenant === 'acme');
  }

  test('repairs a small keyspace that differs, and asks only its holders', async () => {
    const cluster = await withTenant({ ...options, repair });
    const [gateway] = cluster.gateways;
    const holders = holdersOf(cluster, 'a').map(({ id }) => id);
    gateway.cut.add(holders[2]);
    await put(cluster, gateway, 'missed');
    expect(await roundOf(cluster)).toHaveLength(0);
    gateway.cut.clear();
    const calls = await roundOf(cluster);
    expect(holdersOf(cluster, 'missed')).toHaveLength(3);
    expect(new Set(calls.map(({ replica }) => replica))).toEqual(new Set(holders));
    expect(await roundOf(cluster)).toHaveLength(0);
  });

  test('purges the tombstones of a small keyspace once they are due', async () => {
    const cluster = await withTenant({ ...options, repair });
    await cluster.run(cluster.gateways[0].store.delete(acme, { keyspace: 'm0', key: 'a' }, {}));
    expect(await roundOf(cluster)).toHaveLength(0);
    expect(named(await roundOf(cluster), 'collect')).toHaveLength(3);
  });

  test('does not trust a survey that a holder failed to answer', async () => {
    const cluster = await withTenant({ ...options, repair });
    holdersOf(cluster, 'a')[0].summarizeKeyspaces = () => Promise.reject(new Error('too slow'));
    expect(named(await roundOf(cluster), 'bucketDigests').length).toBeGreaterThan(0);
  });

  /** Deletes a key of the first partition, whose old value is on a member that is not its primary. */
  async function withMisplacedValue(partitioner) {
    const cluster = await new CountedCluster({ ...options, repair }).settle();
    const [gateway] = cluster.gateways;
    await cluster.run(gateway.store.createKeyspace(acme, 'm0', { partitioner }));
    const keyspaces = await cluster.run(gateway.repair.keyspaces());
    const keyspace = keyspaces.find(({ tenant }) => tenant === 'acme');
    const keys = Array.from({ length: 200 }, (_, nth) => `k${nth}`);
    const key = keys.find((one) => keyspace.partitionOf(one) === 0);
    await put(cluster, gateway, key, {}, 'ALL');
    const holders = holdersOf(cluster, key);
    const fallback = cluster.replicas.find((replica) => !holders.includes(replica));
    const [ref, inTime] = [refIn(keyspace, key), { deadlineMs: Infinity }];
    const { cell } = await cluster.run(holders[0].read(ref, inTime));
    await cluster.run(fallback.swap(ref, { expected: 0n, next: cell }, inTime));
    await cluster.run(gateway.store.delete(acme, { keyspace: 'm0', key }, { level: 'ALL' }));
    await cluster.clock.advance(3_000);
    const valuesAfterRounds = async () => {
      for (let nth = 0; nth < 3; nth += 1) await roundOf(cluster);
      await cluster.clock.advance(5_000);
      const stored = await cluster.run(Promise.all(holders.map((one) => one.read(ref, inTime))));
      return stored.flatMap((one) => one.cell.siblings).filter(({ value }) => value !== null);
    };
    return { cluster, gateway, fallback, valuesAfterRounds };
  }

  test('keeps a tombstone until it has searched the holders of other partitions', async () => {
    const { valuesAfterRounds } = await withMisplacedValue('CONSISTENT_HASH');
    expect(await valuesAfterRounds()).toEqual([]);
  });

  test.each(['summarizeKeyspaces', 'bucketDigests'])(
    'keeps a tombstone for a member that is down until the call of %s',
    async (method) => {
      const { cluster, gateway, fallback, valuesAfterRounds } = await withMisplacedValue('RANGE');
      gateway.cut.add(fallback.id);
      await cluster.clock.advance(5_000);
      for (const replica of cluster.replicas) {
        const call = replica[method].bind(replica);
        replica[method] = async (request, callOptions) => {
          if ((request.tenant ?? 'acme') === 'acme' && gateway.cut.size > 0) {
            gateway.cut.clear();
            await cluster.clock.sleep(2_000);
          }
          return call(request, callOptions);
        };
      }
      expect(await valuesAfterRounds()).toEqual([]);
    },
  );

  test('keeps a tombstone if a member has more misplaced rows than a pass takes', async () => {
    const { fallback, valuesAfterRounds } = await withMisplacedValue('RANGE');
    const keyDigests = fallback.keyDigests.bind(fallback);
    fallback.keyDigests = async () => {
      fallback.keyDigests = keyDigests;
      return { keys: [], exhausted: false };
    };
    expect(await valuesAfterRounds()).toEqual([]);
  });

  test('is taken over within the interval if its gateway stops', async () => {
    const cluster = await withTenant({ repair: { antiEntropyEveryMs: 20_000 } });
    const [replica] = cluster.replicas;
    const summarize = replica.summarizeKeyspaces.bind(replica);
    let surveys = 0;
    replica.summarizeKeyspaces = (...args) => {
      if ((surveys += 1) === 1) void cluster.calls.at(-1).gateway.repair.loop.stop();
      return summarize(...args);
    };
    while (surveys === 0) await cluster.clock.advance(500);
    await cluster.clock.advance(15_000);
    expect(surveys).toBe(2);
  });
});

describe('the gateway on duty', () => {
  test('reports an expiry within a second, whenever it falls between two scans', async () => {
    const cluster = await withTenant();
    for (let nth = 0; nth < 9; nth += 1) {
      await cluster.clock.advance(4_100);
      expect(await isExpiryReported(cluster, cluster.gateways[nth % 3], 1_000)).toBe(true);
    }
  });

  test('is replaced within five seconds of its death', async () => {
    const cluster = await withTenant();
    const [dead] = onDuty(cluster);
    cluster.kill(dead);
    await cluster.clock.advance(5_000);
    const living = cluster.gateways.filter((gateway) => gateway !== dead);
    expect(await isExpiryReported(cluster, living[0], 1_000)).toBe(true);
    await cluster.settle();
    expect(onDuty({ gateways: living })).toHaveLength(1);
  });

  test('is replaced within two seconds of the start of its shutdown, however long that takes', async () => {
    const cluster = await withTenant();
    const [first] = onDuty(cluster);
    first.intents.idle = () => new Promise(() => undefined);
    void first.close();
    await cluster.clock.advance(2_000);
    const others = cluster.gateways.filter((gateway) => gateway !== first);
    expect(onDuty({ gateways: others })).toHaveLength(1);
  });

  test('leaves no gap if it drains for two seconds', async () => {
    const cluster = await withTenant();
    const [first] = onDuty(cluster);
    first.topology.handOverDuty();
    await cluster.clock.advance(2_000);
    expect(onDuty(cluster)).toHaveLength(2);
  });

  test('may never live until a rare sweep, so the others take a few turns', async () => {
    const clock = new ManualClock();
    const loop = { clock, log: silentLog, name: 'sweep', everyMs: 1_000 };
    const sweeps = [0, 0];
    for (const nth of [0, 1])
      repeatOnDuty({ ...loop, duty: { isOnDuty: nth === 0 } }, async () => void (sweeps[nth] += 1));
    await clock.advance(24_000);
    expect(sweeps).toEqual([24, 2]);
  });

  test.each([
    ['cannot reach a replica', (gateway) => gateway.cut.add('r2')],
    ['becomes idle', (gateway) => (gateway.isBusy = false)],
  ])('hands over without a gap when it %s', async (_, weaken) => {
    const cluster = await withTenant();
    await cluster.settle();
    const [first] = onDuty(cluster);
    weaken(first);
    const other = cluster.gateways.find((gateway) => gateway !== first);
    for (let nth = 0; nth < 8; nth += 1)
      expect(await isExpiryReported(cluster, other, 1_000)).toBe(true);
    expect(onDuty(cluster)).toHaveLength(1);
    expect(onDuty(cluster).includes(first)).toBe(false);
  });

  test('exists on each side of a partition', async () => {
    const cluster = await withTenant({ replicas: 8, gateways: 4 });
    const ids = cluster.replicas.map(({ id }) => id);
    const sides = [cluster.gateways.slice(0, 2), cluster.gateways.slice(2)];
    for (const gateway of sides[0]) gateway.cut = new Set(ids.slice(0, 5));
    for (const gateway of sides[1]) gateway.cut = new Set(ids.slice(5));
    await cluster.settle();
    expect(sides.map((gateways) => onDuty({ gateways }).length > 0)).toEqual([true, true]);
  });

  test('covers every other gateway, whatever each can reach', () => {
    const standing = fc.record({
      reaches: fc.subarray(['a', 'b', 'c']),
      level: fc.nat(1),
      isActive: fc.boolean(),
    });
    const check = (standings) => {
      const all = standings.map((one, nth) => ({ ...one, gatewayId: `g${nth}`, ageMs: 0 }));
      const working = all.filter((own) => {
        const duty = new ScanDuty(new ManualClock());
        duty.awaitPeers();
        duty.update(
          own,
          all.filter((peer) => peer !== own),
        );
        return duty.isOnDuty;
      });
      return all.every(({ reaches, level, isActive }) =>
        working.some(
          (one) =>
            one.level >= level &&
            one.isActive >= isActive &&
            reaches.every((id) => one.reaches.includes(id)),
        ),
      );
    };
    fc.assert(fc.property(fc.array(standing, { minLength: 1, maxLength: 5 }), check));
  });

  test('is not needed for the hints that another gateway has stored', async () => {
    const cluster = await withTenant();
    const [first] = onDuty(cluster);
    const other = cluster.gateways.find((gateway) => gateway !== first);
    cluster.kill(first);
    other.cut.add('r3');
    await put(cluster, other, 'missed');
    await cluster.clock.advance(100);
    other.cut.clear();
    await cluster.clock.advance(1_500);
    expect(holdersOf(cluster, 'missed')).toHaveLength(3);
  });

  test('delivers the hints of a dead gateway to a replica that it never saw down', async () => {
    const cluster = await withTenant();
    const other = cluster.gateways.find((gateway) => !gateway.deps.duty.isOnDuty);
    other.cut.add('r3');
    await put(cluster, other, 'missed');
    await cluster.clock.advance(0);
    cluster.kill(other);
    await cluster.clock.advance(3_500);
    expect(holdersOf(cluster, 'missed')).toHaveLength(3);
  });
});

test('a gateway adopts a topology record within one poll, whichever majority has it', async () => {
  const cluster = await new CountedCluster({ replicas: 12, gateways: 2 }).settle();
  const [writer, reader] = cluster.gateways;
  for (let version = 1; version <= 12; version += 1) {
    const missing = Array.from({ length: 5 }, (_, nth) => `r${((5 * version + nth) % 12) + 1}`);
    writer.cut = new Set(missing);
    await cluster.run(writer.topology.manager.changeLeaders((stored) => ({ ...stored, version })));
    await cluster.clock.advance(500);
    expect(reader.topology.manager.leaders.version).toBe(version);
    writer.cut.clear();
    await cluster.clock.advance(2_000);
  }
});

test('observations go to three replicas of each zone at once, and then to the others', async () => {
  const clock = new ManualClock();
  const stores = Array.from({ length: 24 }, (_, nth) => {
    const id = `r${nth}`;
    return new MemoryReplica({ id, incarnation: id, zone: `z${nth % 2}`, clock });
  });
  const replicas = stores.map(
    (one) => new GuardedReplica(one, { clock, metrics: createMetrics() }),
  );
  const deps = { clock, random: seededRandom(1), log: silentLog, replicas, epoch: () => 1 };
  const incarnations = new Incarnations(deps);
  for (const replica of replicas) incarnations.admit(replica, replica.identityStore.latest);
  const upToDate = async (zone) => {
    const inZone = stores.filter((one) => one.zone === zone);
    const held = await Promise.all(inZone.map((one) => one.identityStore.getObservations()));
    const isLatest = ({ xid }) => xid === stores[0].identityStore.watermark;
    return held.filter((all) => all.filter(isLatest).length === stores.length - 1).length;
  };
  for (let beat = 0; beat < 5; beat += 1) {
    for (const { identityStore } of stores) identityStore.recordCommit();
    await incarnations.heartbeat();
    expect([await upToDate('z0'), await upToDate('z1')]).toEqual([3, 3]);
  }
  for (let beat = 0; beat < 3; beat += 1) await incarnations.heartbeat();
  expect([await upToDate('z0'), await upToDate('z1')]).toEqual([12, 12]);
});
