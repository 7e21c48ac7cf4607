import { mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { assembleStore, type AssembledStore } from '../../../src/app/assembly/store.ts';
import { openRecords } from '../../../src/app/assembly/tenancy.ts';
import { advanceBallot } from '../../../src/replication/causality/ballot.ts';
import { ballotOf } from '../../../src/replication/causality/cell.ts';
import { digestOf } from '../../../src/replication/causality/cell-codec.ts';
import { readRecords, writeRecords } from '../../../src/app/cli/backup/backup-file.ts';
import { backupRecords, type Deployment } from '../../../src/app/cli/backup/backup.ts';
import { restoreRecords } from '../../../src/app/cli/backup/restore.ts';
import { recreateKeyspaces } from '../../../src/app/cli/backup/restored-keyspace.ts';
import { refIn } from '../../../src/replication/repair/anti-entropy/repair-keyspace.ts';
import { MemoryReplica } from '../../support/memory-replica/memory-replica.ts';
import { systemClock as clock } from '../../../src/base/runtime/clock.ts';
import { silentLog } from '../../../src/base/runtime/log.ts';
import { createMetrics } from '../../../src/base/runtime/metrics.ts';
import { systemRandom } from '../../../src/base/runtime/random.ts';

/** Opens an independent cluster with its own replicas and signing keys. */
function openCluster(name, count, more = {}) {
  const assembled = assembleStore({
    ...{ clock, random: systemRandom, log: silentLog, metrics: createMetrics() },
    replicas: Array.from({ length: count }, (_, index) => {
      const id = `${name}${index}`;
      return new MemoryReplica({ id, incarnation: `of-${id}`, clock });
    }),
    partitions: 16,
    signingKeys: [`the key that signs in ${name}, long enough`],
    timeouts: { requestMs: 5_000, mintMs: 500 },
    ...more,
  });
  const {
    tenantRecords: tenants,
    apiKeyRecords: apiKeys,
    issuerRecords: issuers,
  } = openRecords(assembled, 30);
  return { assembled, tenants, apiKeys, issuers };
}

const acme = { tenant: 'acme' };
const folder = mkdtempSync(join(tmpdir(), 'quorate-backup-'));
const file = join(folder, 'all.backup');
const noop = () => undefined;
let source: Deployment;
let target: Deployment;
const stores: AssembledStore[] = [];

const valuesAt = async ({ assembled }, key, level = 'QUORUM', keyspace = 'carts') => {
  const { entry } = await assembled.store.get(acme, { keyspace, key }, { level });
  return entry;
};
const context = async (site, key) => {
  const entry = await valuesAt(site, key);
  return site.assembled.store.contextOf(entry);
};

beforeAll(async () => {
  source = openCluster('a', 3);
  target = openCluster('b', 5);
  stores.push(source.assembled, target.assembled);
  const { store, directory } = source.assembled;
  await directory.create('acme', 'carts', {});
  await directory.create('acme', 'newest', { conflicts: 'LAST_WRITE_WINS' });
  await directory.create('other', 'carts', {});
  const put = (key, value, more = {}, keyspace = 'carts') =>
    store.put(acme, { keyspace, key, value, ...more }, { level: 'ALL' });
  for (let index = 0; index < 250; index++) await put(`k${index}`, `${index}.0`);
  await put('lines\u2029', '"one\u2028two\u2029three\u0085é"');
  await put('conflict', '"one"');
  await put('conflict', '"two"');
  await put('expires', '1', { ttlSeconds: 5_000 });
  await put('gone', '1');
  await store.delete(acme, { keyspace: 'carts', key: 'gone' }, { level: 'ALL' });
  const expect = { absent: true };
  await store.compareAndSet(acme, { keyspace: 'carts', key: 'lock', value: '"me"', expect }, {});
  await put('newest', '1', {}, 'newest');
  await put('newest', '2', {}, 'newest');
  const other = { keyspace: 'carts', key: 'theirs', value: '1' };
  await store.put({ tenant: 'other' }, other, { level: 'ALL' });
  await source.tenants.change('acme', () => ({
    ...{ generation: 1, version: 3, createdAtMs: 5, isDropped: false, quota: { keys: 1_000 } },
    ...{ apiKeys: ['qk_1'], left: [] },
  }));
  const key = { hash: 'h', tenant: 'acme', generation: 1, role: 'READER', createdAtMs: 6 };
  await source.apiKeys.change('qk_1', () => key);
  await writeRecords(file, backupRecords(source, {}, noop));
  await restoreRecords(readRecords(file), target, {
    selection: { tenant: 'acme' },
    onCells: noop,
  });
});
afterAll(async () => {
  for (const store of stores) await store.close();
  rmSync(folder, { recursive: true });
});

describe('a restore into a cluster of a different size', () => {
  test.each(['k0', 'k249', 'lines\u2029', 'conflict', 'expires', 'gone', 'lock'])(
    'preserves the versions, expiry, tombstones and context of "%s"',
    async (key) => {
      const [was, is] = [await valuesAt(source, key), await valuesAt(target, key)];
      expect(digestOf(is.cell)).toBe(digestOf(was.cell));
      expect(is.cell.context.size).toBeGreaterThan(0);
      expect(is.cell.siblings.map(({ value }) => value)).toEqual(
        was.cell.siblings.map(({ value }) => value),
      );
    },
  );

  test('writes each key to all its replicas', async () => {
    const { cluster, directory } = target.assembled;
    const view = cluster.repairView(await directory.require('acme', 'carts'));
    for (const key of ['k7', 'conflict', 'lock']) {
      const ref = { tenant: 'acme', storageName: 'carts', key };
      const stored = await Promise.all(
        view
          .primariesOf(view.partitionOf(key))
          .map((replica) => replica.read(ref, { deadlineMs: clock.monotonicMs() + 1_000 })),
      );
      expect(stored).toHaveLength(3);
      expect(new Set(stored.map(({ digest }) => digest)).size).toBe(1);
      expect(stored[0].digest).not.toBe(0n);
    }
  });

  test('leaves conflicts, locks and LWW values usable', async () => {
    const { store } = target.assembled;
    const merged = { keyspace: 'carts', key: 'conflict', value: '"both"' };
    await store.put(acme, { ...merged, context: await context(target, 'conflict') }, {});
    expect((await valuesAt(target, 'conflict')).cell.siblings).toHaveLength(1);
    const lock = { keyspace: 'carts', key: 'lock', value: '"you"' };
    const stale = await store.compareAndSet(acme, { ...lock, expect: { value: '"nobody"' } }, {});
    const taken = await store.compareAndSet(acme, { ...lock, expect: { value: '"me"' } }, {});
    expect([stale.applied, taken.applied]).toEqual([false, true]);
    const newest = await valuesAt(target, 'newest', 'QUORUM', 'newest');
    expect(newest.cell.siblings.map(({ value }) => value)).toEqual(['2']);
  });

  test('restores only the selected tenant, with its quota and API keys', async () => {
    expect(await target.tenants.find('acme')).toMatchObject({
      quota: { keys: 1_000 },
      apiKeys: ['qk_1'],
    });
    expect(await target.apiKeys.find('qk_1')).toMatchObject({ hash: 'h', role: 'READER' });
    expect(await target.assembled.directory.find('other', 'carts')).toBeUndefined();
  });

  test('preserves newer writes when repeated', async () => {
    const { store } = target.assembled;
    const put = { keyspace: 'carts', key: 'k3', value: '"new"' };
    await store.put(acme, { ...put, context: await context(target, 'k3') }, {});
    await restoreRecords(readRecords(file), target, { selection: {}, onCells: noop });
    const { cell } = await valuesAt(target, 'k3');
    expect(cell.siblings.map(({ value }) => value)).toEqual(['"new"']);
    expect(await target.assembled.directory.find('other', 'carts')).toBeDefined();
  });
});

describe('a keyspace that a restore creates', () => {
  const fileRecords = () => Array.fromAsync(readRecords(file));
  /** Yields the records in order, and runs `callback` just before the first keyspace ends. */
  const pausing = async function* (records, callback) {
    const first = records.findIndex((record) => record.keyspace);
    const last = records.findIndex(
      (record, index) => index > first && records[index + 1]?.keyspace,
    );
    for (const [index, record] of records.entries()) {
      if (index === last) await callback(records[first].keyspace);
      yield record;
    }
  };
  const restoreOptions = { selection: { tenant: 'acme' }, onCells: noop };
  const openSite = () => {
    const site = openCluster('f', 3);
    stores.push(site.assembled);
    return site;
  };
  const errorCodes = ({ store }, keyspace) =>
    Promise.allSettled([
      store.get(acme, { keyspace, key: 'k1' }, {}),
      store.put(acme, { keyspace, key: 'k1', value: '1' }, {}),
      store.range(acme, { keyspace }, {}),
    ]).then((all) => all.map(({ reason }) => reason?.code));

  test('rejects clients until it is complete', async () => {
    const site = openSite();
    const codes = [];
    const probe = async ({ name }) => codes.push(...(await errorCodes(site.assembled, name)), name);
    await restoreRecords(pausing(await fileRecords(), probe), site, restoreOptions);
    const name = codes.pop();
    expect(codes).toEqual(Array(3).fill('KEYSPACE_RESTORING'));
    expect(await errorCodes(site.assembled, name)).toEqual([undefined, undefined, undefined]);
  });

  test('stays closed after an interrupted restore, and opens with --open', async () => {
    const site = openSite();
    const { assembled } = site;
    const cut = pausing(await fileRecords(), () => Promise.reject(new Error('cut off')));
    await expect(restoreRecords(cut, site, restoreOptions)).rejects.toThrow(
      /^cut off\nKeyspace acme\/\w+ is partially restored.* without --replace/,
    );
    const [{ name }] = await assembled.directory.list('acme');
    expect(await errorCodes(assembled, name)).toContain('KEYSPACE_RESTORING');
    await expect(Array.fromAsync(backupRecords(site, {}, noop))).rejects.toThrow(
      'while it is being restored',
    );
    const codes = [];
    const probe = async () => codes.push(...(await errorCodes(assembled, name)));
    await restoreRecords(pausing(await fileRecords(), probe), site, {
      ...restoreOptions,
      staysOpen: true,
    });
    expect(codes).toEqual([undefined, undefined, undefined]);
  });

  test('replaces existing data on request, but not from a truncated backup', async () => {
    const site = openSite();
    const { store, directory } = site.assembled;
    await restoreRecords(await fileRecords(), site, restoreOptions);
    const put = { keyspace: 'carts', value: '"later"' };
    for (const key of ['k3', 'new']) await store.put(acme, { ...put, key }, { level: 'ALL' });
    const broken = async function* () {
      yield* (await fileRecords()).slice(0, -2);
      throw new Error('cut off');
    };
    await expect(recreateKeyspaces(broken(), site, restoreOptions)).rejects.toThrow('cut off');
    expect((await valuesAt(site, 'new')).cell.siblings).toHaveLength(1);
    await recreateKeyspaces(await fileRecords(), site, restoreOptions);
    expect(await errorCodes(site.assembled, 'carts')).toContain('KEYSPACE_RESTORING');
    await restoreRecords(await fileRecords(), site, restoreOptions);
    await directory.idle();
    expect((await valuesAt(site, 'k3')).cell.siblings.map(({ value }) => value)).toEqual(['3.0']);
    expect((await valuesAt(site, 'new')).cell.siblings).toEqual([]);
  });
});

test('restores ranges that were split after the keyspace was created', async () => {
  const site = openCluster('g', 3, { topology: { share: 1, gateway: 'g' } });
  stores.push(site.assembled);
  const { directory, topology } = site.assembled;
  await topology.manager.initialize();
  await directory.create('logs', 'log', { partitioner: 'RANGE', splitKeys: ['m'] });
  await topology.administration.ranges.split({ tenant: 'logs', keyspace: 'log' }, 'd');
  await restoreRecords(backupRecords(site, {}, noop), target, {
    selection: {},
    onCells: noop,
  });
  expect((await target.assembled.directory.require('logs', 'log')).splitKeys).toEqual(['d', 'm']);
});

describe('a tenant that was dropped', () => {
  const tenantOf = (createdAtMs, more = {}) => ({
    ...{ generation: 1, version: 1, createdAtMs, isDropped: false, quota: {} },
    ...{ apiKeys: [], left: [], ...more },
  });
  const restoreTo = async (tenant, restoreOptions = {}) => {
    const site = openCluster('c', 1);
    stores.push(site.assembled);
    await site.tenants.change('acme', () => tenant);
    const done = restoreRecords(readRecords(file), site, {
      selection: {},
      onCells: noop,
      ...restoreOptions,
    });
    return { site, done };
  };

  test('is restored into a recreated tenant only on request, and without its API keys', async () => {
    const successor = tenantOf(99, { generation: 2 });
    const refused = await restoreTo(successor);
    await expect(refused.done).rejects.toThrow('tenant "acme" was recreated');
    expect(await refused.site.assembled.directory.find('acme@2', 'carts')).toBeUndefined();
    const { site, done } = await restoreTo(successor, { intoRecreated: true });
    await done;
    expect(await site.assembled.directory.find('acme@2', 'carts')).toBeDefined();
    expect(await site.apiKeys.find('qk_1')).toBeUndefined();
  });

  test('is restored with its API keys, which the pending cleanup skips', async () => {
    const left = [{ generation: 1, droppedAtMs: 7, apiKeys: ['qk_1', 'qk_2'] }];
    const { site, done } = await restoreTo(tenantOf(5, { isDropped: true, left }));
    await done;
    expect(await site.apiKeys.find('qk_1')).toMatchObject({ generation: 2 });
    expect(await site.tenants.find('acme')).toMatchObject({
      ...{ generation: 2, isDropped: false, apiKeys: ['qk_1'] },
      left: [{ apiKeys: ['qk_2'] }],
    });
  });

  test('stays dropped if only a keyspace of another tenant is restored', async () => {
    const selection = { tenant: 'other', keyspace: 'carts' };
    const { site, done } = await restoreTo(tenantOf(5, { isDropped: true }), { selection });
    await done;
    expect(await site.tenants.find('acme')).toMatchObject({ isDropped: true });
    const { site: second, done: newest } = await restoreTo(tenantOf(9), {
      ...{ selection: { keyspace: 'newest' }, configured: new Set(['acme']) },
    });
    await newest;
    expect(await second.assembled.directory.find('acme', 'newest')).toBeDefined();
  });

  test('is excluded from a backup while its cleanup is pending', async () => {
    const site = openCluster('d', 1);
    stores.push(site.assembled);
    for (const tenant of ['acme', 'acme@2', 'gone'])
      await site.assembled.directory.create(tenant, 'carts', {});
    await site.tenants.change('acme', () => tenantOf(9, { generation: 2 }));
    await site.tenants.change('gone', () => tenantOf(9, { isDropped: true }));
    for (const generation of [1, 2])
      await site.apiKeys.change(`qk_${generation}`, () => {
        return { hash: 'h', tenant: 'acme', generation, role: 'READER', createdAtMs: 6 };
      });
    const records = await Array.fromAsync(backupRecords(site, {}, noop));
    expect(
      records.flatMap((record) => record.keyspace?.tenant ?? record.apiKey?.prefix ?? []),
    ).toEqual(['qk_2', 'acme@2']);
  });
});

describe('a lock for which a later ballot was promised', () => {
  const restoreAfter = async (promises) => {
    const site = openCluster('e', 3);
    stores.push(site.assembled);
    const { cluster, directory } = site.assembled;
    const view = cluster.repairView(await directory.create('acme', 'carts', {}));
    const ref = refIn(view, 'lock');
    const later = advanceBallot(ballotOf((await valuesAt(source, 'lock')).cell), 20_000);
    const options = { deadlineMs: clock.monotonicMs() + 1_000 };
    const primaries = view.primariesOf(view.partitionOf('lock'));
    for (const replica of primaries.slice(0, promises)) await replica.prepare(ref, later, options);
    const selection = { tenant: 'acme', keyspace: 'carts' };
    await restoreRecords(readRecords(file), site, { selection, onCells: noop });
    const stored = await Promise.all(primaries.map((replica) => replica.read(ref, options)));
    return stored.map(({ cell }) => cell.siblings.map(({ value }) => value));
  };

  test('reaches all replicas through a consensus round once a majority has it', async () => {
    expect(await restoreAfter(1)).toEqual([['"me"'], ['"me"'], ['"me"']]);
  });

  test('fails the restore if a majority has promised', async () => {
    await expect(restoreAfter(2)).rejects.toThrow(
      /"lock" to replica \w+: a LINEARIZABLE request .* Use --replace/,
    );
  }, 20_000);
});

test('rejects a truncated, invalid or newer backup by name', async () => {
  const read = (name) => Array.fromAsync(readRecords(join(folder, name)));
  writeFileSync(join(folder, 'cut'), readFileSync(file));
  truncateSync(join(folder, 'cut'), statSync(file).size - 200);
  await expect(read('cut')).rejects.toThrow(/cut is truncated/);
  writeFileSync(join(folder, 'text'), 'hello');
  await expect(read('text')).rejects.toThrow(/text cannot be read as a backup/);
  const later = async function* () {
    yield { backup: { format: 1_000, begunAt: '' } };
  };
  await writeRecords(join(folder, 'later'), later());
  await expect(read('later')).rejects.toThrow('newer version');
});

test('a backup fails if too few replicas are available', async () => {
  const { assembled } = source;
  const degraded = new Proxy(assembled.cluster, {
    get: (cluster, name) =>
      name === 'members'
        ? cluster.members.map((member, index) => ({
            id: member.id,
            votes: index === 0,
            reason: 'gone',
          }))
        : typeof cluster[name] === 'function'
          ? cluster[name].bind(cluster)
          : cluster[name],
  });
  const records = backupRecords(
    { ...source, assembled: { ...assembled, cluster: degraded } },
    {},
    noop,
  );
  await expect(Array.fromAsync(records)).rejects.toThrow(
    'Cannot back up acme/carts: too many replicas are unavailable: a1 (gone), a2 (gone)',
  );
});
