import { expect, test } from '@jest/globals';
import { createModelSchema } from '../../src/api/graphql/models/model-schema.ts';
import { Mirrors } from '../../src/app/assembly/mirrors.ts';
import { restoreRecords } from '../../src/app/cli/backup/restore.ts';
import { targetFor } from '../../src/data/schemas/pushes/model-state.ts';
import { openSite, valuesIn } from '../cli/backup/replay/site.ts';
import { baseSchema, clientOf, compile, servicesOf } from '../graphql/models/support.ts';
import { me } from '../support/bench.ts';
import { RegionBench } from '../support/region-bench.ts';

const compiled = compile(`
  type Post @model @allow(to: [CREATE], when: "true")
    @allow(to: [READ, UPDATE, DELETE], when: "value.authorId == auth.sub") {
    id: ID! @generated
    authorId: ID @createdBy
    updatedAt: DateTime! @updatedAt
    title: String!
    likes: Int! @counter
  }`);
const schema = createModelSchema(baseSchema, compiled);
const {
  regions: _,
  replicationFactor: __,
  ...settings
} = targetFor(compiled.models[0], undefined, { defaultFactor: 3 }).settings;

/** A signed-in user of one gateway. Each call returns the post. */
function userOf(bench, assembled, level) {
  const { run } = clientOf(schema, servicesOf({ assembled }).services);
  const send = async (field, args, key) => {
    const text = `mutation { ${field}(${args}, idempotencyKey: "${key}", consistency: ${level}) { post { id likes } } }`;
    const { data, errors } = await bench.run(
      run(text, { as: { ...me, role: 'USER', claims: { sub: 'ada' } } }),
    );
    expect(errors).toBeUndefined();
    await bench.clock.advance(1_000);
    return data[field].post;
  };
  return {
    create: () => send('createPost', 'input: { title: "a" }', 'create'),
    like: (id, key) => send('updatePost', `id: "${id}", input: { likes: { increment: 1 } }`, key),
  };
}

/** Runs anti-entropy 20 minutes later, and returns the number of rows that still have records. */
async function trimLater(bench, { repair }) {
  const nowMs = bench.clock.nowMs.bind(bench.clock);
  bench.clock.nowMs = () => nowMs() + 20 * 60_000;
  for (const replica of bench.replicas)
    Object.assign(replica, { claimRepair: async () => 0, reportRepair: async () => true });
  await bench.run(repair.loop.round());
  const rows = bench.replicas.flatMap(({ inner }) => [...inner.snapshot()]);
  return rows.filter(([name, { cell }]) => name.includes('\0Post\0') && cell.outcomes).length;
}

test.each(['QUORUM', 'LINEARIZABLE'])(
  "a user's record survives trims and restores at %s",
  async (level) => {
    const site = openSite();
    const { bench } = site;
    await bench.keyspace('Post', settings);
    const ada = userOf(bench, bench.gateway, level);
    const { id } = await ada.create();
    await ada.like(id, 'first');
    const base = await bench.run(site.backUp());
    expect(await trimLater(bench, bench.gateway)).toBe(0);
    expect(await ada.create()).toEqual({ id, likes: 1 });
    expect(await ada.like(id, 'first')).toEqual({ id, likes: 2 });
    const replayed = await bench.run(site.backUpAt(base, (await bench.run(site.mark())).atMs));
    expect(valuesIn(replayed).Post[id].likes).toBe(2);
    for (const records of [base, replayed]) {
      await bench.run(restoreRecords(records, site, { selection: {}, onCells: () => 0 }));
      expect(await ada.like(id, 'first')).toEqual({ id, likes: 2 });
    }
    await trimLater(bench, bench.gateway);
    expect(await ada.like(id, 'second')).toEqual({ id, likes: 3 });
  },
);

test('nothing is trimmed while a region is cut off, so its attempt counts once', async () => {
  const bench = new RegionBench();
  await bench.keyspace('Post', settings);
  for (const assembled of bench.gateways.values())
    await bench.run(new Mirrors(assembled, { credentials: [], maxCutOffMs: 3_600_000 }).start());
  const gateway = bench.gateways.get('eu');
  const [eu, us] = ['eu', 'us'].map((region) =>
    userOf(bench, bench.gateways.get(region), 'LOCAL_QUORUM'),
  );
  const { id } = await eu.create();
  await us.like(id, 'before');
  bench.isolated.add('us');
  for (const user of [eu, us]) await user.like(id, 'twice');
  expect(await trimLater(bench, gateway)).toBe(6);
  await eu.like(id, 'during');
  bench.isolated.clear();
  for (let probes = 0; probes < 5; probes += 1)
    for (const replica of gateway.cluster.replicas) await bench.run(replica.probe(1_000));
  await trimLater(bench, gateway);
  expect(await eu.like(id, 'after')).toEqual({ id, likes: 4 });
});
