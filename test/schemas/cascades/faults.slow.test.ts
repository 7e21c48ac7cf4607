import { describe, expect, test } from '@jest/globals';
import { ReplicaError } from '../../../src/replication/replica/replica.ts';
import { toEntry } from '../../../src/data/service/entry.ts';
import { runSeed } from '../../support/seed.ts';
import { geographyOf } from '../../simulation/workloads/regions/geography.ts';
import { boards, caller, many, withCascades } from './support.ts';

const regional = {
  ...geographyOf({ eu: 3, us: 1 }),
  antiEntropyEveryMs: 4_000,
};
const sdl = boards({
  model: '@model(regions: [{ region: "eu", copies: 3 }, { region: "us", copies: 1 }])',
});
const us = 1;
const one = { level: 'ONE' };

/**
 * Returns the violations. `homes` has the board that each card and pin was last given, by an acknowledged write. No
 * child of a deleted board may remain, and every other record must be as its user left it.
 */
async function check(site, homes, deleted) {
  const [cards, notes, pins] = await Promise.all(
    ['Card', 'Note', 'Pin'].map((name) => site.records(name)),
  );
  return Object.entries(homes).flatMap(([key, boardId]) => {
    const isDeleted = deleted.includes(boardId);
    const found = [cards[key]?.boardId, notes[key]?.cardId, pins[key]?.boardId];
    const expected = isDeleted ? [undefined, undefined, null] : [boardId, key, boardId];
    if (found.every((value, at) => value === expected[at])) return [];
    return `${key} ${isDeleted ? 'outlived its board' : 'was harmed'}`;
  });
}

/** Creates a card, its note and a pin, as typed mutations with generated IDs do. */
async function create(site, key, boardId, options = {}, index = 0) {
  const { store } = site.at(index);
  const values = { Card: { boardId }, Note: { cardId: key }, Pin: { boardId } };
  for (const [keyspace, value] of Object.entries(values)) {
    const { model: shape } = await store.keyspace(caller, keyspace);
    const record = { action: 'create', shape, isKeyGenerated: true };
    await store.put(caller, { keyspace, key, value: JSON.stringify(value), record }, options);
  }
}

async function move(site, key, boardId, options, index) {
  for (const keyspace of ['Card', 'Pin']) await site.move(keyspace, key, boardId, options, index);
}

/** Both regions write while they are apart, and gateways and a replica die at seeded times. */
async function runCutOffRegion(seed, defect = undefined) {
  let violations;
  await withCascades(
    sdl,
    async (site) => {
      const { world } = site;
      const random = world.randomFor('faults');
      const pause = () => site.settle(random.next() * 1_500);
      const homes = {
        stays: 'b0',
        dies: 'b1',
        leaves: 'b1',
        joins: 'b0',
        inherited: 'b2',
        orphan: 'absent',
        remote: 'b3',
      };
      await site.fill({ Board: many('b', 4, () => ({})) });
      for (const [key, boardId] of Object.entries(homes))
        await create(site, key, boardId, { level: 'ALL' });
      for (const name of ['Board', 'Card', 'Note', 'Pin']) await site.at(us).keyspace(name);
      const heal = world.network.cutRegion('us', 'both');
      await move(site, 'leaves', (homes.leaves = 'b0'), one, 0);
      await site.delete('Board', 'b1');
      await site.delete('Board', 'b2');
      homes.inherited = 'the first b2';
      await pause();
      await site.kill(0);
      await expect(move(site, 'dies', 'b0', one, us)).rejects.toMatchObject({
        code: expect.stringMatching(/QUORUM_UNAVAILABLE|CONTENDED/),
      });
      await move(site, 'joins', (homes.joins = 'b1'), one, 0);
      await create(site, 'late', (homes.late = 'b1'), one, us);
      await site.fill({ Board: { b2: { name: 'again' } } });
      await create(site, 'new', (homes.new = 'b2'));
      await site.delete('Board', 'b3', one, us);
      await site.settle(10_000);
      heal();
      await pause();
      const server = world.servers[Math.floor(random.next() * 3)];
      server.crash();
      await pause();
      await site.kill(Math.floor(random.next() * 3));
      await pause();
      server.recover();
      await site.settle(40_000);
      await create(site, 'later', (homes.later = 'b1'));
      await site.settle(5_000);
      expect(await site.keys('Board')).toEqual(['b0', 'b2']);
      violations = await check(site, homes, ['b1', 'the first b2', 'b3']);
    },
    { ...regional, seed, defect },
  );
  return violations;
}

const controls = {
  'acts on a parent that is only absent': {
    violation: 'orphan was harmed',
    store: (inner) => ({
      async getMany(...args) {
        const result = await inner.getMany(...args);
        const siblings = [
          {
            dot: { actor: 'x', counter: 1 },
            writeId: 'x',
            writtenAtUs: Infinity,
            value: null,
            replaces: ['y'],
          },
        ];
        const asDeleted = (entry) =>
          entry.cell.siblings.length > 0 ? entry : { ...entry, cell: { ...entry.cell, siblings } };
        return { ...result, entries: result.entries.map(asDeleted) };
      },
    }),
  },
  'ignores children that arrive late': {
    violation: 'later outlived its board',
    source: (inner) => ({
      ...inner,
      async open(events) {
        const session = await inner.open(events);
        const wanted = ({ key }) => key !== 'later';
        return {
          read: (from, filter) => session.read(from, { ...filter, wanted }),
          head: () => session.head(),
          close: () => session.close(),
        };
      },
    }),
  },
};

describe('with a cut-off region, killed gateways and a crashed replica', () => {
  test.each([0, 1, 2])(
    'exactly the children of deleted parents change (run %i)',
    async (offset) => {
      expect(await runCutOffRegion(runSeed + offset)).toEqual([]);
    },
  );

  test.each(Object.entries(controls))(
    'the checker catches a cascade that %s',
    async (_name, control) => {
      expect(await runCutOffRegion(1, control)).toContain(control.violation);
    },
  );
});

describe('a deletion that only one replica held, and lost with its disk', () => {
  async function run(defect = undefined) {
    let violations;
    await withCascades(
      boards(),
      async (site) => {
        const { world } = site;
        await site.fill({ Board: { a: {} } });
        await create(site, 'card', 'a', { level: 'ALL' });
        // The other replicas refuse nothing but this key, so the cascade could reach the children.
        for (const server of world.servers.slice(1)) server.isolatedKey = 'a';
        await site.delete('Board', 'a', one);
        await site.settle(5_000);
        world.servers[0].wipe('new disk', false);
        for (const server of world.servers) server.isolatedKey = undefined;
        await site.settle(60_000);
        expect(await site.keys('Board')).toEqual(['a']);
        violations = await check(site, { card: 'a' }, []);
      },
      { defect, link: isolating, withoutHints: true },
    );
    return violations;
  }

  /** Fails the swaps of one key on a replica, so that a write-back cannot spread its deletion. */
  function isolating(link, { world }) {
    const server = world.servers.find(({ id }) => id === link.id);
    const swap = link.swap.bind(link);
    link.swap = (ref, ...rest) =>
      ref.key === server.isolatedKey
        ? Promise.reject(new ReplicaError('REFUSED', 'isolated', false))
        : swap(ref, ...rest);
    return link;
  }

  test('harms no child', async () => expect(await run()).toEqual([]));

  test('is acted on by a cascade that trusts one replica', async () => {
    const store = (inner) => ({
      async getMany(who, { keyspace, keys }) {
        const space = await inner.keyspace(who, keyspace);
        const entries = keys.map(async (key) => {
          const copies = await inner.copies(who, { keyspace, key }, {});
          const all = copies.flatMap(({ cell }) =>
            cell ? toEntry(space, key, { cell, nowMs: 0 }) : [],
          );
          return (
            all.find(({ cell, live }) => cell.siblings.length > 0 && live.length === 0) ?? all[0]
          );
        });
        return { entries: await Promise.all(entries) };
      },
    });
    expect(await run({ store })).toEqual(['card was harmed']);
  });
});
