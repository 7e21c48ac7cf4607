import { randomUUID } from 'node:crypto';
import { gql } from '@apollo/client';
import { useMutation, useQuery } from '@apollo/client/react';
import { afterEach, describe, expect, test } from '@jest/globals';
import { memoryStorage, outboxOf } from '../typed-world.ts';
import { createWorld, finish, pass } from '../world.ts';

const sdlWith = (directive) => `
  type Board @model(minimumWriteLevel: LINEARIZABLE)
    @allow(to: [READ], when: "auth.sub in value.members")
    @allow(to: [CREATE], when: "auth.sub in newValue.members") {
    id: ID! ${directive}
    members: [ID!]! @set
  }
  type Task @model(minimumWriteLevel: LINEARIZABLE)
    @allow(to: [READ], when: "auth.sub in get('Board', value.boardId).members")
    @allow(to: [CREATE], when: "auth.sub in get('Board', newValue.boardId).members") {
    id: ID! ${directive}
    boardId: ID!
  }`;
const start = gql`
  mutation Start($boardId: ID!) @transaction {
    createBoard(input: { id: $boardId, members: ["ann"] }) {
      id
    }
    createTask(input: { boardId: $boardId }) {
      id
    }
  }
`;
const everything = '{ boards { nodes { id } } tasks { nodes { id boardId } } }';

let world;
afterEach(() => world.close());

describe.each(['@generated', ''])(
  'a board and its first task, with IDs that are "%s"',
  (directive) => {
    async function open(device) {
      const tab = { isClosed: false };
      const client = world.connect({
        credential: () => (tab.isClosed ? undefined : world.token),
        outbox: outboxOf(device.rows, tab),
        models: { storage: device.storage },
      });
      const view = world.show(client, () => ({
        list: useQuery(gql(everything)),
        send: useMutation(start)[0],
      }));
      await pass();
      const close = () => {
        view.close();
        tab.isClosed = true;
        client.stop();
      };
      return { view, close };
    }

    async function begin() {
      world = await createWorld([]);
      await finish(world.gateway.push('ann', sdlWith(directive)));
      world.network.restricted.add('ann');
      return { rows: new Map(), storage: memoryStorage() };
    }

    test.each(['online', 'offline', 'offline until a reload'])('are created %s', async (mode) => {
      const device = await begin();
      let page = await open(device);
      if (mode !== 'online') world.network.cut();
      const [boardId, ids] = [randomUUID(), []];
      const context = { draftIds: [boardId], onRecordId: (id) => ids.push(id) };
      page.view.now.send({ variables: { boardId }, context }).catch(() => {});
      await pass();
      const expected = {
        boards: { nodes: [{ id: ids[0] }] },
        tasks: { nodes: [{ id: ids[1], boardId: ids[0] }] },
      };
      expect(page.view.now.list.data).toMatchObject(expected);
      if (mode.endsWith('reload')) page.close();
      world.network.isDown = false;
      if (mode.endsWith('reload')) page = await open(device);
      await pass(30_000);
      expect(await world.run('ann', everything)).toEqual(expected);
      expect(page.view.now.list.data).toMatchObject(expected);
      expect([ids.length, ids[0] === boardId]).toEqual([2, directive === '']);
    });

    test('are created offline before the client knows the models', async () => {
      const device = await begin();
      world.network.cut();
      const { view } = await open(device);
      const boardId = randomUUID();
      const sending = view.now.send({ variables: { boardId }, context: { draftIds: [boardId] } });
      await pass();
      world.network.isDown = false;
      const { id } = (await finish(sending)).data.createBoard;
      expect((await world.run('ann', everything)).tasks.nodes).toMatchObject([{ boardId: id }]);
    });

    test('need a draft ID that no other text can contain', async () => {
      const { view } = await open(await begin());
      const sending = view.now.send({ variables: { boardId: 'a' }, context: { draftIds: ['a'] } });
      await expect(finish(sending)).rejects.toThrow('must be a list of UUIDs');
    });
  },
);
