import { describe, expect, test } from '@jest/globals';
import { satisfiesGroups } from '../../src/replication/coordinator/region-quorum.ts';
import { targetFor } from '../../src/data/schemas/pushes/model-state.ts';
import { recoveryAdvice } from '../../src/data/topology/no-majority.ts';
import { compile } from '../graphql/models/support.ts';
import { me, rejectionOf } from '../support/bench.ts';
import { keys, openWorld, regionsOf } from './region-world.ts';

describe('createKeyspace in a cluster with regions', () => {
  test('defaults to copies in every region, and explains invalid regions', async () => {
    const world = await openWorld({ us: 2, eu: 4 });
    const create = (name, settings) => world.run(world.store.createKeyspace(me, name, settings));
    expect(await create('a', {})).toMatchObject({
      regions: regionsOf({ eu: 3, us: 2 }),
      replicationFactor: 5,
    });
    expect(await create('b', { replicationFactor: 2 })).not.toHaveProperty('regions');
    const sorted = await create('c', { regions: regionsOf({ us: 1, eu: 2 }) });
    expect(sorted.regions).toEqual(regionsOf({ eu: 2, us: 1 }));
    const eu = regionsOf({ eu: 1 });
    for (const [settings, message] of [
      [{ regions: regionsOf({ ap: 1 }) }, `region "ap". The cluster's regions are "eu", "us"`],
      [{ regions: regionsOf({ us: 3 }) }, 'has 2 replicas, too few for 3 copies'],
      [{ regions: regionsOf({ us: 0 }) }, 'omit the region'],
      [{ regions: [...eu, ...eu] }, 'listed twice'],
      [{ regions: eu, replicationFactor: 3 }, 'add up to 1'],
      [{ leaderRegion: 'eu' }, 'requires replication: LEADER'],
      [{ regions: eu, replication: 'LEADER', leaderRegion: 'us' }, 'holds no copies'],
    ])
      expect((await rejectionOf(create('d', settings))).message).toContain(message);
  });
});

describe('changing the copies per region', () => {
  test('keeps writes that only a departing region holds, through every kind of change', async () => {
    const world = await openWorld({ eu: 3, us: 3 });
    await world.create('carts', {});
    // Without anti-entropy or hints, only the move can bring these writes to eu.
    await world.without(['eu-1', 'eu-2', 'eu-3', 'us-1'], () => world.putAll('us', 'LOCAL_QUORUM'));
    expect(world.holders('carts')).toEqual(['us-2 us-3']);
    for (const [copies, holders] of [
      [{ eu: 3 }, /^eu-1 eu-2 eu-3$/],
      [{ us: 3 }, /^us-1 us-2 us-3$/],
      [{ eu: 2, us: 1 }, /^eu-. eu-. us-.$/],
      [2, /^\S+ \S+$/],
      [{ eu: 1, us: 3 }, /^eu-. us-1 us-2 us-3$/],
    ]) {
      const isPlain = typeof copies === 'number';
      const regions = isPlain ? [] : regionsOf(copies);
      await world.setCopies({ regions, ...(isPlain && { replicationFactor: copies }) });
      expect(world.admin.targetRegions(await world.keyspace())).toEqual(regions);
      await world.finish();
      const keyspace = await world.keyspace();
      expect(keyspace.regions ?? []).toEqual(regions);
      expect(world.admin.targetRegions(keyspace)).toBeUndefined();
      for (const found of world.holders('carts')) expect(found).toMatch(holders);
      expect(await world.valuesAt('eu', 'QUORUM')).toEqual(['1']);
    }
  }, 60_000);

  test('lets each region edit the records that consensus wrote before there were regions', async () => {
    const world = await openWorld({ eu: 3, us: 3 });
    const [model] = compile('type Cart @model { id: ID! @generated size: Int! }').models;
    const { regions: _, ...settings } = targetFor(model, undefined, { defaultFactor: 3 }).settings;
    await world.create('carts', { ...settings, replicationFactor: 3 });
    const forEachKey = (request) =>
      world.run(Promise.all(keys.map((key) => request({ keyspace: 'carts', key }))));
    await forEachKey((at) => world.store.put(me, { ...at, value: '{"size":1}' }, {}));
    await world.clock.advance(2_000);
    await world.setCopies({ regions: regionsOf({ eu: 3, us: 3 }) });
    await world.finish();
    const changes = [{ kind: 'set', path: '/size', value: '2' }];
    await world.without(['eu-1', 'eu-2', 'eu-3'], () =>
      forEachKey((at) =>
        world.gateways[1].store.update(me, { ...at, changes }, { level: 'LOCAL_QUORUM' }),
      ),
    );
    expect(await world.valuesAt('us', 'LOCAL_QUORUM')).toEqual(['{"size":2}']);
  });

  test('brings QUORUM writes to a majority of each region, even if no replica changes', async () => {
    const world = await openWorld({ eu: 3, us: 3 });
    await world.create('carts', { replicationFactor: 6 });
    await world.without(['eu-1', 'eu-2'], () => world.putAll('eu', 'LOCAL_QUORUM'));
    expect(world.holders('carts')).toEqual(['eu-3 us-1 us-2 us-3']);
    await world.setCopies({ regions: regionsOf({ eu: 3, us: 3 }) });
    await world.finish();
    const { regions } = world.gateway.cluster.placeKey(await world.keyspace(), keys[0]);
    for (const holders of world.holders('carts'))
      expect(satisfiesGroups(regions.each, (id) => holders.includes(id))).toBe(true);
  });

  test('a canceled change restores the settings, and a factor alone is refused', async () => {
    const world = await openWorld({ eu: 3, us: 3 });
    const { regions } = await world.create('carts', {});
    await world.putAll('us', 'LOCAL_QUORUM');
    const refused = await rejectionOf(world.setCopies({ replicationFactor: 3 }));
    expect(refused.message).toContain('"regions: []"');
    await world.setCopies({ regions: regionsOf({ eu: 3 }) });
    await world.until(({ change }) => change?.stage === 'JOINT');
    await world.run(world.admin.cancel());
    await world.finish();
    expect(await world.keyspace()).toMatchObject({ regions, replicationFactor: 6 });
    expect(await world.valuesAt('us', 'LOCAL_QUORUM')).toEqual(['1']);
  });
});

describe('changing the replicas of a region', () => {
  test('adds a region, and refuses plans that break one', async () => {
    const initialMembers = ['eu-1', 'eu-2', 'eu-3'];
    const world = await openWorld({ eu: 3, us: 2 }, { initialMembers });
    await world.create('carts', {});
    await world.putAll('eu', 'QUORUM');
    const refusal = async (request) => (await rejectionOf(world.plan(request))).message;
    expect(await refusal({ replace: [{ old: 'eu-1', new: 'us-1' }] })).toContain('cannot replace');
    expect(await refusal({ remove: ['eu-1'], add: ['us-1'] })).toContain(
      'Region "eu" would have 2 replicas, but keyspace "acme/carts" has 3 copies there',
    );
    const plan = await world.plan({ add: ['us-1', 'us-2'] });
    expect(plan.replicas.map(({ region }) => region)).toEqual(['eu', 'eu', 'eu', 'us', 'us']);
    await world.commit(plan);
    expect(world.holders('carts')).toEqual(['eu-1 eu-2 eu-3']);
    await world.setCopies({ regions: regionsOf({ eu: 3, us: 2 }) });
    await world.finish();
    expect(await world.valuesAt('us', 'LOCAL_QUORUM')).toEqual(['1']);
  });

  test.each([
    [
      { eu: 3, us: 3, ap: 3 },
      { eu: 3, us: 3 },
    ],
    [{ eu: 3, ap: 2 }, { eu: 3 }],
  ])(
    'removes the dead region ap of %j, serving QUORUM meanwhile',
    async (sizes, remaining) => {
      const world = await openWorld(sizes);
      await world.create('carts', {});
      await world.putAll('eu', 'QUORUM');
      const remove = world.replicas.flatMap(({ id, region }) => (region === 'ap' ? id : []));
      for (const id of remove) world.replica(id).all('down');
      await world.clock.advance(2_000);
      expect((await rejectionOf(world.plan({ remove }))).message).toContain('--accept-loss');
      const plan = await world.plan({ remove, acceptLoss: true });
      expect(plan.notes.join()).toContain('Region "ap" will be removed from every keyspace');
      await world.run(world.admin.commit(plan.id));
      for (const stage of ['FILL', 'JOINT', 'NEW']) {
        await world.until(({ change }) => change?.stage === stage);
        expect(await world.valuesAt('eu', 'QUORUM')).toEqual(['1']);
      }
      await world.finish();
      expect((await world.keyspace()).regions).toEqual(regionsOf(remaining));
      expect(await world.valuesAt('eu', 'EACH_QUORUM')).toEqual(['1']);
    },
    60_000,
  );

  test('an existing cluster gains regions without moving keys, and reports contradictions', async () => {
    const world = await openWorld({ eu: 3, us: 3 }, { regionOf: () => undefined });
    await world.create('carts', {});
    await world.putAll('eu', 'ALL');
    const before = world.holders('carts');
    const labeled = world.addGateway('eu');
    await world.until(({ members }) => members.every(({ region }) => region));
    await world.finish();
    expect(world.holders('carts')).toEqual(before);
    expect(await world.valuesAt('eu', 'QUORUM')).toEqual(['1']);
    expect((await world.create('new', {})).regions).toEqual(regionsOf({ eu: 3, us: 3 }));
    const wrong = world.addGateway('eu', ({ id, region }) => (id === 'us-1' ? 'eu' : region));
    await world.clock.advance(2_000);
    const errors = ({ lines }) => lines.filter(({ level }) => level >= 50);
    expect(errors(labeled)).toEqual([]);
    expect(errors(wrong)).toMatchObject([
      { replicas: 'us-1 is in "us", but the configuration says "eu"' },
    ]);
  });

  test('moveRange keeps the copies of each region', async () => {
    const world = await openWorld({ eu: 3, us: 3 });
    await world.create('carts', { partitioner: 'RANGE', regions: regionsOf({ eu: 2, us: 1 }) });
    await world.putAll('eu', 'ALL');
    const move = (to) => world.run(world.admin.ranges.move({ ...me, keyspace: 'carts' }, '', to));
    expect((await rejectionOf(move(['us-1', 'us-2']))).message).toContain('has 1 copy there');
    const target = world.holders('carts')[0].includes('us-1') ? 'us-2' : 'us-1';
    await move(['eu-1', 'eu-3', target]);
    await world.finish();
    expect(world.holders('carts')).toEqual([`eu-1 eu-3 ${target}`]);
  });
});

test('leaders stay in leaderRegion, fail over when it is down, and return', async () => {
  const world = await openWorld({ eu: 3, us: 2 });
  await world.create('carts', { replication: 'LEADER', leaderRegion: 'us' });
  const leaders = async () => {
    const results = await world.putAll('eu', 'LINEARIZABLE');
    return [...new Set(results.map(({ receipt }) => receipt.leader.slice(0, 2)))].sort();
  };
  expect(await leaders()).toEqual(['us']);
  await world.without(['us-1', 'us-2'], async () => {
    await world.until(({ leaders: record }) => record?.away.length === 2);
    expect(await leaders()).toEqual(['eu']);
  });
  await world.until(({ leaders: record }) => record.away.length === 0);
  expect(await leaders()).toEqual(['us']);
  const { lead } = world.gateway.cluster.placeKey(await world.keyspace(), keys[0]);
  expect(lead.nearestFirst.map(({ replica }) => replica.region).join()).toBe('eu,eu,eu,us,us');
  await world.run(world.store.updateKeyspace(me, 'carts', { leaderRegion: '' }));
  const unpreferred = world.gateway.cluster.leadersOf(await world.keyspace());
  expect(new Set(unpreferred.map((id) => id.slice(0, 2))).size).toBe(2);
});

test('older gateways are locked out before anything regional is stored', async () => {
  const world = await openWorld({ eu: 3 }, { regionOf: () => undefined });
  let connected = [5];
  const marks = [];
  for (const { identityStore } of world.replicas) {
    identityStore.connectedLevels = async () => connected;
    identityStore.excludeLegacyGateways = async (level) => {
      marks.push(level);
      const value = { ...identityStore.latest, minGatewayLevel: level };
      Object.defineProperty(identityStore, 'latest', { value, configurable: true });
    };
  }
  await world.create('carts', {});
  const level = { defaultReadLevel: 'LOCAL_QUORUM' };
  const update = () => world.run(world.store.updateKeyspace(me, 'carts', level));
  for (const request of [() => world.create('other', level), update])
    expect((await rejectionOf(request())).message).toContain('a gateway of an earlier version');
  world.addGateway('eu');
  await world.clock.advance(3_000);
  expect([world.gateway.cluster.topology.epoch, marks]).toEqual([1, []]);
  connected = [6];
  await world.until(({ change }) => change);
  expect(new Set(marks)).toEqual(new Set([6]));
});

test('without a majority, the advice names the lost region', () => {
  const members = (us) => [
    { id: 'eu-1', region: 'eu', state: 'UP' },
    { id: 'eu-2', region: 'eu', state: 'DOWN' },
    { id: 'us-1', region: 'us', state: us },
  ];
  expect(recoveryAdvice(members('DOWN'))).toContain('All of region "us" is unavailable');
  expect(recoveryAdvice(members('UP'))).not.toContain('region');
});
