import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { send } from '../../support/edge.ts';
import { runProgram } from '../../support/process.ts';
import { generousTimeouts } from '../../support/timeouts.ts';
import { temporaryFiles } from '../rules/files.ts';

const { directory, save } = temporaryFiles();
const key = 'the-public-key-of-the-app';
const sdl = (field) => `type Post @model @allow(to: [READ]) { id: ID! ${field}: String }`;
let program;

afterAll(async () => {
  program?.child.kill('SIGTERM');
  await program?.ended;
});

test("dev --schema serves the configured tenant's models and their seed when it is ready, and follows saves", async () => {
  const apiKeys = [{ role: 'USER', secretHash: createHash('sha256').update(key).digest('hex') }];
  const config = { auth: { anonymousTenant: 'blog', apiKeys }, timeouts: generousTimeouts };
  const start = (posts) =>
    runProgram('src/main.ts', [
      ...['dev', '--replicas', '1', '--port', '0', '--data-dir', join(directory, 'data')],
      ...['--config', save('quorate.json', JSON.stringify(config))],
      ...['--schema', save('schema.graphql', sdl('title'))],
      ...['--seed', save('seed.json', JSON.stringify({ Post: posts }))],
    ]);
  program = start([{ id: 'a', titel: 'Hello' }]);
  expect(await program.ended).toBe(1);
  expect(program.output()).toMatch(/seed.json:1:10: Post "a": field "titel"/);
  expect(program.output()).not.toContain('Quorate is ready');
  program = start([{ id: 'a', title: 'Hello' }]);
  const [, origin] = await program.waitForOutput(/Quorate is ready at (\S+)/);
  const headers = { authorization: `Bearer ${key}` };
  const list = (field) =>
    send({ url: `${origin}/graphql` }, `{ posts { nodes { ${field} } } }`, { headers });
  expect((await list('title')).data).toEqual({ posts: { nodes: [{ title: 'Hello' }] } });
  save('schema.graphql', sdl('text'));
  await program.waitForOutput(/as version 2/);
  expect((await list('text')).data).toEqual({ posts: { nodes: [{ text: null }] } });
  expect((await list('title')).code).toBe('GRAPHQL_VALIDATION_FAILED');
  program.child.kill('SIGTERM');
  await program.ended;
  expect(program.child.exitCode).toBe(0);
}, 180_000);
