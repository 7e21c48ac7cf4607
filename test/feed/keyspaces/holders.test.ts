import { describe, expect, test } from '@jest/globals';
import { gapReasons } from '../../../src/data/feed/resume/replica-progress.ts';
import { moveTo, rangesIn, splitAt, withRanges } from '../../../src/data/topology/range-edits.ts';
import { cancelChange } from '../../../src/data/topology/record.ts';
import { bestPoint } from '../../../src/replication/placement/range-points.ts';
import { geographyOf } from '../../simulation/workloads/regions/geography.ts';
import { interceptReads, isolate } from '../live/support.ts';
import { caller, follow, simulated } from '../simulated.ts';

const gap = `gap: ${gapReasons['moved']}`;
const index = { name: 'byOwner', fields: ['/owner'] };
const value = '{"owner":"ada"}';
const query = { index: 'byOwner', equal: ['"ada"'] };
/** Two partitions that share a range, and one in another range. */
const [mine, neighbor, far] = ['0000000a-', '0000000b-', 'f0000000-'];

/** Runs the body with the RANGE keyspace `k`, and records the replica of each read of a log. */
function withRangesOn(replicas, body, { settings = {}, ...options } = {}) {
  const reads = [];
  const log = interceptReads((read, { replica }) => (reads.push(replica), read()));
  return simulated(
    async (world) => {
      const [here, there] = world.gateways;
      await world.createKeyspace('t', 'k', { partitioner: 'RANGE', splitKeys: ['8'] });
      await here.store.createIndex(caller, 'k', index);
      await there.assembled.directory.reload('t', 'k');
      const put = (key, { tenant = 't', keyspace = 'k' } = {}) =>
        there.store.put({ tenant }, { keyspace, key, value, overwrite: true }, { level: 'ALL' });
      const owners = (key) =>
        there.assembled.cluster
          .placeKey(keyspaceOf(world), key)
          .targets.map(({ replica }) => replica.id)
          .toSorted();
      await body({ world, here, there, reads, put, owners });
    },
    { replicas, defects: { log }, feed: () => ({ settings }), antiEntropyEveryMs: 0, ...options },
  );
}

const keyspaceOf = (world) => world.keyspaces.find(({ name }) => name === 'k');
const distinct = (ids) => [...new Set(ids)].toSorted();
const keysOf = ({ lines }) => lines.splice(0).map((line) => line.split('=')[0]);
const listedIn = (world, cursor) => {
  const text = Buffer.from(cursor.split('.')[0], 'base64url').toString('latin1');
  return world.servers.flatMap(({ id }) => (text.includes(`;${id},`) ? [id] : [])).toSorted();
};

const selections = [
  { key: `${mine}1` },
  { keys: [`${mine}1`, `${mine}2`] },
  { prefix: mine },
  { ...query, keyPrefix: mine },
];

test.each([3, 12, 48])('on %i replicas, subscriptions read only the logs of their keys', (count) =>
  withRangesOn(
    count,
    async ({ world, here, reads, put, owners }) => {
      await world.createKeyspace('t', 'other', { partitioner: 'RANGE' });
      await world.createKeyspace('u', 'k', { partitioner: 'RANGE' });
      const followed = [];
      for (const selection of selections)
        followed.push(await follow(here, { keyspace: 'k', ...selection }));
      await put(`${mine}1`);
      await world.sleep(300);
      expect(followed.map(keysOf)).toEqual(selections.map(() => [`${mine}1`]));
      expect(distinct(reads.splice(0))).toEqual(owners(mine));
      for (const { cursor } of followed) expect(listedIn(world, cursor)).toEqual(owners(mine));

      await put(`${neighbor}1`);
      await put(`${far}1`);
      await put(`${mine}1`, { keyspace: 'other' });
      await put(`${mine}1`, { tenant: 'u' });
      await world.sleep(300);
      expect(reads).toEqual([]);

      // A report wakes only the other holders, although the gateway tails more logs.
      const second = await follow(here, { keyspace: 'k', prefix: far });
      await world.sleep(300);
      reads.splice(0);
      await put(`${mine}1`);
      await world.sleep(300);
      expect(distinct(reads)).toEqual(owners(mine));

      for (const { events } of followed) await events.return();
      await world.sleep(400);
      expect(here.feed.hub.replicas.toSorted()).toEqual(owners(far));
      await second.events.return();
      await world.sleep(400);
      expect(here.feed.hub.replicas).toEqual([]);
    },
    { settings: { pollMs: 60_000 } },
  ),
);

test('silent replicas that hold none of its keys do not delay a subscription', () =>
  withRangesOn(12, async ({ world, here, put, owners }) => {
    const wide = await follow(here, { keyspace: 'k' });
    isolate(world, here, ...owners(far).filter((id) => !owners(mine).includes(id)));
    const startMs = world.schedule.nowMs;
    const followed = await follow(here, { keyspace: 'k', ...query, keyPrefix: mine });
    await put(`${mine}1`);
    while (followed.lines.length === 0) await world.sleep(10);
    // In virtual time. The hub would wait 250 ms for a silent log.
    expect(world.schedule.nowMs - startMs).toBeLessThan(200);
    expect(wide.error).toBeUndefined();
  }));

test('local replicas that are down and hold none of its keys leave a subscription at ONE in its region', () =>
  simulated(
    async (world) => {
      const [eu] = world.gateways;
      const regions = ['eu', 'us'].map((region) => ({ region, copies: 3 }));
      const keyspace = await world.createKeyspace('t', 'k', { regions, replicationFactor: 6 });
      const local = world.servers.slice(0, 5).map(({ id }) => id);
      const owners = world.owners(keyspace, 'a');
      const open = await follow(eu, { keyspace: 'k', key: 'a' });
      isolate(world, eu, ...local.filter((id) => !owners.includes(id)));
      await world.sleep(15_000);
      const later = await follow(eu, { keyspace: 'k', key: 'a' });
      expect(open.lines).toEqual([]);
      expect(listedIn(world, later.cursor)).toEqual(local.filter((id) => owners.includes(id)));
    },
    { ...geographyOf({ eu: 5, us: 3 }), antiEntropyEveryMs: 0 },
  ));

describe.each(['ONE', 'QUORUM'])('at %s', (consistency) => {
  const onSix = (body) => withRangesOn(6, body, { initialMembers: 6 });
  const subscribe = (gateway, prefix, cursors = []) =>
    Promise.all(
      [{ prefix }, { ...query, keyPrefix: prefix }].map((selection, nth) =>
        follow(gateway, { keyspace: 'k', consistency, ...selection, after: cursors[nth] }),
      ),
    );
  const managerOf = ({ assembled }) => assembled.topology.manager;
  const edit = (world, change) => {
    const keyspace = keyspaceOf(world);
    return managerOf(world.gateways[1]).change((found) =>
      withRanges(found, keyspace, change(rangesIn(found, keyspace), found)),
    );
  };
  /** Starts to move the first range to three other replicas. */
  const moveAway = (world, old) =>
    edit(world, (ranges, { members }) => {
      const rate = (ids) => (ids.some((id) => old.includes(id)) ? undefined : 1);
      return moveTo(ranges, '', bestPoint(members, 3, rate));
    });
  const finish = async (world) => {
    while (managerOf(world.gateways[1]).current.change) await world.sleep(100);
  };

  test.each(['sees every stage', 'misses the whole move'])(
    'a subscription follows its range to other replicas if its gateway %s',
    (mode) =>
      onSix(async ({ world, here, put, owners }) => {
        const [moving, staying] = [await subscribe(here, mine), await subscribe(here, far)];
        const old = owners(mine);
        if (mode !== 'sees every stage') world.network.block(here.name, 'current');
        await moveAway(world, old);
        await finish(world);
        await put(`${mine}1`);
        world.network.unblock(here.name, 'current');
        await world.sleep(3_000);
        const isSeamless = consistency === 'ONE' && mode === 'sees every stage';
        for (const lines of moving.map(keysOf))
          expect(isSeamless ? lines : lines.filter((line) => line === gap).slice(0, 1)).toEqual([
            isSeamless ? `${mine}1` : gap,
          ]);
        for (const key of [`${mine}2`, `${far}2`]) await put(key);
        await world.sleep(500);
        expect([...moving, ...staying].map(keysOf)).toEqual(
          [mine, mine, far, far].map((prefix) => [`${prefix}2`]),
        );
        expect(listedIn(world, moving[0].cursor)).toEqual(owners(mine));
        expect(here.feed.hub.replicas.toSorted()).toEqual(distinct([mine, far].flatMap(owners)));
      }),
  );

  test('a subscription follows its keys to every replica when they are hashed', () =>
    onSix(async ({ world, here, put }) => {
      const followed = await subscribe(here, mine);
      await edit(world, () => []);
      await finish(world);
      await world.sleep(2_000);
      followed.forEach(keysOf);
      const keys = Array.from({ length: 8 }, (_, nth) => `${mine}${nth}`);
      for (const key of keys) await put(key);
      await world.sleep(500);
      expect(followed.map((one) => keysOf(one).toSorted())).toEqual([keys, keys]);
      expect(here.feed.hub.replicas).toHaveLength(6);
    }));

  test('a subscription returns to the old replicas when a move is canceled', () =>
    onSix(async ({ world, here, there, put, owners }) => {
      const followed = await subscribe(here, mine);
      const old = owners(mine);
      await moveAway(world, old);
      while (managerOf(here).current.change?.stage !== 'JOINT') await world.sleep(10);
      await managerOf(there).change(cancelChange);
      await finish(world);
      await world.sleep(2_000);
      followed.forEach(keysOf);
      await put(`${mine}1`);
      await world.sleep(500);
      expect(followed.map(keysOf)).toEqual([[`${mine}1`], [`${mine}1`]]);
      expect(here.feed.hub.replicas.toSorted()).toEqual(old);
    }));

  test('after unseen splits and a move away and back, only the keys that moved get a gap', () =>
    onSix(async ({ world, here, there, put, owners }) => {
      const open = [...(await subscribe(here, mine)), ...(await subscribe(here, far))];
      const cursors = open.map(({ cursor }) => cursor);
      world.network.block(here.name, 'current');
      for (const at of '1239abcd') await edit(world, (ranges) => splitAt(ranges, at));
      const { point } = managerOf(there).current.ranges['t/k'][0];
      await moveAway(world, owners(mine));
      await finish(world);
      await edit(world, (ranges) => moveTo(ranges, '', point));
      await finish(world);
      await put(`${far}1`);
      world.network.unblock(here.name, 'current');
      await world.sleep(2_000);
      const resumed = [
        ...(await subscribe(here, mine, cursors)),
        ...(await subscribe(here, far, cursors.slice(2))),
      ];
      await world.sleep(3_000);
      const moved = consistency === 'ONE' ? [] : [gap];
      expect(open.map(keysOf)).toEqual([[gap], [gap], [`${far}1`], [`${far}1`]]);
      expect(resumed.map(keysOf)).toEqual([moved, moved, [`${far}1`], [`${far}1`]]);
    }));

  test('a cursor from before a move away and back misses no write in between', () =>
    onSix(async ({ world, here, there, put, owners }) => {
      const open = await subscribe(here, mine);
      const cursors = open.map(({ cursor }) => cursor);
      await Promise.all(open.map(({ events }) => events.return()));
      // A write within the clocks' skew of the cursor may be older than the client's state, which can need a gap.
      await world.sleep(2_000);
      const { point } = rangesIn(managerOf(there).current, keyspaceOf(world))[0];
      await moveAway(world, owners(mine));
      await finish(world);
      await put(`${mine}1`);
      await edit(world, (ranges) => moveTo(ranges, '', point));
      await finish(world);
      const resumed = await subscribe(here, mine, cursors);
      await world.sleep(3_000);
      const expected = consistency === 'ONE' ? `${mine}1` : gap;
      expect(resumed.map((one) => keysOf(one)[0])).toEqual([expected, expected]);
      expect(here.feed.hub.replicas.toSorted()).toEqual(owners(mine));
    }));

  test('a subscription gets a gap if its gateway learns of whole moves while it resumes', () =>
    onSix(async ({ world, here, there, put, owners }) => {
      const open = await subscribe(here, mine);
      const cursors = open.map(({ cursor }) => cursor);
      await Promise.all(open.map(({ events }) => events.return()));
      world.network.block(here.name, 'current');
      const { point } = rangesIn(managerOf(there).current, keyspaceOf(world))[0];
      await moveAway(world, owners(mine));
      await finish(world);
      await put(`${mine}1`);
      await edit(world, (ranges) => moveTo(ranges, '', point));
      await finish(world);
      // The subscriptions wait for this replica before they start.
      isolate(world, here, owners(mine)[0]);
      const resuming = subscribe(here, mine, cursors);
      await world.sleep(50);
      here.assembled.cluster.adopt(there.assembled.cluster.topology);
      world.network.unblock(here.name, 'current');
      const resumed = await resuming;
      await world.sleep(5_000);
      expect(resumed.map((one) => keysOf(one)[0])).toEqual([gap, gap]);
    }));

  test('a silent replica that never held its keys does not disturb a subscription that resumes after a move', () =>
    withRangesOn(
      7,
      async ({ world, here, put, owners }) => {
        const open = await subscribe(here, mine);
        const cursors = open.map(({ cursor }) => cursor);
        await Promise.all(open.map(({ events }) => events.return()));
        const old = owners(mine);
        await moveAway(world, old);
        await finish(world);
        await world.sleep(1_000);
        const { id } = world.servers.find(({ id }) => ![...old, ...owners(mine)].includes(id));
        isolate(world, here, id);
        const startMs = world.schedule.nowMs;
        const resumed = await subscribe(here, mine, cursors);
        // In virtual time. A call to the silent replica fails after 400 ms, and a warm-up waits for 2 s.
        expect(world.schedule.nowMs - startMs).toBeLessThan(400);
        await put(`${mine}1`);
        await world.sleep(1_000);
        const lines = consistency === 'ONE' ? [`${mine}1`] : [gap, `${mine}1`];
        expect(resumed.map(keysOf)).toEqual([lines, lines]);
        world.network.heal();
        await world.sleep(8_000);
        expect(resumed.map(keysOf)).toEqual([[], []]);
        expect(listedIn(world, resumed[0].cursor)).toEqual(owners(mine));
      },
      { initialMembers: 7, settings: { bookmarkMs: 1_000 } },
    ));

  test('a cursor from just after a split resumes without a gap or other replicas at a gateway that is behind', () =>
    onSix(async ({ world, here, there, owners }) => {
      await managerOf(here).refresh();
      await edit(world, (ranges) => splitAt(ranges, '1'));
      const args = { keyspace: 'k', prefix: mine, consistency };
      const { cursor } = await follow(there, args);
      expect(managerOf(here).current.epoch).toBeLessThan(managerOf(there).current.epoch);
      const resumed = await follow(here, { ...args, after: cursor });
      expect(here.feed.hub.replicas.toSorted()).toEqual(owners(mine));
      await world.sleep(1_000);
      expect(resumed.lines).toEqual([]);
    }));
});
