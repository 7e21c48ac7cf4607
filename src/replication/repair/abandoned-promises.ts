import type { Clock } from '../../base/runtime/clock.ts';
import type { Metrics } from '../../base/runtime/metrics.ts';
import type { JoinOutcome } from './join-into.ts';

/** Runs a consensus round on a key, forcing an accept above the `promised` ballot. */
export type RunRound = (promised: number) => Promise<unknown>;

/** A repair that a replica rejected because of a Paxos promise. */
export interface BlockedRepair {
  /** The key's `refName`. */
  readonly name: string;
  readonly promised: number;
  /** Repeats the repair. Resolves to undefined if the replica did not respond. */
  readonly retry: () => Promise<JoinOutcome | undefined>;
  readonly settle: RunRound;
}

/** A live round finishes well within `maxRetries` of these intervals. */
const retryIntervalMs = 250;
const maxRetries = 3;
const maxWatchedKeys = 16;

/**
 * Unblocks repairs held up by a promise that no accept follows, because the proposer died after preparing or had
 * nothing to write.
 *
 * Such a row rejects repairs until a higher ballot is accepted (rule A), which never happens on a key that is no longer
 * written. If the promise outlasts several retries, this class runs a round itself.
 *
 * `maxWatchedKeys` caps this at about 20 rounds per second. A later read or anti-entropy finds skipped keys again.
 */
export class AbandonedPromises {
  readonly #clock: Clock;
  readonly #metrics: Metrics;
  readonly #watched = new Set<string>();

  constructor({ clock, metrics }: { clock: Clock; metrics: Metrics }) {
    this.#clock = clock;
    this.#metrics = metrics;
  }

  /** Retries the repair, and runs a round if the promise does not change. Returns true if the repair succeeded. */
  async watch({ name, promised, retry, settle }: BlockedRepair): Promise<boolean> {
    if (this.#watched.size >= maxWatchedKeys || this.#watched.has(name)) return false;
    this.#watched.add(name);
    try {
      for (let attempt = 0; attempt < maxRetries; attempt += 1) {
        await this.#clock.sleep(retryIntervalMs);
        const outcome = await retry();
        if (outcome?.status !== 'refused') return outcome?.status === 'joined';
        if (outcome.promised !== promised) return false;
      }
      await settle(promised);
      const outcome = await this.#retryAfterRound(retry);
      this.#metrics.repairs.inc({ kind: 'settled', result: outcome?.status ?? 'failed' });
      return outcome?.status === 'joined';
    } catch {
      // No majority is available. The next rejected repair tries again.
      this.#metrics.repairs.inc({ kind: 'settled', result: 'failed' });
      return false;
    } finally {
      this.#watched.delete(name);
    }
  }

  /** A round completes at a majority, so its accept may still be in flight to this replica. */
  async #retryAfterRound(retry: BlockedRepair['retry']): Promise<JoinOutcome | undefined> {
    const outcome = await retry();
    if (outcome?.status !== 'refused') return outcome;
    await this.#clock.sleep(retryIntervalMs);
    return retry();
  }
}
