import { Limiter } from '../../../base/runtime/limiter.ts';
import { keysAtOnce } from '../../../base/runtime/heap.ts';

/** Each differing partition costs several round trips, which add up if a replica is in another region. */
export const maxConcurrentPartitions = 16;
export const maxConcurrentKeys = keysAtOnce(128);

/** Limits the work in flight. Passes that run concurrently can share one instance. */
export class RepairLimits {
  readonly partitions: Limiter;
  readonly keys = new Limiter({
    maxRunning: maxConcurrentKeys,
    maxQueued: maxConcurrentPartitions * maxConcurrentKeys,
  });

  constructor(passes = 1) {
    this.partitions = new Limiter({
      maxRunning: maxConcurrentPartitions,
      maxQueued: passes * maxConcurrentPartitions,
    });
  }
}
