import { assembleStore, type AssembledStore } from '../../src/app/assembly/store.ts';
import { MemoryReplica } from './memory-replica/memory-replica.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { systemRandom } from '../../src/base/runtime/random.ts';

/** Opens a real store over three in-memory replicas and the system clock. */
export function openOverMemory({
  requestMs,
  ...more
}: {
  requestMs: number;
  pageBytes?: number;
}): AssembledStore {
  return assembleStore({
    clock: systemClock,
    random: systemRandom,
    log: silentLog,
    metrics: createMetrics(),
    replicas: ['r1', 'r2', 'r3'].map(
      (id) => new MemoryReplica({ id, incarnation: `of-${id}`, clock: systemClock }),
    ),
    partitions: 16,
    signingKeys: ['the key that signs now, long enough'],
    timeouts: { requestMs, mintMs: 500 },
    ...more,
  });
}
