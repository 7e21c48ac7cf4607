/**
 * Counts the records that replicas send for a user's live page, without the read cache. Then measures the gateway's CPU
 * time for a write beside subscribers whose filters it does not match.
 */
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parse } from 'graphql';
import { createClient } from 'graphql-ws';
import pg from 'pg';
import { connect } from '../packages/client/src/connect.ts';
import { putAll } from './datasets/setup.ts';
import { usageOf } from './harness/machine.ts';
import { post } from './harness/post.ts';
import { blockSize, growNotes, idOf } from './queries/notes.ts';
import { Farm } from './scale/farm.ts';
import { recordMarker } from './scale/tap.ts';

const records = Number(process.argv[2] ?? 100_000);
const byBoard = "auth.team in get('Board', value.boardId).teams";
const byTime = "now > timestamp('2020-01-01T00:00:00Z') + duration(value.delay)";
const isOpen = 'where: { isDone: { eq: false } }';
const pages = [
  ['a rule on the board', byBoard, ''],
  ['the same, with a filter', byBoard, isOpen],
  ['a rule on each record', '!value.isDone', ''],
  ['a rule on the time', byTime, ''],
] as const;
/** A scan that checks each record reads a random number of them. */
const rounds = 16;

async function pushRule(farm: Farm, rule: string): Promise<void> {
  const sdl = `
    type Board @model { id: ID! teams: [ID!]! }
    type Task @model @index(name: "byBoard", fields: ["boardId"]) @allow(to: [READ], when: "${rule}") {
      id: ID! boardId: ID! title: String! isDone: Boolean! delay: String!
    }`;
  await farm.ask(0, 'mutation ($sdl: String!) { pushSchema(sdl: $sdl, force: true) { version } }', {
    sdl,
  });
  await sleep(2_000);
}

async function fill(farm: Farm): Promise<void> {
  const gateway = { origin: farm.origins[0] };
  const task = { boardId: 'large', title: recordMarker, isDone: false, delay: '1h' };
  await putAll(
    gateway,
    'Board',
    ['large', 'other'].map((key) => ({ key, value: { teams: ['a'] } })),
  );
  await putAll(
    gateway,
    'Task',
    Array.from({ length: blockSize }, (_, at) => ({
      key: idOf(blockSize + at),
      value: { ...task, isDone: at % 4 === 0 },
    })),
  );
  // A new subscription reads the last 15 seconds of the log, which must not contain these writes.
  const aging = sleep(17_000);
  const databases = farm.replicas.map((id) => new pg.Client(farm.urlOf(id)));
  await Promise.all(databases.map((database) => database.connect()));
  await growNotes(databases, 2 * blockSize, blockSize + records);
  await Promise.all([aging, ...databases.map((database) => database.end())]);
}

async function tokenOf(farm: Farm, sub: number): Promise<string> {
  return (
    await farm.ask(
      0,
      `mutation { createUserToken(claims: { sub: "u${sub}", team: "a" }) { token } }`,
    )
  ).token;
}

async function writeElsewhere(farm: Farm, count: number): Promise<void> {
  const update =
    'mutation ($title: String!) { updateTask(id: "other", input: { title: $title }) { id } }';
  for (let at = 0; at < count; at++) {
    await farm.ask(0, update, { title: String(at) });
    await sleep(50);
  }
  await sleep(500);
}

async function measurePage(farm: Farm, args: string) {
  const [[origin], credential] = [farm.origins, await tokenOf(farm, 0)];
  const query = `{ tasksByBoard(boardId: "large", first: 50 ${args}) { nodes { id title } } }`;
  const count = async (work: () => Promise<unknown>) =>
    (await farm.tap.during(work)).reduce((sum, one) => sum + one.records, 0);
  const totals = { query: 0, live: 0, 'other writes': 0 };
  for (let round = 0; round < rounds; round++) {
    totals.query += (await count(() => post(origin, { query }, credential))) / rounds;
    const client = connect(`${origin}/app/graphql`, { credential });
    const open = () => {
      client
        .watchQuery({ query: parse(query) })
        .subscribe(({ error }) => error && console.error(error));
      return sleep(round === 0 ? 3_500 : 1_500);
    };
    totals.live += (await count(open)) / rounds;
    if (round === 0) totals['other writes'] = await count(() => writeElsewhere(farm, 20));
    client.stop();
  }
  return { ...totals, ratio: (totals.live / totals.query).toFixed(2) };
}

/** Returns the milliseconds of a write with 100 and with 1,000 subscribers, and the events that they got. */
async function measureWrites(farm: Farm, field: string) {
  const url = `${farm.origins[0].replace('http', 'ws')}/graphql`;
  const query = `subscription ($where: TaskFilter) { e: tasksChanged(where: $where) { __typename } }`;
  const [clients, result, writes] = [[], { events: 0 }, 60];
  for (const subscribers of [100, 1_000]) {
    while (clients.length < subscribers / 20) {
      const connectionParams = { authorization: `Bearer ${await tokenOf(farm, clients.length)}` };
      const client = createClient({ url, connectionParams, webSocketImpl: WebSocket });
      const opening = Array.from(
        { length: 20 },
        (_, at) =>
          new Promise((resolve, error) => {
            const variables = { where: { [field]: { eq: `${clients.length} ${at}` } } };
            const next = ({ data }) =>
              resolve((result.events += Number(data.e.__typename !== 'FeedBookmark')));
            client.subscribe({ query, variables }, { next, error, complete() {} });
          }),
      );
      clients.push(client);
      await Promise.all(opening);
    }
    await writeElsewhere(farm, 20);
    const before = usageOf(farm.pids).cpuMs;
    await writeElsewhere(farm, writes);
    result[subscribers] = ((usageOf(farm.pids).cpuMs - before) / writes).toFixed(1);
  }
  for (const client of clients) await client.dispose();
  return result;
}

const directory = mkdtempSync(join(tmpdir(), 'quorate-bench-'));
chmodSync(directory, 0o755); // under root, Postgres runs as another user
const settings = {
  limits: { readCacheBytes: 0 },
  repair: { antiEntropy: { everySeconds: 0 } },
  topology: {},
};
const checkout = join(import.meta.dirname, '..');
const farm = await Farm.start({ directory, checkout, tenants: 0, replicas: 3, settings });
process.once('exit', () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
await pushRule(farm, 'has(auth.sub)');
await putAll({ origin: farm.origins[0] }, 'Task', [
  { key: 'other', value: { boardId: 'other', title: '', isDone: false, delay: '1h' } },
]);
console.log("The gateway's CPU milliseconds for a write, by the number of subscribers");
console.table({
  'without an index': await measureWrites(farm, 'title'),
  'with an index': await measureWrites(farm, 'boardId'),
});
await fill(farm);
const rows = {};
for (const [name, rule, args] of pages) {
  await pushRule(farm, rule);
  rows[name] = await measurePage(farm, args);
}
console.log(`Records read for a page of 50 from ${records}`);
console.table(rows);
process.exit();
