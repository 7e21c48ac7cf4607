import { gql } from '@apollo/client';
import { afterEach, describe, expect, test } from '@jest/globals';
import { generatedId } from '../../../packages/client/src/models/writes/generated-id.ts';
import { renamed } from '../../../packages/client/src/models/writes/record-ids.ts';
import { partitionPrefix } from '../../../src/data/models/partition.ts';
import { compile } from '../../graphql/models/support.ts';
import { createTypedWorld, mutations, sdl } from '../typed-world.ts';
import { finish, pass } from '../world.ts';

let world;
afterEach(() => world.close());

const schemaOf = (id) => `${sdl}
  type Room @model(partitionBy: "owner") { id: ID! ${id}  owner: ID! @createdBy  name: String }
  type Line @model(partitionBy: "roomId") { id: ID! ${id}  roomId: ID! @immutable  text: String }`;

const create = (model) =>
  `mutation Create($input: Create${model}Input!) { create${model}(input: $input) { id } }`;
const edit =
  'mutation ($id: ID!, $text: String) { updateLine(id: $id, input: { text: $text }) { id } }';
const stored = () =>
  world.run('ann', '{ rooms { nodes { id owner } } lines { nodes { id roomId text } } }');

describe.each(['@generated', ''])('a partitioned model with "id: ID! %s"', (directive) => {
  test.each([
    ['knows the models', { knowsModels: true }],
    ['has never been online', {}],
    ['is mistaken about its user', { knowsModels: true, isMistaken: true }],
  ])(
    'a client that %s creates a parent and its child offline',
    async (_, { knowsModels, isMistaken }) => {
      world = await createTypedWorld(['ann'], 1, schemaOf(directive));
      world.network.restricted.add('ann');
      const storage = {
        getItem: (key) => (isMistaken && key.startsWith('quorate-author') ? '[null,"eve"]' : null),
        setItem: () => undefined,
        removeItem: () => undefined,
      };
      if (!knowsModels) world.network.cut();
      const client = world.connect({ models: { storage } });
      if (knowsModels) world.query(client, '{ lines { nodes { id } } }');
      await pass();
      world.network.cut();
      // A first failure shows that the client is offline. The outcome of its write is unknown, so an ID could not change.
      const outcomes = [world.mutate(client, mutations.rename, { id: 'p', name: 'a' })];
      await pass(5_000);
      const make = async (model, input) => {
        const ids = [];
        const context = { onRecordId: (id) => ids.push(id) };
        outcomes.push(world.mutate(client, create(model), { input }, { context }));
        await pass();
        return ids;
      };
      const room = await make('Room', { name: 'a' });
      const line = await make('Line', { roomId: room[0] });
      outcomes.push(world.mutate(client, edit, { id: line[0], text: 'offline' }));
      world.network.isDown = false;
      await pass(30_000);
      // The application may hold any ID that the record has had.
      for (const id of line) outcomes.push(world.mutate(client, edit, { id, text: 'online' }));
      await pass();

      expect(new Set(await Promise.all(outcomes))).toEqual(new Set(['OK']));
      expect(await stored()).toEqual({
        rooms: { nodes: [{ id: room.at(-1), owner: 'ann' }] },
        lines: { nodes: [{ id: line.at(-1), roomId: room.at(-1), text: 'online' }] },
      });
      expect(line.at(-1).slice(0, 9)).toBe(partitionPrefix(room.at(-1)));
      const isRight = knowsModels && !isMistaken;
      expect([room.length, line.length]).toEqual(isRight ? [1, 1] : [2, 2]);
      expect(world.requestsNamed('Create').length > 2).toBe(isMistaken === true);
    },
  );
});

test.each([
  ['its first attempt has an unknown outcome', '', true],
  ['it is part of a transaction with an unknown outcome', '@transaction', true],
  ['an earlier field has been applied', '', false],
])('a creation with a wrong prefix is corrected although %s', async (_, directive, isCut) => {
  const schema = schemaOf('').replaceAll('partitionBy', 'minimumWriteLevel: LINEARIZABLE, $&');
  world = await createTypedWorld(['ann'], 1, schema);
  world.network.restricted.add('ann');
  const storage = {
    getItem: (key) => (key.startsWith('quorate-author') ? '[null,"eve"]' : null),
    setItem: () => undefined,
    removeItem: () => undefined,
  };
  const client = world.connect({ models: { storage } });
  world.query(client, '{ lines { nodes { id } } }');
  await pass();
  if (isCut) world.network.cut();
  const text = `mutation ($id: ID!) ${directive} {
    before: createLine(input: { roomId: "lobby" }) { id }
    createRoom(input: { id: $id }) { id }
    after: createLine(input: { roomId: $id }) { id } }`;
  const id = crypto.randomUUID();
  const outcome = world.mutate(client, text, { id }, { context: { draftIds: [id] } });
  await pass(5_000);
  world.network.isDown = false;
  await pass(30_000);

  expect(await outcome).toBe('OK');
  const { rooms, lines } = await stored();
  expect(rooms.nodes).toMatchObject([{ owner: 'ann' }]);
  expect(lines.nodes.map(({ roomId }) => roomId).sort()).toEqual([rooms.nodes[0].id, 'lobby']);
});

test('a client that knows no prefixes gets a correction that it can apply repeatedly', async () => {
  const schema = schemaOf('@generated');
  world = await createTypedWorld(['ann'], 1, schema);
  const model = compile(schema).models.find(({ name }) => name === 'Line');
  const older = { ...model, shape: { ...model.shape, partitionBy: undefined } };
  const input = { roomId: 'r' };
  const from = generatedId(older, { user: '', idempotencyKey: 'k', alias: undefined, input });
  const client = world.connect();
  const text = `mutation ($input: CreateLineInput!, $id: ID) {
    createLine(input: $input, idempotencyKey: "k", expectedId: $id) { id } }`;
  const send = (id) => client.mutate({ mutation: gql(text), variables: { input, id } });
  const { errors } = await finish(send(from).catch((error) => error));
  const { generatedId: to, ...others } = errors[0].extensions;
  expect(others).toMatchObject({ field: 'expectedId', value: from, user: '', outcome: 'NONE' });
  expect(renamed([from, to], [{ model: 'Line', from, to }])).toEqual([to, to]);
  await finish(send(to));
  expect((await stored()).lines.nodes).toMatchObject([{ id: to }]);
});
