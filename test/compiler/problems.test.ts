import { describe, expect, test } from '@jest/globals';
import { extendSchema, parse } from 'graphql';
import { baseSchema, problemsOf } from './support.ts';

const task = (fields: string, head = '@model') =>
  `type Task ${head} { id: ID! title: String ${fields} }`;
const index = (fields: string, name = '"byIt"') =>
  `@model @index(name: ${name}, fields: ${fields})`;
const rule = (when: string, to = 'READ') => `@model @allow(to: [${to}], when: ${when})`;
const board = (fields: string) => `type Board @model { id: ID! name: String ${fields} }\n`;
const times = (count: number, text) => Array.from({ length: count }, (_, i) => text(i)).join('\n');
const place = '\ntype Place { city: String! }';
const status = '\nenum Status { OPEN DONE }';

/** Expects exactly one problem, at the character after `»`. `text` is part of its message and hint. */
function expectProblem(marked: string, text: string) {
  const lines = marked
    .replace('\uFEFF', '')
    .split('»')[0]
    .split(/\r\n?|\n/);
  const problems = problemsOf(marked.replace('»', ''));
  expect(problems.map((p) => [p.line, p.column, `${p.message} ${p.hint}`])).toEqual([
    [lines.length, lines.at(-1).length + 1, expect.stringContaining(text)],
  ]);
  expect(problems[0].hint).toMatch(/\w.*[.?}]$/);
}

const cases = {
  syntax: [
    ['» # nothing\n', 'The schema is empty'],
    ['type Task @model { id: ID!»', 'Close every'],
    [task('n: Int»;'), 'Remove the semicolon'],
    [task('n: Int »= 1'), 'Write a default as @default'],
    [task('', "@model(plural: »'a')"), 'straight double quotes'],
    ['t»\0y\0', 'Save the file as UTF-8'],
    [`${task('')} »interface A { a: ID }`, 'Interfaces are not supported'],
    [`${task('')} »extend type Task { a: ID }`, 'Extensions are not supported'],
    [`${task('')} »scalar Email`, 'Custom scalars'],
    [`${task('')} type »Query { a: ID }`, 'are generated from models'],
    [task('n(»a: ID): ID'), 'cannot have arguments'],
  ],
  partitionBy: [
    ...[
      ['m: ID! @immutable', 'it has no such field. Did you mean "m"?'],
      ['n: ID!', 'it can change, and a record cannot move to another partition. Add @immutable'],
      ['n: ID @immutable', 'it can be null. Write "n: ID!"'],
      ['n: ID @createdBy', 'it can be null'],
      ['n: String! @immutable @caseInsensitive', 'Remove @caseInsensitive'],
      ['n: DateTime! @createdAt', 'its type is DateTime!'],
      ['m: ID! n: Task @belongsTo(field: "m")', 'Write partitionBy: "m"'],
      ...['[ID!]', 'Int', 'Float', 'Boolean', 'JSON', 'Decimal'].map((type) => [
        `n: ${type}! @immutable`,
        `its type is ${type}!. Use a field of type ID!, String! or an enum`,
      ]),
    ].map(([fields, text]) => [task(fields, '@model(partitionBy: »"n")'), text]),
    [task('n: Place! @immutable', '@model(partitionBy: »"n")') + place, 'its type is Place!'],
    [task('', '@model(partitionBy: »"id")'), 'Name a field that many records share'],
    [task('n: ID! @immutable »@default(value: "a")', '@model(partitionBy: "n")'), 'Remove one'],
    [
      task('n: ID! @immutable', '@model(partitionBy: "n", partitioner: »CONSISTENT_HASH)'),
      'requires the RANGE partitioner; got CONSISTENT_HASH. Remove "partitioner"',
    ],
    [
      task('n: ID! »@immutable', '@model(partitionBy: "n", conflicts: LAST_WRITE_WINS)'),
      'Remove "conflicts"',
    ],
  ],
  '@searchable': [
    [task('n: Int »@searchable'), 'cannot be used on the type Int'],
    [task('n: [String!] »@searchable'), 'the filter "has"'],
    [`${task('n: Place')} type Place { city: String »@searchable }`, 'only in a model'],
    ['type Task @model { id: ID! »@searchable n: ID }', 'on id. Remove it, and add a field'],
    [board('') + task('b: ID board: Board @belongsTo(field: "b") »@searchable'), 'not stored'],
    [
      task([...'abcdefghijklmnop', '»q'].map((name) => `${name}: String @searchable`).join(' ')),
      'Each @searchable field has an index too',
    ],
  ],
  '@caseInsensitive': [
    ...['ID', 'Int', 'DateTime', 'JSON', '[ID!]', '[[String]]'].map((type) => [
      task(`n: ${type} »@caseInsensitive`),
      `cannot be used on the type ${type}. Remove it, or use String`,
    ]),
    [task('n: Int! @counter »@caseInsensitive'), 'cannot be used on the type Int!'],
    [task('n: Status »@caseInsensitive') + status, 'cannot be used on the type Status'],
    [task('n: Place »@caseInsensitive') + place, 'Move it to a String field of Place'],
    ['type Task @model { id: ID! »@caseInsensitive n: ID }', 'on id. Remove it, and add a field'],
    [board('') + task('b: ID board: Board @belongsTo(field: "b") »@caseInsensitive'), 'not stored'],
  ],
  protection: [
    [task('n: ID! »@generated'), 'can be used only on id'],
    ...['immutable', 'createdBy', 'createdAt', 'updatedAt', 'check(minLength: 1)'].flatMap(
      (use) => [
        [`type Task @model { id: ID! »@${use} n: ID }`, 'cannot be used on id'],
        [board('') + task(`b: ID board: Board @belongsTo(field: "b") »@${use}`), 'is not stored'],
      ],
    ),
    ...['generated', 'createdBy', 'createdAt', 'updatedAt'].map((name) => [
      `${task('p: P')} type P { id: ID! »@${name} }`,
      `@${name} can be used only in a model`,
    ]),
    [`${task('p: P')} type P { n: ID »@immutable }`, "the model's field that holds the P"],
    [task('n: Int »@createdBy'), 'Use ID! or String!'],
    [task('n: [ID!]! »@createdBy'), 'on the type [ID!]!'],
    [task('n: String »@createdAt'), 'Use DateTime!'],
    [task('n: [DateTime] »@updatedAt'), 'Use DateTime!'],
    [task('n: DateTime @createdAt »@updatedAt'), 'Keep only one'],
    [task('n: ID @immutable »@default(value: "a")'), 'A later push could change the default'],
    [task('n: Int! @immutable »@counter'), 'never changes'],
    [task('n: [ID!]! »@set @immutable'), 'never changes'],
    [task('n: DateTime @immutable »@updatedAt'), 'never changes'],
    [task('n: ID @createdBy »@default(value: "a")'), 'The gateway sets'],
    [task('n: ID @createdBy »@check(minLength: 1)'), 'The gateway sets'],
    [task('n: DateTime @updatedAt »@unique'), 'at the same time'],
    [
      `${task('p: [P] »@immutable')} type P { q: Q } type Q { n: Int @default(value: 1) }`,
      'Remove @default from Q.n',
    ],
    ...['ID @immutable', 'ID @createdBy', 'DateTime @createdAt', 'DateTime @updatedAt'].map((n) => [
      task(`n: ${n.replace('@', '»@')}`, '@model(conflicts: LAST_WRITE_WINS)'),
      'cannot be enforced',
    ]),
    [
      'type Task @model(conflicts: LAST_WRITE_WINS) { id: ID! »@generated n: ID }',
      'cannot be enforced',
    ],
  ],
  checks: [
    [task('n: Int »@check'), 'Add min or max'],
    [task('n: ID »@check(message: "No.")'), 'Add minLength, maxLength or pattern'],
    [task('n: DateTime »@check(min: 1)'), 'It applies to String, ID, Int and Float'],
    [task('n: JSON »@check(maxLength: 1)'), 'on the type JSON'],
    [task('n: Status »@check(pattern: "^O")') + status, 'on the type Status'],
    [task('n: Place »@check(minLength: 1)') + place, 'Move it to the fields of Place'],
    [task('n: String @check(min: »1)'), 'Use minLength'],
    [task('n: [Int] @check(maxLength: »3)'), "not the list's length"],
    [task('n: String @check(maxItems: »3)'), 'counts the elements of a list'],
    [task('n: [Place] @check(maxLength: »3)') + place, 'Use minItems or maxItems'],
    [task('n: [Boolean] »@check'), 'Add minItems or maxItems'],
    [task('n: [ID] @check(minItems: »2, maxItems: 1)'), 'minItems 2 is above maxItems 1'],
    [task('n: [ID] @check(maxItems: »-1)'), 'cannot be negative'],
    [task('n: [ID] @check(minItems: 1) @default(value: »[])'), 'at least 1 item'],
    [task('n: Int! @counter »@check(min: 0)'), 'Use @counter(min, max)'],
    [task('n: Int @check(min: »2, max: 1)'), 'min 2 is above max 1'],
    [task('n: Int! @counter(min: »0, max: -1)'), 'min 0 is above max -1'],
    [task('n: ID @check(minLength: »2, maxLength: 1)'), 'No value can pass'],
    [task('n: ID @check(minLength: »-1)'), 'cannot be negative'],
    [task('n: Int @check(max: »1.5)'), 'make the field a Float'],
    [task('n: Int! @counter(min: »-0.5)'), 'make the field a Float'],
    [task('n: Int @check(max: »3000000000)'), 'to 2147483647'],
    [task('n: Float @check(max: »1e999)'), 'a finite number'],
    [task('n: Float @check(max: »"1")'), 'Write a number without quotes'],
    [task('n: Int @check(min: »null)'), 'Give a value'],
    [task('n: Int! @counter(max: »null)'), 'Give a value'],
    [task('n: Int! @counter(min: »1)'), 'starts at 0'],
    [task('n: Float! @counter(min: -2, max: »-1)'), 'starts at 0'],
    [task('n: Int @check(min: 1, message: »" ")'), 'The message is empty'],
    [task(`n: Int @check(min: 1, message: »"${'a'.repeat(201)}")`), 'limit 200'],
    [task('n: ID @check(pattern: »"")'), 'The pattern is empty'],
    [task('n: ID @check(pattern: »"[a") @default(value: "a")'), 'missing closing ]'],
    [task('n: ID @check(pattern: »"^(?=a)")'), 'no lookaround'],
    [task('n: ID @check(pattern: »"/^a$/i")'), 'Remove the slashes'],
    [task(`n: ID @check(pattern: »"${'a'.repeat(501)}")`), 'limit 500'],
    [task('n: ID @check(pattern: »"^.{1,900}$")'), 'too complex'],
    [task(`n: ID @check(pattern: »"(?i)${'[B-😀]'.repeat(5)}")`), 'too many wide ranges'],
    [
      task(`n: ID @check(pattern: »"(?si:[${'\\\\x80-\\\\x{10FFFF}'.repeat(5)}])")`),
      'too many wide ranges',
    ],
    [task(times(101, (i) => `f${i}: ID ${i === 100 ? '»' : ''}@check(pattern: "^a")`)), 'patterns'],
    [task('n: Int @check(min: 1) @default(value: »0)'), 'fails the @check of "n"'],
    [task('n: [ID] @check(minLength: 1) @default(value: »["a", ""])'), '"n[1]": Must not be empty'],
    [`${task('p: P @default(value: »{ n: 0 })')} type P { n: Int @check(min: 1) }`, '"p.n"'],
    [task('n: ID »@constraint(minLength: 1)'), 'Use @check'],
  ],
  directives: [
    [task('n: ID »@uniqe'), 'Did you mean "@unique"?'],
    [task('', '@model »@auth(rules: [])'), 'Use @allow'],
    [task('n: ID »@index(name: "a")'), 'Move it to a type'],
    [task('', '@model »@deprecated'), 'a field or an enum value'],
    [task('', '@model »@model'), 'appears twice'],
    [task('', '@model(»conflict: MERGE)'), 'Did you mean "conflicts"?'],
    [task('', '@model(conflicts: »MERG)'), 'Did you mean "MERGE"?'],
    [task('', '@model(conflicts: »"MERGE")'), 'Write MERGE without quotes'],
    [task('', '@model »@index(name: "a")'), 'needs the argument "fields"'],
    [task('', '@model @allow(to: [READ, »WRITE])'), 'Use one of: READ, CREATE'],
    [task('', '@model @allow(to: [READ], »wen: "false")'), 'Did you mean "when"?'],
    [task('', rule('»null')), 'Give a value'],
    [`${task('at: Place')} type Place { n: ID »@unique }`, 'Add @model to Place'],
  ],
  types: [
    ['type »Task @model { n: ID }', 'has no id'],
    ['type Task @model { id: »String! n: ID }', 'must have the type ID!'],
    ['type Task @model { id: ID! »@unique n: ID }', 'cannot be used on id'],
    ['type »Task @model { id: ID! }', 'stores no fields'],
    ['type »Task { id: ID! n: ID }', 'type Task @model'],
    ['»enum A { B }', 'has no models'],
    [task('n: »Strng'), 'Did you mean "String"?'],
    [task('»title: ID'), 'declared twice'],
    [`${task('')} enum »Task { A }`, 'declared twice'],
    [`${task('n: A')} enum »A`, 'has no values'],
    [board('') + task('board: »Board'), '@belongsTo(field: "boardId")'],
    [board('tasks: »TaskConnection') + task(''), 'Add @hasMany'],
    [`${task('a: A')} type A { b: B } type B { a: »[A] }`, 'contains itself: A > B > A'],
  ],
  names: [
    [task('»__proto__: ID'), 'is reserved'],
    [task('»_meta: ID'), 'is reserved'],
    [task('»constructor: ID'), 'is reserved'],
    [task(`»${'a'.repeat(64)}: ID`), 'limit 63'],
    ['type »task @model { id: ID! n: ID }', 'capital letter'],
    ['type »DateTime @model { id: ID! n: ID }', 'the name of a scalar'],
    ['type »Constructor @model { id: ID! n: ID }', 'in payloads and events'],
    [`${task('')} type »UpdateTaskInput { n: ID }`, 'generated for Task'],
    [`${task('')} type »CreateTask { n: ID }`, 'CreateTaskInput'],
    [`${task('')} type »IntCounter { n: ID }`, 'reserved for a generated type'],
    [`${task('')} type »Tasks @model { id: ID! n: ID }`, 'Query.tasks'],
    [task('', '@model(plural: »"task")'), 'Choose another plural'],
    [task('', '@model(plural: »"a b")'), 'Invalid plural'],
    [task('', `${index('["title"]')} @index(name: »"ByIt", fields: "title")`), 'Query.tasksByIt'],
  ],
  defaults: [
    [task('n: Int @default(value: »"1")'), 'without quotes'],
    [task('n: Int @default(value: »2147483648)'), 'expected Int'],
    [task('n: Float @default(value: »1e999)'), 'finite'],
    [task('n: DateTime @default(value: »"now")'), '_meta.updatedAt'],
    [task('n: JSON @default(value: »{ a: b })'), 'double quotes'],
    [task('n: Status @default(value: »"open")') + status, 'Did you mean "OPEN"?'],
    [task('n: [ID!] @default(value: ["a", »null])'), 'expected ID!'],
    [task('n: Place @default(value: »{})') + place, 'Place.city is required'],
    [task('n: Place @default(value: { city: "a", »cty: 1 })') + place, 'Did you mean "city"?'],
    [task(`n: ID @default(value: »"${'a'.repeat(1023)}")`), 'limit 1024'],
    [task('n: Int! @counter @default(value: »5)'), 'always 0'],
  ],
  settings: [
    [task('n: String! »@counter'), 'Use Int! or Float!'],
    [task('n: Int »@counter'), 'Use Int! or Float!'],
    [task('n: [ID]! »@set'), '[String!]!'],
    [task('n: Int! »@counter', '@model(conflicts: SIBLINGS)'), 'requires conflicts: MERGE'],
    [task('', '@model(maxSiblings: »0)'), 'from 1 to 1000'],
    [task('', '@model(replicationFactor: »0)'), 'at least 1'],
    [task('', '@model(resolve: »NEWEST)'), 'Add conflicts: SIBLINGS'],
    [task('n: ID @unique', '@model(minimumWriteLevel: »ONE)'), 'requires minimumWriteLevel'],
    [task('n: ID @unique', '@model(conflicts: »LAST_WRITE_WINS)'), 'Use MERGE or SIBLINGS'],
    [task('', '@model(strictContext: true, conflicts: »LAST_WRITE_WINS)'), 'strictContext'],
  ],
  indexes: [
    [task('', index('[»"titel"]')), 'Did you mean "title"?'],
    [task('', index('»[]')), '1 to 8 fields'],
    [task('', index('[»"id"]')), 'already sorted by id'],
    [task('', index('["title", »"title"]')), 'twice'],
    [task('', index('["title"]', '»"by-it"')), 'Invalid index name'],
    [task('n: JSON', index('[»"n"]')), 'its type is JSON'],
    [task('n: Place', index('[»"n"]')) + place, 'its type is Place'],
    [task('a: [ID] b: [ID]', index('["a", »"b"]')), 'only one list'],
    [task('last: ID', index('[»"last"]')), 'have an argument "last"'],
    [task('n: »Nope', index('["n"]')), 'Unknown type'],
    [task('it: ID »@unique', index('["title"]')), 'two indexes named "byIt"'],
    [task('n: ID »@unique @default(value: "a")'), 'cannot have a default'],
    [task('n: Int! »@unique @counter'), 'cannot be unique'],
  ],
  relations: [
    [task('b: ID r: »Tsk @belongsTo(field: "b")'), 'Did you mean "Task"?'],
    [task('upId: ID r: Task @belongsTo(field: »"upID")'), 'Did you mean "upId"?'],
    [task('r: Task @belongsTo(field: »"title")'), 'must hold an ID'],
    [task('b: ID! r: »[Task]! @belongsTo(field: "b")'), 'deleted or hidden'],
    [task('b: ID r: »Task! @belongsTo(field: "b")'), 'needs a required ID'],
    [task('b: [ID] r: »Task @belongsTo(field: "b")'), 'Write [Task]!'],
    [task('b: ID r: Task @belongsTo(field: "b") »@unique'), 'is not stored'],
    [task('b: ID r: »[Task] @hasMany(index: "byIt")', index('"b"')), 'Write TaskConnection!'],
    [
      task('b: ID r: TaskConnection @hasMany(index: »"byit")', index('"b"')),
      'Did you mean "byIt"?',
    ],
    [task('r: TaskConnection @hasMany(index: »"byIt")', index('"title"')), 'is not an ID'],
    [
      board('r: TaskConnection @hasMany(index: »"byIt")') +
        task('b: ID up: Task @belongsTo(field: "b")', index('"b"')),
      'which refers to Task',
    ],
  ],
  rules: [
    [task('', '@model @allow(to: »[])'), 'at least one'],
    [task('', rule('"auth.sub == »user"')), 'Use one of: auth, key, value, newValue, now, id'],
    [task('', rule('"auth.sub »= id"')), 'Invalid rule'],
    [task('', rule('"has(value.»titel)"')), 'Did you mean "title"?'],
    [task('', rule(`"value[»'titel'] == 1"`)), 'Did you mean "title"?'],
    [task('', rule('"value.»id == auth.sub"')), 'Use the variable "id"'],
    [task('', rule(`"exists(»'Tsk', id)"`)), 'Did you mean "Task"?'],
    [board('') + task('', rule(`"get('Board', id).»title == 1"`)), 'Board has no field "title"'],
    [task('at: [Place]', rule('"value.at.all(p, p.»town == 1)"')) + place, 'Place has no field'],
    [task('a: [ID]', rule('"value.a.»length > 0"')), 'Use size'],
    [task('a: [ID]', rule('"value.a.all(key, key == »id)"')), 'Rename the loop variable'],
    [task('s: Status', rule(`"value.s != »'DON'"`)) + status, 'Did you mean "DONE"?'],
    [
      task('b: ID up: Task @belongsTo(field: "b")', rule('"value.»up.title == 1"')),
      'cannot follow',
    ],
    [task('', rule('"»value.title == 1"', 'CREATE')), 'Use "newValue"'],
    [task('', rule(String.raw`"id == \"\u00e9\u{1F600}\" &&\n»nope"`)), 'nope'],
    [task('', rule('"""\r\n\t  id == "a" &&\r\n\r\n\t    value.»nope\r\n"""')), 'nope'],
    [task('', '@model(conflicts: LAST_WRITE_WINS) @allow(to: »CREATE)'), 'Allow both'],
  ],
  files: [
    [`\uFEFF${task('n: »Nope')}`, 'Unknown type'],
    [`# one\r\n# two\r${task('\r\n\tn:\t»Nope')}`, 'Unknown type'],
  ],
  limits: [
    [
      `»${times(50, (i) => `type M${i} @model { id: ID! e: E }`)}
      type E { ${times(100, (i) => `f${i}: ID @default(value: "${'a'.repeat(1000)}")`)} }`,
      'The generated API is too large',
    ],
    [`»${task('')}${' '.repeat(262_144)}`, 'limit 262144'],
    [`type A { a: ${'['.repeat(31)}»${'['.repeat(100_000)}`, 'limit 32'],
    [times(101, (i) => `type M${i} ${i === 100 ? '»' : ''}@model { id: ID! n: ID }`), 'limit 100'],
    [task(`${times(198, (i) => `f${i}: ID`)} »n: ID`), 'limit 200'],
    [task('', `@model ${times(100, () => '@allow(to: READ)')} »@allow(to: READ)`), 'limit 100'],
    [task(`${times(16, (i) => `f${i}: ID @unique`)} n: ID »@unique`), 'limit 16'],
    [`type »A @model { id: ID! e: E } enum E { ${times(1000, (i) => `V${i}`)} }`, 'limit 1000'],
    [
      `${task('a: E0')} ${times(9, (i) => `type E${i} { a: ${i === 7 ? '»' : ''}E${i + 1} }`)} enum E9 { A }`,
      'limit 8 levels',
    ],
  ],
};

describe.each(Object.keys(cases))('%s', (group) => {
  test.each(cases[group].map(([sdl, text]) => [text, sdl]))('%s', (text, sdl) => {
    expectProblem(sdl, text);
  });
});

test('all problems are reported together, in the order of the file', () => {
  const problems = problemsOf(`type Task @model(maxSiblings: 0,
    maxValueBytes: 0)
    @allow(to: READ, when: "value.a ==\\n value.b")
    @index(name: "byIt", fields: ["nope"]) {
    n: Nope
    m: Int @default(value: true)
  }`);
  expect(problems.map(({ line }) => line)).toEqual([1, 1, 2, 3, 3, 4, 5, 6]);
});

test('each definition can have a syntax error of its own', () => {
  const problems = problemsOf('type A { a ID }\ntype B { b: ID }\nenum C { C; }');
  expect(problems.map(({ line, column }) => [line, column])).toEqual([
    [1, 12],
    [3, 11],
  ]);
});

test('the list of problems is bounded, and says so', () => {
  const problems = problemsOf(times(500, (i) => `type T${i} { a: ${'X'.repeat(400)} }`));
  expect(problems).toHaveLength(101);
  expect(problems.at(-1).message).toBe('The schema has more than 100 problems.');
});

test.each([
  'type TaskEdge { a: ID }',
  'extend type Mutation { createTask: ID }',
  'directive @transaction on MUTATION',
])("a name that the operator's extension has is refused: %s", (extension) => {
  expect(problemsOf(task(''))).toEqual([]);
  expect(problemsOf(task(''), extendSchema(baseSchema, parse(extension)))).toHaveLength(1);
});
