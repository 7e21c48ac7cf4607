import { expect, test } from '@jest/globals';
import { partitionPrefix, partitionSplitKeys } from '../../../../src/data/models/partition.ts';
import { seededRandom } from '../../../../src/base/runtime/random.ts';
import { runSeed } from '../../../support/seed.ts';
import { admin, user, withModels } from '../support.ts';

const fields =
  'id: ID!  boardId: ID! @immutable  rank: Int!  size: Int!  status: String!  title: String!';
const visible = `@allow(to: [READ], when: "value.title != 'hidden'")`;
// Twin has the same records as Task, but neither partitions nor indexes. Note has no rule that lets a user read.
const sdl = `
  type Board @model ${visible} { id: ID!  title: String!  tasks: TaskConnection! @hasMany(index: "byBoard") }
  type Task @model(partitionBy: "boardId") ${visible}
    @index(name: "byBoard", fields: ["boardId", "rank"])
    @index(name: "byStatus", fields: ["status"])
    @index(name: "bySize", fields: ["size", "title"]) { ${fields}  board: Board @belongsTo(field: "boardId") }
  type Twin @model ${visible} { ${fields} }
  type Note @model(partitionBy: "boardId") { id: ID!  boardId: ID! @immutable }`;

const boards = ['b0', 'b1', 'b2', 'b3', 'b4', 'b5'];
const random = seededRandom(runSeed);
const pick = (values) => values[Math.floor(random.next() * values.length)];

function withBoards(body) {
  const filled = async (models) => {
    const { put, world } = models;
    const keyspace = world.keyspaces.find(({ name }) => name === 'Task');
    const tasks = boards.flatMap((boardId) =>
      [0, 1, 2, 3, 4, 5].map((rank) => ({
        key: `${partitionPrefix(boardId)}${rank}`,
        value: {
          ...{ boardId, rank, size: pick([1, 2]), status: pick(['open', 'done']) },
          title: pick(['a', 'b', 'hidden']),
        },
      })),
    );
    await Promise.all([
      ...boards.map((id) => put('Board', id, { title: id })),
      ...tasks.flatMap(({ key, value }) => [put('Task', key, value), put('Twin', key, value)]),
    ]);
    await world.sleep(5_000);
    const asked = new Set();
    for (const replica of world.gateways[0].assembled.cluster.replicas)
      for (const method of ['scan', 'pageDigest', 'countRows', 'readMany', 'read']) {
        const send = replica[method].bind(replica);
        replica[method] = (request, options) => {
          if ([request].flat()[0]?.storageName === keyspace.storageName) asked.add(replica.id);
          return send(request, options);
        };
      }
    const owners = world.owners(keyspace, partitionPrefix('b1'));
    /** Returns the replicas that `work` asks for tasks, although they do not hold the board b1. */
    const strangersOf = async (work) => {
      asked.clear();
      await work();
      return [...asked].filter((id) => !owners.includes(id));
    };
    await body({ ...models, strangersOf });
  };
  const settingsOf = ({ shape }) => shape.partitionBy && { splitKeys: partitionSplitKeys };
  return withModels(sdl, filled, { settingsOf, cluster: { replicas: 12 } });
}

const b1 = 'boardId: { eq: "b1" }';

test('a query of one partition asks only its replicas', () =>
  withBoards(async ({ run, follow, put, store, strangersOf }) => {
    const ask = (query, as) => async () => {
      expect((await run(`{ ${query} }`, { as })).errors).toBeUndefined();
    };
    expect(await strangersOf(ask('tasks { totalCount }', admin))).not.toEqual([]);
    for (const as of [admin, user('ada')])
      for (const query of [
        'tasksByBoard(boardId: "b1") { nodes { id } totalCount }',
        `tasksByStatus(status: "open", where: { ${b1} }) { nodes { id } totalCount }`,
        `tasks(where: { ${b1} }) { nodes { id } aggregate { sum { rank } } }`,
        `tasks(where: { ${b1}, size: { eq: 1 } }, orderBy: [{ title: ASC }]) { nodes { id } }`,
        'board(id: "b1") { tasks { nodes { id } totalCount } }',
        'tasks(where: { board: { id: { eq: "b1" } } }) { nodes { id } }',
        'boards(where: { id: { eq: "b1" }, tasks: { some: { size: { eq: 1 } } } }) { nodes { id } }',
      ])
        expect([query, await strangersOf(ask(query, as))]).toEqual([query, []]);

    const value = { boardId: 'b2', rank: 9, size: 1, status: 'open', title: 'a' };
    const { session } = await put('Task', `${partitionPrefix('b2')}9`, value);
    const find = { keyspace: 'Task', index: 'bySize', keyPrefix: partitionPrefix('b1') };
    const inSession = () => store.find(admin, find, { level: 'READ_YOUR_WRITES', session });
    expect(await strangersOf(inSession)).toEqual([]);

    for (const [rank, field] of [
      'tasksByBoardChanged(boardId: "b1", snapshot: true)',
      `tasksChanged(where: { ${b1}, status: { eq: "open" } }, snapshot: true)`,
    ].entries()) {
      const id = `${partitionPrefix('b1')}new${rank}`;
      const live = async () => {
        const events = await follow(
          `subscription { ${field} { __typename ... on TaskChanged { task { id } } } }`,
        );
        await put('Task', id, { ...value, boardId: 'b1' });
        while ((await events.next()).event.task?.id !== id);
        await events.close();
      };
      expect([field, await strangersOf(live)]).toEqual([field, []]);
    }
  }));

test('the receipt of a query by IDs shows a quorum of each partition as asked', () =>
  withBoards(async ({ run, world }) => {
    const keyspace = world.keyspaces.find(({ name }) => name === 'Task');
    const ids = boards.map((id) => `${partitionPrefix(id)}0`);
    const { data } = await run(`{ tasks(where: { id: { in: ${JSON.stringify(ids)} } }) {
      nodes { id } receipt { replicas { replica status } } } }`);
    const asked = data.tasks.receipt.replicas.filter(({ status }) => status !== 'NOT_ASKED');
    const askedFor = (id) =>
      asked.filter(({ replica }) => world.owners(keyspace, id).includes(replica));
    expect(ids.filter((id) => askedFor(id).length < 2)).toEqual([]);
  }));

test("a user's receipt does not show how many ranges hidden records made it read", () =>
  withBoards(async ({ store }) => {
    const { receipt } = await store.range(user('ada'), { keyspace: 'Task' }, { level: 'QUORUM' });
    expect(receipt).toMatchObject({ required: 2, answered: 2, replicas: [] });
  }));

test('results equal those of a model without partitions', () =>
  withBoards(async ({ run }) => {
    const conditions = [
      ...['', '', 'status: { eq: "open" }', 'size: { eq: 1 }', 'rank: { gte: 2 }'],
      ...['size: { eq: 2 }, title: { in: ["a", "hidden"] }', 'id: { gt: "8" }'],
    ];
    const orders = [
      '[]',
      '[{ rank: DESC }]',
      '[{ title: ASC }]',
      '[{ size: ASC }, { title: ASC }]',
    ];
    async function walk(field, args, as) {
      const pages = [];
      for (let after = null, more = true; more;) {
        const selection = 'nodes { id } totalCount pageInfo { hasNextPage endCursor }';
        const query = `{ list: ${field}(${args}, first: 4, after: ${JSON.stringify(after)}) { ${selection} } }`;
        const { data, errors } = await run(query, { as });
        expect(errors).toBeUndefined();
        const { nodes, totalCount, pageInfo } = data.list;
        pages.push({ args, nodes, totalCount });
        [more, after] = [pageInfo.hasNextPage, pageInfo.endCursor];
      }
      return pages;
    }
    for (let n = 0; n < 25; n += 1) {
      const [a, b] = [pick(boards), pick([...boards, 'none'])];
      const partition = pick([
        `boardId: { eq: "${a}" }`,
        `boardId: { in: ["${a}", "${b}"] }`,
        `or: [{ boardId: { eq: "${a}" } }, { boardId: { eq: "${b}" }, size: { eq: 1 } }]`,
      ]);
      const args = `where: { ${partition} ${pick(conditions)} }, orderBy: ${pick(orders)}`;
      const as = pick([admin, user('ada')]);
      expect(await walk('tasks', args, as)).toEqual(await walk('twins', args, as));
    }
    for (const where of ['{}', `{ ${b1} }`]) {
      const denied = await run(`{ notes(where: ${where}) { totalCount } }`, { as: user('ada') });
      expect(denied.code).toBe('FORBIDDEN');
    }
  }));
