import { startGateway, type Gateway } from '../../src/app/assembly/gateway.ts';
import { checkConfig } from '../../src/base/config/config.ts';
import { createTopology } from '../../src/replication/placement/membership.ts';
import { createPlacement } from '../../src/replication/placement/preference-list.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { addresses, send, type Edge } from '../support/edge.ts';
import { eventually } from '../support/store.ts';
import { startBlockableProxy, startRoundRobin, type RoundRobin } from './proxies.ts';
import { generousTimeouts } from '../support/timeouts.ts';

/** A fully replicated key, and the context needed to replace its value. */
export interface OldKey {
  readonly key: string;
  readonly context: string;
}

/**
 * Three Postgres replicas and two gateways behind a balancer. While `lag` is held, one replica misses the writer
 * gateway's writes, and the reader gateway queries that replica first.
 */
export interface LaggingReplica {
  readonly cluster: TestCluster;
  /** The gateway that cannot reach the lagging replica. */
  readonly writer: Edge;
  /** The gateway that reaches all three replicas. */
  readonly reader: Edge;
  readonly balancer: RoundRobin;
  /** `hold` resolves once the writer has marked the replica as down, so that no write to it has an unknown outcome. */
  readonly lag: { hold(): Promise<void>; release(): void };
  /** Creates keys with the value "old" on all replicas. A read at ONE sends them to the lagging replica. */
  oldKeys(count: number): Promise<readonly OldKey[]>;
  close(): Promise<void>;
}

const partitions = 256;

/**
 * Repeats a probe with new keys until it returns a stale value. On a busy machine, the gateway sometimes considers the
 * lagging replica slow and reads another one. Assertions inside the probe must hold on every run.
 */
export async function expectLag(probe: () => Promise<readonly unknown[]>): Promise<void> {
  const untilMs = systemClock.monotonicMs() + 30_000;
  for (;;) {
    const found = await probe();
    if (found.includes('old')) return;
    if (systemClock.monotonicMs() > untilMs)
      throw new Error(`no read saw that the replica lags, but ${JSON.stringify(found)}`);
  }
}

export async function startLaggingReplica(): Promise<LaggingReplica> {
  const cluster = await startTestCluster();
  const [lagging] = cluster.replicas;
  const url = new URL(lagging!.url);
  const proxy = await startBlockableProxy({ host: url.hostname, port: Number(url.port) });
  const through = new URL(lagging!.url);
  through.hostname = '127.0.0.1';
  through.port = String(proxy.port);
  const urls = cluster.replicas.map((replica) => replica.url);
  const gateways: Gateway[] = [];
  const start = async (replicaUrls: readonly string[]): Promise<Edge> => {
    const config = checkConfig(
      {
        replicas: cluster.replicas.map(({ id }, at) => ({ id, url: replicaUrls[at]! })),
        partitions,
        signingKeys: ['a signing key that both gateways have'],
        listen: { port: 0, host: '127.0.0.1' },
        timeouts: generousTimeouts,
        auth: { anonymousTenant: 'demo' },
        keyspaces: [{ tenant: 'demo', name: 'demo' }],
        // Hint delivery by the other gateway would end the lag before a slow browser reads.
        repair: { hints: { enabled: false } },
      },
      'test',
    );
    const gateway = await startGateway({ config, log: silentLog, mode: 'dev' });
    gateways.push(gateway);
    return { ...addresses(gateway.port), close: () => gateway.drain() };
  };
  const writer = await start([through.href, ...urls.slice(1)]);
  const reader = await start(urls);
  const balancer = await startRoundRobin(gateways.map(({ port }) => port));
  const keys = keysOf(cluster);
  return {
    cluster,
    writer,
    reader,
    balancer,
    lag: {
      async hold() {
        proxy.hold();
        await eventually(() => waitUntilDown(writer, lagging!.id));
      },
      release: () => proxy.release(),
    },
    async oldKeys(count) {
      const old = await Promise.all(
        Array.from({ length: count }, () => writeOld(reader, keys.next().value)),
      );
      await eventually(() =>
        waitUntilQueriedFirst(reader, { key: old[0]!.key, replica: lagging!.id }),
      );
      return old;
    },
    async close() {
      await balancer.close();
      await Promise.all(gateways.map((gateway) => gateway.drain()));
      await proxy.close();
      await cluster.stop();
    },
  };
}

/** Yields keys whose preference list starts with the lagging replica, so that a read at ONE goes there. */
function* keysOf({ replicas: [lagging, ...others] }: TestCluster): Generator<string, never> {
  const members = [lagging!, ...others].map(({ id }) => ({ id }));
  const topology = createTopology({ epoch: 1, members, partitions });
  const placement = createPlacement(topology, {
    partitioner: 'CONSISTENT_HASH',
    replicationFactor: 3,
  });
  for (let number = 0; ; number++) {
    const key = `key-${number}`;
    const [first] = placement.preferenceList(placement.partitionOf(key));
    if (first?.replica === lagging!.id) yield key;
  }
}

/**
 * Waits until the lagging replica is queried first. A gateway deprioritizes recently slow replicas, which would hide
 * the lag on a busy machine.
 */
async function waitUntilQueriedFirst(
  reader: Edge,
  { key, replica }: { key: string; replica: string },
): Promise<void> {
  const query =
    'query($k: String!) { get(keyspace: "demo", key: $k, consistency: ONE) { receipt { replicas { replica status } } } }';
  const { data, text } = await send(reader, query, { variables: { k: key } });
  const { get } = data as unknown as { get: { receipt: { replicas: readonly Outcome[] } } };
  const asked = get.receipt.replicas.filter(({ status }) => status !== 'NOT_ASKED');
  if (asked.length === 1 && asked[0]?.replica === replica) return;
  throw new Error(`the lagging replica is not asked first: ${text}`);
}

async function waitUntilDown(gateway: Edge, id: string): Promise<void> {
  const { data, text } = await send(gateway, '{ cluster { replicas { id state } } }');
  const { state } = data.cluster.replicas.find((replica) => replica.id === id);
  if (state !== 'DOWN') throw new Error(`the lagging replica is not down yet: ${text}`);
}

interface Outcome {
  readonly replica: string;
  readonly status: string;
}

async function writeOld(reader: Edge, key: string): Promise<OldKey> {
  const query =
    'mutation($k: String!) { put(keyspace: "demo", key: $k, value: "old", consistency: ALL) { entry { current { context } } } }';
  const { data, text } = await send(reader, query, { variables: { k: key } });
  const { put } = data as unknown as { put?: { entry: { current: { context: string } } } };
  if (put === undefined) throw new Error(`could not write ${key}: ${text}`);
  return { key, context: put.entry.current.context };
}
