import { expect, test } from '@jest/globals';
import { assembleAccess } from '../../../src/app/assembly/access.ts';
import { seededRandom } from '../../../src/base/runtime/random.ts';
import { partitionPrefix, partitionSplitKeys } from '../../../src/data/models/partition.ts';
import { moveTo, rangesIn, splitAt, withRanges } from '../../../src/data/topology/range-edits.ts';
import { advanceChange, topologyOf } from '../../../src/data/topology/record.ts';
import { me } from '../../support/bench.ts';
import { openCache, valueOf } from './support.ts';

const boards = Array.from({ length: 10 }, (_, n) => partitionPrefix(`board ${n}`));
const requests = {
  getMany: (prefix) => ({ keys: [1, 2, 3].map((n) => prefix + n) }),
  range: (prefix) => ({ prefix }),
  find: (keyPrefix) => ({ index: 'byGroup', keyPrefix }),
};
const kinds = Object.keys(requests);
const valuesOf = ({ entries, edges }) =>
  (edges ?? entries.map((entry) => ({ entry }))).map(valueOf);

/** Opens a keyspace with one key in each of ten partitions, and records the polls of the gateway `here`. */
async function openBoards(replicas = 12) {
  const settings = {
    partitioner: 'RANGE',
    splitKeys: partitionSplitKeys.filter((key) => key[1] === '0'),
  };
  const world = await openCache(settings, {}, { eu: replicas });
  const { bench, clock, here, there, run } = world;
  await run(here.store.createIndex(me, 'app', { name: 'byGroup', fields: ['/group'] }));
  await run(here.store.createKeyspace(me, 'other', { partitioner: 'RANGE' }));
  for (const prefix of boards) await there.put(`${prefix}1`, { group: 1 });
  await clock.advance(1_000);
  const polls = [];
  for (const { id, inner } of bench.replicas) {
    const poll = inner.pollChanges.bind(inner);
    inner.pollChanges = async (request) => {
      const result = await poll(request);
      polls.push({ id, request, keys: result.changes?.map(({ key }) => key) ?? [] });
      return result;
    };
  }
  const start = (kind, prefix, scope = {}) => {
    const startMs = clock.monotonicMs() - 0.5;
    return here.start(
      kind,
      requests[kind](prefix),
      {},
      { horizon: { startMs, sinceMs: startMs }, ...scope },
    );
  };
  const read = (...request) => clock.advance(1).then(() => run(start(...request)));
  const keyspace = await run(here.store.keyspace(me, 'app'));
  return {
    ...{ ...world, polls, start, read, keyspace },
    ownersOf: (key) =>
      here.gateway.cluster.placeKey(keyspace, key).targets.map(({ replica }) => replica.id),
    async warm(kind, prefixes = boards) {
      for (let round = 0; round < 3; round++)
        for (const prefix of prefixes) await read(kind, prefix);
      polls.length = 0;
    },
    /** Returns the partitions whose next read is no hit. */
    async missed(kind) {
      const misses = [];
      for (const prefix of boards)
        if (!(await read(kind, prefix)).receipt.validated) misses.push(prefix);
      return misses;
    },
  };
}

/** Takes the gateways through changes of ranges. No data is copied. */
function operate({ here, there }) {
  let record = here.gateway.cluster.topology;
  const adopt = (next, gateways = [here, there]) => {
    record = next;
    for (const { gateway } of gateways) gateway.cluster.adopt(topologyOf(record));
  };
  return {
    edit: (keyspace, edit, gateways) =>
      adopt(withRanges(record, keyspace, edit(rangesIn(record, keyspace))), gateways),
    advance: (gateways) => adopt(advanceChange(record), gateways),
  };
}

test.each(kinds)('a cached %s of a partition needs only its own three replicas', async (kind) => {
  const { bench, read, warm, polls, ownersOf } = await openBoards();
  await warm(kind);
  for (const prefix of boards) {
    const owners = ownersOf(prefix);
    for (const replica of bench.replicas)
      replica.all(owners.includes(replica.id) ? undefined : 'frozen');
    expect((await read(kind, prefix)).receipt.validated).toBe(true);
    const polled = polls.splice(0).map(({ id }) => id);
    expect(polled.length).toBeLessThanOrEqual(3);
    const asked = bench.replicas.filter(({ seen }) =>
      seen.splice(0).some(({ call }) => call === 'poll'),
    );
    if (prefix !== boards[0])
      expect(owners).toEqual(expect.arrayContaining(asked.map(({ id }) => id)));
  }
});

test("a user's cached list, with its lookup and a relation, polls only its partition's replicas", async () => {
  const { here, there, run, clock, polls, ownersOf, keyspace } = await openBoards();
  const { partitioner, splitKeys } = keyspace;
  const rules = [
    { keys: '**', allow: ['READ'], when: "exists('members', value.board + auth.sub)" },
  ];
  await run(here.store.createKeyspace(me, 'members', { partitioner, splitKeys }));
  await run(here.store.createKeyspace(me, 'tasks', { partitioner, splitKeys, rules }));
  for (const board of boards) {
    await there.put(`${board}ada`, 1, { keyspace: 'members' });
    await there.put(`${board}1`, { board }, { keyspace: 'tasks' });
  }
  const { store } = assembleAccess({ assembled: here.gateway, store: here.store });
  const ada = { ...me, role: 'USER', claims: { sub: 'ada' } };
  const query = async (prefix) => {
    await clock.advance(1);
    const startMs = clock.monotonicMs() - 0.5;
    const scope = { refusesStale: true, horizon: { startMs, sinceMs: startMs } };
    const { edges } = await run(store.range(ada, { keyspace: 'tasks', prefix }, {}, scope));
    await run(store.getMany(ada, { keyspace: 'tasks', ...requests.getMany(prefix) }, {}, scope));
    return edges.length;
  };
  for (let round = 0; round < 4; round++) for (const board of boards) await query(board);
  for (const board of boards) {
    polls.length = 0;
    expect(await query(board)).toBe(1);
    expect(polls.length).toBeGreaterThan(1);
    expect(ownersOf(board)).toEqual(expect.arrayContaining(polls.map(({ id }) => id)));
  }
});

test.each(kinds)('the polls of a %s report no partition that is not cached', async (kind) => {
  const { read, warm, polls, there } = await openBoards(3);
  await warm(kind, boards.slice(0, 2));
  for (const prefix of boards.slice(1)) await there.put(`${prefix}2`, { group: 1 });
  expect((await read(kind, boards[0])).receipt.validated).toBe(true);
  expect(new Set(polls.flatMap(({ keys }) => keys))).toEqual(new Set([`${boards[1]}2`]));
});

test.each([
  ['small', ''],
  ['too large for a poll', 'x'.repeat(140_000)],
])('a write that is %s ends only the pages of its own partition', async (_name, text) => {
  const { warm, missed, there } = await openBoards(3);
  await warm('find');
  for (const n of [2, 3]) await there.put(boards[4] + n, { group: 1, text });
  expect(await missed('find')).toEqual([boards[4]]);
});

test('a poll names a bounded number of partitions, and only those read in the last minute', async () => {
  const { read, warm, polls, clock } = await openBoards(3);
  const namedByNextPoll = async () => {
    await warm('range', [boards[0]]);
    await read('range', boards[0]);
    return polls.at(-1).request.keyspaces[0].prefixes?.size;
  };
  expect(await namedByNextPoll()).toBe(1);
  for (let n = 0; n < 260; n++) await read('range', partitionPrefix(`${n}`));
  expect(await namedByNextPoll()).toBeUndefined();
  await clock.advance(61_000);
  expect(await namedByNextPoll()).toBe(1);
});

test.each(kinds)(
  'a %s is not kept while a poll without its partition is on its way',
  async (kind) => {
    const { bench, start, read, warm, there, run, clock } = await openBoards(3);
    const others = boards.toSpliced(1, 1);
    await warm(kind, others);
    await clock.advance(1);
    for (const replica of bench.replicas) replica.only('poll', { afterMs: 15 });
    const polling = Promise.all(others.map((prefix) => start(kind, prefix)));
    await read(kind, boards[1]);
    await there.put(`${boards[1]}2`, { group: 2 });
    await run(polling);
    expect(valuesOf(await read(kind, boards[1]))).toContainEqual({ group: 2 });
  },
);

test('overlapping reads of random partitions show every earlier write, over several minutes', async () => {
  const { bench, start, there, run, clock } = await openBoards(4);
  const random = seededRandom(5);
  const pick = (list) => list[Math.floor(random.next() * list.length)];
  for (const replica of bench.replicas)
    replica.fate = (call) => (call === 'poll' ? { afterMs: pick([1, 3, 15]) } : undefined);
  const written = new Map();
  const reads = [];
  let hits = 0;
  for (let step = 1; step <= 400; step++) {
    await clock.advance(step % 40 === 0 ? 25_000 : pick([1, 2, 5]));
    const prefix = boards[(Math.floor(step / 40) + pick([0, 1, 2])) % 6];
    if (random.next() < 0.25) {
      await there.put(`${prefix}1`, { group: 1, step });
      written.set(prefix, step);
      continue;
    }
    const least = written.get(prefix) ?? 0;
    const check = (result) => {
      if (result.receipt.validated) hits += 1;
      return (valuesOf(result)[0].step ?? 0) < least ? [step] : [];
    };
    reads.push(start(pick(kinds), prefix).then(check));
  }
  expect((await run(Promise.all(reads))).flat()).toEqual([]);
  expect(hits).toBeGreaterThan(50);
});

test.each(kinds)('a %s stays cached through splits, and moves of other keys', async (kind) => {
  const world = await openBoards();
  const { here, run, warm, read, missed, keyspace, ownersOf } = world;
  const { edit, advance } = operate(world);
  const other = await run(here.store.keyspace(me, 'other'));
  await warm(kind);
  edit(other, (ranges) => splitAt(ranges, 'm'));
  edit(keyspace, (ranges) => splitAt(splitAt(ranges, boards[3]), `${boards[3]}z`));
  expect(await missed(kind)).toEqual([]);
  edit(other, (ranges) => moveTo(ranges, 'm', 1));
  for (let stage = 0; stage < 3; stage++) advance();
  expect(await missed(kind)).toEqual([]);
  expect((await read(kind, boards[0])).receipt.epoch).toBe(here.gateway.cluster.topology.epoch);
  const before = ownersOf(boards[3]);
  edit(keyspace, (ranges) => moveTo(splitAt(ranges, `${boards[3]}zz`), boards[3], 1));
  expect(await missed(kind)).toEqual([]);
  advance();
  expect(ownersOf(boards[3]).length).toBeGreaterThan(before.length);
  expect(await missed(kind)).toEqual([boards[3]]);
});

test.each([
  ['sees', false],
  ['skips', true],
])('a page ends if its keys move away and back in epochs that the gateway %s', async (_, skips) => {
  const world = await openBoards();
  const { there, warm, read, keyspace } = world;
  const { edit, advance } = operate(world);
  await warm('range');
  const gateways = skips ? [there] : undefined;
  const { from, point } = rangesIn({}, keyspace).findLast((range) => range.from <= boards[0]);
  for (const to of [1, point]) {
    edit(keyspace, (ranges) => moveTo(ranges, from, to), gateways);
    for (let stage = 0; stage < 2; stage++) advance(gateways);
    advance(to === point ? undefined : gateways);
  }
  expect((await read('range', boards[0])).receipt.validated).toBeUndefined();
});

test('polls for another keyspace do not keep a moved entry within a staleness bound', async () => {
  const world = await openBoards();
  const { here, clock, keyspace } = world;
  const { edit, advance } = operate(world);
  const bounded = () =>
    here.call('range', { prefix: boards[0] }, { level: 'ALL', maxStalenessMs: 1_000 });
  const poll = () => here.call('range', { keyspace: 'other' }, { level: 'ALL' });
  const { from, point } = rangesIn({}, keyspace).findLast((range) => range.from <= boards[0]);
  const other = await world.run(here.store.keyspace(me, 'other'));
  edit(other, (ranges) => moveTo(ranges, '', point));
  while (here.gateway.cluster.topology.move) advance();
  for (let round = 0; round < 4; round++) await clock.advance(1_100).then(poll).then(bounded);
  expect((await bounded()).receipt.answered).toBe(0);
  edit(keyspace, (ranges) => moveTo(ranges, from, 1));
  advance();
  await clock.advance(1_100);
  expect((await poll()).receipt.validated).toBe(true);
  expect((await bounded()).receipt.answered).toBeGreaterThan(0);
});

test('a split makes no gateway claim its proposer number again, and new members do', async () => {
  const world = await openBoards(4);
  const { cluster } = world.here.gateway;
  const { epoch } = cluster.claimQuorum;
  const { edit, advance } = operate(world);
  edit(world.keyspace, (ranges) => moveTo(splitAt(ranges, 'm'), 'm', 1));
  while (cluster.topology.move) advance();
  expect(cluster.claimQuorum.epoch).toBe(epoch);
  const { topology } = cluster;
  const move = { members: topology.members.slice(1), stage: 'FILL' };
  cluster.adopt({ ...topology, epoch: topology.epoch + 1, move });
  expect(cluster.claimQuorum.epoch).toBe(cluster.topology.epoch);
});
