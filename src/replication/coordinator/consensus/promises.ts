import { LRUCache } from 'lru-cache';
import { refName } from '../../replica/cell-ref.ts';
import type { PrepareResult } from '../../replica/replica.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { PlacedKey, Plan } from '../plan.ts';
import { scatter, type Round } from '../scatter.ts';
import { rejectionGraceMs } from './accept.ts';
import { isUsable, type PromiseOrigin } from './promise-cache.ts';

/** `by` is the incarnation that responded. */
export interface PrepareReply extends PrepareResult {
  readonly by: string | undefined;
}

/** A majority's promises of one ballot, under which nothing has been proposed yet. */
export interface Promises extends PromiseOrigin {
  /** The cells of the replicas that promised, by replica ID. */
  readonly cells: ReadonlyMap<string, PrepareResult['stored']>;
  /** If set, only this write may use the promises. See `ConsensusRequest.owner`. */
  readonly owner?: object;
}

/** Runs the Paxos prepare phase on all replicas of a key. `promises` is undefined unless a majority promised. */
export async function prepare(
  clock: Clock,
  { ref, targets, epoch }: PlacedKey,
  { ballot, plan }: { ballot: number; plan: Pick<Plan, 'need' | 'deadlineMs'> },
): Promise<{ readonly round: Round<PrepareReply>; readonly promises: Promises | undefined }> {
  const atMs = clock.monotonicMs();
  const round = await scatter<PrepareReply>(targets, {
    clock,
    plan,
    initialCalls: targets.length,
    rejectionGraceMs,
    call: async ({ replica }) => {
      const result = await replica.prepare(ref, ballot, plan);
      return { ...result, by: replica.incarnation };
    },
    accepts: ({ promised }) => promised,
  });
  if (round.verdict !== 'met') return { round, promises: undefined };
  const cells = new Map<string, PrepareResult['stored']>();
  const by = new Map<string, string>();
  for (const { target, reply } of round.replies) {
    if (reply) cells.set(target.replica.id, reply.stored);
    if (reply?.by !== undefined) by.set(target.replica.id, reply.by);
  }
  return { round, promises: { ballot, cells, by, epoch, atMs } };
}

/** Most entries are taken within a round trip. An eviction only costs a prepare. */
const maxEarlyPromises = 4_096;

/**
 * Holds the promises of prepares that ran before their operation was known (docs/internals/consensus.md). The next
 * proposal for a key takes its entry, so no ballot carries two values.
 */
export class EarlyPromises {
  readonly #clock: Clock;
  readonly #entries = new LRUCache<string, Promise<Promises | undefined>>({
    max: maxEarlyPromises,
  });

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** `preparing` may still be in flight, and must not reject. */
  store(key: PlacedKey, preparing: Promise<Promises | undefined>): void {
    this.#entries.set(refName(key.ref), preparing);
  }

  /** Consumes the key's entry, if any. It resolves to undefined if the prepare failed or its promises are outdated. */
  take(key: PlacedKey): Promise<Promises | undefined> | undefined {
    const name = refName(key.ref);
    const preparing = this.#entries.get(name);
    this.#entries.delete(name);
    return preparing?.then((promises) =>
      promises && isUsable(this.#clock, key, promises) ? promises : undefined,
    );
  }
}
