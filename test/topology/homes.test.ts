import { describe, expect, test } from '@jest/globals';
import { keyspaceId } from '../../src/data/topology/range-edits.ts';
import { joinInto } from '../../src/replication/repair/join-into.ts';
import { connect, failure } from '../graphql/models/push/support.ts';
import { Bench } from '../support/bench.ts';

const ids = Array.from({ length: 60 }, (_, index) => `n${String(index).padStart(2, '0')}`);
const model = (name, args = '') => `type ${name} @model${args && `(${args})`} { id: ID! n: Int }`;
const hashed = 'partitioner: CONSISTENT_HASH';

async function cluster(replicas, options = {}) {
  const bench = new Bench(replicas, undefined, undefined, { share: 1, gateway: 'g', ...options });
  bench.addGateway();
  for (const gateway of bench.gateways) await bench.run(gateway.topology.manager.initialize());
  const { topology } = bench.gateway;
  const tenants = bench.gateways.map((gateway) => connect(gateway));
  const [here] = tenants;
  const keyspace = (name = 'Note') => bench.run(here.keyspace(name));
  return {
    ...{ bench, here, tenants, keyspace, topology },
    push: (sdl, more) => bench.run(here.push(sdl, more)),
    fill: (name = 'Note') => bench.run(Promise.all(ids.map((id) => here.put(name, id, { n: 0 })))),
    /** The replicas that store a record of the model. */
    holders: (name = 'Note') =>
      bench.replicas
        .filter(({ inner }) =>
          [...inner.snapshot()].some(([key, row]) => key.startsWith(`t\0${name}\0`) && row.digest),
        )
        .map(({ id }) => id),
    /** Calls `each` twice a second until no change is queued or in progress. */
    async settle(each = async () => undefined) {
      const isBusy = ({ topology: { manager } }) =>
        manager.current.change ?? manager.current.queued;
      for (let step = 0; bench.gateways.some(isBusy); step += 1) {
        if (step > 200) throw new Error(`still moving: ${topology.mover.waitsFor}`);
        await each(step);
        await bench.clock.advance(500);
      }
    },
  };
}

const replicasOf = ({ cluster: placed }, keyspace) =>
  placed
    .placeScan(keyspace)
    .targets.map(({ replica }) => replica.id)
    .sort();

/** Makes a gateway of the previous release appear connected, until the older ones are locked out. */
function connectOlderGateway(bench) {
  const lockouts = [];
  for (const { identityStore } of bench.gateway.cluster.members)
    Object.assign(identityStore, {
      connectedLevels: async () => [11],
      excludeLegacyGateways: async (level) => void lockouts.push(level),
    });
  return lockouts;
}

describe('a home', () => {
  test("holds all of a tenant's new models, and tenants spread over the cluster", async () => {
    const { bench, topology } = await cluster(12);
    const homes = [];
    for (let index = 0; index < 12; index += 1) {
      const tenant = connect(bench.gateway, `tenant-${index}`);
      await bench.run(tenant.push(`${model('Note')} ${model('Tag')}`));
      const [note, tag] = await bench.run(tenant.directory.list(`tenant-${index}`));
      expect(replicasOf(bench.gateway, note)).toHaveLength(3);
      expect(replicasOf(bench.gateway, tag)).toEqual(replicasOf(bench.gateway, note));
      homes.push(...replicasOf(bench.gateway, note));
    }
    expect(new Set(homes).size).toBeGreaterThanOrEqual(10);
    expect(topology.manager.current).toMatchObject({ epoch: 1 });
    expect(topology.manager.current.ranges).toBeUndefined();
  });

  test('lets each of its replicas come first for some keys', async () => {
    const { bench, push, keyspace } = await cluster(6);
    await push(model('Note'));
    const note = await keyspace();
    const firsts = ids.map((id) => bench.holders(note, id)[0].id);
    expect([...new Set(firsts)].sort()).toEqual(replicasOf(bench.gateway, note));
  });

  test.each([
    ['a round of anti-entropy', ({ loop }) => loop.round()],
    ['a repair', ({ antiEntropy }) => antiEntropy.run({ keyspace: 'Note' })],
  ])('is not the only place where %s looks for misplaced rows', async (_, repair) => {
    const { bench, here, push, keyspace, holders } = await cluster(6);
    await push(model('Note'));
    await bench.run(here.put('Note', 'a', { n: 1 }));
    await bench.quiet();
    const note = await keyspace();
    const stranger = bench.replicas.find(({ id }) => !holders().includes(id));
    const { ref, convergence } = bench.place(note, 'a');
    const cell = bench.held(bench.holders(note, 'a')[0], note, 'a');
    const options = { deadlineMs: Infinity };
    await bench.run(joinInto(stranger, { ref, cell, convergence }, options));
    await bench.run(repair(bench.gateway.repair));
    expect(await bench.run(stranger.hasHintFor(ref, options))).toBe(true);
  });

  test('is not given while an older gateway runs, which could not find it', async () => {
    const { bench, push, keyspace } = await cluster(6);
    const lockouts = connectOlderGateway(bench);
    const { changes } = await push(`${model('Note')} ${model('Log', 'partitioner: RANGE')}`);
    expect(changes.filter(({ description }) => description.startsWith('Hash Note'))).toHaveLength(
      1,
    );
    const plain = await bench.keyspace('plain', { partitioner: 'RANGE' });
    expect(await keyspace()).toMatchObject({ partitioner: 'CONSISTENT_HASH' });
    expect([(await keyspace('Log')).hasHome, plain.hasHome]).toEqual([undefined, undefined]);
    const sdl = `${model('Note', 'partitioner: RANGE')} ${model('Log')}`;
    expect(await failure(push(sdl))).toMatchObject({
      outcome: 'NONE',
      message: expect.stringContaining('Cannot change a partitioner: a gateway of an earlier'),
    });
    expect(lockouts).not.toContain(12);
  });
});

describe('a push that names another partitioner', () => {
  test('moves the records in both directions, while two gateways write and list them', async () => {
    const { bench, tenants, push, fill, holders, settle, keyspace, topology } = await cluster(8);
    await push(model('Note'));
    await fill();
    const home = holders();
    await bench.run(topology.administration.ranges.split({ tenant: 't', keyspace: 'Note' }, 'n3'));
    const values = Object.fromEntries(ids.map((id) => [id, 0]));
    const stages = new Set();
    let writes = 0;
    const work = async (step) => {
      stages.add(topology.manager.current.change?.stage);
      const id = ids[(7 * ++writes) % ids.length];
      values[id] = writes;
      await bench.run(tenants[step % 2].put('Note', id, { n: writes }));
      const { edges } = await bench.run(
        tenants[1 - (step % 2)].store.range({ tenant: 't' }, { keyspace: 'Note', first: 100 }, {}),
      );
      const listed = edges.map(({ entry }) => [entry.key, JSON.parse(entry.live[0].value).n]);
      expect(Object.fromEntries(listed)).toEqual(values);
    };

    const { changes } = await push(model('Note', hashed));
    expect(changes.map(({ description }) => description)).toEqual([
      'Change the partitioner of Note from RANGE to CONSISTENT_HASH. Its records move in the background.',
    ]);
    const { administration } = topology;
    expect(administration.targetPartitioner(await keyspace())).toBe('CONSISTENT_HASH');
    await settle(work);
    expect([...stages]).toEqual(expect.arrayContaining(['FILL', 'JOINT', 'NEW']));
    expect(administration.partitionerOf(await keyspace())).toBe('CONSISTENT_HASH');
    expect(holders().length).toBeGreaterThan(6);

    // A schema that names none changes nothing.
    await push(model('Note'));
    expect(administration.targetPartitioner(await keyspace())).toBeUndefined();

    await push(model('Note', 'partitioner: RANGE'));
    await settle(work);
    await work(0);
    expect(holders()).toEqual(home);
  });

  test('waits for the change in progress, and the last push wins', async () => {
    const initialMembers = ['replica-1', 'replica-2', 'replica-3', 'replica-4'];
    const { bench, push, fill, holders, settle, topology } = await cluster(5, { initialMembers });
    await push(`${model('Note', hashed)} ${model('Tag', hashed)}`);
    await fill();
    await fill('Tag');
    const request = { add: ['replica-5'], remove: [], replace: [], acceptLoss: false };
    const { administration } = topology;
    await bench.run(administration.commit((await bench.run(administration.plan(request))).id));
    await bench.run(administration.pause(true));
    await push(`${model('Note', 'partitioner: RANGE')} ${model('Tag', 'partitioner: RANGE')}`);
    await push(`${model('Note', 'partitioner: RANGE')} ${model('Tag', hashed)}`);
    expect((await bench.run(administration.pause(false))).notes).toEqual([
      'A change of partitioner is queued for 2 models',
    ]);
    await settle();
    expect([holders().length, holders('Tag').length]).toEqual([3, 5]);
  });

  test('is reported while it is queued, and can be dropped', async () => {
    const { bench, push, topology } = await cluster(6);
    const { administration } = topology;
    await push(model('Note'));
    bench.replica('replica-6').all('down');
    await bench.clock.advance(5_000);
    await push(model('Note', hashed));
    await bench.clock.advance(2_000);
    expect(await bench.run(administration.change())).toMatchObject({
      isQueued: true,
      waitsFor: expect.stringContaining('replica-6'),
    });
    await expect(bench.run(administration.pause(true))).rejects.toThrow('is queued');
    expect(await bench.run(administration.cancel())).toMatchObject({ isCancelled: true });
    expect(await bench.run(administration.change())).toBeUndefined();
    expect((await push(model('Note', hashed), { dryRun: true })).changes).toHaveLength(1);
  });

  test('can be canceled, and the next push asks for it again', async () => {
    const { bench, push, fill, holders, settle, topology } = await cluster(6);
    await push(model('Note'));
    await fill();
    const home = holders();
    await push(model('Note', hashed));
    await settle(async () => {
      if (topology.manager.current.change?.stage === 'JOINT')
        await bench.run(topology.administration.cancel());
    });
    expect(holders()).toEqual(home);
    expect((await push(model('Note', hashed), { dryRun: true })).changes).toHaveLength(1);
  });

  test.each(['FILL', 'JOINT', 'NEW'])(
    'does not block the replacement of a replica that is lost in %s',
    async (stage) => {
      const initialMembers = [1, 2, 3, 4, 5].map((number) => `replica-${number}`);
      const world = await cluster(6, { initialMembers });
      const { bench, here, push, fill, holders, settle, keyspace, topology } = world;
      const { administration, manager } = topology;
      await push(model('Note'));
      await fill();
      await bench.quiet();
      const [lost] = holders();
      await push(model('Note', hashed));
      while (manager.current.change?.stage !== stage) await bench.clock.advance(100);
      bench.replica(lost).all('down');
      await bench.clock.advance(5_000);
      await bench.run(Promise.all(ids.map((id) => here.put('Note', id, { n: 1 }))));
      const blocker = async () => (await bench.run(administration.change()))?.waitsFor;
      await bench.clock.advance(5_000);
      expect(await blocker()).toMatch(new RegExp(`${lost} .*--accept-loss$`));
      const replace = [{ old: lost, new: 'replica-6' }];
      const plan = await bench.run(
        administration.plan({ add: [], remove: [], replace, acceptLoss: true }),
      );
      await bench.run(administration.commit(plan.id));
      await settle(async () => expect(await blocker()).toBeUndefined());
      expect(manager.current.members.map(({ id }) => id)).not.toContain(lost);
      expect(administration.partitionerOf(await keyspace())).toBe('CONSISTENT_HASH');
      const { edges } = await bench.run(
        here.store.range({ tenant: 't' }, { keyspace: 'Note', first: 100 }, {}),
      );
      expect(edges.map(({ entry }) => JSON.parse(entry.live[0].value).n)).toEqual(ids.map(() => 1));
    },
  );

  test('leaves nothing in the topology record for models that are gone', async () => {
    const { bench, here, push, settle, topology } = await cluster(3);
    for (let round = 0; round < 3; round += 1) {
      await push(model('Note'), { force: true });
      await push(model('Note', hashed));
      await settle();
      await push(model('Tag'), { force: true });
      await bench.run(here.directory.drop('t', 'Note'));
    }
    expect(Object.keys(topology.manager.current.ranges)).toEqual(['t/Note@3']);
  });

  test('leaves the balancer a turn, however often a tenant pushes', async () => {
    const ranges = { automatic: true, splitMegabytes: 1_024, splitRequestsPerSecond: 2_000 };
    const { bench, push, settle, topology } = await cluster(4, { ranges });
    await push(model('Note'));
    const steps = [];
    for (let round = 0; round < 6; round += 1) {
      await push(model('Note', round % 2 ? 'partitioner: RANGE' : hashed));
      let waits = 0;
      for (; !topology.manager.current.change; waits += 1) await bench.clock.advance(1_000);
      steps.push(waits);
      await settle();
    }
    expect(steps.map((waits) => waits > 70)).toEqual([false, false, false, false, false, true]);
  });

  test('divides a large model into ranges, so that it does not fill its home', async () => {
    const ranges = { automatic: false, splitMegabytes: 0.004, splitRequestsPerSecond: 2_000 };
    const { push, fill, holders, settle, keyspace, topology } = await cluster(8, { ranges });
    await push(model('Note', hashed));
    await fill();
    await push(model('Note', 'partitioner: RANGE'));
    await settle();
    expect(topology.manager.current.ranges[keyspaceId(await keyspace())].length).toBeGreaterThan(2);
    expect(holders().length).toBeGreaterThan(3);
  });

  test('moves nothing if every replica holds every key', async () => {
    const { push, settle, topology } = await cluster(3);
    await push(model('Note'));
    await push(model('Note', hashed));
    await settle();
    expect(topology.manager.current).toMatchObject({ epoch: 2, ranges: { 't/Note': [] } });
  });

  test('is refused for MODULO_HASH, with its position', async () => {
    const { push } = await cluster(3);
    await push(model('Note'));
    const { message } = await failure(push(`\n${model('Note', 'partitioner: MODULO_HASH')}`));
    expect(message).toContain('cannot change from RANGE to MODULO_HASH, because only RANGE and');
    expect(message).toContain('Line 2, column 6');
  });
});

test('a failed list counts only the replicas of the keys that lack a quorum', async () => {
  const { bench, here, push, fill } = await cluster(12);
  await push(model('Note', hashed));
  await fill();
  for (const id of ['replica-1', 'replica-2']) bench.replica(id).all('down');
  const listing = here.store.range({ tenant: 't' }, { keyspace: 'Note', first: 100 }, {});
  await expect(bench.run(listing)).rejects.toMatchObject({
    code: 'QUORUM_UNAVAILABLE',
    details: { required: 2, alive: 1 },
  });
});

test('the canceled removal of a lost replica says what it needs', async () => {
  const { bench, topology } = await cluster(4);
  const { administration } = topology;
  bench.replica('replica-4').all('down');
  await bench.clock.advance(5_000);
  const request = { add: [], remove: ['replica-4'], replace: [], acceptLoss: true };
  const plan = await bench.run(administration.plan(request));
  expect((await bench.run(administration.commit(plan.id))).notes).toEqual([]);
  expect((await bench.run(administration.cancel())).notes).toEqual([
    expect.stringMatching(/replica-4.*empty database/),
  ]);
});
