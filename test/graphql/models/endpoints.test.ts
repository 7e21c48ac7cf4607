import { expect, test } from '@jest/globals';
import {
  extendSchema,
  findBreakingChanges,
  GraphQLSchema,
  parse,
  printSchema,
  validateSchema,
} from 'graphql';
import { createDocuments } from '../../../src/api/graphql/documents/documents.ts';
import { compileSchema } from '../../../src/api/compiler/compile-schema.ts';
import { servedApi } from '../../../src/api/graphql/models/endpoints/served-api.ts';
import { findApiBreaks } from '../../../src/api/graphql/models/evolution/breaking-changes.ts';
import { createModelSchema } from '../../../src/api/graphql/models/model-schema.ts';
import { createRoleSchema } from '../../../src/api/graphql/role-schema.ts';
import { baseScalarNames } from '../../../src/data/models/model.ts';
import { usesModelEvolution } from '../../../src/data/metadata/keyspaces/settings-fence.ts';
import { baseSchema, compile } from './support.ts';

function build(api, sdl, gateway = baseSchema) {
  const { base, compiled } = servedApi(api, gateway, compile(sdl, gateway));
  const schema = createModelSchema(base, compiled);
  const unchecked = new GraphQLSchema({ ...schema.toConfig(), assumeValid: false });
  expect(validateSchema(unchecked)).toEqual([]);
  return schema;
}

const model = (name, fields = '') => `type ${name} @model { id: ID! own: Int ${fields} }\n`;
const task = model('Task');

const builtInNames = Object.keys(baseSchema.getTypeMap()).filter(
  (name) =>
    !baseScalarNames.includes(name) &&
    !/^(_|(Query|Mutation|Subscription|(Create|Update).*Input)$)/.test(name),
);
const generatedNames = ['Meta', 'Version', 'Edge', 'Connection', 'Payload', 'Event', 'Left'];
const names = [
  ...builtInNames,
  ...generatedNames.map((suffix) => `Task${suffix}`),
  'Session',
  'Id',
];
const groups = Object.values(Object.groupBy(names, (_, at) => at % 5));

test.each([
  ['a model', (name) => model(name)],
  ['an enum', (name) => `enum ${name} { OWN }`],
  ['an embedded type', (name) => `type ${name} { own: Int }`],
])('%s can have any built-in or generated name, and /graphql keeps its own', (kind, declare) => {
  for (const group of groups) {
    const fields = kind === 'a model' ? [] : group.map((name, at) => `f${at}: ${name}`);
    const sdl = model('Task', fields.join(' ')) + group.map(declare).join('\n');
    const app = build('app', sdl);
    const membersOf = (type) => type.getValues?.() ?? Object.values(type.getFields());
    const isOwn = (name) => membersOf(app.getType(name)).some((one) => /^own$/i.test(one.name));
    expect(group.filter((name) => !isOwn(name))).toEqual([]);
    expect(findBreakingChanges(baseSchema, build('main', sdl))).toEqual([]);
  }
});

test('the application sees only the built-in names that its models reach', () => {
  const app = build('app', task);
  const builtIn = Object.keys(app.getTypeMap()).filter((name) => builtInNames.includes(name));
  expect(builtIn.sort().join(' ')).toBe(
    'CausalContext ConsistencyLevel Cursor FeedBookmark FeedGap PageInfo Receipt ReplicaOutcome ReplicaRole ReplicaStatus SessionToken WriteResolution',
  );
  expect(Object.keys(app.getQueryType().getFields()).sort().join(' ')).toBe(
    '_entities _models _service task tasks',
  );
  expect(build('app', model('Note')).getType('Receipt')).toBe(app.getType('Receipt'));
});

test.each([
  [task, false],
  [`${task} type TaskEdge { unused: Int }`, false],
  [`${model('Task', 'range: DateRange')} type DateRange { from: String }`, false],
  [`${model('Task', 'role: Role')} enum Role { A }`, true],
  [model('Session'), true],
  [task + model('TaskEvent'), true],
])('only a schema that takes a name locks older gateways out: %#', (sdl, isNewer) => {
  const compiled = compile(sdl);
  expect(usesModelEvolution({ compiled })).toBe(isNewer);
  if (!isNewer) expect(servedApi('main', baseSchema, compiled).compiled).toBe(compiled);
});

test('a push names each prefix, and reports a change of one as breaking', () => {
  const { compiled, warnings } = compileSchema(
    task + model('Tenant') + model('TaskEvent'),
    baseSchema,
  );
  expect(warnings.map(({ line, message }) => `${line} ${message}`)).toEqual([
    expect.stringMatching(
      /^2 Tenant is named AppTenant at \/graphql, .* appTenant and createAppTenant/,
    ),
    expect.stringMatching(/^3 TaskEvent .* is named TaskEvent_/),
  ]);
  const next = compile(task + model('Tenant') + model('TaskEvent') + model('AppTenant'));
  expect(findApiBreaks(compiled, next)).toEqual(['AppTenant becomes AppAppTenant at /graphql.']);
});

test("an extension keeps the built-in types that it uses, and a prefix cannot take an extension's name", () => {
  const extended = (text) => extendSchema(baseSchema, parse(text));
  const gateway = extended('type Who { role: Role  query: Query }  extend type Query { who: Who }');
  const sdl = `${model('Task', 'role: Role')} enum Role { OWN }`;
  expect(printSchema(build('app', sdl, gateway))).toContain('type Who {\n  role: Role_\n');
  expect(compileSchema(sdl, extended('enum AppRole { A }')).problems).toHaveLength(1);
});

test('a model does not inherit the access rules of the built-in fields of its name', () => {
  const schema = createRoleSchema(build('app', model('Tenant', 'apiKeys: [ID!]')), 'USER');
  expect(schema.getQueryType().getFields()).toHaveProperty('tenants');
  expect(schema.getMutationType().getFields()).toHaveProperty('createTenant');
  expect(schema.getType('Tenant').getFields()).toHaveProperty('apiKeys');
});

test.each([
  ['{ tenant(id: "a") { seats } }', true],
  ['{ keyspaces { nodes { id } } }', true],
  ['mutation { createApiKey(input: {}) { id } }', true],
  ['{ tenant { nme } }', false],
  ['{ range(keyspace: "a") { nodes { kye } } }', false],
])('a trusted document may use a built-in name for a model: %s', (text, isAccepted) => {
  const errors = createDocuments(baseSchema, {}).validateForAnyTenant(parse(text));
  expect(errors.length === 0).toBe(isAccepted);
});
