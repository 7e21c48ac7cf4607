import { describe, expect, test } from '@jest/globals';
import { me, rejectionOf } from '../../support/bench.ts';
import { openWorld } from '../../topology/region-world.ts';

const refusal = /^Cannot .* an earlier version .* stop all older gateways/;

/** Opens a cluster with the keyspace `carts`, and a connected gateway of this level. */
async function openBeside(level) {
  const world = await openWorld({ eu: 4 }, { regionOf: () => undefined, initialMembers: members });
  await world.create('carts', { partitioner: 'RANGE', replicationFactor: 1 });
  const state = { connected: [level], marks: new Set() };
  for (const { identityStore } of world.replicas) {
    identityStore.connectedLevels = async () => state.connected;
    identityStore.excludeLegacyGateways = async (mark) => void state.marks.add(mark);
  }
  const update = (name, changes) => world.run(world.store.updateKeyspace(me, name, changes));
  return { world, state, update };
}

const members = ['eu-1', 'eu-2', 'eu-3'];
const carts = { tenant: me.tenant, keyspace: 'carts' };

describe('keyspace settings', () => {
  test.each([
    [{ strictContext: true }, 2],
    [{ resolve: 'LARGEST' }, 1],
  ])('%j needs gateways of level %i', async (settings, level) => {
    const { world, state, update } = await openBeside(level - 1);
    await expect(world.create('other', settings)).rejects.toThrow(refusal);
    await expect(update('carts', settings)).rejects.toThrow(refusal);
    expect(await world.keyspace()).not.toMatchObject(settings);
    state.connected = [level];
    expect(await update('carts', settings)).toMatchObject(settings);
    expect([...state.marks]).toEqual([level]);
  });

  test('their defaults need no newer gateway', async () => {
    const { state, update } = await openBeside(0);
    await update('carts', { strictContext: false, resolve: 'NONE', rules: [] });
    expect(state.marks.size).toBe(0);
  });

  test('a request that is refused or invalid locks nobody out', async () => {
    const { world, state, update } = await openBeside(1);
    const both = { conflicts: 'MERGE', rules: [{ keys: 'a', allow: ['READ'] }] };
    await expect(world.create('other', both)).rejects.toThrow(refusal);
    state.connected = [];
    await expect(world.create('carts', { conflicts: 'MERGE' })).rejects.toThrow('already exists');
    await expect(update('missing', { replication: 'LEADER' })).rejects.toThrow('does not exist');
    await expect(update('carts', { strictContext: true, maxSiblings: 0 })).rejects.toThrow(
      'maxSiblings',
    );
    const outdated = { strictContext: true, expectedVersion: '1.99' };
    await expect(update('carts', outdated)).rejects.toThrow('has changed');
    expect(state.marks.size).toBe(0);
  });
});

describe('topology changes', () => {
  test.each([
    ['a new factor', (world) => world.setCopies({ replicationFactor: 2 })],
    ['a split', (world) => world.run(world.admin.ranges.split(carts, 'm'))],
    ['a new member', async (world) => world.commit(await world.plan({ add: ['eu-4'] }))],
  ])('%s does not start beside a gateway without topologies', async (_name, change) => {
    const { world, state } = await openBeside(0);
    expect((await rejectionOf(change(world))).message).toMatch(refusal);
    expect([world.gateway.topology.manager.current.epoch, state.marks.size]).toEqual([1, 0]);
    state.connected = [1];
    await change(world);
    expect(world.gateway.topology.manager.current.epoch).toBeGreaterThan(1);
    expect([...state.marks]).toEqual([1]);
  });

  test('an invalid one locks nobody out', async () => {
    const { world, state } = await openBeside(1);
    await expect(world.run(world.admin.ranges.merge(carts, 'm'))).rejects.toThrow();
    expect(state.marks.size).toBe(0);
  });
});
