/** Lets a key's guard depend on the results of the keys before it. See docs/internals/access-rules.md. */
import type { LockedKey, Participant } from './participant.ts';

/**
 * Evaluates the participants concurrently, and hands each one's result to its `WriteOrder`.
 *
 * A participant that follows earlier ones yields undefined instead of its error unless all of them have passed, because
 * their failure may be the cause. It waits for all of them, since a hidden value can decide which ones it looked up.
 */
export function evaluateInOrder(
  participants: readonly Participant[],
  evaluate: (participant: Participant, position: number) => Promise<LockedKey | undefined>,
): readonly Promise<LockedKey | undefined>[] {
  const outcomes: Promise<LockedKey | undefined>[] = [];
  return participants.map((participant, position) => {
    const { order } = participant;
    const evaluating = evaluate(participant, position);
    if (!order) return evaluating;
    const earlier = [...outcomes];
    const outcome = evaluating.catch(() => undefined);
    outcomes.push(outcome);
    order.onEvaluation(outcome.then((key) => key?.after));
    if (!order.followsEarlier) return evaluating;
    return evaluating.catch(async (error: unknown) => {
      const keys = await Promise.all(earlier);
      if (keys.every((key) => key?.result.applied)) throw error;
      return undefined;
    });
  });
}
