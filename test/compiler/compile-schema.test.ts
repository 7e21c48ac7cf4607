import { readFileSync } from 'node:fs';
import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import {
  assertValidSchema,
  buildSchema,
  concatAST,
  buildASTSchema,
  parse,
  print,
  visit,
} from 'graphql';
import { directiveDefinitions } from '../../src/api/compiler/directive-definitions.ts';
import { locateModel } from '../../src/api/compiler/locate-model.ts';
import { keyspaceFor } from '../../src/data/models/model-keyspace.ts';
import { modelNames } from '../../src/data/models/names.ts';
import { compileRules } from '../../src/data/rules/compile.ts';
import { decide } from '../../src/data/rules/decide.ts';
import { apiOf, baseSchema, boardSchema, compile, problemsOf } from './support.ts';

const everything = `
scalar DateTime
"A person." type Person @model
  @index(name: "byTag", fields: ["tags", "name"], unique: true)
  @index(name: "byFriend", fields: ["friendIds", "level"])
  @allow(to: READ, when: "value.extra.any.thing == value.home.city") {
  id: ID!
  "The full name." name: String! @deprecated(reason: "Use nick.")
  nick: String @deprecated
  level: Level! @default(value: LOW)
  born: DateTime @default(value: "2026-01-31T14:00:00+02:00")
  score: Float! @counter
  tags: [Level!]! @set
  grid: [[Int!]] @default(value: [[1], null])
  home: Place @default(value: { zip: "1", city: "Oslo" })
  extra: JSON @default(value: { n: 12345678901234567890 })
  friendIds: [ID!]
  "Those I know." friends: [Person] @belongsTo(field: "friendIds")
  fans: PersonConnection @hasMany(index: "byFriend")
}
type Place { city: String! zip: ID country: String! @default(value: "NO") }
enum Level { "The lowest." LOW HIGH @deprecated(reason: "Too high.") }
enum Unused { A }
`;

function signatures(schema, type: string) {
  const base = baseSchema.getType(type)?.getFields() ?? {};
  return Object.values(schema.getType(type).getFields())
    .filter(({ name }) => !base[name])
    .map(
      ({ name, args, type }) =>
        `${name}${args?.length ? `(${args.map((arg) => arg.name).join(' ')})` : ''}: ${type}`,
    );
}

describe('the generated API', () => {
  const board = apiOf(boardSchema);
  const people = apiOf(everything);
  const [read, page] = ['consistency session timeoutMs', 'first after last before'];
  const [write, feed] = [
    'consistency idempotencyKey session timeoutMs',
    'after snapshot consistency',
  ];

  test('has the root fields of each model and index', () => {
    const all = ['Query', 'Mutation', 'Subscription'].flatMap((type) => signatures(board, type));
    expect(all.filter((field) => /task/i.test(field))).toEqual([
      `task(id maxStalenessMs ${read}): Task`,
      `tasks(${page} prefix maxStalenessMs ${read}): TaskConnection!`,
      `tasksByBoard(boardId status due ${page} maxStalenessMs ${read}): TaskConnection!`,
      `createTask(input ttlSeconds ${write}): TaskPayload!`,
      `updateTask(id input context ${write}): TaskPayload!`,
      `deleteTask(id context ${write}): TaskPayload!`,
      `taskChanged(id ${feed}): TaskEvent!`,
      `tasksChanged(prefix ${feed}): TaskEvent!`,
      `tasksByBoardChanged(boardId status due ${feed}): TaskEvent!`,
    ]);
    expect(signatures(board, 'Board')).toContain(
      `tasks(status due ${page} consistency): TaskConnection!`,
    );
    expect(signatures(people, 'Person')).toContain('friends(consistency): [Person]!');
  });

  test('a field with a default is optional in a new record, and every field is in an update', () => {
    expect(signatures(board, 'CreateTaskInput').join(', ')).toBe(
      'id: ID, title: String!, status: Status, due: DateTime, votes: Int, tags: [String!], boardId: ID!',
    );
    expect(signatures(board, 'UpdateTaskInput').join(', ')).toBe(
      'title: String, status: Status, due: DateTime, votes: IntCounterInput, tags: StringSetInput, boardId: ID',
    );
    expect(signatures(people, 'PlaceInput')).toEqual([
      'city: String!',
      'zip: ID',
      'country: String',
    ]);
  });

  test('only the last of several index fields is a range, and only if it is ordered', () => {
    const types = (schema, field: string, count: number) => {
      const { args } = schema.getQueryType().getFields()[field];
      return args.slice(0, count).map(({ type }) => String(type));
    };
    expect(types(board, 'tasksByBoard', 3)).toEqual(['ID', 'Status', 'DateTimeRange']);
    expect(types(board, 'handlesByName', 1)).toEqual(['String']);
    expect(types(people, 'peopleByTag', 2)).toEqual(['Level', 'StringRange']);
    expect(types(people, 'peopleByFriend', 2)).toEqual(['ID', 'Level']);
  });

  test('describes every type, field, argument and enum value', () => {
    const described = [];
    visit(parse(compile(everything).typeDefs), {
      enter(node) {
        if (node.kind.endsWith('Definition'))
          described.push([node.name.value, node.description?.value]);
      },
    });
    expect(described.length).toBeGreaterThan(100);
    expect(described.filter(([, description]) => !description)).toEqual([]);
  });

  test('carries descriptions and deprecations, and leaves out unused types', () => {
    const field = (type: string, name: string) => people.getType(type).getFields()[name];
    expect(people.getType('Person').description).toBe('A person.');
    expect(field('Person', 'friends').description).toBe('Those I know.');
    for (const type of ['Person', 'PersonVersion', 'UpdatePersonInput'])
      expect(field(type, 'name')).toMatchObject({
        description: 'The full name.',
        deprecationReason: 'Use nick.',
      });
    expect(field('CreatePersonInput', 'name').deprecationReason).toBeUndefined();
    expect(field('CreatePersonInput', 'nick').deprecationReason).toBe('No longer supported');
    expect(people.getType('Level').getValues()).toMatchObject([
      { description: 'The lowest.' },
      { deprecationReason: 'Too high.' },
    ]);
    expect(people.getType('Unused')).toBeUndefined();
  });

  test('keeps any text in a description as text', () => {
    const text = '""" } extend type Query { x: ID } # \\ " \n\u0007\u2028 😀 $& ${x}';
    const quoted = JSON.stringify(text);
    const api = apiOf(`${quoted} type A @model { id: ID! n: ID @deprecated(reason: ${quoted}) }`);
    expect(api.getType('A').description).toBe(text);
    expect(api.getType('A').getFields().n.deprecationReason).toBe(text);
  });

  test('is valid whenever a damaged schema is accepted', () => {
    const tokens = everything.match(/"[^"]*"|\w+|\S/g);
    const position = fc.nat(tokens.length - 1);
    fc.assert(
      fc.property(position, position, (at, from) => {
        const sdl = tokens.with(at, tokens[from]).join(' ');
        const problems = problemsOf(sdl);
        if (problems.length === 0) apiOf(sdl);
        expect(problems.filter(({ hint, column }) => !hint || column > sdl.length + 1)).toEqual([]);
      }),
      { numRuns: 100 },
    );
  });
});

describe('models', () => {
  test('the example in the reference compiles', () => {
    const page = readFileSync(new URL('../../docs/reference/models.md', import.meta.url), 'utf8');
    const [, example] = /```graphql\n([^`]+)```/.exec(page);
    expect(compile(example).models.map(({ name }) => name)).toEqual(['Board', 'Task', 'Handle']);
  });

  test('are plain JSON, whichever way the file is saved', () => {
    const saved = `\uFEFF${boardSchema.replaceAll('\n', '\r\n').replaceAll('  ', '\t')}`;
    expect(JSON.parse(JSON.stringify(compile(saved)))).toStrictEqual(compile(boardSchema));
    expect(locateModel('\uFEFFtype A @model\r\n\ttype B @model', 'B')).toEqual({
      line: 2,
      column: 7,
    });
  });

  test('hold their defaults as they are stored', () => {
    const { fields } = compile(everything).models[0].shape;
    expect(fields.flatMap(({ defaultValue }) => defaultValue ?? [])).toEqual([
      ...['"LOW"', '"2026-01-31T12:00:00.000Z"', '0', '[]', '[[1],null]'],
      ...['{"city":"Oslo","zip":"1"}', '{"n":12345678901234567890}'],
    ]);
  });

  test('a unique index raises the write level, and a list is indexed by its elements', () => {
    expect(keyspaceFor(compile(everything).models[0])).toMatchObject({
      settings: { conflicts: 'MERGE', minimumWriteLevel: 'LINEARIZABLE' },
      indexes: [{ name: 'byTag', fields: ['/tags/*', '/name'], unique: true }, { unique: false }],
    });
    expect(keyspaceFor(compile(boardSchema).models[1]).settings).toEqual({ conflicts: 'MERGE' });
  });

  test('in a rule, id is the whole key, and nothing else of that name changes', () => {
    const when = "id == auth.id && ['id'].all(id, id == 'i' + 'd')";
    const [model] = compile(
      `type A @model @allow(to: READ, when: "${when}") { id: ID! n: ID }`,
    ).models;
    const rules = compileRules(keyspaceFor(model).rules, { isLww: false });
    const user = { claims: { id: 'team/ada' }, nowMs: 0, lookup: () => undefined };
    expect(decide(rules, user, { operation: 'READ', key: 'team/ada' })).toBe('ALLOW');
    expect(decide(rules, user, { operation: 'READ', key: 'team/bob' })).toBe('DENY');
  });

  test('have English plurals', () => {
    const expected = {
      Category: 'category categories',
      Day: 'day days',
      Address: 'address addresses',
      Status: 'status statuses',
      Batch: 'batch batches',
      Analysis: 'analysis analyses',
      SalesPerson: 'salesPerson salesPeople',
      Human: 'human humans',
      APIKey: 'apiKey apiKeys',
      URL: 'url urls',
      Settings: 'settings settingsList',
      UserData: 'userData userDataList',
    };
    for (const [name, names] of Object.entries(expected))
      expect(Object.values(modelNames(name)).join(' ')).toBe(names);
    expect(modelNames('Cactus', 'Cacti').many).toBe('cacti');
  });
});

describe('directives.graphql', () => {
  const file = parse(readFileSync(new URL('../../directives.graphql', import.meta.url), 'utf8'));

  test('declares what the compiler accepts', () => {
    const bare = visit(file, { StringValue: () => null });
    expect(print(bare)).toBe(print(parse(directiveDefinitions)));
  });

  test('has the enums of the API, and every keyspace setting that is a single value', () => {
    const schema = buildSchema(directiveDefinitions);
    const names = (members) => members.map(({ name }) => name).toSorted();
    const enums = file.definitions.filter(({ kind }) => kind === 'EnumTypeDefinition');
    // Only schema files use OnDelete.
    for (const { name } of enums.filter((one) => one.name.value !== 'OnDelete'))
      expect(names(schema.getType(name.value).getValues())).toEqual(
        names(baseSchema.getType(name.value).getValues()),
      );
    const settings = Object.keys(baseSchema.getType('CreateKeyspaceInput').getFields());
    const accepted = names(schema.getDirective('model').args);
    expect(settings.filter((name) => !accepted.includes(name))).toEqual([
      'name',
      'splitKeys',
      'rules',
    ]);
  });

  test('lets other tools validate a schema', () => {
    const generated = parse('type Query { a: ID } type TaskConnection { a: ID }');
    expect(() =>
      assertValidSchema(buildASTSchema(concatAST([file, generated, parse(boardSchema)]))),
    ).not.toThrow();
  });
});
