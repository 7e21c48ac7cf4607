import { StoreError } from '../../../src/base/errors.ts';
import { defaultSetting } from '../../simulation/scenario.ts';
import { AntiEntropy } from '../../simulation/world/anti-entropy.ts';
import { Moves } from '../../simulation/world/moves.ts';
import { Nemesis } from '../../simulation/world/nemesis.ts';
import { caller } from '../simulated.ts';
import { ofAda, put, remove, withIndex } from './support.ts';
import { newestTimeUs } from '../../../src/data/feed/dedup/newest.ts';

const keyspaces = [
  {},
  { conflicts: 'MERGE' },
  { conflicts: 'LAST_WRITE_WINS' },
  { replication: 'LEADER' },
];
const tightLimits = { maxKeys: 4, maxCatchUpRows: 12, queueEvents: 6, maxStaleMs: 4_000 };
const faults = { crash: 3, freeze: 1, isolate: 1, oneWay: 2, everyMs: 900, lastMs: 2_000 };
const index = { name: 'byOwner', fields: ['/owner', '/due/*'] };
const foreignKey = 'key0';
const [keyCount, activeMs] = [16, 6_000];

/**
 * Runs writers, faults and clients that disconnect and resume. Once all is quiet, returns how each client's list
 * differs from `find`. The seed also picks the kind of keyspace, the limits and whether replicas join and leave.
 */
export async function runModel(seed, defects = {}) {
  const keyspace = keyspaces[seed % 4];
  const isMoving = seed % 5 === 0;
  const limits = { ...tightLimits, ...(seed % 9 === 6 ? {} : { maxScannedKeys: 3 }) };
  const settings = { bookmarkMs: 2_000, pollMs: 500, ...(seed % 3 === 0 ? limits : {}) };
  const moving = isMoving ? { replicas: 4, initialMembers: 3 } : {};
  const weather = { ...defaultSetting.weather, loss: 0.01, tail: 0.1 };
  const options = { seed, defects, keyspace, settings, index, weather, ...moving };
  let differences;
  await withIndex(async ({ world }) => {
    const writer = new Writer(world, keyspace);
    for (let n = 0; n < keyCount; n++) await writer.write(`key${n}`);
    const repair = new AntiEntropy(world);
    const [nemesis, moves] = [new Nemesis(world, faults, repair), new Moves(world)];
    const clients = ['ONE', 'QUORUM', 'ALL'].flatMap((level) =>
      [true, false].map((snapshot) => new Client(world, { level, snapshot })),
    );
    world.startFaults();
    repair.start(400, 1);
    const running = [nemesis, writer, ...clients].map((actor) => actor.run());
    if (isMoving) running.push(moves.run(1_000));
    await Promise.race([world.sleep(activeMs), Promise.all(running)]);
    for (const actor of [nemesis, moves, writer, repair, ...clients]) actor.stop();
    await world.sleep(faults.lastMs);
    world.stopFaults();
    await moves.settle();
    await repair.settle();
    await Promise.race([world.sleep(12_000), Promise.all(running)]);
    const expected = await findAll(world.gateways[0], 'ALL');
    differences = clients.flatMap((client) => [
      ...client.differencesFrom(expected),
      ...client.faults,
    ]);
  }, options);
  return differences;
}

const ignoreStoreError = (error) => {
  if (!(error instanceof StoreError)) throw error;
};

class Writer {
  #isStopped = false;

  constructor(world, keyspace) {
    this.world = world;
    this.random = world.randomFor('writer');
    this.levels = keyspace.replication ? ['LINEARIZABLE'] : ['ONE', 'QUORUM'];
  }

  async run() {
    while (!this.#isStopped) {
      void this.write(`key${Math.floor(this.random.next() * keyCount)}`);
      await this.world.sleep(this.random.next() * 400);
    }
  }

  stop() {
    this.#isStopped = true;
  }

  write(key) {
    const pick = (items) => items[Math.floor(this.random.next() * items.length)];
    const [gateway, level] = [pick(this.world.gateways), pick(this.levels)];
    if (this.random.next() < 0.15) return remove(gateway, key, level).catch(ignoreStoreError);
    const owner = pick(key === foreignKey ? ['bob', 'cy'] : ['ada', 'ada', 'bob']);
    const value = { owner, due: pick([[1], [2, 7], [8], [9, 3]]) };
    const overwrite = pick([true, true, false]);
    const ttlSeconds = pick([undefined, undefined, undefined, 2, 5]);
    const unique = { ...value, n: this.world.newValue() };
    return put(gateway, key, unique, { level, overwrite, ttlSeconds }).catch(ignoreStoreError);
  }
}

const valuesOf = ({ live }) => String(live.map(({ value }) => value).sort());

async function findAll({ store }, level) {
  const list = new Map();
  for (let after, more = true; more;) {
    const page = await store.find(caller, { ...ofAda, to: '5', first: 3, after }, { level });
    for (const { entry } of page.edges) list.set(entry.key, valuesOf(entry));
    [after, more] = [page.endCursor ?? page.edges.at(-1)?.cursor, page.hasNextPage];
  }
  return list;
}

/** Keeps a list as the guide says to. It applies no event while it reads, so events win over the pages. */
class Client {
  list = new Map();
  faults = [];
  /** The last state that was delivered for each key since the last gap. */
  #delivered = new Map();
  #cursor;
  #isStopped = false;

  constructor(world, { level, snapshot }) {
    Object.assign(this, { world, level, snapshot });
    this.name = `${level} ${snapshot ? 'with' : 'without'} a snapshot`;
    this.random = world.randomFor(this.name);
  }

  async run() {
    for (;;) {
      await this.world.sleep(this.random.next() * 1_500);
      await this.#connect().catch(ignoreStoreError);
    }
  }

  /** The client stays connected from now on. */
  stop() {
    this.#isStopped = true;
  }

  differencesFrom(expected) {
    return [...new Set([...expected.keys(), ...this.list.keys()])]
      .filter((key) => this.list.get(key) !== expected.get(key))
      .map((key) => `${this.name}: ${key} is ${this.list.get(key)}, not ${expected.get(key)}`);
  }

  async #connect() {
    const gateway = this.world.gateways[Math.floor(this.random.next() * 2)];
    const after = this.#cursor;
    const snapshot = this.snapshot && !after;
    const args = { ...ofAda, toValue: '5', consistency: this.level, snapshot, after };
    const events = await gateway.feed.subscribe(caller, args);
    let bookmarksToLoad = after ? 0 : 1 + Number(snapshot);
    if (!after) for (const map of [this.list, this.#delivered]) map.clear();
    for await (const event of events) {
      const { __typename: type, entry } = event;
      this.#check(event);
      if (type === 'EntryChanged') this.list.set(entry.key, valuesOf(entry));
      if (type === 'EntryLeft') this.list.delete(event.key);
      const isLoaded = type === 'FeedBookmark' && --bookmarksToLoad === 0;
      if (type === 'FeedGap' || (isLoaded && !snapshot)) await this.#read(gateway);
      if (bookmarksToLoad <= 0) this.#cursor = event.cursor;
      if (!this.#isStopped && this.random.next() < 0.12) return;
    }
  }

  #check({ __typename: type, entry, key = entry?.key }) {
    if (type === 'FeedGap') this.#delivered.clear();
    if (key === foreignKey)
      this.faults.push(`${this.name}: an event names a key that never matched`);
    if (!entry) return;
    const [before, now] = [this.#delivered.get(key) ?? 0, newestTimeUs(entry.cell)];
    if (now < before) this.faults.push(`${this.name}: ${key} went back to an older state`);
    this.#delivered.set(key, now);
  }

  async #read(gateway) {
    const level = this.level === 'ALL' ? 'ALL' : 'QUORUM';
    for (;;) {
      const list = await findAll(gateway, level).catch(ignoreStoreError);
      if (list) return void (this.list = list);
      await this.world.sleep(300);
    }
  }
}
