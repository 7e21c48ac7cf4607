import { expect } from '@jest/globals';
import { assembleStore } from '../../../src/app/assembly/store.ts';
import { ReplicaError } from '../../../src/replication/replica/replica.ts';
import { createMetrics } from '../../../src/base/runtime/metrics.ts';
import { seededRandom } from '../../../src/base/runtime/random.ts';
import { me } from '../../support/bench.ts';
import { capturedLog } from '../../support/captured-log.ts';
import { FaultyReplica } from '../../support/faulty-replica.ts';
import { ManualClock } from '../../support/manual-clock.ts';

export const byOwner = { name: 'byOwner', fields: ['/owner'] };
export const ref = { keyspace: 'tasks', index: 'byOwner' };
export const keyOf = (nth) => `task-${String(nth).padStart(4, '0')}`;
export const ownerOf = (nth) => ['ada', 'bob', 'cy'][nth % 3];

/** Returns the keys below `count` that `fill` gives to this owner. */
export const keysOwnedBy = (owner, count) =>
  Array.from({ length: count }, (_, nth) => nth)
    .filter((nth) => ownerOf(nth) === owner)
    .map(keyOf);

/** Two gateways over memory replicas, with pages of ten keys and a manual clock. */
export class IndexedCluster {
  clock = new ManualClock();
  gateways = [];

  constructor({ replicas = 3, ...options } = {}) {
    this.options = options;
    this.replicas = Array.from(
      { length: replicas },
      (_, nth) => new FaultyReplica({ id: `r${nth + 1}`, clock: this.clock }),
    );
    this.here = this.addGateway();
    this.there = this.addGateway();
  }

  /** The gateway's `intercept` is called before each of its replica calls, and may throw or return a promise. */
  addGateway(options = {}) {
    const { log, lines } = capturedLog();
    const hooks = { intercept: undefined };
    const assembled = assembleStore({
      clock: this.clock,
      random: seededRandom(this.gateways.length + 1),
      log,
      metrics: createMetrics(),
      replicas: this.replicas.map((replica) => intercepted(replica, hooks)),
      partitions: 16,
      signingKeys: ['the key of this cluster'],
      timeouts: { requestMs: 2_000, mintMs: 500 },
      hints: { enabled: false },
      repair: { antiEntropyEveryMs: 0 },
      ...this.options,
      ...options,
      indexes: { pageRows: 10, ...this.options.indexes, ...options.indexes },
    });
    const gateway = Object.assign(hooks, assembled, { lines });
    this.gateways.push(gateway);
    return gateway;
  }

  run(work) {
    return this.clock.settled(work);
  }

  /** Calls a `Store` method with the keyspace and index that most tests use. */
  call(method, args = {}, { via = this.here, caller = me, level } = {}) {
    return this.run(via.store[method](caller, { ...ref, ...args }, { level }));
  }

  create(input = byOwner, { via = this.here, caller = me, keyspace = 'tasks' } = {}) {
    return this.run(via.store.createIndex(caller, keyspace, input));
  }

  put(key, value, { args, ...options } = {}) {
    return this.call('put', { key, value: JSON.stringify(value), ...args }, options);
  }

  async fill(count, { keyspace = 'tasks', caller = me, settings = {} } = {}) {
    await this.run(this.here.store.createKeyspace(caller, keyspace, settings));
    const items = Array.from({ length: count }, (_, nth) => ({
      key: keyOf(nth),
      value: JSON.stringify({ owner: ownerOf(nth), nth }),
    }));
    if (count > 0) await this.call('putMany', { keyspace, items }, { caller });
    await this.clock.advance(10);
  }

  async find(owner, { args, ...options } = {}) {
    const conditions = { equal: [JSON.stringify(owner)], first: 1_000, ...args };
    const { edges } = await this.call('find', conditions, options);
    return edges.map(({ entry }) => entry.key);
  }

  /** Reads the directory record, bypassing the cache. */
  record({ via = this.here, caller = me, keyspace = 'tasks' } = {}) {
    return this.run(via.directory.reload(caller.tenant, keyspace));
  }

  stateOn(replica, storageName = 'tasks') {
    return replica.inner.readIndexes({ tenant: me.tenant, storageName });
  }

  entriesOn(replica) {
    const all = { from: '', to: '~', limit: Infinity };
    return replica.inner.countEntries({ tenant: me.tenant, storageName: 'tasks', ...all });
  }

  async until(condition, { stepMs = 100, withinMs = 120_000 } = {}) {
    for (let waitedMs = 0; !(await condition()); waitedMs += stepMs) {
      if (waitedMs >= withinMs) throw new Error(`not within ${withinMs} ms: ${condition}`);
      await this.clock.advance(stepMs);
    }
  }

  untilReady(options = {}) {
    const isReady = async () => (await this.record(options)).indexes.every((one) => one.isReady);
    return this.until(isReady, options);
  }

  untilBuiltOn(replica, options) {
    const isBuilt = async () => {
      const { ready, backfill } = await this.stateOn(replica);
      return ready.length > 0 && !backfill;
    };
    return this.until(isBuilt, options);
  }

  /** Verifies the whole index, and sums up the pages. */
  async verify(args = {}, options = {}) {
    const total = { pages: 0, checked: 0, differences: [], unchecked: [] };
    let after;
    do {
      const page = await this.call('verifyIndex', { ...args, after }, options);
      total.pages += 1;
      total.checked += page.checked;
      total.differences.push(...page.differences);
      total.unchecked = [...new Set([...total.unchecked, ...page.uncheckedReplicas])];
      after = page.endCursor;
    } while (after);
    return total;
  }

  /** Expects every replica to match, with `checked` keys and entries in all. */
  async expectVerified(checked, args, options) {
    const result = await this.verify(args, options);
    expect(result).toMatchObject({ checked, differences: [], unchecked: [] });
  }

  /** Makes each page of a backfill take 100 ms. */
  slowPages() {
    for (const replica of this.replicas) replica.only('readTerms', { afterMs: 100 });
  }
}

export async function clusterWith(count, { settings, ...options } = {}) {
  const cluster = new IndexedCluster(options);
  for (const { topology } of cluster.gateways)
    if (topology) await cluster.run(topology.manager.initialize());
  await cluster.fill(count, { settings });
  return cluster;
}

export const refuse = () => Promise.reject(new ReplicaError('REFUSED', 'injected fault', false));

function intercepted(replica, hooks) {
  return new Proxy(replica, {
    get(target, method) {
      const member = target[method];
      if (typeof member !== 'function') return member;
      return (...args) => {
        const waiting = hooks.intercept?.({ method, replica: target, args });
        const send = () => member.apply(target, args);
        return waiting ? waiting.then(send) : send();
      };
    },
  });
}
