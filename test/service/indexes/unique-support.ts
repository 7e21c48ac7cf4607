import { emptyCatalog } from '../../../src/replication/indexing/definition.ts';
import { toEntry } from '../../../src/data/service/entry.ts';
import { systemPlan } from '../../../src/data/metadata/system/system-keyspace.ts';
import { range } from '../../../src/replication/coordinator/range/range.ts';
import { me } from '../../support/bench.ts';
import { clusterWith } from './build-support.ts';

export const byEmail = { name: 'byEmail', fields: ['/email'], unique: true };
export const linearizable = { minimumWriteLevel: 'LINEARIZABLE' };

/** Returns an empty cluster whose keyspace "tasks" accepts only consensus writes. */
export function consensusCluster({ settings, ...options } = {}) {
  return clusterWith(0, { ...options, settings: { ...linearizable, ...settings } });
}

export async function uniqueCluster({ index = byEmail, ...options } = {}) {
  const cluster = await consensusCluster(options);
  await cluster.create(index);
  await cluster.untilReady();
  return cluster;
}

/** Resolves with 'OK' or the error's code. */
export const outcomeOf = (writing) =>
  writing.then(
    () => 'OK',
    (error) => error.code ?? Promise.reject(error),
  );

export const tryPut = (cluster, key, email, options) =>
  outcomeOf(cluster.put(key, { email }, options));

export const putOf = (key, email) => ({
  ...{ keyspace: 'tasks', key, kind: 'put' },
  value: JSON.stringify({ email }),
});

export function transact(cluster, writes, { via = cluster.here, checks = [] } = {}) {
  return cluster.run(via.store.transact(me, { checks, writes }, {}));
}

/** Stores a value without its claims, as a restore does. */
export function putUnclaimed({ cluster, intents, claims, deps }, keyspace, key, value) {
  const placed = cluster.placeKey(keyspace, key);
  const operation = { decide: () => claims.write(true, value) };
  return intents.consensus.run(placed, { plan: systemPlan(deps.clock, placed), operation });
}

/** Returns the index once its build has succeeded or failed. */
export async function untilBuilt(cluster, options) {
  const indexOf = async () => (await cluster.record(options)).indexes.at(-1);
  await cluster.until(async () => {
    const { isReady, failure } = await indexOf();
    return isReady || failure;
  });
  return indexOf();
}

/** Returns the owner of each stored claim, sorted. */
export async function claimOwners(cluster) {
  const { deps, cluster: placement } = cluster.here;
  const keyspace = placement.systemKeyspaces.find(({ name }) => name === 'claims');
  const placed = placement.placeScan(keyspace);
  const plan = systemPlan(deps.clock, placed);
  await cluster.clock.advance(50);
  const { rows } = await cluster.run(range(deps, placed, { plan, limit: 1_000, reverse: false }));
  return rows
    .filter(({ key }) => !key.includes('/build.'))
    .map(({ key, cell }) => JSON.parse(toEntry(keyspace, key, { cell, nowMs: 0 }).live[0].value))
    .sort();
}

/** Makes a gateway keep its cached record of the keyspace, as if it could not read the directory. */
export async function freezeDirectory(cluster, gateway) {
  const keyspace = await cluster.record({ via: gateway });
  gateway.indexBuilder.stop();
  gateway.directory.getFresh = () => keyspace;
  for (const method of ['find', 'require', 'reload'])
    gateway.directory[method] = async () => keyspace;
}

/** Makes a gateway send a refused write again, as it does for any other change of the catalog. */
export function withoutFence(gateway) {
  for (const replica of gateway.cluster.replicas) {
    const swap = replica.swap.bind(replica);
    replica.swap = (ref, request, options) =>
      swap(ref, { ...request, decidedFor: undefined }, options);
    replica.catalogOf = () => emptyCatalog;
  }
}
