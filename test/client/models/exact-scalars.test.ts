import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import {
  decimalKey,
  normalizeDecimal,
} from '../../../packages/client/src/models/schema/decimal.ts';
import { compareDecimals, parseDecimal } from '../../../src/base/json/decimal.ts';
import { createTypedWorld, idsOf, mutations, sdl } from '../typed-world.ts';
import { pass } from '../world.ts';

test('the client spells and orders decimals as a gateway does', () => {
  const text = fc.stringMatching(/^[+-]?[019]{1,3}(\.[015]{0,3})?(e[+-]?[0-4])?$/);
  fc.assert(
    fc.property(text, text, (...texts) => {
      const [a, b] = texts.map(parseDecimal);
      expect(texts.map(normalizeDecimal)).toEqual([a, b]);
      const [left, right] = [a, b].map(decimalKey);
      expect(Number(left > right) - Number(left < right)).toBe(compareDecimals(a, b));
    }),
    { numRuns: 500 },
  );
});

async function withWorld(schema, body) {
  const world = await createTypedWorld(['ann'], 1, schema);
  try {
    await body(world, world.connect());
  } finally {
    await world.close();
  }
}

test('a live list places pending and confirmed decimals by value', () =>
  withWorld(sdl.replace('due: Int!', 'due: Decimal!'), async (world, client) => {
    const list = world.query(
      client,
      '{ list: tasksByProject(projectId: "p", due: { from: 9, to: "30.0" }) { nodes { id due } } }',
    );
    const sorted = world.query(
      client,
      '{ tasks(where: { due: { lt: 30 } }, orderBy: { due: DESC }) { nodes { id } } }',
    );
    const rounded = world.query(
      client,
      '{ tasks(where: { due: { eq: 9007199254740993 } }) { nodes { id } } }',
    );
    await pass(2_000);
    expect(rounded.now.error.message).toContain('as a string');
    expect(JSON.stringify(world.network.follows)).not.toContain('900719925474099');
    await world.run('ann', mutations.update, { id: 'f', input: { due: '9.5' } });
    await pass(2_000);
    expect(idsOf(sorted.now.data.tasks)).toBe('baf');
    world.network.cut();
    void world.mutate(client, mutations.create, {
      input: { id: 'g', projectId: 'p', due: 10.25 },
    });
    void world.mutate(client, mutations.update, { id: 'b', input: { due: '100' } });
    await pass(100);
    expect(list.now.data.list.nodes.map(({ due }) => due)).toEqual(['9.5', '10', '10.25']);
    expect(idsOf(sorted.now.data.tasks)).toBe('gaf');
  }));

test('a query never shows null in a required relation, and other queries keep the record', () =>
  withWorld(sdl.replace('project: Project @', 'project: Project! @'), async (world, client) => {
    await world.run('ann', mutations.update, { id: 'b', input: { projectId: 'q' } });
    const options = { errorPolicy: 'all' };
    const joined = world.query(client, '{ tasks { nodes { id project { id } } } }', {}, options);
    await pass(2_000);
    const plain = world.query(client, '{ tasks { nodes { id } } }');
    const shown = async () => {
      await pass(3_000);
      return [joined, plain].map(({ now }) => idsOf(now.data.tasks));
    };
    expect(await shown()).toEqual(['acdef', 'abcdef']);
    await world.run('ann', mutations.project, { id: 'q' });
    expect(await shown()).toEqual(['abcdef', 'abcdef']);
    await world.run('ann', 'mutation { deleteProject(id: "q") { id } }');
    expect(await shown()).toEqual(['acdef', 'abcdef']);
    const requests = world.network.requests.length;
    await shown();
    expect(world.network.requests).toHaveLength(requests);
    world.network.cut();
    for (const [id, projectId] of ['gp', 'hx'])
      void world.mutate(client, mutations.create, { input: { id, projectId, due: 1 } });
    expect(await shown()).toEqual(['acdefg', 'abcdefgh']);
  }));

test('a required list of references omits the records that are gone, and can be saved', () =>
  withWorld(
    sdl.replace('due: Int!', '$& needIds: [ID!] needs: [Task!]! @belongsTo(field: "needIds")'),
    async (world, client) => {
      await world.run('ann', mutations.update, { id: 'a', input: { needIds: [...'xbycbz'] } });
      const query = world.query(client, '{ task(id: "a") { id needs { id } } }');
      const shown = async () => {
        await pass(3_000);
        return idsOf({ nodes: query.now.data.task.needs });
      };
      expect(await shown()).toBe('bcb');
      await world.run('ann', mutations.remove, { id: 'b' });
      await world.run('ann', mutations.create, { input: { id: 'z', projectId: 'p', due: 1 } });
      expect(await shown()).toBe('cz');
      const input = { ...query.now.data.task, title: 'Saved' };
      const saving = world.mutate(client, mutations.update, { id: 'a', input });
      await shown();
      expect(await saving).toBe('OK');
      world.network.cut();
      void world.mutate(client, mutations.remove, { id: 'c' });
      expect(await shown()).toBe('z');
      const unset = world.query(client, '{ task(id: "z") { needs { id } } }');
      await shown();
      expect(unset.now.data.task.needs).toEqual([]);
    },
  ));
