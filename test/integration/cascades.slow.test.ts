import { createHash } from 'node:crypto';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { startTestCluster } from '../support/cluster.ts';
import { bearer } from '../support/edge-users.ts';
import { Quorate } from '../support/quorate.ts';
import { connectSocket } from '../support/socket.ts';
import { eventually } from '../support/store.ts';

const sdl = `
  type Board @model
    @allow(to: [CREATE], when: "has(auth.sub)")
    @allow(to: [READ, DELETE], when: "value.owner == auth.sub") {
    id: ID! @generated
    owner: ID! @createdBy
    name: String!
  }
  type Card @model @index(name: "byBoard", fields: ["boardId"]) @allow(to: [READ, CREATE], when: "has(auth.sub)") {
    id: ID! @generated
    boardId: ID!
    board: Board @belongsTo(field: "boardId", onDelete: CASCADE)
  }
  type Pin @model @index(name: "byBoard", fields: ["boardId"]) @allow(to: [READ, CREATE], when: "has(auth.sub)") {
    id: ID! @generated
    boardId: ID
    updatedAt: DateTime! @updatedAt
    board: Board @belongsTo(field: "boardId", onDelete: SET_NULL)
  }`;
const adminKey = 'key-of-the-administrator';
const cardCount = 2_000;
let cluster;
let quorate;
let file;

beforeAll(async () => {
  cluster = await startTestCluster({ shared: true });
  quorate = new Quorate();
  const secretHash = createHash('sha256').update(adminKey).digest('hex');
  file = quorate.configure('quorate.json', {
    replicas: cluster.replicas.map(({ id, url }) => ({ id, url })),
    signingKeys: ['the key that both gateways of this test share'],
    listen: { port: 0, host: '127.0.0.1' },
    auth: { apiKeys: [{ tenant: 't', role: 'ADMIN', secretHash }] },
    keyspaces: [{ tenant: 't', name: 'demo' }],
  });
});
afterAll(async () => {
  await quorate.close();
  await cluster.stop();
});

async function send({ url }, credential, query, variables = {}) {
  const headers = { 'content-type': 'application/json', ...bearer(credential) };
  const response = await fetch(url, {
    method: 'POST',
    headers,
    body: JSON.stringify({ query, variables }),
  });
  const { data, errors } = await response.json();
  if (errors) throw new Error(JSON.stringify(errors));
  return Object.values(data)[0];
}

test("a user's deletion finishes after its gateway is killed, while another user writes", async () => {
  const first = await quorate.serve(file);
  await send(first, adminKey, 'mutation ($sdl: String!) { pushSchema(sdl: $sdl) { version } }', {
    sdl,
  });
  const signIn = async (sub) =>
    (
      await send(
        first,
        adminKey,
        `mutation { createUserToken(claims: { sub: "${sub}" }) { token } }`,
      )
    ).token;
  const [ada, ben] = [await signIn('ada'), await signIn('ben')];
  const create = (gateway, user, model, input) =>
    send(gateway, user, `mutation { create${model}(input: { ${input} }) { id } }`).then(
      ({ id }) => id,
    );
  const [doomed, kept] = [
    await create(first, ada, 'Board', 'name: "a"'),
    await create(first, ben, 'Board', 'name: "b"'),
  ];
  const watched = await create(first, ben, 'Card', `boardId: "${doomed}"`);
  const pin = await create(first, ben, 'Pin', `boardId: "${doomed}"`);
  for (let from = 0; from < cardCount; from += 500) {
    const items = Array.from({ length: 500 }, (_, at) => ({
      key: `card${from + at}`,
      value: { boardId: doomed },
    }));
    await send(
      first,
      adminKey,
      'mutation ($items: [PutItem!]!) { putMany(keyspace: "Card", items: $items) { session } }',
      { items },
    );
  }
  const second = await quorate.serve(file);
  const count = async (board) =>
    (await send(second, ben, `{ cardsByBoard(boardId: "${board}") { totalCount } }`)).totalCount;
  const readPin = () => send(second, ben, `{ pin(id: "${pin}") { boardId updatedAt } }`);
  const pinned = await readPin();
  const socket = await connectSocket(second, bearer(ben));
  const query = `subscription { cardChanged(id: "${watched}") { __typename ... on CardLeft { id } } }`;
  socket.send({ type: 'subscribe', id: '1', payload: { query } });
  await socket.next();

  await send(first, ada, `mutation { deleteBoard(id: "${doomed}") { id } }`);
  while (!(await socket.next()).text.includes('CardLeft'));
  first.program.child.kill('SIGKILL');
  await first.program.ended;
  expect(await count(doomed)).toBeGreaterThan(0);

  for (const board of [kept, doomed, kept])
    await create(second, ben, 'Card', `boardId: "${board}"`);
  await eventually(async () => expect(await count(doomed)).toBe(0), 60_000);
  expect(await count(kept)).toBe(2);
  const unpinned = await readPin();
  expect(unpinned.boardId).toBeNull();
  expect(unpinned.updatedAt > pinned.updatedAt).toBe(true);
  await socket.close();
}, 120_000);
