import { valueBytes, type Options } from '../comparison/options.ts';
import { compare, type Case } from '../comparison/rounds.ts';
import type { Running, Template } from '../harness/contender.ts';
import { send } from '../harness/fill.ts';
import { filler, keyAt } from '../harness/load.ts';
import { arePeersInstalled } from '../peers/install.ts';
import { startPostGraphile } from '../peers/postgraphile.ts';
import { putAll, startGateway } from '../rules/application.ts';

const pageSize = 50;
const boards = 100;
const tasks = boards * pageSize;
/** The tasks of a board all have different assignees. */
const people = 500;

const sdl = `
  type Board @model { id: ID! name: String! }
  type Person @model { id: ID! name: String! }
  type Task @model @index(name: "byBoard", fields: ["boardId"]) {
    id: ID!
    title: String!
    boardId: ID!
    board: Board @belongsTo(field: "boardId")
    assigneeId: ID!
    assignee: Person @belongsTo(field: "assigneeId")
  }`;

/** Compares a typed get with the generic one, and a list with relations with the same list in PostGraphile. */
export async function compareRequests(options: Options): Promise<void> {
  await using running = new AsyncDisposableStack();
  const gateway = running.adopt(await startGateway(options), (item) => item.stop());
  await preload(gateway);
  const getCase = (name: string, field: string, baseline?: string): Case => {
    const get = template(field, { pair: '"key":"([^"]+)".-"title":"([^"]+)"' });
    const server = { ...gateway, operations: { get } };
    return { name, operation: 'get', running: server, keys: tasks, baseline, hasOwnCode: true };
  };
  const listCase = (name: string, server: Running, baseline?: string): Case => ({
    name,
    operation: 'range',
    running: server,
    keys: boards,
    baseline,
  });
  const range = listTemplate(
    `tasksByBoard(boardId: $k, first: ${pageSize}, consistency: QUORUM) { nodes { key: id title board { name } assignee { name } } }`,
  );
  const gets = [
    getCase(
      'get, generic',
      'query ($k: String!) { get(keyspace: "Task", key: $k, consistency: QUORUM) { entry { key current { value } } } }',
    ),
    getCase(
      'get, typed',
      'query ($k: ID!) { task(id: $k, consistency: QUORUM) { key: id title boardId assigneeId } }',
      'get, generic',
    ),
  ];
  await compare(gets, options);
  const lists = [listCase('list, typed', { ...gateway, operations: { range } })];
  const peerName = 'list, PostGraphile';
  if (!arePeersInstalled())
    console.log('Skipping PostGraphile. To install it, run "npm ci" in bench/peers.');
  else if (options.match.test(peerName)) {
    const peer = running.adopt(await startPeer(options), (item) => item.stop());
    lists.push(listCase(peerName, peer, 'list, typed'));
  }
  // Requests that are cut off at the end of a round use CPU without being counted, which distorts a short round.
  await compare(lists, { ...options, seconds: 3 * options.seconds });
}

function template(query: string, answer: Template['answer']): Template {
  const body = JSON.stringify({ query, variables: { k: '{{key}}' } });
  return { path: '/graphql', headers: { authorization: 'Bearer {{secret}}' }, body, answer };
}

/** The pattern matches only a task whose board and assignee were both found. */
function listTemplate(field: string, keyType = 'ID'): Template {
  const pair = '"key":"([^"]+)","title":"([^"]+)","board":{"name":"[^"]+"},"assignee":{"name":"';
  return template(`query ($k: ${keyType}!) { ${field} }`, { pair, pairs: pageSize });
}

async function preload(gateway: Running): Promise<void> {
  const query = 'mutation ($sdl: String!) { pushSchema(sdl: $sdl) { version } }';
  await send(gateway.origin, 0, { query, variables: { sdl } });
  const records = (length: number, valueOf: (number: number) => object) =>
    Array.from({ length }, (_, number) => ({ key: keyAt(number), value: valueOf(number) }));
  const named = (number: number) => ({ name: keyAt(number) });
  const task = (number: number) => ({
    title: keyAt(number) + filler(valueBytes),
    boardId: keyAt(Math.floor(number / pageSize)),
    assigneeId: keyAt(number % people),
  });
  await putAll(gateway, 'Board', records(boards, named));
  await putAll(gateway, 'Person', records(people, named));
  await putAll(gateway, 'Task', records(tasks, task));
}

/** Starts PostGraphile on one Postgres, with the same records in tables that have foreign keys and indexes. */
function startPeer(options: Options): Promise<Running> {
  const key = (number: string): string => `'key' || lpad((${number})::text, 9, '0')`;
  const sql = `
    create table boards (key text collate "C" primary key, name text not null);
    create table people (key text collate "C" primary key, name text not null);
    create table tasks (key text collate "C" primary key, title text not null,
      board_key text collate "C" not null references boards, assignee_key text collate "C" not null references people);
    insert into boards select ${key('n')}, ${key('n')} from generate_series(0, ${boards - 1}) n;
    insert into people select ${key('n')}, ${key('n')} from generate_series(0, ${people - 1}) n;
    insert into tasks select ${key('n')}, ${key('n')} || '${filler(valueBytes)}',
      ${key(`n / ${pageSize}`)}, ${key(`n % ${people}`)} from generate_series(0, ${tasks - 1}) n;
    create index on tasks (board_key, key);
    create index on tasks (assignee_key);
    analyze`;
  const range = listTemplate(
    `allTasks(condition: { boardKey: $k }, first: ${pageSize}) { nodes { key title board: boardByBoardKey { name } assignee: personByAssigneeKey { name } } }`,
    'String',
  );
  return startPostGraphile(options, sql, { range });
}
