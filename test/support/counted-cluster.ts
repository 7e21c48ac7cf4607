import { assembleSchemas } from '../../src/app/assembly/schemas.ts';
import { assembleStore } from '../../src/app/assembly/store.ts';
import { IdleScheduler } from '../../src/base/runtime/idle-scheduler.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { seededRandom } from '../../src/base/runtime/random.ts';
import { ReplicaError } from '../../src/replication/replica/replica.ts';
import { Admission } from '../../src/security/quotas/admission.ts';
import { DemandExchange } from '../../src/security/quotas/demand-exchange.ts';
import { ManualClock } from './manual-clock.ts';
import { MemoryGossipTable } from './memory-replica/memory-gossip-table.ts';
import { MemoryReplica } from './memory-replica/memory-replica.ts';

/** Gateways with their background loops over memory replicas, in virtual time. Every call to a replica is recorded. */
export class CountedCluster {
  clock = new ManualClock();
  gateways = [];
  /** `{ gateway, replica, method, args }` */
  calls = [];

  constructor({ replicas = 3, gateways = 3, placeOf = () => ({}), ...options } = {}) {
    const { clock } = this;
    this.replicas = Array.from({ length: replicas }, (_, nth) => {
      const id = `r${nth + 1}`;
      return new MemoryReplica({ id, incarnation: `first of ${id}`, clock, ...placeOf(nth) });
    });
    this.tables = this.replicas.map(() => new MemoryGossipTable(clock));
    for (let nth = 0; nth < gateways; nth += 1) this.addGateway(options);
  }

  /** The gateway's `cut` holds the IDs of the replicas that it cannot reach. It is idle unless `isBusy`. */
  addGateway(options = {}) {
    const gateway = { cut: new Set(), isBusy: true };
    const scheduler = new IdleScheduler(this.clock.ahead(0));
    scheduler.stayActiveWhile(() => gateway.isBusy);
    const { clock } = scheduler;
    const link = (target, replica, extras = {}) =>
      new Proxy(target, {
        get: (_, method) => {
          const member = extras[method] ?? target[method];
          if (typeof member !== 'function' || ['verify', 'close'].includes(method)) return member;
          return async (...args) => {
            if (gateway.cut.has(replica)) throw new ReplicaError('DOWN', 'cut', false);
            this.calls.push({ gateway, replica, method, args });
            return member.apply(target, args);
          };
        },
        set: (_, name, value) => Reflect.set(extras, name, value),
      });
    const readClock = async () => clock.nowMs();
    const tables = this.tables.map((table, nth) => link(table, this.replicas[nth].id));
    const assembled = assembleStore({
      clock,
      random: seededRandom(this.gateways.length + 1),
      log: silentLog,
      metrics: createMetrics(),
      replicas: this.replicas.map((replica) => {
        const identityStore = link(replica.identityStore, replica.id, { readClock });
        return link(replica, replica.id, { identityStore });
      }),
      partitions: 16,
      signingKeys: ['the key of this cluster'],
      timeouts: { requestMs: 2_000, mintMs: 500 },
      topology: {
        share: 1,
        gateway: `g${this.gateways.length + 1}`,
        gossipTables: () => tables,
        staysActive: scheduler.staysActive,
      },
      ...options,
    });
    assembleSchemas(assembled).startFinishing();
    const admission = new Admission({ clock, quotaOf: () => undefined });
    const { gossip } = assembled.topology;
    new DemandExchange({ clock, log: silentLog, admission, gossip }).start();
    this.gateways.push(Object.assign(gateway, assembled));
    return gateway;
  }

  run(work) {
    return this.clock.settled(work);
  }

  /** Waits until the gateways have loaded the topology and have seen each other. */
  async settle() {
    await this.clock.advance(15_000);
    return this;
  }

  /** Creates the keyspaces `m0`, `m1` and so on of a tenant, each with an index and a key. */
  async addTenant(tenant, keyspaces, settings = { partitioner: 'RANGE' }) {
    const [{ store }] = this.gateways;
    const create = async (_, nth) => {
      const keyspace = `m${nth}`;
      await store.createKeyspace({ tenant }, keyspace, settings);
      await store.createIndex({ tenant }, keyspace, { name: 'byOwner', fields: ['/owner'] });
      await store.put({ tenant }, { keyspace, key: 'a', value: '{"owner":1}' }, { level: 'ALL' });
    };
    await this.run(Promise.all(Array.from({ length: keyspaces }, create)));
  }

  /** Advances the clock, and returns the calls of that time. */
  async callsIn(forMs) {
    this.calls = [];
    await this.clock.advance(forMs);
    return this.calls.splice(0);
  }

  kill(gateway) {
    gateway.cut = new Set(this.replicas.map(({ id }) => id));
  }
}
