import { expect, test } from '@jest/globals';
import { compileSchema } from '../../src/api/compiler/compile-schema.ts';
import { baseSchema, boardSchema } from './support.ts';

const types = `
  type Team @model { id: ID!  open: Boolean!  plan: Plan  since: DateTime }
  type Step { done: Boolean  at: DateTime }
  enum Status { OPEN DONE }
  enum Plan { FREE PAID }`;
const fields = `id: ID!  title: String!  n: Int  at: DateTime  status: Status  past: [Status!]
  tags: [String!]  steps: [Step!]  json: JSON  teamId: ID`;

/** The condition starts line 3. */
function warningsOf(when, count = 1) {
  const rule = `@allow(to: [UPDATE], when: """\n${when}\n""")`;
  const sdl = `type Task @model\n${rule.repeat(count)} { ${fields} }${types}`;
  const { warnings, problems } = compileSchema(sdl, baseSchema);
  expect(problems).toBeUndefined();
  return warnings;
}

test.each([
  ['[a-z]+', 1],
  ['[^@]+', 1],
  ['^[a-z]+$', 0],
  ['^https://', 0],
  ['.*@', 0],
])('the pattern %s has %i warnings about anchors', (pattern, count) => {
  const sdl = `type Task @model { id: ID!  n: ID @check(pattern:\n"${pattern}") }`;
  const warning = { line: 2, column: 1, hint: expect.stringContaining('between ^ and $') };
  expect(compileSchema(sdl, baseSchema).warnings).toMatchObject(Array(count).fill(warning));
});

// The caret marks the position of the warning.
test.each([
  ['^value.title < now', /String < timestamp\. Compare a time with/],
  ['true && ^value.at > 5', /DateTime > int/],
  ['^value.at + 60 > now', /Move a time with a duration/],
  ["value.at == ^'2027-01-01'", /complete time/],
  ["value.at <= ^'now'", /not a time/],
  ["^'31.01.2027' < value.at", /not a time/],
  ['^value.tags == auth.sub', /Write "item in list"/],
  ["value.at < now - duration(^'7d')", /not a duration/],
  ["^value.n == '5'", /Int never equals one of type string/],
  ['^value.n != auth.sub', /Int never equals/],
  ["^get('Team', value.teamId).open == 'true'", /Boolean never equals/],
  ["^value.status == get('Team', id).plan", /Status never equals one of type Plan/],
  ["value.status in ['DONE', ^'OPNE']", /no value "OPNE"\. Did you mean "OPEN"/],
  ["^'open' in newValue.past", /Did you mean "OPEN"/],
  ['value.n in ^value.tags', /Int never equals one of type String/],
  ["^'titel' in value", /Task has no field "titel"\. Did you mean "title"/],
  ['value.steps.map(s, s).all(s, s.^don)', /Step has no field "don"/],
  ['value.steps.all(s, ^s.at)', /must be true or false, but its type is DateTime/],
  ["^value.tags.contains('a')", /Write "item in list"/],
  ['^auth.sub in value.title', /text\.contains/],
  ['^value.title', /must be true or false/],
  ['^!value.teamId', /!ID/],
  ['^value.title.all(c, true)', /Cannot loop over String/],
  ['^value.title == null', /never null/],
  ['^auth.sub == null', /has\(auth\.sub\)/],
  ["exists('Team', ^value.n)", /must be a string/],
])('%s is accepted with a warning', (marked, text) => {
  const [warning, ...others] = warningsOf(marked.replace('^', ''));
  expect([warning, others]).toMatchObject([{ line: 3, column: marked.indexOf('^') + 1 }, []]);
  expect(`${warning.message} ${warning.hint}`).toMatch(text);
});

test.each([
  "value.at < now && newValue.at - value.at <= duration('1h') && value.at.getHours() < 9",
  "timestamp(value.at) < now && value.at >= '2027' && value.at.endsWith('Z') && value.at != now",
  "value.at == '2027-01-01T00:00:00Z' && get('Team', value.teamId).since < now",
  'value.n % 2 == 0 && newValue.n == value.n + 1 && value.n in [1, 2] && size(value.tags) < value.n',
  "value.status in ['OPEN', null] && value.status in value.past && value.status != value.title",
  "value == null || value.at == null || get('Team', id) == null || value.title != null",
  'auth.sub != null && auth.level > 2 && auth.sub in value.tags && value.teamId == auth.team',
  "value.json.a.b == 1 && value.json < now && has(get('Team', id).plan) && 'at' in value",
  'value.steps.filter(s, s.done).all(s, s.at < now) && value.steps[0].done',
  '(has(value.at) ? value.at : now) <= now && (value.n > 0 ? value.teamId : value.title) != null',
])('%s has no warning', (when) => expect(warningsOf(when)).toEqual([]));

test('a sound schema has no warnings, and many warnings do not refuse one', () => {
  expect(compileSchema(boardSchema, baseSchema).warnings).toEqual([]);
  expect(warningsOf('value.title && value.n', 100).length).toBeLessThan(200);
});
