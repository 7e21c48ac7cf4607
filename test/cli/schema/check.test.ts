import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { buildSchema, validateSchema } from 'graphql';
import { hasExtensions } from '../../../src/app/cli/schema/server-file.ts';
import { runAt } from '../../support/command.ts';
import { temporaryFiles } from '../rules/files.ts';

const { directory, save } = temporaryFiles();
const sdl = `type Issue @model @allow(to: [READ, CREATE]) @allow(to: [UPDATE], when: "value.open") {
  id: ID! @generated
  open: Boolean! @default(value: true)
  due: DateTime
  sizes: [Size]
  place: Place
}
enum Size { S M }
type Place { city: String! }
`;
let projects = 0;

/** Each project has its own directory, because a module is imported only once. The URL is invalid on purpose. */
async function check({ schema = sdl, server = undefined }, ...flags) {
  const name = `project-${(projects += 1)}`;
  mkdirSync(join(directory, name));
  save(`${name}/package.json`, '{ "type": "module" }');
  if (server) save(`${name}/server.ts`, server);
  const file = save(`${name}/schema.graphql`, schema);
  const { code, out, err } = await runAt({ origin: 'nowhere' }, ['check', file, ...flags]);
  const relative = (text) => text.replaceAll(`${join(directory, name)}/`, '');
  return { code, out: relative(out), err: relative(err) };
}

const fieldOf = (model) => `export const typeDefs = 'extend type ${model} { url: String }';
  export const resolvers = { ${model}: { url: () => '/' } };`;
const triggerOf = (model) => `export const triggers = { async ${model}() {} };`;

test('prints the levels of writes without a gateway', async () => {
  expect(await check({})).toEqual({
    code: 0,
    out: expect.stringMatching(
      /^Writes, alone or in a batch:\n {2}Issue\n.*create: any level.*\n.*update: needs a majority, because rule 2 reads `open`[^]*\nschema.graphql is valid \(1 model\)\.\n$/,
    ),
    err: '',
  });
});

test.each([
  ['type A @model {', /^schema.graphql:1:16: /],
  ['type A @model { id: ID! due: DateTme }', /^schema.graphql:1:30: [^]*Hint: .*DateTime/],
  [
    'type A @model @allow(to: [READ], when: "value.b") { id: ID! a: ID }',
    /^schema.graphql:1:\d+: .*"b"/,
  ],
  ['# Nothing yet.', /The schema is empty/],
])('reports the problem of %s', async (schema, message) => {
  for (const flags of [[], ['--print-api'], ['--print-types']]) {
    const { code, out, err } = await check({ schema }, ...flags);
    expect([code, out, err]).toEqual([1, '', expect.stringMatching(message)]);
    expect(err).toMatch(/\nFound 1 problem\.\n$/);
  }
});

test('a warning does not fail the check, and stays out of the printed schema', async () => {
  const schema = 'type A @model { id: ID! role: Role } enum Role { OWNER }';
  const { code, out, err } = await check({ schema }, '--print-api');
  expect([code, err]).toEqual([0, expect.stringMatching(/^schema.graphql:1:\d+: Warning: /)]);
  expect(validateSchema(buildSchema(out))).toEqual([]);
});

test("--print-api prints the users' API, with the server's fields", async () => {
  const api = buildSchema((await check({ server: fieldOf('Issue') }, '--print-api')).out);
  expect(validateSchema(api)).toEqual([]);
  expect(Object.keys(api.getType('Issue').getFields())).toEqual(
    expect.arrayContaining(['open', 'url']),
  );
  const mutations = Object.keys(api.getMutationType().getFields());
  expect(mutations).toContain('createIssue');
  expect(mutations).not.toContain('pushSchema');
});

test("--print-types prints the records and inputs, even if the server's code is broken", async () => {
  const { code, out } = await check({ server: 'export const triggers = {' }, '--print-types');
  expect(code).toBe(0);
  for (const text of [
    'export type Triggers =',
    'record: Issue;',
    'create: CreateIssueInput;',
    'readonly open: boolean;',
    'readonly due: string | null;',
    'readonly sizes: readonly (Size | null)[] | null;',
    "export type Size = 'S' | 'M';",
    'export interface Place {\n  readonly city: string;\n}',
    'readonly due?: string | globalThis.Date | null | undefined;',
  ])
    expect(out).toContain(text);
});

test.each([
  [{}, 0, { problems: [], serverProblems: [], warnings: [], writes: [{}, {}, {}] }],
  [{ schema: 'type A @model {' }, 1, { problems: [{ line: 1, column: 16 }], serverProblems: [] }],
  [
    { server: triggerOf('Isue') },
    1,
    { problems: [], serverProblems: [expect.stringContaining('Isue')] },
  ],
])('--json reports %j', async (project, exitCode, report) => {
  const { code, out, err } = await check(project, '--json');
  expect([code, JSON.parse(out), err]).toMatchObject([exitCode, report, '']);
});

test.each([
  ['field', fieldOf, /^server.ts: The server's field Isue.url .*Isue/],
  [
    'trigger',
    triggerOf,
    /^server.ts: The server's trigger Isue needs the model Isue.*The closest name is Issue\./,
  ],
])('a %s of server.ts must name a model', async (_kind, serverFor, message) => {
  expect((await check({ server: serverFor('Issue') })).out).toContain(
    'schema.graphql and server.ts are valid',
  );
  expect(await check({ server: serverFor('Isue') })).toEqual({
    code: 1,
    out: '',
    err: expect.stringMatching(message),
  });
});

test('a server.ts that is a whole program is not imported', async () => {
  const server = `throw new Error('started'); ${triggerOf('Isue')} await createQuorate({ triggers });`;
  expect((await check({ server })).out).toContain('schema.graphql is valid');
});

test.each([
  ['export const triggers: Triggers = {};', true],
  ['const resolvers = {}; export { resolvers };', true],
  ["export { typeDefs } from './types.ts';", true],
  ['export default { plugins: [] };', true],
  ['// Pass this to createQuorate().\nexport const triggers = {};', true],
  ['// export const triggers = {};', false],
  ['export const port = 1;', false],
  ['export const resolvers = {}; createServer().listen(80);', false],
])('whether %j has extensions is %s', (text, expected) => {
  expect(hasExtensions(save('server.ts', text))).toBe(expected);
});

test('refuses two kinds of output, and a missing file', async () => {
  await expect(check({}, '--print-api', '--json')).rejects.toThrow('not both');
  const missing = runAt({ origin: 'nowhere' }, ['check', join(directory, 'none.graphql')]);
  await expect(missing).rejects.toThrow('none.graphql');
});
