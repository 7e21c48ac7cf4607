import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { readRecords, writeRecords } from '../../../src/app/cli/backup/backup-file.ts';
import { writeBackup } from '../../../src/app/cli/backup/backup.ts';
import { seededRandom } from '../../../src/base/runtime/random.ts';
import { runAt } from '../../support/command.ts';
import { authenticatorByName } from '../../support/edge-users.ts';
import { startMemoryEdge } from '../../support/edge.ts';
import { runSeed } from '../../support/seed.ts';
import { eventually } from '../../support/store.ts';
import { temporaryFiles } from '../rules/files.ts';
import { openSite, recorder, restore } from './cluster.ts';
import { intercepting, revert as revertAt } from './revert-support.ts';

const { directory, save } = temporaryFiles();
const site = openSite();
const { store } = site.assembled;
const shop = { tenant: 'shop' };
let edge;
let count = 0;

beforeAll(async () => {
  const authenticate = async (...args) => ({
    ...(await authenticatorByName.authenticate(...args)),
    ...shop,
  });
  edge = await startMemoryEdge({ store, authenticator: { ...authenticatorByName, authenticate } });
});
afterAll(async () => {
  await edge.close();
  await site.assembled.close();
});

const revert = (file, args, role = 'WRITER') =>
  revertAt(edge, file, `${args} --into-recreated`, { env: { QUORATE_API_KEY: role } });

async function create(settings = {}) {
  await site.create(`k${++count}`, settings);
  return `k${count}`;
}

async function backUp(keyspace) {
  const file = join(directory, `${++count}.backup`);
  await writeBackup(file, { deployment: site, selection: { keyspace } }, recorder().ctx);
  return file;
}

const put = (keyspace, key, value, more = { overwrite: true }) =>
  store.put(shop, { keyspace, key, value: JSON.stringify(value), ...more }, {});
const remove = (keyspace, key) => store.delete(shop, { keyspace, key }, {});

/** Returns the distinct values of each live key, and whether they expire. */
async function stateOf(keyspace, prefix) {
  const { edges } = await store.range(shop, { keyspace, prefix, first: 1_000 }, { level: 'ALL' });
  const describe = ({ value, expiresAtMs }) => `${value}${expiresAtMs ? ' expires' : ''}`;
  const versionsOf = ({ keyspace: { conflicts }, live }) =>
    conflicts === 'MERGE' ? live.slice(0, 1) : live;
  return Object.fromEntries(
    edges.map(({ entry }) => [entry.key, [...new Set(versionsOf(entry).map(describe))].sort()]),
  );
}

const linearizable = { minimumWriteLevel: 'LINEARIZABLE', defaultWriteLevel: 'LINEARIZABLE' };
const kinds = Object.entries({
  SIBLINGS: {},
  strictContext: { strictContext: true },
  LAST_WRITE_WINS: { conflicts: 'LAST_WRITE_WINS' },
  MERGE: { conflicts: 'MERGE' },
  LINEARIZABLE: linearizable,
  LEADER: { replication: 'LEADER', ...linearizable },
});

/** Returns the option that a revert needs even if it only restores missing keys. */
const consentFor = ({ conflicts }) => (conflicts === 'LAST_WRITE_WINS' ? ' --accept-loss' : '');

async function writeHistory(keyspace, { conflicts, minimumWriteLevel }, random) {
  const below = (limit) => Math.floor(random.next() * limit);
  const value = () => ({ n: below(50), tags: [`t${below(3)}`] });
  const update = (key, change) => store.update(shop, { keyspace, key, changes: [change] }, {});
  const steps = [
    (key) => put(keyspace, key, value()),
    (key) => put(keyspace, key, value(), { overwrite: true, ttlSeconds: 3_600 }),
    (key) => remove(keyspace, key),
  ];
  if (conflicts === 'MERGE')
    steps.push(
      (key) => update(key, { kind: 'increment', path: '/n', value: '3' }),
      (key) => update(key, { kind: 'add', path: '/tags', value: `"t${below(6)}"` }),
    );
  else if (!conflicts && !minimumWriteLevel)
    steps.push(async (key) => {
      await put(keyspace, key, value());
      await put(keyspace, key, value(), {});
    });
  for (let step = 0; step < 60; step++)
    await steps[below(steps.length)](`${'aab'[below(3)]}/${below(25)}`);
}

/** Makes a random history around a backup, lets `undo` revert the prefix `a/`, and checks the result. */
async function checkUndo(settings, undo) {
  const random = seededRandom(runSeed);
  const keyspace = await create(settings);
  await writeHistory(keyspace, settings, random);
  const [saved, file] = [await stateOf(keyspace, 'a/'), await backUp(keyspace)];
  await writeHistory(keyspace, settings, random);
  const [later, others] = [await stateOf(keyspace, 'a/'), await stateOf(keyspace, 'b/')];
  await undo({ file, keyspace, saved, later });
  expect(await stateOf(keyspace)).toEqual({ ...saved, ...others });
}

test.each(kinds)(
  'a revert returns a prefix to the backup, and leaves other keys: %s',
  (_, settings) =>
    checkUndo(settings, async ({ file, keyspace, saved, later }) => {
      const args = `--keyspace ${keyspace} --prefix a/`;
      const dry = await revert(file, `${args} --dry-run`, 'READER');
      await expect(revert(file, args)).rejects.toThrow(/Nothing was changed.*--accept-loss/);
      expect(await stateOf(keyspace, 'a/')).toEqual(later);
      const listed = (result) =>
        dry.lines
          .filter((line) => line.result === result)
          .map(({ key }) => key)
          .sort();
      const only = (a, b) => Object.keys(a).filter((key) => !b[key]);
      expect([listed('restored'), listed('deleted')]).toEqual([
        only(saved, later),
        only(later, saved),
      ]);

      const deleted = await revert(file, `${args} --only-deleted${consentFor(settings)}`);
      expect(deleted.counts.restored).toBe(dry.counts.restored);
      expect(await stateOf(keyspace, 'a/')).toEqual({ ...saved, ...later });

      const { restored, unchanged = 0, ...rest } = dry.counts;
      const { code, counts } = await revert(file, `${args} --accept-loss`);
      expect({ code, counts }).toEqual({
        code: 0,
        counts: { ...rest, unchanged: unchanged + restored },
      });
      expect((await revert(file, args)).counts).toEqual({ unchanged: Object.keys(saved).length });
    }),
);

test('control: a restore that merges does not pass as a revert', () =>
  expect(checkUndo({}, ({ file }) => restore(file, site))).rejects.toThrow(/toEqual/));

test.each(kinds)(
  'a key that a client changes meanwhile is reported, and keeps that change: %s',
  async (_, settings) => {
    const keyspace = await create(settings);
    for (const key of ['changed', 'deleted', 'quiet']) await put(keyspace, key, 1);
    const file = await backUp(keyspace);
    for (const key of ['changed', 'new', 'quiet']) await put(keyspace, key, 2);
    await remove(keyspace, 'deleted');
    // The plan ends with its read of the backup's keys.
    const afterPlan = async (send) => {
      const response = await send();
      for (const key of ['changed', 'deleted', 'new']) await put(keyspace, key, 3);
      return response;
    };
    const { code, counts, lines } = await intercepting(/getMany.*quiet/, afterPlan, () =>
      revert(file, `--keyspace ${keyspace} --accept-loss`),
    );
    expect({ code, counts }).toEqual({ code: 4, counts: { replaced: 1, conflicts: 3 } });
    expect(lines.map(({ key }) => key).sort()).toEqual(['changed', 'deleted', 'new']);
    expect(await stateOf(keyspace)).toEqual({
      changed: ['3'],
      deleted: ['3'],
      new: ['3'],
      quiet: ['1'],
    });
  },
);

test.each(kinds)(
  'without --accept-loss, a write at the last moment is kept: %s',
  async (_, settings) => {
    const keyspace = await create(settings);
    await put(keyspace, 'a', 1);
    const file = await backUp(keyspace);
    await remove(keyspace, 'a');
    const race = (send) => put(keyspace, 'a', 2).then(send);
    const result = await intercepting(/mutation/, race, () =>
      revert(file, `--keyspace ${keyspace} --only-deleted`).catch(({ message }) => message),
    );
    expect([result, await stateOf(keyspace)]).toMatchObject(
      consentFor(settings)
        ? [expect.stringMatching(/^Nothing was changed.*LAST_WRITE_WINS.*--accept-loss/), {}]
        : [{ counts: { conflicts: 1 } }, { a: ['2'] }],
    );
  },
);

test.each(kinds)('a write whose response is lost counts once: %s', async (_, settings) => {
  const keyspace = await create(settings);
  await put(keyspace, 'a', 1);
  const file = await backUp(keyspace);
  await remove(keyspace, 'a');
  const lose = (send) => send().then(() => Promise.reject(new TypeError('fetch failed')));
  const { counts } = await intercepting(/mutation/, lose, () =>
    revert(file, `--keyspace ${keyspace}${consentFor(settings)}`),
  );
  expect([counts, await stateOf(keyspace)]).toEqual([{ restored: 1 }, { a: ['1'] }]);
});

test('a revert says that it cannot bring back a key that is newer than the backup', async () => {
  const keyspace = await create();
  await put(keyspace, 'early', 1);
  const file = await backUp(keyspace);
  for (const key of ['late', 'live']) await put(keyspace, key, 1);
  for (const key of ['early', 'late']) await remove(keyspace, key);
  const named = '--key early --key late --key live --key never';
  const warning = `Warning: ${keyspace}/late was deleted or has expired, but is not in the backup, so it stays missing.`;
  for (const [args, ...expected] of [
    ['--only-deleted --dry-run', 0, { restored: 1 }, []],
    [`${named} --only-deleted`, 3, { restored: 1, skipped: 2 }, []],
    [`${named} --accept-loss`, 0, { deleted: 1, unchanged: 3 }, [warning]],
  ]) {
    const { code, err, counts } = await revert(file, `--keyspace ${keyspace} ${args}`);
    expect([code, counts, err.match(/^Warning.*/gm) ?? []]).toEqual(expected);
    expect(err).toMatch(/as they were in the backup of \d{4}-.*created later.*--to TIME/s);
  }
});

test('expired keys stay gone, and the others keep their time', async () => {
  const keyspace = await create();
  await put(keyspace, 'short', 1, { ttlSeconds: 1 });
  const { entry } = await put(keyspace, 'long', 1, { ttlSeconds: 600 });
  const file = await backUp(keyspace);
  await remove(keyspace, 'long');
  await eventually(async () => expect(await stateOf(keyspace)).toEqual({}));
  expect((await revert(file, `--keyspace ${keyspace}`)).counts).toEqual({
    restored: 1,
    expired: 1,
  });
  const [back] = (await store.get(shop, { keyspace, key: 'long' }, {})).entry.live;
  expect(Math.abs(back.expiresAtMs - entry.live[0].expiresAtMs)).toBeLessThan(30_000);
});

test('a revert reads more keys than fit in a block or a page, and --keep-new spares the new ones', async () => {
  const keyspace = await create();
  const fill = (name, length) => {
    const items = Array.from({ length }, (_, at) => ({
      key: `${name}${at}`,
      value: `"${'x'.repeat(200)}"`,
    }));
    return store.putMany(shop, { keyspace, items }, {});
  };
  await fill('old', 300);
  const file = await backUp(keyspace);
  await fill('new', 300);
  await put(keyspace, 'old7', 1);
  const countsWith = async (more) =>
    (await revert(file, `--keyspace ${keyspace} --dry-run${more}`)).counts;
  expect(await countsWith('')).toEqual({ replaced: 1, deleted: 300, unchanged: 299 });
  expect(await countsWith(' --keep-new')).toEqual({ replaced: 1, unchanged: 299 });
  expect(await countsWith(' --key old7 --key new7 --key none')).toMatchObject({
    replaced: 1,
    deleted: 1,
  });
});

test('a backup of the first format can be reverted to, with its conflicts and exact values', async () => {
  const file = fileURLToPath(
    new URL('../../fixtures/backup-of-b7a170a/shop.backup', import.meta.url),
  );
  await site.create('carts');
  await put('carts', 'k1', 7);
  const args = [
    'restore',
    file,
    '--revert',
    '--into-recreated',
    '--keyspace',
    'carts',
    '--key',
    'k1',
    '--dry-run',
    '--values',
  ];
  const { out } = await runAt(edge, args, { columns: 80, env: { QUORATE_API_KEY: 'READER' } });
  expect(out).toBe(
    'replaced  carts/k1\n  - 7\n  + 1.50\nKeys: 1 replaced. This was a dry run; nothing was written.\n',
  );
  expect((await revert(file, '--keyspace carts --accept-loss')).counts).toEqual({
    restored: 11,
    replaced: 1,
  });
  expect(await site.values('carts', 'conflict')).toEqual(['"two"', '"one"']);
  expect(await site.values('carts', 'k1')).toEqual(['1.50']);
});

test('a backup of a moment before the tenant was created needs --into-recreated', async () => {
  const keyspace = await create();
  const records = await Array.fromAsync(readRecords(await backUp(keyspace)));
  records[0].backup.begunAt = '2999-01-01T00:00:00.000Z';
  const revertTo = async (at) => {
    records.at(-1).end.moment = { at };
    const file = await writeRecords(join(directory, `${++count}.backup`), records);
    return revertAt(edge, file, `--keyspace ${keyspace}`, { env: { QUORATE_API_KEY: 'WRITER' } });
  };
  await expect(revertTo('1969-01-01T00:00:00.000Z')).rejects.toThrow('--into-recreated');
  expect((await revertTo('2998-01-01T00:00:00.000Z')).code).toBe(0);
});

test('a revert that cannot be trusted changes nothing', async () => {
  const [keyspace, later] = [await create(), await create()];
  await put(keyspace, 'a', 1);
  const file = await backUp(keyspace);
  await remove(keyspace, 'a');
  const records = await Array.fromAsync(readRecords(file));
  records.find((record) => record.keyspaceEnd).keyspaceEnd.coverage = {
    unavailable: ['r1', 'r2'],
    partitions: 16,
    incompletePartitions: 3,
  };
  const incomplete = await writeRecords(join(directory, 'incomplete'), records);
  const truncated = save('truncated', readFileSync(file).subarray(0, -9));
  const args = `--keyspace ${keyspace}`;
  for (const [message, ...call] of [
    [/is truncated/, truncated, args],
    [/is incomplete/, incomplete, args],
    [/needs at least one --keyspace/, file, '--dry-run'],
    [/--config does not apply/, file, `${args} --config other.yaml`],
    [/--replace does not apply/, file, `${args} --replace`],
    [/belongs to "shop"/, file, `${args} --tenant other`],
    [/got USER/, file, args, 'ada'],
    [/got READER/, file, args, 'READER'],
    [/the backup has no keyspace/, file, `${args} --keyspace ${later}`],
    [/restore it without --revert/, file, `${args} --keyspace dropped`],
  ])
    await expect(revert(...call)).rejects.toThrow(message);
  await expect(runAt(edge, ['restore', file, '--dry-run'])).rejects.toThrow(
    '--dry-run requires --revert.',
  );
  expect(await stateOf(keyspace)).toEqual({});
  expect(await revert(incomplete, `${args} --only-deleted`)).toMatchObject({
    code: 5,
    counts: { restored: 1 },
  });
});
