import type { RepairSettings } from '../../src/app/assembly/repair.ts';
import {
  assembleStore,
  type AssembledStore,
  type StoreOptions,
} from '../../src/app/assembly/store.ts';
import type { LocalReplica } from '../../src/app/local-cluster/cluster.ts';
import type { HintSettings } from '../../src/replication/repair/hints/hint-settings.ts';
import { emptyCell } from '../../src/replication/causality/cell.ts';
import { migrate } from '../../src/replication/replica/postgres/migrate.ts';
import { PostgresReplica } from '../../src/replication/replica/postgres/postgres-replica.ts';
import { systemClock, type Clock } from '../../src/base/runtime/clock.ts';
import { silentLog, type Log } from '../../src/base/runtime/log.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { systemRandom } from '../../src/base/runtime/random.ts';
import { waitTimeoutMs, generousTimeouts } from './timeouts.ts';

/** Opens a gateway's store, without HTTP, over running databases. Several stores may share them. */
export function openStore(
  replicas: readonly LocalReplica[],
  given: {
    signingKeys?: readonly string[];
    requestMs?: number;
    /** Time to wait for a replica before storing a hint for it. */
    mintMs?: number;
    connectMs?: number;
    repair?: Partial<RepairSettings>;
    hints?: Partial<HintSettings>;
    identity?: StoreOptions['identity'];
    log?: Log;
    /** How far the gateway's wall clock is ahead of this machine's. */
    aheadMs?: number;
    /** False stops the gateway from correcting its clock by the replicas' clocks. Default: true. */
    readsClocks?: boolean;
  } = {},
): AssembledStore {
  const options = { ...generousTimeouts, ...given };
  const { aheadMs = 0 } = options;
  const opened = replicas.map((replica) => openReplica(replica, options));
  if (options.readsClocks === false)
    for (const { identityStore } of opened) identityStore.readClock = undefined;
  return assembleStore({
    clock: { ...systemClock, nowMs: () => systemClock.nowMs() + aheadMs },
    random: systemRandom,
    log: options.log ?? silentLog,
    metrics: createMetrics(),
    replicas: opened,
    partitions: 64,
    signingKeys: options.signingKeys ?? ['the key that all gateways of this test share'],
    timeouts: { requestMs: options.requestMs, mintMs: options.mintMs },
    ...(options.identity ? { identity: options.identity } : {}),
    ...(options.repair ? { repair: options.repair } : {}),
    ...(options.hints ? { hints: options.hints } : {}),
  });
}

export function openReplica(
  { id, zone, url }: LocalReplica,
  {
    connectMs = generousTimeouts.connectMs,
    writeConnections = 2,
    log = silentLog,
    clock = systemClock,
  }: { connectMs?: number; writeConnections?: number; log?: Log; clock?: Clock } = {},
): PostgresReplica {
  return new PostgresReplica({
    id,
    zone,
    url,
    clock,
    log,
    metrics: createMetrics(),
    connectMs,
    readConnections: 2,
    writeConnections,
    migrate: async () => {
      await migrate(url, { replica: id, log: silentLog, timeoutMs: 30_000 });
    },
  });
}

/** Resolves after `ms`. See `Clock.sleep` for the second parameter. */
export function pause(ms: number, over?: Promise<unknown>): Promise<void> {
  return systemClock.sleep(ms, over);
}

/**
 * Waits until every gateway sees every replica as UP, for both reads and writes.
 *
 * On new databases, wait for the first gateway before opening another. If two bootstrap concurrently, a replica that
 * one of them omitted is treated as empty for 30 s.
 *
 * A ping does not test the write connections, which may still fail after a restart, so this also sends a swap that
 * cannot match.
 */
export async function waitUntilHealthy(...gateways: readonly AssembledStore[]): Promise<void> {
  const ref = { tenant: 'nobody', storageName: 'nothing', key: 'nowhere' };
  const isWell = async (replica: AssembledStore['cluster']['replicas'][number]): Promise<void> => {
    const options = { deadlineMs: systemClock.monotonicMs() + 5_000 };
    await replica.ping(options);
    await replica.swap(ref, { expected: 1n, next: emptyCell }, options);
    if (replica.state !== 'UP') throw new Error(`${replica.id} is ${replica.state}`);
  };
  const replicas = gateways.flatMap(({ cluster }) => cluster.replicas);
  await Promise.all(replicas.map((replica) => eventually(() => isWell(replica))));
}

/** Retries until the callback succeeds. Only an attempt that started after the time limit can fail the wait. */
export async function eventually<T>(ask: () => Promise<T>, maxMs = waitTimeoutMs): Promise<T> {
  const untilMs = systemClock.monotonicMs() + maxMs;
  for (;;) {
    const isLast = systemClock.monotonicMs() > untilMs;
    try {
      return await ask();
    } catch (error) {
      if (isLast) throw error;
      await pause(50);
    }
  }
}
