import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { assembleSchemas } from '../../../src/app/assembly/schemas.ts';
import { systemClock } from '../../../src/base/runtime/clock.ts';
import { runAt } from '../../support/command.ts';
import { startMemoryEdge } from '../../support/edge.ts';
import { openSite } from '../backup/cluster.ts';
import { temporaryFiles } from '../rules/files.ts';

const { save } = temporaryFiles();
const { assembled } = openSite();
/** The responses to the next requests for jobs. */
const reports = [];
const clock = { ...systemClock, sleep: async () => {} };
let edge;

const run = (...args) => runAt(edge, args, { clock });
const sdl = (fields) => `type Task @model { id: ID! ${fields} }\n`;

beforeAll(async () => {
  const jobs = { report: async () => reports.shift() ?? [] };
  edge = await startMemoryEdge({
    store: assembled.store,
    schemas: assembleSchemas(assembled),
    jobs,
  });
});
afterAll(async () => {
  await edge.close();
  await assembled.close();
});

test('a return to an earlier version is checked like any push, and gets a new version', async () => {
  expect((await run('schema', '--history')).code).toBe(3);
  for (const fields of ['a: Int', 'a: Int b: Int'])
    await run('push', save('s.graphql', sdl(fields)));
  expect((await run('schema', '--version', '1')).out).toBe(sdl('a: Int'));
  expect(await run('push', '--version', '1')).toMatchObject({
    code: 1,
    err: expect.stringContaining('add --force'),
  });
  expect((await run('push', '--version', '1', '--force')).out).toContain('version 1 as version 3.');
  expect((await run('schema')).out).toBe(sdl('a: Int'));
  expect((await run('schema', '--history')).out).toMatch(
    /^VERSION +PUSHED +AUTHOR\n( +[123] {2}\d{4}-\S+Z {2}anonymous\n){3}$/,
  );
  expect((await run('schema', '--version', '9')).code).toBe(3);
  await expect(run('push', '--version', '9')).rejects.toThrow(/Version 9 .* is not kept/);
  await expect(run('push', 'file', '--version', '1')).rejects.toThrow(/not both/);
  await expect(run('push')).rejects.toThrow('Missing FILE.');
});

test('jobs prints amounts and obstacles, and --wait prints only what changes', async () => {
  const description = 'Build index Task.byA';
  const job = { id: 'a', kind: 'INDEX_BUILD', keyspaces: ['Task'], description, progress: 0.5 };
  const stuck = { ...job, processed: 12_000, obstacle: 'Disk full.' };
  reports.push([stuck], [stuck], [job], [job], [stuck], [stuck]);
  const text = /Build index Task\.byA {2}█+░+ 50% {2}12,000 keys\n {2}Stuck: Disk full\.\n$/;
  expect((await run('jobs')).out).toMatch(text);
  expect(JSON.parse((await run('jobs', '--json')).out)).toEqual({
    jobs: [{ ...stuck, backlog: null, isBacklogExact: null }],
  });
  const { code, out, err } = await run('jobs', '--wait');
  expect([code, out, err.split('\n').length]).toEqual([0, 'No jobs are running.\n', 4]);
  expect(err).toMatch(text);
});

test.each([
  [true, '1,200'],
  [false, 'up to 1,200'],
])('jobs prints the backlog of a trigger, exact: %s', async (isBacklogExact, size) => {
  const description = 'Run the trigger of Task';
  const job = { id: 'a', kind: 'TRIGGER', keyspaces: ['Task'], description, progress: null };
  reports.splice(0, Infinity, [{ ...job, processed: 1, backlog: 1_200, isBacklogExact }]);
  expect((await run('jobs')).out).toBe(`${description}  1 call done  ${size} records waiting\n`);
});

test('a plan names its tenant and gateway, and shows only the levels that change', async () => {
  const schema = (when, fields = '') => {
    const rule = (condition) => `@allow(to: [UPDATE], when: "${condition}")`;
    const body = '{ id: ID! @generated open: Boolean! ';
    const text = `type Task @model ${rule(when)} ${body}${fields} } type Note @model ${rule('true')} ${body}}`;
    return save('s.graphql', text);
  };
  await run('push', schema('has(auth.sub)'), '--force');
  const plan = async (...args) => (await run('push', schema(...args), '--dry-run')).out.split('\n');
  const title = `Plan for tenant "demo" at ${edge.origin}:`;
  const end = ['Nothing was changed, because this is a dry run.', ''];
  expect(await plan('has(auth.sub)', 'mood: String')).toEqual([
    title,
    '  - Add field Task.mood as `String`.',
    ...end,
  ]);
  expect(await plan('value.open')).toEqual([
    title,
    '  - Change who may UPDATE Task from `has(auth.sub)` to `value.open`.',
    'Writes that change, alone or in a batch:',
    '  Task',
    '    update: needs a majority, because rule 1 reads `open` [1]',
    '  [1] Make `open` @immutable if it never changes.',
    ...end,
  ]);
  expect((await plan('has(auth.sub)')).join('\n')).toMatch(/^Writes, alone[^]*Note[^]*up to date/);
});
