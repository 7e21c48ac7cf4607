import type { AssembledStore } from '../src/app/assembly/store.ts';
import { StoreError } from '../src/base/errors.ts';
import { startTestCluster } from '../test/support/cluster.ts';
import { waitUntilHealthy, openStore } from '../test/support/store.ts';
import { defaultTimeouts } from '../test/support/timeouts.ts';

/**
 * Compares increments of one CRDT counter with puts of one key, using 64 clients, two gateways and `fsync` on. CPU time
 * covers the gateways only.
 *
 * Usage: node bench/counters.ts [rounds] [seconds]
 */
const [rounds = 3, seconds = 5] = process.argv.slice(2).map(Number);
const clients = 64;
const me = { tenant: 'bench' };

interface Writer {
  readonly keyspace: string;
  readonly write: (gateway: AssembledStore, context: string) => Promise<string>;
}

const put: Writer = {
  keyspace: 'whole',
  async write({ store }, context) {
    const args = { keyspace: 'whole', key: 'one', value: '{"likes":1}', context };
    return store.contextOf((await store.put(me, args, {})).entry, me);
  },
};
const increment: Writer = {
  keyspace: 'merging',
  async write({ store }) {
    const changes = [{ kind: 'increment', path: '/likes', value: '1' }] as const;
    await store.update(me, { keyspace: 'merging', key: 'one', changes }, {});
    return '';
  },
};

const cluster = await startTestCluster({ settings: { fsync: 'on', synchronous_commit: 'on' } });
const first = openStore(cluster.replicas, defaultTimeouts);
await waitUntilHealthy(first);
const gateways = [first, openStore(cluster.replicas, defaultTimeouts)] as const;
try {
  await waitUntilHealthy(...gateways);
  await gateways[0].store.createKeyspace(me, put.keyspace, { maxSiblings: 1_000 });
  await gateways[0].store.createKeyspace(me, increment.keyspace, { conflicts: 'MERGE' });
  const ratios: number[] = [];
  for (let round = 1; round <= rounds; round += 1)
    ratios.push((1 / (await rateOf(put))) * (await rateOf(increment)));
  const median = ratios.toSorted((a, b) => a - b)[Math.floor(ratios.length / 2)] ?? 0;
  console.log(`increments per put, median of ${rounds}: ${median.toFixed(2)}`);
} finally {
  await Promise.all(gateways.map((gateway) => gateway.close()));
  await cluster.stop();
}

/** Returns acknowledged writes per second. */
async function rateOf({ keyspace, write }: Writer): Promise<number> {
  let [done, failed, slowestMs] = [0, 0, 0];
  const cpu = process.cpuUsage();
  const untilMs = performance.now() + seconds * 1_000;
  const client = async (gateway: AssembledStore): Promise<void> => {
    const { entry } = await gateway.store.get(me, { keyspace, key: 'one' }, {});
    for (let context = gateway.store.contextOf(entry, me); performance.now() < untilMs;) {
      const startedMs = performance.now();
      try {
        context = await write(gateway, context);
        done += 1;
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
        failed += 1;
      }
      slowestMs = Math.max(slowestMs, performance.now() - startedMs);
    }
  };
  await Promise.all(
    Array.from({ length: clients }, (_, index) => client(gateways[index % 2 ? 1 : 0])),
  );
  const { user, system } = process.cpuUsage(cpu);
  const each = Math.round((user + system) / Math.max(1, done));
  const rate = done / seconds;
  console.log(
    `${keyspace}: ${rate.toFixed(0)}/s, ${failed} failed, slowest ${slowestMs.toFixed(0)} ms, ${each} µs of CPU each`,
  );
  return rate;
}
