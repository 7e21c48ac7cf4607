import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import pg from 'pg';
import { watchSchema } from '../../../src/app/cli/schema/watch-schema.ts';
import { featureLevels } from '../../../src/replication/replica/gateway-level.ts';
import { systemClock } from '../../../src/base/runtime/clock.ts';
import { systemRandom } from '../../../src/base/runtime/random.ts';
import { startTestCluster } from '../../support/cluster.ts';
import { runAt } from '../../support/command.ts';
import { send } from '../../support/edge.ts';
import { Quorate } from '../../support/quorate.ts';
import { eventually } from '../../support/store.ts';
import { generousTimeouts } from '../../support/timeouts.ts';
import { temporaryFiles } from '../rules/files.ts';

// The tests run in order, and each uses the schema of the earlier ones.
const quorate = new Quorate();
const file = join(temporaryFiles().directory, 'schema.graphql');
const sdl = (fields = '') =>
  `type Task @model @index(name: "byTitle", fields: ["title"]) {\n  id: ID!\n  title: String!\n${fields}}\n`;
let cluster;
let gateways = [];

function push(contents, ...flags) {
  writeFileSync(file, contents);
  return runAt(gateways[0], ['push', file, ...flags]);
}
const printed = () => runAt(gateways[1], ['schema']);

beforeAll(async () => {
  cluster = await startTestCluster({ shared: true });
  const config = quorate.configure('push', {
    replicas: cluster.replicas.map(({ id, url }) => ({ id, url })),
    signingKeys: ['the signing key, which is long enough'],
    listen: { port: 0, host: '127.0.0.1' },
    auth: { anonymousTenant: 'demo' },
    timeouts: generousTimeouts,
  });
  gateways = await Promise.all([quorate.serve(config), quorate.serve(config)]);
}, 120_000);
afterAll(async () => {
  await Promise.all(gateways.map((gateway) => gateway.close()));
  await quorate.close();
  await cluster?.stop();
});

test('the first push is refused while an older gateway is connected, and a dry run is not', async () => {
  const older = new pg.Client({
    connectionString: cluster.replicas[0].url,
    application_name: `quorate-gateway-${featureLevels.models - 1}`,
  });
  await older.connect();
  try {
    expect((await push(sdl(), '--dry-run')).out).toMatch(
      /^Plan for tenant "demo" at http:[^]*Task[^]*dry run/,
    );
    await expect(push(sdl())).rejects.toThrow(/Upgrade or stop all older gateways/);
  } finally {
    await older.end();
  }
  expect((await printed()).code).toBe(3);
});

test('a push prints its plan, and the other gateway serves the typed API', async () => {
  expect((await push(sdl())).out).toMatch(
    /^Plan for [^]*byTitle[^]*as version 1\.\nWrites, alone or in a batch:\n {2}Task/,
  );
  expect((await printed()).out).toBe(sdl());
  const create = 'mutation { createTask(input: { id: "a", title: "x" }) { id } }';
  await eventually(async () => expect((await send(gateways[1], create)).errors).toBeUndefined());
  await eventually(async () => {
    const { data } = await send(gateways[1], '{ tasksByTitle(title: "x") { nodes { id } } }');
    expect(data).toEqual({ tasksByTitle: { nodes: [{ id: 'a' }] } });
  });
});

test.each(['utf8', 'utf16le'])('%s with a BOM and CRLF is the same schema', async (encoding) => {
  const bytes = Buffer.from(`\ufeff${sdl().replaceAll('\n', '\r\n')}`, encoding);
  expect((await push(bytes)).out).toBe('The schema is up to date (version 1).\n');
});

test('a problem is shown with its position, source line and hint', async () => {
  const { code, err } = await push(sdl('\tdue: DateTme\n'));
  expect(code).toBe(1);
  expect(err).toContain(`${file}:4:7: `);
  expect(err).toMatch(/\n {2}4 \| {2}due: DateTme\n {4}\| {7}\^\n {2}Hint: .*DateTime/);
  const { refused } = JSON.parse((await push(sdl('due: DateTme\n'), '--json')).out);
  expect(refused.problems).toMatchObject([{ line: 4, column: 6 }]);
  expect((await push(sdl('rank: Int!\n'), '--force')).err).toContain('Records: "a"\n');
});

test('a condition that cannot work is a warning in the plan', async () => {
  const note =
    'type Note @model @allow(to: [READ], when: "value.text < now") { id: ID! text: String }';
  const { code, out } = await push(`${sdl()}${note}\n`, '--dry-run');
  expect([code, out]).toEqual([
    0,
    expect.stringMatching(/:5:44: Warning: [^]*Hint: [^]*Plan for /),
  ]);
  const { pushSchema } = JSON.parse((await push(`${sdl()}${note}\n`, '--dry-run', '--json')).out);
  expect(pushSchema.warnings).toMatchObject([{ line: 5, column: 44 }]);
});

test('a breaking change needs --force', async () => {
  await push(sdl('done: Boolean\n'));
  const { code, err } = await push(sdl());
  expect([code, err]).toEqual([1, expect.stringMatching(/Breaking: .*done[^]*add --force/)]);
  await expect(push(sdl(), '--force', '--expected-version', '1')).rejects.toThrow(/at version 2/);
  const { out } = await push(sdl(), '--force', '--json');
  expect(JSON.parse(out).pushSchema).toMatchObject({ version: 3, applied: true });
});

test('watching pushes every good save, and keeps the last good schema after a broken one', async () => {
  let output = '';
  const print = (text) => void (output += text);
  const save = (text) => {
    writeFileSync(`${file}.new`, text);
    renameSync(`${file}.new`, file);
  };
  save(sdl('done: Boolean\n'));
  const ctx = { clock: systemClock, random: systemRandom, print, printErr: print };
  const watch = watchSchema(file, { url: gateways[0].origin }, ctx);
  try {
    await watch.started;
    expect(output).toContain('as version 4.');
    save('type Task @model {');
    await eventually(async () => expect(output).toMatch(/schema.graphql:1:19: [^]*Still serving/));
    rmSync(file);
    await eventually(async () => expect(output.match(/Still serving/g)).toHaveLength(2));
    save('# Nothing yet.\n');
    await eventually(async () => expect(output).toMatch(/The schema is empty[^]*Still serving/));
    expect((await printed()).out).toBe(sdl('done: Boolean\n'));
    save(sdl());
    await eventually(async () => expect(output).toMatch(/Breaking[^]*as version 5\./));
  } finally {
    watch.stop();
  }
});

test('an empty file removes the last model only with --force, and its data stays', async () => {
  expect(await push('')).toMatchObject({ code: 1, err: expect.stringContaining('--force') });
  expect((await push('', '--force')).out).toMatch(/Remove model Task[^]*as version 6\./);
  await eventually(async () => {
    const { code } = await send(gateways[1], '{ tasks { nodes { id } } }');
    expect(code).toBe('GRAPHQL_VALIDATION_FAILED');
  });
  const read = '{ get(keyspace: "Task", key: "a") { entry { current { value } } } }';
  expect((await send(gateways[1], read)).data.get.entry.current.value).toEqual({ title: 'x' });
});

test('"keyspace update" removes a default TTL', async () => {
  const update = async (seconds) => {
    const line = `keyspace update Task --default-ttl-seconds ${seconds} --json`;
    const { out } = await runAt(gateways[0], line.split(' '));
    return JSON.parse(out).updateKeyspace.defaultTtlSeconds;
  };
  expect([await update(60), await update(0)]).toEqual([60, null]);
});
