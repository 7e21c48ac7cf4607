import { expect, test } from '@jest/globals';
import { compile, problemsOf } from './support.ts';

const own = '@allow(to: [READ], when: "id == auth.sub")';
const model = (fields, settings = '') => `type User @model${settings} { id: ID! ${fields} }`;
const named = (definitions, when) =>
  `extend schema ${Object.entries(definitions)
    .map(([name, is]) => `@condition(name: "${name}", is: "${is}")`)
    .join(' ')} ${model('tags: [ID!]', ` @allow(to: [READ], when: "${when}")`)}`;

test('the rules of fields are stored with the shape, with their named conditions written out', () => {
  const sdl = `${model('email: String @allow(to: [READ, UPDATE], when: "self || staff")')}
    extend schema @condition(name: "self", is: "id == auth.sub")
    extend schema @condition(name: "staff", is: "!self && auth.isStaff // see the handbook")`;
  const when = '(key == auth.sub) || (!(key == auth.sub) && auth.isStaff // see the handbook\n)';
  expect(compile(sdl).models[0]).toMatchObject({
    rules: [],
    shape: { fieldRules: [{ field: 'email', keys: '**', allow: ['READ', 'UPDATE'], when }] },
  });
});

test('a name is not replaced in a string, a member or a loop over it', () => {
  const others = "auth.a == 'a' && value.tags.all(a, a != '')";
  const { rules } = compile(named({ a: 'auth.x || auth.y' }, `(a) && ${others}`)).models[0];
  expect(rules[0].when).toBe(`((auth.x || auth.y)) && ${others}`);
});

const many = Array.from({ length: 30 }, (_, n) => `f${n}: ID ${own}`).join(' ');

// ^ marks the position of the problem.
test.each([
  [model(`email: String! ^${own}`), 'must be nullable'],
  [model('a: ID ^@allow(to: [DELETE], when: "true")'), 'DELETE'],
  [model('a: ID ^@allow(to: [READ])'), 'restricts nothing'],
  [model('a: ID @createdBy ^@allow(to: [CREATE], when: "false")'), 'gateway sets'],
  [model(`a: ID ^${own}`, '(conflicts: LAST_WRITE_WINS)'), 'LAST_WRITE_WINS'],
  [model(`a: ID ^${own}`, '(conflicts: SIBLINGS, resolve: LARGEST)'), 'LARGEST'],
  [model(`a: ID boss: User @belongsTo(field: "a") ^${own}`), '@allow'],
  [model(`^${own} a: ID`), 'on id'],
  [`${model('a: Place')} type Place { city: ID ^${own} }`, 'only in a model'],
  [model(`${many} a: ID ^${own}`), 'limit 30'],
  [model('a: ID @allow(to: [READ], when: "value.^b == 1")'), 'no field "b"'],
  [model('a: ID', ' ^@condition(name: "a", is: "true")'), 'cannot be used on a type'],
  [`extend schema { ^query: User } ${model('a: ID')}`, 'root types'],
  [named({ crew: 'true' }, '^crow'), 'Unknown variable or condition'],
  [named({ a: 'true', b: 'a && value.^x' }, 'a && b'), 'no field "x"'],
  [named({ a: 'auth.isStaff' }, 'a && value.^x'), 'no field "x"'],
  [named({ a: 'b', b: '^a' }, 'a'), 'uses itself'],
  [named({ a: 'true && ^)' }, 'a || a'), 'Invalid rule'],
  [named({ a: '^1' }, 'true'), 'Invalid rule'],
  [named({ a: 'has(auth.sub)' }, 'value.tags.all(auth, ^a)'), 'A loop over "auth"'],
  [named({ a: `id == '${'x'.repeat(1_500)}'` }, '^a || a'), 'too long'],
  [named({ value: 'true' }, 'true').replace('"value', '^"value'), 'reserved'],
])('refuses case %#', (marked, message) => {
  expect(problemsOf(marked.replace('^', ''))).toEqual([
    {
      message: expect.stringContaining(message),
      hint: expect.stringMatching(/\w[^ ]+$/),
      line: 1,
      column: marked.indexOf('^') + 1,
    },
  ]);
});
