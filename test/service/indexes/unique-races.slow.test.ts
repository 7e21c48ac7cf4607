import { expect, test } from '@jest/globals';
import { ReplicaError } from '../../../src/replication/replica/replica.ts';
import { seededRandom } from '../../../src/base/runtime/random.ts';
import { me } from '../../support/bench.ts';
import {
  byEmail,
  consensusCluster,
  freezeDirectory,
  outcomeOf,
  putOf,
  untilBuilt,
  withoutFence,
} from './unique-support.ts';

const keys = [...'abcdefgh'];
const emailsOf = (key) => [`${key}1`, `${key}2`];
const timeoutMs = 60_000;

/** Delays every replica call of a gateway, and loses some writes or their responses. */
function disturb(cluster, gateway, random) {
  gateway.intercept = async ({ method, replica, args }) => {
    await cluster.clock.sleep(random.next() * 4);
    if (method !== 'swap' || random.next() > 0.03) return;
    if (random.next() < 0.5) await replica.swap(...args).catch(() => undefined);
    throw new ReplicaError('REFUSED', 'injected fault', true);
  };
}

/** Until the index is ready, each key keeps to its own values, so that the build must succeed. */
function randomWrite({ store }, { random, phase }) {
  const pick = (items) => items[Math.floor(random.next() * items.length)];
  const putAt = (key) => putOf(key, pick((phase.isReady ? keys : [key]).flatMap(emailsOf)));
  const key = pick(keys);
  const other = pick(keys.filter((one) => one !== key));
  return pick([
    () => store.put(me, putAt(key), {}),
    () => store.put(me, putAt(key), {}),
    () => store.put(me, { ...putAt(key), ttlSeconds: 1 }, {}),
    () => store.delete(me, { keyspace: 'tasks', key }, {}),
    () => store.transact(me, { checks: [], writes: [putAt(key), putAt(other)] }, {}),
  ])();
}

/** The checker: returns the values that two live keys share in one snapshot. */
async function findDuplicates({ store }) {
  const refs = keys.map((key) => ({ keyspace: 'tasks', key }));
  const { entries } = await store.snapshot(me, { keys: refs }, {});
  const values = entries.flatMap(({ live }) => live.slice(0, 1).map(({ value }) => value));
  return values.filter((value, at) => values.indexOf(value) < at);
}

/** Three gateways write while the index is built and afterward. One of them never reads the directory again. */
async function race(seed, { settings, isFenced = true } = {}) {
  const cluster = await consensusCluster({ settings, indexes: { pageRows: 3 } });
  const random = seededRandom(seed);
  const stale = cluster.addGateway();
  await freezeDirectory(cluster, stale);
  if (!isFenced) withoutFence(stale);
  for (const key of keys) await cluster.put(key, { email: emailsOf(key)[0] });
  for (const gateway of cluster.gateways) disturb(cluster, gateway, random);
  const phase = { isReady: false };
  const [outcomes, duplicates] = [new Set(), []];
  const write = async (gateway) => {
    for (let left = 12; left > 0; left -= phase.isReady ? 1 : 0) {
      outcomes.add(await outcomeOf(randomWrite(gateway, { random, phase })));
      const check = async () => duplicates.push(...(await findDuplicates(gateway)));
      if (phase.isReady) await outcomeOf(check());
      await cluster.clock.sleep(random.next() * 100);
    }
  };
  const writing = Promise.all(cluster.gateways.map(write));
  await cluster.create(byEmail);
  const { failure } = await untilBuilt(cluster);
  phase.isReady = true;
  await cluster.run(writing);
  for (const gateway of cluster.gateways) gateway.intercept = undefined;
  duplicates.push(...(await cluster.run(findDuplicates(cluster.here))));
  return { failure, duplicates, outcomes: [...outcomes] };
}

test.each([
  [1, {}],
  [2, { conflicts: 'MERGE' }],
  [3, { replication: 'LEADER' }],
])(
  'no two live keys share a value (seed %d, %j)',
  async (seed, settings) => {
    expect(await race(seed, { settings })).toEqual({
      failure: undefined,
      duplicates: [],
      outcomes: expect.arrayContaining(['OK', 'UNIQUE_VIOLATION']),
    });
  },
  timeoutMs,
);

test(
  'control: the checker finds duplicates if the stale gateway is not fenced',
  async () => {
    expect((await race(1, { isFenced: false })).duplicates).not.toEqual([]);
  },
  timeoutMs,
);
