import { describe, expect, test } from '@jest/globals';
import { Mirrors } from '../../../src/assembly/mirrors.ts';
import { nextBallot } from '../../../src/causality/ballot.ts';
import { ballotOf, ordinaryPart, registerOf } from '../../../src/causality/cell.ts';
import { PI } from '../../../src/causality/dot.ts';
import { joinInto } from '../../../src/repair/join-into.ts';
import { targetFor } from '../../../src/service/schemas/model-state.ts';
import { compile } from '../../graphql/models/support.ts';
import { me } from '../../support/bench.ts';
import { RegionBench } from '../../support/region-bench.ts';

const [model] = compile(`type Post @model {
  id: ID! @generated
  owner: String! @immutable
  createdAt: DateTime! @createdAt
  title: String!
  tags: [String!]! @set
  seats: Int! @counter(max: 9)
}`).models;
const { shape } = model;
const at = { keyspace: 'Post', key: `${'0'.repeat(12)}-${'a'.repeat(32)}` };
const valueOf = (owner) => JSON.stringify({ owner, title: 'first', tags: ['old'], seats: 0 });

const creation = {
  kind: 'put',
  value: valueOf('ada'),
  record: { action: 'create', shape, isKeyGenerated: true },
  idempotencyKey: 'once',
};
const importing = { kind: 'put', value: valueOf('bob'), record: { action: 'create', shape } };
const deletion = { kind: 'delete', record: { action: 'delete', shape } };
const edit = (...changes) => ({ kind: 'update', changes, record: { action: 'update', shape } });
const retitle = { kind: 'set', path: '/title', value: '"second"' };
const takeSeat = edit({ kind: 'increment', path: '/seats', value: '1' });

/** `eu` has a majority of all replicas. */
async function open() {
  const bench = new RegionBench({ eu: 3, us: 2 });
  const {
    regions: _,
    replicationFactor: __,
    ...settings
  } = targetFor(model, undefined, 3).settings;
  const keyspace = await bench.keyspace('Post', settings);
  for (const assembled of bench.gateways.values())
    await bench.run(new Mirrors(assembled, { credentials: [], maxCutOffMs: 3_600_000 }).start());
  const placed = bench.gateways.get('eu').cluster.placeKey(keyspace, at.key);
  const send = (region, write, level, options = {}) =>
    bench.run(
      bench
        .store(region)
        .write({ caller: me, options: { level, ...options } }, { ...at, ...write }),
    );
  const cellAt = (id) =>
    [...bench.replica(id).inner.snapshot()].find(([name]) => name.endsWith(at.key))?.[1].cell;
  const heal = async () => {
    bench.isolated.clear();
    for (const replica of bench.replicas) replica.all(undefined);
    for (const { cluster } of bench.gateways.values())
      for (let probe = 0; probe < 5; probe += 1)
        await bench.run(Promise.all(cluster.replicas.map((replica) => replica.probe(1_000))));
  };
  const read = async (options = {}) => {
    const { entry } = await bench.run(bench.store('eu').get(me, at, { level: 'ALL', ...options }));
    return entry.live[0] && JSON.parse(entry.live[0].value);
  };
  return { bench, placed, send, cellAt, heal, read };
}

describe.each(['LOCAL_QUORUM', 'ONE', 'LINEARIZABLE'])(
  'a creation at %s that a cut-off region accepts again',
  (level) => {
    async function repeatAfter(change) {
      const { bench, send, heal, read } = await open();
      bench.isolated.add('us');
      const { entry } = await send('eu', creation, level);
      await send('eu', change, 'LOCAL_QUORUM');
      await bench.clock.advance(1_000);
      await send('us', creation, 'LOCAL_QUORUM');
      await heal();
      return { first: JSON.parse(entry.live[0].value), last: await read() };
    }

    test('undoes no edit, and does not move @createdAt', async () => {
      const untag = { kind: 'remove', path: '/tags', value: '"old"' };
      const { first, last } = await repeatAfter(edit(retitle, untag));
      expect(last).toEqual({ ...first, title: 'second', tags: [] });
    });

    test('stays deleted', async () => {
      expect((await repeatAfter(deletion)).last).toBeUndefined();
    });
  },
);

describe('an import of a generated ID', () => {
  test.each([
    ['unused', () => undefined],
    ['expired', (send) => send('eu', { ...creation, ttlSeconds: 1 }, 'ALL')],
  ])('that is %s stores nothing before every replica has a deletion', async (_name, prepare) => {
    const { bench, send, cellAt, read } = await open();
    await prepare(send);
    await bench.clock.advance(2_000);
    const states = new Set();
    const stateAt = ({ id }) => registerOf(cellAt(id) ?? { siblings: [] })?.value;
    const observe = () => {
      const values = bench.replicas.map(stateAt);
      if (values.some((value) => value?.includes('bob'))) states.add(values.includes(undefined));
    };
    for (const replica of bench.replicas) replica.fate = observe;
    await send('eu', importing, 'QUORUM');
    expect(await read()).toMatchObject({ owner: 'bob' });
    expect([...states]).toEqual([false]);
  });

  test('may expect the context of the absent key', async () => {
    const { bench, send } = await open();
    const store = bench.store('eu');
    const { entry } = await bench.run(store.get(me, at, {}));
    const expected = { context: store.contextOf(entry, me) };
    const write = { kind: 'compareAndSet', value: valueOf('bob'), expect: expected };
    expect(await send('eu', write, undefined)).toMatchObject({ applied: true });
  });

  test.each([
    ['another record', 'bob', 'CONFLICT'],
    ['the same record', 'ada', undefined],
  ])('for %s is not replaced by the creation', async (_name, owner, code) => {
    const { bench, send, read } = await open();
    await send('eu', { ...importing, value: valueOf(owner) }, 'QUORUM');
    await send('eu', edit(retitle), 'ALL');
    await bench.clock.advance(1_000);
    for (const level of ['LOCAL_QUORUM', 'QUORUM', 'LINEARIZABLE'])
      expect((await send('us', creation, level).catch((error) => error)).code).toBe(code);
    expect(await read()).toMatchObject({ owner, title: 'second' });
  });
});

test('a write that needs consensus finds the record that its session has created', async () => {
  const { bench, placed, send, cellAt } = await open();
  const [holder, ...others] = placed.targets
    .map(({ replica }) => bench.replica(replica.id))
    .toSorted((a, b) => a.region.localeCompare(b.region));
  for (const replica of others) replica.only('swap', 'refuse');
  const { session } = await send('eu', { ...creation, idempotencyKey: undefined }, 'SESSION');
  await bench.clock.advance(1_000);
  expect(bench.replicas.filter(({ id }) => cellAt(id))).toEqual([holder]);
  for (const replica of others) replica.all(undefined);
  holder.only('prepare', 'refuse');
  const { entry } = await send('eu', takeSeat, 'SESSION', { session });
  expect(JSON.parse(entry.live[0].value)).toMatchObject({ seats: 1 });
});

test.each([0, 1])(
  'a round keeps a proposal that a local write hides, after %i more local writes',
  async (count) => {
    const { bench, placed, send, cellAt, heal, read } = await open();
    await send('eu', creation, 'ALL');
    await send('eu', takeSeat, 'QUORUM');
    await bench.clock.advance(1_000);
    bench.isolated.add('us');
    await send('us', edit(retitle), 'LOCAL_QUORUM');
    await send('eu', takeSeat, 'QUORUM');
    await bench.clock.advance(1_000);
    // The mark of the first increment got the higher ballot, and reached only the region that then built on it.
    const local = ordinaryPart(cellAt('us-1'));
    const raise = (version) => ({
      ...version,
      past: new Map(version.past).set(PI, ballotOf(cellAt('eu-1')) + 1),
    });
    const cell = { ...local, siblings: local.siblings.map(raise) };
    for (const id of ['eu-1', 'eu-2', 'eu-3'])
      await joinInto(bench.replica(id).inner, { ...placed, cell }, { deadlineMs: Infinity });
    if (count > 0) await send('eu', edit(retitle), 'LOCAL_QUORUM');
    await send('eu', takeSeat, 'QUORUM');
    await heal();
    expect(await read()).toMatchObject({ title: 'second', seats: 3 });
  },
);

test('a replica that refuses a consensus version does not count the edits in it as seen', async () => {
  const { bench, placed, send, cellAt, heal, read } = await open();
  const addTag = (tag) => edit({ kind: 'add', path: '/tags', value: `"${tag}"` });
  await send('eu', creation, 'ALL');
  bench.isolated.add('us');
  await send('us', addTag('a'), 'LOCAL_QUORUM');
  await send('eu', edit(retitle), 'QUORUM');
  // The second round removes the version of the edit, which only the consensus version then contains.
  for (let round = 0; round < 2; round += 1) await send('eu', takeSeat, 'QUORUM');
  const ballot = nextBallot(ballotOf(cellAt('eu-1')), { number: 1, nowMs: bench.clock.nowMs() });
  for (const { inner } of ['us-1', 'us-2'].map((id) => bench.replica(id))) {
    await inner.prepare(placed.ref, ballot, { deadlineMs: Infinity });
    await joinInto(inner, { ...placed, cell: cellAt('eu-1') }, { deadlineMs: Infinity });
  }
  await send('us', addTag('b'), 'LOCAL_QUORUM');
  await heal();
  expect(await read()).toMatchObject({ title: 'second', seats: 2, tags: ['old', 'a', 'b'] });
});

test('a read of every replica finishes a round that a far region has abandoned', async () => {
  const { bench, placed, send, heal, read } = await open();
  const far = bench.replica('us-1');
  far.only('swap', 'refuse');
  await send('eu', creation, 'LINEARIZABLE');
  await bench.run(bench.clock.sleep(3_000));
  const ballot = nextBallot(0, { number: 1, nowMs: bench.clock.nowMs() });
  await far.inner.prepare(placed.ref, ballot, { deadlineMs: Infinity });
  await heal();
  expect(await read({ timeoutMs: 750 })).toMatchObject({ owner: 'ada' });
});
