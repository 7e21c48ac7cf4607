import { describe, expect, test } from '@jest/globals';
import { compileSchema } from '../../../../src/api/compiler/compile-schema.ts';
import { servedApi } from '../../../../src/api/graphql/models/endpoints/served-api.ts';
import { createModelSchema } from '../../../../src/api/graphql/models/model-schema.ts';
import { reviewSchema } from '../../../../src/api/graphql/models/push/review.ts';
import { apiShapeOf, memberName } from '../../../../src/data/models/aliases.ts';
import { usesModelEvolution } from '../../../../src/data/metadata/keyspaces/settings-fence.ts';
import { baseSchema, clientOf, compile, servicesOf, user } from '../support.ts';
import { withGateways } from './support.ts';

const from = (...names) => `@renamed(from: ${JSON.stringify(names)})`;
const text = (name, ...former) => `${name}: String ${former.length > 0 ? from(...former) : ''}`;
const model = (name, directives, ...fields) =>
  `type ${name} @model ${directives} { id: ID! ${fields.join(' ')} }\n`;
const task = (...fields) => model('Task', '', ...fields);
const [a, b, bFromA] = [task(text('a')), task(text('b')), task(text('b', 'a'))];
const todo = (directives = '') => model('Todo', directives, text('a'));
const boxed = (type, field) => `${task(`box: ${type}`)} type ${type} { ${field} }`;

/** Compiles files in turn. Returns the last one's problem, or where it stores each name and whether it needs force. */
function outcomeOf(files) {
  let [previous, compiled] = [];
  for (const sdl of files) {
    previous = compiled;
    const result = compileSchema(sdl, baseSchema, { previous, allowsEmpty: true });
    if (result.problems) return `${result.problems[0].message} ${result.problems[0].hint}`;
    ({ compiled } = result);
  }
  const places = compiled.models.flatMap((one) =>
    apiShapeOf(one).fields.map((field) => `${field.name}=${one.name}.${memberName(field)}`),
  );
  const { breakingChanges } = reviewSchema(previous, compiled);
  return [...places, ...(breakingChanges.length > 0 ? ['force:', ...breakingChanges] : [])].join(
    ' ',
  );
}

test.each([
  ['a rename', [a, bFromA], /^b=Task.a a=Task.a$/],
  ['the same file again', [a, bFromA, bFromA], /^b=Task.a a=Task.a$/],
  ['a fresh tenant', [bFromA], /^b=Task.a a=Task.a$/],
  ['a second rename', [a, bFromA, task(text('c', 'b', 'a'))], /^c=Task.a b=Task.a a=Task.a$/],
  ['one that drops an alias', [a, bFromA, task(text('c', 'b'))], /^c=Task.a b=Task.a force/],
  ['a rename back', [a, bFromA, task(text('a', 'b'))], /^a=Task.a b=Task.a$/],
  ['the directive is removed', [a, bFromA, b], /^b=Task.a force/],
  ['a return to the first file', [a, bFromA, b, a], /^a=Task.a force/],
  ['a return to a later file', [a, bFromA, b, a, b], /^b=Task.a force/],
  ['a return after an empty file', [a, bFromA, '', b], /^b=Task_2.b$/],
  ['the old name is reused', [a, bFromA, b, task(text('a'), text('b'))], /^a=Task.a_2 b=Task.a$/],
  [
    'it is reused at once',
    [a, bFromA, task(text('a'), text('b'))],
    /Task.a no longer has the data/,
  ],
  ['it is reused beside the alias', [a, task(text('a'), text('b', 'a'))], /name is in use/],
  ['a swap', [task(text('a', 'b'), text('b', 'a'))], /name is in use/],
  ['a typo', [task(text('title')), task(text('b', 'titel'))], /does not have.*title/],
  ['a name that has data', [task(text('a'), text('b')), bFromA], /has other data/],
  ['no directive', [a, b], /add @renamed\(from: "a"\)/],
  ['a model', [a, todo(from('Task'))], /^a=Task.a$/],
  ['a model without its directive', [a, todo(from('Task')), todo()], /^a=Task.a force/],
  ['a model and no directive', [a, todo()], /add @renamed\(from: "Task"\)/],
  ['a typo in a model', [a, todo(from('Tsak'))], /does not have/],
  ['a reused model name', [a, todo(from('Task')), todo(), todo() + a], /^a=Task.a a=Task_2.a$/],
  ['an embedded field', [boxed('Box', text('a')), boxed('Box', text('b', 'a'))], /^box=Task.box$/],
  ['its type is renamed', [boxed('Box', text('b', 'a')), boxed('Bag', text('b'))], /no longer has/],
  ['an embedded type', [`${task('box: Box')} type Box ${from('Bag')} { a: ID }`], /not a model/],
  ['the id', [`type Task @model { id: ID! ${from('key')} a: ID }`], /cannot be used on id/],
])('%s', (_title, files, expected) => expect(outcomeOf(files)).toMatch(expected));

test.each([
  ['value.b == id && has(newValue.b)', 'value.a == key && has(newValue.a)'],
  ["value['b'] == 'b' && 'b' in value", "value['a'] == 'b' && 'a' in value"],
  ["get('Todo', value.b).b == auth.b", "get('Task', value.a).a == auth.b"],
  ["(has(auth.x) ? value : newValue).b == ''", "(has(auth.x) ? value : newValue).a == ''"],
  ["[value].exists(one, one.b == '')", undefined],
  ["value[auth.sub] == ''", undefined],
  ["value.a == ''", undefined],
])('the rule %s is stored with the stored names, or refused', (when, stored) => {
  const sdl = model(
    'Todo',
    `${from('Task')} @allow(to: [UPDATE], when: "${when}")`,
    text('b', 'a'),
  );
  expect(compileSchema(sdl, baseSchema).compiled?.models[0].rules[0].when).toBe(stored);
});

/** Returns one schema under its old names, or under new ones. */
function schemaWith(isRenamed) {
  const name = (old, now) => (isRenamed ? now : old);
  const field = (old, now, type) => `${name(old, now)}: ${type} ${isRenamed ? from(old) : ''}`;
  const [type, owner] = [name('Task', 'Role'), name('owner', 'author')];
  return `
    type ${type} @model ${isRenamed ? from('Task') : ''}
      @index(name: "byParent", fields: ["${name('parentId', 'upId')}", "${name('rank', 'level')}"])
      @allow(to: [READ, UPDATE], when: "value.${owner} == auth.sub") @allow(to: [CREATE]) {
      id: ID! @generated
      ${field('title', 'name', 'String! @unique @check(minLength: 2)')}
      ${field('owner', 'author', 'ID! @createdBy')}
      ${field('votes', 'likes', 'Int! @counter')}
      ${field('tags', 'labels', '[String!]! @set')}
      ${field('rank', 'level', 'Int! @default(value: 1)')}
      ${field('place', 'site', 'Place')}
      ${field('parentId', 'upId', 'ID')}
      ${field('parent', 'up', `${type} @belongsTo(field: "${name('parentId', 'upId')}", onDelete: SET_NULL)`)}
    }
    type Place { ${field('city', 'town', 'String! @check(minLength: 2)')} }`;
}

const [before, after] = [schemaWith(false), schemaWith(true)];
const ada = { as: user('ada') };

function apiOf(gateway, compiled) {
  const pushed = { version: 1, sdl: '', compiled };
  const { services } = servicesOf(gateway, { schemas: { getFresh: () => pushed } });
  const served = servedApi('main', baseSchema, compiled);
  return clientOf(createModelSchema(served.base, served.compiled), services);
}

test('a rename changes nothing that a keyspace stores, and needs level 11', () => {
  const stored = ({ models }) =>
    models.map(({ name, shape, rules, indexes }) => [
      name,
      shape,
      rules,
      indexes.map((one) => [one.name, one.fields]),
    ]);
  expect(stored(compile(after))).toEqual(stored(compile(before)));
  expect([a, bFromA].map((sdl) => usesModelEvolution({ compiled: compile(sdl) }))).toEqual([
    false,
    true,
  ]);
});

test('old operations get the same results after a rename, and new ones get the same data', () =>
  withGateways(async ({ world, here }) => {
    await here.push(before);
    const [old, api] = [before, after].map((sdl) => apiOf(world.gateways[0], compile(sdl)));
    const create = (input, key) =>
      `mutation { createTask(input: { ${input} }, idempotencyKey: "${key}") { id } }`;
    const first = create('title: "aa", place: { city: "Oslo" }, tags: ["x"]', 'k');
    const { id } = (await old.run(first, ada)).data.createTask;
    await old.run(create(`title: "bb", parentId: "${id}", rank: 2`, 'l'), ada);
    const operations = [
      first,
      create('title: "c", place: { city: "d" }', 'm'),
      `{ tasksByParent(parentId: "${id}", rank: { from: 2 }) { nodes { ... on Task { __typename title parent { title } } } } }`,
      '{ taskByTitle(title: "aa") { owner tags place { city } } tasksByTitle(title: "bb") { totalCount } }',
      '{ tasks(where: { parent: { place: { city: { eq: "Oslo" } } } }, orderBy: { rank: DESC }) { nodes { title } } }',
      '{ tasks { aggregate { sum { rank } max { title } } groups(by: [rank]) { key { rank } count } } }',
      `{ _entities(representations: [{ __typename: "Task", id: "${id}" }]) { ... on Task { title } } }`,
    ];
    const resultsOf = async (client) => {
      const results = [];
      for (const operation of operations) {
        const { data, errors } = await client.run(operation, ada);
        results.push([data, errors?.map(({ message }) => message)]);
      }
      return results;
    };
    const expected = await resultsOf(old);
    expect(expected.filter(([, errors]) => errors)).toHaveLength(1);
    const { changes, building } = await here.push(after);
    expect(changes).toHaveLength(9);
    expect(building).toEqual([]);
    expect(await resultsOf(api)).toEqual(expected);

    const update = (input) =>
      api.run(
        `mutation { updateAppRole(id: "${id}", input: { ${input} }) { appRole { likes votes site { town } } } }`,
        ada,
      );
    expect((await update('likes: { increment: 2 }')).data.updateAppRole.appRole).toEqual({
      likes: 2,
      votes: 2,
      site: { town: 'Oslo' },
    });
    for (const [input, message] of [
      ['name: "xx", title: "yy"', 'Give only one'],
      ['site: { town: "x" }', 'Field "site.town"'],
      ['site: {}', 'site.town'],
    ])
      expect((await update(input)).errors[0].message).toContain(message);
    expect((await update('name: "bb"')).errors[0]).toMatchObject({
      message: expect.stringContaining('already has this "name"'),
      extensions: { field: 'name', fields: [{ path: 'name' }] },
    });
    expect((await api.run(create('rank: 1', 'n'), ada)).errors[0].message).toContain('"name"');
    expect((await api.run('{ appRoleByName { id } }')).code).toBe('BAD_USER_INPUT');
    const { data } = await api.run(
      '{ appRoleByName(name: "bb") { up { name } } appRoles { groups(by: [level]) { key { level } aggregate { sum { likes } } } } }',
    );
    expect(data.appRoleByName).toEqual({ up: { name: 'aa' } });
    expect(data.appRoles.groups[0]).toEqual({
      key: { level: 1 },
      aggregate: { sum: { likes: 2 } },
    });
  }));

describe('a user writes under both names while the pushing gateway is killed', () => {
  const open = '@allow(to: [READ, CREATE, UPDATE])';
  const old = model('Task', open, 'votes: Int! @counter');
  const renamed = (modelFrom, fieldFrom) =>
    model('Todo', `${open} ${modelFrom}`, `likes: Int! @counter ${fieldFrom}`);

  const run = (delayMs, sdl) =>
    withGateways(async ({ world, here, there }) => {
      const [dying, surviving] = world.gateways;
      await here.push(old);
      await here.put('Task', 't', { votes: 0 });
      const pushing = dying.ask(() => here.push(sdl, { force: true })).catch(() => undefined);
      void world.sleep(delayMs).then(() => dying.kill());
      const finishing = there.schemas.startFinishing();
      let acknowledged = 0;
      const current = async () => (await there.schemas.reload('t')).compiled;
      const write = async (api, type, field) => {
        const mutation = `mutation { update${type}(id: "t", input: { ${field}: { increment: 1 } }) { id } }`;
        expect((await api.run(mutation, ada)).errors).toBeUndefined();
        acknowledged++;
      };
      const oldApi = apiOf(surviving, compile(old));
      for (let round = 0; round < 10; round++) await write(oldApi, 'Task', 'votes');
      await pushing;
      await world.sleep(60_000);
      finishing.stop();
      // A push that died before it stored its target is sent again.
      await there.push(sdl, { force: true });
      const api = apiOf(surviving, await current());
      await write(api, 'Todo', 'likes');
      const { data } = await api.run('{ todo(id: "t") { likes } }', ada);
      expect(data.todo.likes).toBe(acknowledged);
      await write(oldApi, 'Task', 'votes');
      await write(api, 'Task', 'votes');
      expect(await there.value('Task', 't')).toEqual({ votes: acknowledged });
    });

  test.each([5, 20, 40, 60, 90, 150])('after %i ms', (delayMs) =>
    run(delayMs, renamed(from('Task'), from('votes'))),
  );

  test('control: the field lacks @renamed', () =>
    expect(run(40, renamed(from('Task'), ''))).rejects.toThrow());
});
