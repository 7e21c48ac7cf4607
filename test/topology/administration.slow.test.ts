import { expect, test } from '@jest/globals';
import { Bench, me, rejectionOf } from '../support/bench.ts';

const name = (nth) => `replica-${nth}`;
const nothing = { add: [], remove: [], replace: [], acceptLoss: false };

/** Sets up two gateways, three members and two spare replicas. */
async function world() {
  const initialMembers = [1, 2, 3].map(name);
  const bench = new Bench(5, undefined, undefined, {
    share: 1,
    initialMembers,
    gateway: 'host one',
  });
  bench.addGateway();
  for (const gateway of bench.gateways) await bench.run(gateway.topology.manager.initialize());
  await bench.keyspace('carts');
  await bench.clock.advance(5_000);
  const desks = bench.gateways.map(({ topology }) => topology.administration);
  const ask = (at, act, ...args) => bench.run(desks[at][act](...args));
  const refused = (at, act, ...args) => rejectionOf(ask(at, act, ...args));
  return { bench, ask, refused };
}

async function done({ bench, ask }) {
  for (let second = 0; second < 120; second += 1) {
    if (!(await ask(0, 'change'))) return bench.gateways[0].topology.manager.current;
    await bench.clock.advance(1_000);
  }
  throw new Error(`it waits: ${bench.gateways.map(({ topology }) => topology.mover.waitsFor)}`);
}

test('a plan from one gateway can be committed at another, and both report progress', async () => {
  const world1 = await world();
  const { bench, ask, refused } = world1;
  for (let nth = 0; nth < 40; nth += 1)
    await bench.run(bench.store.put(me, { keyspace: 'carts', key: `k${nth}`, value: '1' }, {}));
  const request = { ...nothing, add: [name(4), name(5)] };
  const plan = await ask(0, 'plan', request);
  expect(plan).toMatchObject({ epoch: 1, lost: [], notes: [] });
  expect(plan.keys).toBeGreaterThanOrEqual(120);
  expect(await ask(1, 'plan', request)).toMatchObject({ id: plan.id });
  const begun = await ask(1, 'commit', plan.id);
  expect(begun).toMatchObject({ plan: plan.id, stage: 'COPYING', joining: [name(4), name(5)] });
  // A retried commit is idempotent.
  expect(await ask(0, 'commit', plan.id)).toMatchObject({ plan: plan.id, epoch: begun.epoch });
  expect(await refused(0, 'plan', request)).toMatchObject({ code: 'CONTENDED' });
  let told;
  for (let second = 0; second < 60 && !told; second += 1) {
    await bench.clock.advance(1_000);
    told = (await ask(1, 'change'))?.progress ?? ((await ask(1, 'change')) ? undefined : 'over');
  }
  expect(told).toMatchObject({ gateway: 'host one', waitsFor: '' });
  expect((await done(world1)).members.map(({ id }) => id)).toEqual([1, 2, 3, 4, 5].map(name));
  expect(await refused(0, 'commit', plan.id)).toMatchObject({
    code: 'BAD_USER_INPUT',
    message: expect.stringContaining('have changed since'),
  });
}, 60_000);

test('a joining replica whose keys cannot be counted is rejected by name', async () => {
  const { bench, refused } = await world();
  // Guard: `#validate` catches a failed `countLeftoverKeys`. Otherwise the operator would get an internal error.
  bench.replica(name(4)).only('digests', 'down');
  expect(await refused(0, 'plan', { ...nothing, add: [name(4)] })).toMatchObject({
    code: 'QUORUM_UNAVAILABLE',
    message: expect.stringMatching(/^Replica "replica-4" is (SUSPECT|DOWN)/),
  });
});

test('a permanently lost replica is replaced by an empty database', async () => {
  const world1 = await world();
  const { bench, ask, refused } = world1;
  await bench.run(bench.store.put(me, { keyspace: 'carts', key: 'k', value: '7' }, {}));
  bench.replica(name(2)).all('down');
  const replace = [{ old: name(2), new: name(4) }];
  await bench.clock.advance(5_000);
  expect((await refused(0, 'plan', { ...nothing, replace })).message).toMatch(
    /^Replica "replica-2" is DOWN .*--accept-loss/,
  );
  const plan = await ask(0, 'plan', { ...nothing, replace, acceptLoss: true });
  expect(plan).toMatchObject({
    lost: [name(2)],
    notes: [expect.stringContaining('lost permanently')],
  });
  await ask(0, 'commit', plan.id);
  expect((await done(world1)).members).toEqual([
    { id: name(1) },
    { id: name(3) },
    { id: name(4), seat: name(2) },
  ]);
  const { entry } = await bench.run(
    bench.store.get(me, { keyspace: 'carts', key: 'k' }, { level: 'ALL' }),
  );
  expect(entry.live.map(({ value }) => value)).toEqual(['7']);
}, 60_000);

test('a commit abandons only the replicas that its plan listed', async () => {
  const { bench, ask, refused } = await world();
  const request = { ...nothing, replace: [{ old: name(2), new: name(4) }], acceptLoss: true };
  const harmless = await ask(0, 'plan', request);
  expect(harmless.lost).toEqual([]);
  bench.replica(name(2)).all('down');
  await bench.clock.advance(5_000);
  // A later plan for the same request must not extend what the first one approves.
  const lossy = await ask(0, 'plan', request);
  expect(await refused(1, 'commit', harmless.id)).toMatchObject({
    code: 'BAD_USER_INPUT',
    message: expect.stringMatching(/does not list "replica-2" as lost.*Create a new plan/),
  });
  expect(await ask(1, 'change')).toBeUndefined();
  expect(await ask(1, 'commit', lossy.id)).toMatchObject({ lost: [name(2)] });
});

test.each([1, 2, 3])('a plan counts all keyspaces while replica %d is lost', async (nth) => {
  const { bench, ask } = await world();
  await bench.keyspace('log', { partitioner: 'RANGE' });
  for (const keyspace of ['carts', 'log'])
    for (let key = 0; key < 20; key += 1)
      await bench.run(
        bench.store.put(me, { keyspace, key: `k${key}`, value: '1' }, { level: 'ALL' }),
      );
  const request = { ...nothing, replace: [{ old: name(nth), new: name(4) }], acceptLoss: true };
  bench.replica(name(nth)).all('down');
  await bench.clock.advance(5_000);
  // System records add a few more.
  expect((await ask(0, 'plan', request)).keysMoving).toBeGreaterThanOrEqual(40);
  const ranges = await bench.run(bench.gateway.topology.administration.ranges.list());
  expect(ranges).toMatchObject([{ keyspace: 'log', bytes: expect.any(Number) }]);
});

test('a plan warns about keyspaces that it could not count', async () => {
  const { bench, ask } = await world();
  // Other keyspaces can be counted from their other copies.
  const single = await bench.keyspace('single', { partitioner: 'RANGE', replicationFactor: 1 });
  bench.holders(single, 'k')[0].only('digests', 'down');
  const { notes } = await ask(0, 'plan', { ...nothing, add: [name(4)] });
  expect(notes).toEqual([expect.stringMatching(/^The estimates are too low/)]);
});

test('a plan survives a range split but not a membership change', async () => {
  const world1 = await world();
  const { bench, ask, refused } = world1;
  await bench.keyspace('log', { partitioner: 'RANGE' });
  const { id } = await ask(0, 'plan', { ...nothing, add: [name(4)] });
  const { id: other } = await ask(0, 'plan', { ...nothing, add: [name(5)] });
  const { ranges } = bench.gateway.topology.administration;
  await bench.run(ranges.split({ tenant: 'acme', keyspace: 'log' }, 'm'));
  expect(await ask(1, 'commit', id)).toMatchObject({ plan: id, joining: [name(4)] });
  await done(world1);
  expect((await refused(0, 'commit', other)).message).toContain('have changed since');
}, 60_000);

test('a change can be paused, resumed and canceled; without one, these calls do nothing', async () => {
  const world1 = await world();
  const { bench, ask } = world1;
  for (const act of ['pause', 'cancel', 'change']) expect(await ask(0, act, true)).toBeUndefined();
  const { id } = await ask(0, 'plan', { ...nothing, add: [name(4)] });
  await ask(0, 'commit', id);
  expect(await ask(1, 'pause', true)).toMatchObject({ isPaused: true });
  await bench.clock.advance(60_000);
  expect(await ask(0, 'change')).toMatchObject({ stage: 'COPYING', isPaused: true });
  expect(await ask(0, 'pause', false)).toMatchObject({ isPaused: false });
  expect(await ask(1, 'cancel')).toMatchObject({ isCancelled: true, stage: 'CLEARING' });
  expect((await done(world1)).members.map(({ id }) => id)).toEqual([1, 2, 3].map(name));
}, 60_000);
