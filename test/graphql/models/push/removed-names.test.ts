import { expect, test } from '@jest/globals';
import { openSchemas } from '../../../../src/app/assembly/schemas.ts';
import { compileSchema } from '../../../../src/api/compiler/compile-schema.ts';
import { createModelSchema } from '../../../../src/api/graphql/models/model-schema.ts';
import { reviewSchema } from '../../../../src/api/graphql/models/push/review.ts';
import { apiShapeOf, memberName } from '../../../../src/data/models/aliases.ts';
import { baseSchema, clientOf, compile, servicesOf, user } from '../support.ts';
import { admin, withGateways } from './support.ts';

const task = (fields = '', directives = '') =>
  `type Task @model ${directives} { id: ID! n: Int ${fields} }`;
const boxed = (type, fields = '') => `${task(`box: ${type}`)} type ${type} { n: Int ${fields} }`;
const [none, a] = [task(), task('a: Int')];
const asked = task('a: Int @renamed(from: "a")');

/** Compiles files in turn. A number returns to that file. Returns the last problem, or the places of `a` and the plan. */
function outcomeOf(files) {
  const versions = [];
  for (const file of files) {
    const [sdl, restored] = files[file] ? [files[file], versions[file].models] : [file];
    const options = { previous: versions.at(-1), restored, allowsEmpty: true };
    const { compiled, problems } = compileSchema(sdl, baseSchema, options);
    if (problems) return problems[0].message;
    versions.push(compiled);
  }
  const [model] = versions.at(-1).models;
  const { fields, objects } = apiShapeOf(model);
  const places = [fields, ...Object.values(objects)].flat().filter(({ name }) => name === 'a');
  const steps = reviewSchema(...versions.slice(-2)).stepsFor(model.name);
  return [...places.map((field) => `${model.name}.${memberName(field)}`), ...steps].join(' ');
}

test.each([
  ['a removal', [a, none], /Remove Task.a. Its values stay/],
  ['a return', [a, none, a], /^Task.a_2 .*starts empty.*@renamed\(from: "a"\)/],
  ['a later return', [a, none, task('b: Int'), a], /^Task.a_2 /],
  ['the same file again', [a, none, a, a], /^Task.a_2$/],
  ['a second return', [a, none, a, none, a], /^Task.a_3 .*starts empty/],
  ['a relation in between', [a, task('a: Task @belongsTo(field: "b") b: ID'), a], /^Task.a_2 /],
  ['asking for the data', [a, none, asked], /^Task.a .*gets back/],
  ['asking again', [a, none, asked, asked], /^Task.a$/],
  ['asking in a fresh tenant', [none, asked], /^Task.a Add field Task.a as `Int`.$/],
  [
    'asking under another name',
    [task('b: Int'), none, task('a: Int @renamed(from: "b")')],
    /^Task.b /,
  ],
  ['asking for other data', [a, none, task('a: Int @renamed(from: "b")')], /^Task.a_2 /],
  ['an earlier version', [a, none, 0], /^Task.a .*gets back/],
  ['one before a return', [a, none, a, 0], /^Task.a .*gets back/],
  ['one after a return', [a, none, a, 0, 2], /^Task.a_2 .*gets back/],
  ['a model', [a, '', a], /^Task_2.a .*Task starts empty/],
  ['asking for a model', [a, '', task('a: Int', '@renamed(from: "Task")')], /^Task.a .*gets back/],
  ['a version with a model', [a, '', a, 0], /^Task.a .*gets back/],
  [
    'an embedded field',
    [boxed('Box', 'a: Int'), boxed('Box'), boxed('Box', 'a: ID')],
    /^Task.a_2 /,
  ],
  [
    'one whose type was renamed',
    [boxed('Box', 'a: Int'), boxed('Bag'), boxed('Bag', 'a: ID')],
    /^Task.a_2 /,
  ],
  [
    'one whose type is renamed',
    [boxed('Box', 'a: Int'), boxed('Box'), boxed('Bag', 'a: ID')],
    /would get the values/,
  ],
  [
    'an object that becomes JSON',
    [boxed('Box'), task('box: JSON')],
    /Change field Task.box from `Box` to `JSON`/,
  ],
  [
    'one that has lost a field',
    [boxed('Box', 'a: Int'), boxed('Box'), task('box: JSON')],
    /Task.box cannot become JSON.*Box.a/,
  ],
  [
    'one whose inner object has',
    [
      `${boxed('Box', 'bags: [Bag]')} type Bag { n: Int a: Int }`,
      `${boxed('Box', 'bags: [Bag]')} type Bag { n: Int }`,
      task('box: JSON'),
    ],
    /Task.box cannot become JSON.*Bag.a/,
  ],
])('%s', (_title, files, expected) => expect(outcomeOf(files)).toMatch(expected));

const force = { force: true };
const returnTo = (gateway, sdl, version) =>
  gateway.run(
    `mutation ($sdl: String!) { pushSchema(sdl: $sdl, force: true, fromVersion: ${version}) { version } }`,
    { sdl },
  );

test('returning fields are empty in reads, filters, rules and unique values, until their version returns', () =>
  withGateways(async ({ world, here }) => {
    const run = async (query, as = admin) => {
      const pushed = await here.schemas.reload('t');
      const { services } = servicesOf(world.gateways[0], { schemas: { getFresh: () => pushed } });
      const api = clientOf(createModelSchema(baseSchema, pushed.compiled), services);
      const { data, errors } = await api.run(query, { as });
      expect(errors).toBeUndefined();
      return Object.values(data)[0];
    };
    const file = task(
      'isOpen: Boolean! @default(value: false) code: String @unique votes: Int! @counter tags: [String!]! @set',
      '@allow(to: [READ], when: "value.isOpen") @index(name: "byOpen", fields: ["isOpen"])',
    );
    const values = { isOpen: true, code: 'x', votes: 3, tags: ['old'] };
    const read = '{ task(id: "t") { isOpen code votes tags } }';
    const open = '{ tasks(where: { isOpen: { eq: true } }) { totalCount } }';
    await here.push(file);
    await here.put('Task', 't', values);
    await here.push(none, force);
    await here.push(file, force);
    expect(await run(read)).toEqual({ isOpen: false, code: null, votes: 0, tags: [] });
    expect(await run(read, user('ada'))).toBeNull();
    expect(await run(open)).toEqual({ totalCount: 0 });
    await run('mutation { createTask(input: { id: "u", code: "x" }) { id } }');
    await expect(returnTo(here, file, 2)).rejects.toThrow('"sdl" is not its file');
    await returnTo(here, file, 1);
    expect(await run(read, user('ada'))).toEqual(values);
    expect(await run(open)).toEqual({ totalCount: 1 });
  }));

test('every gateway shows users a new field before clients can write it', () =>
  withGateways(async ({ here, there }) => {
    const rules = '@allow(to: [READ])';
    await here.push(task('', rules));
    await there.directory.findRecent('t', 'Task');
    await here.push(task('a: Int', rules));
    const { model } = await there.directory.findRecent('t', 'Task');
    expect(model.fields.map(({ name }) => name)).toContain('a');
  }));

test('data that is asked for must fit', () =>
  withGateways(async ({ here }) => {
    await here.push(task('a: String'));
    await here.put('Task', 't', { a: 'text' });
    await here.push(none, force);
    await expect(here.push(asked, force)).rejects.toThrow('Stored records do not fit');
  }));

test('the history shows a removal that an earlier release did not record', () =>
  withGateways(async ({ here }) => {
    await here.push(a);
    const directory = openSchemas(here.assembled);
    const lease = await directory.lease('t');
    await directory.publish(lease, { version: 2, sdl: none, compiled: compile(none) });
    await lease.release();
    await here.push(a, force);
    expect((await here.schemas.reload('t')).compiled.storedNames).toEqual({ 'Task.a': 'a_2' });
  }));

test('a model takes its own name again once its keyspace has been dropped', () =>
  withGateways(async ({ here }) => {
    for (const sdl of [a, none, '']) await here.push(sdl, force);
    await here.store.dropKeyspace(admin, 'Task');
    await here.push(a);
    expect((await here.schemas.reload('t')).compiled).toEqual({
      ...compile(a),
      prefixesSubgraph: true,
    });
  }));
