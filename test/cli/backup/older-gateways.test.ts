import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, expect, test } from '@jest/globals';
import { writeBackup } from '../../../src/app/cli/backup/backup.ts';
import { temporaryFiles } from '../rules/files.ts';
import { openSite, recorder, restore } from './cluster.ts';

const file = join(temporaryFiles().directory, 'backup');
const sites = [];
afterAll(() => Promise.all(sites.map(({ assembled }) => assembled.close())));

const field = { name: 'a', type: { kind: 'scalar', name: 'Int' }, isRequired: false };
const modelWith = (shape) => ({
  model: { name: 'tasks', fields: [], enums: {}, objects: {}, ...shape },
});

test.each([
  [{}, 1],
  [{ conflicts: 'MERGE' }, 1],
  [{ resolve: 'LARGEST' }, 1],
  [{ strictContext: true }, 2],
  [modelWith({}), 5],
  [modelWith({ isGenerated: true }), 9],
  ...[
    { isImmutable: true },
    { setTo: 'updatedAt' },
    { bounds: { min: 0 } },
    { check: { min: 0 } },
  ].map((directive) => [modelWith({ fields: [{ ...field, ...directive }] }), 9]),
  [modelWith({ objects: { Inner: [{ ...field, check: { min: 0 } }] } }), 9],
  [modelWith({ fields: [{ ...field, isCaseInsensitive: true }] }), 10],
  [modelWith({ objects: { Inner: [{ ...field, isCaseInsensitive: true }] } }), 10],
  [modelWith({ impliesDefaults: true }), 11],
  [modelWith({ fields: [{ ...field, type: { kind: 'scalar', name: 'Decimal' } }] }), 11],
  [modelWith({ fields: [{ ...field, check: { maxItems: 1 } }] }), 12],
  [modelWith({ objects: { Inner: [{ ...field, check: { minItems: 1 } }] } }), 12],
  [modelWith({ fields: [{ ...field, isSearchable: true }] }), 12],
  [modelWith({ objects: { Inner: [{ ...field, ignoresAccents: true }] } }), 12],
  [modelWith({ partitionBy: 'a' }), 12],
])('a backup with %j has format and gateway level %i', async (settings, level) => {
  const [source, target] = [openSite(), openSite()];
  sites.push(source, target);
  await source.create('tasks', settings);
  await writeBackup(file, { deployment: source, selection: {} }, recorder().ctx);
  expect(String(gunzipSync(readFileSync(file)))).toContain(`{"backup":{"format":${level},`);

  await target.create('tasks');
  await target.put('tasks', 'mine', '2');
  let connected = level - 1;
  for (const { identityStore } of target.assembled.cluster.members)
    Object.assign(identityStore, {
      connectedLevels: async () => [connected],
      excludeLegacyGateways: async () => undefined,
    });
  await expect(restore(file, target, { replace: true })).rejects.toThrow('an earlier version');
  expect(await target.values('tasks', 'mine')).toEqual(['2']);
  connected = level;
  expect((await restore(file, target, { replace: true })).code).toBe(0);
  expect(await target.assembled.directory.reload('shop', 'tasks')).toMatchObject(settings);
});
