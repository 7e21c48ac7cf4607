import { expect, test } from '@jest/globals';
import { compileSchema } from '../../../../src/api/compiler/compile-schema.ts';
import { reviewSchema } from '../../../../src/api/graphql/models/push/review.ts';
import { baseSchema, compile } from '../../../compiler/support.ts';

function linesOf(before, after) {
  const previous = compile(before);
  const { compiled, problems } = compileSchema(after, baseSchema, { previous });
  expect(problems).toBeUndefined();
  return reviewSchema(previous, compiled).stepsFor('Task');
}

const task = (fields, directives = '') => `type Task @model ${directives} { id: ID! ${fields} }`;
const allow = (to, when) => `@allow(to: [${to}], when: "${when}")`;
const own = 'value.a == auth.sub';

test.each([
  ['Int', 'Int!'],
  ['Int', 'Float'],
  ['[ID]', '[ID!]'],
  ['Int! @default(value: 1)', 'Int! @default(value: 2)'],
  ['String', 'String @default(value: "x")'],
  ['Decimal', 'Decimal @default(value: "1.5")'],
  ['DateTime', 'DateTime @default(value: "2030-01-01T00:00:00.000Z")'],
  ['String @check(maxLength: 5)', 'String @check(maxLength: 9, minLength: 1)'],
  ['Int @check(min: 0)', 'Int'],
  ['String', 'String @immutable'],
  ['String', 'String @caseInsensitive'],
  ['String', 'String @searchable'],
  ['ID', 'ID @createdBy'],
  ['DateTime @createdAt', 'DateTime @updatedAt'],
  ['Int!', 'Int! @counter'],
  ['[ID!]!', '[ID!]! @set'],
])('a field that changes from %s to %s is shown both ways', (from, to) => {
  expect(linesOf(task(`a: ${from}`), task(`a: ${to}`))).toContain(
    `Change field Task.a from \`${from}\` to \`${to}\`.`,
  );
});

test.each([
  [
    task('c: ID'),
    task('a: Int b: ID c: ID'),
    ['Add field Task.a as `Int`.', 'Add field Task.b as `ID`.'],
  ],
  [task('a: Int b: ID'), task('b: ID'), ['Remove field Task.a, which was `Int`.']],
  [
    task('a: Int'),
    task('@generated a: Int'),
    ['Change field Task.id from `ID!` to `ID! @generated`.'],
  ],
  [
    `${task('a: Size')} enum Size { S }`,
    `${task('a: Size')} enum Size { S M }`,
    ['Change enum Size in Task from `S` to `S M`.'],
  ],
  [
    `${task('a: Box')} type Box { b: Int }`,
    `${task('a: Box')} type Box { b: Int c: ID }`,
    ['Add field Box.c in Task as `ID`.'],
  ],
  [
    task('a: Int'),
    task('b: Int! @renamed(from: "a")'),
    ['Change field Task.b from `Int` to `Int!`.'],
  ],
])('names the fields that differ between %s and %s', (before, after, lines) => {
  expect(
    linesOf(before, after).filter((line) => /^\w+ (field|enum) /.test(line) && line.includes('`')),
  ).toEqual(lines);
});

test.each([
  ['added', '', allow('READ', own), [`READ Task from no user to \`${own}\``]],
  ['removed', allow('READ', own), '', [`READ Task from \`${own}\` to no user`]],
  [
    'loosened',
    allow('READ', own),
    allow('READ', 'true'),
    [`READ Task from \`${own}\` to \`true\` (everyone, also visitors)`],
  ],
  [
    'left without a condition',
    allow('READ', own),
    '@allow(to: [READ])',
    [`READ Task from \`${own}\` to \`true\` (everyone, also visitors)`],
  ],
  [
    'tightened',
    allow('READ, DELETE', own),
    allow('READ, DELETE', `${own} && has(auth.email)`),
    [`READ, DELETE Task from \`${own}\` to \`${own} && has(auth.email)\``],
  ],
  [
    'given another operation',
    allow('READ', own),
    allow('READ, DELETE', own),
    [`DELETE Task from no user to \`${own}\``],
  ],
  [
    'joined by another',
    allow('READ', own),
    allow('READ', own) + allow('READ', 'has(auth.staff)'),
    [`READ Task from \`${own}\` to \`${own}\` or \`has(auth.staff)\``],
  ],
])('a rule that is %s is shown before and after', (_kind, before, after, changes) => {
  expect(linesOf(task('a: ID', before), task('a: ID', after))).toEqual(
    changes.map((change) => `Change who may ${change}.`),
  );
});

test.each([
  ['', allow('READ', 'false'), "from any user that the model's rules allow to `false`"],
  [allow('READ', 'false'), '', "from `false` to any user that the model's rules allow"],
  [allow('READ', 'false'), allow('READ', own), `from \`false\` to \`${own}\``],
  [allow('READ', 'false'), allow('READ', 'true'), 'from `false` to `true`'],
])('the rule of a field is shown before and after: %s to %s', (before, after, change) => {
  const sdlOf = (rule) => task(`a: ID b: ID ${rule}`, allow('READ', 'has(auth.sub)'));
  expect(linesOf(sdlOf(before), sdlOf(after))).toEqual([`Change who may READ Task.b ${change}.`]);
});

test('a rule is shown with the current name of a renamed field', () => {
  const sdlOf = (when) => task('owner: ID @renamed(from: "a")', allow('READ', when));
  const when = "value.owner == auth.sub || id == auth.key || id == 'key value.a'";
  expect(linesOf(sdlOf('false'), sdlOf(when))).toEqual([
    `Change who may READ Task from \`false\` to \`${when}\`.`,
  ]);
});
