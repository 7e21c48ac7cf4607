import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { assembleSchemas } from '../../../src/app/assembly/schemas.ts';
import { runAt } from '../../support/command.ts';
import { startMemoryEdge } from '../../support/edge.ts';
import { openSite } from '../backup/cluster.ts';
import { temporaryFiles } from '../rules/files.ts';

const { save } = temporaryFiles();
const demo = { tenant: 'demo' };
const { assembled } = openSite();
const { store, directory } = assembled;
let edge;

const push = (directives, ...flags) => {
  const sdl = `type Task @model(minimumWriteLevel: LINEARIZABLE) { id: ID! code: String ${directives} }`;
  return runAt(edge, ['push', save('schema.graphql', sdl), ...flags]);
};
const put = (key, code) =>
  store.put(demo, { keyspace: 'Task', key, value: JSON.stringify({ code }), overwrite: true }, {});

beforeAll(async () => {
  // The push leaves the build to the background, as it does for a large keyspace.
  const schemas = assembleSchemas({ ...assembled, indexBuilder: { build: async () => undefined } });
  edge = await startMemoryEdge({ store, schemas });
});
afterAll(async () => {
  await edge.close();
  await assembled.close();
});

test('a duplicate that is written during the push fails the index, and the same push later builds it', async () => {
  await push('');
  await put('a', 'x');
  const write = directory.changeForPush;
  directory.changeForPush = async (...args) => {
    directory.changeForPush = write;
    await put('b', 'x');
    return directory.changeForPush(...args);
  };
  const failed = await push('@unique', '--force');
  expect(failed.code).toBe(3);
  expect(failed.err).toMatch(/has the same value[^]*push the schema again/);
  await put('b', 'y');
  const { code, out } = await push('@unique', '--json');
  expect(code).toBe(0);
  expect(JSON.parse(out).pushSchema).toMatchObject({ version: 2, applied: true, building: [] });
  await expect(put('c', 'x')).rejects.toMatchObject({ code: 'UNIQUE_VIOLATION' });
}, 120_000);
