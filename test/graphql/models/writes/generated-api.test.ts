import { expect, test } from '@jest/globals';
import {
  buildClientSchema,
  extendSchema,
  getIntrospectionQuery,
  graphqlSync,
  parse,
  validateSchema,
} from 'graphql';
import { servedApi } from '../../../../src/api/graphql/models/endpoints/served-api.ts';
import { createModelSchema } from '../../../../src/api/graphql/models/model-schema.ts';
import { writeNamesOf } from '../../../../src/api/graphql/models/writes/write-names.ts';
import { baseSchema, compile } from '../support.ts';

/** Returns the schema as a tool loads it. */
function load(api, sdl, gateway = baseSchema) {
  const { base, compiled } = servedApi(api, gateway, compile(sdl, gateway));
  const source = getIntrospectionQuery();
  const { data } = graphqlSync({ schema: createModelSchema(base, compiled), source });
  const schema = buildClientSchema(data);
  expect(validateSchema(schema)).toEqual([]);
  const typesIn = (name) =>
    Object.fromEntries(
      Object.values(schema.getType(name).getFields()).map((one) => [one.name, String(one.type)]),
    );
  return { schema, typesIn, names: writeNamesOf(compiled, base).get(compiled.models[0]) };
}

const model = (name, args = '') => `type ${name} @model${args} { id: ID! own: Int }\n`;

test('nothing is stored for upserts and batches, so they need no push and count toward no limit of one', () => {
  expect(JSON.stringify(compile(model('Task')))).not.toMatch(/upsert|createTasks|TaskResult/i);
});

test('an upsert requires what a creation does, and changes counters and sets like an update', () => {
  const sdl = `enum Role { A } type Task @model { id: ID! title: String! @immutable note: String
    done: Boolean! @default(value: false) at: DateTime! @createdAt votes: Int! @counter roles: [Role!]! @set }`;
  expect(load('main', sdl).typesIn('UpsertTaskInput')).toEqual({
    ...{ title: 'String!', note: 'String', done: 'Boolean', at: 'DateTime' },
    ...{ votes: 'IntCounterInput', roles: 'AppRoleSetInput' },
  });
});

test.each(['main', 'app'])('the names give way to those of the schema file (%s)', (api) => {
  const others = ['TaskResult', 'TaskBatch', 'UpsertTaskInput', 'Error', 'Index', 'APIKey'];
  const { typesIn, names } = load(
    api,
    [model('Task'), model('Chore', '(plural: "x")'), ...others.map((name) => model(name))].join(''),
  );
  expect(names).toMatchObject({
    upsertInput: 'UpsertTaskInput_',
    batchPayload: 'TaskBatchPayload_',
    result: 'TaskResult_',
  });
  expect(typesIn('Mutation')).toMatchObject({
    createTaskBatch: 'TaskBatchPayload!',
    createTasks: 'TaskBatchPayload_!',
    createAPIKeys: 'APIKeyBatchPayload!',
    createX: 'ChoreBatchPayload!',
  });
  expect(typesIn('ErrorResult')).toMatchObject({ error: 'Error', error_: '_RecordError' });
  if (api === 'app')
    expect(typesIn('IndexResult')).toMatchObject({ index: 'Index', index_: 'Int!' });
});

test.each(['main', 'app'])('the names give way to an extension, without a prefix (%s)', (api) => {
  const extension = `type TaskResult { a: Int } type _RecordError { a: Int }
    extend type Mutation { upsertTask: TaskResult deleteTasks: _RecordError }`;
  const sdl = model('Task') + model('Write');
  const { typesIn, names } = load(api, sdl, extendSchema(baseSchema, parse(extension)));
  expect(names).toMatchObject({ upsert: 'upsertTask_', deleteMany: 'deleteTasks_' });
  expect(typesIn('Mutation')).toMatchObject({
    upsertTask: 'TaskResult',
    upsertTask_: 'TaskPayload!',
    createWrite: 'WritePayload!',
  });
  expect(typesIn('TaskResult_').error).toBe('_RecordError_');
});

test('a batch gives way to the single mutation of another model', () => {
  const { typesIn } = load('app', model('URL', '(plural: "urlS")') + model('URLS'));
  expect(typesIn('Mutation')).toMatchObject({
    createURLS: 'URLSPayload!',
    createURLS_: 'URLBatchPayload!',
  });
});

test.each([
  [
    'UpdateAInput',
    'type A @model { id: ID! b: ID! @immutable old: Int @deprecated(reason: "No.") }',
  ],
  ['UpsertAInput', 'type A @model { id: ID! old: Int @deprecated(reason: "No.") }'],
  ['BInput', 'type A @model { id: ID! b: B } type B { old: Int @deprecated(reason: "No.") }'],
])('%s loads in a tool although all its fields are deprecated', (input, sdl) => {
  const { schema } = load('app', sdl);
  expect(schema.getType(input).getFields().old.description).toMatch(/Deprecated: No\.$/);
  expect(schema.getType('CreateAInput').getFields().old).toBeUndefined();
});
