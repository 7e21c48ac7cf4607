import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { Mirrors } from '../../../src/app/assembly/mirrors.ts';
import { nextBallot } from '../../../src/replication/causality/ballot.ts';
import { ballotOf, ordinaryPart, registerOf } from '../../../src/replication/causality/cell.ts';
import { PI } from '../../../src/replication/causality/dot.ts';
import { joinInto } from '../../../src/replication/repair/join-into.ts';
import { targetFor } from '../../../src/data/schemas/pushes/model-state.ts';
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
async function open(conflicts = 'MERGE', stored = shape) {
  const bench = new RegionBench({ eu: 3, us: 2 });
  const {
    regions: _,
    replicationFactor: __,
    ...settings
  } = targetFor({ ...model, shape: stored }, undefined, { defaultFactor: 3 }).settings;
  const keyspace = await bench.keyspace('Post', { ...settings, conflicts });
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
      for (let probe = 0; probe < 5; probe += 1) {
        await bench.clock.advance(1_000);
        await bench.run(Promise.all(cluster.replicas.map((replica) => replica.probe(1_000))));
      }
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

describe('a new record under the ID of one that a cut-off region still edits', () => {
  const addTag = { kind: 'add', path: '/tags', value: '"late"' };
  const fields = shape.fields.map(({ isImmutable: _, setTo: __, ...field }) => field);
  const shapes = {
    'the same model': shape,
    'a model without @generated': { ...shape, isGenerated: undefined },
    'a model without immutable fields': { ...shape, isGenerated: undefined, fields },
  };
  const ends = {
    deleted: async ({ bench, send }) => {
      await send('eu', creation, 'ALL');
      bench.isolated.add('us');
      await send('eu', deletion, 'QUORUM');
    },
    expired: async ({ bench, send }) => {
      await send('eu', { ...creation, ttlSeconds: 1 }, 'ALL');
      bench.isolated.add('us');
      await send('us', { kind: 'update', changes: [retitle], ttlSeconds: 900 }, 'LOCAL_QUORUM');
      await bench.clock.advance(1_100);
    },
    'unknown to the majority': async ({ bench, send }) => {
      bench.isolated.add('us');
      await send('us', creation, 'LOCAL_QUORUM');
    },
  };

  async function reuse(end, owner, newShape = shape) {
    const site = await open();
    await ends[end](site);
    const createdAt = new Date(0);
    const value = JSON.stringify({ ...JSON.parse(valueOf(owner)), createdAt });
    const record = { action: 'create', shape: newShape };
    await site.send('eu', { kind: 'put', value, record }, 'QUORUM');
    await site.bench.clock.advance(1_000);
    await site.send('us', edit(retitle, addTag), 'LOCAL_QUORUM');
    return { ...site, created: JSON.parse(value) };
  }

  test.each(Object.keys(ends).flatMap((end) => Object.keys(shapes).map((name) => [end, name])))(
    'gets no edit of another owner, if that record was %s, in %s',
    async (end, name) => {
      const { send, heal, read, created } = await reuse(end, 'bob', shapes[name]);
      await send('eu', takeSeat, 'QUORUM');
      await heal();
      expect(await read()).toEqual({ ...created, seats: 1 });
      await send('us', edit(retitle), 'QUORUM');
      expect(await read()).toEqual({ ...created, seats: 1, title: 'second' });
    },
  );

  test.each(Object.keys(ends))('gets the edits of the same record that was %s', async (end) => {
    const { heal, read } = await reuse(end, 'ada');
    await heal();
    expect(await read()).toMatchObject({ owner: 'ada', title: 'second', tags: ['old', 'late'] });
  });

  test.each(Object.keys(ends))('is not followed by the record that was %s', async (end) => {
    const { send, heal, read } = await reuse(end, 'bob');
    await send('eu', deletion, 'QUORUM');
    await heal();
    expect(await read()).toBeUndefined();
  });
});

describe('a record with a chosen ID that is deleted and created again during a partition', () => {
  const fields = shape.fields.filter(({ name }) => ['title', 'tags'].includes(name));
  const counter = { ...shape.fields.find(({ name }) => name === 'seats'), bounds: undefined };
  const chosen = { ...shape, isGenerated: undefined, fields: [...fields, counter] };
  const fresh = { title: 'new', tags: [], seats: 0 };
  const as = (action, write) => ({ ...write, record: { action, shape: chosen } });
  const put = (value) => ({ kind: 'put', value: JSON.stringify(value) });
  const change = (...changes) => as('update', { kind: 'update', changes });
  const add = (tag) => ({ kind: 'add', path: '/tags', value: `"${tag}"` });
  const increment = { kind: 'increment', path: '/seats', value: '1' };

  /** `us` edits the first record, and `eu` deletes it and writes `again`. */
  async function replace(again = as('create', put(fresh))) {
    const site = await open('MERGE', chosen);
    const send = async (...request) => {
      await site.send(...request);
      await site.bench.clock.advance(1_000);
    };
    await send('eu', as('create', put({ title: 'first', tags: ['old'], seats: 5 })), 'ALL');
    site.bench.isolated.add('us');
    await send('us', change(retitle, add('former'), increment), 'LOCAL_QUORUM');
    await send('eu', as('delete', { kind: 'delete' }), 'QUORUM');
    await send('eu', again, 'QUORUM');
    return { ...site, send };
  }

  test('gets no edit from before its creation, and can be edited as usual', async () => {
    const { send, heal, read } = await replace();
    await send('eu', change(add('next')), 'QUORUM');
    await heal();
    expect(await read()).toEqual({ ...fresh, tags: ['next'] });
    await send('us', change(increment), 'QUORUM');
    expect(await read()).toEqual({ ...fresh, tags: ['next'], seats: 1 });
  });

  test('keeps an edit from after its creation, though its region had missed that', async () => {
    const { send, heal, read } = await replace();
    await send('us', change(add('later')), 'LOCAL_QUORUM');
    await heal();
    expect(await read()).toEqual({ ...fresh, tags: ['later'] });
  });

  test('counts a later increment without the earlier ones of its replica', async () => {
    const { send, heal, read } = await replace();
    for (let nth = 0; nth < 10; nth += 1) await send('us', change(increment), 'LOCAL_QUORUM');
    await heal();
    expect(await read()).toEqual({ ...fresh, seats: 10 });
  });

  test('ends with exactly the elements and increments since its latest creation', async () => {
    const step = fc.constantFrom('us', 'us', 'eu', 'replace', 'heal');
    const property = fc.asyncProperty(fc.array(step, { maxLength: 10 }), async (steps) => {
      const { bench, send, heal, read } = await replace();
      let tags = [];
      for (const [n, step] of steps.entries()) {
        if (step === 'heal') {
          await heal();
          await read();
          await bench.clock.advance(1_000);
          bench.isolated.add('us');
        } else if (step === 'replace') {
          await send('eu', as('delete', { kind: 'delete' }), 'QUORUM');
          await send('eu', as('create', put(fresh)), 'QUORUM');
          tags = [];
        } else {
          const write = { ...change(add(n), increment), idempotencyKey: `key ${n}` };
          await send(step, write, 'LOCAL_QUORUM');
          tags.push(String(n));
        }
      }
      await heal();
      const record = await read();
      expect([record.title, record.tags.toSorted()]).toEqual(['new', tags]);
      expect(record.seats).toBe(tags.length);
    });
    await fc.assert(property, { numRuns: 12 });
  });

  test('gets the earlier edits if a put restores it instead (control)', async () => {
    const { heal, read } = await replace(put(fresh));
    await heal();
    expect(await read()).toEqual({ ...fresh, tags: ['former'], seats: 1 });
  });
});

describe('an import of a generated ID', () => {
  test("stores no deletion, which a failure would leave in the way of the ID's creation", async () => {
    const { bench, send, cellAt } = await open();
    const values = new Set();
    for (const replica of bench.replicas)
      replica.fate = () => void values.add(registerOf(cellAt('eu-1') ?? { siblings: [] })?.value);
    await send('eu', importing, 'QUORUM');
    await bench.clock.advance(1_000);
    expect([...values]).toEqual([undefined, expect.stringContaining('bob')]);
  });

  test('may expect the context of the absent key', async () => {
    const { bench, send } = await open();
    const store = bench.store('eu');
    const { entry } = await bench.run(store.get(me, at, {}));
    const expected = { context: store.contextOf(entry, me) };
    const write = { kind: 'compareAndSet', value: valueOf('bob'), expect: expected };
    expect(await send('eu', write, undefined)).toMatchObject({ applied: true });
  });

  test.each(['MERGE', 'SIBLINGS'])(
    'that an older gateway has left unfinished makes the creation fail until it is repeated, with %s',
    async (conflicts) => {
      const { bench, placed, send, read } = await open(conflicts);
      const writtenAtUs = Math.floor(bench.clock.nowMs()) * 1_000;
      const dot = { actor: PI, counter: nextBallot(0, { number: 1, nowMs: bench.clock.nowMs() }) };
      const marker = { dot, writeId: `import-${writtenAtUs}`, writtenAtUs, value: null };
      const cell = { context: new Map([[PI, dot.counter]]), siblings: [marker] };
      for (const { inner } of bench.replicas)
        await joinInto(inner, { ...placed, cell }, { deadlineMs: Infinity });
      for (const level of ['LOCAL_QUORUM', 'QUORUM', 'LINEARIZABLE'])
        await expect(send('eu', creation, level)).rejects.toThrow(/an import .* has not finished/);
      await send('eu', { ...importing, value: valueOf('ada') }, 'ALL');
      await send('eu', creation, 'QUORUM');
      expect(await read()).toMatchObject({ owner: 'ada' });
    },
  );

  test.each([
    ['another record', 'MERGE', 'bob', 'CONFLICT'],
    ['the same record', 'MERGE', 'ada', undefined],
    ['another record', 'SIBLINGS', 'bob', 'CONFLICT'],
    ['the same record', 'SIBLINGS', 'ada', undefined],
  ])('for %s is not replaced by the creation, with %s', async (_name, conflicts, owner, code) => {
    const { bench, send, read } = await open(conflicts);
    await send('eu', { ...importing, value: valueOf(owner) }, 'QUORUM');
    await send('eu', edit(retitle), 'ALL');
    await bench.clock.advance(1_000);
    for (const level of ['LOCAL_QUORUM', 'QUORUM', 'LINEARIZABLE'])
      expect((await send('us', creation, level).catch((error) => error)).code).toBe(code);
    expect(await read()).toMatchObject({ owner, title: 'second' });
  });
});

describe('a creation that is sent much later', () => {
  const dayMs = 86_400_000;

  /** `skip` moves the gateways' clocks. */
  async function openLate() {
    const site = await open();
    const { bench } = site;
    const nowMs = bench.clock.nowMs.bind(bench.clock);
    const keyTimeMs = nowMs();
    const skip = (days) => (bench.clock.nowMs = () => nowMs() + days * dayMs);
    const late = { ...creation, record: { ...creation.record, keyTimeMs } };
    return { ...site, skip, create: (level) => site.send('eu', late, level) };
  }

  test('is applied if it has waited for weeks, and changes nothing from then on', async () => {
    const { send, skip, create, read } = await openLate();
    skip(29);
    await create('ONE');
    await send('eu', edit(retitle), 'ALL');
    skip(400);
    await create('ONE');
    expect(await read()).toMatchObject({ title: 'second' });
  });

  test.each(['ONE', 'LOCAL_QUORUM', 'QUORUM', 'LINEARIZABLE'])(
    'at %s never brings a deleted record back',
    async (level) => {
      const { bench, send, skip, create, read } = await openLate();
      const { repair } = bench.gateways.get('eu');
      const view = (await bench.run(repair.keyspaces())).find(({ name }) => name === 'Post');
      await create(level);
      await send('eu', deletion, 'ALL');
      await bench.clock.advance(1_000);
      const outcomes = [];
      for (const days of [2, 29.9, 30.5, 32]) {
        skip(days);
        await read();
        const { collected } = await bench.run(repair.reaper.reap(view));
        const { details } = await create(level).catch((error) => error);
        outcomes.push([collected, details?.field, await read()]);
      }
      const repeated = [0, undefined, undefined];
      expect(outcomes).toEqual([repeated, repeated, repeated, [1, 'idempotencyKey', undefined]]);
    },
  );
});

test('anti-entropy marks a version whose gateway could not, so that a cut-off region can edit it', async () => {
  const { bench, send, heal } = await open();
  await send('eu', importing, 'ALL');
  for (const replica of bench.replicas) replica.all('refuse');
  await bench.clock.advance(6_000);
  await heal();
  await bench.run(bench.gateways.get('us').repair.antiEntropy.run({ keyspace: 'Post' }));
  await bench.clock.advance(1_000);
  bench.isolated.add('us');
  const { entry } = await send('us', edit(retitle), 'LOCAL_QUORUM');
  expect(JSON.parse(entry.live[0].value)).toMatchObject({ owner: 'bob', title: 'second' });
});

test.each(['eu-1', 'eu-2', 'eu-3'])(
  'a deletion at ONE removes a record that %s lacks',
  async (id) => {
    const { bench, send, heal, read } = await open();
    bench.replica(id).only('swap', 'refuse');
    await send('eu', creation, 'QUORUM');
    await bench.clock.advance(1_000);
    await heal();
    await send('eu', deletion, 'ONE');
    expect(await read()).toBeUndefined();
  },
);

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
