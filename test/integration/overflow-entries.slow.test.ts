import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { indexLimits } from '../../src/replication/indexing/definition.ts';
import { startRealEdge } from '../support/real-edge.ts';
import { eventually } from '../support/store.ts';
import { mustSend } from '../support/user-requests.ts';

const sdl = `type Post @model
  @index(name: "byTag", fields: ["tags", "rank"]) { id: ID!  tags: [String!]!  rank: Int!  text: String }`;
const count = Math.ceil(indexLimits.overflowBytes / 200_000) + 10;
const filler = Array.from({ length: indexLimits.listEntries }, (_, nth) => `tag ${nth}`);
const slow = 'timeoutMs: 30000';
let edge;
const send = (query, variables?) => mustSend(edge.url, query, variables);

beforeAll(async () => {
  edge = await startRealEdge({}, { shared: true });
  await send('mutation ($sdl: String!) { pushSchema(sdl: $sdl) { version } }', { sdl });
  await eventually(() => send('{ postsByTag(tags: "a") { nodes { id } } }'), 40_000);
  const create = `mutation ($input: CreatePostInput!) { createPost(input: $input, ${slow}) { id } }`;
  for (let nth = 0; nth < count; nth++) {
    const tags = [nth % 90 === 1 ? 'rare' : 'common', ...filler];
    const input = { id: `p${100 + nth}`, tags, rank: nth < 90 ? 2 : 1, text: 'x'.repeat(200_000) };
    await send(create, { input });
  }
});
afterAll(() => edge?.close());

test.each([
  [['rare'], ['p191', 'p101']],
  [['rare', 1], ['p191']],
])('find pages through any number of overflow entries for %j', async (equal, expected) => {
  const query = `query ($equal: [JSON], $after: Cursor) {
    find(keyspace: "Post", index: "byTag", equal: $equal, after: $after, ${slow}) {
      nodes { key } pageInfo { hasNextPage endCursor } } }`;
  const keys = [];
  for (let page = { hasNextPage: true }; page.hasNextPage;) {
    const { find } = await send(query, { equal, after: page.endCursor });
    keys.push(...find.nodes.map(({ key }) => key));
    page = find.pageInfo;
  }
  expect(keys).toEqual(expected);
});

test.each([
  ['', ['p191', 'p101']],
  ['rank: { eq: 1 }', ['p191']],
])('a typed query does too: %s', async (rank, expected) => {
  const { list } = await send(
    `{ list: postsByTag(tags: "rare", ${rank} ${slow}) { nodes { id } } }`,
  );
  expect(list.nodes.map(({ id }) => id)).toEqual(expected);
});
