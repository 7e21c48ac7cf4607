import { hasCode } from '../errors.ts';
import { extensionOf } from '../links/extension.ts';
import { joinQuery } from '../links/join-operation.ts';
import { clockMarginMs, type FirstAttempt } from '../outbox/resending.ts';
import { Stopwatch } from '../stopwatch.ts';
import { errorOf, firstOf, type Transport } from './transport.ts';

interface Reading {
  /** Undefined if the gateway is too old to report it. It is early by the delay of the response. */
  readonly clusterMs: number | undefined;
  readonly tombstoneGraceMs: number;
  readonly deviceMs: number;
  readonly age: Stopwatch;
}

/** Follows the time by which gateways stamp writes, because the device's clock may be wrong by hours, or be set back. */
export class ClusterClock {
  readonly #transport: Transport;
  #latest: Reading | undefined;
  #reading: Promise<Reading> | undefined;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** The cluster time, if it is known. It is never late, but is early if the device has slept since `synchronize`. */
  get nowMs(): number | undefined {
    const latest = this.#latest;
    return latest?.clusterMs && Math.floor(latest.clusterMs + latest.age.monotonicElapsedMs);
  }

  /** Asks a gateway for the time, unless the last response still holds. */
  async synchronize(): Promise<void> {
    if (!this.#latest || this.#latest.age.hasDrifted) await this.#read();
  }

  /** Converts a time of the device's clock. */
  async dateAttempt(localMs: number): Promise<Omit<FirstAttempt, 'isByDevice'>> {
    const { clusterMs, deviceMs, tombstoneGraceMs } = await this.#read();
    const ageMs = deviceMs - localMs;
    return {
      atMs: clusterMs === undefined ? 0 : clusterMs - ageMs,
      hasTombstones: ageMs + clockMarginMs < tombstoneGraceMs,
    };
  }

  /** Concurrent calls share one request. */
  #read(): Promise<Reading> {
    return (this.#reading ??= this.#ask().finally(() => (this.#reading = undefined)));
  }

  async #ask(): Promise<Reading> {
    const context = { quorateExtension: { time: true } };
    const result = await firstOf(this.#transport.observe(joinQuery, {}, context));
    const error = errorOf(result);
    if (error && !hasCode(error, 'FORBIDDEN')) throw error;
    const { time, tombstoneGraceMs = 0 } = extensionOf(result) ?? {};
    return (this.#latest = {
      clusterMs: typeof time === 'number' ? time : undefined,
      tombstoneGraceMs: Number(tombstoneGraceMs),
      deviceMs: Date.now(),
      age: new Stopwatch(),
    });
  }
}
