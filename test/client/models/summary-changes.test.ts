import { gql } from '@apollo/client';
import { afterEach, expect, test } from '@jest/globals';
import { createTypedWorld, sdl } from '../typed-world.ts';
import { pass } from '../world.ts';

const schema = `${sdl} type Item @model { id: ID!  price: Decimal  size: Int  rank: Int!  tags: [String!]  color: String @caseInsensitive }`;
const create = 'mutation ($input: CreateItemInput!) { createItem(input: $input) { id } }';
const update =
  'mutation ($id: ID!, $input: UpdateItemInput!) { updateItem(id: $id, input: $input) { id } }';
const remove = 'mutation ($id: ID!) { deleteItem(id: $id) { id } }';
const edits = [
  [
    create,
    { input: { id: 'a', price: '0.10', size: 3, rank: 1, tags: ['x', 'y', 'x'], color: 'Red' } },
  ],
  [create, { input: { id: 'b', price: '-0.35', rank: 2, tags: [], color: 'red' } }],
  [create, { input: { id: 'c', price: '12345678901234567890.01', size: 4, rank: 7, tags: ['y'] } }],
  [update, { id: 'b', input: { size: 10, tags: ['z', 'y'], color: 'Blue' } }],
  [update, { id: 'a', input: { size: null, price: null } }],
  ...[...'bca'].map((id) => [remove, { id }]),
];

let world;
afterEach(() => world.close());

test.each([
  ['aggregate { sum { price size } avg { size rank } }', edits],
  ['aggregate { min { id price color } max { size } }', edits.slice(0, 4)],
  [
    `a: groups(by: tags, orderBy: [{ count: DESC }, { key: DESC }]) { key { tags } count aggregate { avg { rank } } }
    b: groups(by: color) { key { color } count } c: groups(by: [size, tags], first: 9) { key { size tags } count }`,
    edits,
  ],
])('a pending edit shows what the gateway will compute: %s', async (fields, steps) => {
  world = await createTypedWorld(['ann'], 1, schema);
  const client = world.connect();
  const text = `{ items { ${fields} } }`;
  world.query(client, text);
  await pass();
  for (const [mutation, variables] of steps) {
    void world.mutate(client, mutation, variables);
    await pass(1);
    const pending = client.readQuery({ query: gql(text) });
    await pass(4_000);
    expect(pending).toMatchObject(await world.run('ann', text));
  }
});

test('the reported values of loaded rows have the form in which the client holds them', async () => {
  const values = {
    at: '2027-01-02T03:04:05+01:00',
    day: '2027-01-02',
    big: '9007199254740993',
    price: '1.50',
    ratio: 0.1,
  };
  const item =
    'type Item @model { id: ID!  at: DateTime  day: Date  big: BigInt  price: Decimal  ratio: Float  kind: Int! @default(value: 3) }';
  world = await createTypedWorld(['ann'], 1, sdl + item);
  const client = world.connect();
  const text = `{ items(first: 1) { nodes { id } aggregate { sum { big price ratio kind } }
    groups(by: [at, day, big, price]) { key { at day big price } count } } }`;
  for (const id of 'abc') await world.run('ann', create, { input: { id, ...values } });
  const page = world.query(client, text);
  await pass();
  await world.run('ann', create, { input: { id: 'd', ...values } });
  await pass(5_000);
  expect(world.network.requests.at(-1).extensions.quorate.pending.Item).toContain('a');
  expect(page.now.data).toMatchObject(await world.run('ann', text));
});
