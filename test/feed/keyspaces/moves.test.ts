import { expect, test } from '@jest/globals';
import { keyspaceDefaults } from '../../../src/data/metadata/keyspaces/keyspace.ts';
import { isKeyMoving, MoveHistory } from '../../../src/data/feed/keyspaces/moves.ts';
import { gapReasons } from '../../../src/data/feed/resume/replica-progress.ts';
import { createTopology } from '../../../src/replication/placement/membership.ts';
import { startChange } from '../../../src/data/topology/record.ts';
import { caller, follow, put, simulated } from '../simulated.ts';

const gap = `gap: ${gapReasons['moved']}`;
const fiveReplicas = { replicas: 5, initialMembers: 4 };

/** Starts a topology change and waits until every gateway knows that it is done. */
async function move(world, change) {
  const managers = world.gateways.map(({ assembled }) => assembled.topology.manager);
  const { epoch } = managers[0].current;
  await managers[0].change((found) =>
    startChange(found, { plan: 'plan', lost: [], ...change(found) }),
  );
  while (managers.some(({ current }) => current.epoch < epoch + 4)) await world.sleep(100);
}

const copies = (keyspace, count) => (found) => ({
  copies: { ...found.copies, [`t/${keyspace}`]: count },
});

test('only subscribers of the keyspace that moves get a gap, whether open or resumed', () =>
  simulated(async (world) => {
    const [here, there] = world.gateways;
    for (const name of ['moves', 'stays']) await world.createKeyspace('t', name, {});
    const subscribe = (gateway, keyspace, after) =>
      follow(gateway, { keyspace, consistency: 'QUORUM', after });
    const [moves, stays] = [await subscribe(here, 'moves'), await subscribe(here, 'stays')];
    const atOne = await follow(here, { keyspace: 'moves', consistency: 'ONE' });
    const cursors = [moves.cursor, stays.cursor];
    await Promise.all([move(world, copies('moves', 4)), put(there, 'stays', 'a', 1)]);
    const resumed = [
      await subscribe(there, 'moves', cursors[0]),
      await subscribe(there, 'stays', cursors[1]),
    ];
    await world.sleep(1000);
    expect([moves, stays, atOne, ...resumed].map(({ lines }) => lines)).toEqual([
      [gap, gap],
      ['a=1'],
      [],
      [gap],
      ['a=1'],
    ]);
  }, fiveReplicas));

test('when a replica joins, only subscribers of the keys that move to it get a gap', () =>
  simulated(async (world) => {
    const [here] = world.gateways;
    const keyspace = await world.createKeyspace('t', 'k', {});
    const keys = Array.from({ length: 20 }, (_, at) => `key ${at}`);
    const followed = await Promise.all(
      keys.map((key) => follow(here, { keyspace: 'k', key, consistency: 'QUORUM' })),
    );
    await move(world, ({ members }) => ({ to: [...members, { id: 'r4' }] }));
    await world.sleep(1000);
    const hasMoved = keys.map((key) => world.owners(keyspace, key).includes('r4'));
    expect(new Set(hasMoved).size).toBe(2);
    expect(followed.map(({ lines }) => lines.includes(gap))).toEqual(hasMoved);
  }, fiveReplicas));

test.each([
  ['QUORUM', 1],
  ['ALL', 2],
])('a subscriber at %s still gets changes after the replication factor falls to %i', (level, to) =>
  simulated(async (world) => {
    const [here] = world.gateways;
    await world.createKeyspace('t', 'k', {});
    const { lines } = await follow(here, { keyspace: 'k', consistency: level });
    await move(world, copies('k', to));
    await world.sleep(5000);
    await put(here, 'k', 'a', 1);
    await world.sleep(1000);
    expect(lines).toEqual([gap, gap, 'a=1']);
  }, fiveReplicas),
);

test('the subscriber of a dropped keyspace that no longer fits does not keep others from moving', () =>
  simulated(async (world) => {
    const [here] = world.gateways;
    await world.createKeyspace('t', 'wide', { replicationFactor: 4 });
    await world.createKeyspace('t', 'k', {});
    await follow(here, { keyspace: 'wide' });
    const { lines } = await follow(here, { keyspace: 'k', consistency: 'QUORUM' });
    await here.store.dropKeyspace(caller, 'wide');
    const { cluster } = here.assembled;
    const { topology } = cluster;
    cluster.adopt({ ...topology, epoch: topology.epoch + 4, members: topology.members.slice(1) });
    await world.sleep(10);
    expect(lines).toEqual([gap]);
  }, fiveReplicas));

const members = ['a', 'b', 'c', 'd', 'e'].map((id) => ({ id }));
const at = (epoch, more = {}) => createTopology({ epoch, members, ...more });
const keyspace = { ...keyspaceDefaults, tenant: 't', name: 'k', storageName: 'k' };
const whole = { keyspace, selector: { key: undefined, from: '', to: undefined } };

test('a range move affects only subscriptions that overlap the range', () => {
  const ranges = (point) => ({
    't/k': [
      { from: '', point: 0 },
      { from: 'm', point },
    ],
  });
  const moving = (epoch, stage) =>
    at(epoch, { ranges: ranges(0), move: { members, ranges: ranges(2 ** 31), stage } });
  const step = new MoveHistory(() => 1).record(moving(3, 'JOINT'), moving(4, 'NEW'));
  const affects = (from, to) =>
    step.affects({ keyspace: { ...keyspace, partitioner: 'RANGE' }, selector: { from, to } });
  const other = { ...whole, keyspace: { ...keyspace, storageName: 'other' } };
  expect([affects('a', 'c'), affects('a', 'n'), affects('x'), step.affects(other)]).toEqual([
    false,
    true,
    true,
    false,
  ]);
  // The ranges in the topology decide, whichever partitioner the keyspace was created with.
  expect(step.affects(whole)).toBe(true);
});

test('keys may have moved away and back while a gateway missed four epochs', () => {
  const history = new MoveHistory(() => 1);
  const affects = (epoch) => history.record(at(1), at(epoch))?.affects(whole);
  expect([affects(2), affects(4), affects(5)]).toEqual([undefined, false, true]);
});

test('a cursor that the history does not cover may have moved', () => {
  let epoch = 10;
  const history = new MoveHistory(() => epoch);
  epoch = 12;
  const hasMoved = (since) => history.mayHaveMovedSince(since, whole);
  expect([9, 10, 12, 13].map(hasMoved)).toEqual([true, false, false, true]);
  // Splits take no room in the history.
  for (; epoch < 100; epoch++) history.record(at(epoch), at(epoch + 1));
  expect([10, 90].map(hasMoved)).toEqual([false, false]);
  for (; epoch < 300; epoch += 2) history.record(at(epoch), at(epoch + 2));
  expect([10, 290].map(hasMoved)).toEqual([true, false]);
});

test.each(['JOINT', 'NEW'])('a key is moving in %s only if its replicas change', (stage) => {
  const members = ['a', 'b', 'c', 'd', 'e'].map((id) => ({ id }));
  const move = { members, stage, copies: { 't/moves': 5 } };
  const isMoving = (name, topology) => {
    const keyspace = { ...keyspaceDefaults, replicationFactor: 3, tenant: 't', storageName: name };
    return isKeyMoving(createTopology({ epoch: 3, members, ...topology }), keyspace, 'key');
  };
  expect(isMoving('moves', { move })).toBe(true);
  expect(isMoving('stays', { move })).toBe(false);
  expect(isMoving('moves', { copies: move.copies })).toBe(false);
});
