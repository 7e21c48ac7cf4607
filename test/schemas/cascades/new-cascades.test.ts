import { describe, expect, test } from '@jest/globals';
import { failure } from '../../graphql/models/push/support.ts';
import { boards, caller, withCascades } from './support.ts';

const one = { level: 'ONE' };

describe('after a push that adds onDelete, a gateway that had the old settings', () => {
  const unlinked = boards().replaceAll(/, onDelete: \w+/g, '');
  const records = { Board: { a: {}, b: {} }, Card: { card: { boardId: 'a' } } };
  const onlyBoards = 'type Board @model { id: ID! name: String }';
  const noModels = 'type Other @model { id: ID! name: String }';
  const cached = (sdl, body) =>
    withCascades(sdl, async (site) => {
      for (const name of Object.keys(records)) {
        if (sdl === noModels) await site.at().directory.create('t', name, { conflicts: 'MERGE' });
        await site.at(1).keyspace(name);
      }
      await body(site);
    });
  const link = (site) => site.at().push(boards(), { force: true });

  /** Makes the gateway's calls for some rows wait for `until`, which by default is forever. */
  function stall(
    site,
    calls,
    matches,
    until = new Promise(() => undefined),
    ids = ['r0', 'r1', 'r2'],
  ) {
    for (const replica of site.at(1).assembled.cluster.members.filter(({ id }) => ids.includes(id)))
      for (const name of calls) {
        const call = replica[name].bind(replica);
        replica[name] = (ref, ...rest) =>
          [ref].flat().some(matches) ? until.then(() => call(ref, ...rest)) : call(ref, ...rest);
      }
  }
  const hideSettings = (site) => {
    site.loops[1].stop();
    stall(
      site,
      ['read', 'readMany', 'readDigests'],
      ({ storageName }) => storageName === 'keyspaces',
    );
  };
  const board = { keyspace: 'Board', key: 'a', value: '{}' };
  const slow = { timeoutMs: 30_000 };

  test('moves by consensus as soon as the cascade applies', () =>
    cached(unlinked, async (site) => {
      await site.fill(records);
      const pushing = site.at().push(boards());
      while (!(await site.at().keyspace('Card')).cascadesSinceMs) await site.settle(100);
      const { receipt } = await site.move('Card', 'card', 'b', one, 1);
      expect(receipt.level).toBe('LINEARIZABLE');
      await pushing;
    }));

  test.each([
    ['', unlinked, false],
    [', if it cannot read the settings', unlinked, true],
    [' to a keyspace without a model', noModels, false],
    [' to a keyspace without a model, if it cannot read the settings', noModels, true],
  ])('does not acknowledge a move that it began before the push%s', (_, sdl, isCutOff) =>
    cached(sdl, async (site) => {
      await site.fill(records);
      if (isCutOff) hideSettings(site);
      const pushing = site.settle(200).then(() => link(site));
      stall(site, ['swap'], ({ key }) => key === 'card', pushing);
      const moving = site.move('Card', 'card', 'b', { ...one, ...slow }, 1);
      const message = expect.stringContaining('cascade');
      expect(await failure(moving)).toMatchObject({ code: 'WRITE_UNCERTAIN', message });
    }),
  );

  test('keeps a move that one replica stored while SET_NULL cleared the old parent', () =>
    cached(unlinked, async (site) => {
      const { network, gateways } = site.world;
      await site.fill({ ...records, Pin: { pin: { boardId: 'a' } } });
      const changes = [{ kind: 'set', path: '/title', value: '"kept"' }];
      const pin = { keyspace: 'Pin', key: 'pin' };
      // One replica alone cannot build on a consensus version.
      await site.at(1).store.update(caller, { ...pin, changes }, { level: 'ALL' });
      for (const loop of site.loops) loop.stop();
      const isClearing = Promise.withResolvers();
      const isPin = ({ key }) => key === 'pin';
      stall(site, ['read', 'readMany', 'readDigests'], isPin, isClearing.promise);
      stall(site, ['swap'], isPin, undefined, ['r1', 'r2']);
      const move = {
        ...pin,
        idempotencyKey: 'move',
        changes: [{ kind: 'set', path: '/boardId', value: '"b"' }],
      };
      const moving = failure(site.at(1).store.update(caller, move, { ...one, ...slow }));
      await link(site);
      site.defect.store = (store) => ({
        async update(...args) {
          if (args[1].changes[0].value !== 'null') return store.update(...args);
          network.cut(gateways[0].name, 'r0');
          isClearing.resolve();
          await moving;
          await store.update(...args);
          network.heal();
        },
      });
      site.start(0);
      await site.delete('Board', 'a');
      expect(await moving).toMatchObject({ code: 'WRITE_UNCERTAIN' });
      await site.settle(5_000);
      await site.at().store.update(caller, move, one);
      await site.settle(10_000);
      expect(await site.records('Pin')).toEqual({ pin: { boardId: 'b', title: 'kept' } });
    }));

  test.each([
    ['a model', onlyBoards],
    ['no model', noModels],
  ])('and cannot read the new ones, does not create a parent again that had %s', (_, sdl) =>
    cached(sdl, async (site) => {
      hideSettings(site);
      await link(site);
      for (const loop of site.loops) loop.stop();
      await site.fill(records);
      await site.delete('Board', 'a');
      const { message } = await failure(site.at(1).store.put(caller, board, slow));
      expect(message).toMatch(/its model has changed/);
      expect(await site.keys('Board')).toEqual(['b']);
    }),
  );

  describe.each(['ONE', 'LINEARIZABLE'])('and a slow put at %s that meets a deletion', (level) => {
    /** The put reaches the replicas after `meanwhile` and the deletion. */
    const putLate = async (site, meanwhile) => {
      for (const loop of site.loops) loop.stop();
      const deleting = site.settle(200).then(async () => {
        await meanwhile();
        await site.at().put('Board', 'a', {});
        await site.delete('Board', 'a', { level: 'ALL' });
      });
      stall(site, ['read', 'swap', 'prepare'], ({ key }) => key === 'a', deleting);
      return site.at(1).store.put(caller, board, { level, ...slow });
    };

    test('does not create a parent again', () =>
      cached(onlyBoards, async (site) => {
        const { code } = await failure(putLate(site, () => link(site)));
        expect([code, await site.keys('Board')]).toEqual(['CONTENDED', []]);
      }));

    test('creates any other record again', () =>
      cached(onlyBoards, async (site) => {
        await putLate(site, () => site.settle(6_000));
        expect(await site.keys('Board')).toEqual(['a']);
      }));
  });

  test('creates a parent again without the children of a new model', () =>
    cached(onlyBoards, async (site) => {
      await site.at().push(boards());
      for (const loop of site.loops) loop.stop();
      await site.fill(records);
      await site.delete('Board', 'a');
      await site.at(1).put('Board', 'a', {});
      expect(await site.keys('Card')).toEqual([]);
    }));

  test('finishes the push and starts its cascades if the pushing gateway dies while it waits', () =>
    cached(unlinked, async (site) => {
      await site.fill(records);
      site.at(1).schemas.startFinishing();
      site
        .at()
        .push(boards())
        .catch(() => undefined);
      await site.settle(3_000);
      expect(await site.at(1).keyspace('Card')).not.toHaveProperty('cascadesSinceMs');
      await site.kill(0);
      await site.settle(30_000);
      await site.delete('Board', 'a');
      await site.settle();
      expect(await site.keys('Card')).toEqual([]);
    }));

  test.each([
    [unlinked, /model "Card" needs every replica.* move/],
    [onlyBoards, /model "Board" needs every replica.* children/],
  ])('could be cut off with a replica, so the push needs them all (%#)', (sdl, reason) =>
    cached(sdl, async (site) => {
      site.world.servers[2].crash();
      const before = await site.at().state();
      const error = await failure(site.at().push(boards()));
      expect(JSON.stringify([error.message, error.details]).replaceAll('\\', '')).toMatch(reason);
      expect(await site.at().state()).toEqual(before);
    }),
  );
});
