import { expect, jest, test } from '@jest/globals';
import { me, rejectionOf } from '../support/bench.ts';
import { openWorld, regionsOf } from './region-world.ts';

async function planWithoutAp() {
  const world = await openWorld({ eu: 3, ap: 1 });
  world.replica('ap-1').all('down');
  await world.clock.advance(2_000);
  return { world, plan: await world.plan({ remove: ['ap-1'], acceptLoss: true }) };
}

test('a keyspace that is created during the commit also leaves the abandoned region', async () => {
  const { world, plan } = await planWithoutAp();
  const { manager } = world.gateway.topology;
  const change = manager.change.bind(manager);
  jest.spyOn(manager, 'change').mockImplementationOnce(async (modify) => {
    await world.store.createKeyspace(me, 'carts', {});
    return change(modify);
  });
  await world.run(world.admin.commit(plan.id));
  expect((await world.keyspace()).regions).toEqual(regionsOf({ ap: 1, eu: 3 }));
  await world.putAll('eu', 'QUORUM');
  await world.finish();
  expect((await world.keyspace()).regions).toEqual(regionsOf({ eu: 3 }));
  expect(await world.valuesAt('eu', 'ALL')).toEqual(['1']);
});

test('a gateway that has missed the change cannot create a keyspace in that region', async () => {
  const { world, plan } = await planWithoutAp();
  const outdated = world.addGateway('eu');
  await world.run(outdated.topology.manager.initialize());
  for (const loop of outdated.topology.loops) loop.stop();
  await world.run(world.admin.commit(plan.id));
  await world.until(({ change }) => change?.stage === 'JOINT');
  const regions = regionsOf({ ap: 1, eu: 3 });
  const created = world.run(outdated.directory.create(me.tenant, 'carts', { regions }));
  expect((await rejectionOf(created)).message).toContain('unknown region "ap"');
});

test('JOINT without the lost region waits for the requested number of survivors', async () => {
  const world = await openWorld({ eu: 3, us: 3, ap: 3 });
  await world.create('carts', {});
  const remove = ['ap-1', 'ap-2', 'ap-3'];
  for (const id of remove) world.replica(id).all('down');
  await world.clock.advance(2_000);
  const { id } = await world.plan({ remove, acceptLoss: true });
  await world.run(world.admin.commit(id));
  await world.until(({ change }) => change?.stage === 'JOINT');
  await world.run(world.admin.pause(true));
  const at = { keyspace: 'carts', key: 'k' };
  const put = (options) => world.run(world.store.put(me, { ...at, value: '1' }, options));
  const get = (options) => world.run(world.store.get(me, at, options));
  const range = (options) =>
    world.run(world.store.range(me, { keyspace: 'carts', first: 10 }, options));
  for (const request of [put, get, range]) {
    expect((await request({ level: 'QUORUM' })).receipt.answered).toBeGreaterThanOrEqual(5);
    for (const options of [{ level: 'ALL' }, { replicas: 6 }])
      expect((await request(options)).receipt.answered).toBe(6);
    expect((await rejectionOf(request({ replicas: 7 }))).code).toBe('QUORUM_UNAVAILABLE');
  }
});
