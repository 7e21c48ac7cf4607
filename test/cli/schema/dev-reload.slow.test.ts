import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { send } from '../../support/edge.ts';
import { runProgram } from '../../support/process.ts';
import { generousTimeouts } from '../../support/timeouts.ts';
import { temporaryFiles } from '../rules/files.ts';

const { directory, save } = temporaryFiles();
const sdl = (fields = '') => `type Post @model { id: ID! title: String ${fields} }`;
const server = `import { word } from './word.ts';
import type { Triggers } from './server.generated.ts';
export const typeDefs = 'extend type Post { word: String }';
export const resolvers = { Post: { word: () => word } };
export const triggers: Triggers = { Post: ({ id }) => console.log(\`Trigger \${word} saw \${id}.\`) };
`;
let program;

afterAll(async () => {
  program?.child.kill('SIGTERM');
  await program?.ended;
});

test('dev follows server.ts and its imports, and keeps the last code that loaded', async () => {
  save('package.json', '{ "type": "module" }');
  program = runProgram('src/main.ts', [
    ...['dev', '--replicas', '1', '--port', '0', '--data-dir', join(directory, 'data')],
    ...['--config', save('quorate.json', JSON.stringify({ timeouts: generousTimeouts }))],
    ...['--schema', save('schema.graphql', sdl())],
  ]);
  const [, origin] = await program.waitForOutput(/Quorate is ready at (\S+)/);
  const run = (query) => send({ url: `${origin}/graphql` }, query);
  const create = (id) => run(`mutation { createPost(input: { id: "${id}" }) { id } }`);
  const word = async () => (await run('{ post(id: "a") { word } }')).data?.post.word;
  const saveWord = (text) => save('word.ts', `export const word: string = ${text};`);
  const reloads = (count) =>
    program.waitForOutput(new RegExp(`(Reloaded \\S*server.ts\\.[^]*?){${count}}`));
  const types = join(directory, 'server.generated.ts');
  expect(existsSync(types)).toBe(false);

  saveWord('"one"');
  save('server.ts', server);
  await reloads(1);
  expect(readFileSync(types, 'utf8')).toContain('readonly title: string | null;');
  await create('a');
  expect(await word()).toBe('one');
  await program.waitForOutput(/Trigger one saw a\./);

  saveWord('(');
  await program.waitForOutput(/word\.ts[^]*Still running the previous code/);
  expect(await word()).toBe('one');

  saveWord('"two"');
  await reloads(2);
  expect(await word()).toBe('two');
  await create('b');
  await program.waitForOutput(/Trigger two saw b\./);
  expect(program.output()).not.toContain('Trigger one saw b.');

  save('schema.graphql', sdl('views: Int'));
  await program.waitForOutput(/Add field Post.views[^]*as version 2/);
  save('server.ts', `${server}triggers.Psot = () => {};`);
  await reloads(3);
  expect(program.output()).toContain("Warning: The server's trigger Psot needs the model Psot");
  expect(readFileSync(types, 'utf8')).toContain('readonly views: number | null;');

  await run('{ posts(where: { title: { eq: "x" } }) { nodes { id } } }');
  await program.waitForOutput(/^Warning: A query scans all Post records.*Add @index/m);
  expect(program.output()).not.toContain('"level":');
  program.child.kill('SIGTERM');
  expect(await program.ended).toBe(0);
}, 240_000);
