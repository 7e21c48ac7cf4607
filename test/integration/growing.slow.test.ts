import { gql } from '@apollo/client';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { connect } from '../../packages/client/src/connect.ts';
import { startGateway } from '../../src/app/assembly/gateway.ts';
import { checkConfig } from '../../src/base/config/config.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { startTestCluster } from '../support/cluster.ts';
import { addresses } from '../support/edge.ts';
import { eventually, pause } from '../support/store.ts';
import { generousTimeouts } from '../support/timeouts.ts';
import { mustSend, userToken } from '../support/user-requests.ts';

const isMember = (value) => `"auth.sub in get('Board', ${value}.boardId).members"`;
const child = (name, args) => `
  type ${name} @model${args} @index(name: "byBoard", fields: ["boardId"])
    @allow(to: [READ, UPDATE], when: ${isMember('value')})
    @allow(to: [CREATE], when: ${isMember('newValue')}) {
    id: ID! @generated  boardId: ID! @immutable  title: String!  votes: Int! @counter
  }`;
const sdl = (noteArgs = '') => `
  type Board @model @allow(to: [READ], when: "auth.sub in value.members") { id: ID!  members: [ID!]! }
  ${child('Task', '(partitionBy: "boardId")')}
  ${child('Note', noteArgs)}`;

const boards = ['a', 'b', 'c', 'd'];
const lists = boards.flatMap((boardId) => ['Task', 'Note'].map((model) => ({ model, boardId })));
const listOf = (model) =>
  `query ($boardId: ID!) { list: ${model.toLowerCase()}sByBoard(boardId: $boardId, first: 200) { nodes { id votes } } }`;

let cluster;
const gateways = [];
const clients = [];
const admin = (query, variables) => mustSend(gateways[0].url, query, variables);
const push = (text) =>
  admin('mutation ($text: String!) { pushSchema(sdl: $text) { version } }', { text });

beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 6 });
  const input = {
    replicas: cluster.replicas.map(({ id, url }) => ({ id, url })),
    signingKeys: ['a signing key for tests, long enough'],
    listen: { port: 0, host: '127.0.0.1' },
    timeouts: generousTimeouts,
    auth: { anonymousTenant: 'demo' },
    topology: { share: 1 },
  };
  const initialMembers = input.replicas.slice(0, 3).map(({ id }) => id);
  for (let index = 0; index < 2; index += 1) {
    const config = checkConfig(input, 'test');
    const gateway = await startGateway({ config, log: silentLog, mode: 'dev', initialMembers });
    gateways.push({ ...addresses(gateway.port), close: () => gateway.drain() });
  }
}, 120_000);
afterAll(async () => {
  for (const client of clients) client.stop();
  await Promise.all(gateways.map((gateway) => gateway.close()));
  await cluster.stop();
}, 60_000);

/** Opens every list in a user's Apollo client. `shown` returns each list's votes by ID. */
async function openPage(sub, { url }) {
  const token = await userToken(url, { sub });
  const client = connect(url, { credential: () => token });
  clients.push(client);
  const [results, errors] = [[], []];
  lists.forEach(({ model, boardId }, index) =>
    client.watchQuery({ query: gql(listOf(model)), variables: { boardId } }).subscribe((result) => {
      results[index] = result.data?.list.nodes;
      if (result.error) errors.push(result.error.message);
    }),
  );
  const shown = () =>
    results.map((nodes) => Object.fromEntries(nodes.map(({ id, votes }) => [id, votes])));
  return { client, shown, errors };
}

/** Creates records and votes for them until stopped. `expected` has the acknowledged state. */
function startWriting({ client }, expected) {
  let isOver = false;
  const mutate = async (text, variables) =>
    (await client.mutate({ mutation: gql(text), variables })).data.result;
  const running = (async () => {
    for (let step = 0; !isOver; step += 1) {
      const index = step % lists.length;
      const [{ model, boardId }, votes] = [lists[index], expected[index]];
      const id = Object.keys(votes).at(-1);
      if (id === undefined || step % 3 === 0) {
        const create = `mutation ($input: Create${model}Input!) { result: create${model}(input: $input) { id } }`;
        votes[(await mutate(create, { input: { boardId, title: `step ${step}` } })).id] = 0;
      } else {
        const vote = `mutation ($id: ID!) { result: update${model}(id: $id, input: { votes: { increment: 1 } }) { id } }`;
        await mutate(vote, { id });
        votes[id] += 1;
      }
      await pause(100);
    }
  })();
  running.catch(() => undefined);
  return () => ((isOver = true), running);
}

const settled = () =>
  eventually(async () => {
    const state = await admin(
      '{ topologyChange { stage waitsFor } keyspace(name: "Note") { targetPartitioner } }',
    );
    expect(state).toEqual({ topologyChange: null, keyspace: { targetPartitioner: null } });
  }, 120_000);

async function holders(model) {
  const sql = "select 1 from cells where keyspace = $1 and siblings <> '[]' limit 1";
  const rows = await Promise.all(cluster.replicas.map(({ id }) => cluster.query(id, sql, [model])));
  return rows.flat().length;
}

test("a cluster grows from 3 to 6 and a model is hashed, while two users' pages stay live", async () => {
  await eventually(() => push(sdl()), 60_000);
  for (const id of boards)
    await admin(`mutation { createBoard(input: { id: "${id}", members: ["ada", "bob"] }) { id } }`);
  for (const { url } of gateways)
    for (const { model } of lists)
      await eventually(() => mustSend(url, listOf(model), { boardId: 'a' }));
  const pages = [await openPage('ada', gateways[0]), await openPage('bob', gateways[1])];
  const expected = lists.map(() => ({}));

  /** Both users write during `change` and briefly after it. Then both pages must show all of it. */
  const whileWriting = async (change) => {
    const stops = pages.map((page) => startWriting(page, expected));
    await change();
    await settled();
    await pause(1_500);
    await Promise.all(stops.map((stop) => stop()));
    for (const { shown } of pages) await eventually(async () => expect(shown()).toEqual(expected));
  };

  await whileWriting(async () => {
    const plan = '{ topologyPlan(add: ["replica-4", "replica-5", "replica-6"]) { id } }';
    const { id } = (await eventually(() => admin(plan), 30_000)).topologyPlan;
    await admin('mutation ($id: ID!) { commitTopology(plan: $id) { stage } }', { id });
  });
  expect(await holders('Note')).toBe(3);
  expect(await holders('Task')).toBeGreaterThan(3);

  await whileWriting(async () => {
    await push(sdl('(partitioner: CONSISTENT_HASH)'));
    // Each replica gets about half of the notes, so one could have none of only a few.
    const notes = expected.filter((_, index) => lists[index].model === 'Note');
    await eventually(async () => expect(notes.flatMap(Object.keys).length).toBeGreaterThan(24));
  });
  expect(await holders('Note')).toBe(6);
  expect(pages.flatMap(({ errors }) => errors)).toEqual([]);
}, 300_000);
