import { fencesOf, type Outcomes } from './outcomes.ts';
import { recordIdOf } from './write-id.ts';

/**
 * A write that is sent again with its idempotency key is minted twice where the retry does not meet the first attempt.
 * A writer that is shown one of the two versions replaces only that dot. The write's record says when each attempt was
 * minted: where one of them is gone the write was replaced, and the other is not shown either.
 */

interface Attempt {
  readonly writeId: string;
  readonly writtenAtUs: number;
}

/**
 * These versions, without those of a write that has an attempt which is not among them.
 *
 * All of them in a key where a write has been settled: a fenced write has removed versions that no write replaced, and
 * only one attempt of each is renewed (coordinator/in-doubt/renew).
 */
export function withoutReplacedAttempts<Version extends Attempt>(
  versions: readonly Version[],
  outcomes: Outcomes | undefined,
): readonly Version[] {
  if (!outcomes) return versions;
  const isReplaced = ({ writeId }: Attempt): boolean => {
    const { minted = [], disputed } = outcomes.get(recordIdOf(writeId)) ?? {};
    const isHere = (atUs: number): boolean =>
      versions.some((one) => one.writeId === writeId && one.writtenAtUs === atUs);
    return minted.length > 1 && !disputed && !minted.every(isHere);
  };
  if (!versions.some(isReplaced) || fencesOf(outcomes) > 0) return versions;
  return versions.filter((one) => !isReplaced(one));
}
