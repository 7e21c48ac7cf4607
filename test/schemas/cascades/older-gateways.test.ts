import { describe, expect, test } from '@jest/globals';
import { CascadeRecords } from '../../../src/data/schemas/cascades/cascade-records.ts';
import { cascadeSuffix } from '../../../src/data/schemas/cascades/verdicts.ts';
import { boards, caller, withCascades } from './support.ts';

const records = {
  Board: { a: {}, b: {} },
  Card: { card: { boardId: 'a' } },
  Note: { note: { cardId: 'card' } },
};

/** Stops the cascades, and changes the stored settings of each model. */
async function rewrite(site, change) {
  for (const loop of site.loops) loop.stop();
  const { directory } = site.at();
  for (const { name } of await directory.list('t'))
    await directory.changeForPush('t', name, (before) => ({
      ...before,
      version: before.version + 1,
      settings: change(before.settings),
    }));
  await site.settle(5_000);
}

const asOfLevel11 = ({ model, ...settings }) => ({
  ...settings,
  model: { ...model, isParent: undefined },
  preparedCascades: undefined,
});

/** Makes the gateways see a cluster at level 11, and returns its state, which the test can change. */
function connectOlderGateway(site) {
  const state = { connected: [11, 12], marks: [] };
  for (const { assembled } of site.world.gateways)
    for (const member of assembled.cluster.members) {
      const { identityStore } = member;
      const { get } = Object.getOwnPropertyDescriptor(
        identityStore.constructor.prototype,
        'latest',
      );
      identityStore.connectedLevels = async () => state.connected;
      identityStore.excludeLegacyGateways = async (level) => void state.marks.push(level);
      Object.defineProperty(identityStore, 'latest', {
        get: () => get.call(identityStore) && { ...get.call(identityStore), minGatewayLevel: 11 },
      });
    }
  return state;
}

/** Moves the card as a gateway below level 12 does, to a replica that is then down. */
async function moveOnOneReplica(site, boardId) {
  let cascades;
  await rewrite(site, ({ model, ...settings }) => {
    if (model.name === 'Card') ({ cascades } = model);
    return { ...settings, model: model.name === 'Card' ? { ...model, cascades: [] } : model };
  });
  const [first, ...others] = site.world.servers;
  // One replica alone cannot build on a consensus version.
  const changes = [{ kind: 'set', path: '/title', value: '"kept"' }];
  await site
    .at()
    .store.update(caller, { keyspace: 'Card', key: 'card', changes }, { level: 'ALL' });
  for (const server of others) server.crash();
  await site.move('Card', 'card', boardId, { level: 'ONE' });
  first.crash();
  for (const server of others) server.recover();
  await site.settle(10_000);
  await rewrite(site, ({ model, ...settings }) => ({
    ...settings,
    model: model.name === 'Card' ? { ...model, cascades } : model,
  }));
}

test('the cascades are left to an older gateway for as long as it is connected', () =>
  withCascades(boards(), async (site) => {
    await site.fill(records);
    const state = connectOlderGateway(site);
    await site.settle(5_000);
    await site.delete('Board', 'a');
    await site.settle(20_000);
    expect(await site.keys('Card')).toEqual(['card']);
    state.connected = [12];
    await site.settle(10_000);
    expect(await site.keys('Note')).toEqual([]);
  }));

test('a parent from before the upgrade inherits no child, without a push or a lockout', () =>
  withCascades(boards(), async (site) => {
    await site.fill(records);
    await rewrite(site, asOfLevel11);
    await site.killAll();
    const state = connectOlderGateway(site);
    state.connected = [12];
    await site.settle(15_000);
    for (const loop of site.loops) loop.stop();
    await site.delete('Board', 'a');
    await site.at(1).put('Board', 'a', {});
    expect(await site.keys('Card')).toEqual([]);
    expect(state.marks).toEqual([]);
    // An older gateway could have been moving it.
    const { entry } = await site.at().store.get(caller, { keyspace: 'Card', key: 'card' }, {});
    expect(entry.cell.siblings[0].writeId).toContain(cascadeSuffix('boardId', 'a'));
  }));

test.each([
  ['a parent', 'Board', 'a', 'QUORUM_UNAVAILABLE'],
  ['any other record', 'Tag', 'tag', undefined],
])(
  'a gateway that is cut off before it has the mark, and puts %s again',
  (_, keyspace, key, code) =>
    withCascades(`${boards()} type Tag @model { id: ID! name: String }`, async (site) => {
      await site.fill({ ...records, Tag: { tag: {} } });
      await rewrite(site, asOfLevel11);
      await site.delete(keyspace, key, { level: 'ALL' }, 1);
      for (const server of site.world.servers.slice(1)) server.crash();
      await site.settle(10_000);
      const putting = site
        .at(1)
        .store.put(caller, { keyspace, key, value: '{}' }, { level: 'ONE' });
      expect(
        await putting.then(
          () => undefined,
          (error) => error.code,
        ),
      ).toBe(code);
    }),
);

describe('a parent that an older gateway may have created again on one replica', () => {
  const fixed = boards().replace('boardId: ID!', 'boardId: ID! @immutable');

  test('keeps its new children while that replica is down', () =>
    withCascades(fixed, async (site) => {
      await site.fill({ Board: { a: {} } });
      await rewrite(site, asOfLevel11);
      await site.delete('Board', 'a', { level: 'ALL' });
      const [first, ...others] = site.world.servers;
      for (const server of others) server.crash();
      await site
        .at()
        .store.put(caller, { keyspace: 'Board', key: 'a', value: '{}' }, { level: 'ONE' });
      first.crash();
      for (const server of others) server.recover();
      await site.killAll();
      await site.settle(10_000);
      await site.fill({ Card: records.Card });
      await site.settle(20_000);
      expect(await site.keys('Card', 'QUORUM')).toEqual(['card']);
      expect(await site.jobs()).toContainEqual(
        expect.objectContaining({ obstacle: expect.stringMatching(/records of Board/) }),
      );
      first.recover();
      await site.settle(40_000);
      expect([await site.keys('Card'), await site.jobs()]).toEqual([['card'], []]);
    }));

  test('needs only a majority once a push has prepared it', () =>
    withCascades(fixed, async (site) => {
      await site.fill(records);
      await rewrite(site, asOfLevel11);
      await site.killAll();
      site.at().schemas.startFinishing();
      await site.at().push(fixed);
      await site.settle(60_000);
      site.world.servers[0].crash();
      await site.delete('Board', 'a');
      await site.settle(20_000);
      expect(await site.keys('Note', 'QUORUM')).toEqual([]);
    }));
});

describe("a child that an older gateway's cascade deleted during a move", () => {
  const generated = boards().replace('id: ID! boardId: ID!', 'id: ID! @generated boardId: ID!');

  async function race(site, boardId) {
    await site.fill(records);
    await moveOnOneReplica(site, boardId);
    await site.delete('Board', 'a');
    const { store } = site.at();
    const { entry } = await store.get(caller, { keyspace: 'Card', key: 'card' }, {});
    const writeIdSuffix = cascadeSuffix('boardId', 'a');
    const record = { action: 'delete', shape: entry.keyspace.model, writeIdSuffix };
    const context = store.contextOf(entry, caller);
    await store.delete(caller, { keyspace: 'Card', key: 'card', record, context }, {});
    site.world.servers[0].recover();
    await site.settle(20_000);
    expect(await site.keys('Card')).toEqual([]);
  }

  /** Stores the task, and log positions after the move, as the older follower does. */
  async function storeTask(site) {
    const { deps, cluster } = site.at().assembled;
    const stored = new CascadeRecords(deps, cluster);
    const job = { tenant: 't', id: 'Card/boardId/Board' };
    await stored.savePositions({});
    await stored.add(job, {});
    const tasks = [{ kind: 'MOVED', key: 'card', stamp: 'old' }];
    await stored.change(job, (before) => ({ ...before, tasks }));
  }

  test.each([
    ['from its task', boards(), storeTask],
    ['from the logs', boards(), () => undefined],
    ['under a @generated ID', generated, () => undefined],
  ])('is written back %s, and keeps its children', (_name, sdl, prepare) =>
    withCascades(sdl, async (site) => {
      await race(site, 'b');
      await prepare(site);
      await site.killAll();
      await site.settle(15_000);
      expect(await site.records('Card')).toEqual({ card: { boardId: 'b', title: 'kept' } });
      expect(await site.keys('Note')).toEqual(['note']);
      expect(await site.jobs()).toEqual([]);
    }),
  );

  test('stays deleted if the write left it with the deleted parent', () =>
    withCascades(boards(), async (site) => {
      await race(site, 'a');
      await site.killAll();
      await site.settle(15_000);
      expect([await site.keys('Card'), await site.keys('Note')]).toEqual([[], []]);
    }));
});
