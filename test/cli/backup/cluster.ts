import { PassThrough, Readable } from 'node:stream';
import { assembleStore } from '../../../src/app/assembly/store.ts';
import { openRecords } from '../../../src/app/assembly/tenancy.ts';
import { openBackup } from '../../../src/app/cli/backup/backup-source.ts';
import { restoreBackup } from '../../../src/app/cli/backup/restore.ts';
import { routeBarrier } from '../../support/memory-replica/memory-barriers.ts';
import { MemoryReplica } from '../../support/memory-replica/memory-replica.ts';
import { ReplicaError } from '../../../src/replication/replica/replica.ts';
import { systemClock as clock } from '../../../src/base/runtime/clock.ts';
import { silentLog } from '../../../src/base/runtime/log.ts';
import { createMetrics } from '../../../src/base/runtime/metrics.ts';
import { systemRandom as random } from '../../../src/base/runtime/random.ts';

const shop = { tenant: 'shop' };

/** Three replicas in memory. A call fails while `fails(replica, call)` is true. */
export function memoryReplicas(fails = (_id, _call) => false) {
  return ['r1', 'r2', 'r3'].map((id) => {
    const replica = new MemoryReplica({ id, incarnation: `of-${id}`, clock });
    const send = (call, run) =>
      fails(id, call) ? Promise.reject(new ReplicaError('DOWN', 'stopped', false)) : run();
    for (const call of ['ping', 'read', 'readMany', 'keyDigests', 'scan', 'swap', 'prepare']) {
      const real = replica[call].bind(replica);
      replica[call] = (...args) => send(call, () => real(...args));
    }
    replica.openBarrier = async () =>
      routeBarrier(replica.barriers.open(replica), (call, _options, run) => send(call, run));
    return replica;
  });
}

/** Opens a store over the replicas, with shortcuts for the tenant `shop`. */
export function openSite(replicas = memoryReplicas(), ownClock = clock) {
  const assembled = assembleStore({
    ...{ clock: ownClock, random, log: silentLog, metrics: createMetrics() },
    ...{ replicas, partitions: 16, signingKeys: ['the key that signs now, long enough'] },
    timeouts: { requestMs: 5_000, mintMs: 500 },
  });
  const {
    tenantRecords: tenants,
    apiKeyRecords: apiKeys,
    issuerRecords: issuers,
  } = openRecords(assembled, 30);
  const { store, directory } = assembled;
  return {
    ...{ assembled, tenants, apiKeys, issuers },
    create: (name, settings = {}) => directory.create('shop', name, settings),
    put: (keyspace, key, value, more = { overwrite: true }) =>
      store.put(shop, { keyspace, key, value, ...more }, { level: 'ALL' }),
    delete: (keyspace, key) => store.delete(shop, { keyspace, key }, { level: 'ALL' }),
    values: async (keyspace, key) =>
      (await store.get(shop, { keyspace, key }, {})).entry.live.map(({ value }) => value),
  };
}

/** Returns a context that records a command's output. Sleeps are logged in `events` and take no time. */
export function recorder({ input, env = {} } = {}) {
  const seen = { out: '', err: '', events: [] };
  const ctx = {
    ...{ env, random, color: false },
    clock: { ...clock, sleep: async (ms) => void seen.events.push(ms) },
    print: (text) => {
      seen.out += text;
      seen.events.push('print');
    },
    printErr: (text) => void (seen.err += text),
    streams: { input: Readable.from(input ? [input] : []), output: new PassThrough() },
  };
  return { seen, ctx };
}

/** Runs `quorate restore FILE` against a site. `onVerified` runs between the two passes over the file. */
export async function restore(file, site, flags = {}, { onVerified, configured, ...options } = {}) {
  const { seen, ctx } = recorder(options);
  const open = async () => {
    onVerified?.();
    return { ...site, assembled: { ...site.assembled, close: async () => undefined } };
  };
  const source = await openBackup(file, ctx);
  try {
    const code = await restoreBackup(source, { open, timeoutMs: 200, configured }, { flags, ctx });
    return { code, ...seen };
  } finally {
    await source.close();
  }
}
