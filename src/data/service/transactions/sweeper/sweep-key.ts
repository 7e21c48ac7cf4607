import { ballotOf, intentOf } from '../../../../replication/causality/cell.ts';
import {
  isSameAttempt,
  type TransactionAttempt,
} from '../../../../replication/causality/intent.ts';
import { finishRound } from '../../../../replication/coordinator/finish-round.ts';
import type { PlacedKey } from '../../../../replication/coordinator/plan.ts';
import { read } from '../../../../replication/coordinator/read/read.ts';
import { joinInto } from '../../../../replication/repair/join-into.ts';
import type { Replica } from '../../../../replication/replica/replica.ts';
import { majorityPlanFor } from '../chosen-cell.ts';
import type { Intents } from '../intents.ts';

/** A younger intent is left to its own gateway. */
const minAgeMs = 1_000;
const timeoutMs = 5_000;

export function isDue(
  { attemptUs }: Pick<TransactionAttempt, 'attemptUs'>,
  nowMs: number,
): boolean {
  return attemptUs / 1_000 <= nowMs - minAgeMs;
}

/**
 * Clears the intent that `holder`, a primary of the key, has listed, unless its attempt can still commit.
 *
 * Finishing changes only an intent that a majority holds. Any other one is either outdated or was never chosen, and
 * `holder` would list it until the key is next written or repaired.
 */
export async function sweepKey(intents: Intents, key: PlacedKey, holder: Replica): Promise<void> {
  const { coordinator } = intents;
  const { clock, metrics } = coordinator;
  const startMs = clock.monotonicMs();
  const plan = majorityPlanFor(key, { startMs, deadlineMs: startMs + timeoutMs });
  const options = { deadlineMs: plan.deadlineMs };
  const stored = await holder.read(key.ref, options);
  const intent = intentOf(stored.cell);
  if (!intent || !isDue(intent, clock.nowMs())) return;
  const { cell } = await read(coordinator, key, plan);
  if (isSameAttempt(intentOf(cell), intent)) {
    const abort = clock.nowMs() > intent.deadlineMs;
    if (await intents.finish(key, intent, { plan, abort })) metrics.intents.inc({ by: 'sweeper' });
    return;
  }
  if (ballotOf(cell) > ballotOf(stored.cell)) {
    const request = { ref: key.ref, cell, convergence: key.convergence, guess: stored };
    if ((await joinInto(holder, request, options)).status === 'joined') return;
  }
  // A round above the holder's promise either replaces the intent, or adopts it so that the next pass can finish it.
  await finishRound(coordinator, key, { plan, above: stored.promised });
}
