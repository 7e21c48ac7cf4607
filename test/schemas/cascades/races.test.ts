import { describe, expect, jest, test } from '@jest/globals';
import { failure } from '../../graphql/models/push/support.ts';
import { geographyOf } from '../../simulation/workloads/regions/geography.ts';
import { runSeed } from '../../support/seed.ts';
import { boards, caller, many, withCascades } from './support.ts';

const one = { level: 'ONE' };
const siblings = boards({ model: '@model(conflicts: SIBLINGS)' });
const strict = boards({ model: '@model(minimumWriteLevel: LINEARIZABLE)' });
const regional = boards({
  model: '@model(regions: [{ region: "eu", copies: 3 }, { region: "us", copies: 1 }])',
});
const us = 1;

const put = (site, keyspace, key, value, more = {}, index = 0) =>
  site.at(index).store.put(caller, { keyspace, key, value: JSON.stringify(value), ...more }, one);

const set = (site, keyspace, key, path, value, index = 0) => {
  const changes = [{ kind: 'set', path, value: JSON.stringify(value) }];
  return site.at(index).store.update(caller, { keyspace, key, changes }, one);
};

describe('moves at ONE that race with a cascade, while a replica is down', () => {
  async function moveTyped(site, keyspace, key) {
    const { store } = site.at(1);
    const record = { action: 'update', shape: (await store.keyspace(caller, keyspace)).model };
    const changes = [{ kind: 'set', path: '/boardId', value: '"b"' }];
    return store.update(caller, { keyspace, key, changes, record }, one);
  }

  /** Returns the violations. */
  async function race(seed, change = (deletion) => deletion) {
    const violations = [];
    let world;
    // The delay lets moves fall between the cascade's read and its write.
    const store = (inner) => ({
      async delete(who, args, options) {
        await world.sleep(200);
        return inner.delete(who, change(args), options);
      },
    });
    const keys = Object.keys(many('c', 24, () => ({})));
    const body = async (site) => {
      ({ world } = site);
      await site.fill({
        Board: { a: {}, b: {} },
        Card: many('c', keys.length, () => ({ boardId: 'a' })),
        Note: many('c', keys.length, (at) => ({ cardId: `c${at}` })),
        Pin: many('c', keys.length, () => ({ boardId: 'a' })),
      });
      world.servers[2].crash();
      await site.settle();
      await site.delete('Board', 'a');
      const random = world.randomFor('moves');
      const attempt = async (write) => {
        await world.sleep(random.next() * 1_200);
        return write().then(Boolean, () => false);
      };
      const moved = await Promise.all(
        keys.map((key) =>
          Promise.all([
            attempt(() => moveTyped(site, 'Card', key)),
            attempt(() => moveTyped(site, 'Pin', key)),
          ]),
        ),
      );
      await site.settle(8_000);
      const [cards, notes, pins] = await Promise.all(
        ['Card', 'Note', 'Pin'].map((name) => site.records(name, 'QUORUM')),
      );
      for (const [at, key] of keys.entries()) {
        const [hasCardMoved, hasPinMoved] = moved[at];
        if (hasCardMoved && cards[key]?.boardId !== 'b') violations.push('a move was undone');
        if (hasPinMoved && pins[key].boardId !== 'b') violations.push('a move was cleared');
        if (cards[key] && !notes[key]) violations.push('a note was lost');
        if (cards[key]?.boardId === 'a' || pins[key].boardId === 'a') violations.push('an orphan');
      }
      const survivors = Object.keys(cards).length;
      if (survivors === 0 || survivors === keys.length) violations.push('there was no race');
    };
    await withCascades(boards(), body, { seed, defect: { store } });
    return violations;
  }

  test.each([0, 1, 2])('keep the record with its children, or fail (run %i)', async (offset) => {
    expect(await race(runSeed + offset)).toEqual([]);
  });

  test('are undone by a cascade that deletes unconditionally', async () => {
    const withoutCondition = (deletion) => ({ ...deletion, context: undefined });
    expect(await race(1, withoutCondition)).toContain('a move was undone');
  });
});

describe('in a region that is cut off', () => {
  test.each([
    ['a move', (site) => site.move('Card', 'card', 'b', one, us), false],
    ['a put of a child', (site) => put(site, 'Card', 'card', { boardId: 'b' }, {}, us), false],
    ['a put of a parent', (site) => put(site, 'Board', 'a', {}, {}, us), false],
    ['an update that creates a parent', (site) => set(site, 'Board', 'c', '/name', 'x', us), false],
    ['an edit of a child', (site) => set(site, 'Card', 'card', '/title', 'x', us), true],
    ['an edit of a parent', (site) => set(site, 'Board', 'a', '/name', 'x', us), true],
    ['a deletion of a parent', (site) => site.delete('Board', 'a', one, us), true],
  ])('%s needs consensus only if it could race with a cascade', (_name, write, isLocal) =>
    withCascades(
      regional,
      async (site) => {
        await site.fill({ Board: { a: {}, b: {} }, Card: { card: { boardId: 'a' } } });
        await site.settle();
        for (const name of ['Board', 'Card']) await site.at(us).keyspace(name);
        const heal = site.world.network.cutRegion('us', 'both');
        await site.settle(5_000);
        if (isLocal) return expect((await write(site)).receipt.level).toBe('ONE');
        expect(await failure(write(site))).toMatchObject({ code: 'QUORUM_UNAVAILABLE' });
        heal();
        await site.settle(10_000);
        expect((await write(site)).receipt.level).toBe('LINEARIZABLE');
      },
      geographyOf({ eu: 3, us: 1 }),
    ),
  );
});

test('a put adds a sibling to a child only if both have the same parent', () =>
  withCascades(siblings, async (site) => {
    await site.fill({ Card: { card: { boardId: 'a' } } });
    const { entry } = await put(site, 'Card', 'card', { boardId: 'a', title: 'x' });
    expect(entry.live).toHaveLength(2);
    const move = put(site, 'Card', 'card', { boardId: 'b' });
    expect(await failure(move)).toMatchObject({ code: 'CONFLICT' });
  }));

describe('a parent that is created again', () => {
  const board = { keyspace: 'Board', key: 'a', value: '{"name":"again"}' };
  const swap = async (site, more) => {
    const { store } = site.at();
    const context = store.contextOf((await store.get(caller, board, {})).entry, caller);
    return store.compareAndSet(caller, { ...board, expect: { context }, ...more }, {});
  };
  const transact = (site, idempotencyKey) => {
    const card = { keyspace: 'Card', key: 'new', value: '{"boardId":"a"}' };
    const writes = [board, card].map((write) => ({ ...write, kind: 'put' }));
    return site.at().store.transact(caller, { checks: [], writes, idempotencyKey }, {});
  };
  const create = async (site) => {
    const { model: shape } = await site.at().keyspace('Board');
    return site.at().store.put(caller, { ...board, record: { action: 'create', shape } }, one);
  };

  /** No background job runs, so only the creation can reach the children. */
  const afterDeletion = (sdl, cards, body) =>
    withCascades(sdl, async (site) => {
      await site.fill({
        Board: { a: {} },
        Card: many('old', cards, () => ({ boardId: 'a' })),
        Pin: { pin: { boardId: 'a' } },
      });
      for (const loop of site.loops) loop.stop();
      await site.delete('Board', 'a');
      await body(site);
    });

  test.each([
    ['a typed mutation', boards(), create],
    ['a put', boards(), (site) => site.at().store.put(caller, board, one)],
    ['a put beside the tombstone', siblings, (site) => site.at().store.put(caller, board, one)],
    ['an update', boards(), (site) => set(site, 'Board', 'a', '/name', 'again')],
    ['compareAndSet', boards(), swap],
    ['a transaction', strict, (site) => transact(site)],
    ['a transaction with an idempotency key', strict, (site) => transact(site, 'once')],
  ])('by %s inherits no child', (_name, sdl, write) =>
    afterDeletion(sdl, 5, async (site) => {
      await write(site);
      await site.fill({ Card: { new: { boardId: 'a' } } });
      await site.killAll();
      await site.settle(10_000);
      expect(await site.records('Board')).toEqual({ a: { name: 'again' } });
      expect(await site.keys('Card')).toEqual(['new']);
      expect(await site.records('Pin')).toEqual({ pin: { boardId: null } });
    }),
  );

  test.each([
    ['transact', 100],
    ['putMany', 500],
  ])('by one %s of %d parents inherits no child, and shares the reads', (kind, count) =>
    withCascades(strict, async (site) => {
      const { store, directory } = site.at().assembled;
      const Board = many('b', count, () => ({}));
      await site.fill({ Board, Card: many('c', 20, (at) => ({ boardId: `b${at * 5}` })) });
      for (const loop of site.loops) loop.stop();
      const writesOf = (more) => Object.keys(Board).map((key) => ({ ...board, key, ...more }));
      // The deletions of one transaction have the same write ID.
      for (const writes = writesOf({ kind: 'delete' }); writes.length > 0;)
        await store.transact(caller, { checks: [], writes: writes.splice(0, 50) }, {});
      const listings = jest.spyOn(directory, 'list');
      const writes = writesOf({ kind: 'put' });
      await store[kind](caller, { checks: [], writes, keyspace: 'Board', items: writes }, {});
      expect([await site.records('Board'), await site.keys('Card')]).toEqual([
        many('b', count, () => ({ name: 'again' })),
        [],
      ]);
      expect(listings.mock.calls.length).toBeLessThan(count / 10);
    }),
  );

  test('in a batch does not wait for one that has too many children', () =>
    afterDeletion(boards(), 2_000, async (site) => {
      await site.fill({ Board: { b: {} }, Card: { small: { boardId: 'b' } } });
      await site.delete('Board', 'b');
      const items = ['a', 'b'].map((key) => ({ ...board, key }));
      const batch = { keyspace: 'Board', items };
      const { results } = await site.at().store.putMany(caller, batch, { timeoutMs: 400 });
      expect(results.map(({ error }) => error?.code)).toEqual(['CONTENDED', undefined]);
      expect(await site.keys('Card')).not.toContain('small');
    }));

  test('keeps the remaining children if it asks to', () =>
    afterDeletion(boards(), 2, async (site) => {
      await swap(site, { keepChildren: true });
      await site.killAll();
      await site.settle(10_000);
      expect(await site.keys('Card')).toEqual(['old0', 'old1']);
    }));

  describe('in one putMany with its children', () => {
    const tree = `type Node @model @index(name: "byParent", fields: ["parentId"]) {
      id: ID! parentId: ID size: Int parent: Node @belongsTo(field: "parentId", onDelete: CASCADE)
    }`;
    const under = (parentId) => ({ parentId });
    const [a, b] = [under('b'), under('a')];

    test.each([
      ['keeps a child that is listed after it', { a: {}, c: under('a') }, {}],
      ['keeps a child that is listed before it', { c: under('a'), a: {} }, {}],
      ['keeps the new child of an old one', { d: under('old'), old: under('a'), a: {} }, {}],
      ['keeps the child of an old one that it moves away', { d: under('old'), old: {}, a: {} }, {}],
      ['keeps itself as a child', { a: under('a') }, {}],
      [
        'fails with its descendants',
        { a: { size: 'big' }, c: under('a'), d: under('c'), other: {} },
        { a: 'BAD_USER_INPUT', c: 'CONFLICT', d: 'CONFLICT' },
      ],
      ['is refused in a cycle', { a, b, other: {} }, { a: 'CONFLICT', b: 'CONFLICT' }],
      ['is not needed for a cycle of new records', { c: under('d'), d: under('c') }, {}],
    ])('%s', (_name, values, errors) =>
      withCascades(tree, async (site) => {
        await site.fill({ Node: { a: {}, old: under('a') } });
        for (const loop of site.loops) loop.stop();
        await site.delete('Node', 'a');
        const items = Object.entries(values).map(([key, value]) => ({
          key,
          value: JSON.stringify(value),
          overwrite: true,
        }));
        const { results } = await site.at().store.putMany(caller, { keyspace: 'Node', items }, {});
        const failed = results.flatMap(({ key, error }) => (error ? [[key, error.code]] : []));
        expect(Object.fromEntries(failed)).toEqual(errors);
        await site.killAll();
        await site.settle(10_000);
        const written = Object.keys(values).filter((key) => !errors[key]);
        expect(await site.keys('Node')).toEqual(written.sort());
      }),
    );
  });

  test('is refused while more children remain than its timeout allows', () =>
    afterDeletion(boards(), 300, async (site) => {
      const refusal = await failure(site.at().store.put(caller, board, { timeoutMs: 150 }));
      expect(refusal).toMatchObject({
        code: 'CONTENDED',
        message: expect.stringMatching(/onDelete/),
      });
      expect(await site.keys('Board')).toEqual([]);
      await site.at().store.put(caller, board, { timeoutMs: 30_000 });
      expect(await site.keys('Card')).toEqual([]);
    }));
});
