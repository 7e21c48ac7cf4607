import type { Plan } from '../../../replication/coordinator/plan.ts';
import { phrase, StoreError } from '../../../base/errors.ts';
import type { Level } from '../../metadata/levels.ts';

/** Like `withSessionErrors`, for a page that needs other regions only because of its session. */
export function withPageErrors<T>(
  { level, plan }: { readonly level: Level; readonly plan: Plan },
  reading: Promise<T>,
): Promise<T> {
  const crosses = level.floor !== 'none' && plan.scope === 'each';
  return crosses ? withSessionErrors(reading) : reading;
}

/** Converts quorum errors to SESSION_UNSATISFIED, for a read that needs a majority only because of its session. */
export async function withSessionErrors<T>(reading: Promise<T>): Promise<T> {
  try {
    return await reading;
  } catch (error) {
    const isQuorumError =
      error instanceof StoreError &&
      (error.code === 'QUORUM_UNAVAILABLE' || error.code === 'READ_TIMEOUT');
    if (!isQuorumError) throw error;
    throw new StoreError(
      'SESSION_UNSATISFIED',
      phrase`This session requires a majority read of the key, which failed. ${error.phrase}`,
      { behind: error.details['perReplica'] },
    );
  }
}
