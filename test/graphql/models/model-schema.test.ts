import { expect, test } from '@jest/globals';
import {
  extendSchema,
  isObjectType,
  parse,
  printSchema,
  validateSchema,
  GraphQLSchema,
} from 'graphql';
import { checkRootFields } from '../../../src/api/graphql/extensions/custom-fields.ts';
import { createModelSchema } from '../../../src/api/graphql/models/model-schema.ts';
import { typedApi } from '../../../src/api/graphql/models/typed-api.ts';
import { noTracing } from '../../../src/base/runtime/tracing.ts';
import { sdl, task, withBoard } from './reads/board.ts';
import { admin, baseSchema, compile } from './support.ts';

const resolversOf = (schema) =>
  Object.values(schema.getTypeMap())
    .filter(isObjectType)
    .flatMap((type) =>
      Object.values(type.getFields()).flatMap((one) => [one.resolve, one.subscribe]),
    );

test('the schema is valid, keeps the resolvers of its base, and leaves the base unchanged', () => {
  const extension = 'type Wrapped { query: Query }  extend type Query { wrapped: Wrapped }';
  for (const base of [baseSchema, extendSchema(baseSchema, parse(extension))]) {
    const before = [printSchema(base), resolversOf(base)];
    const schema = createModelSchema(base, compile(sdl, base));
    expect([printSchema(base), resolversOf(base)]).toEqual(before);
    expect(validateSchema(new GraphQLSchema({ ...schema.toConfig(), assumeValid: false }))).toEqual(
      [],
    );
    const { document } = typedApi(compile(sdl), base);
    expect(printSchema(schema)).toBe(printSchema(extendSchema(base, document)));
    expect(schema.getQueryType().getFields().get.resolve).toBe(
      base.getQueryType().getFields().get.resolve,
    );
  }
});

test('tenants share the built-in types', () => {
  const schema = createModelSchema(baseSchema, compile(sdl));
  expect(schema.getType('Entry')).toBe(baseSchema.getType('Entry'));
  const other = createModelSchema(baseSchema, compile(sdl));
  expect(schema.getType('StringFilter')).toBe(other.getType('StringFilter'));
  expect(schema.getType('StatusFilter')).not.toBe(other.getType('StatusFilter'));
});

test("the query API is not stored, and gives way to an extension's names", () => {
  const compiled = compile('type Task @model { id: ID! name: String @unique }');
  // An older gateway builds its schema from this text, and would ignore a filter.
  expect(compiled.typeDefs).not.toMatch(/Filter|totalCount|taskByName/);
  const extension = `input StringFilter { a: Int }  type TaskFilter { a: Int }
    extend type Query { taskByName(filter: StringFilter): TaskFilter }`;
  const base = extendSchema(baseSchema, parse(extension));
  const schema = createModelSchema(base, compiled);
  const { tasks, taskByName, taskByName_ } = schema.getQueryType().getFields();
  expect([taskByName.type, taskByName_.type].map(String)).toEqual(['TaskFilter', 'Task']);
  const filter = tasks.args.find(({ name }) => name === 'where').type;
  expect([filter, filter.getFields().name.type].map(String)).toEqual([
    'TaskFilter_',
    'StringFilter_',
  ]);
});

test.each([
  ['type Task { secret: String }', '"Task"'],
  ['extend type Query { task: String }', '"Query.task"'],
])('a base that has gained `%s` since the push is refused', (extension, name) => {
  const base = extendSchema(baseSchema, parse(extension));
  expect(() => createModelSchema(base, compile(sdl))).toThrow(name);
});

test("a credential's keyspaces limit root fields and relations", () =>
  withBoard(async ({ put, run, follow }) => {
    await put('Task', 't1', task());
    const only = (...keyspaces) => ({ as: { ...admin, role: 'READER', keyspaces } });
    for (const [query, own] of [
      ['{ task(id: "t1") { board { id } } }', 'Task'],
      ['{ board(id: "b1") { tasks { nodes { id } } } }', 'Board'],
      ['{ tasks { nodes { id } } }', 'Board'],
      ['{ tasksByBoard { nodes { id } } }', 'Board'],
    ]) {
      expect((await run(query, only(own))).code).toBe('FORBIDDEN');
      expect((await run(query, only('Task', 'Board'))).errors).toBeUndefined();
    }
    const changes = 'subscription { tasksChanged { __typename } }';
    expect((await follow(changes, only('Board'))).code).toBe('FORBIDDEN');
    expect((await follow(changes, only('Task'))).code).toBeUndefined();
  }));

test('a typed field has a span, and a metric label that the tenant did not choose', () =>
  withBoard(async ({ run, services }) => {
    const spans = {};
    const span = (name, attributes, body) => {
      spans[name] = { ...attributes };
      return body({ set: (more) => Object.assign(spans[name], more) });
    };
    services.tracing = { ...noTracing, isOn: true, span };
    await run('{ task(id: "absent", consistency: ALL) { id } }');
    expect(spans['Query.task']).toMatchObject({
      'quorate.keyspace': 'Task',
      'quorate.level': 'ALL',
    });
    const { values } = await services.metrics.requests.get();
    expect(values.map(({ labels }) => labels)).toEqual([
      { field: 'model.get', level: 'ALL', code: 'OK' },
    ]);
  }));

test('every root field has a rule, and a READER cannot write', () =>
  withBoard(async ({ run, schema }) => {
    expect(() => checkRootFields(schema)).not.toThrow();
    const create = (role) =>
      run('mutation { createPerson(input: { name: "eve" }) { id } }', { as: { ...admin, role } });
    expect((await create('READER')).code).toBe('FORBIDDEN');
    expect((await create('WRITER')).errors).toBeUndefined();
  }));
