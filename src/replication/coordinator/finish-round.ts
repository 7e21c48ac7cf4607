import { ballotTimeUs } from '../causality/ballot.ts';
import { noOperation } from '../paxos/proposer.ts';
import type { Deps } from './deps.ts';
import { majorityPlan, type PlacedKey, type Plan } from './plan.ts';

const roundTimeoutMs = 2_000;
/**
 * A promise further in the future is not overtaken, because that would advance the cell's latest timestamp and expire
 * idempotency records early.
 */
const maxAheadMs = 60_000;

/**
 * Re-accepts the current value on a majority, which clears dangling promises and makes the replicas agree on the chosen
 * value.
 *
 * `above` is a promise that one replica rejected a call with, and that the majority may not know. Rejects like
 * `Consensus.run`.
 */
export async function finishRound(
  { clock, consensus }: Pick<Deps, 'clock' | 'consensus'>,
  key: PlacedKey,
  { plan: requestPlan, above }: { plan?: Plan; above?: number } = {},
): Promise<void> {
  const startMs = clock.monotonicMs();
  const defaultPlan = { need: 1, writeBack: false, startMs, deadlineMs: startMs + roundTimeoutMs };
  const plan = majorityPlan(key, requestPlan ?? defaultPlan);
  const isNear = above !== undefined && ballotTimeUs(above) / 1_000 < clock.nowMs() + maxAheadMs;
  const floor = isNear ? above : undefined;
  await consensus.run(key, { plan, operation: noOperation, alwaysAccepts: true, above: floor });
}
