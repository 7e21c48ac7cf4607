import { assembleStore } from '../../src/app/assembly/store.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { seededRandom } from '../../src/base/runtime/random.ts';
import { me, mintMs, requestMs } from '../support/bench.ts';
import { capturedLog } from '../support/captured-log.ts';
import { FaultyReplica } from '../support/faulty-replica.ts';
import { ManualClock } from '../support/manual-clock.ts';

export const keys = Array.from({ length: 8 }, (_, nth) => `key-${nth}`);

export const regionsOf = (copies) =>
  Object.entries(copies).map(([region, count]) => ({ region, copies: count }));

/** Replicas in regions without any distance, and gateways that carry out topology changes. Hints are off. */
class RegionWorld {
  clock = new ManualClock();
  gateways = [];

  constructor(sizes, { initialMembers, regionOf }) {
    const { clock } = this;
    this.initialMembers = initialMembers;
    this.replicas = Object.entries(sizes).flatMap(([region, size]) =>
      Array.from(
        { length: size },
        (_, nth) => new FaultyReplica({ id: `${region}-${nth + 1}`, region, clock }),
      ),
    );
    this.gateway = this.addGateway('eu', regionOf);
    this.store = this.gateway.store;
    this.admin = this.gateway.topology.administration;
    if (sizes.us && !regionOf) this.addGateway('us');
  }

  /** `regionOf` gives the regions in the gateway's configuration. */
  addGateway(region, regionOf = (replica) => replica.region) {
    const { clock, initialMembers } = this;
    const { log, lines } = capturedLog();
    const configured = (replica) =>
      new Proxy(replica, {
        get(target, name) {
          const member = name === 'region' ? regionOf(target) : target[name];
          return typeof member === 'function' ? member.bind(target) : member;
        },
      });
    const assembled = assembleStore({
      ...{ clock, log, region, metrics: createMetrics(), partitions: 4 },
      random: seededRandom(this.gateways.length + 1),
      replicas: this.replicas.map(configured),
      signingKeys: ['the key of this bench'],
      timeouts: { requestMs, mintMs },
      hints: { enabled: false },
      topology: { share: 1, gateway: `${region} ${this.gateways.length}`, initialMembers },
    });
    this.gateways.push({ ...assembled, lines });
    return this.gateways.at(-1);
  }

  run = (work) => this.clock.settled(work);
  replica = (id) => this.replicas.find((replica) => replica.id === id);
  keyspace = () => this.run(this.store.keyspace(me, 'carts'));
  setCopies = (request) => this.run(this.admin.setCopies(me.tenant, 'carts', request));
  plan = (request) =>
    this.run(this.admin.plan({ add: [], remove: [], replace: [], acceptLoss: false, ...request }));

  async create(name, settings) {
    const keyspace = await this.run(this.store.createKeyspace(me, name, settings));
    for (const { store } of this.gateways) await this.run(store.keyspace(me, name));
    return keyspace;
  }

  async commit({ id }) {
    await this.run(this.admin.commit(id));
    await this.finish();
  }

  async until(holds) {
    const { manager, mover } = this.gateway.topology;
    for (let step = 0; !holds(manager.current); step += 1) {
      if (step === 240) throw new Error(`Timed out; the mover waits for: ${mover.waitsFor}`);
      await this.clock.advance(250);
    }
  }

  /** Waits for the change in progress, and for the gateways to notice its end. */
  async finish() {
    await this.until(({ change }) => !change);
    await this.clock.advance(1_000);
    for (const { directory } of this.gateways) await this.run(directory.reload(me.tenant, 'carts'));
  }

  /** Runs `work` while these replicas are down. */
  async without(ids, work) {
    for (const id of ids) this.replica(id).all('down');
    await work();
    await this.clock.advance(500);
    for (const id of ids) this.replica(id).all(undefined);
    await this.clock.advance(2_000);
  }

  #forEachKey(region, request) {
    const { store } = this.gateways.find(({ cluster }) => cluster.region === region);
    return this.run(Promise.all(keys.map((key) => request(store, { keyspace: 'carts', key }))));
  }

  putAll = (region, level) =>
    this.#forEachKey(region, (store, at) => store.put(me, { ...at, value: '1' }, { level }));

  /** Returns the distinct values of the keys; '' stands for a missing key. */
  async valuesAt(region, level) {
    const results = await this.#forEachKey(region, (store, at) => store.get(me, at, { level }));
    return [...new Set(results.map(({ entry }) => entry.live.map(({ value }) => value).join()))];
  }

  /** Returns the distinct sets of replicas that store a key. */
  holders(name) {
    const holds =
      (key) =>
      ({ inner }) =>
        (inner.snapshot().get(`acme\0${name}\0${key}`)?.digest ?? 0n) !== 0n;
    const sets = keys.map((key) =>
      this.replicas
        .filter(holds(key))
        .map(({ id }) => id)
        .join(' '),
    );
    return [...new Set(sets)];
  }
}

export async function openWorld(sizes, options = {}) {
  const world = new RegionWorld(sizes, options);
  for (const { topology } of world.gateways) await world.run(topology.manager.initialize());
  return world;
}
