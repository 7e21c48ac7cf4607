import { retentionUs, withoutRecordsUpTo } from '../../causality/record-retention.ts';
import type { Token } from '../../placement/token.ts';
import { charsOf } from '../../replica/guard/traffic.ts';
import type { CellRef, Replica } from '../../replica/replica.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import { keysAtOnce } from '../../../base/runtime/heap.ts';
import type { Log } from '../../../base/runtime/log.ts';
import type { Metrics } from '../../../base/runtime/metrics.ts';
import { refIn, type RepairKeyspace } from './repair-keyspace.ts';

export interface TrimmerDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  /** Returns true if a hint for the key exists or cannot be ruled out. */
  readonly hasHint: (ref: CellRef) => Promise<boolean>;
  readonly hasOlderGateway: () => Promise<boolean>;
  /** Returns true if every member votes, and the keyspace is not moving. */
  readonly isStable: (keyspace: RepairKeyspace) => boolean;
}

/** The tokens of the cells that have expired records, by the replica that reported them. */
export type TrimmableTokens = ReadonlyMap<Replica, readonly Token[]>;

interface TrimRequest {
  /** Every member must have been searched for misplaced rows with these tokens. */
  readonly tokens: TrimmableTokens;
  /** A result of `expiredUpToUs` from before that search. */
  readonly upToUs: number;
  /** Called after each page. Returns false to leave the rest to a later pass. */
  readonly proceed: (workedMs: number) => Promise<boolean>;
}

const callTimeoutMs = 10_000;
const pageKeys = { first: 8, max: keysAtOnce(128) };
/** Pages of large values are shorter, because their reads count against the tenant's in-flight limit. */
const pageChars = 1_048_576;

/**
 * Removes expired idempotency records from keys that are not being written (docs/internals/unknown-outcomes.md).
 *
 * Invariant: when a record is trimmed, all primaries hold the same versions and no other replica holds the key, so its
 * write has no undiscovered attempt. If only some primaries trim it, repair restores it and a later pass tries again.
 */
export class RecordTrimmer {
  readonly #deps: TrimmerDeps;

  constructor(deps: TrimmerDeps) {
    this.#deps = deps;
  }

  /** Returns the time, in µs since 1970, of the latest record that no retry needs now. */
  expiredUpToUs(): number {
    return Math.floor(this.#deps.clock.nowMs() * 1_000) - retentionUs;
  }

  mayTrim(keyspace: RepairKeyspace): boolean {
    return this.#deps.isStable(keyspace);
  }

  /** Never rejects. */
  async trim(keyspace: RepairKeyspace, { tokens, upToUs, proceed }: TrimRequest): Promise<void> {
    const { clock, log, metrics } = this.#deps;
    const skip = (error: unknown): undefined => {
      log.debug({ err: error, keyspace: keyspace.name }, 'could not trim idempotency records');
    };
    // An older gateway could acknowledge a late retry of a consensus write, and store it as replacing itself.
    const hasWork = tokens.values().some(({ length }) => length > 0);
    if (!hasWork || (await this.#deps.hasOlderGateway())) return;
    for (const [replica, reported] of tokens) {
      const sorted = [...new Set(reported)].sort((a, b) => a - b);
      let untrimmed = 0;
      for (let length = pageKeys.first; sorted.length > 0 && this.mayTrim(keyspace);) {
        const startMs = clock.monotonicMs();
        const page = sorted.splice(0, length);
        const keys = (await this.#keysAt(keyspace, replica, page).catch(skip)) ?? [];
        const results = await Promise.all(
          keys.map((key) => this.#trimKey(keyspace, key, upToUs).catch(skip)),
        );
        const sizes = results.filter((chars) => chars !== undefined);
        metrics.antiEntropyKeys.inc({ kind: 'trimmed' }, sizes.length);
        if (!(await proceed(clock.monotonicMs() - startMs))) return;
        // An obstacle that affects this many keys in a row, such as an index build, probably affects the others too.
        untrimmed = sizes.length === 0 ? untrimmed + page.length : 0;
        if (untrimmed >= pageKeys.first) break;
        if (sizes.length === 0) continue;
        length = Math.min(4 * length, pageKeys.max, Math.ceil(pageChars / Math.max(...sizes)));
      }
    }
  }

  async #keysAt(
    { tenant, storageName }: RepairKeyspace,
    replica: Replica,
    page: readonly Token[],
  ): Promise<readonly string[]> {
    const tokens = page.map((from) => ({ from, to: from + 1 }));
    // Keys can share a token.
    const request = { tenant, storageName, tokens, limit: 2 * page.length };
    const { keys } = await replica.keyDigests(request, deadlineIn(this.#deps.clock, callTimeoutMs));
    return keys.map(({ key }) => key);
  }

  /** Returns the size of the key's values, or undefined unless it had expired records and has lost them all. */
  async #trimKey(
    keyspace: RepairKeyspace,
    key: string,
    upToUs: number,
  ): Promise<number | undefined> {
    const ref = refIn(keyspace, key);
    // Hints come first, so that the reads see one that is delivered in between.
    if (await this.#deps.hasHint(ref)) return undefined;
    const options = deadlineIn(this.#deps.clock, callTimeoutMs);
    const primaries = keyspace.primariesOf(keyspace.partitionOf(key));
    const copies = await Promise.all(
      primaries.map(async (replica) => ({ replica, ...(await replica.read(ref, options)) })),
    );
    const [first] = copies;
    if (!first || copies.some(({ digest }) => digest !== first.digest)) return undefined;
    // After a blind LWW upsert, the digest omits the records, so each primary may have its own.
    const trims = copies.flatMap(({ replica, cell, digest: expected }) => {
      const next = withoutRecordsUpTo(cell, upToUs);
      return next === cell ? [] : replica.trimRecords(ref, { expected, next }, options);
    });
    const isTrimmed = trims.length > 0 && (await Promise.all(trims)).every(Boolean);
    return isTrimmed ? charsOf(first.cell) : undefined;
  }
}
