import { silentLog } from '../../src/base/runtime/log.ts';
import { keyspaceDefaults } from '../../src/data/metadata/keyspaces/keyspace.ts';
import { holdingsOf } from '../../src/data/topology/holdings.ts';
import { HotModels } from '../../src/data/topology/load/hot-models.ts';
import { RangeBalancer } from '../../src/data/topology/load/range-balancer.ts';
import { keyspaceId, rangesIn } from '../../src/data/topology/range-edits.ts';
import { advanceChange, cancelChange, topologyOf } from '../../src/data/topology/record.ts';
import { compareKeys } from '../../src/replication/placement/key-order.ts';

export const megabyte = 1_048_576;

/** Describes a keyspace of `megabytes`, spread evenly over `keys` unless they come with weights. */
export function sized(id, megabytes, keys = [''], settings = {}) {
  const [tenant, name] = id.split('/');
  const keyspace = {
    ...{ ...keyspaceDefaults, tenant, name, storageName: name },
    ...{ partitioner: 'RANGE', hasHome: true, replicationFactor: 3, ...settings },
  };
  const weight = (megabytes * megabyte) / keys.length;
  const samples = keys.toSorted(compareKeys).map((key) => ({ key, keys: 1, weight }));
  return [keyspace, { samples, hasKeys: true, gaps: [] }];
}

/** The real balancer, without replicas. Sizes and loads are given, and a move ends as soon as it has started. */
export class BalancerWorld {
  /** Load samples by keyspace id. */
  loads = new Map();
  /** Multiplies a keyspace's size in each survey. */
  error = () => 1;
  cancelsMoves = false;
  moves = 0;
  #nowMs = 0;
  #balancer;

  constructor(members, keyspaces, { splitMegabytes = 64, ranges } = {}) {
    this.measured = new Map(keyspaces);
    this.#adopt({ epoch: 1, partitions: 256, members, ranges });
    const clock = { monotonicMs: () => this.#nowMs, nowMs: () => this.#nowMs };
    this.hotModels = new HotModels({ clock, gossip: { exchange: async () => undefined } });
    this.#balancer = new RangeBalancer({
      ...{ clock, log: silentLog, owner: 'g', hotModels: this.hotModels },
      ...{ cluster: this.#cluster, manager: this.#manager },
      directory: { all: async () => [...this.measured.keys()] },
      sizes: { of: async () => new Map([...this.measured].map((pair) => this.#misjudge(pair))) },
      loadReports: { publish: async () => {}, collect: async () => this.loads },
      settings: { automatic: true, splitMegabytes, splitRequestsPerSecond: 2_000 },
    });
  }

  #cluster = {
    members: [{ state: 'UP', claimRepair: async () => 0 }],
    partitionerOf: ({ partitioner }) => partitioner,
  };

  #manager = {
    change: async (modify) => {
      const next = modify(this.record) ?? this.record;
      let ended = (this.cancelsMoves && cancelChange(next)) || next;
      while (ended.change) ended = advanceChange(ended);
      if (next.change) this.moves += 1;
      this.#adopt(ended);
      return next;
    },
  };

  get record() {
    return this.#manager.current;
  }

  /** Runs a pass every minute. Returns the number of topology epochs that passed. */
  async run(minutes) {
    const { epoch } = this.record;
    for (let minute = 0; minute < minutes; minute += 1) {
      this.#nowMs += 60_000;
      await this.#balancer.pass();
    }
    return this.record.epoch - epoch;
  }

  /** Runs until nothing has changed for ten minutes. */
  async settle() {
    for (let round = 0; (await this.run(10)) > 0; round += 1)
      if (round === 12) throw new Error('the balancer does not come to rest');
  }

  get holdings() {
    return holdingsOf(this.#cluster.topology, this.measured);
  }

  /** The true size of the fullest member, as a multiple of its share. */
  get fullest() {
    const { stored, shares } = this.holdings;
    return Math.max(...[...stored].map(([id, bytes]) => bytes / (shares.get(id) || 1)));
  }

  rangesOf(id) {
    const keyspace = [...this.measured.keys()].find((one) => keyspaceId(one) === id);
    return rangesIn(this.record, keyspace);
  }

  #adopt(record) {
    this.#manager.current = record;
    this.#cluster.topology = topologyOf(record);
  }

  #misjudge([keyspace, measurement]) {
    const factor = this.error();
    const samples = measurement.samples.map((one) => ({ ...one, weight: one.weight * factor }));
    return [keyspace, { ...measurement, samples }];
  }
}
