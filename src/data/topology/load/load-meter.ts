import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { keyspaceId } from '../range-edits.ts';

/** A keyspace's request rate in the last interval, with a sample of the requested keys. */
export interface KeyspaceLoad {
  readonly perSecond: number;
  readonly keys: string[];
}

const maxSampledKeys = 256;

interface Count {
  requests: number;
  /** Every `stride`-th key is sampled. It doubles when the sample is full, so the sample spans the interval. */
  stride: number;
  keys: string[];
}

/**
 * Counts this gateway's requests to RANGE keyspaces. It runs on every such request, so it only increments a counter and
 * occasionally stores a key.
 */
export class LoadMeter {
  #counts = new Map<string, Count>();

  readonly record = (keyspace: Keyspace, key: string): void => {
    const id = keyspaceId(keyspace);
    const count = this.#counts.get(id) ?? { requests: 0, stride: 1, keys: [] };
    if (count.requests === 0) this.#counts.set(id, count);
    if (count.requests % count.stride === 0) count.keys.push(key);
    count.requests += 1;
    if (count.keys.length < maxSampledKeys) return;
    count.keys = count.keys.filter((_, index) => index % 2 === 0);
    count.stride *= 2;
  };

  /** Returns the load by keyspace id and resets the counters. */
  take(seconds: number): ReadonlyMap<string, KeyspaceLoad> {
    const counts = this.#counts;
    this.#counts = new Map();
    return new Map(
      [...counts].map(([id, { requests, keys }]) => [id, { perSecond: requests / seconds, keys }]),
    );
  }
}
