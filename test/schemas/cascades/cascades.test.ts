import { describe, expect, test } from '@jest/globals';
import { isDeleted } from '../../../src/data/schemas/cascades/verdicts.ts';
import { admin, failure } from '../../graphql/models/push/support.ts';
import { boards, caller, many, withCascades } from './support.ts';

const records = {
  Board: { a: {}, b: {} },
  Card: { a1: { boardId: 'a' }, b1: { boardId: 'b' }, orphan: { boardId: 'absent' } },
  Note: { onA1: { cardId: 'a1' }, onB1: { cardId: 'b1' } },
  Pin: { a: { boardId: 'a', title: 'kept' }, b: { boardId: 'b' } },
};
const strict = boards({ model: '@model(minimumWriteLevel: LINEARIZABLE)' });
const siblings = boards({ model: '@model(conflicts: SIBLINGS)' });

async function expectBoardDeleted(site) {
  await site.settle();
  expect(await site.keys('Card')).toEqual(['b1', 'orphan']);
  expect(await site.keys('Note')).toEqual(['onB1']);
  expect(await site.records('Pin')).toEqual({
    a: { boardId: null, title: 'kept' },
    b: { boardId: 'b' },
  });
  expect(await site.jobs()).toEqual([]);
}

async function expectUntouched(site) {
  await site.settle();
  for (const name of ['Card', 'Note', 'Pin'])
    expect(await site.records(name)).toEqual(records[name]);
}

const transact = (site, key) =>
  site.at().store.transact(
    caller,
    {
      checks: [],
      writes: [key, 'other'].map((one) => ({ kind: 'delete', keyspace: 'Board', key: one })),
    },
    {},
  );

describe('a deletion reaches children and grandchildren', () => {
  test.each([
    ['at ONE', boards(), (site) => site.delete('Board', 'a', { level: 'ONE' })],
    ['by consensus', boards(), (site) => site.delete('Board', 'a', { level: 'LINEARIZABLE' })],
    [
      'of a range',
      siblings,
      (site) => site.at().store.deleteRange(caller, { keyspace: 'Board', prefix: 'a' }, {}),
    ],
    ['in a transaction', strict, (site) => transact(site, 'a')],
  ])('%s', (_name, sdl, remove) =>
    withCascades(sdl, async (site) => {
      await site.fill(records);
      await remove(site);
      await expectBoardDeleted(site);
      await site.fill({ Card: { late: { boardId: 'a' } }, Note: { late: { cardId: 'a1' } } });
      await expectBoardDeleted(site);
    }),
  );

  test('through self-references and cycles, and frees unique values', () => {
    const sdl = `type Step @model @index(name: "byNext", fields: ["next"]) {
      id: ID! next: ID name: String @unique
      node: Step @belongsTo(field: "next", onDelete: CASCADE)
    }`;
    return withCascades(sdl, async (site) => {
      const invalid = { empty: { next: '' }, long: { next: 'x'.repeat(2_000) } };
      await site.fill({
        Step: {
          a: { next: 'c' },
          b: { next: 'a', name: 'x' },
          c: { next: 'b' },
          self: { next: 'self' },
          ...invalid,
        },
      });
      await site.delete('Step', 'a');
      await site.settle();
      await site.fill({ Step: { d: { name: 'x' } } });
      expect(await site.keys('Step')).toEqual(['d', 'empty', 'long', 'self']);
    });
  });
});

describe('nothing happens to the children of a parent', () => {
  test.each([
    ['at QUORUM', boards(), (site) => site.delete('Board', 'absent')],
    ['by consensus', boards(), (site) => site.delete('Board', 'absent', { level: 'LINEARIZABLE' })],
    ['as a plain value', siblings, (site) => site.delete('Board', 'absent')],
    ['in a transaction', strict, (site) => transact(site, 'absent')],
  ])('that never existed, and is deleted %s', (_name, sdl, remove) =>
    withCascades(sdl, async (site) => {
      await site.fill(records);
      await remove(site);
      await expectUntouched(site);
    }),
  );

  const withContext = async (site, key) => {
    const { store } = site.at();
    const { entry } = await store.get(caller, { keyspace: 'Board', key }, {});
    await store.delete(caller, { keyspace: 'Board', key, context: store.contextOf(entry) }, {});
  };

  test("whose first deletion is unknown to the second one's replica", () =>
    withCascades(
      siblings,
      async (site) => {
        await site.fill(records);
        const { store, keyspace } = site.at();
        const ref = { keyspace: 'Board', key: 'absent' };
        const [first] = site.world.owners(await keyspace('Board'), ref.key);
        const server = site.world.servers.find(({ replica }) => replica.id === first);
        for (const loop of site.loops) loop.stop();
        server.crash();
        const context = store.contextOf((await store.delete(caller, ref, {})).entry);
        server.recover();
        await site.settle(10_000);
        await store.delete(caller, { ...ref, context }, { level: 'ONE' });
        await site.killAll();
        await site.settle(10_000);
        await expectUntouched(site);
      },
      { withoutHints: true },
    ));

  const atLevel = (level) => (site, key) => site.delete('Board', key, { level });
  const ways = [atLevel('ONE'), atLevel('QUORUM'), atLevel('LINEARIZABLE'), withContext];

  test.each([
    ['a document', boards(), ways],
    ['a plain value', siblings, ways],
    ['a key of transactions', strict, [transact, atLevel('LINEARIZABLE')]],
  ])('that is deleted repeatedly as %s, unless it did exist', (_name, sdl, removals) =>
    withCascades(sdl, async (site) => {
      await site.fill(records);
      const removeOften = async (key) => {
        await Promise.all([...removals, ...removals].map((remove) => remove(site, key)));
        for (const first of removals)
          for (const second of removals)
            for (const remove of [first, second]) await remove(site, key);
      };
      await removeOften('absent');
      await expectUntouched(site);
      for (const loop of site.loops) loop.stop();
      await removeOften('a');
      await site.killAll();
      await site.settle(10_000);
      await expectBoardDeleted(site);
    }),
  );

  test('that expires', () =>
    withCascades(
      boards(),
      async (site) => {
        await site.fill(records);
        await site
          .at()
          .store.put(
            caller,
            { keyspace: 'Board', key: 'a', value: '{}', overwrite: true, ttlSeconds: 1 },
            {},
          );
        await site.settle();
        await expectUntouched(site);
      },
      { retireEveryMs: 300 },
    ));

  test("for which an older gateway's import has stored only its marker", () => {
    const tombstone = (writeId) => ({
      dot: { actor: 'a', counter: 2 },
      writeId,
      writtenAtUs: 2,
      value: null,
      replaces: ['earlier'],
    });
    const verdicts = ['import-1772456400000000', 'deletion'].map((writeId) => {
      const cell = { siblings: [tombstone(writeId)], context: new Map([['a', 2]]) };
      return isDeleted({ sinceMs: 0 }, { keyspace: { conflicts: 'SIBLINGS' }, cell, live: [] });
    });
    expect(verdicts).toEqual([false, true]);
  });

  test('that was deleted before the push, or after onDelete was removed', () =>
    withCascades(boards({ onDelete: '' }), async (site) => {
      await site.fill({
        Board: { a: {}, b: {}, c: {} },
        Card: many('card', 3, (at) => ({ boardId: 'abc'[at] })),
      });
      await site.delete('Board', 'a');
      const { changes } = await site.at().push(boards());
      expect(changes).toEqual([
        { description: expect.stringMatching(/^From now on, deleting/), breaking: false },
      ]);
      await site.delete('Board', 'b');
      expect(await site.at().push(boards())).toMatchObject({ applied: false });
      await site.at().push(boards().replace('title: String', 'title: String size: Int'));
      await site.settle();
      await site.at().push(boards({ onDelete: '' }), { force: true });
      await site.delete('Board', 'c');
      await site.settle();
      await site.at().push(boards());
      await site.settle();
      expect(await site.keys('Card')).toEqual(['card0', 'card2']);
    }));

  test('whose keyspace was dropped and created again', () =>
    withCascades(boards(), async (site) => {
      await site.fill(records);
      await site.at().directory.drop('t', 'Board', { evenIfModel: true });
      await site.settle();
      await site.at().push(boards());
      await expectUntouched(site);
    }));
});

test('a child keeps a sibling from before the link that belongs to another parent', () =>
  withCascades(siblings.replaceAll(/, onDelete: \w+/g, ''), async (site) => {
    await site.fill(records);
    for (const keyspace of ['Card', 'Pin'])
      for (const boardId of ['a', 'b'])
        await site
          .at()
          .store.put(caller, { keyspace, key: 'both', value: JSON.stringify({ boardId }) }, {});
    await site.at().push(siblings);
    await site.delete('Board', 'a');
    await site.settle();
    for (const keyspace of ['Card', 'Pin'])
      expect(
        (await site.at().store.get(caller, { keyspace, key: 'both' }, {})).entry.live,
      ).toHaveLength(2);
    expect(await site.jobs()).toEqual([]);
  }));

describe('while a replica is down', () => {
  const unlinked = boards().replaceAll(/, onDelete: \w+/g, '');

  async function pushAndPrepare(site) {
    site.at().schemas.startFinishing();
    await site.at().push(boards());
    await site.settle(45_000);
  }

  async function deleteWithoutReplica(site) {
    site.world.servers[0].crash();
    await site.settle();
    await site.delete('Board', 'a');
    await site.settle(8_000);
  }

  test.each([
    ['by default', boards()],
    ['with siblings', siblings],
    ['with writes at QUORUM', boards({ model: '@model(minimumWriteLevel: QUORUM)' })],
  ])('a cascade finishes %s', (_name, sdl) =>
    withCascades(sdl, async (site) => {
      await site.fill(records);
      await deleteWithoutReplica(site);
      expect(await site.keys('Note', 'QUORUM')).toEqual(['onB1']);
      site.world.servers[0].recover();
      await site.settle(20_000);
      await expectBoardDeleted(site);
    }),
  );

  test('a cascade that was added to an existing model finishes once its records are prepared', () =>
    withCascades(unlinked, async (site) => {
      await site.fill(records);
      await pushAndPrepare(site);
      await deleteWithoutReplica(site);
      expect(await site.keys('Note', 'QUORUM')).toEqual(['onB1']);
    }));

  test('a cascade waits for an earlier move that only this replica holds, and health says so', () =>
    withCascades(
      unlinked,
      async (site) => {
        const { world } = site;
        await site.fill(records);
        for (const server of world.servers.slice(1)) server.crash();
        await site.move('Card', 'a1', 'b', { level: 'ONE' });
        // The write is forwarded after its acknowledgment.
        await site.settle();
        for (const server of world.servers.slice(1)) server.recover();
        await site.settle(10_000);
        await site.at().push(boards());
        // A background read could otherwise repair the other replicas.
        world.servers[0].crash();
        await site.settle(45_000);
        await deleteWithoutReplica(site);
        expect((await site.records('Card', 'QUORUM')).a1).toEqual({ boardId: 'a' });
        const { advice } = await site.at(1).store.cluster().checkHealth();
        expect(advice.map(({ text }) => text)).toEqual(
          expect.arrayContaining([
            expect.stringMatching(/^The cascades to model Card .* need every replica/),
            expect.stringMatching(/"Apply deletions of Board to Card.boardId" .* is stuck/),
          ]),
        );
        world.servers[0].recover();
        await site.settle(20_000);
        expect((await site.records('Card')).a1).toEqual({ boardId: 'b' });
        expect(await site.keys('Note')).toEqual(['onA1', 'onB1']);
        expect(await site.jobs()).toEqual([]);
      },
      { withoutHints: true },
    ));
});

test('a tombstone is not purged before its children are done', () =>
  withCascades(
    boards(),
    async (site) => {
      await site.fill(records);
      for (const loop of site.loops) loop.stop();
      await site.delete('Board', 'a', { level: 'ALL' });
      const { repair } = site.at().assembled;
      const reap = async () => {
        await site.settle();
        return repair.reaper.reap((await repair.keyspaces()).find(({ name }) => name === 'Board'));
      };
      expect(await reap()).toEqual({ collected: 0, kept: 1 });
      await site.killAll();
      await site.settle(8_000);
      await expectBoardDeleted(site);
      expect(
        await site
          .at()
          .assembled.repair.reaper.reap(
            (await site.at().assembled.repair.keyspaces()).find(({ name }) => name === 'Board'),
          ),
      ).toEqual({ collected: 1, kept: 0 });
    },
    { tombstoneGraceMs: 1_000 },
  ));

test('a scan finds the deletions that a trimmed log has lost', () => {
  let isTrimmed = false;
  const source = (inner) => ({
    ...inner,
    async open(events) {
      const session = await inner.open(events);
      const read = async (...args) =>
        isTrimmed
          ? { kind: 'gap', reason: 'trimmed', position: await session.head() }
          : session.read(...args);
      return { read, head: () => session.head(), close: () => session.close() };
    },
  });
  return withCascades(
    boards(),
    async (site) => {
      await site.fill({ ...records, Board: { ...records.Board, 0: {} } });
      await site.fill({ Card: many('first', 300, () => ({ boardId: '0' })) });
      isTrimmed = true;
      await site.delete('Board', 'a');
      await site.settle(1_000);
      isTrimmed = false;
      await site.settle();
      expect((await site.keys('Card')).filter((key) => !key.startsWith('first'))).toEqual([
        'b1',
        'orphan',
      ]);
      expect(await site.keys('Note')).toEqual(['onB1']);
    },
    { defect: { source } },
  );
});

test('a large cascade reports its progress, lets a small one pass, and survives its gateway', () => {
  let deletions = 0;
  const paused = Promise.withResolvers();
  // The gateway hangs in its third slice.
  let world;
  const store = (inner) => ({
    async delete(...args) {
      await world.sleep(100);
      if (++deletions !== 520) return inner.delete(...args);
      paused.resolve();
      return new Promise(() => undefined);
    },
  });
  return withCascades(
    boards(),
    async (site) => {
      ({ world } = site);
      await site.fill({
        Board: { big: {}, small: {} },
        Card: { ...many('c', 700, () => ({ boardId: 'big' })), small: { boardId: 'small' } },
      });
      await site.settle(10_000);
      await site.delete('Board', 'big');
      await site.delete('Board', 'small');
      await paused.promise;
      expect(await site.keys('Card')).not.toContain('small');
      const job = (await site.jobs(1)).find(({ id }) => id.startsWith('Card'));
      expect(job).toMatchObject({
        description: 'Apply deletions of Board to Card.boardId',
        keyspaces: ['Card', 'Board'],
      });
      expect(job.processed).toBeGreaterThan(0);
      await site.killAll();
      await site.settle(12_000);
      expect(await site.keys('Card')).toEqual([]);
    },
    { defect: { store } },
  );
});

test('a key that may not use the child cannot add onDelete to it', () =>
  withCascades(boards({ onDelete: '' }), async (site) => {
    const as = { ...admin, keyspaces: ['Board', 'Note', 'Pin'] };
    expect(await failure(site.at().push(boards(), { as }))).toMatchObject({ code: 'FORBIDDEN' });
  }));
