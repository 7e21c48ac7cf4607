import { describe, expect, test } from '@jest/globals';
import { createQuorateContext } from '../../../../src/api/graphql/extensions/create-context.ts';
import { createRequestContext } from '../../../../src/api/graphql/request-context.ts';
import { checkEdits } from '../../../../src/data/models/validation/check-edits.ts';
import { findFieldErrors } from '../../../../src/data/models/validation/field-checker.ts';
import { edit } from '../../../models/validation/shape.ts';
import { admin, compile, user, withModels } from '../support.ts';

const sdl = (model = '') => `
  type Item @model${model} @allow(to: [READ, CREATE, UPDATE]) {
    id: ID!
    name: String! @check(minLength: 1, maxLength: 3, message: "Enter a short name.")
    stars: Int @check(min: 1, max: 5)
    tags: [String!] @check(pattern: "^[a-z]+$")
    place: Place
    stops: [Place] @check(maxItems: 1)
  }
  type Place { zip: String @check(minLength: 2) }`;

const bad =
  '{ name: "", stars: 6, tags: ["a", "B"], place: { zip: "1" }, stops: [null, { zip: "" }] }';
const fields = [
  { path: 'name', message: 'Enter a short name.' },
  { path: 'stars', message: 'Must be at most 5.' },
  { path: 'tags[1]', message: 'Must match the pattern ^[a-z]+$.' },
  { path: 'place.zip', message: 'Must have at least 2 characters.' },
  { path: 'stops', message: 'Must have at most 1 item.' },
  { path: 'stops[1].zip', message: 'Must have at least 2 characters.' },
];

const target = 'keyspace: "Item", key: "old"';
const changes = `changes: [
  { set: { path: "/name", value: "" } }, { set: { path: "/stars", value: 6 } },
  { set: { path: "/tags", value: ["a", "B"] } }, { set: { path: "/place/zip", value: "1" } },
  { set: { path: "/stops", value: [null, { zip: "" }] } }]`;
const create = `{ createItem(input: ${bad}) { id } }`;
const update = `{ updateItem(id: "old", input: ${bad}) { id } }`;
const put = `{ put(${target}, value: ${bad}, overwrite: true) { session } }`;
const good = 'createItem(input: { name: "new" }) { id }';

describe.each([
  ['an admin', admin],
  ['a user', user('ada')],
])('a write of %s lists every failing field and stores nothing', (_name, as) => {
  test.each([
    ['(conflicts: LAST_WRITE_WINS)', [create, update, put]],
    ['(conflicts: SIBLINGS)', [create, update, put]],
    [
      '(minimumWriteLevel: LINEARIZABLE)',
      [
        create,
        update,
        put,
        `{ update(${target}, ${changes}) { session } }`,
        `{ update(${target}, changes: [{ set: { path: "", value: ${bad} } }]) { session } }`,
        `{ compareAndSet(${target}, value: ${bad}, expect: { value: { name: "old" } }) { applied } }`,
        `{ transact(writes: [{ put: { ${target}, value: ${bad} } }]) { applied } }`,
        `{ transact(writes: [{ update: { ${target}, ${changes} } }]) { applied } }`,
        `@transaction { ${good} updateItem(id: "old", input: ${bad}) { id } }`,
        `@transaction { ${good} second: createItem(input: ${bad}) { id } }`,
      ],
    ],
  ])('%s', (model, mutations) =>
    withModels(sdl(model), async ({ run, put: storeValue }) => {
      await storeValue('Item', 'old', { name: 'old' });
      for (const mutation of mutations) {
        const { errors } = await run(`mutation ${mutation}`, { as });
        const extensions = { code: 'BAD_USER_INPUT', outcome: 'NONE', field: 'name', fields };
        expect({ mutation, errors }).toMatchObject({ mutation, errors: [{ extensions }] });
      }
      const items = `[{ key: "new", value: ${bad} }]`;
      const batch = await run(
        `mutation { putMany(keyspace: "Item", items: ${items}) { results { error { fields { path message } } } } }`,
        { as },
      );
      expect(batch.data.putMany.results).toEqual([{ error: { fields } }]);
      const { data } = await run('{ items { nodes { id name stars } } }');
      expect(data.items.nodes).toEqual([{ id: 'old', name: 'old', stars: null }]);
    }),
  );
});

test("a whole record's error also lists its counters, and each element of a set is checked", () =>
  withModels(
    `type Room @model { id: ID!  name: String @check(minLength: 1)
      seats: Int! @counter(min: 0, max: 2)  tags: [ID!]! @set @check(maxLength: 1) }`,
    async ({ run }) => {
      const paths = async (field) =>
        (await run(`mutation { ${field} { __typename } }`)).errors?.[0].extensions.fields.map(
          ({ path }) => path,
        );
      expect(await paths('createRoom(input: { name: "", seats: 3 })')).toEqual(['name', 'seats']);
      expect(await paths('put(keyspace: "Room", key: "a", value: { seats: -1 })')).toEqual([
        'seats',
      ]);
      expect(await paths('createRoom(input: { id: "a", seats: 2 })')).toBeUndefined();
      const change = (input) => paths(`updateRoom(id: "a", input: { ${input} })`);
      expect(await change('seats: { increment: 1 }')).toEqual(['seats']);
      expect(await change('tags: { add: ["a", "bb", "cc"] }')).toEqual(['tags[]']);
      expect(await change('tags: { add: ["a"], remove: ["bb"] }, name: null')).toBeUndefined();
    },
  ));

test("a custom resolver gets the failing fields from a user's store and from the tenant's", () =>
  withModels(sdl(), async ({ services }) => {
    const request = { principal: user('ada'), transport: 'http', preferences: {} };
    const { signal } = new AbortController();
    const context = createQuorateContext(createRequestContext(services, request), signal);
    const item = { key: 'a', value: { name: '', stars: 6 } };
    const failed = { fields: fields.slice(0, 2) };
    for (const store of [context.store, context.asTenant()]) {
      await expect(store.put({ keyspace: 'Item', ...item })).rejects.toMatchObject({
        details: failed,
      });
      const { results } = await store.putMany({ keyspace: 'Item', items: [item] });
      expect(results).toMatchObject([{ error: failed }]);
    }
  }));

test('a model without an update mutation is served', () =>
  withModels('type Like @model { id: ID!  post: ID! @immutable }', async ({ run }) => {
    const { data } = await run('mutation { createLike(input: { post: "p" }) { like { post } } }');
    expect(data.createLike.like).toEqual({ post: 'p' });
  }));

const shapeOf = (members) => compile(`type A @model { id: ID! ${members} }`).models[0].shape;

test.each([
  ['Int @check(min: 0, max: 0)', [0, null], [-1, 1]],
  ['Float @check(min: 0.5)', [0.5, 1e300], [0.49]],
  ['String @check(minLength: 2, maxLength: 2)', ['😀😀', 'e\u0301', '\ud800a'], ['😀', 'abc']],
  ['String @check(pattern: "^.$")', ['😀'], ['', 'a\n']],
  ['ID @check(pattern: "(?i)^https://")', ['HTTPS://a'], ['see https://a']],
  ['[[Int]] @check(max: 1)', [[], [null, [1, null]]], [[[1], [2]]]],
  ['[Boolean] @check(minItems: 1, maxItems: 2)', [null, [null], [true, true]], [[], [1, 1, 1]]],
  ['[[Int]] @check(maxItems: 1)', [[[1, 2]]], [[[], []]]],
  ['[ID!]! @set @check(minItems: 1)', [['a']], [undefined, []]],
  // A backtracking engine would not finish.
  ['String @check(pattern: "^(a+)+$")', ['a'.repeat(5_000)], [`${'a'.repeat(5_000)}!`]],
])('n: %s', (declaration, passing, failing) => {
  const shape = shapeOf(`n: ${declaration}`);
  const count = (n) => findFieldErrors(shape, { n }).length;
  expect(passing.map(count)).toEqual(passing.map(() => 0));
  expect(failing.map(count)).toEqual(failing.map(() => 1));
});

test('a number with a check cannot be incremented, because the sum of concurrent increments is unchecked', () => {
  const { shape } = compile(sdl()).models[0];
  expect(() => checkEdits(shape, [edit('increment', '/stars', 1)])).toThrow('@counter(min, max)');
  expect(() => checkEdits(shape, [edit('unset', '/stars')])).not.toThrow();
  const unlimited = compile(sdl().replace('@check(maxItems: 1)', '')).models[0].shape;
  expect(() => checkEdits(unlimited, [edit('add', '/stops', { zip: '' })])).toThrow(
    '"stops[].zip"',
  );
});

test('a long list does not crowd out the errors of other fields', () => {
  const shape = shapeOf('a: [Int] @check(min: 1)  b: [Int] @check(min: 1)');
  const errors = findFieldErrors(shape, { a: Array(5_000).fill(0), b: [1, 0, 0] });
  expect(errors.slice(99).map(({ path }) => path)).toEqual(['a[99]', 'b[1]']);
});

test('the work of matching is limited for the whole write, and the excess is refused', () => {
  const shape = shapeOf('a: [String] @check(pattern: "^(a+|b{900})$")');
  const text = 'a'.repeat(1_500);
  expect(findFieldErrors(shape, { a: [text, text] })).toEqual([
    { path: 'a[1]', message: expect.stringContaining('too long to match') },
  ]);
  // Some patterns visit every instruction even for an empty string.
  const optional = shapeOf('a: [String] @check(pattern: "^(?:a?){400}$")');
  expect(findFieldErrors(optional, { a: Array(2_000).fill('') })).toEqual([]);
  expect(findFieldErrors(optional, { a: Array(3_000).fill('') })).not.toEqual([]);
});
