import { valueBytes } from '../harness/options.ts';
import type { Running, Template } from '../harness/contender.ts';
import { send } from '../harness/fill.ts';
import { filler, keyAt, userAt } from '../harness/load.ts';
import { listRows } from '../harness/operations.ts';
import { rootField } from '../harness/post.ts';
import { editTitles } from './history.ts';
import { putAll } from './setup.ts';

// A typed application of boards, tasks and people, with the same records and requests for Quorate and PostGraphile.

const tasksPerBoard = 50;
/** Task n is on board n modulo this count, and user n is the member of board n. */
export const boardCount = listRows / tasksPerBoard;
const people = 500;
const overview = { boards: 20, tasks: 5 } as const;
const teams = listRows / (overview.boards * overview.tasks);

export const boardsSdl = `
  type Board @model @allow(to: [READ], when: "auth.sub in value.members") {
    id: ID!
    name: String!
    members: [ID!]!
    tasks: TaskConnection! @hasMany(index: "byBoard")
  }
  type Person @model @allow(to: [READ], when: "has(auth.sub)") { id: ID! name: String! }
  type Task @model @index(name: "byBoard", fields: ["boardId"])
    @allow(to: [READ, UPDATE], when: "auth.sub in get('Board', value.boardId).members") {
    id: ID!
    title: String!
    boardId: ID!
    board: Board @belongsTo(field: "boardId")
    assigneeId: ID!
    assignee: Person @belongsTo(field: "assigneeId")
  }`;

const times = <T>(length: number, at: (number: number) => T): T[] =>
  Array.from({ length }, (_, number) => at(number));

const boardOf = (key: string, number: number) => ({
  key,
  value: { name: key, members: [userAt(number % boardCount)] },
});
const taskOf = (key: string, boardId: string, assignee: number) => ({
  key,
  value: { title: key + filler(valueBytes), boardId, assigneeId: keyAt(assignee % people) },
});

const persons = times(people, (number) => ({ key: keyAt(number), value: { name: keyAt(number) } }));
const boards = times(boardCount, (number) => boardOf(keyAt(number), number));
/** In the order of their boards. The tasks of a board all have different assignees. */
const tasks = boards.flatMap(({ key }, board) =>
  times(tasksPerBoard, (index) =>
    taskOf(keyAt(index * boardCount + board), key, board * tasksPerBoard + index),
  ),
);
/** Each team has one overview's worth of boards and tasks. Their keys sort after the others. */
const teamBoards = times(teams * overview.boards, (number) =>
  boardOf(`team/${keyAt(number % teams)}/${number}`, number),
);
const teamTasks = teamBoards.flatMap(({ key }, board) =>
  times(overview.tasks, (index) => taskOf(`${key}/${index}`, key, board + index)),
);

export async function createBoards(gateway: Running): Promise<void> {
  const query = 'mutation ($sdl: String!) { pushSchema(sdl: $sdl) { version } }';
  await send(gateway.origin, 0, { query, variables: { sdl: boardsSdl } });
  await putAll(gateway, 'Person', persons);
  await putAll(gateway, 'Board', boards);
  await putAll(gateway, 'Task', tasks);
  await editTitles(gateway, 'Task', tasks);
}

/** Adds the records that `teamBoards` reads. */
export async function createTeams(gateway: Running): Promise<void> {
  await putAll(gateway, 'Board', teamBoards);
  await putAll(gateway, 'Task', teamTasks);
  await editTitles(gateway, 'Task', teamTasks);
}

function insert(table: string, rows: readonly (readonly string[])[]): string {
  return `insert into ${table} values ${rows.map((row) => `('${row.join("', '")}')`).join(', ')}`;
}

/** Creates all the records in tables that have foreign keys and indexes. */
export const boardsSql = `
  create table people (key text collate "C" primary key, name text not null);
  create table boards (key text collate "C" primary key, name text not null, team text collate "C" not null);
  create table tasks (key text collate "C" primary key, title text not null,
    board_key text collate "C" not null references boards, assignee_key text collate "C" not null references people);
  ${insert(
    'people',
    persons.map(({ key }) => [key, key]),
  )};
  ${insert(
    'boards',
    [...boards, ...teamBoards].map(({ key }) => [key, key, key.split('/')[1] ?? '']),
  )};
  ${insert(
    'tasks',
    [...tasks, ...teamTasks].map(({ key, value }) => [
      key,
      value.title,
      value.boardId,
      value.assigneeId,
    ]),
  )};
  create index on boards (team, key);
  create index on tasks (board_key, key);
  create index on tasks (assignee_key)`;

export function request(
  query: string,
  answer: Template['answer'],
  variables: object = { k: '{{key}}' },
): Template {
  return {
    path: '/graphql',
    headers: { authorization: 'Bearer {{secret}}' },
    body: JSON.stringify({ query, variables }),
    answer: { ...answer, marks: [rootField(query)] },
  };
}

/** The pattern matches only a task whose board and assignee were both found. */
function taskList(query: string): Template {
  const pair =
    '"key":"([^"]+)","title":"([^"]+)","board":{"name":"key%d+"},"assignee":{"name":"key';
  return { ...request(query, { pair, pairs: tasksPerBoard }), keys: boardCount };
}

/** The pattern matches only a board with exactly five tasks. The first one's title starts with its board's name. */
function boardList(query: string, variables?: object): Template {
  const others = ',{"title":"[^"]+"}'.repeat(overview.tasks - 1);
  const pair = `"name":"([^"]+)","tasks":{"nodes":%[{"title":"([^"]+)"}${others}%]`;
  return { ...request(query, { pair, pairs: overview.boards }, variables), keys: teams };
}

export function update(query: string, more: object = {}): Template {
  const variables = { k: '{{key}}', title: '{{value}}{{unique}}', ...more };
  const answer = { pair: '"key":"([^"]+)","title":"([^"]+)"' };
  return { ...request(query, answer, variables), keys: listRows };
}

/** Returns Quorate's requests. `tokens` has a JWT for the member of each board. */
export function quorateBoards(tokens: readonly string[]): Running['operations'] {
  const list = taskList(
    `query ($k: ID!) { tasksByBoard(boardId: $k, first: ${tasksPerBoard}, consistency: QUORUM) { nodes { key: id title board { name } assignee { name } } } }`,
  );
  const page = `first: ${overview.boards}, consistency: QUORUM`;
  const nested = `nodes { name tasks(first: ${overview.tasks}) { nodes { title } } }`;
  // The client library sends an idempotency key with every update.
  const updateTask = update(
    'mutation ($k: ID!, $title: String!, $once: String) { updateTask(id: $k, input: { title: $title }, idempotencyKey: $once, consistency: QUORUM) { task { key: id title } } }',
    { once: '{{unique}}' },
  );
  return {
    tasks: list,
    tasksAsUser: { ...list, secrets: tokens },
    tasksUncached: { ...list, headers: { ...list.headers, 'cache-control': 'no-cache' } },
    boards: boardList(`{ boards(${page}) { ${nested} } }`, {}),
    teamBoards: boardList(`query ($k: String!) { boards(prefix: $k, ${page}) { ${nested} } }`, {
      k: 'team/{{key}}/',
    }),
    updateTask,
    updateTaskAsUser: { ...updateTask, secrets: tokens },
  };
}

const peerList = taskList(
  `query ($k: String!) { allTasks(condition: { boardKey: $k }, first: ${tasksPerBoard}) { nodes { key title board: boardByBoardKey { name } assignee: personByAssigneeKey { name } } } }`,
);
const peerNested = `nodes { name tasks: tasksByBoardKey(first: ${overview.tasks}) { nodes { title } } }`;
const peerUpdate = update(
  'mutation ($k: String!, $title: String!) { updateTaskByKey(input: { key: $k, taskPatch: { title: $title } }) { task { key title } } }',
);

/** PostGraphile checks no credential and no rule, so a USER's requests are the same as an API key's. */
export const postgraphileBoards: Running['operations'] = {
  tasks: peerList,
  tasksAsUser: peerList,
  tasksUncached: peerList,
  boards: boardList(`{ allBoards(first: ${overview.boards}) { ${peerNested} } }`, {}),
  teamBoards: boardList(
    `query ($k: String!) { allBoards(condition: { team: $k }, first: ${overview.boards}) { ${peerNested} } }`,
  ),
  updateTask: peerUpdate,
  updateTaskAsUser: peerUpdate,
};
