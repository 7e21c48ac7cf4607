import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { writeRecords } from '../../../src/app/cli/backup/backup-file.ts';
import { writeBackup } from '../../../src/app/cli/backup/backup.ts';
import { verifyCommand } from '../../../src/app/cli/backup/verify.ts';
import { featureLevels } from '../../../src/replication/replica/gateway-level.ts';
import { ProviderRegistry } from '../../../src/security/tenancy/providers/registry.ts';
import { TenantDirectory } from '../../../src/security/tenancy/tenant-directory.ts';
import { openSite, recorder, restore } from './cluster.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorate-user-backup-'));
const good = join(folder, 'good');
const rules = [{ keys: '{team}/**', allow: ['READ'], when: "exists('members', team + auth.sub)" }];
const provider = { issuer: 'https://login.example', audience: 'shop', secret: 's'.repeat(40) };
const restricted = { ...provider, requiredClaims: { a: [1, 'b'] }, refusedClaims: { c: true } };
const quota = { userRequestsPerSecond: 7, userSubscriptions: 3 };
const blank = { generation: 1, version: 1, createdAtMs: 5, isDropped: false, left: [] };
const userKey = { hash: 'h', tenant: 'shop', generation: 1, role: 'USER', createdAtMs: 6 };
const sites = [];

function newSite() {
  const site = openSite();
  const { clock, random } = site.assembled.deps;
  const tenants = new TenantDirectory({ records: site.tenants, clock });
  sites.push(site);
  return {
    ...site,
    registry: new ProviderRegistry({ records: site.issuers, tenants, clock, random }),
    addTenant: (name, more) =>
      site.tenants.change(name, () => ({ ...blank, quota: {}, apiKeys: [], ...more })),
    rulesOf: async (name) => (await site.assembled.directory.find('shop', name))?.rules,
    keyspaces: () => site.assembled.directory.list('shop'),
  };
}

const backUp = (file, deployment) =>
  writeBackup(file, { deployment, selection: {} }, recorder().ctx);
const textOf = (file) => gunzipSync(readFileSync(file)).toString();
const recordsIn = (text) => text.trimEnd().split('\n').map(JSON.parse);

/** Returns an edited copy of the backup with correct checksums. */
async function edited(from, to) {
  expect(textOf(good)).toContain(from);
  return writeRecords(join(folder, 'edited'), recordsIn(textOf(good).replace(from, to)));
}

beforeAll(async () => {
  const source = newSite();
  await source.addTenant('shop', { quota, apiKeys: ['qk_1'] });
  await source.registry.replace('shop', [provider]);
  await source.apiKeys.change('qk_1', () => userKey);
  await source.create('members');
  await source.create('tasks', { rules });
  await source.put('tasks', 'a/1', '1');
  await backUp(good, source);
});
afterAll(async () => {
  for (const { assembled } of sites) await assembled.close();
  rmSync(folder, { recursive: true });
});

test('rules, USER keys, providers and per-user quotas survive backup, verify and restore', async () => {
  expect(await verifyCommand(good, recorder().ctx)).toBe(0);
  const site = newSite();
  expect(await restore(good, site)).toMatchObject({ code: 0, out: 'Restored 1 key.\n' });
  expect(await site.rulesOf('tasks')).toEqual(rules);
  expect(await site.apiKeys.find('qk_1')).toEqual(userKey);
  expect(await site.tenants.find('shop')).toMatchObject({ quota, identityProviders: [provider] });
  expect(await site.registry.ownerOf(provider)).toBe('shop');
  expect((await restore(good, site)).out).toBe('Restored 0 keys.\nAlready up to date: 1 key.\n');
});

// Earlier releases refuse any format above 1.
test.each([
  ['no user feature', 1, (site) => site.addTenant('shop', { quota: { keys: 1 } })],
  ['rules', 2, (site) => site.create('tasks', { rules })],
  ['a USER key', 2, (site) => site.apiKeys.change('qk_1', () => userKey)],
  ['a provider', 2, (site) => site.addTenant('shop', { identityProviders: [provider] })],
  ['claim restrictions', 8, (site) => site.addTenant('shop', { identityProviders: [restricted] })],
  [
    'a newer condition',
    8,
    (site) =>
      site.create('tasks', { rules: [{ ...rules[0], when: "has(get('members', team).open)" }] }),
  ],
  ['a per-user quota', 2, (site) => site.addTenant('shop', { quota: { userSubscriptions: 0 } })],
])('a backup with %s has format %d', async (_, format, prepare) => {
  const site = newSite();
  await site.create('members');
  await prepare(site);
  const file = join(folder, 'format');
  await backUp(file, site);
  expect(recordsIn(textOf(file))[0].backup.format).toBe(format);
});

describe('a bad file', () => {
  test('with a changed rule fails its checksum', async () => {
    const file = join(folder, 'damaged');
    writeFileSync(file, gzipSync(textOf(good).replace('exists(', '!exists(')));
    await expect(restore(file, newSite())).rejects.toThrow('checksum of keyspace shop/tasks');
  });

  test.each([
    ['auth.sub)', 'auth.sub', /shop\/tasks cannot be restored. Invalid rules\[0\].when at line 1/],
    ['["READ"]', '"READ"', /shop\/tasks cannot be restored. Invalid rules\[0\].allow/],
    // Without its condition, the rule would let everyone in.
    ['"when"', '"wehn"', /shop\/tasks cannot be restored. Invalid rules\[0\].*wehn/],
    ['"issuer":"https://login.example"', '"issuer":7', /tenant "shop" cannot be restored.*issuer/],
    ['"userSubscriptions":3', '"userSubscriptions":-1', /tenant "shop" .*userSubscriptions/],
  ])('with %s changed to %s is refused before anything is dropped', async (from, to, message) => {
    const file = await edited(from, to);
    await expect(verifyCommand(file, recorder().ctx)).rejects.toThrow(message);
    const site = newSite();
    await site.create('tasks');
    await site.put('tasks', 'mine', '2');
    await expect(restore(file, site, { replace: true })).rejects.toThrow(message);
    expect(await site.values('tasks', 'mine')).toEqual(['2']);
    expect(await site.tenants.find('shop')).toBeUndefined();
  });

  test('with an invalid rule still restores its other keyspaces', async () => {
    const site = newSite();
    await restore(await edited('auth.sub)', 'auth.sub'), site, { keyspace: 'members' });
    expect(await site.keyspaces()).toMatchObject([{ name: 'members' }]);
  });
});

test('an existing keyspace keeps its rules, unless it is replaced', async () => {
  const site = newSite();
  const own = [{ keys: '**', allow: ['READ'] }];
  await site.create('tasks', { rules: own });
  expect((await restore(good, site)).out).toContain('the current access rules were kept');
  expect(await site.rulesOf('tasks')).toEqual(own);
  expect((await restore(good, site, { replace: true })).out).not.toContain('rules');
  expect(await site.rulesOf('tasks')).toEqual(rules);
});

test('restoring one keyspace reports the missing keyspace that its rules look up', async () => {
  const { out } = await restore(good, newSite(), { keyspace: 'tasks' });
  expect(out).toContain('The rules of shop/tasks look up keyspace "members", which does not exist');
});

test('a connected older gateway stops --replace before it drops anything', async () => {
  const site = newSite();
  await site.create('tasks');
  await site.put('tasks', 'mine', '2');
  for (const { identityStore } of site.assembled.cluster.members)
    Object.assign(identityStore, {
      connectedLevels: async () => [1],
      excludeLegacyGateways: async () => undefined,
    });
  await expect(restore(good, site, { replace: true })).rejects.toThrow('an earlier version');
  expect(await site.values('tasks', 'mine')).toEqual(['2']);
  expect(await site.tenants.find('shop')).toBeUndefined();
});

describe('identity providers', () => {
  test('their claim restrictions are restored, but not while a gateway would ignore them', async () => {
    const [source, site, file] = [newSite(), newSite(), join(folder, 'restricted')];
    await source.addTenant('shop', { identityProviders: [restricted] });
    await source.create('tasks');
    await backUp(file, source);
    let level = featureLevels.claimRestrictions - 1;
    for (const { identityStore } of site.assembled.cluster.members)
      Object.assign(identityStore, {
        connectedLevels: async () => [level],
        excludeLegacyGateways: async () => undefined,
      });
    await expect(restore(file, site)).rejects.toThrow('restore required or refused claims');
    expect(await site.tenants.find('shop')).toBeUndefined();
    level += 1;
    await restore(file, site);
    expect((await site.tenants.find('shop')).identityProviders).toEqual([restricted]);
  });

  test('one that another tenant has stops the restore until it is removed there', async () => {
    const site = newSite();
    await site.addTenant('renamed');
    await site.registry.replace('renamed', [provider]);
    const { message } = await restore(good, site).catch((error) => error);
    expect(message).toMatch(/^Nothing was restored: .* belongs to tenant "renamed"/);
    expect(message).not.toContain(provider.secret);
    expect([await site.tenants.find('shop'), await site.keyspaces()]).toEqual([undefined, []]);
    await site.registry.replace('renamed', []);
    await restore(good, site);
    expect(await site.registry.ownerOf(provider)).toBe('shop');
  });

  test('a configured tenant receives them once, and a removed one stays removed', async () => {
    const site = newSite();
    const options = { configured: new Set(['shop']) };
    await site.addTenant('shop', { createdAtMs: 99 });
    await restore(good, site, {}, options);
    expect(await site.registry.ownerOf(provider)).toBe('shop');
    expect((await site.tenants.find('shop')).quota).toEqual(quota);
    await site.registry.replace('shop', [], {});
    const { out } = await restore(good, site, {}, options);
    expect(out).toContain('Tenant "shop" kept its current identity providers');
    expect(await site.registry.ownerOf(provider)).toBeUndefined();
  });

  test('a recreated tenant does not receive them', async () => {
    const site = newSite();
    await site.addTenant('shop', { createdAtMs: 99 });
    await restore(good, site, { 'into-recreated': true });
    expect(await site.rulesOf('tasks')).toEqual(rules);
    expect(await site.registry.ownerOf(provider)).toBeUndefined();
  });

  test('a second restore indexes those of an interrupted one', async () => {
    const site = newSite();
    await site.addTenant('shop', { identityProviders: [provider] });
    expect(await site.registry.ownerOf(provider)).toBeUndefined();
    await restore(good, site);
    expect(await site.registry.ownerOf(provider)).toBe('shop');
  });
});
